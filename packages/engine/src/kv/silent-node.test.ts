import { expect, test } from "vitest";
import { isSqlError } from "#base/errors.ts";
import type { KnobValues } from "#base/knobs.ts";
import { calmLink } from "#runtime/sim/sim-network.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import type { KvTransaction } from "./api.ts";

const key = (name: string) => Buffer.concat([Uint8Array.of(2, 0x80), Buffer.from(name)]);
const silent = { ...calmLink, dropProbability: 1 };
const outageMs = 10_000;

/** Three nodes and three ranges, one led by each; clients come to node 1. */
async function spread(seed: number, changes: Partial<KnobValues> = {}): Promise<SimCluster> {
  const cluster = new SimCluster(seed, { knobs: changes });
  await cluster.bootstrap(3);
  const { splits, replicaOperations } = cluster.node(1).running.cluster;
  for (const [at, start] of ["h", "p"].entries()) {
    const outcome = await cluster.time.run(splits.splitAt(key(start)));
    if (outcome.kind !== "done") throw new Error("not split");
    const { rangeId } = outcome.value.right;
    await cluster.time.run(replicaOperations.transferLease(rangeId, at + 2));
    expect(await cluster.time.runUntil(() => cluster.leaseholder(rangeId) === at + 2, 5_000)).toBe(
      true,
    );
  }
  return cluster;
}

/** As SIGSTOP does it: connections stay, and nothing comes of them. */
function setSilent(cluster: SimCluster, node: number, isSilent: boolean): void {
  for (const other of [1, 2, 3]) {
    if (other === node) continue;
    cluster.network.setLinkFaults(node, other, isSilent ? silent : calmLink);
    cluster.network.setLinkFaults(other, node, isSilent ? silent : calmLink);
  }
}

interface Load {
  readonly errors: string[];
  done: number;
  slowestMs: number;
  stop(): void;
}

/** Reads and writes, one after the other, of keys that begin so. */
function load(cluster: SimCluster, prefix: string): Load {
  const { time } = cluster;
  let isOver = false;
  const figures: Load = {
    errors: [],
    done: 0,
    slowestMs: 0,
    stop: () => {
      isOver = true;
    },
  };
  const run = async (): Promise<void> => {
    for (let at = 0; !isOver; at++) {
      const startedAtMs = time.nowMs;
      try {
        const transaction = cluster.kv(1).begin();
        await transaction.get(key(`${prefix}${at % 10}`));
        transaction.put(key(`${prefix}${at % 10}`), Buffer.from(String(at)));
        await transaction.commit();
        figures.done++;
      } catch (error) {
        figures.errors.push(`${time.nowMs}: ${String(error)}`);
      }
      figures.slowestMs = Math.max(figures.slowestMs, time.nowMs - startedAtMs);
      await new Promise<void>((resolve) => {
        time.schedule(50, resolve);
      });
    }
  };
  void run();
  return figures;
}

test("a silent node: the breaker opens in 2 s and closes in 3, and no client sees an error", async () => {
  const cluster = await spread(7);
  const { time } = cluster;
  const target = cluster.kv(1).targets.of(3);
  const loads = ["a", "k", "x"].map((prefix) => load(cluster, prefix));
  const [here, other, there] = loads;
  await time.runFor(2_000);
  setSilent(cluster, 3, true);
  const silentAtMs = time.nowMs;
  expect(await time.runUntil(() => target.state === "open", 2_000)).toBe(true);
  await time.runFor(outageMs - (time.nowMs - silentAtMs));
  expect(target.state).not.toBe("closed");
  setSilent(cluster, 3, false);
  expect(await time.runUntil(() => target.state === "closed", 3_000)).toBe(true);
  await time.runFor(2_000);
  for (const each of loads) {
    each.stop();
    expect(each.errors).toEqual([]);
  }
  await time.runFor(1_000);
  // Ranges that are served elsewhere go on as if nothing was.
  expect(here?.slowestMs).toBeLessThan(100);
  expect(other?.slowestMs).toBeLessThan(100);
  // The silent node's range has another leaseholder within its retry budget.
  expect(there?.slowestMs).toBeLessThan(8_000);
  expect(target.record.figures.openCount).toBe(1);
  // Those who looked for the silent one's range did not do so in a storm.
  expect(target.record.figures.rejectCount).toBeLessThan(60);
});

