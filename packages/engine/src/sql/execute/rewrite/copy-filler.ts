import { assert } from "#base/assert.ts";
import { equalBytes } from "#base/bytes.ts";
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
import { violatedCheck, type RowCheck } from "#sql/execute/existing-rows.ts";
import { referenceCheck } from "#sql/execute/foreign-keys/define-key.ts";
import { Reference } from "#sql/execute/foreign-keys/reference.ts";
import { termsPerStep, type IndexEntry } from "#sql/execute/index-entries.ts";
import { inSteps } from "#sql/execute/pacer.ts";
import { tableCodec, type RowDecoder, type StoredRow } from "#sql/execute/row-codec.ts";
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
  readonly origin: Uint8Array;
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
    let rows = 0;
    let rest: Span | undefined = span;
    while (rest !== undefined && rows < rowsMax && transaction.writeBytes < pieceBytes) {
      const chunk = await transaction.scan(rest, { rowsMax: Math.min(batchRows, rowsMax - rows) });
      const entries: { readonly copy: Copy; readonly entry: IndexEntry }[] = [];
      const decoded = chunk.rows.map(({ key, value }) => ({
        row: this.#decoder.decode(key, value),
      }));
      for (const check of references) await check(decoded);
      for (const { row } of decoded) {
        const copy = await this.#copyOf(row, seen);
        for (const entry of copy.entries) entries.push({ copy, entry });
        const pause = this.#run.pacer.paceAfter(rowTicks);
        if (pause !== undefined) await pause;
      }
      // A unique entry is looked for in any case. As an insert, it would go through after a writer has removed it.
      const isAsked = ({ isUnique }: IndexEntry): boolean => looks || isUnique;
      const asked = entries.filter(({ entry }) => isAsked(entry)).map(({ entry }) => entry.key);
      const found = (asked.length === 0 ? [] : await transaction.getMany(asked)).values();
      for (const [at, { copy, entry }] of entries.entries()) {
        if (at % termsPerStep === 0) await this.#pace();
        const there = isAsked(entry) ? found.next().value : undefined;
        if (there === undefined) transaction.put(entry.key, entry.value);
        else if (entry.isUnique && !this.#isOwn(entry, there, copy)) {
          throw this.#duplicate(entry, copy);
        }
      }
      rows += chunk.rows.length;
      ({ rest } = chunk);
    }
    return { rows, rest };
  }

  /** Writers heed these already, so a row that satisfies one does so from then on. */
  #referenceChecks(transaction: KvTransaction, snapshot: CatalogSnapshot): readonly RowCheck[] {
    const reader = {
      context: this.#run.context,
      getMany: (keys: readonly Uint8Array[]) => transaction.getMany(keys),
    };
    return referencesToTest(this.table).map((key) => {
      const parent = snapshot.findTableById(key.parentId);
      assert(parent !== undefined, `foreign key ${key.name} has a parent`);
      return referenceCheck(new Reference(key, this.table, parent), reader);
    });
  }

  /** Throws what converting the row does, and 23502, 23514 or 23505 if it does not suit the table's constraints. */
  async #copyOf(row: Row, seen: Set<string>): Promise<Copy> {
    const copies = this.#copies;
    const tested = copies.needPreparation
      ? await copies.test(row, this.#run, compileScalar)
      : undefined;
    const copying = copies.copyOf(row, this.#run);
    const copy = copying instanceof Promise ? await copying : copying;
    const broken = tested ?? copies.brokenRule(copy);
    if (broken !== undefined) throw this.#violation(broken);
    const encoding = copies.encode(copy, this.#run);
    const encoded = encoding instanceof Promise ? await encoding : encoding;
    const entries = [...encoded.entries];
    const made = {
      copy,
      entries,
      primaryKey: encoded.primaryKey,
      origin: this.#copies.originOf(row),
    };
    for (const entry of encoded.entries) {
      if (!entry.isUnique) continue;
      if (seen.has(entry.name)) throw this.#duplicate(entry, made);
      seen.add(entry.name);
    }
    if (!copies.hasTerms) return made;
    await inSteps(
      encoded.terms((entry) => entries.push(entry)),
      this.#run.pacer,
    );
    return made;
  }

  /** Whether the value of a new key is that of the row itself. */
  #isOwn({ codec, key }: IndexEntry, there: Uint8Array, { primaryKey, origin }: Copy): boolean {
    const { codec: copyCodec, successor } = this.#copies;
    if (codec !== copyCodec.primary) {
      return equalBytes(copyCodec.primaryKeyOfEntry(codec, there), primaryKey);
    }
    const [of] = copyCodec.decoder([successor.originColumnId ?? 0]).decode(key, there);
    return of instanceof Uint8Array && equalBytes(of, origin);
  }

  /** Whether all indexes of the copies have as many entries as the rows need. */
  async isComplete(transaction: KvTransaction): Promise<boolean> {
    const counts = new Map<IndexDescriptor, number>();
    const count = ({ codec: { index } }: IndexEntry): void => {
      counts.set(index, (counts.get(index) ?? 0) + 1);
    };
    for await (const rows of this.#stored(transaction, this.table.primaryIndex.id)) {
      for (const { key, value } of rows) {
        const encoding = this.#copies.encodeStored(this.#decoder.decode(key, value), this.#run);
        const copy = encoding instanceof Promise ? await encoding : encoding;
        if (copy === undefined) continue;
        copy.entries.forEach(count);
        if (this.#copies.hasTerms) await inSteps(copy.terms(count), this.#run.pacer);
        const pause = this.#run.pacer.paceAfter(rowTicks);
        if (pause !== undefined) await pause;
      }
    }
    for (const index of copiedIndexes(this.table)) {
      let left = counts.get(index) ?? 0;
      for await (const entries of this.#stored(transaction, index.id)) left -= entries.length;
      if (left !== 0) return false;
    }
    return true;
  }

  async *#stored(
    transaction: KvTransaction,
    indexId: number,
  ): AsyncGenerator<readonly StoredRow[]> {
    let rest: Span | undefined = indexSpan(this.table.id, indexId);
    while (rest !== undefined) {
      const chunk = await transaction.scan(rest, { rowsMax: batchRows });
      yield chunk.rows;
      ({ rest } = chunk);
      await this.#pace();
    }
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
