import { assert } from "#base/assert.ts";
import { compareBytes, equalBytes } from "#base/bytes.ts";
import type { SqlError } from "#base/errors.ts";
import { prefixSpan } from "#base/keys.ts";
import type { Span } from "#base/ids.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { Staging } from "#catalog/staging.ts";
import { EntrySorter } from "#kv/entry-sorter.ts";
import { duplicatedKey } from "#sql/execute/build-index.ts";
import { keyText } from "#sql/execute/constraint-errors.ts";
import { inSteps } from "#sql/execute/pacer.ts";
import { tableCodec } from "#sql/execute/row-codec.ts";
import type { IndexCodec, StoredEntry, StoredRow, TableCodec } from "#sql/execute/row-codec.ts";
import { placeOfDeferrable } from "#sql/execute/index-place.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import type { Row } from "#sql/types/datum.ts";
import type { NewEntries } from "./new-entries.ts";

/** One request to a range: little enough that it holds no node's event loop for more than a moment. */
const requestEntriesMax = 500;
const requestBytesMax = 256 * 1024;
const requestsUnderWayMax = 4;

export interface StagedEntriesOptions {
  readonly staging: Staging;
  readonly run: StatementRun;
  readonly sortBytesMax: number;
}

/**
 * Entries of staged indexes. They leave memory piece by piece, each piece in the order of its keys.
 *
 *   two rows with one key   │ are found by
 *   ────────────────────────┼──────────────────────────────────────────────────────────────
 *   in one piece            │ the sort, which makes them neighbours
 *   of a unique index       │ the range: their entries name different rows
 *   of the primary index    │ a read before the write, since the rows may be equal in all
 *   of a deferrable one     │ a scan at the end: their entries have keys of their own
 */
export class StagedEntries implements NewEntries {
  readonly #codec: TableCodec;
  readonly #staging: Staging;
  readonly #run: StatementRun;
  readonly #sortBytesMax: number;
  /** A row comes before its entries, so the primary index is the first if it is among them. */
  readonly #piece = new Map<IndexCodec, EntrySorter>();
  #bytes = 0;
  /** The greatest primary key of earlier pieces. */
  #lastKey: Uint8Array | undefined;

  constructor(table: TableDescriptor, { staging, run, sortBytesMax }: StagedEntriesOptions) {
    this.#codec = tableCodec(table);
    this.#staging = staging;
    this.#run = run;
    this.#sortBytesMax = sortBytesMax;
  }

  add(codec: IndexCodec, entry: StoredEntry): void {
    let entries = this.#piece.get(codec);
    if (entries === undefined) this.#piece.set(codec, (entries = new EntrySorter()));
    const bytesBefore = entries.bytes;
    entries.add(entry);
    this.#bytes += entries.bytes - bytesBefore;
    this.#run.memory.grow(entries.bytes - bytesBefore);
  }

  endRow(): Promise<void> | undefined {
    const isFull = this.#bytes >= this.#sortBytesMax || this.#run.memory.shouldSpill(this.#bytes);
    return isFull ? this.#writePiece() : undefined;
  }

  async finish(): Promise<void> {
    await this.#writePiece();
    await this.#reveal();
    for (const codec of this.#codec.secondary) {
      const { id, deferrable } = codec.index;
      if (deferrable === undefined || !this.#staging.indexIds.includes(id)) continue;
      await this.#requireDistinct(codec);
    }
  }

  async #reveal(): Promise<void> {
    const { transaction } = this.#run;
    // Under READ COMMITTED, what the statement has read may change, unless it is watched.
    transaction.beginStatement();
    await transaction.catchUp();
    await this.#staging.requireKept(transaction);
  }

