import { expect, onTestFinished, test, vi } from "vitest";
import type { SqlError } from "#base/errors.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import { openSimSpill } from "#testing/sim-spill.ts";
import type { KvTransaction } from "./api.ts";
import type { LockOptions } from "./lock-options.ts";
import { TransactionLocks } from "./transaction-locks.ts";

const key = (name: string) => Buffer.concat([Uint8Array.of(2, 0x80), Buffer.from(name)]);

/** Three nodes, and ranges that begin at h and at p. Node 1 holds their leases. */
async function threeRanges(seed: number): Promise<SimCluster> {
  const cluster = new SimCluster(seed);
  await cluster.bootstrap(3);
  const { splits } = cluster.node(1).running.cluster;
  for (const start of ["h", "p"]) {
    expect((await cluster.time.run(splits.splitAt(key(start)))).kind).toBe("done");
  }
  return cluster;
}

function lock(transaction: KvTransaction, names: string, conflict: LockOptions["conflict"]) {
  return transaction.lock([...names].map(key), { strength: "update", conflict, timeoutMs: 0 });
}

/** Positions of the keys that SKIP LOCKED leaves out. */
async function skipped(cluster: SimCluster, names: string): Promise<readonly number[]> {
  const worker = cluster.kv(1).begin();
  const locked = await cluster.time.run(lock(worker, names, "skip"));
  worker.rollback();
  return [...locked.skipped];
}

test("a lock that its transaction has left behind goes although nobody waits for it", async () => {
  const cluster = await threeRanges(1);
  const { time } = cluster;
  const [ended, open] = [cluster.kv(2).begin(), cluster.kv(2).begin()];
  await time.run(lock(ended, "ae", "wait"));
  await time.run(lock(open, "f", "wait"));
  await time.run(cluster.node(1).running.cluster.splits.splitAt(key("c")));
  for (const name of "az") ended.put(key(name), Uint8Array.of(1));
  await time.run(ended.commit());
  await time.runFor(11_000);
  expect(await skipped(cluster, "aef")).toEqual([2]);
});

test("a rollback to a savepoint releases locks in a half that has gone to another node", async () => {
  const cluster = await threeRanges(2);
  const { time } = cluster;
  const { stores, cluster: node } = cluster.node(1).running;
  const holder = cluster.kv(1).begin();
  const savepoint = holder.savepoint();
  await time.run(lock(holder, "e", "wait"));
  await time.run(node.splits.splitAt(key("c")));
  await time.runFor(500);
  const rangeId = (await stores.rowLocks(1)).locks[0]?.rangeId ?? 0;
  expect(stores.replica(rangeId)?.transferLease(2)).toBe(true);
  expect(await time.runUntil(() => cluster.leaseholder(rangeId) === 2, 5_000)).toBe(true);
  expect(await skipped(cluster, "e")).toEqual([0]);
  await time.run(lock(holder, "a", "wait"));
  holder.rollbackTo(savepoint);
  await time.runFor(500);
  expect(await skipped(cluster, "ae")).toEqual([]);
});

/** A transaction that has locked each of 600 keys in a statement of its own. Another writes a300 just before its turn. */
async function lockOneByOne(cluster: SimCluster): Promise<KvTransaction> {
  const transaction = cluster.kv(1).begin({ isolation: "readCommitted" });
  const lockAll = async () => {
    for (let row = 0; row < 600; row++) {
      if (row === 300) await write(cluster, "a300", Uint8Array.of(1));
      transaction.beginStatement();
      const strength = row % 2 === 0 ? "share" : "keyShare";
      await transaction.lock([key(`a${row}`)], { strength, conflict: "wait", timeoutMs: 0 });
    }
  };
  await cluster.time.run(lockAll());
  return transaction;
}

function write(cluster: SimCluster, name: string, value: Uint8Array | undefined) {
  const transaction = cluster.kv(1).begin();
  if (value === undefined) transaction.remove(key(name));
  else transaction.put(key(name), value);
  return transaction.commit();
}

