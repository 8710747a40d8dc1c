import { CharacterIndex, lastAtMost } from "./character-index.ts";
import type { LongList } from "./long-list.ts";

/** What stands in place of a part that the parser does not see; in UTF-16 units. */
export interface Cut {
  /** Of what stands there now, in the shortened text. */
  readonly start: number;
  readonly end: number;
  /** Of the part, in the text as it was before. */
  readonly originalStart: number;
  readonly originalEnd: number;
}

/** The way from a text with cuts back to what it was. */
export class Cuts {
  readonly #cuts: readonly Cut[];
  readonly #starts: readonly number[];

  /** They are in order. */
  constructor(cuts: readonly Cut[]) {
    this.#cuts = cuts;
    this.#starts = cuts.map(({ start }) => start);
  }

  /** Where a unit was before. */
  restored(unit: number): number {
    const cut = this.#cuts[lastAtMost(this.#starts, unit)];
    if (cut === undefined || unit < cut.start) return unit;
    return unit < cut.end ? cut.originalStart : cut.originalEnd + (unit - cut.end);
  }
}

/** What a shortened text was before. */
export interface Shortened {
  readonly original: string;
  readonly originalIndex: CharacterIndex;
  /** From the shortened text to the one that has only lost its long gaps. */
  readonly cuts: Cuts;
  /** From that one to the client's. */
  readonly gaps: Cuts;
  /** By the byte of the shortened text where the list's stand-in lies. */
  readonly lists: ReadonlyMap<number, LongList>;
  /** Long strings, by the byte where an empty one stands in their place. */
  readonly strings: ReadonlyMap<number, string>;
}

const noStrings: ReadonlyMap<number, string> = new Map();

/** Locations from here on are UTF-16 units of the text without its long gaps: those of what stood in a cut. */
export const originalLocations = 2 ** 40;

/**
 * The text of a query message, and the way from the parser's byte offsets to the character
 * positions that clients are told. Of a shortened text the parser sees `text`, clients what it was before.
 */
export class SourceText {
  readonly text: string;
  readonly #shortened: Shortened | undefined;
  #index: CharacterIndex | undefined;

  constructor(text: string, shortened?: Shortened) {
    this.text = text;
    this.#shortened = shortened;
  }

  /** The same with other words in some places; every byte has kept its place. */
  withText(text: string): SourceText {
    return text === this.text ? this : new SourceText(text, this.#shortened);
  }

  /** 1-based character (code point) position of a byte offset; undefined for -1, "unknown". */
  position(byteOffset: number | undefined): number | undefined {
    // The parser's JSON leaves zeroes out, so an absent location is the start of the text.
    const offset = byteOffset ?? 0;
    if (offset < 0) return undefined;
    return this.#positionOf(this.#originalUnit(offset));
  }

  /** The same for a position in the text that the parser sees. */
  positionOfParser(position: number): number {
    return this.#positionOf(this.#restored(this.#ownIndex.unitAfter(position - 1)));
  }

  /** In characters. */
  get length(): number {
    const { original = this.text } = this.#shortened ?? {};
    return this.#wholeIndex.charactersBefore(original.length);
  }

  /** In UTF-16 units, with what the parser does not see. */
  get writtenLength(): number {
    return (this.#shortened?.original ?? this.text).length;
  }

  /** The part of the text between two byte offsets. */
  slice(startByte: number, endByte: number | undefined): string {
    const { original = this.text } = this.#shortened ?? {};
    const end = endByte === undefined ? undefined : this.#originalUnit(endByte);
    return original.slice(this.#originalUnit(startByte), end);
  }

  /** The long list whose stand-in the parser saw at this place. */
  longListAt(location: number | undefined): LongList | undefined {
    return this.#shortened?.lists.get(location ?? 0);
  }

  get longStrings(): ReadonlyMap<number, string> {
    return this.#shortened?.strings ?? noStrings;
  }

  get #ownIndex(): CharacterIndex {
    return (this.#index ??= CharacterIndex.of(this.text));
  }

  get #wholeIndex(): CharacterIndex {
    return this.#shortened?.originalIndex ?? this.#ownIndex;
  }

  #positionOf(originalUnit: number): number {
    return this.#wholeIndex.charactersBefore(originalUnit) + 1;
  }

  #originalUnit(offset: number): number {
    if (offset < originalLocations) return this.#restored(this.#ownIndex.unitAtByte(offset));
    const unit = offset - originalLocations;
    return this.#shortened?.gaps.restored(unit) ?? unit;
  }

  /** Where a unit of the shortened text was before. */
  #restored(unit: number): number {
    const shortened = this.#shortened;
    return shortened?.gaps.restored(shortened.cuts.restored(unit)) ?? unit;
  }
}
