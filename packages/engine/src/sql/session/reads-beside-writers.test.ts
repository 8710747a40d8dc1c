import { expect, test } from "vitest";
import { openSplitTable } from "#testing/split-table.ts";

test("a block that only reads gets no 40001 from commits across ranges", async () => {
  const { time, run, connect } = await openSplitTable({
    seed: 3,
    statements: [
      "CREATE TABLE t (id int PRIMARY KEY, v int)",
      "INSERT INTO t SELECT g, 0 FROM generate_series(1, 100) g",
    ],
  });
  const reader = await connect(2);
  const change = () => run("UPDATE t SET v = v + 1 WHERE id IN (1, 100)");
  for (const begin of ["BEGIN", "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY"]) {
    for (const first of ["id = 1", "id < 5"]) {
      await change();
      const before = await run("SELECT sum(v) FROM t");
      await time.run(reader(begin));
      await time.run(reader(`SELECT v FROM t WHERE ${first}`));
      await change();
      expect(await time.run(reader("SELECT sum(v) FROM t"))).toBe(before);
      await time.run(reader("COMMIT"));
    }
  }
});

test("copies and sums of a table that keeps changing are made, each of one snapshot", async () => {
  const sum = "SELECT sum(v) AS v FROM t";
  const { run, keepWriting } = await openSplitTable({
    seed: 4,
    knobs: { schemaChangeSortBytesMax: 2 ** 20 },
    statements: [
      "CREATE TABLE t (id int PRIMARY KEY, v int)",
      "INSERT INTO t SELECT g, 0 FROM generate_series(1, 4000) g",
      `CREATE MATERIALIZED VIEW total AS ${sum} WHERE id < 3000 OR (SELECT pg_sleep(0.05)) IS NOT NULL`,
      "CREATE MATERIALIZED VIEW staged AS SELECT v, repeat('x', 500) FROM t WHERE id < 9 OR (SELECT pg_sleep(0.05)) IS NOT NULL WITH NO DATA",
      "CREATE TABLE sums (v bigint)",
    ],
  });
  const writers = keepWriting([2, 3], 1, (number, session) => {
    const id = 1 + ((2 * number + session) % 1_000);
    return `UPDATE t SET v = v + sign(id - 2000) WHERE id IN (${id}, ${4_001 - id})`;
  });
  // Each query takes long enough for some commits.
  const slowSum = `${sum} HAVING pg_sleep(0.05) IS NOT NULL`;
  for (const [target, text] of [
    ["copied", `CREATE TABLE copied AS ${slowSum}`],
    ["total", "REFRESH MATERIALIZED VIEW total"],
    ["total", "BEGIN; REFRESH MATERIALIZED VIEW total; SELECT pg_sleep(0.05); COMMIT"],
    ["staged", "BEGIN; REFRESH MATERIALIZED VIEW staged; COMMIT"],
    ["sums", `INSERT INTO sums ${slowSum}`],
    ["sums", `BEGIN ISOLATION LEVEL REPEATABLE READ; INSERT INTO sums ${slowSum}; COMMIT`],
  ] as const) {
    expect(await run(text), text).not.toContain("ERROR");
    expect(await run(`SELECT sum(v) FROM ${target}`), text).toContain("\n0\n");
  }
  // The rest of a serializable block may depend on a new table, and on what it has read itself.
  for (const text of [
    `CREATE TABLE later AS ${slowSum}`,
    `REFRESH MATERIALIZED VIEW total; ${slowSum}`,
  ]) {
    expect(await run(`BEGIN; ${text}; COMMIT`), text).toContain("40001");
    await run("ROLLBACK");
  }
  await writers.stop();
});

test("ANALYZE in a block gets no 40001 from writers of its table", async () => {
  const { time, connect, keepWriting } = await openSplitTable({
    seed: 5,
    statements: [
      "CREATE TABLE t (id int PRIMARY KEY, v int)",
      "INSERT INTO t SELECT g, 0 FROM generate_series(1, 3000) g",
    ],
  });
  const send = await connect(2);
  const writers = keepWriting([1, 1, 3], 1, (number, session) => {
    const id = 1 + ((3 * number + session) % 900);
    return `UPDATE t SET v = v + 1 WHERE id IN (${id}, ${1_500 - id}, ${3_001 - id})`;
  });
  for (let round = 0; round < 3; round++) {
    await time.runFor(20);
    expect(await time.run(send("BEGIN; ANALYZE t; COMMIT"))).not.toContain("ERROR");
  }
  await writers.stop();
});
