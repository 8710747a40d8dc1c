import { SqlError } from "#base/errors.ts";
import type { Steps } from "#base/steps.ts";
import { tooDeep } from "./grammar.ts";
import { LexemeReader } from "./lexeme-reader.ts";

/** Nothing shorter can nest so deep that it would matter. */
const deepTextMin = 8_192;

/**
 * Deepest nesting that the parser gets to see, in terms of `1+1+…`: it has its end at some 7,400 of them. What
 * comes after the parser ends earlier, and without harm.
 */
const nestingMax = 6_000;

/**
 * Words and operators of a statement. Each pass of the optimiser goes over all of them in one go, and with more it would
 * cost the node its leases. Values do not count: drivers write lists of millions as `ARRAY[…]`.
 */
const wordsMax = 1_000_000;

/** A function's brackets need more of the stack than an operator does, and a query's more again. */
const bracketWeight = 1;
const callWeight = 2;
const queryWeight = 3;

/** Words that take what stands before them as their operand, so that a chain of them nests. */
const chaining: ReadonlyMap<string, number> = new Map([
  ["not", 1],
  ["is", 1],
  ["isnull", 1],
  ["notnull", 1],
  ["like", 1],
  ["ilike", 1],
  ["collate", 2],
  ["at", 2],
]);

/** The same for whole queries and tables. */
const joining: ReadonlySet<string> = new Set(["union", "intersect", "except", "join"]);

/** Words after which an expression begins that is no operand of the one before. */
const separating: ReadonlySet<string> = new Set(
  "and or when then else select from where group order having limit offset set on using values returning as".split(
    " ",
  ),
);

interface Level {
  /** All that is around it. */
  readonly base: number;
  readonly isCase: boolean;
  /** Operators that stand one in the other. */
  chain: number;
  /** Queries and tables that do. */
  joins: number;
}

/**
 * Refuses a text whose tree would be too deep for the parser, which cannot defend itself. Brackets count, and so
 * do chains without any: `1+1+1` is (1+1)+1. AND and OR make one level of any number. Errors: 54001, and 54000
 * for a statement that is too wide.
 */
export function* requireShallow(text: string): Steps<void> {
  if (text.length < deepTextMin) return;
  const reader = new LexemeReader(text);
  const levels: Level[] = [];
  let level: Level = { base: 0, isCase: false, chain: 0, joins: 0 };
  const open = (weight: number, isCase: boolean): void => {
    levels.push(level);
    const base = level.base + level.chain + level.joins + weight;
    level = { base, isCase, chain: 0, joins: 0 };
  };
  const close = (): void => {
    level = levels.pop() ?? { base: 0, isCase: false, chain: 0, joins: 0 };
  };
  let isAfterWord = false;
  let words = 0;
  while (reader.next()) {
    if (reader.endsStep()) yield;
    if ((reader.kind === "word" || reader.kind === "operator") && ++words > wordsMax)
      throw tooWide();
    const wasAfterWord = isAfterWord;
    isAfterWord = reader.kind === "word";
    if (reader.kind === "operator") {
      level.chain++;
    } else if (reader.kind === "word") {
      // No word that matters is longer.
      if (reader.end - reader.start > 9) continue;
      const { word } = reader;
      if (word === "case") open(callWeight, true);
      else if (word === "end" && level.isCase) close();
      else if (separating.has(word)) level.chain = 0;
      else if (joining.has(word)) level.joins++;
      else level.chain += chaining.get(word) ?? 0;
      if (word === "select" && level.joins === 0) level.joins = queryWeight;
    } else if (reader.kind === "sign") {
      if (reader.isSign("(") || reader.isSign("[")) {
        open(wasAfterWord ? callWeight : bracketWeight, false);
      } else if (reader.isSign(")") || reader.isSign("]")) {
        while (level.isCase && levels.length > 0) close();
        close();
      } else if (reader.isSign(",")) {
        level.chain = 0;
      } else if (reader.isSign(";") && levels.length === 0) {
        level = { base: 0, isCase: false, chain: 0, joins: 0 };
      }
    }
    if (level.base + level.chain + level.joins > nestingMax) throw tooDeep();
  }
}

function tooWide(): SqlError {
  return new SqlError(
    "program_limit_exceeded",
    `statement has more than ${wordsMax} words and operators`,
    {
      hint: "Give the values as a list, with IN, VALUES or an array, or use several statements.",
    },
  );
}
