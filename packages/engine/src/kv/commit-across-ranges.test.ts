import { describe, expect, test } from "vitest";
import type { Span } from "#base/ids.ts";
import { transactionRecordPrefix } from "#range/transaction-record.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import type { KvTransaction } from "./api.ts";
import type { DistributedKv } from "./distributed-kv.ts";
import { retryTransaction } from "./retry-transaction.ts";

const key = (name: string) => Buffer.concat([Uint8Array.of(2, 0x80), Buffer.from(name)]);
const nameOf = (bytes: Uint8Array) => Buffer.from(bytes).subarray(2).toString();
const text = (bytes: Uint8Array | undefined) =>
  bytes === undefined ? undefined : Buffer.from(bytes).toString();
const span = (start: string, end: string): Span => ({ start: key(start), end: key(end) });

/** Three nodes, and ranges that begin at h and at p. */
async function threeRanges(seed: number): Promise<SimCluster> {
  const cluster = new SimCluster(seed);
  await cluster.bootstrap(3);
  for (const start of ["h", "p"]) await split(cluster, start);
  return cluster;
}

async function split(cluster: SimCluster, start: string): Promise<void> {
  const { splits } = cluster.node(1).running.cluster;
  const outcome = await cluster.time.run(splits.splitAt(key(start)));
  expect(outcome.kind).toBe("done");
}

async function put(kv: DistributedKv, entries: Record<string, string>): Promise<void> {
  const transaction = kv.begin();
  for (const [name, value] of Object.entries(entries)) {
    transaction.put(key(name), Buffer.from(value));
  }
  expect(await transaction.commit()).toMatchObject({ kind: "committed" });
}

async function rows(transaction: KvTransaction, within: Span, options = {}): Promise<string[]> {
  const found: string[] = [];
  let rest: Span | undefined = within;
  while (rest !== undefined) {
    const chunk = await transaction.scan(rest, options);
    found.push(...chunk.rows.map((row) => `${nameOf(row.key)}=${text(row.value)}`));
    rest = chunk.rest;
  }
  return found;
}

const serializationFailure = { condition: "serialization_failure" };

