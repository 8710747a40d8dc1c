import type { Eventual } from "#base/and-then.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import { compareBytes, keyAfter } from "#base/bytes.ts";
import type { Span } from "#base/ids.ts";
import { KeyWriter } from "#base/key-encoding.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { Row } from "#sql/types/datum.ts";
import type { EntryWriters } from "./row-codec.ts";
import type { StatementRun } from "./statement-run.ts";
import type { TableWriter } from "./table-writer.ts";
import { rowTicks } from "./ticks.ts";

/**
 * Writes the changes of a large statement into its spool, without an object for any key or value.
 * It serves only where neither a job's copy nor another part of the statement needs these.
 */
export class SpoolWriter {
  readonly #writer: TableWriter;
  readonly #row: EntryWriters = { key: new KeyWriter(), value: new ByteWriter(256) };
  readonly #entry: EntryWriters = { key: new KeyWriter(), value: new ByteWriter(256) };

  constructor(writer: TableWriter) {
    this.#writer = writer;
  }

  static serves(table: TableDescriptor, { writes }: StatementRun): boolean {
    return writes.isSpooled && !writes.hasSeveralWriters && table.successor === undefined;
  }

  /** From the first primary key to the last. Undefined unless they ascend, and no row is long. */
  spanOf(rows: readonly Row[]): Span | undefined {
    const { codec } = this.#writer;
    const { primary } = codec;
    let [first, last]: (Uint8Array | undefined)[] = [];
    for (const [at, row] of rows.entries()) {
      // The writers take turns, so that the key before is still there.
      const { key: writer } = at % 2 === 0 ? this.#row : this.#entry;
      primary.writeColumns(writer.reset(primary.start), row);
      const key = primary.lend(writer);
      if (codec.hasLongValues(row) || (last !== undefined && compareBytes(last, key) >= 0))
        return undefined;
      first ??= Buffer.from(key);
      last = key;
    }
    return first && last && { start: first, end: keyAfter(last) };
  }

  /** For a short row whose key is new to the statement, in a table whose indexes are of columns and not unique. `isBlind`: the commit checks the key. */
  insert(row: Row, isBlind: boolean, run: StatementRun): Promise<void> | undefined {
    const { codec } = this.#writer;
    codec.writeRow(row, this.#row);
    const primary = { key: codec.primary.lend(this.#row.key), value: this.#row.value.lend() };
    run.writes.spoolCopy(primary.key, primary.value, isBlind);
    let bytes = primary.key.length + primary.value.length;
    for (const index of codec.secondary) {
      const { key, value } = codec.writeEntry(index, row, primary.key, this.#entry);
      run.writes.spoolCopy(index.lend(key), value.lend());
      bytes += key.length + value.length;
    }
    run.bulk?.addedPlain(primary, bytes);
    return run.pacer.paceAfter(rowTicks + (bytes >> 4));
  }

  /** For an update that changes no key and no index entry. Returns a promise only for a long row, or when it is the turn of others. */
  replace(row: Row, run: StatementRun): Eventual<void> {
    const { codec } = this.#writer;
    if (codec.hasLongValues(row)) return this.#replaceLong(row, run);
    const { key, value } = this.#row;
    codec.writeRow(row, this.#row);
    run.writes.spoolCopy(codec.primary.lend(key), value.lend());
    return run.pacer.paceAfter(rowTicks + (value.length >> 4));
  }

  async #replaceLong(row: Row, run: StatementRun): Promise<void> {
    const { primary } = await this.#writer.encode(row, run);
    run.writes.put(primary, primary.value);
  }

  /** For a table whose indexes have one entry for a row, or none. Returns a promise as `replace` does. */
  remove(row: Row, run: StatementRun): Eventual<void> {
    const { codec } = this.#writer;
    if (!this.#writer.isPlain(row, run)) return this.#removeLong(row, run);
    const { primary } = codec;
    primary.writeColumns(this.#row.key.reset(primary.start), row);
    const primaryKey = primary.lend(this.#row.key);
    run.writes.spoolCopy(primaryKey, undefined);
    for (const index of codec.secondary) {
      const values = index.valuesOf(row, run);
      if (values === undefined) continue;
      const { key } = codec.writeEntry(index, values, primaryKey, this.#entry);
      run.writes.spoolCopy(index.lend(key), undefined);
    }
    return run.pacer.paceAfter(rowTicks);
  }

  async #removeLong(row: Row, run: StatementRun): Promise<void> {
    const { primary, entries } = await this.#writer.encodeKeys(row, run);
    for (const key of [primary, ...entries]) run.writes.remove(key);
  }
}
