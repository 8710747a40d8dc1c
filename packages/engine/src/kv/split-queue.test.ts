import { describe, expect, test } from "vitest";
import { retryTransaction } from "./retry-transaction.ts";
import { SimCluster } from "#testing/sim-cluster.ts";

const key = (name: string) => Buffer.concat([Uint8Array.of(2, 0x80), Buffer.from(name)]);
const row = (number: number) => `row${String(number).padStart(4, "0")}`;

async function writeRows(cluster: SimCluster, from: number, to: number): Promise<void> {
  const { runtime, kv } = cluster.node(1).running;
  for (let at = from; at < to; at += 20) {
    await retryTransaction(runtime, kv, (transaction) => {
      for (let number = at; number < at + 20; number++) {
        transaction.put(key(row(number)), Buffer.alloc(100));
      }
      return Promise.resolve();
    });
  }
}

async function countRows(cluster: SimCluster): Promise<number> {
  const transaction = cluster.kv(1).begin({ readOnly: true });
  let count = 0;
  let rest: { start: Uint8Array; end: Uint8Array | undefined } | undefined = {
    start: key(""),
    end: key("~"),
  };
  while (rest !== undefined) {
    const chunk: Awaited<ReturnType<typeof transaction.scan>> = await transaction.scan(rest);
    count += chunk.rows.length;
    rest = chunk.rest;
  }
  return count;
}

/** Reads the keys again and again, at about so many requests a second. */
function readOften(cluster: SimCluster, names: readonly string[], perSecond: number): () => void {
  let isOver = false;
  const { kv, runtime } = cluster.node(1).running;
  const next = (at: number): void => {
    if (isOver) return;
    void kv
      .begin({ readOnly: true })
      .get(key(names[at % names.length] ?? ""))
      .catch(() => {});
    runtime.clock.after(1_000 / perSecond, () => {
      next(at + 1);
    });
  };
  next(0);
  return () => {
    isOver = true;
  };
}

