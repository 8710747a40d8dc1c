import type { Eventual } from "#base/and-then.ts";
import { assert } from "#base/assert.ts";
import { isBefore, type Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import { holdsAll, holdsEnds } from "#base/spans.ts";
import type { Cancellation } from "#runtime/calls.ts";
import type { WriteBatch } from "#storage/write-batch.ts";
import type { CommitRequest, CommitWrite, Decision, Expectation } from "./range-requests.ts";
import type { RangeResponse } from "./range-responses.ts";
import {
  encodeBatchCommand,
  encodeLargeCommand,
  encodeRunsCommand,
  type CommandPlace,
} from "./command.ts";
import {
  checkCommit,
  checkLargeCommit,
  findEarlierCommit,
  isLargeCommit,
  type Verdict,
} from "./evaluate.ts";
import type { Latch } from "./latches.ts";
import { PendingCommit, type Proposer } from "./pending-commit.ts";
import { ensureRoom, logBytesOf } from "./room-for-writes.ts";
import { spanOfKeys, type ServedRange } from "./served-range.ts";
import type { QuietSpans } from "./quiet-spans.ts";
import { writeTransactionCommand } from "./transaction-command.ts";
import { underLatch } from "./under-latch.ts";

/**
 * Commits of transactions that lie in one range. Each is checked, written in one log entry, and answered when
 * that is applied. The same goes for the writes in the anchor's range of a small transaction across ranges; see Decision.
 *
 * - The lease must not change hands between the check of a commit and its proposal. Where there is an await
 *   in between, the term is compared.
 * - A commit holds its latch from the choice of its timestamp until it is applied. So nobody reads at or
 *   above the timestamp without seeing it.
 * - Once it is proposed, the rows that it writes may go to their next writers; see PendingCommit.
 */
export class ServingCommits {
  readonly #range: ServedRange;
  readonly #promises: QuietSpans;

  constructor(range: ServedRange, promises: QuietSpans) {
    this.#range = range;
    this.#promises = promises;
  }

  commit(request: CommitRequest, signal: Cancellation | undefined): Eventual<RangeResponse> {
    const range = this.#range;
    // The version must be later than the commit's start, even if the coordinator's clock is ahead. Repeated
    // requests find it by that.
    if (!range.node.hlc.receive(request.startTimestamp)) return { kind: "busy", reason: "clock" };
    const { writes, paged, readSpans, expected } = request;
    // A repeated commit looks for its first attempt, which must be over by then.
    const mayPass = request.dependencies !== undefined && !request.isRepeated;
    return underLatch(
      range,
      {
        keys: {
          writeKeys: paged === undefined ? writes.map(({ key }) => key) : [],
          paged,
          // Also check keys that the transaction had locked: a new leaseholder does not know the locks, and
          // others may have written.
          reads: [{ spans: readSpans, areApart: true }, ...expected],
          buildsOn:
            mayPass && !isLargeCommit(request) ? (earlier) => earlier.isSeenBy(request) : undefined,
        },
        logBytes: paged?.bytes ?? logBytesOf(writes),
        refuse: () => refuseWriter(range, request),
        clearance: () => this.#promises.clearance(writes),
        signal,
      },
      (latch) => this.#commitUnderLatch(request, latch),
    );
  }

  #commitUnderLatch(request: CommitRequest, latch: Latch): Eventual<RangeResponse> {
    const range = this.#range;
    const { store } = range.node;
    const before =
      range.recent.find(request.tag) ??
      (request.isRepeated
        ? findEarlierCommit(store, request, range.replica.gcThreshold)
        : undefined);
    if (before !== undefined) return before;
    // Check for space only now: a repeated commit may have taken place before the disk was full.
    ensureRoom(
      range,
      request.paged?.pages.map(({ writes }) => writes.firstValue() ?? writes.at(0)) ??
        request.writes,
    );
    if (request.decides === undefined && isLargeCommit(request)) {
      return this.#commitLarge(request, latch);
    }
    const verdict = checkCommit(store, request, range.finished, range.cleanUp.makeWay);
    const batch = this.#evaluate(request, verdict, latch);
    if ("kind" in batch) return batch;
    return this.#proposeSmall(batch, latch, request);
  }

  #proposeSmall(batch: WriteBatch, latch: Latch, request: CommitRequest): Promise<RangeResponse> {
    const range = this.#range;
    const { locks, replica, node } = range;
    range.cleanUp.goAlong();
    const countBefore = replica.proposals.count;
    const proposed = range.propose((place) => encodeCommit(place, batch, request.decides), batch);
    // A command that Raft has refused is no proposal, and later ones would not depend on it.
    if (replica.proposals.count > countBefore) {
      latch.pending = new PendingCommit(batch, this.#proposer);
      if (locks.count > 0) {
        const nowMs = node.runtime.clock.wallMs();
        for (const { key } of batch.writes) locks.passOn(batch.tag, key, nowMs);
      }
    }
    return proposed.then((failure) => {
      latch.pending?.end(failure === undefined ? "applied" : "lost");
      return failure ?? this.#committed(batch, request);
    });
  }

  get #proposer(): Proposer {
    const { rangeId, raft } = this.#range.replica;
    return { rangeId, term: raft.term };
  }

  /** Others have their turn while it is checked and encoded. */
  async #commitLarge(request: CommitRequest, latch: Latch): Promise<RangeResponse> {
    const range = this.#range;
    const { store, runtime, hlc } = range.node;
    const { term } = range.replica.raft;
    const verdict = await checkLargeCommit(store, request, range.finished, runtime.clock);
    const batch = this.#evaluate(request, verdict, latch);
    if ("kind" in batch) return batch;
    const runs = request.paged?.pages.map(({ writes }) => writes.run);
    const encode = await (runs === undefined
      ? encodeLargeCommand(batch, runtime.clock)
      : encodeRunsCommand(batch, runs, runtime.clock));
    // The checks are only valid under the lease of that time. Another leaseholder may have written since.
    if (range.replica.raft.term !== term) return range.notLeaseholder();
    const decoded = runs === undefined ? batch : undefined;
    const failure = range.refusal(hlc.now()) ?? (await range.propose(encode, decoded));
    return failure ?? this.#committed(batch, request);
  }

  /** Gives a commit that was checked its timestamp, or refuses it. */
  #evaluate(
    request: CommitRequest,
    verdict: Verdict | undefined,
    latch: Latch,
  ): WriteBatch | RangeResponse {
    const range = this.#range;
    if (verdict !== undefined) {
      const response: RangeResponse =
        verdict.kind === "conflict" && request.restsOnGuess === true
          ? { kind: "conflict", key: verdict.key, timestamp: verdict.timestamp, other: "" }
          : range.refuse(verdict, { id: request.tag, label: request.label });
      // Remember only final answers. Intents disappear and leases return, and then the same commit may
      // succeed.
      if (response.kind === "keyExists" || response.kind === "conflict") {
        range.recent.remember(request.tag, response, request.label);
      }
      return response;
    }
    const timestamp = range.node.hlc.now();
    const refusal = range.refusal(timestamp);
    if (refusal !== undefined) return refusal;
    if (!this.#mayDecideAt(timestamp, request)) return { kind: "tooLate", timestamp };
    const { notAfter, mayCommitAt } = request;
    const isInTime =
      mayCommitAt?.(timestamp) ?? (notAfter === undefined || !isBefore(notAfter, timestamp));
    const isInOrder = request.dependencies?.every((each) => each.precedes(this.#proposer)) ?? true;
    const hasLocks =
      request.held?.every(({ key, sinceMs }) => range.locks.isHeldBy(request.tag, key, sinceMs)) ??
      true;
    if (!isInTime || !isInOrder || !hasLocks) return { kind: "tooLate", timestamp };
    const blocked = range.blocked(request.tag, request.writes, request.paged);
    if (blocked !== undefined) return blocked;
    // Readers at or above the timestamp wait for the latch from here on.
    latch.evaluatedAt(timestamp);
    this.#promises.written(request.writes, timestamp);
    return { timestamp, tag: request.tag, writes: request.writes };
  }

  /**
   * From the expiration on, pushes call the transaction aborted. And once a request is refused, its coordinator removes the intents. Only
   * a node that has started again could run a copy of that request, and it would do so under a later lease.
   */
  #mayDecideAt(timestamp: Timestamp, { decides, startTimestamp }: CommitRequest): boolean {
    if (decides === undefined) return true;
    const { lease } = this.#range.replica;
    if (lease === undefined || isBefore(startTimestamp, lease.start)) return false;
    return isBefore(timestamp, decides.expiration);
  }

  #committed(batch: WriteBatch, { label, decides, paged }: CommitRequest): RangeResponse {
    const range = this.#range;
    range.count("writes");
    range.count("rowsWritten", (paged ?? batch.writes).length);
    const response = { kind: "committed", timestamp: batch.timestamp } as const;
    range.recent.remember(batch.tag, response, label);
    if (decides === undefined) {
      range.unlock(batch.tag);
      return response;
    }
    range.finished.finished(decides.transactionId, response);
    // Its other ranges release their locks when they gather its intents, so that the next holders need not wait for those.
    range.unlock(batch.tag, range.replica.descriptor?.span);
    return response;
  }
}

