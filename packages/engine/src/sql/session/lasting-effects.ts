import type { SequenceMark } from "#sql/execute/sequences/session-sequences.ts";
import type { SessionState } from "./session-state.ts";

/*
 * Numbers of sequences and a session's advisory locks outlast a rollback. Where the node runs a statement again, unseen by the
 * client, they must look as if it had run once.
 */

export interface EffectsMark {
  readonly sequences: SequenceMark;
  readonly advisoryLocks: number;
}

/** Where work begins that may be repeated. Unless it is part of a transaction that may be, too, all before it is final. */
export function markEffects({ sequences, advisoryLocks, firstAttempt }: SessionState): EffectsMark {
  if (firstAttempt === undefined) {
    sequences.beginStatement();
    advisoryLocks.beginStatement();
  }
  return { sequences: sequences.mark(), advisoryLocks: advisoryLocks.mark() };
}

export function rewindEffects({ sequences, advisoryLocks }: SessionState, mark: EffectsMark): void {
  sequences.rewind(mark.sequences);
  advisoryLocks.rewind(mark.advisoryLocks);
}
