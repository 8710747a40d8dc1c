import { ByteWriter } from "#base/byte-writer.ts";
import { EncodedWrites } from "#range/encoded-writes.ts";
import type { FilledEntry, Overwrite } from "./api.ts";

/** One request to a range: little enough that it holds no node's event loop for more than a moment. */
const entriesMax = 2_000;
const bytesMax = 256 * 1024;

/** An entry whose key and value follow each other in a larger buffer. */
export interface EntryPlace {
  readonly bytes: Uint8Array;
  readonly start: number;
  readonly keyEnd: number;
  readonly end: number;
  readonly isUnique: boolean;
}

/** For entries that make one request, and are some. */
export function fillWritesOf(entries: readonly FilledEntry[]): EncodedWrites {
  return EncodedWrites.of(
    entries.map(({ key, value, isUnique }) => ({ key, value, mustBeAbsent: isUnique })),
  );
}

/** The same for keys that may have other values, or are to have none. */
export function overwritesOf(writes: readonly Overwrite[]): EncodedWrites {
  return EncodedWrites.of(writes.map(({ key, value }) => ({ key, value, mustBeAbsent: false })));
}

/** Takes entries in the order of their keys, and divides them into requests. It makes no object for any of them. */
export class FillBuilder {
  readonly #writer = new ByteWriter(64 * 1024);
  readonly #absences = new Uint8Array(entriesMax);
  #count = 0;
  #lastBytes: Uint8Array = new Uint8Array(0);
  #lastStart = 0;
  #lastEnd = 0;

  /** Returns the entries before this one, if they make a request. The bytes must stay as they are until the next call. */
  add({ bytes, start, keyEnd, end, isUnique }: EntryPlace): EncodedWrites | undefined {
    const full = this.#beginWith(bytes, start, keyEnd);
    this.#writer.varint(keyEnd - start).rawPart(bytes, start, keyEnd);
    this.#writer.varint(end - keyEnd + 1).rawPart(bytes, keyEnd, end);
    this.#absences[this.#count++] = isUnique ? 1 : 0;
    return full;
  }

  /** The same for an entry that is an object. */
  addEntry({ key, value, isUnique }: FilledEntry): EncodedWrites | undefined {
    const full = this.#beginWith(key, 0, key.length);
    this.#writer
      .bytes(key)
      .varint(value.length + 1)
      .raw(value);
    this.#absences[this.#count++] = isUnique ? 1 : 0;
    return full;
  }

  /** The entries that are in no request yet; undefined if there are none. */
  take(): EncodedWrites | undefined {
    if (this.#count === 0) return undefined;
    const writes = EncodedWrites.read(this.#writer.finish(), this.#absences.slice(0, this.#count));
    this.#writer.reset();
    this.#count = 0;
    return writes;
  }

  #beginWith(bytes: Uint8Array, start: number, end: number): EncodedWrites | undefined {
    // Two rows with one key of a unique index: the second request finds the first one's entry.
    const isOver =
      this.#count >= entriesMax ||
      this.#writer.length >= bytesMax ||
      this.#isLast(bytes, start, end);
    this.#lastBytes = bytes;
    this.#lastStart = start;
    this.#lastEnd = end;
    return isOver ? this.take() : undefined;
  }

  /** Neighbours differ at their ends. */
  #isLast(bytes: Uint8Array, start: number, end: number): boolean {
    const [last, lastStart] = [this.#lastBytes, this.#lastStart];
    if (end - start !== this.#lastEnd - lastStart) return false;
    for (let at = end - start - 1; at >= 0; at--) {
      if (bytes[start + at] !== last[lastStart + at]) return false;
    }
    return true;
  }
}
