/*
 * An index has the nulls of a column together, at one end. Where most rows have null, a read from that end has to begin behind them.
 */

import { hasNoNulls, type IndexDescriptor } from "#catalog/descriptor.ts";
import type { Expression } from "#sql/bind/expression.ts";
import { searchedWidth, type ScanPlan } from "#sql/bind/query-plan.ts";
import { allOf, conjunctsOf } from "./conjuncts.ts";
import { indexOf } from "./estimate-keys.ts";
import { rejectsNulls } from "./expression-facts.ts";
import { predicateOf } from "./index-conditions.ts";
import { keyParts } from "./key-parts.ts";

/** Whether no row of the scan, which has its index, is null in this part of the keys. */
export function givesNoNulls(scan: ScanPlan, partId: number): boolean {
  if (isDeclaredNotNull(scan, partId)) return true;
  const index = indexOf(scan);
  const { lower, upper, isNotNull } = scan.constraint ?? {};
  const boundedWidth = searchedWidth(scan.constraint) + ((lower ?? upper ?? isNotNull) ? 1 : 0);
  if (index.columnIds.slice(0, boundedWidth).includes(partId)) return true;
  return dropsNulls(scan.filter, partId, scan, index);
}

/** The scan, which has its index, without the keys that have null in the next column. The same one unless its filter drops their rows. */
export function withoutNullKeys(scan: ScanPlan): ScanPlan {
  const { constraint = { equalities: [] }, filter } = scan;
  const { equalities, points, ...others } = constraint;
  const index = indexOf(scan);
  const partId = index.columnIds[searchedWidth(constraint)];
  const isOpen = Object.values(others).every((part) => part === undefined);
  if (partId === undefined || !isOpen || (index.method ?? index.hashBuckets) !== undefined) {
    return scan;
  }
  if (isDeclaredNotNull(scan, partId) || !dropsNulls(filter, partId, scan, index)) return scan;
  if (dropsNulls(predicateOf(scan, index), partId, scan, index)) return scan;
  const rest = conjunctsOf(filter).filter((one) => !isNotNullTest(one, partId, scan, index));
  return { ...scan, constraint: { equalities, points, isNotNull: true }, filter: allOf(rest) };
}

/** Whether one of the scan's conditions is IS NOT NULL. */
export function asksForValues({ filter }: ScanPlan): boolean {
  return conjunctsOf(filter).some((one) => one.kind === "nullTest" && one.negated);
}

function isDeclaredNotNull({ table }: ScanPlan, partId: number): boolean {
  return hasNoNulls(table.columns.find(({ id }) => id === partId));
}

function dropsNulls(
  filter: Expression | undefined,
  partId: number,
  scan: ScanPlan,
  index: IndexDescriptor,
): boolean {
  const slot = scan.columnIds.indexOf(partId);
  return conjunctsOf(filter).some((one) =>
    slot === -1
      ? isNotNullTest(one, partId, scan, index)
      : rejectsNulls(one, (read) => read === slot),
  );
}

/** A row with a null in it fails the test too, but is no null in the index. */
function isNotNullTest(
  condition: Expression,
  partId: number,
  scan: ScanPlan,
  index: IndexDescriptor,
): boolean {
  return (
    condition.kind === "nullTest" &&
    condition.negated &&
    !["C", "P"].includes(condition.arg.result.type.category) &&
    keyParts(scan, index).idOf(condition.arg) === partId
  );
}
