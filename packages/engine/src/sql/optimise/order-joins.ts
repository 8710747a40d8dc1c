import { assert } from "#base/assert.ts";
import type { Expression, SortKey } from "#sql/bind/expression.ts";
import { mapInputs } from "#sql/bind/plan-walk.ts";
import type { JoinPlan, LimitPlan, QueryPlan } from "#sql/bind/query-plan.ts";
import { joinCost, sideCost } from "./choose-join.ts";
import { cost } from "./read-cost.ts";
import { allOf } from "./conjuncts.ts";
import { keysBelow, provideOrder } from "./elide-sorts.ts";
import type { RowEstimator } from "./estimate-rows.ts";
import { readsOnly, visitSlots } from "./expression-facts.ts";
import {
  clusterOf,
  isClusterJoin,
  moveSlots,
  tiedOrder,
  withLeaves,
  type Leaf,
  type PostponedJoin,
} from "./join-cluster.ts";
import { joinKey } from "./join-keys.ts";
import { boolType, typeOfColumn } from "#sql/bind/type-ref.ts";

/** Larger clusters keep the order in which they were written, as far as that ties each member to those before it. */
const leavesMax = { withStatistics: 24, without: 12 } as const;

/** In larger ones, only the members with the fewest and the most rows are tried as the first. */
const triedLeavesMax = 8;

/** A later member comes first only if that costs no more than this share, so that near ties keep the written order. */
const costShareMax = 0.9;

/** Rows that are looked up one by one cost about this many times what those of a join of whole tables do. */
const earlyCostFactor = 30;

/** Only the first rows are wanted. */
interface Page {
  readonly limit: LimitPlan;
  /** The first key of their order, over the row of the plan in question. */
  readonly key: SortKey | undefined;
}

/**
 * Joins the members of each cluster of inner joins greedily: after the first, always the one that keeps the result
 * smallest, those tied by equalities before those that are not. The first is the one that gives fewest rows; where
 * tables have statistics, each is tried and the cheapest order wins. The row comes out in the order in which it was written.
 */
export function orderJoins(plan: QueryPlan, estimator: RowEstimator, page?: Page): QueryPlan {
  if (!isClusterJoin(plan)) {
    return mapInputs(plan, (input) => orderJoins(input, estimator, pageOf(input, plan, page)));
  }
  const cluster = clusterOf(plan, estimator, (member) => orderJoins(member, estimator));
  const { leaves, conditions, postponed } = cluster;
  const finish = (joined: Joined): QueryPlan =>
    restore(plan, postponed.reduce(withLeftJoin, joined));
  const isLarge =
    leaves.length > leavesMax.withStatistics ||
    (leaves.length > leavesMax.without && !hasStatistics(leaves, estimator));
  if (isLarge) {
    const order = tiedOrder(cluster);
    return postponed.length === 0 && order.every((leaf, at) => leaf === leaves[at])
      ? withLeaves(plan, leaves.values())
      : finish(inOrder(order, conditions, estimator));
  }
  if (!conditions.some(isLongJunction))
    return finish(bestOrder(leaves, conditions, estimator, page));
  const short = conditions.map((one) => (isLongJunction(one) ? standIn(one) : one));
  return finish(inOrder(bestOrder(leaves, short, estimator, page).order, conditions, estimator));
}

function isLongJunction(condition: Expression): boolean {
  return (condition.kind === "or" || condition.kind === "and") && condition.args.length > 8;
}

/** Of such a condition, the cost of a join depends only on what it reads. Each step of each order would copy all of it. */
function standIn(junction: Expression): Expression {
  const slots = new Set<number>();
  visitSlots(junction, (slot) => slots.add(slot));
  const args = [...slots].map((slot): Expression => ({
    kind: "column",
    slot,
    name: "",
    result: boolType,
  }));
  return { kind: "or", args, result: boolType };
}

/** What is wanted of the input of a plan, given what is wanted of the plan. */
function pageOf(input: QueryPlan, plan: QueryPlan, page: Page | undefined): Page | undefined {
  if (plan.kind === "limit") return { limit: plan, key: undefined };
  if (page === undefined) return undefined;
  switch (plan.kind) {
    case "lockRows":
      return page;
    case "sort":
      return { ...page, key: plan.keys[0] };
    case "project":
      return { ...page, key: page.key && keysBelow(plan, [page.key])?.[0] };
    case "join":
      return plan.type === "left" && input === plan.left ? page : undefined;
    default:
      return undefined;
  }
}

function hasStatistics(leaves: readonly Leaf[], estimator: RowEstimator): boolean {
  return leaves.some(
    ({ plan }) => plan.kind === "scan" && estimator.tableRows(plan.table) !== undefined,
  );
}

/** What has been joined so far, and where each slot of the written row stands in it. */
interface Joined {
  readonly plan: QueryPlan;
  readonly places: ReadonlyMap<number, number>;
  readonly order: readonly Leaf[];
}

function bestOrder(
  leaves: readonly Leaf[],
  conditions: readonly Expression[],
  estimator: RowEstimator,
  page: Page | undefined,
): Joined {
  const withMost = (measure: (plan: QueryPlan) => number): Leaf =>
    leaves.reduce((best, leaf) => (measure(leaf.plan) > measure(best.plan) ? leaf : best));
  const smallest = withMost((plan) => -estimator.rows(plan));
  if (!hasStatistics(leaves, estimator)) return greedy(smallest, leaves, conditions, estimator);
  const firsts =
    leaves.length > triedLeavesMax ? [smallest, withMost((plan) => estimator.rows(plan))] : leaves;
  const members = new Set(leaves.map(({ plan }) => plan));
  const costOf = (plan: QueryPlan): number => {
    if (members.has(plan) || plan.kind !== "join") return sideCost(plan, estimator);
    const below = costOf(plan.left) + (members.has(plan.right) ? 0 : costOf(plan.right));
    return below + joinCost(plan, estimator) + estimator.rows(plan) * cost.probe;
  };
  return firsts
    .map((first) => greedy(first, leaves, conditions, estimator))
    .map((joined) => ({ joined, cost: costOf(joined.plan) * readShare(joined, page, estimator) }))
    .reduce((best, order) => (order.cost < best.cost * costShareMax ? order : best)).joined;
}

