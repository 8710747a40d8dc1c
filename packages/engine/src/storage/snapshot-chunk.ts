import { ByteReader, MalformedBytes } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import type { RangeId, Span } from "#base/ids.ts";
import { KeyWriter } from "#base/key-encoding.ts";
import type { OrderedRange, TableName } from "./ordered-store.ts";
import { storageFormatNewest, type StorageFormat } from "#base/storage-format.ts";
import {
  cutBound,
  groupKey,
  historyTimestamp,
  isHistoryIntact,
  isNewestIntact,
  ungroupKey,
  withHistoryChecksum,
  withNewestChecksum,
} from "./version-codec.ts";

/**
 * A chunk of a snapshot: format (u8), table (u8), then rows of that table as they lie in it, key and
 * value with their lengths. The format is that of the sender's store: a release that does not know it takes none of it.
 */

/** The tables that a snapshot carries, in their order. */
export const snapshotTables = ["newest", "history", "lock"] as const satisfies readonly TableName[];

export type SnapshotTable = (typeof snapshotTables)[number];

/** A writer to append `bytes(key).bytes(value)` to. */
export function startChunk(
  table: SnapshotTable,
  bytesExpected: number,
  format: StorageFormat,
): ByteWriter {
  const writer = new ByteWriter(bytesExpected + 4096);
  return writer.u8(format).u8(snapshotTables.indexOf(table));
}

/** Where the span's rows lie in a table. */
export function tableRange(table: TableName, span: Span): OrderedRange {
  if (table !== "history") return span;
  return {
    start: span.start.length === 0 ? span.start : groupKey(cutBound(span.start)),
    end: span.end === undefined ? undefined : groupKey(cutBound(span.end)),
  };
}

/** The key of a damaged row, which is a version or an intent. */
export function damagedKey(
  table: SnapshotTable,
  key: Uint8Array,
  value: Uint8Array,
): Uint8Array | undefined {
  if (table === "lock") return undefined;
  const row = asBuffer(value);
  if (table === "newest") return isNewestIntact(key, row) ? undefined : key;
  const stored = asBuffer(key);
  const ungrouped = ungroupKey(stored);
  return isHistoryIntact(ungrouped, historyTimestamp(stored), row) ? undefined : ungrouped;
}

/** The value of a row as a store of format 2 has it. */
export function withChecksum(table: SnapshotTable, key: Uint8Array, value: Uint8Array): Uint8Array {
  if (table === "lock") return value;
  const row = asBuffer(value);
  if (table === "newest") return withNewestChecksum(key, row) ?? value;
  const stored = asBuffer(key);
  return withHistoryChecksum(ungroupKey(stored), historyTimestamp(stored), row) ?? value;
}

function asBuffer(bytes: Uint8Array): Buffer {
  if (bytes instanceof Buffer) return bytes;
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

export function formatOfChunk(chunk: Uint8Array): number {
  return chunk[0] ?? 0;
}

/** Calls visit for each row of a chunk. Throws MalformedBytes. */
export function readChunk(
  chunk: Uint8Array,
  visit: (table: SnapshotTable, key: Uint8Array, value: Buffer) => void,
): void {
  const reader = new ByteReader(chunk);
  const format = reader.u8();
  if (format < 1 || format > storageFormatNewest)
    throw new MalformedBytes(`snapshot chunk of format ${format}`);
  const table = snapshotTables[reader.u8()];
  if (table === undefined) throw new MalformedBytes("snapshot chunk of an unknown table");
  while (!reader.isAtEnd) visit(table, reader.bytes(), asBuffer(reader.bytes()));
}

export function stagedChunkKey(rangeId: RangeId, number: number): Uint8Array {
  return new KeyWriter().id(rangeId).id(number).finish();
}
