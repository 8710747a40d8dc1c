import { statSync } from "node:fs";
import { expect, test, vi } from "vitest";
import { openSpillingSession } from "#testing/spilling-session.ts";
import { runText } from "#testing/sql-client.ts";
import type { Session } from "./protocol.ts";

async function rowsOf(session: Session, text: string): Promise<readonly (string | null)[][]> {
  const { results, error } = await runText(session, text);
  expect(error).toBeUndefined();
  return (results[0]?.rows ?? []).map((row) => [...row]);
}

const values = `SELECT g, CASE WHEN g % 7 > 0 THEN g * 7919 % 1000 END AS k, 'row ' || g AS note, g / 8.0 AS n,
    ARRAY[g, NULL] AS a, ROW(g, 'x') AS r, jsonb_build_object('g', g) AS j, g * interval '1 hour' AS i, g % 2 = 0 AS b
  FROM generate_series(1, 20000) g`;

test("a sort that memory does not hold gives all rows in order, equal ones as they came", async () => {
  const { session, files, spill } = await openSpillingSession();
  const sorted = await rowsOf(session, `SELECT * FROM (${values}) s ORDER BY k DESC NULLS LAST`);
  const ample = await openSpillingSession({ queryMemoryBytesMax: 2 ** 30 });
  const plain = await rowsOf(ample.session, values);
  const expected = plain.toSorted((left, right) => Number(right[1] ?? -1) - Number(left[1] ?? -1));
  expect(sorted).toEqual(expected);
  expect([files(), spill.bytes]).toEqual([[], 0]);
});

test("a limit above what memory holds ends the merge", async () => {
  const { session, files } = await openSpillingSession();
  const text = "SELECT g FROM generate_series(1, 60000) g ORDER BY -g LIMIT 30000";
  const rows = await rowsOf(session, text);
  expect([rows.length, rows[0], rows.at(-1)]).toEqual([30_000, ["60000"], ["30001"]]);
  expect(files()).toEqual([]);
});

test("groups that memory does not hold wait on disk", async () => {
  const { session, files, spill } = await openSpillingSession();
  const grouped = `SELECT k, count(*) AS rows, sum(g) AS total, min(note) AS first
    FROM (SELECT g, nullif(g % 9000, 0) AS k, 'row ' || g AS note FROM generate_series(1, 30000) g) s GROUP BY k`;
  const totals = await rowsOf(
    session,
    `SELECT count(*), sum(rows), sum(total), count(k), min(first) FROM (${grouped}) t`,
  );
  expect(totals).toEqual([["9000", "30000", "450015000", "8999", "row 1"]]);
  expect([files(), spill.bytes]).toEqual([[], 0]);
});

test("so do different rows that memory does not hold", async () => {
  const { session, files } = await openSpillingSession();
  const rows = "SELECT g % 17000 AS k, 'row ' || g % 17000 FROM generate_series(1, 40000) g";
  const distinct = `SELECT count(*), sum(k) FROM (SELECT DISTINCT * FROM (${rows}) s) d`;
  expect(await rowsOf(session, distinct)).toEqual([["17000", "144491500"]]);
  const union = `SELECT count(*), sum(k) FROM (${rows} UNION ${rows} UNION SELECT -1, '') d`;
  expect(await rowsOf(session, union)).toEqual([["17001", "144491499"]]);
  expect(files()).toEqual([]);
});

test("so do those of a whole table, which are first looked for in columns", async () => {
  // A block of 2,048 rows is grouped at a time.
  const { session, files } = await openSpillingSession({ queryMemoryBytesMax: 8 * 1_048_576 });
  await rowsOf(session, "CREATE TABLE t (id int PRIMARY KEY, k int, note text)");
  for (const first of [0, 5_000, 10_000, 15_000]) {
    const series = `generate_series(${first + 1}, ${first + 5_000})`;
    await rowsOf(session, `INSERT INTO t SELECT g, g % 8000, 'row ' || g FROM ${series} g`);
  }
  const text = "SELECT count(*), sum(n) FROM (SELECT k, count(*) AS n FROM t GROUP BY k) g";
  expect(await rowsOf(session, text)).toEqual([["8000", "20000"]]);
  expect(files()).toEqual([]);
});

test("whoever stops reading leaves no file, and nobody else may read one", async () => {
  const { session, files, folder } = await openSpillingSession();
  await rowsOf(session, "BEGIN");
  await rowsOf(
    session,
    "DECLARE c CURSOR FOR SELECT g FROM generate_series(1, 50000) g ORDER BY -g",
  );
  expect(await rowsOf(session, "FETCH 2 FROM c")).toEqual([["50000"], ["49999"]]);
  expect(files()).toHaveLength(1);
  expect(statSync(folder).mode & 0o777).toBe(0o700);
  await rowsOf(session, "CLOSE c");
  expect(files()).toEqual([]);
  await rowsOf(session, "COMMIT");
});

test("temporary files have limits, and none stays after an error", async () => {
  const sort = "SELECT g FROM generate_series(1, 100000) g ORDER BY -g";
  for (const [knobs, freeBytes, code] of [
    [{ spillBytesMax: 0 }, 2 ** 40, "53200"],
    [{ spillBytesMax: 500_000 }, 2 ** 40, "53400"],
    [{}, 2 ** 30, "53100"],
  ] as const) {
    const { session, files, spill } = await openSpillingSession(knobs, freeBytes);
    expect((await runText(session, sort)).error?.code).toBe(code);
    expect([files(), spill.bytes]).toEqual([[], 0]);
  }
});

test("a start removes what a killed node has left", async () => {
  const { files } = await openSpillingSession({}, 2 ** 40, ["1", "2", "lost+found"]);
  expect(files()).toEqual(["lost+found"]);
});

