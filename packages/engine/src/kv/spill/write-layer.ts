import { compareBytes } from "#base/bytes.ts";
import type { Span } from "#base/ids.ts";
import { lowerBound } from "#kv/sorted-writes.ts";
import { clip, spansOverlap } from "#range/range-descriptor.ts";
import type { CommitWrite } from "#range/range-requests.ts";

/** Some writes in key order; never none. */
export type WritePage = readonly CommitWrite[];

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
      if (from < to) yield page.slice(from, to);
    }
  }
}

/** Where the page's writes within the span begin and end. */
function placesIn(page: WritePage, { start, end }: Span): readonly [number, number] {
  const from = lowerBound(page, start);
  return [from, end === undefined ? page.length : Math.max(from, lowerBound(page, end))];
}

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
    const write = this.#page[this.#at];
    this.#at += this.#step;
    return write;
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
