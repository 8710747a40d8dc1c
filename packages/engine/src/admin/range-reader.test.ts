import { expect, test } from "vitest";
import { adminOperations, adminScene } from "#testing/admin-fixtures.ts";
import type { PlacementEvent } from "#cluster/range-operations.ts";
import type { MergeEvent } from "#cluster/split-operations.ts";
import { readRange } from "./range-reader.ts";

const nothingMeasured = {
  grid: { fromBucket: 0, buckets: 1, bucketsPerColumn: 1, columnCount: 1 },
  parts: [],
};

function mergeEvent(changes: Partial<MergeEvent>): MergeEvent {
  return {
    leftRangeId: 2,
    rightRangeId: 9,
    key: Buffer.from("p"),
    atMs: 10,
    nodeId: 1,
    outcome: "merged",
    failure: "",
    ...changes,
  };
}

test("a range's history tells of lease, moves, splits and merges, the latest first", async () => {
  const { operations } = adminOperations({
    merges: {
      mergeHistory: () =>
        Promise.resolve([
          mergeEvent({ atMs: 50 }),
          mergeEvent({ atMs: 40, outcome: "givenUp", failure: "replicas lag behind the freeze" }),
          mergeEvent({ atMs: 20, leftRangeId: 1, rightRangeId: 2, outcome: "cancelled" }),
          mergeEvent({ atMs: 45, leftRangeId: 3 }),
        ]),
    },
    replicas: {
      placementHistory: (rangeId) =>
        Promise.resolve([
          {
            rangeId,
            atMs: 30,
            kind: "leaseTransferred",
            cause: "operator",
            from: [1],
            to: [2],
            detail: "",
          },
        ]),
    },
  });
  const detail = await readRange(2, adminScene(), operations, nothingMeasured);
  expect(detail?.history.map(({ kind, sentence }) => [kind, sentence])).toEqual([
    ["merge", "Shard 2 took over shard 9, which began at 0x70."],
    ["merge", "A merge of shards 2 and 9 came to nothing: replicas lag behind the freeze."],
    ["lease", "The lease went from node 1 to node 2 (operator)."],
    ["merge", "A merge of shards 1 and 2 was cancelled."],
  ]);
});

test("a lease that was handed over is not told as an election", async () => {
  const lease = (atMs: number, to: number, from?: number): PlacementEvent => ({
    rangeId: 2,
    atMs,
    kind: from === undefined ? "leaseAcquired" : "leaseTransferred",
    cause: from === undefined ? "election" : "drain",
    from: from === undefined ? [] : [from],
    to: [to],
    detail: "",
  });
  const events = [lease(1_000, 2, 1), lease(1_010, 2), lease(2_000, 3), lease(9_000, 2)];
  const { operations } = adminOperations({
    replicas: { placementHistory: () => Promise.resolve(events) },
  });
  const detail = await readRange(2, adminScene(), operations, nothingMeasured);
  expect(detail?.history.slice(0, 3).map(({ sentence }) => sentence)).toEqual([
    "Node 2 took the lease (election).",
    "Node 3 took the lease (election).",
    "Node 2 took the lease (handed over).",
  ]);
});

test("what cannot be asked leaves the rest to be told", async () => {
  const away = () => Promise.reject(new Error("no answer"));
  const { operations } = adminOperations({
    merges: { mergeHistory: away },
    replicas: { placementHistory: away, stuckRanges: away },
    splits: { suggestSplitKey: away },
  });
  const detail = await readRange(2, adminScene(), operations, nothingMeasured);
  expect(detail).toMatchObject({ history: [], leftNeighbour: 1, rightNeighbour: 3 });
});