describe("a transaction over several ranges", () => {
  test("commits, is read back at once from every node, and leaves nothing behind", async () => {
    const cluster = await threeRanges(21);
    await cluster.time.run(put(cluster.kv(2), { a: "1", k: "2", x: "3" }));
    for (const nodeId of [1, 2, 3]) {
      const reader = cluster.kv(nodeId).begin();
      expect(await cluster.time.run(rows(reader, span("a", "z")))).toEqual(["a=1", "k=2", "x=3"]);
    }
    const intents = () =>
      cluster.upNodes.reduce((sum, { running }) => sum + running.store.intentCount, 0);
    expect(await cluster.time.runUntil(() => intents() === 0, 5_000)).toBe(true);
  });

  test("has its record removed along with those of others, also after a split has moved it", async () => {
    const cluster = await threeRanges(27);
    const { store } = cluster.node(1).running;
    const records = () =>
      store
        .rangeIds()
        .flatMap((rangeId) => store.rangeStateNames(rangeId, transactionRecordPrefix));
    for (const value of "123") await cluster.time.run(put(cluster.kv(1), { c: value, k: value }));
    expect(records()).toHaveLength(3);
    await split(cluster, "b");
    expect(await cluster.time.runUntil(() => records().length === 0, 2_000)).toBe(true);
  });

  test("is refused when something it read in another range changed", async () => {
    const cluster = await threeRanges(22);
    const { time } = cluster;
    await time.run(put(cluster.kv(1), { a: "1", k: "1" }));
    const transaction = cluster.kv(1).begin();
    await time.run(transaction.getMany([key("a"), key("k")]));
    await time.run(put(cluster.kv(2), { k: "2" }));
    transaction.put(key("a"), Buffer.from("3"));
    await expect(time.run(transaction.commit())).rejects.toMatchObject(serializationFailure);
    expect(await time.run(rows(cluster.kv(3).begin(), span("a", "z")))).toEqual(["a=1", "k=2"]);
  });

  test("write skew over two ranges is refused", async () => {
    const cluster = await threeRanges(23);
    const { time } = cluster;
    await time.run(put(cluster.kv(1), { a: "on", x: "on" }));
    const [first, second] = [cluster.kv(1).begin(), cluster.kv(2).begin()];
    for (const each of [first, second]) await time.run(each.getMany([key("a"), key("x")]));
    first.put(key("a"), Buffer.from("off"));
    second.put(key("x"), Buffer.from("off"));
    const outcomes = await time.run(Promise.allSettled([first.commit(), second.commit()]));
    expect(outcomes.filter(({ status }) => status === "fulfilled").length).toBeLessThan(2);
  });

  test("a key that exists in one range keeps all of it out", async () => {
    const cluster = await threeRanges(24);
    const { time } = cluster;
    await time.run(put(cluster.kv(1), { x: "there" }));
    const transaction = cluster.kv(3).begin();
    transaction.insert(key("a"), Buffer.from("1"));
    transaction.insert(key("x"), Buffer.from("1"));
    const outcome = await time.run(transaction.commit());
    expect(outcome).toEqual({ kind: "keyExists", key: key("x") });
    expect(await time.run(rows(cluster.kv(2).begin(), span("a", "z")))).toEqual(["x=there"]);
  });

  test("a removal counts from its acknowledgement on, whether it is resolved or not", async () => {
    const cluster = await threeRanges(26);
    const { time } = cluster;
    await time.run(put(cluster.kv(1), { a: "1", x: "1" }));
    for (const nodeId of [1, 2, 3]) {
      const remover = cluster.kv(3).begin();
      for (const name of ["a", "x"]) remover.remove(key(name));
      await time.run(remover.commit());
      const inserter = cluster.kv(nodeId).begin();
      inserter.insert(key("a"), Buffer.from("2"));
      inserter.put(key("x"), Buffer.from("2"));
      expect(await time.run(inserter.commit())).toMatchObject({ kind: "committed" });
      const single = cluster.kv(nodeId).begin();
      single.insert(key("x"), Buffer.from("3"));
      expect(await time.run(single.commit())).toEqual({ kind: "keyExists", key: key("x") });
    }
  });

  test("transfers from all sides keep the sum, and everybody gets a turn", async () => {
    const cluster = await threeRanges(25);
    const { time } = cluster;
    const names = ["a", "j", "q"];
    await time.run(put(cluster.kv(1), { a: "100", j: "100", q: "100" }));
    let transfers = 0;
    const client = async (nodeId: number, offset: number) => {
      const { runtime, kv } = cluster.node(nodeId).running;
      for (let count = 0; count < 8; count++) {
        const from = key(names[(count + offset) % 3] ?? "a");
        const to = key(names[(count + offset + 1) % 3] ?? "a");
        await retryTransaction(
          runtime,
          kv,
          async (transaction) => {
            const [a, b] = await transaction.getMany([from, to]);
            transaction.put(from, Buffer.from(`${Number(text(a)) - 1}`));
            transaction.put(to, Buffer.from(`${Number(text(b)) + 1}`));
          },
          {
            limits: { attemptsMax: 100, elapsedMsMax: 60_000, backoffMsBase: 1, backoffMsMax: 50 },
          },
        );
        transfers++;
      }
    };
    const auditor = async () => {
      while (transfers < 48) {
        const values = await cluster.kv(3).begin().getMany(names.map(key));
        expect(values.reduce((sum, value) => sum + Number(text(value)), 0)).toBe(300);
        await cluster.node(3).running.runtime.clock.sleep(5);
      }
    };
    const clients = [1, 2, 3, 1, 2, 3].map((nodeId, offset) => client(nodeId, offset));
    await time.run(Promise.all([...clients, auditor()]));
    expect(transfers).toBe(48);
  });
});
