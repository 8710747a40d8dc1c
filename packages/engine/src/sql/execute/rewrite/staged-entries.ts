import { assert } from "#base/assert.ts";
import { compareBytes, equalBytes } from "#base/bytes.ts";
import type { SqlError } from "#base/errors.ts";
import { prefixSpan } from "#base/keys.ts";
import type { Span } from "#base/ids.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { Staging } from "#catalog/staging.ts";
import type { ScanChunk } from "#kv/api.ts";
import { EntrySorter } from "#kv/entry-sorter.ts";
import { duplicatedKey } from "#sql/execute/build-index.ts";
import { keyText } from "#sql/execute/constraint-errors.ts";
import { inSteps } from "#sql/execute/pacer.ts";
import { tableCodec } from "#sql/execute/row-codec.ts";
import type { IndexCodec, StoredEntry, StoredRow, TableCodec } from "#sql/execute/row-codec.ts";
import { placeOfDeferrable } from "#sql/execute/index-place.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import type { RowReader } from "#sql/execute/unlocked/row-reader.ts";
import type { Row } from "#sql/types/datum.ts";
import type { NewEntries } from "./new-entries.ts";

/** One request to a range: little enough that it holds no node's event loop for more than a moment. */
const requestEntriesMax = 500;
const requestBytesMax = 256 * 1024;
const requestsUnderWayMax = 4;
const scansUnderWayMax = 16;

export interface StagedEntriesOptions {
  readonly staging: Staging;
  readonly run: StatementRun;
  readonly sortBytesMax: number;
  /** For a table that is left to its writers. The transaction's snapshot then need not show the entries yet. */
  readonly reader: RowReader | undefined;
  /** Absent: the indexes are empty so far. Otherwise the entries join those that are there, or are taken out. */
  readonly change?: "add" | "remove";
}

/**
 * Entries of staged indexes. They leave memory piece by piece, each piece in the order of its keys.
 *
 *   two rows with one key   │ are found by
 *   ────────────────────────┼──────────────────────────────────────────────────────────────
 *   in one piece            │ the sort, which makes them neighbours
 *   of a unique index       │ the range: their entries name different rows
 *   of the primary index    │ a read before the write, since the rows may be equal in all
 *   of a deferrable one     │ a scan at the end, of all or of the added values: their entries have keys of their own
 */
export class StagedEntries implements NewEntries {
  readonly #codec: TableCodec;
  readonly #staging: Staging;
  readonly #run: StatementRun;
  readonly #sortBytesMax: number;
  readonly #reader: RowReader | undefined;
  readonly #change: StagedEntriesOptions["change"];
  /** A row comes before its entries, so the primary index is the first if it is among them. */
  readonly #piece = new Map<IndexCodec, EntrySorter>();
  #bytes = 0;
  #rows = 0;
  /** Of the piece, while it is written. */
  #rowsPerEntry = 0;
  /** The greatest primary key of earlier pieces. */
  #lastKey: Uint8Array | undefined;

  constructor(table: TableDescriptor, options: StagedEntriesOptions) {
    const { staging, run, sortBytesMax, reader, change } = options;
    this.#reader = reader;
    this.#change = change;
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
    this.#holdBack(this.#rows + 1);
    const isFull = this.#bytes >= this.#sortBytesMax || this.#run.memory.shouldSpill(this.#bytes);
    return isFull ? this.#writePiece() : undefined;
  }

  get isAllStaged(): boolean {
    return this.#piece.size === 0;
  }

