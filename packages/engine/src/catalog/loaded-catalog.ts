import { equalBytes, keyString } from "#base/bytes.ts";
import type { Span } from "#base/ids.ts";
import { PersistentMap, type Changes } from "#base/persistent-map.ts";
import type { KeyValue, KvTransaction } from "#kv/api.ts";
import { publicSchema } from "./builtin-objects.ts";
import type { DatabaseDescriptor } from "./database.ts";
import type { SchemaDescriptor } from "./descriptor.ts";
import {
  decodeDatabase,
  decodeSchema,
  decodeSequence,
  decodeTable,
  decodeType,
  decodeView,
  recordKind,
  schemaRecordsSpan,
} from "./record.ts";
import { oidOf, type StoredRelation } from "./relations.ts";
import { emptyCatalog } from "./snapshot.ts";
import type { CatalogSnapshot, SurroundingContent, VirtualTables } from "./snapshot.ts";
import type { TypeDescriptor } from "./user-type.ts";

/** Each change of a record writes the version, too. */
const afterVersion = { isCertain: true } as const;

interface LoadedRecord {
  /** Its key, as a string. */
  readonly name: string;
  readonly value: Uint8Array;
  readonly object: StoredObject;
}

/** What a record describes. */
type StoredObject =
  | StoredRelation
  | { readonly kind: "database"; readonly database: DatabaseDescriptor }
  | { readonly kind: "schema"; readonly schema: SchemaDescriptor }
  | { readonly kind: "type"; readonly type: TypeDescriptor };

type Records = PersistentMap<string, LoadedRecord>;

/** A snapshot with the records that it was made from. One of another version is made from it, and shares the unchanged objects. */
export class LoadedCatalog {
  readonly snapshot: CatalogSnapshot;
  readonly #records: Records;
  /** Those that are not of relations, once more: a change of one needs all of them. */
  readonly #surrounding: Records;

  private constructor(snapshot: CatalogSnapshot, records: Records, surrounding: Records) {
    this.snapshot = snapshot;
    this.#records = records;
    this.#surrounding = surrounding;
  }

  static empty(virtualTables: VirtualTables): LoadedCatalog {
    const none: Records = PersistentMap.of(new Map());
    return new LoadedCatalog(emptyCatalog(virtualTables), none, none);
  }

  /** The catalog of the transaction, which has found this version. */
  async readAll(transaction: KvTransaction, version: number): Promise<LoadedCatalog> {
    const changes = new Map<string, LoadedRecord | undefined>();
    const left = new Set(this.#records.values().map(({ name }) => name));
    for (let span: Span | undefined = schemaRecordsSpan; span !== undefined;) {
      const chunk = await transaction.scan(span, afterVersion);
      for (const row of chunk.rows) left.delete(this.#take(row, changes));
      span = chunk.rest;
    }
    for (const name of left) changes.set(name, undefined);
    return this.#with(version, changes);
  }

  /** The same, if no other records than these differ between the two versions. */
  async readChanged(
    transaction: KvTransaction,
    version: number,
    keys: readonly Uint8Array[],
  ): Promise<LoadedCatalog> {
    const distinct = [...new Map(keys.map((key) => [keyString(key), key])).values()];
    const values = await transaction.getMany(distinct, afterVersion);
    const changes = new Map<string, LoadedRecord | undefined>();
    for (const [at, key] of distinct.entries()) {
      const value = values[at];
      if (value === undefined) changes.set(keyString(key), undefined);
      else this.#take({ key, value }, changes);
    }
    return this.#with(version, changes);
  }

  /** Adds the row to the changes if it describes something in another way than before. Returns its name. */
  #take(row: KeyValue, changes: Map<string, LoadedRecord | undefined>): string {
    const name = keyString(row.key);
    const known = this.#records.get(name);
    if (known !== undefined && equalBytes(known.value, row.value)) return name;
    const object = decodeObject(row);
    if (object !== undefined) changes.set(name, { name, value: row.value, object });
    return name;
  }

  #with(version: number, changes: Changes<string, LoadedRecord>): LoadedCatalog {
    const relations = new Map<number, StoredRelation | undefined>();
    const others = new Map<string, LoadedRecord | undefined>();
    for (const [name, record] of changes) {
      const { object } = record ?? this.#records.get(name) ?? {};
      if (object === undefined) continue;
      if (!isRelation(object)) others.set(name, record);
      // An id may have passed to a record of another kind, which must not go with the one that had it.
      else if (record !== undefined || !relations.has(oidOf(object)))
        relations.set(oidOf(object), record && object);
    }
    const surrounding = this.#surrounding.with(others);
    // Before the first schema change, there is a schema without a record.
    const isAlike = others.size === 0 && version !== 0 && this.snapshot.version !== 0;
    const content = isAlike ? undefined : surroundingsOf(version, surrounding.values());
    const snapshot = this.snapshot.with(version, relations, content);
    return new LoadedCatalog(snapshot, this.#records.with(changes), surrounding);
  }
}

/** Undefined for what describes nothing, as the version. */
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
    if (object.kind === "database") databases.push(object.database);
    else if (object.kind === "schema") schemas.push(object.schema);
    else if (object.kind === "type") types.push(object.type);
  }
  for (const list of [databases, schemas, types]) list.sort((one, other) => one.id - other.id);
  return { databases, schemas: version === 0 ? [publicSchema] : schemas, types };
}

function isRelation(object: StoredObject): object is StoredRelation {
  return object.kind !== "database" && object.kind !== "schema" && object.kind !== "type";
}
