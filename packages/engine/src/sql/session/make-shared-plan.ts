import { isSqlError, SqlError } from "#base/errors.ts";
import { allSteps, type Steps } from "#base/steps.ts";
import { bindInSteps } from "#sql/bind/bind-statement.ts";
import { RowEstimator } from "#sql/optimise/estimate-rows.ts";
import { openRanges } from "#sql/optimise/open-ranges.ts";
import { freeLiterals } from "#sql/parse/free-literals.ts";
import type { ParsedStatement } from "#sql/parse/parser.ts";
import type { TextLiterals } from "#sql/parse/text-literals.ts";
import { parameterCalls } from "./parameter-calls.ts";
import { PlannedQuery } from "./planned-query.ts";
import { isSamePlan, readsAlike, withValues } from "./same-plan.ts";
import type { SessionState } from "./session-state.ts";
import { declaredTypes, SharedPlan } from "./shared-plan.ts";
import { PlanStatistics } from "./statistics/plan-statistics.ts";

/**
 * Plans a statement with parameters for the constants at these places. Undefined if that means something else than the statement
 * itself, or may take longer.
 */
export function makeSharedPlan(
  state: SessionState,
  parsed: ParsedStatement,
  literals: TextLiterals,
  places: ReadonlySet<number>,
): SharedPlan | undefined {
  const { node, free } = freeLiterals(parsed, literals, places);
  const catalog = state.scope.bindCatalog();
  const { evalContext } = catalog;
  const statistics = new PlanStatistics(state.engine.statistics, undefined);
  const planning = { statistics, evalContext, onLongCall };
  const { version } = catalog.snapshot;
  try {
    const own = withoutThread(bindInSteps(parsed, catalog, []));
    const freed = withoutThread(
      bindInSteps({ ...parsed, node }, catalog, declaredTypes(literals, free)),
    );
    if (own.statement.kind !== "query" || freed.statement.kind !== "query") return undefined;
    if (!own.isReusable || !freed.isReusable) return undefined;
    const query = allSteps(PlannedQuery.inSteps(freed, freed.statement, version, planning));
    const calls = parameterCalls(freed.statement.plan);
    const parts = { query, parsed, literals, free, calls, statistics };
    const unchecked = new SharedPlan({ ...parts, ranges: [] });
    const values = unchecked.hasReadableTypes && unchecked.values(literals, state.scope);
    if (!values) return undefined;
    // A plan for any range may join whole tables. Texts like this one then take another.
    const { plan } = query.keptFor(values, state.scope) ?? query;
    const ranges = openRanges(plan, new RowEstimator(planning));
    const shared = ranges && new SharedPlan({ ...parts, ranges });
    if (shared?.values(literals, state.scope) === undefined) return undefined;
    // The binder has to decide the same …
    const { parameterTypeOids, ...bound } = freed;
    const statement = { ...freed.statement, plan: withValues(freed.statement.plan, values) };
    if (!isSamePlan({ ...own, parameterTypeOids }, { ...bound, parameterTypeOids, statement })) {
      return undefined;
    }
    // … and the optimiser must have had no use for the constants.
    const ownQuery = allSteps(PlannedQuery.inSteps(own, own.statement, version, planning));
    return readsAlike(ownQuery.plan, plan) && statistics.isCurrent ? shared : undefined;
  } catch (error) {
    // What parameters cannot express is planned by itself.
    if (isSqlError(error)) return undefined;
    throw error;
  }
}

/** A shared plan is made in one go. A statement with a long call gains nothing by a plan that it need not parse for. */
function onLongCall(): never {
  throw new SqlError("program_limit_exceeded", "the constants take too long for a shared plan");
}

function withoutThread<Result>(steps: Steps<Result>): Result {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
    if (step.value !== undefined) onLongCall();
  }
}
