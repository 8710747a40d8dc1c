import { keyOf, keyString } from "#base/bytes.ts";
import type { Span } from "#base/ids.ts";
import { nameAfter } from "./write-run.ts";

/** What one source may look at for one answer: a few milliseconds. */
const looksMax = 4_096;

export interface WrittenPart {
  /** In key order. */
  readonly keys: readonly Uint8Array[];
  /** Undefined: the span has no others. */
  readonly rest: Span | undefined;
}

/**
 * Gathers the keys that were written at the beginning of a span, from several sources that each go through it in key order. A source
 * that has looked at enough ends the part for all.
 */
export class WrittenKeys {
  readonly #span: Span;
  readonly #names = new Set<string>();
  /** Undefined: the part is the whole span. */
  #cut: string | undefined;
  #looksLeft = looksMax;

  constructor(span: Span) {
    this.#span = span;
  }

  /** Begins with the next source, and returns the part that it has to go through. */
  nextSource(): Span {
    this.#looksLeft = looksMax;
    const { start, end } = this.#span;
    return { start, end: this.#cut === undefined ? end : keyOf(this.#cut) };
  }

  /** The source has come to this key. False: it is to stop behind it. */
  look(key: Uint8Array, isWritten: boolean, looks = 1): boolean {
    if (isWritten) this.#names.add(keyString(key));
    if ((this.#looksLeft -= looks) > 0) return true;
    this.#cut = nameAfter(keyString(key));
    return false;
  }

  finish(): WrittenPart {
    const [cut, { end }] = [this.#cut, this.#span];
    const names = [...this.#names].filter((name) => cut === undefined || name < cut);
    const isWhole = cut === undefined || (end !== undefined && cut >= keyString(end));
    return {
      keys: names.sort().map(keyOf),
      rest: isWhole ? undefined : { start: keyOf(cut), end },
    };
  }
}
