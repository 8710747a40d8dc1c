import { expect, test, vi } from "vitest";
import { indexSpan } from "#base/keys.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import { openSplitTable, splitTableId } from "#testing/split-table.ts";
import { runText, showResult, SqlClient } from "#testing/sql-client.ts";
import { TableColumns } from "./table-columns.ts";

const rowCount = 3_000;

/** Reads the table twice in one snapshot: in columns, and row by row, since a limit stands between. */
const comparison = `SELECT a = b, a FROM
  (SELECT ROW(count(*), sum(v), sum(id), max(w), count(w))::text a FROM t) x,
  (SELECT ROW(count(*), sum(v), sum(id), max(w), count(w))::text b FROM (SELECT * FROM t OFFSET 0) r) y`;

const spanComparison = (from: number) => `SELECT a = b FROM
  (SELECT ROW(count(*), sum(v), max(w))::text a FROM t WHERE id BETWEEN ${from} AND ${from + 2_200}) x,
  (SELECT ROW(count(*), sum(v), max(w))::text b
    FROM (SELECT * FROM t WHERE id BETWEEN ${from} AND ${from + 2_200} OFFSET 0) r) y`;

test("columns that are kept say what the rows do, whoever writes and wherever the ranges are", async () => {
  const { time, run, connect, cluster, read, keepWriting } = await openSplitTable({
    seed: 11,
    statements: [
      "CREATE TABLE t (id int PRIMARY KEY, v int, w text)",
      `INSERT INTO t SELECT g, 0, 'text ' || g % 7 FROM generate_series(1, ${rowCount}) g`,
    ],
  });
  const readers = await Promise.all([1, 2, 3].map(connect));
  let from = 0;
  const compare = async () => {
    for (const reader of readers) {
      expect(await time.run(reader(spanComparison((from += 37))))).toContain("\nt\n");
      const answer = await time.run(reader(comparison));
      expect(answer).toContain("\nt | ");
      // Each writer takes from one row what it gives to another.
      expect(answer).toMatch(/\(\d+,0,/);
    }
  };
  // Nobody writes, so the second round finds columns.
  await compare();
  await compare();
  const writers = keepWriting([1, 2, 3], 20, (number, session) => {
    const [one, other] = [session * 1_000 + (number % 900) + 1, (number * 7) % 900];
    const texts = [
      `BEGIN; UPDATE t SET v = v - 1 WHERE id = ${one}; UPDATE t SET v = v + 1 WHERE id = ${session * 1_000 + other + 50}; COMMIT`,
      `INSERT INTO t VALUES (${(session + 10) * 10_000 + number}, 0, 'new ${number}')`,
      `DELETE FROM t WHERE id = ${(session + 10) * 10_000 + number - 1}`,
      `UPDATE t SET w = 'changed ${number}' WHERE id = ${one}`,
    ];
    return texts[number % texts.length] ?? "";
  });
  for (let round = 0; round < 8; round++) {
    await time.runFor(150);
    await compare();
    if (round % 4 !== 3) continue;
    const rows = await read(indexSpan(splitTableId, 1));
    const key = rows[Math.floor((rows.length * (round + 1)) / 15)]?.key;
    if (key === undefined) continue;
    const { directory, splits, replicaOperations } = cluster.node(1).running.cluster;
    await time.run(splits.splitAt(key));
    const rangeId = directory.find(key)?.descriptor.rangeId ?? 1;
    await time.run(replicaOperations.transferLease(rangeId, 1 + (round % 3)));
  }
  await writers.stop();
  await time.runFor(1_000);
  await compare();
  await compare();
  expect(await run("SELECT count(*) > 2900 FROM t")).toContain("t");
}, 120_000);

test("columns that do not fit as they are stay compressed, and take changes", async () => {
  // A block has 32 kB of these columns, and 8 kB once they are compressed.
  const columnBytesMax = 140_000;
  const cluster = new SimCluster(14, { knobs: { columnBytesMax } });
  await cluster.bootstrap(1);
  const { store } = cluster.node(1).running;
  const session = await (await SqlClient.onNode(cluster, 1)).connect();
  const run = async (text: string) => {
    const answer = showResult(await cluster.time.run(runText(session, text)));
    await cluster.time.runFor(15_000);
    await cluster.time.run(store.flush());
    return answer;
  };
  await run("CREATE TABLE t (id int PRIMARY KEY, v float8, w int)");
  await run("INSERT INTO t SELECT g, g % 20 / 10.0, g % 9 FROM generate_series(1, 8 * 2048) g");
  const begin = vi.spyOn(TableColumns.prototype, "begin");
  expect(await run(comparison)).toContain("\nt | ");
  const firstCount = begin.mock.calls.length;
  expect(await run(comparison)).toContain("\nt | ");
  const secondCount = begin.mock.calls.length - firstCount;
  begin.mockRestore();
  expect(firstCount).toBeGreaterThanOrEqual(8);
  // The end of the table is read anew.
  expect(secondCount).toBeLessThanOrEqual(1);
  for (const change of ["v = 1 / 3.0", "w = NULL", "w = -2000000000", "id = -id"]) {
    expect(await run(`UPDATE t SET ${change} WHERE id IN (5, 2100, 9000)`)).toBe("UPDATE 3");
    expect(await run(comparison), change).toContain("\nt | ");
    expect(store.blocks.keptBytes).toBeLessThanOrEqual(columnBytesMax);
  }
});

test("a column that was rolled back does not read the one that has got its id", async () => {
  const { time, run, connect } = await openSplitTable({
    seed: 12,
    statements: [
      "CREATE TABLE t (id int PRIMARY KEY, v int)",
      "INSERT INTO t SELECT g, 0 FROM generate_series(1, 100) g",
    ],
  });
  // Only a leaseholder keeps the columns of so small a table, and their keys only after a write.
  const sessions = await Promise.all([1, 2, 3].map(connect));
  await run("UPDATE t SET v = 1 WHERE id IN (1, 100)");
  await time.runFor(30_000);
  for (const session of sessions) {
    await time.run(session("BEGIN; ALTER TABLE t ADD c text; SELECT count(c) FROM t; ROLLBACK"));
  }
  await run("ALTER TABLE t ADD c int");
  await run("UPDATE t SET c = 4 WHERE id IN (1, 100)");
  await time.runFor(2_000);
  for (const session of sessions) {
    expect(await time.run(session("SELECT sum(c) FROM t"))).toContain("\n8\n");
  }
});

test("kept columns say what the rows do after each change of the schema", async () => {
  const fill =
    "INSERT INTO t (id, v, w) SELECT g, g, 'text ' || g % 7 FROM generate_series(1, 100) g";
  const { time, run, connect } = await openSplitTable({
    seed: 13,
    statements: ["CREATE TABLE t (id int PRIMARY KEY, v int, w text)", fill],
  });
  const readers = await Promise.all([1, 2, 3].map(connect));
  for (const change of [
    "ALTER TABLE t ALTER v SET DEFAULT 3",
    "ALTER TABLE t ALTER v TYPE bigint",
    "ALTER TABLE t ALTER v TYPE numeric(9, 2) USING v / 4.0",
    "ALTER TABLE t DROP w, ADD w text DEFAULT 'added'",
    "ALTER TABLE t RENAME v TO old; ALTER TABLE t ADD v int DEFAULT 7",
    "BEGIN; ALTER TABLE t DROP v, ADD v int DEFAULT 9; SELECT sum(v) FROM t; ROLLBACK",
    "ALTER TABLE t DROP v, ADD v int DEFAULT 8",
    `TRUNCATE t; ${fill}`,
  ]) {
    for (const text of [change, "UPDATE t SET v = v + 1, w = NULL WHERE id IN (1, 100)"]) {
      expect(await run(text)).not.toMatch(/error/i);
      await time.runFor(15_000);
      for (const reader of readers)
        expect(await time.run(reader(comparison)), change).toContain("\nt | ");
    }
  }
});
