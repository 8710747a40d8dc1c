import { describe, expect, test } from "vitest";
import { assert } from "#base/assert.ts";
import { compareBytes } from "#base/bytes.ts";
import { firstSplitKey } from "#base/keys.ts";
import { markRemoval } from "#range/replica-removal.ts";
import { retryTransaction } from "./retry-transaction.ts";
import { SimCluster } from "#testing/sim-cluster.ts";

const key = (name: string) => Buffer.concat([Uint8Array.of(2, 0x80), Buffer.from(name)]);

function write(cluster: SimCluster, nodeId: number, names: readonly string[], text: string) {
  const { runtime, kv } = cluster.node(nodeId).running;
  return retryTransaction(runtime, kv, (transaction) => {
    for (const name of names) transaction.put(key(name), Buffer.from(text));
    return Promise.resolve();
  });
}

async function read(cluster: SimCluster, nodeId: number, name: string) {
  const value = await cluster.kv(nodeId).begin().get(key(name));
  return value === undefined ? undefined : Buffer.from(value).toString();
}

/** Splits on a node that need not be the leaseholder. */
async function split(cluster: SimCluster, nodeId: number, at: Uint8Array) {
  const outcome = await cluster.time.run(cluster.node(nodeId).running.cluster.splits.splitAt(at));
  assert(outcome.kind === "done", `not split: ${JSON.stringify(outcome)}`);
  return outcome.value;
}

function isSpread(cluster: SimCluster, rangeId: number): boolean {
  return (
    cluster.leaseholder(rangeId) !== undefined &&
    cluster.upNodes.every(
      ({ running }) => running.stores.replica(rangeId)?.descriptor !== undefined,
    )
  );
}

