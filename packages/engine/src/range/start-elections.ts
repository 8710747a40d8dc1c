import type { NodeId } from "#base/ids.ts";
import type { Cancel, Clock } from "#runtime/ports.ts";
import type { Replica } from "./replica.ts";
import type { StoreLiveness } from "./store-liveness.ts";

export interface StartElectionsOptions {
  readonly clock: Clock;
  readonly nodeId: NodeId;
  readonly liveness: Pick<StoreLiveness, "isLive" | "mayVote">;
  /** Makes the replica campaign now, and a few more times while there is no leader. */
  readonly campaign: (replica: Replica) => void;
}

const pulseMs = 50;
/** Most elections that this node holds at the same time. More would delay each other and the heartbeats. */
const electionsMax = 24;
/** An election that takes longer is no longer counted: the other members may be away. */
const electionMsMax = 1_500;
/**
 * Members that did not serve a range last wait this long for the one that did, which may be starting too. If it is alive,
 * they wait longer with more ranges, because its turn comes later. It may be waiting for them as well, if it had not
 * applied the last lease.
 */
const othersMsMin = 1_000;
const othersMsPerRange = 2;
/** A range without a leader after so long is not starting any more; it has a problem. */
const startMsMax = 30_000;
/**
 * A replica that would certainly lose does not campaign. After this time it does so anyway, because others
 * must learn that it is awake.
 */
const hopelessMs = 5_000;

/**
 * Elects leaders for the ranges of a restarted node, some at a time. Until its turn a replica sleeps and is
 * not ticked, so a start takes no longer with many ranges.
 *
 * - A message from another member or a client's request wakes a replica before its turn.
 * - The replica that served a range last campaigns first, so leases stay where they were and candidates do
 *   not compete.
 * - Nobody campaigns while stores may not vote yet. After a restart of all nodes this lasts for seconds, and
 *   thousands of failed elections would keep them busy for much longer.
 */
export class StartElections {
  readonly #options: StartElectionsOptions;
  /** Sleeping replicas in the order of their turns. */
  readonly #asleep = new Set<Replica>();
  readonly #underWay = new Map<Replica, number>();
  /** Replicas whose range has not been served since the start, as far as this node knows. */
  readonly #unserved = new Set<Replica>();
  #startedAtMs = 0;
  #othersMs = othersMsMin;
  #stop: Cancel = () => {};

  constructor(options: StartElectionsOptions) {
    this.#options = options;
  }

  start(replicas: Iterable<Replica>): void {
    const { clock } = this.#options;
    const others: Replica[] = [];
    for (const replica of replicas) {
      this.#unserved.add(replica);
      if (this.#isOurs(replica)) this.#asleep.add(replica);
      else others.push(replica);
    }
    for (const replica of others) this.#asleep.add(replica);
    this.#startedAtMs = clock.monotonicMs();
    this.#othersMs = othersMsMin + this.#asleep.size * othersMsPerRange;
    this.#stop = clock.every(pulseMs, () => {
      this.#pulse();
    });
  }

  close(): void {
    this.#stop();
    this.#asleep.clear();
    this.#unserved.clear();
  }

  /** Whether the replica has had no message and no request since the start. */
  isAsleep(replica: Replica): boolean {
    return this.#asleep.has(replica);
  }

  /** True until the range is served for the first time since the start, or has failed to for long. */
  isStarting(replica: Replica): boolean {
    return this.#unserved.has(replica);
  }

  /** Call it when the replica's leader or lease has changed. */
  changed(replica: Replica): void {
    if (replica.leaderNode === 0) return;
    this.#underWay.delete(replica);
    // A new leader needs one more log write for its lease, and at a start every range waits for that.
    if (replica.leaderNode === this.#options.nodeId && !replica.isLeaseholder) return;
    this.#unserved.delete(replica);
  }

  forget(replica: Replica): void {
    this.#asleep.delete(replica);
    this.#underWay.delete(replica);
    this.#unserved.delete(replica);
  }

  /** Wakes the replica because another member has a message for it. */
  rouse(replica: Replica): void {
    this.#asleep.delete(replica);
  }

  /** Wakes the replica because of a request. */
  wake(replica: Replica): void {
    const elapsedMs = this.#options.clock.monotonicMs() - this.#startedAtMs;
    // Every node asks for the system's range as it starts.
    if (this.#isOurs(replica) || elapsedMs >= othersMsMin) this.#campaign(replica);
  }

  #isOurs({ lastLeaseholder }: Replica): boolean {
    return lastLeaseholder === this.#options.nodeId || lastLeaseholder === 0;
  }

  #campaign(replica: Replica): void {
    if (!this.#asleep.delete(replica) || replica.isClosed || replica.leaderNode !== 0) return;
    this.#underWay.set(replica, this.#options.clock.monotonicMs());
    this.#options.campaign(replica);
  }

  #pulse(): void {
    const { clock, liveness } = this.#options;
    const nowMs = clock.monotonicMs();
    for (const [replica, sinceMs] of this.#underWay) {
      if (nowMs - sinceMs >= electionMsMax) this.#underWay.delete(replica);
    }
    if (nowMs - this.#startedAtMs >= startMsMax) this.#unserved.clear();
    const elapsedMs = nowMs - this.#startedAtMs;
    if (elapsedMs < hopelessMs && !liveness.mayVote()) return;
    for (const replica of this.#asleep) {
      if (this.#underWay.size >= electionsMax) return;
      const othersMs = liveness.isLive(replica.lastLeaseholder) ? this.#othersMs : othersMsMin;
      if (!this.#isOurs(replica) && elapsedMs < othersMs) continue;
      if (elapsedMs < hopelessMs && !this.#canWin(replica)) continue;
      this.#campaign(replica);
    }
    if (this.#asleep.size + this.#unserved.size === 0) this.#stop();
  }

  #canWin({ descriptor }: Replica): boolean {
    const voters = (descriptor?.replicas ?? []).filter(({ role }) => role === "voter");
    const live = voters.filter(({ nodeId }) => this.#options.liveness.isLive(nodeId));
    return live.length * 2 > voters.length;
  }
}
