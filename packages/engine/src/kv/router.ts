import { SqlError } from "#base/errors.ts";
import { isBefore, showTimestamp, type Timestamp } from "#base/hlc.ts";
import type { NodeId, RangeId } from "#base/ids.ts";
import { onAbort } from "#base/quick-signal.ts";
import { containsKey } from "#base/spans.ts";
import type { RangeDirectory } from "#cluster/range-directory.ts";
import type { RangeLocation, RangeQuery } from "#cluster/range-locations.ts";
import type {
  GetRequest,
  LockRequest,
  RangeRequest,
  RefreshRequest,
  ScanRequest,
  UnlockRequest,
} from "#range/range-requests.ts";
import type { RangeOutage, RangeRefusal, RangeResponse } from "#range/range-responses.ts";
import type { RangeDescriptor } from "#range/range-descriptor.ts";
import type { Cancel, Runtime } from "#runtime/ports.ts";
import type { StatementTrace } from "./api.ts";
import { isFailure, type Dispatcher } from "./dispatcher.ts";
import { OutageReports } from "./outage-reports.ts";
import type { OwnPast } from "./own-past.ts";
import type { RangeCalls } from "./range-calls.ts";
import {
  StaleDescriptors,
  isRefusal,
  RangeFinder,
  FailedLookups,
  type Refusal,
} from "./range-finder.ts";
import type { RetryGovernor } from "./retry-governor.ts";
import { backoffMs } from "./retry-transaction.ts";
import { SearchTime } from "./search-time.ts";

/** The answer of a range, after the right replica was found. */
export type RangeAnswer = Exclude<RangeResponse, RangeRefusal | { readonly kind: "unknown" }>;

/**
 * No single range holds everything that the request names, or the range is not the one that the request was
 * made for, because of a split or merge. The directory has been updated: divide the request again.
 */
export interface Moved {
  readonly kind: "moved";
  /** An earlier attempt had no answer, so the request may have been carried out. */
  readonly mayBeDone: boolean;
}

export interface ExecuteOptions {
  /** Cancels the request. Do not pass it for commits: their outcome must be known. */
  readonly signal?: AbortSignal | undefined;
  readonly trace?: StatementTrace | undefined;
  /**
   * For writes: cancels the request if nothing was sent yet. Otherwise the router waits a moment longer for
   * the answer; after that the outcome is unknown.
   */
  readonly untilSent?: AbortSignal | undefined;
  /** Only this range may execute the request. */
  readonly location?: RangeLocation;
  /** How long to look for a leaseholder. */
  readonly searchMs?: number;
  /**
   * Shares one search budget with the transaction's other requests. Absent: the budget is for this request
   * alone.
   */
  readonly searchTime?: SearchTime;
}

export interface RouterOptions {
  readonly runtime: Runtime;
  readonly directory: RangeDirectory;
  readonly calls: RangeCalls;
  readonly dispatcher: Dispatcher;
  readonly retries: RetryGovernor;
  readonly past: OwnPast;
  readonly self: NodeId;
}

/** How long requests that others wait for search for a leaseholder. Longer than a failover takes. */
const searchMsMin = 15_000;
/**
 * How long to wait for the answer to a write after its statement has ended. Most answers arrive within a few
 * ms.
 */
const lastAnswerMs = 500;
/**
 * How long to search if the range is reported to make no progress. By then, the end of an outage would be
 * known.
 */
const outageSearchMs = 1_000;
const backoff = { backoffMsBase: 2, backoffMsMax: 250 };

/**
 * Sends requests to the leaseholders of their ranges.
 *
 * - A request that was certainly not executed, or that is harmless to repeat, is retried here or elsewhere
 *   until its time is over. If every remaining replica reports that the range makes no progress, the result
 *   is 57P03.
 * - A commit without an answer is sent again, marked as repeated, and finds out what became of the first one.
 *   If that fails too, or takes longer than the statement may, the result is 40003. The end of a transaction
 *   is treated in the same way.
 * - A request that does not lie within one range returns `moved`.
 */
export class Router {
  readonly #options: RouterOptions;
  readonly #finder: RangeFinder;
  /** Reads that were sent again: after a failure, or because the range was elsewhere. */
  readonly #scans = { retries: 0, reroutes: 0 };
  /** Requests answered synchronously since other work could last run. */
  #answeredNow = 0;
  #isClosed = false;

