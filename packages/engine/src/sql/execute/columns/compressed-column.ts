import type { BlockColumn } from "#kv/api.ts";
import { exactPowersOfTen } from "#sql/types/numeric.ts";
import {
  exactMax,
  type BuiltColumn,
  type CodedColumn,
  type DecimalColumn,
  type NumberColumn,
} from "./column.ts";

/**
 * A column in fewer bytes, for a node that has no room for all that scans want to keep. No operator reads it as it is.
 *
 * Invariant: expanded, it has the very same value for each row, down to the sign of a zero.
 */
export interface CompressedColumn extends BlockColumn {
  readonly kind: "compressed";
  /** The column as it was, but with an empty array for its values or codes. */
  readonly shell: (NumberColumn | DecimalColumn | CodedColumn) & BlockColumn;
  readonly numbers: FramedNumbers;
}

/** Each number is `(base + offset) / divisor`. */
interface FramedNumbers {
  readonly base: number;
  readonly divisor: number;
  readonly offsets: Uint8Array | Uint16Array | Uint32Array;
}

/** Floats are mostly prices and measurements with few digits behind the point. These many are tried. */
const divisors = exactPowersOfTen.slice(0, 7);
const offsetTypes = [Uint8Array, Uint16Array, Uint32Array];
const overheadBytes = 200;
const [noIntegers, noDoubles, noCodes] = [
  new Int32Array(0),
  new Float64Array(0),
  new Uint16Array(0),
];

/** The column itself, where that would save nothing. */
export function compressed(column: BuiltColumn | CompressedColumn): BuiltColumn | CompressedColumn {
  if (column.kind === "coded") {
    if (column.dictionary.length > 2 ** 8) return column;
    const numbers = { base: 0, divisor: 1, offsets: new Uint8Array(column.codes) };
    return smaller(column, { ...column, codes: noCodes }, column.codes, numbers);
  }
  if (column.kind !== "numbers" && column.kind !== "decimals") return column;
  const plain = column.kind === "numbers" ? column : column.coefficients;
  const numbers = framed(plain);
  if (numbers === undefined) return column;
  const values = plain.values instanceof Int32Array ? noIntegers : noDoubles;
  const shell =
    column.kind === "numbers"
      ? { ...column, values }
      : { ...column, coefficients: { ...plain, values } };
  return smaller(column, shell, plain.values, numbers);
}

export function expanded(column: BuiltColumn | CompressedColumn): BuiltColumn {
  if (column.kind !== "compressed") return column;
  const { shell, numbers } = column;
  const { bytes } = shell;
  switch (shell.kind) {
    case "numbers":
      return withValues(shell, numbers, bytes);
    case "decimals": {
      const coefficients = withValues(shell.coefficients, numbers, bytes);
      return {
        kind: "decimals",
        coefficients,
        scale: shell.scale,
        shownScales: shell.shownScales,
        bytes,
      };
    }
    case "coded":
      return {
        kind: "coded",
        dictionary: shell.dictionary,
        codes: new Uint16Array(numbers.offsets),
        bytes,
      };
  }
}

function smaller(
  column: BuiltColumn,
  shell: CompressedColumn["shell"],
  replaced: ArrayBufferView,
  numbers: FramedNumbers,
): BuiltColumn | CompressedColumn {
  const bytes = column.bytes - replaced.byteLength + numbers.offsets.byteLength + overheadBytes;
  return bytes < column.bytes ? { kind: "compressed", shell, numbers, bytes } : column;
}

/** Undefined if the values are no short decimals, or lie too far apart. */
function framed(column: NumberColumn): FramedNumbers | undefined {
  const { values, nulls } = column;
  for (const divisor of divisors) {
    const bounds = boundsOf(column, divisor);
    if (bounds === undefined) continue;
    const [least, most] = bounds;
    const Offsets = offsetTypes.find((type) => most - least < 256 ** type.BYTES_PER_ELEMENT);
    if (Offsets === undefined) return undefined;
    // Offsets from zero are expanded by a mere copy.
    const base = least >= 0 && most < 256 ** Offsets.BYTES_PER_ELEMENT ? 0 : least;
    const offsets = new Offsets(values.length);
    for (let row = 0; row < values.length; row++) {
      if (nulls?.[row] !== 1) offsets[row] = Math.round((values[row] ?? 0) * divisor) - base;
    }
    return { base, divisor, offsets };
  }
  return undefined;
}

/** Of the whole numbers that give the values when they are divided. Undefined if there is none for one of them. */
function boundsOf(
  { values, nulls }: NumberColumn,
  divisor: number,
): readonly [least: number, most: number] | undefined {
  let least = exactMax;
  let most = -exactMax;
  for (let row = 0; row < values.length; row++) {
    if (nulls?.[row] === 1) continue;
    const value = values[row] ?? 0;
    const whole = Math.round(value * divisor);
    if (whole / divisor !== value || Math.abs(whole) > exactMax || Object.is(value, -0))
      return undefined;
    if (whole < least) least = whole;
    if (whole > most) most = whole;
  }
  return least > most ? [0, 0] : [least, most];
}

function withValues(
  { form, values: empty, nulls }: NumberColumn,
  { base, divisor, offsets }: FramedNumbers,
  bytes: number,
): NumberColumn & BlockColumn {
  const values = empty instanceof Int32Array ? new Int32Array(offsets) : new Float64Array(offsets);
  if (base === 0 && divisor === 1) return { kind: "numbers", form, values, nulls, bytes };
  // A null stays zero, as a builder has it. Caches of values would take nulls with other numbers for as many values.
  for (let row = 0; row < values.length; row++) {
    if (nulls?.[row] !== 1) values[row] = (base + (values[row] ?? 0)) / divisor;
  }
  return { kind: "numbers", form, values, nulls, bytes };
}
