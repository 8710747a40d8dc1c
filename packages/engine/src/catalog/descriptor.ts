import type { FormatSettings } from "#sql/types/format-settings.ts";
import type { ExtensionDescriptor } from "./extension.ts";
import type { SequenceDescriptor } from "./sequence.ts";
import type { TypeRefData } from "./type-ref.ts";
import type { StoredQuery } from "./view.ts";

/** A schema. Id is its oid; `public` and the ones users create. */
export interface SchemaDescriptor {
  readonly id: number;
  /** Absent: the cluster's first database. */
  readonly databaseId?: number | undefined;
  readonly name: string;
  readonly owner: string;
  readonly comment: string | undefined;
  /** The node whose session has its temporary tables in it. Absent: it is there until it is dropped. */
  readonly temporaryOn?: number | undefined;
  /** Those whose functions are in it. Absent: none. */
  readonly extensions?: readonly ExtensionDescriptor[] | undefined;
}

/**
 * Everything known of one table at one version. Immutable; a schema change writes a new version
 * under the same id. Stored as JSON under the catalog keyspace (`keys.ts`).
 *
 * - `id` is the table's oid in pg_class; ids of all objects come from one counter and are never reused.
 * - Ids of columns and indexes are never reused within a table, so old rows stay readable.
 * - attributeNumber is the column id, from 1; dropped columns keep theirs, as in PostgreSQL.
 * - A table row in memory has one slot per entry of `columns`, in their order.
 * - primaryIndex.columnIds is never empty: a table without a primary key has a hidden int8 row id.
 */
export interface TableDescriptor {
  readonly id: number;
  readonly schemaId: number;
  /** Denormalised for messages. */
  readonly schemaName: string;
  readonly name: string;
  readonly version: number;
  readonly owner: string;
  /** Public columns in order; dropped ones are not listed. */
  readonly columns: readonly ColumnDescriptor[];
  readonly nextColumnId: number;
  readonly primaryIndex: IndexDescriptor;
  /** UNIQUE constraints and indexes. */
  readonly secondaryIndexes: readonly IndexDescriptor[];
  readonly nextIndexId: number;
  readonly checks: readonly CheckDescriptor[];
  /** Of its rows to those of other tables, or its own, in the order of their oids. Absent: none. */
  readonly foreignKeys?: readonly ForeignKeyDescriptor[] | undefined;
  /** DISABLE TRIGGER ALL: neither its rows nor those that refer to them are checked when they change. */
  readonly ignoresForeignKeys?: true | undefined;
  /** Of a temporary table: what happens to its rows, or to itself. Absent: nothing. */
  readonly onCommit?: "deleteRows" | "drop" | undefined;
  /** It was created UNLOGGED, which dumps show. Its rows are kept like any others. */
  readonly isUnlogged?: boolean | undefined;
  /** Of a materialized view: what its rows come from. Absent: it is a table. */
  readonly materialized?: MaterializedQuery | undefined;
  readonly comment: string | undefined;
  /** Comments on its indexes and constraints, by their oids. Absent: none. */
  readonly partComments?: Readonly<Record<number, string | undefined>> | undefined;
  /** What a job makes of it. Absent: nothing. */
  readonly successor?: TableSuccessor | undefined;
}

/**
 * The table as it will be once a job has copied all of its rows. Everybody who changes a row changes its copy, too, and
 * nobody reads the copies. Until the job is over, nothing else of the table's descriptor may change.
 */
