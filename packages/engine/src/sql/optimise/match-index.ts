import type { IndexDescriptor } from "#catalog/descriptor.ts";
import type { Expression } from "#sql/bind/expression.ts";
import type { FurtherBound, KeyBound, KeyConstraint } from "#sql/bind/query-plan.ts";
import { sidesOf } from "./implied-bounds.ts";
import { furtherBoundsMax, pointsMax, type KeyComparison } from "./key-comparisons.ts";
import type { KeyParts } from "./key-parts.ts";
import { arrayLengthGuess } from "./selectivity.ts";

/**
 * A key USING HASH is read in each of its buckets unless all its columns are given. With more buckets than
 * this the table is read as it lies instead.
 */
const bucketsReadMax = 256;

/** Behind more values than these, a list for the next column stays in the filter if it would make over `pointsMax` searches. */
export const shortListMax = 16;

/** What one index can do for a scan. */
export interface IndexMatch {
  readonly index: IndexDescriptor;
  readonly constraint: KeyConstraint | undefined;
  /** Leading key columns fixed to one value (per alternative). */
  readonly equalityCount: number;
  readonly hasRange: boolean;
  /** At most one row per alternative. */
  readonly isUnique: boolean;
  readonly alternatives: number;
  /** The keys come from the few alternatives of an OR, which ask for more than that. */
  readonly isLooseChoice?: boolean;
  /** Conditions that the constraint answers. */
  readonly answered: ReadonlySet<Expression | undefined>;
}

/** Its entries can be had in the order of its columns. */
export function isOrdered(index: IndexDescriptor): boolean {
  return (index.hashBuckets ?? 0) <= bucketsReadMax;
}

function unusable(index: IndexDescriptor): IndexMatch {
  return {
    index,
    constraint: undefined,
    equalityCount: 0,
    hasRange: false,
    isUnique: false,
    alternatives: 1,
    answered: new Set(),
  };
}

/** The bounds that a comparison gives to the column at this place, and to those behind it. */
function boundsAt(
  { columnIds, storesOrder, columnOrders }: IndexDescriptor,
  tieIds: readonly number[],
  place: number,
  { operator, values, continuedIn, isOnlyToContinue }: KeyComparison,
): readonly FurtherBound[] {
  const isDescending = (at: number) =>
    storesOrder === true && columnOrders?.[at]?.descending === true;
  const repeated = tieIds.findIndex((id) => columnIds.includes(id));
  const more = continuedIn?.(
    [...columnIds, ...tieIds.slice(0, repeated === -1 ? undefined : repeated)]
      .map((columnId, at) => ({ columnId, isTurned: isDescending(at) !== isDescending(place) }))
      .slice(place + 1),
  );
  if (isOnlyToContinue === true && more?.length === 0) return [];
  const bound = { values: [...values, ...(more ?? [])], inclusive: operator.endsWith("="), place };
  return (sidesOf[operator] ?? []).map((side) => ({ ...bound, side }));
}

/** Where all columns of the index are fixed, its entries are in the order of the primary key: `status = 'open' AND id > 7`. */
function boundsOfTies(
  index: IndexDescriptor,
  tieIds: readonly number[],
  comparisons: readonly KeyComparison[],
): readonly FurtherBound[] {
  const place = index.columnIds.length;
  const fixed: Expression[] = [];
  const bounds: FurtherBound[] = [];
  for (const [at, columnId] of tieIds.entries()) {
    const own = comparisons.filter((one) => one.columnId === columnId);
    const equality = own.find(({ operator }) => operator === "=");
    if (equality === undefined) {
      bounds.push(...own.flatMap((one) => boundsAt(index, tieIds, place + at, one)));
      break;
    }
    fixed.push(...equality.values);
  }
  const open = sidesOf["="]?.filter((side) => bounds.every((bound) => bound.side !== side)) ?? [];
  return [...(fixed.length > 0 ? open : []).map((side) => ({ side, values: [] })), ...bounds]
    .slice(0, furtherBoundsMax)
    .map(({ side, values }) => ({ side, place, values: [...fixed, ...values], inclusive: true }));
}

