import { assert } from "#base/assert.ts";
import { SqlError } from "#base/errors.ts";
import { isBefore, type Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import { indexSpan, prefixSpan, tableSpan } from "#base/keys.ts";
import { layoutKeeper } from "#base/layout-keeper.ts";
import type { KvClient, KvTransaction, QuietSpan } from "#kv/api.ts";
import { virtualSchemas } from "./builtin-objects.ts";
import { builtinRecords, requireOwnDatabase } from "./builtin-records.ts";
import type { CatalogSource } from "./catalog-source.ts";
import {
  firstDatabase,
  maintenanceDatabase,
  type DatabaseContent,
  type DatabaseDescriptor,
} from "./database.ts";
import type { SchemaDescriptor, TableDescriptor } from "./descriptor.ts";
import {
  failedWriters,
  fencesFor,
  fencesOf,
  outdatedWriters,
  recordSpanOf,
  removersFenceOf,
  type OwnChange,
} from "./fence.ts";
import { findInterference } from "./interference.ts";
import { writeJournal } from "./journal.ts";
import {
  changesBetween,
  keyOfChange,
  netChanges,
  staysIn,
  withChanges,
  type ObjectChange,
} from "./object-change.ts";
import {
  encodeRecord,
  garbageKey,
  schemaRecordsSpan,
  spanOfGarbage,
  tableKey,
  versionKey,
  type GarbageRecord,
} from "./record.ts";
import { countsAlike, type SequenceDescriptor } from "./sequence.ts";
import type { CatalogSnapshot } from "./snapshot.ts";
import { readVersion } from "./store.ts";
import { requireNoCopiesOf, requireNoSuccessor, settledCopies } from "./successor.ts";
import type { TypeDescriptor } from "./user-type.ts";
import type { ViewDescriptor } from "./view.ts";

/** The statement was planned with a catalog that is not the transaction's. Plan again after `reload`. */
export class StaleCatalog extends Error {
  override readonly name = "StaleCatalog";
}

/** A transaction's own schema changes up to a savepoint. */
export interface CatalogMark {
  readonly base: CatalogSnapshot;
  readonly snapshot: CatalogSnapshot;
  readonly changeCount: number;
}

type CatalogKv = Pick<KvClient, "promiseOn" | "begin">;

const keepLayout = layoutKeeper();

/**
 * The catalog as one transaction sees it: a snapshot, then its own schema changes over it.
 *
 *   assumed ── first read of catalogVersion ── verified ── schema changes ── changed ── publish ── commit
 *
 * While assumed, `snapshot` is the newest one this node knows; the first read of the transaction
 * brings the version along and `verify` checks it, so that the common case costs no round trip. Where
 * the catalog is in another range than what is read, a promise that it does not change does the same.
 *
 * - `snapshot` is always the base with the own changes. The base may be replaced by a later catalog, if what others have
 *   changed does not interfere with those (decision 17).
 * - No record is written before `publish`, so the transaction's reads of the catalog show only what is committed.
 */
export class TransactionCatalog {
  /** `watch` lets harmless changes pass. Only from cluster version 10 on, since earlier releases set no fences. */
  watchesFences = false;
  readonly #store: CatalogSource;
  readonly #transaction: KvTransaction;
  readonly #kv: CatalogKv;
  #snapshot: CatalogSnapshot;
  /** The committed catalog under the transaction's own changes. */
  #base: CatalogSnapshot;
  #isVerified = false;
  /** A promise that replaces reading the catalog version. */
  #promise: QuietSpan | undefined;
  /** By table, under which snapshot it was last watched. */
  #watched: Map<number, number> | undefined;
  /** The same for `watchReferrers`. */
  #removedFrom: Map<number, number> | undefined;
  #snapshotCount = 0;
  /** Some may have been rolled back to a savepoint. */
  #garbage: GarbageRecord[] | undefined;
  /** In the order in which they were made. */
  #changes: OwnChange[] | undefined;
  /** Of what lies in a database that the transaction makes or drops, and that `snapshot` does not show. */
  #changesElsewhere: readonly ObjectChange[] | undefined;
  #dropsDatabase = false;
  /** Tables that it has watched since its first own change: it may have filled a new column. */
  #backfilled: Set<number> | undefined;
  #expectsChanges = false;
  /** What others have changed between the base and the transaction's snapshot, which has moved on. */
  #missed: readonly ObjectChange[] | undefined;
  #published: { readonly version: number; readonly keys: readonly Uint8Array[] } | undefined;

  constructor(store: CatalogSource, transaction: KvTransaction, kv: CatalogKv) {
    this.#store = store;
    this.#kv = kv;
    this.#transaction = transaction;
    this.#snapshot = store.latest;
    this.#base = store.latest;
    keepLayout(this);
  }

  get snapshot(): CatalogSnapshot {
    return this.#snapshot;
  }

  get isVerified(): boolean {
    return this.#isVerified;
  }

  /** Whether dropped objects have left keys that must be removed after the commit. */
  get hasGarbage(): boolean {
    return this.#garbage !== undefined;
  }

  /** The transaction has changed the schema itself. */
  get isChanged(): boolean {
    return this.#snapshot.version === undefined;
  }

  /** The transaction's snapshot may have a newer catalog, so the next statement needs `catchUp` or `beginStatement`. */
  get isBehind(): boolean {
    return this.#missed !== undefined;
  }

  /** A commit without `publish` would leave rows that no descriptor names. */
  get mayCommit(): boolean {
    return !this.isChanged || this.#published !== undefined;
  }

  /** The transaction has a new snapshot, so the catalog must be verified again. */
  beginStatement(): void {
    if (this.#missed !== undefined) this.#transaction.forgetOutdated();
    this.#missed = undefined;
    if (!this.isChanged) this.#rebase(this.#store.latest);
    // Earlier watched spans stay watched. A table that is used again is also watched from now on.
    this.#snapshotCount++;
    this.#isVerified = false;
    this.#promise = undefined;
  }

  /** Takes the catalog of the snapshot, where that has only moved. To read the version again might move it further. */
  async catchUp(signal: AbortSignal): Promise<void> {
    const { readTimestamp } = this.#transaction;
    assert(readTimestamp !== undefined, "a snapshot that has moved is gone");
    this.#rebase(await this.#committedAt(readTimestamp, signal));
    this.#missed = undefined;
    this.#transaction.forgetOutdated();
  }

  /** The present catalog with the transaction's own changes, if others have changed it since the base. */
  async findNewer(signal: AbortSignal): Promise<CatalogSnapshot | undefined> {
    const present = await this.#committedAt(undefined, signal);
    return present.version === this.#base.version ? undefined : this.#withOwnChanges(present);
  }

  /** Moves the transaction's snapshot past the changes of others, this once. 40001 if what it has read or changed is affected. */
  async moveToPresent(signal: AbortSignal): Promise<void> {
    const expected = this.#expectsChanges;
    this.#expectsChanges = true;
    try {
      await this.reload();
      await this.#transaction.catchUp();
    } finally {
      this.#expectsChanges = expected;
    }
    await this.catchUp(signal);
  }

  /** Checks what was read at versionKey. Throws StaleCatalog when the assumption was wrong. */
  verify(version: Uint8Array | undefined): void {
    if (readVersion(version) !== this.#base.version) {
      // The outdated plan may have read dropped rows, whose removal would be a conflict.
      if (!this.#isVerified && !this.isChanged) this.#transaction.discardReads();
      throw new StaleCatalog();
    }
    this.#isVerified = true;
    this.#store.seen(this.#base.version, this.#transaction);
  }

  /**
   * Whether a promise may replace reading the version, because the catalog is in another range than this key
   * and will not change for a while. Then read the key without the version, and call `confirm` to check that
   * the promise covers the resulting snapshot.
   */
  presumes(besides: Uint8Array): boolean {
    if (this.#isVerified || this.isChanged) return false;
    const promise = this.#kv.promiseOn(schemaRecordsSpan, besides, this.#transaction);
    const holds = promise !== undefined && this.#store.isPromised(this.#snapshot.version, promise);
    this.#promise = holds ? promise : undefined;
    return holds;
  }

  /** After `presumes`: a guess at the key, from a time that the promise covers. Call `confirm` then, too. */
  guess(key: Uint8Array): ReturnType<KvTransaction["guess"]> {
    return this.#promise && this.#transaction.guess(key, this.#promise.changedAt);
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

  /** Reads the version, and the catalog if the version has changed. 40001 if the own changes do not fit that one. */
  async reload(): Promise<CatalogSnapshot> {
    // A schema change must not rest on a promise alone: it is the one that ends it.
    const isRead = this.#isVerified && this.#promise === undefined;
    if (!isRead) {
      this.#rebase(await this.#store.at(this.#transaction));
      this.#isVerified = true;
      this.#promise = undefined;
    }
    return this.#snapshot;
  }

  /** Makes the commit fail when a table that this transaction writes was changed meanwhile. */
  watch(table: TableDescriptor): void {
    if (this.isChanged) (this.#backfilled ??= new Set()).add(table.id);
    this.#watched ??= new Map();
    if (this.#watched.get(table.id) === this.#snapshotCount) return;
    this.#watched.set(table.id, this.#snapshotCount);
    this.#transaction.watch(this.watchesFences ? this.#fencesOf(table) : recordSpanOf(table));
    for (const { id, isBuilding, unique } of table.secondaryIndexes) {
      // A job may have written the entry of a row that this transaction changes. What is right follows from the row, and who
      // changes a row is checked there. A unique entry may also be another row's.
      if (isBuilding === true && !unique) this.#transaction.overrule(indexSpan(table.id, id));
    }
    for (const span of settledCopies(table)) this.#transaction.overrule(span);
  }

  /** Besides `watch`, for who may have deleted rows of the table or changed their unique keys: a new foreign key fails it, too. */
  watchReferrers(table: TableDescriptor): void {
    if (!this.watchesFences || this.#removedFrom?.get(table.id) === this.#snapshotCount) return;
    (this.#removedFrom ??= new Map()).set(table.id, this.#snapshotCount);
    this.#transaction.watch(removersFenceOf(table));
  }

  /** Whether the transaction has written or locked rows of the table, or relies on some that it has read. */
  hasWatched({ id }: TableDescriptor): boolean {
    return this.#watched?.has(id) === true;
  }

  /** The ids of the schema's objects that it has changed or written to. Undefined if it has changed an object elsewhere. */
  touchedOnlyIn(schemaName: string): readonly number[] | undefined {
    const changes = [...(this.#changes ?? []), ...(this.#changesElsewhere ?? [])];
    if (!changes.every((change) => staysIn(change, schemaName))) return undefined;
    const written = [...(this.#watched?.keys() ?? [])].filter(
      (id) => this.#snapshot.findTableById(id)?.schemaName === schemaName,
    );
    return [...written, ...changes.map(({ id }) => id)];
  }

  /** The table without the transaction's own changes. */
  committedTable(id: number): TableDescriptor | undefined {
    return this.#base.findTableById(id);
  }

  /** As `watch`, for any change, and without leave to write entries unchecked. */
  expectUnchanged(table: TableDescriptor): void {
    this.#transaction.watch(recordSpanOf(table));
  }

  /** From now on, schema changes of others do not keep the transaction's snapshot from moving. */
  expectChanges(): void {
    this.#expectsChanges = true;
  }

  /** See `BeginOptions.outdatedAt`. A changed type may have values in any table. */
  async outdatedAt(
    timestamp: Timestamp,
    signal: AbortSignal,
  ): Promise<readonly Span[] | undefined> {
    if (!this.#expectsChanges || !this.#isVerified) return undefined;
    const missed = changesBetween(this.#base, await this.#committedAt(timestamp, signal));
    const outdated = missed.filter(({ before }) => before !== undefined);
    if (outdated.some(({ kind, after }) => kind === "type" && after !== undefined))
      return undefined;
    this.#missed = missed;
    const stored = outdated.filter(({ kind }) => kind === "table" || kind === "sequence");
    return stored.flatMap(({ id }) => [tableSpan(id), prefixSpan(tableKey(id))]);
  }

  /** 40001 if the snapshot has moved past a change of others that a change of these tables would interfere with. */
  requireCurrent(tables: readonly TableDescriptor[]): void {
    const planned = tables.map((before) => ({ kind: "table", id: before.id, before }) as const);
    if (this.#missed !== undefined) this.#requireApart(planned, this.#missed);
  }

  /** For ROLLBACK TO SAVEPOINT; undefined when there are no own changes. */
  savepoint(): CatalogMark | undefined {
    if (this.#changes === undefined) return undefined;
    return { base: this.#base, snapshot: this.#snapshot, changeCount: this.#changes.length };
  }

  rollbackTo(mark: CatalogMark | undefined): void {
    this.#changes = mark && this.#changes?.slice(0, mark.changeCount);
    this.#snapshot = mark?.snapshot ?? this.#base;
    if (mark === undefined || mark.base === this.#base) return;
    // The changes that are left have to be fitted to the later catalog again.
    this.#missed = changesBetween(mark.base, this.#base);
    this.#base = mark.base;
  }

  /**
   * Writes the own changes as the version that follows the newest one. Call it last before the commit: other commits of schema
   * changes wait from now on. 40001 if a change of others interferes; other errors as for `KvTransaction.lock`.
   */
  async publish(options: {
    readonly timeoutMs: number;
    readonly signal: AbortSignal;
    /** Gives an earlier commit of this node the time to call `committed`, which saves reading what it has changed. */
    readonly earlierCommit?: () => Promise<void>;
  }): Promise<void> {
    const changes = this.#allChanges();
    if (changes.length > 0) {
      await this.#letWritersFinish(options.timeoutMs);
      const newest = await this.#transaction.lockNewest(versionKey, options.timeoutMs);
      const isLater = readVersion(newest.value) !== this.#base.version;
      if (isLater) {
        await options.earlierCommit?.();
        this.#rebase(await this.#committedAt(newest.timestamp, options.signal));
      }
    }
    this.#write(changes);
  }

  /** Otherwise the fences would fail each block that is under way. */
  async #letWritersFinish(timeoutMs: number): Promise<void> {
    const failed = [...failedWriters(this.#changes ?? [], this.#backfilled)].filter(([id]) => {
      const table = this.#base.findTableById(id);
      return table !== undefined && !this.#base.isTemporary(table);
    });
    for (const kind of ["removers", "all"]) {
      const tableIds = failed.flatMap(([id, writers]) => (writers === kind ? id : []));
      if (tableIds.length === 0) continue;
      const options = { timeoutMs, changedSpan: schemaRecordsSpan, failsAll: kind === "all" };
      await this.#transaction.letWritersFinish(tableIds, options);
    }
  }

  /** As `publish`, for changes that rest on the whole catalog: the commit fails if any other has come first. */
  publishAlone(): void {
    assert(!this.#expectsChanges, "the snapshot may have moved past other changes");
    this.#write(this.#allChanges());
  }

  /** Call it when the transaction has committed: the node need not read more of the new catalog than what has changed. */
  committed(): void {
    const published = this.#published;
    if (published === undefined || published.keys.length === 0) return;
    this.#store.changed(published.version, published.keys);
  }

  /** Makes the next version of the descriptor, and returns it. */
  putTable(table: TableDescriptor): TableDescriptor {
    const before = this.#snapshot.findTableById(table.id);
    if (before !== undefined) requireNoSuccessor(before, table);
    const after = { ...table, version: (before?.version ?? 0) + 1 };
    const outdates = before && !this.isNew(table) ? outdatedWriters(before, after) : undefined;
    this.#change({ kind: "table", id: table.id, before, after, outdates });
    return after;
  }

  /** Gives the table a new version, because another one refers to it from now on. */
  renewParent(before: TableDescriptor): void {
    requireNoSuccessor(before, before);
    const after = { ...before, version: before.version + 1 };
    this.#change({ kind: "table", id: before.id, before, after, outdates: "removers" });
  }

  /** Its rows stay behind, named by a garbage record: ids are never used again. */
  removeTable(table: TableDescriptor): void {
    this.addGarbage(table.id, undefined);
    this.#change({ kind: "table", id: table.id, before: table });
  }

  /** Marks the keys of an index, or of the whole table, for removal after the commit. */
  addGarbage(tableId: number, indexId: number | undefined): void {
    (this.#garbage ??= []).push({ tableId, indexId });
    this.#transaction.put(garbageKey(tableId, indexId ?? 0), new Uint8Array(0));
  }

  /** What another database has in it, as the reader's snapshot has it. */
  contentOf(database: DatabaseDescriptor, reader = this.#transaction): Promise<CatalogSnapshot> {
    return this.#store.ofDatabase(database.id).at(reader);
  }

  /** A new one, with objects that refer to nothing in other databases. Not inside a savepoint. */
  addDatabase(database: DatabaseDescriptor, content: DatabaseContent): void {
    const { tables, sequences, types, views } = content;
    const schemas = content.schemas.map((schema) => ({ ...schema, databaseId: database.id }));
    this.#changeElsewhere([
      ...schemas.map((after) => ({ kind: "schema", id: after.id, after }) as const),
      ...types.map((after) => ({ kind: "type", id: after.id, after }) as const),
      ...sequences.map((after) => ({ kind: "sequence", id: after.id, after }) as const),
      ...tables.map((after) => ({ kind: "table", id: after.id, after }) as const),
      ...views.map((after) => ({ kind: "view", id: after.id, after }) as const),
    ]);
    this.putDatabase(database);
  }

  putDatabase(after: DatabaseDescriptor): void {
    const before = this.#snapshot.databases.find(({ id }) => id === after.id);
    this.#change({ kind: "database", id: after.id, before, after });
  }

  /** With all that is in it. Not inside a savepoint. */
  removeDatabase(database: DatabaseDescriptor, content: CatalogSnapshot): void {
    const { tables, sequences, types, views } = content;
    const schemas = content.schemas.filter((schema) => !virtualSchemas.includes(schema));
    this.#dropsDatabase = true;
    for (const { id } of [...tables, ...sequences]) this.addGarbage(id, undefined);
    this.#changeElsewhere([
      ...tables.map((before) => ({ kind: "table", id: before.id, before }) as const),
      ...sequences.map(({ id }) => ({ kind: "sequence", id }) as const),
      ...types.map(({ id }) => ({ kind: "type", id }) as const),
      ...views.map(({ id }) => ({ kind: "view", id }) as const),
      ...schemas.map(({ id }) => ({ kind: "schema", id }) as const),
    ]);
    if (database.id === maintenanceDatabase.id) this.putDatabase({ ...database, isDropped: true });
    else this.#change({ kind: "database", id: database.id, before: database });
  }

  putSchema(schema: SchemaDescriptor): void {
    const { id } = schema;
    const databaseId = this.#snapshot.database.id;
    const after = databaseId === firstDatabase.id ? schema : { ...schema, databaseId };
    this.#change({ kind: "schema", id, before: this.#snapshot.findSchemaById(id), after });
  }

  removeSchema(schema: SchemaDescriptor): void {
    this.#change({ kind: "schema", id: schema.id, before: schema });
  }

  putSequence(after: SequenceDescriptor): void {
    const { id } = after;
    this.#change({ kind: "sequence", id, before: this.#snapshot.findSequenceById(id), after });
  }

  /** Its numbers stay behind, as the rows of a table do. */
  removeSequence(sequence: SequenceDescriptor): void {
    this.addGarbage(sequence.id, undefined);
    this.#change({ kind: "sequence", id: sequence.id, before: sequence });
  }

  putType(after: TypeDescriptor): void {
    const { id } = after;
    requireNoCopiesOf(after, this.#snapshot);
    this.#change({ kind: "type", id, before: this.#snapshot.findTypeById(id), after });
  }

  removeType(type: TypeDescriptor): void {
    requireNoCopiesOf(type, this.#snapshot);
    this.#change({ kind: "type", id: type.id, before: type });
  }

  putView(after: ViewDescriptor): void {
    const { id } = after;
    this.#change({ kind: "view", id, before: this.#snapshot.findViewById(id), after });
  }

  removeView(view: ViewDescriptor): void {
    this.#change({ kind: "view", id: view.id, before: view });
  }

  /** Whether this transaction has made or changed the sequence. */
  hasChanged(sequence: SequenceDescriptor): boolean {
    return this.isChanged && this.#base.findSequenceById(sequence.id) !== sequence;
  }

  /** Whether it has made the sequence, or changed how it counts: then only it sees its numbers until the commit. */
  hasRenumbered(sequence: SequenceDescriptor): boolean {
    if (!this.hasChanged(sequence)) return false;
    const before = this.#base.findSequenceById(sequence.id);
    return before === undefined || !countsAlike(before, sequence);
  }

  /** Whether this transaction has made the table, so that nobody else knows of it. */
  isNew({ id }: TableDescriptor): boolean {
    return this.isChanged && this.#base.findTableById(id) === undefined;
  }

  #change(change: OwnChange): void {
    assert(this.#isVerified, "a schema change rests on a catalog that was only assumed");
    requireOwnDatabase(this.#base);
    (this.#changes ??= []).push(change);
    this.#snapshot = withChanges(this.#snapshot, [change]);
  }

  #changeElsewhere(changes: readonly ObjectChange[]): void {
    this.#changesElsewhere = [...(this.#changesElsewhere ?? []), ...changes];
  }

  /** Others do not know the versions that this transaction has made. */
  #fencesOf(table: TableDescriptor): Span {
    return fencesOf((this.isChanged ? this.#base.findTableById(table.id) : undefined) ?? table);
  }

  #allChanges(): readonly ObjectChange[] {
    return [...netChanges(this.#changes ?? []), ...(this.#changesElsewhere ?? [])];
  }

  #rebase(base: CatalogSnapshot): void {
    if (this.#changes !== undefined && base.version === this.#base.version) return;
    this.#snapshot = this.#withOwnChanges(base);
    this.#base = base;
  }

  /** 40001 if they do not fit that base. */
  #withOwnChanges(base: CatalogSnapshot): CatalogSnapshot {
    if (this.#changes === undefined) return base;
    // The base does not show what others have made in a database that is dropped. Nobody knows of one that is new.
    if (this.#dropsDatabase) throw concurrentChange("The catalog");
    const own = netChanges(this.#changes);
    this.#requireApart(own, changesBetween(this.#base, base));
    return withChanges(base, own);
  }

  #requireApart(ours: readonly ObjectChange[], theirs: readonly ObjectChange[]): void {
    const found = findInterference(this.#base, ours, theirs);
    if (found === undefined) return;
    const name = (found.before ?? found.after)?.name ?? "";
    throw concurrentChange(`The definition of ${found.kind} "${name}"`);
  }

  async #committedAt(asOf: Timestamp | undefined, signal: AbortSignal): Promise<CatalogSnapshot> {
    const reader = this.#kv.begin(asOf === undefined ? { signal } : { asOf, signal });
    try {
      return await this.#store.at(reader);
    } finally {
      reader.rollback();
    }
  }

  /** Without changes, as when a temporary table was dropped again, the catalog keeps its version and others their plans. */
  #write(changes: readonly ObjectChange[]): void {
    assert(this.#base.version !== undefined, "a committed catalog has a version");
    const version = this.#base.version + 1;
    const records =
      changes.length === 0 ? [] : [...builtinRecords(this.#base, changes), ...changes];
    if (records.length > 0) this.#transaction.put(versionKey, encodeRecord(version));
    for (const record of records) {
      if (record.after === undefined) this.#transaction.remove(keyOfChange(record));
      else this.#transaction.put(keyOfChange(record), encodeRecord(record.after));
    }
    const steps = [...(this.#changes ?? []), ...(this.#changesElsewhere ?? [])];
    for (const key of fencesFor(steps, this.#backfilled)) this.#transaction.remove(key);
    const keys = records.map(keyOfChange);
    if (keys.length > 0 && this.#store.hasJournal) writeJournal(this.#transaction, version, keys);
    this.#published = { version, keys };
    this.#leaveOutGarbage();
  }

  /** What a new table has lost again, by DROP, TRUNCATE or a rewrite, would only be written to be collected. */
  #leaveOutGarbage(): void {
    const unseen = (this.#garbage ?? []).filter(
      ({ tableId, indexId }) =>
        this.#base.findTableById(tableId) === undefined &&
        this.#transaction.ownWrite(garbageKey(tableId, indexId ?? 0)) === true,
    );
    if (unseen.length > 0) this.#transaction.leaveOut(unseen.map(spanOfGarbage));
  }
}

export function concurrentChange(what: string): SqlError {
  return new SqlError(
    "serialization_failure",
    "could not serialize access due to a concurrent schema change",
    { detail: `${what} was changed by another transaction.` },
  );
}
