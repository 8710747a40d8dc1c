import { notSupported } from "#base/errors.ts";
import type { Expression } from "./expression.ts";
import { mapColumns, someExpression } from "./expression-walk.ts";
import { mapSortKeys, mapWindowCall } from "./plan-walk.ts";
import { hashOfOrder, sameOrder, type PendingSet, type PendingWindow } from "./pending.ts";
import type { OutputColumn, ProjectSetPlan, QueryPlan, WindowPlan } from "./query-plan.ts";
import type { Scope } from "./scope.ts";
import { outputColumn, typeOfColumn } from "./type-ref.ts";

/** A plan, and how what was bound before it reads over its row. */
export interface Stage {
  readonly plan: QueryPlan;
  readonly rewrite: (expression: Expression) => Expression;
}

/** Adds a node per distinct window. `rewrite` brings what was bound over FROM to the input's row. */
export function windowStage(
  scope: Scope,
  input: QueryPlan,
  rewrite: (expression: Expression) => Expression,
): Stage {
  const windows: {
    readonly index: number;
    readonly pending: PendingWindow;
    readonly hash: number;
  }[] = [];
  scope.pending.forEach((pending, index) => {
    if (pending.kind === "window") windows.push({ index, pending, hash: hashOfOrder(pending) });
  });
  if (windows.length === 0) return { plan: input, rewrite };
  const slots = new Map<number, number>();
  let plan = input;
  let rest = windows;
  for (let first = rest[0]; first !== undefined; first = rest[0]) {
    const { pending, hash } = first;
    const { partitionBy, orderBy } = pending;
    const isSame = (other: (typeof rest)[number]): boolean =>
      other.hash === hash && sameOrder(other.pending, pending);
    const members = rest.filter(isSame);
    rest = rest.filter((other) => !isSame(other));
    const width = plan.columns.length;
    members.forEach((member, place) => slots.set(member.index, width + place));
    const columns = members.map((member): OutputColumn =>
      outputColumn(member.pending.call.result, member.pending.call.fn.name),
    );
    const node: WindowPlan = {
      kind: "window",
      input: plan,
      partitionBy: partitionBy.map(rewrite),
      orderBy: mapSortKeys(orderBy, rewrite),
      calls: members.map((member) => mapWindowCall(member.pending.call, rewrite)),
      columns: [...plan.columns, ...columns],
    };
    plan = node;
  }
  return { plan, rewrite: (expression) => placePending(rewrite(expression), slots) };
}

/**
 * Adds the nodes that unroll set-returning functions of the target list: one for all that stand side by side, and
 * another one above it for those that have them as arguments. Those in `placed` have their nodes already.
 */
export function setStage(
  scope: Scope,
  input: QueryPlan,
  rewrite: (expression: Expression) => Expression,
  placed: ReadonlySet<number> = new Set(),
): Stage {
  const sets = scope.pending.flatMap((pending, index) =>
    pending.kind === "set" && !placed.has(index) ? [{ index, pending }] : [],
  );
  const isInner = (set: PendingSetAt): boolean =>
    !set.pending.args.some((arg) => mentionsAny(rewrite(arg), sets));
  const inner = sets.filter(isInner);
  if (inner.length === 0) return { plan: input, rewrite };
  const { plan, slots } = projectSets(input, inner, rewrite);
  return setStage(
    scope,
    plan,
    (expression) => placePending(rewrite(expression), slots),
    new Set([...placed, ...slots.keys()]),
  );
}

/** What GROUP BY groups by, when set-returning functions are part of it. */
interface GroupedSets {
  readonly plan: QueryPlan;
  /** Brings a group, bound over FROM, to the plan's row. */
  readonly place: (group: Expression) => Expression;
  /**
   * The functions, by their places in Scope.pending, that the targets mention only as groups. Others are unrolled once
   * more, for each group: SELECT f(), x + f() … GROUP BY x + f().
   */
  readonly onlyGrouped: (
    targets: readonly Expression[],
    rewrite: (expression: Expression) => Expression,
  ) => ReadonlySet<number>;
}

/** Unrolls the set-returning functions of GROUP BY before there are groups. */
export function groupedSets(
  scope: Scope,
  input: QueryPlan,
  groups: readonly Expression[],
): GroupedSets {
  const sets = scope.pending.flatMap((pending, index) =>
    pending.kind === "set" ? [{ index, pending }] : [],
  );
  const grouped = sets.filter((set) => groups.some((group) => mentionsAny(group, [set])));
  if (grouped.length === 0) {
    return { plan: input, place: (group) => group, onlyGrouped: () => new Set() };
  }
  for (const { pending } of grouped) {
    const nested = pending.args.find((arg) => mentionsAny(arg, sets));
    if (nested !== undefined) {
      throw notSupported("a set-returning function inside another in GROUP BY", {
        position: nested.position,
      });
    }
  }
  const { plan, slots } = projectSets(input, grouped, (expression) => expression);
  return {
    plan,
    place: (group) => placePending(group, slots),
    onlyGrouped: (targets, rewrite) => {
      const others = sets.filter((set) => !grouped.includes(set));
      const above = [...targets, ...others.flatMap((set) => set.pending.args)].map(rewrite);
      const done = grouped.filter((set) => !above.some((one) => mentionsAny(one, [set])));
      return new Set(done.map((set) => set.index));
    },
  };
}

interface PendingSetAt {
  readonly index: number;
  readonly pending: PendingSet;
}

function mentionsAny(expression: Expression, sets: readonly PendingSetAt[]): boolean {
  return someExpression(
    expression,
    (one) => one.kind === "column" && sets.some(({ index }) => one.slot === -index - 1),
  );
}

function projectSets(
  input: QueryPlan,
  sets: readonly PendingSetAt[],
  rewrite: (expression: Expression) => Expression,
): { readonly plan: ProjectSetPlan; readonly slots: ReadonlyMap<number, number> } {
  const width = input.columns.length;
  const plan: ProjectSetPlan = {
    kind: "projectSet",
    input,
    items: [
      ...input.columns.map((column, slot) => ({
        kind: "scalar" as const,
        expression: {
          kind: "column" as const,
          slot,
          name: column.name,
          result: typeOfColumn(column),
        },
      })),
      ...sets.map(({ pending }) => ({
        kind: "set" as const,
        fn: pending.fn,
        args: pending.args.map(rewrite),
      })),
    ],
    columns: [
      ...input.columns,
      ...sets.map(({ pending }) => outputColumn(pending.result, pending.fn.name)),
    ],
  };
  return { plan, slots: new Map(sets.map(({ index }, place) => [index, width + place])) };
}

function placePending(expression: Expression, slots: ReadonlyMap<number, number>): Expression {
  return mapColumns(expression, ({ slot, expression: mention }) => {
    const place = slot < 0 ? slots.get(-slot - 1) : undefined;
    return place !== undefined && mention.kind === "column"
      ? { ...mention, slot: place }
      : undefined;
  });
}
