import { assert } from "#base/assert.ts";
import { equalBytes } from "#base/bytes.ts";
import { isSqlError } from "#base/errors.ts";
import { addMs, isBefore } from "#base/hlc.ts";
import { isSystemKey } from "#base/keys.ts";
import type {
  CommitRequest,
  CommitWrite,
  HeldLock,
  TransactionMeta,
} from "#range/range-requests.ts";
import { withNewAttempt, withoutCoordinator } from "#range/transaction-id.ts";
import { labelOfWriter } from "#range/writer-labels.ts";
import type { CommitDependencies } from "./commit-dependencies.ts";
import {
  lockBlocked,
  type CommitPlan,
  type CommitResult,
  type TransactionNode,
} from "./commit-plan.ts";
import { commitRequest, findEarlier, firstWrite, onlyReads } from "./commit-request.ts";
import { IntentWriter, type Blocked } from "./intent-writer.ts";
import { NeighbourChecks } from "./neighbour-checks.ts";
import { partsOfKeys, type RangePart } from "./over-ranges.ts";
import { refreshBasis } from "./refresh.ts";
import { vainYieldsMax, yieldMsMax } from "./wait-policy.ts";

/** Nobody can end such a transaction early, so this is how long others wait when its coordinator dies. */
export const anchorExpirationMs = 2_000;
/** Of the writes and checks together, and of the writes' bytes. The anchor's range takes its share in one turn. */
const keysMax = 500;
const bytesMax = 256 * 1024;

/**
 * Commits a small transaction with writes in several ranges: with intents in all but one, whose commit then decides it
 * ([why](../../../../docs/decisions/0021-the-anchor-commits-in-one-step.md)). Undefined: it has not taken place in this way, and will not.
 * Call it once for a plan: the ids of its attempts count as aborted afterwards.
 */
export async function commitAtAnchor(
  node: TransactionNode,
  plan: CommitPlan,
  dependencies?: CommitDependencies,
): Promise<CommitResult | undefined> {
  if (node.knobs.clusterVersion < 11 || !isSmall(plan, node.knobs)) return undefined;
  let vainYields = 0;
  for (let id = withoutCoordinator(plan.id); ; id = withNewAttempt(id)) {
    const parts = await partsOfKeys(node.router, plan.writes, ({ key }) => key, plan.signal);
    const division = parts.length < 2 ? undefined : divide(node, plan, parts, id);
    if (division === undefined) return undefined;
    const attempt = new CommitAtAnchor(node, plan, division, id);
    const result = await attempt.run(dependencies);
    if (attempt.hasYieldedInVain && vainYields++ < vainYieldsMax) continue;
    if (result?.kind !== "blocked") return result;
    // Its intents are being removed, so nobody waits for it while it waits for the locks.
    await lockBlocked(plan, result.keys);
  }
}

function isSmall(
  { writes, readSpans, expected }: CommitPlan,
  knobs: TransactionNode["knobs"],
): boolean {
  let count = writes.length + readSpans.length;
  for (const { spans } of expected) count += spans.length;
  // A writer of the catalog waits for promises to run out, and should not do so with intents elsewhere.
  if (count > keysMax || isSystemKey(firstWrite(writes).key)) return false;
  // Operators may have made requests and log entries smaller than this.
  if (writes.length > Math.min(knobs.writeBatchEntriesMax, knobs.proposalEntriesMax)) return false;
  let bytes = 0;
  for (const { key, value } of writes) bytes += key.length + (value?.length ?? 0);
  return bytes <= Math.min(bytesMax, knobs.writeBatchBytesMax, knobs.proposalBytesMax);
}

interface Division {
  /** Its `ownPlan` has the writes and checks of the anchor's range. */
  readonly checks: NeighbourChecks;
  /** The writes of each other range. */
  readonly others: readonly (readonly CommitWrite[])[];
}

/**
 * Chooses the anchor's range, among those whose commit can check all that the transaction has read. Its rows go to their next writers
 * a round of consensus sooner than the others, so it is the one whose rows were waited for most, of late. Next, it is the one with the most writes.
 */
function divide(
  { router, locks }: TransactionNode,
  plan: CommitPlan,
  parts: readonly RangePart<CommitWrite>[],
  id: Uint8Array,
): Division | undefined {
  const ranked = parts.map((part) => {
    let waits = 0;
    for (const { key } of part.items) waits += locks.waitsAt(key);
    return { part, waits };
  });
  ranked.sort((a, b) => b.waits - a.waits || b.part.items.length - a.part.items.length);
  for (const { part: anchor } of ranked) {
    const checks = NeighbourChecks.atAnchor(router, plan, anchor, id);
    if (checks === undefined) continue;
    return { checks, others: parts.filter((part) => part !== anchor).map(({ items }) => items) };
  }
  return undefined;
}

type Attempted = CommitResult | Blocked | undefined;

/**
 * One attempt.
 *
 *   prewrite in the other ranges ── commit in the anchor's, with the record ── clean up, later
 *
 * - The commit is sent when all intents are laid, and gets a timestamp above theirs and before the expiration.
 * - Everything that was read is checked up to that timestamp: by the commit, by an intent on the same key, or by NeighbourChecks.
 * - The intents are removed only when no request that could commit is left: each has been refused, or was never sent. Otherwise they
 *   stay, and others ask the anchor.
 */
class CommitAtAnchor {
  readonly #node: TransactionNode;
  readonly #plan: CommitPlan;
  readonly #division: Division;
  readonly #transaction: TransactionMeta;
  readonly #intents: IntentWriter;
  /** From when a commit is sent until it is answered. */
  #mayBeCommitted = false;
  /** A transaction that was in the way, and goes first. */
  #older: TransactionMeta | undefined;
  hasYieldedInVain = false;

