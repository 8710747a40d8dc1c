import { andThen, type Eventual } from "#base/and-then.ts";
import { equalBytes, keyString } from "#base/bytes.ts";
import type { Steps } from "#base/steps.ts";
import { readsColumn } from "#catalog/descriptor.ts";
import type { ColumnDescriptor, IndexDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import type { TableCheck } from "#sql/bind/query-plan.ts";
import type { Expression } from "#sql/bind/expression.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import {
  checkViolation,
  notNullViolation,
  uniqueViolation,
  viewCheckViolation,
} from "./constraint-errors.ts";
import type { Frame } from "./frame.ts";
import { evaluateOne } from "./operator.ts";
import type { Compiled } from "./operator.ts";
import { GeneratedColumns } from "./generated-columns.ts";
import { IndexEntries, termsPerStep, type IndexEntry } from "./index-entries.ts";
import type { KeyView } from "./key-view.ts";
import { inSteps } from "./pacer.ts";
import { tableCodec } from "./row-codec.ts";
import type { IndexCodec, StoredRow, TableCodec } from "./row-codec.ts";
import type { StatementRun } from "./statement-run.ts";
import type { TakenKey } from "./taken-key.ts";
import { requireDomain } from "./user-types/domain-rules.ts";
import { writeOverheadBytes, type NamedKey } from "./statement-writes.ts";
import { changedCopies, changedKeys, TableCopies } from "./rewrite/table-copies.ts";
import type { EncodedCopy } from "./rewrite/table-copies.ts";
import { rowTicks } from "./ticks.ts";

/** A table row on its way in: its keys, and which of them must not exist yet. */
export interface EncodedRow {
  readonly row: Row;
  readonly primary: StoredRow & NamedKey;
  /** In the order of the table's indexes. Partial ones may have none. `copies` come last. */
  readonly entries: readonly IndexEntry[];
  /** What a job has everybody write besides (`TableSuccessor`), but for its terms. */
  readonly copies: readonly IndexEntry[];
  /** The entries in GIN indexes, its copy's too: they may be very many, and are never looked for. */
  readonly terms: readonly IndexEntry[];
}

/** What of a row is stored. */
export type StoredKeys = Pick<EncodedRow, "primary" | "entries" | "terms">;

/** Bytes of its keys and values. */
export function storedBytes({ primary, entries, terms }: StoredKeys): number {
  let bytes = primary.key.length + primary.value.length;
  for (const { key, value } of entries) bytes += key.length + value.length;
  for (const { key, value } of terms) bytes += key.length + value.length;
  return bytes;
}

/** Checks rows and turns changes of rows into writes of the primary and all secondary indexes. */
export class TableWriter {
  readonly table: TableDescriptor;
  readonly codec: TableCodec;
  readonly #indexes: IndexEntries;
  /** No update changes a primary key. */
  readonly #keepsKeys: boolean;
  readonly #generated: GeneratedColumns | undefined;
  readonly #copies: TableCopies | undefined;
  readonly #compile: (expression: Expression) => Compiled;
  readonly #domains: readonly { readonly slot: number; readonly domain: number }[];
  readonly #notNull: readonly { readonly slot: number; readonly column: ColumnDescriptor }[];
  /** By their names: of several that a row breaks, PostgreSQL reports the first in that order. */
  readonly #checks: readonly { readonly name: string; readonly condition: Compiled }[];
  readonly #viewChecks: readonly { readonly name: string; readonly condition: Compiled }[];

