import { SqlError } from "#base/errors.ts";
import { layoutKeeper } from "#base/layout-keeper.ts";
import type { CopyFormat } from "#sql/bind/copy-format.ts";
import { notPlain, type PlainLines } from "./copy-plain-lines.ts";

/** A line longer than this is refused, as a value of that size would be. */
const lineLengthMax = 64 * 1024 * 1024;

/** The line ending of the data. The first line determines it. */
type LineEnd = "\n" | "\r" | "\r\n";

/** Where a line ends and the next one begins. */
interface Cut {
  readonly end: number;
  readonly next: number;
  /** A backslash and a point: the data end here, whatever follows. */
  readonly isLast: boolean;
}

const lineFeed = 0x0a;
const carriageReturn = 0x0d;
const backslash = 0x5c;

const special = /[\r\\]/g;

/** The end of a line lies beyond what has come so far. */
const more = undefined;

export function malformed(message: string, hint?: string): SqlError {
  return new SqlError("bad_copy_file_format", message, { hint });
}

const keepLayout = layoutKeeper();

/**
 * Cuts text that comes in pieces into lines, by PostgreSQL's rules:
 *
 * - A line end that a backslash (text) or quotes (CSV) protect is data.
 * - Whatever else could end a line, but does not end the first one, is refused.
 * - `\.` ends the data: anywhere in text format, alone on its line in CSV.
 */
export class CopyLines {
  readonly #format: CopyFormat;
  /** What has come of the line and is searched: joined when its end has come, not with each piece. */
  #head = "";
  #rest = "";
  /** Position in #rest where the search for the end of the line continues. */
  #searched = 0;
  /** The first line feed from there on, and the first of the others; before it if that has to be looked for. */
  #nextLineFeed = -1;
  #nextSpecial = -1;
  #isQuoted = false;
  #isEscaped = false;
  #lineEnd: LineEnd | undefined;
  #isLastPiece = false;
  #isEnded = false;
  #isInLine = false;
  /** `cut` has just given a line, and the next one begins at #searched. */
  #isBetweenLines = false;
  /**
   * Number of the line that was returned last, or that is being read. Line breaks inside quotes count too.
   */
  lineNumber = 0;
  /** Lines handed out. */
  count = 0;

  constructor(format: CopyFormat) {
    this.#format = format;
    keepLayout(this);
  }

