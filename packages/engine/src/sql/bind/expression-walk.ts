import { assert } from "#base/assert.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import { Interval, Jsonb, SqlArray, SqlRange, SqlRecord } from "#sql/types/datum.ts";
import type { SqlFunction } from "#sql/types/function.ts";
import { formatJson } from "#sql/types/json-text.ts";
import { Numeric } from "#sql/types/numeric.ts";
import { boundsOf, flagsOf } from "#sql/types/ranges/range-bytes.ts";
import type { Expression, Subquery } from "./expression.ts";
import { mapList } from "./map-list.ts";
import { mapPlanExpressions } from "./plan-walk.ts";
import { sameType } from "./type-ref.ts";

/**
 * Rebuilds an expression with other direct children; the same object comes back when none
 * changed. Plans inside subqueries are left alone: see `mapColumns` for those.
 */
export function mapChildren(
  expression: Expression,
  map: (child: Expression) => Expression,
): Expression {
  switch (expression.kind) {
    case "constant":
    case "parameter":
    case "column":
    case "outer":
    case "caseOperand":
      return expression;
    case "call":
    case "and":
    case "or":
    case "coalesce":
    case "minMax": {
      const args = mapList(expression.args, map);
      return args === expression.args ? expression : { ...expression, args };
    }
    case "not":
    case "nullTest":
    case "booleanTest":
    case "field": {
      const arg = map(expression.arg);
      return arg === expression.arg ? expression : { ...expression, arg };
    }
    case "distinct": {
      const left = map(expression.left);
      const right = map(expression.right);
      return left === expression.left && right === expression.right
        ? expression
        : { ...expression, left, right };
    }
    case "case": {
      const operand = expression.operand && map(expression.operand);
      let changed = operand !== expression.operand;
      const branches = expression.branches.map((branch) => {
        const when = map(branch.when);
        const then = map(branch.then);
        if (when === branch.when && then === branch.then) return branch;
        changed = true;
        return { when, then };
      });
      const otherwise = map(expression.otherwise);
      return changed || otherwise !== expression.otherwise
        ? { ...expression, operand, branches, otherwise }
        : expression;
    }
    case "in": {
      const arg = map(expression.arg);
      const items = mapList(expression.items, map);
      return arg === expression.arg && items === expression.items
        ? expression
        : { ...expression, arg, items };
    }
    case "arrayComparison": {
      const left = map(expression.left);
      const array = map(expression.array);
      return left === expression.left && array === expression.array
        ? expression
        : { ...expression, left, array };
    }
    case "array": {
      const items = mapList(expression.items, map);
      return items === expression.items ? expression : { ...expression, items };
    }
    case "row": {
      const fields = mapList(expression.fields, map);
      return fields === expression.fields ? expression : { ...expression, fields };
    }
    case "rowComparison": {
      const left = mapList(expression.left, map);
      const right = mapList(expression.right, map);
      return left === expression.left && right === expression.right
        ? expression
        : { ...expression, left, right };
    }
    case "subscript": {
      const arg = map(expression.arg);
      let changed = arg !== expression.arg;
      const indexes = expression.indexes.map((index) => {
        const lower = index.lower === undefined ? undefined : map(index.lower);
        const upper = index.upper === undefined ? undefined : map(index.upper);
        if (lower === index.lower && upper === index.upper) return index;
        changed = true;
        return { lower, upper, isSlice: index.isSlice };
      });
      return changed ? { ...expression, arg, indexes } : expression;
    }
    case "subquery": {
      const operands = mapList(expression.operands, map);
      return operands === expression.operands ? expression : { ...expression, operands };
    }
  }
}

const noChildren: readonly Expression[] = [];

