import { oids } from "#sql/types/builtin-types.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import type { Frame } from "./frame.ts";
import { JoinOutput, type JoinParts } from "./join-operator.ts";
import { KeptBytes } from "./kept-bytes.ts";
import { rowBytes } from "./memory-account.ts";
import { evaluateNow, joinedRow } from "./operator.ts";
import type { Batch, Operator, RowMaker } from "./operator.ts";
import { slotOrder } from "./row-order.ts";
import { RowSorter } from "./row-sorter.ts";
import { RowTable, type RowKey } from "./row-table.ts";
import { Partitions, type KeyedBatch, type Partition } from "./spill/partitions.ts";
import type { SpillSpace } from "#runtime/spill-space.ts";
import { ticksOfRow } from "./ticks.ts";

export interface HashKeys {
  readonly left: RowMaker;
  readonly right: RowMaker;
  readonly key: RowKey;
  /** Matches must come left row by left row, also where the sides are divided on disk. */
  readonly keepsOrder: boolean;
}

/** The right side holds its memory while the operators above work, which need some, too. */
const memoryShareMax = 0.5;
/** Pairs that are tried between two looks at the clock. */
const pairsPerPace = 4_096;

/** Right rows in memory, those with the same key chained in their order. */
class RightRows {
  readonly memory: KeptBytes;
  readonly rows: Row[] = [];
  /** By row: the next one with its key, or -1. */
  readonly next: number[] = [];
  readonly isMatched: boolean[] = [];
  readonly #table: RowTable;
  /** By key. */
  readonly #first: number[] = [];
  readonly #last: number[] = [];

  constructor(key: RowKey, frame: Frame) {
    this.memory = new KeptBytes(frame.run, memoryShareMax);
    this.#table = new RowTable(key);
  }

