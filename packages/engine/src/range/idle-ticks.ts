import type { PeerId } from "#raft/message.ts";
import type { RaftNode } from "#raft/raft-node.ts";
import type { MemberNodes } from "./member-nodes.ts";

const quiesceAfterTicks = 10;
/** How many idle ticks remain before a range that has just got its lease, and has no requests, goes to sleep. */
const idleTicksWithLease = 3;

/** Ticks a replica's Raft, and lets the group sleep once its leader has been idle for long enough. */
export class IdleTicks {
  readonly #raft: RaftNode;
  readonly #members: MemberNodes;
  #count = 0;
  /** The end of the log when the group last went to sleep. Undefined once it was woken for the sake of its members. */
  #sleptAtIndex: number | undefined;

  constructor(raft: RaftNode, members: MemberNodes) {
    this.#raft = raft;
    this.#members = members;
  }

  tick(hasProposals: boolean): void {
    const raft = this.#raft;
    // Among thousands of ranges, most writes wake their group. One message then tells of the commit and of the sleep, and needs no answer.
    if (!hasProposals && this.#sleptAtIndex === raft.lastIndex - 1) this.#quiesce();
    raft.tick();
    this.#count = hasProposals ? 0 : this.#count + 1;
    if (this.#count > quiesceAfterTicks) this.#quiesce();
  }

  /** The members have to hear from each other. */
  stayAwake(): void {
    this.#count = 0;
    this.#sleptAtIndex = undefined;
  }

  /** After a start, thousands of ranges get a lease at once, and may have no requests for a long time. */
  sleepSoon(): void {
    this.#count = quiesceAfterTicks - idleTicksWithLease;
  }

  #quiesce(): void {
    const raft = this.#raft;
    if (raft.role !== "leader") return;
    // Wait for a member that is only late, because no event wakes the group when it returns.
    const isExpected = (peer: PeerId) => this.#members.isExpected(peer);
    if (raft.quiesce(isExpected)) this.#sleptAtIndex = raft.lastIndex;
  }
}
