import { notSupported, SqlError } from "#base/errors.ts";
import { scanTokens } from "./grammar.ts";
import { isWord, type Token } from "./tokens.ts";

/**
 * The part of PL/pgSQL that migrations put around their statements: conditions and handlers of errors, without variables or
 * loops. Statements and expressions stay texts, as in PostgreSQL, since each is bound when those before it have run.
 */
export interface CodeBlock {
  readonly steps: readonly CodeStep[];
  readonly handlers: readonly CodeHandler[];
}

export interface CodeHandler {
  /** Names of conditions in lower case, `others`, or SQLSTATEs in capitals. */
  readonly conditions: readonly string[];
  readonly steps: readonly CodeStep[];
}

/** SQL text in pieces. Between them stands what a handler knows of its error. */
export type CodeText = readonly (string | { readonly variable: "sqlerrm" | "sqlstate" })[];

export interface RaiseStep {
  readonly kind: "raise";
  readonly level: (typeof raiseLevels)[number];
  /** The format, and a value for each of its percent signs. Empty: the handler's own error is raised again. */
  readonly message: readonly CodeText[];
  readonly options: ReadonlyMap<string, CodeText>;
}

export type CodeStep =
  | { readonly kind: "block"; readonly block: CodeBlock }
  | {
      readonly kind: "if";
      readonly branches: readonly {
        readonly condition: CodeText;
        readonly steps: readonly CodeStep[];
      }[];
      readonly otherwise: readonly CodeStep[];
    }
  | { readonly kind: "sql" | "perform" | "execute"; readonly text: CodeText }
  | { readonly kind: "return" }
  | RaiseStep;

const raiseLevels = ["debug", "log", "info", "notice", "warning", "exception"] as const;
const raiseOptions = ["errcode", "message", "detail", "hint"];
const missingSteps: ReadonlySet<string> = new Set(
  "assert case close continue exit fetch for foreach get loop move open while".split(" "),
);
const endsOfSteps = ["end", "else", "elsif", "elseif", "exception", "when"];

/** The scanner holds the node for a second with each megabyte. */
const bodyBytesMax = 64 * 1024;
const depthMax = 64;

/** 42601 for what is no PL/pgSQL, 0A000 for the rest of that language. */
export function parseCodeBlock(body: string): CodeBlock {
  const bytes = Buffer.from(body, "utf8");
  if (bytes.length > bodyBytesMax) {
    throw new SqlError("program_limit_exceeded", `a DO block may have ${bodyBytesMax} bytes`);
  }
  const tokens = bytes.length === 0 ? [] : scanTokens(body);
  if (tokens === undefined) throw new SqlError("syntax_error", "unterminated quote or comment");
  const code = tokens.filter(({ tokenName }) => !tokenName.endsWith("_COMMENT"));
  return new BlockReader(bytes, code).whole();
}

class BlockReader {
  readonly #bytes: Buffer;
  readonly #tokens: readonly Token[];
  #at = 0;
  #depth = 0;
  #handlerDepth = 0;

  constructor(bytes: Buffer, tokens: readonly Token[]) {
    this.#bytes = bytes;
    this.#tokens = tokens;
  }

