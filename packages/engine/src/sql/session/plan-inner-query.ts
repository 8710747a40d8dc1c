import type { BoundStatement, QueryStatement } from "#sql/bind/statement.ts";
import { inSteps } from "#sql/execute/pacer.ts";
import { isLongText } from "#sql/parse/parser.ts";
import { PlannedQuery } from "./planned-query.ts";
import type { SessionState } from "./session-state.ts";
import type { PlanStatistics } from "./statistics/plan-statistics.ts";

/** Plans the query inside a COPY, EXPLAIN or DECLARE for one run, in the same steps as one that stands by itself. */
export async function planInnerQuery(
  state: SessionState,
  bound: BoundStatement,
  query: QueryStatement,
  statistics: PlanStatistics,
): Promise<PlannedQuery> {
  const pacer = state.newPacer();
  const context = { statistics, evalContext: state.scope.context() };
  const steps = PlannedQuery.inSteps(
    { ...bound, statement: query },
    query,
    state.scope.snapshot.edition,
    context,
  );
  const planned = await inSteps(steps, pacer);
  if (isLongText(state.statementText)) await inSteps(planned.compileAhead(), pacer);
  return planned;
}
