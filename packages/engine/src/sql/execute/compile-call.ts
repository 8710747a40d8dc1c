import { assert } from "#base/assert.ts";
import type { Call } from "#sql/bind/expression.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import type { EvalContext, ScalarFunction } from "#sql/types/function.ts";
import { detachedResult } from "./detached-part.ts";
import { suspend } from "./frame.ts";
import type { Evaluator, Frame } from "./frame.ts";
import type { WaitingFunction } from "./waiting-functions.ts";
import { ticksOf, ticksOfCall } from "./ticks.ts";

/** A function call: the shapes that matter have no array of arguments and no loop. */
export function compileCall(fn: ScalarFunction, args: readonly Evaluator[]): Evaluator {
  const [first, second] = args;
  if (args.length === 1 && first !== undefined && fn.unary !== undefined) {
    return fn.strict ? strictUnary(fn.unary, first) : laxUnary(fn.unary, first);
  }
  if (args.length === 2 && first !== undefined && second !== undefined && fn.binary !== undefined) {
    return fn.strict ? strictBinary(fn.binary, first, second) : laxBinary(fn.binary, first, second);
  }
  if (args.length === 0) return (_row, frame) => fn.evaluate(noArguments, frame.context);
  return fn.strict ? strictMany(fn, args) : laxMany(fn, args);
}

/** A call that takes or gives values of any size. It tells the pacer of its work, which only it can see. */
export function compileCountedCall(call: Call, args: readonly Evaluator[]): Evaluator {
  const { fn } = call;
  const { strict, unary, binary } = fn;
  const ticks = ticksOfCall(call);
  const [first, second] = args;
  if (args.length === 1 && first !== undefined && unary !== undefined) {
    return (row, frame) => {
      const value = first(row, frame);
      if (strict && value === null) return null;
      return finishCall(unary(value, frame.context), ticks, ticksOf(value), frame);
    };
  }
  if (args.length === 2 && first !== undefined && second !== undefined && binary !== undefined) {
    return (row, frame) => {
      const a = first(row, frame);
      const b = second(row, frame);
      if (strict && (a === null || b === null)) return null;
      return finishCall(binary(a, b, frame.context), ticks, ticksOf(a) + ticksOf(b), frame);
    };
  }
  return (row, frame) => {
    const values: Datum[] = [];
    let hasNull = false;
    let argTicks = 0;
    for (const argument of args) {
      const value = argument(row, frame);
      if (value === null) hasNull = true;
      argTicks += ticksOf(value);
      values.push(value);
    }
    if (strict && hasNull) return null;
    return finishCall(fn.evaluate(values, frame.context), ticks, argTicks, frame);
  };
}

/** Counts the work of such a call, and returns its result in a form that may be kept. */
export function finishCall(result: Datum, ticks: number, argTicks: number, frame: Frame): Datum {
  frame.pacer.count(ticks + argTicks + ticksOf(result));
  return detachedResult(result, argTicks);
}

/** For the operand of what compares values without being a call: counts `ticks`, and its size. */
export function counted(operand: Evaluator, ticks: number): Evaluator {
  return (row, frame) => {
    const value = operand(row, frame);
    frame.pacer.count(ticks + ticksOf(value));
    return value;
  };
}

const noArguments: readonly Datum[] = [];

type Unary = (argument: Datum, context: EvalContext) => Datum;
type Binary = (left: Datum, right: Datum, context: EvalContext) => Datum;

function strictUnary(apply: Unary, argument: Evaluator): Evaluator {
  return (row, frame) => {
    const value = argument(row, frame);
    return value === null ? null : apply(value, frame.context);
  };
}

function laxUnary(apply: Unary, argument: Evaluator): Evaluator {
  return (row, frame) => apply(argument(row, frame), frame.context);
}

function strictBinary(apply: Binary, left: Evaluator, right: Evaluator): Evaluator {
  return (row, frame) => {
    const a = left(row, frame);
    const b = right(row, frame);
    return a === null || b === null ? null : apply(a, b, frame.context);
  };
}

function laxBinary(apply: Binary, left: Evaluator, right: Evaluator): Evaluator {
  return (row, frame) => apply(left(row, frame), right(row, frame), frame.context);
}

function strictMany(fn: ScalarFunction, args: readonly Evaluator[]): Evaluator {
  return (row, frame) => {
    const values: Datum[] = [];
    // Every argument is evaluated even after a null: an error in a later one must still be raised.
    let hasNull = false;
    for (const argument of args) {
      const value = argument(row, frame);
      if (value === null) hasNull = true;
      values.push(value);
    }
    return hasNull ? null : fn.evaluate(values, frame.context);
  };
}

function laxMany(fn: ScalarFunction, args: readonly Evaluator[]): Evaluator {
  return (row, frame) => fn.evaluate(evaluateAll(args, row, frame), frame.context);
}

export function evaluateAll(evaluators: readonly Evaluator[], row: Row, frame: Frame): Datum[] {
  return evaluators.map((evaluator) => evaluator(row, frame));
}

/** A two-argument operator of the plan (`equals`, `less` …) as a plain function of non-null values. */
export function binaryOperator(
  fn: ScalarFunction,
): (left: Datum, right: Datum, context: EvalContext) => Datum {
  if (fn.binary !== undefined) return fn.binary;
  assert(fn.argTypes.length === 2, `${fn.name} does not take two arguments`);
  return (left, right, context) => fn.evaluate([left, right], context);
}

/** Suspends as a subquery does, once for each row. */
export function compileWaiting(waiting: WaitingFunction, args: readonly Evaluator[]): Evaluator {
  // Not the expression: each row of VALUES that asks for a column's default has the same one.
  const call = {};
  return (row, frame) => {
    const values = args.map((argument) => argument(row, frame));
    if (values.includes(null)) return null;
    const done = frame.subqueryResult(call, row);
    if (done !== undefined) return done;
    const result = waiting(values, frame.run);
    if (!(result instanceof Promise)) {
      // Another part of the expression may still suspend it, and have all of it evaluated again.
      frame.keepSubqueryResult(call, row, result);
      return result;
    }
    return suspend(async () => {
      frame.keepSubqueryResult(call, row, await result);
    });
  };
}
