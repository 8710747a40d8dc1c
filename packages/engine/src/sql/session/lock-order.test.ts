import { expect, test } from "vitest";
import { openSplitTable } from "#testing/split-table.ts";

const begin = "BEGIN ISOLATION LEVEL READ COMMITTED";
/** The ranks are in another order than the keys, and each range has some of all. */
const statements = [
  "CREATE TABLE t (id int PRIMARY KEY, rank int, v int)",
  "INSERT INTO t SELECT g, g * 7 % 20, 0 FROM generate_series(0, 19) g",
];
const update = (rank: number) => `UPDATE t SET v = v + 1 WHERE rank = ${rank}`;

test.each([1, 2])(
  "ORDER BY … FOR UPDATE on node %i holds no row while it waits, and all in the end",
  async (nodeId) => {
    const { time, run, connect } = await openSplitTable({ seed: 1, statements });
    const [holder, locker] = [await connect(3), await connect(nodeId)];
    // This lock passes those of the holder, and meets only the query's.
    const free = () => run("SELECT count(*) FROM (SELECT FROM t FOR KEY SHARE SKIP LOCKED) s");
    for (const text of [update(1), update(19), `LOCK t; ${update(5)}`]) {
      await time.run(holder(`${begin}; ${text}`));
      const locking = locker(
        `${begin}; SELECT sum(v) FROM (SELECT v FROM t ORDER BY rank FOR UPDATE) s`,
      );
      await time.runFor(1_000);
      expect(await free()).toContain("\n20\n");
      await time.run(holder("COMMIT"));
      expect(await time.run(locking)).toContain("\n1\n");
      await time.runFor(100);
      expect(await free()).toContain("\n0\n");
      await time.run(locker("UPDATE t SET v = 0; COMMIT"));
    }
  },
);

test("it has no deadlock with a block that changes rows in its order, and ends after many tries too", async () => {
  const { time, connect } = await openSplitTable({ seed: 2, statements });
  const locker = await connect(2);
  const holders = [await connect(1), await connect(3)];
  const send = (turn: number, text: string) =>
    time.run(holders[turn % 2]?.(text) ?? Promise.resolve(""));
  await send(0, `${begin}; ${update(1)}`);
  const locking = locker(
    `${begin}; SELECT sum(v) FROM (SELECT v FROM t ORDER BY rank FOR UPDATE) s`,
  );
  await time.runFor(500);
  // The key of this row comes before that of the first.
  expect(await send(0, update(7))).toBe("UPDATE 1");
  let turn = 0;
  // Each takes another row before the one before it ends, until the query holds the free ones.
  for (; turn < 30; turn++) {
    const row = `SELECT FROM t WHERE id = ${18 + (turn % 2)} FOR UPDATE NOWAIT`;
    const taken = await send(turn + 1, `${begin}; ${row}`);
    await send(turn, "COMMIT");
    await time.runFor(200);
    if (taken.includes("55P03")) break;
  }
  expect(turn).toBeGreaterThan(14);
  expect(turn).toBeLessThan(20);
  expect(await time.run(locking)).toContain("\n2\n");
});
