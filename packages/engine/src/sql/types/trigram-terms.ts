import { thresholdOf, type ThresholdName } from "./extension-pg-trgm.ts";
import type { TermClass, TermOperator, WantedTerms } from "./index-terms.ts";
import { shareOf, TrigramCursor, trigramsOf } from "./trigrams.ts";

export const trigramClassName = "gin_trgm_ops";

/** Each trigram of what is searched for takes a cursor in the index. Of a pattern some will do; a longer text reads the table. */
const searchedLengthMax = 256;
const patternTermsMax = 24;

const everyRow: WantedTerms = { mode: "all", terms: new Set() };

const thresholdNames: Readonly<Partial<Record<TermOperator, ThresholdName>>> = {
  "%": "pg_trgm.similarity_threshold",
  "%>": "pg_trgm.word_similarity_threshold",
  "%>>": "pg_trgm.strict_word_similarity_threshold",
};

/** gin_trgm_ops: each trigram is a term. */
export const trigramTerms: TermClass = {
  operators: ["~~", "~~*", "%", "%>", "%>>"],
  termsOf(value) {
    return new Set(this.termsIn(value));
  },
  termsIn: (value) =>
    typeof value === "string" ? termsOf(new TrigramCursor(oneSigma(value))) : [],
  wantedBy(operator, value, context) {
    if (typeof value !== "string") return everyRow;
    const threshold = thresholdNames[operator];
    if (threshold === undefined) return wantedByPattern(value);
    return wantedBySimilarity(value, thresholdOf(threshold, context));
  },
};

/** ILIKE tells no difference between Σ, σ and ς, so the index has one letter for all three. */
function oneSigma(text: string): string {
  return text.replaceAll("ς", "σ");
}

function* termsOf(cursor: TrigramCursor): Generator<string> {
  while (cursor.next()) {
    const { trigram } = cursor;
    yield String.fromCharCode(trigram >> 16, (trigram >> 8) & 0xff, trigram & 0xff);
  }
}

/** A text that matches has all the trigrams of what stands between the wildcards. */
function wantedByPattern(pattern: string): WantedTerms {
  const start = pattern.slice(0, searchedLengthMax).replace(/[\ud800-\udbff]$/, "");
  const terms: string[] = [];
  for (const { 0: written, index } of start.matchAll(/(?:[^%_\\]|\\.)+/gs)) {
    const ends = { isAtStart: index === 0, isAtEnd: index + written.length === pattern.length };
    const literal = written.replaceAll(/\\(.)/gs, "$1");
    terms.push(...termsOf(new TrigramCursor(oneSigma(literal), ends)));
  }
  return { mode: "all", terms: new Set(terms.slice(0, patternTermsMax)) };
}

/** No similarity is above the share of the searched text's trigrams that a row has. */
function wantedBySimilarity(text: string, threshold: number): WantedTerms {
  if (text.length > searchedLengthMax) return everyRow;
  const { size } = trigramsOf(text);
  let common = 0;
  while (common <= size && shareOf(common, size, common) < threshold) common++;
  const terms = trigramTerms.termsOf(text);
  // Trigrams that differ only in their sigma are one term.
  const countMin = common - Math.max(0, size - terms.size);
  return countMin > 0 ? { mode: "any", terms, countMin } : everyRow;
}
