import { equalBytes } from "#base/bytes.ts";
import { SqlError } from "#base/errors.ts";
import { KeyReader, KeyWriter } from "#base/key-encoding.ts";
import { catalogKey, catalogSpan, indexSpan, prefixSpan, tableSpan } from "#base/keys.ts";
import type { Span } from "#base/ids.ts";
import type { DatabaseDescriptor } from "./database.ts";
import type { SchemaDescriptor, TableDescriptor } from "./descriptor.ts";
import type { SequenceDescriptor } from "./sequence.ts";
import type { TypeDescriptor } from "./user-type.ts";
import type { ViewDescriptor } from "./view.ts";

/**
 * The catalog's records, under the catalog's key prefix:
 *
 *   'v'        catalogVersion: grows by one with every transaction that changes anything here
 *   'd' id     a database
 *   'i'        the next oid to give out, until there is '}'
 *   'q' id     a sequence
 *   's' id     a schema
 *   't' id     a table with its columns, indexes and constraints
 *   't' id version   a fence for the table's writers: only ever removed, so no release reads it
 *   'u' id     a type that a user has made
 *   'w' id     a view
 *   'x' table index   keys that no descriptor names any more and that may be removed;
 *                     index 0 stands for the whole table
 *   'y'        how far the metadata is migrated
 *   'z' version step table   a table's record as a migration found it
 *   '{'        the next id of a staged index
 *   '|' index  indexes that a transaction stages, by the first one's id
 *   '}'        the next oid to give out, from cluster version 10 on
 *   '~' place  the keys that one of the last versions has changed, from cluster version 12 on
 *
 * Values are JSON behind one byte that names the format.
 */
const recordFormat = 1;

const kinds = {
  version: 0x76,
  database: 0x64,
  nextId: 0x69,
  sequence: 0x71,
  schema: 0x73,
  table: 0x74,
  type: 0x75,
  view: 0x77,
  garbage: 0x78,
  metadata: 0x79,
  before: 0x7a,
  nextStagedId: 0x7b,
  staging: 0x7c,
  nextOid: 0x7d,
  journal: 0x7e,
} as const;

export const versionKey: Uint8Array = catalogKey(Uint8Array.of(kinds.version));
export const nextIdKey: Uint8Array = catalogKey(Uint8Array.of(kinds.nextId));
export const nextOidKey: Uint8Array = catalogKey(Uint8Array.of(kinds.nextOid));

export function databaseKey(id: number): Uint8Array {
  return recordKey(kinds.database, id);
}

export function schemaKey(id: number): Uint8Array {
  return recordKey(kinds.schema, id);
}

export function tableKey(id: number): Uint8Array {
  return recordKey(kinds.table, id);
}

export function fenceKey(tableId: number, version: number): Uint8Array {
  return catalogKey(new KeyWriter().u8(kinds.table).id(tableId).id(version).finish());
}

export function sequenceKey(id: number): Uint8Array {
  return recordKey(kinds.sequence, id);
}

export function typeKey(id: number): Uint8Array {
  return recordKey(kinds.type, id);
}

export function viewKey(id: number): Uint8Array {
  return recordKey(kinds.view, id);
}

export function garbageKey(tableId: number, indexId: number): Uint8Array {
  return catalogKey(new KeyWriter().u8(kinds.garbage).id(tableId).id(indexId).finish());
}

export const metadataKey: Uint8Array = catalogKey(Uint8Array.of(kinds.metadata));

/** The record of a table from before a step of the migration to this metadata version has changed it. */
export function recordBeforeKey(version: number, step: number, tableId: number): Uint8Array {
  return catalogKey(new KeyWriter().u8(kinds.before).id(version).id(step).id(tableId).finish());
}

export function recordsBeforeSpan(version: number, step: number): Span {
  return prefixSpan(catalogKey(new KeyWriter().u8(kinds.before).id(version).id(step).finish()));
}

export const nextStagedIdKey: Uint8Array = catalogKey(Uint8Array.of(kinds.nextStagedId));

export function stagingKey(firstIndexId: number): Uint8Array {
  return recordKey(kinds.staging, firstIndexId);
}

export const stagingSpan: Span = prefixSpan(catalogKey(Uint8Array.of(kinds.staging)));

export function journalKey(place: number): Uint8Array {
  return recordKey(kinds.journal, place);
}

export const journalSpan: Span = prefixSpan(catalogKey(Uint8Array.of(kinds.journal)));

export const garbageSpan: Span = prefixSpan(catalogKey(Uint8Array.of(kinds.garbage)));

/**
 * The part of the catalog that transactions see: everything except the records of work in the background, which would
 * otherwise look like changes of the catalog.
 */
