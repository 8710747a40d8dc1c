import { SqlError } from "#base/errors.ts";
import { compareText, utf8Length } from "#sql/types/text-order.ts";

/* The text of a tsvector: 'cat':3A 'fat':2,11. */

/** From the lightest on. A weight is its place here. */
export const weightLetters = "DCBA";

export interface Occurrence {
  readonly position: number;
  readonly weight: number;
}

/** In the order of their positions. None: they are not known. */
export type Occurrences = readonly Occurrence[];

/** In the order of the words. */
export type Lexemes = ReadonlyMap<string, Occurrences>;

export const positionMax = 16_383;
const occurrencesMax = 256;
const wordBytesMax = 2_046;

const quotedWord = /'((?:[^'\\]|''|\\.)+)'(?!')/sy;

export interface ReadWord {
  readonly word: string;
  readonly end: number;
}

/** A word in quotes, or one that `bare` matches. Undefined: there is none at this place. */
export function readWord(text: string, start: number, bare: RegExp): ReadWord | undefined {
  const isQuoted = text[start] === "'";
  const pattern = isQuoted ? quotedWord : bare;
  pattern.lastIndex = start;
  const [whole, inner = whole] = pattern.exec(text) ?? [];
  if (whole === undefined || inner === undefined) return undefined;
  const word = inner.replaceAll(isQuoted ? /\\(.)|'(')/gs : /\\(.)/gs, (part) => part.slice(1));
  const bytes = utf8Length(word);
  if (bytes <= wordBytesMax) return { word, end: start + whole.length };
  throw new SqlError(
    "program_limit_exceeded",
    `word is too long (${bytes} bytes, max ${wordBytesMax} bytes)`,
  );
}

export function quoteWord(word: string): string {
  return `'${word.replaceAll(/['\\]/g, "$&$&")}'`;
}

export function skipBlanks(text: string, start: number): number {
  let at = start;
  while (/\s/.test(text[at] ?? "")) at++;
  return at;
}

const bareWord = /(?:[^\s\\]|\\.)(?:[^\s:\\]|\\.)*/sy;
const occurrenceList = /:(\d+[a-d*]?(?:,\d+[a-d*]?)*)(?!\S)/iy;

export function parseLexemes(text: string): Lexemes {
  const invalid = (problem = "syntax error") =>
    new SqlError("syntax_error", `${problem} in tsvector: "${text}"`);
  const found: (readonly [string, Occurrences])[] = [];
  for (let at = skipBlanks(text, 0); at < text.length; at = skipBlanks(text, at)) {
    const read = readWord(text, at, bareWord);
    if (read === undefined) throw invalid();
    at = read.end;
    let occurrences: Occurrences = [];
    if (text[at] === ":") {
      occurrenceList.lastIndex = at;
      occurrences = occurrenceList.exec(text)?.[1]?.split(",").map(parseOccurrence) ?? [];
      if (occurrences.length === 0) throw invalid();
      if (occurrences.some(({ position }) => position === 0)) throw invalid("wrong position info");
      at = occurrenceList.lastIndex;
    }
    found.push([read.word, occurrences]);
  }
  return lexemesOf(found);
}

function parseOccurrence(text: string): Occurrence {
  const letter = text.slice(-1).toUpperCase().replace("*", "A");
  const position = Math.min(Number.parseInt(text, 10), positionMax);
  return { position, weight: Math.max(0, weightLetters.indexOf(letter)) };
}

/** Each word once, and each of its positions once, with the greatest weight that it has there. */
export function lexemesOf(entries: Iterable<readonly [string, Occurrences]>): Lexemes {
  const byWord = new Map<string, Map<number, number>>();
  for (const [word, occurrences] of entries) {
    const weights = byWord.get(word) ?? new Map<number, number>();
    byWord.set(word, weights);
    for (const { position, weight } of occurrences) {
      weights.set(position, Math.max(weight, weights.get(position) ?? 0));
    }
  }
  const inOrder = (weights: ReadonlyMap<number, number>): Occurrences =>
    Array.from(weights, ([position, weight]) => ({ position, weight }))
      .sort((a, b) => a.position - b.position)
      .slice(0, occurrencesMax);
  const words = [...byWord].sort(([a], [b]) => compareText(a, b));
  return new Map(words.map(([word, weights]) => [word, inOrder(weights)]));
}

export function formatLexemes(lexemes: Lexemes): string {
  const shown = ({ position, weight }: Occurrence): string =>
    `${position}${weight === 0 ? "" : weightLetters[weight]}`;
  return Array.from(lexemes, ([word, occurrences]) =>
    occurrences.length === 0
      ? quoteWord(word)
      : `${quoteWord(word)}:${occurrences.map(shown).join(",")}`,
  ).join(" ");
}
