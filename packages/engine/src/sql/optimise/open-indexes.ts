import type { IndexDescriptor } from "#catalog/descriptor.ts";
import type { Expression } from "#sql/bind/expression.ts";
import { sameExpression, someExpression } from "#sql/bind/expression-walk.ts";
import { parametersOf, withParameterValues } from "#sql/bind/parameter-values.ts";
import type { ScanPlan } from "#sql/bind/query-plan.ts";
import type { Row } from "#sql/types/datum.ts";
import type { EvalContext } from "#sql/types/function.ts";
import { allOf, conjunctsOf } from "./conjuncts.ts";
import { hasSubquery, readsAny, visitSlots } from "./expression-facts.ts";
import { foldExpression } from "./fold-constants.ts";
import { hasAllRows, indexedExpressions, unprovenConditions } from "./index-conditions.ts";

/**
 * An index that serves a scan only with certain values of parameters. ORMs send every value as one: also the `'open'` of a
 * partial index on `status = 'open'`, and the `'name'` of an index on `doc ->> 'name'`.
 */
export interface OpenIndex {
  /** Their numbers. */
  readonly parameters: readonly number[];
  fits(values: Row, context: EvalContext): boolean;
}

export function openIndexes(scan: ScanPlan): readonly OpenIndex[] {
  const indexes = scan.table.secondaryIndexes.filter(
    (index) => index.isBuilding !== true && (index.predicate ?? index.expressions) !== undefined,
  );
  if (indexes.length === 0) return [];
  const given = conjunctsOf(scan.filter).filter(
    (one) => parametersOf([one]).length > 0 && !hasSubquery(one),
  );
  return indexes.flatMap((index) => [
    ...byPredicate(scan, index, given),
    ...byExpression(scan, index, given),
  ]);
}

function byPredicate(
  scan: ScanPlan,
  index: IndexDescriptor,
  given: readonly Expression[],
): readonly OpenIndex[] {
  const deciding = new Set<Expression>();
  for (const condition of unprovenConditions(scan, index)) {
    const slots = new Set<number>();
    if (condition !== undefined) visitSlots(condition, (slot) => slots.add(slot));
    const related = given.filter((one) => readsAny(one, (slot) => slots.has(slot)));
    if (related.length === 0) return [];
    for (const one of related) deciding.add(one);
  }
  if (deciding.size === 0) return [];
  const fits: OpenIndex["fits"] = (values, context) => {
    const known = conjunctsOf(scan.filter).map((one) =>
      deciding.has(one) ? withValues(one, values, context) : one,
    );
    return hasAllRows({ ...scan, filter: allOf(known) }, index);
  };
  return [{ parameters: parametersOf([...deciding]), fits }];
}

function byExpression(
  scan: ScanPlan,
  index: IndexDescriptor,
  given: readonly Expression[],
): readonly OpenIndex[] {
  const open: OpenIndex[] = [];
  for (const { expression } of indexedExpressions(scan, index)) {
    const note = (part: Expression): boolean => {
      const parameters = isAlike(part, expression) ? parametersOf([part]) : [];
      const fits: OpenIndex["fits"] = (values, context) =>
        sameExpression(withValues(part, values, context), expression);
      if (parameters.length > 0) open.push({ parameters, fits });
      return false;
    };
    for (const condition of given) someExpression(condition, note);
  }
  return open;
}

/** Most parts of a condition are ruled out by this, so that runs need not compare them. */
function isAlike(part: Expression, indexed: Expression): boolean {
  if (part.kind !== indexed.kind || !readsAny(part, () => true)) return false;
  return part.kind !== "call" || (indexed.kind === "call" && part.fn.name === indexed.fn.name);
}

function withValues(expression: Expression, values: Row, context: EvalContext): Expression {
  return foldExpression(withParameterValues(expression, values), context);
}
