import { emptyRange, SqlRange } from "#sql/types/datum.ts";
import type { Datum } from "#sql/types/datum.ts";

/* For clients, in rows and in spill files, a range is one byte of flags and then the bounds that it has. */

const flag = { empty: 1, includesLower: 2, includesUpper: 4, noLower: 8, noUpper: 16 } as const;

export function flagsOf(range: SqlRange): number {
  if (range.isEmpty) return flag.empty;
  return (
    (range.includesLower ? flag.includesLower : 0) |
    (range.includesUpper ? flag.includesUpper : 0) |
    (range.lower === null ? flag.noLower : 0) |
    (range.upper === null ? flag.noUpper : 0)
  );
}

export function boundsOf({ lower, upper }: SqlRange): readonly Datum[] {
  return [lower, upper].filter((bound) => bound !== null);
}

export function readRange(flags: number, readBound: () => Datum): SqlRange {
  const has = (bit: number): boolean => (flags & bit) !== 0;
  if (has(flag.empty)) return emptyRange;
  const lower = has(flag.noLower) ? null : readBound();
  const upper = has(flag.noUpper) ? null : readBound();
  return new SqlRange(lower, upper, has(flag.includesLower), has(flag.includesUpper));
}
