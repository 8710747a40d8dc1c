import { andThen, type Eventual } from "#base/and-then.ts";
import { assert } from "#base/assert.ts";
import { equalBytes } from "#base/bytes.ts";
import { SqlError } from "#base/errors.ts";
import { indexSpan } from "#base/keys.ts";
import type { Span } from "#base/ids.ts";
import { readsColumn, type IndexDescriptor, type TableDescriptor } from "#catalog/descriptor.ts";
import type { KvTransaction } from "#kv/api.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import { decodeInSteps, isLongToDecode } from "#sql/types/undecoded.ts";
import { keyText } from "./constraint-errors.ts";
import { countKeys } from "./count-keys.ts";
import { placeOfDeferrable } from "./index-place.ts";
import { inSteps } from "./pacer.ts";
import type { PieceReading, ReadRows } from "./piece-reading.ts";
import { tableCodec } from "./row-codec.ts";
import type { IndexCodec, RowDecoder, StoredRow, TableCodec } from "./row-codec.ts";
import { rowsByKey } from "./rows-by-key.ts";
import type { SortedEntries } from "./spill/sorted-entries.ts";
import type { StatementRun } from "./statement-run.ts";
import { rowTicks } from "./ticks.ts";

/** Rows that are read in one go. */
const batchRows = 500;
const noColumnId = -1;

/** Makes the entries that an index needs for rows from before it. */
export class IndexFiller {
  readonly table: TableDescriptor;
  readonly index: IndexDescriptor;
  readonly #codec: TableCodec;
  readonly #indexCodec: IndexCodec;
  /** Leaves null in the columns that the index does not need. */
  readonly #decoder: RowDecoder;
  /** Only for evaluating expressions, for texts of errors, and for its memory. */
  readonly #run: StatementRun;

