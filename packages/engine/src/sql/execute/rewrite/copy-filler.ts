import { andThen, type Eventual } from "#base/and-then.ts";
import { assert } from "#base/assert.ts";
import { equalBytes, keyAfter } from "#base/bytes.ts";
import type { SqlError } from "#base/errors.ts";
import { indexSpan } from "#base/keys.ts";
import type { Span } from "#base/ids.ts";
import type { IndexDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import { copiedIndexes, referencesToTest } from "#catalog/successor.ts";
import type { KvTransaction } from "#kv/api.ts";
import { duplicatedKey } from "#sql/execute/build-index.ts";
import { compileScalar } from "#sql/execute/compile-plan.ts";
import { keyText } from "#sql/execute/constraint-errors.ts";
import { countKeys } from "#sql/execute/count-keys.ts";
import { violatedCheck, type RowCheck } from "#sql/execute/existing-rows.ts";
import { referenceCheck } from "#sql/execute/foreign-keys/define-key.ts";
import { Reference } from "#sql/execute/foreign-keys/reference.ts";
import { termsPerStep, type IndexEntry } from "#sql/execute/index-entries.ts";
import { inSteps } from "#sql/execute/pacer.ts";
import { tableCodec, type RowDecoder } from "#sql/execute/row-codec.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import { containsNulls } from "#sql/execute/table-rewrite.ts";
import { rowTicks } from "#sql/execute/ticks.ts";
import type { Row } from "#sql/types/datum.ts";
import { TableCopies, type BrokenRule, type EncodedCopy } from "./table-copies.ts";

/** Rows that are read, or keys that are looked up, in one go. */
const batchRows = 500;
/** A piece of more bytes ends early. */
const pieceBytes = 4 * 1024 * 1024;

export interface FilledPiece {
  readonly rows: number;
  /** Undefined: there are no more rows. */
  readonly rest: Span | undefined;
}

export interface FillOptions {
  readonly rowsMax: number;
  /** Otherwise only the entries of new keys are looked for, and others are written over what is there. */
  readonly looks: boolean;
  /** The transaction's. */
  readonly snapshot: CatalogSnapshot;
}

interface Copy extends Pick<EncodedCopy, "copy" | "entries" | "primaryKey"> {
  readonly row: Row;
}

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

  async fill(
    transaction: KvTransaction,
    span: Span,
    { rowsMax, looks, snapshot }: FillOptions,
  ): Promise<FilledPiece> {
    const references = this.#referenceChecks(transaction, snapshot);
    const seen = new Set<string>();
    // A piece need not see what it has written: `seen` has its unique keys.
    const spool = transaction.openSpool();
    let [rows, bytes] = [0, 0];
    let rest: Span | undefined = span;
    while (rest !== undefined && rows < rowsMax && bytes < pieceBytes) {
      const chunk = await transaction.scan(rest, { rowsMax: Math.min(batchRows, rowsMax - rows) });
      const entries: { readonly copy: Copy; readonly entry: IndexEntry }[] = [];
      const decoded = chunk.rows.map(({ key, value }) => ({
        row: this.#decoder.decode(key, value),
      }));
      for (const check of references) await check(decoded);
      for (const { row } of decoded) {
        const copying = this.#copyOf(row, seen);
        const copy = copying instanceof Promise ? await copying : copying;
        for (const entry of copy.entries) entries.push({ copy, entry });
        const pause = this.#run.pacer.paceAfter(rowTicks);
        if (pause !== undefined) await pause;
      }
      // A unique entry is looked for in any case. As an insert, it would go through after a writer has removed it.
      const isAsked = ({ isUnique }: IndexEntry): boolean => looks || isUnique;
      const asked = entries.map(({ entry }) => entry).filter(isAsked);
      const found = (await valuesOf(asked, transaction)).values();
      for (const [at, { copy, entry }] of entries.entries()) {
        if (at % termsPerStep === 0) await this.#pace();
        const there = isAsked(entry) ? found.next().value : undefined;
        if (there === undefined) {
          (spool ?? transaction).put(entry.key, entry.value);
          bytes += entry.key.length + entry.value.length;
        } else if (entry.isUnique && !this.#isOwn(entry, there, copy)) {
          throw this.#duplicate(entry, copy);
        }
      }
      rows += chunk.rows.length;
      ({ rest } = chunk);
    }
    await spool?.publish(() => this.#run.pacer.pace());
    return { rows, rest };
  }

  /** Writers heed these already, so a row that satisfies one does so from then on. */
  #referenceChecks(transaction: KvTransaction, snapshot: CatalogSnapshot): readonly RowCheck[] {
    const reader = {
      context: this.#run.context,
      getMany: (keys: readonly Uint8Array[]) => transaction.getMany(keys, { onlyExistence: true }),
    };
    return referencesToTest(this.table).map((key) => {
      const parent = snapshot.findTableById(key.parentId);
      assert(parent !== undefined, `foreign key ${key.name} has a parent`);
      return referenceCheck(new Reference(key, this.table, parent), reader);
    });
  }

  /** Throws what converting the row does, and 23502, 23514 or 23505 if it does not suit the table's constraints. */
  #copyOf(row: Row, seen: Set<string>): Eventual<Copy> {
    const [copies, run] = [this.#copies, this.#run];
    const testing = copies.needPreparation ? copies.test(row, run, compileScalar) : undefined;
    const copying = andThen(testing, (tested) =>
      andThen(copies.copyOf(row, run), (copy) => {
        const broken = tested ?? copies.brokenRule(copy);
        if (broken !== undefined) throw this.#violation(broken);
        return copies.encode(copy, run);
      }),
    );
    return andThen(copying, (encoded) => this.#withEntries(row, encoded, seen));
  }

  #withEntries(row: Row, encoded: EncodedCopy, seen: Set<string>): Eventual<Copy> {
    const { copy, primaryKey } = encoded;
    const made = { copy, entries: encoded.entries, primaryKey, row };
    for (const entry of encoded.entries) {
      if (!entry.isUnique) continue;
      if (seen.has(entry.name)) throw this.#duplicate(entry, made);
      seen.add(entry.name);
    }
    if (!this.#copies.hasTerms) return made;
    const entries = [...encoded.entries];
    const terms = encoded.terms((entry) => entries.push(entry));
    return inSteps(terms, this.#run.pacer).then(() => ({ ...made, entries }));
  }

  /** Whether the value of a new key is that of the row itself. */
  #isOwn({ codec, key }: IndexEntry, there: Uint8Array, { primaryKey, row }: Copy): boolean {
    const { codec: copyCodec, successor } = this.#copies;
    if (codec !== copyCodec.primary) {
      return equalBytes(copyCodec.primaryKeyOfEntry(codec, there), primaryKey);
    }
    const [of] = copyCodec.decoder([successor.originColumnId ?? 0]).decode(key, there);
    return of instanceof Uint8Array && equalBytes(of, this.#copies.originOf(row));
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

/**
 * What the entries' keys have now, in their order; it may end early where the rest have nothing. A new key mostly ascends with the
 * rows, into a span that one short scan finds empty.
 */
async function valuesOf(
  entries: readonly IndexEntry[],
  transaction: KvTransaction,
): Promise<readonly (Uint8Array | undefined)[]> {
  const [first, last] = [entries[0], entries.at(-1)];
  if (first === undefined || last === undefined) return [];
  if (entries.every(({ name }, at) => at === 0 || (entries[at - 1]?.name ?? "") < name)) {
    const span = { start: first.key, end: keyAfter(last.key) };
    if ((await transaction.scan(span, { rowsMax: 1 })).rows.length === 0) return [];
  }
  return transaction.getMany(entries.map(({ key }) => key));
}
