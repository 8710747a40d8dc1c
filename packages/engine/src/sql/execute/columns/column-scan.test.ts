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

test.for([
  ["id > 10 AND id % 2000 = 0", 0, true, ["2000", "4000", "6000", "8000"]],
  ["id > 10 AND id < 7000 AND id % 3000 = 0", 0, true, ["3000", "6000"]],
  ["id > 10 AND id % 2000 <> 0", 9_000, false, ["9015", "9016", "9017", "9018"]],
] as const)(
  "a page of rows with %s, behind %i others, goes on in columns: %s",
  async ([condition, offset, isColumnar, ids]) => {
    const session = await (await SqlClient.inMemory()).connect();
    await runText(
      session,
      "CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t SELECT generate_series(1, 12000)",
    );
    const blockOf = vi.spyOn(TableColumns.prototype, "blockOf");
    const { results } = await runText(
      session,
      `SELECT id FROM t WHERE ${condition} ORDER BY id LIMIT 4 OFFSET ${offset}`,
    );
    expect([results[0]?.rows.flat(), blockOf.mock.calls.length > 0]).toEqual([ids, isColumnar]);
  },
);

test("sums of columns stay exact beyond a double, in one group and in several", async () => {
  const session = await (await SqlClient.inMemory()).connect();
  const rowsOf = async (text: string) => (await runText(session, text)).results.at(-1)?.rows;
  const large = 2n ** 51n + 1n;
  await runText(
    session,
    `CREATE TABLE t (id int PRIMARY KEY, k int, b bigint, n numeric);
     INSERT INTO t SELECT g, g % 2, ${large}, ${large} FROM generate_series(1, 102) g`,
  );
  const sums = (count: bigint) => [String(count * large), String(count * large), String(large)];
  const list = "sum(b), sum(n), round(avg(n))";
  expect(await rowsOf(`SELECT ${list} FROM t`)).toEqual([sums(102n)]);
  expect(await rowsOf(`SELECT ${list} FROM t GROUP BY k`)).toEqual([sums(51n), sums(51n)]);
});
