import { expect, test } from "vitest";
import { sampleNode, sampleRange, sampleReplica } from "@holo-fusion/admin-api/testing/samples";
import { adminMerge, adminOperations, adminScene, adminTopology } from "#testing/admin-fixtures.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import type { MoveStatus } from "#cluster/range-operations.ts";
import type { Action } from "@holo-fusion/admin-api/action";
import { ActionRunner } from "./action-runner.ts";
import type { SnapshotParts } from "./cluster-snapshot.ts";

/** A runner over a snapshot that the test may replace. */
function start(
  parts: Partial<SnapshotParts> = {},
  changes: Parameters<typeof adminOperations>[0] = {},
) {
  const runtime = simRuntime(3);
  const world = adminOperations(changes);
  const seen = { snapshot: adminScene(parts) };
  const runner = new ActionRunner({
    clock: runtime.clock,
    log: runtime.log,
    operations: world.operations,
    observe: () => Promise.resolve(seen.snapshot),
  });
  const apply = async (action: Action, planHash: string) =>
    runner.apply({ planHash, action, reason: "a test", actor: "tester" });
  return { runtime, runner, world, seen, apply };
}

const key = Buffer.from("p");
const split: Action = { kind: "split", rangeId: 2, key, indexKey: undefined };

test("nothing is said of a drain from records that may be old, while a split can still be planned", async () => {
  const { runner, world } = start();
  world.operations.nodes.readRecords = () => Promise.reject(new Error("cut off"));
  await expect(runner.plan({ kind: "undrain", nodeId: 1 })).rejects.toThrow("cut off");
  expect((await runner.plan(split)).refusal).toBeUndefined();
});

test("planning changes nothing and gives the same digest each time", async () => {
  const { runner, world, runtime } = start();
  const first = await runner.plan(split);
  await runtime.clock.time.runFor(1_500);
  const second = await runner.plan(split);
  expect(second.hash).not.toBe(first.hash);
  expect(second.hash.split("-")[0]).toBe(first.hash.split("-")[0]);
  expect(world.done).toEqual([]);
});

test("a split says what it does, and apply does that", async () => {
  const { runner, world, apply } = start();
  const plan = await runner.plan(split);
  expect(plan).toMatchObject({
    title: "Split shard 2 (orders) at 0x70",
    refusal: undefined,
    inverse: { kind: "merge", leftRangeId: 2 },
    command: "holoctl split --hex --split-key 70",
    confirmation: "orders/2",
    tier: 3,
  });
  // The catalog of these tests is empty.
  expect(plan.checks.filter(({ passed }) => !passed).map(({ name }) => name)).toEqual([
    "something can be in the new shard",
  ]);
  const result = await apply(plan.action, plan.hash);
  expect(result).toMatchObject({
    outcome: "done",
    rangeIds: [2, 9],
    inverse: { kind: "merge", leftRangeId: 2, rightRangeId: 9 },
  });
  expect(world.done).toEqual([["splitAt", "p", { expectedGeneration: 4, reason: "operator" }]]);
});

test("a plan is stale when what it rests on has changed, and comes anew", async () => {
  const { runner, world, seen, apply } = start();
  const plan = await runner.plan(split);
  const moved = [
    sampleRange(1, ["", "m"]),
    sampleRange(2, ["m", "t"], { leaseholder: 2, generation: 5 }),
    sampleRange(3, ["t", ""]),
  ];
  seen.snapshot = adminScene({ topology: adminTopology({ ranges: moved }) });
  const result = await apply(plan.action, plan.hash);
  expect(result.outcome).toBe("stale");
  expect(result.plan.hash).not.toBe(plan.hash);
  expect(world.done).toEqual([]);
  // The new plan is good for what there is now.
  expect((await apply(result.plan.action, result.plan.hash)).outcome).toBe("done");
});

test("load and size are no reason for a plan to be stale", async () => {
  const { runner, seen, apply } = start();
  const plan = await runner.plan(split);
  const busier = adminTopology().ranges.map((range) => ({
    ...range,
    readsPerSecond: 999,
    sizeBytes: 1,
  }));
  seen.snapshot = adminScene({ topology: adminTopology({ ranges: busier }) });
  expect((await apply(plan.action, plan.hash)).outcome).toBe("done");
});

