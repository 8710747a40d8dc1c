import { addMs, type Timestamp } from "#base/hlc.ts";
import type { NodeId } from "#base/ids.ts";
import { isSystemKey } from "#base/keys.ts";
import type { RangeLocation } from "#cluster/range-locations.ts";
import type {
  CommitRequest,
  FillRequest,
  PrewriteRequest,
  RangeRequest,
} from "#range/range-requests.ts";
import type { RangeResponse } from "#range/range-responses.ts";
import { clockOffsetMsMax, type HlcClock } from "#range/hlc-clock.ts";
import { shortFrameBytesMax } from "#runtime/frame-limit.ts";
import type { Runtime } from "#runtime/ports.ts";
import type { StatementTrace } from "./api.ts";
import { writesBytes } from "./request-codec.ts";
import type { CallProblem, RangeCalls } from "./range-calls.ts";
import { isRefusal } from "./range-finder.ts";
import type { TargetNode } from "./target-node.ts";
import type { Targets } from "./targets.ts";
import type { WritePace, WriteSize } from "./write-pace.ts";

export interface DispatcherOptions {
  readonly runtime: Runtime;
  readonly hlc: HlcClock;
  readonly calls: RangeCalls;
  readonly targets: Targets;
  readonly pace: WritePace;
}

export interface DispatchOptions {
  /** An earlier attempt had no answer, so the request may have been carried out. */
  readonly mayBeDone: boolean;
  /** Cancels the request. Do not pass it for commits: their outcome must be known. */
  readonly signal: AbortSignal | undefined;
  /** Only ends the wait for room in the budget, before anything was sent. */
  readonly untilSent: AbortSignal | undefined;
  readonly trace: StatementTrace | undefined;
}

interface Address {
  readonly node: NodeId;
  readonly rangeId: number;
}

type WriteRequest = CommitRequest | PrewriteRequest;

/**
 * After this time a request is sent again, perhaps to another node. Roughly how long a lease outlasts its
 * holder; no other node can answer earlier.
 */
const attemptMs = 4_000;
/** Large commits take longer on a busy node. */
const attemptMsPerWrite = 0.1;
/** So do long rows: sent again before they have arrived, they would never get through. */
const attemptMsPerKilobyte = 1;

/**
 * Sends one request to one node, once.
 *
 * - Writes wait for room in the node's budget, in the order of arrival. Their timeout begins when they are
 *   sent.
 * - Requests that others wait for never queue: the end of a transaction, its intents, questions about its
 *   outcome, and the system's own records. They are what makes room.
 */
export class Dispatcher {
  readonly #options: DispatcherOptions;
  readonly #applied = { ops: 0, rows: 0, latencyMs: 0 };

