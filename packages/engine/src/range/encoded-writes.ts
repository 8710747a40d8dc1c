import { assert } from "#base/assert.ts";
import { MalformedBytes } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import { keyString } from "#base/bytes.ts";
import { appendWrites, type KeyWrite } from "#storage/write-batch.ts";
import { WriteRun } from "#storage/write-run.ts";

export interface CheckedWrite extends KeyWrite {
  readonly mustBeAbsent: boolean;
}

/**
 * Writes in key order, already in the bytes that they have in a log entry. A load or an index brings millions, and objects for each
 * would cost more than all else that their leaseholder does with them. Never empty.
 */
export class EncodedWrites {
  readonly run: WriteRun;
  /** 1 for each write whose key may have no other value. */
  readonly absences: Uint8Array;

  private constructor(run: WriteRun, absences: Uint8Array) {
    this.run = run;
    this.absences = absences;
  }

  /** `encoded`: as appendWrites has them. Throws MalformedBytes unless there are some, and their keys ascend. */
  static read(encoded: Uint8Array, absences: Uint8Array): EncodedWrites {
    const writes = EncodedWrites.ifAscending(encoded, absences);
    if (writes === undefined) throw new MalformedBytes("the keys of writes do not ascend");
    return writes;
  }

  /** Like `read`, but undefined in that case. */
  static ifAscending(encoded: Uint8Array, absences: Uint8Array): EncodedWrites | undefined {
    const run = WriteRun.read(encoded, absences.length, Infinity);
    return run === undefined ? undefined : new EncodedWrites(run, absences);
  }

  static of(writes: readonly CheckedWrite[] | EncodedWrites): EncodedWrites {
    if (writes instanceof EncodedWrites) return writes;
    let bytes = 0;
    for (const { key, value } of writes) bytes += key.length + (value?.length ?? 0) + 16;
    const writer = new ByteWriter(bytes);
    appendWrites(writer, writes);
    const absences = Uint8Array.from(writes, ({ mustBeAbsent }) => Number(mustBeAbsent));
    return EncodedWrites.read(writer.view(), absences);
  }

  get length(): number {
    return this.run.count;
  }

  at(index: number): CheckedWrite {
    const { run } = this;
    const mustBeAbsent = this.mustBeAbsent(index);
    return { key: run.keyAt(index), value: run.valueAt(index), mustBeAbsent };
  }

  mustBeAbsent(index: number): boolean {
    return this.absences[index] === 1;
  }

  /** The same writes, for keys that may have any value. */
  overwriting(): EncodedWrites {
    return new EncodedWrites(this.run, new Uint8Array(this.length));
  }

  /** Undefined if all are removals. */
  firstValue(): CheckedWrite | undefined {
    for (let at = 0; at < this.length; at++) if (this.run.valueStart(at) !== 0) return this.at(at);
    return undefined;
  }

  /** For the rare cases that need an object of each. */
  list(): readonly CheckedWrite[] {
    const writes: CheckedWrite[] = [];
    for (let at = 0; at < this.length; at++) writes.push(this.at(at));
    return writes;
  }

  /** How many have keys below this one. */
  countBelow(key: Uint8Array): number {
    return this.run.from(keyString(key));
  }

  /** The writes [from, to), which are some. */
  slice(from: number, to: number = this.length): EncodedWrites {
    const run = this.run.slice(from, to);
    assert(run !== undefined, "a slice without writes");
    return new EncodedWrites(run, this.absences.subarray(from, to));
  }

  /** Divides them as `WriteRun.parts` does. */
  *parts(countMax: number, bytesMax: number): IterableIterator<EncodedWrites> {
    let from = 0;
    for (const run of this.run.parts(countMax, bytesMax)) {
      yield new EncodedWrites(run, this.absences.subarray(from, (from += run.count)));
    }
  }
}
