import { expect, test, vi } from "vitest";
import { CatalogStore } from "#catalog/store.ts";
import { openSplitTable } from "#testing/split-table.ts";
import { SqlClient } from "#testing/sql-client.ts";

test("queries are described without reading the catalog while it is promised, and never as it was", async () => {
  const { cluster, time, run } = await openSplitTable({
    seed: 1,
    statements: ["CREATE TABLE t (id int PRIMARY KEY)", "INSERT INTO t VALUES (1), (2)"],
  });
  const session = await (await SqlClient.onNode(cluster, 2)).connect();
  const describe = async () => {
    await session.parse("", "SELECT * FROM t", []);
    const width = session.describeStatement("").columns?.length;
    await session.sync();
    return width;
  };
  const reads = vi.spyOn(CatalogStore.prototype, "at");
  for (let width = 1; width <= 3; width++) {
    reads.mockClear();
    for (let count = 0; count < 100; count++) {
      expect(await time.run(describe())).toBe(width);
      await time.runFor(5);
    }
    expect(reads.mock.calls.length).toBeLessThan(20);
    expect(await run(`ALTER TABLE t ADD c${width} int`)).toBe("ALTER TABLE");
  }
  reads.mockRestore();
});
