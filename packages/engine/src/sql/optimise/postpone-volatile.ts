import type { Expression } from "#sql/bind/expression.ts";
import { callsVolatile, mapColumns } from "#sql/bind/expression-walk.ts";
import { slotOf } from "#sql/bind/plan-steps.ts";
import { mapInputs } from "#sql/bind/plan-walk.ts";
import type { LimitPlan, ProjectPlan, QueryPlan, SortPlan } from "#sql/bind/query-plan.ts";
import { visitSlots } from "./expression-facts.ts";

/**
 * Makes the volatile calls of a select list in the order of its rows, and not for those behind its LIMIT. PostgreSQL promises that,
 * and `SELECT nextval(…) … ORDER BY` counts on it. Calls that the rows are sorted by stay where they are.
 */
export function postponeVolatile(plan: QueryPlan): QueryPlan {
  // Before the inputs change: only a projection right below the sort is that of its own query.
  const own =
    plan.kind === "sort" && plan.input.kind === "project" ? aboveSort(plan, plan.input) : undefined;
  const mapped = mapInputs(own ?? plan, postponeVolatile);
  // The calls are also made for the rows that OFFSET skips.
  const isPlainLimit = mapped.kind === "limit" && (mapped.offset ?? mapped.tieKeys) === undefined;
  return (isPlainLimit ? aboveLimit(mapped, mapped.input) : undefined) ?? mapped;
}

function aboveSort(sort: SortPlan, project: ProjectPlan): QueryPlan | undefined {
  const { input, expressions } = project;
  const sortedBy = new Set<number>();
  for (const { expression } of sort.keys) visitSlots(expression, (slot) => void sortedBy.add(slot));
  const isLate = expressions.map((one, slot) => !sortedBy.has(slot) && callsVolatile(one));
  if (!isLate.includes(true)) return undefined;
  // The sorted rows have the input's columns, which the late expressions read, and then all others in their order.
  const sorted = project.columns.map((column, slot) => slotOf(column, input.columns.length + slot));
  const columns = [...input.columns, ...project.columns];
  const early = [
    ...input.columns.map(slotOf),
    ...expressions.map((one, slot): Expression =>
      isLate[slot] ? { kind: "constant", value: null, result: one.result } : one,
    ),
  ];
  const keys = sort.keys.map((key) => ({
    ...key,
    expression: mapColumns(key.expression, ({ slot }) => sorted[slot]),
  }));
  return {
    ...project,
    input: {
      ...sort,
      keys,
      columns,
      input: { kind: "project", input, expressions: early, columns },
    },
    expressions: expressions.map((one, slot) => (isLate[slot] ? one : (sorted[slot] ?? one))),
    columns: sort.columns,
  };
}

function aboveLimit(limit: LimitPlan, input: QueryPlan): QueryPlan | undefined {
  if (input.kind !== "project") return undefined;
  const limited = { ...limit, input: input.input, columns: input.input.columns };
  const below =
    aboveLimit(limit, input.input) ?? (input.expressions.some(callsVolatile) ? limited : undefined);
  return below && { ...input, input: below };
}
