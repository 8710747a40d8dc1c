import type { BoundStatement, ExplainStatement } from "#sql/bind/statement.ts";
import type { QueryPlan } from "#sql/bind/query-plan.ts";
import { inSteps } from "#sql/execute/pacer.ts";
import type { NodeMeasure } from "#sql/execute/node-measure.ts";
import { RowEstimator } from "#sql/optimise/estimate-rows.ts";
import { optimiseInSteps } from "#sql/optimise/optimise.ts";
import { explain } from "#sql/plan/explain.ts";
import type { ExplainRun } from "#sql/plan/explain.ts";
import { sendRows } from "./invocation.ts";
import type { Invocation } from "./invocation.ts";
import { planInnerQuery } from "./plan-inner-query.ts";
import type { QueryExecution } from "./query-execution.ts";
import { startQuery } from "./run-query.ts";
import { admitSchemaStatement, runSchemaStatement } from "./run-schema-statement.ts";
import { textColumns } from "./run-setting-statement.ts";
import type { SessionState } from "./session-state.ts";
import { withStatistics } from "./statistics/with-statistics.ts";

/** EXPLAIN; with ANALYZE the query is run, its rows counted and dropped. */
export async function runExplain(
  state: SessionState,
  bound: BoundStatement,
  statement: ExplainStatement,
  invocation: Invocation,
): Promise<string> {
  const { clock } = state.engine.runtime;
  const { query, options } = statement;
  const startMs = clock.monotonicMs();
  const { plan, planned, estimate } = await withStatistics(state, async (statistics) => {
    const { parameters } = invocation;
    const context = { statistics, evalContext: state.scope.context(), parameters };
    const forAnyValues =
      query.kind === "query" ? await planInnerQuery(state, bound, query, statistics) : undefined;
    const made = await forAnyValues?.forValues(parameters, state);
    const optimised =
      made?.plan ?? (await inSteps(optimiseInSteps(query.plan, context), state.newPacer()));
    const estimator = new RowEstimator(context);
    const rowsOf = (node: QueryPlan): number => estimator.rows(node);
    // The estimates that are shown need the statistics of tables that the optimiser has had no question about.
    if (options.costs) for (const table of bound.tables) statistics.of(table);
    return { plan: optimised, planned: made, estimate: rowsOf };
  });
  // A constant that cannot be computed is an error here as well.
  planned?.compile();
  let run: ExplainRun | undefined;
  let shown = plan;
  if (options.analyze) {
    const planningMs = clock.monotonicMs() - startMs;
    state.trace.add("plan", startMs);
    run = await analyze(state, planningMs, async (measures) => {
      if (planned !== undefined) {
        const start = { measures, delivery: "whole" } as const;
        const execution = await startQuery(state, planned, invocation.parameters, undefined, start);
        shown = execution.planned.plan;
        await dropRows(execution);
      } else {
        admitSchemaStatement(state, { ...bound, statement: query });
        await runSchemaStatement(state, { ...query, plan }, invocation, measures);
      }
    });
    if (shown !== plan) run = { ...run, isSecondPlan: true };
  }
  const writing = explain(shown, options, { run, estimate }, state.inputContext);
  const lines = await inSteps(writing, state.newPacer());
  await sendRows(
    invocation,
    bound.columns ?? textColumns(["QUERY PLAN"]),
    lines.map((line) => [line]),
  );
  return "EXPLAIN";
}

async function analyze(
  state: SessionState,
  planningMs: number,
  execute: (measures: Map<QueryPlan, NodeMeasure>) => Promise<void>,
): Promise<ExplainRun> {
  const { clock } = state.engine.runtime;
  const actuals = new Map<QueryPlan, NodeMeasure>();
  const startMs = clock.monotonicMs();
  await execute(actuals);
  const executionMs = clock.monotonicMs() - startMs;
  const { execution: executionId, current } = state.trace;
  const stages = (current?.stages ?? []).toSorted((a, b) => a.firstAtMs - b.firstAtMs);
  return { executionId, planningMs, executionMs, stages, actuals };
}

async function dropRows(execution: QueryExecution): Promise<void> {
  try {
    while ((await execution.take(1_024)).length > 0);
  } finally {
    await execution.close();
  }
}
