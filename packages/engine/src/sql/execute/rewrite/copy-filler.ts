import { andThen, type Eventual } from "#base/and-then.ts";
import { assert } from "#base/assert.ts";
import { equalBytes } from "#base/bytes.ts";
import type { SqlError } from "#base/errors.ts";
import { indexSpan } from "#base/keys.ts";
import type { Span } from "#base/ids.ts";
import type { IndexDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import { copiedIndexes, referencesToTest } from "#catalog/successor.ts";
import type { KvTransaction, ScanChunk } from "#kv/api.ts";
import { duplicatedKey } from "#sql/execute/build-index.ts";
import { compileScalar } from "#sql/execute/compile-plan.ts";
import { keyText } from "#sql/execute/constraint-errors.ts";
import { countKeys } from "#sql/execute/count-keys.ts";
import { violatedCheck, type RowCheck } from "#sql/execute/existing-rows.ts";
import { referenceCheck } from "#sql/execute/foreign-keys/define-key.ts";
import { Reference } from "#sql/execute/foreign-keys/reference.ts";
import { termsPerStep, type IndexEntry } from "#sql/execute/index-entries.ts";
import { inSteps } from "#sql/execute/pacer.ts";
import type { PieceReading, ReadRows } from "#sql/execute/piece-reading.ts";
import { tableCodec, type RowDecoder, type StoredRow } from "#sql/execute/row-codec.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import { containsNulls } from "#sql/execute/table-rewrite.ts";
import { rowTicks } from "#sql/execute/ticks.ts";
import type { Row } from "#sql/types/datum.ts";
import { AscendingCopies } from "./ascending-copies.ts";
import { TableCopies, type BrokenRule, type EncodedCopy } from "./table-copies.ts";

/** Rows that are read, or keys that are looked up, in one go. */
const batchRows = 500;
/** A piece of more bytes ends early. So does a batch, whose copies may be much longer than its rows. */
const pieceBytes = 4 * 1024 * 1024;

interface CompletionOptions {
  readonly rowsMax: number;
  /** The transaction's. */
  readonly snapshot: CatalogSnapshot;
}

type Copy = Pick<EncodedCopy, "copy" | "entries">;

/**
 * Writes the copies of rows that may have none yet, as `IndexFiller` does for the entries of an index. Each copy, and each of
 * its index entries, is what writers would have written.
 */
export class CopyFiller {
  readonly table: TableDescriptor;
  readonly #copies: TableCopies;
  readonly #decoder: RowDecoder;
  /** Only for evaluating expressions, and for texts of errors. */
  readonly #run: StatementRun;

  constructor(table: TableDescriptor, run: StatementRun) {
    const copies = TableCopies.of(table);
    assert(copies !== undefined, `table ${table.name} has no successor`);
    this.table = table;
    this.#copies = copies;
    this.#decoder = tableCodec(table).rowDecoder;
    this.#run = run;
  }

  /** Of the copies. */
  get index(): IndexDescriptor {
    return this.#copies.successor.table.primaryIndex;
  }

  /** Two rows may have one new key. Who removes one of them then removes the entry that both would have. */
  get mayLoseEntries(): boolean {
    return this.#copies.successor.newKeyOids.length > 0;
  }

  get indexIds(): readonly number[] {
    return copiedIndexes(this.table).map(({ id }) => id);
  }

  /** Makes the copies of the first rows in the span, with their entries. It does not notice two rows with one new key. */
  async read(span: Span, piece: PieceReading): Promise<ReadRows> {
    const { transaction, entries } = piece;
    const { pacer } = this.#run;
    const { codec, hasTerms } = this.#copies;
    const references = this.#referenceChecks(transaction, piece.snapshot);
    const ascending = new AscendingCopies();
    let madeBytes = 0;
    const add = (entry: IndexEntry): void => {
      madeBytes += entry.value.length;
      if (entry.codec !== codec.primary || !ascending.take(entry)) entries.add(entry);
    };
    let rows = 0;
    let rest: Span | undefined = span;
    do {
      const chunk = await transaction.scan(rest, { rowsMax: batchRows, isLong: rows > 0 });
      let count = 0;
      madeBytes = 0;
      for (const { row } of await this.#checked(chunk.rows, references)) {
        if (madeBytes >= pieceBytes) break;
        count++;
        const encoding = this.#encode(row);
        const encoded = encoding instanceof Promise ? await encoding : encoding;
        encoded.entries.forEach(add);
        if (hasTerms) await inSteps(encoded.terms(add), pacer);
        const pause = pacer.paceAfter(rowTicks);
        if (pause !== undefined) await pause;
      }
      for (const writes of ascending.fullRequests()) await piece.sendEarly(writes);
      rows += count;
      rest = restBehind(chunk, count, span);
      piece.onProgress(rows);
    } while (
      rest !== undefined &&
      entries.hasRoomBeside(ascending.bytes) &&
      (await entries.makeRoom())
    );
    for (const writes of ascending.lastRequests()) await piece.sendEarly(writes);
    return { rows, rest };
  }

  /** Has the transaction write what is missing of that. Throws 23505 for two rows with one new key. */
  async complete(
    transaction: KvTransaction,
    span: Span,
    { rowsMax, snapshot }: CompletionOptions,
  ): Promise<ReadRows> {
    const references = this.#referenceChecks(transaction, snapshot);
    const seen = new Set<string>();
    // A piece need not see what it has written: `seen` has its unique keys.
    const spool = transaction.openSpool();
    let [rows, bytes] = [0, 0];
    let rest: Span | undefined = span;
    while (rest !== undefined && rows < rowsMax && bytes < pieceBytes) {
      const chunk = await transaction.scan(rest, { rowsMax: Math.min(batchRows, rowsMax - rows) });
      const entries: { readonly copy: Copy; readonly entry: IndexEntry }[] = [];
      let [count, madeBytes] = [0, 0];
      for (const { row } of await this.#checked(chunk.rows, references)) {
        if (madeBytes >= pieceBytes) break;
        count++;
        const copying = andThen(this.#encode(row), (encoded) => this.#withEntries(encoded, seen));
        const copy = copying instanceof Promise ? await copying : copying;
        for (const entry of copy.entries) {
          entries.push({ copy, entry });
          madeBytes += entry.value.length;
        }
        const pause = this.#run.pacer.paceAfter(rowTicks);
        if (pause !== undefined) await pause;
      }
      const found = await transaction.getMany(entries.map(({ entry }) => entry.key));
      for (const [at, { copy, entry }] of entries.entries()) {
        if (at % termsPerStep === 0) await this.#pace();
        const there = found[at];
        if (there === undefined) {
          (spool ?? transaction).put(entry.key, entry.value);
          bytes += entry.key.length + entry.value.length;
        } else if (entry.isUnique && !this.#isOwn(entry, there)) {
          throw this.#duplicate(entry, copy);
        }
      }
      rows += count;
      rest = restBehind(chunk, count, span);
    }
    await spool?.publish(() => this.#run.pacer.pace());
    return { rows, rest };
  }

  /** Writers heed these already, so a row that satisfies one does so from then on. */
  #referenceChecks(transaction: KvTransaction, snapshot: CatalogSnapshot): readonly RowCheck[] {
    const reader = {
      context: this.#run.context,
      getMany: transaction.getMany.bind(transaction),
    };
    return referencesToTest(this.table).map((key) => {
      const parent = snapshot.findTableById(key.parentId);
      assert(parent !== undefined, `foreign key ${key.name} has a parent`);
      return referenceCheck(new Reference(key, this.table, parent), reader);
    });
  }

  async #checked(
    rows: readonly StoredRow[],
    references: readonly RowCheck[],
  ): Promise<readonly { readonly row: Row }[]> {
    const decoded = rows.map(({ key, value }) => ({ row: this.#decoder.decode(key, value) }));
    for (const check of references) await check(decoded);
    return decoded;
  }

  /** Throws what converting the row does, and 23502 or 23514 if it does not suit the table's constraints. */
  #encode(row: Row): Eventual<EncodedCopy> {
    const [copies, run] = [this.#copies, this.#run];
    const testing = copies.needPreparation ? copies.test(row, run, compileScalar) : undefined;
    return andThen(testing, (tested) =>
      andThen(copies.copyOf(row, run), (copy) => {
        const broken = tested ?? copies.brokenRule(copy);
        if (broken !== undefined) throw this.#violation(broken);
        return copies.encode(copy, run);
      }),
    );
  }

  #withEntries(encoded: EncodedCopy, seen: Set<string>): Eventual<Copy> {
    for (const entry of encoded.entries) {
      if (!entry.isUnique) continue;
      if (seen.has(entry.name)) throw this.#duplicate(entry, encoded);
      seen.add(entry.name);
    }
    if (!this.#copies.hasTerms) return encoded;
    const entries = [...encoded.entries];
    const terms = encoded.terms((entry) => entries.push(entry));
    return inSteps(terms, this.#run.pacer).then(() => ({ copy: encoded.copy, entries }));
  }

  /** Whether the value that a new key has is one of the entry's row. */
  #isOwn({ codec, key, value }: IndexEntry, there: Uint8Array): boolean {
    const { codec: copyCodec, successor } = this.#copies;
    const rowOf = (stored: Uint8Array): Uint8Array => {
      if (codec !== copyCodec.primary) return copyCodec.primaryKeyOfEntry(codec, stored);
      const [origin] = copyCodec.decoder([successor.originColumnId ?? 0]).decode(key, stored);
      assert(origin instanceof Uint8Array, "a copy under a new key names its row");
      return origin;
    };
    return equalBytes(rowOf(value), rowOf(there));
  }

  /** Whether all indexes of the copies have as many entries as the rows need. Call it when each row can have a copy. */
  async isComplete(transaction: KvTransaction): Promise<boolean> {
    const { table } = this;
    const { pacer } = this.#run;
    const indexes = copiedIndexes(table);
    const rows = indexSpan(table.id, table.primaryIndex.id);
    const hasOneEach = indexes.every(({ predicate, method }) => !predicate && method !== "gin");
    const rowCount = hasOneEach ? await countKeys(transaction, rows, pacer) : 0;
    const counts = hasOneEach ? undefined : await this.#countEntries(transaction, rows);
    for (const index of indexes) {
      const count = await countKeys(transaction, indexSpan(table.id, index.id), pacer);
      if (count !== (counts?.get(index) ?? rowCount)) return false;
    }
    return true;
  }

  /** How many entries the copies of the rows need in each index. */
  async #countEntries(
    transaction: KvTransaction,
    span: Span,
  ): Promise<ReadonlyMap<IndexDescriptor, number>> {
    const counts = new Map<IndexDescriptor, number>();
    const count = ({ codec: { index } }: IndexEntry): void => {
      counts.set(index, (counts.get(index) ?? 0) + 1);
    };
    for (let rest: Span | undefined = span; rest !== undefined; await this.#pace()) {
      const chunk = await transaction.scan(rest, { rowsMax: batchRows });
      for (const { key, value } of chunk.rows) {
        const encoding = this.#copies.encodeStored(this.#decoder.decode(key, value), this.#run);
        const copy = encoding instanceof Promise ? await encoding : encoding;
        if (copy === undefined) continue;
        copy.entries.forEach(count);
        if (this.#copies.hasTerms) await inSteps(copy.terms(count), this.#run.pacer);
        const pause = this.#run.pacer.paceAfter(rowTicks);
        if (pause !== undefined) await pause;
      }
      ({ rest } = chunk);
    }
    return counts;
  }

  async #pace(): Promise<void> {
    const pause = this.#run.pacer.pace();
    if (pause !== undefined) await pause;
  }

  #duplicate({ codec: { index } }: IndexEntry, { copy }: Copy): SqlError {
    const { table } = this.#copies.successor;
    return duplicatedKey(table, index, keyText(table, index, copy, this.#run));
  }

  #violation(broken: BrokenRule): SqlError {
    return broken.kind === "notNull"
      ? containsNulls(this.table, broken.column.name)
      : violatedCheck(this.table, broken.name);
  }
}

/** What is left of the span behind the first rows of the chunk. */
function restBehind({ rows, rest }: ScanChunk, count: number, { end }: Span): Span | undefined {
  const next = rows[count];
  return next === undefined ? rest : { start: next.key, end };
}
