import { compareBytes, equalBytes, keyString } from "#base/bytes.ts";
import { isBefore, laterTimestamp, zeroTimestamp, type Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import type { Changes } from "#base/persistent-map.ts";
import type { KeyValue, KvTransaction, QuietSpan } from "#kv/api.ts";
import { publicSchema } from "./builtin-objects.ts";
import type { CatalogSource } from "./catalog-source.ts";
import type { DatabaseDescriptor } from "./database.ts";
import { DatabaseCatalog } from "./database-catalog.ts";
import type { SchemaDescriptor } from "./descriptor.ts";
import {
  decodeDatabase,
  decodeNumber,
  decodeSchema,
  decodeSequence,
  decodeTable,
  decodeType,
  decodeView,
  recordKind,
  schemaRecordsSpan,
  versionKey,
} from "./record.ts";
import { oidOf, type StoredRelation } from "./relations.ts";
import { emptyCatalog } from "./snapshot.ts";
import type { CatalogSnapshot, SurroundingContent, VirtualTables } from "./snapshot.ts";
import type { TypeDescriptor } from "./user-type.ts";

/** Snapshots kept for transactions that read in the past. */
const snapshotsMax = 8;
/** After a change of more records, all are read. */
const changedKeysMax = 256;
/** The changes of so many versions are remembered: sessions that change the schema side by side skip those of each other. */
const changesMax = 64;

/** Each change of a record writes the version, too. */
const afterVersion = { isCertain: true } as const;

interface Loaded {
  readonly snapshot: CatalogSnapshot;
  /** The records the snapshot was made from, in key order: unchanged ones keep their objects. */
  readonly records: readonly LoadedRecord[];
}

interface LoadedRecord extends KeyValue {
  /** Undefined for what describes nothing, as the version. */
  readonly object: StoredObject | undefined;
}

/** What a record describes. */
type StoredObject =
  | StoredRelation
  | { readonly kind: "database"; readonly database: DatabaseDescriptor }
  | { readonly kind: "schema"; readonly schema: SchemaDescriptor }
  | { readonly kind: "type"; readonly type: TypeDescriptor };

/**
 * This node's view of the catalog: a cache of snapshots by catalogVersion. It is never told of
 * other nodes' changes; every transaction reads the version under its own timestamp and comes here when it is
 * not the one it was planned with.
 *
 * Transactions must be begun with `untracked: schemaRecordsSpan` and watch the descriptors they use.
 */
export class CatalogStore implements CatalogSource {
  readonly #virtualTables: VirtualTables;
  /** Newest last. */
  readonly #loaded = new Map<number, Loaded>();
  #latest: Loaded;
  /** The last time at which the latest snapshot was confirmed to be current. */
  #latestSeenAt: Timestamp = zeroTimestamp;
  /** The keys of the last changes that this node has made itself, by the version that each has made. */
  readonly #changes = new Map<number, readonly Uint8Array[]>();
  readonly #byDatabase = new Map<number, DatabaseCatalog>();

  constructor(virtualTables: VirtualTables) {
    this.#virtualTables = virtualTables;
    this.#latest = { snapshot: emptyCatalog(virtualTables), records: [] };
  }

  get latest(): CatalogSnapshot {
    return this.#latest.snapshot;
  }

  get virtualTables(): VirtualTables {
    return this.#virtualTables;
  }

  ofDatabase(databaseId: number): DatabaseCatalog {
    let catalog = this.#byDatabase.get(databaseId);
    if (catalog === undefined) {
      catalog = new DatabaseCatalog(this, databaseId);
      this.#byDatabase.set(databaseId, catalog);
    }
    return catalog;
  }

  async at(transaction: KvTransaction): Promise<CatalogSnapshot> {
    const version = readVersion(await transaction.get(versionKey));
    const known = version === this.latest.version ? this.#latest : this.#loaded.get(version);
    const snapshot = known?.snapshot ?? (await this.#load(transaction, version));
    this.seen(version, transaction);
    return snapshot;
  }

  seen(version: number | undefined, { readTimestamp }: Pick<KvTransaction, "readTimestamp">): void {
    if (version !== this.latest.version || readTimestamp === undefined) return;
    this.#latestSeenAt = laterTimestamp(this.#latestSeenAt, readTimestamp);
  }

  changed(version: number, keys: readonly Uint8Array[]): void {
    if (keys.length <= changedKeysMax) this.#changes.set(version, keys);
    const [oldest = version] = this.#changes.keys();
    if (this.#changes.size > changesMax) this.#changes.delete(oldest);
  }

  isPromised(version: number | undefined, { changedAt, until }: QuietSpan): boolean {
    const at = this.#latestSeenAt;
    return version === this.latest.version && !isBefore(at, changedAt) && !isBefore(until, at);
  }

  async #load(transaction: KvTransaction, version: number): Promise<CatalogSnapshot> {
    const previous = this.#latest;
    // Before the first schema change, there is a schema without a record.
    const isFirst = version === 0 || previous.snapshot.version === 0;
    const keys = isFirst ? undefined : this.#keysBetween(previous.snapshot.version ?? 0, version);
    const { records, gone, added } =
      keys === undefined
        ? await readAll(transaction, previous.records)
        : await readChanged(transaction, previous.records, keys);
    const isAlike =
      !isFirst &&
      [...gone, ...added].every(({ object }) => object === undefined || isRelation(object));
    const snapshot = previous.snapshot.with(
      version,
      changedRelations(gone, added),
      isAlike ? undefined : surroundingsOf(version, records),
    );
    this.#keep(version, { snapshot, records });
    return snapshot;
  }

  /** Those of all records in which two versions may differ, if this node has made each change between them. */
  #keysBetween(one: number, other: number): readonly Uint8Array[] | undefined {
    const keys: Uint8Array[] = [];
    for (let version = Math.min(one, other) + 1; version <= Math.max(one, other); version++) {
      const changed = this.#changes.get(version);
      if (changed === undefined || keys.push(...changed) > changedKeysMax) return undefined;
    }
    return keys;
  }

  #keep(version: number, loaded: Loaded): void {
    this.#loaded.set(version, loaded);
    const oldest = this.#loaded.keys().next();
    if (this.#loaded.size > snapshotsMax && oldest.done !== true) this.#loaded.delete(oldest.value);
    if (version < (this.latest.version ?? 0)) return;
    this.#latest = loaded;
    this.#latestSeenAt = zeroTimestamp;
  }
}

export function readVersion(bytes: Uint8Array | undefined): number {
  return decodeNumber(bytes, 0);
}

/** All records in key order, and how they differ from the previous ones. */
interface ReadRecords {
  readonly records: readonly LoadedRecord[];
  readonly gone: readonly LoadedRecord[];
  readonly added: readonly LoadedRecord[];
}

async function readAll(
  transaction: KvTransaction,
  previous: readonly LoadedRecord[],
): Promise<ReadRecords> {
  const records: LoadedRecord[] = [];
  let span: Span | undefined = schemaRecordsSpan;
  while (span !== undefined) {
    const chunk = await transaction.scan(span, afterVersion);
    for (const row of chunk.rows) records.push(loadRecord(row, previous));
    span = chunk.rest;
  }
  const [old, current] = [new Set(previous), new Set(records)];
  const gone = previous.filter((record) => !current.has(record));
  return { records, gone, added: records.filter((record) => !old.has(record)) };
}

async function readChanged(
  transaction: KvTransaction,
  previous: readonly LoadedRecord[],
  keys: readonly Uint8Array[],
): Promise<ReadRecords> {
  const distinct = [...new Map(keys.map((key) => [keyString(key), key])).values()];
  const values = await transaction.getMany(distinct, afterVersion);
  const records = [...previous];
  const gone: LoadedRecord[] = [];
  const added: LoadedRecord[] = [];
  for (const [at, key] of distinct.entries()) {
    const place = placeOf(records, key);
    if (findRecord(records, key) !== undefined) gone.push(...records.splice(place, 1));
    const value = values[at];
    if (value === undefined) continue;
    const record = loadRecord({ key, value }, previous);
    records.splice(place, 0, record);
    added.push(record);
  }
  return { records, gone, added };
}

function loadRecord(row: KeyValue, previous: readonly LoadedRecord[]): LoadedRecord {
  const known = findRecord(previous, row.key);
  if (known !== undefined && equalBytes(known.value, row.value)) return known;
  return { key: row.key, value: row.value, object: decodeObject(row) };
}

function decodeObject({ key, value }: KeyValue): StoredObject | undefined {
  const kind = recordKind(key);
  switch (kind) {
    case "database":
      return { kind, database: decodeDatabase(value) };
    case "schema":
      return { kind, schema: decodeSchema(value) };
    case "table":
      return { kind, table: decodeTable(value) };
    case "sequence":
      return { kind, sequence: decodeSequence(value) };
    case "view":
      return { kind, view: decodeView(value) };
    case "type":
      return { kind, type: decodeType(value) };
    default:
      return undefined;
  }
}

function surroundingsOf(version: number, records: readonly LoadedRecord[]): SurroundingContent {
  const databases: DatabaseDescriptor[] = [];
  const schemas: SchemaDescriptor[] = [];
  const types: TypeDescriptor[] = [];
  for (const { object } of records) {
    if (object?.kind === "database") databases.push(object.database);
    else if (object?.kind === "schema") schemas.push(object.schema);
    else if (object?.kind === "type") types.push(object.type);
  }
  // Nothing is stored before the first schema change.
  return { databases, schemas: version === 0 ? [publicSchema] : schemas, types };
}

function changedRelations(
  gone: readonly LoadedRecord[],
  added: readonly LoadedRecord[],
): Changes<number, StoredRelation> {
  const changes = new Map<number, StoredRelation | undefined>();
  for (const { object } of gone) {
    if (object !== undefined && isRelation(object)) changes.set(oidOf(object), undefined);
  }
  for (const { object } of added) {
    if (object !== undefined && isRelation(object)) changes.set(oidOf(object), object);
  }
  return changes;
}

function isRelation(object: StoredObject): object is StoredRelation {
  return object.kind !== "database" && object.kind !== "schema" && object.kind !== "type";
}

function findRecord(records: readonly LoadedRecord[], key: Uint8Array): LoadedRecord | undefined {
  const record = records[placeOf(records, key)];
  return record !== undefined && equalBytes(record.key, key) ? record : undefined;
}

/** Of the first record that is not below the key. */
function placeOf(records: readonly LoadedRecord[], key: Uint8Array): number {
  let low = 0;
  let high = records.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    const record = records[middle];
    if (record !== undefined && compareBytes(record.key, key) < 0) low = middle + 1;
    else high = middle;
  }
  return low;
}
