import type { JoinPlan } from "#sql/bind/query-plan.ts";
import { batchBytesMax } from "#sql/execute/batch-bytes.ts";
import { columnAt, rowAt } from "#sql/execute/columns/block.ts";
import type { Blocks, ColumnBlock, SelectedRows } from "#sql/execute/columns/block.ts";
import type { Column } from "#sql/execute/columns/column.ts";
import type { BlockMaker, ColumnFilter } from "#sql/execute/columns/compute/compile-columns.ts";
import { scaledNumbers } from "#sql/execute/columns/compute/scaled-numbers.ts";
import { longestBytes, pickRows } from "#sql/execute/columns/pick-rows.ts";
import { Selection } from "#sql/execute/columns/selection.ts";
import { noCache, ValueCache } from "#sql/execute/columns/value-cache.ts";
import type { Frame } from "#sql/execute/frame.ts";
import { inSteps } from "#sql/execute/pacer.ts";
import type { RowKey } from "#sql/execute/row-table.ts";
import { longRowBytes, ticksOfRow } from "#sql/execute/ticks.ts";
import { DenseKeys } from "./dense-keys.ts";
import type { RightRows } from "./right-rows.ts";

/** What a hash join needs for left rows that come in blocks. It has no state of a run. */
export interface BlockJoin {
  readonly type: JoinPlan["type"];
  readonly key: RowKey;
  readonly leftKeys: BlockMaker;
  /** Places in the key. */
  readonly integerKeys: readonly number[];
  readonly condition: ColumnFilter | undefined;
}

const pairsMax = 2_048;
/** A round costs nearly as much for one row as for hundreds. */
const roundsMax = 32;
/** Each left row that was searched for pays for so much of an array of keys, or for a look at so many keys. */
const denseKeys = { bytesPerSearch: 1_024, keysPerSearch: 8, bytesMax: 64 * 2 ** 20 } as const;

/**
 * Joins blocks of left rows with right rows in memory, without making a row. A right column of the result has all values of the
 * right side as its dictionary, and the numbers of the matches as its codes. Rows come in the order that they have row by row.
 */
export class BlockProbe {
  readonly #join: BlockJoin;
  readonly #right: RightRows;
  readonly #frame: Frame;
  readonly #cache = new ValueCache();
  /** By place in the key. */
  readonly #dense: (DenseKeys | undefined)[] = [];
  #searchCount = 0;

  private constructor(join: BlockJoin, right: RightRows, frame: Frame) {
    this.#join = join;
    this.#right = right;
    this.#frame = frame;
  }

  /** Undefined: these right rows have to be joined row by row. */
  static of(join: BlockJoin, right: RightRows, frame: Frame): BlockProbe | undefined {
    const { type, condition } = join;
    const isEachPairByItself = condition === undefined || type === "inner" || type === "right";
    const chainMax = type === "semi" || type === "anti" ? roundsMax : 1;
    const fits = isEachPairByItself || right.longestChain <= chainMax;
    return fits && right.longestRowBytes < longRowBytes
      ? new BlockProbe(join, right, frame)
      : undefined;
  }

  async *join(left: Blocks): Blocks {
    const { type } = this.#join;
    const givesLeft = type === "semi" || type === "anti";
    const keepsUnmatched = type === "left" || type === "full";
    for await (const { block, selection } of left) {
      const found = await this.#find(block, selection);
      const hasOneMatch = givesLeft || this.#right.longestChain <= 1;
      if (hasOneMatch) await this.#passFailing(block, selection, found);
      if (!keepsUnmatched) selection.keepWhere(found, type === "anti" ? "zero" : "notZero");
      if (selection.count === 0) continue;
      if (givesLeft) yield { block, selection };
      else if (hasOneMatch) yield this.#matched(this.#beside(block, found), selection, found);
      else yield* this.#pairs(block, selection, found);
    }
  }

  /** By place in the block, the first right row with the same key. */
  async #find(block: ColumnBlock, all: Selection): Promise<Uint32Array> {
    const { key, leftKeys, integerKeys } = this.#join;
    const keys = await leftKeys(block, all, this.#frame);
    const found = new Uint32Array(block.rowCount);
    const isSingle = key.columns.length === 1;
    const selection = isSingle ? all : all.copy();
    this.#searchCount += all.count;
    for (const slot of integerKeys) {
      const dense = await this.#denseKeys(slot);
      const numbers = dense && scaledNumbers(columnAt(keys, slot), selection, block.rowCount);
      if (dense === undefined || numbers === undefined) continue;
      dense.find(numbers, selection, found);
      if (isSingle) return found;
      selection.keepWhere(found, "notZero");
    }
    const cache = isSingle ? this.#cache.begin(columnAt(keys, 0)) : noCache;
    const { pacer } = this.#frame;
    for (let at = 0; (at = cache.nextMiss(selection, at, found)) < selection.count; at++) {
      const place = selection.rows[at] ?? 0;
      const values = rowAt(keys.columns, place);
      const turn = pacer.paceAfter(1 + ticksOfRow(values));
      if (turn !== undefined) await turn;
      const first = values.includes(null) ? 0 : this.#right.find(values, key.hashOf(values));
      cache.remember(place, (found[place] = first));
    }
    return found;
  }

