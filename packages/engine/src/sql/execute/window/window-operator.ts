import type { Errand } from "#base/steps.ts";
import type { Reach } from "#sql/bind/window-reach.ts";
import type { Frame } from "#sql/execute/frame.ts";
import { KeptBytes } from "#sql/execute/kept-bytes.ts";
import { bytesBehind } from "#sql/execute/memory-account.ts";
import { batchRowsMax, type Batch, type Operator } from "#sql/execute/operator.ts";
import type { SlotKey, SlotOrder } from "#sql/execute/row-order.ts";
import { longRowBytes } from "#sql/execute/ticks.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import { HeldPartition } from "./held-partition.ts";
import { CallRun, type CompiledWindowCall } from "./window-calls.ts";

export interface WindowParts {
  /** So many of the input's columns are passed on. */
  readonly width: number;
  readonly comparePartitions: SlotOrder["compare"];
  readonly comparePeers: SlotOrder["compare"];
  readonly firstKey: SlotKey | undefined;
  readonly calls: readonly CompiledWindowCall[];
}

/** For each row beside its values: its peers and what is computed for it. */
const entryBytes = 100;

/**
 * Adds one column per call to rows that come in the window's order. It holds one partition at a time, and of that only the
 * rows that its calls reach, where they have a reach.
 */
export class WindowOperator implements Operator {
  readonly #input: Operator;
  readonly #parts: WindowParts;

  constructor(input: Operator, parts: WindowParts) {
    this.#input = input;
    this.#parts = parts;
  }

  async *run(frame: Frame): AsyncGenerator<Batch> {
    const memory = new KeptBytes(frame.run);
    const surroundings = { run: frame.run, firstKey: this.#parts.firstKey, memory };
    const calls: CallRun[] = [];
    for (const call of this.#parts.calls) {
      calls.push(await CallRun.begin(call, surroundings, frame));
    }
    const window = new WindowRun(this.#parts, calls, memory);
    async function* paced(work: Work): AsyncGenerator<Batch> {
      for (const step of work) {
        if (step !== undefined && !("job" in step)) yield step;
        const pause = frame.run.pacer.pace();
        if (pause !== undefined) await pause;
      }
    }
    try {
      for await (const batch of this.#input.run(frame)) yield* paced(window.take(batch));
      yield* paced(window.finish());
    } finally {
      memory.release();
    }
  }
}

/** Gives finished rows, and a step of other work where others may have their turn. */
type Work = Generator<Batch | Errand | undefined, void, undefined>;

class WindowRun {
  readonly #parts: WindowParts;
  readonly #calls: readonly CallRun[];
  readonly #memory: KeptBytes;
  /** Of all calls together. */
  readonly #reach: Reach | undefined;
  #partition = new HeldPartition();
  #finished: Row[] = [];

  constructor(parts: WindowParts, calls: readonly CallRun[], memory: KeptBytes) {
    this.#parts = parts;
    this.#calls = calls;
    this.#memory = memory;
    this.#reach = calls.map(({ reach }) => reach).reduce(wider);
  }

  *take(batch: Batch): Work {
    const { comparePartitions, comparePeers } = this.#parts;
    for (const row of batch) {
      let last = this.#partition.rows.at(-1);
      if (last !== undefined && comparePartitions(last, row) !== 0) {
        yield* this.#endPartition();
        last = undefined;
      }
      this.#partition.add(row, last !== undefined && comparePeers(last, row) === 0);
      const bytes = heldBytes(row, last);
      this.#memory.grow(bytes);
      if (bytes >= longRowBytes) yield;
    }
    yield* this.#computeWhatIsKnown();
    yield this.#takeFinished();
  }

  *finish(): Work {
    if (this.#partition.rows.length > 0) yield* this.#endPartition();
    yield this.#takeFinished();
  }

  *#endPartition(): Work {
    yield* this.#computeUpTo(this.#partition.rows.length);
    this.#partition = new HeldPartition();
    this.#memory.release();
  }

  /** The rows that no later row of their partition bears on. */
  *#computeWhatIsKnown(): Work {
    if (this.#reach === undefined) return;
    const { before, after, needsPeers } = this.#reach;
    const partition = this.#partition;
    const { rows, groupStart, doneCount } = partition;
    const end = Math.min(rows.length - after, needsPeers ? (groupStart.at(-1) ?? 0) : Infinity);
    // The rows around them are gone over again each time.
    if (end - doneCount <= before + after) return;
    yield* this.#computeUpTo(end);
    const dropped = Math.min(end - before, rows.length - 1);
    if (dropped <= 0) return;
    partition.drop(dropped);
    this.#memory.release();
    this.#memory.grow(
      partition.rows.reduce((sum, row, at, rows) => sum + heldBytes(row, rows[at - 1]), 0),
    );
  }

  *#computeUpTo(end: number): Work {
    const partition = this.#partition;
    const { width } = this.#parts;
    const columns: (readonly Datum[])[] = [];
    for (const call of this.#calls) columns.push(yield* call.values(partition, end));
    for (let place = partition.doneCount; place < end; place++) {
      const row = partition.rows[place] ?? [];
      const made = new Array<Datum>(width + columns.length);
      for (let at = 0; at < width; at++) made[at] = row[at] ?? null;
      for (let at = 0; at < columns.length; at++) made[width + at] = columns[at]?.[place] ?? null;
      if (this.#finished.push(made) === batchRowsMax) yield this.#takeFinished();
    }
    partition.doneCount = end;
  }

  #takeFinished(): Batch | undefined {
    const rows = this.#finished;
    if (rows.length === 0) return undefined;
    this.#finished = [];
    return rows;
  }
}

function heldBytes(row: Row, before: Row | undefined): number {
  return bytesBehind(row, before) + entryBytes;
}

function wider(one: Reach | undefined, other: Reach | undefined): Reach | undefined {
  if (one === undefined || other === undefined) return undefined;
  return {
    before: Math.max(one.before, other.before),
    after: Math.max(one.after, other.after),
    needsPeers: one.needsPeers || other.needsPeers,
  };
}
