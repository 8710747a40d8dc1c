import { expect, test } from "vitest";
import { VirtualTables } from "#catalog/snapshot.ts";
import { CatalogStore } from "#catalog/store.ts";
import type { RangeView, ReplicaReport } from "#cluster/cluster-view.ts";
import type { MoveStatus } from "#cluster/range-operations.ts";
import { KeyNames } from "./key-names.ts";
import { fromView, type TopologyExtras } from "./topology-from-view.ts";

const span = { start: new Uint8Array(0), end: undefined };
const report = { isLeaseholder: true, sizeBytes: 500, recordCount: 1 } as ReplicaReport;
const range: RangeView = {
  descriptor: { rangeId: 1, generation: 1, span, replicas: [], nextReplicaId: 2 },
  leaseholder: 1,
  term: 1,
  replicas: [
    { nodeId: 1, replicaId: 1, role: "voter", isLeaseholder: true, report, problem: undefined },
  ],
  votersWanted: 1,
  failuresLeft: 0,
  readsPerSecond: 0,
  writesPerSecond: 0,
};
const usual: TopologyExtras = {
  names: new KeyNames(new CatalogStore(new VirtualTables([])).latest),
  moves: [],
  merges: [],
  splitHealth: [],
  placementFrozen: false,
  clusterVersion: 1,
  conflictRates: new Map(),
  rangeBytesMax: 0,
};

async function summaryAt(atMs: number, extras: Partial<TopologyExtras> = {}) {
  const view = {
    clusterId: "c",
    answeredBy: 1,
    answeredAtMs: atMs,
    nodes: [],
    ranges: [range],
    reportedAtMs: new Map([[1, atMs]]),
    missingNodes: [],
    replicationFactor: 1,
  };
  const { ranges } = await fromView(
    view,
    { ...usual, ...extras },
    { yield: () => Promise.resolve() },
  );
  return ranges[0];
}

test("the summary of a range that has not changed is used again, with the time of the new report", async () => {
  const first = await summaryAt(10);
  const second = await summaryAt(20);
  expect(second).toBe(first);
  expect(second?.replicas[0]?.reportedAtMs).toBe(20);
});

test("it is not where its conflicts, its operation or its problems are other ones", async () => {
  const moves = [{ rangeId: 1, phase: "catchUp", progressAtMs: 10 } as unknown as MoveStatus];
  for (const [extras, expected] of [
    [{ conflictRates: new Map([[1, 2]]) }, { conflictsPerSecond: 2 }],
    [{ moves }, { operation: "moving: catchUp" }],
    [{ rangeBytesMax: 100 }, { problems: expect.arrayContaining(["large"]) as unknown }],
  ] as const) {
    await summaryAt(10);
    expect(await summaryAt(20, extras)).toMatchObject(expected);
  }
});
