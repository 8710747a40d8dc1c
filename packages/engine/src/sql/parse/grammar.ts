import instantiate from "libpg-query/wasm/libpg-query.js";
import type { PgQueryInstance } from "libpg-query/wasm/libpg-query.js";
import type { ParseResult, ScanResult } from "libpg-query";
import { SqlError } from "#base/errors.ts";
import { allSteps, type Steps } from "#base/steps.ts";
import { requireShortOperatorRuns } from "./operator-runs.ts";

/** What the grammar says of a text that it does not take. */
export interface GrammarError {
  readonly message: string;
  /** 1-based, in characters; undefined: the error has no place. */
  readonly position: number | undefined;
}

export type GrammarResult =
  | { readonly tree: ParseResult; readonly error?: undefined }
  | { readonly tree?: undefined; readonly error: GrammarError };

type GrammarAnswer = { readonly json: string } | { readonly error: GrammarError };

/** An instance whose memory has grown past this is not kept: WebAssembly gives nothing back. */
const heapBytesMax = 256 * 1024 * 1024;

/**
 * PostgreSQL's grammar as WebAssembly. An instance that was left in the middle of its work, by a trap or by the
 * end of the engine's stack, has lost a part of its memory and of its own stack for good, so it is dropped.
 * One in reserve takes its place at once, since parsing cannot wait.
 */
class Grammar {
  #current: PgQueryInstance | undefined;
  #reserve: PgQueryInstance | undefined;
  #loading: Promise<void> | undefined;

  /** Resolves when there is an instance to parse with. */
  async load(): Promise<void> {
    if (this.#current === undefined) await this.#refill();
  }

  /** Makes the instance that is missing; the reserve is made behind everybody's back. */
  #refill(): Promise<void> {
    this.#loading ??= instantiate().then(
      (made) => {
        this.#loading = undefined;
        if (this.#current === undefined) {
          this.#current = made;
          this.#refillUnwatched();
        } else {
          this.#reserve = made;
        }
      },
      (error: unknown) => {
        this.#loading = undefined;
        throw error;
      },
    );
    return this.#loading;
  }

  /** What fails is tried again by the next text, and by the next look at the node's health. */
  #refillUnwatched(): void {
    this.#refill().catch(() => undefined);
  }

  /** Whether there is an instance to parse with; one is made if not. */
  require(): boolean {
    if (this.#current === undefined) this.#refillUnwatched();
    return this.#current !== undefined;
  }

  use<Result>(work: (instance: PgQueryInstance) => Result): Result {
    const instance = this.#current;
    if (instance === undefined) {
      this.require();
      throw new SqlError("cannot_connect_now", "the parser of this node is starting");
    }
    let result: Result;
    try {
      result = work(instance);
    } catch (error) {
      this.#drop();
      throw asSqlError(error);
    }
    if (instance.HEAPU8.length > heapBytesMax) this.#drop();
    return result;
  }

  #drop(): void {
    this.#current = this.#reserve;
    this.#reserve = undefined;
    this.#refillUnwatched();
  }
}

const grammar = new Grammar();

/** Loads PostgreSQL's grammar. To be awaited once, before the first parse. */
export function loadGrammar(): Promise<void> {
  return grammar.load();
}

/** False: no text can be parsed at present. A parser is loaded then. */
export function requireParser(): boolean {
  return grammar.require();
}

/** The tree of a text. Errors: 54001 and 53200 where it is too much for the parser itself. */
export function parseTree(text: string): GrammarResult {
  return allSteps(treeSteps(text));
}

/** The same in two steps: what the parser writes down of a tree takes about as long to read. */
export function* treeSteps(text: string): Steps<GrammarResult> {
  const answer = treeJson(text);
  if ("error" in answer) return answer;
  yield;
  return { tree: JSON.parse(answer.json) as ParseResult };
}

/** The tree as the parser writes it down. */
export function treeJson(text: string): GrammarAnswer {
  requireShortOperatorRuns(text);
  return grammar.use((instance) =>
    withText(instance, text, (pointer): GrammarAnswer => {
      const result = instance._wasm_parse_query_raw(pointer);
      if (result === 0) throw outOfMemory();
      const error = instance.getValue(result + 8, "i32");
      if (error !== 0) {
        const message = instance.UTF8ToString(instance.getValue(error, "i32"));
        requireWithinLimits(message);
        const position = instance.getValue(error + 16, "i32");
        instance._wasm_free_parse_result(result);
        return { error: { message, position: position > 0 ? position : undefined } };
      }
      const json = instance.UTF8ToString(instance.getValue(result, "i32"));
      instance._wasm_free_parse_result(result);
      return { json };
    }),
  );
}

/** The tokens of a text; undefined when it cannot be scanned. */
export function scanTokens(text: string): ScanResult["tokens"] | undefined {
  const json = tokensJson(text);
  return json === undefined ? undefined : (JSON.parse(json) as ScanResult).tokens;
}

/** The same as the scanner writes them down. */
export function tokensJson(text: string): string | undefined {
  requireShortOperatorRuns(text);
  return grammar.use((instance) =>
    withText(instance, text, (pointer) => {
      const result = instance._wasm_scan(pointer);
      if (result === 0) throw outOfMemory();
      const textAt = (offset: number) =>
        instance.UTF8ToString(instance.getValue(result + offset, "i32"));
      const hasFailed = instance.getValue(result, "i32") !== 0;
      if (hasFailed) requireWithinLimits(textAt(4));
      const json = hasFailed ? undefined : textAt(28);
      instance._wasm_free_detailed_result(result);
      return json;
    }),
  );
}

/** The parser reports the end of its memory and of its own stack as it does a fault in the text. */
function requireWithinLimits(message: string): void {
  if (message === "out of memory") throw outOfMemory();
  if (message === "stack depth limit exceeded") throw tooDeep();
}

/** After an exception the text is not freed: the instance goes as a whole. */
function withText<Result>(
  instance: PgQueryInstance,
  text: string,
  work: (pointer: number) => Result,
): Result {
  const bytes = instance.lengthBytesUTF8(text) + 1;
  const pointer = instance._malloc(bytes);
  if (pointer === 0) throw outOfMemory();
  instance.stringToUTF8(text, pointer, bytes);
  const result = work(pointer);
  instance._free(pointer);
  return result;
}

function outOfMemory(): SqlError {
  return new SqlError("out_of_memory", "out of memory", {
    detail: "The statement is too large for the parser.",
  });
}

export function tooDeep(cause?: unknown): SqlError {
  return new SqlError("statement_too_complex", "stack depth limit exceeded", {
    hint: "Write the statement with less nesting.",
    cause,
  });
}

/** The engine's stack ends, and a module traps, where a statement is nested too deep. */
function asSqlError(error: unknown): unknown {
  if (error instanceof SqlError) return error;
  const isLength = error instanceof RangeError && !error.message.includes("call stack");
  return isLength ? outOfMemory() : tooDeep(error);
}
