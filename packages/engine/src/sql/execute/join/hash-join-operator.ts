import { oids } from "#sql/types/builtin-types.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import { asBatches, asBlocks, type Blocks, type SelectedRows } from "#sql/execute/columns/block.ts";
import { projectBlocks, withFewRepeats } from "#sql/execute/columns/block-operators.ts";
import type { BlockMaker } from "#sql/execute/columns/compute/compile-columns.ts";
import type { Frame } from "#sql/execute/frame.ts";
import { KeptBytes } from "#sql/execute/kept-bytes.ts";
import { evaluateNow, joinedRow, keyed } from "#sql/execute/operator.ts";
import type { Batch, KeyedBatch, Operator, RowMaker } from "#sql/execute/operator.ts";
import { slotOrder } from "#sql/execute/row-order.ts";
import { RowSorter } from "#sql/execute/row-sorter.ts";
import type { RowKey } from "#sql/execute/row-table.ts";
import { Partitions, type Partition } from "#sql/execute/spill/partitions.ts";
import type { SpillSpace } from "#runtime/spill-space.ts";
import { inBatches } from "#sql/execute/short-run.ts";
import { ticksOfRow } from "#sql/execute/ticks.ts";
import { BlockProbe, type BlockJoin } from "./block-probe.ts";
import { JoinOutput, type JoinParts } from "./join-operator.ts";
import type { KeptSide } from "./kept-side.ts";
import { RightRows } from "./right-rows.ts";

export interface HashKeys {
  readonly left: RowMaker;
  readonly right: RowMaker;
  readonly key: RowKey;
  /** Matches must come left row by left row, also where the sides are divided on disk. */
  readonly keepsOrder: boolean;
  /** Undefined if the left side has to come in rows. */
  readonly overBlocks: BlockJoin | undefined;
  readonly rightBlockKeys: BlockMaker;
  readonly keptSide: KeptSide;
}

/** A right side that memory does not hold. */
interface Divided {
  readonly space: SpillSpace;
  readonly right: Partitions;
}

