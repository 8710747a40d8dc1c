import { assert } from "#base/assert.ts";
import { compareBytes, equalBytes } from "#base/bytes.ts";
import type { Timestamp } from "#base/hlc.ts";
import type { RangeId } from "#base/ids.ts";
import type { LockOwner } from "#range/lock-owner.ts";
import type { HeldLock } from "#range/range-requests.ts";
import { lostLock } from "./commit-errors.ts";
import type { TransactionNode } from "./commit-plan.ts";
import { reclaimRequest } from "./confirm-lock.ts";
import { firstOf, isMoved, overRanges, partsOfKeys } from "./over-ranges.ts";

/** A range loses all locks of a transaction together, so beyond this many, one stands for the others of its range. */
const keysMax = 64;

interface NotedLock extends HeldLock {
  /** Where it was granted. */
  readonly rangeId: RangeId;
  readonly savepoints: number;
}

/**
 * The rows and tables that a client has asked to lock, as with FOR UPDATE. It may count on their locks for other rows, as those of a parent's children.
 * That the rows are unchanged does not show that nobody else had them, so the commit also requires that the locks still stand.
 */
export class ExplicitLocks {
  readonly #node: TransactionNode;
  readonly #owner: LockOwner;
  #locked: NotedLock[] = [];

  constructor(node: TransactionNode, owner: LockOwner) {
    this.#node = node;
    this.#owner = owner;
  }

  /** In key order. None below cluster version 20. */
  get held(): readonly HeldLock[] {
    if (this.#node.knobs.clusterVersion < 20) return [];
    return this.#locked.toSorted((a, b) => compareBytes(a.key, b.key));
  }

  add(keys: readonly Uint8Array[], rangeId: RangeId, since: Timestamp, savepoints: number): void {
    for (const key of keys) {
      const isFull = this.#locked.length >= keysMax;
      if (isFull && this.#locked.some((each) => each.rangeId === rangeId)) return;
      if (this.#locked.some((each) => equalBytes(each.key, key))) continue;
      this.#locked.push({ key, sinceMs: since.wallMs, rangeId, savepoints });
    }
  }

  rollbackTo(savepoints: number): void {
    this.#locked = this.#locked.filter((each) => each.savepoints < savepoints);
  }

  /** 40001 unless their leaseholders have these locks. It holds for a commit whose intents are laid, until it is pushed. */
  async require(held: readonly HeldLock[], signal: AbortSignal | undefined): Promise<void> {
    const { router } = this.#node;
    const answers = await overRanges(
      held,
      (items) => partsOfKeys(router, items, ({ key }) => key, signal),
      async ({ location, items }) => {
        const keys = items.map(({ key }) => key);
        const sinceMs = items.map((each) => each.sinceMs);
        const request = {
          sinceMs,
          ...reclaimRequest(keys, { owner: this.#owner, strength: "share" }),
        };
        const answer = await router.execute(firstOf(keys), request, { signal, location });
        assert(isMoved(answer) || answer.kind === "locked", "a reclaim had another answer");
        return answer;
      },
    );
    if (answers.some(({ skipped }) => skipped.length > 0)) throw lostLock();
  }
}
