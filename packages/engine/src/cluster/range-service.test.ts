import { expect, test } from "vitest";
import { SimCluster } from "#testing/sim-cluster.ts";

const rangeCount = 150;

/** Restarts all nodes, and watches them from the moment in which each finds the system's range served. */
async function watchRestart(seed: number) {
  const nodeIds = [1, 2, 3];
  // A lease that moves for the balance is away for a moment.
  const knobs = { initialRanges: rangeCount, rebalanceEnabled: false };
  const cluster = new SimCluster(seed, { knobs });
  await cluster.bootstrap(nodeIds.length);
  const rangeIds = Array.from({ length: rangeCount }, (_, at) => at + 1);
  while (!rangeIds.every((rangeId) => cluster.isSettled(rangeId, 3))) {
    await cluster.time.runFor(1_000);
  }

  for (const nodeId of nodeIds) await cluster.stop(nodeId);
  await cluster.time.run(Promise.all(nodeIds.map((nodeId) => cluster.startUp(nodeId))));
  const seen = new Set<number>();
  let leasesAtFirst: number | undefined;
  const areServed = await cluster.time.runUntil(() => {
    const services = cluster.upNodes.map(({ running }) => running.cluster.view.rangeService());
    if (!services.every(({ isSystemServed }) => isSystemServed)) return false;
    for (const { unservedCount } of services) seen.add(unservedCount);
    const leases = rangeIds.filter((rangeId) => cluster.leaseholder(rangeId) !== undefined);
    leasesAtFirst ??= leases.length;
    return leases.length === rangeCount;
  }, 30_000);
  expect(areServed).toBe(true);
  return { leasesAtFirst, unservedCounts: [...seen] };
}

test("while the ranges of a start get their leases, none of them counts as unserved", async () => {
  let leasesAtFirst: number | undefined = rangeCount;
  // In about every other start, all leases are there before the watch begins.
  for (let seed = 101; seed <= 112 && leasesAtFirst === rangeCount; seed++) {
    const start = await watchRestart(seed);
    expect(start.unservedCounts).toEqual([0]);
    ({ leasesAtFirst } = start);
  }
  expect(leasesAtFirst).toBeLessThan(rangeCount);
});
