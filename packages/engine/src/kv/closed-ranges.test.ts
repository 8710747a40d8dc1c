import { expect, onTestFinished, test, vi } from "vitest";
import { addMs, type Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import type { RangeRequest } from "#range/range-requests.ts";
import { Replica } from "#range/replica.ts";
import { newTransactionId } from "#range/transaction-id.ts";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import type { KvTransaction } from "./api.ts";
import { retryTransaction } from "./retry-transaction.ts";
import { Router } from "./router.ts";

const rowCount = 600;
const key = (number: number) =>
  Buffer.concat([Uint8Array.of(2, 0x80), Buffer.from(String(number).padStart(5, "0"))]);
const all: Span = { start: key(0), end: key(99_999) };

test("replicas that join a range after its lease began learn up to when it is closed", async () => {
  const cluster = new SimCluster(2);
  await cluster.start(1);
  await cluster.time.runFor(5_000);
  for (const nodeId of [2, 3]) await cluster.start(nodeId);
  expect(await cluster.time.runUntil(() => cluster.isSettled(1, 3), 60_000)).toBe(true);
  const joinedAt = cluster.node(1).running.hlc.now();
  await cluster.time.runFor(10_000);
  for (const { running } of cluster.upNodes) {
    expect(running.stores.replica(1)?.closedTimestamp.wallMs).toBeGreaterThan(joinedAt.wallMs);
  }
});

test("what was closed for one snapshot does not serve a later one", async () => {
  const cluster = new SimCluster(3);
  const { time } = cluster;
  await cluster.bootstrap(3);
  await time.runFor(1_000);
  const leaseholder = cluster.leaseholder(1) ?? 0;
  const ask = async (nodeId: number, request: RangeRequest) => {
    const replica = cluster.node(nodeId).running.stores.replica(1);
    return time.run(Promise.resolve(replica?.execute(request)));
  };
  const timestamp = cluster.node(leaseholder).running.hlc.now();
  const answer = await ask(leaseholder, { kind: "close", span: all, timestamp });
  const position = answer?.kind === "closed" ? answer.position : undefined;
  if (position === undefined) throw new Error("the range was not closed");
  await time.runFor(100);
  const scanAt = async (at: Timestamp) => {
    const closed = { timestamp, position };
    const limits = { rowsMax: 0, bytesMax: 1_000, reverse: false, uncertaintyLimit: at };
    const request = { kind: "scan", span: all, timestamp: at, ...limits, mayFollow: true } as const;
    return ask((leaseholder % 3) + 1, { ...request, closed });
  };
  expect((await scanAt(timestamp))?.kind).toBe("rows");
  expect((await scanAt(addMs(timestamp, 1)))?.kind).toBe("notLeaseholder");
});

test("a follower does not pass over an intent because its node has heard that it was aborted", async () => {
  const cluster = new SimCluster(3);
  await cluster.bootstrap(3);
  await cluster.time.runFor(1_000);
  const leaseholder = cluster.leaseholder(1) ?? 0;
  const { stores, hlc } = cluster.node(leaseholder).running;
  const follower = cluster.node((leaseholder % 3) + 1).running.stores;
  const ask = (node: typeof stores, request: RangeRequest) =>
    cluster.time.run(Promise.resolve(node.replica(1)?.execute(request)));
  const id = newTransactionId(new SimRandom(1), { nodeId: leaseholder, incarnation: 1 });
  const expiration = addMs(hlc.now(), 5_000);
  await ask(stores, {
    kind: "prewrite",
    transaction: { id, anchorKey: key(1), startTimestamp: hlc.now(), expiration, label: "" },
    readTimestamp: undefined,
    writes: [{ key: key(1), value: Buffer.from("1"), mustBeAbsent: false }],
    deadline: expiration,
    isRepeated: false,
  });
  const timestamp = hlc.now();
  const answer = await ask(stores, { kind: "close", span: all, timestamp });
  const position = answer?.kind === "closed" ? answer.position : undefined;
  if (position === undefined) throw new Error("the range was not closed");
  await cluster.time.runFor(100);
  const read = {
    kind: "get",
    keys: [key(1)],
    timestamp,
    uncertaintyLimit: timestamp,
    mayFollow: true,
    closed: { timestamp, position },
  } as const;
  follower.finished.finished(id, { kind: "committed", timestamp });
  expect(await ask(follower, read)).toMatchObject({ values: [expect.anything()] });
  // This is what a reader passes on that has asked after the record was removed.
  follower.finished.finished(id, { kind: "aborted" });
  expect((await ask(follower, read))?.kind).toBe("notLeaseholder");
});

async function sumByChunks(transaction: KvTransaction) {
  let sum = 0;
  let count = 0;
  for (let rest: Span | undefined = all; rest !== undefined;) {
    const isLong: boolean = rest !== all;
    const chunk = await transaction.scan(rest, { rowsMax: 50, isLong });
    for (const { value } of chunk.rows) sum += Number(String(value));
    count += chunk.rows.length;
    ({ rest } = chunk);
  }
  return { sum, count };
}

/** As a join does: a short scan and a read by key, in turns. */
async function sumByPairs(transaction: KvTransaction) {
  const values: (Uint8Array | undefined)[] = [];
  for (let row = 0; row < rowCount; row += 20) {
    const { rows } = await transaction.scan({ start: key(row), end: key(row + 19) });
    values.push(...rows.map(({ value }) => value), await transaction.get(key(row + 19)));
  }
  const sum = values.reduce((total, value) => total + Number(String(value)), 0);
  return { sum, count: values.length };
}

/** Each commit takes from one row what it gives to another, so every snapshot has the same sum. */
test.for([
  ["the rest of a long scan", sumByChunks],
  ["most of many small reads", sumByPairs],
] as const)("a replica beside the client serves %s, as the leaseholder would", async ([, read]) => {
  const cluster = new SimCluster(5);
  cluster.node(2).clockOffsetMs = 60;
  cluster.node(3).clockOffsetMs = -60;
  await cluster.bootstrap(3);
  const { time } = cluster;
  const write = (
    nodeId: number,
    values: (of: (row: number) => Promise<number>) => Promise<number[][]>,
  ) => {
    const { runtime, kv } = cluster.node(nodeId).running;
    return retryTransaction(runtime, kv, async (transaction) => {
      const of = async (row: number) => Number(String(await transaction.get(key(row))));
      for (const [row = 0, value] of await values(of)) {
        transaction.put(key(row), Buffer.from(String(value)));
      }
    });
  };
  await time.run(write(1, async () => Array.from({ length: rowCount }, (_, row) => [row, 0])));
  const scan = (nodeId: number) => read(cluster.kv(nodeId).begin({ readOnly: true }));
  let isOver = false;
  let commits = 0;
  const writers = [1, 2, 3].map(async (nodeId) => {
    for (let number = 1; !isOver; number++) {
      const [one, other] = [(number * 37 + nodeId) % rowCount, (number * 101 + 300) % rowCount];
      if (one === other) continue;
      await write(nodeId, async (of) => [
        [one, (await of(one)) - number],
        [other, (await of(other)) + number],
      ]);
      commits++;
      await cluster.node(nodeId).running.runtime.clock.sleep(3);
    }
  });
  const followed = (nodeId: number) =>
    cluster.node(nodeId).running.stores.replica(1)?.figures.followerReads ?? 0;
  await time.runFor(2_000);
  const before = [1, 2, 3].map(followed);
  for (let round = 0; round < 45; round++) {
    expect(await time.run(scan(1 + (round % 3)))).toEqual({ sum: 0, count: rowCount });
    if (round % 15 !== 14) continue;
    const { replicaOperations } = cluster.node(1).running.cluster;
    await time.run(replicaOperations.transferLease(1, 1 + ((round + 1) % 3)));
  }
  isOver = true;
  await time.run(Promise.all(writers));
  expect(commits).toBeGreaterThan(100);
  const after = [1, 2, 3].map(followed);
  const reads = after.map((count, at) => count - (before[at] ?? 0));
  expect(Math.max(...reads)).toBeGreaterThan(50);
});

test("what a replica beside the client has served does not hide a later commit from the next statement", async () => {
  const cluster = new SimCluster(7);
  const { time } = cluster;
  await cluster.bootstrap(3);
  await time.runFor(1_000);
  const leaseholder = cluster.leaseholder(1) ?? 0;
  const other = (leaseholder % 3) + 1;
  const { runtime, kv } = cluster.node(leaseholder).running;
  const reader = cluster.kv(other).begin({ isolation: "readCommitted" });
  const followed = () => cluster.node(other).running.stores.replica(1)?.figures.followerReads ?? 0;
  for (const value of ["1", "2", "3"]) {
    const writing = retryTransaction(runtime, kv, async (transaction) => {
      transaction.put(key(0), Buffer.from(value));
    });
    await time.run(writing);
    reader.beginStatement();
    const before = followed();
    for (let read = 0; read < 50; read++) {
      expect(String(await time.run(reader.get(key(0))))).toBe(value);
    }
    expect(followed()).toBeGreaterThan(before);
  }
});

test("reads go on when the request to close their range fails, and a later one has it closed", async () => {
  const cluster = new SimCluster(7);
  const { time } = cluster;
  await cluster.bootstrap(3);
  await time.runFor(1_000);
  const other = ((cluster.leaseholder(1) ?? 0) % 3) + 1;
  // As during a large write.
  const refusing = vi.spyOn(Replica.prototype, "closeFor").mockReturnValue(undefined);
  onTestFinished(() => refusing.mockRestore());
  const { execute } = Router.prototype as { execute: Router["execute"] };
  let closes = 0;
  const failing = vi.spyOn(Router.prototype, "execute").mockImplementation(function (
    this: Router,
    ...args
  ) {
    const fails = args[1].kind === "close" && ++closes === 1;
    return fails ? Promise.reject(new Error("a garbled answer")) : execute.apply(this, args);
  });
  onTestFinished(() => failing.mockRestore());
  const reader = cluster.kv(other).begin({ readOnly: true });
  for (let row = 0; row < 20; row++) expect(await time.run(reader.get(key(row)))).toBeUndefined();
  expect(closes).toBe(2);
  const replica = cluster.node(other).running.stores.replica(1);
  expect(replica?.figures.followerReads).toBeGreaterThan(10);
});