/** Pairs that are tried between two looks at the clock. */
const pairsPerPace = 4_096;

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
    const blocks = this.#joinBlocks(frame);
    if (blocks !== undefined) return asBatches(blocks, frame.run.pacer);
    const left = keyed(this.#parts.left.run(frame), this.#keys.left, frame);
    const kept = this.#keys.keptSide.find(frame);
    if (kept === undefined) return this.#join(left, this.#rightSide(frame), frame, 0);
    return kept.keys.size === 0 && this.#needsMatch ? inBatches() : this.#probe(left, kept, frame);
  }

  runBlocks(frame: Frame): Blocks | undefined {
    const blocks = this.#joinBlocks(frame);
    return blocks && asBlocks(blocks);
  }

  #rightSide(frame: Frame): AsyncIterable<KeyedBatch> {
    const { right, rightBlockKeys, key } = this.#keys;
    const blocks = this.#needsRightRows ? undefined : this.#parts.right.runBlocks?.(frame);
    if (blocks === undefined) return keyed(this.#parts.right.run(frame), right, frame);
    const keys = withFewRepeats(projectBlocks(blocks, rightBlockKeys, frame), key);
    return withoutRows(asBatches(keys, frame.run.pacer));
  }

  #joinBlocks(frame: Frame): AsyncIterable<SelectedRows | Batch> | undefined {
    const join = this.#keys.overBlocks;
    const blocks = join && this.#parts.left.runBlocks?.(frame);
    if (join === undefined || blocks === undefined) return undefined;
    const left = keyed(asBatches(blocks, frame.run.pacer), this.#keys.left, frame);
    return this.#join(left, this.#rightSide(frame), frame, 0, (kept) =>
      BlockProbe.of(join, kept, frame)?.join(blocks),
    );
  }

  /** Otherwise it only matters which keys there are. */
  get #needsRightRows(): boolean {
    const { type, condition } = this.#parts;
    return (type !== "semi" && type !== "anti") || condition !== undefined;
  }

  /** Without a right row, there is then no need to read the left side. */
  get #needsMatch(): boolean {
    return this.#parts.type === "inner" || this.#parts.type === "semi";
  }

  #newRightRows(frame: Frame): RightRows {
    const width = this.#needsRightRows ? this.#parts.rightWidth : undefined;
    return new RightRows(this.#keys.key, width, frame);
  }

  /** `depth`: how many times the sides have been divided. `probeBlocks` may take the place of `left` if memory holds the right side. */
  async *#join<Part = never>(
    left: AsyncIterable<KeyedBatch>,
    right: AsyncIterable<KeyedBatch>,
    frame: Frame,
    depth: number,
    probeBlocks?: (kept: RightRows) => AsyncIterable<Part> | undefined,
  ): AsyncGenerator<Part | Batch> {
    const { key, keepsOrder } = this.#keys;
    const keepsNulls = this.#parts.type === "right" || this.#parts.type === "full";
    let kept = this.#newRightRows(frame);
    let divided: Divided | undefined;
    let isHandedOver = false;
    try {
      for await (const { rows, keys: keyRows } of right) {
        const hashes = kept.keys.lookAhead(keyRows);
        for (let at = 0; at < rows.length; at++) {
          const keys = keyRows[at] ?? [];
          const turn = frame.run.pacer.paceAfter(ticksOfRow(keys));
          if (turn !== undefined) await turn;
          if (!keepsNulls && keys.includes(null)) continue;
          const hash = hashes?.[at] ?? key.hashOf(keys);
          if (divided !== undefined) {
            const written = divided.right.add(hash, keys, rows[at] ?? []);
            if (written !== undefined) await written;
            continue;
          }
          kept.add(keys, hash, rows[at] ?? []);
          const space = kept.memory.spillSpace();
          if (space === undefined) continue;
          divided = { space, right: await Partitions.open(space, depth) };
          await this.#move(kept, divided.right, frame);
          kept = this.#newRightRows(frame);
        }
        const pause = frame.run.pacer.pace();
        if (pause !== undefined) await pause;
      }
      if (divided === undefined) {
        const isWholeForRows = depth === 0 && probeBlocks === undefined;
        isHandedOver = isWholeForRows && this.#keys.keptSide.offer(kept, frame);
        if (kept.keys.size === 0 && this.#needsMatch) return;
        yield* probeBlocks?.(kept) ?? this.#probe(left, kept, frame);
        yield* this.#unmatched(kept, frame);
      } else if (keepsOrder && depth === 0) {
        yield* this.#inLeftOrder(this.#joinParts(numbered(left), divided, frame, depth), frame);
      } else yield* this.#joinParts(left, divided, frame, depth);
    } finally {
      if (!isHandedOver) kept.memory.release();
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
    { space, right }: Divided,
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
    let piece = this.#newRightRows(frame);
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
          yield* this.#unmatched(piece, frame);
          piece.memory.release();
          piece = this.#newRightRows(frame);
        }
        await frame.run.pacer.pace();
      }
      yield* this.#probe(left.batches(), piece, frame, { bits, isLast: true });
      yield* this.#unmatched(piece, frame);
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
    const needsPair = this.#needsRightRows;
    let leftCount = 0;
    let pairCount = 0;
    for await (const { rows, keys: keyRows } of left) {
      const hashes = right.keys.lookAhead(keyRows);
      for (let at = 0; at < rows.length; at++, leftCount++) {
        const leftRow = rows[at] ?? [];
        const keys = keyRows[at] ?? [];
        const turn = pacer.paceAfter(ticksOfRow(keys));
        if (turn !== undefined) await turn;
        output.leftNumber = keys.length > key.columns.length ? keys.at(-1) : undefined;
        let hasMatch = earlier !== undefined && hasBit(earlier.bits, leftCount);
        const isOver = (hasMatch && needsOneMatch) || keys.includes(null);
        let found = isOver ? 0 : right.find(keys, hashes?.[at] ?? key.hashOf(keys));
        for (; found > 0; found = right.next[found] ?? 0) {
          if (++pairCount % pairsPerPace === 0) await pacer.pace();
          const joined = needsPair ? right.joined(leftRow, found) : leftRow;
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
          right.isMatched[found] = 1;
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
  }

  async *#unmatched(right: RightRows, { pacer }: Frame): AsyncGenerator<Batch> {
    const output = new JoinOutput(this.#parts);
    if (!output.keepsUnmatchedRight) return;
    for (let at = 1; (at = right.isMatched.indexOf(0, at)) >= 0; at++) {
      output.unmatchedRight(right.joined([], at));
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

async function* withoutRows(batches: AsyncIterable<Batch>): AsyncGenerator<KeyedBatch> {
  for await (const keys of batches) yield { rows: new Array<Row>(keys.length).fill([]), keys };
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
