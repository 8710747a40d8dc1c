import { keyString } from "#base/bytes.ts";
import type { Span } from "#base/ids.ts";
import type { OrderedCursor, OrderedMap } from "#base/ordered-map.ts";
import type { Intent } from "./intent.ts";

/** Goes through the intents in memory that lie in the span, in either direction. */
export class MemoryWalk {
  readonly #cursor: OrderedCursor<Intent>;
  readonly #isReverse: boolean;
  readonly #bound: string | undefined;
  /** Undefined past the last one. */
  intent: Intent | undefined;

  constructor(byKey: OrderedMap<Intent>, span: Span, reverse: boolean) {
    const start = keyString(span.start);
    const end = span.end === undefined ? undefined : keyString(span.end);
    this.#cursor = reverse ? byKey.before(end) : byKey.from(start);
    this.#isReverse = reverse;
    this.#bound = reverse ? start : end;
    this.next();
  }

  next(): void {
    const cursor = this.#cursor;
    const isOnEntry = this.#isReverse ? cursor.previous() : cursor.next();
    this.intent = isOnEntry && this.#isWithin(cursor.key) ? cursor.value : undefined;
  }

  #isWithin(name: string): boolean {
    if (this.#bound === undefined) return true;
    return this.#isReverse ? name >= this.#bound : name < this.#bound;
  }
}
