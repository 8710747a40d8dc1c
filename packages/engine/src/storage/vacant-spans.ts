import { compareBytes } from "#base/bytes.ts";
import type { Span } from "#base/ids.ts";
import type { OrderedReader } from "./ordered-store.ts";
import { isNewestIntact } from "./version-codec.ts";

/** A search takes as long as a few reads. This is a prime, so that each of several indexes that are read in turn gets one. */
const missesPerSearch = 31;
const spansMax = 4;

/**
 * Spans in which `newest` has no row, found from keys that were read in vain. Each insert asks whether its key is there, and keys
 * that only grow all fall into one such span until the next flush.
 */
export class VacantSpans {
  readonly #reader: Pick<OrderedReader, "scan">;
  /** Newest first. */
  #spans: readonly Span[] = [];
  #misses = 0;

  constructor(reader: Pick<OrderedReader, "scan">) {
    this.#reader = reader;
  }

  has(key: Uint8Array): boolean {
    for (const { start, end } of this.#spans) {
      if (compareBytes(key, start) < 0) continue;
      if (end === undefined || compareBytes(key, end) < 0) return true;
    }
    return false;
  }

  /** The key has no row, and no write is under way. */
  missed(key: Uint8Array): void {
    if (++this.#misses < missesPerSearch) return;
    this.#misses = 0;
    const start = Uint8Array.from(key);
    let end: Uint8Array | undefined;
    this.#reader.scan("newest", { start, end: undefined }, (next, row) => {
      // A damaged row or pack may have had any key.
      end = isNewestIntact(next, row) ? Uint8Array.from(next) : start;
      return false;
    });
    this.#spans = [{ start, end }, ...this.#spans.slice(0, spansMax - 1)];
  }

  /** Call it before each write. */
  clear(): void {
    this.#spans = [];
  }
}
