import { afterEach, expect, test, vi } from "vitest";
import { isSqlError } from "#base/errors.ts";
import type { Span } from "#base/ids.ts";
import { catalogSpan, indexPrefix, prefixSpan } from "#base/keys.ts";
import type { Isolation, KvTransaction } from "#kv/api.ts";
import { writeOverheadBytes } from "#kv/write-buffer.ts";
import { Router } from "#kv/router.ts";
import { WriteAhead } from "#kv/write-ahead.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import { openSimSpill } from "#testing/sim-spill.ts";

const prefix = indexPrefix(16_384, 1);
const key = (number: number) => Buffer.concat([prefix, Buffer.of(number >> 8, number & 0xff)]);
const schemaSpan = prefixSpan(Buffer.concat([catalogSpan.start, Buffer.of(1)]));
const count = 6_000;
/** No page begins or ends with it. */
const middle = 2_345;
const asUpdate = { strength: "update", conflict: "wait", timeoutMs: 0 } as const;

interface Large {
  readonly nodeId?: number;
  readonly isolation?: Isolation;
  readonly writes?: number;
  readonly how?: "put" | "insert";
  readonly writeMemoryBytesMax?: number;
  readonly untracked?: Span;
}

afterEach(() => void vi.restoreAllMocks());

/** Three nodes, of which the first has all leases. */
async function open(seed: number) {
  const cluster = new SimCluster(seed);
  await cluster.bootstrap(3);
  const { time } = cluster;
  const { space } = await time.run(openSimSpill(time));
  const { stores } = cluster.node(1).running;
  const execute = vi.spyOn(stores, "execute");
  const pagedCount = () =>
    execute.mock.calls.filter((call) => call.some((part) => isPaged(part))).length;

  /** Reads, and then writes so many keys as a large statement does. */
  const begin = async ({
    nodeId = 1,
    isolation = "repeatableRead",
    writes = count,
    how = "put",
    ...limits
  }: Large = {}): Promise<KvTransaction> => {
    const transaction = cluster.kv(nodeId).begin({ isolation, spill: space, ...limits });
    await time.run(transaction.get(key(0)));
    const spool = transaction.openSpool()!;
    for (let number = 0; number < writes; number++) spool[how](key(number), Buffer.from("large"));
    await spool.publish(() => undefined);
    return transaction;
  };
  const writeOne = (number: number) => {
    const transaction = cluster.kv(1).begin();
    transaction.put(key(number), Buffer.from("small"));
    return time.run(transaction.commit());
  };
  /** How many keys the large transaction has the last word on. */
  const written = async (): Promise<number> => {
    const reader = cluster.kv(2).begin();
    let found = 0;
    for (let rest = prefixSpan(prefix); ;) {
      const chunk = await time.run(reader.scan(rest));
      found += chunk.rows.filter(({ value }) => Buffer.from(value).toString() === "large").length;
      if (chunk.rest === undefined) return found;
      ({ rest } = chunk);
    }
  };
  const split = (at: Uint8Array) => time.run(cluster.node(1).running.cluster.splits.splitAt(at));
  return { cluster, time, stores, pagedCount, begin, writeOne, written, split };
}

function isPaged(part: unknown): boolean {
  return typeof part === "object" && part !== null && "paged" in part && part.paged !== undefined;
}

test.each([1, 3])("through node %i, the request has pages", async (nodeId) => {
  const { time, begin, writeOne, written, pagedCount } = await open(1);
  await writeOne(middle);
  const transaction = await begin({ nodeId });
  const sent = vi.spyOn(Router.prototype, "execute");
  expect(await time.run(transaction.commit())).toMatchObject({ kind: "committed" });
  expect(sent.mock.calls.filter(([, request]) => isPaged(request))).toHaveLength(1);
  expect(pagedCount()).toBe(1);
  expect(await written()).toBe(count);
});

