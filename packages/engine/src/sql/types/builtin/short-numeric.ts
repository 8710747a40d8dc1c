// oxlint-disable typescript/no-non-null-assertion -- every index is in bounds, and these loops see each row of a table
import type { StoredPrinter } from "#sql/types/sql-type.ts";
import { lengthOf, startOf } from "#sql/types/stored-text.ts";
import { smallNumber } from "./bigint-forms.ts";

/** A finite numeric in doubles: `coefficient` / 10^`scale`, with `shownScale` digits behind the point, which is no less. */
export interface ShortNumeric {
  coefficient: number;
  scale: number;
  shownScale: number;
}

/** The head of a stored numeric is its scale plus this. Those below stand for NaN and the infinities. */
export const specialHeads = 3;

/** The largest scale whose head is one byte. */
export const shortScaleMax = 0x7f - specialHeads;

const coefficientMax = 2 ** 52;
const limbBytes = 3;
const limbBase = 2 ** (8 * limbBytes);
/** Enough for the 65 digits that some ORMs declare. */
const limbsMax = 10;
/** A limb times the largest is exact. */
const divisors = [
  { zeros: 8, divisor: 1e8 },
  { zeros: 4, divisor: 1e4 },
  { zeros: 1, divisor: 10 },
] as const;

let limbs = new Float64Array(limbsMax);
let quotient = new Float64Array(limbsMax);

/**
 * Reads what `storeNumeric` wrote without making a value. False unless it is finite, and a double has its coefficient, if need be without
 * zeros at the end of its fraction. In a column with a declared scale of 30, most digits are such zeros.
 */
export function readShortNumeric(
  bytes: Uint8Array,
  start: number,
  end: number,
  into: ShortNumeric,
): boolean {
  const head = bytes[start]!;
  if (head < specialHeads || head >= 0x80) return false;
  into.scale = into.shownScale = head - specialHeads;
  if (bytes[start + 1] === 0) return readWithoutZeros(bytes, start + 2, end, into);
  let zigzag = 0;
  for (let at = end - 1; at > start; at--) zigzag = zigzag * 0x80 + (bytes[at]! & 0x7f);
  into.coefficient = smallNumber(zigzag);
  return true;
}

/** No longer one is short: its head, the three bytes before a magnitude, and that. */
export const shortBytesMax = 4 + limbsMax * limbBytes;

const printed: ShortNumeric = { coefficient: 0, scale: 0, shownScale: 0 };
/** With a sign, a point and 16 digits before it, the text fits into the room that every printer has. */
const printedScaleMax = 40;
const [minus, point, zero] = [0x2d, 0x2e, 0x30];

export const printShortNumeric: StoredPrinter = (stored, place, out, from) => {
  const start = startOf(place);
  if (!readShortNumeric(stored, start, start + lengthOf(place), printed)) return -1;
  const { coefficient, scale, shownScale } = printed;
  if (shownScale > printedScaleMax) return -1;
  let rest = Math.abs(coefficient);
  let digits = 1;
  for (let bound = 10; rest >= bound; bound *= 10) digits++;
  const first = coefficient < 0 ? from + 1 : from;
  const pointAt = first + Math.max(1, digits - scale);
  const end = shownScale === 0 ? pointAt : pointAt + 1 + shownScale;
  out[from] = minus;
  for (let at = end - 1; at >= first; at--) {
    if (at === pointAt) out[at] = point;
    else if (at > pointAt + scale) out[at] = zero;
    else {
      const tens = Math.floor(rest / 10);
      out[at] = zero + (rest - 10 * tens);
      rest = tens;
    }
  }
  return end;
};

/** From `start` on there are the sign, the length of the magnitude, and its bytes. */
function readWithoutZeros(
  bytes: Uint8Array,
  start: number,
  end: number,
  into: ShortNumeric,
): boolean {
  const first = start + 2;
  if (end - first > limbsMax * limbBytes) return false;
  let count = Math.ceil((end - first) / limbBytes);
  for (let limb = 0, at = first; limb < count; limb++) {
    let value = 0;
    for (const stop = end - (count - 1 - limb) * limbBytes; at < stop; at++) {
      value = (value << 8) | bytes[at]!;
    }
    limbs[limb] = value;
  }
  let step = 0;
  for (;;) {
    const magnitude = count > 3 ? Infinity : valueOfLimbs(count);
    if (magnitude <= coefficientMax) {
      into.coefficient = bytes[start] === 0 ? magnitude : -magnitude;
      return true;
    }
    if (step === divisors.length) return false;
    const { zeros, divisor } = divisors[step]!;
    const left = zeros > into.scale ? 0 : divideLimbs(count, divisor);
    if (left === 0) {
      step++;
      continue;
    }
    count = left;
    into.scale -= zeros;
  }
}

function valueOfLimbs(count: number): number {
  let value = 0;
  for (let limb = 0; limb < count; limb++) value = value * limbBase + limbs[limb]!;
  return value;
}

/** Returns how many limbs the quotient has. 0, with nothing changed, if there is a remainder. */
function divideLimbs(count: number, divisor: number): number {
  let remainder = 0;
  let left = 0;
  for (let limb = 0; limb < count; limb++) {
    const value = remainder * limbBase + limbs[limb]!;
    const digit = Math.floor(value / divisor);
    remainder = value - digit * divisor;
    if (left > 0 || digit > 0) quotient[left++] = digit;
  }
  if (remainder !== 0) return 0;
  const before = limbs;
  limbs = quotient;
  quotient = before;
  return left;
}
