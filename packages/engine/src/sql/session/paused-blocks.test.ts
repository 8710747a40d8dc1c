import { describe, expect, test } from "vitest";
import { sampled } from "#testing/sampled.ts";
import { openSplitTable } from "#testing/split-table.ts";

/** A session whose node holds a promise on the catalog whenever a block begins. */
async function open(nodeId: number, level: string) {
  const { time, run, connect } = await openSplitTable({
    seed: 1,
    statements: [
      "CREATE TABLE t (id int PRIMARY KEY, v int)",
      "INSERT INTO t VALUES (1, 0), (2, 0)",
      "CREATE TABLE log (v int)",
    ],
  });
  const send = await connect(nodeId);
  const runHere = (text: string) => time.run(send(text));
  const begin = async () => {
    await time.runFor(4_000);
    for (let count = 0; count < 3; count++) {
      await runHere("SELECT v FROM t WHERE id = 1");
      await time.runFor(10);
    }
    await runHere(`BEGIN ISOLATION LEVEL ${level}`);
  };
  return { time, run, send, runHere, begin };
}

const cases = ["SERIALIZABLE", "REPEATABLE READ", "READ COMMITTED"].flatMap((level, at) =>
  sampled([1, 2], at + 1).map((nodeId) => ({ level, nodeId })),
);

describe.for(cases)("a $level block on node $nodeId", ({ level, nodeId }) => {
  test("that is alone commits, however late its first read comes", async () => {
    const { time, runHere, begin } = await open(nodeId, level);
    const withoutReads = ["", "INSERT INTO log VALUES (1)", "DELETE FROM t WHERE id = NULL"];
    for (const [at, first] of withoutReads.entries()) {
      for (const next of [
        `INSERT INTO t VALUES (${10 + at}, 0)`,
        "UPDATE t SET v = v + 1 WHERE id = 1",
        "UPDATE t SET v = v + 1",
        "SELECT v FROM t WHERE id = 1",
        "SELECT v FROM t WHERE id BETWEEN 3 AND 5",
        "INSERT INTO log SELECT v FROM t",
      ]) {
        await begin();
        await runHere(first);
        await time.runFor(1_000);
        expect(await runHere(next), `${first}; ${next}`).not.toContain("ERROR");
        expect(await runHere("COMMIT"), `${first}; ${next}`).toBe("COMMIT");
      }
    }
  });

  test("inserts a key that it has had to wait for", async () => {
    const { time, run, send, runHere, begin } = await open(nodeId, level);
    await run("BEGIN; INSERT INTO t VALUES (3, 0)");
    await begin();
    const waiting = send("INSERT INTO t VALUES (3, 1)");
    await time.runFor(1_000);
    await run("ROLLBACK");
    expect(await time.run(waiting)).toBe("INSERT 0 1");
    expect(await runHere("COMMIT")).toBe("COMMIT");
  });

  test("goes by a schema change between BEGIN and its first statement", async () => {
    const { run, runHere, begin } = await open(nodeId, level);
    await begin();
    await run("ALTER TABLE t ALTER v SET DEFAULT 7");
    expect(await runHere("INSERT INTO t VALUES (3) RETURNING v")).toContain("7");
    expect(await runHere("COMMIT")).toBe("COMMIT");
  });

  test("does not mind another's new table between a statement without reads and the next", async () => {
    const { run, runHere, begin } = await open(nodeId, level);
    for (const [at, next] of [
      "SELECT sum(v) FROM t",
      "UPDATE t SET v = 1 WHERE id = 1",
    ].entries()) {
      await begin();
      await runHere("INSERT INTO log VALUES (1)");
      await run(`CREATE TABLE other_${at} ()`);
      expect(await runHere(next)).not.toContain("ERROR");
      expect(await runHere("COMMIT")).toBe("COMMIT");
    }
  });

  test("that has read nothing commits beside another's new table", async () => {
    const { run, runHere, begin } = await open(nodeId, level);
    await begin();
    await runHere("INSERT INTO log VALUES (1)");
    await run("CREATE TABLE other ()");
    expect(await runHere("COMMIT")).toBe("COMMIT");
  });

  test("does not mind the removal of rows that an outdated plan has read", async () => {
    const { time, run, runHere } = await open(nodeId, level);
    await run("INSERT INTO t SELECT id, 0 FROM generate_series(3, 3000) id");
    await runHere("SELECT v FROM t WHERE id = 3000");
    await run("TRUNCATE t");
    await runHere(`BEGIN ISOLATION LEVEL ${level}; SELECT v FROM t WHERE id = 3000`);
    await time.runFor(5_000);
    expect(await runHere("INSERT INTO t VALUES (1); COMMIT")).not.toContain("ERROR");
  });

  test("does not pass a constraint that has come during its pause", async () => {
    const { run, runHere, begin } = await open(nodeId, level);
    await begin();
    await runHere("DELETE FROM log WHERE false");
    await run("ALTER TABLE t ADD CHECK (v < 5)");
    expect(await runHere("INSERT INTO t VALUES (3, 9); COMMIT")).toMatch(/23514|40001/);
  });
});
