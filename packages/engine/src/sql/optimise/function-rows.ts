import type { Expression } from "#sql/bind/expression.ts";
import { someExpression } from "#sql/bind/expression-walk.ts";
import type { FunctionScanPlan } from "#sql/bind/query-plan.ts";
import { Interval, type Datum } from "#sql/types/datum.ts";
import { intervalSpan } from "#sql/types/interval-arithmetic.ts";
import { knownItems, knownValue, type KnownRun } from "./known-values.ts";

/**
 * Where the arguments do not tell. A join that searches for more rows than expected hands them to a hash join, and none does the
 * opposite, so these are low.
 */
const guessedRows = {
  series: 1000,
  /** Of an array, a document or a text that the statement has been given. */
  parts: 100,
  /** Of such a value in a row. */
  partsInRow: 10,
} as const;

/** Of a text that is split, or a record in one of JSON, roughly. */
const partLength = 10;

/** How many rows one call in FROM gives, roughly. */
export function functionRows(
  { fn, args }: FunctionScanPlan["calls"][number],
  run: KnownRun,
): number {
  if (fn === undefined) return 1;
  if (fn.name === "generate_series") {
    return seriesLength(args.map((arg) => knownValue(arg, run))) ?? guessedRows.series;
  }
  const [whole] = args;
  if (whole === undefined) return guessedRows.series;
  if (args.some(isOfRow)) return guessedRows.partsInRow;
  if (fn.name === "unnest") return knownItems(whole, run)?.length ?? guessedRows.parts;
  const value = knownValue(whole, run);
  return typeof value === "string" ? Math.ceil(value.length / partLength) : guessedRows.parts;
}

function isOfRow(arg: Expression): boolean {
  return someExpression(arg, ({ kind }) => kind === "outer");
}

function seriesLength(args: readonly (Datum | undefined)[]): number | undefined {
  const [start, stop, step] = (args.length === 2 ? [...args, 1] : args).map(magnitudeOf);
  if (start === undefined || stop === undefined || step === undefined || step === 0)
    return undefined;
  return Math.max(0, Math.floor((stop - start) / step) + 1);
}

/** Timestamps and intervals in microseconds. */
function magnitudeOf(value: Datum | undefined): number | undefined {
  if (value instanceof Interval) return Number(intervalSpan(value));
  return typeof value === "number" || typeof value === "bigint" ? Number(value) : undefined;
}
