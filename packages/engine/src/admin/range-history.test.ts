import { expect, test } from "vitest";
import { sampleRange } from "@holo-fusion/admin-api/testing/samples";
import { Calls } from "#runtime/calls.ts";
import { SimNetwork } from "#runtime/sim/sim-network.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { adminTopology } from "#testing/admin-fixtures.ts";
import { buildHeatmap, knownGrid, ratesOf, timeGrid } from "./heatmap.ts";
import { bucketMs, RangeHistory, seriesMax, type RangeCounts } from "./range-history.ts";

/** Two nodes with counters that the test turns. */
function start() {
  const runtime = simRuntime(7);
  const { clock } = runtime;
  const network = new SimNetwork(clock.time, runtime.random);
  const counts = new Map<number, Map<number, RangeCounts>>([
    [1, new Map()],
    [2, new Map()],
  ]);
  const histories = [1, 2].map((nodeId) => {
    const calls = new Calls(runtime, network.attach(nodeId));
    const history = new RangeHistory({
      clock,
      calls,
      counts: () => counts.get(nodeId)?.values() ?? [],
    });
    history.start();
    return history;
  });
  const set = (nodeId: number, rangeId: number, changes: Partial<RangeCounts>) =>
    counts
      .get(nodeId)
      ?.set(rangeId, { rangeId, reads: 0, writes: 0, bytes: 0, conflicts: 0, ...changes });
  return { runtime, histories, set };
}

const hour = { fromMs: undefined, toMs: undefined, columnsMax: 360 };

test("counts become rates in the bucket in which they were seen, summed over the nodes", async () => {
  const { runtime, histories, set } = start();
  const [one, two] = histories;
  if (one === undefined || two === undefined) throw new Error("two nodes");
  const { time } = runtime.clock;
  set(1, 5, { writes: 200, conflicts: 30 });
  set(2, 5, { writes: 100 });
  await time.runFor(bucketMs);
  set(1, 5, { writes: 250, conflicts: 30 });
  await time.runFor(bucketMs);
  const grid = timeGrid(hour, runtime.clock.wallMs());
  const request = { ...grid, rangeId: undefined };
  // One node's part crosses the wire.
  const parts = [one.local(request), await time.run(one.of(2, request, 1_000))];
  expect(ratesOf(5, "writes", grid, parts).slice(-3)).toEqual([0, 30, 5]);
  expect(ratesOf(5, "conflicts", grid, parts).slice(-3)).toEqual([0, 3, 0]);
  expect(ratesOf(6, "writes", grid, parts).slice(-3)).toEqual([0, 0, 0]);
  // Before the nodes were there nobody knows.
  expect(ratesOf(5, "writes", grid, parts)[0]).toBe(-1);
});

test("a picture begins when the first node did, in columns as narrow as that allows", async () => {
  const { runtime, histories, set } = start();
  const [history] = histories;
  if (history === undefined) throw new Error("a node");
  await runtime.clock.time.runFor(bucketMs * 9);
  set(1, 5, { writes: 100 });
  await runtime.clock.time.runFor(bucketMs);
  const asked = timeGrid({ ...hour, columnsMax: 20 }, runtime.clock.wallMs());
  const parts = [history.local({ ...asked, rangeId: 5 })];
  const known = knownGrid(asked, parts, 20);
  expect(asked).toMatchObject({ buckets: 360, columnCount: 20 });
  expect(known).toMatchObject({ buckets: 11, columnCount: 11 });
  expect(ratesOf(5, "writes", known, parts)).toEqual([0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 10]);
  // Of a time before all nodes nothing is known, however it is cut.
  const past = { ...asked, fromBucket: asked.fromBucket - 360 };
  expect(knownGrid(past, parts, 20)).toBe(past);
});

