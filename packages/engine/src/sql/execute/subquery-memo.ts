import { visitOuterColumns } from "#sql/bind/outer-columns.ts";
import type { QueryPlan } from "#sql/bind/query-plan.ts";
import { isVolatilePlan } from "#sql/bind/volatility.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import type { Frame } from "./frame.ts";
import { datumBytes } from "./memory-account.ts";
import { StatementContext } from "./statement-context.ts";
import type { StatementRun } from "./statement-run.ts";
import { SubqueryResult } from "./subquery-results.ts";

/** A subquery that has run less often is not looked at. */
const unkeptRuns = 16;

const outerColumnsMax = 4;
const keyLengthMax = 200;
const entryBytes = 96;
const entryBytesMax = 1_024;

/** A map grows in one go. */
const entriesMax = 100_000;

/** No more is kept once the statement has used this share of its memory. */
const memoryShareMax = 0.25;

export type MemoKey = string | number | bigint | boolean | null;

interface Shape<Result> {
  readonly columns: readonly { readonly depth: number; readonly slot: number }[];
  readonly results: SubqueryResult<Map<MemoKey, Result>>;
}

/**
 * The results of a correlated or lateral subquery, by the outer values that it reads. Many outer rows often have the same ones, as the
 * orders of one customer do. Only values that are the very same count: 1.0 and 1.00 are equal, but may give different results.
 */
export class SubqueryMemo<Result> {
  readonly #plan: QueryPlan;
  readonly #bytesOf: (result: Result) => number;
  #runCount = 0;
  #shape: Shape<Result> | undefined;

  constructor(plan: QueryPlan, bytesOf: (result: Result) => number) {
    this.#plan = plan;
    this.#bytesOf = bytesOf;
  }

  /** Undefined: the result for this row is not to be kept. */
  keyOf(row: Row, frame: Frame): MemoKey | undefined {
    if (this.#runCount <= unkeptRuns && this.#runCount++ === unkeptRuns)
      this.#shape = shapeOf(this.#plan);
    const columns = this.#shape?.columns;
    if (columns === undefined || hasChangedSettings(frame.run)) return undefined;
    let key = "";
    for (const { depth, slot } of columns) {
      const value = (depth === 1 ? row : rowAround(frame, depth - 1))?.[slot];
      if (!isPlain(value)) return undefined;
      if (columns.length === 1) return value;
      key += value === null ? "-" : `${String(value).length}:${value}`;
    }
    return key;
  }

  find(key: MemoKey, frame: Frame): Result | undefined {
    return this.#shape?.results.find(frame)?.get(key);
  }

  keep(key: MemoKey, result: Result, frame: Frame): void {
    const { memory } = frame.run;
    const results = this.#shape?.results;
    const bytes = entryBytes + datumBytes(key) + this.#bytesOf(result);
    if (
      results === undefined ||
      bytes > entryBytesMax ||
      memory.bytes > memoryShareMax * memory.bytesMax
    )
      return;
    let byKey = results.find(frame);
    if (byKey === undefined) results.keep(frame, (byKey = new Map()));
    if (byKey.size >= entriesMax) return;
    byKey.set(key, result);
    results.grow(frame, bytes);
  }
}

function shapeOf<Result>(plan: QueryPlan): Shape<Result> | undefined {
  const columns = new Map<string, Shape<Result>["columns"][number]>();
  visitOuterColumns(plan, (depth, slot) => columns.set(`${depth} ${slot}`, { depth, slot }));
  if (columns.size > outerColumnsMax || isVolatilePlan(plan)) return undefined;
  return {
    columns: [...columns.values()],
    results: new SubqueryResult({ plan }),
  };
}

/** A `set_config` outside may change the time zone, or what `current_setting` gives, from row to row. */
export function hasChangedSettings({ context }: StatementRun): boolean {
  return context instanceof StatementContext && context.hasChangedSettings;
}

function rowAround(frame: Frame | undefined, depth: number): Row | undefined {
  return depth === 1 ? frame?.row : rowAround(frame?.outer, depth - 1);
}

/** A map takes -0 for 0. */
function isPlain(value: Datum | undefined): value is MemoKey {
  if (typeof value === "string") return value.length <= keyLengthMax;
  return (
    value === null || (value !== undefined && typeof value !== "object" && !Object.is(value, -0))
  );
}
