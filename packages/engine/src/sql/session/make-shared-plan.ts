import { isSqlError, SqlError } from "#base/errors.ts";
import { indexesOf, type TableDescriptor } from "#catalog/descriptor.ts";
import { bindInSteps } from "#sql/bind/bind-statement.ts";
import { inputsOf } from "#sql/bind/plan-walk.ts";
import type { QueryPlan } from "#sql/bind/query-plan.ts";
import { foldConstants } from "#sql/optimise/fold-constants.ts";
import { recognisePointStatement } from "#sql/optimise/recognise-point-statement.ts";
import { freeLiterals } from "#sql/parse/free-literals.ts";
import type { ParsedStatement } from "#sql/parse/parser.ts";
import type { TextLiterals } from "#sql/parse/text-literals.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { allSteps, type Steps } from "#sql/types/steps.ts";
import { PlannedQuery } from "./planned-query.ts";
import { isSamePlan, withValues } from "./same-plan.ts";
import type { SessionState } from "./session-state.ts";
import { declaredTypes, SharedPlan } from "./shared-plan.ts";
import { PlanStatistics } from "./statistics/plan-statistics.ts";

/**
 * Plans a statement with parameters for its free constants. Undefined if that is not what the statement itself would do, or
 * not for all values.
 */
export function makeSharedPlan(
  state: SessionState,
  parsed: ParsedStatement,
  literals: TextLiterals,
): SharedPlan | undefined {
  const { node, free } = freeLiterals(parsed, literals);
  const catalog = state.scope.bindCatalog();
  const { evalContext } = catalog;
  const planning = {
    statistics: new PlanStatistics(state.engine.statistics, undefined),
    evalContext,
    onLongCall,
  };
  const { version } = catalog.snapshot;
  try {
    const own = withoutThread(bindInSteps(parsed, catalog, []));
    const freed = withoutThread(
      bindInSteps({ ...parsed, node }, catalog, declaredTypes(literals, free)),
    );
    if (own.statement.kind !== "query" || freed.statement.kind !== "query") return undefined;
    if (!own.isReusable || !freed.isReusable) return undefined;
    const query = allSteps(PlannedQuery.inSteps(freed, freed.statement, version, planning));
    const shared = new SharedPlan(query, parsed, literals, free);
    const values = shared.hasReadableTypes && shared.values(literals, state.scope);
    if (!values || !isSameForAllValues(query)) return undefined;
    // What the binder decided …
    const { parameterTypeOids, ...bound } = freed;
    const statement = { ...freed.statement, plan: withValues(freed.statement.plan, values) };
    if (!isSamePlan({ ...own, parameterTypeOids }, { ...bound, parameterTypeOids, statement })) {
      return undefined;
    }
    // … and how the optimiser does it.
    const ownQuery = allSteps(PlannedQuery.inSteps(own, own.statement, version, planning));
    const plan = foldConstants(withValues(query.plan, values), evalContext);
    return isSamePlan(foldConstants(ownQuery.plan, evalContext), plan) ? shared : undefined;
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

/** Whether no other values would lead to another index. */
function isSameForAllValues({ plan, tables }: PlannedQuery): boolean {
  if (isInsertOfValues(plan) || hasWholeKeyAlone(plan)) return true;
  return !tables.some(hasValueDependentIndex) && readsFewRows(plan);
}

/** Statements that read more gain nothing, and may have use for constants that they know before they run. */
function readsFewRows(plan: QueryPlan): boolean {
  if (plan.kind === "virtualScan") return false;
  if (plan.kind !== "scan") return inputsOf(plan).every(readsFewRows);
  const { equalities = [], points = [] } = plan.constraint ?? {};
  return equalities.length > 0 || points.length > 0;
}

function isInsertOfValues(plan: QueryPlan): boolean {
  return plan.kind === "modify" && plan.modify.source.kind === "values";
}

/** Whether WHERE gives the primary key and no more. A partial index can then help only if the key decides what is in it. */
function hasWholeKeyAlone(plan: QueryPlan): boolean {
  const point = recognisePointStatement(plan);
  if (point === undefined || point.kind === "pointInsert" || point.filter !== undefined)
    return false;
  const { columnIds: key } = point.table.primaryIndex;
  return !indexesOf(point.table).some(({ predicate }) =>
    predicate?.columnIds.some((id) => key.includes(id)),
  );
}

/**
 * An index that the optimiser uses for some values only: a partial one, one of terms, or one with smallint, which many an
 * integer does not fit.
 */
function hasValueDependentIndex(table: TableDescriptor): boolean {
  return indexesOf(table).some(
    ({ predicate, method, columnIds }) =>
      predicate !== undefined ||
      method === "gin" ||
      table.columns.some(({ id, type }) => type.oid === oids.int2 && columnIds.includes(id)),
  );
}
