import { errorOf, isSqlError, plainError, type PlainError } from "#base/errors.ts";
import { allSteps, onThread, type Steps } from "#base/steps.ts";
import type { ThreadJob } from "#base/thread-job.ts";
import { buffersIn, longListOf, pack, packArgument, unpack, type Parcel } from "./datum-parcel.ts";
import type { Datum } from "./datum.ts";
import type { FormatSettings } from "./format-settings.ts";
import { SessionlessContext } from "./sessionless-context.ts";
import { parseText } from "./text-format.ts";

/* A type's input function on another thread, for a long text that it cannot read in steps. */

interface InputRequest {
  readonly typeOid: number;
  readonly text: Parcel;
  readonly format: FormatSettings;
}

type InputAnswer =
  | { readonly kind: "value"; readonly value: Parcel }
  | { readonly kind: "failed"; readonly error: PlainError }
  /** It needs the session, or a type that users have made. */
  | { readonly kind: "declined" };

export const inputJob: ThreadJob<InputRequest, InputAnswer> = {
  name: "input",
  run({ typeOid, text, format }) {
    const context = new SessionlessContext(format);
    try {
      const datum = parseText(typeOid, -1, String(allSteps(unpack(text))), context);
      return context.wasAsked
        ? { kind: "declined" }
        : { kind: "value", value: allSteps(pack(datum)) };
    } catch (error) {
      const isOfText = isSqlError(error) && error.code !== "XX000" && !context.wasAsked;
      return isOfText ? { kind: "failed", error: plainError(error) } : { kind: "declined" };
    }
  },
  longListsOf: ({ text }) => [longListOf(text)],
  buffersOf: (answer) => (answer.kind === "value" ? buffersIn(answer.value) : []),
};

/** The same as `parseText`. Undefined: no thread has read it. */
export function* parseOnThread(
  typeOid: number,
  text: string,
  format: FormatSettings,
): Steps<Datum | undefined> {
  const answer = yield* onThread(inputJob, { typeOid, text: yield* packArgument(text), format });
  if (answer?.kind === "failed") throw errorOf(answer.error);
  return answer?.kind === "value" ? yield* unpack(answer.value) : undefined;
}
