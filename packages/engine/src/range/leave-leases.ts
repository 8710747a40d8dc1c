import type { NodeId } from "#base/ids.ts";
import type { Clock } from "#runtime/ports.ts";
import type { Replica } from "./replica.ts";

const lookMs = 20;
/** A range is not served while its lease travels, and thousands of elections at once take seconds each. */
const handedAtOnce = 64;
/** A handover that takes longer no longer holds up the next one. */
const handoverMsMax = 500;
/** The time in which leases go by turns. Those that are left then go all at once. */
const paced = { msPerLease: 4, msMax: 8_000 } as const;

export interface LeavingNode {
  readonly nodeId: NodeId;
  readonly clock: Pick<Clock, "monotonicMs" | "sleep">;
  /** Whether another node is there, and will be. */
  readonly stays: (node: NodeId) => boolean;
}

/**
 * Before a stop: hands the node's leases to others, some at a time. The timeout counts from when the last
 * ones should have had their turn.
 */
export async function leaveLeases(
  node: LeavingNode,
  replicas: () => readonly Replica[],
  timeoutMs: number,
): Promise<void> {
  const { clock, nodeId } = node;
  const handed = new Map<NodeId, number>();
  const kept = new Set<Replica>();
  const held = () => new Set(replicas().filter((one) => one.isLeaseholder && !kept.has(one)));
  let leading = held();
  const waitingCount = Math.max(0, leading.size - handedAtOnce);
  const pacedUntilMs = clock.monotonicMs() + Math.min(paced.msMax, waitingCount * paced.msPerLease);
  /** Since when each is on its way. */
  const underWay = new Map<Replica, number>();
  for (;;) {
    const nowMs = clock.monotonicMs();
    for (const [replica, sinceMs] of underWay) {
      const hasArrived = replica.leaderNode !== 0 && replica.leaderNode !== nodeId;
      if (hasArrived || nowMs - sinceMs >= handoverMsMax) underWay.delete(replica);
    }
    for (const replica of leading) {
      if (underWay.size >= handedAtOnce && nowMs < pacedUntilMs) break;
      if (replica.raft.role !== "leader") leading.delete(replica);
      else if (replica.isLeaseholder) {
        const outcome = handOver(node, replica, handed);
        if (outcome === "begun") underWay.set(replica, nowMs);
        if (outcome !== "never") continue;
        kept.add(replica);
        leading.delete(replica);
      }
    }
    // Peers that have not heard of the stop yet may have handed it others meanwhile.
    if (leading.size === 0) leading = held();
    if (leading.size === 0 || nowMs >= pacedUntilMs + timeoutMs) return;
    await clock.sleep(lookMs);
  }
}

/** Spreads the leases over several nodes. `never`: no other node can take this one, now or soon. */
function handOver(
  { nodeId, stays }: LeavingNode,
  replica: Replica,
  handed: Map<NodeId, number>,
): "begun" | "later" | "never" {
  const candidates = (replica.descriptor?.replicas ?? [])
    .filter((peer) => peer.nodeId !== nodeId && peer.role === "voter")
    .map((peer) => peer.nodeId)
    .filter(stays)
    .sort((a, b) => (handed.get(a) ?? 0) - (handed.get(b) ?? 0));
  const to = candidates.find((node) => replica.transferLease(node));
  if (to === undefined) return candidates.length > 0 ? "later" : "never";
  handed.set(to, (handed.get(to) ?? 0) + 1);
  return "begun";
}