  constructor(options: RouterOptions) {
    this.#options = options;
    this.#finder = new RangeFinder(options);
    const { metrics } = options.runtime;
    metrics.observeCounter(
      "scan_retry_count",
      "Reads that were sent again because they had no answer or a busy one",
      () => this.#scans.retries,
    );
    metrics.observeCounter(
      "scan_reroute_count",
      "Reads that were sent to another node because the first did not serve the range",
      () => this.#scans.reroutes,
    );
  }

  close(): void {
    this.#isClosed = true;
  }

  /** The range of the key, if it is known without asking. */
  find(key: Uint8Array): RangeLocation | undefined {
    return this.#options.directory.find(key);
  }

  findBefore(end: Uint8Array | undefined): RangeLocation | undefined {
    return this.#options.directory.findBefore(end);
  }

  async locate(key: Uint8Array, signal?: AbortSignal): Promise<RangeLocation> {
    return this.find(key) ?? this.#search({ kind: "holding", key }, new StaleDescriptors(), signal);
  }

  /** The range of the last keys before this one, where a reverse scan begins. */
  async locateBefore(end: Uint8Array | undefined, signal?: AbortSignal): Promise<RangeLocation> {
    return this.#search({ kind: "before", end }, new StaleDescriptors(), signal);
  }

  /** Returns the answer if this node can give it without waiting, otherwise undefined. */
  executeNow(
    location: RangeLocation,
    request: GetRequest | ScanRequest | LockRequest,
  ): RangeAnswer | undefined {
    const { self, calls, dispatcher } = this.#options;
    const mayFollow = request.kind !== "lock" && request.mayFollow === true;
    if (location.leaseholder !== self && !mayFollow) return undefined;
    // Synchronous answers never leave the turn, so a long loop of them would delay the node's heartbeats.
    if (this.#answeredNow >= answersPerTurnMax) return undefined;
    let response: RangeResponse | undefined;
    try {
      response = calls.executeNow(location.descriptor.rangeId, request);
    } catch (error) {
      dispatcher.countFailure(self);
      throw error;
    }
    this.#answeredNow += request.kind === "scan" ? scanWeight(request, response) : 1;
    if (response === undefined || isRefusal(response) || response.kind === "tooOld")
      return undefined;
    return response;
  }

  /** Whether this node is known to hold the lease. */
  isHere({ leaseholder }: RangeLocation): boolean {
    return leaseholder === this.#options.self;
  }

  /** Whether this node has no replica of the range. */
  isFar({ descriptor }: RangeLocation): boolean {
    return !this.#options.directory.hasReplicaHere(descriptor.rangeId);
  }

  /** The answer of a range on this node, whatever it is; undefined if that would have to wait. */
  executeHere(
    rangeId: RangeId,
    request: RefreshRequest | UnlockRequest,
  ): RangeResponse | undefined {
    return this.#options.calls.executeNow(rangeId, request);
  }

  /** Lets other work run if `executeNow` would refuse because of what was answered in this turn. */
  makeRoom(): Promise<void> | undefined {
    if (this.#answeredNow < answersPerTurnMax) return undefined;
    return this.#options.runtime.clock.yield().then(() => {
      this.#answeredNow = 0;
    });
  }

