import type { Expression } from "#sql/bind/expression.ts";
import { mapColumns, takesLocks } from "#sql/bind/expression-walk.ts";
import { mapInputs } from "#sql/bind/plan-walk.ts";
import type { JoinPlan, QueryPlan } from "#sql/bind/query-plan.ts";
import { isVolatile } from "#sql/bind/volatility.ts";
import { carriedConditions, isMadeWhole, mergedConditions } from "./carry-conditions.ts";
import { allOf, conjunctsOf, isBundle, neverHolds } from "./conjuncts.ts";
import {
  failsOften,
  isTooDeepToRepeat,
  readsOnly,
  sizeOf,
  visitSlots,
} from "./expression-facts.ts";
import { impliedByAlternatives } from "./implied-by-alternatives.ts";
import { shiftOuter } from "./shift-outer.ts";
import { simplifiedType, simplifyBelow } from "./simplify-outer-joins.ts";

/** Mentions of columns that a condition may gain by repeating expressions. Through `a + a AS a` they double at each level. */
const repeatedColumnsMax = 64;

/**
 * Each node that conditions pass copies them, and they may pass thousands. Beyond a few for each node, one pass moves
 * expressions of so many parts together, and leaves the rest where it is.
 */
const movedPartsMax = 30_000;
const fewConditionsMax = 8;

/**
 * Moves conditions down to the earliest point where they can be checked: through projections, joins, set
 * operations and groups, into scans. Turns outer joins into inner ones if the rows with added nulls are
 * dropped anyway.
 */
export function pushFilters(plan: QueryPlan): QueryPlan {
  return push(plan, [], { partsLeft: movedPartsMax });
}

/** What one pass may still do. */
interface Effort {
  partsLeft: number;
}

/** The plan with only the rows for which the conditions, over its row, hold. */
function push(plan: QueryPlan, conditions: readonly Expression[], effort: Effort): QueryPlan {
  // A join that did not get its conditions would make all pairs.
  const passesOn = plan.kind === "setOperation" || ("input" in plan && plan.kind !== "filter");
  const firstBundle = conditions.findIndex(isBundle);
  const freeCount = firstBundle === -1 ? fewConditionsMax : Math.min(firstBundle, fewConditionsMax);
  if (!passesOn || conditions.length <= freeCount) return pushAll(plan, conditions, effort);
  const further = conditions.slice(freeCount);
  if (effort.partsLeft < 0) {
    return filtered(pushAll(plan, conditions.slice(0, freeCount), effort), further);
  }
  for (const condition of further) effort.partsLeft -= sizeOf(condition);
  return pushAll(plan, conditions, effort);
}

