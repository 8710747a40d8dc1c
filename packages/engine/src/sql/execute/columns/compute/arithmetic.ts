import type { Call } from "#sql/bind/expression.ts";
import { exactMax, type Column, type NumberColumn } from "#sql/execute/columns/column.ts";
import type { Selection } from "#sql/execute/columns/selection.ts";
import { shortScaleMax } from "#sql/types/builtin/short-numeric.ts";
import { isInteger, oids } from "#sql/types/builtin-types.ts";
import { exactPowersOfTen } from "#sql/types/numeric.ts";
import { nullsOfBoth, rescaled, type ScaledNumbers } from "./scaled-numbers.ts";

/**
 * Makes a call for all selected rows at once. It never fails: where a result might be inexact or an error, it gives undefined, and
 * the function itself is called for that block.
 */
export type Kernel = (args: readonly ScaledNumbers[], selection: Selection) => Column | undefined;

type Values = ScaledNumbers["values"];
type Loop = (left: Values, right: Values, results: Float64Array, selection: Selection) => void;

/** Each has a loop of its own: a call for each row would take longer than the operation. */
const loops = new Map<string, Loop>(
  Object.entries<Loop>({
    "+": (left, right, results, { rows, count }) => {
      for (let at = 0; at < count; at++) {
        const row = rows[at] ?? 0;
        results[row] = (left[row] ?? 0) + (right[row] ?? 0);
      }
    },
    "-": (left, right, results, { rows, count }) => {
      for (let at = 0; at < count; at++) {
        const row = rows[at] ?? 0;
        results[row] = (left[row] ?? 0) - (right[row] ?? 0);
      }
    },
    "*": (left, right, results, { rows, count }) => {
      for (let at = 0; at < count; at++) {
        const row = rows[at] ?? 0;
        results[row] = (left[row] ?? 0) * (right[row] ?? 0);
      }
    },
    // Up to `exactMax`, no quotient of integers is rounded to the next whole number.
    "/": (left, right, results, { rows, count }) => {
      for (let at = 0; at < count; at++) {
        const row = rows[at] ?? 0;
        results[row] = (left[row] ?? 0) / (right[row] ?? 0);
      }
    },
    "%": (left, right, results, { rows, count }) => {
      for (let at = 0; at < count; at++) {
        const row = rows[at] ?? 0;
        const dividend = left[row] ?? 0;
        const divisor = right[row] ?? 0;
        results[row] = dividend - Math.trunc(dividend / divisor) * divisor;
      }
    },
  }),
);

/** By type: how far from zero a whole result may be. Dates have room for more, but not as much on both sides. */
const wholeMax = new Map<number, number>([
  [oids.int2, 2 ** 15 - 1],
  [oids.int4, 2 ** 31 - 1],
  [oids.int8, exactMax],
  [oids.numeric, exactMax],
  [oids.date, 2_000_000],
]);

/** Floats between these, and zero, neither overflow nor underflow in one operation. */
const plainFloats = { min: 1e-150, max: 1e150 } as const;

export function kernelOf({ fn, syntax, args, chain }: Call): Kernel | undefined {
  const { name, argTypes, returnType } = fn;
  if (fn.isPlainCast === true) return castKernel(argTypes[0], returnType);
  const loop = loops.get(name);
  if (syntax !== "operator" || chain !== undefined || args.length !== 2 || loop === undefined) {
    return undefined;
  }
  const types = [...argTypes, returnType];
  if (types.every((oid) => oid === oids.float8)) return floatKernel(loop);
  const isRounded = returnType === oids.numeric && (name === "/" || name === "%");
  if (isRounded || !types.every((oid) => wholeMax.has(oid))) return undefined;
  return ([one, other], selection) => {
    if (one === undefined || other === undefined) return undefined;
    const isProduct = name === "*";
    const scale = isProduct ? one.scale + other.scale : Math.max(one.scale, other.scale);
    const left = isProduct ? one : rescaled(one, scale, selection);
    const right = isProduct ? other : rescaled(other, scale, selection);
    if (left === undefined || right === undefined || scale >= exactPowersOfTen.length)
      return undefined;
    const values = new Float64Array(left.values.length);
    loop(left.values, right.values, values, selection);
    const isPlain = one.shownScales === undefined && other.shownScales === undefined;
    const shownScales = isPlain ? undefined : shownByBoth(one, other, isProduct, selection);
    if (!isPlain && shownScales === undefined) return undefined;
    const nulls = nullsOfBoth(left, right);
    return wholeColumn({ values, nulls, scale, shownScales }, returnType, selection);
  };
}