describe("ranges are split by themselves", () => {
  test("when they grow too large: in the middle, again and again, and nothing is lost", async () => {
    const bytesMax = 16 * 1024;
    const cluster = new SimCluster(41, { knobs: { rangeSplitBytes: bytesMax } });
    await cluster.bootstrap(1);
    for (let at = 0; at < 600; at += 200) {
      await cluster.time.run(writeRows(cluster, at, at + 200));
      await cluster.time.runFor(4_000);
    }
    await cluster.time.runFor(10_000);
    const { stores, cluster: node } = cluster.node(1).running;
    expect(stores.replicaCount).toBeGreaterThanOrEqual(5);
    for (const { rangeId } of stores.replicas) {
      expect(stores.statistics(rangeId).liveBytes).toBeLessThanOrEqual(bytesMax);
    }
    const { successes, attemptsByReason, history } = node.splits.localHealth();
    expect(successes).toBe(stores.replicaCount - 1);
    expect(attemptsByReason.size).toBe(history.length);
    expect(await cluster.time.run(countRows(cluster))).toBe(600);
  });

  test("not while the cluster is frozen, when operators still may", async () => {
    const cluster = new SimCluster(45, { knobs: { rangeSplitBytes: 4_096 } });
    await cluster.bootstrap(1);
    const { cluster: node, stores } = cluster.node(1).running;
    await cluster.setKnob("placement_frozen", "true");
    await cluster.time.run(writeRows(cluster, 0, 200));
    await cluster.time.runFor(30_000);
    expect(stores.replicaCount).toBe(1);
    expect(await cluster.time.run(node.splits.splitAt(key("zz")))).toMatchObject({ kind: "done" });
    await cluster.setKnob("placement_frozen", "false");
    await cluster.time.runFor(10_000);
    expect(stores.replicaCount).toBeGreaterThan(2);
  });

  test("not beyond the cap", async () => {
    const cluster = new SimCluster(42, { knobs: { rangeSplitBytes: 4_096, rangesMax: 2 } });
    await cluster.bootstrap(1);
    const { cluster: node, stores } = cluster.node(1).running;
    await cluster.time.run(writeRows(cluster, 0, 200));
    await cluster.time.runFor(30_000);
    expect(stores.replicaCount).toBe(2);
    expect(await cluster.time.run(node.splits.splitAt(key("zz")))).toMatchObject({
      kind: "refused",
      reason: expect.stringMatching(/at most 2 are allowed/),
    });
  });

  test("not beyond the cap by many splits at once either", async () => {
    const cluster = new SimCluster(45, { knobs: { rangesMax: 3 } });
    await cluster.bootstrap(1);
    const { cluster: node, stores } = cluster.node(1).running;
    const keys = ["a", "b", "c", "d", "e"].map((name) => key(name));
    const outcomes = await cluster.time.run(
      Promise.all(keys.map((one) => node.splits.splitAt(one))),
    );
    expect(outcomes.filter(({ kind }) => kind === "done")).toHaveLength(2);
    expect(stores.replicaCount).toBe(3);
  });

  test("when they are asked for too much, where that divides the requests", async () => {
    const cluster = new SimCluster(43, { knobs: { rangeSplitRequestsPerSecond: 200 } });
    await cluster.bootstrap(1);
    await cluster.time.run(writeRows(cluster, 0, 100));
    const stop = readOften(
      cluster,
      Array.from({ length: 100 }, (_, at) => row(at)),
      1_000,
    );
    const { cluster: node, stores } = cluster.node(1).running;
    await cluster.time.runUntil(() => stores.replicaCount > 1, 60_000);
    stop();
    const [event] = node.splits.localHealth().history;
    expect(event?.reason).toBe("load");
    const place = Number(
      Buffer.from(event?.key ?? [])
        .toString()
        .slice(-4),
    );
    expect(place).toBeGreaterThan(20);
    expect(place).toBeLessThan(80);
  });

  test.each([
    { clients: [1], isSplit: false },
    { clients: [1, 2, 3], isSplit: true },
  ])("for joins only if several nodes make them: $clients", async ({ clients, isSplit }) => {
    const cluster = new SimCluster(45, { knobs: { rangeSplitRequestsPerSecond: 100 } });
    await cluster.bootstrap(3);
    await cluster.time.run(writeRows(cluster, 0, 100));
    for (const node of clients) {
      const { kv, runtime } = cluster.node(node).running;
      runtime.clock.every(10, () => {
        const transaction = kv.begin({ readOnly: true });
        const read = () => transaction.get(key(row(runtime.random.integer(100))));
        read()
          .then(read)
          .catch(() => {});
      });
    }
    await cluster.time.runFor(20_000);
    expect(cluster.node(1).running.stores.replicaCount > 1).toBe(isSplit);
  });

  test("not for one hot key, which is reported", async () => {
    const cluster = new SimCluster(44, { knobs: { rangeSplitRequestsPerSecond: 200 } });
    await cluster.bootstrap(1);
    await cluster.time.run(writeRows(cluster, 0, 20));
    const stop = readOften(cluster, [row(7)], 1_000);
    await cluster.time.runFor(30_000);
    const { cluster: node, stores } = cluster.node(1).running;
    expect(stores.replicaCount).toBe(1);
    const [hot] = node.splits.localHealth().hotKeys;
    expect(Buffer.from(hot?.key ?? [])).toEqual(key(row(7)));
    expect(hot?.requestsPerSecond).toBeGreaterThan(500);
    const suggestion = await cluster.time.run(node.splits.suggestSplitKey(1));
    expect(suggestion).toMatchObject({ kind: "hotKey" });
    stop();
  });

  test("in the middle when an operator asks, though the few requests there are go to one key", async () => {
    const cluster = new SimCluster(46);
    await cluster.bootstrap(1);
    await cluster.time.run(writeRows(cluster, 0, 100));
    const stop = readOften(cluster, [row(3)], 20);
    await cluster.time.runFor(30_000);
    const { cluster: node } = cluster.node(1).running;
    const suggestion = await cluster.time.run(node.splits.suggestSplitKey(1));
    stop();
    expect(suggestion).toMatchObject({ kind: "key", basis: "size" });
    const place = suggestion?.kind === "key" ? Buffer.from(suggestion.key).toString() : "";
    expect(Number(place.slice(-4))).toBeGreaterThan(30);
    expect(Number(place.slice(-4))).toBeLessThan(70);
  });

  test("when a node is asked that has not heard of the split that made the range", async () => {
    const cluster = new SimCluster(47, { knobs: { rebalanceEnabled: false } });
    await cluster.bootstrap(4);
    await cluster.time.run(writeRows(cluster, 0, 100));
    await cluster.time.runFor(2_000);
    const fourth = cluster.node(4).running.cluster;
    await cluster.time.run(
      cluster
        .kv(4)
        .begin({ readOnly: true })
        .get(key(row(60))),
    );
    const outcome = await cluster.time.run(
      cluster.node(1).running.cluster.splits.splitAt(key(row(50))),
    );
    const rangeId = outcome.kind === "done" ? outcome.value.right.rangeId : 0;
    // Until its record is written.
    await cluster.time.runFor(1_000);
    const suggestion = await cluster.time.run(fourth.splits.suggestSplitKey(rangeId));
    expect(suggestion).toMatchObject({ kind: "key", basis: "size" });
  });
});
