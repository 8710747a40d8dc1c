import { keyString } from "#base/bytes.ts";
import type { Steps } from "#base/steps.ts";
import type { Row } from "#sql/types/datum.ts";
import { decodeInSteps } from "#sql/types/undecoded.ts";
import type { Evaluation } from "./frame.ts";
import type { IndexValues } from "./index-values.ts";
import { inSteps } from "./pacer.ts";
import type { IndexCodec, StoredEntry, TableCodec } from "./row-codec.ts";
import type { NamedKey } from "./statement-writes.ts";

/**
 * Entries of GIN indexes that are worked on in one go: a fraction of a millisecond. To make a term is a step by itself, since that
 * of a long numeric takes 30 ms.
 */
export const termsPerStep = 128;

export interface IndexEntry extends StoredEntry, NamedKey {
  readonly codec: IndexCodec;
}

/** Makes a row's entries in GIN indexes, and gives them to `add`. */
export type TermSteps = (add: (entry: IndexEntry) => void) => Steps<void>;

interface IndexedValues {
  readonly codec: IndexCodec;
  readonly values: Row;
}

const noEntries: readonly IndexEntry[] = [];

/** Makes the entries of rows in all secondary indexes of their table. */
export class IndexEntries {
  /** Indexes that have one entry for a row, or none. */
  readonly plain: readonly IndexCodec[];
  readonly #gin: readonly IndexCodec[];
  readonly #computed: readonly IndexValues[];
  readonly #codec: TableCodec;

  constructor(codec: TableCodec, indexes = codec.secondary) {
    this.plain = indexes.filter(({ terms }) => terms === undefined);
    this.#gin = indexes.filter(({ terms }) => terms !== undefined);
    this.#computed = indexes.flatMap(({ computed }) => computed ?? []);
    this.#codec = codec;
  }

  /** Whether there are GIN indexes, so that `termsOf` has something to do. */
  get hasTerms(): boolean {
    return this.#gin.length > 0;
  }

  /** Call it before `of` and `termsOf`: see `IndexValues.prepare`. Undefined: there is nothing to wait for. */
  prepare(row: Row, run: Evaluation): Promise<void> | undefined {
    const steps = this.prepareSteps(row, run);
    return steps && inSteps(steps, run.pacer);
  }

  /** The same as a part of other steps. */
  prepareSteps(row: Row, run: Evaluation): Steps<void> | undefined {
    for (let at = 0; at < this.#computed.length; at++) {
      const steps = this.#computed[at]?.prepareSteps(row, run);
      if (steps !== undefined) return this.#prepareRest(steps, at + 1, row, run);
    }
    return undefined;
  }

  /** Whether `of` and `termsOf` need no `prepare`. */
  areQuick(row: Row, run: Evaluation): boolean {
    return this.prepareSteps(row, run) === undefined;
  }

  *#prepareRest(first: Steps<void>, from: number, row: Row, run: Evaluation): Steps<void> {
    yield* first;
    for (const values of this.#computed.slice(from)) yield* values.prepareSteps(row, run) ?? [];
  }

  /** Those in `plain`, in its order. Partial indexes may have none. */
  of(row: Row, primaryKey: Uint8Array, run: Evaluation): readonly IndexEntry[] {
    if (this.plain.length === 0) return noEntries;
    const entries: IndexEntry[] = [];
    for (const codec of this.plain) {
      const values = codec.valuesOf(row, run);
      if (values === undefined) continue;
      entries.push(named(codec, this.#codec.indexEntry(codec, values, primaryKey)));
    }
    return entries;
  }

  /**
   * Those of GIN indexes, which may be very many. What an index's expression throws is thrown here, and not when they are
   * made.
   */
  termsOf(row: Row, primaryKey: Uint8Array, run: Evaluation): TermSteps {
    const found: IndexedValues[] = [];
    for (const codec of this.#gin) {
      const values = codec.valuesOf(row, run);
      if (values !== undefined) found.push({ codec, values });
    }
    return (add) => this.#termSteps(found, primaryKey, add);
  }

  /** A generator function that is made anew for each row would get a prototype and a hidden class of its own each time. */
  *#termSteps(
    found: readonly IndexedValues[],
    primaryKey: Uint8Array,
    add: (entry: IndexEntry) => void,
  ): Steps<void> {
    for (const { codec, values } of found) {
      yield* decodeInSteps(values);
      for (const entry of this.#codec.termEntries(codec, values, primaryKey)) {
        yield;
        if (entry !== undefined) add(named(codec, entry));
      }
    }
  }
}

function named(codec: IndexCodec, { key, value, isUnique }: StoredEntry): IndexEntry {
  return { codec, isUnique, key, name: keyString(key), value };
}
