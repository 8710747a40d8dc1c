import { assert } from "#base/assert.ts";
import type { OpenScanTask, ScanChunk, ScanTask } from "#kv/api.ts";
import type { Runtime } from "#runtime/ports.ts";
import { rowsAt } from "#sql/execute/columns/block.ts";
import type { Row } from "#sql/types/datum.ts";
import type { FunctionRegistry } from "#sql/types/registry.ts";
import { SessionlessContext } from "#sql/types/sessionless-context.ts";
import { BlockGrouping } from "#sql/execute/columns/block-grouping.ts";
import { compileColumnAggregate } from "#sql/execute/columns/column-aggregates.ts";
import {
  compileColumnFilter,
  type ColumnFilter,
} from "#sql/execute/columns/compute/compile-columns.ts";
import { Selection } from "#sql/execute/columns/selection.ts";
import { TableColumns } from "#sql/execute/columns/table-columns.ts";
import { compileScalar } from "#sql/execute/compile-plan.ts";
import { Frame } from "#sql/execute/frame.ts";
import { rowBytes } from "#sql/execute/memory-account.ts";
import { Pacer, type StatementPlace } from "#sql/execute/pacer.ts";
import { TableCodec } from "#sql/execute/row-codec.ts";
import { ExpressionReceiver } from "./sent-expression.ts";
import { decodeTask, encodeOutcome, type Task, type TaskGrouping } from "./task-codec.ts";

/** An outcome that takes more memory than this is sent. Its node reads it in one go. */
const fullBytes = 1024 * 1024;
/** A block that brings it above this has long values, which are better sent as they are stored. */
const keptBytesMax = 16 * fullBytes;

const besideStatements: StatementPlace = {
  isBackground: false,
  restMs: () => 0,
  releaseWhile: (_reason, wait) => wait,
};

/**
 * The leaseholder's half of tasks. Whatever goes wrong, the task gives up and the statement's node gets the rows: a division
 * by zero is then reported there, with its position and only if the statement gets to that row.
 */
export function scanTaskOpener(runtime: Runtime, functions: FunctionRegistry): OpenScanTask {
  const giveUp = (error: unknown): undefined => {
    // Messages may quote values.
    runtime.log.debug("a scan's task was given up", { error: (error as Error).name });
  };
  return (bytes, signal) => {
    try {
      const pacer = new Pacer(runtime, () => signal, besideStatements);
      return new ServedTask(decodeTask(bytes), { functions, pacer, giveUp });
    } catch (error) {
      return giveUp(error);
    }
  };
}

interface ServedTaskOptions {
  readonly functions: FunctionRegistry;
  readonly pacer: Pacer;
  readonly giveUp: (error: unknown) => void;
}

class ServedTask implements ScanTask {
  readonly extractor: TableColumns;
  readonly #options: ServedTaskOptions;
  readonly #frame: Frame;
  readonly #filter: ColumnFilter | undefined;
  readonly #grouping: BlockGrouping | undefined;
  readonly #selection = new Selection();
  readonly #rows: Row[] = [];
  #passedCount = 0;
  #bytes = 0;

  constructor({ table, plan, format, constants }: Task, options: ServedTaskOptions) {
    const { functions, pacer } = options;
    const receiver = new ExpressionReceiver(functions, constants);
    this.#options = options;
    this.extractor = new TableColumns(new TableCodec(table), plan.columnIds);
    this.#frame = new Frame({ context: new SessionlessContext(format), pacer }, undefined, []);
    const { filter, grouping } = plan;
    this.#filter = filter && compileColumnFilter(receiver.expression(filter), compileScalar);
    this.#grouping = grouping && this.#compileGrouping(grouping, receiver);
  }

  async add(chunk: ScanChunk): Promise<"more" | "full" | "givenUp"> {
    try {
      await this.#add(chunk);
      await this.#options.pacer.pace();
    } catch (error) {
      this.#options.giveUp(error);
      return "givenUp";
    }
    if (this.#bytes > keptBytesMax) return "givenUp";
    return this.#bytes > fullBytes ? "full" : "more";
  }

  finish(): Uint8Array | undefined {
    const rows = this.#grouping?.partialRows() ?? this.#rows;
    return encodeOutcome({ passedCount: this.#passedCount, rows });
  }

  async #add(chunk: ScanChunk): Promise<void> {
    const block = this.extractor.blockOf(chunk);
    const selection = this.#selection;
    selection.takeAll(block.rowCount);
    await this.#filter?.(block, selection, this.#frame);
    if (selection.count === 0) return;
    this.#passedCount += selection.count;
    if (this.#grouping !== undefined) {
      this.#bytes += await this.#grouping.add({ block, selection }, this.#frame);
      return;
    }
    for (const row of rowsAt(block, selection, 0, selection.count)) {
      this.#rows.push(row);
      this.#bytes += rowBytes(row);
    }
  }

  #compileGrouping({ slots, aggregates }: TaskGrouping, receiver: ExpressionReceiver) {
    const compiled = aggregates.map((sent) => {
      const aggregate = compileColumnAggregate(receiver.aggregate(sent), compileScalar);
      assert(aggregate !== undefined, "an aggregate needs whole rows");
      return aggregate;
    });
    return new BlockGrouping(this.extractor, slots, compiled);
  }
}