/** `tieIds` are the columns that follow those of the index in its keys. */
export function matchIndex(
  index: IndexDescriptor,
  tieIds: readonly number[],
  comparisons: readonly KeyComparison[],
): IndexMatch {
  const answered = new Set<Expression | undefined>();
  let alternatives: readonly (readonly Expression[])[] = [[]];
  let hasList = false;
  let equalityCount = 0;
  let anyOf: Expression | undefined;
  let lower: KeyBound | undefined;
  let upper: KeyBound | undefined;
  const further: FurtherBound[] = [];
  for (const columnId of index.columnIds) {
    const own = comparisons.filter((one) => one.columnId === columnId);
    const equality = own.find((one) => one.operator === "=");
    const listMax =
      alternatives.length <= shortListMax ? pointsMax : pointsMax / alternatives.length;
    const list = own.find((one) => one.operator === "in" && one.values.length <= listMax);
    const fixed = anyOf === undefined ? (equality ?? list) : undefined;
    if (fixed !== undefined) {
      alternatives = alternatives.flatMap((prefix) =>
        fixed.values.map((value) => [...prefix, value]),
      );
      hasList ||= fixed === list;
      // `a = 1 AND (a, b) > (1, 2)`.
      const bounds = own.flatMap((one) =>
        one.continuedIn ? boundsAt(index, tieIds, equalityCount, one) : [],
      );
      further.push(...bounds.filter(({ values }) => values.length > 1).slice(0, 2));
      answered.add(fixed.condition);
      equalityCount++;
      continue;
    }
    const array = own.find((one) => one.operator === "any");
    if (array !== undefined && alternatives.length <= shortListMax && anyOf === undefined) {
      [anyOf] = array.values;
      answered.add(array.condition);
      equalityCount++;
      continue;
    }
    for (const comparison of own) {
      for (const bound of boundsAt(index, tieIds, equalityCount, comparison)) {
        if (bound.side === "lower" && lower === undefined) lower = bound;
        else if (bound.side === "upper" && upper === undefined) upper = bound;
        else if (further.length < furtherBoundsMax) further.push(bound);
        else break;
        // The keys of a very long array are read without the bounds.
        if (anyOf === undefined) answered.add(comparison.condition);
      }
    }
    break;
  }
  if (equalityCount === index.columnIds.length)
    further.push(...boundsOfTies(index, tieIds, comparisons));
  const hasRange = lower !== undefined || upper !== undefined;
  if (equalityCount < index.columnIds.length && !isOrdered(index)) return unusable(index);
  const [equalities = []] = alternatives;
  const constraint: KeyConstraint | undefined =
    equalityCount === 0 && !hasRange
      ? undefined
      : {
          equalities: hasList ? [] : equalities,
          lower,
          upper,
          further: further.length === 0 ? undefined : further,
          points: hasList ? alternatives : undefined,
          anyOf,
        };
  return {
    index,
    constraint,
    equalityCount,
    hasRange,
    isUnique: index.unique && equalityCount === index.columnIds.length,
    alternatives: alternatives.length * (anyOf === undefined ? 1 : arrayLengthGuess),
    answered,
  };
}

/** The match, narrowed to the rows that have null in the next column of its index; undefined if none of the conditions asks for that. */
export function matchNull(
  match: IndexMatch,
  conditions: readonly Expression[],
  parts: KeyParts,
): IndexMatch | undefined {
  const { index, constraint = { equalities: [] }, equalityCount } = match;
  const columnId = index.columnIds[equalityCount];
  const isOpen = !match.hasRange && (constraint.anyOf ?? constraint.alternatives) === undefined;
  if (columnId === undefined || !isOpen || !isOrdered(index)) return undefined;
  const test = conditions.find(
    (one) =>
      one.kind === "nullTest" &&
      !one.negated &&
      // A row of nulls is null for this test, but not in the index.
      one.arg.result.type.category !== "C" &&
      one.arg.result.type.category !== "P" &&
      parts.idOf(one.arg) === columnId,
  );
  if (test === undefined) return undefined;
  const answered = new Set([...match.answered, test]);
  return { ...match, constraint: { ...constraint, isNull: true }, answered };
}
