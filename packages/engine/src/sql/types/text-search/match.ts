import { SqlError } from "#base/errors.ts";
import { weightLetters, type Lexemes, type Occurrences } from "./lexemes.ts";
import type { TextQuery, WordQuery } from "./query.ts";

/** tsvector @@ tsquery. A phrase does not match words whose positions are not known. */
export function matches(lexemes: Lexemes, query: TextQuery): boolean {
  return holds({ lexemes, stepsLeft: stepsMax }, query);
}

/** Words that prefixes are compared with, and positions of phrases. Each word of a query may meet all of a document. */
const stepsMax = 1_000_000;

interface Searched {
  readonly lexemes: Lexemes;
  stepsLeft: number;
}

function count(searched: Searched, steps: number): void {
  searched.stepsLeft -= steps;
  if (searched.stepsLeft >= 0) return;
  throw new SqlError("statement_too_complex", "tsquery is too complex for this tsvector");
}

function holds(searched: Searched, query: TextQuery): boolean {
  switch (query.kind) {
    case "word":
      return candidates(searched, query).some(
        (all) => all.length === 0 || positionsOf(all, query).length > 0,
      );
    case "!":
      return !holds(searched, query.of);
    case "&":
      return holds(searched, query.left) && holds(searched, query.right);
    case "|":
      return holds(searched, query.left) || holds(searched, query.right);
    case "<->": {
      const places = placesOf(searched, query);
      return places !== undefined && !isNowhere(places);
    }
  }
}

function candidates(searched: Searched, { word, isPrefix }: WordQuery): readonly Occurrences[] {
  const { lexemes } = searched;
  if (!isPrefix) {
    const found = lexemes.get(word);
    return found === undefined ? [] : [found];
  }
  count(searched, lexemes.size);
  const found: Occurrences[] = [];
  lexemes.forEach((all, one) => {
    if (one.startsWith(word)) found.push(all);
  });
  return found;
}

function positionsOf(occurrences: Occurrences, { weights }: WordQuery): readonly number[] {
  return occurrences
    .filter(({ weight }) => weights === "" || weights.includes(weightLetters.charAt(weight)))
    .map(({ position }) => position);
}

/** Where a part of a phrase ends. */
interface Places {
  readonly ends: ReadonlySet<number>;
  /** It matches everywhere but there. */
  readonly isNegated: boolean;
  /** From its first word to its last. */
  readonly width: number;
}

const nowhere: Places = { ends: new Set(), isNegated: false, width: 0 };

function isNowhere({ ends, isNegated }: Places): boolean {
  return ends.size === 0 && !isNegated;
}

/** Undefined: it depends on positions that are not known. */
function placesOf(searched: Searched, query: TextQuery): Places | undefined {
  if (query.kind === "word") {
    const found = candidates(searched, query);
    if (found.some((all) => all.length === 0)) return undefined;
    const positions = found.flatMap((all) => positionsOf(all, query));
    count(searched, positions.length);
    return { ...nowhere, ends: new Set(positions) };
  }
  if (query.kind === "!") {
    const inner = placesOf(searched, query.of);
    return inner && { ...inner, isNegated: !inner.isNegated };
  }
  const sides = [placesOf(searched, query.left), placesOf(searched, query.right)];
  const lacking = sides.filter((side) => side !== undefined && isNowhere(side)).length;
  if (lacking >= (query.kind === "|" ? 2 : 1)) return nowhere;
  const [left, right] = sides.map((side) => (side && isNowhere(side) ? nowhere : side));
  if (left === undefined || right === undefined) return undefined;
  count(searched, left.ends.size + right.ends.size);
  const isPhrase = query.kind === "<->";
  const width = isPhrase
    ? left.width + query.distance + right.width
    : Math.max(left.width, right.width);
  const first = moved(left, width - left.width);
  const second = moved(right, isPhrase ? 0 : width - right.width);
  const join = (one: boolean, other: boolean) => (query.kind === "|" ? one || other : one && other);
  const isNegated = join(left.isNegated, right.isNegated);
  const holdsAt = (end: number): boolean =>
    join(first.has(end) !== left.isNegated, second.has(end) !== right.isNegated);
  const ends = new Set([...first, ...second].filter((end) => holdsAt(end) !== isNegated));
  return { ends, isNegated, width };
}

function moved({ ends }: Places, by: number): ReadonlySet<number> {
  return new Set(Array.from(ends, (end) => end + by));
}

/** Words of which a matching document has all, or any. All of none: nothing is known. */
export interface NeededWords {
  readonly mode: "all" | "any";
  readonly words: readonly string[];
}

const unknown: NeededWords = { mode: "all", words: [] };

export function neededWords(query: TextQuery): NeededWords {
  if (query.kind === "!") return unknown;
  if (query.kind === "word") return query.isPrefix ? unknown : { mode: "all", words: [query.word] };
  const sides = [neededWords(query.left), neededWords(query.right)];
  if (query.kind === "|") {
    if (sides.some(({ words }) => words.length === 0)) return unknown;
    const some = sides.flatMap(({ mode, words }) => (mode === "any" ? words : words.slice(0, 1)));
    return { mode: "any", words: some };
  }
  const all = sides.flatMap(({ mode, words }) => (mode === "all" ? words : []));
  if (all.length > 0) return { mode: "all", words: all };
  return sides.find(({ mode }) => mode === "any") ?? unknown;
}