  async #denseKeys(slot: number): Promise<DenseKeys | undefined> {
    const { keys, first, memory: kept } = this.#right;
    const { pacer, memory } = this.#frame.run;
    if (keys.size > this.#searchCount * denseKeys.keysPerSearch) return undefined;
    const dense = (this.#dense[slot] ??= await inSteps(
      new DenseKeys(keys.integersAt(slot)).measure(),
      pacer,
    ));
    if (dense.isFilled) return dense;
    const paidBytes = this.#searchCount * denseKeys.bytesPerSearch;
    const spareBytes = (memory.bytesMax - memory.bytes) / 8;
    if (dense.bytes > Math.min(paidBytes, spareBytes, denseKeys.bytesMax)) return undefined;
    kept.grow(dense.bytes);
    await inSteps(dense.fill(first), pacer);
    return dense;
  }

  /** Moves each left row along its chain, to the first right row that the condition holds for. */
  async #passFailing(block: ColumnBlock, selection: Selection, found: Uint32Array): Promise<void> {
    const { condition } = this.#join;
    if (condition === undefined) return;
    const { next } = this.#right;
    const joined = this.#beside(block, found);
    const open = selection.copy();
    for (open.keepWhere(found, "notZero"); open.count > 0; open.keepWhere(found, "notZero")) {
      const passing = open.copy();
      await condition(joined, passing, this.#frame);
      open.remove(passing);
      for (let at = 0; at < open.count; at++) {
        const place = open.rows[at] ?? 0;
        found[place] = next[found[place] ?? 0] ?? 0;
      }
      await this.#frame.pacer.pace();
    }
  }

  /** Each left row with all of its chain. */
  async *#pairs(block: ColumnBlock, left: Selection, found: Uint32Array): Blocks {
    const rowBytes = block.columns.reduce((sum, column) => sum + longestBytes(column, left), 1);
    const countMax = Math.min(
      pairsMax,
      left.count * this.#right.longestChain,
      Math.ceil(batchBytesMax / rowBytes),
    );
    const pairs = new Pairs(left, found, this.#right.next);
    while (!pairs.isDone) {
      const { leftPlaces, rightRows } = pairs.take(countMax);
      const columns = block.columns.map((column) => pickRows(column, leftPlaces));
      const joined = this.#beside({ rowCount: leftPlaces.length, columns }, rightRows);
      const selection = Selection.ofAll(joined.rowCount);
      await this.#join.condition?.(joined, selection, this.#frame);
      if (selection.count > 0) yield this.#matched(joined, selection, rightRows);
      await this.#frame.pacer.pace();
    }
  }

  #beside({ rowCount, columns }: ColumnBlock, codes: Uint32Array): ColumnBlock {
    const right = this.#right.values.map((dictionary): Column => ({
      kind: "coded",
      dictionary,
      codes,
    }));
    return { rowCount, columns: columns.concat(right) };
  }

  #matched(block: ColumnBlock, selection: Selection, rightRows: Uint32Array): SelectedRows {
    const { type } = this.#join;
    const { isMatched } = this.#right;
    const count = type === "right" || type === "full" ? selection.count : 0;
    for (let at = 0; at < count; at++) isMatched[rightRows[selection.rows[at] ?? 0] ?? 0] = 1;
    return { block, selection };
  }
}

/** Goes along the chains of a block's rows, and uses `found` up. A row without a chain makes one pair, with row 0. */
class Pairs {
  readonly #left: Selection;
  readonly #found: Uint32Array;
  readonly #next: Uint32Array;
  #at = 0;

  constructor(left: Selection, found: Uint32Array, next: Uint32Array) {
    this.#left = left;
    this.#found = found;
    this.#next = next;
  }

  get isDone(): boolean {
    return this.#at === this.#left.count;
  }

  take(countMax: number): { readonly leftPlaces: Uint32Array; readonly rightRows: Uint32Array } {
    const leftPlaces = new Uint32Array(countMax);
    const rightRows = new Uint32Array(countMax);
    const found = this.#found;
    let count = 0;
    for (; count < countMax && !this.isDone; count++) {
      const place = (leftPlaces[count] = this.#left.rows[this.#at] ?? 0);
      const right = (rightRows[count] = found[place] ?? 0);
      if ((found[place] = this.#next[right] ?? 0) === 0) this.#at++;
    }
    return { leftPlaces: leftPlaces.subarray(0, count), rightRows };
  }
}
