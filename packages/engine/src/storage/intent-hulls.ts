import { equalBytes, keyAfter, keyString } from "#base/bytes.ts";
import type { Span } from "#base/ids.ts";
import { isAmong, type TransactionId } from "./intent.ts";

/** Some intents of one transaction. */
interface Hull {
  readonly id: TransactionId;
  count: number;
  /** Names of keys; none of its intents lies outside of them. */
  first: string;
  last: string;
}

/**
 * For intents that are not in memory: how many each transaction has, and between which keys. So requests that have nothing
 * to do with a load need not look at the disk.
 */
export class IntentHulls {
  /** By the transaction's id. */
  readonly #hulls = new Map<string, Hull>();
  /** The one that was asked for last. */
  #last: Hull | undefined;
  #count = 0;

  get count(): number {
    return this.#count;
  }

  enter(id: TransactionId, { count, first, last }: Omit<Hull, "id">): void {
    const hull = this.#find(id);
    this.#count += count;
    if (hull === undefined) {
      this.#last = { id: Buffer.from(id), count, first, last };
      this.#hulls.set(keyString(id), this.#last);
      return;
    }
    hull.count += count;
    if (first < hull.first) hull.first = first;
    if (last > hull.last) hull.last = last;
  }

  leave(id: TransactionId, count: number): void {
    const hull = this.#find(id);
    if (hull === undefined) return;
    this.#count -= count;
    hull.count -= count;
    if (hull.count > 0) return;
    this.#hulls.delete(keyString(id));
    this.#last = undefined;
  }

  mayHave(name: string): boolean {
    if (this.#count === 0) return false;
    for (const { first, last } of this.#hulls.values()) {
      if (name >= first && name <= last) return true;
    }
    return false;
  }

  /** Where in the span transactions that are not passed over may have some; undefined: nowhere. */
  placeIn(span: Span, passedOver: readonly TransactionId[]): Span | undefined {
    if (this.#count === 0) return undefined;
    const start = keyString(span.start);
    const end = span.end === undefined ? undefined : keyString(span.end);
    let first: string | undefined;
    let last: string | undefined;
    for (const hull of this.#hulls.values()) {
      if (hull.last < start || (end !== undefined && hull.first >= end)) continue;
      if (isAmong(passedOver, hull.id)) continue;
      if (first === undefined || hull.first < first) first = hull.first;
      if (last === undefined || hull.last > last) last = hull.last;
    }
    if (first === undefined || last === undefined) return undefined;
    return {
      start: first > start ? Buffer.from(first, "latin1") : span.start,
      end: end === undefined || last < end ? keyAfter(Buffer.from(last, "latin1")) : span.end,
    };
  }

  /** One transaction's intents mostly come and go together. */
  #find(id: TransactionId): Hull | undefined {
    const last = this.#last;
    if (last !== undefined && equalBytes(last.id, id)) return last;
    this.#last = this.#hulls.get(keyString(id));
    return this.#last;
  }
}
