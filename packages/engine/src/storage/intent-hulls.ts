import { assert } from "#base/assert.ts";
import { equalBytes, keyString } from "#base/bytes.ts";
import type { Span } from "#base/ids.ts";
import { isAmong, type TransactionId } from "./intent.ts";
import { namedSpan } from "./pack-edits.ts";
import { aboveAllKeys, type Stretch } from "./stretches.ts";
import { nameAfter } from "./write-run.ts";

/** Some intents of one transaction. */
interface Hull {
  count: number;
  /** Names of keys; none of these intents lies outside of them. */
  first: string;
  last: string;
}

/** Invariant: its hulls are in key order, none is empty, and no two overlap. */
interface Transaction {
  readonly id: TransactionId;
  readonly hulls: Hull[];
  count: number;
}

/** A hull grows outwards until it has this share of its transaction's intents, or so many. */
const hullShareMax = 1 / 16;
const hullCountMax = 32_768;

/**
 * For intents that are not in memory: how many each transaction has, and between which keys. So requests that have nothing
 * to do with a load need not look at the disk.
 *
 * A transaction has several hulls. Where its intents have gone and those of the next one lie, a reader that passes over these would
 * otherwise walk through all of them, in each of its requests.
 */
export class IntentHulls {
  /** By their ids. */
  readonly #transactions = new Map<string, Transaction>();
  /** The one that was asked for last. */
  #last: Transaction | undefined;
  #count = 0;

  get count(): number {
    return this.#count;
  }

  enter(id: TransactionId, { count, first, last }: Readonly<Hull>): void {
    const transaction = this.#find(id) ?? this.#add(id);
    const { hulls } = transaction;
    this.#count += count;
    transaction.count += count;
    let from = indexFrom(hulls, first);
    let to = from;
    while ((hulls[to]?.first ?? aboveAllKeys) <= last) to++;
    if (from === to) {
      const countMax = Math.min(hullCountMax, hullShareMax * transaction.count);
      if ((hulls[from - 1]?.count ?? Infinity) < countMax) from--;
      else if ((hulls[to]?.count ?? Infinity) < countMax) to++;
    }
    const joined = { count, first, last };
    for (const hull of hulls.splice(from, to - from, joined)) {
      joined.count += hull.count;
      if (hull.first < joined.first) joined.first = hull.first;
      if (hull.last > joined.last) joined.last = hull.last;
    }
  }

  /** So many are gone of those that have entered together with this key. */
  leave(id: TransactionId, name: string, count: number): void {
    const transaction = this.#find(id);
    if (transaction === undefined) return;
    const { hulls } = transaction;
    const at = indexFrom(hulls, name);
    const hull = hulls[at];
    assert(hull !== undefined && hull.first <= name, "an intent leaves that has not entered");
    this.#count -= count;
    transaction.count -= count;
    hull.count -= count;
    if (hull.count > 0) return;
    hulls.splice(at, 1);
    if (hulls.length > 0) return;
    this.#transactions.delete(keyString(id));
    this.#last = undefined;
  }

  mayHave(name: string): boolean {
    if (this.#count === 0) return false;
    for (const { hulls } of this.#transactions.values()) {
      const hull = hulls[indexFrom(hulls, name)];
      if (hull !== undefined && hull.first <= name) return true;
    }
    return false;
  }

  /** False when the span surely has none. */
  mayHaveSome(span: Span): boolean {
    return this.#count > 0 && this.#hullsAtEnds(namedSpan(span), []) !== undefined;
  }

  /**
   * Where in the span transactions that are not passed over may have some, in key order or against it. Between two places, any
   * number of other intents may lie. Nothing may change while they are walked.
   */
  *placesIn(
    span: Span,
    passedOver: readonly TransactionId[],
    reverse: boolean,
  ): Generator<Stretch, undefined> {
    if (this.#count === 0) return;
    let { start, end } = namedSpan(span);
    while (end === undefined || start < end) {
      const hulls = this.#hullsAtEnds({ start, end }, passedOver);
      if (hulls === undefined) return;
      const isWhole = passedOver.length === 0;
      const { first } = isWhole || !reverse ? hulls.lowest : hulls.highest;
      const { last } = isWhole || reverse ? hulls.highest : hulls.lowest;
      const place = {
        start: first > start ? first : start,
        end: end === undefined || last < end ? nameAfter(last) : end,
      };
      yield place;
      if (isWhole) return;
      if (reverse) end = place.start;
      else start = place.end;
    }
  }

  /** Of those that reach into the span, the one that begins first and the one that ends last. */
  #hullsAtEnds(
    { start, end }: ReturnType<typeof namedSpan>,
    passedOver: readonly TransactionId[],
  ): { readonly lowest: Hull; readonly highest: Hull } | undefined {
    let lowest: Hull | undefined;
    let highest: Hull | undefined;
    for (const { id, hulls } of this.#transactions.values()) {
      const low = hulls[indexFrom(hulls, start)];
      if (low === undefined || (end !== undefined && low.first >= end)) continue;
      if (isAmong(passedOver, id)) continue;
      const high = lastBefore(hulls, end) ?? low;
      if (lowest === undefined || low.first < lowest.first) lowest = low;
      if (highest === undefined || high.last > highest.last) highest = high;
    }
    return lowest && highest && { lowest, highest };
  }

  /** One transaction's intents mostly come and go together. */
  #find(id: TransactionId): Transaction | undefined {
    const last = this.#last;
    if (last !== undefined && equalBytes(last.id, id)) return last;
    this.#last = this.#transactions.get(keyString(id));
    return this.#last;
  }

  #add(id: TransactionId): Transaction {
    this.#last = { id: Buffer.from(id), hulls: [], count: 0 };
    this.#transactions.set(keyString(id), this.#last);
    return this.#last;
  }
}

/** The place of the first hull that ends at or behind the name. */
function indexFrom(hulls: readonly Hull[], name: string): number {
  let low = 0;
  let high = hulls.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((hulls[middle]?.last ?? name) < name) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** The last hull that begins before the name, or the last of all. */
function lastBefore(hulls: readonly Hull[], name: string | undefined): Hull | undefined {
  if (name === undefined) return hulls.at(-1);
  const at = indexFrom(hulls, name);
  const hull = hulls[at];
  return hull !== undefined && hull.first < name ? hull : hulls[at - 1];
}
