import { assert } from "#base/assert.ts";
import { keyAfter } from "#base/bytes.ts";
import { SqlError } from "#base/errors.ts";
import { isBefore } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import { indexSpan } from "#base/keys.ts";
import type { KvClient, KvTransaction, QuietSpan } from "#kv/api.ts";
import { firstUserOid, publicSchema, virtualSchemas } from "./builtin-objects.ts";
import type { CatalogSource } from "./catalog-source.ts";
import {
  firstDatabase,
  maintenanceDatabase,
  maintenancePublicSchema,
  type DatabaseDescriptor,
} from "./database.ts";
import type { SchemaDescriptor, TableDescriptor } from "./descriptor.ts";
import {
  databaseKey,
  decodeNumber,
  encodeRecord,
  garbageKey,
  nextIdKey,
  schemaKey,
  schemaRecordsSpan,
  sequenceKey,
  tableKey,
  typeKey,
  versionKey,
  viewKey,
} from "./record.ts";
import type { OwnRelation } from "./relations.ts";
import type { SequenceDescriptor } from "./sequence.ts";
import { CatalogSnapshot, type CatalogContent } from "./snapshot.ts";
import { readVersion } from "./store.ts";
import { requireNoCopiesOf, requireNoSuccessor, settledCopies } from "./successor.ts";
import type { TypeDescriptor } from "./user-type.ts";
import type { ViewDescriptor } from "./view.ts";

/** The statement was planned with a catalog that is not the transaction's. Plan again after `reload`. */
export class StaleCatalog extends Error {
  override readonly name = "StaleCatalog";
}

/**
 * The catalog as one transaction sees it: a snapshot, then its own schema changes over it.
 *
 *   assumed ── first read of catalogVersion ── verified ── schema changes ── changed
 *
 * While assumed, `snapshot` is the newest one this node knows; the first read of the transaction
 * brings the version along and `verify` checks it, so that the common case costs no round trip. Where
 * the catalog is in another range than what is read, a promise that it does not change does the same.
 */
export class TransactionCatalog {
  readonly #store: CatalogSource;
  readonly #transaction: KvTransaction;
  readonly #kv: Pick<KvClient, "promiseOn">;
  #snapshot: CatalogSnapshot;
  /** The committed catalog under the transaction's own changes. */
  #base: CatalogSnapshot;
  #isVerified = false;
  /** A promise that replaces reading the catalog version. */
  #promise: QuietSpan | undefined;
  #watched: Set<number> | undefined;
  #hasGarbage = false;
  /** Of the records that it has written, or had before a ROLLBACK TO. */
  #changedKeys: Uint8Array[] | undefined;

  constructor(store: CatalogSource, transaction: KvTransaction, kv: Pick<KvClient, "promiseOn">) {
    this.#store = store;
    this.#kv = kv;
    this.#transaction = transaction;
    this.#snapshot = store.latest;
    this.#base = store.latest;
  }

  get snapshot(): CatalogSnapshot {
    return this.#snapshot;
  }

  get isVerified(): boolean {
    return this.#isVerified;
  }

  /** Whether dropped objects have left keys that must be removed after the commit. */
  get hasGarbage(): boolean {
    return this.#hasGarbage;
  }

  /** The transaction has changed the schema itself. */
  get isChanged(): boolean {
    return this.#snapshot.version === undefined;
  }

  /**
   * The transaction has a new snapshot, so the catalog must be verified again. A catalog that the transaction
   * itself has changed stays: the commit fails if others change it too.
   */
  beginStatement(): void {
    if (this.isChanged) return;
    this.#snapshot = this.#store.latest;
    this.#base = this.#snapshot;
    // Earlier watched spans stay watched. A table that is used again is also watched from now on.
    this.#watched = undefined;
    this.#isVerified = false;
    this.#promise = undefined;
  }

