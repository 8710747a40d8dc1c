import { batchBytesMax, leastBytes } from "#sql/execute/batch-bytes.ts";
import { rowsAt, type SelectedRows } from "#sql/execute/columns/block.ts";
import type { Column } from "#sql/execute/columns/column.ts";
import { AggregateColumn } from "#sql/execute/columns/column-aggregates.ts";
import type { BlockMaker } from "#sql/execute/columns/compute/compile-columns.ts";
import { KeyCache } from "#sql/execute/columns/key-cache.ts";
import { eachPaced } from "#sql/execute/each-paced.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import { DistinctRows } from "#sql/execute/distinct-rows.ts";
import type { Frame } from "#sql/execute/frame.ts";
import { KeptBytes } from "#sql/execute/kept-bytes.ts";
import { rowBytes } from "#sql/execute/memory-account.ts";
import { evaluateOne, type Batch } from "#sql/execute/operator.ts";
import { rowOrder } from "#sql/execute/row-order.ts";
import { RowSorter } from "#sql/execute/row-sorter.ts";
import type { CompiledAggregate } from "./compiled-aggregate.ts";
import type { FewGroups } from "./few-groups.ts";
import { newGroupStates, resultOf, type GroupStates } from "./group-states.ts";
import { rowTicks, ticksOfRow } from "#sql/execute/ticks.ts";
import { Percentiles } from "./percentiles.ts";

/**
 * One aggregate in all groups of a run.
 *
 *   row ── FILTER ── arguments ── [DISTINCT] ──┬── the group's state
 *                                              └── sorted by group and ORDER BY ── one group after the other
 *
 * An aggregate that keeps its arguments, as array_agg does, takes the lower way wherever there are groups and a disk. So a
 * group takes no more memory once it has been begun, and only the values of one of them have to fit at a time.
 */
export class RunningAggregate {
  readonly #aggregate: CompiledAggregate;
  readonly #frame: Frame;
  readonly #hasGroups: boolean;
  /** Of the arguments that accumulators keep. */
  readonly #memory: KeptBytes;
  readonly #distinct: DistinctRows | undefined;
  readonly #states: GroupStates | undefined;
  readonly #sorter: RowSorter | undefined;
  #sorted: AsyncIterator<Batch> | undefined;
  /** Sorted entries that no group has taken yet. */
  #ahead: Batch = [];
  #aheadAt = 0;
  #column: AggregateColumn | undefined;
  #repeats: KeyCache | undefined;
  /** Stands in for the sorter while it has taken all blocks. */
  #percentiles: Percentiles | undefined;
  #needsSorter = false;

  constructor(aggregate: CompiledAggregate, frame: Frame, hasGroups: boolean) {
    const { run } = frame;
    const { call, distinct, isOrdered, order, orderInGroup } = aggregate;
    this.#aggregate = aggregate;
    this.#frame = frame;
    this.#hasGroups = hasGroups;
    this.#memory = new KeptBytes(run);
    this.#distinct = distinct && new DistinctRows(distinct, run);
    const isSorted =
      isOrdered || (call.fn.keepsArguments && hasGroups && run.spill?.isOpen === true);
    if (isSorted) this.#sorter = new RowSorter(hasGroups ? order : orderInGroup, run);
    else this.#states = newGroupStates(call);
  }

  get groupBytes(): number {
    return this.#states?.groupBytes ?? 0;
  }

  takeGrowth(): number {
    return this.#states?.takeGrowth?.() ?? 0;
  }

  addGroup(): void {
    this.#states?.addGroup();
  }

  /** `groups` has the group of each row, or -1 for one that waits. */
  add(rows: Batch, groups: readonly number[]): Promise<void> | undefined {
    const { args, filter } = this.#aggregate;
    const states = this.#states;
    const mayWait =
      args.suspends || args.hasSteps || filter?.suspends === true || filter?.hasSteps === true;
    if (states === undefined || this.#distinct !== undefined || mayWait) {
      return this.#addEntries(rows, groups);
    }
    const frame = this.#frame;
    const { strict } = this.#aggregate.call.fn;
    const values: Datum[] = [];
    const rowWork = args.rowWork + (filter?.rowWork ?? 0);
    return eachPaced(rows, frame.pacer, (row, at) => {
      frame.pacer.count(rowWork);
      const group = groups[at] ?? -1;
      if (group < 0 || (filter !== undefined && filter.evaluate(row, frame) !== true)) return;
      const hasNull = args.fill(row, frame, values);
      if (!strict || !hasNull) this.#accumulate(states, group, values);
    });
  }

