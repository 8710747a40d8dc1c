import { expect, test } from "vitest";
import { assert } from "#base/assert.ts";
import type { GetRequest, LockRequest } from "#range/range-requests.ts";
import { SimCluster } from "#testing/sim-cluster.ts";

const key = (name: string) => Buffer.concat([Uint8Array.of(2, 0x80), Buffer.from(name)]);
const names = Array.from({ length: 24 }, (_, at) => String.fromCharCode(97 + at));
const valueBytes = 150_000;
const valueOf = (name: string) => Buffer.alloc(valueBytes, name);

/** Three nodes; the first leads, and has one long value for each name. */
async function withLongValues(seed: number): Promise<SimCluster> {
  const cluster = new SimCluster(seed);
  await cluster.bootstrap(3);
  for (const name of names) {
    const transaction = cluster.kv(1).begin();
    transaction.put(key(name), valueOf(name));
    await cluster.time.run(transaction.commit());
  }
  return cluster;
}

const sizes = (values: readonly (Uint8Array | undefined)[]) =>
  values.map((value) => value?.length ?? 0).reduce((sum, length) => sum + length, 0);

test("many long values come in several answers, each in its place", async () => {
  const cluster = await withLongValues(71);
  const wanted = [...names.toReversed(), "nobody", "c"];
  for (const node of [1, 2]) {
    const transaction = cluster.kv(node).begin();
    const values = await cluster.time.run(transaction.getMany(wanted.map(key)));
    expect(values.map((value) => value?.length)).toEqual(
      wanted.map((name) => (name === "nobody" ? undefined : valueBytes)),
    );
    for (const [at, value] of values.entries())
      expect(value?.[0]).toBe(value && wanted[at]?.charCodeAt(0));
  }
});

test("rows that are locked are read in several answers as well", async () => {
  const cluster = await withLongValues(72);
  const transaction = cluster.kv(3).begin();
  const options = { strength: "update", conflict: "wait", timeoutMs: 0 } as const;
  const { values, skipped } = await cluster.time.run(transaction.lock(names.map(key), options));
  expect(values.map((value) => value?.[0])).toEqual(names.map((name) => name.charCodeAt(0)));
  expect(skipped.size).toBe(0);
  const other = cluster.kv(2).begin();
  const skips = { strength: "update", conflict: "skip", timeoutMs: 0 } as const;
  const found = await cluster.time.run(other.lock(names.map(key), skips));
  expect(found.skipped.size).toBe(names.length);
});

test("one key that is wanted many times goes over the network once", async () => {
  const cluster = await withLongValues(73);
  const { network } = cluster;
  const transaction = cluster.kv(2).begin();
  await cluster.time.run(transaction.get(key("b")));
  const before = network.bytesSent;
  const wanted = Array.from({ length: 1_024 }, () => key("a"));
  const values = await cluster.time.run(transaction.getMany(wanted));
  expect(sizes(values)).toBe(1_024 * valueBytes);
  expect(network.bytesSent - before).toBeLessThan(2 * valueBytes);
});

test("only who says that it goes on by itself gets a short answer", async () => {
  const cluster = await withLongValues(74);
  const { stores, hlc } = cluster.node(1).running;
  const keys = names.map(key);
  const get: GetRequest = { kind: "get", keys, timestamp: undefined, uncertaintyLimit: hlc.now() };
  const owner = { transactionId: Buffer.alloc(16, 1), nodeId: 1, processId: 1, label: "" };
  const lock: LockRequest = {
    kind: "lock",
    owner,
    keys,
    strength: "update",
    savepoints: 0,
    conflict: "wait",
    waitMs: 0,
    ended: [],
  };
  for (const request of [get, lock]) {
    const full = await cluster.time.run(Promise.resolve(stores.execute(1, request)));
    assert(full.kind === "values" || full.kind === "locked", full.kind);
    expect(full.values.length).toBe(names.length);
    const short = await cluster.time.run(
      Promise.resolve(stores.execute(1, { ...request, mayShorten: true })),
    );
    assert(short.kind === "values" || short.kind === "locked", short.kind);
    expect(short.values.length).toBeGreaterThan(1);
    for (const [at, value] of short.values.entries()) {
      expect(Buffer.compare(value ?? Buffer.of(), valueOf(names[at] ?? ""))).toBe(0);
    }
    expect(sizes(short.values)).toBeLessThan(1024 * 1024 + valueBytes);
  }
});

test("what a transaction remembers of a scan keeps no answer in memory", async () => {
  const cluster = await withLongValues(75);
  const span = { start: Uint8Array.from(key("a")), end: Uint8Array.from(key("z")) };
  for (const node of [1, 2]) {
    for (const reverse of [false, true]) {
      const { rest } = await cluster.time.run(cluster.kv(node).begin().scan(span, { reverse }));
      expect(rest?.start.buffer.byteLength).toBeLessThan(100);
      expect(rest?.end?.buffer.byteLength).toBeLessThan(100);
    }
  }
});

test.each([1, 2])(
  "shortened reads give every value in turn, across ranges and own writes, on node %i",
  async (node) => {
    const cluster = await withLongValues(76);
    await cluster.time.run(cluster.node(1).running.cluster.splits.splitAt(key("f")));
    const transaction = cluster.kv(node).begin();
    transaction.put(key("k"), Buffer.from("K"));
    transaction.remove(key("g"));
    const wanted = [..."xaxwbvucts-rqpdonmlekjihgfaxk"];
    const answers: string[] = [];
    for (let left = wanted; left.length > 0;) {
      const values = await cluster.time.run(
        transaction.getMany(left.map(key), { mayShorten: true }),
      );
      expect(values.length).toBeGreaterThan(0);
      answers.push(String.fromCharCode(...values.map((value) => value?.[0] ?? 45)));
      left = left.slice(values.length);
    }
    expect(answers.join("")).toBe("xaxwbvucts-rqpdonmleKjih-faxK");
    expect(answers.length).toBeGreaterThan(1);
  },
);

test("who asks only whether keys exist keeps none of their long values", async () => {
  const cluster = await withLongValues(77);
  const transaction = cluster.kv(1).begin();
  const keys = ["nobody", ...names].map(key);
  const options = {
    strength: "keyShare",
    conflict: "wait",
    timeoutMs: 0,
    onlyExistence: true,
  } as const;
  const read = await cluster.time.run(transaction.getMany(keys, options));
  const locked = await cluster.time.run(transaction.lock(keys, options));
  for (const values of [read, locked.values]) {
    expect(values.map((value) => value?.length)).toEqual([undefined, ...names.map(() => 0)]);
  }
});