export interface TableSuccessor {
  /**
   * Has the table's id. The copies are under ids of indexes that the present table does not have. From cluster version 5 on it
   * may have others that the table has, too: those stay as they are.
   */
  readonly table: TableDescriptor;
  /** The columns that are computed from the present row. The others keep their values. */
  readonly conversions: readonly ColumnConversion[];
  /** Of the statement, for its conversions. Absent: there are none. */
  readonly settings?: ConversionSettings | undefined;
  /** New columns that each copy has a default of its own in: another one whenever its row changes. Absent: none. */
  readonly defaultedColumnIds?: readonly number[] | undefined;
  /** Oids of unique indexes that the copies may break. The others hold because those of the present table do. */
  readonly newKeyOids: readonly number[];
  /**
   * The column of the copies that names the row they are of, so that rows with the same new primary key are told apart.
   * It is not part of the table in the end. Absent: the primary key is none of the new ones.
   */
  readonly originColumnId?: number | undefined;
  /** What becomes of the sequence of a changed identity column. Absent: nothing. */
  readonly sequence?: Pick<SequenceDescriptor, "id"> & Partial<SequenceDescriptor>;
  /** Of the random numbers in conversions, in base64. This and all below: from cluster version 5 on. */
  readonly seed?: string | undefined;
  /** The users' types that the copies need as they are. */
  readonly typeIds?: readonly number[] | undefined;
  /** Foreign keys that are new. Those over present columns are the present table's as well, NOT VALID. */
  readonly newReferenceOids?: readonly number[] | undefined;
  /** The keys that foreign keys over new columns will refer to. */
  readonly parents?: readonly { readonly tableId: number; readonly indexId: number }[] | undefined;
  /**
   * The successor that follows this one. This one then only gives the rows carriers (`carrierOf`), and its table looks to users
   * as the present one does. This and all below: from cluster version 6 on.
   */
  readonly next?: TableSuccessor | undefined;
  /** New columns whose values the present rows have in carriers. */
  readonly carriedColumnIds?: readonly number[] | undefined;
  /** Columns and keys that are dropped with CASCADE. What depends on them at the job's end goes with them. */
  readonly cascadingColumnIds?: readonly number[] | undefined;
  readonly cascadingIndexOids?: readonly number[] | undefined;
  /** What happens to the sequences of identity columns at the job's end, in this order. */
  readonly sequenceChanges?: readonly SequenceChange[] | undefined;
}

export type SequenceChange =
  | { readonly kind: "create"; readonly sequence: SequenceDescriptor }
  | { readonly kind: "drop"; readonly id: number }
  | {
      readonly kind: "alter";
      readonly id: number;
      readonly rules: Partial<SequenceDescriptor>;
      /** The next number, in decimal. Absent: the numbers go on. */
      readonly restart?: string | undefined;
    };

/** What a cast of a time to text, and the like, depends on besides its value. */
export interface ConversionSettings {
  readonly format: FormatSettings;
  /** What `now` means, in microseconds since 1970 in decimal. */
  readonly transactionTimestamp: string;
}

export interface ColumnConversion extends StoredExpression {
  readonly columnId: number;
  /** Different values stay different, and satisfy what they did: an integer in a wider type. Absent: they may not. */
  readonly keepsValues?: true | undefined;
  /**
   * Each value is equal to the one that it comes from, or cannot be converted: a number that is not rounded. So foreign keys and
   * deferrable keys go on holding. From cluster version 6 on, and only without `keepsValues`, which says more.
   */
  readonly staysEqual?: true | undefined;
  readonly isRandom?: true | undefined;
  /** The users' types in it. */
  readonly typeOids?: readonly number[] | undefined;
}

export interface MaterializedQuery extends StoredQuery {
  /** False: WITH NO DATA. It cannot be read before a REFRESH. */
  readonly isPopulated: boolean;
}

export interface ColumnDescriptor {
  readonly id: number;
  readonly name: string;
  readonly type: TypeRefData;
  /** The oid of a domain, or of arrays of one, whose rules the column's values keep. `type` is below it. */
  readonly domain?: number | undefined;
  readonly notNull: boolean;
  /** A job still looks for nulls in rows from before NOT NULL. */
  readonly isCheckingNulls?: true | undefined;
  /** SQL text of the DEFAULT expression, deparsed. */
  readonly defaultSql: string | undefined;
  /**
   * The value that rows from before ADD COLUMN show: the column's constant default at that time, in the value
   * encoding, as base64. Undefined: NULL.
   */
  readonly missingValue: string | undefined;
  /**
   * GENERATED … AS IDENTITY: whether values may be given. The default is then that of the column's sequence. Absent:
   * no identity column.
   */
  readonly identity?: "always" | "byDefault" | undefined;
  /** GENERATED ALWAYS AS (…) STORED: what its value is computed from in each row. Such a column has no default. */
  readonly generated?: StoredExpression | undefined;
  /**
   * Marks the hidden row id of a table without a primary key. It is not part of `*` or of INSERT, has column
   * id 0, and is always the last column. While a job runs, carriers (`carrierOf`) are hidden as well.
   */
  readonly hidden: boolean;
  readonly comment: string | undefined;
}

