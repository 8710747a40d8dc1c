import type { Call, Expression } from "#sql/bind/expression.ts";
import { mapChildren, mapSubquery, someExpression } from "#sql/bind/expression-walk.ts";
import { parametersOf, withParameterValues } from "#sql/bind/parameter-values.ts";
import { mapPlanExpressions } from "#sql/bind/plan-walk.ts";
import { mergedSearchesMax, type QueryPlan } from "#sql/bind/query-plan.ts";
import { knownValue, type KnownRun } from "#sql/optimise/known-values.ts";
import type { OpenIndex } from "#sql/optimise/open-indexes.ts";
import { settingOf, withSettings } from "#sql/optimise/parameter-switches.ts";
import { patternTest, prefixRange } from "#sql/optimise/text-prefixes.ts";
import { visitNodes } from "#sql/plan/visit-nodes.ts";
import { SqlArray, type Datum, type Row } from "#sql/types/datum.ts";
import type { EvalContext } from "#sql/types/function.ts";

/**
 * A bound query as it is for some values of its parameters. Invariant: the variants of one query that have one name are
 * the same, so the plan that was made for one run is right for the others.
 */
export interface Variant {
  /** Undefined: it is not to be kept. */
  readonly name: string | undefined;
  readonly plan: () => QueryPlan;
}

const namedTextLengthMax = 256;

/** Undefined if the values decide no switch. */
export function variantBySwitches(
  plan: QueryPlan,
  switches: readonly Expression[],
  values: Row,
  context: EvalContext,
): Variant | undefined {
  const settings = switches.map((test) => settingOf(test, values, context));
  if (settings.every((setting) => setting === undefined)) return undefined;
  return { name: `switches ${settings.join()}`, plan: () => withSettings(plan, settings) };
}

/** Undefined if the values fit no index. */
export function variantByIndexes(
  plan: QueryPlan,
  indexes: readonly OpenIndex[],
  values: Row,
  context: EvalContext,
): Variant | undefined {
  const numbers = indexes.flatMap((index) => (index.fits(values, context) ? index.parameters : []));
  if (numbers.length === 0) return undefined;
  const names = numbers.map((number) => nameOf(values[number - 1] ?? null));
  const name = names.includes(undefined) ? undefined : `values ${numbers.join()} ${names.join()}`;
  return { name, plan: () => withConstants(plan, values, numbers) };
}

/** A parameter whose items a scan merges the searches for, and how many it may have for that. */
export interface MergedList {
  readonly number: number;
  readonly itemsMax: number;
}

/** Of an optimised plan. */
export function findMergedLists(plan: QueryPlan): readonly MergedList[] {
  const lists: MergedList[] = [];
  visitNodes(plan, (node) => {
    if (node.kind !== "scan" || node.mergedFrom === undefined) return;
    const { anyOf, points } = node.constraint ?? {};
    const itemsMax = mergedSearchesMax(node) / (points?.length ?? 1);
    for (const number of parametersOf(anyOf === undefined ? [] : [anyOf]))
      lists.push({ number, itemsMax });
  });
  return lists;
}

/** Undefined unless one of the lists is too long. As a constant, it shows that to the optimiser. */
export function variantByLists(
  plan: QueryPlan,
  lists: readonly MergedList[],
  values: Row,
): Variant | undefined {
  const numbers = lists.flatMap(({ number, itemsMax }) => {
    const value = values[number - 1];
    return value instanceof SqlArray && value.itemCount > itemsMax ? number : [];
  });
  if (numbers.length === 0) return undefined;
  return { name: undefined, plan: () => withConstants(plan, values, numbers) };
}

/** The tests of a bound plan against patterns that only parameters decide. */
export function findPatternCalls(plan: QueryPlan): readonly Call[] {
  const calls: Call[] = [];
  mapPatternCalls(plan, (call) => (calls.push(call), call));
  return calls;
}

/** Undefined if the values give none of these patterns a plain beginning. */
export function variantByPrefixes(
  plan: QueryPlan,
  calls: readonly Call[],
  run: KnownRun,
): Variant | undefined {
  const settings = calls.map((call) => {
    const test = patternTest(call);
    const value = test && knownValue(test.pattern, run);
    return typeof value === "string" && prefixRange(test?.prefixOf(value) ?? "")?.end !== undefined;
  });
  if (!settings.includes(true)) return undefined;
  const marked = (): QueryPlan => {
    let next = 0;
    return mapPatternCalls(plan, (call) =>
      settings[next++] === true ? { ...call, hasPrefix: true } : call,
    );
  };
  return { name: `prefixes ${settings.join()}`, plan: marked };
}

/** Comes to the same calls in the same order, whatever becomes of them. */
function mapPatternCalls(plan: QueryPlan, change: (call: Call) => Call): QueryPlan {
  const visit = (one: Expression): Expression => {
    if (one.kind === "subquery") return mapSubquery(one, visit, visit);
    const mapped = mapChildren(one, visit);
    if (mapped.kind !== "call") return mapped;
    const test = patternTest(mapped);
    return test?.hasPrefix === false && isOfParameters(test.pattern) ? change(mapped) : mapped;
  };
  return mapPlanExpressions(plan, 0, visit);
}

/** So it has the same value while the query runs as when its plan is chosen. */
function isOfParameters(expression: Expression): boolean {
  const mayChange = (one: Expression): boolean =>
    one.kind === "call"
      ? one.fn.volatility !== "immutable"
      : one.kind !== "parameter" && one.kind !== "constant";
  return !someExpression(expression, mayChange) && parametersOf([expression]).length > 0;
}

/** The plan with constants in the place of the parameters that have these numbers. */
export function withConstants(plan: QueryPlan, values: Row, numbers: readonly number[]): QueryPlan {
  if (numbers.length === 0) return plan;
  const only = new Set(numbers);
  return mapPlanExpressions(plan, 0, (one) => withParameterValues(one, values, only));
}

/** Different values of one type have different names, or none. */
function nameOf(value: Datum): string | undefined {
  if (typeof value === "string") {
    return value.length <= namedTextLengthMax ? JSON.stringify(value) : undefined;
  }
  if (Object.is(value, -0)) return "-0";
  return typeof value === "object" && value !== null ? undefined : String(value);
}