test("a plan is stale after its time, for another action, and when it never was one", async () => {
  const { runner, runtime, world, apply } = start();
  const plan = await runner.plan(split);
  expect((await apply({ ...split, key: Buffer.from("q") }, plan.hash)).outcome).toBe("stale");
  expect((await apply(split, "nonsense")).outcome).toBe("stale");
  await runtime.clock.time.runFor(5 * 60_000 + 1);
  const late = await apply(split, plan.hash);
  expect(late).toMatchObject({ outcome: "stale" });
  expect(late.detail).toContain("older than five minutes");
  expect(world.done).toEqual([]);
});

test("a suggested key becomes part of the plan's action", async () => {
  const { runner, apply, world } = start(
    {},
    {
      splits: {
        suggestSplitKey: () =>
          Promise.resolve({ kind: "key", key, basis: "load", leftFraction: 0.4 }),
      },
    },
  );
  const plan = await runner.plan({
    kind: "split",
    rangeId: 2,
    key: undefined,
    indexKey: undefined,
  });
  expect(plan.action).toMatchObject({ kind: "split", rangeId: 2, key });
  expect((await apply(plan.action, plan.hash)).outcome).toBe("done");
  expect(world.done).toHaveLength(1);
});

test("a refusal that only the leaseholder could know comes back as one", async () => {
  const { runner, apply } = start(
    {},
    {
      splits: {
        splitAt: () =>
          Promise.resolve({ kind: "refused", reason: "the range is busy", remedy: "try again" }),
      },
    },
  );
  const plan = await runner.plan(split);
  expect(await apply(plan.action, plan.hash)).toMatchObject({
    outcome: "refused",
    refusal: { reason: "The range is busy.", remedy: "Try again." },
  });
});

test("an operation that throws is not known to be done or not", async () => {
  const { runner, apply } = start(
    {},
    { splits: { splitAt: () => Promise.reject(new Error("the node went away")) } },
  );
  const plan = await runner.plan(split);
  expect(await apply(plan.action, plan.hash)).toMatchObject({
    outcome: "failed",
    detail: "It is not known whether it was done: the node went away",
  });
});

const dead = adminTopology({
  nodes: [
    sampleNode(1),
    sampleNode(2, { liveness: "dead" }),
    sampleNode(3, { draining: true }),
    sampleNode(4, { diskUsedFraction: 0.97 }),
    sampleNode(5, { membership: "decommissioning" }),
    sampleNode(6),
    sampleNode(7, { membership: "removed" }),
  ],
});
const lost = adminTopology({
  ranges: [
    sampleRange(1, ["", "m"]),
    sampleRange(2, ["m", "t"], {
      leaseholder: 0,
      failuresLeft: -1,
      replicas: [
        sampleReplica(1),
        sampleReplica(2, { reported: false }),
        sampleReplica(3, { reported: false }),
      ],
    }),
    sampleRange(3, ["t", ""]),
  ],
  missingNodes: [2, 3],
});

const relocate = (voters: readonly number[], leaseholder?: number): Action => ({
  kind: "relocate",
  rangeId: 1,
  voters,
  leaseholder,
});

