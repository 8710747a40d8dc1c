import type { Steps } from "#sql/types/steps.ts";
import { LexemeReader } from "./lexeme-reader.ts";

/** What stands between the terms of a chain. Commas count only in `IN (…)` and `ARRAY[…]`. */
export type Link = "or" | "and" | "when" | ",";

/** Whole terms from the middle of a chain: its link stands right before `start` and right after `end`. */
export interface Stretch {
  readonly link: Link;
  readonly start: number;
  readonly end: number;
}

/** Lexemes read in one go. */
const stepLexemes = 4_096;

/** Words at which the expression ends that a chain of ANDs or ORs is. */
const ending: ReadonlySet<string> = new Set(
  "then else select where group order having limit offset set on using returning as join union intersect except".split(
    " ",
  ),
);

/** The chains between two brackets, or between CASE and END. */
interface Level {
  readonly kind: "case" | "list" | "other";
  /** Of each chain that is going on: the terms since its last stretch. */
  readonly open: Map<Link, { readonly start: number; nextStart: number }>;
  /** The next AND belongs to a BETWEEN. */
  isBetween: boolean;
}

/**
 * Finds stretches of `lengthMin` to three times as many characters in the long chains of a text, such as programs
 * write them: `a = 1 OR a = 2 OR …`, `CASE WHEN … WHEN …`, `IN ((1, 2), (3, 4), …)`. They come in order and do not
 * overlap. This reads lexemes only, and may be wrong: the grammar has the last word.
 */
export function* findStretches(text: string, lengthMin: number): Steps<readonly Stretch[]> {
  const reader = new LexemeReader(text);
  const stretches: Stretch[] = [];
  const around: Level[] = [];
  let level = newLevel("other");
  const enter = (kind: Level["kind"]): void => {
    around.push(level);
    level = newLevel(kind);
  };
  const leave = (): void => {
    level = around.pop() ?? newLevel("other");
  };
  const endConditions = (): void => {
    level.open.delete("and");
    level.open.delete("or");
  };
  const meet = (link: Link): void => {
    const { start: end, end: nextStart } = reader;
    const terms = level.open.get(link);
    const takenUntil = stretches.at(-1)?.end ?? 0;
    // A term that is long by itself stays, and so does one that has given a stretch of its own.
    const isBroken = terms && (end - terms.nextStart > 2 * lengthMin || terms.start < takenUntil);
    if (terms !== undefined && isBroken !== true) {
      if (end - terms.start < lengthMin) return void (terms.nextStart = nextStart);
      stretches.push({ link, start: terms.start, end });
    }
    level.open.set(link, { start: nextStart, nextStart });
  };
  let before = "";
  for (let count = 1; reader.next(); count++) {
    if (count % stepLexemes === 0) yield;
    // No word that matters is longer.
    const word = reader.kind === "word" && reader.end - reader.start <= 9 ? reader.word : "";
    if (word === "and") {
      if (!level.isBetween) meet(word);
      level.isBetween = false;
    } else if (word === "or") {
      level.open.delete("and");
      meet(word);
    } else if (word === "when" || reader.isSign(",")) {
      endConditions();
      if (level.kind === (word === "when" ? "case" : "list")) meet(word === "when" ? word : ",");
    } else if (word === "between") level.isBetween = true;
    else if (word === "case") enter("case");
    else if (word === "end" && level.kind === "case") leave();
    else if (ending.has(word) || reader.isSign(";")) {
      if (word === "then") endConditions();
      else level = newLevel(level.kind === "case" ? "case" : "other");
    } else if (reader.isSign("(") || reader.isSign("[")) {
      enter(before === "in" || before === "array" ? "list" : "other");
    } else if (reader.isSign(")") || reader.isSign("]")) leave();
    before = word;
  }
  return stretches;
}

function newLevel(kind: Level["kind"]): Level {
  return { kind, open: new Map(), isBetween: false };
}
