import { expect, test, vi } from "vitest";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { key } from "#testing/range-transactions.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import {
  clockCheck,
  flushCheck,
  membershipCheck,
  peersCheck,
  rangesCheck,
  storeWritesCheck,
} from "./live-checks.ts";

test("a node stays ready while ranges that were just split off get their leaseholders", async () => {
  const { clock } = simRuntime(5);
  let service = { rangeCount: 1, unservedCount: 0, isSystemServed: true };
  const check = rangesCheck({ clock, view: { rangeService: () => service } });
  expect(check.look().passed).toBe(true);

  service = { rangeCount: 3, unservedCount: 2, isSystemServed: true };
  expect(check.look().passed).toBe(true);
  await clock.time.runFor(4_900);
  expect(check.look().passed).toBe(true);
  await clock.time.runFor(200);
  expect(check.look()).toMatchObject({
    passed: false,
    detail: expect.stringMatching(/2 of 3 ranges/),
  });
  service = { rangeCount: 3, unservedCount: 0, isSystemServed: true };
  expect(check.look().passed).toBe(true);
});

test("a node stays ready while another's leases move, the system's range among them", async () => {
  const { clock } = simRuntime(6);
  let service = { rangeCount: 3, unservedCount: 0, isSystemServed: false };
  const check = rangesCheck({ clock, view: { rangeService: () => service } });
  // Nobody has served it anything yet.
  expect(check.look().passed).toBe(false);
  service = { rangeCount: 3, unservedCount: 0, isSystemServed: true };
  expect(check.look().passed).toBe(true);
  service = { rangeCount: 3, unservedCount: 3, isSystemServed: false };
  await clock.time.runFor(3_000);
  expect(check.look()).toMatchObject({ passed: true, detail: expect.stringMatching(/getting/) });
  await clock.time.runFor(3_000);
  expect(check.look()).toMatchObject({ passed: false, detail: expect.stringMatching(/system/) });
});

test("a node is not ready before it has read what it is to the cluster", () => {
  const view = { isMembershipKnown: false, nodes: () => [] };
  expect(membershipCheck({ view })).toMatchObject({ failureMeans: "NotReady" });
  expect(membershipCheck({ view }).look().passed).toBe(false);
  expect(membershipCheck({ view: { ...view, isMembershipKnown: true } }).look().passed).toBe(true);
});

test.each<[name: string, detail: RegExp, fault: (cluster: SimCluster) => unknown]>([
  ["clock", /ahead/, (cluster) => cluster.node(2).running.runtime.clock.setOffsetMs(60_000)],
  [
    "peers",
    /^no answer to heartbeats from node 1, 3;/,
    ({ network }) => [1, 3].map((peer) => network.block(2, peer)),
  ],
  [
    "store writes",
    /^a write is 9000 ms overdue/,
    (cluster) =>
      vi.spyOn(cluster.node(2).running.hlc, "standstillMs", "get").mockReturnValue(9_000),
  ],
  [
    "store flush",
    /this disk is too slow for the writes/,
    (cluster) => {
      vi.spyOn(cluster.node(2).running.store, "overdueBytes", "get").mockReturnValue(2 ** 30);
      const transaction = cluster.kv(1).begin();
      transaction.remove(key("a"));
      return transaction.commit();
    },
  ],
])("the check of %s names its trouble", async (name, detail, fault) => {
  const cluster = new SimCluster(1);
  await cluster.bootstrap(3);
  await cluster.time.runFor(5_000);
  const { running } = cluster.node(2);
  const sources = { ...running, view: running.cluster.view };
  const check = [clockCheck, peersCheck, storeWritesCheck, flushCheck]
    .map((make) => make(sources))
    .find((each) => each.name === name);
  expect(check?.look().passed).toBe(true);
  fault(cluster);
  await cluster.time.runFor(10_000);
  expect(check?.look()).toEqual({ passed: false, detail: expect.stringMatching(detail) });
});
