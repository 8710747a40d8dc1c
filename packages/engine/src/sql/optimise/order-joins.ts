import { assert } from "#base/assert.ts";
import type { Steps } from "#base/steps.ts";
import type { Expression, SortKey } from "#sql/bind/expression.ts";
import { inputsOf, mapInputs } from "#sql/bind/plan-walk.ts";
import type { JoinPlan, LimitPlan, QueryPlan } from "#sql/bind/query-plan.ts";
import { readsCatalog } from "./catalog-lookups.ts";
import { readsLargeCatalog } from "./catalog-shapes.ts";
import { joinCost, sideCost } from "./choose-join.ts";
import { cost } from "./read-cost.ts";
import { allOf } from "./conjuncts.ts";
import { keysBelow, provideOrder } from "./elide-sorts.ts";
import type { RowEstimator } from "./estimate-rows.ts";
import { visitSlots } from "./expression-facts.ts";
import {
  clusterOf,
  isClusterJoin,
  moveSlots,
  tiedOrder,
  withLeaves,
  type Leaf,
  type PostponedJoin,
  type Tie,
} from "./join-cluster.ts";
import { joinKey } from "./join-keys.ts";
import { isEquality } from "./selectivity.ts";
import { boolType, typeOfColumn } from "#sql/bind/type-ref.ts";

/** Larger clusters keep the order in which they were written, as far as that ties each member to those before it. */
const leavesMax = { withStatistics: 24, without: 12 } as const;

/** In larger ones, only the members with the fewest and the most rows are tried as the first. */
const triedLeavesMax = 8;

/** Clusters with no more members and columns than these are ordered in one step. */
const steppedLeavesMin = 4;
const steppedWidthMin = 200;

/** A large cluster that costs less as it is written stays so: to search for a better order would take longer than to run it. */
const searchedCostMin = 20_000;

/** A later member comes first only if that costs no more than this share, so that near ties keep the written order. */
const costShareMax = 0.9;

/** Rows that are looked up one by one cost about this many times what those of a join of whole tables do. */
const earlyCostFactor = 30;

