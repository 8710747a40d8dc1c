import { andThen, type Eventual } from "#base/and-then.ts";
import { assert } from "#base/assert.ts";
import { SqlError } from "#base/errors.ts";
import { once } from "#base/once.ts";
import { isOfRowAlone, takesLocks } from "#sql/bind/expression-walk.ts";
import type { Expression, SortKey } from "#sql/bind/expression.ts";
import type { FilterPlan } from "#sql/bind/query-plan.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import { SqlRecord } from "#sql/types/datum.ts";
import type { SetReturningFunction } from "#sql/types/function.ts";
import { batchBytesMax, leastBytes } from "./batch-bytes.ts";
import type { Blocks } from "./columns/block.ts";
import { filterBlocks, projectBlocks } from "./columns/block-operators.ts";
import {
  compileBlockMaker,
  compileColumnFilter,
  listFitsBlock,
  type BlockMaker,
  type ColumnFilter,
  type Compile,
} from "./columns/compute/compile-columns.ts";
import { FailedBatch } from "./failed-batch.ts";
import type { Frame } from "./frame.ts";
import { nextCheckedRow, rowsOfCall } from "./long-calls.ts";
import { noteRowsRemoved } from "./measure.ts";
import { rowBytes } from "./memory-account.ts";
import { batchesOf, batchRowsMax, evaluateOne, filterBatch, RowMaker } from "./operator.ts";
import type { Batch, Compiled, Operator, RunSingle, ShortRun } from "./operator.ts";
import { rowOrder } from "./row-order.ts";
import { isHeavy } from "./row-work.ts";
import { BatchBuilder } from "./set-operators.ts";
import { firstRows, inBatches, isAtHand, nowOrLater, shortRun } from "./short-run.ts";
import { callTicks, lookTicksMax, ticksOf, ticksOfRow } from "./ticks.ts";
import { mayRunAhead } from "./waves.ts";

export class ValuesOperator implements Operator {
  readonly #rows: readonly RowMaker[];
  readonly runSingle: RunSingle | undefined;

  constructor(rows: readonly RowMaker[]) {
    this.#rows = rows;
    const only = rows.length === 1 ? rows[0] : undefined;
    this.runSingle = only && ((frame) => andThen(only.make(frame.row, frame), (row) => [row]));
  }

  async *run(frame: Frame): AsyncGenerator<Batch> {
    let rows: Row[] = [];
    let bytes = 0;
    for (const maker of this.#rows) {
      const making = maker.make(frame.row, frame);
      const row = making instanceof Promise ? await making : making;
      bytes += leastBytes(row);
      if (rows.push(row) < batchRowsMax && bytes < batchBytesMax) continue;
      yield rows;
      rows = [];
      bytes = 0;
      const pause = frame.run.pacer.pace();
      if (pause !== undefined) await pause;
    }
    if (rows.length > 0) yield rows;
  }
}

export class FilterOperator implements Operator {
  readonly #plan: FilterPlan;
  readonly #input: Operator;
  readonly #condition: Compiled;
  /** Of the rows that are tested before any is handed on. */
  readonly #rowsMax: number;
  readonly #overBlocks: () => ColumnFilter | undefined;