  async finish(): Promise<void> {
    await this.#writePiece();
    await this.#reveal();
    if (this.#change !== undefined) return;
    for (const codec of this.#codec.secondary) {
      const { id, deferrable } = codec.index;
      if (deferrable === undefined || !this.#staging.indexIds.includes(id)) continue;
      await this.#requireDistinct(codec);
    }
  }

  async #reveal(): Promise<void> {
    if (this.#reader !== undefined) return;
    const { transaction } = this.#run;
    // Under READ COMMITTED, what the statement has read may change, unless it is watched.
    transaction.beginStatement();
    await transaction.catchUp();
    await this.#staging.requireKept(transaction);
  }

  #holdBack(rows: number): void {
    this.#rows = rows;
    if (this.#change === undefined) this.#run.progress?.holdBack(rows);
  }

  async #writePiece(): Promise<void> {
    const entryCount = [...this.#piece.values()].reduce((sum, { count }) => sum + count, 0);
    this.#rowsPerEntry = this.#rows / Math.max(1, entryCount);
    for (const [codec, entries] of this.#piece) {
      const duplicate = await this.#writeIndex(codec, entries);
      if (duplicate === undefined) continue;
      await this.#reveal();
      throw this.#duplicated(codec, await this.#rowOf(codec, duplicate));
    }
    this.#piece.clear();
    this.#run.memory.shrink(this.#bytes);
    this.#bytes = 0;
    this.#holdBack(0);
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
        const writing = this.#write(request, codec);
        // It may fail while an earlier one is awaited.
        writing.catch(() => {});
        underWay.push(writing);
        this.#holdBack(this.#rows - request.length * this.#rowsPerEntry);
        [request, bytes] = [[], 0];
        const duplicate =
          underWay.length < requestsUnderWayMax ? undefined : await underWay.shift();
        if (duplicate !== undefined) return duplicate;
        await this.#run.progress?.pause(pacer);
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
    codec: IndexCodec,
  ): Promise<StoredEntry | undefined> {
    const isPrimary = codec === this.#codec.primary;
    const [first] = request;
    if (first === undefined) return undefined;
    if (this.#change === "remove") {
      await this.#staging.overwrite(request.map(({ key }) => ({ key, value: undefined })));
      return undefined;
    }
    const hasOthers = this.#change === "add" || this.#staging.isTakenOver;
    const mayBeFilled = isPrimary && (hasOthers || !this.#isBehindAll(first.key));
    const filled = mayBeFilled
      ? await this.#staging.findFilled(request.map(({ key }) => key))
      : undefined;
    const taken = filled ?? (await this.#staging.fill(request));
    if (taken !== undefined) return request.find(({ key }) => equalBytes(key, taken));
    const mayShare = this.#change === "add" && !isPrimary && codec.index.deferrable !== undefined;
    return mayShare ? this.#findShared(request, codec) : undefined;
  }

  /** One of these entries of a deferrable index whose values another row has, too. Of two requests, the later one finds it. */
  async #findShared(
    request: readonly StoredEntry[],
    codec: IndexCodec,
  ): Promise<StoredEntry | undefined> {
    const reader = this.#reader;
    assert(reader !== undefined, "entries are added to a locked table");
    const isShared = async (entry: StoredEntry): Promise<boolean> => {
      let count = 0;
      let span: Span | undefined = prefixSpan(this.#placeOf(codec, entry));
      while (span !== undefined && count < 2) {
        const chunk: ScanChunk = await reader.scan(span, { rowsMax: 2 });
        count += chunk.rows.length;
        span = chunk.rest;
      }
      if (count < 2) return false;
      const row = await this.#rowOf(codec, entry);
      return placeOfDeferrable(this.#codec.table, codec.index, row) !== undefined;
    };
    for (let at = 0; at < request.length; at += scansUnderWayMax) {
      const entries = request.slice(at, at + scansUnderWayMax);
      const shared = entries[(await Promise.all(entries.map(isShared))).indexOf(true)];
      if (shared !== undefined) return shared;
    }
    return undefined;
  }

  /** Entries of rows with the same values differ only in the primary key at their end. */
  #placeOf(codec: IndexCodec, { key, value }: StoredRow): Uint8Array {
    const primaryKey = this.#codec.primaryKeyOfEntry(codec, value);
    return key.subarray(0, this.#codec.primary.prefix.length - primaryKey.length);
  }

  #isBehindAll(key: Uint8Array): boolean {
    return this.#lastKey === undefined || compareBytes(this.#lastKey, key) < 0;
  }

  async #requireDistinct(codec: IndexCodec): Promise<void> {
    const { table } = this.#codec;
    const run = this.#run;
    let place: Uint8Array | undefined;
    /** The place has a null, and so may have many rows. */
    let isFree = false;
    for (let span: Span | undefined = prefixSpan(codec.prefix); span !== undefined;) {
      const chunk: ScanChunk = await (this.#reader ?? run).scan(span, { rowsMax: 1_024 });
      for (const entry of chunk.rows) {
        const own = this.#placeOf(codec, entry);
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
    const [stored] = await (this.#reader ?? this.#run).getMany([primaryKey]);
    assert(stored !== undefined, "an entry was staged before its row");
    return rowDecoder.decode(primaryKey, stored);
  }

  #duplicated({ index }: IndexCodec, row: Row): SqlError {
    const { table } = this.#codec;
    return duplicatedKey(table, index, keyText(table, index, row, this.#run));
  }
}
