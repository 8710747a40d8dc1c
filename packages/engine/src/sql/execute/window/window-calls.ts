import { stepLength, type Steps } from "#base/steps.ts";
import type { FrameBound, WindowCall } from "#sql/bind/expression.ts";
import { reachOf, type FrameOffsets, type Reach } from "#sql/bind/window-reach.ts";
import type { Frame } from "#sql/execute/frame.ts";
import type { KeptBytes } from "#sql/execute/kept-bytes.ts";
import { datumBytes } from "#sql/execute/memory-account.ts";
import { evaluateOne, type Compiled } from "#sql/execute/operator.ts";
import type { SlotKey } from "#sql/execute/row-order.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import { areLong } from "#sql/execute/ticks.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import type { Accumulator, AggregateFunction } from "#sql/types/function.ts";
import type { HeldPartition } from "./held-partition.ts";
import { SlidingFrame } from "./sliding-frame.ts";
import { checkOffset, frameOf, isExcluded, isValueRange, rowInFrame } from "./window-frame.ts";
import type { FrameBounds, ValueEdges } from "./window-frame.ts";
import { edgeSteps } from "./window-value-edges.ts";

/** Slots are those of the rows that the window gets. */
export interface CompiledWindowCall {
  readonly call: WindowCall;
  readonly argSlots: readonly number[];
  readonly filterSlot: number | undefined;
  readonly startOffset: Compiled | undefined;
  readonly endOffset: Compiled | undefined;
}

export interface CallSurroundings {
  readonly run: StatementRun;
  /** Of the window's ORDER BY. */
  readonly firstKey: SlotKey | undefined;
  /** Takes what results hold on to. */
  readonly memory: KeptBytes;
}

/** An accumulator that has the rows from `start` to before `end`, counted from the first row of their partition. */
interface Running {
  readonly partition: HeldPartition;
  readonly accumulator: Accumulator;
  readonly start: number;
  end: number;
  /** Undefined: rows were added since it was asked for. */
  result: Datum | undefined;
  /** Has taken over for the rest of the partition. */
  sliding?: SlidingFrame;
}

/** Frames that have fewer rows in common with the one before are sooner computed anew. */
const sharedRowsMin = 16;

/** One call in one run of its window. It is asked for the rows in their order. */
export class CallRun {
  readonly reach: Reach | undefined;
  readonly #compiled: CompiledWindowCall;
  readonly #surroundings: CallSurroundings;
  /** Distances in value, for a frame of RANGE. */
  readonly #distances: readonly [start: Datum, end: Datum];
  readonly #offsets: FrameOffsets;
  #running: Running | undefined;
  #addedCount = 0;

