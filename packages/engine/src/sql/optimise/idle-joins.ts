import { indexesOf } from "#catalog/descriptor.ts";
import type { Expression } from "#sql/bind/expression.ts";
import type { JoinPlan, QueryPlan, ScanPlan } from "#sql/bind/query-plan.ts";
import { isVolatile, isVolatilePlan } from "#sql/bind/volatility.ts";
import { withoutWidening } from "#sql/bind/widening.ts";
import { isInteger, oids } from "#sql/types/builtin-types.ts";
import { conjunctsOf } from "./conjuncts.ts";
import { readsOnly } from "./expression-facts.ts";
import { isColumnNeverNull } from "./never-null.ts";

/**
 * Whether a join gives each left row exactly once: it drops none, and goes by a key that is unique on the right, or has one row
 * there at most. If nobody reads a right column, it can go. Views and ORMs join such tables just in case.
 */
export function keepsLeftRows(join: JoinPlan): boolean {
  if (!dropsNoLeftRow(join)) return false;
  const { isLateral, left, right, condition } = join;
  if (givesOneRowAtMost(right)) return true;
  if (isLateral || condition === undefined) return false;
  const width = left.columns.length;
  const fixed = conjunctsOf(condition).flatMap((one) => {
    if (one.kind !== "call" || one.syntax !== "operator" || one.fn.name !== "=") return [];
    const [first, second] = one.args;
    if (first === undefined || second === undefined) return [];
    return [fixedSlot(first, second, width), fixedSlot(second, first, width)];
  });
  return isUniqueIn(right, new Set(fixed.filter((slot) => slot !== undefined)));
}

/** Whether it gives each left row at least once, and nobody could tell if it were not run for some. */
export function dropsNoLeftRow({ type, right, condition }: JoinPlan): boolean {
  const isKept =
    type === "left" || (type === "inner" && condition === undefined && givesOneRow(right));
  return isKept && !isVolatilePlan(right) && (condition === undefined || !isVolatile(condition));
}

function givesOneRow(plan: QueryPlan): boolean {
  if (plan.kind === "project") return givesOneRow(plan.input);
  return plan.kind === "aggregate" && plan.groups.length === 0 && plan.groupingSets === undefined;
}

function givesOneRowAtMost(plan: QueryPlan): boolean {
  if (plan.kind === "project" || plan.kind === "filter") return givesOneRowAtMost(plan.input);
  if (plan.kind !== "limit") return givesOneRow(plan);
  return plan.tieKeys === undefined && plan.limit?.kind === "constant" && plan.limit.value === 1n;
}

/** The right slot that `column = value` allows one value of, by the equality of the column's own type. */
function fixedSlot(column: Expression, value: Expression, width: number): number | undefined {
  const inner = withoutWidening(column);
  if (inner.kind !== "column" || inner.slot < width) return undefined;
  const [own, other] = [inner.result.type.oid, value.result.type.oid];
  const isText = (oid: number): boolean => oid === oids.text || oid === oids.varchar;
  const isExact =
    own === other || (isInteger(own) && isInteger(other)) || (isText(own) && isText(other));
  return isExact && readsOnly(value, (slot) => slot < width) ? inner.slot - width : undefined;
}

/** Whether all rows differ in these slots. Nulls of a unique column would fall into one group. */
export function isKeyOf(plan: QueryPlan, slots: readonly number[]): boolean {
  return isUniqueIn(plan, new Set(slots.filter((slot) => isColumnNeverNull(plan, slot))));
}

/** Whether no two rows have equal values, none of them null, in these slots. */
function isUniqueIn(plan: QueryPlan, slots: ReadonlySet<number>): boolean {
  switch (plan.kind) {
    case "scan":
      return hasKeyIn(plan, slots);
    case "filter":
      return isUniqueIn(plan.input, slots);
    case "project": {
      const sources = [...slots].map((slot) => plan.expressions[slot]);
      const below = sources.flatMap((one) => (one?.kind === "column" ? [one.slot] : []));
      return isUniqueIn(plan.input, new Set(below));
    }
    case "distinct":
      return plan.on?.every((one) => one.kind === "column" && slots.has(one.slot)) ?? false;
    case "join":
      return (plan.type === "semi" || plan.type === "anti") && isUniqueIn(plan.left, slots);
    case "aggregate":
      return plan.groupingSets === undefined && plan.groups.every((_, slot) => slots.has(slot));
    default:
      return false;
  }
}

/** Whether the slots have all columns of a unique index. */
export function hasKeyIn({ table, columnIds }: ScanPlan, slots: ReadonlySet<number>): boolean {
  return indexesOf(table).some(
    (index) =>
      index.unique &&
      index.predicate === undefined &&
      index.isBuilding !== true &&
      index.columnIds.every((id) => slots.has(columnIds.indexOf(id))),
  );
}
