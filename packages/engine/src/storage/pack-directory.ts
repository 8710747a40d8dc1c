import { keyAfter, keyOf, keyString } from "#base/bytes.ts";
import { FlatSpans, type SpanEntry } from "#base/flat-spans.ts";
import { OrderedMap } from "#base/ordered-map.ts";
import type { OrderedReader } from "./ordered-store.ts";
import { startOfPack } from "./pack.ts";
import { aboveAllKeys, type Stretch } from "./stretches.ts";

/** Where a pack lies. */
export interface PackPlace extends Stretch {
  /** No other pack ends above this key and before this one. */
  readonly freeFrom: string;
}

/** Some six megabytes, for a quarter of a gigabyte of packs. */
const placesMax = 65_536;

/**
 * Finds the packs around keys. To look for one on the disk takes three times as long as to read it, so places are remembered.
 *
 * Invariant: what is remembered holds both before and after any write under way, since readers may see a write before it
 * resolves.
 */
export class PackDirectory {
  readonly #tables: OrderedReader;
  /** By their ends. */
  readonly #places = new OrderedMap<PackPlace>();
  readonly #flat = new FlatSpans({ count: () => this.#places.size, inOrder: () => this.#spans() });
  /** Writes under way that change packs. */
  #changes = 0;

  constructor(tables: OrderedReader) {
    this.#tables = tables;
  }

  /** The pack whose span the key lies in. */
  around(key: Uint8Array): Stretch | undefined {
    const known = this.#flat.find(key);
    if (known !== undefined) return known;
    const name = keyString(key);
    const place = this.from(name);
    return place !== undefined && place.start <= name ? place : undefined;
  }

  /** The pack whose span the key lies in, or the next one. The same object stands for the same bytes. */
  from(
    name: string,
    { remembers = true }: { remembers?: boolean } = remembering,
  ): PackPlace | undefined {
    const cursor = this.#places.from(name);
    const hasNext = cursor.next() && (cursor.key !== name || cursor.next());
    let place = hasNext && cursor.value.freeFrom <= name ? cursor.value : undefined;
    if (place === undefined) {
      const { start, end } = this.#seek(keyAfter(keyOf(name)), undefined) ?? nowhere;
      place = { start, end, freeFrom: start < name ? start : name };
      if (remembers && this.#changes === 0) this.#remember(place);
    }
    return place.end === aboveAllKeys ? undefined : place;
  }

  /** Visits the packs behind this one until that returns false, and remembers none. Their bytes are lent until the next read. */
  walkBehind({ end: first }: Stretch, visit: (place: Stretch, stored: Buffer) => boolean): void {
    let before = first;
    this.#tables.scan("pack", { start: keyAfter(keyOf(first)), end: undefined }, (end, stored) => {
      const start = startOfPack(end, stored);
      const place = { start: start === undefined ? before : keyString(start), end: keyString(end) };
      before = place.end;
      return visit(place, stored);
    });
  }

  /** The last pack whose span starts below the key, or the last of all. */
  before(name: string | undefined): Stretch | undefined {
    const next = name === undefined ? undefined : this.from(name);
    if (name !== undefined && next !== undefined && next.start < name) return next;
    return this.#seek(undefined, name === undefined ? undefined : keyAfter(keyOf(name)));
  }

  /** The pack whose span has this end. */
  endingAt(end: string): Stretch | undefined {
    const place = this.#seek(keyOf(end), undefined);
    return place?.end === end ? place : undefined;
  }

  /** A write is about to change the packs that end at these keys, or to make them. Call `settled` when it is over. */
  changing(ends: Iterable<string>): void {
    this.#changes++;
    this.#flat.removed();
    for (const end of ends) {
      // The pack itself, and what lies behind it: that may be taken for the first one from here on.
      this.#places.delete(end);
      const cursor = this.#places.from(end);
      if (cursor.next()) this.#places.delete(cursor.key);
    }
  }

  settled(): void {
    this.#changes--;
  }

  #remember(place: PackPlace): void {
    if (this.#places.size >= placesMax) {
      this.#places.clear();
      this.#flat.removed();
    }
    if (this.#places.replace(place.end, place) === undefined) this.#flat.added();
  }

  *#spans(): Iterable<SpanEntry<Stretch>> {
    let endBefore = "";
    for (const [end, value] of this.#places.entries()) {
      // A pack whose key is damaged may reach into the next one.
      const start = value.start < endBefore ? endBefore : value.start;
      if (start < end && end !== aboveAllKeys) yield { start, end, value };
      endBefore = end;
    }
  }

  /** The first pack that ends at `from` or above; without that, the last one that ends below `to`. */
  #seek(from: Uint8Array | undefined, to: Uint8Array | undefined): Stretch | undefined {
    let found: { readonly start: string | undefined; readonly end: string } | undefined;
    const range = { start: from ?? firstKey, end: to, reverse: from === undefined };
    this.#tables.scan("pack", range, (end, value) => {
      const start = startOfPack(end, value);
      found = { start: start && keyString(start), end: keyString(end) };
      return false;
    });
    if (found === undefined) return undefined;
    const { start, end } = found;
    // A pack that does not even say where it starts may have had all keys since the one before.
    return { start: start ?? this.#seek(undefined, keyOf(end))?.end ?? "", end };
  }
}

const remembering = { remembers: true } as const;
const nowhere: Stretch = { start: aboveAllKeys, end: aboveAllKeys };
const firstKey = Uint8Array.of(0);
