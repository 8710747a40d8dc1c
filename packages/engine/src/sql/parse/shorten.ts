import type { Steps } from "#base/steps.ts";
import { CharacterIndex } from "./character-index.ts";
import { LexemeReader } from "./lexeme-reader.ts";
import { readList } from "./list-reader.ts";
import { withoutLongGaps } from "./long-gaps.ts";
import type { LongList } from "./long-list.ts";
import { longStringAt } from "./long-string.ts";
import { Cuts, SourceText, type Cut, type Shortened } from "./source-text.ts";

/** Shorter texts go to the grammar as they are: some milliseconds at most. */
export const longTextMin = 8_192;

/** A list shorter than both stays where it is. */
const listItemsMin = 128;
const listLengthMin = 2_048;

/** What stands in place of a list; which one it is, its place tells. */
const standIn = "$1";

/** Statements whose lists are read by nobody but the binder. */
const statementWords: ReadonlySet<string> = new Set([
  "select",
  "insert",
  "update",
  "delete",
  "with",
  "values",
  "explain",
  "prepare",
  "declare",
]);

/** A text of many statements goes to the grammar in pieces of at least so much. */
const pieceLengthMin = 16_384;

/**
 * Makes a text into pieces that the grammar can take one by one. It builds a tree in one go, at some microseconds for
 * each constant, and nobody else has a turn meanwhile. So the long lists are taken out and read here, in steps:
 * `IN (1, 2, …)` becomes `IN ($1)`, and `VALUES (1, 'a'), (2, 'b') …` becomes `VALUES ($1)`. Long strings become
 * empty ones, and are put back into the tree. Long gaps become short ones. A text of many statements is cut between them.
 */
export function* shorten(original: string): Steps<readonly SourceText[]> {
  const { text, gaps } = yield* withoutLongGaps(original);
  const reader = new LexemeReader(text);
  const pieces: Piece[] = [];
  let piece = new Piece(text, 0);
  let mayHoldLists = false;
  let isFirst = true;
  let depth = 0;
  let before = "";
  let isLiteral = false;
  while (reader.next()) {
    if (reader.endsStep()) yield;
    const isAfterLiteral = isLiteral;
    isLiteral = reader.kind === "literal";
    if (reader.kind === "word") {
      before = reader.end - reader.start > 8 ? "" : reader.word;
      if (isFirst) mayHoldLists = statementWords.has(before);
      // BEGIN ATOMIC … END holds statements of its own.
      if (before === "atomic") depth = Infinity;
      isFirst = false;
      continue;
    }
    if (isLiteral) {
      const mayCut = mayHoldLists && !isAfterLiteral;
      const value = mayCut ? longStringAt(text, reader.start, reader.end) : undefined;
      if (value !== undefined) piece.cutString(reader.start, reader.end, value);
    } else if (reader.isSign("(")) {
      const word = mayHoldLists && (before === "in" || before === "values") ? before : undefined;
      const found = word && (yield* readList(text, reader.start, word));
      if (found !== undefined && isLong(found.list, found.end - reader.start)) {
        piece.cut(reader.start + 1, found.end - 1, found.list);
        reader.end = found.end;
      } else {
        depth++;
      }
    } else if (reader.isSign(")")) {
      depth--;
    } else if (reader.isSign(";")) {
      isFirst = true;
      if (depth === 0 && reader.end - piece.start >= pieceLengthMin) {
        piece.end(reader.end);
        pieces.push(piece);
        piece = new Piece(text, reader.end);
      }
    }
    before = "";
  }
  if (pieces.length === 0 && piece.isWhole && gaps.length === 0) return [new SourceText(text)];
  piece.end(text.length);
  pieces.push(piece);
  const originalIndex = yield* CharacterIndex.steps(original);
  const whole = { original, originalIndex, gaps: new Cuts(gaps) };
  return pieces.map((each) => each.source(whole));
}

/** A part of the text that is put together anew without its long lists. */
class Piece {
  readonly start: number;
  readonly #original: string;
  readonly #parts: string[] = [];
  readonly #cuts: Cut[];
  readonly #lists = new Map<number, LongList>();
  readonly #strings = new Map<number, string>();
  #length = 0;
  #bytes = 0;
  /** Up to where the original has been taken over. */
  #copied: number;

  constructor(original: string, start: number) {
    this.#original = original;
    this.start = start;
    this.#copied = start;
    // What came before is a part that nothing stands for.
    this.#cuts = [{ start: 0, end: 0, originalStart: 0, originalEnd: start }];
  }

  /** It is the text itself so far. */
  get isWhole(): boolean {
    return this.start === 0 && this.#lists.size === 0 && this.#strings.size === 0;
  }

  cut(start: number, end: number, list: LongList): void {
    this.#add(this.#original.slice(this.#copied, start));
    this.#lists.set(this.#bytes, list);
    this.#replace(start, end, standIn);
  }

  cutString(start: number, end: number, value: string): void {
    this.#add(this.#original.slice(this.#copied, start));
    this.#strings.set(this.#bytes, value);
    this.#replace(start, end, "''");
  }

  #replace(start: number, end: number, by: string): void {
    const at = this.#length;
    this.#add(by);
    this.#cuts.push({ start: at, end: this.#length, originalStart: start, originalEnd: end });
    this.#copied = end;
  }

  end(end: number): void {
    this.#add(this.#original.slice(this.#copied, end));
  }

  source(whole: Pick<Shortened, "original" | "originalIndex" | "gaps">): SourceText {
    const [cuts, lists, strings] = [new Cuts(this.#cuts), this.#lists, this.#strings];
    return new SourceText(this.#parts.join(""), { ...whole, cuts, lists, strings });
  }

  #add(part: string): void {
    this.#parts.push(part);
    this.#length += part.length;
    this.#bytes += Buffer.byteLength(part);
  }
}

function isLong(list: LongList, length: number): boolean {
  // One item may be no list at all: position(a IN (b)).
  if (list.length === 1) return false;
  return list.length >= listItemsMin || length >= listLengthMin;
}
