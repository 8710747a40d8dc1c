import { SqlArray, type Row } from "#sql/types/datum.ts";
import { StoredJsonb } from "#sql/types/stored-jsonb.ts";

/** A batch ends with the row that passes this. No account counts batches, and a thousand rows of 10 MB would fill the node's memory. */
export const batchBytesMax = 8 * 1024 * 1024;

/** What the long values of a row take at least. Unlike `rowBytes`, it looks into none of them. */
export function leastBytes(row: Row): number {
  let bytes = 0;
  for (let slot = 0; slot < row.length; slot++) {
    const value = row[slot];
    if (typeof value === "string") bytes += value.length;
    else if (typeof value !== "object" || value === null) continue;
    else if (value instanceof StoredJsonb) bytes += value.bytes.length;
    else if (value instanceof Uint8Array) bytes += value.length;
    else if (value instanceof SqlArray) bytes += 8 * value.items.length;
  }
  return bytes;
}
