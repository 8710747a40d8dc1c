import { assert } from "#base/assert.ts";
import { eachCteRead } from "#sql/bind/cte-reads.ts";
import type { AggregateCall, Expression } from "#sql/bind/expression.ts";
import { mapColumns } from "#sql/bind/expression-walk.ts";
import { visitOuterColumns } from "#sql/bind/outer-columns.ts";
import { slotOf } from "#sql/bind/plan-steps.ts";
import {
  changesData,
  mapAggregate,
  mapOwnExpressions,
  mapPlanExpressions,
  pushesLeftRow,
} from "#sql/bind/plan-walk.ts";
import type {
  JoinPlan,
  ModifyPlanNode,
  OutputColumn,
  QueryPlan,
  WindowPlan,
  WithPlan,
} from "#sql/bind/query-plan.ts";
import { typeOfColumn } from "#sql/bind/type-ref.ts";
import { isVolatile } from "#sql/bind/volatility.ts";
import { visitSlots } from "./expression-facts.ts";
import { keepsLeftRows } from "./idle-joins.ts";

/** A plan with fewer columns, and where those that stayed now stand. */
interface Pruned {
  readonly plan: QueryPlan;
  /** Old slot → new slot; absent when the column is gone. */
  readonly places: ReadonlyMap<number, number>;
}

/** The slots that each read needs, by the id of its WITH query. */
type CteReads = Map<number, ReadonlySet<number>[]>;

/** Stops computing and reading columns that nothing further up looks at. The plan's own row stays. */
export function pruneColumns(plan: QueryPlan): QueryPlan {
  return keepAll(plan, new Map());
}

function keepAll(plan: QueryPlan, reads: CteReads): QueryPlan {
  const { plan: pruned } = prune(plan, new Set(plan.columns.keys()), reads);
  assert(pruned.columns.length === plan.columns.length, "a wanted column was pruned");
  return pruned;
}

function identity(plan: QueryPlan): Pruned {
  return { plan, places: new Map(plan.columns.map((_, slot) => [slot, slot])) };
}

function prune(plan: QueryPlan, needed: ReadonlySet<number>, reads: CteReads): Pruned {
  switch (plan.kind) {
    case "scan": {
      const used = new Set(needed);
      addSlots(used, plan.filter);
      if (used.size === plan.columnIds.length) return identity(plan);
      const { kept, places } = keepSlots(plan.columns, used);
      return {
        plan: {
          ...plan,
          columnIds: plan.columnIds.filter((_, slot) => used.has(slot)),
          filter: moveOptional(plan.filter, places),
          columns: kept,
        },
        places,
      };
    }
    case "values": {
      if (needed.size === plan.columns.length) return identity(plan);
      if (plan.rows.some((row) => row.some(isVolatile))) return identity(plan);
      const isKept = (_: unknown, slot: number): boolean => needed.has(slot);
      const { kept, places } = keepSlots(plan.columns, needed);
      const rows = plan.rows.map((row) => row.filter(isKept));
      return { plan: { ...plan, rows, columns: kept }, places };
    }
    case "project": {
      const wanted = new Set(needed);
      plan.expressions.forEach((expression, slot) => {
        if (isVolatile(expression)) wanted.add(slot);
      });
      const { kept, places } = keepSlots(plan.columns, wanted);
      const expressions = plan.expressions.filter((_, slot) => wanted.has(slot));
      const used = new Set<number>();
      for (const expression of expressions) addSlots(used, expression);
      const input = prune(plan.input, used, reads);
      return {
        plan: {
          ...plan,
          input: input.plan,
          expressions: expressions.map((expression) => move(expression, input.places)),
          columns: kept,
        },
        places,
      };
    }
    case "projectSet": {
      const wanted = new Set(needed);
      plan.items.forEach((item, slot) => {
        if (item.kind === "set" || isVolatile(item.expression)) wanted.add(slot);
      });
      const { kept, places } = keepSlots(plan.columns, wanted);
      const items = plan.items.filter((_, slot) => wanted.has(slot));
      const used = new Set<number>();
      for (const item of items) {
        if (item.kind === "scalar") addSlots(used, item.expression);
        else item.args.forEach((arg) => addSlots(used, arg));
      }
      const input = prune(plan.input, used, reads);
      const moved = mapOwnExpressions({ ...plan, items, columns: kept }, (expression) =>
        move(expression, input.places),
      );
      assert(moved.kind === "projectSet", "a walk keeps the kind of a node");
      return { plan: { ...moved, input: input.plan }, places };
    }
    case "filter":
    case "sort":
    case "limit":
    case "lockRows":
      return pruneThrough(plan, needed, reads);
    case "distinct":
      return pruneThrough(
        plan,
        plan.on === undefined ? new Set(plan.columns.keys()) : needed,
        reads,
      );
    case "window":
      return pruneWindow(plan, needed, reads);
    case "aggregate":
      return pruneAggregate(plan, needed, reads);
    case "join":
      return pruneJoin(plan, needed, reads);
    case "with":
      return pruneWith(plan, needed, reads);
    case "setOperation":
      if (plan.operation === "union" && plan.all && needed.size < plan.columns.length) {
        const { kept, places } = keepSlots(plan.columns, needed);
        const [left, right] = [
          pruneBranch(plan.left, needed, reads),
          pruneBranch(plan.right, needed, reads),
        ];
        return { plan: { ...plan, left, right, columns: kept }, places };
      }
      return identity({
        ...plan,
        left: keepAll(plan.left, reads),
        right: keepAll(plan.right, reads),
      });
    case "recursive":
      return identity({
        ...plan,
        start: keepAll(plan.start, reads),
        step: keepAll(plan.step, reads),
      });
    case "modify":
      return identity(pruneModify(plan, reads));
    case "virtualScan":
    case "longValues":
    case "functionScan":
      return identity(plan);
    case "cteScan":
      reads.get(plan.cteId)?.push(needed);
      return identity(plan);
  }
}

