import { SqlError } from "#base/errors.ts";
import type { Steps } from "#base/steps.ts";
import { withOperandInPlace } from "#sql/bind/case-operand.ts";
import { partsOf } from "#sql/bind/expression-parts.ts";
import type {
  ArrayComparison,
  ArrayConstructor,
  Case,
  Constant,
  Expression,
  MinMax,
  Subquery,
} from "#sql/bind/expression.ts";
import { mapChildren, mapSubquery, someExpression } from "#sql/bind/expression-walk.ts";
import { mapPlanExpressions } from "#sql/bind/plan-walk.ts";
import type { QueryPlan } from "#sql/bind/query-plan.ts";
import { arrayOf } from "#sql/types/array-text.ts";
import { comparatorFor } from "#sql/types/compare.ts";
import { SqlArray, SqlRecord } from "#sql/types/datum.ts";
import type { EvalContext, ScalarFunction } from "#sql/types/function.ts";
import { isArrayType } from "#sql/types/type.ts";
import { ConstantCalls } from "./constant-calls.ts";
import { isCastToEnum, knownValue } from "./known-values.ts";
import { asAlternatives, asList, negation } from "./plain-conditions.ts";

/** Expressions that have nothing to compute are gone over in one step, up to this many. */
const stepExpressions = 64;

/** Longer arrays are made when the statement runs, once. */
const constantItemsMax = 64;

/**
 * Computes what does not depend on rows, parameters or settings. A computation that fails is
 * left with its error, which belongs to the query if the call is still there when that is compiled.
 * A step ends with each part of a large expression, and each expression in which something was computed: that may have taken any time.
 */
export function* foldInSteps(
  plan: QueryPlan,
  context: EvalContext,
  onLongCall?: () => void,
): Steps<QueryPlan> {
  const expressions: Expression[] = [];
  mapPlanExpressions(plan, 0, (expression) => (expressions.push(expression), expression));
  const foldWithLongCalls = (
    expression: Expression,
    known: ReadonlyMap<Expression, Expression> | undefined,
  ): Steps<Expression> => {
    const calls = new ConstantCalls(context, onLongCall);
    return calls.complete(() => foldExpression(expression, context, known, calls));
  };
  let isChanged = false;
  for (const [at, expression] of expressions.entries()) {
    const parts = partsOf(expression);
    const known = parts.length === 0 ? undefined : new Map<Expression, Expression>();
    for (const part of parts) {
      known?.set(part, yield* foldWithLongCalls(part, known));
      yield;
    }
    const isLeaf = expression.kind === "constant" || expression.kind === "column";
    const folded = isLeaf ? expression : yield* foldWithLongCalls(expression, known);
    expressions[at] = folded;
    isChanged ||= folded !== expression;
    if (folded !== expression || at % stepExpressions === stepExpressions - 1) yield;
  }
  let next = 0;
  return isChanged ? mapPlanExpressions(plan, 0, (same) => expressions[next++] ?? same) : plan;
}

/** For whoever cannot wait. Undefined: the expression has a long call. */
export function foldIfQuick(expression: Expression, context: EvalContext): Expression | undefined {
  const calls = new ConstantCalls(context);
  const step = calls.complete(() => foldExpression(expression, context, undefined, calls)).next();
  return step.done === true ? step.value : undefined;
}

/** `known`: what parts of it have been folded into. Without `calls`, each call is made in one go. */
export function foldExpression(
  expression: Expression,
  context: EvalContext,
  known?: ReadonlyMap<Expression, Expression>,
  calls?: ConstantCalls,
): Expression {
  const fold = (child: Expression): Expression =>
    known?.get(child) ?? foldExpression(child, context, known, calls);
  if (expression.kind === "constant" || expression.kind === "column") return expression;
  if (expression.kind === "subquery") {
    return mapSubquery(withoutUnusedValues(expression), fold, fold);
  }
  if (expression.kind === "case" && expression.operand !== undefined) {
    return foldWithOperand(expression, fold(expression.operand), fold);
  }
  const entered = expression.kind === "call" ? calls?.enter() : undefined;
  if (typeof entered === "object") return entered;
  const foldArgument = (arg: Expression) => asConstantArray(fold(arg));
  const folded = mapChildren(expression, expression.kind === "call" ? foldArgument : fold);
  switch (folded.kind) {
    case "call":
      if (calls === undefined || entered === undefined) return foldCall(folded, context, undefined);
      return calls.leave(entered, foldCall(folded, context, calls));
    case "and":
      return foldJunction(folded);
    case "or":
      return asList(folded) ?? foldJunction(folded);
    case "not":
      if (folded.arg.kind !== "constant") return negation(folded.arg) ?? folded;
      return constant(folded, folded.arg.value === null ? null : folded.arg.value !== true);
    case "nullTest":
      // Of a row it asks for the fields.
      if (folded.arg.kind !== "constant" || folded.arg.value instanceof SqlRecord) return folded;
      return constant(folded, (folded.arg.value === null) !== folded.negated);
    case "booleanTest": {
      if (folded.arg.kind !== "constant") return folded;
      const { value } = folded.arg;
      const tested = { true: true, false: false, unknown: null }[folded.test];
      return constant(folded, (value === tested) !== folded.negated);
    }
    case "case":
      return foldCase(folded);
    case "coalesce":
      return foldCoalesce(folded);
    case "minMax":
      return foldMinMax(folded);
    case "in": {
      const found = holdsForAny(folded.equals, folded.arg, folded.items, true, context);
      if (found === undefined) return asAlternatives(folded) ?? folded;
      return constant(folded, found === null ? null : found !== folded.negated);
    }
    case "arrayComparison":
      return foldArrayComparison(folded, context);
    default:
      return folded;
  }
}

