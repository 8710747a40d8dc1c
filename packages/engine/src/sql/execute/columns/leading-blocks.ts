import type { SortKey } from "#sql/bind/expression.ts";
import type { MemoryAccount } from "#sql/execute/memory-account.ts";
import { exactPowersOfTen } from "#sql/types/numeric.ts";
import type { SelectedRows } from "./block.ts";
import type { BuiltColumn, Column } from "./column.ts";
import { isOrderedAsNumbers } from "./compute/comparisons.ts";
import { longestBytes } from "./pick-rows.ts";
import type { Selection } from "./selection.ts";

const heldBytesMax = 16 * 2 ** 20;

type Memory = Pick<MemoryAccount, "bytes" | "bytesMax" | "grow" | "shrink">;

export interface KeyedRows extends SelectedRows {
  /** The first key of the order. */
  readonly keys: Column;
}

interface HeldBlock extends KeyedRows {
  /** By place in the block. */
  readonly ranks: Float64Array;
  readonly bytes: number;
  hasSurvived: boolean;
}

/**
 * Finds the rows that may be among the first of an order, where a double can stand for its first key: the row's rank.
 *
 * - A row with a lower rank sorts earlier. Equal ranks say nothing, so a row is dropped only behind `count` lower ones.
 * - Blocks are held back until some more rows have come. The newest rows of a table are mostly its last ones, so each block
 *   would have the first rows so far.
 * - They are given out in the order in which they came, since a sort is stable.
 */
export class LeadingBlocks {
  readonly #key: SortKey;
  readonly #count: number;
  readonly #memory: Memory;
  #held: HeldBlock[] = [];
  #heldBytes = 0;
  /** The lowest ranks so far are among the first `#lowestCount` of these. */
  #lowest = new Float64Array(0);
  #lowestCount = 0;
  /** `count` rows have this rank or a lower one. */
  #bound = Infinity;

  constructor(key: SortKey, count: number, memory: Memory) {
    this.#key = key;
    this.#count = count;
    this.#memory = memory;
  }

  /** Gives the blocks that are held back no longer. One whose keys have no ranks is passed on as it is. */
  add(rows: KeyedRows): readonly KeyedRows[] {
    const { block, selection, keys } = rows;
    const ranks = ranksOf(keys, selection, this.#key);
    if (ranks === undefined) return [...this.flush(), rows];
    keepUpTo(this.#bound, ranks, selection);
    if (selection.count === 0) return [];
    this.#note(ranks, selection);
    const bytes = block.columns.reduce(
      (sum, column) => sum + bytesOf(column, selection, block.rowCount),
      2 * ranks.byteLength + selection.rows.byteLength,
    );
    this.#held.push({ block, selection: selection.copy(), keys, ranks, bytes, hasSurvived: false });
    const memory = this.#memory;
    const spareBytes = Math.min(
      heldBytesMax - this.#heldBytes,
      (memory.bytesMax - memory.bytes) / 8,
    );
    if (bytes > spareBytes) return this.flush();
    this.#heldBytes += bytes;
    memory.grow(bytes);
    if (this.#lowestCount < 2 * this.#count) return [];
    this.#tighten();
    const survivors = this.#held.filter(({ hasSurvived }) => hasSurvived);
    this.#hold(this.#held.slice(survivors.length));
    for (const held of this.#held) held.hasSurvived = true;
    return survivors;
  }

  /** Gives all blocks that are held back. */
  flush(): readonly KeyedRows[] {
    // Where long rows fill the room again and again, each flush would sort nearly the same ranks.
    if (this.#lowestCount >= 1.125 * this.#count) this.#tighten();
    const held = this.#held;
    this.close();
    return held;
  }

  close(): void {
    this.#hold([]);
  }

  #hold(blocks: HeldBlock[]): void {
    const bytes = blocks.reduce((sum, held) => sum + held.bytes, 0);
    this.#memory.shrink(this.#heldBytes - bytes);
    this.#heldBytes = bytes;
    this.#held = blocks;
  }

  #note(ranks: Float64Array, { rows, count }: Selection): void {
    let end = this.#lowestCount;
    if (end + count > this.#lowest.length) {
      const grown = new Float64Array(2 * end + count);
      grown.set(this.#lowest.subarray(0, end));
      this.#lowest = grown;
    }
    const lowest = this.#lowest;
    for (let at = 0; at < count; at++) lowest[end++] = ranks[rows[at] ?? 0] ?? 0;
    this.#lowestCount = end;
  }

  #tighten(): void {
    const sorted = this.#lowest.subarray(0, this.#lowestCount).sort();
    this.#bound = sorted[this.#count - 1] ?? Infinity;
    this.#lowestCount = this.#count;
    for (const { ranks, selection } of this.#held) keepUpTo(this.#bound, ranks, selection);
    this.#held = this.#held.filter(({ selection }) => selection.count > 0);
  }
}

/** A quotient is the double nearest to its numeric, whatever the scale. NaN sorts behind all numbers. */
function ranksOf(
  keys: Column,
  { rows, count }: Selection,
  { expression, descending, nullsFirst }: SortKey,
): Float64Array | undefined {
  const isDecimal = keys.kind === "decimals";
  const numbers = isDecimal ? keys.coefficients : keys;
  const isOrdered = isDecimal || isOrderedAsNumbers(expression.result.type.oid);
  const divisor = isDecimal ? exactPowersOfTen[keys.scale] : 1;
  if (numbers.kind !== "numbers" || !isOrdered || divisor === undefined) return undefined;
  const { values, nulls } = numbers;
  const sign = descending ? -1 : 1;
  const nullRank = nullsFirst ? -Infinity : Infinity;
  const ranks = new Float64Array(values.length);
  for (let at = 0; at < count; at++) {
    const row = rows[at] ?? 0;
    const value = (values[row] ?? 0) / divisor;
    ranks[row] = nulls?.[row] === 1 ? nullRank : sign * (Number.isNaN(value) ? Infinity : value);
  }
  return ranks;
}

function keepUpTo(bound: number, ranks: Float64Array, selection: Selection): void {
  const { rows, count } = selection;
  let kept = 0;
  for (let at = 0; at < count; at++) {
    const row = rows[at] ?? 0;
    rows[kept] = row;
    kept += +((ranks[row] ?? 0) <= bound);
  }
  selection.count = kept;
}

/** A column from the store knows its size. That of a computed one is a guess. */
function bytesOf(column: Column | BuiltColumn, selection: Selection, rowCount: number): number {
  return "bytes" in column ? column.bytes : rowCount * (8 + longestBytes(column, selection));
}
