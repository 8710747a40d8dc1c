import { compareBytes } from "#base/bytes.ts";
import type { RangeId } from "#base/ids.ts";
import type { Heatmap, HeatmapQuery, HeatmapRow, LoadMeasure } from "@holo-fusion/admin-api/load";
import { spansOverlap } from "#base/spans.ts";
import { bucketCount, bucketMs, measures, type HistoryPart } from "./range-history.ts";
import { rangeSpan } from "./range-span.ts";
import type { RangeSummary, Topology } from "@holo-fusion/admin-api/topology";

const rangeIdsMax = 8;
const tablesMax = 4;

/** Whole buckets from the first to the last that a time span touches, and how many make a column. */
export interface TimeGrid {
  readonly fromBucket: number;
  readonly buckets: number;
  readonly bucketsPerColumn: number;
  readonly columnCount: number;
}

/** The grid of a query; undefined times mean the last hour. */
export function timeGrid(
  query: {
    readonly fromMs: number | undefined;
    readonly toMs: number | undefined;
    readonly columnsMax: number;
  },
  nowMs: number,
): TimeGrid {
  const last = Math.floor(nowMs / bucketMs);
  const toBucket = Math.min(last, Math.floor((query.toMs ?? nowMs) / bucketMs));
  const oldest = last - bucketCount + 1;
  const fromBucket = Math.max(
    oldest,
    Math.min(toBucket, query.fromMs === undefined ? oldest : Math.floor(query.fromMs / bucketMs)),
  );
  return columnsOf(fromBucket, Math.max(1, toBucket - fromBucket + 1), query.columnsMax);
}

/** The least that a picture begins before now, however short a time nodes know of. */
const knownBucketsMin = 6;

/**
 * The part of a grid of which any node knows something, in columns as narrow as that allows: after a start of all
 * nodes two minutes are drawn over the whole width, not as the last line of an hour. The bucket of now belongs to
 * it once every node has counted it; before, load would seem to end at the right of every picture.
 */
export function knownGrid(
  grid: TimeGrid,
  parts: readonly HistoryPart[],
  columnsMax: number,
): TimeGrid {
  const askedEnd = grid.fromBucket + grid.buckets;
  const isCounted = parts.every((part) => countedEnd(part) >= askedEnd);
  const end = isCounted ? askedEnd : Math.max(grid.fromBucket + 1, askedEnd - 1);
  const knownFrom = Math.min(...parts.map((part) => part.knownFrom));
  if (knownFrom >= end) return grid;
  const fromBucket = Math.max(grid.fromBucket, Math.min(knownFrom, end - knownBucketsMin));
  return columnsOf(fromBucket, end - fromBucket, columnsMax);
}

/** The bucket after the last that a node has counted. */
function countedEnd({ firstBucket, ranges }: HistoryPart): number {
  const [rows] = ranges.values();
  return firstBucket + (rows?.[0]?.length ?? Infinity);
}

function columnsOf(fromBucket: number, buckets: number, columnsMax: number): TimeGrid {
  const bucketsPerColumn = Math.ceil(buckets / columnsMax);
  return {
    fromBucket,
    buckets,
    bucketsPerColumn,
    columnCount: Math.ceil(buckets / bucketsPerColumn),
  };
}

/** The heatmap of what all nodes counted. Ranges are rows, in the order of their keys. */
export function buildHeatmap(
  query: HeatmapQuery,
  grid: TimeGrid,
  topology: Topology,
  parts: readonly HistoryPart[],
): Heatmap {
  const asked = rangeSpan(query);
  const ranges = topology.ranges
    .filter((range) => spansOverlap(rangeSpan(range), asked))
    .sort((a, b) => compareBytes(a.startKey, b.startKey));
  const perRow = Math.max(1, Math.ceil(ranges.length / query.rowsMax));
  const rows: HeatmapRow[] = [];
  let valueMax = 0;
  for (let at = 0; at < ranges.length; at += perRow) {
    const row = rowOf(ranges.slice(at, at + perRow), query.measure, grid, parts);
    for (const value of row.values) valueMax = Math.max(valueMax, value);
    rows.push(row);
  }
  const { answeredBy, answeredAtMs, missingNodes } = topology;
  return {
    measure: query.measure,
    startMs: grid.fromBucket * bucketMs,
    columnMs: grid.bucketsPerColumn * bucketMs,
    columnCount: grid.columnCount,
    rows,
    valueMax,
    provenance: { answeredBy, answeredAtMs, missingNodes },
  };
}

function rowOf(
  ranges: readonly RangeSummary[],
  measure: LoadMeasure,
  grid: TimeGrid,
  parts: readonly HistoryPart[],
): HeatmapRow {
  const first = ranges[0];
  const last = ranges.at(-1);
  const totals = ranges.map((range) => ({
    rangeId: range.rangeId,
    values: ratesOf(range.rangeId, measure, grid, parts),
  }));
  const values = Array.from({ length: grid.columnCount }, (_, column) => {
    const known = totals.map((one) => one.values[column] ?? -1).filter((value) => value >= 0);
    return known.length === 0 ? -1 : known.reduce((sum, value) => sum + value, 0);
  });
  const weight = (one: { readonly values: readonly number[] }): number =>
    one.values.reduce((sum, value) => sum + Math.max(0, value), 0);
  return {
    startKey: first?.startKey ?? new Uint8Array(0),
    endKey: last?.endKey ?? new Uint8Array(0),
    startLabel: first?.startLabel ?? "",
    endLabel: last?.endLabel ?? "",
    rangeIds:
      totals.length <= rangeIdsMax
        ? totals.map(({ rangeId }) => rangeId)
        : [...totals]
            .sort((a, b) => weight(b) - weight(a))
            .slice(0, rangeIdsMax)
            .map(({ rangeId }) => rangeId),
    rangeCount: ranges.length,
    values,
    tables: [...new Set(ranges.flatMap(({ tables }) => tables))].slice(0, tablesMax),
  };
}

/** Per second, one value a column; -1 for columns of which no node knows anything. */
export function ratesOf(
  rangeId: RangeId,
  measure: LoadMeasure,
  grid: TimeGrid,
  parts: readonly HistoryPart[],
): readonly number[] {
  const row = measures.indexOf(measure);
  const { fromBucket, buckets, bucketsPerColumn, columnCount } = grid;
  return Array.from({ length: columnCount }, (_, column) => {
    const start = column * bucketsPerColumn;
    const end = Math.min(buckets, start + bucketsPerColumn);
    let sum = 0;
    let isKnown = false;
    for (const { firstBucket, knownFrom, ranges } of parts) {
      if (fromBucket + end <= knownFrom) continue;
      isKnown = true;
      const values = ranges.get(rangeId)?.[row];
      const before = fromBucket - firstBucket;
      for (let at = start; at < end; at++) sum += values?.[before + at] ?? 0;
    }
    return isKnown ? sum / (((end - start) * bucketMs) / 1_000) : -1;
  });
}
