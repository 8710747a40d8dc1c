import type { WriteBatch } from "#storage/write-batch.ts";
import type { CommandPlace } from "./command.ts";
import type { ProposalOutcome } from "./proposals.ts";
import type { ServedReplica } from "./served-range.ts";

type Proposer = Pick<ServedReplica, "raft" | "proposals" | "nextLeaseAppliedIndex" | "schedule">;
type Placed = ReturnType<Proposer["raft"]["propose"]>;

/**
 * Puts a command into the range's log, under the lease of this moment: it takes effect under that lease or not
 * at all. There must be no await between the checks that the command depends on and this call.
 */
export function placeCommand(
  replica: Omit<Proposer, "proposals">,
  encode: (place: CommandPlace) => Uint8Array,
): Placed {
  const leaseAppliedIndex = replica.nextLeaseAppliedIndex();
  const placed = replica.raft.propose(
    encode({ leaseSequence: replica.raft.term, leaseAppliedIndex }),
  );
  if (placed.kind !== "dropped") replica.schedule();
  return placed;
}

/**
 * Puts a command into the range's log and waits until this replica applies it. `notLeader` and `full` mean that
 * it was not proposed.
 */
export function propose(
  replica: Proposer,
  encode: (place: CommandPlace) => Uint8Array,
  batch?: WriteBatch,
): Promise<ProposalOutcome | "notLeader" | "full"> {
  const placed = placeCommand(replica, encode);
  if (placed.kind === "dropped") {
    return Promise.resolve(placed.reason === "notLeader" ? "notLeader" : "full");
  }
  return replica.proposals.add(placed, batch);
}
