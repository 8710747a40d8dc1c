import type { SortKey } from "#sql/bind/expression.ts";
import type { QueryPlan } from "#sql/bind/query-plan.ts";
import { keysBelow } from "./elide-sorts.ts";
import { readsAny, readsOnly } from "./expression-facts.ts";

/** What the nodes above a plan do with its rows. */
export interface RowUse {
  /** They are locked, mostly only the first few. */
  readonly isLocked: boolean;
  /** They meet a condition or a join, which may yet have only a few of them read. */
  readonly isFiltered: boolean;
  /** Only the first ones may be needed, in this order if it is known. Undefined: all are. */
  readonly firstBy: readonly SortKey[] | undefined;
}

/** Of a whole query level. */
export function usedByCaller(wantsOneRow: boolean): RowUse {
  return { isLocked: false, isFiltered: false, firstBy: wantsOneRow ? [] : undefined };
}

export function usedBelow(plan: QueryPlan, input: QueryPlan, use: RowUse): RowUse {
  return {
    isLocked: use.isLocked || plan.kind === "lockRows",
    isFiltered: use.isFiltered || mayNarrow(plan, input),
    firstBy: plan.kind === "limit" ? [] : use.firstBy && orderBelow(plan, input, use.firstBy),
  };
}

function mayNarrow(plan: QueryPlan, input: QueryPlan): boolean {
  if (plan.kind !== "join") return plan.kind === "filter";
  return input !== plan.left || (plan.type !== "left" && !plan.isLateral);
}

function orderBelow(
  plan: QueryPlan,
  input: QueryPlan,
  keys: readonly SortKey[],
): RowUse["firstBy"] {
  switch (plan.kind) {
    case "sort":
      return plan.keys;
    case "project":
      return keysBelow(plan, keys) ?? [];
    case "filter":
      return keys;
    case "aggregate":
      return plan.groups.length === 0 ? undefined : [];
    case "join": {
      const isLeft = (slot: number): boolean => input === plan.left && slot < input.columns.length;
      return keys.every(({ expression }) => readsOnly(expression, isLeft)) ? keys : [];
    }
    default:
      return [];
  }
}

/** Whether these slots are needed of all rows. An index may have the order of others, and a limit then stops early. */
export function areNeededOfAll(
  { isLocked, isFiltered, firstBy }: RowUse,
  slots: (slot: number) => boolean,
): boolean {
  if (isLocked || isFiltered) return false;
  if (firstBy === undefined) return true;
  const [first] = firstBy;
  return first !== undefined && readsAny(first.expression, slots);
}
