import { InvariantViolation } from "#base/assert.ts";
import { SqlError } from "#base/errors.ts";
import type { Timestamp } from "#base/hlc.ts";
import type { NodeId, RangeId } from "#base/ids.ts";
import { piecesLength, type Pieces } from "#base/pieces.ts";
import type {
  GetRequest,
  LockRequest,
  RangeRequest,
  RefreshRequest,
  ScanRequest,
  UnlockRequest,
} from "#range/range-requests.ts";
import type { RangeResponse } from "#range/range-responses.ts";
import { describeClockError, type HlcClock } from "#range/hlc-clock.ts";
import type { NodeReplicas } from "#range/node-replicas.ts";
import { CallFailed, type CallOptions, type Calls, type RunningCall } from "#runtime/calls.ts";
import { afterTimeout } from "#runtime/patience.ts";
import type { Runtime } from "#runtime/ports.ts";
import type { FurtherReads } from "./further-reads.ts";
import { decodeRequest, encodeRequest } from "./request-codec.ts";
import { decodeResponse, encodeResponse } from "./response-codec.ts";
import type { RemoteRequestLog } from "./remote-request-log.ts";
import type { ScanTasks } from "./scan-tasks.ts";
import type { PendingRequest, TargetNode } from "./target-node.ts";
import type { Targets } from "./targets.ts";

/** So long an answer waits for this node's disk, which has to store the clock's bound first. */
const boundWaitMsMax = 10_000;

const executeMethod = "range.execute";

const longPayloadBytes = 1024 * 1024;
const shortCallBytesMax = 4_096;

export interface RangeCallsOptions {
  readonly runtime: Runtime;
  readonly hlc: HlcClock;
  readonly calls: Calls;
  readonly stores: NodeReplicas;
  readonly targets: Targets;
  readonly self: NodeId;
  /** Records what this node does for statements of other nodes. */
  readonly served: RemoteRequestLog;
  readonly tasks: ScanTasks;
  readonly furtherReads: FurtherReads;
}

/** Why a request to another node got no answer. */
export type CallProblem = { readonly kind: "notReached" } | { readonly kind: "noAnswer" };

/**
 * Sends requests to ranges on other nodes, and serves theirs. Requests to this node's own ranges are not
 * encoded.
 *
 * Each other node has a breaker. While it is open, requests return at once as not reached. When it opens,
 * reads under way end without an answer, so that they can be sent elsewhere. Writes under way are waited for,
 * because only an answer tells their outcome.
 */
export class RangeCalls {
  readonly #options: RangeCallsOptions;

  constructor(options: RangeCallsOptions) {
    this.#options = options;
    options.calls.handle(executeMethod, (from, payload, call) => this.#serve(from, payload, call));
  }

  /**
   * Reads from this node's range if nothing is in the way; returns undefined if the read would have to wait.
   */
  executeNow(
    rangeId: RangeId,
    request: GetRequest | ScanRequest | LockRequest | RefreshRequest | UnlockRequest,
  ): RangeResponse | undefined {
    let response: RangeResponse | Promise<RangeResponse>;
    try {
      response = this.#options.stores.execute(rangeId, request);
    } catch (error) {
      return this.#broke(error);
    }
    if (!(response instanceof Promise)) return response;
    // Ignore this error: the caller sends the request again and gets the error then.
    response.catch((error: unknown) => {
      if (error instanceof InvariantViolation) this.#broke(error);
    });
    return undefined;
  }

  execute(
    to: { readonly node: NodeId; readonly rangeId: RangeId },
    request: RangeRequest,
    options: CallOptions,
  ): RangeResponse | Promise<RangeResponse | CallProblem> {
    const { stores, self } = this.#options;
    if (to.node !== self) return this.#call(to, request, options);
    try {
      const response = stores.execute(to.rangeId, request, options.signal);
      return response instanceof Promise ? this.#within(options, response) : response;
    } catch (error) {
      return this.#broke(error);
    }
  }

  /**
   * An invariant violated in the storage or replication layers is about data, so the node stops. One in the
   * evaluation of a statement only fails that statement. Otherwise any client could stop the node with it.
   */
  readonly #broke = (error: unknown): never => {
    if (!(error instanceof InvariantViolation)) throw error;
    return this.#options.runtime.fatal("a request to a range broke an invariant", error);
  };

