import type { Datum, Row } from "./datum.ts";
import type { SqlType } from "./sql-type.ts";

/*
 * A value that a query only passes on to its client need not be decoded. Its row then ends with one more slot, which holds the stored row,
 * and the value's own slot has a number: its place in there. Only types with `TextForm.stored` have places, and their datums are never numbers.
 */

const lengthBits = 15;
/** Of a stored row with places. They are small integers then, which V8 keeps without an object. */
export const placedBytesMax = 2 ** lengthBits - 1;

export function placeOf(start: number, length: number): number {
  return (start << lengthBits) | length;
}

export function isPlace(datum: Datum, type: SqlType): datum is number {
  return typeof datum === "number" && type.text.stored !== undefined;
}

export function startOf(place: number): number {
  return place >> lengthBits;
}

export function lengthOf(place: number): number {
  return place & placedBytesMax;
}

/** The stored row behind the `width` values of a result's row, if it has one. */
export function storedRowOf(row: Row, width: number): Uint8Array | undefined {
  const stored = row.length > width ? row[width] : undefined;
  return stored instanceof Uint8Array ? stored : undefined;
}

/** With so much room, a printer gives up only on unusual values. */
export function printedBytesExpected(place: number): number {
  return 64 + lengthOf(place) + (lengthOf(place) >> 1);
}
