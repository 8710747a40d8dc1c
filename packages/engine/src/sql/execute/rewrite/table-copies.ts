import type { Eventual } from "#base/and-then.ts";
import { assert } from "#base/assert.ts";
import { equalBytes, keyString } from "#base/bytes.ts";
import { isSqlError, type SqlError } from "#base/errors.ts";
import { allSteps, type Steps } from "#base/steps.ts";
import type { ColumnDescriptor, TableDescriptor, TableSuccessor } from "#catalog/descriptor.ts";
import {
  carrierId,
  checksToTest,
  copiedIndexes,
  isCarrier,
  isNewKey,
  openColumnIds,
} from "#catalog/successor.ts";
import type { Expression } from "#sql/bind/expression.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import type { EvalContext } from "#sql/types/function.ts";
import { compileExpression } from "#sql/execute/compile-expression.ts";
import {
  checkViolation,
  notNullViolation,
  uniqueViolation,
} from "#sql/execute/constraint-errors.ts";
import { Frame, type Evaluator } from "#sql/execute/frame.ts";
import { GeneratedColumns } from "#sql/execute/generated-columns.ts";
import { IndexEntries, type IndexEntry, type TermSteps } from "#sql/execute/index-entries.ts";
import { neverWaits } from "#sql/execute/index-values.ts";
import { evaluationSteps } from "#sql/execute/long-calls.ts";
import { evaluateOne, type Compiled } from "#sql/execute/operator.ts";
import { inStepsIfLong } from "#sql/execute/pacer.ts";
import {
  missingDatum,
  tableCodec,
  type IndexCodec,
  type TableCodec,
} from "#sql/execute/row-codec.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import type { NamedKey } from "#sql/execute/statement-writes.ts";
import { conversionContext } from "./conversion-context.ts";

/** The copy of a row, and what is stored of it. */
export interface EncodedCopy {
  readonly copy: Row;
  readonly primaryKey: Uint8Array;
  /** The copy itself unless the rows stay where they are, and then its entries in new indexes that are no GIN indexes. */
  readonly entries: readonly IndexEntry[];
  /** Its other entries. */
  readonly terms: TermSteps;
}

/** What a copy does not satisfy, although its row does. */
export type BrokenRule =
  | { readonly kind: "notNull"; readonly column: ColumnDescriptor }
  | { readonly kind: "check"; readonly name: string };

/** A place in the row, the row's key, or what computes the value. */
type Source = number | "origin" | Evaluator;

function isComputed(source: Source): source is Evaluator {
  return typeof source === "function";
}

interface Placed {
  readonly slot: number;
  readonly column: ColumnDescriptor;
}

const noValue = new Uint8Array(0);
const unheeding: { readonly heedsDomains: boolean } = { heedsDomains: false };
const known = new WeakMap<TableSuccessor, TableCopies>();

/**
 * The copies of a table's rows that will be the table (`TableSuccessor`). As in an index, a copy follows from its row and the
 * table's descriptor alone, and is written in the transaction of its row.
 */
export class TableCopies {
  readonly successor: TableSuccessor;
  readonly codec: TableCodec;
  readonly #indexes: IndexEntries;
  readonly #from: TableCodec;
  /** Whether the copies themselves are stored. Otherwise they only have to satisfy constraints, and get entries in new indexes. */
  readonly #areStored: boolean;
  /** For each column of a copy. Conversions are bound by the first who needs them. */
  #sources: readonly Source[] | undefined;
  readonly #generated: GeneratedColumns | undefined;
  readonly #defaulted: readonly Placed[];
  /** The defaults that the copy of a row gets. */
  readonly #defaults = new WeakMap<Row, readonly Datum[]>();
  /** Copies that have taken long, for the message of a duplicate key, which cannot wait. */
  readonly #longCopies = new WeakMap<Row, Row>();
  /** Of the present table. */
  readonly #carriers: readonly Placed[];
  readonly #notNull: readonly Placed[];
  readonly #domains: readonly Placed[];
  readonly #checkNames: readonly string[];

