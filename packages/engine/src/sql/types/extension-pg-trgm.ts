import { arrayOf } from "./array-text.ts";
import { oids } from "./builtin-types.ts";
import { bool, float4, scalar, text, textArray } from "./define.ts";
import type { Extension } from "./extensions.ts";
import type { EvalContext } from "./function.ts";
import { similarity, spendPatienceOn, trigramsOf, wordSimilarity } from "./trigrams.ts";

/** The settings from which on texts count as similar, with their defaults. */
export const thresholds = {
  "pg_trgm.similarity_threshold": 0.3,
  "pg_trgm.word_similarity_threshold": 0.6,
  "pg_trgm.strict_word_similarity_threshold": 0.5,
} as const;

export type ThresholdName = keyof typeof thresholds;

export function thresholdOf(name: ThresholdName, context: EvalContext | undefined): number {
  return Number(context?.settings?.show(name) ?? thresholds[name]);
}

/** One side of a comparison is mostly the same for all rows. */
function rememberingLast(): typeof trigramsOf {
  let last = { value: "", trigrams: trigramsOf("") };
  return (value) => {
    // Whether a call goes to a thread must not depend on the call before it.
    if (value === last.value) spendPatienceOn(value);
    else last = { value, trigrams: trigramsOf(value) };
    return last.trigrams;
  };
}

const [ofLeft, ofRight] = [rememberingLast(), rememberingLast()];

type Measure = (left: string, right: string) => number;

const ofTexts: Measure = (left, right) => similarity(ofLeft(left), ofRight(right));
const inText: Measure = (wanted, within) => wordSimilarity(ofLeft(wanted), within, false);
const inWords: Measure = (wanted, within) => wordSimilarity(ofLeft(wanted), within, true);

function commuted(measure: Measure): Measure {
  return (left, right) => measure(right, left);
}

const stable = { volatility: "stable" } as const;

function test(measure: Measure, threshold: ThresholdName) {
  const isSimilar = (left: string, right: string, context: EvalContext): boolean =>
    measure(left, right) >= thresholdOf(threshold, context);
  return (name: string) => ({
    ...scalar(name, [text, text], bool, isSimilar, stable),
    settingNames: [threshold],
  });
}

function distance(measure: Measure) {
  return (name: string) =>
    scalar(name, [text, text], float4, (left, right) => Math.fround(1 - measure(left, right)));
}

const limit = "pg_trgm.similarity_threshold";
const wordLimit = "pg_trgm.word_similarity_threshold";
const strictLimit = "pg_trgm.strict_word_similarity_threshold";

/** Each operator is a function under another name, too. */
const operators = [
  ["%", "similarity_op", test(ofTexts, limit)],
  ["<->", "similarity_dist", distance(ofTexts)],
  ["<%", "word_similarity_op", test(inText, wordLimit)],
  ["%>", "word_similarity_commutator_op", test(commuted(inText), wordLimit)],
  ["<<->", "word_similarity_dist_op", distance(inText)],
  ["<->>", "word_similarity_dist_commutator_op", distance(commuted(inText))],
  ["<<%", "strict_word_similarity_op", test(inWords, strictLimit)],
  ["%>>", "strict_word_similarity_commutator_op", test(commuted(inWords), strictLimit)],
  ["<<<->", "strict_word_similarity_dist_op", distance(inWords)],
  ["<->>>", "strict_word_similarity_dist_commutator_op", distance(commuted(inWords))],
] as const;

/** PostgreSQL sorts them by signed bytes. */
const signBits = 0x80_8080;

function shownTrigrams(value: string): readonly string[] {
  const sorted = Int32Array.from(trigramsOf(value), (trigram) => trigram ^ signBits).sort();
  return Array.from(sorted, (flipped) => {
    const trigram = flipped ^ signBits;
    const characters = String.fromCharCode(trigram >> 16, (trigram >> 8) & 0xff, trigram & 0xff);
    return /^[ a-z\d]+$/i.test(characters)
      ? characters
      : `0x${trigram.toString(16).padStart(6, "0")}`;
  });
}

function showLimit(context: EvalContext): number {
  return Math.fround(thresholdOf(limit, context));
}

function setLimit(value: number, context: EvalContext): number {
  context.settings?.set(limit, String(Number(value.toPrecision(7))), false);
  return showLimit(context);
}

/** Its class for GIN indexes is in `trigram-terms.ts`. */
export const pgTrgm: Extension = {
  name: "pg_trgm",
  version: "1.6",
  comment: "text similarity measurement and index searching based on trigrams",
  functions: [
    scalar("similarity", [text, text], float4, ofTexts),
    scalar("word_similarity", [text, text], float4, inText),
    scalar("strict_word_similarity", [text, text], float4, inWords),
    scalar("show_trgm", [text], textArray, (value) => arrayOf(oids.text, shownTrigrams(value))),
    scalar("show_limit", [], float4, showLimit, stable),
    scalar("set_limit", [float4], float4, setLimit, { volatility: "volatile" }),
    ...operators.map(([, name, define]) => define(name)),
  ],
  operators: operators.map(([symbol, , define]) => define(symbol)),
};