/** Each refusal: what is asked of which cluster, why not, and what would make it possible. */
test.each<{ action: Action; parts?: Partial<SnapshotParts>; reason: RegExp; remedy: RegExp }>([
  {
    action: { kind: "split", rangeId: 99, key: undefined, indexKey: undefined },
    reason: /^There is no shard 99\.$/,
    remedy: /topology/,
  },
  {
    action: { kind: "split", rangeId: 2, key: Buffer.from("m"), indexKey: undefined },
    reason: /begins at .* already/,
    remedy: /between m and t/,
  },
  {
    action: { kind: "split", rangeId: 2, key: Buffer.from("x"), indexKey: undefined },
    reason: /lies in shard 3, not in shard 2/,
    remedy: /split shard 3/,
  },
  {
    action: { kind: "split", rangeId: undefined, key: Buffer.alloc(0), indexKey: undefined },
    reason: /outside every shard/,
    remedy: /not empty/,
  },
  {
    action: { kind: "split", rangeId: 1, key: Uint8Array.of(1, 0x6d, 1), indexKey: undefined },
    reason: /says where shards are/,
    remedy: /key of a table/,
  },
  {
    action: { kind: "split", rangeId: 2, key: undefined, indexKey: undefined },
    reason: /Nothing is known of shard 2/,
    remedy: /key yourself/,
  },
  { action: split, parts: { topology: lost }, reason: /no majority/, remedy: /nodes 2 and 3/ },
  {
    action: split,
    parts: { merges: [{ ...adminMerge(), isPaused: true }] },
    reason: /are being merged/,
    remedy: /--cancel/,
  },
  {
    action: {
      kind: "split",
      rangeId: undefined,
      key: undefined,
      indexKey: { table: "nope", index: "", values: ["1"] },
    },
    reason: /no table "nope"/,
    remedy: /schema/,
  },
  {
    action: { kind: "merge", leftRangeId: 3, rightRangeId: undefined },
    reason: /last one/,
    remedy: /left one/,
  },
  {
    action: { kind: "merge", leftRangeId: 1, rightRangeId: 3 },
    reason: /not the right neighbour/,
    remedy: /with shard 2/,
  },
  {
    action: { kind: "merge", leftRangeId: 1, rightRangeId: undefined },
    parts: { topology: adminTopology({ missingNodes: [3] }) },
    reason: /needs all replicas of both shards, and node 3 did not answer/,
    remedy: /Bring back node 3/,
  },
  {
    action: { kind: "mergeControl", leftRangeId: 2, control: "pause" },
    reason: /No merge of shard 2/,
    remedy: /merge-status/,
  },
  {
    action: { kind: "mergeControl", leftRangeId: 2, control: "cancel" },
    parts: { merges: [adminMerge({ phase: "cutover" })] },
    reason: /step cutover/,
    remedy: /finish/,
  },
  {
    action: { kind: "jobControl", jobId: 7, control: "pause" },
    reason: /no job 7/,
    remedy: /holoctl jobs/,
  },
  { action: relocate([1, 2, 2]), reason: /two replicas on node 2/, remedy: /once/ },
  { action: relocate([1, 2]), reason: /no more failures than 1/, remedy: /odd/ },
  { action: relocate([]), reason: /no replica at all/, remedy: /Name the nodes/ },
  { action: relocate([1, 2, 8]), reason: /no node 8/, remedy: /nodes 1, 2 and 3/ },
  { action: relocate([1, 2, 3]), reason: /already/, remedy: /nothing to do/ },
  { action: relocate([1, 2, 3], 4), reason: /no node 4|no replica/, remedy: /./ },
  {
    action: relocate([1, 3, 4]),
    parts: { topology: dead },
    reason: /node 4 is 97 % full/,
    remedy: /Free space/,
  },
  {
    action: { kind: "relocate", rangeId: 1, voters: [1, 3, 5], leaseholder: undefined },
    parts: { topology: dead },
    reason: /being decommissioned/,
    remedy: /recommission/,
  },
  {
    action: relocate([1]),
    reason: /this makes 1/,
    remedy: /lower the replication factor/,
  },
  {
    action: { kind: "addReplica", rangeId: 1, nodeIds: [4, 6] },
    parts: { topology: dead },
    reason: /97 % full/,
    remedy: /Free/,
  },
  {
    action: { kind: "removeReplica", rangeId: 1, nodeIds: [6] },
    parts: { topology: dead },
    reason: /no replica on node 6/,
    remedy: /nodes 1, 2 and 3/,
  },
  {
    action: { kind: "transferLease", rangeId: 1, nodeId: 2 },
    parts: { topology: dead },
    reason: /Node 2 is dead/,
    remedy: /Start node 2/,
  },
  {
    action: { kind: "transferLease", rangeId: 1, nodeId: 6 },
    parts: { topology: dead },
    reason: /no voting replica/,
    remedy: /move a replica/,
  },
  {
    action: { kind: "transferLease", rangeId: 1, nodeId: 1 },
    reason: /already/,
    remedy: /nothing to do/,
  },
  { action: { kind: "cancelMove", rangeId: 1 }, reason: /No move/, remedy: /operations/ },
  { action: { kind: "drain", nodeId: 9 }, reason: /no node 9/, remedy: /one of/ },
  {
    action: { kind: "drain", nodeId: 3 },
    parts: { topology: dead },
    reason: /being drained already/,
    remedy: /nothing to do/,
  },
  {
    action: { kind: "drain", nodeId: 1 },
    parts: {
      topology: adminTopology({ nodes: [sampleNode(1), sampleNode(2, { liveness: "dead" })] }),
    },
    reason: /No other node is alive/,
    remedy: /Start or undrain/,
  },
  { action: { kind: "undrain", nodeId: 1 }, reason: /not being drained/, remedy: /nothing/ },
  {
    action: { kind: "decommission", nodeId: 1 },
    reason: /Only 2 nodes that may hold replicas would stay, and each shard wants 3/,
    remedy: /^Add 1 node first, or lower/,
  },
  {
    action: { kind: "decommission", nodeId: 1 },
    parts: {
      topology: adminTopology({
        nodes: [
          sampleNode(1),
          sampleNode(2, { draining: true }),
          sampleNode(3, { liveness: "dead" }),
          sampleNode(4),
        ],
      }),
    },
    reason: /Only 1 node that may hold replicas/,
    remedy: /^Start node 3 again, undrain node 2, add 2 nodes first, or lower/,
  },
  {
    action: { kind: "decommission", nodeId: 1 },
    parts: {
      topology: adminTopology({
        placementFrozen: true,
        nodes: [1, 2, 3, 4].map((nodeId) => sampleNode(nodeId)),
      }),
    },
    reason: /Placement is frozen/,
    remedy: /holoctl freeze --frozen false/,
  },
  {
    action: { kind: "addReplica", rangeId: 1, nodeIds: [2] },
    reason: /has a replica on node 2 already/,
    remedy: /other than nodes 1, 2 and 3/,
  },
  {
    action: { kind: "relocate", rangeId: 2, voters: [1, 2, 3], leaseholder: undefined },
    parts: {
      moves: [
        {
          rangeId: 2,
          nodeId: 1,
          cause: "operator",
          from: [1, 2, 3],
          to: [1, 2, 4],
          leaseholder: 0,
          phase: "snapshot",
          detail: "",
          failureCount: 0,
          startedAtMs: 0,
          progressAtMs: 0,
        },
      ],
    },
    reason: /being moved/,
    remedy: /cancel-move --shard-id 2/,
  },
  {
    action: { kind: "decommission", nodeId: 7 },
    parts: { topology: dead },
    reason: /removed from the cluster already/,
    remedy: /nothing/,
  },
  { action: { kind: "recommission", nodeId: 1 }, reason: /is active/, remedy: /nothing/ },
  { action: { kind: "freezePlacement", frozen: false }, reason: /automatic/, remedy: /nothing/ },
  {
    action: { kind: "rebalance", movesMax: undefined },
    reason: /No node has more/,
    remedy: /nothing/,
  },
])("$action.kind is refused: $reason", async ({ action, parts, reason, remedy }) => {
  const { runner, world, apply } = start(parts);
  const plan = await runner.plan(action);
  expect(plan.refusal?.reason).toMatch(reason);
  expect(plan.refusal?.remedy).toMatch(remedy);
  const result = await apply(plan.action, plan.hash);
  expect(result.outcome).toBe("refused");
  expect(world.done).toEqual([]);
});

