import { allSteps, type Steps } from "#base/steps.ts";

const beyondAscii = /[\u0080-\uffff]/;
/** UTF-16 units between two places that are known. */
const stride = 4_096;

/**
 * The way between the three ways to count in a text: UTF-16 units as JavaScript does, bytes as the parser does,
 * and characters as clients are told. Each answer costs the same however long the text is.
 */
export class CharacterIndex {
  readonly #text: string;
  /** Bytes and characters before each stride; undefined: all three are one. */
  readonly #bytes: number[] | undefined;
  readonly #characters: number[] | undefined;

  private constructor(text: string, bytes?: number[], characters?: number[]) {
    this.#text = text;
    this.#bytes = bytes;
    this.#characters = characters;
  }

  static of(text: string): CharacterIndex {
    return allSteps(CharacterIndex.steps(text));
  }

  static *steps(text: string): Steps<CharacterIndex> {
    let isAscii = true;
    const chunk = stride * 64;
    for (let at = 0; at < text.length && isAscii; at += chunk) {
      isAscii = !beyondAscii.test(
        at === 0 && text.length <= chunk ? text : text.slice(at, at + chunk),
      );
      if (text.length > chunk) yield;
    }
    if (isAscii) return new CharacterIndex(text);
    const bytes: number[] = [];
    const characters: number[] = [];
    let [byte, character] = [0, 0];
    for (let at = 0; at < text.length; at++) {
      if (at % stride === 0) {
        bytes.push(byte);
        characters.push(character);
        if (bytes.length % 32 === 0) yield;
      }
      const unit = text.charCodeAt(at);
      byte += utf8Length(unit);
      if (!isTrail(unit)) character++;
    }
    return new CharacterIndex(text, bytes, characters);
  }

  get isAscii(): boolean {
    return this.#bytes === undefined;
  }

  /** The unit that begins at this byte, or the next one. */
  unitAtByte(byte: number): number {
    const bytes = this.#bytes;
    if (bytes === undefined) return Math.min(byte, this.#text.length);
    const stretch = lastAtMost(bytes, byte);
    let at = stretch * stride;
    for (let passed = bytes[stretch] ?? 0; passed < byte && at < this.#text.length; at++) {
      passed += utf8Length(this.#text.charCodeAt(at));
    }
    return at;
  }

  /** The unit that the character begins at which so many others stand before. */
  unitAfter(characterCount: number): number {
    const characters = this.#characters;
    if (characters === undefined) return Math.min(characterCount, this.#text.length);
    const stretch = lastAtMost(characters, characterCount);
    let at = stretch * stride;
    let passed = characters[stretch] ?? 0;
    while (at < this.#text.length) {
      if (!isTrail(this.#text.charCodeAt(at)) && passed++ === characterCount) break;
      at++;
    }
    return at;
  }

  /** Characters before this unit. */
  charactersBefore(unit: number): number {
    const characters = this.#characters;
    if (characters === undefined) return Math.min(unit, this.#text.length);
    const end = Math.min(unit, this.#text.length);
    const stretch = Math.min(Math.floor(end / stride), characters.length - 1);
    let count = characters[stretch] ?? 0;
    for (let at = stretch * stride; at < end; at++) {
      if (!isTrail(this.#text.charCodeAt(at))) count++;
    }
    return count;
  }
}

/** The place of the last number that is not above the limit. */
export function lastAtMost(ascending: readonly number[], limit: number): number {
  let [low, high] = [0, ascending.length - 1];
  while (low < high) {
    const middle = (low + high + 1) >> 1;
    if ((ascending[middle] ?? 0) <= limit) low = middle;
    else high = middle - 1;
  }
  return low;
}

/** The second half of a character that takes two units. */
function isTrail(unit: number): boolean {
  return unit >= 0xdc00 && unit <= 0xdfff;
}

/** Of one unit: the two halves of a pair have two bytes each. */
function utf8Length(unit: number): number {
  if (unit < 0x80) return 1;
  if (unit < 0x800) return 2;
  return unit >= 0xd800 && unit <= 0xdfff ? 2 : 3;
}