/** `doc #>> ARRAY['a']` is then the expression of an index on `doc #>> '{a}'`, and statistics know what `tags @> ARRAY['a']` asks for. */
export function asConstantArray(arg: Expression): Expression {
  if (!isShortArray(arg)) return arg;
  const values = arg.items.flatMap((item) => (item.kind === "constant" ? [item.value] : []));
  if (values.length < arg.items.length) return arg;
  return constant(arg, arrayOf(arg.result.type.elementOid, values));
}

/** As the argument of a call, it is folded with its items. */
export function isShortArray(expression: Expression): expression is ArrayConstructor {
  if (expression.kind !== "array" || expression.items.length > constantItemsMax) return false;
  return expression.items.every(
    ({ result }) => result.type.oid === expression.result.type.elementOid,
  );
}

/** Nobody computes what EXISTS selects, and the LIMIT 1 that ORMs give it says nothing. */
function withoutUnusedValues(subquery: Subquery): Subquery {
  const { mode, plan } = subquery;
  if (mode !== "exists") return subquery;
  if (plan.kind === "limit" && plan.offset === undefined && isPositive(plan.limit)) {
    return withoutUnusedValues({ ...subquery, plan: plan.input });
  }
  if (plan.kind !== "project") return subquery;
  const expressions = plan.expressions.map((expression) => constant(expression, null));
  return { ...subquery, plan: { ...plan, expressions } };
}

function isPositive(count: Expression | undefined): boolean {
  const inner = count?.kind === "call" && count.syntax === "cast" ? count.args[0] : count;
  return (
    inner?.kind === "constant" &&
    (typeof inner.value === "number" || typeof inner.value === "bigint") &&
    inner.value >= 1
  );
}

/** Whether it has a constant that cannot be computed. */
function fails(expression: Expression): boolean {
  return someExpression(expression, (one) => one.kind === "call" && one.failure !== undefined);
}

function constant(expression: Expression, value: Constant["value"]): Constant {
  return {
    kind: "constant",
    value,
    result: expression.result,
    position: expression.position,
  };
}

function foldCall(
  call: Expression & { readonly kind: "call" },
  context: EvalContext,
  calls: ConstantCalls | undefined,
): Expression {
  if (call.fn.strict && call.args.some((arg) => arg.kind === "constant" && arg.value === null)) {
    if (call.args.some(fails)) return call;
    return call.fn.volatility === "volatile" ? call : constant(call, null);
  }
  if (call.fn.volatility !== "immutable") {
    // A label that does not exist is an error only where the run comes to it.
    const member =
      isCastToEnum(call) && call.args[0]?.kind === "constant"
        ? knownValue(call, { evalContext: context })
        : undefined;
    return member === undefined ? call : constant(call, member);
  }
  const values: Constant["value"][] = [];
  for (const arg of call.args) {
    if (arg.kind !== "constant") return call;
    values.push(arg.value);
  }
  try {
    return constant(
      call,
      calls === undefined ? call.fn.evaluate(values, context) : calls.resultOf(call.fn, values),
    );
  } catch (error) {
    if (error instanceof SqlError) return { ...call, failure: error };
    throw error;
  }
}

/** AND drops what is true and is false as soon as one is; OR the other way round. */
function foldJunction(expression: Expression & { readonly kind: "and" | "or" }): Expression {
  const neutral = expression.kind === "and";
  const decisive = expression.args.findIndex(
    (arg) => arg.kind === "constant" && arg.value === !neutral,
  );
  // What stands before it is computed first, and may fail.
  if (decisive !== -1 && !expression.args.slice(0, decisive).some(fails)) {
    return constant(expression, !neutral);
  }
  const rest = expression.args.filter((arg) => !(arg.kind === "constant" && arg.value === neutral));
  const [first] = rest;
  if (first === undefined) return constant(expression, neutral);
  if (rest.length === 1) return first;
  if (rest.every((arg) => arg.kind === "constant")) return constant(expression, null);
  return rest.length === expression.args.length ? expression : { ...expression, args: rest };
}

