import { assert } from "#base/assert.ts";
import { ByteReader } from "#base/byte-reader.ts";
import type { ByteWriter } from "#base/byte-writer.ts";
import { compareTimestamps, type Timestamp } from "#base/hlc.ts";
import { readOptionalTimestamp, writeOptionalTimestamp } from "#kv/codec-parts.ts";
import type { EntryPlace } from "#kv/fill-builder.ts";
import { EncodedWrites } from "#range/encoded-writes.ts";
import type { CommitWrite } from "#range/range-requests.ts";

/** Some writes in key order; never none. An array of them is one. */
export interface WritePage {
  readonly length: number;
  at(index: number): CommitWrite | undefined;
  /** Adds the writes [from, to), or as many as there is room for, without an object for each. Returns how far it got. */
  copyTo?(builder: PageBuilder, from: number, to: number): number;
}

export interface WriteConditions extends Pick<CommitWrite, "mustBeAbsent" | "since"> {
  readonly removes: boolean;
}

/** The writes up to this place, from the end of the stretch before, have one `since`. */
interface Stretch {
  end: number;
  readonly since: Timestamp | undefined;
}

/**
 * Writes in the bytes that they have in a log entry. Those of a large transaction stay so in its files and up to their leaseholders: an
 * object for each would cost more than all else that is done with them.
 */
export class EncodedPage implements WritePage {
  readonly writes: EncodedWrites;
  readonly #stretches: readonly Stretch[];

  constructor(writes: EncodedWrites, stretches: readonly Stretch[]) {
    this.writes = writes;
    this.#stretches = stretches;
  }

  /** The page lies in these bytes, which `write` has written. */
  static read(bytes: Uint8Array): EncodedPage {
    const reader = new ByteReader(bytes);
    const stretches = Array.from({ length: reader.varint() }, () => ({
      end: reader.varint(),
      since: readOptionalTimestamp(reader),
    }));
    const absences = reader.raw(stretches.at(-1)?.end ?? 0);
    return new EncodedPage(EncodedWrites.read(reader.raw(reader.remaining), absences), stretches);
  }

  write(writer: ByteWriter): void {
    writer.varint(this.#stretches.length);
    for (const { end, since } of this.#stretches) writeOptionalTimestamp(writer.varint(end), since);
    writer.raw(this.writes.absences).raw(this.writes.run.encoded);
  }

  get length(): number {
    return this.writes.length;
  }

  at(index: number): CommitWrite | undefined {
    if (index < 0 || index >= this.length) return undefined;
    const { run } = this.writes;
    return {
      key: run.keyAt(index),
      value: run.valueAt(index),
      mustBeAbsent: this.writes.mustBeAbsent(index),
      since: this.#stretchAt(index).since,
    };
  }

  list(): readonly CommitWrite[] {
    return Array.from({ length: this.length }).flatMap((_, at) => this.at(at) ?? []);
  }

  get stretchCount(): number {
    return this.#stretches.length;
  }

  /** Divides it where `since` changes. */
  *stretches(): Generator<{
    readonly writes: EncodedWrites;
    readonly since: Timestamp | undefined;
  }> {
    let from = 0;
    for (const { end, since } of this.#stretches) {
      yield { writes: this.writes.slice(from, end), since };
      from = end;
    }
  }

  copyTo(builder: PageBuilder, from: number, to: number): number {
    const { end, since } = this.#stretchAt(from);
    const last = Math.min(to, end, from + builder.room);
    builder.addAll(this.writes.slice(from, last), since);
    return last;
  }

  #stretchAt(index: number): Stretch {
    const stretches = this.#stretches;
    let [low, high] = [0, stretches.length - 1];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((stretches[middle]?.end ?? 0) <= index) low = middle + 1;
      else high = middle;
    }
    const stretch = stretches[low];
    assert(stretch !== undefined, "a page without writes");
    return stretch;
  }
}

/** Takes writes in key order for one page. It may pass `bytesMax` by a write, or by what it gets of another page. */
export class PageBuilder {
  readonly #writer: ByteWriter;
  readonly #bytesMax: number;
  readonly #absences: Uint8Array;
  readonly #stretches: Stretch[] = [];
  #count = 0;

  /** The page gets a copy of just its bytes, so the writer can serve the next one. */
  constructor(writer: ByteWriter, countMax: number, bytesMax: number) {
    this.#writer = writer.reset();
    this.#bytesMax = bytesMax;
    this.#absences = new Uint8Array(countMax);
  }

  /** For so many more writes. */
  get room(): number {
    return this.#writer.length >= this.#bytesMax ? 0 : this.#absences.length - this.#count;
  }

  add({ key, value, mustBeAbsent, since }: CommitWrite): void {
    this.#writer.bytes(key);
    if (value === undefined) this.#writer.varint(0);
    else this.#writer.varint(value.length + 1).raw(value);
    this.#absences[this.#count] = Number(mustBeAbsent);
    this.#added(1, since);
  }

  /** For a write that lies in other bytes. */
  addPlaced(
    { bytes, start, keyEnd, end }: EntryPlace,
    { removes, mustBeAbsent, since }: WriteConditions,
  ): void {
    const writer = this.#writer.varint(keyEnd - start).rawPart(bytes, start, keyEnd);
    if (removes) writer.varint(0);
    else writer.varint(end - keyEnd + 1).rawPart(bytes, keyEnd, end);
    this.#absences[this.#count] = mustBeAbsent ? 1 : 0;
    this.#added(1, since);
  }

  addAll(writes: EncodedWrites, since: Timestamp | undefined): void {
    this.#writer.raw(writes.run.encoded);
    this.#absences.set(writes.absences, this.#count);
    this.#added(writes.length, since);
  }

  /** It has got some. */
  finish(): EncodedPage {
    const absences = this.#absences.subarray(0, this.#count);
    return new EncodedPage(EncodedWrites.read(this.#writer.finish(), absences), this.#stretches);
  }

  #added(count: number, since: Timestamp | undefined): void {
    const end = (this.#count += count);
    const last = this.#stretches.at(-1);
    if (last !== undefined && isSame(last.since, since)) last.end = end;
    else this.#stretches.push({ end, since });
  }
}

function isSame(one: Timestamp | undefined, other: Timestamp | undefined): boolean {
  return one === other || (!!one && !!other && compareTimestamps(one, other) === 0);
}
