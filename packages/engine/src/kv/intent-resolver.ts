import { assert } from "#base/assert.ts";
import { hex } from "#base/bytes.ts";
import { isSqlError } from "#base/errors.ts";
import type { Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import { isSystemKey } from "#base/keys.ts";
import type { KnobValues } from "#base/knobs.ts";
import type {
  PushRequest,
  TransactionId,
  TransactionMeta,
  TransactionOutcome,
  TransactionState,
} from "#range/range-requests.ts";
import { intentsMax, type FoundIntent } from "#range/range-responses.ts";
import type { ClearingPace } from "#range/clearing-pace.ts";
import { ExpiringMap } from "#range/expiring-map.ts";
import type { Runtime } from "#runtime/ports.ts";
import { spanCovering, isMoved, overRanges, partsOfSpans, rangesAtOnce } from "./over-ranges.ts";
import { RecordRemoval } from "./record-removal.ts";
import type { ExecuteOptions, Router } from "./router.ts";
import { decideWait, pushWaitMs, type Waiter } from "./wait-policy.ts";

/** `cleared`: the intents are out of the way, or may be, so ask again. `giveUp`: an older transaction goes first. */
export type WayMade =
  | { readonly kind: "cleared" }
  | {
      readonly kind: "giveUp";
      readonly key: Uint8Array;
      readonly to: TransactionMeta;
    };

export interface MakeWayOptions {
  readonly signal?: AbortSignal | undefined;
  /** The span of the request that found the intents. There may be more intents than were listed. */
  readonly within?: Span | undefined;
  /** Called with each transaction whose intents the reader may ignore. */
  readonly onIgnored?: (transaction: TransactionMeta) => void;
  /** For readers that can ignore a bulk insert once it can only commit above their timestamp. */
  readonly pushAbove?:
    | {
        readonly above: Timestamp;
        /** Called with that transaction. */
        readonly onPushed: (transaction: TransactionMeta) => void;
      }
    | undefined;
  /** Returns true if the result is no longer needed. */
  readonly isPointless?: () => boolean;
  /** The request only needs the transactions' outcomes: their intents may stay. */
  readonly goesByOutcome?: boolean;
}

/** A committed transaction whose coordinator may be gone. */
export interface CommittedTransaction {
  readonly transactionId: TransactionId;
  readonly anchorKey: Uint8Array;
  readonly outcome: TransactionOutcome;
  readonly writtenSpans: readonly Span[];
  /** It has changed the catalog and written many rows, and has released its locks in their ranges by itself. */
  readonly isLargeMigration?: boolean;
}

/** Each node fetches a changed catalog in several round trips, which all of its statements wait for. The clean-up of rows would slow each. */
const catalogFetchMs = 250;

/** Most transactions that are cleaned up at the same time. Small ones wait at their ranges, to share a log entry. */
const clearingMax = 256;
/** If more than this many wait for their clean-up, commits wait too. */
const backlogMax = 1_024;
/** Most outcomes remembered in each of the two generations. */
const outcomesMax = 2_048;

/**
 * Finds out what became of transactions whose intents are in the way, and resolves the intents.
 *
 * - A decision never changes. So it may be remembered, and anyone may act on it, late or repeatedly.
 * - If a transaction has expired without a decision, asking its anchor settles it: it is aborted.
 * - Readers do not clean up. They tell the range the outcome and read on. A large load leaves millions of
 *   intents, which its coordinator cleans up in the background.
 * - The record of a committed transaction is removed only when all its intents are resolved. What this node
 *   does not finish, the record's leaseholder does; see `clearUp`.
 */
export class IntentResolver {
  readonly #runtime: Runtime;
  readonly #router: Router;
  readonly #pace: ClearingPace;
  readonly #records: RecordRemoval;
  readonly #knobs: Pick<KnobValues, "clusterVersion">;
  /** By transaction, in hexadecimal digits. */
  #outcomes = new Map<string, TransactionOutcome>();
  #olderOutcomes = new Map<string, TransactionOutcome>();
  /**
   * Transactions that someone has already waited for without success. Readers that can ignore them need not
   * wait again.
   */
  readonly #slow = new ExpiringMap<true>(outcomesMax);
  readonly #clearing = new Set<string>();
  /** Starts of ranges whose stale intents are being removed. */
  readonly #clearingStale = new Set<string>();
  readonly #backlog: CommittedTransaction[] = [];
  readonly #room: (() => void)[] = [];
  /** For work that nobody waits for. */
  readonly #rest = (tookMs: number): Promise<void> => {
    const { clock } = this.#runtime;
    return clock.sleep(this.#pace.restMs(tookMs, clock.monotonicMs()));
  };
  readonly #figures = { pushes: 0, resolves: 0, abandoned: 0 };
  #isClosed = false;

  constructor(
    runtime: Runtime,
    router: Router,
    pace: ClearingPace,
    knobs: Pick<KnobValues, "clusterVersion">,
  ) {
    this.#runtime = runtime;
    this.#router = router;
    this.#pace = pace;
    this.#records = new RecordRemoval(runtime.clock, router, () => this.#figures.abandoned++);
    this.#knobs = knobs;
    const { metrics } = runtime;
    metrics.observeCounter(
      "transaction_pushes",
      "Questions to the anchors of transactions whose intents were met",
      () => this.#figures.pushes,
    );
    metrics.observeCounter(
      "transaction_resolves",
      "Requests that turned intents into versions or removed them",
      () => this.#figures.resolves,
    );
    metrics.observeCounter(
      "transaction_clear_ups_abandoned",
      "Transactions whose intents were left to others",
      () => this.#figures.abandoned,
    );
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  close(): void {
    this.#isClosed = true;
    this.#records.close();
    this.#backlog.length = 0;
    for (const go of this.#room.splice(0)) go();
  }

  /** Gets intents out of the way of a request. This may mean waiting for their transactions. */
  async resolveIntents(
    intents: readonly FoundIntent[],
    waiter: Waiter,
    options: MakeWayOptions = {},
  ): Promise<WayMade> {
    const byTransaction = new Map<string, FoundIntent[]>();
    for (const intent of intents) {
      const name = hex(intent.transaction.id);
      const known = byTransaction.get(name);
      if (known === undefined) byTransaction.set(name, [intent]);
      else known.push(intent);
    }
    // Where the list of intents was cut off, its transactions may have more. A cleaner is only shown the first ones.
    const mayHaveMore = intents.length >= intentsMax || waiter.kind === "cleaner";
    const within = mayHaveMore ? options.within : undefined;
    const ways = await Promise.all(
      [...byTransaction].map(([name, met]) =>
        this.#resolveIntents(name, met, waiter, { ...options, within }),
      ),
    );
    return ways.find(({ kind }) => kind === "giveUp") ?? { kind: "cleared" };
  }

  async #resolveIntents(
    name: string,
    met: readonly FoundIntent[],
    waiter: Waiter,
    options: MakeWayOptions,
  ): Promise<WayMade> {
    const hull = spanCovering(met);
    const [first] = met;
    assert(hull !== undefined && first !== undefined, "no intents to make way");
    const { signal, onIgnored, isPointless, pushAbove } = options;
    // The reader must wait if it has to wait for any of them.
    const decisive = met.find((intent) => decideWait(waiter, intent) !== "passOver") ?? first;
    const decision = decideWait(waiter, decisive);
    const { transaction } = decisive;
    let hasAsked = false;
    for (;;) {
      signal?.throwIfAborted();
      if (isPointless?.() === true) return { kind: "giveUp", key: decisive.key, to: transaction };
      const isSlow = this.#slow.get(name) === true;
      // A transaction that is already committing cannot be pushed, so wait for it.
      const isPushing: boolean = pushAbove !== undefined && isSlow && !hasAsked;
      hasAsked = isPushing;
      const waitMs = decision === "wait" && !isPushing ? pushWaitMs : 0;
      const above = isPushing || waitMs > 0 ? pushAbove?.above : undefined;
      const known = this.#outcomeOf(name);
      const state = known ?? (await this.#push(name, transaction, { waitMs, above }, { signal }));
      if (state.kind === "later") {
        pushAbove?.onPushed(transaction);
        return { kind: "cleared" };
      }
      if (state.kind !== "pending") {
        if (known === undefined && options.goesByOutcome === true) {
          // The request follows at once. If it is there first, it meets the intents again, and waits for the answer then.
          this.#tellInBackground(decisive.key, transaction.id, state);
          return { kind: "cleared" };
        }
        const isTold =
          options.goesByOutcome === true && (await this.#tell(decisive.key, transaction.id, state));
        if (isTold) return { kind: "cleared" };
        const span = { start: hull.start, end: (options.within ?? hull).end };
        const rest = waiter.kind === "cleaner" ? this.#rest : undefined;
        await this.resolve(transaction.id, state, [span], rest);
        return { kind: "cleared" };
      }
      if (decision === "giveUp") return { kind: "giveUp", key: decisive.key, to: transaction };
      if (decision === "passOver") {
        onIgnored?.(transaction);
        return { kind: "cleared" };
      }
      // A new leaseholder takes a transaction whose record has been removed for pending, until it expires. Its intents are gone by
      // then, so the request looks for them again. A commit may do that only so often.
      if (waitMs > 0 && (waiter.kind === "reader" || !isSlow)) return { kind: "cleared" };
    }
  }

  /** Waits a limited time for the transaction to finish. Undefined unless its outcome is known then. */
  async awaitDecision(
    transaction: TransactionMeta,
    waitMs: number,
    signal: AbortSignal | undefined,
  ): Promise<TransactionOutcome | undefined> {
    try {
      const options = { signal, searchMs: waitMs };
      const state = await this.#push(hex(transaction.id), transaction, { waitMs }, options);
      return state.kind === "aborted" || state.kind === "committed" ? state : undefined;
    } catch (error) {
      signal?.throwIfAborted();
      if (!isSqlError(error)) throw error;
      return undefined;
    }
  }

  async #push(
    name: string,
    transaction: TransactionMeta,
    { waitMs, above }: Pick<PushRequest, "waitMs" | "above">,
    options: ExecuteOptions,
  ): Promise<TransactionState> {
    this.#figures.pushes++;
    for (;;) {
      const request = { kind: "push", transaction, waitMs, above } as const;
      const answer = await this.#router.execute(transaction.anchorKey, request, options);
      if (isMoved(answer)) continue;
      assert(answer.kind === "pushed", "a push was answered with %", answer.kind);
      const { state } = answer;
      if (state.kind === "committed" || state.kind === "aborted") this.#remember(name, state);
      else if (waitMs >= pushWaitMs) this.#slow.set(name, true);
      return state;
    }
  }

  /**
   * Tells those who ask what became of a transaction, before its coordinator can begin to clean up: they need not
   * wait until then.
   */
  announce({ id, anchorKey }: TransactionMeta, outcome: TransactionOutcome): void {
    if (this.#isClosed) return;
    this.#remember(hex(id), outcome);
    this.#tellInBackground(anchorKey, id, outcome);
  }

  #tellInBackground(key: Uint8Array, id: TransactionId, outcome: TransactionOutcome): void {
    this.#tell(key, id, outcome).catch((error: unknown) => {
      // The clean-up will tell.
      if (!isSqlError(error)) throw error;
    });
  }

  /** Returns false if the node that serves the key does not use reported outcomes. */
  async #tell(
    key: Uint8Array,
    transactionId: TransactionId,
    outcome: TransactionOutcome,
  ): Promise<boolean> {
    const request = { kind: "resolve", transactionId, outcome, spans: [] } as const;
    const answer = await this.#router.execute(key, request);
    return isMoved(answer) || answer.kind === "finished";
  }

  /**
   * Resolves when no intent of the transaction is left in the spans. `rest` is awaited between two requests to a
   * range, or to ranges that take turns, and given the time that the first of them took. Without it, somebody waits.
   */
  async resolve(
    transactionId: TransactionId,
    outcome: TransactionOutcome,
    spans: readonly Span[],
    rest?: (tookMs: number) => Promise<void>,
  ): Promise<void> {
    const { clock } = this.#runtime;
    const isAwaited = rest === undefined && this.#knobs.clusterVersion >= 7;
    let lastMs: number | undefined;
    await overRanges(
      spans,
      (items) => partsOfSpans(this.#router, items),
      async ({ location, items }) => {
        if (lastMs !== undefined) await rest?.(lastMs);
        let left = items;
        for (;;) {
          this.#figures.resolves++;
          const request = {
            kind: "resolve",
            transactionId,
            outcome,
            spans: left,
            isAwaited,
          } as const;
          const start = left[0]?.start ?? location.descriptor.span.start;
          const startMs = clock.monotonicMs();
          const answer = await this.#router.execute(start, request);
          if (isMoved(answer)) return answer;
          assert(answer.kind === "resolved", "a resolve was answered with %", answer.kind);
          const tookMs = clock.monotonicMs() - startMs;
          if (answer.rest.length === 0) {
            lastMs = tookMs;
            return answer;
          }
          left = answer.rest;
          await rest?.(tookMs);
        }
      },
      rangesAtOnce.writes,
    );
  }

  /**
   * Removes intents of expired transactions in the background. If this fails, the next round tries again; where an
   * earlier one still has work, there is nothing to add.
   */
  clearStale(intents: readonly FoundIntent[], within: Span): void {
    const place = hex(within.start);
    if (this.#isClosed || this.#clearingStale.has(place)) return;
    this.#clearingStale.add(place);
    // The clean-up of a large load outlasts its expiration, and keeps its own pace.
    const left = intents.filter(({ transaction }) => !this.#clearing.has(hex(transaction.id)));
    this.resolveIntents(left, { kind: "cleaner" }, { within })
      .catch((error: unknown) => {
        if (!isSqlError(error)) throw error;
        this.#runtime.log.debug("stale intents were left for later", { error: error.message });
      })
      .finally(() => this.#clearingStale.delete(place));
  }

  /**
   * Cleans up after a decided transaction in the background: resolves its intents and removes its record.
   * Returns a promise only if the caller should wait, because too many transactions are already queued.
   */
  clearUp(transaction: CommittedTransaction): Promise<void> | undefined {
    if (this.#isClosed) return undefined;
    const name = hex(transaction.transactionId);
    this.#remember(name, transaction.outcome);
    if (this.#clearing.has(name)) return undefined;
    if (this.#clearing.size < clearingMax) {
      this.#start(name, transaction);
      return undefined;
    }
    this.#backlog.push(transaction);
    if (this.#backlog.length <= backlogMax) return undefined;
    return new Promise((resolve) => {
      this.#room.push(resolve);
    });
  }

  #start(name: string, transaction: CommittedTransaction): void {
    this.#clearing.add(name);
    void this.#clear(transaction)
      .catch((error: unknown) => {
        this.#figures.abandoned++;
        if (!isSqlError(error)) throw error;
        this.#runtime.log.debug("intents were left for others to clear up", {
          transaction: name,
          error: error.message,
        });
      })
      .finally(() => {
        this.#clearing.delete(name);
        const next = this.#backlog.shift();
        if (next !== undefined) this.#start(hex(next.transactionId), next);
        this.#room.shift()?.();
      });
  }

  async #clear(transaction: CommittedTransaction): Promise<void> {
    const { transactionId, anchorKey, outcome, writtenSpans } = transaction;
    if (transaction.isLargeMigration === true) {
      const ofSystem = writtenSpans.filter(({ start }) => isSystemKey(start));
      await this.resolve(transactionId, outcome, ofSystem, this.#rest);
      await this.#runtime.clock.sleep(catalogFetchMs);
    }
    await this.resolve(transactionId, outcome, writtenSpans, this.#rest);
    if (outcome.kind === "aborted" || this.#isClosed) return;
    this.#records.add({ kind: "forget", transactionId, anchorKey });
  }

  #outcomeOf(name: string): TransactionOutcome | undefined {
    return this.#outcomes.get(name) ?? this.#olderOutcomes.get(name);
  }

  #remember(name: string, outcome: TransactionOutcome): void {
    this.#outcomes.set(name, outcome);
    if (this.#outcomes.size < outcomesMax) return;
    this.#olderOutcomes = this.#outcomes;
    this.#outcomes = new Map();
  }
}
