import * as fc from "fast-check";
import { expect, test } from "vitest";
import { formatTimestamp } from "./datetime-format.ts";
import { isoTimestampFormatter } from "./iso-timestamps.ts";
import { getTimeZone } from "./time-zone.ts";

/** Multiples of a power of ten have fractions of every length. The widest lie beyond what a double holds. */
const micros = fc
  .tuple(
    fc.oneof(...[40n, 52n, 56n].map((bits) => fc.bigInt(-(2n ** bits), 2n ** bits))),
    fc.bigInt(0n, 7n),
  )
  .map(([value, zeros]) => value - (value % 10n ** zeros));

test.each([
  undefined,
  "UTC",
  "Asia/Kolkata",
  "America/New_York",
  "Africa/Monrovia",
  "XYZ-120:30:15",
])(
  "the formatter for many timestamps writes them like the general one, in zone %s",
  async (name) => {
    const zone = name === undefined ? undefined : getTimeZone(name);
    const format = isoTimestampFormatter(zone);
    await fc.assert(
      fc.property(micros, (value) => {
        expect(format(value)).toBe(formatTimestamp(value, { format: "ISO", order: "MDY" }, zone));
      }),
      { numRuns: 500 },
    );
  },
);
