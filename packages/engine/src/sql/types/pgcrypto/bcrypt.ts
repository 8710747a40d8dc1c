import type { Steps } from "#sql/types/steps.ts";

/*
 * bcrypt (Provos and Mazières, "A Future-Adaptable Password Scheme", 1999), in steps. The libraries for it work for a tenth of
 * a second at a time, and cannot be stopped.
 */

/** Blowfish's state is its 18 subkeys, followed by four boxes of 256 words. */
const subkeyCount = 18;
const stateLength = subkeyCount + 4 * 256;

let firstState: Int32Array | undefined;

/** The state begins as the digits of π behind the point, here by Machin's formula. */
function* firstStateSteps(): Steps<Int32Array> {
  const spareBits = 64n;
  const one = 1n << (BigInt(32 * stateLength) + spareBits);
  function* arcCotangent(x: bigint): Steps<bigint> {
    let sum = 0n;
    for (let power = one / x, odd = 1n; power > 0n; power /= x * x, odd += 2n) {
      sum += (odd % 4n === 1n ? power : -power) / odd;
      if (odd % 64n === 1n) yield;
    }
    return sum;
  }
  const pi = 16n * (yield* arcCotangent(5n)) - 4n * (yield* arcCotangent(239n));
  const digits = Buffer.from((pi >> spareBits).toString(16).slice(1), "hex");
  return Int32Array.from({ length: stateLength }, (_, at) => digits.readInt32BE(4 * at));
}

/** Enciphers the two words of `block` from `at` on, in their place. */
function encipher(state: Int32Array, block: Int32Array, at: number): void {
  let left = (block[at] as number) ^ (state[0] as number);
  let right = block[at + 1] as number;
  for (let round = 1; round <= 16; round++) {
    const sum =
      (state[subkeyCount + (left >>> 24)] as number) +
      (state[subkeyCount + 256 + ((left >>> 16) & 255)] as number);
    const mixed =
      (sum ^ (state[subkeyCount + 512 + ((left >>> 8) & 255)] as number)) +
      (state[subkeyCount + 768 + (left & 255)] as number);
    const next = right ^ mixed ^ (state[round] as number);
    right = left;
    left = next;
  }
  block[at] = right ^ (state[17] as number);
  block[at + 1] = left;
}

function expand(state: Int32Array, key: Int32Array, salt?: Int32Array): void {
  for (let at = 0; at < subkeyCount; at++) state[at] = (state[at] as number) ^ (key[at] as number);
  const block = new Int32Array(2);
  for (let at = 0; at < stateLength; at += 2) {
    if (salt !== undefined) {
      block[0] = (block[0] as number) ^ (salt[at % 4] as number);
      block[1] = (block[1] as number) ^ (salt[(at % 4) + 1] as number);
    }
    encipher(state, block, 0);
    state[at] = block[0] as number;
    state[at + 1] = block[1] as number;
  }
}

/** So many words of the bytes, repeated as often as it takes. */
function wordsOf(bytes: Uint8Array, count: number): Int32Array {
  const repeated = Buffer.alloc(4 * count, bytes);
  return Int32Array.from({ length: count }, (_, at) => repeated.readInt32BE(4 * at));
}

/** The 23 bytes of the hash. Only the first 72 bytes of a password count. A salt has 16; the work is 2 ** `rounds`. */
export function* bcryptSteps(password: string, salt: Uint8Array, rounds: number): Steps<Buffer> {
  const state = (firstState ??= yield* firstStateSteps()).slice();
  // One character more than can count, so that no pair of surrogates is cut within those that do.
  const key = wordsOf(Buffer.from(`${password.slice(0, 4 * subkeyCount + 1)}\0`), subkeyCount);
  const saltWords = wordsOf(salt, subkeyCount);
  expand(state, key, saltWords);
  for (let round = 0; round < 2 ** rounds; round++) {
    expand(state, key);
    expand(state, saltWords);
    yield;
  }
  const text = wordsOf(Buffer.from("OrpheanBeholderScryDoubt"), 6);
  for (let time = 0; time < 64; time++) {
    for (let at = 0; at < text.length; at += 2) encipher(state, text, at);
  }
  const hash = Buffer.alloc(4 * text.length);
  for (const [at, word] of text.entries()) hash.writeInt32BE(word, 4 * at);
  return hash.subarray(0, -1);
}
