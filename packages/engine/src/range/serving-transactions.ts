import { assert } from "#base/assert.ts";
import { hex, keyAfter } from "#base/bytes.ts";
import { isBefore, type Timestamp } from "#base/hlc.ts";
import { onAbandoned, type Cancellation } from "#runtime/calls.ts";
import type { Intent, TransactionId, TransactionMeta } from "#storage/intent.ts";
import type {
  EndRequest,
  ForgetRequest,
  PushRequest,
  RenewRequest,
  TransactionOutcome,
} from "./range-requests.ts";
import type { RangeRefusal, RangeResponse } from "./range-responses.ts";
import { ownIntent } from "./evaluate.ts";
import type { Latch } from "./latches.ts";
import { spanOfKeys, type ServedRange } from "./served-range.ts";
import { writeTransactionCommand } from "./transaction-command.ts";
import { coordinatorOf, type CoordinatorFate } from "./transaction-id.ts";
import { findRecord } from "./transaction-record.ts";
import { underLatch } from "./under-latch.ts";

/** How often a push looks whether the coordinator is still there. */
const lookAgainMs = 500;
/** Such an anchor takes no more of a full disk than the system's own records do. */
const shortAnchorBytesMax = 4_096;

/**
 * One range's part in transactions across ranges, once their intents are laid (ServingPrewrites).
 *
 * Only its intents show that a transaction is under way, and nothing records that it was aborted. Both follow
 * from its expiration: the anchor's leaseholder evaluates `end` only while its clock is before the
 * expiration. So a push that finds no record after the expiration knows that there will never be one:
 *
 * - from this leaseholder, because its clock does not go back, and a push waits for an `end` under way;
 * - from a later one, because it serves only above everything that this one was asked;
 * - from an earlier one, because its proposals that were not applied when the lease changed never will be.
 *
 * The same holds for a commit that decides a transaction (Decision). Such a transaction has no intent on its anchor key and names no
 * coordinator, so nothing ends it early.
 *
 * A bulk insert extends its expiration with `renew`. What counts is then the expiration in the intent on its
 * anchor key, which is replicated and moves with the key. That intent also keeps the promise to readers that
 * have pushed the insert: nothing is committed below its timestamp.
 *
 * While the cluster is busy, renewals take long and ask for a late expiration. If the coordinator dies then,
 * others need not wait for that: the anchor is laid anew with an expiration that has passed. The coordinator may
 * be alive after all and know only the later one. So `end` commits only what still has its anchor. A coordinator that
 * has given up on its `end` asks for such an expiration itself (kv/end-early.ts).
 *
 * Late requests cannot revive a finished transaction. A prewrite is refused if the transaction is known to be
 * finished. If an intent is laid nevertheless, it is above the commit timestamp, so the next request that
 * meets it removes it (see effectOf).
 */
export class ServingTransactions {
  readonly #range: ServedRange;

  constructor(range: ServedRange) {
    this.#range = range;
  }

