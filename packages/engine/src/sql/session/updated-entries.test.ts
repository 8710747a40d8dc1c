import { expect, test } from "vitest";
import { openSplitTable } from "#testing/split-table.ts";

test("an update keeps each index right that reads a changed column in any way", async () => {
  const { run, checkIndexes } = await openSplitTable({
    seed: 1,
    statements: [
      `CREATE TABLE t (id int PRIMARY KEY, keyed int, included int, computed int, chosen int, listed int[], base int,
         unread int DEFAULT 0, twice int GENERATED ALWAYS AS (base * 2) STORED)`,
      "CREATE UNIQUE INDEX ON t (keyed) INCLUDE (included)",
      "CREATE INDEX ON t ((computed + 1))",
      "CREATE INDEX ON t (keyed) WHERE chosen % 2 = 0",
      "CREATE INDEX ON t USING gin (listed)",
      "CREATE INDEX ON t (twice)",
      "INSERT INTO t SELECT g, g, g, g, g, ARRAY[g], g FROM generate_series(1, 20) g",
    ],
  });
  for (const column of ["keyed", "included", "computed", "chosen", "base", "unread", "id"]) {
    expect(await run(`UPDATE t SET ${column} = ${column} + 101`)).toBe("UPDATE 20");
    await checkIndexes();
  }
  expect(await run("UPDATE t SET listed = listed || 7")).toBe("UPDATE 20");
  await checkIndexes();
});
