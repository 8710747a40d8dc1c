import type { Eventual } from "#base/and-then.ts";
import type { JoinPlan } from "#sql/bind/query-plan.ts";
import { isAtHand, shortBatches, shortRun } from "#sql/execute/short-run.ts";
import { smallSearch, Waves } from "#sql/execute/waves.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import { batchBytesMax, leastBytes } from "#sql/execute/batch-bytes.ts";
import { Frame } from "#sql/execute/frame.ts";
import { rowBytes } from "#sql/execute/memory-account.ts";
import {
  batchRowsMax,
  collectRows,
  evaluateNow,
  evaluateOne,
  joinedRow,
} from "#sql/execute/operator.ts";
import type { Batch, Compiled, Operator, ShortRun } from "#sql/execute/operator.ts";
import type { RowMaker } from "#sql/execute/operator.ts";
import type { ScanOperator } from "#sql/execute/scan-operator.ts";
import type { SubqueryMemo } from "#sql/execute/subquery-memo.ts";
import { rowTicks } from "#sql/execute/ticks.ts";

export interface JoinParts {
  readonly type: JoinPlan["type"];
  readonly left: Operator;
  readonly right: Operator;
  readonly condition: Compiled | undefined;
  readonly leftWidth: number;
  readonly rightWidth: number;
}

/**
 * Gathers the output of a join: what each left row does with its matches is the same whatever way
 * they were found.
 */
export class JoinOutput {
  readonly #type: JoinPlan["type"];
  readonly #rightNulls: readonly Datum[];
  readonly #leftNulls: readonly Datum[];
  #bytes = 0;
  rows: Row[] = [];
  /** Stands behind the rows that the present left row makes, if there is one. */
  leftNumber: Datum | undefined;

  constructor(parts: JoinParts) {
    this.#type = parts.type;
    this.#leftNulls = new Array<Datum>(parts.leftWidth).fill(null);
    this.#rightNulls = new Array<Datum>(parts.rightWidth).fill(null);
  }

  get isFull(): boolean {
    return this.rows.length >= batchRowsMax || this.#bytes >= batchBytesMax;
  }

  take(): Batch {
    const { rows } = this;
    this.rows = [];
    this.#bytes = 0;
    return rows;
  }

