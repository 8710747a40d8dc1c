import { prefixEnd } from "./bytes.ts";
import type { Span } from "./ids.ts";
import { KeyReader, KeyWriter } from "./key-encoding.ts";

/**
 * The keyspace, which every range is a span of:
 *
 *   0x01 'a' number        advisory locks, which are only ever locked
 *   0x01 'c' name          catalog records
 *   0x01 'j' number        jobs; number 0 has the last number given out
 *   0x01 'm' end key       range descriptors by end key, so that the first one at or after a key
 *                          followed by a byte is the range that holds it; the last one has no end
 *   0x01 'n' node id       node records
 *   0x01 'r'               the counter that range ids are taken from
 *   0x01 'p' id            protected timestamps
 *   0x01 's' name          settings of the cluster: zones, and how far the next have come
 *   0x01 't' part table    what ANALYZE has found in a table
 *   0x01 'k' version       changes of knobs
 *   0x01 'w' node id       what a node writes, reads and deletes to find out whether it can
 *   0x02 table index …     rows and index entries; table and index ids are order-preserving. Key columns
 *                          follow, behind two bytes of a bucket where the key is USING HASH
 *
 * The empty key stands for the start of the keyspace and is never written.
 */
const systemByte = 0x01;
const tableByte = 0x02;

const advisoryByte = 0x61;
const catalogByte = 0x63;
const jobByte = 0x6a;
const metaByte = 0x6d;
const nodeByte = 0x6e;
const rangeIdByte = 0x72;
const protectionByte = 0x70;
const settingByte = 0x73;
const statisticsByte = 0x74;
const knobChangeByte = 0x6b;
const probeByte = 0x77;

export const keyMin: Uint8Array = new Uint8Array(0);

/**
 * The lowest key at which a range other than range 1 may begin: the first record of a range that ends among
 * the tables. Below it are the records of ranges that end among the system's keys, including all ranges that
 * contain such records. So the search for any record begins in range 1, which always starts at the beginning
 * of the keyspace.
 */
export const firstSplitKey: Uint8Array = rangeDescriptorKey(Uint8Array.of(tableByte));

/** Whether the key is one of the system's own records, rather than a row or index entry. */
export function isSystemKey(key: Uint8Array): boolean {
  return (key[0] ?? systemByte) <= systemByte;
}

/** Of the system's records, those that statements write, in any number and length. */
export function isWrittenBySql(key: Uint8Array): boolean {
  return (
    key[0] === systemByte &&
    (key[1] === catalogByte || key[1] === statisticsByte || key[1] === jobByte)
  );
}

/** The record with the next unused range id. */
export const rangeIdKey: Uint8Array = Uint8Array.of(systemByte, rangeIdByte);

/** The rows and index entries of all tables. */
export const tablesSpan: Span = { start: Uint8Array.of(tableByte), end: undefined };

/** Everything: the span of range 1 before any split. */
export const wholeSpan: Span = { start: keyMin, end: undefined };

/**
 * Longest user key in bytes. The store needs the remaining length for its own suffix. Longer keys get 54000.
 */
export const keyBytesMax = 1700;

/** What an advisory lock is taken on: two numbers of 32 bits, or the halves of one of 64. */
export interface AdvisoryLockId {
  readonly classId: number;
  readonly objectId: number;
  readonly isPair: boolean;
  /** Each database has locks of its own. Absent: the cluster's first. */
  readonly databaseId?: number | undefined;
}

export const advisoryLocksSpan: Span = {
  start: Uint8Array.of(systemByte, advisoryByte),
  end: Uint8Array.of(systemByte, advisoryByte + 1),
};

export function isAdvisoryLockKey(key: Uint8Array): boolean {
  return key[0] === systemByte && key[1] === advisoryByte;
}

export function advisoryLockKey({
  classId,
  objectId,
  isPair,
  databaseId,
}: AdvisoryLockId): Uint8Array {
  const writer = new KeyWriter().u8(systemByte).u8(advisoryByte).boolean(isPair);
  writer.id(classId).id(objectId);
  return (databaseId === undefined ? writer : writer.id(databaseId)).finish();
}

/** Undefined: the key is of something else. */
export function readAdvisoryLockKey(key: Uint8Array): AdvisoryLockId | undefined {
  if (!isAdvisoryLockKey(key)) return undefined;
  const reader = new KeyReader(key, 2);
  const id = { isPair: reader.boolean(), classId: reader.id(), objectId: reader.id() };
  return reader.isAtEnd ? id : { ...id, databaseId: reader.id() };
}

/** A catalog record. The catalog owns what follows the prefix. */
export function catalogKey(suffix: Uint8Array): Uint8Array {
  return new KeyWriter().u8(systemByte).u8(catalogByte).raw(suffix).finish();
}

/** The key of the descriptor of the range that ends at this key; undefined for the last range. */
export function rangeDescriptorKey(rangeEnd: Uint8Array | undefined): Uint8Array {
  const writer = new KeyWriter().u8(systemByte).u8(metaByte);
  return rangeEnd === undefined ? writer.u8(0xff).finish() : writer.bytes(rangeEnd).finish();
}

