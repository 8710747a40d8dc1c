import { expect, test } from "vitest";
import { sampleRange, sampleReplica, sampleTopology } from "@holo-fusion/admin-api/testing/samples";
import type { LivenessState, NodeView, RangeView, ReplicaReport } from "#cluster/cluster-view.ts";
import { rangeJudge, withWorstRanges } from "./range-problems.ts";

const nothing = {
  moves: [],
  merges: [],
  splitHealth: [],
  conflictRates: new Map(),
  rangeBytesMax: 0,
};

function nodeOf(nodeId: number, liveness: LivenessState = "live"): NodeView {
  return {
    record: {
      nodeId,
      addresses: { grpc: "", sql: "", health: "" },
      locality: new Map(),
      version: "",
      membership: "active",
      isDraining: false,
    },
    isSelf: nodeId === 1,
    liveness,
    state: liveness,
    lastHeardMs: 0,
    report: undefined,
    clockOffsetMs: 0,
    roundTripMs: 0,
  };
}

function rangeOn(nodes: readonly number[], votersWanted: number): RangeView {
  const replicas = nodes.map((nodeId) => ({ nodeId, replicaId: nodeId, role: "voter" as const }));
  const span = { start: new Uint8Array(0), end: undefined };
  return {
    descriptor: { rangeId: 1, span, generation: 1, replicas, nextReplicaId: 9 },
    leaseholder: nodes[0] ?? 0,
    term: 6,
    replicas: replicas.map((replica) => ({
      ...replica,
      isLeaseholder: replica.nodeId === nodes[0],
      report: undefined,
      problem: undefined,
    })),
    votersWanted,
    failuresLeft: (nodes.length - 1) / 2,
    readsPerSecond: 0,
    writesPerSecond: 0,
  };
}

test.each([
  ["as many as the cluster wants", [1, 2, 3], 3, []],
  ["one of one, as its table's zone has it", [1], 1, []],
  ["one of three", [1], 3, ["atRisk", "underReplicated"]],
  ["three where the zone wants one", [1, 2, 3], 1, ["overReplicated"]],
  ["three of five, on three nodes", [1, 2, 3], 5, []],
] as const)("%s", (_name, nodes, votersWanted, problems) => {
  const judge = rangeJudge({ nodes: [1, 2, 3].map((id) => nodeOf(id)), answeredAtMs: 0 }, nothing);
  expect(judge.judge(rangeOn(nodes, votersWanted))).toEqual(problems);
});

test("a voter on a dead node does not count", () => {
  const nodes = [nodeOf(1), nodeOf(2), nodeOf(3, "dead"), nodeOf(4)];
  const judge = rangeJudge({ nodes, answeredAtMs: 0 }, nothing);
  expect(judge.judge(rangeOn([1, 2, 3], 3))).toEqual(["underReplicated", "misplaced"]);
});

test.each([
  ["not yet twice as large as it should be", 128, 64, []],
  ["more than twice as large", 129, 64, ["large"]],
  ["where ranges are not split by size", 1_000_000, 0, []],
] as const)("%s", (_name, sizeBytes, rangeBytesMax, problems) => {
  const range = rangeOn([1, 2, 3], 3);
  const replicas = range.replicas.map((replica) => ({
    ...replica,
    report: reportOf(replica.nodeId, replica.isLeaseholder ? sizeBytes : 1_000_000, range),
  }));
  const evidence = { ...nothing, rangeBytesMax };
  const judge = rangeJudge({ nodes: [1, 2, 3].map((id) => nodeOf(id)), answeredAtMs: 0 }, evidence);
  expect(judge.judge({ ...range, replicas })).toEqual(problems);
});

test("a list that is cut says where the other ranges stand", () => {
  const replicas = [sampleReplica(2), sampleReplica(4), sampleReplica(5, { role: "learner" })];
  const ranges = [
    sampleRange(1, undefined, { leaseholder: 2, replicas }),
    sampleRange(2, undefined, { leaseholder: 0, problems: ["noLeaseholder"] }),
    sampleRange(3, undefined, { leaseholder: 4, replicas }),
    sampleRange(4, undefined, { leaseholder: 2, replicas }),
  ];
  const cut = withWorstRanges(sampleTopology({ ranges }), 1);
  expect(cut.ranges.map(({ rangeId }) => rangeId)).toEqual([2]);
  expect(cut.unlisted).toEqual([
    { voters: [2, 4], leaseholder: 2, rangeCount: 2 },
    { voters: [2, 4], leaseholder: 4, rangeCount: 1 },
  ]);
});

function reportOf(nodeId: number, sizeBytes: number, { descriptor }: RangeView): ReplicaReport {
  return {
    rangeId: 1,
    nodeId,
    replicaId: nodeId,
    raftState: nodeId === 1 ? "leader" : "follower",
    isLeaseholder: nodeId === 1,
    term: 6,
    appliedIndex: 9,
    commitIndex: 9,
    lastIndex: 9,
    recordCount: 1,
    sizeBytes,
    readsPerSecond: 0,
    writesPerSecond: 0,
    descriptor,
  };
}