  constructor(table: TableDescriptor, index: IndexDescriptor, run: StatementRun) {
    this.table = table;
    this.index = index;
    this.#codec = tableCodec(table);
    this.#indexCodec = this.#codec.indexCodec(index.id);
    const isPlain = (index.expressions ?? []).length === 0 && index.predicate === undefined;
    this.#decoder = isPlain
      ? this.#codec.decoder(
          table.columns.map(({ id }) => (readsColumn(index, id) ? id : noColumnId)),
        )
      : this.#codec.rowDecoder;
    this.#run = run;
  }

  get indexIds(): readonly number[] {
    return [this.index.id];
  }

  /**
   * Adds the entries of the first rows in the span, as many as there is room for. The more there are, the closer they lie in
   * the index, and the less each costs to store.
   */
  async read(span: Span, { transaction, entries, onProgress }: PieceReading): Promise<ReadRows> {
    const { pacer } = this.#run;
    let rows = 0;
    let rest: Span | undefined = span;
    do {
      const chunk = await transaction.scan(rest, { rowsMax: batchRows, isLong: rows > 0 });
      for (const row of chunk.rows) {
        const adding = this.#add(row, entries);
        if (adding !== undefined) await adding;
        rows++;
        const pause = pacer.paceAfter(rowTicks);
        if (pause !== undefined) await pause;
      }
      ({ rest } = chunk);
      onProgress(rows);
    } while (rest !== undefined && (await entries.makeRoom()));
    return { rows, rest };
  }

  /** Returns a promise only for a row with many terms or a long call. */
  #add({ key, value }: StoredRow, entries: SortedEntries): Promise<void> | undefined {
    const row = this.#decoder.decode(key, value);
    const preparing = this.#indexCodec.computed?.prepare(row, this.#run);
    if (preparing === undefined) return this.#addRow(row, key, entries);
    return preparing.then(this.#addRow.bind(this, row, key, entries));
  }

  #addRow(row: Datum[], key: Uint8Array, entries: SortedEntries): Promise<void> | undefined {
    const values = this.#valuesOf(row);
    if (values === undefined) return undefined;
    const codec = this.#indexCodec;
    if (codec.terms !== undefined) return this.#addTerms(values, key, entries);
    if (codec.buckets > 0) entries.add(this.#codec.indexEntry(codec, values, key));
    else entries.addWritten(this.#codec.writeEntry(codec, values, key));
    return undefined;
  }

  async #addTerms(values: Row, key: Uint8Array, entries: SortedEntries): Promise<void> {
    if (values.some(isLongToDecode)) await inSteps(decodeInSteps(values), this.#run.pacer);
    for (const entry of this.#codec.termEntries(this.#indexCodec, values, key)) {
      if (entry !== undefined) entries.add(entry);
      const pause = this.#run.pacer.pace();
      if (pause !== undefined) await pause;
    }
  }

  #valuesOf(row: Datum[]): Row | undefined {
    return this.#indexCodec.valuesOf(row, this.#run);
  }

  /** Returns a promise only for a row with a long call. */
  #valuesInSteps(row: Datum[]): Eventual<Row | undefined> {
    return andThen(this.#indexCodec.computed?.prepare(row, this.#run), () => this.#valuesOf(row));
  }

  /**
   * Writes the present entry of a row whose entry was found to be another row's. Throws 23505 if both rows have that key;
   * otherwise one of them has changed meanwhile.
   */
  async settle(transaction: KvTransaction, value: Uint8Array): Promise<void> {
    const key = this.#codec.primaryKeyOfEntry(this.#indexCodec, value);
    const stored = await transaction.get(key);
    if (stored === undefined) return;
    const row = this.#codec.rowDecoder.decode(key, stored);
    const values = await this.#valuesInSteps(row);
    if (values === undefined) return;
    const entry = this.#codec.indexEntry(this.#indexCodec, values, key);
    const there = await transaction.get(entry.key);
    if (there === undefined) transaction.put(entry.key, entry.value);
    else if (!equalBytes(this.#codec.primaryKeyOfEntry(this.#indexCodec, there), key)) {
      const { table, index } = this;
      throw duplicatedKey(table, index, keyText(table, index, row, this.#run));
    }
  }

  /**
   * Whether the index has as many entries as its rows need. Each entry is a row's own, so then none is missing, and no two
   * rows have the same. Entries of a unique index can get lost while it is filled: those who remove one of two rows with the
   * same key remove the entry that both would have.
   */
  async isComplete(transaction: KvTransaction): Promise<boolean> {
    const { table, index } = this;
    const { pacer } = this.#run;
    const rows = indexSpan(table.id, table.primaryIndex.id);
    const wanted = await (index.predicate === undefined
      ? countKeys(transaction, rows, pacer)
      : this.#countIndexed(transaction, rows));
    return wanted === (await countKeys(transaction, indexSpan(table.id, index.id), pacer));
  }

  /**
   * Throws 23505 when two rows break a deferrable key, all of whose entries are there. Those of equal values are neighbours,
   * and differ only in the primary keys behind them.
   */
  async requireDistinct(transaction: KvTransaction): Promise<void> {
    const { table, index } = this;
    const codec = this.#codec;
    let last: Uint8Array | undefined;
    let isSuspect = false;
    for (let rest: Span | undefined = indexSpan(table.id, index.id); rest !== undefined;) {
      const chunk = await transaction.scan(rest, { rowsMax: batchRows });
      const suspects: Uint8Array[] = [];
      for (const { key, value } of chunk.rows) {
        const primaryKey = codec.primaryKeyOfEntry(this.#indexCodec, value);
        const place = key.subarray(0, key.length - primaryKey.length + codec.primary.prefix.length);
        const isSame = last !== undefined && equalBytes(last, place);
        if (isSame && !isSuspect) suspects.push(primaryKey);
        [last, isSuspect] = [place, isSame];
      }
      // Values with a null in them may repeat. One row tells for all that have the same.
      for await (const stored of rowsByKey(transaction, suspects)) {
        for (const { key, value } of stored) {
          assert(value !== undefined, "an entry names a row that is there");
          const row = codec.rowDecoder.decode(key, value);
          if (placeOfDeferrable(table, index, row) === undefined) continue;
          throw duplicatedKey(table, index, keyText(table, index, row, this.#run));
        }
      }
      ({ rest } = chunk);
      await this.#run.pacer.pace();
    }
  }

  /** The rows that a partial index has entries for. */
  async #countIndexed(transaction: KvTransaction, span: Span): Promise<number> {
    const { rowDecoder } = this.#codec;
    let count = 0;
    for (let rest: Span | undefined = span; rest !== undefined;) {
      const chunk = await transaction.scan(rest, { rowsMax: batchRows });
      for (const { key, value } of chunk.rows) {
        const values = this.#valuesInSteps(rowDecoder.decode(key, value));
        if ((values instanceof Promise ? await values : values) !== undefined) count++;
        const turn = this.#run.pacer.paceAfter(rowTicks);
        if (turn !== undefined) await turn;
      }
      ({ rest } = chunk);
      const pause = this.#run.pacer.pace();
      if (pause !== undefined) await pause;
    }
    return count;
  }
}

/** 23505 for rows from before a unique index. `key`: as `keyText` has it. */
export function duplicatedKey(
  table: TableDescriptor,
  index: IndexDescriptor,
  key: string,
): SqlError {
  return new SqlError("unique_violation", `could not create unique index "${index.name}"`, {
    detail: `Key ${key} is duplicated.`,
    schema: table.schemaName,
    table: table.name,
    constraint: index.name,
  });
}
