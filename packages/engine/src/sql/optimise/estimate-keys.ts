import { indexesOf, type IndexDescriptor } from "#catalog/descriptor.ts";
import type { Expression } from "#sql/bind/expression.ts";
import type { KeyBound, KeyConstraint, ScanPlan } from "#sql/bind/query-plan.ts";
import { impliedBounds } from "./implied-bounds.ts";
import { keyParts } from "./key-parts.ts";
import { knownItems, knownValue, type KnownRun } from "./known-values.ts";
import {
  arrayLengthGuess,
  guessedRange,
  guessedShare,
  itemsShare,
  tightestShare,
  type RangeEnd,
} from "./selectivity.ts";
import type { ValueShares } from "./value-shares.ts";

/** Of the rows that have some term of a GIN index. */
const termShare = 0.02;
/** Of a further column of a key, after the first has been fixed. */
const nextColumnShare = 0.1;

/** What a key constraint leaves of an index. */
export interface KeysEstimate {
  readonly share: number;
  /** How many places of the index are looked up. */
  readonly searches: number;
  /** False: the share rests on a guess, for want of a value or of statistics. */
  readonly isKnown: boolean;
}

export function indexOf({ table, indexId }: ScanPlan): IndexDescriptor {
  return indexesOf(table).find(({ id }) => id === indexId) ?? table.primaryIndex;
}

/** Whether each search finds one row at most. */
export function isByWholeKeys(scan: ScanPlan): boolean {
  const { constraint } = scan;
  if (constraint === undefined) return false;
  const { unique, columnIds } = indexOf(scan);
  const { length } = constraint.points?.[0] ?? constraint.equalities;
  return unique && length + (constraint.anyOf === undefined ? 0 : 1) === columnIds.length;
}

/** Whether a condition of the scan's filter has narrowed its keys already, and so leaves nearly all that is read. */
export function givesBounds(condition: Expression, scan: ScanPlan): boolean {
  const { constraint } = scan;
  if (constraint === undefined || (constraint.lower ?? constraint.upper) === undefined)
    return false;
  if (constraint.anyOf !== undefined) return false;
  const index = indexOf(scan);
  const bounded = index.columnIds[(constraint.points?.[0] ?? constraint.equalities).length];
  return impliedBounds(condition, keyParts(scan, index)).some((one) => one.columnId === bounded);
}

export function searchCount({ points, anyOf }: KeyConstraint, run: KnownRun): number {
  if (anyOf === undefined) return points?.length ?? 1;
  return knownItems(anyOf, run)?.length ?? arrayLengthGuess;
}

/** `sharesOf` takes the ids of an index's `columnIds`. */
export function estimateKeys(
  scan: ScanPlan,
  sharesOf: (columnId: number) => ValueShares | undefined,
  run: KnownRun,
): KeysEstimate {
  const { constraint } = scan;
  if (constraint === undefined) return { share: 1, searches: 1, isKnown: true };
  const {
    equalities,
    points = [equalities],
    anyOf,
    lower,
    upper,
    further = [],
    terms,
  } = constraint;
  if (terms !== undefined) return { share: termShare ** terms.length, searches: 1, isKnown: false };
  const columns = indexOf(scan).columnIds.map((id) => {
    const shares = sharesOf(id);
    return shares?.hasValues === true ? shares : undefined;
  });
  let isKnown = true;
  const guessAt = (at: number): number => (at === 0 ? guessedShare.equality : nextColumnShare);
  const valueShare = (expression: Expression, at: number): number => {
    const value = knownValue(expression, run);
    isKnown &&= value !== undefined && columns[at] !== undefined;
    return columns[at]?.equalTo(value) ?? guessAt(at);
  };
  let share = 0;
  for (const values of points) {
    share += values.reduce((all, value, at) => all * valueShare(value, at), 1);
  }
  const fixed = points[0]?.length ?? 0;
  const next = columns[fixed];
  const searches = searchCount(constraint, run);
  if (anyOf !== undefined) {
    const items = knownItems(anyOf, run);
    isKnown &&= items !== undefined && next !== undefined;
    share *= next === undefined ? guessAt(fixed) * searches : itemsShare(items, next);
  } else if (constraint.isNull === true) {
    const shares = sharesOf(indexOf(scan).columnIds[fixed] ?? 0);
    isKnown &&= shares !== undefined;
    share *= shares?.nulls ?? 1;
  } else if (lower !== undefined || upper !== undefined) {
    const endsOn = (side: string, first: KeyBound | undefined) =>
      [first, ...further.filter((one) => one.side === side && one.place === fixed)].map(endOf);
    const known = next && tightestShare(next, endsOn("lower", lower), endsOn("upper", upper), run);
    isKnown &&= known !== undefined;
    share *= known ?? guessedRange(lower, upper);
  }
  return { share: Math.min(1, share), searches, isKnown };
}

function endOf(bound: KeyBound | undefined): RangeEnd | undefined {
  const value = bound?.values[0];
  return bound === undefined || value === undefined
    ? undefined
    : { value, inclusive: bound.inclusive };
}
