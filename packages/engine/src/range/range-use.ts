import { assert } from "#base/assert.ts";

export interface UsedReplica {
  /** Belongs to RangeUse: a bit for each watcher whose list has this replica. */
  listedFor: number;
}

/** Their bits have to fit into a small integer. */
const watchersMax = 30;

/**
 * Tells each periodic task which replicas were used since it last asked. Its work then grows with the requests, and not with
 * thousands of ranges that get one now and then.
 *
 * Invariant: a replica is in a watcher's list, once, exactly if it has that watcher's bit.
 */
export class RangeUse<Used extends UsedReplica> {
  readonly #lists: Used[][] = [];
  #allBits = 0;

  /** Call it for each request, and when one of the replica's counters changes. */
  note(replica: Used): void {
    const missingBits = this.#allBits & ~replica.listedFor;
    if (missingBits === 0) return;
    replica.listedFor = this.#allBits;
    for (const [at, list] of this.#lists.entries()) if (missingBits & (1 << at)) list.push(replica);
  }

  /** The returned function gives the replicas that were used since its last call. Some may have been closed since. */
  watch(): () => readonly Used[] {
    const at = this.#lists.push([]) - 1;
    assert(at < watchersMax, "too many watchers of the use of ranges");
    this.#allBits |= 1 << at;
    return () => {
      const used = this.#lists[at]?.splice(0) ?? [];
      for (const replica of used) replica.listedFor &= ~(1 << at);
      return used;
    };
  }
}