/** A query is kept for its reads with nulls in the stored columns that none of them needs. Those in subqueries are pruned later, and may need all. */
function pruneWith(plan: WithPlan, needed: ReadonlySet<number>, reads: CteReads): Pruned {
  for (const { id } of plan.ctes) reads.set(id, []);
  const body = prune(plan.body, needed, reads);
  const counts = new Map<number, number>();
  const count = (id: number): void => void counts.set(id, (counts.get(id) ?? 0) + 1);
  eachCteRead(body.plan, count);
  // The last first: each reads only those before it.
  const ctes = plan.ctes.toReversed().map((cte) => {
    const known = reads.get(cte.id) ?? [];
    const isKnown = known.length === counts.get(cte.id) && cte.plan.kind !== "recursive";
    const own =
      isKnown && !changesData(cte.plan)
        ? withNulls(cte.plan, new Set(known.flatMap((slots) => [...slots])), reads)
        : keepAll(cte.plan, reads);
    eachCteRead(own, count);
    return { ...cte, plan: own };
  });
  return {
    plan: { ...plan, ctes: ctes.reverse(), body: body.plan, columns: body.plan.columns },
    places: body.places,
  };
}

/** As in PostgreSQL, what the query computes is computed and may fail, whether or not it is read. */
function withNulls(plan: QueryPlan, read: ReadonlySet<number>, reads: CteReads): QueryPlan {
  const { columns } = plan;
  const needed = new Set(columns.keys().filter((slot) => read.has(slot) || !isStored(plan, slot)));
  const { plan: input, places } = prune(plan, needed, reads);
  if (input.columns.length === columns.length) return input;
  const expressions = columns.map((column, slot): Expression =>
    needed.has(slot)
      ? move(slotOf(column, slot), places)
      : { kind: "constant", value: null, result: typeOfColumn(column) },
  );
  return { kind: "project", input, expressions, columns };
}

/** Whether the slot has a column of a table as it is. */
function isStored(plan: QueryPlan, slot: number): boolean {
  switch (plan.kind) {
    case "project": {
      const source = plan.expressions[slot];
      return source?.kind === "column" && isStored(plan.input, source.slot);
    }
    case "filter":
    case "sort":
    case "limit":
      return isStored(plan.input, slot);
    case "join": {
      const width = plan.left.columns.length;
      return slot < width ? isStored(plan.left, slot) : isStored(plan.right, slot - width);
    }
    default:
      return plan.kind === "scan";
  }
}

