import { seedOf } from "#base/xxh32.ts";

/** With these, about one in a thousand absent keys passes. */
const bitsPerKey = 16;
const probes = 7;
/** All bits of a key lie in one line of the processor's cache. */
const lineWords = 16;

/** What filters need of a key. It is made once for all of them. */
export interface KeyHash {
  readonly line: number;
  readonly bits: number;
}

/** Of the key that lies there in these bytes. */
export function hashKey(bytes: Uint8Array, start = 0, end = bytes.length): KeyHash {
  return {
    line: mixed(seedOf(bytes, 1, start, end)),
    bits: mixed(seedOf(bytes, 0x5bd1e995, start, end)),
  };
}

/** 31 bits. */
export function shortHashOf(key: Uint8Array): number {
  return mixed(seedOf(key, 1));
}

/** A blocked Bloom filter. It never denies a key that was added. */
export class KeyFilter {
  readonly #words: Int32Array;
  readonly #lines: number;

  constructor(keysMax: number) {
    this.#lines = Math.max(1, Math.ceil((keysMax * bitsPerKey) / (32 * lineWords)));
    this.#words = new Int32Array(this.#lines * lineWords);
  }

  get bytes(): number {
    return this.#words.byteLength;
  }

  add({ line, bits }: KeyHash): void {
    const words = this.#words;
    const start = (line % this.#lines) * lineWords;
    for (let probe = 0, state = advanced(bits); probe < probes; probe++, state = advanced(state)) {
      const at = start + (state >>> 28);
      words[at] = (words[at] ?? 0) | (1 << ((state >>> 23) & 31));
    }
  }

  mayHave({ line, bits }: KeyHash): boolean {
    const start = (line % this.#lines) * lineWords;
    for (let probe = 0, state = advanced(bits); probe < probes; probe++, state = advanced(state)) {
      const word = this.#words[start + (state >>> 28)] ?? 0;
      if ((word & (1 << ((state >>> 23) & 31))) === 0) return false;
    }
    return true;
  }
}

/** Neighbouring keys differ in a few bits, which this spreads over all. The result is a small integer to V8. */
function mixed(hash: number): number {
  const once = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  const twice = Math.imul(once ^ (once >>> 13), 0xc2b2ae35);
  return (twice ^ (twice >>> 16)) & 0x7fffffff;
}

function advanced(state: number): number {
  return (Math.imul(state, 0x2c9277b5) + 1) | 0;
}
