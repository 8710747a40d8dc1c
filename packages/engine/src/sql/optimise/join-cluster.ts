import type { Steps } from "#base/steps.ts";
import type { Expression } from "#sql/bind/expression.ts";
import { mapColumns } from "#sql/bind/expression-walk.ts";
import { mapInputs } from "#sql/bind/plan-walk.ts";
import type { JoinPlan, QueryPlan } from "#sql/bind/query-plan.ts";
import { isVolatile, isVolatilePlan } from "#sql/bind/volatility.ts";
import { conjunctsOf } from "./conjuncts.ts";
import { readsMuch } from "./driven-joins.ts";
import type { RowEstimator } from "./estimate-rows.ts";
import { visitSlots } from "./expression-facts.ts";

/** A left join waits for the inner joins around it if these leave no more than this share of its rows. */
const leftShareMax = 0.5;

/** To estimate more joins than this as a whole would take long, and say little. */
const estimatedDepthMax = 24;

/** Inner joins that may be done in any order. Slots are those of their row as it was written. */
export interface Cluster {
  readonly leaves: readonly Leaf[];
  readonly conditions: readonly Tie[];
  /** To be done afterwards, in this order. Their left sides are among the leaves, and no condition reads their right ones. */
  readonly postponed: readonly PostponedJoin[];
}

/** One input of a cluster of inner joins. */
export interface Leaf {
  readonly plan: QueryPlan;
  /** Its first slot in the row of the cluster as written. */
  readonly offset: number;
}

/** A condition, with the members that it reads. */
export interface Tie {
  readonly condition: Expression;
  readonly leaves: readonly Leaf[];
}

export interface PostponedJoin {
  readonly join: JoinPlan;
  /** The first slot of its left side. */
  readonly offset: number;
}

/** `order` is applied to the inputs. */
export function* clusterOf(
  whole: JoinPlan,
  estimator: RowEstimator,
  order: (input: QueryPlan) => Steps<QueryPlan>,
): Steps<Cluster> {
  const leaves: Leaf[] = [];
  const conditions: Expression[] = [];
  const postponed: PostponedJoin[] = [];
  const readSlots = new Set<number>();
  const mayWait = (join: JoinPlan, offset: number): boolean => {
    const { type, left, right, condition } = join;
    if (type !== "left" || join.isLateral || join.keepsOrder === true) return false;
    if (right.columns.some((_, slot) => readSlots.has(offset + left.columns.length + slot)))
      return false;
    if (isDeeper(whole, estimatedDepthMax) || !readsMuch(left, estimator)) return false;
    if (isVolatilePlan(right) || (condition !== undefined && isVolatile(condition))) return false;
    return estimator.rows(whole) <= leftShareMax * estimator.rows(join);
  };
  const collect = (plan: QueryPlan, offset: number): void => {
    if (isClusterJoin(plan)) {
      const own = conjunctsOf(plan.condition).map((one) => moveSlots(one, (slot) => slot + offset));
      for (const condition of own) visitSlots(condition, (slot) => readSlots.add(slot));
      collect(plan.left, offset);
      collect(plan.right, offset + plan.left.columns.length);
      for (const condition of own) conditions.push(condition);
    } else if (plan.kind === "join" && mayWait(plan, offset)) {
      collect(plan.left, offset);
      postponed.push({ join: plan, offset });
    } else leaves.push({ plan, offset });
  };
  collect(whole, 0);
  for (const [at, { plan, offset }] of leaves.entries())
    leaves[at] = { plan: yield* order(plan), offset };
  for (const [at, { join, offset }] of postponed.entries()) {
    postponed[at] = { join: { ...join, right: yield* order(join.right) }, offset };
  }
  return { leaves, conditions: conditions.map((one) => tieOf(one, leaves)), postponed };
}

/** The leaves are in the order of their offsets. */
function tieOf(condition: Expression, all: readonly Leaf[]): Tie {
  const slots = new Set<number>();
  visitSlots(condition, (slot) => slots.add(slot));
  const leaves = [...slots].flatMap((slot) => all.findLast(({ offset }) => offset <= slot) ?? []);
  return { condition, leaves: [...new Set(leaves)] };
}

/** Whether more joins than that stand on each other. */
export function isDeeper(plan: QueryPlan, depth: number): boolean {
  if (plan.kind === "project" || plan.kind === "filter") return isDeeper(plan.input, depth);
  return plan.kind === "join" && (depth === 0 || isDeeper(plan.left, depth - 1));
}

export function isClusterJoin(plan: QueryPlan): plan is JoinPlan & { readonly type: "inner" } {
  return plan.kind === "join" && plan.type === "inner" && !plan.isLateral;
}

/** The cluster as it was written, over members whose own joins are ordered. */
export function withLeaves(plan: QueryPlan, leaves: Iterator<Leaf, undefined>): QueryPlan {
  if (!isClusterJoin(plan)) return leaves.next().value?.plan ?? plan;
  return mapInputs(plan, (input) => withLeaves(input, leaves));
}

/** The written order, but a member waits until a condition ties it to one that is joined, or no other is left that one does. */
export function tiedOrder({ leaves, conditions }: Omit<Cluster, "postponed">): readonly Leaf[] {
  const neighbours = new Map<Leaf | undefined, Leaf[]>(leaves.map((leaf) => [leaf, []]));
  for (const { leaves: read } of conditions) {
    if (read.length === 2) for (const leaf of read) neighbours.get(leaf)?.push(...read);
  }
  const rest = [...leaves];
  const tied = new Set<Leaf>();
  return leaves.flatMap(() => {
    const next = rest.splice(
      Math.max(
        0,
        rest.findIndex((leaf) => tied.has(leaf)),
      ),
      1,
    );
    for (const leaf of neighbours.get(next[0]) ?? []) tied.add(leaf);
    return next;
  });
}

export function moveSlots(expression: Expression, place: (slot: number) => number): Expression {
  return mapColumns(expression, ({ slot, expression: mention }) => {
    if (mention.kind !== "column" && mention.kind !== "outer") return undefined;
    const { name, table, result, position } = mention;
    return { kind: "column", slot: place(slot), name, table, result, position };
  });
}
