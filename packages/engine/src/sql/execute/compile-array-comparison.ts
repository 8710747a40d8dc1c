import { assert } from "#base/assert.ts";
import type { Steps } from "#base/steps.ts";
import type { ArrayComparison } from "#sql/bind/expression.ts";
import { evaluateIfQuick, evaluateLong, shareOf, type CallSizes } from "#sql/types/call-size.ts";
import { SqlArray, type Datum, type Row } from "#sql/types/datum.ts";
import type { EvalContext, ScalarFunction } from "#sql/types/function.ts";
import { spendPatience } from "#sql/types/patience.ts";
import { binaryOperator } from "./compile-call.ts";
import type { ArrayLookup } from "./compile-membership.ts";
import type { Evaluator } from "./frame.ts";
import { compileLongCall } from "./long-calls.ts";
import { callTicks, ticksOf } from "./ticks.ts";

/* x op ANY (array): true when the operator holds for one item, null when it does for none and one gave null. ALL is the mirror image. */

type Comparison = (value: Datum, array: Datum, context: EvalContext) => Datum;

export function compileArrayComparison(
  expression: ArrayComparison,
  left: Evaluator,
  array: Evaluator,
  lookUp: ArrayLookup | undefined,
): Evaluator {
  const compare = comparison(expression);
  return (row, frame) => {
    const value = left(row, frame);
    const items = array(row, frame);
    const found = lookUp?.(value, items, frame);
    return found === undefined ? compare(value, items, frame.context) : found;
  };
}

/** For an operator that may take long, as LIKE does: all of the comparison is one call, which has a step for each item. */
export function compileLongArrayComparison(
  expression: ArrayComparison,
  sizes: CallSizes,
  args: readonly Evaluator[],
): Evaluator {
  const compare = comparison(expression);
  const whole: ScalarFunction = {
    ...expression.operator,
    strict: false,
    binary: compare,
    evaluate([value = null, array = null], context) {
      const stepsForEach = ticksOf(value) / ticksPerStep + stepsPerPattern;
      if (array !== null) spendPatience(itemsOf(array).length * stepsForEach);
      return compare(value, array, context);
    },
    steps: (values, context) => comparisonSteps(expression, sizes, values, context),
  };
  return compileLongCall(whole, { ...sizes, countsParts: "outer" }, args, callTicks);
}

/** A text of so many ticks is searched in the time of one step of patience. */
const ticksPerStep = 2;
/** To make a matcher of an item takes some 2 µs. */
const stepsPerPattern = 100;

function itemsOf(array: Datum): Row {
  assert(array instanceof SqlArray, "ANY and ALL take an array");
  return array.items;
}

function comparison({ operator, quantifier }: ArrayComparison): Comparison {
  const apply = binaryOperator(operator);
  const { strict } = operator;
  const decisive = quantifier === "any";
  return (value, array, context) => {
    if (array === null) return null;
    let result: Datum = !decisive;
    for (const item of itemsOf(array)) {
      const outcome =
        strict && (value === null || item === null) ? null : apply(value, item, context);
      if (outcome === decisive) return decisive;
      if (outcome === null) result = null;
    }
    return result;
  };
}

function* comparisonSteps(
  { operator, quantifier }: ArrayComparison,
  sizes: CallSizes,
  [value = null, array = null]: Row,
  context: EvalContext,
): Steps<Datum> {
  if (array === null) return null;
  const decisive = quantifier === "any";
  let result: Datum = !decisive;
  for (const item of itemsOf(array)) {
    const args = [value, item];
    const isNull = operator.strict && args.includes(null);
    let outcome = isNull ? null : evaluateIfQuick(operator, args, shareOf(args, sizes), context);
    if (outcome === undefined) outcome = yield* evaluateLong(operator, args, context);
    if (outcome === decisive) return decisive;
    if (outcome === null) result = null;
    yield;
  }
  return result;
}
