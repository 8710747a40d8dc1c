import { allSteps } from "#base/steps.ts";
import type { ArrayComparison, Call, Expression, InList } from "#sql/bind/expression.ts";
import { isInteger, oids } from "#sql/types/builtin-types.ts";
import { looksUpItems } from "#sql/types/call-size.ts";
import { SqlArray } from "#sql/types/datum.ts";
import type { Datum } from "#sql/types/datum.ts";
import type { EvalContext } from "#sql/types/function.ts";
import {
  ItemSet,
  itemsAtOnce,
  itemSetSteps,
  keptItemsMin,
  knownItemSet,
} from "#sql/types/item-set.ts";
import type { ExpressionCompiler } from "./compile-expression.ts";
import type { Evaluator, Frame } from "./frame.ts";
import { asLongCall } from "./long-calls.ts";
import type { StatementRun } from "./statement-run.ts";

/** Shorter lists are compared one by one. */
export const hashedListMin = 9;

/** Types whose equal values have equal hashes, once an integer is widened to the bigint that it is compared with. */
const families: readonly (readonly number[])[] = [
  [oids.int2, oids.int4, oids.int8],
  [oids.float4, oids.float8],
  [oids.text, oids.name],
];

/**
 * x [NOT] IN (…) by one look into a set. Undefined when the items may differ from row to row, are few, or have a type that
 * only the operator can compare with x, as a timestamp with a date.
 */
export function compileInSet(
  expression: InList,
  argument: Evaluator,
  compile: (part: Expression) => Evaluator,
): Evaluator | undefined {
  const { items, negated } = expression;
  if (items.length < hashedListMin || !items.every(isFixed)) return undefined;
  const [argOid = 0, itemOid = 0] = expression.equals.argTypes;
  const isMixed = argOid !== itemOid;
  if (isMixed && !families.some((one) => one.includes(argOid) && one.includes(itemOid))) {
    return undefined;
  }
  const typeOid = isMixed ? itemOid : expression.arg.result.type.oid;
  const widens = isMixed && itemOid === oids.int8;
  const evaluators = items.map(compile);
  const setOf = oncePerRun(items.every(isConstant), (frame) =>
    ItemSet.of(
      evaluators.map((item) => item([], frame)),
      typeOid,
    ),
  );
  return (row, frame) => {
    const value = argument(row, frame);
    if (value === null) return null;
    const set = setOf(frame);
    if (set.has(widens ? BigInt(Number(value)) : value)) return !negated;
    return set.hasNull ? null : negated;
  };
}

/** x = ANY (array) and x <> ALL (array) likewise. Where the array may differ from row to row, see `compileRepeatedArraySet`. */
export function compileArraySet(
  expression: ArrayComparison,
  compiler: ExpressionCompiler,
  compile: (part: Expression) => Evaluator,
): Evaluator | undefined {
  const { left, array, quantifier } = expression;
  const isAny = quantifier === "any";
  if (!isMembership(expression) || !isFixed(array)) return undefined;
  if (mayBeLongAndFixed(array)) compiler.noteLongCall?.();
  const argument = compile(left);
  const evaluateArray = compile(array);
  const arrayOf = oncePerRun(isConstant(array), (frame) => evaluateArray([], frame));
  return (row, frame) => {
    const value = argument(row, frame);
    const items = arrayOf(frame);
    if (!(items instanceof SqlArray)) return null;
    if (items.items.length === 0) return !isAny;
    if (value === null) return null;
    const set = knownItemSet(items) ?? itemSetAsLongCall(items, frame);
    if (set.has(asItem(value, items))) return isAny;
    return set.hasNull ? null : !isAny;
  };
}

/** Gives what the comparison does, or undefined if the items have to be compared one by one. */
export type ArrayLookup = (value: Datum, array: Datum, frame: Frame) => Datum | undefined;