  /** Returns false when further matches of this left row do not matter. */
  match(left: Row, joined: Row): boolean {
    if (this.#type === "semi") this.#add(left);
    else if (this.#type !== "anti") this.#add(joined);
    return this.#type !== "semi" && this.#type !== "anti";
  }

  unmatchedLeft(left: Row): void {
    if (this.#type === "anti") this.#add(left);
    else if (this.#type === "left" || this.#type === "full") {
      this.#add(joinedRow(left, this.#rightNulls));
    }
  }

  unmatchedRight(right: Row): void {
    this.rows.push(joinedRow(this.#leftNulls, right));
  }

  get keepsUnmatchedRight(): boolean {
    return this.#type === "right" || this.#type === "full";
  }

  #add(row: Row): void {
    this.#bytes += leastBytes(row);
    this.rows.push(this.leftNumber === undefined ? row : joinedRow(row, [this.leftNumber]));
  }
}

/** Every pair, in the order left then right. The right side is read once and kept. */
export class NestedLoopOperator implements Operator {
  readonly #parts: JoinParts;

  constructor(parts: JoinParts) {
    this.#parts = parts;
  }

  async *run(frame: Frame): AsyncGenerator<Batch> {
    const { type, left, right, condition } = this.#parts;
    const { pacer } = frame.run;
    const output = new JoinOutput(this.#parts);
    const inner = await collectRows(right, frame, rowBytes);
    const isMatched = new Uint8Array(inner.rows.length);
    const givesNone =
      inner.rows.length === 0
        ? type === "inner" || type === "semi" || type === "right"
        : type === "anti" && condition === undefined;
    try {
      if (givesNone) return;
      for await (const batch of left.run(frame)) {
        for (const leftRow of batch) {
          let hasMatch = false;
          for (let at = 0; at < inner.rows.length; at++) {
            const rightRow = inner.rows[at] ?? [];
            const joined = joinedRow(leftRow, rightRow);
            if (condition !== undefined) {
              const pause = pacer.paceAfter(condition.rowWork);
              if (pause !== undefined) await pause;
              const verdict =
                condition.suspends || condition.hasSteps === true
                  ? evaluateNow(condition, joined, frame)
                  : condition.evaluate(joined, frame);
              if (
                verdict === false ||
                (verdict instanceof Promise ? await verdict : verdict) !== true
              )
                continue;
            }
            hasMatch = true;
            isMatched[at] = 1;
            if (!output.match(leftRow, joined)) break;
            if (output.isFull) yield output.take();
          }
          if (!hasMatch) output.unmatchedLeft(leftRow);
          if (output.isFull) yield output.take();
          const pause = pacer.paceAfter(rowTicks + inner.rows.length);
          if (pause !== undefined) await pause;
        }
      }
      if (output.keepsUnmatchedRight) {
        for (const [at, rightRow] of inner.rows.entries()) {
          if (isMatched[at] === 0) output.unmatchedRight(rightRow);
        }
      }
      if (output.rows.length > 0) yield output.take();
    } finally {
      frame.run.memory.shrink(inner.bytes);
    }
  }
}

const firstLateralRows = 16;
const memoRowsMax = 10;

/** Runs the right side again for each left row, which it sees as outer columns. */
export class LateralJoinOperator implements Operator {
  readonly #parts: JoinParts;
  readonly #goesInWaves: () => boolean;
  readonly #memo: SubqueryMemo<Batch> | undefined;

  constructor(parts: JoinParts, goesInWaves: () => boolean, memo?: SubqueryMemo<Batch>) {
    this.#memo = memo;
    this.#parts = parts;
    this.#goesInWaves = goesInWaves;
  }

  async *run(frame: Frame): AsyncGenerator<Batch> {
    const { type, left, condition } = this.#parts;
    const isFirstEnough = (type === "semi" || type === "anti") && condition === undefined;
    const rowsWanted = isFirstEnough ? 1 : Infinity;
    const output = new JoinOutput(this.#parts);
    // Each left row costs a search, and the operator above may want few rows. So the first batches are small.
    let rowsMin = firstLateralRows;
    const find = (leftRow: Row) => this.#find(leftRow, frame, rowsWanted);
    let waves: Waves<Row, Batch> | undefined;
    for await (const batch of shortBatches(left, frame)) {
      for (let at = 0; at < batch.length; at++) {
        const leftRow = batch[at] ?? [];
        const coming = waves?.resultFor(batch, at);
        const found = (coming instanceof Promise ? await coming : coming) ?? find(leftRow);
        const search = { leftRow, condition, output, hasMatch: false };
        if (!isAtHand(found)) {
          if (this.#goesInWaves())
            waves ??= new Waves(frame.run, (row) => fewRows(find(row), rowsWanted));
          for await (const rightRows of found) {
            const goesOn = matchAll(search, rightRows, frame);
            if (!(goesOn instanceof Promise ? await goesOn : goesOn)) break;
            if (output.isFull) yield output.take();
          }
        } else {
          const goesOn = matchAll(search, found, frame);
          if (goesOn instanceof Promise) await goesOn;
        }
        if (!search.hasMatch) output.unmatchedLeft(leftRow);
        if (output.rows.length >= rowsMin || output.isFull) {
          rowsMin = Math.min(2 * rowsMin, batchRowsMax);
          yield output.take();
        }
        const { pacer } = frame.run;
        const pause = isAtHand(found)
          ? pacer.paceAfter(rowTicks * (1 + found.length))
          : pacer.pace();
        if (pause !== undefined) await pause;
      }
    }
    if (output.rows.length > 0) yield output.take();
  }

  #find(leftRow: Row, frame: Frame, rowsWanted: number): ShortRun {
    const memo = this.#memo;
    const key = memo?.keyOf(leftRow, frame);
    const earlier = key === undefined ? undefined : memo?.find(key, frame);
    const found =
      earlier ?? shortRun(this.#parts.right, new Frame(frame.run, frame, leftRow), rowsWanted);
    if (memo === undefined || key === undefined || earlier !== undefined) return found;
    const keep = (rows: Batch): void => memo.keep(key, rows, frame);
    if (!isAtHand(found)) return keptIfFew(found, keep);
    if (found.length <= memoRowsMax) keep(found);
    return found;
  }
}

/** Nothing is kept of a run that is not read to its end. */
async function* keptIfFew(
  batches: AsyncIterable<Batch>,
  keep: (rows: Batch) => void,
): AsyncGenerator<Batch> {
  let rows: Batch = [];
  for await (const batch of batches) {
    if (rows.length <= memoRowsMax) rows = rows.concat(batch);
    yield batch;
  }
  if (rows.length <= memoRowsMax) keep(rows);
}

/** Undefined if there are too many to keep. */
async function fewRows(found: ShortRun, rowsWanted: number): Promise<Batch | undefined> {
  if (isAtHand(found)) return found;
  const rows: Row[] = [];
  let bytes = 0;
  for await (const batch of found) {
    for (const row of batch) {
      rows.push(row);
      bytes += leastBytes(row);
    }
    if (rows.length >= rowsWanted) break;
    if (rows.length >= smallSearch.rowsMax || bytes > smallSearch.bytesMax) return undefined;
  }
  return rows;
}

/** The way of one left row through its right rows. */
interface Search extends Pick<JoinParts, "condition"> {
  readonly leftRow: Row;
  readonly output: JoinOutput;
  hasMatch: boolean;
}

/** False when further right rows do not matter. */
function matchAll(search: Search, rightRows: readonly Row[], frame: Frame): Eventual<boolean> {
  const { leftRow, condition } = search;
  for (let at = 0; at < rightRows.length; at++) {
    const joined = joinedRow(leftRow, rightRows[at] ?? []);
    const verdict = condition === undefined ? true : evaluateOne(condition, joined, frame);
    if (verdict instanceof Promise) return matchLater(search, verdict, rightRows.slice(at), frame);
    if (!judge(search, verdict, joined)) return false;
  }
  return true;
}

/** `first` is the condition's result for the first of the rows. */
async function matchLater(
  search: Search,
  first: Promise<Datum>,
  rightRows: readonly Row[],
  frame: Frame,
): Promise<boolean> {
  const { leftRow, condition } = search;
  for (const [at, rightRow] of rightRows.entries()) {
    const joined = joinedRow(leftRow, rightRow);
    const verdict =
      at === 0 || condition === undefined ? first : evaluateOne(condition, joined, frame);
    if (!judge(search, await verdict, joined)) return false;
  }
  return true;
}

function judge(search: Search, verdict: Datum, joined: Row): boolean {
  if (verdict !== true) return true;
  search.hasMatch = true;
  return search.output.match(search.leftRow, joined);
}

/** Reads the right rows by key, with one request for each batch of left rows. */
export class LookupJoinOperator implements Operator {
  readonly #parts: JoinParts;
  readonly #scan: ScanOperator;
  readonly #output: RowMaker | undefined;

  /** `output`: what a lateral subquery makes of the rows that it finds; absent: they are taken as they are. */
  constructor(parts: JoinParts, scan: ScanOperator, output?: RowMaker) {
    this.#parts = parts;
    this.#scan = scan;
    this.#output = output;
  }

  async *run(frame: Frame): AsyncGenerator<Batch> {
    const { left, condition } = this.#parts;
    const output = new JoinOutput(this.#parts);
    for await (const batch of shortBatches(left, frame)) {
      let found: readonly Batch[] = [];
      let foundFrom = 0;
      for (let at = 0; at < batch.length; at++) {
        if (at === foundFrom + found.length) {
          found = await this.#scan.lookup(at === 0 ? batch : batch.slice(at), frame);
          foundFrom = at;
        }
        const leftRow = batch[at] ?? [];
        const own = found[at - foundFrom] ?? [];
        const rightRows =
          this.#output === undefined
            ? own
            : await this.#output.makeBatch(own, new Frame(frame.run, frame, leftRow));
        let hasMatch = false;
        for (const rightRow of rightRows) {
          const joined = joinedRow(leftRow, rightRow);
          if (condition !== undefined && (await evaluateOne(condition, joined, frame)) !== true) {
            continue;
          }
          hasMatch = true;
          if (!output.match(leftRow, joined)) break;
          if (output.isFull) yield output.take();
        }
        if (!hasMatch) output.unmatchedLeft(leftRow);
      }
      if (output.rows.length > 0) yield output.take();
      const pause = frame.run.pacer.pace();
      if (pause !== undefined) await pause;
    }
  }
}