  /** Checks what was read at versionKey. Throws StaleCatalog when the assumption was wrong. */
  verify(version: Uint8Array | undefined): void {
    if (readVersion(version) !== this.#snapshot.version) throw new StaleCatalog();
    this.#isVerified = true;
    this.#store.seen(this.#snapshot.version, this.#transaction);
  }

  /**
   * Whether a promise may replace reading the version, because the catalog is in another range than this key
   * and will not change for a while. Then read the key without the version, and call `confirm` to check that
   * the promise covers the resulting snapshot.
   */
  presumes(besides: Uint8Array): boolean {
    if (this.#isVerified) return false;
    const promise = this.#kv.promiseOn(schemaRecordsSpan, besides, this.#transaction);
    const holds = promise !== undefined && this.#store.isPromised(this.#snapshot.version, promise);
    this.#promise = holds ? promise : undefined;
    return holds;
  }

  /** Returns true if the promise verifies the catalog. Otherwise its version must be read. */
  confirm(): boolean {
    const promise = this.#promise;
    if (promise === undefined) return false;
    const at = this.#transaction.readTimestamp;
    if (at !== undefined && (isBefore(at, promise.changedAt) || isBefore(promise.until, at))) {
      this.#promise = undefined;
      return false;
    }
    this.#transaction.relyOn(promise);
    this.#isVerified = true;
    return true;
  }

  /** Reads the version, and the catalog if the version has changed. */
  async reload(): Promise<CatalogSnapshot> {
    // A schema change must not rest on a promise alone: it is the one that ends it.
    const isRead = this.#isVerified && this.#promise === undefined;
    if (!isRead && !this.isChanged) {
      this.#base = await this.#store.at(this.#transaction);
      this.#snapshot = this.#base;
      this.#isVerified = true;
      this.#promise = undefined;
    }
    return this.#snapshot;
  }

  /** Makes the commit fail when a table that this transaction writes was changed meanwhile. */
  watch(table: TableDescriptor): void {
    this.#watched ??= new Set();
    if (this.#watched.has(table.id)) return;
    this.#watched.add(table.id);
    this.expectUnchanged(table);
    for (const { id, isBuilding, unique } of table.secondaryIndexes) {
      // A job may have written the entry of a row that this transaction changes. What is right follows from the row, and who
      // changes a row is checked there. A unique entry may also be another row's.
      if (isBuilding === true && !unique) this.#transaction.overrule(indexSpan(table.id, id));
    }
    for (const span of settledCopies(table)) this.#transaction.overrule(span);
  }

  /** The same, without leave to write entries unchecked: for who fills an index. */
  expectUnchanged(table: TableDescriptor): void {
    this.#transaction.watch(recordSpanOf(table));
  }

  /** The transaction's own schema changes so far, for ROLLBACK TO SAVEPOINT; undefined when there are none. */
  savepoint(): CatalogSnapshot | undefined {
    return this.isChanged ? this.#snapshot : undefined;
  }

  rollbackTo(savepoint: CatalogSnapshot | undefined): void {
    this.#snapshot = savepoint ?? this.#base;
  }

  /** Call it when the transaction has committed: the node need not read more of the new catalog than what has changed. */
  committed(): void {
    const { version } = this.#base;
    if (!this.isChanged || version === undefined) return;
    this.#store.changed(version + 1, this.#changedKeys ?? []);
  }

  /** Gives out ids for new objects, increasing. */
  async allocateIds(count: number): Promise<number> {
    await this.reload();
    const first = decodeNumber(await this.#transaction.get(nextIdKey), firstUserOid);
    this.#transaction.put(nextIdKey, encodeRecord(first + count));
    return first;
  }

  /** Writes the next version of the descriptor, and returns it. */
  putTable(table: TableDescriptor): TableDescriptor {
    const previous = this.#snapshot.findTableById(table.id);
    if (previous !== undefined) requireNoSuccessor(previous, table);
    const versioned = { ...table, version: (previous?.version ?? 0) + 1 };
    this.#put(tableKey(table.id), encodeRecord(versioned));
    this.#changeRelation(table.id, { kind: "table", table: versioned });
    return versioned;
  }

  /** Its rows stay behind, named by a garbage record: ids are never used again. */
  removeTable(table: TableDescriptor): void {
    this.#remove(tableKey(table.id));
    this.addGarbage(table.id, undefined);
    this.#changeRelation(table.id, undefined);
  }

  /** Marks the keys of an index, or of the whole table, for removal after the commit. */
  addGarbage(tableId: number, indexId: number | undefined): void {
    this.#hasGarbage = true;
    this.#transaction.put(garbageKey(tableId, indexId ?? 0), new Uint8Array(0));
  }

  /** What another database has in it, as this transaction's snapshot has it. */
  contentOf(database: DatabaseDescriptor): Promise<CatalogSnapshot> {
    return this.#store.ofDatabase(database.id).at(this.#transaction);
  }

  /** A new one, with its first schema. */
  addDatabase(database: DatabaseDescriptor, schema: SchemaDescriptor): void {
    this.#putRecord({ ...schema, databaseId: database.id });
    this.putDatabase(database);
  }

  putDatabase(database: DatabaseDescriptor): void {
    const { storedDatabases } = this.#snapshot;
    this.#put(databaseKey(database.id), encodeRecord(database));
    const isFirstRecord = storedDatabases.every(({ id }) => id !== database.id);
    if (database.id === maintenanceDatabase.id && isFirstRecord && database.isDropped !== true) {
      this.#putRecord(maintenancePublicSchema);
    }
    const others = storedDatabases.filter(({ id }) => id !== database.id);
    this.#change({ databases: [...others, database] });
  }

  /** With all that is in it. */
  removeDatabase(database: DatabaseDescriptor, content: CatalogSnapshot): void {
    for (const { id } of content.tables) {
      this.#remove(tableKey(id));
      this.addGarbage(id, undefined);
    }
    for (const { id } of content.sequences) {
      this.#remove(sequenceKey(id));
      this.addGarbage(id, undefined);
    }
    for (const { id } of content.types) this.#remove(typeKey(id));
    for (const { id } of content.views) this.#remove(viewKey(id));
    for (const schema of content.schemas) {
      if (!virtualSchemas.includes(schema)) this.#remove(schemaKey(schema.id));
    }
    if (database.id === maintenanceDatabase.id) {
      this.putDatabase({ ...database, isDropped: true });
      return;
    }
    this.#remove(databaseKey(database.id));
    const others = this.#snapshot.storedDatabases.filter(({ id }) => id !== database.id);
    this.#change({ databases: others });
  }

  putSchema(schema: SchemaDescriptor): void {
    const { database } = this.#snapshot;
    const placed =
      database.id === firstDatabase.id ? schema : { ...schema, databaseId: database.id };
    this.#putRecord(placed);
    const others = this.#snapshot.schemas.filter((one) => one.id !== schema.id);
    this.#change({ schemas: [...others, placed] });
  }

  removeSchema(schema: SchemaDescriptor): void {
    this.#remove(schemaKey(schema.id));
    this.#change({ schemas: this.#snapshot.schemas.filter((one) => one.id !== schema.id) });
  }

  putSequence(sequence: SequenceDescriptor): void {
    this.#put(sequenceKey(sequence.id), encodeRecord(sequence));
    this.#changeRelation(sequence.id, { kind: "sequence", sequence });
  }

  /** Its numbers stay behind, as the rows of a table do. */
  removeSequence(sequence: SequenceDescriptor): void {
    this.#remove(sequenceKey(sequence.id));
    this.addGarbage(sequence.id, undefined);
    this.#changeRelation(sequence.id, undefined);
  }

  putType(type: TypeDescriptor): void {
    requireNoCopiesOf(type, this.#snapshot.tables);
    this.#put(typeKey(type.id), encodeRecord(type));
    const others = this.#snapshot.types.filter((one) => one.id !== type.id);
    this.#change({ types: [...others, type] });
  }

  removeType(type: TypeDescriptor): void {
    requireNoCopiesOf(type, this.#snapshot.tables);
    this.#remove(typeKey(type.id));
    this.#change({ types: this.#snapshot.types.filter((one) => one.id !== type.id) });
  }

  putView(view: ViewDescriptor): void {
    this.#put(viewKey(view.id), encodeRecord(view));
    this.#changeRelation(view.id, { kind: "view", view });
  }

  removeView(view: ViewDescriptor): void {
    this.#remove(viewKey(view.id));
    this.#changeRelation(view.id, undefined);
  }

  /** Whether this transaction has made or changed the sequence: then only it sees its numbers until the commit. */
  hasChanged(sequence: SequenceDescriptor): boolean {
    return this.isChanged && this.#base.findSequenceById(sequence.id) !== sequence;
  }

  #changeRelation(id: number, relation: OwnRelation | undefined): void {
    this.#beginChange(this.#snapshot.schemas);
    this.#snapshot = this.#snapshot.with(undefined, new Map([[id, relation]]));
  }

  #change(changed: Partial<Pick<CatalogContent, "databases" | "schemas" | "types">>): void {
    const { database, storedDatabases, schemas, tables, sequences, types, views } = this.#snapshot;
    const content = { databases: storedDatabases, schemas, types, ...changed };
    this.#beginChange(content.schemas);
    this.#snapshot = CatalogSnapshot.of(
      {
        version: undefined,
        databaseId: database.id,
        databases: content.databases,
        schemas: content.schemas.filter((schema) => !virtualSchemas.includes(schema)),
        tables,
        sequences,
        types: content.types.toSorted((a, b) => a.id - b.id),
        views,
      },
      this.#store.virtualTables,
    );
  }

  /** The first change gives the catalog its next version. `schemas`: those after the change. */
  #beginChange(schemas: readonly SchemaDescriptor[]): void {
    assert(this.#isVerified, "a schema change rests on a catalog that was only assumed");
    if (this.isChanged) return;
    const { version } = this.#snapshot;
    assert(version !== undefined, "an unchanged catalog has a version");
    this.#transaction.put(versionKey, encodeRecord(version + 1));
    this.#storeBuiltinSchemas(
      version,
      schemas.filter((schema) => !virtualSchemas.includes(schema)),
    );
  }

  /**
   * Stores the schemas of this database that exist without a record until the first change: those of a new cluster, and of
   * the maintenance database.
   */
  #storeBuiltinSchemas(version: number, schemas: readonly SchemaDescriptor[]): void {
    const { database, storedDatabases } = this.#snapshot;
    if (database.id === firstDatabase.id) {
      if (version === 0) for (const schema of schemas) this.#putRecord(schema);
      return;
    }
    if (version === 0) this.#putRecord(publicSchema);
    if (storedDatabases.some(({ id }) => id === database.id)) return;
    if (database.id !== maintenanceDatabase.id) {
      throw new SqlError("invalid_catalog_name", "the database of this session was dropped");
    }
    this.#put(databaseKey(database.id), encodeRecord(database));
    for (const schema of schemas) this.#putRecord(schema);
  }

  #put(key: Uint8Array, record: Uint8Array): void {
    (this.#changedKeys ??= []).push(key);
    this.#transaction.put(key, record);
  }

  #remove(key: Uint8Array): void {
    (this.#changedKeys ??= []).push(key);
    this.#transaction.remove(key);
  }

  #putRecord(schema: SchemaDescriptor): void {
    this.#put(schemaKey(schema.id), encodeRecord(schema));
  }
}

/** Kept, because each transaction that writes asks for those of its tables, and of the tables that they refer to. */
const recordSpans = new WeakMap<TableDescriptor, Span>();

function recordSpanOf(table: TableDescriptor): Span {
  let span = recordSpans.get(table);
  if (span === undefined) {
    const key = tableKey(table.id);
    span = { start: key, end: keyAfter(key) };
    recordSpans.set(table, span);
  }
  return span;
}