  /** With `changedColumnIds`, the writer is only for updates that leave all other columns as they are. */
  constructor(
    table: TableDescriptor,
    checks: readonly TableCheck[],
    compile: (expression: Expression) => Compiled,
    changedColumnIds?: readonly number[],
  ) {
    this.table = table;
    this.codec = tableCodec(table);
    this.#indexes = new IndexEntries(this.codec, indexesToKeep(table, changedColumnIds));
    this.#keepsKeys =
      changedColumnIds !== undefined && !mayChange(table, changedColumnIds, table.primaryIndex);
    this.#generated = GeneratedColumns.of(table);
    this.#copies = TableCopies.of(table);
    this.#compile = compile;
    this.#domains = table.columns.flatMap(({ domain }, slot) =>
      domain === undefined ? [] : [{ slot, domain }],
    );
    this.#notNull = table.columns.flatMap((column, slot) =>
      column.notNull ? [{ slot, column }] : [],
    );
    const compiled = ({ name, condition }: TableCheck) => ({ name, condition: compile(condition) });
    this.#viewChecks = checks.filter(({ isOfView }) => isOfView === true).map(compiled);
    this.#checks = checks
      .filter(({ isOfView }) => isOfView !== true)
      .map(compiled)
      .sort((one, other) => (one.name < other.name ? -1 : 1));
  }

  /**
   * Gives the generated columns of a new or changed row their values, and refuses it if its domains or its constraints do.
   * `before`: the row that is changed, whose values the domains have seen already.
   */
  completeAndCheck(
    row: Datum[],
    frame: Frame,
    before?: Row,
    withViews = true,
  ): Promise<void> | undefined {
    const completing = this.#complete(row, frame.run, before);
    if (completing === undefined) return this.#check(row, frame, withViews);
    return completing.then(this.#check.bind(this, row, frame, withViews));
  }

  #complete(row: Datum[], run: StatementRun, before: Row | undefined): Promise<void> | undefined {
    const filling = this.#generated?.fillInSteps(row, run);
    if (filling === undefined) return this.#requireDomains(row, run, before, 0);
    return filling.then(this.#requireDomains.bind(this, row, run, before, 0));
  }

  #requireDomains(
    row: Row,
    run: StatementRun,
    before: Row | undefined,
    from: number,
  ): Promise<void> | undefined {
    for (let at = from; at < this.#domains.length; at++) {
      const { slot = 0, domain = 0 } = this.#domains[at] ?? {};
      const value = row[slot] ?? null;
      if (before !== undefined && before[slot] === value) continue;
      const checking = requireDomain(domain, value, run);
      if (checking !== undefined)
        return checking.then(this.#requireDomains.bind(this, row, run, before, at + 1));
    }
    return undefined;
  }

  /** 23502, 23514, 44000. A check passes when it is true or null; that of a view, when it is true. Fills carriers, too. */
  #check(row: Datum[], frame: Frame, withViews: boolean): Promise<void> | undefined {
    this.#checkNotNull(row, frame);
    const hasMore =
      this.#checks.length + this.#viewChecks.length > 0 || this.#copies?.needPreparation === true;
    return hasMore ? this.#checkConditions(row, frame, withViews) : undefined;
  }

  async #checkConditions(row: Datum[], frame: Frame, withViews: boolean): Promise<void> {
    if (this.#copies?.needPreparation === true)
      await this.#copies.prepare(row, frame.run, this.#compile);
    for (const { name, condition } of this.#checks) {
      const result = await evaluateOne(condition, row, frame);
      if (result === false) throw checkViolation(this.table, name, row, frame.run.context);
    }
    if (withViews && this.#viewChecks.length > 0) await this.checkViews(row, frame);
  }

  async checkViews(row: Row, frame: Frame): Promise<void> {
    for (const { name, condition } of this.#viewChecks) {
      const result = await evaluateOne(condition, row, frame);
      if (result !== true) throw viewCheckViolation(this.table, name, row, frame.run.context);
    }
  }

  #checkNotNull(row: Row, frame: Frame): void {
    for (const { slot, column } of this.#notNull) {
      if ((row[slot] ?? null) === null) {
        throw notNullViolation(this.table, column, row, frame.run.context);
      }
    }
  }

  /** Whether its updates change nothing but the values of rows. */
  get changesValuesOnly(): boolean {
    return this.#keepsKeys && this.#indexes.plain.length === 0 && !this.#indexes.hasTerms;
  }

  /** Whether all that is stored of the row is its value and at most one entry in each index, all made in one go. */
  isPlain(row: Row, run: StatementRun): boolean {
    if (this.#copies !== undefined || this.#indexes.hasTerms) return false;
    return !this.codec.hasLongValues(row) && this.#indexes.areQuick(row, run);
  }

  /**
   * Returns a promise only for a row with long values or terms, or when it is the turn of others. Every row that is written
   * passes here, so this also makes up for the work of generated columns, domains and indexes, which do not pause for it.
   * `before`: the row that an update makes this one of.
   */
  encode(row: Row, run: StatementRun, before?: EncodedRow): EncodedRow | Promise<EncodedRow> {
    const known = this.#keepsKeys ? before?.primary : undefined;
    const pause = run.pacer.paceAfter(rowTicks);
    if (pause === undefined) return this.#encodeWhole(row, run, known);
    return pause.then(this.#encodeWhole.bind(this, row, run, known));
  }

  #encodeWhole(row: Row, run: StatementRun, known: NamedKey | undefined): Eventual<EncodedRow> {
    const steps = this.codec.valueSteps(row);
    if (steps === undefined) return this.#encode(row, run, known, this.codec.value(row));
    return inSteps(steps, run.pacer).then(this.#encode.bind(this, row, run, known));
  }

  /** The same for a row that is there: its value is not needed to change or to remove it. */
  encodeKeys(row: Row, run: StatementRun): EncodedRow | Promise<EncodedRow> {
    const pause = run.pacer.paceAfter(rowTicks);
    if (pause === undefined) return this.#encode(row, run, undefined, noValue);
    return pause.then(this.#encode.bind(this, row, run, undefined, noValue));
  }

  /** `known`: the row's primary key, if that was made before. */
  #encode(
    row: Row,
    run: StatementRun,
    known: NamedKey | undefined,
    value: Uint8Array,
  ): Eventual<EncodedRow> {
    const preparing = this.#indexes.prepare(row, run);
    if (preparing === undefined) return this.#encodePrepared(row, run, known, value);
    return preparing.then(this.#encodePrepared.bind(this, row, run, known, value));
  }

  #encodePrepared(
    row: Row,
    run: StatementRun,
    known: NamedKey | undefined,
    value: Uint8Array,
  ): EncodedRow | Promise<EncodedRow> {
    const key = known?.key ?? this.codec.primaryKey(row);
    const encoded = {
      row,
      primary: { key, name: known?.name ?? keyString(key), value },
      entries: this.#indexes.of(row, key, run),
      copies: noEntries,
      terms: noEntries,
    };
    if (this.#copies !== undefined) return this.#withCopy(encoded, this.#copies, run);
    return this.#indexes.hasTerms ? this.#withTerms(encoded, undefined, run) : encoded;
  }

  #withCopy(own: EncodedRow, copies: TableCopies, run: StatementRun): Eventual<EncodedRow> {
    const { row, primary } = own;
    const encoding =
      primary.value === noValue ? copies.encodeStored(row, run) : copies.encodeNew(row, run);
    return andThen<EncodedCopy | undefined, EncodedRow>(encoding, (copy) => {
      const { entries = noEntries } = copy ?? {};
      const encoded = { ...own, entries: [...own.entries, ...entries], copies: entries };
      // Copies have terms only if their rows do.
      return this.#indexes.hasTerms ? this.#withTerms(encoded, copy, run) : encoded;
    });
  }

  async #withTerms(
    encoded: EncodedRow,
    copy: EncodedCopy | undefined,
    run: StatementRun,
  ): Promise<EncodedRow> {
    const terms: IndexEntry[] = [];
    let bytes = 0;
    // They count again when they are written. Before that, a row with too many would use up the node's memory.
    const add = (entry: IndexEntry): void => {
      terms.push(entry);
      bytes += entry.key.length + writeOverheadBytes;
      run.memory.grow(entry.key.length + writeOverheadBytes);
    };
    const { row, primary } = encoded;
    await inSteps(this.#indexes.termsOf(row, primary.key, run)(add), run.pacer);
    if (copy !== undefined) await inSteps(copy.terms(add), run.pacer);
    run.memory.shrink(bytes);
    return { ...encoded, terms };
  }

  /** Every key whose existence would be a violation. */
  uniqueKeys(rows: readonly EncodedRow[]): NamedKey[] {
    const keys: NamedKey[] = [];
    for (const { primary, entries } of rows) {
      keys.push(primary);
      for (const entry of entries) if (entry.isUnique) keys.push(entry);
    }
    return keys;
  }

  /**
   * Inserts a row whose keys have been loaded into the view. Throws 23505 for a duplicate. Like the other changes, it
   * returns a promise only where terms are still to be written.
   */
  insert(encoded: EncodedRow, view: KeyView, run: StatementRun): Promise<void> | undefined {
    if (view.has(encoded.primary)) throw this.#violation(encoded, undefined, run);
    for (const entry of encoded.entries) {
      if (entry.isUnique && view.has(entry)) {
        throw this.#violation(encoded, entry, run);
      }
    }
    return this.insertNew(encoded, run);
  }

  /** Inserts a row of which no unique key exists. */
  insertNew(encoded: EncodedRow, run: StatementRun): Promise<void> | undefined {
    put(run, encoded.primary);
    for (const entry of encoded.entries) put(run, entry);
    run.usage.table(this.table.id).inserted++;
    return this.#changeTerms(noEntries, encoded.terms, run);
  }

  /** Inserts a row without a check: the commit refuses it if one of its keys exists. */
  insertBlind(encoded: EncodedRow, run: StatementRun): Promise<void> | undefined {
    const { primary } = encoded;
    if (!run.writes.insertBlind(primary, primary.value))
      throw this.#violation(encoded, undefined, run);
    run.usage.table(this.table.id).inserted++;
    for (const entry of encoded.entries) {
      if (!entry.isUnique) put(run, entry);
      else if (!run.writes.insertBlind(entry, entry.value)) {
        throw this.#violation(encoded, entry, run);
      }
    }
    return this.#changeTerms(noEntries, encoded.terms, run);
  }

  /** Unique keys that a change of row newly occupies or gives up; to be loaded before `update`. */
  changedUniqueKeys(before: EncodedRow, after: EncodedRow): NamedKey[] {
    const keys: NamedKey[] = [];
    if (!sameKey(before.primary, after.primary)) keys.push(after.primary);
    for (const [at, codec] of this.#indexes.plain.entries()) {
      const entry = entryOf(after, codec, at);
      const old = entryOf(before, codec, at);
      if (old !== undefined && entry !== undefined && sameKey(old, entry)) continue;
      if (entry?.isUnique === true) keys.push(entry);
      if (old?.isUnique === true) keys.push(old);
    }
    if (this.#copies !== undefined) keys.push(...changedKeys(before.copies, after.copies));
    return keys;
  }

  update(
    before: EncodedRow,
    after: EncodedRow,
    view: KeyView,
    run: StatementRun,
  ): Promise<void> | undefined {
    const keepsKey = sameKey(before.primary, after.primary);
    if (!keepsKey) {
      if (view.has(after.primary)) throw this.#violation(after, undefined, run);
      run.writes.remove(before.primary);
    }
    put(run, after.primary);
    run.usage.table(this.table.id).updated++;
    for (const [at, codec] of this.#indexes.plain.entries()) {
      const entry = entryOf(after, codec, at);
      const old = entryOf(before, codec, at);
      const keepsEntry = old !== undefined && entry !== undefined && sameKey(old, entry);
      const keepsValue = !codec.covers || (keepsEntry && equalBytes(old.value, entry.value));
      if (keepsEntry && keepsKey && keepsValue) continue;
      if (!keepsEntry) {
        if (entry?.isUnique === true && view.has(entry)) {
          throw this.#violation(after, entry, run);
        }
        if (old !== undefined) run.writes.remove(old);
      }
      if (entry !== undefined) put(run, entry);
    }
    // A row that leaves a partial index may have no copies left, and its old ones must still go.
    if (this.#copies !== undefined) this.#updateCopies(before, after, view, run);
    return this.#changeTerms(before.terms, after.terms, run);
  }

  #updateCopies(before: EncodedRow, after: EncodedRow, view: KeyView, run: StatementRun): void {
    const { written, removed } = changedCopies(before.copies, after.copies);
    const isOwn = (name: string): boolean => before.copies.some((entry) => entry.name === name);
    for (const entry of removed) run.writes.remove(entry);
    for (const entry of written) {
      if (entry.isUnique && !isOwn(entry.name) && view.has(entry)) {
        throw this.#violation(after, entry, run);
      }
      put(run, entry);
    }
  }

  remove(encoded: EncodedRow, run: StatementRun): Promise<void> | undefined {
    run.writes.remove(encoded.primary);
    for (const entry of encoded.entries) run.writes.remove(entry);
    run.usage.table(this.table.id).deleted++;
    return this.#changeTerms(encoded.terms, noEntries, run);
  }

  #changeTerms(
    before: readonly IndexEntry[],
    after: readonly IndexEntry[],
    run: StatementRun,
  ): Promise<void> | undefined {
    if (before.length + after.length === 0) return undefined;
    return inSteps(termChanges(before, after, run), run.pacer);
  }

  /** A stored row back in memory. */
  decode(stored: StoredRow): Datum[] {
    return this.codec.rowDecoder.decode(stored.key, stored.value);
  }

  /** 23505 for a row of a bulk insert whose key in this index was there before it. */
  async violationAt({ codec, owner }: TakenKey, run: StatementRun): Promise<unknown> {
    const row = this.decode(owner.row);
    const values = this.#copies?.has(codec) === true ? await this.#copies.keepCopy(row, run) : row;
    await codec.computed?.prepare(values, run);
    const error = this.#violation({ row }, { codec }, run);
    return run.rowSource?.explain(error, owner.number, true) ?? error;
  }

  #violation(
    encoded: Pick<EncodedRow, "row">,
    entry: Pick<IndexEntry, "codec"> | undefined,
    run: StatementRun,
  ): Error {
    if (entry !== undefined && this.#copies?.has(entry.codec) === true) {
      return this.#copies.keyViolation(entry, encoded.row, run);
    }
    const index = entry === undefined ? this.table.primaryIndex : entry.codec.index;
    return uniqueViolation(this.table, index, encoded.row, run);
  }
}