test("the bucket of now belongs to the picture once the node has counted it", async () => {
  const { runtime, histories, set } = start();
  const [history] = histories;
  if (history === undefined) throw new Error("a node");
  const { time } = runtime.clock;
  history.close();
  await time.runFor(bucketMs / 2);
  history.start();
  for (const writes of [100, 200, 300]) {
    set(1, 5, { writes });
    // oxlint-disable-next-line no-await-in-loop
    await time.runFor(bucketMs);
  }
  const lastRates = () => {
    const asked = timeGrid(hour, runtime.clock.wallMs());
    const parts = [history.local({ ...asked, rangeId: 5 })];
    return ratesOf(5, "writes", knownGrid(asked, parts, 360), parts).slice(-2);
  };
  expect(lastRates()).toEqual([10, 10]);
  // The next bucket has begun, and nobody has looked at the counters since.
  await time.runFor(bucketMs * 0.6);
  expect(lastRates()).toEqual([10, 10]);
});

test("a replica that was made anew counts from nothing; an hour later all is forgotten", async () => {
  const { runtime, histories, set } = start();
  const [history] = histories;
  if (history === undefined) throw new Error("a node");
  const { time } = runtime.clock;
  set(1, 5, { reads: 500 });
  await time.runFor(bucketMs);
  set(1, 5, { reads: 20 });
  await time.runFor(bucketMs);
  const grid = timeGrid(hour, runtime.clock.wallMs());
  const rates = () => ratesOf(5, "reads", grid, [history.local({ ...grid, rangeId: 5 })]);
  expect(rates().slice(-2)).toEqual([50, 2]);
  await time.runFor(bucketMs * 360);
  const later = timeGrid(hour, runtime.clock.wallMs());
  const part = history.local({ ...later, rangeId: 5 });
  expect(Math.max(...ratesOf(5, "reads", later, [part]))).toBe(0);
});

test("a heatmap has at most so many rows and columns, and loses nothing by it", async () => {
  const { runtime, histories, set } = start();
  const [history] = histories;
  if (history === undefined) throw new Error("a node");
  for (let id = 1; id <= 10; id++) set(1, id, { writes: 10 * id });
  await runtime.clock.time.runFor(bucketMs * 6);
  const letters = "abcdefghijk";
  const ranges = Array.from({ length: 10 }, (_, at) =>
    sampleRange(at + 1, [letters.charAt(at), letters.charAt(at + 1)]),
  );
  const query = {
    measure: "writes",
    fromMs: runtime.clock.wallMs() - bucketMs * 5,
    toMs: undefined,
    rowsMax: 4,
    columnsMax: 3,
    startKey: new Uint8Array(0),
    endKey: new Uint8Array(0),
  } as const;
  const grid = timeGrid(query, runtime.clock.wallMs());
  const parts = [history.local({ ...grid, rangeId: undefined })];
  const heatmap = buildHeatmap(query, grid, adminTopology({ ranges }), parts);
  expect(heatmap.rows.map(({ rangeIds }) => rangeIds)).toEqual([
    [1, 2, 3],
    [4, 5, 6],
    [7, 8, 9],
    [10],
  ]);
  expect(heatmap).toMatchObject({ columnCount: 3, columnMs: 2 * bucketMs });
  const seconds = heatmap.columnMs / 1_000;
  const total = heatmap.rows.flatMap(({ values }) => values).reduce((sum, value) => sum + value, 0);
  expect(total * seconds).toBeCloseTo(550);
  expect(heatmap.valueMax).toBe(24 / 2);
});

test("of more active ranges than have room, those with a series keep it, and a busy one gets one", async () => {
  const { runtime, histories, set } = start();
  const last = seriesMax + 500;
  for (let round = 1; round <= 6; round++) {
    for (let rangeId = 1; rangeId <= last; rangeId++) set(1, rangeId, { writes: round });
    if (round === 6) set(1, last, { writes: 105 });
    await runtime.clock.time.runFor(bucketMs);
  }
  const { ranges } = histories[0]!.local({
    ...timeGrid(hour, runtime.clock.wallMs() + bucketMs),
    rangeId: undefined,
  });
  const sums = [...ranges.values()].map(([, writes]) => writes!.reduce((sum, each) => sum + each));
  expect(sums).toEqual([...new Array<number>(seriesMax - 1).fill(6), 100]);
});