  add(keys: Row, hash: number, row: Row): void {
    const at = this.rows.length;
    let key = this.#table.find(keys, hash);
    let bytes = rowBytes(row) + 32;
    if (key < 0) {
      key = this.#table.add(keys, hash);
      bytes += this.#table.bytesOf(keys) + 16;
      this.#first.push(at);
    } else this.next[this.#last[key] ?? 0] = at;
    this.#last[key] = at;
    this.rows.push(row);
    this.next.push(-1);
    this.isMatched.push(false);
    this.memory.grow(bytes);
  }

  /** The first row with the key, or -1. */
  find(keys: Row, hash: number): number {
    const key = this.#table.find(keys, hash);
    return key < 0 ? -1 : (this.#first[key] ?? -1);
  }

  *entries(): Iterable<readonly [keys: Row, row: Row]> {
    for (const [key, first] of this.#first.entries()) {
      const keys = this.#table.copyKey(key, []);
      for (let at = first; at >= 0; at = this.next[at] ?? -1) yield [keys, this.rows[at] ?? []];
    }
  }
}

/** What the left rows of a part have found in the pieces of its right side so far. */
interface EarlierMatches {
  /** A bit for each left row. */
  readonly bits: Uint8Array;
  /** No further piece follows: a left row without a match has none at all. */
  readonly isLast: boolean;
}

/**
 * Keeps the right side in a table by its keys; null keys never match. If memory does not hold it, both sides are divided on
 * disk by their keys, and each pair of parts is joined in the same way. (Kitsuregawa, Tanaka and Moto-oka, "Application of
 * Hash to Data Base Machine and Its Architecture", 1983.) A part that dividing has not halved has few keys with many rows:
 * its right side is taken in pieces, and its left side read for each.
 */
export class HashJoinOperator implements Operator {
  readonly #parts: JoinParts;
  readonly #keys: HashKeys;

  constructor(parts: JoinParts, keys: HashKeys) {
    this.#parts = parts;
    this.#keys = keys;
  }

  run(frame: Frame): AsyncIterable<Batch> {
    const { left, right } = this.#parts;
    const keyed = async function* (side: Operator, keys: RowMaker): AsyncGenerator<KeyedBatch> {
      for await (const rows of side.run(frame))
        yield { rows, keys: await keys.makeBatch(rows, frame) };
    };
    return this.#join(keyed(left, this.#keys.left), keyed(right, this.#keys.right), frame, 0);
  }

  /** `depth`: how many times the sides have been divided. */
  async *#join(
    left: AsyncIterable<KeyedBatch>,
    right: AsyncIterable<KeyedBatch>,
    frame: Frame,
    depth: number,
  ): AsyncGenerator<Batch> {
    const { key, keepsOrder } = this.#keys;
    const keepsNulls = this.#parts.type === "right" || this.#parts.type === "full";
    let kept = new RightRows(key, frame);
    let divided: { readonly space: SpillSpace; readonly right: Partitions } | undefined;
    try {
      for await (const { rows, keys: keyRows } of right) {
        for (let at = 0; at < rows.length; at++) {
          const keys = keyRows[at] ?? [];
          const turn = frame.run.pacer.paceAfter(ticksOfRow(keys));
          if (turn !== undefined) await turn;
          if (!keepsNulls && keys.includes(null)) continue;
          if (divided !== undefined) {
            const written = divided.right.add(key.hashOf(keys), keys, rows[at] ?? []);
            if (written !== undefined) await written;
            continue;
          }
          kept.add(keys, key.hashOf(keys), rows[at] ?? []);
          const space = kept.memory.spillSpace();
          if (space === undefined) continue;
          divided = { space, right: await Partitions.open(space, depth) };
          await this.#move(kept, divided.right, frame);
          kept = new RightRows(key, frame);
        }
        const pause = frame.run.pacer.pace();
        if (pause !== undefined) await pause;
      }
      if (divided === undefined) {
        yield* this.#probe(left, kept, frame);
      } else if (keepsOrder && depth === 0) {
        yield* this.#inLeftOrder(this.#joinParts(numbered(left), divided, frame, depth), frame);
      } else yield* this.#joinParts(left, divided, frame, depth);
    } finally {
      kept.memory.release();
      await divided?.right.close();
    }
  }

  async #move(kept: RightRows, to: Partitions, frame: Frame): Promise<void> {
    for (const [keys, row] of kept.entries()) {
      const written = to.add(this.#keys.key.hashOf(keys), keys, row);
      if (written === undefined) continue;
      await written;
      await frame.run.pacer.pace();
    }
    kept.memory.release();
  }

  async *#joinParts(
    leftRows: AsyncIterable<KeyedBatch>,
    { space, right }: { readonly space: SpillSpace; readonly right: Partitions },
    frame: Frame,
    depth: number,
  ): AsyncGenerator<Batch> {
    const rightCount = (await right.finish()).reduce((sum, { rowCount }) => sum + rowCount, 0);
    const left = await Partitions.open(space, depth);
    try {
      for await (const { rows, keys: keyRows } of leftRows) {
        for (let at = 0; at < rows.length; at++) {
          const keys = keyRows[at] ?? [];
          const turn = frame.run.pacer.paceAfter(ticksOfRow(keys));
          if (turn !== undefined) await turn;
          const written = left.add(this.#keys.key.hashOf(keys), keys, rows[at] ?? []);
          if (written !== undefined) await written;
        }
        await frame.run.pacer.pace();
      }
      await left.finish();
      for (const [at, rightPart] of right.parts.entries()) {
        const leftPart = left.parts[at];
        if (leftPart === undefined) continue;
        if (2 * rightPart.rowCount > rightCount)
          yield* this.#joinPieces(leftPart, rightPart, frame);
        else yield* this.#join(leftPart.batches(), rightPart.batches(), frame, depth + 1);
      }
    } finally {
      await left.close();
    }
  }

  async *#joinPieces(left: Partition, right: Partition, frame: Frame): AsyncGenerator<Batch> {
    const { key } = this.#keys;
    const bits = new Uint8Array(Math.ceil(left.rowCount / 8));
    const memory = new KeptBytes(frame.run);
    let piece = new RightRows(key, frame);
    try {
      memory.grow(bits.length);
      for await (const { rows, keys: keyRows } of right.batches()) {
        for (let at = 0; at < rows.length; at++) {
          const keys = keyRows[at] ?? [];
          const turn = frame.run.pacer.paceAfter(ticksOfRow(keys));
          if (turn !== undefined) await turn;
          piece.add(keys, key.hashOf(keys), rows[at] ?? []);
          if (piece.memory.spillSpace() === undefined) continue;
          yield* this.#probe(left.batches(), piece, frame, { bits, isLast: false });
          piece.memory.release();
          piece = new RightRows(key, frame);
        }
        await frame.run.pacer.pace();
      }
      yield* this.#probe(left.batches(), piece, frame, { bits, isLast: true });
    } finally {
      piece.memory.release();
      memory.release();
    }
  }

