import { SqlArray, SqlRecord, type Row } from "#sql/types/datum.ts";
import { undecodedBytesOf } from "#sql/types/stored-array.ts";
import { StoredJsonb } from "#sql/types/stored-jsonb.ts";

/** A batch ends with the row that passes this. No account counts batches, and a thousand rows of 10 MB would fill the node's memory. */
export const batchBytesMax = 8 * 1024 * 1024;

/** Arrays and records with no more parts are looked into. */
const fewParts = 16;

/** What the long values of a row take at least. Unlike `rowBytes`, it takes a time that does not depend on them. */
export function leastBytes(row: Row, isInside = false): number {
  let bytes = 0;
  for (let slot = 0; slot < row.length; slot++) {
    const value = row[slot];
    if (typeof value === "string") bytes += value.length;
    else if (typeof value !== "object" || value === null) continue;
    else if (value instanceof StoredJsonb) bytes += value.bytes.length;
    else if (value instanceof Uint8Array) bytes += value.length;
    else if (value instanceof SqlArray) bytes += leastOfArray(value, isInside);
    else if (value instanceof SqlRecord) bytes += leastOfParts(value.fields, isInside);
  }
  return bytes;
}

function leastOfArray(array: SqlArray, isInside: boolean): number {
  const stored = undecodedBytesOf(array);
  if (stored === undefined) return leastOfParts(array.items, isInside);
  return Math.max(stored.length, 8 * array.itemCount);
}

function leastOfParts(parts: Row, isInside: boolean): number {
  return 8 * parts.length + (isInside || parts.length > fewParts ? 0 : leastBytes(parts, true));
}
