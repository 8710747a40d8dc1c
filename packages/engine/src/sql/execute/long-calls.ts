import { Jsonb, type Datum } from "#sql/types/datum.ts";
import type { ScalarFunction } from "#sql/types/function.ts";
import { isLarge } from "#sql/types/large-text.ts";
import type { Steps } from "#sql/types/steps.ts";
import { longValueMin } from "#sql/types/text-steps.ts";
import { suspend, type Evaluator, type Frame, type LongCalls } from "./frame.ts";
import { inSteps } from "./pacer.ts";
import { ticksOf } from "./ticks.ts";

/*
 * A call on a long value goes in steps if its function has them. It suspends as a subquery does, and its expression is
 * evaluated again when the result is there. Unlike a subquery it costs other rows nothing, because it suspends only under
 * `evaluateInSteps`: whoever calls the evaluator itself gets the result in one go.
 */

/** To write a document with fewer parts takes some milliseconds. */
const documentPartsMax = 16_384;

/** `fn` is strict. The call must be made at most once in each evaluation of its expression. */
export function compileLongCall(
  fn: ScalarFunction,
  steps: NonNullable<ScalarFunction["steps"]>,
  args: readonly Evaluator[],
  ticks: number,
): Evaluator {
  const { unary } = fn;
  const [only] = args;
  if (unary !== undefined && only !== undefined) {
    const call: Evaluator = (row, frame) => {
      const { longCalls, context } = frame;
      const known = longCalls?.results?.get(call);
      if (known !== undefined) return known;
      const value = only(row, frame);
      if (value === null) return null;
      if (longCalls !== undefined && isLong(value)) {
        return suspendFor(call, steps([value], context), longCalls, frame);
      }
      const result = unary(value, context);
      frame.pacer.count(ticks + ticksOf(value) + ticksOf(result));
      return result;
    };
    return call;
  }
  const call: Evaluator = (row, frame) => {
    const { longCalls, context } = frame;
    const known = longCalls?.results?.get(call);
    if (known !== undefined) return known;
    const values = new Array<Datum>(args.length);
    let hasNull = false;
    let sum = ticks;
    for (let at = 0; at < args.length; at++) {
      const value = (args[at] as Evaluator)(row, frame);
      hasNull ||= value === null;
      sum += ticksOf(value);
      values[at] = value;
    }
    if (hasNull) return null;
    if (longCalls !== undefined && isLong(values[0] ?? null)) {
      return suspendFor(call, steps(values, context), longCalls, frame);
    }
    const result = fn.evaluate(values, context);
    frame.pacer.count(sum + ticksOf(result));
    return result;
  };
  return call;
}

function suspendFor(call: object, steps: Steps<Datum>, calls: LongCalls, { run }: Frame): never {
  return suspend(async () => {
    // To make the arguments may have taken long already.
    await run.pacer.pace();
    const result = await inSteps(steps, run.pacer);
    (calls.results ??= new Map()).set(call, result);
  });
}

function isLong(value: Datum): boolean {
  if (typeof value === "string" || value instanceof Uint8Array) return value.length >= longValueMin;
  return value instanceof Jsonb && isLarge(value.value, documentPartsMax);
}
