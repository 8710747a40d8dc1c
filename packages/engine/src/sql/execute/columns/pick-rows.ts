import { leastBytes } from "#sql/execute/batch-bytes.ts";
import type { Datum } from "#sql/types/datum.ts";
import { datumAt, type Column, type NumberColumn } from "./column.ts";
import type { Selection } from "./selection.ts";

/** A column of the values at these places, which may repeat. */
export function pickRows(column: Column, places: Uint32Array): Column {
  switch (column.kind) {
    case "numbers":
      return pickNumbers(column, places);
    case "decimals": {
      const coefficients = pickNumbers(column.coefficients, places);
      const shownScales = column.shownScales && pickBytes(column.shownScales, places);
      return { kind: "decimals", coefficients, scale: column.scale, shownScales };
    }
    case "coded": {
      const codes = new Uint32Array(places.length);
      for (let at = 0; at < codes.length; at++) codes[at] = column.codes[places[at] ?? 0] ?? 0;
      return { kind: "coded", dictionary: column.dictionary, codes };
    }
    case "stored":
    case "datums": {
      const dictionary: Datum[] = [];
      const codes = new Uint32Array(places.length);
      for (let at = 0; at < codes.length; at++) {
        if (at === 0 || places[at] !== places[at - 1])
          dictionary.push(datumAt(column, places[at] ?? 0));
        codes[at] = dictionary.length - 1;
      }
      return { kind: "coded", dictionary, codes };
    }
  }
}

function pickNumbers(column: NumberColumn, places: Uint32Array): NumberColumn {
  const values = new Float64Array(places.length);
  for (let at = 0; at < values.length; at++) values[at] = column.values[places[at] ?? 0] ?? 0;
  const nulls = column.nulls && pickBytes(column.nulls, places);
  return { kind: "numbers", form: column.form, values, nulls };
}

function pickBytes(bytes: Uint8Array, places: Uint32Array): Uint8Array {
  const picked = new Uint8Array(places.length);
  for (let at = 0; at < picked.length; at++) picked[at] = bytes[places[at] ?? 0] ?? 0;
  return picked;
}

/** Of the longest selected value, by the measure of `leastBytes`. */
export function longestBytes(column: Column, { rows, count }: Selection): number {
  if (column.kind === "numbers" || column.kind === "decimals") return 0;
  let longest = 0;
  for (let at = 0; at < count; at++) {
    const row = rows[at] ?? 0;
    const bytes =
      column.kind === "stored"
        ? (column.ends[row] ?? 0) - (row === 0 ? 0 : (column.ends[row - 1] ?? 0))
        : leastBytes([datumAt(column, row)]);
    longest = Math.max(longest, bytes);
  }
  return longest;
}