  /** Sends to the range that holds the key until it answers. */
  async execute(
    key: Uint8Array,
    request: RangeRequest,
    options: ExecuteOptions = {},
  ): Promise<RangeAnswer | Moved> {
    const { runtime, dispatcher, retries } = this.#options;
    const { clock } = runtime;
    const { signal, untilSent, trace, searchTime = new SearchTime() } = options;
    const isAwaited = isAwaitedByOthers(request);
    const searchMs =
      options.searchMs ?? (isAwaited ? Math.max(searchMsMin, retries.searchMs) : retries.searchMs);
    if (this.#answeredNow >= answersPerTurnMax) await this.makeRoom();
    const startMs = clock.monotonicMs();
    /** Time in a congestion is no search for a leaseholder. */
    let countsFromMs = startMs;
    let mayBeDone = false;
    /** When the router noticed that the statement had ended. */
    let overAtMs: number | undefined;
    let isMisplaced = false;
    let lastProblem = "no leaseholder is known";
    const tried = new Set<NodeId>();
    const doubts = new StaleDescriptors();
    // Most requests are never refused.
    let vainAsks: FailedLookups | undefined;
    let outages: OutageReports | undefined;
    for (let attempt = 1; ; attempt++) {
      signal?.throwIfAborted();
      if (attempt > 1 && untilSent?.aborted === true) {
        overAtMs ??= clock.monotonicMs();
        const isOver = !mayBeDone || clock.monotonicMs() - overAtMs >= lastAnswerMs;
        if (isOver) throw withoutAnswer(request, mayBeDone, untilSent.reason);
      }
      if (this.#isClosed) throw withoutAnswer(request, mayBeDone, stopping());
      const known = attempt === 1 ? (options.location ?? this.find(key)) : this.find(key);
      const location =
        known !== undefined && !doubts.covers(known.descriptor)
          ? known
          : await this.#search({ kind: "holding", key }, doubts, signal ?? untilSent).catch(
              (error: unknown) => {
                throw withoutAnswer(request, mayBeDone, error);
              },
            );
      const { rangeId } = location.descriptor;
      const isElsewhere =
        options.location !== undefined && options.location.descriptor.rangeId !== rangeId;
      if (isMisplaced || isElsewhere) {
        const { directory } = this.#options;
        const next = firstQueryOf(key, request);
        if (next.kind === "before") await this.#search(next, doubts, signal);
        // The directory may have ignored the range that was found, because a newer descriptor overlaps it.
        // Dividing the request again at once would repeat the same question until the nodes have caught up.
        if (directory.query(next) === undefined) await this.#pause(attempt, signal);
        return { kind: "moved", mayBeDone };
      }
      const target = this.#finder.target(location, tried);
      tried.add(target);
      let sent = dispatcher.send(location, target, request, {
        mayBeDone,
        signal,
        untilSent,
        trace,
      });
      // An error such as a full disk says nothing of an earlier attempt that is still on its way.
      if (mayBeDone)
        sent = sent.catch((error: unknown) => Promise.reject(withoutAnswer(request, true, error)));
      const response = untilSent === undefined ? await sent : await this.#within(untilSent, sent);
      if (response === undefined) throw withoutAnswer(request, true, untilSent?.reason);
      if (response.kind === "tooOld") {
        throw withoutAnswer(request, mayBeDone, tooOld(response.threshold));
      }
      if (!isRefusal(response)) {
        this.#options.directory.learnLeaseholder(rangeId, target);
        retries.requestSucceeded();
        return response;
      }
      mayBeDone ||= response.kind === "unknown" || response.kind === "noAnswer";
      lastProblem = problemOf(response, target);
      outages ??= new OutageReports();
      vainAsks ??= new FailedLookups();
      const outage = outages.add(location, target, response);
      const nowMs = clock.monotonicMs();
      if (outage !== undefined) this.#finder.seekElsewhere(location);
      if (outage !== undefined && !mayBeDone && nowMs - startMs >= outageSearchMs) {
        throw outageOf(rangeId, outage, clock.wallMs(), this.#hintFor(rangeId, request));
      }
      const hasFailed = isFailure(response.kind);
      if (isRead(request)) this.#scans[hasFailed ? "retries" : "reroutes"]++;
      const isHinted = this.#finder.learn(location, target, response);
      const isLedOn = isHinted && attempt % hintsInARow !== 0;
      // An outdated record may list replicas from before later changes, perhaps none that serves.
      if (response.kind === "notLeaseholder" && isOlder(location, response.descriptor)) {
        doubts.add(location.descriptor);
      }
      if (response.kind === "rangeMismatch") {
        if (isTooWide(location, key, response.descriptors)) return { kind: "moved", mayBeDone };
        doubts.add(location.descriptor);
        tried.clear();
        isMisplaced = true;
      } else if (vainAsks.add(location, target, response)) {
        this.#options.directory.forget(rangeId);
        doubts.add(location.descriptor);
        tried.clear();
      } else if (isSilence(response) && vainAsks.hasAskedAll(location.descriptor)) {
        this.#finder.seekElsewhere(location);
      }
      countsFromMs = Math.max(
        countsFromMs,
        startMs + dispatcher.excusedMs(target, nowMs - startMs),
      );
      if (searchTime.refused(countsFromMs, nowMs) > searchMs && (hasFailed || !isLedOn)) {
        const hint = this.#hintFor(rangeId, request);
        const problem = unavailable(`range ${rangeId}`, lastProblem, searchMs, hint);
        throw withoutAnswer(request, mayBeDone, problem);
      }
      // Requests that never left this node do not add load.
      if (hasFailed && !isAwaited && response.kind !== "notReached") {
        const pauseMs = retries.pauseAfterFailure(response.kind);
        if (pauseMs > 0) await clock.sleep(pauseMs, signal);
      }
      if (isLedOn) continue;
      // Do not ask a node again that has no replica, or knows no leaseholder, before the others were asked.
      const isIgnorant =
        response.kind === "noReplica" || (response.kind === "notLeaseholder" && !isHinted);
      if (!isIgnorant || this.#finder.hasTriedAll(location, tried)) tried.clear();
      await this.#pause(attempt, signal);
    }
  }

  /** For a read of the past that an earlier time would help. */
  #hintFor(rangeId: RangeId, request: RangeRequest): string | undefined {
    if (request.kind !== "get" && request.kind !== "scan") return undefined;
    if (request.mayFollow !== true || request.timestamp === undefined) return undefined;
    const { past, runtime } = this.#options;
    const newest = past.newestWithoutMajority(rangeId);
    if (newest === undefined || !isBefore(newest, request.timestamp)) return undefined;
    const seconds = Math.ceil((runtime.clock.wallMs() - newest.wallMs) / 1_000);
    return `Until more nodes are up, this one serves reads up to AS OF SYSTEM TIME '${showTimestamp(newest)}', which is ${seconds} seconds ago.`;
  }

  /** Returns undefined if the statement has been over for a moment and there is still no answer. */
  #within<Response>(
    statement: AbortSignal,
    sent: Promise<Response>,
  ): Promise<Response | undefined> {
    const { clock } = this.#options.runtime;
    return new Promise((resolve, reject) => {
      let cancelTimer: Cancel | undefined;
      const giveUpSoon = () => {
        cancelTimer = clock.after(lastAnswerMs, () => {
          resolve(undefined);
        });
      };
      const forget = onAbort(statement, giveUpSoon);
      if (statement.aborted) giveUpSoon();
      sent.then(
        (response) => {
          forget();
          cancelTimer?.();
          resolve(response);
        },
        (error: unknown) => {
          forget();
          cancelTimer?.();
          reject(error);
        },
      );
    });
  }

  async #search(
    query: RangeQuery,
    doubts: StaleDescriptors,
    signal: AbortSignal | undefined,
  ): Promise<RangeLocation> {
    const { runtime, retries } = this.#options;
    const { clock } = runtime;
    const startMs = clock.monotonicMs();
    for (let attempt = 1; ; attempt++) {
      const location = await this.#finder.locate(query, doubts, signal);
      if (location !== undefined) return location;
      if (this.#isClosed) throw stopping();
      const searchMs = Math.max(searchMsMin, retries.searchMs);
      if (clock.monotonicMs() - startMs > searchMs) {
        throw unavailable("the range", "not found", searchMs);
      }
      // No better informed node can be reached, so the doubtful descriptors are worth a try again.
      doubts.clear();
      await this.#pause(attempt, signal);
    }
  }

  async #pause(attempt: number, signal: AbortSignal | undefined): Promise<void> {
    const { runtime, retries } = this.#options;
    const pauseMs = backoffMs(runtime, backoff, Math.min(attempt, 10));
    await runtime.clock.sleep(1 + Math.min(pauseMs, retries.pauseMsMax), signal);
  }
}

