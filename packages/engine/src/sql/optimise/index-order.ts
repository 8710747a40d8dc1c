import { once } from "#base/once.ts";
import { tieBreakerIds } from "#catalog/covered-columns.ts";
import type { IndexDescriptor } from "#catalog/descriptor.ts";
import type { Expression, SortKey } from "#sql/bind/expression.ts";
import { answersAlone } from "#sql/bind/pinned-columns.ts";
import { mergedSearchesMax, searchedWidth } from "#sql/bind/query-plan.ts";
import type { KeyConstraint, ScanPlan } from "#sql/bind/query-plan.ts";
import { SqlArray } from "#sql/types/datum.ts";
import { findEqualValueDecoder } from "#sql/types/key-codec.ts";
import { indexMatches, useIndex } from "./choose-index.ts";
import { conjunctsOf } from "./conjuncts.ts";
import { indexOf, isByWholeKeys, sharedWidth } from "./estimate-keys.ts";
import { keyComparison } from "./key-comparisons.ts";
import { keyParts } from "./key-parts.ts";
import { isOrdered } from "./match-index.ts";
import { givesNoNulls, withoutNullKeys } from "./null-keys.ts";

const plainConditionsMax = 32;

/** The scan giving its rows in this order, or undefined. `isLimited` is as for `provideOrder`. */
export function orderedScan(
  scan: ScanPlan,
  wanted: readonly SortKey[],
  isLimited: boolean,
): ScanPlan | undefined {
  const keys = isLimited ? withoutFixed(wanted, scan) : wanted;
  if (keys.length === 0) return scan;
  if (scan.givesNoOrder === true) return undefined;
  if (scan.skipping !== undefined) {
    const ordered = inKeyOrder(scan, keys);
    // From the other end, other rows would be the first of their groups.
    return scan.skipping.count === undefined || ordered?.reverse === scan.reverse
      ? ordered
      : undefined;
  }
  // The conditions that an index has answered already are not there to choose by any more.
  const candidates = scan.constraint === undefined ? withEachIndex(scan, isLimited) : [scan];
  for (const order of isLimited ? [inKeyOrder, merged] : [inKeyOrder]) {
    for (const candidate of candidates) {
      const ordered = order(candidate, keys);
      if (ordered !== undefined) return withoutNullKeys({ ...ordered, wide: undefined });
    }
  }
  return undefined;
}

/** `WHERE priority = 3 ORDER BY priority, created`: a column to which the filter gives one value has no part in the order. */
function withoutFixed(keys: readonly SortKey[], scan: ScanPlan): readonly SortKey[] {
  const [parts, fixedIds] = [keyParts(scan), fixedByFilter(scan)];
  return keys.filter(({ expression }) => !fixedIds.includes(parts.idOf(expression) ?? NaN));
}

function fixedByFilter(scan: ScanPlan): readonly number[] {
  const parts = keyParts(scan);
  return plainConditions(scan)
    .flatMap((one) => keyComparison(one, parts) ?? [])
    .flatMap(({ operator, columnId }) => (operator === "=" ? columnId : []));
}

/** Those of the scan's filter that are quick to look at, as is done for each index and each order that is tried. */
export function plainConditions({ filter }: ScanPlan): readonly Expression[] {
  return conjunctsOf(filter)
    .slice(0, plainConditionsMax)
    .filter(
      (one) => one.kind === "call" && one.args.every(({ kind }) => kind !== "in" && kind !== "or"),
    );
}

function withEachIndex(scan: ScanPlan, isLimited: boolean): readonly ScanPlan[] {
  const primaryId = scan.table.primaryIndex.id;
  const isWorthIt = (index: IndexDescriptor): boolean => {
    if (isLimited || index.id === scan.indexId) return true;
    // A partial index that was chosen for having few rows is worth a sort.
    if (scan.indexId !== primaryId) return false;
    // Without a filter all rows would be sorted, which costs more than an index that has their columns.
    return scan.filter === undefined && answersAlone(scan.table, index, scan.columnIds);
  };
  return indexMatches(scan)
    .filter(({ index }) => isWorthIt(index))
    .map((match) => {
      const used = useIndex(scan, match);
      return match.index.hashBuckets === undefined ? used : { ...used, mergesBuckets: true };
    });
}

