import { expect, test } from "vitest";
import type { QueryPlan } from "#sql/bind/query-plan.ts";
import { measureLookup } from "./measure.ts";
import type { NodeMeasure } from "./node-measure.ts";
import type { StatementRun } from "./statement-run.ts";

test("the time of a lookup counts from before its keys are made", async () => {
  let nowMs = 0;
  const measures = new Map<QueryPlan, NodeMeasure>();
  const run = { measures, measureClock: { monotonicMs: () => nowMs } } as unknown as StatementRun;
  const plan = {} as QueryPlan;
  const found = await measureLookup(plan, run, async () => {
    nowMs += 3;
    await Promise.resolve();
    nowMs += 4;
    return [[[1], [2]], []];
  });
  expect(found).toHaveLength(2);
  expect(measures.get(plan)).toMatchObject({ loops: 2, rows: 2, startupMs: 7, totalMs: 7 });
});