/** About 2 ms of work. A single chunk of a scan may take as long. */
const answersPerTurnMax = 512;
const chunkWeight = 256;
const keptWeight = 16;
const searchWeight = 8;

/** What the answer to a scan has taken, in reads of single keys. */
function scanWeight({ rowsMax }: ScanRequest, response: RangeResponse | undefined): number {
  if (response?.kind !== "rows") return searchWeight;
  const { block, rows, rest } = response;
  // Columns from memory are there in a moment.
  if (block !== undefined) return block.isKept ? keptWeight : chunkWeight;
  // It has ended early because the rows are long, or because it has passed very many deleted ones.
  if (rest !== undefined && rows.length !== rowsMax) return chunkWeight;
  return Math.min(chunkWeight, searchWeight + (rows.length >> 2));
}

/** After so many wrong hints in a row, wait: the nodes are still finding out themselves. */
const hintsInARow = 4;

/** The range is as expected and holds the key, but not the rest of the request. */
function isTooWide(
  { descriptor }: RangeLocation,
  key: Uint8Array,
  found: readonly RangeDescriptor[],
): boolean {
  const same = found.find(({ rangeId }) => rangeId === descriptor.rangeId);
  return same?.generation === descriptor.generation && containsKey(same.span, key);
}

function isOlder({ descriptor }: RangeLocation, found: RangeDescriptor | undefined): boolean {
  return found !== undefined && descriptor.generation < found.generation;
}