/** The target's row stays whole, and so in its slots. Of the columns of FROM or USING behind it, those that are read stay. */
function pruneModify(plan: ModifyPlanNode, reads: CteReads): ModifyPlanNode {
  const { modify } = plan;
  const { length } = modify.table.columns;
  if (modify.kind === "insert" || modify.source.columns.length === length) {
    return { ...plan, modify: { ...modify, source: keepAll(modify.source, reads) } };
  }
  const used = new Set(modify.table.columns.keys());
  mapOwnExpressions(plan, (expression) => (addSlots(used, expression), expression));
  const { plan: source, places } = prune(modify.source, used, reads);
  const moved = mapOwnExpressions(plan, (expression) => move(expression, places));
  assert(moved.kind === "modify", "a walk keeps the kind of a node");
  assert(length === 0 || places.get(length - 1) === length - 1, "the target's row has moved");
  return { ...moved, modify: { ...moved.modify, source } };
}

/** A branch of UNION ALL with just these columns, in their order. */
function pruneBranch(branch: QueryPlan, needed: ReadonlySet<number>, reads: CteReads): QueryPlan {
  const { plan: input, places } = prune(branch, needed, reads);
  if (input.columns.length === needed.size) return input;
  const expressions = branch.columns.flatMap((column, slot) =>
    needed.has(slot) ? [move(slotOf(column, slot), places)] : [],
  );
  return { kind: "project", input, expressions, columns: keepSlots(branch.columns, needed).kept };
}

/** A node whose row is its input's row. */
function pruneThrough(
  plan: QueryPlan & { readonly kind: "filter" | "sort" | "limit" | "lockRows" | "distinct" },
  needed: ReadonlySet<number>,
  reads: CteReads,
): Pruned {
  const used = new Set(needed);
  mapOwnExpressions(plan, (expression) => {
    addSlots(used, expression);
    return expression;
  });
  const input = prune(plan.input, used, reads);
  if (input.plan === plan.input) return identity(plan);
  const moved = mapOwnExpressions(plan, (expression) => move(expression, input.places));
  assert(moved.kind === plan.kind && "input" in moved, "a walk keeps the kind of a node");
  return {
    plan: { ...moved, input: input.plan, columns: placed(plan.columns, input) },
    places: input.places,
  };
}

function pruneWindow(whole: WindowPlan, needed: ReadonlySet<number>, reads: CteReads): Pruned {
  const width = whole.input.columns.length;
  let hasEffects = false;
  mapOwnExpressions(whole, (expression) => {
    hasEffects ||= isVolatile(expression);
    return expression;
  });
  const isKept = (_: unknown, index: number): boolean => hasEffects || needed.has(width + index);
  const plan = { ...whole, calls: whole.calls.filter(isKept) };
  if (plan.calls.length === 0) return prune(plan.input, needed, reads);
  const used = new Set([...needed].filter((slot) => slot < width));
  mapOwnExpressions(plan, (expression) => {
    addSlots(used, expression);
    return expression;
  });
  const input = prune(plan.input, used, reads);
  const moved = mapOwnExpressions(plan, (expression) => move(expression, input.places));
  assert(moved.kind === "window", "a walk keeps the kind of a node");
  const places = new Map(input.places);
  const columns = [...input.plan.columns];
  whole.columns.slice(width).forEach((column, index) => {
    if (isKept(column, index)) places.set(width + index, columns.push(column) - 1);
  });
  return { plan: { ...moved, input: input.plan, columns }, places };
}

function pruneAggregate(
  plan: QueryPlan & { readonly kind: "aggregate" },
  needed: ReadonlySet<number>,
  reads: CteReads,
): Pruned {
  const groupCount = plan.groups.length;
  const isKept = (index: number): boolean => needed.has(groupCount + index);
  const aggregates = plan.aggregates.filter((_, index) => isKept(index));
  const { dependentFrom = groupCount } = plan;
  const isGrouped = (slot: number): boolean =>
    slot < dependentFrom || needed.has(slot) || plan.groupingCalls.length > 0;
  const groups = plan.groups.filter((_, slot) => isGrouped(slot));
  const used = new Set<number>();
  for (const group of groups) addSlots(used, group);
  for (const call of aggregates) addAggregateSlots(used, call);
  const input = prune(plan.input, used, reads);
  const places = new Map<number, number>();
  const columns: OutputColumn[] = [];
  plan.columns.forEach((column, slot) => {
    const index = slot - groupCount;
    if (index < 0 ? !isGrouped(slot) : index < plan.aggregates.length && !isKept(index)) return;
    places.set(slot, columns.length);
    columns.push(column);
  });
  return {
    plan: {
      ...plan,
      input: input.plan,
      groups: groups.map((group) => move(group, input.places)),
      aggregates: aggregates.map((call) =>
        mapAggregate(call, (expression) => move(expression, input.places)),
      ),
      columns,
    },
    places,
  };
}