/** So many rows may be tried with each row of another member. */
const smallLeafRowsMax = 100;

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
export function* orderJoins(
  plan: QueryPlan,
  estimator: RowEstimator,
  page?: Page,
): Steps<QueryPlan> {
  if (!isClusterJoin(plan)) {
    const inputs: QueryPlan[] = [];
    for (const input of inputsOf(plan)) {
      inputs.push(yield* orderJoins(input, estimator, pageOf(input, plan, page)));
    }
    const ordered = inputs.values();
    return mapInputs(plan, (input) => ordered.next().value ?? input);
  }
  const cluster = yield* clusterOf(plan, estimator, (member) => orderJoins(member, estimator));
  const { leaves, conditions, postponed } = cluster;
  const isLarge =
    leaves.length > leavesMax.withStatistics ||
    (leaves.length > leavesMax.without && !hasStatistics(leaves, estimator));
  let joined: Joined;
  if (isLarge) {
    const order = tiedOrder(cluster);
    const isAsWritten = postponed.length === 0 && order.every((leaf, at) => leaf === leaves[at]);
    if (isAsWritten) return withLeaves(plan, leaves.values());
    joined = yield* inOrder(order, conditions, estimator);
  } else if (conditions.some(({ condition }) => isLongJunction(condition))) {
    const short = conditions.map((tie) =>
      isLongJunction(tie.condition) ? { ...tie, condition: standIn(tie.condition) } : tie,
    );
    const { order } = yield* bestOrder(leaves, short, estimator, page);
    joined = yield* inOrder(order, conditions, estimator);
  } else joined = yield* bestOrder(leaves, conditions, estimator, page);
  return restore(plan, postponed.reduce(withLeftJoin, joined));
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

/** What has been joined so far. */
interface Joined {
  readonly plan: QueryPlan;
  /** The members as they stand in its row. */
  readonly layout: readonly Leaf[];
  readonly order: readonly Leaf[];
}

/** Where a slot of the written row stands in the joined one. */
function placeOf(layout: readonly Leaf[], slot: number): number | undefined {
  let start = 0;
  for (const { plan, offset } of layout) {
    if (slot >= offset && slot < offset + plan.columns.length) return start + slot - offset;
    start += plan.columns.length;
  }
  return undefined;
}

function* bestOrder(
  leaves: readonly Leaf[],
  conditions: readonly Tie[],
  estimator: RowEstimator,
  page: Page | undefined,
): Steps<Joined> {
  const withMost = (measure: (plan: QueryPlan) => number): Leaf =>
    leaves.reduce((best, leaf) => (measure(leaf.plan) > measure(best.plan) ? leaf : best));
  const smallest = withMost((plan) => -estimator.rows(plan));
  if (!hasStatistics(leaves, estimator))
    return yield* greedy(
      namingLeaf(leaves, conditions, estimator) ?? smallest,
      leaves,
      conditions,
      estimator,
    );
  const firsts =
    leaves.length > triedLeavesMax ? [smallest, withMost((plan) => estimator.rows(plan))] : leaves;
  const members = new Set(leaves.map(({ plan }) => plan));
  const costOf = (plan: QueryPlan): number => {
    if (members.has(plan) || plan.kind !== "join") return sideCost(plan, estimator);
    const below = costOf(plan.left) + (members.has(plan.right) ? 0 : costOf(plan.right));
    return below + joinCost(plan, estimator) + estimator.rows(plan) * cost.probe;
  };
  const tried: { readonly joined: Joined; readonly cost: number }[] = [];
  if (leaves.length > leavesMax.without) {
    const written = yield* inOrder(tiedOrder({ leaves, conditions }), conditions, estimator);
    const writtenCost = costOf(written.plan) * readShare(written, page, estimator);
    if (writtenCost < searchedCostMin) return written;
    tried.push({ joined: written, cost: writtenCost });
  }
  for (const first of firsts) {
    const joined = yield* greedy(first, leaves, conditions, estimator);
    tried.push({ joined, cost: costOf(joined.plan) * readShare(joined, page, estimator) });
    // A larger subquery has gone before this member. Behind it, that may be run for the few rows of the page alone.
    if (joined.layout[0] === first || !hasPageOrder(start(first), page)) continue;
    const ordered = yield* inOrder(joined.order, conditions, estimator, true);
    tried.push({
      joined: ordered,
      cost: costOf(ordered.plan) * readShare(ordered, page, estimator),
    });
  }
  return tried.reduce((best, order) => (order.cost < best.cost * costShareMax ? order : best))
    .joined;
}

/**
 * In a query of the catalog, the member that names the objects: by a filter, or as a list of its own. One that names a schema has as
 * few rows, but far more that refer to them.
 */
function namingLeaf(
  leaves: readonly Leaf[],
  conditions: readonly Tie[],
  estimator: RowEstimator,
): Leaf | undefined {
  if (!leaves.some(({ plan }) => readsLargeCatalog(plan))) return undefined;
  const rowsOf = ({ plan }: Leaf): number => estimator.rows(plan);
  const isList = (leaf: Leaf): boolean =>
    !readsCatalog(leaf.plan) &&
    conditions.some(
      (tie) => tie.leaves.length === 2 && tie.leaves.includes(leaf) && isEquality(tie.condition),
    );
  return leaves
    .filter(
      (leaf) => rowsOf(leaf) <= smallLeafRowsMax && (readsLargeCatalog(leaf.plan) || isList(leaf)),
    )
    .toSorted((one, other) => rowsOf(one) - rowsOf(other))[0];
}

/** Below 1 where the first member has an index in the order of the page, so that the joins can stop early. */
function readShare(joined: Joined, page: Page | undefined, estimator: RowEstimator): number {
  const rows = page && estimator.wantedRows(page.limit);
  if (rows === undefined || !hasPageOrder(joined, page)) return 1;
  return Math.min(1, (earlyCostFactor * rows) / estimator.rows(joined.plan));
}

function hasPageOrder({ plan, layout }: Joined, page: Page | undefined): boolean {
  const key = page?.key;
  if (key?.expression.kind !== "column") return false;
  const slot = placeOf(layout, key.expression.slot);
  if (slot === undefined) return false;
  return (
    provideOrder(plan, [{ ...key, expression: { ...key.expression, slot } }], true) !== undefined
  );
}

function* greedy(
  first: Leaf,
  leaves: readonly Leaf[],
  conditions: readonly Tie[],
  estimator: RowEstimator,
): Steps<Joined> {
  let rest = leaves.filter((leaf) => leaf !== first);
  let open = conditions;
  let joined = start(first);
  while (rest.length > 0) {
    if (leaves.length > steppedLeavesMin || joined.plan.columns.length > steppedWidthMin) yield;
    const [before, ties] = [joined, open];
    const step = rest
      .map((leaf) => joinWith(before, leaf, ties, estimator))
      .reduce((best, one) => (one.cost < best.cost ? one : best));
    joined = step.joined;
    open = open.filter((tie) => !step.used.has(tie));
    rest = rest.filter((leaf) => leaf !== step.joined.order.at(-1));
  }
  return joined;
}

function* inOrder(
  [first, ...rest]: readonly Leaf[],
  conditions: readonly Tie[],
  estimator: RowEstimator,
  keepsFirst = false,
): Steps<Joined> {
  assert(first !== undefined, "a join has members");
  let open = conditions;
  let joined = start(first);
  for (const leaf of rest) {
    yield;
    const step = joinWith(joined, leaf, open, estimator, keepsFirst);
    joined = step.joined;
    open = open.filter((tie) => !step.used.has(tie));
  }
  return joined;
}

function start(leaf: Leaf): Joined {
  return { plan: leaf.plan, layout: [leaf], order: [leaf] };
}

interface Step {
  readonly joined: Joined;
  readonly used: ReadonlySet<Tie>;
  readonly cost: number;
}

function joinWith(
  joined: Joined,
  leaf: Leaf,
  open: readonly Tie[],
  estimator: RowEstimator,
  keepsFirst = false,
): Step {
  // The side with fewer rows is kept in memory, which is the right one.
  const leafIsProbe = !keepsFirst && estimator.rows(leaf.plan) > estimator.rows(joined.plan);
  const isDrivenByKeys = leaf.plan.kind === "scan" || leaf.plan.kind === "virtualScan";
  const [left, right] =
    leafIsProbe && !isDrivenByKeys ? [start(leaf), joined] : [joined, start(leaf)];
  const width = left.plan.columns.length;
  const layout = left.layout.concat(right.layout);
  const members = new Set(layout);
  const used = new Set(open.filter(({ leaves }) => leaves.every((one) => members.has(one))));
  const moved = [...used].map(({ condition }) =>
    moveSlots(condition, (slot) => placeOf(layout, slot) ?? slot),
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
    columns: left.plan.columns.concat(right.plan.columns),
  };
  // `attnum = conkey[n]` is no key for a short series of `n`, but leaves as few rows as one.
  const isSmall = estimator.rows(leaf.plan) <= smallLeafRowsMax;
  const isTied = moved.some(
    (one) => (isSmall && isEquality(one)) || joinKey(one, width) !== undefined,
  );
  const rows = estimator.rows(plan);
  return {
    joined: { plan, layout, order: [...joined.order, leaf] },
    used,
    cost: isTied ? rows : rows * 1000,
  };
}

function withLeftJoin(joined: Joined, { join, offset }: PostponedJoin): Joined {
  const { plan: left } = joined;
  const layout = [
    ...joined.layout,
    { plan: join.right, offset: offset + join.left.columns.length },
  ];
  const condition =
    join.condition && moveSlots(join.condition, (slot) => placeOf(layout, offset + slot) ?? slot);
  const columns = [...left.columns, ...join.right.columns];
  return { ...joined, layout, plan: { ...join, left, condition, columns } };
}

/** A projection that puts the slots back where they were, unless they never moved. */
function restore(written: JoinPlan, joined: Joined): QueryPlan {
  const places = new Array<number>(written.columns.length);
  let place = 0;
  for (const { plan, offset } of joined.layout)
    plan.columns.forEach((_, slot) => (places[offset + slot] = place++));
  const isSame = places.every((one, slot) => one === slot);
  if (isSame) return { ...joined.plan, columns: written.columns };
  return {
    kind: "project",
    input: joined.plan,
    expressions: written.columns.map((column, slot) => ({
      kind: "column",
      slot: places[slot] ?? slot,
      name: column.name,
      result: typeOfColumn(column),
    })),
    columns: written.columns,
  };
}