/** Below 1 where the first member has an index in the order of the page, so that the joins can stop early. */
function readShare(
  { plan, places }: Joined,
  page: Page | undefined,
  estimator: RowEstimator,
): number {
  const key = page?.key;
  const rows = page && estimator.wantedRows(page.limit);
  if (key?.expression.kind !== "column" || rows === undefined) return 1;
  const slot = places.get(key.expression.slot);
  if (slot === undefined) return 1;
  const moved = { ...key, expression: { ...key.expression, slot } };
  if (provideOrder(plan, [moved], true) === undefined) return 1;
  return Math.min(1, (earlyCostFactor * rows) / estimator.rows(plan));
}

function greedy(
  first: Leaf,
  leaves: readonly Leaf[],
  conditions: readonly Expression[],
  estimator: RowEstimator,
): Joined {
  let rest = leaves.filter((leaf) => leaf !== first);
  let open = [...conditions];
  let joined: Joined = start(first);
  while (rest.length > 0) {
    let best: { leaf: Leaf; step: Step } | undefined;
    for (const leaf of rest) {
      const step = joinWith(joined, leaf, open, estimator);
      if (best === undefined || step.cost < best.step.cost) best = { leaf, step };
    }
    if (best === undefined) break;
    const { leaf, step } = best;
    joined = step.joined;
    open = open.filter((condition) => !step.used.has(condition));
    rest = rest.filter((other) => other !== leaf);
  }
  return joined;
}

function inOrder(
  [first, ...rest]: readonly Leaf[],
  conditions: readonly Expression[],
  estimator: RowEstimator,
): Joined {
  assert(first !== undefined, "a join has members");
  let open = conditions;
  let joined = start(first);
  for (const leaf of rest) {
    const step = joinWith(joined, leaf, open, estimator);
    joined = step.joined;
    open = open.filter((condition) => !step.used.has(condition));
  }
  return joined;
}

function start(leaf: Leaf): Joined {
  const places = new Map(leaf.plan.columns.map((_, slot) => [leaf.offset + slot, slot]));
  return { plan: leaf.plan, places, order: [leaf] };
}

interface Step {
  readonly joined: Joined;
  readonly used: ReadonlySet<Expression>;
  readonly cost: number;
}

function joinWith(
  joined: Joined,
  leaf: Leaf,
  open: readonly Expression[],
  estimator: RowEstimator,
): Step {
  // The side with fewer rows is kept in memory, which is the right one.
  const leafIsProbe = estimator.rows(leaf.plan) > estimator.rows(joined.plan);
  const isDrivenByKeys = leaf.plan.kind === "scan";
  const swap = leafIsProbe && !isDrivenByKeys;
  const leafPlaces = start(leaf).places;
  const left = swap ? { plan: leaf.plan, places: leafPlaces } : joined;
  const right = swap ? joined : { plan: leaf.plan, places: leafPlaces };
  const width = left.plan.columns.length;
  const places = new Map(left.places);
  right.places.forEach((place, slot) => places.set(slot, width + place));
  const used = new Set(
    open.filter((condition) => readsOnly(condition, (slot) => places.has(slot))),
  );
  const moved = [...used].map((condition) =>
    moveSlots(condition, (slot) => places.get(slot) ?? slot),
  );
  const plan: JoinPlan = {
    kind: "join",
    type: "inner",
    left: left.plan,
    right: right.plan,
    condition: allOf(moved),
    isLateral: false,
    algorithm: "nestedLoop",
    keys: [],
    columns: [...left.plan.columns, ...right.plan.columns],
  };
  const isTied = moved.some((condition) => joinKey(condition, width) !== undefined);
  const rows = estimator.rows(plan);
  return {
    joined: { plan, places, order: [...joined.order, leaf] },
    used,
    cost: isTied ? rows : rows * 1000,
  };
}

function withLeftJoin(joined: Joined, { join, offset }: PostponedJoin): Joined {
  const { plan: left } = joined;
  const places = new Map(joined.places);
  const rightOffset = offset + join.left.columns.length;
  join.right.columns.forEach((_, slot) =>
    places.set(rightOffset + slot, left.columns.length + slot),
  );
  const condition =
    join.condition && moveSlots(join.condition, (slot) => places.get(offset + slot) ?? slot);
  const columns = [...left.columns, ...join.right.columns];
  return { ...joined, places, plan: { ...join, left, condition, columns } };
}

/** A projection that puts the slots back where they were, unless they never moved. */
function restore(written: JoinPlan, joined: Joined): QueryPlan {
  const isSame = written.columns.every((_, slot) => joined.places.get(slot) === slot);
  if (isSame) return { ...joined.plan, columns: written.columns };
  return {
    kind: "project",
    input: joined.plan,
    expressions: written.columns.map((column, slot) => ({
      kind: "column",
      slot: joined.places.get(slot) ?? slot,
      name: column.name,
      result: typeOfColumn(column),
    })),
    columns: written.columns,
  };
}