test("a shard is split while its replicas are on their way elsewhere, and not amid a merge", async () => {
  const move: MoveStatus = {
    rangeId: 2,
    nodeId: 1,
    phase: "snapshot",
    detail: "",
    failureCount: 0,
    cause: "replicaCount",
    from: [1, 2, 3],
    to: [1, 2, 4],
    leaseholder: 0,
    startedAtMs: 0,
    progressAtMs: 0,
  };
  expect((await start({ moves: [move] }).runner.plan(split)).refusal).toBeUndefined();
  const { runner, runtime } = start({ merges: [adminMerge()] });
  const merging = await runtime.clock.time.run(runner.plan(split));
  expect(merging.refusal?.reason).toContain("being merged");
});

test("a split waits a moment for a merge to end", async () => {
  const { runner, runtime, seen } = start({ merges: [adminMerge()] });
  runtime.clock.after(500, () => (seen.snapshot = adminScene()));
  expect((await runtime.clock.time.run(runner.plan(split))).refusal).toBeUndefined();
});

test("a cap on shards refuses one more", async () => {
  const { runner } = start({}, { rangesMax: 3 });
  expect((await runner.plan(split)).refusal?.reason).toContain("at most 3");
});

test("a decommission that would leave shards stuck names each of them", async () => {
  const nodes = [1, 2, 3, 4].map((nodeId) => sampleNode(nodeId));
  const { runner, world } = start(
    { topology: adminTopology({ nodes }) },
    {
      nodes: {
        decommissionCheck: (nodeId) =>
          Promise.resolve({
            nodeId,
            replicaCount: 3,
            missingNodes: [],
            stuck: [2, 3].map((rangeId) => ({
              rangeId,
              cause: "decommissioning" as const,
              reason: "no target because node 4 is 97 % full",
              sinceMs: 0,
            })),
          }),
      },
    },
  );
  const plan = await runner.plan({ kind: "decommission", nodeId: 3 });
  expect(plan.refusal?.reason).toBe(
    "Shard 2 cannot leave node 3: no target because node 4 is 97 % full.",
  );
  expect(plan.checks.filter(({ passed }) => !passed).map(({ name }) => name)).toEqual([
    "shard 2 can leave",
    "shard 3 can leave",
  ]);
  expect(world.done).toEqual([]);
});

