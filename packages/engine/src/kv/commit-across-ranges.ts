import { assert } from "#base/assert.ts";
import { isSqlError } from "#base/errors.ts";
import { addMs, laterTimestamp, zeroTimestamp, type Timestamp } from "#base/hlc.ts";
import { isSystemKey } from "#base/keys.ts";
import type { TransactionMeta, TransactionOutcome } from "#range/range-requests.ts";
import { withNewAttempt } from "#range/transaction-id.ts";
import { isCongested } from "#runtime/congestion.ts";
import {
  lockBlocked,
  type CommitPlan,
  type CommitResult,
  type Conflict,
  type TransactionNode,
} from "./commit-plan.ts";
import { endEarly } from "./end-early.ts";
import { IntentWriter, type Blocked, type Laid } from "./intent-writer.ts";
import { isMoved } from "./over-ranges.ts";
import { refreshBasis } from "./refresh.ts";
import { outcomeUnknown } from "./router.ts";
import { vainYieldsMax, yieldMsMax } from "./wait-policy.ts";
import type { WriteAhead } from "./write-ahead.ts";

/** How long a transaction may take from its first intent to its record. */
const expirationMs = 5_000;
const expirationMsPerWrite = 0.2;
/**
 * Slow nodes get a sixteenth of the writes in each request. A commit of many that runs out of time there is tried once more, with this much.
 * In a congestion, a commit of any size gets the most.
 */
const slowNodes = { writesMin: 1_000, msPerWrite: 4, msMax: 60_000 } as const;
/** At worst, each takes a request of its own. */
const expirationMsPerExpectation = 1;

/**
 * Commits a transaction with writes in several ranges. If others have locked its keys, it removes its
 * intents, waits for the locks, and begins again. So no transaction waits for a lock while others wait for
 * its intents.
 */
export async function commitAcrossRanges(
  node: TransactionNode,
  plan: CommitPlan,
): Promise<CommitResult> {
  const { signal, trace } = plan;
  const { targets, knobs } = node;
  const writeCount = plan.writes.length;
  let { id } = plan;
  let extraMs = isCongested(targets.sinceCongestionMs) ? slowNodes.msMax : 0;
  let vainYields = 0;
  for (;;) {
    const intents = new IntentWriter(node, {
      signal,
      trace,
      batchSize: (target) => targets.of(target).batchSize,
      depth: () => knobs.writePipelineDepth,
      lockPatienceMs: 0,
    });
    const startMs = node.runtime.clock.monotonicMs();
    const allowedMs =
      expirationMs +
      extraMs +
      Math.ceil(expirationMsPerWrite * writeCount) +
      expirationMsPerExpectation * plan.expected.length;
    const transaction: TransactionMeta = {
      id,
      anchorKey: firstKey(plan),
      startTimestamp: plan.firstTimestamp,
      expiration: addMs(node.hlc.now(), allowedMs),
      label: plan.label,
    };
    const attempt = new CommitAcrossRanges(node, plan, {
      intents,
      laidAt: zeroTimestamp,
      transaction: () => transaction,
      livesUntil: () => transaction.expiration,
      last: transaction,
    });
    const result = await attempt.run();
    const getsMoreTime = result.kind === "expired" && extraMs === 0;
    if (result.kind === "blocked") await lockBlocked(plan, result.keys);
    else if (
      getsMoreTime &&
      targets.sinceCongestionMs < node.runtime.clock.monotonicMs() - startMs
    ) {
      extraMs = slowNodes.msMax;
    } else if (getsMoreTime && writeCount >= slowNodes.writesMin) {
      extraMs = Math.min(slowNodes.msMax, slowNodes.msPerWrite * writeCount);
    } else if (!attempt.hasYieldedInVain || vainYields++ >= vainYieldsMax) return result;
    id = withNewAttempt(id);
  }
}

/** Commits a transaction that has already written most of its writes as intents. */
export async function commitWrittenAhead(
  node: TransactionNode,
  plan: CommitPlan,
  ahead: WriteAhead,
): Promise<CommitResult> {
  await ahead.settle();
  if (ahead.intents.isStopped) {
    ahead.abandon();
    return { kind: "expired" };
  }
  const result = await new CommitAcrossRanges(node, plan, {
    intents: ahead.intents,
    // It may have begun long ago, so validate its reads up to the present time in any case.
    laidAt: laterTimestamp(ahead.latest, node.hlc.now()),
    transaction: () => ahead.anchor,
    livesUntil: () => ahead.livesUntil,
    last: ahead.nextPart(),
    isLargeMigration: plan.writes.length > 0 && plan.writes.every(({ key }) => isSystemKey(key)),
  }).run();
  if (result.kind !== "blocked") return result;
  // The locks took longer than is safe while others wait for the intents.
  const [key] = result.keys;
  assert(key !== undefined, "blocked at no key");
  return { kind: "conflict", key, timestamp: undefined, other: "" };
}

/** The state of a transaction when its commit begins. */
interface Begun {
  readonly intents: IntentWriter;
  /** At or above the timestamps of all existing intents. */
  readonly laidAt: Timestamp;
  /** With the present expiration. */
  readonly transaction: () => TransactionMeta;
  /** The latest expiration that its anchor may have. */
  readonly livesUntil: () => Timestamp;
  /** The transaction as the remaining intents will name it. */
  readonly last: TransactionMeta;
  /** As in CommittedTransaction. */
  readonly isLargeMigration?: boolean;
}

/**
 * One attempt to commit a transaction across ranges.
 *
 *   prewrite everywhere ── refresh what was read ── end at the anchor: committed ── clean up, later
 *
 * - All writes become intents before anything is decided, and reads are validated after that. So if two
 *   transactions each read what the other writes, the one with the later timestamp meets the other's intent.
 * - The commit timestamp is at or above that of every intent. So it is above everything that was read there,
 *   and above the snapshots of readers that ignored the intents.
 * - Only the record, at one key, commits the transaction. While the answer about it is missing, nothing is
 *   cleaned up: others ask the anchor, and so do the next attempt and `endEarly`.
 */