  private constructor(from: TableDescriptor, successor: TableSuccessor) {
    const { table, conversions, defaultedColumnIds = [] } = successor;
    this.successor = successor;
    this.codec = tableCodec(table);
    const copied = copiedIndexes(from).map(({ id }) => id);
    this.#areStored = copied.includes(table.primaryIndex.id);
    const indexes = this.codec.secondary.filter(({ index }) => copied.includes(index.id));
    this.#indexes = new IndexEntries(this.codec, indexes);
    this.#from = tableCodec(from);
    const before = (id: number) => from.columns.find((column) => column.id === id);
    const placed = (isWanted: (column: ColumnDescriptor) => boolean): readonly Placed[] =>
      table.columns.flatMap((column, slot) => (isWanted(column) ? [{ slot, column }] : []));
    const isNew = ({ generated, id }: ColumnDescriptor): boolean =>
      generated !== undefined && before(id) === undefined;
    this.#generated = table.columns.some(isNew) ? GeneratedColumns.of(table) : undefined;
    this.#defaulted = placed(({ id }) => defaultedColumnIds.includes(id));
    this.#carriers = from.columns.flatMap((column, slot) =>
      isCarrier(column) ? [{ slot, column }] : [],
    );
    const changedIds = openColumnIds(successor);
    this.#notNull = placed(({ id, notNull }) => {
      // A primary key cannot wait for the job that looks for nulls.
      const isOpen =
        before(id)?.isCheckingNulls === true && table.primaryIndex.columnIds.includes(id);
      const mayBeNull = changedIds.includes(id) || before(id)?.notNull !== true || isOpen;
      return notNull && mayBeNull && !defaultedColumnIds.includes(id);
    });
    this.#domains = placed(
      ({ id, domain }) =>
        domain !== undefined &&
        (before(id) === undefined || conversions.some(({ columnId }) => columnId === id)),
    );
    this.#checkNames = checksToTest(from, successor).map(({ name }) => name);
  }

  /** Undefined: no job copies its rows. */
  static of(table: TableDescriptor): TableCopies | undefined {
    const { successor } = table;
    if (successor === undefined) return undefined;
    let copies = known.get(successor);
    if (copies === undefined) {
      copies = new TableCopies(table, successor);
      known.set(successor, copies);
    }
    return copies;
  }

  /** Whether it is an index of the copies, and not of the table. */
  has(codec: IndexCodec): boolean {
    return codec === this.codec.primary || this.codec.secondary.includes(codec);
  }

  /** Whether the copies have entries in GIN indexes. */
  get hasTerms(): boolean {
    return this.#indexes.hasTerms;
  }

  /** Whether `prepare` has to come before `encodeNew`. */
  get needPreparation(): boolean {
    const { typeIds = [] } = this.successor;
    return (
      this.#defaulted.length + this.#carriers.length + this.#checkNames.length + typeIds.length > 0
    );
  }

  /** For a row that is to be written: a new one gets values in its carriers. Throws where its copy cannot be. */
  async prepare(row: Datum[], run: StatementRun, compile: Compile): Promise<void> {
    const empty = this.#carriers.filter(({ slot }) => (row[slot] ?? null) === null);
    if (empty.length > 0) {
      const values = await takeDefaults(this.#from.table, empty, run, compile);
      for (const [at, { slot }] of empty.entries()) row[slot] = values[at] ?? null;
    }
    const broken = await this.test(row, run, compile);
    if (broken !== undefined) throw this.#violation(broken, await this.copyOf(row, run), run);
  }

  /**
   * Takes the defaults for the copy of a row, and looks at the rules that may depend on more than the row: some have to be
   * waited for. Throws what domains do.
   */
  async test(row: Row, run: StatementRun, compile: Compile): Promise<BrokenRule | undefined> {
    const { table } = this.successor;
    const { checks } = run.expressionsOf(table);
    const frame = new Frame(run, undefined, []);
    const values = await takeDefaults(table, this.#defaulted, run, compile);
    this.#defaults.set(row, values);
    const missing = this.#defaulted.find(({ column }, at) => column.notNull && values[at] === null);
    if (missing !== undefined) return { kind: "notNull", column: missing.column };
    if (this.#checkNames.length === 0 && this.successor.typeIds === undefined) return undefined;
    const copy = await this.copyOf(row, run, { heedsDomains: true });
    const broken = this.brokenRule(copy);
    if (broken !== undefined) return broken;
    for (const { name, condition } of checks) {
      if (!this.#checkNames.includes(name)) continue;
      const result = await evaluateOne(compiledOnce(condition, compile), copy, frame);
      if (result === false) return { kind: "check", name };
    }
    return undefined;
  }

  /** Throws what converting the row's values does. The rules of domains may depend on the time, so old rows are not held to them. */
  copyOf(row: Row, run: StatementRun, options = unheeding): Eventual<Row> {
    const sources = (this.#sources ??= this.#sourcesFor(run));
    const isPlain =
      !options.heedsDomains && this.#generated === undefined && !sources.some(isComputed);
    // Generators would take a third of the time of a job that only gives the table another key.
    if (isPlain)
      return this.#withDefaults(
        row,
        sources.map((source) => this.#taken(row, source)),
      );
    return inStepsIfLong(this.#copySteps(row, run, options), run.pacer);
  }

  /** Null for what has to be computed. */
  #taken(row: Row, source: Source): Datum {
    if (typeof source === "number") return row[source] ?? null;
    return source === "origin" ? this.originOf(row) : null;
  }

  #withDefaults(row: Row, copy: Datum[]): Datum[] {
    if (this.#defaulted.length === 0) return copy;
    const defaults = this.#defaults.get(row) ?? [];
    for (const [at, { slot }] of this.#defaulted.entries()) copy[slot] = defaults[at] ?? null;
    return copy;
  }

  *#copySteps(row: Row, run: StatementRun, { heedsDomains } = unheeding): Steps<Row> {
    const { context } = run;
    let frame: Frame | undefined;
    const sources = (this.#sources ??= this.#sourcesFor(run));
    const copy = new Array<Datum>(sources.length);
    for (let slot = 0; slot < sources.length; slot++) {
      const source = sources[slot] as Source;
      if (isComputed(source)) {
        frame ??= this.#frameOf(row, run, heedsDomains);
        copy[slot] = yield* evaluationSteps(source, row, frame);
      } else copy[slot] = this.#taken(row, source);
    }
    this.#withDefaults(row, copy);
    if (this.#generated !== undefined) yield* this.#generated.fillSteps(copy, run);
    if (!heedsDomains) return copy;
    for (const { slot, column } of this.#domains)
      yield* context.domainSteps?.(column.domain ?? 0, copy[slot] ?? null) ?? [];
    return copy;
  }

  #frameOf(row: Row, run: StatementRun, heedsDomains: boolean): Frame {
    const own = conversionContext(this.successor, run.context, () => this.originOf(row));
    return new Frame(run, undefined, [], heedsDomains ? withDomains(own, run.context) : own);
  }

  #sourcesFor(run: StatementRun): readonly Source[] {
    const from = this.#from.table;
    const { conversions } = run.expressionsOf(from);
    return this.successor.table.columns.map((column) => {
      const conversion = conversions.get(column.id);
      if (conversion !== undefined) return compileExpression(conversion, neverWaits);
      if (column.id === this.successor.originColumnId) return "origin";
      const isCarried = this.successor.carriedColumnIds?.includes(column.id) === true;
      const sourceId = isCarried ? carrierId(column.id) : column.id;
      const slot = from.columns.findIndex(({ id }) => id === sourceId);
      const missing = missingDatum(column);
      return slot === -1 ? () => missing : slot;
    });
  }

  /** Of the rules that follow from the copy alone. */
  brokenRule(copy: Row): BrokenRule | undefined {
    const broken = this.#notNull.find(({ slot }) => (copy[slot] ?? null) === null);
    return broken && { kind: "notNull", column: broken.column };
  }

  /** What tells the row apart from others with the same new key. */
  originOf(row: Row): Uint8Array {
    return this.#from.primaryKey(row).subarray(this.#from.primary.prefix.length);
  }

  /** Only entries of new keys are unique: the others are kept apart by their rows. */
  encode(copy: Row, run: StatementRun): Eventual<EncodedCopy> {
    const isLong = this.codec.hasLongValues(copy) || !this.#indexes.areQuick(copy, run);
    if (isLong) return inStepsIfLong(this.#encodeSteps(copy, run, this.#areStored), run.pacer);
    return this.#encoded(copy, this.#areStored ? this.codec.value(copy) : noValue, run);
  }

  *#encodeSteps(copy: Row, run: StatementRun, withValue: boolean): Steps<EncodedCopy> {
    const valueSteps = withValue ? this.codec.valueSteps(copy) : undefined;
    let value: Uint8Array = noValue;
    if (withValue) value = valueSteps === undefined ? this.codec.value(copy) : yield* valueSteps;
    const preparing = this.#indexes.prepareSteps(copy, run);
    if (preparing !== undefined) yield* preparing;
    return this.#encoded(copy, value, run);
  }

  #encoded(copy: Row, value: Uint8Array, run: StatementRun): EncodedCopy {
    const { primary } = this.codec;
    const key = this.codec.primaryKey(copy);
    const isNew = ({ index }: IndexCodec): boolean => isNewKey(this.successor, index);
    const own = { codec: primary, key, name: keyString(key), value, isUnique: isNew(primary) };
    const entries: IndexEntry[] = this.#areStored ? [own] : [];
    for (const entry of this.#indexes.of(copy, key, run)) {
      entries.push(entry.isUnique && !isNew(entry.codec) ? { ...entry, isUnique: false } : entry);
    }
    return { copy, primaryKey: key, entries, terms: this.#indexes.termsOf(copy, key, run) };
  }

  /** For a row that is to be written. Its copy has to be possible, and to satisfy the constraints. */
  encodeNew(row: Row, run: StatementRun): Eventual<EncodedCopy> {
    const encoding = inStepsIfLong(this.#newSteps(row, run), run.pacer);
    return encoding instanceof Promise ? this.#keepLong(row, encoding) : encoding;
  }

  *#newSteps(row: Row, run: StatementRun): Steps<EncodedCopy> {
    const copy = yield* this.#copySteps(row, run);
    const broken = this.brokenRule(copy);
    if (broken !== undefined) throw this.#violation(broken, copy, run);
    return yield* this.#encodeSteps(copy, run, this.#areStored);
  }

  async #keepLong(row: Row, encoding: Promise<EncodedCopy>): Promise<EncodedCopy> {
    const encoded = await encoding;
    this.#longCopies.set(row, encoded.copy);
    return encoded;
  }

  /** For a row that is there. Undefined: there cannot be a copy of it. The copy's value is left out. */
  encodeStored(row: Row, run: StatementRun): Eventual<EncodedCopy | undefined> {
    return inStepsIfLong(this.#storedSteps(row, run), run.pacer);
  }

  /** A cancel is thrown by whoever takes the steps, and so is never taken for a row without a copy. */
  *#storedSteps(row: Row, run: StatementRun): Steps<EncodedCopy | undefined> {
    try {
      const copy = yield* this.#copySteps(row, run);
      if (this.brokenRule(copy) !== undefined) return undefined;
      return yield* this.#encodeSteps(copy, run, false);
    } catch (error) {
      if (isSqlError(error)) return undefined;
      throw error;
    }
  }

  /** Makes the copy in steps, and keeps it for `keyViolation`. */
  async keepCopy(row: Row, run: StatementRun): Promise<Row> {
    const copy = await inStepsIfLong(this.#copySteps(row, run), run.pacer);
    this.#longCopies.set(row, copy);
    return copy;
  }

  /** 23505 for a new key that another row has. */
  keyViolation({ codec }: Pick<IndexEntry, "codec">, row: Row, run: StatementRun): SqlError {
    const copy = this.#longCopies.get(row) ?? allSteps(this.#copySteps(row, run));
    return uniqueViolation(this.codec.table, codec.index, copy, run);
  }

  #violation(broken: BrokenRule, copy: Row, run: StatementRun): SqlError {
    const { table } = this.codec;
    return broken.kind === "notNull"
      ? notNullViolation(table, broken.column, copy, run.context)
      : checkViolation(table, broken.name, copy, run.context);
  }
}

/** The context of a conversion, with the rules of domains as the statement has them. */
function withDomains(own: EvalContext, statement: EvalContext): EvalContext {
  return {
    ...own,
    requireDomain: (domain, datum) => statement.requireDomain?.(domain, datum),
    domainSteps: (domain, datum) => statement.domainSteps?.(domain, datum),
  };
}

type Compile = (expression: Expression) => Compiled;

/** The writer has not asked for them, so its LASTVAL stays as it is. */
function takeDefaults(
  table: TableDescriptor,
  columns: readonly Placed[],
  run: StatementRun,
  compile: Compile,
): Promise<readonly Datum[]> {
  const { defaults } = run.expressionsOf(table);
  const frame = new Frame(run, undefined, []);
  return run.sequences.aside(async () => {
    const taken: Datum[] = [];
    for (const { column } of columns) {
      const expression = defaults.get(column.id);
      if (expression === undefined) {
        assert(isCarrier(column), `column ${column.name} has a default`);
        taken.push(run.rowIds.next());
      } else taken.push(await evaluateOne(compiledOnce(expression, compile), [], frame));
    }
    return taken;
  });
}

const compiled = new WeakMap<Expression, Compiled>();

function compiledOnce(expression: Expression, compile: Compile): Compiled {
  let result = compiled.get(expression);
  if (result === undefined) {
    result = compile(expression);
    compiled.set(expression, result);
  }
  return result;
}

/** Entries that an UPDATE newly writes or gives up, of those that must not exist. */
export function changedKeys(
  before: readonly IndexEntry[],
  after: readonly IndexEntry[],
): readonly NamedKey[] {
  const has = (entries: readonly IndexEntry[], name: string): boolean =>
    entries.some((entry) => entry.name === name);
  return [
    ...after.filter(({ isUnique, name }) => isUnique && !has(before, name)),
    ...before.filter(({ isUnique, name }) => isUnique && !has(after, name)),
  ];
}

/** What has to be written, and what removed, when a row changes. */
export function changedCopies(
  before: readonly IndexEntry[],
  after: readonly IndexEntry[],
): { readonly written: readonly IndexEntry[]; readonly removed: readonly IndexEntry[] } {
  const old = new Map(before.map((entry) => [entry.name, entry]));
  const written = after.filter(({ name, value }) => {
    const there = old.get(name);
    old.delete(name);
    return there === undefined || !equalBytes(there.value, value);
  });
  return { written, removed: [...old.values()] };
}
