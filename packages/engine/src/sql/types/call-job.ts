import { errorOf, isSqlError, plainError, SqlError, type PlainError } from "#base/errors.ts";
import { allSteps, onThread, stepLength, type Steps } from "#base/steps.ts";
import type { ThreadJob } from "#base/thread-job.ts";
import {
  buffersIn,
  longListOf,
  pack,
  packArgument,
  rowsOfRuns,
  runOf,
  unpack,
  type Parcel,
} from "./datum-parcel.ts";
import { SqlArray, type Datum, type Row } from "./datum.ts";
import { withDomainsInSteps } from "./domain-parts.ts";
import type { FormatSettings } from "./format-settings.ts";
import { addressOf, functionAt, type FunctionAddress } from "./function-address.ts";
import type { EvalContext, ScalarFunction, SetReturningFunction } from "./function.ts";
import { SessionlessContext, type ShownSettings } from "./sessionless-context.ts";

/* A call of a function on another thread. Where that cannot be done, the caller makes the call itself. */

interface CallRequest {
  readonly address: FunctionAddress;
  readonly args: readonly Parcel[];
  readonly format: FormatSettings;
  readonly shown: ShownSettings | undefined;
}

type CallResult =
  | { readonly kind: "value"; readonly value: Parcel }
  | { readonly kind: "rows"; readonly runs: readonly Uint8Array[] };

type CallAnswer =
  | CallResult
  | { readonly kind: "failed"; readonly error: PlainError }
  /** The call has met a limit of JavaScript. */
  | { readonly kind: "tooLarge"; readonly message: string }
  | { readonly kind: "declined" };

const declined: CallAnswer = { kind: "declined" };

export const callJob: ThreadJob<CallRequest, CallAnswer> = {
  name: "call",
  run({ address, args, format, shown }) {
    const context = new SessionlessContext(format, shown);
    try {
      const values = args.map((parcel) => allSteps(unpack(parcel)));
      const answer = answerTo(address, values, context);
      return context.wasAsked ? declined : answer;
    } catch {
      // What is no error of the statement shows when the caller makes the call.
      return declined;
    }
  },
  longListsOf: ({ args }) => args.map(longListOf),
  buffersOf(answer) {
    if (answer.kind === "rows") return answer.runs.map(({ buffer }) => buffer as ArrayBuffer);
    return answer.kind === "value" ? buffersIn(answer.value) : [];
  },
};

/**
 * The texts of an answer together, which is PostgreSQL's limit for one value. Parts of a text take no memory until they are
 * packed, and a pattern with many groups gives the same part many times. No limit of the thread's heap counts packed bytes.
 */
const answerLengthMax = 2 ** 30;

function lengthOf(value: Datum): number {
  if (typeof value === "string" || value instanceof Uint8Array) return value.length;
  return value instanceof SqlArray ? lengthOfAll(value.items) : 0;
}

function lengthOfAll(values: Row): number {
  return values.reduce<number>((sum, value) => sum + lengthOf(value), 0);
}

function tooLong(name: string): CallAnswer {
  const message = `result of ${name} exceeds the maximum allowed size (${answerLengthMax} bytes)`;
  return { kind: "failed", error: plainError(new SqlError("program_limit_exceeded", message)) };
}

function answerTo(address: FunctionAddress, args: Row, context: EvalContext): CallAnswer {
  const fn = functionAt(address);
  const runs: Uint8Array[] = [];
  let rows: Row[] = [];
  let value: Datum;
  try {
    if (fn?.kind === "set") {
      let length = 0;
      for (const row of fn.rows(args, context)) {
        if ((length += lengthOfAll(row)) > answerLengthMax) return tooLong(fn.name);
        if (rows.push(row) < stepLength) continue;
        runs.push(runOf(rows));
        rows = [];
      }
      return { kind: "rows", runs: [...runs, runOf(rows)] };
    }
    if (fn?.kind !== "scalar") return declined;
    value = fn.evaluate(args, context);
    if (lengthOf(value) > answerLengthMax) return tooLong(fn.name);
  } catch (error) {
    // The statement may not ask for the row that fails.
    if (runs.length + rows.length > 0) return declined;
    if (error instanceof RangeError) return { kind: "tooLarge", message: error.message };
    if (!isSqlError(error)) throw error;
    return { kind: "failed", error: plainError(error) };
  }
  return { kind: "value", value: allSteps(pack(value)) };
}

function* resultOnThread(
  fn: ScalarFunction | SetReturningFunction,
  values: Row,
  { format, settings }: EvalContext,
): Steps<CallResult | undefined> {
  const address = addressOf(fn);
  if (address === undefined) return undefined;
  const args: Parcel[] = [];
  for (const value of values) args.push(yield* packArgument(value));
  const shown =
    fn.settingNames && new Map(fn.settingNames.map((name) => [name, settings?.show(name)]));
  const answer = yield* onThread(callJob, { address, args, format, shown });
  if (answer?.kind === "failed") throw errorOf(answer.error);
  if (answer?.kind === "tooLarge") throw new RangeError(answer.message);
  return answer?.kind === "declined" ? undefined : answer;
}

/** The same as `fn.evaluate`. */
export function* evaluateOnThread(
  fn: ScalarFunction,
  args: Row,
  context: EvalContext,
): Steps<Datum> {
  const result = yield* resultOnThread(fn, args, context);
  try {
    if (result?.kind === "value") return yield* unpack(result.value);
  } catch (error) {
    // A function can make a document that nests deeper than a text may.
    if (!isSqlError(error)) throw error;
  }
  return yield* withDomainsInSteps(() => fn.evaluate(args, context), context);
}

/** The same as `fn.rows`. */
export function* rowsOnThread(
  fn: SetReturningFunction,
  args: Row,
  context: EvalContext,
): Steps<Iterable<Row>> {
  const result = yield* resultOnThread(fn, args, context);
  if (result?.kind === "rows") return rowsOfRuns(result.runs);
  return yield* withDomainsInSteps(() => fn.rows(args, context), context);
}
