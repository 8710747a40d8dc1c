// oxlint-disable typescript/no-non-null-assertion -- every index is in bounds, and each read of a key comes through here
import { assert } from "./assert.ts";

/** The borders are the `keyString`s of keys. */
export interface SpanEntry<Value> {
  readonly start: string;
  /** Undefined: the end of the keyspace. */
  readonly end: string | undefined;
  readonly value: Value;
}

/** A tree of spans that do not overlap. */
export interface SpanSource<Value> {
  count(): number;
  inOrder(): Iterable<SpanEntry<Value>>;
}

/** A tree of fewer spans stays in the processor's caches, and more would take too long to copy in one go. */
const spanCounts = { min: 64, max: 16_384 } as const;
/** The spans behind so many bytes of borders are left to the tree. */
const bytesMax = 2 ** 20;

/**
 * A copy of a tree of spans, with all borders in one array. In a large tree, most of a search is the wait for strings that are in no
 * cache of the processor. The copy is made once the searches without it have cost as much as that will.
 *
 * Invariant: a span of the copy is one that the source has now. The source may have more.
 */
export class FlatSpans<Value> {
  readonly #source: SpanSource<Value>;
  #bytes = new Uint8Array(0);
  /** Border i has the bytes from place i up to place i + 1. */
  #places = new Uint32Array(1);
  /** What lies between a border and the next one. */
  #values: (Value | undefined)[] = [];
  /** Another copy would have no more spans. */
  #isComplete = false;
  #misses = 0;

  constructor(source: SpanSource<Value>) {
    this.#source = source;
  }

  /** The value of the span around the key. Undefined if only the tree can tell. */
  find(key: Uint8Array): Value | undefined {
    const count = this.#bordersUpTo(key);
    const value = count === 0 ? undefined : this.#values[count - 1];
    if (value === undefined && !this.#isComplete) this.#noteMiss();
    return value;
  }

  /** Call it when the tree has got a span. */
  added(): void {
    this.#isComplete = false;
  }

  /** Call it when a span has left the tree. */
  removed(): void {
    if (this.#values.length > 0) this.#values = [];
    this.#isComplete = false;
    this.#misses = 0;
  }

  #bordersUpTo(key: Uint8Array): number {
    const [bytes, places] = [this.#bytes, this.#places];
    let [low, high] = [0, this.#values.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      const start = places[middle]!;
      const length = places[middle + 1]! - start;
      const shared = Math.min(length, key.length);
      let at = 0;
      while (at < shared && bytes[start + at] === key[at]) at++;
      if (at < shared ? bytes[start + at]! < key[at]! : length <= key.length) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #noteMiss(): void {
    const count = this.#source.count();
    if (count < spanCounts.min || count > spanCounts.max || ++this.#misses < count / 2) return;
    this.#copy();
    this.#isComplete = true;
    this.#misses = 0;
  }

  #copy(): void {
    const borders: string[] = [];
    const values: (Value | undefined)[] = [];
    let bytes = 0;
    for (const { start, end, value } of this.#source.inOrder()) {
      const last = borders.at(-1);
      assert(last === undefined || last <= start, "spans overlap");
      if (last === start) values.pop();
      else borders.push(start);
      values.push(value);
      if (end === undefined) break;
      borders.push(end);
      values.push(undefined);
      bytes += start.length + end.length;
      if (bytes >= bytesMax) break;
    }
    const places = new Uint32Array(borders.length + 1);
    for (const [at, { length }] of borders.entries()) places[at + 1] = places[at]! + length;
    this.#bytes = Buffer.from(borders.join(""), "latin1");
    this.#places = places;
    this.#values = values;
  }
}
