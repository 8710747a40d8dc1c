import type { ParseResult, ScanResult } from "libpg-query";
import { errorOf, isSqlError, plainError, type PlainError } from "#base/errors.ts";
import { onThread, type Steps } from "#base/steps.ts";
import type { ThreadJob } from "#base/thread-job.ts";
import {
  requireParser,
  scanTokens,
  tokensJson,
  treeJson,
  treeSteps,
  type GrammarError,
  type GrammarResult,
} from "./grammar.ts";
import { cutJson, joinJson } from "./json-pieces.ts";

/* The grammar on a thread, for texts that cannot be given to it in parts. */

/** A thread may have to be started first. The grammar takes some 30 ms for a text of this length, and its scanner for an eighth. */
const threadLengthMin = 65_536;
const scannedLengthMin = threadLengthMin / 8;

interface GrammarRequest {
  readonly wanted: "tree" | "tokens";
  readonly text: string;
}

type GrammarAnswer =
  | { readonly kind: "json"; readonly pieces: readonly Uint8Array[] }
  | { readonly kind: "refused"; readonly error: GrammarError }
  | { readonly kind: "failed"; readonly error: PlainError }
  | { readonly kind: "declined" };

export const grammarJob: ThreadJob<GrammarRequest, GrammarAnswer> = {
  name: "grammar",
  run({ wanted, text }) {
    if (!requireParser()) return { kind: "declined" };
    try {
      const answer = wanted === "tree" ? treeJson(text) : { json: tokensJson(text) ?? "{}" };
      if ("error" in answer) return { kind: "refused", error: answer.error };
      const encoder = new TextEncoder();
      return { kind: "json", pieces: cutJson(answer.json).map((piece) => encoder.encode(piece)) };
    } catch (error) {
      return isSqlError(error)
        ? { kind: "failed", error: plainError(error) }
        : { kind: "declined" };
    }
  },
  buffersOf: (answer) =>
    answer.kind === "json" ? answer.pieces.map(({ buffer }) => buffer as ArrayBuffer) : [],
};

/** The same as `treeSteps`. `length` is that of the text without its long runs of blanks. */
export function* treeOfAnyText(text: string, length = text.length): Steps<GrammarResult> {
  const answer =
    length < threadLengthMin ? undefined : yield* onThread(grammarJob, { wanted: "tree", text });
  if (answer?.kind === "failed") throw errorOf(answer.error);
  if (answer?.kind === "refused") return { error: answer.error };
  if (answer?.kind !== "json") return yield* treeSteps(text);
  return { tree: (yield* joinJson(textsOf(answer.pieces))) as ParseResult };
}

/** The same as `scanTokens`. */
export function* tokensOfAnyText(text: string): Steps<ScanResult["tokens"] | undefined> {
  const answer =
    text.length < scannedLengthMin
      ? undefined
      : yield* onThread(grammarJob, { wanted: "tokens", text });
  if (answer?.kind === "failed") throw errorOf(answer.error);
  if (answer?.kind !== "json") return scanTokens(text);
  return ((yield* joinJson(textsOf(answer.pieces))) as Partial<ScanResult>).tokens;
}

function* textsOf(pieces: readonly Uint8Array[]): Generator<string> {
  const decoder = new TextDecoder();
  for (const piece of pieces) yield decoder.decode(piece);
}
