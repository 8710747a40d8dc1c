import type { QueryPlan } from "#sql/bind/query-plan.ts";
import type { Clock } from "#runtime/ports.ts";
import type { Blocks } from "./columns/block.ts";
import type { Frame } from "./frame.ts";
import type { Batch, Operator, RunSingle, ShortRun } from "./operator.ts";
import { shortRun } from "./short-run.ts";
import type { NodeMeasure } from "./node-measure.ts";
import type { StatementRun } from "./statement-run.ts";

/** An operator that counts its rows and time when the statement asks for it, and otherwise steps aside. */
export class MeasuredOperator implements Operator {
  readonly #plan: QueryPlan;
  readonly #inner: Operator;
  readonly runSingle: RunSingle | undefined;

  constructor(plan: QueryPlan, inner: Operator) {
    this.#plan = plan;
    this.#inner = inner;
    this.runSingle = inner.runSingle;
  }

  run(frame: Frame): AsyncIterable<Batch> {
    return measureParts(this.#plan, frame.run, this.#inner.run(frame), (batch) => batch.length);
  }

  runBlocks(frame: Frame): Blocks | undefined {
    const blocks = this.#inner.runBlocks?.(frame);
    return blocks && measureParts(this.#plan, frame.run, blocks, (part) => part.selection.count);
  }

  runShort(frame: Frame, rowsWanted: number): ShortRun {
    const isMeasured = frame.run.measures !== undefined;
    return isMeasured ? this.run(frame) : shortRun(this.#inner, frame, rowsWanted);
  }
}

/** Counts the rows and the time of a plan node that gives its rows in parts of any form. */
export function measureParts<Part>(
  plan: QueryPlan,
  { measures, measureClock }: StatementRun,
  parts: AsyncIterable<Part>,
  rowCountOf: (part: Part) => number,
): AsyncIterable<Part> {
  return measures === undefined || measureClock === undefined
    ? parts
    : measureEach(parts, rowCountOf, measureOf(measures, plan), measureClock);
}

async function* measureEach<Part>(
  parts: AsyncIterable<Part>,
  rowCountOf: (part: Part) => number,
  measure: NodeMeasure,
  clock: Clock,
): AsyncGenerator<Part> {
  measure.loops++;
  let startMs = clock.monotonicMs();
  let isFirst = true;
  for await (const part of parts) {
    const spentMs = clock.monotonicMs() - startMs;
    measure.totalMs += spentMs;
    if (isFirst) measure.startupMs += spentMs;
    isFirst = false;
    measure.rows += rowCountOf(part);
    yield part;
    startMs = clock.monotonicMs();
  }
  measure.totalMs += clock.monotonicMs() - startMs;
}

/** The same for rows that are found for many others at once: each of those is one loop. */
export async function measureLookup(
  plan: QueryPlan,
  { measures, measureClock }: StatementRun,
  lookup: () => Promise<readonly Batch[]>,
): Promise<readonly Batch[]> {
  if (measures === undefined || measureClock === undefined) return lookup();
  const startMs = measureClock.monotonicMs();
  const found = await lookup();
  const measure = measureOf(measures, plan);
  const spentMs = measureClock.monotonicMs() - startMs;
  measure.loops += found.length;
  measure.startupMs += spentMs;
  measure.totalMs += spentMs;
  for (const rows of found) measure.rows += rows.length;
  return found;
}

export function noteRowsRemoved(run: StatementRun, plan: QueryPlan, count: number): void {
  if (run.measures !== undefined) measureOf(run.measures, plan).rowsRemoved += count;
}

export function noteWholeScan(run: StatementRun, plan: QueryPlan): void {
  if (run.measures !== undefined) measureOf(run.measures, plan).wholeScans++;
}

function measureOf(measures: Map<QueryPlan, NodeMeasure>, plan: QueryPlan): NodeMeasure {
  let measure = measures.get(plan);
  if (measure === undefined) {
    measure = { startupMs: 0, totalMs: 0, rows: 0, loops: 0, rowsRemoved: 0, wholeScans: 0 };
    measures.set(plan, measure);
  }
  return measure;
}