test.each([
  ["repeatableRead", 1],
  ["readCommitted", 1],
  ["repeatableRead", 3],
  ["readCommitted", 3],
] as const)(
  "under %s on node %i, a change of any of its keys ends it",
  async (isolation, nodeId) => {
    const { time, begin, writeOne, written } = await open(2);
    const transaction = await begin({ isolation, nodeId });
    await writeOne(middle);
    await expect(time.run(transaction.commit())).rejects.toMatchObject({
      condition: "serialization_failure",
    });
    expect(await written()).toBe(0);
  },
);

test.each([
  { nodeId: 1, keptCount: count / 2, requests: 1 },
  { nodeId: 1, keptCount: count / 2 - 1, requests: 0 },
  { nodeId: 3, keptCount: count / 2, requests: 0 },
])(
  "with memory for $keptCount objects on node $nodeId, $requests requests have pages",
  async ({ nodeId, keptCount, requests }) => {
    const { time, begin, written, pagedCount } = await open(5);
    const transaction = await begin({
      nodeId,
      writeMemoryBytesMax: keptCount * writeOverheadBytes,
    });
    expect(await time.run(transaction.commit())).toMatchObject({ kind: "committed" });
    expect([pagedCount(), await written()]).toEqual([requests, count]);
  },
);

test.each([1, 3])("a key that must be absent is named on node %i", async (nodeId) => {
  const { time, begin, writeOne, written } = await open(3);
  await writeOne(middle);
  const transaction = await begin({ how: "insert", nodeId });
  expect(await time.run(transaction.commit())).toEqual({ kind: "keyExists", key: key(middle) });
  expect(await written()).toBe(0);
});

test.each([1, 3])("on node %i, it waits for the lock on any of its keys", async (nodeId) => {
  const { cluster, time, begin, written, pagedCount } = await open(4);
  const holder = cluster.kv(2).begin();
  await time.run(holder.lock([key(middle)], asUpdate));
  const committing = (await begin({ nodeId })).commit();
  await time.runFor(2_000);
  expect(await written()).toBe(0);
  holder.rollback();
  expect(await time.run(committing)).toMatchObject({ kind: "committed" });
  expect(pagedCount()).toBe(2);
  expect(await written()).toBe(count);
});

test("the lease may move at any moment: all of it is there, or nothing", async () => {
  for (const afterMs of [0, 0.05, 0.1, 0.2, 0.5, 1, 2]) {
    const { cluster, time, stores, begin, written } = await open(5);
    const committing = (await begin()).commit().then(
      ({ kind }) => kind,
      (error: unknown) => (isSqlError(error) ? error.condition : error),
    );
    await time.runFor(afterMs);
    stores.replica(1)?.transferLease(2);
    expect(await time.run(committing)).toBe("committed");
    expect(await time.runUntil(() => cluster.leaseholder(1) === 2, 5_000)).toBe(true);
    expect(await written()).toBe(count);
  }
});

test("a coordinator that has not heard of the new leaseholder commits more than its samples", async () => {
  const { cluster, time, stores, begin, written } = await open(6);
  const transaction = await begin();
  stores.replica(1)?.transferLease(2);
  expect(await time.runUntil(() => cluster.leaseholder(1) === 2, 5_000)).toBe(true);
  vi.spyOn(Router.prototype, "isHere").mockReturnValue(true);
  const sent = vi.spyOn(Router.prototype, "execute");
  expect(await time.run(transaction.commit())).toMatchObject({ kind: "committed" });
  expect(sent.mock.calls.some(([, request]) => isPaged(request))).toBe(true);
  expect(await written()).toBe(count);
});

test.each([
  { writes: count, isStreamed: false },
  { writes: 20_000, isStreamed: true },
])("$writes writes to two ranges are streamed: $isStreamed", async ({ writes, isStreamed }) => {
  const { time, begin, written, split, pagedCount } = await open(7);
  await split(key(middle));
  const lay = vi.spyOn(WriteAhead.prototype, "lay");
  const transaction = await begin({ writes });
  await time.run(transaction.get(key(60_000)));
  expect(await time.run(transaction.commit())).toMatchObject({ kind: "committed" });
  expect([pagedCount(), lay.mock.calls.length > 0]).toEqual([0, isStreamed]);
  expect(await written()).toBe(writes);
});

