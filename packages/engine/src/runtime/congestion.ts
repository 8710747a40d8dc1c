/**
 * The way to a peer is congested once frames have queued for so long without a break, while the peer kept taking them. One that takes
 * nothing is not congested: it is away, and nobody waits longer for it.
 */
export const queuedMsMin = 500;

/** The queue is seen to move only when a message leaves, and other nodes hear of it with the next heartbeat. */
const recentMs = 2_000;

/** Whether a way counts as congested now, given how long ago it was last seen so. */
export function isCongested(sinceCongestionMs: number): boolean {
  return sinceCongestionMs < recentMs;
}