test("each action has its inverse and a line for the terminal, and does one thing", async () => {
  const nodes = [1, 2, 3, 4].map((nodeId) =>
    sampleNode(nodeId, { draining: nodeId === 4 ? false : false }),
  );
  const actions: readonly Action[] = [
    { kind: "merge", leftRangeId: 1, rightRangeId: undefined },
    { kind: "relocate", rangeId: 1, voters: [1, 2, 4], leaseholder: 2 },
    { kind: "transferLease", rangeId: 1, nodeId: 3 },
    { kind: "drain", nodeId: 1 },
    { kind: "decommission", nodeId: 3 },
    { kind: "freezePlacement", frozen: true },
  ];
  const lines: unknown[] = [];
  for (const action of actions) {
    const { runner, world, apply } = start({ topology: adminTopology({ nodes }) });
    const plan = await runner.plan(action);
    expect(plan.refusal).toBeUndefined();
    const result = await apply(plan.action, plan.hash);
    lines.push([plan.command, result.outcome, world.done.flat()[0], plan.inverse?.kind]);
  }
  expect(lines).toEqual([
    ["holoctl merge --left-shard-id 1", "started", "merge", "split"],
    [
      "holoctl rebalance --shard-id 1 --replica 1 --replica 2 --replica 4 --leaseholder 2",
      "started",
      "relocate",
      "relocate",
    ],
    [
      "holoctl transfer-lease --shard-id 1 --leaseholder 3",
      "done",
      "transferLease",
      "transferLease",
    ],
    ["holoctl drain --node-id 1", "done", "drain", "undrain"],
    ["holoctl decommission --node-id 3", "started", "decommission", "recommission"],
    ["holoctl freeze --frozen true", "done", "setKnob", "freezePlacement"],
  ]);
});

test("a store is compacted when its disk has room for the copy and no other is under way", async () => {
  const action = { kind: "compact", nodeId: 2 } as const;
  const { runner, world, apply } = start();
  const plan = await runner.plan(action);
  expect(plan.targets[0]?.before).toBe("400 MiB, of which 340 MiB are free");
  const result = await apply(plan.action, plan.hash);
  expect(result).toMatchObject({
    outcome: "done",
    detail: "The store of node 2 took 400 MiB and takes 60.0 MiB now.",
  });
  expect(world.done).toEqual([["compact", 2]]);
  for (const [store, reason] of [
    [{ diskFreeBytes: 50 * 2 ** 20 }, /The copy takes 60.0 MiB; 50.0 MiB are free/],
    [{ isCompacting: true }, /is being compacted/],
  ] as const) {
    const refused = await start({}, { store }).runner.plan(action);
    expect(refused.refusal?.reason).toMatch(reason);
  }
});

test("what operators ask for is done while placement is frozen", async () => {
  const nodes = [1, 2, 3, 4].map((nodeId) => sampleNode(nodeId));
  for (const action of [
    split,
    { kind: "merge", leftRangeId: 1, rightRangeId: undefined },
    { kind: "relocate", rangeId: 1, voters: [1, 2, 4], leaseholder: 2 },
    { kind: "transferLease", rangeId: 1, nodeId: 3 },
  ] satisfies readonly Action[]) {
    const { runner } = start({ topology: adminTopology({ nodes, placementFrozen: true }) });
    expect(await runner.plan(action)).toMatchObject({ refusal: undefined });
  }
});

test("rebalancing evens leases out, the busiest first, and no further than needed", async () => {
  const ranges = [1, 2, 3, 4, 5, 6].map((id) =>
    sampleRange(id, [String.fromCharCode(96 + id), String.fromCharCode(97 + id)], {
      readsPerSecond: id * 100,
    }),
  );
  const { runner, world, apply } = start({ topology: adminTopology({ ranges }) });
  const plan = await runner.plan({ kind: "rebalance", movesMax: undefined });
  await apply(plan.action, plan.hash);
  expect(world.done).toEqual([
    ["transferLease", 6, 2, undefined],
    ["transferLease", 5, 3, undefined],
    ["transferLease", 4, 2, undefined],
  ]);
});

test("draining, decommissioning and taking them back leave as many failures as there were", async () => {
  const { runner } = start();
  for (const kind of ["drain", "undrain", "decommission", "recommission"] as const) {
    const { blastRadius } = await runner.plan({ kind, nodeId: 2 });
    expect([kind, blastRadius.failuresLeftMin]).toEqual([kind, 1]);
  }
});