  /** A left row whose keys are followed by its number passes that on, behind each row that it makes. */
  async *#probe(
    left: AsyncIterable<KeyedBatch>,
    right: RightRows,
    frame: Frame,
    earlier?: EarlierMatches,
  ): AsyncGenerator<Batch> {
    const { type, condition } = this.#parts;
    const { key } = this.#keys;
    const { pacer } = frame.run;
    const output = new JoinOutput(this.#parts);
    const needsOneMatch = type === "semi" || type === "anti";
    const needsPair = !needsOneMatch || condition !== undefined;
    let leftCount = 0;
    let pairCount = 0;
    for await (const { rows, keys: keyRows } of left) {
      for (let at = 0; at < rows.length; at++, leftCount++) {
        const leftRow = rows[at] ?? [];
        const keys = keyRows[at] ?? [];
        const turn = pacer.paceAfter(ticksOfRow(keys));
        if (turn !== undefined) await turn;
        output.leftNumber = keys.length > key.columns.length ? keys.at(-1) : undefined;
        let hasMatch = earlier !== undefined && hasBit(earlier.bits, leftCount);
        const isOver = (hasMatch && needsOneMatch) || keys.includes(null);
        let found = isOver ? -1 : right.find(keys, key.hashOf(keys));
        for (; found >= 0; found = right.next[found] ?? -1) {
          if (++pairCount % pairsPerPace === 0) await pacer.pace();
          const joined = needsPair ? joinedRow(leftRow, right.rows[found] ?? []) : leftRow;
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
          right.isMatched[found] = true;
          if (!output.match(leftRow, joined)) break;
          if (output.isFull) yield output.take();
        }
        if (earlier !== undefined && hasMatch) setBit(earlier.bits, leftCount);
        if (!hasMatch && earlier?.isLast !== false) output.unmatchedLeft(leftRow);
      }
      if (output.rows.length > 0) yield output.take();
      const pause = pacer.pace();
      if (pause !== undefined) await pause;
    }
    for (const [at, row] of output.keepsUnmatchedRight ? right.rows.entries() : []) {
      if (right.isMatched[at] !== true) output.unmatchedRight(row);
      if (!output.isFull) continue;
      yield output.take();
      await pacer.pace();
    }
    if (output.rows.length > 0) yield output.take();
  }

  async *#inLeftOrder(numberedRows: AsyncIterable<Batch>, frame: Frame): AsyncGenerator<Batch> {
    const { type, leftWidth, rightWidth } = this.#parts;
    const slot = type === "semi" || type === "anti" ? leftWidth : leftWidth + rightWidth;
    const order = slotOrder([{ slot, typeOid: oids.float8, descending: false, nullsFirst: false }]);
    const sorter = new RowSorter(order, frame.run);
    try {
      for await (const batch of numberedRows) await sorter.add(batch);
      for await (const batch of sorter.sorted()) yield batch.map((row) => row.slice(0, slot));
    } finally {
      await sorter.close();
    }
  }
}

/** Puts the number of each row behind its keys. */
async function* numbered(batches: AsyncIterable<KeyedBatch>): AsyncGenerator<KeyedBatch> {
  let count = 0;
  for await (const { rows, keys } of batches) {
    yield { rows, keys: keys.map((one): Datum[] => joinedRow(one, [count++])) };
  }
}

function hasBit(bits: Uint8Array, at: number): boolean {
  return ((bits[Math.floor(at / 8)] ?? 0) & (1 << (at % 8))) !== 0;
}

function setBit(bits: Uint8Array, at: number): void {
  const byte = Math.floor(at / 8);
  bits[byte] = (bits[byte] ?? 0) | (1 << (at % 8));
}