function addAggregateSlots(used: Set<number>, call: AggregateCall): void {
  mapAggregate(call, (expression) => {
    addSlots(used, expression);
    return expression;
  });
}

function pruneJoin(join: JoinPlan, needed: ReadonlySet<number>, reads: CteReads): Pruned {
  const width = join.left.columns.length;
  if ([...needed].every((slot) => slot < width) && keepsLeftRows(join)) {
    return prune(join.left, needed, reads);
  }
  const leftUsed = new Set<number>();
  const rightUsed = new Set<number>();
  const use = (slot: number): void => {
    if (slot < width) leftUsed.add(slot);
    else rightUsed.add(slot - width);
  };
  needed.forEach(use);
  if (join.condition !== undefined) visitSlots(join.condition, use);
  for (const key of join.keys) {
    visitSlots(key.left, (slot) => leftUsed.add(slot));
    visitSlots(key.right, (slot) => rightUsed.add(slot));
  }
  const seesLeft = pushesLeftRow(join);
  if (seesLeft) {
    visitOuterColumns(join.right, (depth, slot) => {
      if (depth === 1) leftUsed.add(slot);
    });
  }
  const left = prune(join.left, leftUsed, reads);
  const prunedRight = prune(join.right, rightUsed, reads);
  const right = seesLeft
    ? mapPlanExpressions(prunedRight.plan, 1, (expression, nesting) =>
        move(expression, left.places, nesting),
      )
    : prunedRight.plan;
  const newWidth = left.plan.columns.length;
  const places = new Map(left.places);
  prunedRight.places.forEach((place, slot) => places.set(width + slot, newWidth + place));
  const isHalf = join.type === "semi" || join.type === "anti";
  return {
    plan: {
      ...join,
      left: left.plan,
      right,
      condition: moveOptional(join.condition, places),
      keys: join.keys.map((key) => ({
        left: move(key.left, left.places),
        right: move(key.right, prunedRight.places),
      })),
      columns: isHalf ? left.plan.columns : [...left.plan.columns, ...right.columns],
    },
    places: isHalf ? left.places : places,
  };
}

function addSlots(used: Set<number>, expression: Expression | undefined): void {
  if (expression !== undefined) visitSlots(expression, (slot) => used.add(slot));
}

function keepSlots(
  columns: readonly OutputColumn[],
  used: ReadonlySet<number>,
): { readonly kept: readonly OutputColumn[]; readonly places: ReadonlyMap<number, number> } {
  const places = new Map<number, number>();
  const kept = columns.filter((_, slot) => {
    if (!used.has(slot)) return false;
    places.set(slot, places.size);
    return true;
  });
  return { kept, places };
}

/** The columns as they were described, in the places the input now has them. */
function placed(columns: readonly OutputColumn[], input: Pruned): readonly OutputColumn[] {
  const result = [...input.plan.columns];
  input.places.forEach((place, slot) => {
    const column = columns[slot];
    if (column !== undefined) result[place] = column;
  });
  return result;
}

function moveOptional(
  expression: Expression | undefined,
  places: ReadonlyMap<number, number>,
): Expression | undefined {
  return expression === undefined ? undefined : move(expression, places);
}

/** The expression with its slots where the pruned row has them. */
function move(
  expression: Expression,
  places: ReadonlyMap<number, number>,
  nesting = 0,
): Expression {
  return mapColumns(
    expression,
    ({ slot, expression: mention }) => {
      const place = places.get(slot);
      assert(place !== undefined, "a pruned column is still in use");
      if (place === slot) return undefined;
      if (mention.kind !== "column" && mention.kind !== "outer") return undefined;
      const { name, table, result, position } = mention;
      return { kind: "column", slot: place, name, table, result, position };
    },
    nesting,
  );
}
