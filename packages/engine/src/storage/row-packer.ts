import { packableCount, PackWriter } from "./pack.ts";
import type { PackedBatch } from "./packed-store.ts";
import {
  hasSameStamp,
  isNewestIntact,
  isNewestTombstone,
  newestHeaderBytes,
  newestValueEnd,
  stampOf,
} from "./version-codec.ts";
import { copyAsRun, type KeyWrite } from "./write-batch.ts";
import type { WriteRun } from "./write-run.ts";

/** Puts rows of `newest` that come in key order into a span without packs: neighbours with one stamp go into packs again. */
export class RowPacker {
  readonly #batch: PackedBatch;
  readonly #rowsMin: number;
  readonly #writer = new PackWriter();
  #rows: { readonly key: Uint8Array; readonly row: Buffer }[] = [];

  constructor(batch: PackedBatch, rowsMin: number) {
    this.#batch = batch;
    this.#rowsMin = rowsMin;
  }

  /** Key and row must not change until the write resolves. */
  put(key: Uint8Array, row: Buffer): void {
    const [first] = this.#rows;
    if (first !== undefined && !hasSameStamp(first.row, row)) this.finish();
    this.#rows.push({ key, row });
  }

  /** To be called after the last row. */
  finish(): void {
    const rows = this.#rows;
    const run = rows.length < this.#rowsMin ? undefined : this.#run();
    this.#rows = [];
    for (let at = 0, next = rows[0]; next !== undefined; next = rows[at]) {
      const count = run === undefined ? 0 : packableCount(run, at, run.count);
      if (run !== undefined && count >= this.#rowsMin) {
        this.#batch.putPack(this.#writer.write(stampOf(next.row), run, at, at + count));
        at += count;
      } else {
        this.#batch.put("newest", next.key, next.row);
        at++;
      }
    }
  }

  /** Undefined if a row is damaged: in a pack it would get a checksum that fits. */
  #run(): WriteRun | undefined {
    const writes: KeyWrite[] = [];
    for (const { key, row } of this.#rows) {
      if (row.length > rowBytesMax || !isNewestIntact(key, row)) return undefined;
      const value = row.subarray(newestHeaderBytes, newestValueEnd(row));
      writes.push({ key, value: isNewestTombstone(row) ? undefined : value });
    }
    return copyAsRun(writes);
  }
}

/** Longer rows fit into no pack. */
const rowBytesMax = 4_096;