  whole(): CodeBlock {
    const block = this.#block();
    this.#takes(";");
    if (this.#at < this.#tokens.length) throw this.#unexpected();
    return block;
  }

  #block(): CodeBlock {
    if (this.#isNext("<<")) throw notSupported("a label in DO");
    if (this.#takes("declare") && !this.#isNext("begin")) throw notSupported("DECLARE in DO");
    this.#expect("begin");
    const steps = this.#steps();
    const handlers: CodeHandler[] = [];
    if (this.#takes("exception")) {
      do handlers.push(this.#handler());
      while (this.#isNext("when"));
    }
    this.#expect("end");
    return { steps, handlers };
  }

  #handler(): CodeHandler {
    this.#expect("when");
    const conditions: string[] = [];
    do {
      const isCode = this.#takes("sqlstate");
      const { text } = this.#next();
      conditions.push(isCode ? text.slice(1, -1) : text.toLowerCase());
    } while (this.#takes("or"));
    this.#expect("then");
    this.#handlerDepth++;
    const steps = this.#steps();
    this.#handlerDepth--;
    return { conditions, steps };
  }

  #steps(): readonly CodeStep[] {
    if (++this.#depth > depthMax) {
      throw new SqlError("statement_too_complex", "stack depth limit exceeded");
    }
    const steps: CodeStep[] = [];
    while (!this.#isNext(...endsOfSteps)) {
      if (!this.#takes("null")) steps.push(this.#step());
      this.#expect(";");
    }
    this.#depth--;
    return steps;
  }

  #step(): CodeStep {
    const word = this.#tokens[this.#at]?.text.toLowerCase() ?? "";
    if (missingSteps.has(word)) throw notSupported(`${word.toUpperCase()} in DO`);
    if (this.#isNext("begin", "declare", "<<")) return { kind: "block", block: this.#block() };
    if (this.#takes("if")) return this.#if();
    if (this.#takes("raise")) return this.#raise();
    if (this.#takes("return")) return { kind: "return" };
    if (this.#takes("perform")) return { kind: "perform", text: this.#textUntil(";") };
    if (!this.#takes("execute")) return { kind: "sql", text: this.#textUntil(";") };
    const text = this.#textUntil(";", "using", "into");
    if (!this.#isNext(";")) throw notSupported("EXECUTE with USING or INTO in DO");
    return { kind: "execute", text };
  }

  #if(): CodeStep {
    const branches = [];
    do {
      const condition = this.#textUntil("then");
      this.#expect("then");
      branches.push({ condition, steps: this.#steps() });
    } while (this.#takes("elsif") || this.#takes("elseif"));
    const otherwise = this.#takes("else") ? this.#steps() : [];
    this.#expect("end");
    this.#expect("if");
    return { kind: "if", branches, otherwise };
  }

  #raise(): RaiseStep {
    const level = raiseLevels.find((one) => this.#takes(one)) ?? "exception";
    const message: CodeText[] = [];
    if (!this.#isNext(";", "using")) {
      const isFormat = this.#tokens[this.#at]?.tokenName === "SCONST";
      if (!isFormat) throw notSupported("RAISE of a condition by its name in DO");
      do message.push(this.#textUntil(",", ";", "using"));
      while (this.#takes(","));
    }
    const options = new Map<string, CodeText>();
    for (let word = "using"; this.#takes(word); word = ",") {
      const name = this.#next().text.toLowerCase();
      if (!raiseOptions.includes(name)) throw notSupported(`RAISE USING ${name.toUpperCase()}`);
      if (!this.#takes(":=")) this.#expect("=");
      options.set(name, this.#textUntil(",", ";"));
    }
    return { kind: "raise", level, message, options };
  }

  /** Up to one of the words that is in no parentheses. Not empty. */
  #textUntil(...ends: readonly string[]): CodeText {
    if (this.#isNext(...ends)) throw this.#unexpected();
    const parts: CodeText[number][] = [];
    let start = this.#tokens[this.#at]?.start ?? 0;
    let end = start;
    for (let depth = 0; depth > 0 || !this.#isNext(...ends);) {
      const token = this.#next();
      const word = token.text.toLowerCase();
      if (word === "(" || word === "[") depth++;
      if (word === ")" || word === "]") depth--;
      if (depth === 0 && word === "found" && ends.includes("then")) {
        throw notSupported("FOUND in DO");
      }
      ({ end } = token);
      if (this.#handlerDepth === 0 || (word !== "sqlerrm" && word !== "sqlstate")) continue;
      parts.push(this.#bytes.toString("utf8", start, token.start), { variable: word });
      start = end;
    }
    return [...parts, this.#bytes.toString("utf8", start, end)];
  }

  #isNext(...words: readonly string[]): boolean {
    return words.some((word) => isWord(this.#tokens[this.#at], word));
  }

  #takes(word: string): boolean {
    if (!this.#isNext(word)) return false;
    this.#at++;
    return true;
  }

  #expect(word: string): void {
    if (!this.#takes(word)) throw this.#unexpected();
  }

  #next(): Token {
    const token = this.#tokens[this.#at];
    if (token === undefined) throw this.#unexpected();
    this.#at++;
    return token;
  }

  #unexpected(): SqlError {
    const token = this.#tokens[this.#at];
    const where = token === undefined ? "at end of input" : `at or near "${token.text}"`;
    return new SqlError("syntax_error", `syntax error ${where}`);
  }
}