describe("a split", () => {
  test("makes two ranges that serve at once, wherever it is asked for", async () => {
    const cluster = new SimCluster(11);
    await cluster.bootstrap(3);
    await cluster.time.run(write(cluster, 1, ["a", "m", "z"], "before"));
    const { left, right } = await split(cluster, 3, key("m"));
    expect(left.rangeId).toBe(1);
    expect(compareBytes(left.span.end ?? key(""), key("m"))).toBe(0);
    expect(compareBytes(right.span.start, key("m"))).toBe(0);
    expect(right.replicas).toEqual(left.replicas);
    expect([left.generation, right.generation]).toEqual([right.generation, left.generation]);

    const startMs = cluster.time.nowMs;
    for (const nodeId of [1, 2, 3]) {
      for (const name of ["a", "m", "z"]) {
        expect(await cluster.time.run(read(cluster, nodeId, name))).toBe("before");
      }
    }
    await cluster.time.run(write(cluster, 2, ["a"], "left"));
    await cluster.time.run(write(cluster, 2, ["m"], "right"));
    expect(cluster.time.nowMs - startMs).toBeLessThan(200);
    expect(await cluster.time.run(read(cluster, 1, "m"))).toBe("right");
    await cluster.time.runUntil(() => isSpread(cluster, right.rangeId), 1_000);
    expect(cluster.leaseholder(right.rangeId)).toBe(cluster.leaseholder(1));
  });

  test("takes no snapshot where the data is already", async () => {
    const lines: string[] = [];
    const cluster = new SimCluster(12, { onLog: (_node, line) => lines.push(line.message) });
    await cluster.bootstrap(3);
    await cluster.time.run(write(cluster, 1, ["a", "m"], "1"));
    lines.length = 0;
    for (const name of ["b", "c", "d", "m", "p"]) await split(cluster, 2, key(name));
    await cluster.time.runFor(5_000);
    expect(lines.filter((line) => line.includes("snapshot"))).toEqual([]);
    expect(cluster.node(3).running.stores.replicaCount).toBe(6);
  });

  test("is there after a crash of all nodes at any moment", async () => {
    for (let seed = 0; seed < 10; seed++) {
      const cluster = new SimCluster(200 + seed);
      await cluster.bootstrap(3);
      await cluster.time.run(write(cluster, 1, ["a", "m"], "1"));
      const { splits } = cluster.node(1).running.cluster;
      void splits.splitAt(key("k")).catch(() => {});
      void splits.splitAt(key("n")).catch(() => {});
      await cluster.time.runFor(seed * 5);
      // Some of what the halves do then is lost with the crash, some is not.
      for (const name of ["a", "m", "z"]) void write(cluster, 2, [name], "2").catch(() => {});
      await cluster.time.runFor((seed * 17) % 40);
      for (const nodeId of [1, 2, 3]) cluster.crash(nodeId);
      for (const nodeId of [1, 2, 3]) await cluster.start(nodeId);
      for (const name of ["a", "m", "z"]) {
        await cluster.time.run(write(cluster, 3, [name], "3"));
        expect(await cluster.time.run(read(cluster, 1, name))).toBe("3");
      }
      const spans = cluster
        .node(1)
        .running.stores.replicas.map(({ descriptor }) => descriptor?.span)
        .filter((span) => span !== undefined)
        .sort((a, b) => compareBytes(a.start, b.start));
      spans.forEach((span, at) => expect(span.end).toEqual(spans[at + 1]?.start));
    }
  });

  test("has the left half counted anew on a node that the right one has left already", async () => {
    const cluster = new SimCluster(13);
    await cluster.bootstrap(3);
    await cluster.time.run(write(cluster, 1, ["a", "m", "n", "o", "p", "q"], "1"));
    const { stores, store } = cluster.node(3).running;
    await cluster.time.run(store.flush());
    const replicaId = stores.replica(1)?.replicaId ?? 0;
    markRemoval(store, { rangeId: 2, replicaId, span: undefined });
    const { right } = await split(cluster, 1, key("k"));
    const isCounted = () => {
      const own = store.statistics(1);
      const leaders = cluster.node(1).running.store.statistics(1);
      const isSplit = stores.replica(1)?.descriptor?.span.end !== undefined;
      return (
        isSplit && (own.isGuess ?? leaders.isGuess) !== true && own.liveKeys === leaders.liveKeys
      );
    };
    expect(await cluster.time.runUntil(isCounted, 20_000)).toBe(true);
    expect([right.rangeId, stores.replica(2)?.descriptor]).toEqual([2, undefined]);
  });

  test("reaches a node that was away: the left half first, then the right one", async () => {
    const cluster = new SimCluster(13);
    await cluster.bootstrap(3);
    await cluster.time.run(write(cluster, 1, ["a", "m"], "1"));
    cluster.crash(3);
    const { right } = await split(cluster, 1, key("k"));
    for (let round = 0; round < 40; round++) {
      await cluster.time.run(write(cluster, 1, ["a"], `left ${"x".repeat(1_000)}`));
      await cluster.time.run(write(cluster, 2, ["m"], `right ${"x".repeat(1_000)}`));
    }
    await cluster.start(3);
    expect(
      await cluster.time.runUntil(() => {
        const indexes = cluster.upNodes.map(
          ({ running }) => running.stores.replica(right.rangeId)?.raft.appliedIndex,
        );
        return new Set(indexes).size === 1 && isSpread(cluster, right.rangeId);
      }, 20_000),
    ).toBe(true);
  });

  test.each([
    ["the start of the keyspace", new Uint8Array(0), /start of the keyspace/],
    ["what must stay in range 1", firstSplitKey.subarray(0, 2), /stays in one range/],
    ["a key that is too long", new Uint8Array(2_000).fill(3), /longer than any key/],
  ])("is refused at %s", async (_name, at, reason) => {
    const cluster = new SimCluster(14);
    await cluster.bootstrap(1);
    const { splits } = cluster.node(1).running.cluster;
    const outcome = await cluster.time.run(splits.splitAt(at));
    expect(outcome).toMatchObject({ kind: "refused", reason: expect.stringMatching(reason) });
    expect(cluster.node(1).running.stores.replicaCount).toBe(1);
  });

  test("is refused at a boundary, and for a range that has changed", async () => {
    const cluster = new SimCluster(15);
    await cluster.bootstrap(1);
    const { left } = await split(cluster, 1, key("m"));
    const { splits } = cluster.node(1).running.cluster;
    expect(await cluster.time.run(splits.splitAt(key("m")))).toMatchObject({
      kind: "refused",
      reason: expect.stringMatching(/begins at this key/),
    });
    const stale = { expectedGeneration: left.generation - 1 };
    expect(await cluster.time.run(splits.splitAt(key("a"), stale))).toMatchObject({
      kind: "refused",
      reason: expect.stringMatching(/has changed/),
    });
    expect(cluster.node(1).running.stores.replicaCount).toBe(2);
  });
});