export interface IndexDescriptor {
  /** Within the table; part of every key. The primary index is 1 unless it was rebuilt. */
  readonly id: number;
  /** The index's own oid in pg_class. */
  readonly oid: number;
  /** Oid in pg_constraint; 0 for a bare index. */
  readonly constraintOid: number;
  readonly name: string;
  readonly unique: boolean;
  /** GIN: it has an entry for each part of a value, such as an element of an array. Absent: one entry for each row. */
  readonly method?: "gin" | undefined;
  /**
   * What USING has asked for, where an ordinary index stands in. Only the catalogs heed it: a tool that finds another method
   * than its schema names would make the index anew with each migration.
   */
  readonly declaredMethod?: "hash" | "brin" | undefined;
  /** What its keys are made of, in order: ids of columns, and `idOfExpression` for one of `expressions`. */
  readonly columnIds: readonly number[];
  /** What the keys have in them besides columns. Absent: nothing. */
  readonly expressions?: readonly IndexExpression[] | undefined;
  /** A partial index has the rows for which this is true, and no others. Absent: all rows. */
  readonly predicate?: StoredExpression | undefined;
  /** The order each column was declared with; absent when all are plain. */
  readonly columnOrders?: readonly IndexColumnOrder[] | undefined;
  /**
   * The keys are stored in the declared order. Absent: ascending with nulls last, which read backwards is descending with
   * nulls first. Only an order that is neither needs this.
   */
  readonly storesOrder?: true | undefined;
  /** INCLUDE: columns that the entries have a copy of, as of the key's, so that many reads need no row. */
  readonly includedColumnIds?: readonly number[] | undefined;
  /**
   * A UNIQUE constraint that rows may break for a while. `unique` is false then: entries, plans and ON CONFLICT take it for
   * an index that is not unique. Absent: no row may break it, if it is unique at all.
   */
  readonly deferrable?: DeferrableKey | undefined;
  /** Two rows with a null in the same column may not agree in the others either. */
  readonly nullsNotDistinct?: true | undefined;
  /**
   * A primary key USING HASH: its keys lie in so many buckets, each in the order of the columns. Absent:
   * all in one order.
   */
  readonly hashBuckets?: number | undefined;
  /**
   * A job is still filling it. Everybody who changes rows writes its entries, and nobody reads by it, because rows from
   * before it may have none yet.
   */
  readonly isBuilding?: true | undefined;
  /** PRIMARY KEY or UNIQUE constraint rather than a bare index. */
  readonly isConstraint: boolean;
  readonly isPrimary: boolean;
}

/** An expression over a table's row. Its value depends on nothing else. */
export interface StoredExpression {
  /** SQL text, deparsed. */
  readonly sql: string;
  /** The columns that it reads. */
  readonly columnIds: readonly number[];
}

export interface IndexExpression extends StoredExpression {
  /** Of the index's attribute, made up from the expression. */
  readonly name: string;
  readonly type: TypeRefData;
}

/** Stands in `IndexDescriptor.columnIds` for the expression at this place of the index's expressions. */
export function idOfExpression(at: number): number {
  return -1 - at;
}

export function placeOfExpression(id: number): number {
  return -1 - id;
}

/** The expression that an id in `IndexDescriptor.columnIds` stands for; undefined: it is a column's. */
export function expressionAt(index: IndexDescriptor, id: number): IndexExpression | undefined {
  return id < 0 ? index.expressions?.[placeOfExpression(id)] : undefined;
}

/**
 * Rows are stored by a key that none of them breaks, so a PRIMARY KEY that they may break is an index beside that of the
 * hidden row ids.
 */
export interface DeferrableKey {
  readonly initiallyDeferred: boolean;
  readonly isPrimaryKey?: true | undefined;
}

