import type { Eventual } from "#base/and-then.ts";
import { once } from "#base/once.ts";
import type { SpillSpace } from "#runtime/spill-space.ts";
import { rowAt, rowsAt, type ColumnBlock, type SelectedRows } from "#sql/execute/columns/block.ts";
import { fixedColumn } from "#sql/execute/columns/column.ts";
import { KeyCache } from "#sql/execute/columns/key-cache.ts";
import type { Selection } from "#sql/execute/columns/selection.ts";
import { ticksOfRow } from "#sql/execute/ticks.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import type { Frame } from "#sql/execute/frame.ts";
import { KeptBytes } from "#sql/execute/kept-bytes.ts";
import { datumBytes, rowBytes } from "#sql/execute/memory-account.ts";
import { batchRowsMax, type Batch, type KeyedBatch } from "#sql/execute/operator.ts";
import { RowTable, type RowKey } from "#sql/execute/row-table.ts";
import { Partitions } from "#sql/execute/spill/partitions.ts";
import type { CompiledAggregate } from "./compiled-aggregate.ts";
import { FewGroups } from "./few-groups.ts";
import { RunningAggregate } from "./running-aggregate.ts";

/** Of the long values in a batch of results. */
const batchBytesMax = 256 * 1024;

/** One grouping set of a plan; a plain GROUP BY has one. It has no state of a run. */
export interface GroupingSet {
  readonly key: RowKey;
  /** Whether it has each of the group columns. The others are null in its groups. */
  readonly columns: readonly boolean[];
  /** The input's column that a group column is; undefined for other expressions. */
  readonly groupSlots: readonly (number | undefined)[];
  /** Those of its group columns that decide the others. */
  readonly decidingColumns: readonly number[];
  readonly aggregates: readonly CompiledAggregate[];
  /** The values of the calls of grouping(…). */
  readonly groupingBits: readonly number[];
  /** False: its groups stay in memory. */
  readonly maySpill: boolean;
}

/**
 * The groups of one grouping set in one run. They come out in the order in which they were first seen, as far as memory
 * holds them. Once it is short, no group is begun any more: rows of others wait on disk, in parts that are grouped in the
 * same way afterwards.
 */
export class Grouping {
  readonly #set: GroupingSet;
  readonly #frame: Frame;
  /** How many times the rows have been divided. */
  readonly #depth: number;
  readonly #memory: KeptBytes;
  #table: RowTable;
  #aggregates: readonly RunningAggregate[];
  readonly #groupBytes: number;
  /** For direct arguments: a row of the input for each group. */
  #groupRows: Row[] | undefined;
  #waiting: Partitions | undefined;
  #cache: KeyCache | undefined;
  #few: FewGroups | undefined;

  constructor(set: GroupingSet, frame: Frame, depth = 0) {
    this.#set = set;
    this.#frame = frame;
    this.#depth = depth;
    this.#memory = new KeptBytes(frame.run);
    this.#table = new RowTable(set.key);
    const hasGroups = set.columns.includes(true);
    this.#aggregates = set.aggregates.map((one) => new RunningAggregate(one, frame, hasGroups));
    this.#groupBytes = this.#aggregates.reduce((sum, { groupBytes }) => sum + groupBytes, 0);
    if (set.aggregates.some(({ direct }) => direct !== undefined)) this.#groupRows = [];
  }

  async add({ rows, keys: keyRows }: KeyedBatch): Promise<void> {
    const { key, columns } = this.#set;
    const isWhole = !columns.includes(false);
    const table = this.#table;
    const groups: number[] = [];
    const hashes = isWhole ? table.lookAhead(keyRows) : undefined;
    for (let at = 0; at < rows.length; at++) {
      const all = keyRows[at] ?? [];
      const keys = isWhole ? all : all.map((one, slot) => (columns[slot] === true ? one : null));
      const turn = this.#frame.run.pacer.paceAfter(ticksOfRow(keys));
      if (turn !== undefined) await turn;
      const hash = hashes?.[at] ?? key.hashOf(keys);
      let group = table.find(keys, hash);
      if (group < 0) {
        const adding = this.#addKey(keys, hash, rows[at] ?? []);
        group = typeof adding === "number" ? adding : await adding;
      }
      groups.push(group);
    }
    for (const aggregate of this.#aggregates) {
      const added = aggregate.add(rows, groups);
      if (added !== undefined) await added;
      this.#memory.grow(aggregate.takeGrowth());
    }
    const pause = this.#frame.run.pacer.pace();
    if (pause !== undefined) await pause;
  }

