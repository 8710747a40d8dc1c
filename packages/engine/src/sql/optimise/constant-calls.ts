import { SqlError } from "#base/errors.ts";
import type { Steps } from "#base/steps.ts";
import type { Expression } from "#sql/bind/expression.ts";
import { callSizesFor, evaluateIfQuick, evaluateLong, shareOf } from "#sql/types/call-size.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import type { EvalContext, ScalarFunction } from "#sql/types/function.ts";

/** Thrown to leave the folding of an expression until others have had their turn, and a long call is made. */
class Interruption {
  readonly call: Steps<Datum> | undefined;

  constructor(call?: Steps<Datum>) {
    this.call = call;
  }
}

/** Calls are numbered in the order in which folding comes to them. Those up to `end` are in its arguments. */
interface FoldedCall {
  readonly number: number;
  readonly end: number;
  readonly folded: Expression;
}

/**
 * The calls in one expression that is being folded. Folding is one recursion, which cannot stop and go on. So it ends at a long
 * call, and begins anew when that is made. It comes to the same calls in the same order, and finds here what became of them.
 */
export class ConstantCalls {
  readonly #context: EvalContext;
  readonly #onLongCall: (() => void) | undefined;
  /** In order. A call replaces those in its arguments, so that nested calls do not hold a long value each. */
  readonly #folded: FoldedCall[] = [];
  /** Of the call at which the last attempt has ended. */
  #outcome: Datum | SqlError | undefined;
  /** The calls that this attempt has come to, and how many of the folded ones are among them. */
  #count = 0;
  #passed = 0;
  /** Of one go, by the calls that this attempt has made. */
  #share = 0;

  constructor(context: EvalContext, onLongCall?: () => void) {
    this.#context = context;
    this.#onLongCall = onLongCall;
  }

  /** Folds as often as it takes. */
  *complete(fold: () => Expression): Steps<Expression> {
    for (;;) {
      this.#count = this.#passed = this.#share = 0;
      let call: Steps<Datum> | undefined;
      try {
        return fold();
      } catch (thrown) {
        if (!(thrown instanceof Interruption)) throw thrown;
        ({ call } = thrown);
      }
      this.#onLongCall?.();
      yield;
      try {
        if (call !== undefined) this.#outcome = yield* call;
      } catch (error) {
        if (!(error instanceof SqlError)) throw error;
        this.#outcome = error;
      }
    }
  }

  /** What the next call has been folded into, or else its number for `leave`. */
  enter(): Expression | number {
    const known = this.#folded[this.#passed];
    if (known?.number !== this.#count) return this.#count++;
    this.#passed++;
    this.#count = known.end;
    return known.folded;
  }

  leave(number: number, folded: Expression): Expression {
    while ((this.#folded.at(-1)?.number ?? -1) > number) this.#folded.pop();
    this.#passed = this.#folded.push({ number, end: this.#count, folded });
    // Many calls that are not long take as long together.
    return this.#share < 1 ? folded : interrupt();
  }

  /** As `fn.evaluate`. */
  resultOf(fn: ScalarFunction, args: Row): Datum {
    const outcome = this.#outcome;
    this.#outcome = undefined;
    if (outcome instanceof SqlError) throw outcome;
    if (outcome !== undefined) return outcome;
    const context = this.#context;
    const sizes = callSizesFor(fn, args);
    if (sizes === undefined) return fn.evaluate(args, context);
    const share = shareOf(args, sizes);
    this.#share += share;
    const result = evaluateIfQuick(fn, args, share, context);
    return result === undefined ? interrupt(evaluateLong(fn, args, context)) : result;
  }
}

function interrupt(call?: Steps<Datum>): never {
  // Not an Error: nothing went wrong.
  // oxlint-disable-next-line typescript/only-throw-error
  throw new Interruption(call);
}