test("with the kill switch everything is sent, and the breaker still tells what it sees", async () => {
  const cluster = await spread(8, { breakersEnabled: false });
  const { time } = cluster;
  const target = cluster.kv(1).targets.of(3);
  const there = load(cluster, "x");
  await time.runFor(500);
  setSilent(cluster, 3, true);
  expect(await time.runUntil(() => target.state === "open", 2_000)).toBe(true);
  await time.runFor(4_000);
  expect(target.record.figures.rejectCount).toBe(0);
  setSilent(cluster, 3, false);
  expect(await time.runUntil(() => target.state === "closed", 3_000)).toBe(true);
  there.stop();
  await time.runFor(12_000);
  expect(there.errors).toEqual([]);
});

test("an operator holds it open, and releases it", async () => {
  const cluster = await spread(9);
  const { time } = cluster;
  const { targets } = cluster.kv(1);
  const get = async () => {
    const startedAtMs = time.nowMs;
    await time.run(cluster.kv(1).begin().get(key("x")));
    return time.nowMs - startedAtMs;
  };
  expect(await get()).toBeLessThan(10);
  targets.of(3).control("forceOpen");
  await expect(get()).rejects.toMatchObject({ condition: "cannot_connect_now" });
  // Nothing that it hears from there lets it go.
  const held = { state: "open", isForced: true, nextProbeAtMs: undefined };
  expect(targets.of(3).view()).toMatchObject(held);
  targets.of(3).control("release");
  expect(await time.runUntil(() => targets.of(3).state === "closed", 50)).toBe(true);
  expect(await get()).toBeLessThan(10);
  targets.of(3).control("forceHalfOpen");
  expect(targets.of(3).state).toBe("halfOpen");
  expect(await time.runUntil(() => targets.of(3).state === "closed", 50)).toBe(true);
});

test.each([true, false])(
  "a range without a majority: once that lasts, statements fail soon (breakers: %s)",
  async (breakersEnabled) => {
    const cluster = await spread(10, { breakersEnabled });
    const { time } = cluster;
    const write = async () => {
      const startedAtMs = time.nowMs;
      const transaction = cluster.kv(1).begin();
      transaction.put(key("a"), Buffer.from("1"));
      const outcome = await time.run(
        transaction.commit().then(
          () => "committed",
          (error: unknown) => (isSqlError(error) ? error.condition : String(error)),
        ),
      );
      return { outcome, tookMs: time.nowMs - startedAtMs };
    };
    for (const node of [2, 3]) setSilent(cluster, node, true);
    // Laid in the log of a leaseholder that does not know yet.
    expect((await write()).outcome).toBe("statement_completion_unknown");
    await time.runFor(5_000);
    const { outcome, tookMs } = await write();
    // Without breakers it is sent to whoever may have it, and nobody says what became of it.
    expect(outcome).toBe(breakersEnabled ? "cannot_connect_now" : "statement_completion_unknown");
    if (breakersEnabled) expect(tookMs).toBeLessThan(3_000);
    else expect(tookMs).toBeGreaterThan(9_000);
    for (const node of [2, 3]) setSilent(cluster, node, false);
    await time.runFor(8_000);
    expect(await write()).toMatchObject({ outcome: "committed" });
  },
);

test("the statements of a transaction share one retry budget; the next transaction has its own", async () => {
  const cluster = await spread(9, { retryBudgetMs: 3_000 });
  const { time } = cluster;
  /** Node 1 hears nobody for two seconds, and asks for another node's row as they begin. */
  const readAcrossCut = async (transaction: KvTransaction): Promise<number> => {
    setSilent(cluster, 1, true);
    time.schedule(2_000, () => {
      setSilent(cluster, 1, false);
    });
    const startedAtMs = time.nowMs;
    try {
      await time.run(transaction.get(key("x")));
      return time.nowMs - startedAtMs;
    } finally {
      await time.runFor(5_000);
    }
  };
  const transaction = cluster.kv(1).begin();
  expect(await readAcrossCut(transaction)).toBeGreaterThan(2_000);
  await expect(readAcrossCut(transaction)).rejects.toThrow("does not answer");
  expect(await readAcrossCut(cluster.kv(1).begin())).toBeGreaterThan(2_000);
});

test("a node that starts without a majority opens each breaker once, though it cannot read who the members are", async () => {
  const opened: unknown[] = [];
  const cluster = new SimCluster(10, {
    onLog(_node, { message, fields }) {
      if (message.startsWith("circuit breaker opened")) opened.push(fields["target"]);
    },
  });
  await cluster.bootstrap(3);
  for (const node of [1, 2, 3]) cluster.crash(node);
  await cluster.start(1);
  const clients = load(cluster, "a");
  await cluster.time.runFor(outageMs);
  clients.stop();
  expect(cluster.node(1).running.cluster.view.isMembershipKnown).toBe(false);
  expect(opened).toHaveLength(2);
  expect(new Set(opened)).toEqual(new Set([2, 3]));
});