class CommitAcrossRanges {
  readonly #node: TransactionNode;
  readonly #plan: CommitPlan;
  readonly #begun: Begun;
  hasYieldedInVain = false;

  constructor(node: TransactionNode, plan: CommitPlan, begun: Begun) {
    this.#node = node;
    this.#plan = plan;
    this.#begun = begun;
  }

  async run(): Promise<CommitResult | Blocked> {
    const prepared = await this.#prepare().catch((error: unknown) => {
      // Nobody else could have committed the transaction.
      void this.#clearUp({ kind: "aborted" });
      throw error;
    });
    if (prepared.kind !== "laid") {
      void this.#clearUp({ kind: "aborted" });
      // A retry at once would meet the same older transaction again.
      const { older } = this.#begun.intents;
      const { resolver } = this.#node;
      const outcome = older && (await resolver.awaitDecision(older, yieldMsMax, this.#plan.signal));
      this.hasYieldedInVain = outcome?.kind === "aborted" && prepared.kind === "conflict";
      return prepared;
    }
    for (let { timestamp } = prepared; ;) {
      const ended = await this.#end(timestamp).catch((error: unknown) => {
        const isDecided = isSqlError(error) && error.condition !== "statement_completion_unknown";
        if (isDecided) void this.#clearUp({ kind: "aborted" });
        else if (isSqlError(error)) void this.#settleUnknown();
        throw error;
      });
      switch (ended.kind) {
        case "ended":
          await this.#clearUp({ kind: "committed", timestamp });
          return { kind: "committed", timestamp };
        case "expired":
          void this.#clearUp({ kind: "aborted" });
          return ended;
        case "prewritten": {
          const change = await this.#refresh(ended.timestamp).catch((error: unknown) => {
            void this.#clearUp({ kind: "aborted" });
            throw error;
          });
          if (change !== undefined) {
            void this.#clearUp({ kind: "aborted" });
            return change;
          }
          ({ timestamp } = ended);
        }
      }
    }
  }

  /** Lays the intents, and validates the reads up to the resulting timestamp. */
  async #prepare(): Promise<Exclude<Laid, { readonly kind: "stopped" }>> {
    const { intents, laidAt, last: transaction } = this.#begun;
    const { writes, readTimestamp } = this.#plan;
    const laid: Laid =
      writes.length === 0
        ? { kind: "laid", timestamp: laidAt }
        : await intents.lay({ transaction: () => transaction, readTimestamp, groups: [writes] });
    switch (laid.kind) {
      case "stopped":
        // Another transaction has considered this one abandoned and aborted it.
        return { kind: "expired" };
      case "laid": {
        const timestamp = laterTimestamp(laid.timestamp, laidAt);
        return (await this.#refresh(timestamp)) ?? { kind: "laid", timestamp };
      }
      case "keyExists":
        // Report the existing key only if the snapshot is still valid.
        return (await this.#refresh(this.#node.hlc.now())) ?? laid;
      default:
        return laid;
    }
  }

  #refresh(to: Timestamp): Promise<Conflict | undefined> {
    const { label, signal, held, requireHeld } = this.#plan;
    const options = { to, holds: this.#begun.last, label, signal };
    const refreshing = refreshBasis(this.#node, this.#plan, options);
    if (held === undefined) return refreshing;
    // Whoever gets a lost lock after this meets the intents.
    return Promise.all([refreshing, requireHeld(held)]).then(([conflict]) => conflict);
  }

  /**
   * `expired`: it will never commit. `prewritten`: it cannot commit at this timestamp. Throws 40003 if nobody
   * can tell.
   */
  async #end(commitTimestamp: Timestamp): Promise<Ended> {
    const { router } = this.#node;
    const { intents } = this.#begun;
    const { trace, signal, fence } = this.#plan;
    // The timestamp has been chosen, and whoever reads above it has the transaction ask again with a later one.
    if (fence !== undefined) await fence.extend(signal);
    let mayBeDone = false;
    for (;;) {
      const transaction = this.#begun.transaction();
      const answer = await router
        .execute(
          transaction.anchorKey,
          {
            kind: "end",
            transaction,
            commitTimestamp,
            writtenSpans: intents.writtenSpans,
            deadline: transaction.expiration,
          },
          { trace, untilSent: signal },
        )
        .catch((error: unknown) => {
          throw mayBeDone ? outcomeUnknown() : error;
        });
      if (isMoved(answer)) {
        mayBeDone ||= answer.mayBeDone;
        continue;
      }
      const isAnswer =
        answer.kind === "ended" || answer.kind === "expired" || answer.kind === "prewritten";
      assert(isAnswer, "an end was answered with %", answer.kind);
      return answer;
    }
  }

  async #settleUnknown(): Promise<void> {
    const { transaction, livesUntil } = this.#begun;
    const outcome = await endEarly(this.#node, transaction(), livesUntil);
    if (outcome !== undefined) await this.#clearUp(outcome);
  }

  #clearUp(outcome: TransactionOutcome): Promise<void> | undefined {
    const { intents, last, isLargeMigration = false } = this.#begun;
    return intents.clearUp(last, outcome, { isLargeMigration });
  }
}

type Ended =
  | { readonly kind: "ended" }
  | { readonly kind: "expired" }
  | { readonly kind: "prewritten"; readonly timestamp: Timestamp };

function firstKey({ writes: [first] }: CommitPlan): Uint8Array {
  assert(first !== undefined, "a commit without writes");
  return first.key;
}