  /** Like `add`. `keys` has all group columns. */
  async addBlock({ block, selection: all }: SelectedRows, keys: ColumnBlock): Promise<void> {
    const groupOf = new Uint32Array(block.rowCount);
    const selection = await this.#findGroups({ block, selection: all }, keys, groupOf);
    if (selection.count === 0) return;
    const places = selection.rows.subarray(0, selection.count);
    const rows = once(() => rowsAt(block, selection, 0, selection.count));
    const groups = once(() => [...places.map((place) => groupOf[place] ?? 0)]);
    const few = (this.#few ??= new FewGroups());
    few.begin(selection, groupOf, this.#table.size);
    for (const aggregate of this.#aggregates) {
      const isDone = await aggregate.addBlock({ block, selection }, groupOf, few);
      if (!isDone) await aggregate.add(rows(), groups());
      this.#memory.grow(aggregate.takeGrowth());
    }
    await this.#frame.run.pacer.pace();
  }

  /** Call it once, after the last row. */
  async *results(): AsyncGenerator<Batch> {
    const { key, columns } = this.#set;
    // Without group columns there is one group even over nothing.
    if (this.#table.size === 0 && !columns.includes(true)) this.#begin([], key.hashOf([]), []);
    const parts = (await this.#waiting?.finish()) ?? [];
    for (const aggregate of this.#aggregates) await aggregate.finish();
    for (let group = 0; group < this.#table.size;) {
      const rows = await this.#resultsFrom(group);
      group += rows.length;
      yield rows;
      const pause = this.#frame.run.pacer.pace();
      if (pause !== undefined) await pause;
    }
    await this.#release();
    for (const part of parts) {
      const grouping = new Grouping(this.#set, this.#frame, this.#depth + 1);
      try {
        for await (const batch of part.batches()) await grouping.add(batch);
        yield* grouping.results();
      } finally {
        await grouping.close();
      }
    }
  }

  async close(): Promise<void> {
    await this.#release();
    await this.#waiting?.close();
  }

  /** Returns the rows that have a group. The others wait on disk. */
  async #findGroups(
    { block, selection }: SelectedRows,
    all: ColumnBlock,
    groupOf: Uint32Array,
  ): Promise<Selection> {
    const { key, columns: has, decidingColumns } = this.#set;
    const { rowCount } = block;
    const table = this.#table;
    const deciding = <Item>(items: readonly Item[]): Item[] =>
      items.filter((_, at) => decidingColumns.includes(at));
    const columns = all.columns.map((one, at) =>
      has[at] === true ? one : fixedColumn(null, rowCount),
    );
    const cache = (this.#cache ??= new KeyCache(deciding(key.columns)));
    cache.begin({ rowCount, columns: deciding(columns) }, selection);
    // Without group columns, all rows are in the group of the first.
    const count = has.includes(true) ? selection.count : 1;
    let waits: Uint8Array | undefined;
    for (let at = 0; (at = cache.nextMiss(selection, at, groupOf)) < count; at++) {
      const place = selection.rows[at] ?? 0;
      const keys = rowAt(columns, place);
      const turn = this.#frame.pacer.paceAfter(1 + ticksOfRow(keys));
      if (turn !== undefined) await turn;
      const hash = key.hashOf(keys);
      let group = table.find(keys, hash);
      if (group < 0) {
        const needsRow = this.#waiting !== undefined || this.#groupRows !== undefined;
        const adding = this.#addKey(keys, hash, needsRow ? rowAt(block.columns, place) : []);
        group = typeof adding === "number" ? adding : await adding;
      }
      if (group < 0) (waits ??= new Uint8Array(rowCount))[place] = 1;
      else cache.remember(place, (groupOf[place] = group));
    }
    if (waits === undefined) return selection;
    const grouped = selection.copy();
    grouped.keepWhere(waits, "zero");
    return grouped;
  }

  /** The group of a row whose key is new, or -1 if the row has to wait. */
  #addKey(keys: Row, hash: number, row: Row): Eventual<number> {
    if (this.#waiting !== undefined)
      return this.#waiting.add(hash, keys, row)?.then(() => -1) ?? -1;
    const group = this.#begin(keys, hash, row);
    const space = this.#set.maySpill ? this.#memory.spillSpace() : undefined;
    return space === undefined ? group : this.#beginToWait(space, group);
  }

  async #beginToWait(space: SpillSpace, lastGroup: number): Promise<number> {
    this.#waiting = await Partitions.open(space, this.#depth);
    return lastGroup;
  }

  #begin(keys: Row, hash: number, first: Row): number {
    for (const aggregate of this.#aggregates) aggregate.addGroup();
    this.#groupRows?.push(this.#groupRow(keys, first));
    const firstBytes = this.#groupRows === undefined ? 0 : rowBytes(first);
    this.#memory.grow(this.#table.bytesOf(keys) + this.#groupBytes + firstBytes);
    return this.#table.add(keys, hash);
  }

  /** Columns that the grouping set leaves out are null in it. */
  #groupRow(keys: Row, first: Row): Row {
    const row = [...first];
    for (const [at, slot] of this.#set.groupSlots.entries()) {
      if (slot !== undefined && slot < row.length) row[slot] = keys[at] ?? null;
    }
    return row;
  }

  /** One batch. */
  async #resultsFrom(first: number): Promise<Batch> {
    const { columns, groupingBits, aggregates: calls } = this.#set;
    const aggregates = this.#aggregates;
    const width = columns.length + aggregates.length + groupingBits.length;
    const mayBeLong = calls.some(({ call }) => call.fn.keepsArguments);
    const end = Math.min(this.#table.size, first + batchRowsMax);
    const rows: Row[] = [];
    for (let group = first, bytes = 0; group < end && bytes < batchBytesMax; group++) {
      const row = this.#table.copyKey(group, new Array<Datum>(width));
      let slot = columns.length;
      for (const aggregate of aggregates) {
        const result = aggregate.result(group, this.#groupRows?.[group] ?? row);
        const value = result instanceof Promise ? await result : result;
        if (mayBeLong) bytes += datumBytes(value);
        row[slot++] = value;
      }
      for (const bits of groupingBits) row[slot++] = bits;
      rows.push(row);
      const pause = this.#frame.pacer.paceAfter(ticksOfRow(row));
      if (pause !== undefined) await pause;
    }
    return rows;
  }

  async #release(): Promise<void> {
    const aggregates = this.#aggregates;
    if (this.#table.size > 0) this.#table = new RowTable(this.#set.key);
    this.#aggregates = [];
    this.#groupRows = undefined;
    this.#cache = undefined;
    this.#memory.release();
    for (const aggregate of aggregates) await aggregate.close();
  }
}