  /** Like `add`; `groupOf` goes by place. Returns false, with nothing done, if it needs rows. */
  async addBlock(
    { block, selection }: SelectedRows,
    groupOf: Uint32Array,
    few: FewGroups,
  ): Promise<boolean> {
    const { call, distinct, percentile } = this.#aggregate;
    if (percentile !== undefined)
      return this.#addPercentiles(percentile, { block, selection }, groupOf);
    const frame = this.#frame;
    const states = this.#states;
    // Arguments that are kept have to be counted one by one.
    const aggregate = call.fn.keepsArguments ? undefined : this.#aggregate.overBlocks();
    if (aggregate === undefined || states === undefined) return false;
    if (distinct === undefined) {
      this.#column ??= new AggregateColumn(aggregate, few, states);
      await this.#column.add(block, selection, groupOf, frame);
      return true;
    }
    if (aggregate.columns === undefined) return false;
    const own = selection.copy();
    await aggregate.filter?.(block, own, frame);
    if (own.count === 0) return true;
    const { rowCount, columns: args } = await aggregate.columns(block, own, frame);
    const values = new Int32Array(groupOf.buffer, groupOf.byteOffset, rowCount);
    const groups: Column = { kind: "numbers", form: "number", values, nulls: undefined };
    const entries = { rowCount, columns: [...args, groups] };
    this.#repeats ??= new KeyCache(distinct.columns.slice(0, this.#hasGroups ? undefined : -1));
    this.#repeats.dropRepeats(entries, own);
    const rows = rowsAt(entries, own, 0, own.count);
    await this.#keepDistinct(call.fn.strict ? rows.filter((row) => !row.includes(null)) : rows);
    return true;
  }

