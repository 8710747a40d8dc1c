/** Every number half-way between two reals is a whole multiple of 2 to the minus this. */
const fractionBits = 150;
/** Where the next real behind the largest would be. What rounds to it overflows. */
const beyondLargest = 2 ** 128;

/**
 * The real that is nearest to a number as it is written, given with the double that is nearest to it. To round that double is not
 * enough: it may lie half-way between two reals although the number does not, as for 7.038531e-26.
 */
export function nearestFloat4(written: string | bigint, double: number): number {
  const rounded = Math.fround(double);
  if (rounded === double || Math.abs(double) >= beyondLargest) return rounded;
  const other = 2 * double - Math.max(-beyondLargest, Math.min(rounded, beyondLargest));
  if (Math.fround(other) !== other) return rounded;
  const text = String(written).trim();
  const isHexadecimal = /x/i.test(text);
  const order = compareMagnitudes(
    isHexadecimal ? String(BigInt(text.replace(/^[+-]/, ""))) : text,
    double,
  );
  if (order === 0) return rounded;
  const isOtherLarger = Math.abs(other) > Math.abs(rounded);
  return order > 0 === isOtherLarger ? other : rounded;
}

/** No power of ten lies between the two, so their digits decide. */
function compareMagnitudes(decimal: string, halfway: number): number {
  const given = decimal
    .replace(/[eE].*/s, "")
    .replace(".", "")
    .replace(/^[+-]?0*/, "");
  const exact = String(BigInt(Math.abs(halfway) * 2 ** fractionBits) * 5n ** BigInt(fractionBits));
  const [left, right] = [given.padEnd(exact.length, "0"), exact.padEnd(given.length, "0")];
  return left === right ? 0 : left > right ? 1 : -1;
}
