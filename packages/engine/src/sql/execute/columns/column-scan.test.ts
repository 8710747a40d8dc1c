import { afterEach, expect, test, vi } from "vitest";
import { runText, SqlClient } from "#testing/sql-client.ts";
import { TableColumns } from "./table-columns.ts";

afterEach(() => void vi.restoreAllMocks());

/** Tells how many blocks of columns a statement reads. `columns.pg.test.ts` compares the results. */
async function open() {
  const session = await (await SqlClient.inMemory()).connect();
  const blockOf = vi.spyOn(TableColumns.prototype, "blockOf");
  const blocksRead = async (text: string): Promise<number> => {
    blockOf.mockClear();
    expect((await runText(session, text)).error).toBeUndefined();
    return blockOf.mock.calls.length;
  };
  await blocksRead(`CREATE TABLE t (id int PRIMARY KEY, k int, v int); CREATE INDEX ON t (k);
    INSERT INTO t SELECT g, g % 100, g % 7 FROM generate_series(1, 3000) g`);
  return blocksRead;
}

test.for([
  ["SELECT sum(v) FROM t WHERE id BETWEEN 100 AND 900", true],
  ["SELECT v, count(*) FROM t WHERE id > 2000 AND k <> 3 GROUP BY v", true],
  ["SELECT id FROM t WHERE id < 900 ORDER BY v, k LIMIT 3", true],
  ["SELECT count(*) FROM t WHERE k BETWEEN 10 AND 20", true],
  ["SELECT sum(v) FROM t WHERE k = 10", false],
  ["SELECT sum(v) FROM t WHERE id IN (1, 2, 3)", false],
] as const)("%s reads columns: %s", async ([text, expected]) => {
  const blocksRead = await open();
  expect((await blocksRead(text)) > 0).toBe(expected);
});

test("a scan whose spans have few rows mostly goes by rows, and by columns again once they have more", async () => {
  const blocksRead = await open();
  // Beside a volatile call they run one by one, as they do on the leaseholder.
  const runs = (rows: string) =>
    blocksRead(
      `SELECT (SELECT sum(v) FROM t WHERE id BETWEEN g AND g + ${rows}), random() FROM generate_series(1, 100) g`,
    );
  expect(await runs("300")).toBe(100);
  expect(await runs("9")).toBeLessThan(10);
  expect(await runs("CASE WHEN g <= 10 THEN 9 ELSE 300 END")).toBeGreaterThan(60);
});