/** Direct children, without the plans of subqueries. */
export function childrenOf(expression: Expression): readonly Expression[] {
  switch (expression.kind) {
    case "constant":
    case "parameter":
    case "column":
    case "outer":
    case "caseOperand":
      return noChildren;
    case "call":
    case "and":
    case "or":
    case "coalesce":
    case "minMax":
      return expression.args;
    case "not":
    case "nullTest":
    case "booleanTest":
    case "field":
      return [expression.arg];
    case "distinct":
      return [expression.left, expression.right];
    case "case": {
      // Programs write thousands of branches, and flatMap takes ten times as long for them.
      const children = expression.operand === undefined ? [] : [expression.operand];
      for (const { when, then } of expression.branches) children.push(when, then);
      children.push(expression.otherwise);
      return children;
    }
    case "in":
      return [expression.arg, ...expression.items];
    case "arrayComparison":
      return [expression.left, expression.array];
    case "array":
      return expression.items;
    case "row":
      return expression.fields;
    case "rowComparison":
      return [...expression.left, ...expression.right];
    case "subscript":
      return [
        expression.arg,
        ...expression.indexes.flatMap((index) =>
          [index.lower, index.upper].filter((bound) => bound !== undefined),
        ),
      ];
    case "subquery":
      return expression.operands;
  }
}

/** Whether the expression or anything in it satisfies the predicate; plans of subqueries are not entered. */
export function someExpression(
  expression: Expression,
  predicate: (expression: Expression) => boolean,
): boolean {
  if (predicate(expression)) return true;
  for (const child of childrenOf(expression)) if (someExpression(child, predicate)) return true;
  return false;
}

/** Queues pick jobs with `WHERE pg_try_advisory_lock(id) LIMIT 1`, and count on no further row being locked. */
export function takesLocks(expression: Expression): boolean {
  return someExpression(
    expression,
    (one) => one.kind === "call" && one.fn.name.includes("_advisory_"),
  );
}

/** Whether it may have another value each time. What subqueries call does not count. */
export function callsVolatile(expression: Expression): boolean {
  return someExpression(
    expression,
    (one) => one.kind === "call" && one.fn.volatility === "volatile",
  );
}

/** Volatile functions that leave nothing behind. */
const byChance = /^(random|gen_random_.*|uuid_generate_.*|gen_salt|clock_timestamp)$/;

/** Whether it may matter to anything else that it was worked out. What subqueries call does not count. */
export function hasEffects(expression: Expression): boolean {
  return someExpression(
    expression,
    (one) => one.kind === "call" && one.fn.volatility === "volatile" && !byChance.test(one.fn.name),
  );
}

/** Whether it follows from the row at hand, without any effect or further read. */
export function isOfRowAlone(expression: Expression): boolean {
  return (
    !callsVolatile(expression) && !someExpression(expression, ({ kind }) => kind === "subquery")
  );
}

/** A column of the row at hand, wherever it is mentioned. */
export interface SlotReference {
  readonly slot: number;
  /** How many rows lie between the mention and the row at hand: 0 outside subqueries. */
  readonly nesting: number;
  readonly expression: Expression;
}

/**
 * Replaces mentions of the columns of one row: of the expression's own input row, and, inside
 * the plans of subqueries, outer columns that reach it. `replace` answers in terms of the own
 * input row; inside subqueries the answer is lifted. Undefined keeps the mention.
 */
export function mapColumns(
  expression: Expression,
  replace: (reference: SlotReference) => Expression | undefined,
  nesting = 0,
): Expression {
  switch (expression.kind) {
    case "column": {
      if (nesting !== 0) return expression;
      return replace({ slot: expression.slot, nesting, expression }) ?? expression;
    }
    case "outer": {
      if (nesting === 0 || expression.depth !== nesting) return expression;
      const replaced = replace({ slot: expression.slot, nesting, expression });
      return replaced === undefined ? expression : liftExpression(replaced, nesting);
    }
    case "constant":
    case "parameter":
      return expression;
    case "subquery":
      return mapSubquery(
        expression,
        (child) => mapColumns(child, replace, nesting),
        (child, depth) => mapColumns(child, replace, nesting + depth),
      );
    default:
      return mapChildren(expression, (child) => mapColumns(child, replace, nesting));
  }
}