function pushAll(plan: QueryPlan, conditions: readonly Expression[], effort: Effort): QueryPlan {
  switch (plan.kind) {
    case "filter": {
      // Its own come first: a view that casts a text keeps out those that are no numbers.
      const all = [...conjunctsOf(plan.condition), ...conditions];
      if (!takesLocks(plan.condition)) return push(plan.input, all, effort);
      // A scan would test a whole batch of rows.
      return filtered(
        push(
          plan.input,
          all.filter((one) => !takesLocks(one)),
          effort,
        ),
        all.filter(takesLocks),
      );
    }
    case "scan":
    case "virtualScan": {
      if (conditions.length === 0) return plan;
      if (conditions.some(neverHolds)) return noRows(plan);
      return { ...plan, filter: allOf([...conjunctsOf(plan.filter), ...conditions]) };
    }
    case "project":
      return throughProject(plan, conditions, effort);
    case "join":
      return throughJoin(plan, conditions, effort);
    case "aggregate": {
      const width = plan.groupingSets === undefined ? plan.groups.length : 0;
      // A volatile key would have another value below than the one that its row is grouped by.
      const isFirm = plan.groups.map((group) => !isVolatile(group));
      return split(plan, conditions, effort, (condition) =>
        width > 0 && readsOnly(condition, (slot) => isFirm[slot] === true)
          ? substitute(condition, plan.groups)
          : undefined,
      );
    }
    case "window": {
      const isPartition = (slot: number): boolean =>
        plan.partitionBy.some((one) => one.kind === "column" && one.slot === slot);
      return split(plan, conditions, effort, (condition) =>
        readsOnly(condition, isPartition) ? condition : undefined,
      );
    }
    case "projectSet":
      return split(plan, conditions, effort, (condition) => {
        const scalars = plan.items.map((item) =>
          item.kind === "scalar" && item.expression.kind === "column" ? item.expression : undefined,
        );
        if (!readsOnly(condition, (slot) => scalars[slot] !== undefined)) return undefined;
        return mapColumns(condition, ({ slot }) => scalars[slot]);
      });
    case "sort":
    case "lockRows":
      return split(plan, conditions, effort, (condition) => condition);
    case "distinct":
      return split(plan, conditions, effort, (condition) =>
        plan.on === undefined ||
        readsOnly(condition, (slot) =>
          (plan.on ?? []).some((one) => one.kind === "column" && one.slot === slot),
        )
          ? condition
          : undefined,
      );
    case "setOperation": {
      const stays = (one: Expression) =>
        isVolatile(one) ||
        isTooDeepToRepeat(one) ||
        (plan.operation !== "union" && failsOften(one));
      const movable = conditions.filter((condition) => !stays(condition));
      const left = push(plan.left, movable, effort);
      const right = push(plan.right, movable, effort);
      return filtered({ ...plan, left, right }, conditions.filter(stays));
    }
    case "with": {
      const movable = conditions.filter((condition) => !isVolatile(condition));
      const ctes = plan.ctes.map((cte) => ({ ...cte, plan: push(cte.plan, [], effort) }));
      return filtered(
        { ...plan, ctes, body: push(plan.body, movable, effort) },
        conditions.filter((condition) => isVolatile(condition)),
      );
    }
    case "limit":
    case "values":
    case "longValues":
    case "functionScan":
    case "cteScan":
    case "recursive":
    case "modify":
      if (plan.kind === "cteScan" && conditions.some(neverHolds)) return noRows(plan);
      return filtered(
        mapInputs(plan, (input) => push(input, [], effort)),
        conditions,
      );
  }
}

function noRows({ columns }: QueryPlan): QueryPlan {
  return { kind: "values", rows: [], columns };
}

function filtered(plan: QueryPlan, conditions: readonly Expression[]): QueryPlan {
  const condition = allOf(conditions);
  return condition === undefined
    ? plan
    : { kind: "filter", input: plan, condition, columns: plan.columns };
}

/** Sends below a node of one input what `translate` can put in terms of that input. */
function split(
  plan: QueryPlan & { readonly input: QueryPlan },
  conditions: readonly Expression[],
  effort: Effort,
  translate: (condition: Expression) => Expression | undefined,
): QueryPlan {
  const below: Expression[] = [];
  const above: Expression[] = [];
  for (const condition of conditions) {
    const translated = isVolatile(condition) ? undefined : translate(condition);
    if (translated === undefined) above.push(condition);
    else below.push(...conjunctsOf(translated));
  }
  const input = push(plan.input, below, effort);
  return filtered(input === plan.input ? plan : { ...plan, input }, above);
}

/** Undefined where it would repeat too much of the expressions. */
function substitute(
  condition: Expression,
  expressions: readonly Expression[],
): Expression | undefined {
  const columnCounts = new Map<number, number>();
  let repeated = 0;
  visitSlots(condition, (slot) => {
    const known = columnCounts.get(slot);
    if (known === undefined) columnCounts.set(slot, columnCountOf(expressions[slot]));
    else repeated += Math.max(0, known - 1);
  });
  if (repeated > repeatedColumnsMax) return undefined;
  return mapColumns(condition, ({ slot }) => expressions[slot]);
}

function columnCountOf(expression: Expression | undefined): number {
  let count = 0;
  if (expression !== undefined) visitSlots(expression, () => count++);
  return count;
}