/** A product shows the digits of both factors, and a sum those of the longer term. Undefined if they are too many. */
function shownByBoth(
  one: ScaledNumbers,
  other: ScaledNumbers,
  isProduct: boolean,
  { rows, count }: Selection,
): Uint8Array | undefined {
  const scales = new Uint8Array(one.values.length);
  for (let at = 0; at < count; at++) {
    const row = rows[at] ?? 0;
    const left = one.shownScales?.[row] ?? one.scale;
    const right = other.shownScales?.[row] ?? other.scale;
    const scale = isProduct ? left + right : Math.max(left, right);
    if (scale > shortScaleMax) return undefined;
    scales[row] = scale;
  }
  return scales;
}

function floatKernel(loop: Loop): Kernel {
  return ([left, right], selection) => {
    if (left === undefined || right === undefined) return undefined;
    const values = new Float64Array(left.values.length);
    loop(left.values, right.values, values, selection);
    const results = { values, nulls: nullsOfBoth(left, right), scale: 0 };
    const isPlain = [left, right, results].every((numbers) => arePlain(numbers, selection));
    return isPlain ? columnOf(results, oids.float8) : undefined;
  };
}

function arePlain({ values, nulls }: ScaledNumbers, { rows, count }: Selection): boolean {
  const { min, max } = plainFloats;
  for (let at = 0; at < count; at++) {
    const row = rows[at] ?? 0;
    const size = Math.abs(values[row] ?? 0);
    if (!(size <= max && (size >= min || size === 0)) && nulls?.[row] !== 1) return false;
  }
  return true;
}

function castKernel(from: number | undefined, to: number): Kernel | undefined {
  if (from === oids.numeric && to === oids.float8) return decimalsToFloats;
  const isWidening =
    to === oids.float8 ||
    to === oids.numeric ||
    to === oids.int8 ||
    (to === oids.int4 && from === oids.int2);
  if (!isInteger(from) || !isWidening) return undefined;
  return ([numbers]) => numbers && columnOf(numbers, to);
}

/** The quotient of two exact doubles is the nearest one, as the cast gives it. */
const decimalsToFloats: Kernel = ([numbers], { rows, count }) => {
  const divisor = numbers && exactPowersOfTen[numbers.scale];
  if (numbers === undefined || divisor === undefined) return undefined;
  const { values: coefficients, nulls } = numbers;
  const values = new Float64Array(coefficients.length);
  for (let at = 0; at < count; at++) {
    const row = rows[at] ?? 0;
    values[row] = (coefficients[row] ?? 0) / divisor;
  }
  return columnOf({ values, nulls, scale: 0 }, oids.float8);
};

/** Cuts off the fractions in place. Undefined if a value is beyond the type's limit, or no number. */
function wholeColumn(
  numbers: ScaledNumbers,
  typeOid: number,
  { rows, count }: Selection,
): Column | undefined {
  const { values, nulls } = numbers;
  const max = wholeMax.get(typeOid) ?? 0;
  for (let at = 0; at < count; at++) {
    const row = rows[at] ?? 0;
    // The addition turns -0 into 0.
    const value = nulls !== undefined && nulls[row] === 1 ? 0 : Math.trunc(values[row] ?? 0) + 0;
    if (!(Math.abs(value) <= max)) return undefined;
    values[row] = value;
  }
  return columnOf(numbers, typeOid);
}

function columnOf({ values, nulls, scale, shownScales }: ScaledNumbers, typeOid: number): Column {
  const form = typeOid === oids.int8 || typeOid === oids.numeric ? "bigint" : "number";
  const column: NumberColumn = { kind: "numbers", form, values, nulls };
  return typeOid === oids.numeric
    ? { kind: "decimals", coefficients: column, scale, shownScales }
    : column;
}
