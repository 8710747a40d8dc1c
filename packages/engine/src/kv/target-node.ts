import { ChurnMap } from "#base/churn-map.ts";
import type { NodeId } from "#base/ids.ts";
import type { KnobValues } from "#base/knobs.ts";
import { BreakerRecord } from "#range/breaker-record.ts";
import type { CallFailed, Calls } from "#runtime/calls.ts";
import { isCongested } from "#runtime/congestion.ts";
import type { Patience } from "#runtime/patience.ts";
import type { Runtime } from "#runtime/ports.ts";
import { BatchSize } from "./batch-size.ts";
import { Breaker, type BreakerState, type ProbeOutcome } from "./breaker.ts";
import { InflightBudget } from "./inflight-budget.ts";

export type TargetKnobs = Pick<
  KnobValues,
  | "breakersEnabled"
  | "breakerFailuresMax"
  | "breakerOpenMs"
  | "writeInflightRowsMax"
  | "writeInflightBytesMax"
  | "writeInflightRequestsMax"
  | "writeBatchEntriesMax"
  | "writeBatchBytesMax"
>;

/** The part of the liveness table that tells whether nodes are heard from, and how far away they are. */
export interface HeartbeatAge {
  /** How long nothing has been heard from the node. */
  silentMs(node: NodeId): number;
  /** See StoreLiveness. */
  sinceCongestionMs(node: NodeId): number;
  readonly clocks: { readonly farthestRoundTripMs: number };
}

export interface TargetContext {
  readonly runtime: Runtime;
  readonly calls: Calls;
  readonly knobs: TargetKnobs;
  readonly heartbeats: HeartbeatAge;
}

/** Every node answers this at once. It shows whether requests to ranges reach the node. */
export const probeMethod = "range.probe";
/** A probe without an answer after this time has failed. */
const probeTimeoutMs = 1_000;
/**
 * Two and a half heartbeats. A node that is silent for so long is paused, cut off, or too busy to answer in
 * time.
 */
const silenceMsMax = 1_250;
/** What has left a queue may still lie in the buffers of sockets and routers, and then has to be answered. */
const congestionGraceMs = 4_000;
/** The longest that a congestion puts off the timeout of an attempt, and the search for a leaseholder. A lost request looks the same as one that queues. */
const congestedMsMax = 120_000;
/** A random delay, so that callers do not all probe a target at the same moment. */
const probeJitterMs = 100;

/** A request on its way to the target. */
export interface PendingRequest {
  readonly sentAtMs: number;
}

/** Ends a request without an answer. Absent for writes, because only an answer tells their outcome. */
type GiveUp = (() => void) | undefined;

/** Counters since the node started. */
export interface TargetFigures {
  /** Writes that were not carried out, for any reason. */
  applyFailures: number;
  /** Failed requests that may be sent again. */
  retryableFailures: number;
  /** Errors that another attempt would meet again. */
  nonRetryableFailures: number;
}

/**
 * What this node knows of another node, or of itself, as a target of requests to ranges: the breaker, and the
 * requests under way.
 *
 * A target counts as unhealthy if several requests in a row get no answer or cannot be sent, or if requests
 * are under way and nothing at all is heard from it, not even heartbeats. Any answer, even an error, shows
 * that the node works.
 *
 * While its requests, answers or log entries queue for the network, a request does not time out. Sent again, it would only make the queue longer.
 */
export class TargetNode implements Patience {
  readonly nodeId: NodeId;
  readonly budget: InflightBudget;
  readonly batchSize: BatchSize;
  readonly record = new BreakerRecord();
  readonly figures: TargetFigures = {
    applyFailures: 0,
    retryableFailures: 0,
    nonRetryableFailures: 0,
  };
  readonly #context: TargetContext;
  readonly #watch: () => void;
  readonly #breaker: Breaker;
  /** In the order in which they were sent. */
  readonly #flights = new ChurnMap<PendingRequest, GiveUp>();
  #answeredAtMs = -Infinity;
  #lateMs = 0;

  /** Calls `watch` when the target needs regular checks. */
  constructor(nodeId: NodeId, context: TargetContext, watch: () => void) {
    this.#watch = watch;
    this.nodeId = nodeId;
    this.#context = context;
    this.budget = new InflightBudget(context.knobs);
    this.batchSize = new BatchSize(
      context.knobs,
      () => context.heartbeats.clocks.farthestRoundTripMs,
    );
    this.#breaker = new Breaker(context.knobs, context.runtime.clock.monotonicMs());
  }

  get state(): BreakerState {
    return this.#breaker.state;
  }