test.each([
  { leaseholder: 1, isChanged: false },
  { leaseholder: 1, isChanged: true },
  { leaseholder: 2, isChanged: false },
  { leaseholder: 2, isChanged: true },
])(
  "a read in another range, of node $leaseholder, is checked; changed: $isChanged",
  async ({ leaseholder, isChanged }) => {
    const { cluster, time, stores, begin, writeOne, written, split, pagedCount } = await open(9);
    await split(key(50_000));
    await writeOne(60_000);
    if (leaseholder !== 1) stores.replica(2)?.transferLease(leaseholder);
    expect(await time.runUntil(() => cluster.leaseholder(2) === leaseholder, 5_000)).toBe(true);
    const lay = vi.spyOn(WriteAhead.prototype, "lay");
    const transaction = await begin({ writes: 20_000, isolation: "serializable" });
    await time.run(transaction.get(key(60_000)));
    if (isChanged) await writeOne(60_000);
    const outcome = await time.run(transaction.commit()).catch((error: unknown) => error);
    expect(outcome).toMatchObject(
      isChanged ? { condition: "serialization_failure" } : { kind: "committed" },
    );
    expect([pagedCount(), lay.mock.calls.length > 0]).toEqual(
      leaseholder === 1 ? [1, false] : [0, true],
    );
    expect(await written()).toBe(isChanged ? 0 : 20_000);
  },
);

test.each([1, count])(
  "%i writes are sent once, though the promise on the catalog has run out",
  async (writes) => {
    const { cluster, time, begin, written, split } = await open(10);
    await split(prefix);
    const transaction = await begin({ writes, isolation: "serializable", untracked: schemaSpan });
    transaction.watch(schemaSpan);
    cluster.kv(1).promiseOn(schemaSpan, key(0), transaction);
    await time.runFor(1_000);
    const sent = vi.spyOn(Router.prototype, "execute");
    expect(await time.run(transaction.commit())).toMatchObject({ kind: "committed" });
    expect(sent.mock.calls.map(([, { kind }]) => kind)).toEqual(["promise", "commit"]);
    expect(await written()).toBe(writes);
  },
);

test("after a change of a catalog on another node, only two batches go without a promise", async () => {
  const { cluster, time, stores, begin, split, pagedCount } = await open(11);
  await split(prefix);
  stores.replica(1)?.transferLease(2);
  expect(await time.runUntil(() => cluster.leaseholder(1) === 2, 5_000)).toBe(true);
  const change = cluster.kv(1).begin({ untracked: schemaSpan });
  change.put(schemaSpan.start, Buffer.of(1));
  await time.run(change.commit());
  const counts: number[] = [];
  while (counts.length < 4) {
    const transaction = await begin({ isolation: "serializable", untracked: schemaSpan });
    transaction.watch(schemaSpan);
    await time.run(transaction.commit());
    counts.push(Math.sign(pagedCount()));
  }
  expect(counts).toEqual([0, 0, 1, 1]);
});

test("a batch across ranges has what the last one left resolved before it lays its intents among them", async () => {
  const { cluster, time, split, written } = await open(8);
  await split(key(middle));
  const { store, stores } = cluster.node(1).running;
  // The clean-up gives way, as it does beside scans.
  vi.spyOn(stores.clearing, "pauseMs").mockReturnValue(1_000);
  for (const offset of [0, 1, 2]) {
    const transaction = cluster.kv(1).begin();
    for (let row = 0; row < count; row++)
      transaction.put(key(3 * row + offset), Buffer.from("large"));
    await time.run(transaction.commit());
    expect(store.intentCount).toBeGreaterThan(count / 2);
    expect(store.intentCount).toBeLessThan(1.05 * count);
  }
  expect(await written()).toBe(3 * count);
});
