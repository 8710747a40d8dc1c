import { expect, test } from "vitest";
import { openSplitTable } from "#testing/split-table.ts";

/** An import on the first node refers to parent 1, and a block on the second one is about to lock that. */
async function open() {
  const { time, run, connect } = await openSplitTable({
    seed: 1,
    statements: [
      "CREATE TABLE parent (id int PRIMARY KEY, v int)",
      "INSERT INTO parent VALUES (1, 0), (2, 0)",
      "CREATE TABLE child (parent int REFERENCES parent)",
    ],
  });
  const block = async (nodeId: number) => {
    const send = await connect(nodeId);
    await time.run(send("BEGIN ISOLATION LEVEL READ COMMITTED"));
    return send;
  };
  const [importer, locker, other] = [await block(1), await block(2), await block(3)];
  return { time, run, block, importer, locker, other };
}

const insert = "INSERT INTO child VALUES (1)";
const lock = "SELECT v FROM parent WHERE id = 1 FOR UPDATE";

test("children and updates of a row go on while its lock waits behind a long import", async () => {
  const { time, run, importer, locker, other } = await open();
  await time.run(importer(insert));
  let isLocked = false;
  const locking = locker(lock).finally(() => (isLocked = true));
  await time.runFor(1_000);
  const startMs = time.nowMs;
  expect(await time.run(other(`${insert}; COMMIT`))).not.toContain("ERROR");
  expect(await run("UPDATE parent SET v = 7 WHERE id = 1")).toBe("UPDATE 1");
  expect(time.nowMs - startMs).toBeLessThan(400);
  expect(isLocked).toBe(false);
  await time.run(importer("COMMIT"));
  expect(await time.run(locking)).toContain("\n7\n");
});

test("a cycle that only the order of the queue closes is no deadlock", async () => {
  const { time, importer, locker, other } = await open();
  const update = "UPDATE parent SET v = v + 1 WHERE id = 2";
  await time.run(importer(insert));
  await time.run(other(update));
  const sent = [locker(`${lock}; COMMIT`)];
  await time.runFor(20);
  sent.push(other(`${insert}; COMMIT`), importer(`${update}; COMMIT`));
  expect((await time.run(Promise.all(sent))).join()).not.toContain("ERROR");
});

test("short holders that follow each other without a gap do not keep a lock out for ever", async () => {
  const { time, block, locker } = await open();
  let isLocked = false;
  const sessions = [await block(1), await block(2), await block(3)];
  const inserting = sessions.map(async (send, at) => {
    await send(`SELECT pg_sleep(${0.07 * at})`);
    // oxlint-disable-next-line no-unmodified-loop-condition
    while (!isLocked) await send(`${insert}; SELECT pg_sleep(0.2); COMMIT AND CHAIN`);
  });
  await time.runFor(500);
  const startMs = time.nowMs;
  await time.run(locker(`${lock}; COMMIT`));
  isLocked = true;
  expect(time.nowMs - startMs).toBeLessThan(1_000);
  await time.run(Promise.all(inserting));
});

test("advisory locks keep their order however long it takes", async () => {
  const { time, importer, locker, other } = await open();
  const order: string[] = [];
  await time.run(importer("SELECT pg_advisory_xact_lock_shared(1)"));
  const sent = [locker("SELECT pg_advisory_xact_lock(1); COMMIT").then(() => order.push("alone"))];
  await time.runFor(1_000);
  sent.push(other("SELECT pg_advisory_xact_lock_shared(1)").then(() => order.push("shared")));
  await time.runFor(3_000);
  expect(order).toEqual([]);
  await time.run(Promise.all([importer("COMMIT"), ...sent]));
  expect(order).toHaveLength(2);
});