  /** A leaseholder that is cut off waits for its proposals for ever, but its own clients must not. */
  #within(
    options: CallOptions,
    response: Promise<RangeResponse>,
  ): Promise<RangeResponse | CallProblem> {
    return new Promise((resolve, reject) => {
      const cancel = afterTimeout(this.#options.runtime.clock, options, () => {
        resolve({ kind: "noAnswer" });
      });
      response
        .then((answer) => {
          cancel();
          resolve(answer);
        }, this.#broke)
        .catch((error: unknown) => {
          cancel();
          reject(error);
        });
    });
  }

  #call(
    to: { readonly node: NodeId; readonly rangeId: RangeId },
    request: RangeRequest,
    options: CallOptions,
  ): Promise<RangeResponse | CallProblem> {
    const target = this.#options.targets.of(to.node);
    if (!target.admits()) return Promise.resolve({ kind: "notReached" });
    const { hlc, furtherReads } = this.#options;
    const follower = furtherReads.followerFor(to.rangeId, request);
    const payload = encodeRequest({ clock: hlc.now(), rangeId: to.rangeId, request, follower });
    const sent = { payload, decides: request.kind === "commit" || request.kind === "end" };
    if (changesSomething(request)) {
      return this.#exchange(target, target.begin(undefined), sent, options);
    }
    return new Promise((resolve, reject) => {
      const flight = target.begin(() => {
        resolve({ kind: "noAnswer" });
      });
      this.#exchange(target, flight, sent, options).then(resolve, reject);
    });
  }

  async #exchange(
    target: TargetNode,
    flight: PendingRequest,
    { payload, decides }: { readonly payload: Pieces; readonly decides: boolean },
    options: CallOptions,
  ): Promise<RangeResponse | CallProblem> {
    const { calls, hlc, runtime } = this.#options;
    let bytes: Uint8Array;
    try {
      bytes = await calls.call(target.nodeId, executeMethod, payload, options);
    } catch (error) {
      if (error instanceof CallFailed) {
        target.unanswered(flight, error);
        return { kind: error.outcome === "notExecuted" ? "notReached" : "noAnswer" };
      }
      // The signal's reason, or an error in the target's answer.
      if (options.signal?.aborted === true) target.forgotten(flight);
      else target.answered(flight);
      throw error;
    }
    target.answered(flight);
    runtime.loop.noteReply();
    const { clock, response, closed } = decodeResponse(bytes);
    if (hlc.receive(clock) || (await this.#receiveLate(clock, options.signal)))
      return closed === undefined ? response : Object.assign(response, { closed });
    const problem = whyUnusable(hlc, target.nodeId, clock);
    // The answer must not be used, but the target has done what it was asked.
    throw decides ? mayHaveCommitted(problem) : problem;
  }

  async #receiveLate(remote: Timestamp, signal: AbortSignal | undefined): Promise<boolean> {
    const { hlc, runtime } = this.#options;
    const tooLate = runtime.clock.sleep(boundWaitMsMax, signal).then(() => false);
    return Promise.race([hlc.receiveWithinBound(remote), tooLate]);
  }

  async #serve(from: NodeId, payload: Uint8Array, call: RunningCall): Promise<Pieces> {
    const { runtime, hlc, stores, served, tasks } = this.#options;
    const startMs = runtime.clock.monotonicMs();
    const { clock, rangeId, request, follower } = decodeRequest(payload);
    // To read thousands of writes took a while, and so will to look at them.
    if (payload.length > longPayloadBytes) await runtime.clock.yield();
    stores.replica(rangeId)?.origins.noteFrom(from, request);
    const response: RangeResponse = hlc.receive(clock)
      ? await (tasks.serve(rangeId, request, call) ?? stores.execute(rangeId, request, call))
      : { kind: "busy", reason: "clock" };
    if (call.execution !== "") {
      served.add(
        call.execution,
        { rangeId, request: request.kind, answer: response.kind },
        startMs,
      );
    }
    const closed =
      follower !== undefined && "isCertain" in response
        ? stores.replica(rangeId)?.closeFor(follower, response.timestamp)
        : undefined;
    const answer = encodeResponse({ clock: hlc.now(), response, closed });
    // Idle nodes poll the settings and the jobs each second. No client waits for that, so long statements need not give way.
    const isShort = payload.length + piecesLength(answer) <= shortCallBytesMax;
    if (isShort && call.execution !== "") runtime.loop.countAnswer();
    return answer;
  }
}

function changesSomething({ kind }: RangeRequest): boolean {
  switch (kind) {
    case "get":
    case "scan":
    case "close":
    case "changes":
    case "refresh":
    case "push":
    case "promise":
    case "withhold":
    // Running this twice is harmless, and it must not come too late.
    case "renew":
    // If the lock is granted nevertheless, it is released with its transaction.
    case "lock":
      return false;
    default:
      return true;
  }
}

function mayHaveCommitted({ message }: SqlError): SqlError {
  return new SqlError(
    "statement_completion_unknown",
    `the outcome of the transaction is unknown: ${message}`,
    {
      hint: "Look through another node whether the transaction took place before running it again.",
    },
  );
}

function whyUnusable(hlc: HlcClock, from: NodeId, remote: Timestamp): SqlError {
  const errorMs = hlc.wallClockErrorMs();
  if (errorMs === 0 && hlc.isTooFarAhead(remote)) return clockIsOff(from);
  const reason =
    errorMs === 0
      ? "this node's disk does not complete its writes in time"
      : describeClockError(errorMs);
  return new SqlError("cannot_connect_now", reason, { hint: "Connect to another node." });
}

function clockIsOff(node: NodeId): SqlError {
  return new SqlError(
    "cannot_connect_now",
    `the clock of node ${node} is too far ahead of this node's`,
    {
      hint: "Correct the clocks of the cluster's nodes.",
    },
  );
}