/** Maps a subquery's operands with one function and every expression of its plan with another, which gets the nesting. */
export function mapSubquery(
  subquery: Subquery,
  mapOperand: (operand: Expression) => Expression,
  mapInner: (expression: Expression, nesting: number) => Expression,
): Subquery {
  const operands = mapList(subquery.operands, mapOperand);
  const plan = mapPlanExpressions(subquery.plan, 1, mapInner);
  return operands === subquery.operands && plan === subquery.plan
    ? subquery
    : { ...subquery, operands, plan };
}

/**
 * The expression as it must read from `levels` rows further in: its own columns become outer
 * ones, outer ones move further out.
 */
export function liftExpression(expression: Expression, levels: number, nesting = 0): Expression {
  if (levels === 0) return expression;
  switch (expression.kind) {
    case "column": {
      if (nesting !== 0) return expression;
      assert(expression.slot >= 0, "an aggregate cannot be lifted into a subquery");
      return {
        kind: "outer",
        depth: levels,
        slot: expression.slot,
        name: expression.name,
        table: expression.table,
        ...(expression.mention && { mention: expression.mention }),
        result: expression.result,
        position: expression.position,
      };
    }
    case "outer":
      // Depths below the nesting are rows inside the expression's own subqueries; they move along.
      if (nesting !== 0 && expression.depth < nesting) return expression;
      return { ...expression, depth: expression.depth + levels };
    case "constant":
    case "parameter":
      return expression;
    case "subquery":
      return mapSubquery(
        expression,
        (child) => liftExpression(child, levels, nesting),
        (child, depth) => liftExpression(child, levels, nesting + depth),
      );
    default:
      return mapChildren(expression, (child) => liftExpression(child, levels, nesting));
  }
}

/** Whether two expressions are the same computation, positions aside. Subqueries never are. */
export function sameExpression(left: Expression, right: Expression): boolean {
  if (left === right) return true;
  if (left.kind !== right.kind || !sameType(left.result, right.result)) return false;
  switch (left.kind) {
    case "constant":
      return right.kind === "constant" && sameDatum(left.value, right.value);
    case "parameter":
      return right.kind === "parameter" && left.index === right.index;
    case "column":
      return right.kind === "column" && left.slot === right.slot;
    case "outer":
      return right.kind === "outer" && left.slot === right.slot && left.depth === right.depth;
    case "subquery":
      return false;
    case "call":
      if (right.kind !== "call" || !sameFunction(left.fn, right.fn)) return false;
      break;
    case "nullTest":
      if (
        right.kind !== "nullTest" ||
        left.negated !== right.negated ||
        left.isOfWhole !== right.isOfWhole
      ) {
        return false;
      }
      break;
    case "booleanTest":
      if (
        right.kind !== "booleanTest" ||
        left.negated !== right.negated ||
        left.test !== right.test
      ) {
        return false;
      }
      break;
    case "distinct":
    case "in":
      if (left.negated !== (right.kind === left.kind && right.negated)) return false;
      break;
    case "minMax":
      if (right.kind !== "minMax" || left.which !== right.which) return false;
      break;
    case "arrayComparison":
      if (
        right.kind !== "arrayComparison" ||
        left.quantifier !== right.quantifier ||
        !sameFunction(left.operator, right.operator)
      ) {
        return false;
      }
      break;
    case "rowComparison":
      if (right.kind !== "rowComparison" || left.operator !== right.operator) return false;
      break;
    case "row":
      // JSON shows the names.
      if (right.kind !== "row" || left.names?.join("\0") !== right.names?.join("\0")) return false;
      break;
    case "field":
      if (right.kind !== "field" || left.index !== right.index) return false;
      break;
    case "subscript": {
      if (right.kind !== "subscript" || left.indexes.length !== right.indexes.length) return false;
      const sameShape = left.indexes.every((index, at) => {
        const other = right.indexes[at];
        return (
          other !== undefined &&
          index.isSlice === other.isSlice &&
          (index.lower === undefined) === (other.lower === undefined) &&
          (index.upper === undefined) === (other.upper === undefined)
        );
      });
      if (!sameShape) return false;
      break;
    }
    case "and":
    case "or":
    case "not":
    case "case":
    case "caseOperand":
    case "coalesce":
    case "array":
      break;
  }
  return sameExpressions(childrenOf(left), childrenOf(right));
}