  constructor(plan: FilterPlan, input: Operator, compile: Compile) {
    const { condition } = plan;
    this.#plan = plan;
    this.#input = input;
    this.#condition = compile(condition);
    this.#rowsMax = takesLocks(condition) ? 1 : Infinity;
    this.#overBlocks = once(() =>
      isOfRowAlone(condition) ? compileColumnFilter(condition, compile) : undefined,
    );
  }

  runBlocks(frame: Frame): Blocks | undefined {
    const filter = this.#overBlocks();
    const blocks = filter && this.#input.runBlocks?.(frame);
    return filter && blocks && filterBlocks(blocks, filter, this.#plan, frame);
  }

  run(frame: Frame): AsyncGenerator<Batch> {
    return this.#over(this.#input.run(frame), frame);
  }

  runShort(frame: Frame): ShortRun {
    const input = this.#rowsMax === 1 ? this.#input.run(frame) : shortRun(this.#input, frame);
    if (!isAtHand(input)) return this.#over(input, frame);
    return nowOrLater(filterBatch(this.#condition, input, frame));
  }

  async *#over(input: AsyncIterable<Batch>, frame: Frame): AsyncGenerator<Batch> {
    for await (const batch of input) {
      for (const rows of batchesOf(batch, this.#rowsMax)) {
        const kept = await filterBatch(this.#condition, rows, frame);
        noteRowsRemoved(frame.run, this.#plan, rows.length - kept.length);
        if (kept.length > 0) yield kept;
      }
    }
  }
}

/** Values that are computed in one go: of a wide row many fewer rows than a batch has. */
const valuesMax = 16_384;

export class ProjectOperator implements Operator {
  readonly #input: Operator;
  readonly #expressions: RowMaker;
  readonly #rowsMax: number;
  readonly runSingle: RunSingle | undefined;
  readonly #overBlocks: () => BlockMaker | undefined;
  readonly #goesInWaves: () => boolean;

  constructor(input: Operator, list: readonly Expression[], compile: Compile) {
    const expressions = new RowMaker(list.map(compile));
    this.#overBlocks = once(() =>
      !isHeavy(expressions) && listFitsBlock(list) ? compileBlockMaker(list, compile) : undefined,
    );
    this.#input = input;
    this.#expressions = expressions;
    this.#goesInWaves = once(() => expressions.suspends && list.every(mayRunAhead));
    this.#rowsMax = list.some(takesLocks) ? 1 : Math.ceil(valuesMax / expressions.rowWork);
    const { runSingle } = input;
    this.runSingle =
      runSingle &&
      ((frame) => andThen(runSingle(frame), (rows) => expressions.makeBatch(rows, frame)));
  }

  runBlocks(frame: Frame): Blocks | undefined {
    const make = this.#overBlocks();
    const blocks = make && this.#input.runBlocks?.(frame);
    return make && blocks && projectBlocks(blocks, make, frame);
  }

  run(frame: Frame): AsyncGenerator<Batch> {
    return this.#over(this.#input.run(frame), frame);
  }

  runShort(frame: Frame, rowsWanted: number): ShortRun {
    const input = shortRun(this.#input, frame, rowsWanted);
    if (!isAtHand(input)) return this.#over(input, frame, rowsWanted);
    if (input.length === 0) return input;
    const rows = firstRows(input, rowsWanted);
    const withRest = (made: Batch | FailedBatch): ShortRun => {
      if (made instanceof FailedBatch) return made.batches();
      return made.length === rows.length
        ? made
        : inBatches(made, this.#over([rows.slice(made.length)], frame));
    };
    return nowOrLater(andThen(this.#makeSome(rows, 0, frame), withRest));
  }

  async *#over(
    input: AsyncIterable<Batch> | readonly Batch[],
    frame: Frame,
    rowsWanted = Infinity,
  ): AsyncGenerator<Batch> {
    let left = rowsWanted;
    for await (const all of input) {
      const batch = firstRows(all, left);
      for (let from = 0; from < batch.length;) {
        const making = this.#makeSome(batch, from, frame);
        const made = making instanceof Promise ? await making : making;
        if (made instanceof FailedBatch) return yield* made.batches();
        from += made.length;
        yield made;
        const pause = frame.run.pacer.pace();
        if (pause !== undefined) await pause;
      }
      if ((left -= batch.length) === 0) return;
    }
  }

  #makeSome(batch: Batch, from: number, frame: Frame): Eventual<Batch | FailedBatch> {
    const expressions = this.#expressions;
    const waves =
      from + 2 < batch.length && this.#goesInWaves() ? expressions.wavesIn(frame) : undefined;
    return andThen(expressions.make(batch[from] ?? [], frame), (first) => {
      if (from + 1 === batch.length) return [first];
      // Only the first row is measured in full, as that of a computed document has to be.
      const count = Math.min(this.#rowsMax, batchBytesMax / rowBytes(first));
      const others = batch.slice(from + 1, from + Math.ceil(count));
      const made: Datum[][] = [];
      const all = (): Batch => [first].concat(made);
      try {
        const making = expressions.makeSome(others, frame, waves, made);
        if (!(making instanceof Promise)) return all();
        return making.then(all, (error: unknown) => FailedBatch.orThrow(all(), error));
      } catch (error) {
        return FailedBatch.orThrow(all(), error);
      }
    });
  }
}

/** A set-returning function with its arguments, or a plain expression. */
export type SetItem =
  | { readonly kind: "scalar"; readonly expression: Compiled }
  | { readonly kind: "set"; readonly fn: SetReturningFunction; readonly args: RowMaker };

/** An iterator that may have to wait for a row. */
interface SetRows {
  next(): Eventual<IteratorResult<Row>>;
}

/** The rows of a set function for one input row; none on a null argument of a strict one. */
function setRows(fn: SetReturningFunction, args: Row, frame: Frame): Eventual<SetRows> {
  if (fn.strict && args.includes(null)) return [][Symbol.iterator]();
  const ticks = args.reduce<number>((sum, value) => sum + ticksOf(value), 0);
  frame.pacer.count(callTicks + ticks);
  return andThen(rowsOfCall(fn, args, ticks, frame.run), (rows): SetRows => {
    const each = rows[Symbol.iterator]();
    return fn.checksDomains === true ? { next: () => nextCheckedRow(each, frame.run) } : each;
  });
}

function openSet(item: SetItem & { kind: "set" }, row: Row, frame: Frame): Eventual<SetRows> {
  const args = item.args.make(row, frame);
  if (args instanceof Promise) return args.then((made) => setRows(item.fn, made, frame));
  return setRows(item.fn, args, frame);
}

/** Set-returning functions in the select list: they run in step, shorter ones end in nulls. */
export class ProjectSetOperator implements Operator {
  readonly #input: Operator;
  readonly #items: readonly SetItem[];

  constructor(input: Operator, items: readonly SetItem[]) {
    this.#input = input;
    this.#items = items;
  }

  async *run(frame: Frame): AsyncGenerator<Batch> {
    const output = new BatchBuilder();
    for await (const batch of this.#input.run(frame)) {
      for (const row of batch) {
        const scalars: Datum[] = [];
        const sets: (SetRows | undefined)[] = [];
        for (const item of this.#items) {
          const isSet = item.kind === "set";
          const scalar = isSet ? null : evaluateOne(item.expression, row, frame);
          scalars.push(scalar instanceof Promise ? await scalar : scalar);
          const set = isSet ? openSet(item, row, frame) : undefined;
          sets.push(set instanceof Promise ? await set : set);
        }
        for (;;) {
          let hasRow = false;
          const made = scalars.slice();
          for (let at = 0; at < sets.length; at++) {
            const next = sets[at]?.next();
            const step = next instanceof Promise ? await next : next;
            if (step === undefined || step.done === true) continue;
            hasRow = true;
            made[at] = setValue(step.value, this.#items[at]);
          }
          if (!hasRow) break;
          output.add(made);
          const { isFull } = output;
          if (isFull) yield output.take();
          const pause = isFull ? frame.pacer.pace() : frame.pacer.paceAfter(ticksOfRow(made));
          if (pause !== undefined) await pause;
        }
      }
    }
    if (!output.isEmpty) yield output.take();
  }
}

/** In a select list a function of several columns gives one record. */
function setValue(row: Row, item: SetItem | undefined): Datum {
  if (item?.kind !== "set") return row[0] ?? null;
  const { columns, rowTypeOid } = item.fn;
  if (columns.length <= 1 && rowTypeOid === undefined) return row[0] ?? null;
  return new SqlRecord(
    row,
    columns.map((column) => column.typeOid),
    columns.map((column) => column.name),
    rowTypeOid,
  );
}

export interface FunctionSource {
  readonly item: SetItem;
  readonly width: number;
}

/** FROM f(…), ROWS FROM (f(…), g(…)), WITH ORDINALITY. */
export class FunctionScanOperator implements Operator {
  readonly #sources: readonly FunctionSource[];
  readonly #withOrdinality: boolean;
  readonly #width: number;

  constructor(sources: readonly FunctionSource[], withOrdinality: boolean) {
    this.#sources = sources;
    this.#withOrdinality = withOrdinality;
    this.#width = sources.reduce((sum, { width }) => sum + width, withOrdinality ? 1 : 0);
  }

  async *run(frame: Frame): AsyncGenerator<Batch> {
    const sets: SetRows[] = [];
    for (const source of this.#sources) sets.push(await openSource(source, frame));
    yield* this.#batches(sets, frame, []);
  }

  runShort(frame: Frame): ShortRun {
    const [only] = this.#sources;
    if (only?.item.kind !== "set" || this.#sources.length > 1) return this.run(frame);
    if (only.item.fn.checksDomains === true) return this.run(frame);
    const set = openSource(only, frame);
    const rows: Datum[][] = [];
    let ticks = 0;
    while (!(set instanceof Promise) && rows.length < shortRowsMax && ticks < lookTicksMax) {
      const step = set.next();
      assert(!(step instanceof Promise), "a function that checks no domains waits for a row");
      if (step.done === true) return rows;
      const made = new Array<Datum>(this.#width);
      for (let slot = 0; slot < only.width; slot++) made[slot] = step.value[slot] ?? null;
      if (this.#withOrdinality) made[only.width] = BigInt(rows.length + 1);
      rows.push(made);
      ticks += ticksOfRow(made);
    }
    return this.#batches([set], frame, rows);
  }

  /** `first`: the rows that have been made of the sets so far. */
  async *#batches(
    opened: readonly Eventual<SetRows>[],
    frame: Frame,
    first: readonly Datum[][],
  ): AsyncGenerator<Batch> {
    const sets: SetRows[] = [];
    for (const set of opened) sets.push(set instanceof Promise ? await set : set);
    const output = new BatchBuilder();
    for (const row of first) output.add(row);
    const widths = this.#sources.map(({ width }) => width);
    for (let number = first.length + 1; ; number++) {
      const made = new Array<Datum>(this.#width);
      let filled = 0;
      let hasRow = false;
      for (let at = 0; at < sets.length; at++) {
        const next = sets[at]?.next();
        const step = next instanceof Promise ? await next : next;
        const row = step?.done === true ? undefined : step?.value;
        hasRow ||= row !== undefined;
        for (let slot = 0; slot < (widths[at] ?? 0); slot++) made[filled++] = row?.[slot] ?? null;
      }
      if (!hasRow) break;
      if (this.#withOrdinality) made[filled] = BigInt(number);
      output.add(made);
      const { isFull } = output;
      if (isFull) yield output.take();
      const pause = isFull ? frame.pacer.pace() : frame.pacer.paceAfter(ticksOfRow(made));
      if (pause !== undefined) await pause;
    }
    if (!output.isEmpty) yield output.take();
  }
}

/** Fewer than a batch has. */
const shortRowsMax = 256;

function openSource({ item, width }: FunctionSource, frame: Frame): Eventual<SetRows> {
  if (item.kind === "set") return openSet(item, frame.row, frame);
  return andThen(evaluateOne(item.expression, frame.row, frame), (value): SetRows => {
    const row = width > 1 && value instanceof SqlRecord ? value.fields : [value];
    return [row][Symbol.iterator]();
  });
}

interface Page {
  readonly offset: number;
  readonly limit: number;
}

/** LIMIT and OFFSET; WITH TIES goes on while the sort keys stay the same. */
export class LimitOperator implements Operator {
  readonly #input: Operator;
  readonly #limit: Compiled | undefined;
  readonly #offset: Compiled | undefined;
  readonly #ties: { readonly keys: RowMaker; readonly sortKeys: readonly SortKey[] } | undefined;

  constructor(
    input: Operator,
    limit: Compiled | undefined,
    offset: Compiled | undefined,
    ties: { readonly keys: RowMaker; readonly sortKeys: readonly SortKey[] } | undefined,
  ) {
    this.#input = input;
    this.#limit = limit;
    this.#offset = offset;
    this.#ties = ties;
  }

  async *run(frame: Frame): AsyncGenerator<Batch> {
    const page = await this.#page(frame);
    if (page.limit > 0) yield* this.#over(this.#input.run(frame), page, frame);
  }

  runShort(frame: Frame): ShortRun {
    if (this.#ties !== undefined) return this.run(frame);
    const rowsOf = (page: Page): ShortRun => {
      const end = page.offset + page.limit;
      const input = page.limit === 0 ? [] : shortRun(this.#input, frame, end);
      return isAtHand(input) ? input.slice(page.offset, end) : this.#over(input, page, frame);
    };
    return nowOrLater(andThen(this.#page(frame), rowsOf));
  }

  async *#over(input: AsyncIterable<Batch>, page: Page, frame: Frame): AsyncGenerator<Batch> {
    let { offset: toSkip, limit: left } = page;
    let last: Row | undefined;
    const order = this.#ties === undefined ? undefined : rowOrder(this.#ties.sortKeys);
    for await (const batch of input) {
      let rows = batch;
      if (toSkip > 0) {
        const skipped = Math.min(toSkip, rows.length);
        toSkip -= skipped;
        rows = rows.slice(skipped);
        if (rows.length === 0) continue;
      }
      const taken = rows.length <= left ? rows : rows.slice(0, left);
      left -= taken.length;
      if (taken.length > 0) {
        yield taken;
        last = taken.at(-1);
      }
      if (left > 0) continue;
      if (this.#ties === undefined || order === undefined || last === undefined) return;
      const lastKeys = await this.#ties.keys.make(last, frame);
      const ties: Row[] = [];
      for (const row of rows.slice(taken.length)) {
        if (order(await this.#ties.keys.make(row, frame), lastKeys) !== 0) {
          if (ties.length > 0) yield ties;
          return;
        }
        ties.push(row);
      }
      if (ties.length > 0) yield ties;
    }
  }

  /** NULL means no limit, and no offset. */
  #page(frame: Frame): Eventual<Page> {
    return andThen(this.#offset && evaluateOne(this.#offset, frame.row, frame), (skipped) => {
      const offset = Number(skipped ?? 0);
      if (offset < 0) {
        throw new SqlError(
          "invalid_row_count_in_result_offset_clause",
          "OFFSET must not be negative",
        );
      }
      return andThen(this.#limit && evaluateOne(this.#limit, frame.row, frame), (count) => {
        const limit = Number(count ?? Infinity);
        if (limit >= 0) return { offset, limit };
        throw new SqlError("invalid_row_count_in_limit_clause", "LIMIT must not be negative");
      });
    });
  }
}
