import type { Constant } from "#sql/bind/expression.ts";
import { sameExpression } from "#sql/bind/expression-walk.ts";
import { withParameterValues } from "#sql/bind/parameter-values.ts";
import { mapPlanExpressions } from "#sql/bind/plan-walk.ts";
import type { QueryPlan, ScanPlan } from "#sql/bind/query-plan.ts";
import { visitNodes } from "#sql/plan/visit-nodes.ts";
import type { Row } from "#sql/types/datum.ts";

/** What is larger is taken for different. */
const partsMax = 50_000;

/** The plan with constants for its parameters. */
export function withValues(plan: QueryPlan, values: Row): QueryPlan {
  return mapPlanExpressions(plan, 0, (expression) => withParameterValues(expression, values));
}

/** Whether two optimised plans read the same indexes in the same way, and join and sort alike. */
export function readsAlike(one: QueryPlan, other: QueryPlan): boolean {
  return outlineOf(one) === outlineOf(other);
}

function outlineOf(plan: QueryPlan): string {
  const lines: string[] = [];
  visitNodes(plan, (node) => {
    if (node.kind === "scan") lines.push(outlineOfScan(node));
    else if (node.kind === "join") lines.push(`${node.type} ${node.algorithm}`);
    else if (node.kind !== "project" && node.kind !== "filter") lines.push(node.kind);
  });
  return lines.join("\n");
}

/** A list of constants becomes single keys, and one of parameters may stay an array. */
function outlineOfScan({ table, indexId, reverse, constraint, skipping }: ScanPlan): string {
  const { equalities = [], points = [equalities], anyOf, lower, upper, terms } = constraint ?? {};
  const fixedCount = (points[0]?.length ?? 0) + (anyOf === undefined ? 0 : 1);
  const bounds = [lower?.values.length, upper?.values.length, terms?.length];
  return [table.id, indexId, reverse, fixedCount, skipping?.width, ...bounds].join();
}

/**
 * Whether two plans, or what the binder made of two statements, do the same: all but the places of constants in the text
 * is compared, so what this function does not know makes them different.
 */
export function isSamePlan(one: unknown, other: unknown): boolean {
  let parts = 0;
  const isSame = (left: unknown, right: unknown): boolean => {
    if (Object.is(left, right)) return true;
    // The binder makes some functions anew each time; what else they depend on is in the type of their result.
    if (typeof left === "function") return String(left) === String(right);
    if (!isObject(left) || !isObject(right) || ++parts > partsMax) return false;
    if (isConstant(left)) return isConstant(right) && sameExpression(left, right);
    const prototype: unknown = Object.getPrototypeOf(left);
    if (prototype !== Object.getPrototypeOf(right)) return false;
    if (prototype !== Object.prototype && !Array.isArray(left)) return false;
    const names = comparedNames(left);
    return (
      names.length === comparedNames(right).length &&
      names.every((name) => isSame(left[name], right[name]))
    );
  };
  return isSame(one, other);
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null;
}

function isConstant(value: object): value is Constant {
  return "kind" in value && value.kind === "constant" && "result" in value;
}

/** The name of a computed slot is the text of its expression, for EXPLAIN. */
function comparedNames(value: Readonly<Record<string, unknown>>): readonly string[] {
  const isSlot = value["kind"] === "column" || value["kind"] === "outer";
  return Object.keys(value).filter(
    (name) => value[name] !== undefined && !(isSlot && name === "name"),
  );
}
