import type { Eventual } from "#base/and-then.ts";
import { allSteps, type Steps } from "#base/steps.ts";
import { rowsOnThread } from "#sql/types/call-job.ts";
import {
  callSizesOf,
  quickSizeMin,
  evaluateIfQuick,
  evaluateLong,
  shareOf,
  type CallSizes,
} from "#sql/types/call-size.ts";
import { Jsonb, type Datum, type Row } from "#sql/types/datum.ts";
import { withDomainsInSteps } from "#sql/types/domain-parts.ts";
import type { ScalarFunction, SetReturningFunction } from "#sql/types/function.ts";
import { ifQuick } from "#sql/types/patience.ts";
import { isSearchable } from "#sql/types/stored-jsonb.ts";
import { decodeInSteps, isLongToDecode } from "#sql/types/undecoded.ts";
import { evaluateAll, finishCall } from "./compile-call.ts";
import { detachedResult } from "./detached-part.ts";
import { endAttempt, SuspendedSubquery } from "./frame.ts";
import type { Evaluation, Evaluator, Frame } from "./frame.ts";
import { KeptCalls } from "./kept-calls.ts";
import { inSteps, inStepsIfLong } from "./pacer.ts";
import { ticksOf, ticksOfRow, ticksOfSize } from "./ticks.ts";

/*
 * A call on long values goes in steps, or to a thread. It suspends as a subquery does, and its expression is evaluated again
 * when the result is there. Unlike a subquery it costs other rows nothing, because it suspends only under `evaluateInSteps`:
 * whoever calls the evaluator itself gets the result in one go.
 */

/** Nothing of its work is begun until somebody settles it or takes its steps. */
class SuspendedCall extends SuspendedSubquery {
  readonly steps: Steps<void>;

  constructor(steps: Steps<void>, { pacer }: Frame) {
    super(() => inSteps(steps, pacer));
    this.steps = steps;
  }
}

function suspendFor(steps: Steps<void>, frame: Frame): never {
  // Not an Error: nothing went wrong.
  // oxlint-disable-next-line typescript/only-throw-error
  throw new SuspendedCall(steps, frame);
}

/** As `evaluateInSteps`, as a part of other steps. Only for an expression that waits for nothing but its long calls. */
export function* evaluationSteps(evaluator: Evaluator, row: Row, frame: Frame): Steps<Datum> {
  let kept: KeptCalls | undefined;
  for (;;) {
    let rest: Steps<void>;
    kept?.beginAttempt();
    frame.takesSteps = true;
    frame.keptCalls = kept;
    try {
      return evaluator(row, frame);
    } catch (thrown) {
      if (!(thrown instanceof SuspendedCall)) throw thrown;
      rest = thrown.steps;
    } finally {
      kept = endAttempt(frame);
    }
    yield* rest;
  }
}

/** The value of such an expression, or undefined if it comes to a long call. */
export function valueIfQuick(evaluator: Evaluator, row: Row, frame: Frame): Datum | undefined {
  frame.takesSteps = true;
  try {
    return evaluator(row, frame);
  } catch (thrown) {
    if (thrown instanceof SuspendedCall) return undefined;
    throw thrown;
  } finally {
    endAttempt(frame);
  }
}

/** For whoever cannot wait. */
export const valueInOneGo: typeof valueIfQuick = (evaluator, row, frame) => evaluator(row, frame);

/** Like `compileCountedCall`, whose work it does for short values. `ticks` are those of the call itself. */
export function compileLongCall(
  fn: ScalarFunction,
  sizes: CallSizes,
  args: readonly Evaluator[],
  ticks: number,
): Evaluator {
  const call = new LongCall(fn, sizes, args, ticks);
  const { strict, unary, binary } = fn;
  const [first, second] = args;
  const quickTicksMax = ticksOfSize(sizes.quickMax);
  if (args.length === 1 && first !== undefined && unary !== undefined) {
    return (row, frame) => {
      if (frame.keptCalls !== undefined) return call.evaluateAmong(frame.keptCalls, row, frame);
      const value = first(row, frame);
      if (strict && value === null) return null;
      const argTicks = ticksOf(value);
      if (argTicks >= quickTicksMax) return call.resultFor([value], frame, 0);
      return finishCall(unary(value, frame.context), ticks, argTicks, frame);
    };
  }
  if (args.length === 2 && first !== undefined && second !== undefined && binary !== undefined) {
    return (row, frame) => {
      if (frame.keptCalls !== undefined) return call.evaluateAmong(frame.keptCalls, row, frame);
      const a = first(row, frame);
      const b = second(row, frame);
      if (strict && (a === null || b === null)) return null;
      const argTicks = ticksOf(a) + ticksOf(b);
      if (argTicks >= quickTicksMax) return call.resultFor([a, b], frame, 0);
      return finishCall(binary(a, b, frame.context), ticks, argTicks, frame);
    };
  }
  return (row, frame) => {
    if (frame.keptCalls !== undefined) return call.evaluateAmong(frame.keptCalls, row, frame);
    const values = new Array<Datum>(args.length);
    for (let at = 0; at < args.length; at++) values[at] = (args[at] as Evaluator)(row, frame);
    return call.resultFor(values, frame, 0);
  };
}

/** For a volatile call, which must be made once however often a long call beside it has the expression evaluated. */
export function onceForAttempts(call: Evaluator): Evaluator {
  return (row, frame) => {
    if (!frame.takesSteps) return call(row, frame);
    const known = frame.keptCalls?.find(call);
    if (known !== undefined) return known;
    const result = call(row, frame);
    frame.draws = { call, result, before: frame.draws };
    return result;
  };
}

