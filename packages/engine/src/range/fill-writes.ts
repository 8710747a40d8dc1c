import { assert } from "#base/assert.ts";
import { MalformedBytes } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import { keyString } from "#base/bytes.ts";
import { appendWrites, type KeyWrite } from "#storage/write-batch.ts";
import { WriteRun } from "#storage/write-run.ts";

export interface FillWrite extends KeyWrite {
  readonly mustBeAbsent: boolean;
}

/**
 * The writes of a fill, in key order and already in the bytes that they have in a log entry. An index brings millions, and
 * objects for each would cost more than all else that its leaseholder does with them. Never empty.
 */
export class FillWrites {
  readonly run: WriteRun;
  /** 1 for each write whose key may have no other value. */
  readonly #absences: Uint8Array;

  private constructor(run: WriteRun, absences: Uint8Array) {
    this.run = run;
    this.#absences = absences;
  }

  /** `encoded`: as appendWrites has them. Throws MalformedBytes unless there are some, and their keys ascend. */
  static read(encoded: Uint8Array, absences: Uint8Array): FillWrites {
    const run = WriteRun.read(encoded, absences.length, Infinity);
    if (run === undefined) throw new MalformedBytes("the keys of a fill");
    return new FillWrites(run, absences);
  }

  static of(writes: readonly FillWrite[] | FillWrites): FillWrites {
    if (writes instanceof FillWrites) return writes;
    let bytes = 0;
    for (const { key, value } of writes) bytes += key.length + (value?.length ?? 0) + 16;
    const writer = new ByteWriter(bytes);
    appendWrites(writer, writes);
    const absences = Uint8Array.from(writes, ({ mustBeAbsent }) => Number(mustBeAbsent));
    return FillWrites.read(writer.view(), absences);
  }

  get length(): number {
    return this.run.count;
  }

  at(index: number): FillWrite {
    const { run } = this;
    const mustBeAbsent = this.mustBeAbsent(index);
    return { key: run.keyAt(index), value: run.valueAt(index), mustBeAbsent };
  }

  mustBeAbsent(index: number): boolean {
    return this.#absences[index] === 1;
  }

  /** For the rare cases that need an object of each. */
  list(): readonly FillWrite[] {
    const writes: FillWrite[] = [];
    for (let at = 0; at < this.length; at++) writes.push(this.at(at));
    return writes;
  }

  /** How many have keys below this one. */
  countBelow(key: Uint8Array): number {
    return this.run.from(keyString(key));
  }

  /** The writes [from, to), which are some. */
  slice(from: number, to: number = this.length): FillWrites {
    const run = this.run.slice(from, to);
    assert(run !== undefined, "a fill without writes");
    return new FillWrites(run, this.#absences.subarray(from, to));
  }
}
