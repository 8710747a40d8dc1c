import { SqlError } from "#base/errors.ts";
import { spendPatience } from "./patience.ts";

/*
 * The eight characters of `1e131000` become a coefficient of 54 kB, which takes milliseconds to make. Short values are read in one go,
 * so a document or an array of 64 kB could hold the event loop for half a minute and take 400 MB. Applications pass such documents on
 * from strangers.
 */

/** No double needs so many, and they are made in microseconds. */
const freeZerosMax = 1_000;
const zerosMax = 1_000_000;

/** In this process. Only its growth within one call says anything. */
let zeroCount = 0;

/** Call it before making so many zeros that the input does not spell out. */
export function countImpliedZeros(count: number): void {
  if (count <= freeZerosMax) return;
  zeroCount += count;
  spendPatience(count);
}

/** For reading the parts of one value, at whatever depth its numbers lie. Throws 54000 once they have implied too many zeros. */
export function limitingZeros<Args extends unknown[], Part>(
  read: (...args: Args) => Part,
): (...args: Args) => Part {
  let zerosLeft = zerosMax;
  return (...args) => {
    const before = zeroCount;
    const part = read(...args);
    if ((zerosLeft -= zeroCount - before) >= 0) return part;
    throw new SqlError(
      "program_limit_exceeded",
      "value has too many numbers with large exponents",
      {
        detail: `Exponents above ${freeZerosMax} may add up to ${zerosMax} in one value.`,
      },
    );
  };
}