function problemOf(response: Refusal, target: NodeId): string {
  switch (response.kind) {
    case "notLeaseholder":
      return "no leaseholder is known";
    case "noReplica":
      return `node ${target} has no replica of it`;
    case "busy":
      return `node ${target} is busy (${response.reason})`;
    case "unavailable":
      return response.silentNodes.length > 0
        ? "most of its replicas are away"
        : "it gets nothing done";
    case "notReached":
      return `node ${target} cannot be reached`;
    case "noAnswer":
      return `node ${target} does not answer`;
    default:
      return "its replicas disagree about its bounds";
  }
}

function isSilence({ kind }: Refusal): boolean {
  return kind === "notReached" || kind === "noAnswer";
}

function isRead({ kind }: RangeRequest): boolean {
  return kind === "get" || kind === "scan";
}

/** Requests that let others continue are always seen through, whatever the limits on retries. */
function isAwaitedByOthers(request: RangeRequest): boolean {
  const { kind } = request;
  if (kind === "commit") return request.decides !== undefined;
  return (
    kind === "end" || kind === "resolve" || kind === "forget" || kind === "push" || kind === "renew"
  );
}

/**
 * The error for a request whose time is over. If the request would have decided the transaction, the outcome
 * is unknown.
 */
function withoutAnswer<Problem>(
  { kind }: RangeRequest,
  mayBeDone: boolean,
  otherwise: Problem,
): Problem | SqlError {
  return mayBeDone && (kind === "commit" || kind === "end") ? outcomeUnknown() : otherwise;
}

function tooOld(threshold: Timestamp): SqlError {
  return new SqlError(
    "snapshot_too_old",
    "versions at the time of this snapshot are no longer kept",
    {
      detail: `Reads go back to ${showTimestamp(threshold)} here.`,
      hint: "Read at a later time, or raise the cluster setting holostore_gc_ttl_ms.",
    },
  );
}

function unavailable(
  what: string,
  problem: string,
  searchMs: number,
  hint = "More nodes may have to be up: a range serves while most of its replicas do.",
): SqlError {
  return new SqlError("cannot_connect_now", `${what} is unavailable: ${problem}`, {
    detail: `Tried for ${Math.ceil(searchMs / 1_000)} seconds in all.`,
    hint,
  });
}

function outageOf(
  rangeId: number,
  { sinceMs, silentNodes }: RangeOutage,
  nowMs: number,
  hint = silentNodes.length === 0
    ? "All its nodes are up. See whether their disks are full or hang."
    : "More nodes have to be up: a range serves while most of its replicas do.",
): SqlError {
  const seconds = Math.max(1, Math.round((nowMs - sinceMs) / 1_000));
  const away = silentNodes.length === 0 ? "" : `; nodes not heard from: ${silentNodes.join(", ")}`;
  return new SqlError(
    "cannot_connect_now",
    `range ${rangeId} is unavailable: it has got nothing done for ${seconds} seconds${away}`,
    { hint },
  );
}

export function outcomeUnknown(): SqlError {
  return new SqlError(
    "statement_completion_unknown",
    "the outcome of the transaction is unknown: the node that committed it does not answer",
    { hint: "Look whether the transaction took place before running it again." },
  );
}

function stopping(): SqlError {
  return new SqlError("admin_shutdown", "the node is shutting down");
}

/** What the sender looks up when it divides the request again. A reverse scan goes on at its end, which may lie in another range by now. */
function firstQueryOf(key: Uint8Array, request: RangeRequest): RangeQuery {
  const isReverse = request.kind === "scan" && request.reverse;
  return isReverse ? { kind: "before", end: request.span.end } : { kind: "holding", key };
}
