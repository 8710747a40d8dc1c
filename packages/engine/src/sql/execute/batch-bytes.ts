import { SqlArray, SqlRecord, type Row } from "#sql/types/datum.ts";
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
    else if (value instanceof SqlArray) bytes += leastOfParts(value.items, isInside);
    else if (value instanceof SqlRecord) bytes += leastOfParts(value.fields, isInside);
  }
  return bytes;
}

function leastOfParts(parts: Row, isInside: boolean): number {
  return 8 * parts.length + (isInside || parts.length > fewParts ? 0 : leastBytes(parts, true));
}
