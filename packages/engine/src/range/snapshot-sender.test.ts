import { expect, onTestFinished, test, vi } from "vitest";
import { assert } from "#base/assert.ts";
import { defaultKnobValues } from "#base/knobs.ts";
import { configurationOf } from "#raft/configuration.ts";
import { Calls } from "#runtime/calls.ts";
import { RangeTransactions } from "#testing/range-transactions.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import { snapshotMethods } from "./snapshot-frames.ts";
import { SnapshotSender, type SendingReplica } from "./snapshot-sender.ts";

const message = {
  kind: "snapshot",
  from: 8,
  to: 7,
  term: 3,
  snapshot: { index: 9, term: 3, configuration: configurationOf({ voters: [7, 8] }) },
} as const;

/** Seed 10000662: the leader waited for ever for the end of a snapshot that an earlier replica of its node had sent. */
test("whoever asked last hears how the snapshot went that is under way", async () => {
  const { cluster, node } = await RangeTransactions.start(1);
  const sender = new SnapshotSender({ ...node, knobs: defaultKnobValues() });
  const heard: string[] = [];
  const replica = (name: string): SendingReplica => ({
    rangeId: 4,
    descriptor: undefined,
    // Nobody sends anything who does not lead.
    raft: { role: "follower" },
    isClosed: false,
    holdLog: () => () => undefined,
    reportSnapshot: (peer, outcome) => {
      heard.push(`${name}: ${outcome} to ${peer}`);
    },
  });
  void sender.send(replica("before"), 3, message);
  void sender.send(replica("now"), 3, message);
  await cluster.time.runFor(10);
  expect(heard).toEqual(["now: failed to 7"]);
});

test("a transfer ends when its receiver has left the range, and not before", async () => {
  const { cluster, node } = await RangeTransactions.start(1);
  const call = vi
    .spyOn(node.calls, "call")
    .mockImplementation(async (_to, _method, _payload, { signal }) => {
      await node.runtime.clock.sleep(60_000, signal);
      return new Uint8Array(0);
    });
  const sender = new SnapshotSender({ ...node, knobs: defaultKnobValues() });
  const own = node.stores.replica(1)?.descriptor;
  assert(own !== undefined, "the node has the first range");
  const replicas = own.replicas.map((each) => ({ ...each, nodeId: 3, replicaId: 7 }));
  const reportSnapshot = vi.fn<SendingReplica["reportSnapshot"]>();
  const replica = {
    rangeId: 1,
    descriptor: { ...own, replicas, nextReplicaId: 8 },
    raft: { role: "leader" } as const,
    isClosed: false,
    holdLog: () => () => undefined,
    reportSnapshot,
  };
  void sender.send(replica, 3, message);
  await cluster.time.runFor(5_000);
  expect([call.mock.calls.length, reportSnapshot.mock.calls]).toEqual([1, []]);
  replica.descriptor.replicas = [];
  await cluster.time.runFor(600);
  expect(reportSnapshot.mock.calls).toEqual([[7, "failed"]]);
});

test.each(["call", "answer"])(
  "a lost %s at the end of a snapshot holds up its node for seconds only",
  async (lost) => {
    const cluster = new SimCluster(1);
    const { time } = cluster;
    await cluster.bootstrap(3);
    await cluster.start(4);
    await time.runFor(3_000);
    const { runtime, cluster: services } = cluster.node(1).running;
    let waitedMs = Infinity;
    const call = Reflect.get(Calls.prototype, "call");
    const spy = vi.spyOn(Calls.prototype, "call");
    onTestFinished(() => {
      spy.mockRestore();
    });
    spy.mockImplementation(async function (this: Calls, ...given) {
      const [, method, , { timeoutMs, signal }] = given;
      if (method !== snapshotMethods.finish) return call.apply(this, given);
      spy.mockRestore();
      const startMs = time.nowMs;
      if (lost === "answer") await this.call(...given);
      await runtime.clock.sleep(timeoutMs, signal).finally(() => (waitedMs = time.nowMs - startMs));
      throw new Error("timeout");
    });
    await time.run(services.replicaOperations.relocate(1, { voters: [1, 2, 4] }));
    await time.runFor(3_000);
    expect(waitedMs).toBeLessThan(3_000);
  },
);

test("a sender waits for an installation that outlasts several probes", async () => {
  const cluster = new SimCluster(1);
  const { time } = cluster;
  await cluster.bootstrap(3);
  await cluster.start(4);
  await time.runFor(3_000);
  const { store, runtime } = cluster.node(4).running;
  const send = vi.spyOn(SnapshotSender.prototype, "send");
  onTestFinished(() => {
    send.mockRestore();
  });
  const longFlush = store.queue.run(() => runtime.clock.sleep(7_000));
  const { replicaOperations } = cluster.node(1).running.cluster;
  await time.run(Promise.all([longFlush, replicaOperations.relocate(1, { voters: [1, 2, 4] })]));
  await time.runFor(1_000);
  expect(send.mock.settledResults).toEqual([{ type: "fulfilled", value: "finished" }]);
});