/** Descriptors of ranges that end above this key: the first one found holds the key. */
export function rangeDescriptorSpanAbove(key: Uint8Array): Span {
  const start = new KeyWriter().u8(systemByte).u8(metaByte).bytes(key).u8(0x00).finish();
  return { start, end: systemSpan(metaByte).end };
}

/** Descriptors of ranges that end at this key or above: the first one found holds what is below the key. */
export function rangeDescriptorSpanFrom(rangeEnd: Uint8Array | undefined): Span {
  return { start: rangeDescriptorKey(rangeEnd), end: systemSpan(metaByte).end };
}

export function nodeKey(nodeId: number): Uint8Array {
  return new KeyWriter().u8(systemByte).u8(nodeByte).id(nodeId).finish();
}

/** The record that keeps versions at a timestamp from being collected. */
export function protectionKey(id: string): Uint8Array {
  return new KeyWriter().u8(systemByte).u8(protectionByte).text(id).finish();
}

/** The record of a job. Numbers begin at 1. */
export function jobKey(id: number): Uint8Array {
  return new KeyWriter().u8(systemByte).u8(jobByte).id(id).finish();
}

export function settingKey(name: string): Uint8Array {
  return new KeyWriter().u8(systemByte).u8(settingByte).text(name).finish();
}

/** A record of statistics. The catalog owns what follows the prefix; it is no part of the schema. */
export function statisticsKey(suffix: Uint8Array): Uint8Array {
  return new KeyWriter().u8(systemByte).u8(statisticsByte).raw(suffix).finish();
}

/** A change of a knob; versions are in the order of their keys. */
export function knobChangeKey(version: number): Uint8Array {
  return new KeyWriter().u8(systemByte).u8(knobChangeByte).id(version).finish();
}

export function probeKey(nodeId: number): Uint8Array {
  return new KeyWriter().u8(systemByte).u8(probeByte).id(nodeId).finish();
}

export const catalogSpan: Span = systemSpan(catalogByte);

export const statisticsSpan: Span = systemSpan(statisticsByte);

/** The descriptors of all ranges. */
export const rangeDescriptorSpan: Span = systemSpan(metaByte);

export const nodeSpan: Span = systemSpan(nodeByte);
export const jobSpan: Span = systemSpan(jobByte);
export const protectionSpan: Span = systemSpan(protectionByte);
export const settingSpan: Span = systemSpan(settingByte);
export const knobChangeSpan: Span = systemSpan(knobChangeByte);

/** The prefix of all keys of the table. */
export function tablePrefix(tableId: number): Uint8Array {
  return new KeyWriter().u8(tableByte).id(tableId).finish();
}

/** The table that the key belongs to; undefined for keys of the system. */
export function tableIdOf(key: Uint8Array): number | undefined {
  if (key[0] !== tableByte || key.length < 2) return undefined;
  try {
    return new KeyReader(key, 1).id();
  } catch {
    // The bounds of ranges may end anywhere.
    return undefined;
  }
}

/** How many of its bytes name the key's table and index; undefined for any other key. */
export function indexPrefixLength(key: Uint8Array): number | undefined {
  if (key[0] !== tableByte) return undefined;
  try {
    const reader = new KeyReader(key, 1);
    reader.id();
    reader.id();
    return reader.offset;
  } catch {
    return undefined;
  }
}

/** Whether both are keys of one index of one table. */
export function haveSameIndex(one: Uint8Array, other: Uint8Array): boolean {
  const length = indexPrefixLength(one);
  if (length === undefined) return false;
  for (let at = 0; at < length; at++) if (one[at] !== other[at]) return false;
  return true;
}

/** What a whole key of a table has in common with all others of its index, as a copy. */
export function indexPrefixOf(key: Uint8Array): Uint8Array {
  const reader = new KeyReader(key, 1);
  return indexPrefix(reader.id(), reader.id());
}

/** The prefix of all keys of the index; key columns follow. */
export function indexPrefix(tableId: number, indexId: number): Uint8Array {
  return new KeyWriter().u8(tableByte).id(tableId).id(indexId).finish();
}

/**
 * Indexes that a transaction has filled before its commit have ids from here on, which one counter of the cluster gives out
 * (catalog/staging.ts). Other ids come from a counter of their table, which begins at 1 and never gets this far.
 */
export const firstStagedIndexId = 2 ** 31;

/** Whether a whole key lies in an index with such an id. */
export function hasStagedIndexId(key: Uint8Array): boolean {
  if (key[0] !== tableByte) return false;
  try {
    const reader = new KeyReader(key, 1);
    reader.id();
    return reader.id() >= firstStagedIndexId;
  } catch {
    return false;
  }
}

export function tableSpan(tableId: number): Span {
  return prefixSpan(tablePrefix(tableId));
}

export function indexSpan(tableId: number, indexId: number): Span {
  return prefixSpan(indexPrefix(tableId, indexId));
}

/** All keys that begin with this prefix. */
export function prefixSpan(prefix: Uint8Array): Span {
  return { start: prefix, end: prefixEnd(prefix) };
}

function systemSpan(kind: number): Span {
  return prefixSpan(Uint8Array.of(systemByte, kind));
}