export const schemaRecordsSpan: Span = { start: catalogSpan.start, end: garbageSpan.start };

export interface GarbageRecord {
  readonly tableId: number;
  /** Undefined: the whole table. */
  readonly indexId: number | undefined;
}

/** The keys that are to be removed. */
export function spanOfGarbage({ tableId, indexId }: GarbageRecord): Span {
  return indexId === undefined ? tableSpan(tableId) : indexSpan(tableId, indexId);
}

export function readGarbageKey(key: Uint8Array): GarbageRecord {
  const reader = new KeyReader(key, catalogSpan.start.length + 1);
  const tableId = reader.id();
  const indexId = reader.id();
  return { tableId, indexId: indexId === 0 ? undefined : indexId };
}

export type RecordKind = "database" | "schema" | "sequence" | "table" | "type" | "view" | "other";

/** The kind of record that a catalog key holds. */
export function recordKind(key: Uint8Array): RecordKind {
  switch (key[catalogSpan.start.length]) {
    case kinds.database:
      return "database";
    case kinds.schema:
      return "schema";
    case kinds.sequence:
      return "sequence";
    case kinds.table:
      return "table";
    case kinds.type:
      return "type";
    case kinds.view:
      return "view";
    default:
      return "other";
  }
}

/** Of the table that has its record or a fence at this key. */
export function tableIdOfRecord(key: Uint8Array): number | undefined {
  const { start } = catalogSpan;
  if (!equalBytes(key.subarray(0, start.length), start) || recordKind(key) !== "table")
    return undefined;
  return key.length > start.length + 1 ? new KeyReader(key, start.length + 1).id() : undefined;
}

export function encodeRecord(content: object | number): Uint8Array {
  return Buffer.concat([Uint8Array.of(recordFormat), Buffer.from(JSON.stringify(content), "utf8")]);
}

export function decodeDatabase(bytes: Uint8Array): DatabaseDescriptor {
  const record = decodeRecord(bytes) as DatabaseDescriptor;
  return { ...record, comment: record.comment };
}

export function decodeSchema(bytes: Uint8Array): SchemaDescriptor {
  const record = decodeRecord(bytes) as SchemaDescriptor;
  return { ...record, comment: record.comment };
}

export function decodeSequence(bytes: Uint8Array): SequenceDescriptor {
  const record = decodeRecord(bytes) as SequenceDescriptor;
  return { ...record, comment: record.comment, ownedBy: record.ownedBy };
}

export function decodeType(bytes: Uint8Array): TypeDescriptor {
  const record = decodeRecord(bytes) as TypeDescriptor;
  return { ...record, comment: record.comment };
}

export function decodeView(bytes: Uint8Array): ViewDescriptor {
  const record = decodeRecord(bytes) as ViewDescriptor;
  return { ...record, comment: record.comment };
}

/** JSON leaves out what is undefined; every descriptor object has all its members. */
export function decodeTable(bytes: Uint8Array): TableDescriptor {
  return withAllMembers(decodeRecord(bytes) as TableDescriptor);
}

/** Changes the record. Copies with more members would each have a hidden class of their own, which slows all who read columns. */
function withAllMembers(record: TableDescriptor): TableDescriptor {
  for (const column of record.columns) {
    const { defaultSql, missingValue, comment } = column;
    Object.assign(column, { defaultSql, missingValue, comment });
  }
  for (let successor = record.successor; successor !== undefined; successor = successor.next) {
    withAllMembers(successor.table);
  }
  return Object.assign(record, { comment: record.comment });
}

export function decodeNumber(bytes: Uint8Array | undefined, fallback: number): number {
  if (bytes === undefined) return fallback;
  // Most transactions read the catalog's version, so its digits are taken without a parser.
  let number = 0;
  let at = 1;
  for (
    let digit = (bytes[at] ?? 0) - 0x30;
    digit >= 0 && digit <= 9;
    digit = (bytes[++at] ?? 0) - 0x30
  ) {
    number = number * 10 + digit;
  }
  const isPlain = bytes[0] === recordFormat && at > 1 && at === bytes.length;
  return isPlain ? number : Number(decodeRecord(bytes));
}

export function decodeRecord(bytes: Uint8Array): unknown {
  if (bytes[0] !== recordFormat) {
    throw new SqlError("data_corrupted", `catalog record has unknown format ${bytes[0]}`);
  }
  const text = Buffer.from(bytes.buffer, bytes.byteOffset + 1, bytes.byteLength - 1);
  return JSON.parse(text.toString("utf8"));
}

function recordKey(kind: number, id: number): Uint8Array {
  return catalogKey(new KeyWriter().u8(kind).id(id).finish());
}
