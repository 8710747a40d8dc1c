import { ByteWriter } from "#base/byte-writer.ts";
import { compareBytes } from "#base/bytes.ts";
import type { Span } from "#base/ids.ts";
import { clip, spansOverlap } from "#base/spans.ts";
import type { CommitWrite } from "#range/range-requests.ts";
import { PageBuilder, type EncodedPage, type WritePage } from "./encoded-page.ts";

/** Writes of a transaction from one stretch of its life, one for each key. They lie in memory or in a file. */
export interface WriteLayer {
  readonly count: number;
  /** Of keys and values. */
  readonly bytes: number;
  /** About what it takes in memory. */
  readonly memoryBytes: number;
  /** The pages that may have keys of the span, from its start or, in reverse, from its end. */
  pages(span: Span, reverse: boolean): Iterator<WritePage, void>;
}

type Pages = Pick<WriteLayer, "pages">;

/** The layer's writes within these spans, which are in order and apart. It is walked forwards only. */
export function layerWithin(layer: WriteLayer, spans: readonly Span[]): Pages {
  return { pages: (bounds) => pagesWithin(layer, spans, bounds) };
}

function* pagesWithin(
  layer: WriteLayer,
  spans: readonly Span[],
  bounds: Span,
): Generator<WritePage, void> {
  for (const span of spans) {
    if (!spansOverlap(span, bounds)) continue;
    const pages = layer.pages(clip(span, bounds), false);
    for (let page = pages.next().value; page !== undefined; page = pages.next().value) {
      const [from, to] = placesIn(page, span);
      if (from < to) yield partOf(page, from, to);
    }
  }
}

function partOf(page: WritePage, start: number, end: number): WritePage {
  if (end - start === page.length) return page;
  return { length: end - start, at: (index) => page.at(start + index) };
}

/** Where the page's writes within the span begin and end. */
function placesIn(page: WritePage, { start, end }: Span): readonly [number, number] {
  const from = placeFrom(page, start, 0, page.length);
  return [from, end === undefined ? page.length : placeFrom(page, end, from, page.length)];
}