  constructor(options: DispatcherOptions) {
    this.#options = options;
    const { metrics } = options.runtime;
    metrics.observeCounter(
      "distributed_write_apply_ops",
      "Write requests of this node's statements that ranges carried out",
      () => this.#applied.ops,
    );
    metrics.observeCounter(
      "distributed_write_apply_rows",
      "Keys in them, with index entries",
      () => this.#applied.rows,
    );
    metrics.observeCounter(
      "distributed_write_apply_latency_ns_total",
      "Time from when they were sent to their answers",
      () => Math.round(this.#applied.latencyMs * 1e6),
    );
  }

  /** Counts an error of a request that this node answered itself, without sending it. */
  countFailure(node: NodeId): void {
    this.#options.targets.of(node).figures.nonRetryableFailures++;
  }

  /** See TargetNode. */
  excusedMs(node: NodeId, tookMs: number): number {
    return this.#options.targets.of(node).excusedMs(tookMs);
  }

  send(
    { descriptor }: RangeLocation,
    node: NodeId,
    request: RangeRequest,
    options: DispatchOptions,
  ): Promise<RangeResponse | CallProblem> {
    const target = this.#options.targets.of(node);
    const to = { node, rangeId: descriptor.rangeId };
    if (request.kind !== "commit" && request.kind !== "prewrite") {
      if (request.kind === "fill") this.#options.pace.charge(descriptor, node, sizeOf(request));
      return this.#ask(to, target, request, options);
    }
    const size = sizeOf(request);
    this.#options.pace.charge(descriptor, node, size);
    return this.#write(to, target, { request, size }, options);
  }

  async #ask(
    to: Address,
    target: TargetNode,
    request: RangeRequest,
    options: DispatchOptions,
  ): Promise<RangeResponse | CallProblem> {
    // Do not abort the end of a transaction: its outcome must be known.
    const isEnd = request.kind === "end";
    const sent = isEnd ? { ...request, deadline: this.#deadline(attemptMs) } : request;
    const { trace, signal } = options;
    const call = {
      timeoutMs: attemptMs,
      patience: target,
      signal: isEnd ? undefined : signal,
      trace,
    };
    try {
      return noted(target, await this.#options.calls.execute(to, sent, call));
    } catch (error) {
      this.#countError(to.node, options);
      throw error;
    }
  }

  #countError(node: NodeId, { signal, untilSent }: DispatchOptions): void {
    if (signal?.aborted !== true && untilSent?.aborted !== true) this.countFailure(node);
  }

  /** A write is never aborted once it is sent: its outcome must be known. */
  async #write(
    to: Address,
    target: TargetNode,
    { request, size }: { readonly request: WriteRequest; readonly size: WriteSize },
    options: DispatchOptions,
  ): Promise<RangeResponse | CallProblem> {
    const { mayBeDone, untilSent, trace } = options;
    const { calls, runtime } = this.#options;
    const { budget, batchSize } = target;
    const isEnd = request.kind === "commit" && request.decides !== undefined;
    if (isEnd || isOfSystem(request)) budget.enterAhead(size);
    else if (!budget.enter(size)) {
      const isIn = await budget.wait(size, mayBeDone ? undefined : untilSent);
      if (!isIn) return noted(target, { kind: "notReached" });
    }
    const sentAtMs = runtime.clock.monotonicMs();
    let isCarriedOut = false;
    let hasFailed = true;
    try {
      const timeoutMs = writeTimeoutMs(target, size);
      const isRepeated = request.isRepeated || mayBeDone;
      const bounded = { ...request, isRepeated, deadline: this.#deadline(timeoutMs) };
      const call = { timeoutMs, patience: target, trace };
      const response = noted(target, await calls.execute(to, bounded, call));
      if (response.kind === "busy" && response.reason === "deadline") {
        target.cameLate(runtime.clock.monotonicMs() - sentAtMs);
      }
      hasFailed = isFailure(response.kind);
      isCarriedOut = response.kind === "committed" || response.kind === "prewritten";
      return response;
    } catch (error) {
      this.#countError(to.node, options);
      throw error;
    } finally {
      const tookMs = runtime.clock.monotonicMs() - sentAtMs;
      budget.leave(size);
      if (isCarriedOut) {
        this.#applied.ops++;
        this.#applied.rows += size.rows;
        this.#applied.latencyMs += tookMs;
      } else target.figures.applyFailures++;
      batchSize.observed(size, hasFailed ? Infinity : tookMs);
    }
  }

  /** After this time, the request is no longer executed, wherever it has got to and by whatever clock. */
  #deadline(timeoutMs: number): Timestamp {
    return addMs(this.#options.hlc.present, Math.ceil(timeoutMs) - clockOffsetMsMax);
  }
}

/** A write must arrive before its deadline, which its timeout sets. In a congestion, a long one queues behind all that are under way. */
function writeTimeoutMs(target: TargetNode, { rows, bytes }: WriteSize): number {
  const isQueued = bytes > shortFrameBytesMax && target.isCongested;
  const travelsMs = attemptMsPerKilobyte * ((isQueued ? target.budget.bytes : bytes) / 1024);
  return (
    attemptMs + attemptMsPerWrite * rows + Math.max(travelsMs, isQueued ? 2 * target.lateMs : 0)
  );
}

function sizeOf(request: WriteRequest | FillRequest): WriteSize {
  const paged = request.kind === "commit" ? request.paged : undefined;
  return { rows: (paged ?? request.writes).length, bytes: writesBytes(request) };
}

/** Refusals that name another node are not failures. */
function noted(
  target: TargetNode,
  response: RangeResponse | CallProblem,
): RangeResponse | CallProblem {
  if (isRefusal(response) && isFailure(response.kind)) target.figures.retryableFailures++;
  return response;
}

/** Whether the target failed to do its work, rather than being the wrong one. */
export function isFailure(kind: (RangeResponse | CallProblem)["kind"]): boolean {
  switch (kind) {
    case "busy":
    case "unavailable":
    case "unknown":
    case "notReached":
    case "noAnswer":
      return true;
    default:
      return false;
  }
}

function isOfSystem({ writes }: WriteRequest): boolean {
  const first = writes.at(0);
  return first !== undefined && isSystemKey(first.key);
}