/** The scan, which has its index, read forwards or backwards. */
function inKeyOrder(scan: ScanPlan, keys: readonly SortKey[]): ScanPlan | undefined {
  const { constraint } = scan;
  const index = indexOf(scan);
  if (index.method === "gin") return undefined;
  const isUnique = isByWholeKeys(scan);
  if (isUnique && constraint?.anyOf === undefined && (constraint?.points?.length ?? 1) === 1) {
    return { ...scan, reverse: false };
  }
  if (!isUnique && !isOrdered(index)) return undefined;
  // Columns that differ between the searches are not fixed; the whole still comes in key order.
  const reverse = directionOf(scan, keys, constraint === undefined ? 0 : sharedWidth(constraint));
  return reverse === undefined ? undefined : { ...scan, reverse, mergedFrom: undefined };
}

/** `author IN (1, 2) ORDER BY at`: each search has its entries in the order of the columns behind those that differ. */
function merged(scan: ScanPlan, keys: readonly SortKey[]): ScanPlan | undefined {
  const { constraint } = scan;
  if (constraint === undefined || !hasPlainSearches(scan)) return undefined;
  // The executor would sort all entries of so many, which takes longer than to keep the first rows.
  if (writtenSearches(constraint) > mergedSearchesMax(scan)) return undefined;
  const fixedWidth = sharedWidth(constraint);
  for (let from = fixedWidth + 1; from <= searchedWidth(constraint); from++) {
    const reverse = directionOf(scan, keys, fixedWidth, from);
    if (reverse !== undefined && canPassColumns(scan, from)) {
      return { ...scan, reverse, mergedFrom: from };
    }
  }
  return undefined;
}

/** An array that is not written out counts as one value. */
function writtenSearches({ points, anyOf }: KeyConstraint): number {
  const constant =
    anyOf?.kind === "constant" && anyOf.value instanceof SqlArray ? anyOf.value : undefined;
  const itemCount = anyOf?.kind === "array" ? anyOf.items.length : constant?.itemCount;
  return (points?.length ?? 1) * (itemCount ?? 1);
}

/** Whether each search of the scan is one span, all of whose keys have the same values in the searched columns. */
export function hasPlainSearches(scan: ScanPlan): boolean {
  const { method, hashBuckets } = indexOf(scan);
  return (
    method !== "gin" &&
    hashBuckets === undefined &&
    scan.constraint?.alternatives === undefined &&
    !isByWholeKeys(scan)
  );
}

/** Whether a key of the scan's index shows where so many of its first columns end. */
export function canPassColumns(scan: ScanPlan, width: number): boolean {
  const index = indexOf(scan);
  const parts = keyParts(scan, index);
  return index.columnIds.slice(0, width).every((id) => {
    const typeOid = parts.typeOf(id);
    return typeOid !== undefined && findEqualValueDecoder(typeOid) !== undefined;
  });
}

/**
 * Whether the scan's index gives the order read backwards (true) or forwards (false); undefined when neither. The keys have one value
 * in the first `fixedWidth` columns, and are compared from the column `from` on.
 */
export function directionOf(
  scan: ScanPlan,
  keys: readonly SortKey[],
  fixedWidth: number,
  from = fixedWidth,
): boolean | undefined {
  const index = indexOf(scan);
  const { columnIds, unique } = index;
  // Without some of its columns a unique key may repeat, and nothing behind them decides.
  const mayRepeat = unique && from > fixedWidth;
  const sortedIds = mayRepeat ? columnIds : [...columnIds, ...tieBreakerIds(scan.table, index)];
  const fixed = new Set(columnIds.slice(0, fixedWidth));
  const filteredIds = once(() => fixedByFilter(scan));
  let next = from;
  let reverse: boolean | undefined;
  const parts = keyParts(scan, index);
  for (const key of keys) {
    const columnId = parts.idOf(key.expression);
    if (columnId === undefined) return undefined;
    if (fixed.has(columnId)) continue;
    // Every column of a unique index decides the order already.
    const isWhole = next === columnIds.length && unique && !mayRepeat;
    if (isWhole && columnIds.every((id) => givesNoNulls(scan, id))) break;
    // A column in which the rows that pass the filter do not differ may stand in between.
    while (columnId !== sortedIds[next] && filteredIds().includes(sortedIds[next] ?? NaN)) next++;
    if (columnId !== sortedIds[next]) return undefined;
    const stored = index.storesOrder === true ? index.columnOrders?.[next] : undefined;
    const isBackward = key.descending !== (stored?.descending ?? false);
    // Read backwards, an index has its nulls at the other end.
    const hasNullsFirst = isBackward !== (stored?.nullsFirst ?? false);
    if (key.nullsFirst !== hasNullsFirst && !givesNoNulls(scan, columnId)) return undefined;
    if (reverse !== undefined && reverse !== isBackward) return undefined;
    reverse = isBackward;
    next++;
  }
  return reverse ?? false;
}
