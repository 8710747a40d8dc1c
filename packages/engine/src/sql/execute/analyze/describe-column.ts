import { ByteWriter } from "#base/byte-writer.ts";
import { sortSteps, sortStepsByNumber } from "#base/sort-steps.ts";
import { stepLength, type Steps } from "#base/steps.ts";
import type { ColumnStatistics } from "#catalog/statistics.ts";
import { comparatorFor, isOrderable } from "#sql/types/compare.ts";
import type { Datum } from "#sql/types/datum.ts";
import { orderNumbersFor } from "#sql/types/order-numbers.ts";
import { getType, type SqlType } from "#sql/types/type.ts";
import { isComposite } from "#sql/types/user-type.ts";
import { LongValue, type RowSample } from "./row-sample.ts";

/** A value that a part of the table has less often than this says too little of its share in the whole. */
const commonCountMin = 10;

/** With more different values than this share of the rows, their number is taken to grow with the table. */
const growingShare = 0.1;

export interface Detail {
  /** How many common values there may be, and how many parts in the histogram. */
  readonly target: number;
  /** For all of these values together; there are fewer if they are long. */
  readonly bytesMax: number;
}

/** Equal values of the sample. */
interface Run {
  readonly value: Datum;
  count: number;
}

/** What a sample says of the column at this slot of its rows. */
export function* describeColumn(
  {
    id: columnId,
    type: { oid: typeOid },
  }: { readonly id: number; readonly type: { readonly oid: number } },
  slot: number,
  sample: Pick<RowSample, "rows" | "rowCount">,
  detail: Detail,
): Steps<ColumnStatistics> {
  const type = getType(typeOid);
  const { values, longCount, bytes, longBytes } = yield* valuesAt(slot, sample, type);
  const sampled = sample.rows.length;
  const present = values.length + longCount;
  const nullShare = 1 - present / sampled;
  const averageBytes = present === 0 ? 0 : Math.floor((bytes + longBytes) / present);
  const known = { columnId, typeOid, nullShare, averageBytes };
  // The attributes of a composite type may change, and with them what its stored values mean.
  if (!isOrderable(typeOid) || isComposite(typeOid) || isComposite(type.elementOid)) {
    return { ...known, distinct: 0, commonValues: [], commonShares: [], bounds: [] };
  }
  const runs = yield* runsOf(values, typeOid);
  const distinct = estimateDistinct({
    seen: runs.length + longCount,
    once: runs.filter(({ count }) => count === 1).length + longCount,
    sampled: present,
    all: sample.rowCount * (1 - nullShare),
  });
  const fitting = Math.floor(detail.bytesMax / 2 / (8 + bytes / Math.max(1, values.length)));
  const target = Math.min(detail.target, fitting);
  const common = commonRuns(runs, target, sampled === sample.rowCount);
  const isCommon = new Set(common);
  return {
    ...known,
    distinct: distinct > sample.rowCount * growingShare ? -distinct / sample.rowCount : distinct,
    commonValues: common.map(({ value }) => value),
    commonShares: common.map(({ count }) => count / sampled),
    bounds: boundsOf(
      runs.filter((run) => !isCommon.has(run)),
      target,
    ),
  };
}

/** Those that are neither null nor long, and how much room they take as PostgreSQL counts it. */
function* valuesAt(slot: number, { rows }: Pick<RowSample, "rows">, type: SqlType) {
  const found = { values: [] as Datum[], bytes: 0, longCount: 0, longBytes: 0 };
  const writer = new ByteWriter(64);
  for (let at = 0; at < rows.length; at++) {
    if (at % stepLength === 0) yield;
    const value = rows[at]?.[slot] ?? null;
    if (value === null) continue;
    if (value instanceof LongValue) {
      found.longCount++;
      found.longBytes += value.bytes;
      continue;
    }
    found.values.push(value);
    if (type.length < 0) type.value?.write(writer.reset(), value);
    found.bytes += type.length < 0 ? writer.length : type.length;
  }
  return found;
}

/** In ascending order. */
function* runsOf(values: readonly Datum[], typeOid: number): Steps<readonly Run[]> {
  const compare = comparatorFor(typeOid);
  const numbers = orderNumbersFor(typeOid)?.();
  for (let at = 0; at < values.length; at++) {
    if (at % stepLength === 0) yield;
    numbers?.learn(values[at] ?? null);
  }
  const sorted = yield* numbers === undefined
    ? sortSteps(values, compare)
    : sortStepsByNumber(values, (value) => numbers.numberOf(value), compare);
  const runs: Run[] = [];
  let last: Run | undefined;
  for (let at = 0; at < sorted.length; at++) {
    if (at % stepLength === 0) yield;
    const value = sorted[at] ?? null;
    if (last !== undefined && compare(last.value, value) === 0) last.count++;
    else runs.push((last = { value, count: 1 }));
  }
  return runs;
}

/**
 * The more values a sample has only `once`, the more it has missed. (Haas and Stokes, "Estimating the Number of Classes
 * in a Finite Population", 1998, the first-order jackknife.)
 */
function estimateDistinct(counts: Record<"seen" | "once" | "sampled" | "all", number>): number {
  const { seen, once, sampled, all } = counts;
  if (sampled === 0) return 0;
  return Math.round(seen / (1 - ((1 - sampled / all) * once) / sampled));
}

/** Where not all values have room, chance alone must not explain how often one of them is in the sample. */
function commonRuns(runs: readonly Run[], target: number, isWholeTable: boolean): readonly Run[] {
  const repeated = runs.filter(({ count }) => count > 1);
  const areAll = repeated.length === runs.length && runs.length <= target;
  const mean = runs.reduce((sum, { count }) => sum + count, 0) / runs.length;
  const countMin =
    isWholeTable || areAll ? 0 : Math.max(commonCountMin, mean + 3 * Math.sqrt(mean));
  return repeated
    .filter(({ count }) => count >= countMin)
    .sort((one, other) => other.count - one.count)
    .slice(0, target);
}

function boundsOf(runs: readonly Run[], target: number): readonly Datum[] {
  const parts = Math.min(runs.length - 1, target);
  if (parts < 1) return [];
  const last = runs.reduce((sum, { count }) => sum + count, 0) - 1;
  const bounds: Datum[] = [];
  let passed = 0;
  for (const { value, count } of runs) {
    passed += count;
    while (bounds.length <= parts && Math.floor((bounds.length * last) / parts) < passed) {
      bounds.push(value);
    }
  }
  return bounds;
}