/** The first place of [from, to) whose write is at or above the key; else `to`. Mostly the key lies on one side of them all. */
function placeFrom(page: WritePage, key: Uint8Array, from: number, to: number): number {
  const isBelow = (index: number): boolean => compareBytes(page.at(index)?.key ?? key, key) < 0;
  if (from === to || !isBelow(from)) return from;
  if (isBelow(to - 1)) return to;
  let [low, high] = [from + 1, to - 1];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (isBelow(middle)) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Where layers take turns more often than after so many writes, it is not worth looking how far one goes. */
const inRowMin = 4;

/** A place among the writes that one layer has in a span. */
class Cursor {
  /** Of two writes of a key, that of the higher layer is the later one. */
  readonly height: number;
  readonly #pages: Iterator<WritePage, void>;
  readonly #span: Span;
  readonly #step: 1 | -1;
  #page: WritePage = [];
  #at = 0;
  #stop = 0;

  constructor(layer: Pages, height: number, span: Span, reverse: boolean) {
    this.height = height;
    this.#pages = layer.pages(span, reverse);
    this.#span = span;
    this.#step = reverse ? -1 : 1;
  }

  next(): CommitWrite | undefined {
    while (this.#at === this.#stop) {
      const { value: page } = this.#pages.next();
      if (page === undefined) return undefined;
      const [from, to] = placesIn(page, this.#span);
      this.#page = page;
      [this.#at, this.#stop] = this.#step === 1 ? [from, to] : [to - 1, from - 1];
    }
    const write = this.#page.at(this.#at);
    this.#at += this.#step;
    return write;
  }

  /** Passes the next writes of its page that are below the key, as far as they can be copied in their bytes. */
  copyBelow(key: Uint8Array | undefined, builder: PageBuilder): void {
    const page = this.#page;
    if (page.copyTo === undefined) return;
    const end = key === undefined ? this.#stop : placeFrom(page, key, this.#at, this.#stop);
    while (this.#at < end && builder.room > 0) this.#at = page.copyTo(builder, this.#at, end);
  }
}

interface Head {
  readonly cursor: Cursor;
  write: CommitWrite;
}

/**
 * Walks what several layers add up to within a span. A key has its latest value, and the conditions of its first write. The
 * layers must not change meanwhile.
 */
export class MergedWrites {
  /** The next write of each layer. The one to come first is the last, and of equal keys that of the lowest layer. */
  readonly #heads: Head[] = [];
  readonly #direction: 1 | -1;
  #pageWriter: ByteWriter | undefined;

  /** The oldest layer is the first. */
  constructor(layers: readonly Pages[], span: Span, reverse = false) {
    this.#direction = reverse ? -1 : 1;
    for (const [height, layer] of layers.entries()) {
      const cursor = new Cursor(layer, height, span, reverse);
      const write = cursor.next();
      if (write !== undefined) this.#place({ cursor, write });
    }
  }

  next(): CommitWrite | undefined {
    let write = this.#take();
    while (write !== undefined) {
      const later = this.#heads.at(-1)?.write;
      if (later === undefined || compareBytes(later.key, write.key) !== 0) break;
      this.#take();
      write = {
        key: later.key,
        value: later.value,
        mustBeAbsent: write.mustBeAbsent || later.mustBeAbsent,
        since: write.since,
      };
    }
    return write;
  }

  /** The next ones. The write that passes `bytesMax` is the last. */
  some(countMax: number, bytesMax: number): CommitWrite[] {
    const writes: CommitWrite[] = [];
    for (let bytes = 0; writes.length < countMax && bytes < bytesMax;) {
      const write = this.next();
      if (write === undefined) break;
      writes.push(write);
      bytes += write.key.length + (write.value?.length ?? 0);
    }
    return writes;
  }

  /** The same in bytes, for a walk forwards that is not done. */
  page(countMax: number, bytesMax: number): EncodedPage {
    this.#pageWriter ??= new ByteWriter(Math.min(bytesMax, 32 * countMax));
    const builder = new PageBuilder(this.#pageWriter, countMax, bytesMax);
    const heads = this.#heads;
    let [last, inRow] = [heads.at(-1), 0];
    for (let head = last; head !== undefined && builder.room > 0; head = heads.at(-1)) {
      inRow = head === last ? inRow + 1 : 1;
      last = head;
      const other = heads.at(-2)?.write.key;
      const isAlone =
        inRow >= inRowMin && (other === undefined || compareBytes(head.write.key, other) < 0);
      if (!isAlone) {
        builder.add(this.next() ?? head.write);
        continue;
      }
      builder.add(head.write);
      head.cursor.copyBelow(other, builder);
      this.#take();
    }
    return builder.finish();
  }

  get isDone(): boolean {
    return this.#heads.length === 0;
  }

  #take(): CommitWrite | undefined {
    const head = this.#heads.pop();
    if (head === undefined) return undefined;
    const { write } = head;
    const next = head.cursor.next();
    if (next === undefined) return write;
    head.write = next;
    this.#place(head);
    return write;
  }

  #place(head: Head): void {
    const heads = this.#heads;
    let [low, high] = [0, heads.length];
    // A layer mostly has several keys in a row, so the end is tried first.
    for (let middle = high - 1; low < high; middle = (low + high) >>> 1) {
      if (this.#comesFirst(head, heads[middle] ?? head)) low = middle + 1;
      else high = middle;
    }
    if (low === heads.length) heads.push(head);
    else heads.splice(low, 0, head);
  }

  #comesFirst(one: Head, other: Head): boolean {
    const order = compareBytes(one.write.key, other.write.key) * this.#direction;
    return order === 0 ? one.cursor.height < other.cursor.height : order < 0;
  }
}
