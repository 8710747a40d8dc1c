import type { Configuration } from "#raft/configuration.ts";
import { nobody, type Message, type PeerId } from "#raft/message.ts";

/** Fewer entries of a range than this wait at a time, so a follower that keeps up is never far behind. */
export const waitingEntriesMax = 64;

/**
 * Of three voters, a commit needs the leader and one follower. A round of consensus costs a node much more than an entry in it, so
 * only the follower that commits have been waiting for gets each entry at once. The others get theirs a few rounds at a time.
 *
 * - This only delays messages, so Raft's safety does not depend on it.
 * - A quick follower that stalls costs one such delay: then the other one's answer commits, and they change places.
 * - At each tick both get entries at once again, so the choice follows the network, and seldom writes are never delayed.
 */
export class QuickFollower {
  #peer: PeerId = nobody;
  /** In which it has answered. */
  #term = 0;

  /** Call it before Raft sees the message. */
  observe(message: Message, commitIndex: number): void {
    if (message.kind !== "appendResponse" || message.rejected) return;
    if (message.index <= commitIndex) return;
    this.#peer = message.from;
    this.#term = message.term;
  }

  forget(): void {
    this.#peer = nobody;
  }

  /** Whether no commit is expected to wait for this message. */
  mayWait(message: Message, { voters, votersOutgoing }: Configuration): boolean {
    if (message.kind !== "append" || message.to === this.#peer) return false;
    const { term, previousIndex, entries } = message;
    if (term !== this.#term) return false;
    if ((previousIndex % waitingEntriesMax) + entries.length >= waitingEntriesMax) return false;
    return voters.length === 3 && votersOutgoing.length === 0 && voters.includes(this.#peer);
  }
}