/** A number that is the same for the same expressions, and seldom for others. */
export function hashOfExpression(expression: Expression): number {
  let hash = 0;
  if (expression.kind === "column" || expression.kind === "outer") hash = expression.slot;
  else if (expression.kind === "parameter") hash = expression.index;
  else if (expression.kind === "constant" && expression.value instanceof Numeric) {
    hash = Number(BigInt.asIntN(32, expression.value.coefficient));
  } else if (expression.kind === "constant" && typeof expression.value !== "object") {
    // Texts that are compared with one column differ at their ends, if anywhere.
    const text = String(expression.value).slice(-16);
    for (let at = 0; at < text.length; at++) hash = Math.imul(hash, 31) + text.charCodeAt(at);
  }
  for (const child of childrenOf(expression)) {
    hash = (Math.imul(hash, 1_000_003) + hashOfExpression(child)) | 0;
  }
  return hash;
}

export function sameExpressions(
  left: readonly Expression[],
  right: readonly Expression[],
): boolean {
  return (
    left.length === right.length &&
    left.every((one, index) => {
      const other = right[index];
      return other !== undefined && sameExpression(one, other);
    })
  );
}

/** Functions are made anew when specialised, so identity is too narrow. */
export function sameFunction(left: SqlFunction, right: SqlFunction): boolean {
  return (
    left === right ||
    (left.kind === right.kind &&
      left.name === right.name &&
      left.returnType === right.returnType &&
      left.spreadsLast === right.spreadsLast &&
      left.argTypes.length === right.argTypes.length &&
      left.argTypes.every((oid, index) => oid === right.argTypes[index]))
  );
}

/** Equal as written: 1.0 and 1.00 are two things. */
function sameDatum(left: Datum, right: Datum): boolean {
  if (left === right || Object.is(left, right)) return true;
  if (left instanceof Numeric) {
    return (
      right instanceof Numeric &&
      left.kind === right.kind &&
      left.coefficient === right.coefficient &&
      left.scale === right.scale
    );
  }
  if (left instanceof Interval) {
    return (
      right instanceof Interval &&
      left.months === right.months &&
      left.days === right.days &&
      left.micros === right.micros
    );
  }
  if (left instanceof Uint8Array) {
    return right instanceof Uint8Array && Buffer.from(left).equals(right);
  }
  if (left instanceof SqlArray) {
    return (
      right instanceof SqlArray &&
      left.elementTypeOid === right.elementTypeOid &&
      left.dimensions.length === right.dimensions.length &&
      left.dimensions.every(
        ({ length, lowerBound }, at) =>
          length === right.dimensions[at]?.length && lowerBound === right.dimensions[at].lowerBound,
      ) &&
      sameRow(left.items, right.items)
    );
  }
  if (left instanceof SqlRange && right instanceof SqlRange) {
    return flagsOf(left) === flagsOf(right) && sameRow(boundsOf(left), boundsOf(right));
  }
  if (left instanceof Jsonb) {
    return right instanceof Jsonb && formatJson(left.value) === formatJson(right.value);
  }
  return (
    left instanceof SqlRecord &&
    right instanceof SqlRecord &&
    left.fieldTypeOids.every((oid, at) => oid === right.fieldTypeOids[at]) &&
    sameRow(left.fields, right.fields)
  );
}

function sameRow(left: Row, right: Row): boolean {
  return (
    left.length === right.length && left.every((datum, at) => sameDatum(datum, right[at] ?? null))
  );
}