test.each([
  ["SERIALIZABLE", "CLOSE c"],
  ["SERIALIZABLE", "SELECT 1 / 0"],
  ["READ COMMITTED", "COMMIT"],
])("under %s, a cursor's rows wait on disk beside a write, until %s", async (level, end) => {
  const { session, files, spill } = await openSpillingSession();
  await rowsOf(session, "CREATE TABLE t AS SELECT generate_series(1, 50) AS n");
  await rowsOf(session, `BEGIN ISOLATION LEVEL ${level}`);
  await rowsOf(
    session,
    "DECLARE c NO SCROLL CURSOR FOR SELECT g, repeat('x', 100) FROM generate_series(1, 50000) g WHERE EXISTS (SELECT FROM t)",
  );
  await rowsOf(session, "DELETE FROM t WHERE n > 40");
  expect(spill.bytes).toBeGreaterThan(4_000_000);
  await rowsOf(session, "MOVE 49998 c");
  expect(await rowsOf(session, "FETCH c")).toEqual([["49999", "x".repeat(100)]]);
  await runText(session, end);
  expect([files(), spill.bytes]).toEqual([[], 0]);
});

test("a cursor that has lost rows, for lack of room, does not look complete after a savepoint", async () => {
  const { session } = await openSpillingSession({ spillBytesMax: 100_000 });
  await rowsOf(session, "CREATE TABLE t AS SELECT generate_series(1, 50) AS n");
  await rowsOf(
    session,
    "BEGIN; DECLARE c CURSOR FOR SELECT generate_series(1, 9000) FROM t; SAVEPOINT s",
  );
  expect((await runText(session, "DELETE FROM t WHERE n = 1")).error?.code).toBe("53400");
  expect((await runText(session, "ROLLBACK TO s; MOVE ALL c")).error?.code).toBe("55000");
});

test.for([
  "'y' > ALL (SELECT note)",
  "(WITH w AS MATERIALIZED (SELECT note) SELECT 'y' NOT IN (SELECT * FROM w))",
  "EXISTS (WITH RECURSIVE w(t) AS (SELECT note UNION SELECT t || 'x' FROM w) SELECT FROM w)",
  "(SELECT a < b FROM (SELECT note a OFFSET 0) l LEFT JOIN (SELECT note || 'x' b OFFSET 0) r ON a < b LIMIT 1)",
])("a subquery gives its memory back after each row: %s", async (condition) => {
  const { session } = await openSpillingSession();
  const notes = "SELECT repeat('x', 30000) || g AS note FROM generate_series(1, 100) g OFFSET 0";
  const rows = await rowsOf(session, `SELECT count(*) FROM (${notes}) s WHERE ${condition}`);
  expect(rows).toEqual([["100"]]);
});

test("the rows of a WITH query wait on disk for readers at different places", async () => {
  const { session, files, spill } = await openSpillingSession();
  const text = `WITH w AS MATERIALIZED (SELECT g, note, j FROM (${values}) v), first AS MATERIALIZED (SELECT g FROM w LIMIT 3)
    SELECT g, note, j FROM w WHERE g % 5000 = 0 OR g = (SELECT max(g) FROM first) UNION ALL SELECT count(*), max(note), NULL FROM w`;
  const ample = await openSpillingSession({ queryMemoryBytesMax: 2 ** 30 });
  expect(await rowsOf(session, text)).toEqual(await rowsOf(ample.session, text));
  const counted = `WITH RECURSIVE n(g, note) AS (SELECT 1, '' UNION ALL SELECT g + 1, repeat('x', 2000) FROM n WHERE g < 3000)
    SELECT sum(g), sum(length(note)) FROM (TABLE n UNION ALL TABLE n) twice`;
  expect(await rowsOf(session, counted)).toEqual([["9003000", "11996000"]]);
  expect([files(), spill.bytes]).toEqual([[], 0]);
});

/** Counted for each row, the array would take 200 MB. */
test.each([
  ["a sort", "SELECT a, x FROM parent, unnest(a) x ORDER BY -x OFFSET 0"],
  ["a window", "SELECT a, count(*) OVER () AS x FROM parent, unnest(a)"],
  [
    "a hash join",
    "SELECT a, x FROM generate_series(1, 5000) g LEFT JOIN (SELECT a, unnest(a) x FROM parent) s ON x = g",
  ],
  ["WITH", "WITH items AS MATERIALIZED (SELECT a, x FROM parent, unnest(a) x) TABLE items"],
])("%s keeps an array once for the rows of its items", async (_, rows) => {
  const { session, spill } = await openSpillingSession({ queryMemoryBytesMax: 16 * 2 ** 20 });
  const created = vi.spyOn(spill, "createFile");
  const parent = "WITH parent AS (SELECT array_agg(g) AS a FROM generate_series(1, 5000) g)";
  expect(await rowsOf(session, `${parent} SELECT count(a[x]) FROM (${rows}) r`)).toEqual([
    ["5000"],
  ]);
  expect(created).not.toHaveBeenCalled();
});

test("the rows of WITH wait on disk though one batch of them is more than memory holds", async () => {
  const { session, files } = await openSpillingSession({ queryMemoryBytesMax: 8 * 2 ** 20 });
  const rows =
    "SELECT t, g FROM (SELECT repeat('x', 20000) AS t OFFSET 0) one, generate_series(1, 1000) g";
  expect(
    await rowsOf(
      session,
      `WITH kept AS MATERIALIZED (${rows}) SELECT sum(length(t) + g) FROM kept`,
    ),
  ).toEqual([["20500500"]]);
  expect(files()).toEqual([]);
});