/** The array of a subquery, or of one side of a join, serves many rows. A long one gets a set when it comes a second time. */
export function compileRepeatedArraySet(
  expression: ArrayComparison,
  compiler: ExpressionCompiler,
): ArrayLookup | undefined {
  const { left, array, quantifier } = expression;
  if (!isMembership(expression) || left.result.type.hash === undefined) return undefined;
  const isAny = quantifier === "any";
  // After a pause, only a subquery is sure to give the same array again.
  const maySuspend = array.kind === "subquery";
  if (maySuspend) compiler.noteLongCall?.();
  const seen = new WeakSet<SqlArray>();
  return (value, items, frame) => {
    if (value === null || !(items instanceof SqlArray)) return undefined;
    const isLong = items.items.length > itemsAtOnce;
    if (items.items.length < keptItemsMin || (isLong && !maySuspend)) return undefined;
    if (!seen.has(items)) return void seen.add(items);
    const set = knownItemSet(items) ?? itemSetAsLongCall(items, frame);
    if (set.has(asItem(value, items))) return isAny;
    return set.hasNull ? null : !isAny;
  };
}

export function isMembership({ left, array, operator, quantifier }: ArrayComparison): boolean {
  const [leftOid, itemOid] = [left.result.type.oid, array.result.type.elementOid];
  const areAlike = leftOid === itemOid || (isInteger(leftOid) && isInteger(itemOid));
  return areAlike && operator.name === (quantifier === "any" ? "=" : "<>");
}

/** An integer of any width as the items of the array have it. One that is too large for them stays unlike all. */
function asItem(value: Datum, { elementTypeOid }: SqlArray): Datum {
  if (typeof value === "number" && elementTypeOid === oids.int8) return BigInt(value);
  const isNarrow = elementTypeOid === oids.int4 || elementTypeOid === oids.int2;
  return typeof value === "bigint" && isNarrow ? Number(value) : value;
}

/** An array in which a call looks values up. If it is the same for all rows, it is made once, so that its set is found again. */
export function compileSetOperand(
  { fn, args }: Call,
  place: number,
  argument: Evaluator,
): Evaluator {
  const array = args[place];
  if (!looksUpItems(fn) || array?.result.type.category !== "A") return argument;
  const isComputed = array.kind === "call" || array.kind === "array";
  if (!isComputed || !mayBeLongAndFixed(array)) return argument;
  const valueOf = oncePerRun(false, (frame) => argument([], frame));
  return (_row, frame) => valueOf(frame);
}

function mayBeLongAndFixed(array: Expression): boolean {
  if (array.kind === "array") return array.items.length > itemsAtOnce && isFixed(array);
  if (array.kind !== "constant") return isFixed(array);
  return array.value instanceof SqlArray && array.value.items.length > itemsAtOnce;
}

/** The next attempt must come with the same array. */
function itemSetAsLongCall(array: SqlArray, frame: Frame): ItemSet {
  const steps = itemSetSteps(array);
  return array.items.length > itemsAtOnce ? asLongCall(steps, frame) : allSteps(steps);
}

/** Computes a result once per run if it is the same for every row, and only once if it never changes. */
export function oncePerRun<Result extends object | Datum>(
  isForAll: boolean,
  make: (frame: Frame) => Result,
): (frame: Frame) => Result {
  let forAll: Result | undefined;
  const ofRuns = new WeakMap<StatementRun | EvalContext, { readonly result: Result }>();
  return (frame) => {
    if (isForAll) return (forAll ??= make(frame));
    // The expressions of domains and indexes have no run, and no parameters either.
    const owner = frame.hasRun ? frame.run : frame.context;
    let known = ofRuns.get(owner);
    if (known === undefined) {
      known = { result: make(frame) };
      ofRuns.set(owner, known);
    }
    return known.result;
  };
}

function isConstant(expression: Expression): boolean {
  return expression.kind === "constant";
}

/** Made of constants and parameters alone. */
export function isFixed(expression: Expression): boolean {
  switch (expression.kind) {
    case "constant":
    case "parameter":
      return true;
    case "array":
      return expression.items.every(isFixed);
    case "call":
      return expression.fn.volatility === "immutable" && expression.args.every(isFixed);
    default:
      return false;
  }
}