function encodeCommit(
  place: CommandPlace,
  batch: WriteBatch,
  decides: Decision | undefined,
): Uint8Array {
  if (decides === undefined) return encodeBatchCommand(place, batch);
  const [anchor] = batch.writes;
  assert(anchor !== undefined, "a commit without writes");
  const { transactionId, expiration, writtenSpans } = decides;
  const commitTimestamp = batch.timestamp;
  const record = {
    transactionId,
    anchorKey: anchor.key,
    commitTimestamp,
    expiration,
    writtenSpans,
  };
  return writeTransactionCommand({ kind: "decide", ...place, record, writes: batch.writes });
}

/** Returns undefined if the leaseholder may evaluate the request now. */
export function refuseWriter(
  range: ServedRange,
  request: {
    readonly readTimestamp: Timestamp | undefined;
    readonly deadline: Timestamp;
    readonly writes: readonly CommitWrite[];
    readonly readSpans?: readonly Span[];
    readonly expected?: readonly Expectation[];
  },
): RangeResponse | undefined {
  const { hlc } = range.node;
  const { readTimestamp, deadline, writes, readSpans, expected } = request;
  if (readTimestamp !== undefined && !hlc.receive(readTimestamp)) {
    return { kind: "busy", reason: "clock" };
  }
  if (isBefore(deadline, hlc.present)) return { kind: "busy", reason: "deadline" };
  const refusal = range.refusal(hlc.now());
  if (refusal !== undefined) return refusal;
  const holds = (span: Span): boolean => range.holdsSpan(span);
  const isInside =
    holdsEnds(writes, (key) => range.holdsKey(key)) &&
    (readSpans === undefined || holdsAll({ spans: readSpans, areApart: true }, holds)) &&
    (expected === undefined || expected.every((each) => holdsAll(each, holds)));
  if (!isInside) {
    const spans = [...(readSpans ?? []), ...(expected ?? []).flatMap((each) => each.spans)];
    return range.mismatch([...spanOfKeys(writes.map(({ key }) => key)), ...spans]);
  }
  const oldest = oldestOf(readTimestamp, writes, expected);
  return oldest === undefined ? undefined : range.tooOld(oldest);
}

/** The earliest time since which something must be unchanged. Deletions before it may have been forgotten. */
function oldestOf(
  readTimestamp: Timestamp | undefined,
  writes: readonly CommitWrite[],
  expected: readonly Expectation[] = [],
): Timestamp | undefined {
  let oldest = readTimestamp;
  const look = (since: Timestamp): void => {
    if (oldest === undefined || isBefore(since, oldest)) oldest = since;
  };
  for (const { since } of writes) if (since !== undefined) look(since);
  for (const { since } of expected) look(since);
  return oldest;
}