function throughProject(
  plan: QueryPlan & { readonly kind: "project" },
  conditions: readonly Expression[],
  effort: Effort,
): QueryPlan {
  return split(plan, conditions, effort, (condition) => {
    const isMovable = readsOnly(condition, (slot) => {
      const expression = plan.expressions[slot];
      return expression !== undefined && !isVolatile(expression) && !isTooDeepToRepeat(expression);
    });
    return isMovable ? substitute(condition, plan.expressions) : undefined;
  });
}

function throughJoin(join: JoinPlan, given: readonly Expression[], effort: Effort): QueryPlan {
  const width = join.left.columns.length;
  const withImplied = (all: readonly Expression[]): readonly Expression[] => [
    ...impliedByAlternatives(all, width),
    ...all,
  ];
  const conditions = withImplied(given);
  const isLeft = (slot: number): boolean => slot < width;
  const isRight = (slot: number): boolean => slot >= width;
  const type = simplifiedType(join.type, conditions, { isLeft, isRight });
  const left: Expression[] = [];
  const right: Expression[] = [];
  const both: Expression[] = [];
  const above: Expression[] = [];
  const toRight = (condition: Expression): Expression => {
    const moved = mapColumns(condition, ({ slot, expression }) =>
      expression.kind === "column" || expression.kind === "outer"
        ? asColumn(expression, slot - width)
        : undefined,
    );
    return join.isLateral ? shiftOuter(moved, 1) : moved;
  };
  // If the join drops unmatched rows of a side, ON conditions about it may be checked before the join.
  const leftMayVanish = type === "inner" || type === "right" || type === "semi";
  const rightMayVanish = type === "inner" || type === "left" || type === "semi" || type === "anti";
  for (const condition of withImplied(conjunctsOf(join.condition))) {
    if (isVolatile(condition)) both.push(condition);
    else if (leftMayVanish && readsOnly(condition, isLeft)) left.push(condition);
    else if (rightMayVanish && readsOnly(condition, isRight)) right.push(toRight(condition));
    else both.push(condition);
  }
  // If the join may fill a side with nulls, WHERE conditions about it must stay above the join.
  const leftIsKept = type === "inner" || type === "left" || type === "semi" || type === "anti";
  const rightIsKept = type === "inner" || type === "right";
  for (const condition of conditions) {
    if (isVolatile(condition)) above.push(condition);
    else if (leftIsKept && readsOnly(condition, isLeft)) left.push(condition);
    else if (rightIsKept && readsOnly(condition, isRight)) right.push(toRight(condition));
    else if (type === "inner") both.push(condition);
    else above.push(condition);
  }
  // `WHERE 1 = 0` is how programs ask for the columns alone. Neither side is read for that.
  const never = given.find(neverHolds);
  if (never !== undefined) for (const side of [left, right]) side.push(never);
  if (type === "full") {
    for (const [ofLeft, ofRight] of mergedConditions(above, both)) {
      if (ofLeft === undefined || ofRight === undefined) continue;
      if (!readsOnly(ofLeft, isLeft) || !readsOnly(ofRight, isRight)) continue;
      left.push(ofLeft);
      right.push(toRight(ofRight));
    }
  }
  if (!join.isLateral) {
    const ofBoth = [...conditions, ...conjunctsOf(join.condition)];
    // `left` holds for every left row that is joined, so right rows that are unlike these match none.
    if (rightMayVanish && isMadeWhole(join.right)) {
      right.push(...carriedConditions(left, both, isRight).map(toRight));
    }
    if (type === "inner" && isMadeWhole(join.left)) {
      left.push(...carriedConditions(ofBoth, both, isLeft));
    }
  }
  const leftSide = leftMayVanish ? simplifyBelow(join.left, both, 0) : join.left;
  const rightSide = rightMayVanish ? simplifyBelow(join.right, both, width) : join.right;
  return filtered(
    {
      ...join,
      type,
      left: push(leftSide, left, effort),
      right: push(rightSide, right, effort),
      condition: allOf(both),
    },
    above,
  );
}

function asColumn(mention: Expression, slot: number): Expression | undefined {
  if (mention.kind !== "column" && mention.kind !== "outer") return undefined;
  const { name, table, result, position } = mention;
  return { kind: "column", slot, name, table, result, position };
}
