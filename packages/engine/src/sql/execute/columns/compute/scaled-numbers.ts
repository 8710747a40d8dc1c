import {
  datumAt,
  exactMax,
  onlyValueOf,
  type Column,
  type NumberColumn,
} from "#sql/execute/columns/column.ts";
import type { Selection } from "#sql/execute/columns/selection.ts";
import type { Datum } from "#sql/types/datum.ts";
import { exactPowersOfTen, Numeric } from "#sql/types/numeric.ts";

/** Each stands exactly for its value times ten to the `scale`. Only numerics have a scale above 0. */
export interface ScaledNumbers extends Pick<NumberColumn, "values" | "nulls"> {
  readonly scale: number;
  /** As a DecimalColumn has them. */
  readonly shownScales?: Uint8Array | undefined;
}

/** Undefined if a double cannot hold one of the selected values, or if their scales differ. */
export function scaledNumbers(
  column: Column,
  selection: Selection,
  rowCount: number,
): ScaledNumbers | undefined {
  switch (column.kind) {
    case "numbers":
      return { values: column.values, nulls: column.nulls, scale: 0 };
    case "decimals": {
      const { values, nulls } = column.coefficients;
      return { values, nulls, scale: column.scale, shownScales: column.shownScales };
    }
    case "stored":
      return undefined;
    case "coded":
    case "datums":
      return ofDatums(column, selection, rowCount);
  }
}

function ofDatums(
  column: Column,
  { rows, count }: Selection,
  rowCount: number,
): ScaledNumbers | undefined {
  const values = new Float64Array(rowCount);
  const isFixed = onlyValueOf(column) !== undefined;
  let nulls: Uint8Array | undefined;
  let scale: number | undefined;
  for (let at = 0; at < count; at++) {
    const row = rows[at] ?? 0;
    const datum = datumAt(column, row);
    if (datum === null) {
      (nulls ??= new Uint8Array(rowCount))[row] = 1;
      continue;
    }
    const value = numberOf(datum);
    if (Number.isNaN(value)) return undefined;
    if (datum instanceof Numeric && datum.scale !== (scale ??= datum.scale)) return undefined;
    if (isFixed) return { values: values.fill(value), nulls, scale: scale ?? 0 };
    values[row] = value;
  }
  return { values, nulls, scale: scale ?? 0 };
}

/** NaN if there is none. */
function numberOf(datum: Datum): number {
  if (typeof datum === "number") return datum;
  const whole = datum instanceof Numeric && datum.kind === "finite" ? datum.coefficient : datum;
  const value = typeof whole === "bigint" ? Number(whole) : NaN;
  return Math.abs(value) <= exactMax ? value : NaN;
}

/** The same values with a scale that is no smaller, and without what they show. Undefined if they would not be exact. */
export function rescaled(
  numbers: ScaledNumbers,
  scale: number,
  { rows, count }: Selection,
): ScaledNumbers | undefined {
  if (numbers.scale === scale) return numbers;
  const factor = exactPowersOfTen[scale - numbers.scale];
  if (factor === undefined) return undefined;
  const { values: before, nulls } = numbers;
  const values = new Float64Array(before.length);
  for (let at = 0; at < count; at++) {
    const row = rows[at] ?? 0;
    const value = (before[row] ?? 0) * factor;
    if (Math.abs(value) > exactMax) return undefined;
    values[row] = value;
  }
  return { values, nulls, scale };
}

/** Where either is null. */
export function nullsOfBoth(
  { nulls: one }: ScaledNumbers,
  { nulls: other }: ScaledNumbers,
): Uint8Array | undefined {
  if (one === undefined || other === undefined) return one ?? other;
  const nulls = new Uint8Array(one.length);
  for (let row = 0; row < nulls.length; row++) nulls[row] = (one[row] ?? 0) | (other[row] ?? 0);
  return nulls;
}