/** The indexes whose entries may change with the columns. Every entry has the primary key in it. */
export function indexesToKeep(
  table: TableDescriptor,
  changedColumnIds: readonly number[] | undefined,
): readonly IndexCodec[] {
  const { secondary } = tableCodec(table);
  // A job's copies get their terms together with those of their rows.
  if (changedColumnIds === undefined || table.successor !== undefined) return secondary;
  const changes = (index: IndexDescriptor) => mayChange(table, changedColumnIds, index);
  return changes(table.primaryIndex) ? secondary : secondary.filter(({ index }) => changes(index));
}

/** Every update computes all generated columns anew. */
function mayChange(
  table: TableDescriptor,
  changedColumnIds: readonly number[],
  index: IndexDescriptor,
): boolean {
  return table.columns.some(
    ({ id, generated }) =>
      (generated !== undefined || changedColumnIds.includes(id)) && readsColumn(index, id),
  );
}

/** A row's entry in the index at this place; undefined: a partial index has none. */
function entryOf({ entries }: EncodedRow, codec: IndexCodec, at: number): IndexEntry | undefined {
  // Entries are in their places unless a partial index before them has none.
  const expected = entries[at];
  return expected?.codec === codec ? expected : entries.find((entry) => entry.codec === codec);
}

/** Terms that the row keeps are left alone, unless its primary key has changed: that is in the names, too. */
function* termChanges(
  before: readonly IndexEntry[],
  after: readonly IndexEntry[],
  run: StatementRun,
): Steps<void> {
  const old = new Map<string, IndexEntry>();
  let count = 0;
  for (const entry of before) {
    if (count++ % termsPerStep === 0) yield;
    old.set(entry.name, entry);
  }
  for (const entry of after) {
    if (count++ % termsPerStep === 0) yield;
    if (!old.delete(entry.name)) put(run, entry);
  }
  for (const entry of old.values()) {
    if (count++ % termsPerStep === 0) yield;
    run.writes.remove(entry);
  }
}

const noEntries: readonly IndexEntry[] = [];
const noValue = new Uint8Array(0);

function put(run: StatementRun, stored: StoredRow & NamedKey): void {
  run.writes.put(stored, stored.value);
}

function sameKey(one: NamedKey, other: NamedKey): boolean {
  return one.name === other.name;
}