  /** Call it after the last row, and before the first result. */
  async finish(): Promise<void> {
    for await (const entries of this.#distinct?.rest() ?? []) await this.#keep(entries);
    this.#sorted = this.#sorter?.sorted();
  }

  /** Of each group once, in the order of their numbers. `groupRow` stands for the group where there are direct arguments. */
  result(group: number, groupRow: Row): Datum | Promise<Datum> {
    if (this.#states !== undefined) return this.#states.result(group, this.#frame.run);
    return this.#sortedResult(group, groupRow);
  }

  /** Without groups, DISTINCT and ORDER BY, this is all that `close` has to do. */
  releaseArguments(): void {
    this.#memory.release();
  }

  async close(): Promise<void> {
    this.releaseArguments();
    this.#percentiles?.memory.release();
    await this.#distinct?.close();
    await this.#sorter?.close();
  }

  async #addPercentiles(
    valuesOf: BlockMaker,
    rows: SelectedRows,
    groupOf: Uint32Array,
  ): Promise<boolean> {
    if (this.#needsSorter) return false;
    const percentiles = (this.#percentiles ??= new Percentiles(valuesOf, this.#frame));
    if (await percentiles.add(rows, groupOf)) return true;
    this.#needsSorter = true;
    for (const entries of percentiles.entries()) {
      await this.#sorter?.add(entries);
      await this.#frame.pacer.pace();
    }
    percentiles.memory.release();
    this.#percentiles = undefined;
    return false;
  }

  #accumulate(states: GroupStates, group: number, args: Row): void {
    if (this.#aggregate.call.fn.keepsArguments) this.#memory.grow(rowBytes(args));
    states.add(group, args, this.#frame.run.context);
  }

  async #addEntries(rows: Batch, groups: readonly number[]): Promise<void> {
    const { call, args, filter, orderKeys, direct } = this.#aggregate;
    const frame = this.#frame;
    const states = this.#distinct === undefined ? this.#states : undefined;
    const entries: Row[] = [];
    let bytes = 0;
    for (let at = 0; at < rows.length; at++) {
      const group = groups[at] ?? -1;
      const row = rows[at] ?? [];
      if (group < 0) continue;
      const pause = frame.pacer.paceAfter(rowTicks);
      if (pause !== undefined) await pause;
      const passes = filter === undefined || evaluateOne(filter, row, frame);
      if ((passes instanceof Promise ? await passes : passes) !== true) continue;
      const making = args.make(row, frame);
      const values = making instanceof Promise ? await making : making;
      if (call.fn.strict && values.includes(null)) continue;
      const ordering = orderKeys.make(row, frame);
      const keys = ordering instanceof Promise ? await ordering : ordering;
      if (direct !== undefined && call.fn.strict && keys.includes(null)) continue;
      if (states !== undefined) {
        this.#accumulate(states, group, values);
        continue;
      }
      const entry = entryOf(values, group, keys);
      entries.push(entry);
      bytes += leastBytes(entry);
      if (bytes < batchBytesMax) continue;
      await this.#keepDistinct(entries.splice(0));
      bytes = 0;
    }
    await this.#keepDistinct(entries);
  }

  async #keepDistinct(entries: Batch): Promise<void> {
    await this.#keep((await this.#distinct?.take(entries)) ?? entries);
  }

  async #keep(entries: Batch): Promise<void> {
    const states = this.#states;
    const { width } = this.#aggregate.args;
    if (states === undefined) return this.#sorter?.add(entries);
    const { pacer } = this.#frame;
    return eachPaced(entries, pacer, (entry) => {
      pacer.count(ticksOfRow(entry));
      this.#accumulate(states, Number(entry[width]), entry.slice(0, width));
    });
  }

  async #sortedResult(group: number, groupRow: Row): Promise<Datum> {
    const { call, args, direct } = this.#aggregate;
    const { run } = this.#frame;
    const { orderedSet } = call.fn;
    // The group before has been handed on.
    this.#memory.release();
    if (orderedSet === undefined || direct === undefined) {
      const accumulator = call.fn.newAccumulator();
      await this.#takeEntries(group, (entry) => {
        accumulator.add(entry.slice(0, args.width), run.context);
      });
      return resultOf(accumulator, run);
    }
    const values = await direct.make(groupRow, this.#frame);
    const compare = rowOrder(call.orderBy);
    const ranked = this.#percentiles?.rowsOf(group, call.orderBy[0]?.descending === true);
    if (ranked !== undefined) {
      await run.pacer.paceAfter(ranked.count);
      return orderedSet.compute({ compare, ...ranked }, values);
    }
    const rows: Row[] = [];
    await this.#takeEntries(group, (entry) => rows.push(entry.slice(1)));
    return orderedSet.compute({ count: rows.length, row: (at) => rows[at] ?? [], compare }, values);
  }

  async #takeEntries(group: number, take: (entry: Row) => void): Promise<void> {
    const { call, args } = this.#aggregate;
    const isCounted = call.fn.keepsArguments && this.#sorter?.hasRuns === true;
    for (;;) {
      if (this.#aheadAt === this.#ahead.length) {
        const next = await this.#sorted?.next();
        if (next === undefined || next.done === true) return;
        this.#ahead = next.value;
        this.#aheadAt = 0;
      }
      const entry = this.#ahead[this.#aheadAt];
      if (entry?.[args.width] !== group) return;
      this.#aheadAt++;
      if (isCounted) this.#memory.grow(rowBytes(entry));
      take(entry);
    }
  }
}

function entryOf(args: Row, group: number, keys: Row): Row {
  const entry = new Array<Datum>(args.length + 1 + keys.length);
  for (let at = 0; at < args.length; at++) entry[at] = args[at] ?? null;
  entry[args.length] = group;
  for (let at = 0; at < keys.length; at++) entry[args.length + 1 + at] = keys[at] ?? null;
  return entry;
}
