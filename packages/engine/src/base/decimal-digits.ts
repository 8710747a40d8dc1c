/** Of a 32-bit integer with its sign. */
export const integerDigitsMax = 11;

/** Writes a 32-bit integer in decimal, and returns where it ends. */
export function putInteger(out: Uint8Array, from: number, value: number): number {
  let at = from;
  if (value < 0) out[at++] = 0x2d;
  // V8 divides an unsigned integer by multiplying, which halves the time.
  let rest = Math.abs(value) >>> 0;
  let digits = 1;
  for (let bound = 10; digits < 10 && rest >= bound; bound *= 10) digits++;
  for (let place = at + digits - 1; place >= at; place--) {
    const tens = (rest / 10) >>> 0;
    out[place] = 0x30 + rest - tens * 10;
    rest = tens;
  }
  return at + digits;
}