  private constructor(
    compiled: CompiledWindowCall,
    surroundings: CallSurroundings,
    [start, end]: readonly [Datum, Datum],
  ) {
    this.#compiled = compiled;
    this.#surroundings = surroundings;
    this.#distances = [start, end];
    const isByValue = isValueRange(compiled.call.frame);
    const count = (offset: Datum, which: "starting" | "ending"): number =>
      checkOffset(offset === null ? undefined : isByValue ? 0 : Number(offset), which);
    this.#offsets = { start: count(start, "starting"), end: count(end, "ending") };
    this.reach = reachOf(compiled.call, this.#offsets);
  }

  /** Throws for an offset that is null or negative, whether there are rows or not. */
  static async begin(
    compiled: CompiledWindowCall,
    surroundings: CallSurroundings,
    frame: Frame,
  ): Promise<CallRun> {
    const valueOf = async (offset: Compiled | undefined): Promise<Datum> =>
      offset === undefined ? 0 : evaluateOne(offset, frame.row, frame);
    const start = await valueOf(compiled.startOffset);
    return new CallRun(compiled, surroundings, [start, await valueOf(compiled.endOffset)]);
  }

  /** The call's values at the places of the partition's rows. Only those that are not done, and before `end`, are right. */
  *values(partition: HeldPartition, end: number): Steps<readonly Datum[]> {
    const { call, argSlots } = this.#compiled;
    const { rows, group, groupStart, before } = partition;
    const edges = isValueRange(call.frame) ? yield* this.#valueEdges(partition) : undefined;
    const boundsOf = (row: number): FrameBounds =>
      frameOf(call.frame, row, rows.length, partition, this.#offsets, edges);
    if (call.fn.kind === "aggregate") {
      return yield* this.#aggregate(call.fn, partition, end, boundsOf);
    }
    return call.fn.compute({
      rowCount: rows.length,
      before,
      argument: (argument, row) => rows[row]?.[argSlots[argument] ?? 0] ?? null,
      peerStart: (row) => groupStart[group[row] ?? 0] ?? row,
      peerEnd: (row) => groupStart[(group[row] ?? 0) + 1] ?? rows.length,
      frameRow: (row, place) => rowInFrame(call.frame, row, place, boundsOf(row), partition),
    });
  }

  *#valueEdges({ rows }: HeldPartition): Steps<ValueEdges> {
    const { firstKey: key, run } = this.#surroundings;
    if (key === undefined) return { start: [], end: [] };
    const values = rows.map((row) => row[key.slot] ?? null);
    function* edgesOf(bound: FrameBound, offset: Datum, isEnd: boolean): Steps<number[]> {
      if (key === undefined || !("offset" in bound)) return [];
      return yield* edgeSteps({ values, key, bound, offset, isEnd }, run.context);
    }
    const { frame } = this.#compiled.call;
    return {
      start: yield* edgesOf(frame.start, this.#distances[0], false),
      end: yield* edgesOf(frame.end, this.#distances[1], true),
    };
  }

  /** Frames that only grow at their end share an accumulator, wide ones slide where they can, and all others are computed separately. */
  *#aggregate(
    fn: AggregateFunction,
    partition: HeldPartition,
    endRow: number,
    boundsOf: (row: number) => FrameBounds,
  ): Steps<Datum[]> {
    const { call, argSlots, filterSlot } = this.#compiled;
    const { run, memory } = this.#surroundings;
    const { context } = run;
    const { frame } = call;
    const dropped = partition.before.rows;
    const results = new Array<Datum>(endRow).fill(null);
    const args = argSlots.map((): Datum => null);
    const argsAt = (row: number): Row | undefined => {
      const other = partition.rows[row - dropped] ?? [];
      if (filterSlot !== undefined && other[filterSlot] !== true) return undefined;
      for (let at = 0; at < args.length; at++) args[at] = other[argSlots[at] ?? 0] ?? null;
      return fn.strict && args.includes(null) ? undefined : args;
    };
    for (let row = partition.doneCount; row < endRow; row++) {
      const bounds = boundsOf(row);
      const start = frame.start.kind === "unboundedPreceding" ? 0 : dropped + bounds.start;
      const end = Math.max(start, dropped + bounds.end);
      let running = frame.exclude === "no others" ? this.#running : undefined;
      if (running?.partition === partition && start > running.start) {
        if (running.accumulator.parts !== undefined && running.end - start >= sharedRowsMin) {
          running.sliding ??= new SlidingFrame(fn, context);
        }
        if (running.sliding !== undefined) {
          if (++this.#addedCount % stepLength === 0) yield;
          results[row] = yield* running.sliding.result(start, end, argsAt);
          continue;
        }
      }
      if (running?.partition !== partition || running.start !== start || running.end > end) {
        const accumulator = fn.newAccumulator();
        running = this.#running = { partition, accumulator, start, end: start, result: undefined };
      }
      for (; running.end < end; running.end++) {
        const values = argsAt(running.end);
        if (++this.#addedCount % stepLength === 0 || areLong(values)) yield;
        if (values === undefined || isExcluded(frame, row, running.end - dropped, partition))
          continue;
        running.accumulator.add(values, context);
        running.result = undefined;
      }
      if (running.result === undefined) {
        const steps = running.accumulator.resultSteps?.();
        running.result = steps === undefined ? running.accumulator.result(context) : yield* steps;
        // Aggregates that collect values need memory that grows with the square of the number of rows.
        if (fn.keepsArguments) {
          memory.grow(datumBytes(running.result));
          yield;
        }
      }
      results[row] = running.result;
    }
    return results;
  }
}
