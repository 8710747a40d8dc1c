import { SqlError } from "#base/errors.ts";
import type { Steps } from "#base/steps.ts";
import { isLongText, parseInSteps, parseStatements } from "#sql/parse/parser.ts";
import type { ParsedStatement } from "#sql/parse/parser.ts";
import { LruCache, SegmentedCache } from "./lru-cache.ts";
import type { PlannedQuery } from "./planned-query.ts";

export interface StatementCacheLimits {
  readonly textsMax: number;
  readonly plansMax: number;
  /** Longer texts are kept apart, since most are loads that do not come again. */
  readonly textLengthMax: number;
  /** Of all those together, and once more of those that have come again. */
  readonly longTextsLengthMax: number;
  readonly statementLengthMax: number;
}

export const defaultStatementCacheLimits: StatementCacheLimits = {
  textsMax: 1_024,
  plansMax: 1_024,
  textLengthMax: 16_384,
  longTextsLengthMax: 256 * 1024,
  statementLengthMax: 64 * 1024 * 1024,
};

/** Of all short texts together. A tree and a plan take up to two hundred times the memory of their text. */
const shortTextsLengthMax = 1024 * 1024;

/** Short keys and long ones, so that neither push out the others. */
class TextCache<Value> {
  readonly #textLengthMax: number;
  readonly #short: LruCache<Value>;
  readonly #long: SegmentedCache<Value>;

  constructor(entriesMax: number, { textLengthMax, longTextsLengthMax }: StatementCacheLimits) {
    this.#textLengthMax = textLengthMax;
    this.#short = new LruCache(entriesMax, shortTextsLengthMax);
    this.#long = new SegmentedCache(entriesMax, longTextsLengthMax);
  }

  get(key: string): Value | undefined {
    return this.#cacheOf(key).get(key);
  }

  set(key: string, value: Value): void {
    this.#cacheOf(key).set(key, value);
  }

  clear(): void {
    this.#short.clear();
    this.#long.clear();
  }

  #cacheOf(key: string): LruCache<Value> | SegmentedCache<Value> {
    return key.length <= this.#textLengthMax ? this.#short : this.#long;
  }
}

/** A node's cache for all its sessions: syntax trees by text, and plans by everything that they depend on. */
export class StatementCache {
  readonly #limits: StatementCacheLimits;
  readonly #parsed: TextCache<readonly ParsedStatement[]>;
  readonly #plans: TextCache<PlannedQuery>;

  constructor(limits: StatementCacheLimits) {
    this.#limits = limits;
    this.#parsed = new TextCache(limits.textsMax, limits);
    this.#plans = new TextCache(limits.plansMax, limits);
  }

  /** Returns undefined if the text is long and not cached; use `parseInSteps` then. */
  parse(text: string): readonly ParsedStatement[] | undefined {
    const known = this.#parsed.get(text);
    if (known !== undefined) return known;
    if (isLongText(text)) return undefined;
    requireNoZero(text);
    const parsed = parseStatements(text, this.#limits);
    this.#parsed.set(text, parsed);
    return parsed;
  }

  *parseInSteps(text: string): Steps<readonly ParsedStatement[]> {
    requireNoZero(text);
    const parsed = yield* parseInSteps(text, this.#limits);
    this.#parsed.set(text, parsed);
    return parsed;
  }

  findPlan(key: string): PlannedQuery | undefined {
    return this.#plans.get(key);
  }

  keepPlan(key: string, plan: PlannedQuery): void {
    this.#plans.set(key, plan);
  }

  clear(): void {
    this.#parsed.clear();
    this.#plans.clear();
  }
}

function requireNoZero(text: string): void {
  if (!text.includes("\0")) return;
  throw new SqlError(
    "character_not_in_repertoire",
    'invalid byte sequence for encoding "UTF8": 0x00',
  );
}

/** Everything besides the text that a plan depends on. */
export function planCacheKey(
  text: string,
  parameterTypeOids: readonly number[],
  catalogEdition: number,
  settingsKey: string,
): string {
  return `${catalogEdition}\n${settingsKey}\n${parameterTypeOids.join()}\n${text}`;
}
