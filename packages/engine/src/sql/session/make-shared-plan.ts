import { isSqlError, SqlError } from "#base/errors.ts";
import { allSteps, type Steps } from "#base/steps.ts";
import { bindInSteps } from "#sql/bind/bind-statement.ts";
import type { Expression } from "#sql/bind/expression.ts";
import { someExpression } from "#sql/bind/expression-walk.ts";
import { mapOwnExpressions } from "#sql/bind/plan-walk.ts";
import type { QueryPlan } from "#sql/bind/query-plan.ts";
import { isVolatile } from "#sql/bind/volatility.ts";
import { RowEstimator } from "#sql/optimise/estimate-rows.ts";
import { openRanges } from "#sql/optimise/open-ranges.ts";
import { freeLiterals, type FreeLiteral } from "#sql/parse/free-literals.ts";
import type { ParsedStatement } from "#sql/parse/parser.ts";
import type { TextLiterals } from "#sql/parse/text-literals.ts";
import { visitNodes } from "#sql/plan/visit-nodes.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { constantParts } from "./constant-parts.ts";
import { PlannedQuery } from "./planned-query.ts";
import { isSamePlan, readsAlike, withValues } from "./same-plan.ts";
import type { SessionState } from "./session-state.ts";
import { SharedPlan } from "./shared-plan.ts";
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
  const statistics = new PlanStatistics(state.engine.statistics, state.transaction?.kv);
  const planning = { statistics, evalContext, onLongCall };
  const { edition } = catalog.snapshot;
  try {
    const own = withoutThread(bindInSteps(parsed, catalog, []));
    if (own.statement.kind !== "query" || !own.isReusable) return undefined;
    const types = declaredTypes(own.statement.plan, parsed, literals, free);
    const freed = withoutThread(bindInSteps({ ...parsed, node }, catalog, types));
    if (freed.statement.kind !== "query" || !freed.isReusable) return undefined;
    if (expressionsOf(freed.statement.plan).some(readsIntervalFields)) return undefined;
    if (dependsOnEqualConstants(freed.statement.plan)) return undefined;
    const query = allSteps(PlannedQuery.inSteps(freed, freed.statement, edition, planning));
    const constants = constantParts(freed.statement.plan);
    const parts = { query, parsed, literals, free, constants, statistics };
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
    const ownQuery = allSteps(PlannedQuery.inSteps(own, own.statement, edition, planning));
    return readsAlike(ownQuery.plan, plan) && statistics.isCurrent ? shared : undefined;
  } catch (error) {
    // What parameters cannot express is planned by itself.
    if (isSqlError(error)) return undefined;
    throw error;
  } finally {
    statistics.detach();
  }
}

/** The types that the binder gives to constants of each class. */
const classTypes: Readonly<Record<string, number>> = {
  i: oids.int4,
  l: oids.int8,
  n: oids.numeric,
};

/** As a client declares them; 0: the place of the constant decides. Where any type will do, a string is a text and a parameter has none. */
function declaredTypes(
  own: QueryPlan,
  { source }: ParsedStatement,
  literals: TextLiterals,
  free: readonly FreeLiteral[],
): readonly number[] {
  const classes = literals.shape.split("\0").slice(1);
  const untyped = new Set(
    expressionsOf(own).flatMap((one) =>
      one.kind === "constant" && one.isUntyped === true ? [one.position] : [],
    ),
  );
  return free.map(
    ({ at, location }) =>
      classTypes[classes[at]?.charAt(0) ?? ""] ??
      (untyped.has(source.position(location)) ? oids.text : 0),
  );
}

/** For a column of the type `interval day`, the constant '1' is a day. A parameter is a second, and is cut to no days. */
function readsIntervalFields(expression: Expression): boolean {
  const { type, typmod } = expression.result;
  const read = expression.kind === "call" ? expression.args[0] : expression;
  return type.oid === oids.interval && typmod !== -1 && read?.kind === "parameter";
}

const keyedKinds: ReadonlySet<string> = new Set(["aggregate", "window", "sort", "distinct"]);

/**
 * The binder takes a selected expression for a key of GROUP BY or ORDER BY if it is written alike, so a constant may decide whether they are
 * one or two. That changes the result where they give rows or are volatile, and with grouping sets.
 */
function dependsOnEqualConstants(plan: QueryPlan): boolean {
  const selected: Expression[] = [];
  let hasKeys = false;
  let matters = false;
  visitNodes(plan, (node) => {
    const { kind } = node;
    hasKeys ||= keyedKinds.has(kind);
    matters ||= kind === "projectSet" || (kind === "aggregate" && node.groupingSets !== undefined);
    const isHaving = kind === "filter" && node.input.kind === "aggregate";
    if (keyedKinds.has(kind) || kind === "project" || kind === "projectSet" || isHaving) {
      mapOwnExpressions(node, (one) => (selected.push(one), one));
    }
  });
  const isParameter = ({ kind }: Expression): boolean => kind === "parameter";
  const isOpen = (one: Expression): boolean =>
    one.kind === "subquery" ? expressionsOf(one.plan).some(isParameter) : isParameter(one);
  if (!hasKeys || !(matters || selected.some(isVolatile))) return false;
  return selected.some((one) => someExpression(one, isOpen));
}

/** With all their parts. */
function expressionsOf(plan: QueryPlan): readonly Expression[] {
  const found: Expression[] = [];
  visitNodes(plan, (node) => {
    mapOwnExpressions(node, (own) => (someExpression(own, (one) => (found.push(one), false)), own));
  });
  return found;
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
