import type { RaftNode } from "#raft/raft-node.ts";
import type { Clock } from "#runtime/ports.ts";
import type { Proposals } from "./proposals.ts";
import type { ServedFigures } from "./served-range.ts";

/** A leader with proposals that have gone neither to its log nor to its followers yet. */
export interface Proposing {
  readonly raft: Pick<RaftNode, "newProposalCount" | "uncommittedBytes">;
  readonly proposals: Pick<Proposals, "count">;
}

type Served = Readonly<Pick<ServedFigures, "reads" | "conflicts">>;

const waitMsMax = 3;
/** With so many entries or bytes, the round is a small part of what they cost. */
const entriesMax = 32;
const bytesMax = 64 * 1024;
/** A shorter turn of the event loop has run no statement. */
const idleTurnMs = 0.04;
/** Answers leave one turn after their commit, so their clients cannot be back in the first. */
const idleTurnsMax = 2;
/** What the node has served in one such period decides about the next. */
const periodMs = 100;
/** Writers read, too. More reads than these are mostly those of other nodes' readers. */
const readsPerEntryMax = 16;
/** Writers of one row that are answered together come back together, find it unlocked, and all but one have to run again. */
const contention = { conflictsPerEntryMin: 1 / 100, pauseMs: 2_000 } as const;

/**
 * Decides when a node's proposals begin their round of consensus. A round costs as much as several small commits, so a node that has
 * other statements to run does that first, and their commits share the round.
 *
 * - This only delays Raft's output, so safety does not depend on it.
 * - A node that has nothing else to do does not wait. Neither does a writer that is alone.
 * - Nothing waits beside many reads or a long statement. Those would get the time, and few commits would join.
 */
export class GroupCommit {
  /** What the SQL engine says of its statements since the last call. */
  wasMostlyWriting: () => boolean = () => true;
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #served: Served;
  /** Undefined while nothing waits. */
  #sinceMs: number | undefined;
  #askedAtMs = 0;
  #idleTurns = 0;
  #lastRound: readonly Proposing[] = [];
  /** `hasOverlap`: several proposals were under way at once. */
  #period = {
    startMs: -Infinity,
    readsBefore: 0,
    conflictsBefore: 0,
    entries: 0,
    hasOverlap: false,
  };
  #expectsWriters = false;
  #pausedUntilMs = -Infinity;

  constructor(clock: Pick<Clock, "monotonicMs">, served: Served) {
    this.#clock = clock;
    this.#served = served;
  }

  /** Whether their round waits for one more turn of the event loop. If so, ask again in that turn. */
  waits(leaders: readonly Proposing[]): boolean {
    if (leaders.length > 0) {
      if (this.#isWorthWaiting(leaders)) return true;
      this.#count(leaders);
    }
    this.#sinceMs = undefined;
    return false;
  }

  #isWorthWaiting(leaders: readonly Proposing[]): boolean {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#period.startMs >= periodMs) this.#beginPeriod(nowMs);
    if (!this.#expectsWriters || nowMs < this.#pausedUntilMs || isFull(leaders)) return false;
    const wasIdle = this.#sinceMs !== undefined && nowMs - this.#askedAtMs < idleTurnMs;
    this.#idleTurns = wasIdle ? this.#idleTurns + 1 : 0;
    this.#askedAtMs = nowMs;
    this.#sinceMs ??= nowMs;
    return this.#idleTurns < idleTurnsMax && nowMs - this.#sinceMs < waitMsMax;
  }

  #beginPeriod(startMs: number): void {
    const { readsBefore, conflictsBefore, entries, hasOverlap } = this.#period;
    const { reads, conflicts } = this.#served;
    if (conflicts - conflictsBefore > entries * contention.conflictsPerEntryMin) {
      this.#pausedUntilMs = startMs + contention.pauseMs;
    }
    const hasFewReads = reads - readsBefore <= entries * readsPerEntryMax;
    this.#expectsWriters = this.wasMostlyWriting() && hasFewReads && hasOverlap;
    this.#period = {
      startMs,
      readsBefore: reads,
      conflictsBefore: conflicts,
      entries: 0,
      hasOverlap: false,
    };
  }

  #count(round: readonly Proposing[]): void {
    for (const { raft } of round) this.#period.entries += raft.newProposalCount;
    this.#period.hasOverlap ||= this.#overlap(round);
    this.#lastRound = round;
  }

  #overlap(leaders: readonly Proposing[]): boolean {
    const only = leaders.length === 1 ? leaders[0] : undefined;
    if (only === undefined || only.proposals.count > 1) return true;
    return this.#lastRound.some((leader) => leader !== only && leader.proposals.count > 0);
  }
}

function isFull(leaders: readonly Proposing[]): boolean {
  let entries = 0;
  let bytes = 0;
  for (const { raft } of leaders) {
    entries += raft.newProposalCount;
    bytes += raft.uncommittedBytes;
  }
  return entries >= entriesMax || bytes >= bytesMax;
}
