import { expect, test } from "vitest";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import type { Row } from "#sql/types/datum.ts";
import { mergeRuns, type MergeOrder } from "./merge-runs.ts";
import { SpilledRows } from "./spilled-rows.ts";

const compare: MergeOrder["compare"] = (left, right) => Number(left[0]) - Number(right[0]);

/** Equal numbers say nothing, and a row may have the one that stands for the end of a run. */
const numberings: readonly MergeOrder["numberOf"][] = [
  undefined,
  (row) => Number(row[0]),
  (row) => [-Infinity, 0, Infinity][Math.floor(Number(row[0]) / 4)] ?? 0,
];

test("any number of runs is merged as a stable sort has their rows", async () => {
  for (let seed = 0; seed < 120; seed++) {
    const random = new SimRandom(seed);
    const lists = Array.from({ length: seed % 20 }, (_, run) =>
      Array.from({ length: random.pick([0, 1, 5, 90]) }, (_, at): Row => [
        random.integer(12),
        `${run} ${at}`,
      ]).sort(compare),
    );
    const runs = lists.map((rows) => {
      const run = new SpilledRows();
      for (const row of rows) if (run.add(row) || random.chance(0.1)) run.endBlock();
      run.endBlock(true);
      return run;
    });
    const order = { compare, numberOf: numberings[seed % numberings.length] };
    const merged: Row[] = [];
    for await (const batch of mergeRuns(runs, order, { pace: () => undefined }))
      merged.push(...batch);
    expect(merged.join(";"), `seed ${seed}`).toBe(lists.flat().sort(compare).join(";"));
  }
});
