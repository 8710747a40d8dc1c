import { compareBytes, equalBytes } from "#base/bytes.ts";
import type { Span } from "#base/ids.ts";
import type { CommitWrite } from "#range/range-requests.ts";

/** A write in the middle of a page moves half of them. */
const pageWritesMax = 256;
/** A statement writes to its table's indexes in turn, and to each mostly behind its last key. So many places are remembered. */
const placesMax = 4;

/**
 * Writes in key order, one for each key. A commit needs that order, and to keep it costs less than to hash the keys first and
 * sort them later: most statements write ascending keys, and neither a sort nor the growth of a table holds the event loop.
 *
 * Invariant: no page is empty, and all keys of a page are below those of the next.
 */
export class SortedWrites {
  readonly #pages: CommitWrite[][] = [];
  /** Pages at whose ends further writes are expected. They are only guesses. */
  #places: number[] | undefined;

  find(key: Uint8Array): CommitWrite | undefined {
    const page = this.#pages[this.#pageOf(key)];
    const write = page?.[lowerBound(page, key)];
    return write !== undefined && equalBytes(write.key, key) ? write : undefined;
  }

  /** Returns the write that it replaces. */
  set(write: CommitWrite): CommitWrite | undefined {
    const { key } = write;
    const pageAt = this.#placeOf(key) ?? this.#pageOf(key);
    const page = this.#pages[pageAt];
    if (page === undefined) {
      this.#pages.push([write]);
      return undefined;
    }
    const at = lowerBound(page, key);
    const there = page[at];
    if (there !== undefined && equalBytes(there.key, key)) {
      page[at] = write;
      return there;
    }
    if (there === undefined) page.push(write);
    else page.splice(at, 0, write);
    if (page.length > pageWritesMax) this.#split(page, pageAt, at);
    return undefined;
  }

  /** Returns the write that it removes. */
  delete(key: Uint8Array): CommitWrite | undefined {
    const pageAt = this.#pageOf(key);
    const page = this.#pages[pageAt] ?? [];
    const at = lowerBound(page, key);
    const there = page[at];
    if (there === undefined || !equalBytes(there.key, key)) return undefined;
    if (page.length === 1) this.#pages.splice(pageAt, 1);
    else page.splice(at, 1);
    return there;
  }

  all(): CommitWrite[] {
    const only = this.#pages.length === 1 ? this.#pages[0] : undefined;
    return only?.slice() ?? this.#from(0, 0, undefined);
  }

  within({ start, end }: Span): CommitWrite[] {
    const pageAt = this.#pageOf(start);
    return this.#from(pageAt, lowerBound(this.#pages[pageAt] ?? [], start), end);
  }

  hasWithin({ start, end }: Span): boolean {
    const pageAt = this.#pageOf(start);
    const page = this.#pages[pageAt] ?? [];
    const first = page[lowerBound(page, start)] ?? this.#pages[pageAt + 1]?.[0];
    return first !== undefined && (end === undefined || compareBytes(first.key, end) < 0);
  }

  /** See WriteLayer. */
  *pages({ start, end }: Span, reverse: boolean): Generator<readonly CommitWrite[], void> {
    const first = this.#pageOf(start);
    const last = end === undefined ? this.#pages.length - 1 : this.#pageOf(end);
    for (let done = 0; done <= last - first; done++) {
      const page = this.#pages[reverse ? last - done : first + done];
      if (page !== undefined) yield page;
    }
  }

  #from(firstPageAt: number, firstAt: number, end: Uint8Array | undefined): CommitWrite[] {
    const writes: CommitWrite[] = [];
    for (let pageAt = firstPageAt; pageAt < this.#pages.length; pageAt++) {
      const page = this.#pages[pageAt] ?? [];
      const endAt = end === undefined ? page.length : lowerBound(page, end);
      for (let at = pageAt === firstPageAt ? firstAt : 0; at < endAt; at++) {
        const write = page[at];
        if (write !== undefined) writes.push(write);
      }
      if (endAt < page.length) break;
    }
    return writes;
  }

  /**
   * Halves a full page. What follows a write in the upper half gets a page of its own, so that ascending keys go on at the end
   * of one. There they need no search and move nothing.
   */
  #split(page: CommitWrite[], pageAt: number, writtenAt: number): void {
    const half = pageWritesMax / 2;
    const isInUpper = writtenAt >= half;
    const behind = isInUpper ? page.splice(writtenAt + 1) : [];
    const parts = behind.length === 0 ? [page.splice(half)] : [page.splice(half), behind];
    this.#pages.splice(pageAt + 1, 0, ...parts);
    const others = (this.#places ?? []).filter((place) => place !== pageAt);
    const places = others.map((place) => (place > pageAt ? place + parts.length : place));
    if (isInUpper) places.unshift(pageAt + 1);
    this.#places = places.slice(0, placesMax);
  }

  /** A remembered page at whose end the key belongs. */
  #placeOf(key: Uint8Array): number | undefined {
    if (this.#places === undefined) return undefined;
    for (const pageAt of this.#places) {
      const last = this.#pages[pageAt]?.at(-1);
      if (last === undefined || compareBytes(last.key, key) >= 0) continue;
      const next = this.#pages[pageAt + 1]?.[0];
      if (next === undefined || compareBytes(key, next.key) < 0) return pageAt;
    }
    return undefined;
  }

  /** The last page that begins at or below the key; else the first. */
  #pageOf(key: Uint8Array): number {
    let low = 0;
    let high = this.#pages.length - 1;
    while (low < high) {
      const middle = (low + high + 1) >>> 1;
      const first = this.#pages[middle]?.[0];
      if (first !== undefined && compareBytes(first.key, key) <= 0) low = middle;
      else high = middle - 1;
    }
    return low;
  }
}

/** The place of the first write at or above the key. Writes are in key order. */
export function lowerBound(writes: readonly Pick<CommitWrite, "key">[], key: Uint8Array): number {
  let low = 0;
  let high = writes.length;
  const last = writes[high - 1];
  // Ascending keys are found with one comparison.
  if (last === undefined || compareBytes(last.key, key) < 0) return high;
  while (low < high) {
    const middle = (low + high) >>> 1;
    const write = writes[middle];
    if (write !== undefined && compareBytes(write.key, key) < 0) low = middle + 1;
    else high = middle;
  }
  return low;
}