test("the locks of many statements are checked in few requests, each since its own time", async () => {
  const cluster = await threeRanges(3);
  const { time } = cluster;
  const { stores } = cluster.node(1).running;
  const commit = (transaction: KvTransaction) => {
    transaction.put(key("z"), Uint8Array.of(1));
    return time.run(transaction.commit());
  };
  const first = await lockOneByOne(cluster);
  const execute = vi.spyOn(stores, "execute");
  expect(await commit(first)).toMatchObject({ kind: "committed" });
  expect(execute.mock.calls.length).toBeLessThan(200);
  execute.mockRestore();

  await time.run(write(cluster, "a599", Uint8Array.of(1)));
  for (const [name, value] of [["a2", Uint8Array.of(2)], ["a599"]] as const) {
    const loser = await lockOneByOne(cluster);
    stores.locks.forget({ start: key("a"), end: undefined });
    await time.run(write(cluster, name, value));
    await expect(commit(loser)).rejects.toMatchObject({ condition: "serialization_failure" });
  }
});

test.each([
  ["update", undefined, "committed"],
  ["update", "a1000", "serialization_failure"],
  ["update", "a3499", "serialization_failure"],
  ["keyShare", "a2345", "serialization_failure"],
] as const)(
  "thousands of keys with a lock for %s are looked through in slices; if %s is lost: %s",
  async (strength, lost, outcome) => {
    const cluster = await threeRanges(5);
    const { time } = cluster;
    const { stores, runtime } = cluster.node(1).running;
    if (lost !== undefined) await time.run(write(cluster, lost, Uint8Array.of(1)));
    const transaction = cluster.kv(1).begin({ isolation: "readCommitted" });
    const keys = Array.from({ length: 2_500 }, (_, at) => key(`a${1_000 + at}`));
    await time.run(transaction.lock(keys, { strength, conflict: "wait", timeoutMs: 0 }));
    stores.locks.forget({ start: key("a"), end: undefined });
    if (lost !== undefined) await time.run(write(cluster, lost, undefined));
    transaction.put(key("b"), Uint8Array.of(1));
    const turn = vi.spyOn(runtime.clock, "yield");
    const execute = vi.spyOn(stores, "execute");
    const ending = transaction.commit().then(
      ({ kind }) => kind,
      (error: SqlError) => error.condition,
    );
    expect([turn.mock.calls.length, execute.mock.calls.length]).toEqual([1, 0]);
    expect(await time.run(ending)).toBe(outcome);
  },
);

test.each([
  [undefined, "committed"],
  ["a3499", "serialization_failure"],
] as const)(
  "a commit of many writes looks through its other locks in slices, too; if %s is lost: %s",
  async (lost, outcome) => {
    const cluster = await threeRanges(6);
    const { time } = cluster;
    const { space } = await time.run(openSimSpill(time));
    const transaction = cluster.kv(1).begin({ isolation: "readCommitted", spill: space });
    const keys = Array.from({ length: 2_500 }, (_, at) => key(`a${1_000 + at}`));
    await time.run(transaction.lock(keys, { strength: "update", conflict: "wait", timeoutMs: 0 }));
    cluster.node(1).running.stores.locks.forget({ start: key("a"), end: undefined });
    if (lost !== undefined) await time.run(write(cluster, lost, Uint8Array.of(1)));
    const spool = transaction.openSpool()!;
    for (let row = 0; row < 3_000; row++) spool.put(key(`b${row}`), Uint8Array.of(1));
    await spool.publish(() => undefined);
    const prepare = vi.spyOn(TransactionLocks.prototype, "prepareExpectations");
    onTestFinished(() => prepare.mockRestore());
    const ending = transaction.commit().then(
      ({ kind }) => kind,
      (error: SqlError) => error.condition,
    );
    expect(await time.run(ending)).toBe(outcome);
    expect(prepare.mock.results.at(-1)?.value).toBeInstanceOf(Promise);
  },
);

test("a busy leaseholder commits after many statements within the time of one request", async () => {
  const cluster = await threeRanges(4);
  const { time } = cluster;
  const transaction = await lockOneByOne(cluster);
  for (let row = 0; row < 600; row++) transaction.put(key(`b${row}`), Uint8Array.of(1));
  const { clock } = cluster.node(1).running.runtime;
  vi.spyOn(clock, "yield").mockImplementation(() => clock.sleep(50));
  const startMs = time.nowMs;
  expect(await time.run(transaction.commit())).toMatchObject({ kind: "committed" });
  expect(time.nowMs - startMs).toBeLessThan(1_000);
});