  constructor(node: TransactionNode, plan: CommitPlan, division: Division, id: Uint8Array) {
    const { targets, knobs, hlc } = node;
    this.#node = node;
    this.#plan = plan;
    this.#division = division;
    this.#transaction = {
      id,
      anchorKey: firstWrite(division.checks.ownPlan.writes).key,
      startTimestamp: plan.firstTimestamp,
      expiration: addMs(hlc.now(), anchorExpirationMs),
      label: plan.label,
    };
    this.#intents = new IntentWriter(node, {
      signal: plan.signal,
      trace: plan.trace,
      batchSize: (target) => targets.of(target).batchSize,
      depth: () => knobs.writePipelineDepth,
      lockPatienceMs: 0,
    });
  }

  async run(dependencies: CommitDependencies | undefined): Promise<Attempted> {
    const { hlc, resolver } = this.#node;
    const { label, signal } = this.#plan;
    let result: Attempted;
    try {
      result = await this.#attempt(dependencies);
    } catch (error) {
      if (this.#mayBeCommitted) throw error;
      this.#abort();
      // The search for a leaseholder ends with the expiration, which is shorter than a failover.
      const isUnavailable = isSqlError(error) && error.condition === "cannot_connect_now";
      if (isUnavailable && this.#isExpired()) return undefined;
      throw error;
    } finally {
      this.#division.checks.close();
    }
    if (result?.kind === "committed") {
      hlc.forward(result.timestamp);
      const room = this.#intents.clearUp(this.#transaction, result);
      if (room !== undefined) await room;
      return result;
    }
    this.#abort();
    // A retry at once would meet the same older transaction again.
    const older = this.#older ?? this.#intents.older;
    const outcome = older && (await resolver.awaitDecision(older, yieldMsMax, signal));
    this.hasYieldedInVain = outcome?.kind === "aborted" && result?.kind === "conflict";
    if (result?.kind !== "keyExists") return result;
    // Report the existing key only if the snapshot is still valid.
    const options = { to: hlc.now(), holds: undefined, own: this.#transaction.id, label, signal };
    return (await refreshBasis(this.#node, this.#plan, options)) ?? result;
  }

  async #attempt(dependencies: CommitDependencies | undefined): Promise<Attempted> {
    const laid = await this.#intents.lay({
      transaction: () => this.#transaction,
      readTimestamp: this.#plan.readTimestamp,
      groups: this.#division.others,
    });
    // They were proposed before the intents, so they are mostly applied by now.
    if (dependencies?.isSettled === false) await dependencies.settle();
    if (laid.kind === "expired" || laid.kind === "stopped") return undefined;
    if (laid.kind !== "laid") return laid;
    this.#node.hlc.forward(laid.timestamp);
    return this.#commit();
  }

  async #commit(): Promise<Attempted> {
    const { router, resolver, hlc } = this.#node;
    const { checks } = this.#division;
    const { signal, trace } = this.#plan;
    const transaction = this.#transaction;
    // The leaseholder takes this time into its clock, so the commit is above all intents.
    const plan = { ...checks.ownPlan, startTimestamp: hlc.now() };
    if (plan.held !== undefined) plan.held = await this.#requireHeldElsewhere(plan.held);
    const request = this.#request(plan);
    for (;;) {
      signal?.throwIfAborted();
      this.#mayBeCommitted = true;
      const sent = await router.execute(transaction.anchorKey, request, {
        untilSent: signal,
        trace,
      });
      const answer =
        sent.kind === "moved" && sent.mayBeDone ? await findEarlier(this.#node, plan) : sent;
      this.#mayBeCommitted = false;
      switch (answer.kind) {
        case "committed":
        case "keyExists":
        case "conflict":
        case "blocked":
          return answer;
        case "moved":
        case "tooLate":
          return checks.conflict;
        case "intents": {
          // They may be those of a bulk insert, below which only a commit that chooses its own timestamp can stay.
          if (onlyReads(plan, answer)) return undefined;
          const way = await resolver.resolveIntents(
            answer.intents,
            { kind: "writer", holds: transaction },
            { signal, isPointless: () => this.#isExpired() },
          );
          if (way.kind === "cleared") break;
          if (this.#isExpired()) return undefined;
          this.#older = way.to;
          const other = labelOfWriter(way.to.label, way.key);
          return { kind: "conflict", key: way.key, timestamp: undefined, other };
        }
        default:
          this.#mayBeCommitted = true;
          assert(false, `a commit was answered with ${answer.kind}`);
      }
    }
  }

  /** Once a key has its intent, nobody else gets through its lock. Returns the others, which the commit's own node keeps. */
  async #requireHeldElsewhere(held: readonly HeldLock[]): Promise<readonly HeldLock[]> {
    const intents = this.#division.others.flat();
    const laid = held.filter(({ key }) => intents.some((write) => equalBytes(write.key, key)));
    if (laid.length > 0) await this.#plan.requireHeld(laid);
    return held.filter((each) => !laid.includes(each));
  }

  #request(plan: CommitPlan): CommitRequest {
    const { checks } = this.#division;
    const { id: transactionId, expiration } = this.#transaction;
    const decides = { transactionId, expiration, writtenSpans: this.#intents.writtenSpans };
    const local = checks.isEmpty ? undefined : { mayCommitAt: checks.holdAt };
    return { decides, ...commitRequest(this.#node, plan, local) };
  }

  #abort(): void {
    // Those who ask wait at the anchor, where there is no intent whose removal would tell them.
    this.#node.resolver.announce(this.#transaction, aborted);
    void this.#intents.clearUp(this.#transaction, aborted);
  }

  #isExpired(): boolean {
    return !isBefore(this.#node.hlc.now(), this.#transaction.expiration);
  }
}

const aborted = { kind: "aborted" } as const;