  async renew({ transaction }: RenewRequest): Promise<RangeResponse> {
    const { id, expiration } = transaction;
    const { ahead } = this.#range.node.memory;
    ahead.set(hex(id), ahead.get(hex(id)) ?? "open");
    return this.#layAnchorAnew(transaction, (anchor) => ({
      timestamp: anchor.timestamp,
      transaction: { ...anchor.transaction, expiration },
    }));
  }

  /** Returns `finished` if there is no such intent: the transaction is over, or has not laid any yet. */
  async #layAnchorAnew(
    { id, anchorKey }: TransactionMeta,
    change: (
      anchor: Intent,
      now: Timestamp,
    ) => Pick<Intent, "timestamp" | "transaction"> | undefined,
  ): Promise<RangeResponse> {
    const range = this.#range;
    const { hlc, store } = range.node;
    const refuse = (): RangeRefusal | undefined =>
      range.refusal(hlc.now()) ??
      (range.holdsKey(anchorKey) ? undefined : range.mismatch(spanOfKeys([anchorKey])));
    const logBytes =
      refuse() === undefined ? (ownIntent(store, anchorKey, id)?.value?.length ?? 0) : 0;
    return underLatch(
      range,
      { keys: { writeKeys: [anchorKey] }, logBytes, refuse },
      async (latch) => {
        const now = hlc.now();
        const anchor = ownIntent(store, anchorKey, id);
        const isOver =
          anchor === undefined ||
          !isBefore(now, anchor.transaction.expiration) ||
          this.#outcomeOf(id) !== undefined;
        if (isOver) return { kind: "finished" };
        const changed = change(anchor, now);
        if (changed === undefined) return { kind: "prewritten", timestamp: anchor.timestamp };
        // Its row goes through the log again. Those who ask try until there is room, or the transaction has expired.
        if (logBytes > shortAnchorBytesMax && store.reserve.isLogExhausted)
          return { kind: "busy", reason: "proposals" };
        const { timestamp, transaction } = changed;
        latch.evaluatedAt(now);
        const writes = [{ key: anchorKey, value: anchor.value }];
        const failure = await range.propose((place) =>
          writeTransactionCommand({ kind: "prewrite", ...place, transaction, timestamp, writes }),
        );
        return failure ?? { kind: "prewritten", timestamp };
      },
    );
  }

  async end(request: EndRequest, signal: Cancellation | undefined): Promise<RangeResponse> {
    const range = this.#range;
    return underLatch(
      range,
      {
        // The latch on the anchor key protects the record: pushes wait for it, and so does a split that moves
        // the key away.
        keys: { writeKeys: [request.transaction.anchorKey] },
        refuse: () => this.#refuseEnd(request),
        signal,
      },
      (latch) => this.#endUnderLatch(request, latch),
    );
  }

  async #endUnderLatch(request: EndRequest, latch: Latch): Promise<RangeResponse> {
    const range = this.#range;
    const { hlc } = range.node;
    const { transaction, commitTimestamp, writtenSpans } = request;
    const { id, anchorKey } = transaction;
    const expiration = this.#expirationOf(transaction);
    const known = this.#outcomeOf(id);
    if (known?.kind === "committed") {
      assert(
        !isBefore(known.timestamp, commitTimestamp) && !isBefore(commitTimestamp, known.timestamp),
        "a transaction was committed at another time",
      );
      return { kind: "ended" };
    }
    if (known?.kind === "aborted") return { kind: "expired" };
    const now = hlc.now();
    if (!isBefore(now, expiration)) {
      // The transaction's record may have existed and been removed by now, see staleRecordMs.
      return now.wallMs - expiration.wallMs > outcomeKnownMs
        ? { kind: "unknown" }
        : { kind: "expired" };
    }
    const anchor = ownIntent(range.node.store, anchorKey, id);
    // Others have ended the transaction early and removed it.
    if (anchor === undefined) return { kind: "expired" };
    if (isBefore(commitTimestamp, anchor.timestamp)) {
      range.node.memory.ahead.set(hex(id), "ending");
      return { kind: "prewritten", timestamp: anchor.timestamp };
    }
    latch.evaluatedAt(now);
    const record = { transactionId: id, anchorKey, commitTimestamp, expiration, writtenSpans };
    const failure = await range.propose((place) =>
      writeTransactionCommand({ kind: "end", ...place, record }),
    );
    if (failure !== undefined) return failure;
    range.finished.finished(id, { kind: "committed", timestamp: commitTimestamp });
    return { kind: "ended" };
  }

  /** A bulk insert may have been renewed since the request was sent, and even while it waited here. */
  #expirationOf({ id, anchorKey, expiration }: TransactionMeta): Timestamp {
    const anchor = ownIntent(this.#range.node.store, anchorKey, id);
    return anchor?.transaction.expiration ?? expiration;
  }

  #refuseEnd({ transaction, commitTimestamp, deadline }: EndRequest): RangeRefusal | undefined {
    const range = this.#range;
    const { hlc } = range.node;
    if (!hlc.receive(commitTimestamp)) return { kind: "busy", reason: "clock" };
    const isLate = isBefore(deadline, hlc.present);
    if (isLate && isBefore(this.#expirationOf(transaction), hlc.present)) {
      return { kind: "busy", reason: "deadline" };
    }
    const refusal = range.refusal(hlc.now());
    if (refusal !== undefined) return refusal;
    return range.holdsKey(transaction.anchorKey)
      ? undefined
      : range.mismatch(spanOfKeys([transaction.anchorKey]));
  }

  async forget({ transactionId, anchorKey }: ForgetRequest): Promise<RangeResponse> {
    const range = this.#range;
    const refuse = (): RangeRefusal | undefined => {
      const refusal = range.refusal(range.node.hlc.now());
      if (refusal !== undefined) return refusal;
      return range.holdsKey(anchorKey) ? undefined : range.mismatch(spanOfKeys([anchorKey]));
    };
    const gathered = refuse() === undefined ? range.cleanUp.forget(transactionId) : undefined;
    if (gathered !== undefined) return (await gathered) ?? { kind: "forgotten" };
    // Only a split or merge that takes the record away must wait. They latch whole spans, so a key beside the anchor will do,
    // and writers of the anchor's row go on.
    const beside = keyAfter(anchorKey);
    const start = range.holdsKey(beside) ? beside : anchorKey;
    const keys = { reads: [{ spans: [{ start, end: keyAfter(start) }] }] };
    return underLatch(range, { keys, refuse }, async () => {
      if (findRecord(range.node.store, range.replica.rangeId, transactionId) === undefined) {
        return { kind: "forgotten" };
      }
      const failure = await range.propose((place) =>
        writeTransactionCommand({ kind: "forget", ...place, transactionId }),
      );
      return failure ?? { kind: "forgotten" };
    });
  }

  async push(request: PushRequest, signal: Cancellation | undefined): Promise<RangeResponse> {
    const range = this.#range;
    const { clock } = range.node.runtime;
    const { transaction } = request;
    const untilMs = clock.monotonicMs() + request.waitMs;
    // A busy anchor key always has a commit under way, so the question keeps its time while it waits for those before it.
    let askedAt: Timestamp | undefined;
    for (;;) {
      if (signal?.aborted === true) return { kind: "busy", reason: "deadline" };
      const refusal = range.refusalAtPresent();
      if (refusal !== undefined) return refusal;
      const now = askedAt ?? range.node.hlc.now();
      askedAt = undefined;
      if (!range.holdsKey(transaction.anchorKey)) {
        return range.mismatch(spanOfKeys([transaction.anchorKey]));
      }
      const outcome = this.#outcomeOf(transaction.id);
      if (outcome?.kind === "committed") return { kind: "pushed", state: outcome };
      // An `end` or a commit under way may decide the transaction; a split under way moves the question to another range.
      const writer = range.latches.findWriterOfKeys([transaction.anchorKey], now);
      if (writer !== undefined) {
        askedAt = now;
        await writer.released();
        continue;
      }
      if (outcome !== undefined) return { kind: "pushed", state: outcome };
      const anchor = ownIntent(range.node.store, transaction.anchorKey, transaction.id);
      const expiration = this.#expirationOf(transaction);
      if (!isBefore(now, expiration)) return { kind: "pushed", state: { kind: "aborted" } };
      const fate = this.#fateOf(transaction);
      // An `end` is only sent when the anchor is there. A coordinator that is merely silent may still lay it.
      if (anchor === undefined && fate === "ended") {
        return { kind: "pushed", state: { kind: "aborted" } };
      }
      if (anchor !== undefined && fate !== "present") {
        const answer = await this.#layAnchorAnew(transaction, ({ timestamp, ...laid }, at) => ({
          timestamp,
          transaction: { ...laid.transaction, expiration: at },
        }));
        if (answer.kind !== "prewritten" && answer.kind !== "finished") return answer;
        continue;
      }
      const leftMs = untilMs - clock.monotonicMs();
      if (leftMs <= 0) {
        return anchor === undefined || request.above === undefined
          ? { kind: "pushed", state: { kind: "pending" } }
          : this.#letBy(anchor, request.above);
      }
      const livesMs = expiration.wallMs - now.wallMs + 1;
      const waitMs = Math.min(leftMs, livesMs, lookAgainMs);
      await this.#finishedWithin(transaction.id, waitMs, signal);
    }
  }

  /** Leaseholders of earlier releases would still commit what was ended early. */
  #fateOf({ id }: TransactionMeta): CoordinatorFate {
    const { knobs, liveness } = this.#range.node;
    return knobs.clusterVersion >= 3 ? liveness.fateOf(coordinatorOf(id)) : "present";
  }

  /** Pushes a bulk insert's commit timestamp above the snapshot, unless it is already committing. */
  async #letBy({ transaction, timestamp }: Intent, above: Timestamp): Promise<RangeResponse> {
    const { hlc, memory } = this.#range.node;
    if (!hlc.receive(above)) return { kind: "busy", reason: "clock" };
    if (isBefore(above, timestamp)) return { kind: "pushed", state: { kind: "later" } };
    if (memory.ahead.get(hex(transaction.id)) !== "open") {
      return { kind: "pushed", state: { kind: "pending" } };
    }
    // Of many readers that ask at the same time, the first one pushes for all.
    const answer = await this.#layAnchorAnew(transaction, (anchor, now) =>
      isBefore(above, anchor.timestamp) ? undefined : { ...anchor, timestamp: now },
    );
    if (answer.kind === "prewritten") return { kind: "pushed", state: { kind: "later" } };
    // If the reader asks again, it learns the outcome.
    return answer.kind === "finished" ? { kind: "pushed", state: { kind: "pending" } } : answer;
  }

  /**
   * Resolves after the time, or as soon as the transaction is known to be over or the request is cancelled.
   */
  #finishedWithin(
    id: TransactionId,
    waitMs: number,
    signal: Cancellation | undefined,
  ): Promise<void> {
    const { finished, node } = this.#range;
    return new Promise((resolve) => {
      const go = (): void => {
        cancelWait();
        cancelTimer();
        forgetSignal();
        resolve();
      };
      const cancelWait = finished.onFinished(id, go);
      const cancelTimer = node.runtime.clock.after(waitMs, go);
      const forgetSignal = onAbandoned(signal, go);
    });
  }

  #outcomeOf(id: TransactionId): TransactionOutcome | undefined {
    const { finished, node, replica } = this.#range;
    const record = findRecord(node.store, replica.rangeId, id);
    if (record !== undefined) return { kind: "committed", timestamp: record.commitTimestamp };
    return finished.outcomeOf(id);
  }
}

/**
 * A record exists for at least this long after its transaction's expiration, whatever happened to the
 * coordinator. During half that time, `end` can tell a transaction that never committed from one whose record
 * was removed. Later, a coordinator that has slept for long gets no definite answer.
 */
export const staleRecordMs = 60_000;
const outcomeKnownMs = staleRecordMs / 2;
