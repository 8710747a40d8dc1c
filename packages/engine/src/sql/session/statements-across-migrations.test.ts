import { expect, test } from "vitest";
import { openSplitTable } from "#testing/split-table.ts";

const begin = "BEGIN ISOLATION LEVEL READ COMMITTED";
const statements = [
  "CREATE TABLE t (id int PRIMARY KEY, n int)",
  "INSERT INTO t VALUES (1, 1), (2, 2)",
];

/** The statement waits for a row, the table gets an index meanwhile, and the statement's node learns of that from another session. */
async function runAcrossIndex(text: string) {
  const { time, run, connect, checkIndexes } = await openSplitTable({ seed: 7, statements });
  const [holder, waiter, neighbour] = [await connect(1), await connect(2), await connect(2)];
  await time.run(holder(`${begin}; SELECT FROM t WHERE id = 1 FOR UPDATE`));
  await time.run(waiter(begin));
  const waiting = waiter(text);
  await time.runFor(200);
  expect(await run("CREATE INDEX ON t (n)")).toBe("CREATE INDEX");
  expect(await time.run(neighbour("UPDATE t SET n = 3 WHERE id = 2"))).toBe("UPDATE 1");
  await time.run(holder("ROLLBACK"));
  const answers = [await time.run(waiting), await time.run(waiter("COMMIT"))];
  await checkIndexes();
  return answers;
}

test("a statement that begins anew after a wait writes the entries of an index that came meanwhile", async () => {
  expect(await runAcrossIndex("UPDATE t SET n = n + 10")).toEqual(["UPDATE 2", "COMMIT"]);
});

test.each([
  "EXPLAIN ANALYZE UPDATE t SET n = n + 10",
  "COPY (UPDATE t SET n = n + 10 RETURNING id) TO STDOUT",
])("%s, which cannot be planned anew, fails instead", async (text) => {
  expect(await runAcrossIndex(text)).toEqual([expect.stringContaining("40001"), "ROLLBACK"]);
});

test.each(["COMMIT", "SET CONSTRAINTS ALL IMMEDIATE; COMMIT"])(
  "%s checks a deferred key after another node has made a table",
  async (end) => {
    const { time, run, connect } = await openSplitTable({ seed: 7, statements });
    await run("CREATE TABLE child (id int REFERENCES t INITIALLY DEFERRED)");
    const writer = await connect(2);
    await time.run(writer(`${begin}; INSERT INTO child VALUES (1)`));
    await run("CREATE TABLE other (a int)");
    expect(await time.run(writer(end))).toMatch(/COMMIT$/);
  },
);

test("a check of keys, which takes a new snapshot, hides no change of the statement's other tables", async () => {
  const { time, run, connect, checkIndexes } = await openSplitTable({ seed: 7, statements });
  await run(
    "CREATE TABLE parent (id int PRIMARY KEY); CREATE TABLE child (id int REFERENCES parent)",
  );
  await run("INSERT INTO parent VALUES (1)");
  const [holder, waiter] = [await connect(1), await connect(2)];
  await time.run(holder(`${begin}; SELECT FROM parent FOR UPDATE`));
  const waiting = waiter(`${begin}; SELECT FROM t;
    WITH gone AS (DELETE FROM parent RETURNING id) UPDATE t SET n = 7 WHERE id IN (TABLE gone); COMMIT`);
  await time.runFor(200);
  expect(await run("CREATE INDEX ON t (n)")).toBe("CREATE INDEX");
  // While the index's commit is cleared up, a lock would move the snapshot.
  await time.runFor(2_000);
  await time.run(holder("ROLLBACK"));
  const answer = await time.run(waiting);
  await checkIndexes();
  expect(answer).toContain('The definition of table "t"');
});
