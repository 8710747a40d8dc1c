/** More than any type holds: a numeric has up to 131,072 digits before its point and 16,383 behind it. */
const digitsMax = 150_000;

/**
 * The integer that digits stand for, after a sign or a prefix such as 0x. Of far too many digits it reads only the first, which
 * are out of every type's range, too: to read millions takes many seconds.
 */
export function integerOfDigits(text: string): bigint {
  const isNegative = text.startsWith("-");
  let digits = isNegative || text.startsWith("+") ? text.slice(1) : text;
  if (digits.length > digitsMax) {
    const [lead = "", prefix = ""] = /^(0[box])?0*/i.exec(digits) ?? [];
    // One binary digit is a quarter of a decimal one, at least.
    const kept = prefix === "" ? digitsMax : 4 * digitsMax;
    digits = `${prefix}0${digits.slice(lead.length, lead.length + kept)}`;
  }
  return isNegative ? -BigInt(digits) : BigInt(digits);
}

/**
 * Ask this before a pattern sees the text. Once V8 has compiled many patterns, it no longer optimises new ones, and their loops
 * run out of stack on millions of characters.
 */
export function hasTooManyDigits(text: string): boolean {
  if (text.length <= digitsMax) return false;
  const first = text.search(/[1-9]/);
  const digits = text.slice(first, first + digitsMax);
  return digits.length === digitsMax && !/\D/.test(digits);
}

/** As `toExponential`, but a tie goes to the even digit, as it does in C: five digits of 1234.25 are 1.2342e+3. */
export function exponentialText(value: number, significantDigits: number): string {
  // A tie is exact in at most 16 digits, so it has few binary places.
  const longer = Number.isInteger(value * 2 ** 24) ? value.toExponential(significantDigits) : "";
  if (!/[02468]\.?5e/.test(longer)) return value.toExponential(significantDigits - 1);
  // oxlint-disable-next-line oxc/number-arg-out-of-range -- The limit has been 100 since ES2018.
  const isTie = value.toExponential(100).replace(/0*e/, "e") === longer;
  return isTie ? longer.replace(/\.?5e/, "e") : value.toExponential(significantDigits - 1);
}
