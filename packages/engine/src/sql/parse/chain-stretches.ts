import type { Steps } from "#base/steps.ts";
import { LexemeReader } from "./lexeme-reader.ts";

/** Lists whose terms stand between commas: the items of `IN (…)` and `ARRAY[…]`, and what follows these three words. */
type CommaLink = "," | "select" | "with" | "values";

/** What stands between the terms of a chain. */
export type Link = "or" | "and" | "when" | "union" | CommaLink;

/** Whole terms from the middle of a chain: its link stands right before `start` and right after `end`. */
export interface Stretch {
  readonly link: Link;
  readonly start: number;
  readonly end: number;
}

/** Words at which the expression ends that a chain of ANDs or ORs is. */
const ending: ReadonlySet<string> = new Set(
  "then else select where group order having limit offset set on using returning as join union intersect except".split(
    " ",
  ),
);

/** The chains between two brackets, or between CASE and END. */
interface Level {
  readonly isCase: boolean;
  /** The list that a comma continues; undefined: none that is taken in stretches. */
  comma: CommaLink | undefined;
  /** Of each chain that is going on: the terms since its last stretch. */
  readonly open: Map<Link, { readonly start: number; nextStart: number }>;
  /** The next AND belongs to a BETWEEN. */
  isBetween: boolean;
}

/**
 * Finds stretches of `lengthMin` to three times as many characters in the long chains of a text, such as programs
 * write them: `a = 1 OR a = 2 OR …`, `CASE WHEN … WHEN …`, `IN ((1, 2), (3, 4), …)`, `WITH a AS (…), b AS (…), …`. They come in order and do not
 * overlap. This reads lexemes only, and may be wrong: the grammar has the last word.
 */
export function* findStretches(text: string, lengthMin: number): Steps<readonly Stretch[]> {
  const reader = new LexemeReader(text);
  const stretches: Stretch[] = [];
  const around: Level[] = [];
  let level = newLevel(false);
  const enter = (inner: Level): void => {
    around.push(level);
    level = inner;
  };
  const leave = (): void => {
    level = around.pop() ?? newLevel(false);
  };
  const beginList = (comma: CommaLink | undefined): void => {
    if (level.comma !== undefined) level.open.delete(level.comma);
    level.comma = comma;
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
  while (reader.next()) {
    if (reader.endsStep()) yield;
    // No word that matters is longer.
    const word = reader.kind === "word" && reader.end - reader.start <= 9 ? reader.word : "";
    if (word === "and") {
      if (!level.isBetween) meet(word);
      level.isBetween = false;
    } else if (word === "or") {
      level.open.delete("and");
      meet(word);
    } else if (word === "when") {
      endConditions();
      if (level.isCase) meet(word);
    } else if (reader.isSign(",")) {
      endConditions();
      if (level.comma !== undefined) meet(level.comma);
    } else if (word === "between") level.isBetween = true;
    else if (word === "case") enter(newLevel(true));
    else if (word === "end" && level.isCase) leave();
    else if (reader.isSign(";")) level = newLevel(level.isCase);
    else if (ending.has(word)) {
      endConditions();
      level.isBetween = false;
      if (word !== "then") level.open.delete("when");
      if (word !== "as") beginList(word === "select" ? word : undefined);
      if (word === "union") meet(word);
    } else if (word === "values") beginList(word);
    // WITH also stands in TIMESTAMP WITH TIME ZONE, and FROM in IS DISTINCT FROM.
    else if (word === "with" && !before.startsWith("time")) beginList(word);
    else if (word === "from" && before !== "distinct") beginList(undefined);
    else if (reader.isSign("(") || reader.isSign("[")) {
      enter(newLevel(false, before === "in" || before === "array" ? "," : undefined));
    } else if (reader.isSign(")") || reader.isSign("]")) leave();
    before = word;
  }
  return stretches;
}

function newLevel(isCase: boolean, comma?: CommaLink): Level {
  return { isCase, comma, open: new Map(), isBetween: false };
}
