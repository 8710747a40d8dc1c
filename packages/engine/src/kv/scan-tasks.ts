import type { RangeId, Span } from "#base/ids.ts";
import type { NodeReplicas } from "#range/node-replicas.ts";
import type { RangeRequest, ScanRequest } from "#range/range-requests.ts";
import { rowCountOf, type RangeResponse, type ScanResponse } from "#range/range-responses.ts";
import type { RunningCall } from "#runtime/calls.ts";
import type { Runtime } from "#runtime/ports.ts";
import type { OpenScanTask, ScanTask } from "./api.ts";

/** One request ends after so long, or so many blocks of rows. The scan's node asks again for the rest. */
const taskMsMax = 50;
const blocksMax = 256;
/** Tasks take no admission slot, and each has a slice of every turn. Beyond these, the other nodes do the work themselves. */
const tasksMax = 8;

/**
 * Does the tasks that come with scans of other nodes: filters and aggregates, of which this layer knows nothing.
 *
 * - Each block is an ordinary read at the scan's timestamp, with all checks of one. Where a later block meets something,
 *   the outcome ends before it, and the next request meets it again.
 * - An answer has the outcome of exactly the rows up to its `rest`, or rows. So a task may give up at any time.
 */
export class ScanTasks {
  readonly #runtime: Runtime;
  readonly #stores: Pick<NodeReplicas, "execute">;
  readonly #figures = { rows: 0, declined: 0 };
  #open: OpenScanTask | undefined;
  #runningCount = 0;

  constructor(runtime: Runtime, stores: Pick<NodeReplicas, "execute">) {
    this.#runtime = runtime;
    this.#stores = stores;
    runtime.metrics.observeCounter(
      "scan_task_rows",
      "Rows that this node filtered or added up for statements of other nodes",
      () => this.#figures.rows,
    );
    runtime.metrics.observeCounter(
      "scan_task_declined_count",
      "Times that it sent them the rows instead",
      () => this.#figures.declined,
    );
  }

  take(open: OpenScanTask): void {
    this.#open = open;
  }

  /** Undefined: the request has no task. */
  serve(
    rangeId: RangeId,
    request: RangeRequest,
    call: RunningCall,
  ): Promise<RangeResponse> | undefined {
    if (request.kind !== "scan" || request.task === undefined) return undefined;
    const hasRoom = this.#runningCount < tasksMax;
    const task = hasRoom ? this.#open?.(request.task, call.signal) : undefined;
    return this.#answer(rangeId, request, task, call);
  }

  async #answer(
    rangeId: RangeId,
    request: ScanRequest,
    task: ScanTask | undefined,
    call: RunningCall,
  ): Promise<RangeResponse> {
    this.#runningCount++;
    try {
      const answer = task && (await this.#run(rangeId, request, task, call));
      if (answer !== undefined) return answer;
    } finally {
      this.#runningCount--;
    }
    this.#figures.declined++;
    return this.#stores.execute(rangeId, request, call);
  }

  /** Undefined: the task has given up. */
  async #run(
    rangeId: RangeId,
    request: ScanRequest,
    task: ScanTask,
    call: RunningCall,
  ): Promise<RangeResponse | undefined> {
    const { clock } = this.#runtime;
    const { extractor } = task;
    const untilMs = clock.monotonicMs() + taskMsMax;
    const read = (span: Span) =>
      this.#stores.execute(rangeId, { ...request, span, extractor }, call);
    const first = await read(request.span);
    if (first.kind !== "rows") return first;
    let last: ScanResponse = first;
    let rowCount = 0;
    for (let blocks = 1; ; blocks++) {
      const taken = await task.add(last);
      if (taken === "givenUp") return undefined;
      rowCount += rowCountOf(last);
      const isOver = taken === "full" || blocks >= blocksMax || clock.monotonicMs() >= untilMs;
      if (isOver || last.rest === undefined) break;
      const next: RangeResponse = await read(last.rest);
      if (next.kind !== "rows") break;
      last = next;
    }
    const bytes = task.finish();
    if (bytes === undefined) return undefined;
    this.#figures.rows += rowCount;
    const { rest, timestamp, isCertain } = last;
    return { kind: "rows", rows: [], outcome: { rowCount, bytes }, rest, timestamp, isCertain };
  }
}
