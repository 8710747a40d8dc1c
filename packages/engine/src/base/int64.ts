// oxlint-disable typescript/no-non-null-assertion -- the places are fixed, and each bigint of a row comes through here
/*
 * `BigInt(number)` and `Number(bigint)` call into V8's runtime. For values beyond 32 bits, such as timestamps, the way through
 * memory takes half the time or less. These give the same results, and the same errors.
 */

const wide = BigInt64Array.of(1n);
const halves = new Int32Array(wide.buffer);
const lowAt = halves.indexOf(1);
const highAt = 1 - lowAt;

export function bigintOf(value: number): bigint {
  if (!Number.isSafeInteger(value)) return BigInt(value);
  halves[lowAt] = value;
  halves[highAt] = Math.floor(value / 2 ** 32);
  return wide[0]!;
}

export function numberOf(value: bigint): number {
  if (BigInt.asIntN(64, value) !== value) return Number(value);
  wide[0] = value;
  // Both parts are exact, so the sum is rounded once.
  return halves[highAt]! * 2 ** 32 + (halves[lowAt]! >>> 0);
}
