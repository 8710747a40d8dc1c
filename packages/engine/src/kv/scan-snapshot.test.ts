import { beforeEach, expect, test } from "vitest";
import { assert } from "#base/assert.ts";
import type { Span } from "#base/ids.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import type { KvTransaction } from "./api.ts";
import { attemptStart, retryTransaction } from "./retry-transaction.ts";

const names = ["a", "g", "m", "t"];
const key = (name: string) => Buffer.concat([Uint8Array.of(2, 0x80), Buffer.from(name)]);
const all: Span = { start: key("a"), end: key("zz") };

let cluster: SimCluster;

/** Three nodes whose clocks differ, and four ranges, each led by another node than the one before it. */
beforeEach(async () => {
  cluster = new SimCluster(71);
  cluster.node(2).clockOffsetMs = 60;
  cluster.node(3).clockOffsetMs = -60;
  await cluster.bootstrap(3);
  await cluster.time.run(write(1, names));
  for (const [at, name] of names.entries()) {
    const { splits, replicaOperations } = cluster.node(1).running.cluster;
    if (at === 0) continue;
    const split = await cluster.time.run(splits.splitAt(key(name)));
    assert(split.kind === "done", "not split");
    const { rangeId } = split.value.right;
    const nodeId = 1 + (at % 3);
    // A replica takes the lease only when it has heard all of the range.
    while (cluster.leaseholder(rangeId) !== nodeId) {
      await cluster.time.run(replicaOperations.transferLease(rangeId, nodeId));
      await cluster.time.runFor(100);
    }
  }
});

function write(nodeId: number, written: readonly string[]) {
  const { runtime, kv } = cluster.node(nodeId).running;
  return retryTransaction(runtime, kv, (transaction) => {
    for (const name of written) transaction.put(key(name), Buffer.from("1"));
    return Promise.resolve();
  });
}

/** Everywhere, every few milliseconds. */
function writeAllAlong(): { stop(): void } {
  let isOver = false;
  for (const [at, name] of names.entries()) {
    void (async () => {
      const { clock } = cluster.node(1).running.runtime;
      for (let n = 0; !isOver; n++) {
        await write(1 + (at % 3), [`${name}${n}`]);
        await clock.sleep(5);
      }
    })();
  }
  return { stop: () => (isOver = true) };
}

async function readAll(transaction: KvTransaction): Promise<number> {
  let rest: Span | undefined = all;
  let count = 0;
  while (rest !== undefined) {
    const chunk = await transaction.scan(rest, { rowsMax: 8 });
    count += chunk.rows.length;
    rest = chunk.rest;
  }
  return count;
}

test("a scan across ranges that was expected goes through while all of them are written to", async () => {
  const writers = writeAllAlong();
  await cluster.time.runFor(100);
  for (let scans = 0; scans < 20; scans++) {
    const transaction = cluster.kv(1 + (scans % 3)).begin({ readOnly: true });
    const count = await cluster.time.run(
      Promise.resolve(transaction.expectScans([all])).then(() => readAll(transaction)),
    );
    expect(count).toBeGreaterThan(names.length);
  }
  writers.stop();
});

test("an expected scan finds what was acknowledged by any node just before", async () => {
  for (let round = 0; round < 30; round++) {
    const name = `${names[round % 4]}${round}`;
    await cluster.time.run(write(1 + (round % 3), [name]));
    const transaction = cluster.kv(1 + ((round >> 2) % 3)).begin({ readOnly: true });
    await cluster.time.run(Promise.resolve(transaction.expectScans([all])));
    expect(await cluster.time.run(readAll(transaction))).toBe(names.length + round + 1);
  }
});

/** Counts the rows, although its first key has changed since. */
async function readAfterPoll(nodeId: number): Promise<number> {
  const transaction = cluster.kv(nodeId).begin({ readOnly: true });
  await transaction.endUncertainty();
  await transaction.get(key("a"));
  await write(nodeId, names);
  return readAll(transaction);
}

test("after a poll, a reader has all that was acknowledged before, and nothing is uncertain", async () => {
  for (let round = 0; round < 27; round++) {
    await cluster.time.run(write(1 + (round % 3), [`g${round}`, `t${round}`]));
    const count = await cluster.time.run(readAfterPoll(1 + (Math.floor(round / 3) % 3)));
    expect(count).toBe(names.length + 2 * (round + 1));
  }
});

test("a poll does without one node, and then gives up", async () => {
  cluster.crash(3);
  await cluster.time.runFor(6_000);
  expect(await cluster.time.run(readAfterPoll(1))).toBe(names.length);
  cluster.crash(2);
  await cluster.time.run(Promise.resolve(cluster.kv(1).begin().endUncertainty()));
  expect(cluster.kv(1).begin().endUncertainty()).toBeUndefined();
});

test("another attempt is not held up by what was written long after the first had begun", async () => {
  const first = cluster.kv(1).begin();
  first.rollback();
  await cluster.time.runFor(400);
  const again = cluster.kv(1).begin({ firstAttempt: attemptStart(first) });
  expect(await cluster.time.run(again.get(key("a")))).toBeDefined();
  // Were its value for m in doubt, the snapshot would have to move past what has become of a.
  await cluster.time.run(write(2, ["a"]));
  await cluster.time.run(write(2, ["m"]));
  expect(await cluster.time.run(again.get(key("m")))).toBeDefined();
});

test("what was read is read again as it was, whoever writes to it meanwhile", async () => {
  const transaction = cluster.kv(1).begin({ readOnly: true });
  expect(await cluster.time.run(transaction.get(key("m1")))).toBeUndefined();
  expect(await cluster.time.run(readAll(transaction))).toBe(names.length);
  // Their leaseholders' clocks cannot tell whether that was before the transaction began.
  await cluster.time.run(write(1, ["a1", "m1"]));
  await cluster.time.run(write(2, ["t1"]));
  expect(await cluster.time.run(transaction.get(key("m1")))).toBeUndefined();
  expect(await cluster.time.run(readAll(transaction))).toBe(names.length);
});

test("the cluster reads its own records without a conflict, while they change in several ranges", async () => {
  const { time } = cluster;
  const { systemRecords } = cluster.kv(3);
  for (let round = 0; round < 30; round++) {
    const writing = Promise.all(
      names.map(async (name) => {
        for (let count = 0; count < 3; count++) await write(2, [name]);
      }),
    );
    await time.runFor(round / 2);
    expect(await time.run(systemRecords.readAll(all))).toHaveLength(names.length);
    await time.run(writing);
  }
});
