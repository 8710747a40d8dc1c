import { textOfUtf8 } from "#base/utf8-text.ts";
// oxlint-disable typescript/no-non-null-assertion -- every index is in bounds, and these loops see each row of a table

/** Longer texts are decoded, hashed and compared faster outside of JavaScript. */
export const shortTextBytesMax = 48;
/** V8 copies a part of a string up to this length. A longer one would keep all of the string in memory. */
const copiedLengthMax = 12;

/**
 * Numbers the different texts of a block by their bytes, so that each is decoded once. To decode one takes several times as
 * long as to read the rest of its row.
 */
export class ShortTexts {
  /** The texts, one behind the other. */
  #bytes = Buffer.allocUnsafe(2_048);
  /** Where each begins, and where the last one ends. */
  readonly #starts = [0];
  readonly #hashes: number[] = [];
  /** By hash, the number of a text plus one; 0 where there is none. At most half are taken. */
  #slots = new Int32Array(16);
  /** All bits that any byte had. */
  #bits = 0;

  get count(): number {
    return this.#hashes.length;
  }

  /** A new text gets the next number. */
  numberOf(bytes: Uint8Array, start: number, end: number): number {
    const from = this.#starts[this.count]!;
    if (from + end - start > this.#bytes.length) {
      this.#bytes = Buffer.concat([this.#bytes], 4 * this.#bytes.length);
    }
    const own = this.#bytes;
    let to = from;
    let hash = 0;
    let bits = 0;
    for (let at = start; at < end; at++) {
      const byte = bytes[at]!;
      own[to++] = byte;
      bits |= byte;
      hash = Math.imul(hash ^ byte, 0x9e3779b1);
    }
    // The upper bits are mixed best, and so few are a small integer everywhere.
    hash >>>= 2;
    const slots = this.#slots;
    let slot = slotOf(hash, slots);
    for (; slots[slot] !== 0; slot = (slot + 1) & (slots.length - 1)) {
      const known = slots[slot]! - 1;
      if (this.#hashes[known] === hash && this.#equals(known, from, to)) return known;
    }
    this.#bits |= bits;
    this.#starts.push(to);
    slots[slot] = this.#hashes.push(hash);
    if (2 * this.count > slots.length) this.#grow();
    return this.count - 1;
  }

  /** By their numbers. */
  texts(): string[] {
    const [bytes, starts] = [this.#bytes, this.#starts];
    const all = this.#bits < 0x80 ? bytes.toString("latin1", 0, starts[this.count]) : undefined;
    const texts: string[] = [];
    for (let number = 0; number < this.count; number++) {
      const start = starts[number]!;
      const end = starts[number + 1]!;
      const isCopied = all !== undefined && end - start <= copiedLengthMax;
      texts.push(isCopied ? all.slice(start, end) : textOfUtf8(bytes, start, end));
    }
    return texts;
  }

  #equals(number: number, from: number, to: number): boolean {
    const bytes = this.#bytes;
    const start = this.#starts[number]!;
    if (this.#starts[number + 1]! - start !== to - from) return false;
    for (let at = 0; at < to - from; at++) if (bytes[start + at] !== bytes[from + at]) return false;
    return true;
  }

  #grow(): void {
    const slots = new Int32Array(Math.max(4_096, 4 * this.#slots.length));
    for (const [number, hash] of this.#hashes.entries()) {
      let slot = slotOf(hash, slots);
      while (slots[slot] !== 0) slot = (slot + 1) & (slots.length - 1);
      slots[slot] = number + 1;
    }
    this.#slots = slots;
  }
}

function slotOf(hash: number, slots: Int32Array): number {
  return (hash ^ (hash >>> 15)) & (slots.length - 1);
}