/** `operand` is folded already. */
function foldWithOperand(
  expression: Case,
  operand: Expression,
  fold: (part: Expression) => Expression,
): Expression {
  if (operand.kind === "constant") return fold(withOperandInPlace({ ...expression, operand }));
  const branches = expression.branches.map(({ when, then }) => ({
    when: fold(when),
    then: fold(then),
  }));
  const folded = { ...expression, operand, branches, otherwise: fold(expression.otherwise) };
  // Without any branch left, nothing would hold the operand.
  return branches.every(({ when }) => when.kind === "constant") ? folded : foldCase(folded);
}

function foldCase(expression: Case): Expression {
  const branches: (typeof expression.branches)[number][] = [];
  let { otherwise } = expression;
  for (const branch of expression.branches) {
    if (branch.when.kind !== "constant") {
      branches.push(branch);
      continue;
    }
    if (branch.when.value !== true) continue;
    otherwise = branch.then;
    break;
  }
  if (branches.length === expression.branches.length && otherwise === expression.otherwise) {
    return expression;
  }
  if (branches.length === 0) return retyped(otherwise, expression);
  return { ...expression, branches, otherwise };
}

function foldCoalesce(expression: Expression & { readonly kind: "coalesce" }): Expression {
  const args: Expression[] = [];
  for (const arg of expression.args) {
    if (arg.kind === "constant" && arg.value === null) continue;
    args.push(arg);
    if (arg.kind === "constant") break;
  }
  const [first] = args;
  if (first === undefined) return constant(expression, null);
  if (args.length === 1) return retyped(first, expression);
  return args.length === expression.args.length ? expression : { ...expression, args };
}

function foldMinMax(expression: MinMax): Expression {
  const { args, which, result } = expression;
  if (!args.every((arg) => arg.kind === "constant")) return expression;
  const values = args.flatMap(({ value }) => (value === null ? [] : [value]));
  const sign = which === "greatest" ? 1 : -1;
  try {
    const compare = comparatorFor(result.type.oid);
    return constant(expression, values.toSorted((a, b) => sign * compare(b, a))[0] ?? null);
  } catch (error) {
    // Values without an order get their error where they are compared.
    if (error instanceof SqlError) return expression;
    throw error;
  }
}

/** Longer lists are left to the run, which works on them in steps. */
const foldedItemsMax = 1_000;

function foldArrayComparison(expression: ArrayComparison, context: EvalContext): Expression {
  const { left, array, operator, quantifier } = expression;
  if (left.kind !== "constant") return expression;
  if (array.kind === "constant" && array.value === null) return constant(expression, null);
  const known =
    array.kind === "constant" && array.value instanceof SqlArray ? array.value : undefined;
  if (known !== undefined && known.items.length > foldedItemsMax) return expression;
  const isFlat =
    array.kind === "array" && !array.items.some(({ result }) => isArrayType(result.type.oid));
  const items = isFlat ? array.items : known?.items.map((item) => constant(left, item));
  const isAny = quantifier === "any";
  const found = items && holdsForAny(operator, left, items, isAny, context);
  if (found === undefined) return expression;
  return constant(expression, found === null ? null : found === isAny);
}

/** Whether the operator gives `outcome` for one of the items; null if nulls leave that open. Undefined: only the run can tell. */
function holdsForAny(
  operator: ScalarFunction,
  left: Expression,
  items: readonly Expression[],
  outcome: boolean,
  context: EvalContext,
): boolean | null | undefined {
  if (left.kind !== "constant" || items.length > foldedItemsMax) return undefined;
  if (operator.volatility !== "immutable" || !operator.strict) return undefined;
  if (!items.every((item) => item.kind === "constant")) return undefined;
  // Rows and arrays have rules of their own for nulls, and to compare long values with many takes long.
  const { value } = left;
  if (value !== null && (typeof value === "object" || String(value).length > foldedItemsMax))
    return undefined;
  try {
    const results = items.map((item) =>
      value === null || item.value === null
        ? null
        : operator.evaluate([value, item.value], context),
    );
    return results.includes(outcome) || (results.includes(null) ? null : false);
  } catch (error) {
    if (error instanceof SqlError) return undefined;
    throw error;
  }
}

function retyped(expression: Expression, as: Expression): Expression {
  return expression.result === as.result ? expression : { ...expression, result: as.result };
}