  async #writePiece(): Promise<void> {
    for (const [codec, entries] of this.#piece) {
      const duplicate = await this.#writeIndex(codec, entries);
      if (duplicate === undefined) continue;
      await this.#reveal();
      throw this.#duplicated(codec, await this.#rowOf(codec, duplicate));
    }
    this.#piece.clear();
    this.#run.memory.shrink(this.#bytes);
    this.#bytes = 0;
  }

  /** Returns an entry whose key another row has, too. Nothing is under way afterwards. */
  async #writeIndex(codec: IndexCodec, entries: EntrySorter): Promise<StoredEntry | undefined> {
    const { pacer } = this.#run;
    const isPrimary = codec === this.#codec.primary;
    const underWay: Promise<StoredEntry | undefined>[] = [];
    let request: StoredEntry[] = [];
    let bytes = 0;
    let last: StoredEntry | undefined;
    try {
      let left = entries.count;
      for (const entry of entries.inOrder(await inSteps(entries.sort(), pacer))) {
        left--;
        if (last === undefined || !equalBytes(last.key, entry.key)) request.push(entry);
        // A value may have the same term twice.
        else if (entry.isUnique) return entry;
        last = entry;
        bytes += entry.key.length + entry.value.length;
        const isFull = request.length >= requestEntriesMax || bytes >= requestBytesMax;
        if (!isFull && left > 0) continue;
        const writing = this.#write(request, isPrimary);
        // It may fail while an earlier one is awaited.
        writing.catch(() => {});
        underWay.push(writing);
        [request, bytes] = [[], 0];
        const duplicate =
          underWay.length < requestsUnderWayMax ? undefined : await underWay.shift();
        if (duplicate !== undefined) return duplicate;
        await pacer.pace();
      }
      const duplicates = await Promise.all(underWay);
      if (isPrimary && last !== undefined && this.#isBehindAll(last.key)) {
        this.#lastKey = Uint8Array.from(last.key);
      }
      return duplicates.find((entry) => entry !== undefined);
    } finally {
      await Promise.allSettled(underWay);
    }
  }

  async #write(
    request: readonly StoredEntry[],
    isPrimary: boolean,
  ): Promise<StoredEntry | undefined> {
    const [first] = request;
    if (first === undefined) return undefined;
    const mayBeFilled = isPrimary && !this.#isBehindAll(first.key);
    const filled = mayBeFilled
      ? await this.#staging.findFilled(request.map(({ key }) => key))
      : undefined;
    const taken = filled ?? (await this.#staging.fill(request));
    return taken && request.find(({ key }) => equalBytes(key, taken));
  }

  #isBehindAll(key: Uint8Array): boolean {
    return this.#lastKey === undefined || compareBytes(this.#lastKey, key) < 0;
  }

  /** Entries of rows with the same values differ only in the primary key at their end. */
  async #requireDistinct(codec: IndexCodec): Promise<void> {
    const { table, primary } = this.#codec;
    const run = this.#run;
    let place: Uint8Array | undefined;
    /** The place has a null, and so may have many rows. */
    let isFree = false;
    for (let span: Span | undefined = prefixSpan(codec.prefix); span !== undefined;) {
      const chunk = await run.scan(span, { rowsMax: 1_024 });
      for (const entry of chunk.rows) {
        const primaryKey = this.#codec.primaryKeyOfEntry(codec, entry.value);
        const own = entry.key.subarray(0, primary.prefix.length - primaryKey.length);
        if (place === undefined || !equalBytes(place, own)) [place, isFree] = [own, false];
        else if (!isFree) {
          const row = await this.#rowOf(codec, entry);
          isFree = placeOfDeferrable(table, codec.index, row) === undefined;
          if (!isFree) throw this.#duplicated(codec, row);
        }
      }
      span = chunk.rest;
      await run.pacer.pace();
    }
  }

  async #rowOf(codec: IndexCodec, { key, value }: StoredRow): Promise<Row> {
    const { primary, rowDecoder } = this.#codec;
    if (codec === primary) return rowDecoder.decode(key, value);
    const primaryKey = this.#codec.primaryKeyOfEntry(codec, value);
    const stored = await this.#run.get(primaryKey);
    assert(stored !== undefined, "an entry was staged before its row");
    return rowDecoder.decode(primaryKey, stored);
  }

  #duplicated({ index }: IndexCodec, row: Row): SqlError {
    const { table } = this.#codec;
    return duplicatedKey(table, index, keyText(table, index, row, this.#run));
  }
}