  get isCongested(): boolean {
    return isCongested(this.#context.heartbeats.sinceCongestionMs(this.nodeId));
  }

  /** How long the last write took that missed its deadline in a congestion. The link may be thinner than timeouts assume. */
  get lateMs(): number {
    return this.#lateMs;
  }

  cameLate(tookMs: number): void {
    if (this.isCongested)
      this.#lateMs = Math.min(congestedMsMax, Math.max(tookMs, this.#lateMs / 2));
  }

  furtherMs(waitedMs: number): number {
    const sinceMs = this.#context.heartbeats.sinceCongestionMs(this.nodeId);
    return Math.min(congestionGraceMs - sinceMs, congestedMsMax - waitedMs);
  }

  /** How much of the time that a request has taken so far is put down to a congestion: all up to the end of the last one. */
  excusedMs(tookMs: number): number {
    const sinceMs = this.#context.heartbeats.sinceCongestionMs(this.nodeId);
    return Math.max(0, Math.min(tookMs - sinceMs, congestedMsMax));
  }

  /** The breaker for operators, in their words. Times are from the wall clock. */
  view() {
    const { state, sinceMs, failures, nextProbeAtMs, isForced } = this.#breaker;
    const wallMs = this.#wallMs;
    // Round up, so that a constant time is also shown as constant: the wall clock counts whole milliseconds.
    const toWallMs = Math.ceil(wallMs - this.#nowMs);
    return {
      ...this.record.view(wallMs),
      state,
      sinceMs: Math.round(sinceMs + toWallMs),
      failures,
      failuresMax: this.#context.knobs.breakerFailuresMax,
      nextProbeAtMs: nextProbeAtMs === Infinity ? undefined : Math.round(nextProbeAtMs + toWallMs),
      isForced,
    };
  }

  /** Carries out an operator's command, in any state. */
  control(control: "probe" | "forceOpen" | "forceHalfOpen" | "release"): void {
    this.#watch();
    switch (control) {
      case "probe":
        if (this.#breaker.state === "open" && !this.#breaker.isForced) this.#probe();
        break;
      case "forceHalfOpen":
        this.#probe();
        break;
      case "forceOpen":
        if (this.#breaker.state === "closed") this.record.opened(this.#wallMs);
        this.#breaker.forceOpen(this.#nowMs);
        this.#giveUpReads();
        break;
      case "release":
        this.#breaker.release(this.#nowMs);
        this.look();
        break;
    }
  }

  /** Returns false if nothing may be sent to the target now. Counts the refusal. */
  admits(): boolean {
    if (this.#breaker.state === "closed" || !this.#context.knobs.breakersEnabled) return true;
    this.record.rejected();
    return false;
  }

  begin(giveUp: GiveUp): PendingRequest {
    const flight = { sentAtMs: this.#nowMs };
    this.#flights.set(flight, giveUp);
    this.#watch();
    return flight;
  }

  /** The request got an answer, of any kind. */
  answered(flight: PendingRequest): void {
    this.#flights.delete(flight);
    const nowMs = this.#nowMs;
    this.#answeredAtMs = nowMs;
    if (this.#breaker.state === "closed") this.#breaker.succeeded();
    else this.heard();
  }

  /**
   * The request got no answer. This counts against the target, unless it has answered others in the meantime:
   * then it is the range that makes no progress.
   */
  unanswered(flight: PendingRequest, { outcome, reason, message }: CallFailed): void {
    this.#flights.delete(flight);
    this.#note(message);
    // The request was under way when a stream broke. The next one will show whether there is another stream.
    if (reason === "closed" || (reason === "disconnected" && outcome === "unknown")) return;
    if (this.#answeredAtMs >= flight.sentAtMs) return;
    const by = reason === "disconnected" ? "silence" : "failures";
    if (this.#breaker.failed(by, this.#nowMs)) this.#opened();
  }

  /** The statement that sent the request has ended. */
  forgotten(flight: PendingRequest): void {
    this.#flights.delete(flight);
  }

  /** Something arrived from the target, which may have been away. */
  heard(): void {
    if (this.#breaker.state !== "open") return;
    const { random } = this.#context.runtime;
    this.#breaker.heard(this.#nowMs + random.float() * probeJitterMs);
  }

  /**
   * Opens the breaker of a silent target, and sends a probe that is due. Call it often while it returns true.
   */
  look(): boolean {
    const nowMs = this.#nowMs;
    if (this.#flights.size > 0 && this.#silentMs(nowMs) > silenceMsMax) {
      if (this.#breaker.fellSilent(nowMs)) {
        this.#note(`nothing was heard from it for ${Math.round(this.#silentMs(nowMs))} ms`);
        this.#opened();
      }
    }
    if (nowMs >= this.#breaker.nextProbeAtMs) this.#probe();
    return this.#flights.size > 0 || this.#breaker.state !== "closed";
  }

  /** Makes the breaker half open; the answer to the probe decides. */
  #probe(): void {
    if (this.#breaker.state === "halfOpen") return;
    const { calls, runtime } = this.#context;
    const startedAtMs = this.#nowMs;
    const probe = this.#breaker.startProbe(startedAtMs);
    const end = (outcome: ProbeOutcome): void => {
      if (!this.#breaker.probed(probe, outcome, this.#nowMs)) return;
      if (outcome !== "answered") return;
      runtime.log.info("circuit breaker closed: the node answers", { target: this.nodeId });
    };
    calls.call(this.nodeId, probeMethod, new Uint8Array(), { timeoutMs: probeTimeoutMs }).then(
      () => {
        this.#answeredAtMs = this.#nowMs;
        end("answered");
      },
      (error: unknown) => {
        this.#note(`the probe failed: ${messageOf(error)}`);
        end(this.#silentMs(this.#nowMs) >= probeTimeoutMs / 2 ? "silent" : "failed");
      },
    );
  }

  #opened(): void {
    this.record.opened(this.#wallMs);
    this.#context.runtime.log.warn("circuit breaker opened: the node does not answer", {
      target: this.nodeId,
      reason: this.record.figures.lastError,
      underWay: this.#flights.size,
    });
    if (this.#context.knobs.breakersEnabled) this.#giveUpReads();
  }

  /** Reads can be sent elsewhere; writes must wait for their outcome. */
  #giveUpReads(): void {
    this.budget.turnAway();
    for (const giveUp of [...this.#flights.values()]) giveUp?.();
  }

  #silentMs(nowMs: number): number {
    return Math.min(this.#context.heartbeats.silentMs(this.nodeId), nowMs - this.#answeredAtMs);
  }

  #note(error: string): void {
    this.record.failed(error, this.#wallMs);
  }

  get #nowMs(): number {
    return this.#context.runtime.clock.monotonicMs();
  }

  get #wallMs(): number {
    return this.#context.runtime.clock.wallMs();
  }
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