/** A cast to a domain, whose conditions may make long calls. */
export function compileDomain(argument: Evaluator, domain: number): Evaluator {
  const cast: Evaluator = (row, frame) => {
    const { context, keptCalls } = frame;
    const known = keptCalls?.find(cast);
    if (known !== undefined) return known;
    const mark = keptCalls?.mark ?? 0;
    const value = argument(row, frame);
    if (!frame.takesSteps || context.domainSteps === undefined) {
      context.requireDomain?.(domain, value);
      return value;
    }
    const steps = context.domainSteps(domain, value);
    if (steps === undefined) return value;
    const kept = (frame.keptCalls ??= new KeptCalls());
    return suspendFor(
      keeping(steps, () => kept.keep(cast, value, mark)),
      frame,
    );
  };
  return cast;
}

/** The operand of something that would decode a stored document or array in one go. A long one is decoded in steps before. */
export function compileDecoded(argument: Evaluator, searchesObjects: boolean): Evaluator {
  const decoded: Evaluator = (row, frame) => {
    const { keptCalls } = frame;
    const known = keptCalls?.find(decoded);
    if (known !== undefined) return known;
    const mark = keptCalls?.mark ?? 0;
    const value = argument(row, frame);
    if (!isLongToDecode(value) || !frame.takesSteps) return value;
    if (searchesObjects && value instanceof Jsonb && isSearchable(value)) return value;
    const kept = (frame.keptCalls ??= new KeptCalls());
    return suspendFor(
      keeping(decodeInSteps([value]), () => kept.keep(decoded, value, mark)),
      frame,
    );
  };
  return decoded;
}

/** For steps that leave their result where the next attempt finds it. */
export function asLongCall<Result>(steps: Steps<Result>, frame: Frame): Result {
  if (!frame.takesSteps) return allSteps(steps);
  frame.keptCalls ??= new KeptCalls();
  return suspendFor(
    keeping(steps, () => undefined),
    frame,
  );
}

function* keeping<Result>(steps: Steps<Result>, keep: (result: Result) => void): Steps<void> {
  // To make the arguments may have taken long already.
  yield;
  keep(yield* steps);
}

function* turnOfOthers(): Steps<void> {
  yield;
}

/** The rows of a set-returning function, made on a thread if that takes long. `argTicks` are those of the values. */
export function rowsOfCall(
  fn: SetReturningFunction,
  values: Row,
  argTicks: number,
  evaluation: Evaluation,
): Eventual<Iterable<Row>> {
  const { context, pacer } = evaluation;
  if (values.some(isLongToDecode)) {
    const decoding = inSteps(decodeInSteps(values), pacer);
    return decoding.then(() => rowsOfCall(fn, values, argTicks, evaluation));
  }
  const sizes = argTicks < ticksOfSize(quickSizeMin) ? undefined : callSizesOf(fn);
  if (sizes === undefined && fn.checksDomains !== true) return fn.rows(values, context);
  if (sizes === undefined)
    return inStepsIfLong(
      withDomainsInSteps(() => fn.rows(values, context), context),
      pacer,
    );
  const rows = shareOf(values, sizes) < 1 ? ifQuick(() => fn.rows(values, context)) : undefined;
  return rows ?? inSteps(rowsOnThread(fn, values, context), pacer);
}

/** The next row of a function that `checksDomains`. It makes each when it is asked for. */
export function nextCheckedRow(
  rows: Iterator<Row>,
  { context, pacer }: Evaluation,
): Eventual<IteratorResult<Row>> {
  return inStepsIfLong(
    withDomainsInSteps(() => rows.next(), context),
    pacer,
  );
}

/** To begin keeping results would add a tenth to a call with less. */
const keptShareMin = 1 / 128;

class LongCall {
  readonly #fn: ScalarFunction;
  readonly #sizes: CallSizes;
  readonly #args: readonly Evaluator[];
  readonly #ticks: number;

  constructor(fn: ScalarFunction, sizes: CallSizes, args: readonly Evaluator[], ticks: number) {
    this.#fn = fn;
    this.#sizes = sizes;
    this.#args = args;
    this.#ticks = ticks;
  }

  /** For an evaluation that has met long values before. */
  evaluateAmong(kept: KeptCalls, row: Row, frame: Frame): Datum {
    const known = kept.find(this);
    if (known !== undefined) return known;
    const { mark } = kept;
    return this.resultFor(evaluateAll(this.#args, row, frame), frame, mark);
  }

  /** `mark` is that of the kept calls before the values were computed. */
  resultFor(values: Row, frame: Frame, mark: number): Datum {
    const fn = this.#fn;
    let argTicks = 0;
    for (const value of values) {
      if (value === null && fn.strict) return null;
      argTicks += ticksOf(value);
    }
    const mayBeLong = frame.takesSteps && argTicks >= ticksOfSize(this.#sizes.quickMax);
    const share = mayBeLong ? shareOf(values, this.#sizes) : 0;
    const result =
      share === 0 ? fn.evaluate(values, frame.context) : this.#keep(values, share, frame, mark);
    return finishCall(result, this.#ticks, argTicks, frame);
  }

  #keep(values: Row, share: number, frame: Frame, mark: number): Datum {
    const { context } = frame;
    const result = evaluateIfQuick(this.#fn, values, share, context);
    if (result !== undefined && share < keptShareMin && frame.keptCalls === undefined)
      return result;
    const kept = (frame.keptCalls ??= new KeptCalls());
    if (result === undefined) {
      const steps = evaluateLong(this.#fn, values, context);
      return suspendFor(
        keeping(steps, (made) => kept.keep(this, made, mark)),
        frame,
      );
    }
    kept.keep(this, detachedResult(result, ticksOfRow(values)), mark);
    // Many calls that are not long take as long together.
    return kept.isFullAfter(share) ? suspendFor(turnOfOthers(), frame) : result;
  }
}
