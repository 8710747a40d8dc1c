import { compareBytes, keyAfter } from "#base/bytes.ts";
import { SqlError } from "#base/errors.ts";
import { LmdbEnvironment } from "./lmdb-environment.ts";
import { tableNames, type OrderedBatch, type OrderedReader } from "./ordered-store.ts";

/** Rows copied in one slice, which takes two or three milliseconds of the event loop. */
const sliceRowsMax = 2_000;
const sliceBytesMax = 2 * 2 ** 20;

/** LMDB has no empty keys. */
const firstKey = Uint8Array.of(0);

/**
 * Copies a store while it is still being written to.
 *
 *   tables and keys in order:  copied, and follows each write │ next slice │ still to come, only in the store
 *
 * lmdb can also copy a file without its free pages. But when it later wrote to such a copy, it ended the
 * process with a failed assertion about its empty list of free pages. A new file does not have this problem.
 */
export class LmdbCopy {
  readonly environment: LmdbEnvironment;
  /** Where the next slice begins; past the last table it is complete. */
  #table = 0;
  #key: Uint8Array = firstKey;
  #failure: Error | undefined;

  constructor(path: string) {
    this.environment = new LmdbEnvironment(path);
  }

  get isComplete(): boolean {
    return this.#table === tableNames.length;
  }

  /** Nobody may write to the store during the call. */
  async copySlice(store: OrderedReader): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure;
    const table = tableNames[this.#table];
    if (table === undefined) return;
    const rows: { readonly key: Buffer; readonly value: Buffer }[] = [];
    let bytes = 0;
    store.scan(table, { start: this.#key, end: undefined }, (key, value) => {
      rows.push({ key: Buffer.from(key), value: Buffer.from(value) });
      bytes += key.length + value.length;
      return rows.length < sliceRowsMax && bytes < sliceBytesMax;
    });
    const last = rows.at(-1);
    if (last === undefined) {
      this.#table++;
      this.#key = firstKey;
      return;
    }
    await this.#commit((batch) => {
      for (const { key, value } of rows) batch.put(table, key, value);
    });
    this.#key = keyAfter(last.key);
  }

  /** Applies a write to the copied part. A failure ends the copy, not the write. */
  async follow(fill: (batch: OrderedBatch) => void): Promise<void> {
    if (this.#failure !== undefined) return;
    try {
      await this.#commit((batch) => {
        fill({
          put: (table, key, value) => {
            if (this.#has(tableNames.indexOf(table), key)) batch.put(table, key, value);
          },
          remove: (table, key) => {
            if (this.#has(tableNames.indexOf(table), key)) batch.remove(table, key);
          },
        });
      });
    } catch (error) {
      this.#failure = error instanceof Error ? error : new Error(String(error));
    }
  }

  #has(table: number, key: Uint8Array): boolean {
    return table < this.#table || (table === this.#table && compareBytes(key, this.#key) < 0);
  }

  async #commit(fill: (batch: OrderedBatch) => void): Promise<void> {
    const status = await this.environment.commit(fill);
    if (status !== 0) throw new SqlError("io_error", `could not write the copy: error ${status}`);
  }
}