/** Whether users see a PRIMARY KEY in it. */
export function isPrimaryKey({ isPrimary, deferrable }: IndexDescriptor): boolean {
  return isPrimary || deferrable?.isPrimaryKey === true;
}

/** Whether it keeps rows apart, at once or later. */
export function isUniqueIndex({ unique, deferrable }: IndexDescriptor): boolean {
  return unique || deferrable !== undefined;
}

/** Whether it is a key that foreign keys may name: unique in all rows, by columns alone. */
export function isReferable(index: IndexDescriptor): boolean {
  const { unique, expressions, predicate, isBuilding } = index;
  return unique && expressions === undefined && predicate === undefined && isBuilding !== true;
}

/** Whether the index's keys, or its choice of rows, depend on the column. */
export function readsColumn(
  { columnIds, includedColumnIds = [], expressions = [], predicate }: IndexDescriptor,
  columnId: number,
): boolean {
  return (
    columnIds.includes(columnId) ||
    includedColumnIds.includes(columnId) ||
    expressions.some((one) => one.columnIds.includes(columnId)) ||
    predicate?.columnIds.includes(columnId) === true
  );
}

export interface IndexColumnOrder {
  readonly descending: boolean;
  readonly nullsFirst: boolean;
  /** As declared, if it is not that of the type. Texts are always in the order of their characters, as it asks. */
  readonly operatorClass?: string | undefined;
}

export interface CheckDescriptor {
  readonly oid: number;
  readonly name: string;
  /** SQL text of the condition, deparsed, without the outer parentheses. */
  readonly conditionSql: string;
  readonly columnIds: readonly number[];
  /** NOT VALID: rows from before the constraint may break it. Absent: all rows satisfy it. */
  readonly validated?: false | undefined;
  /** A job still looks at rows from before the constraint. */
  readonly isChecking?: true | undefined;
}

/**
 * What happens to the rows that refer to one that goes away. `noAction` refuses like `restrict`, but looks once the
 * statement is done, or when the transaction commits.
 */
export type ForeignKeyAction = "noAction" | "restrict" | "cascade" | "setNull" | "setDefault";

/** Values of these columns must be those of a unique key of the parent. Belongs to the referencing table. */
export interface ForeignKeyDescriptor {
  readonly oid: number;
  readonly name: string;
  readonly columnIds: readonly number[];
  readonly parentId: number;
  /** Oid of the unique index of the parent that finds its rows. It has these columns, perhaps in another order. */
  readonly parentIndexOid: number;
  /** In the order of `columnIds`. */
  readonly parentColumnIds: readonly number[];
  /** `simple`: a row with a null in any of the columns refers to nothing. `full`: it has nulls in all or none. */
  readonly match: "simple" | "full";
  readonly onUpdate: ForeignKeyAction;
  readonly onDelete: ForeignKeyAction;
  /** What SET NULL and SET DEFAULT change after a DELETE; absent: all columns. */
  readonly deleteSetColumnIds?: readonly number[] | undefined;
  readonly deferrable: boolean;
  readonly initiallyDeferred: boolean;
  /** False: rows from before the constraint were not looked at. */
  readonly validated: boolean;
  /** A job looks at those rows, and removes the constraint if one breaks it. From cluster version 6 on. */
  readonly isChecking?: true | undefined;
}

/** The primary index first. */
export function indexesOf(table: TableDescriptor): readonly IndexDescriptor[] {
  return [table.primaryIndex, ...table.secondaryIndexes];
}

/** The hidden row id's index is how the table is stored, not something users can see. */
export function isNamedIndex(table: TableDescriptor, index: IndexDescriptor): boolean {
  return !(index.isPrimary && hasHiddenKey(table));
}

/** While a job looks for nulls, NOT NULL only holds for writers. */
export function hasNoNulls(column: ColumnDescriptor | undefined): boolean {
  return column?.notNull === true && column.isCheckingNulls !== true;
}

export function isRowId({ hidden, id }: ColumnDescriptor): boolean {
  return hidden && id === 0;
}

export function hasHiddenKey(table: TableDescriptor): boolean {
  return table.columns.some(isRowId);
}
