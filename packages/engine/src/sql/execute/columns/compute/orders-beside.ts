import type { CodedColumn, Column, StoredValues } from "#sql/execute/columns/column.ts";
import type { Selection } from "#sql/execute/columns/selection.ts";
import type { Comparator } from "#sql/types/compare.ts";
import type { Datum } from "#sql/types/datum.ts";
import type { ScaledNumbers } from "./scaled-numbers.ts";

/** For each selected row, what a comparator says of its value and this one. Undefined if the column's form does not help. */
export function ordersBeside(
  column: Column,
  value: Datum,
  selection: Selection,
  compare: Comparator | undefined,
): ScaledNumbers | undefined {
  if (column.kind === "stored") {
    const bytes = column.orderedBytes?.(value);
    return bytes && ofPayloads(column, bytes, selection);
  }
  // A dictionary that serves many blocks has a cache of its own.
  const isOwn = column.kind === "coded" && column.dictionary.length <= column.codes.length;
  return isOwn && compare !== undefined ? ofCodes(column, value, selection, compare) : undefined;
}

function ofPayloads(
  { payloads, ends, nulls }: StoredValues,
  bytes: Uint8Array,
  { rows, count }: Selection,
): ScaledNumbers {
  const values = new Int32Array(ends.length);
  for (let at = 0; at < count; at++) {
    const row = rows[at] ?? 0;
    const start = row === 0 ? 0 : (ends[row - 1] ?? 0);
    const length = (ends[row] ?? 0) - start;
    const shared = Math.min(length, bytes.length);
    let order = 0;
    for (let next = 0; order === 0 && next < shared; next++) {
      order = (payloads[start + next] ?? 0) - (bytes[next] ?? 0);
    }
    values[row] = order === 0 ? length - bytes.length : order;
  }
  return { values, nulls, scale: 0 };
}

/** What is known of an entry of a dictionary. */
const unknown = 0;
const isNull = 1;
/** Plus the sign of the order. */
const ordered = 3;

function ofCodes(
  { dictionary, codes }: CodedColumn,
  value: Datum,
  { rows, count }: Selection,
  compare: Comparator,
): ScaledNumbers {
  const known = new Uint8Array(dictionary.length);
  const values = new Int32Array(codes.length);
  let nulls: Uint8Array | undefined;
  for (let at = 0; at < count; at++) {
    const row = rows[at] ?? 0;
    const code = codes[row] ?? 0;
    if (known[code] === unknown) {
      const entry = dictionary[code] ?? null;
      known[code] = entry === null ? isNull : ordered + Math.sign(compare(entry, value));
    }
    if (known[code] === isNull) (nulls ??= new Uint8Array(codes.length))[row] = 1;
    else values[row] = (known[code] ?? 0) - ordered;
  }
  return { values, nulls, scale: 0 };
}
