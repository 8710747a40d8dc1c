import type { Clock } from "#runtime/ports.ts";
import type { GroupCommit } from "./group-commit.ts";
import type { Replica } from "./replica.ts";

/** Replicas processed per turn of the event loop. Heartbeats must not wait for thousands of replicas. */
export const replicasPerTurn = 256;

export interface ReplicaTurnsOptions {
  readonly clock: Pick<Clock, "soon">;
  readonly group: GroupCommit;
  readonly process: (replica: Replica) => void;
  /** Called once per turn, after its replicas: sends what they have to say, in one frame per peer. */
  readonly flush: () => void;
}

/** Processes replicas that have something to do, each at most once per turn of the event loop. */
export class ReplicaTurns {
  readonly #options: ReplicaTurnsOptions;
  readonly #dirty = new Set<Replica>();
  #isTurnDue = false;
  #isClosed = false;

  constructor(options: ReplicaTurnsOptions) {
    this.#options = options;
  }

  schedule(replica: Replica): void {
    this.#dirty.add(replica);
    this.#takeTurnSoon();
  }

  forget(replica: Replica): void {
    this.#dirty.delete(replica);
  }

  close(): void {
    this.#isClosed = true;
  }

  #takeTurnSoon(): void {
    if (this.#isTurnDue || this.#isClosed) return;
    this.#isTurnDue = true;
    this.#options.clock.soon(() => {
      this.#turn();
    });
  }

  #turn(): void {
    this.#isTurnDue = false;
    if (this.#isClosed) return;
    const proposing: Replica[] = [];
    let left = replicasPerTurn;
    for (const replica of this.#dirty) {
      if (left-- === 0) {
        this.#takeTurnSoon();
        break;
      }
      if (replica.raft.newProposalCount > 0) proposing.push(replica);
      else this.#process(replica);
    }
    const waits = this.#options.group.waits(proposing);
    if (waits) this.#takeTurnSoon();
    for (const replica of proposing) {
      // A merge in this turn may have removed it.
      if (!this.#dirty.has(replica)) continue;
      if (waits) replica.applyCommitted();
      else this.#process(replica);
    }
    this.#options.flush();
  }

  #process(replica: Replica): void {
    this.#dirty.delete(replica);
    this.#options.process(replica);
  }
}