  /** The lines that a piece completes; with the last one, also what is left. */
  *cut(text: string, isLastPiece: boolean): Generator<string> {
    if (this.#isEnded) return;
    this.#isLastPiece = isLastPiece;
    this.#rest = this.#rest === "" ? text : this.#rest + text;
    this.#nextLineFeed = -1;
    this.#nextSpecial = -1;
    let start = 0;
    for (;;) {
      if (!this.#isInLine) this.lineNumber++;
      this.#isInLine = true;
      const cut = this.#format.kind === "text" ? this.#findTextEnd() : this.#findCsvEnd(start);
      if (cut === more) break;
      this.#isInLine = false;
      this.#isEnded = cut.isLast;
      if (!cut.isLast || cut.end > start || this.#head !== "") {
        this.count++;
        const line = this.#head + this.#rest.slice(start, cut.end);
        this.#head = "";
        this.#searched = cut.next;
        this.#isBetweenLines = !cut.isLast;
        yield line;
        this.#isBetweenLines = false;
      }
      if (cut.isLast) return;
      start = this.#searched;
    }
    this.#head += this.#rest.slice(start, this.#searched);
    this.#rest = this.#rest.slice(this.#searched);
    this.#searched = 0;
    if (this.#head.length + this.#rest.length > lineLengthMax) {
      throw new SqlError("program_limit_exceeded", "a line of COPY is too long");
    }
    const last = this.#head + this.#rest;
    if (!isLastPiece || last === "") return;
    this.count++;
    yield last;
  }

  /** While `cut` waits behind a line: takes the next one from it, if that is plain. `plain` has its fields then. */
  takePlain(plain: PlainLines): string | undefined {
    const lineEnd = this.#lineEnd;
    if (!this.#isBetweenLines || lineEnd === undefined) return undefined;
    const [rest, start] = [this.#rest, this.#searched];
    const end = plain.split(rest, start);
    if (end === notPlain || rest[end] !== lineEnd[0]) return undefined;
    if (lineEnd.length > 1 && rest[end + 1] !== lineEnd[1]) return undefined;
    this.#searched = end + lineEnd.length;
    this.lineNumber++;
    this.count++;
    return rest.slice(start, end);
  }

  #findTextEnd(): Cut | undefined {
    const rest = this.#rest;
    for (;;) {
      const at = this.#findSpecial();
      this.#searched = at;
      if (at === rest.length) return more;
      if (rest[at] !== "\\") return this.#endAt(at);
      if (at + 1 === rest.length && !this.#isLastPiece) return more;
      if (rest[at + 1] !== ".") {
        this.#searched = Math.min(at + 2, rest.length);
        continue;
      }
      const marker = this.#endOfData(at);
      if (marker === "none") throw malformed("end-of-copy marker corrupt");
      return marker;
    }
  }

  /** Most text has nothing special but its line ends. */
  #findSpecial(): number {
    const rest = this.#rest;
    if (this.#nextSpecial < this.#searched) {
      special.lastIndex = this.#searched;
      this.#nextSpecial = special.exec(rest)?.index ?? rest.length;
    }
    if (this.#nextLineFeed < this.#searched) {
      const at = rest.indexOf("\n", this.#searched);
      this.#nextLineFeed = at === -1 ? rest.length : at;
    }
    return Math.min(this.#nextLineFeed, this.#nextSpecial);
  }

  #findCsvEnd(start: number): Cut | undefined {
    const rest = this.#rest;
    const quote = this.#format.quote.charCodeAt(0);
    const escape =
      this.#format.escape === this.#format.quote ? -1 : this.#format.escape.charCodeAt(0);
    for (let at = this.#searched; at < rest.length; at++) {
      const char = rest.charCodeAt(at);
      const wasEscaped = this.#isEscaped;
      if (
        char > carriageReturn &&
        char !== quote &&
        char !== escape &&
        char !== backslash &&
        !wasEscaped
      )
        continue;
      this.#searched = at;
      this.#isEscaped = char === escape && this.#isQuoted && !wasEscaped;
      if (char === quote && !this.#isEscaped && !wasEscaped) this.#isQuoted = !this.#isQuoted;
      if (this.#isQuoted) {
        if (char === (this.#lineEnd === "\n" ? lineFeed : carriageReturn)) this.lineNumber++;
      } else if (char === lineFeed || char === carriageReturn) {
        return this.#endAt(at);
      } else if (char === backslash && at === start && this.#head === "") {
        if (at + 1 === rest.length && !this.#isLastPiece) return more;
        const marker = rest[at + 1] === "." ? this.#endOfData(at) : "none";
        if (marker !== "none") return marker;
      }
    }
    this.#searched = rest.length;
    return more;
  }

  /** The line end at this place, which must be like the first one. */
  #endAt(at: number): Cut | undefined {
    const rest = this.#rest;
    const isReturn = rest[at] === "\r";
    if (isReturn && (this.#lineEnd === undefined || this.#lineEnd === "\r\n")) {
      if (at + 1 === rest.length && !this.#isLastPiece) return more;
      if (rest[at + 1] === "\n") {
        this.#lineEnd = "\r\n";
        return { end: at, next: at + 2, isLast: false };
      }
    }
    this.#lineEnd ??= isReturn ? "\r" : "\n";
    if (this.#lineEnd !== rest[at]) throw this.#strayLineEnd(isReturn);
    return { end: at, next: at + 1, isLast: false };
  }

  #strayLineEnd(isReturn: boolean): SqlError {
    const what = isReturn ? "carriage return" : "newline";
    return this.#format.kind === "text"
      ? malformed(
          `literal ${what} found in data`,
          `Use "${isReturn ? "\\r" : "\\n"}" to represent ${what}.`,
        )
      : malformed(`unquoted ${what} found in data`, `Use quoted CSV field to represent ${what}.`);
  }

  /**
   * Interprets the backslash and point at this position: the end of the data, or "none" if no line ends after
   * them.
   */
  #endOfData(at: number): Cut | "none" | undefined {
    const rest = this.#rest;
    let after = at + 2;
    const isPair = this.#lineEnd === "\r\n";
    if (after + (isPair ? 1 : 0) >= rest.length && !this.#isLastPiece) return more;
    if (isPair) {
      if (rest[after] === "\n" && this.#format.kind === "text") throw otherLineEnd();
      if (rest[after] !== "\r") return "none";
      after++;
    }
    const last = rest[after];
    if (last !== "\r" && last !== "\n") return "none";
    if (this.#lineEnd !== undefined && !this.#lineEnd.endsWith(last)) throw otherLineEnd();
    return { end: at, next: rest.length, isLast: true };
  }
}

function otherLineEnd(): SqlError {
  return malformed("end-of-copy marker does not match previous newline style");
}
