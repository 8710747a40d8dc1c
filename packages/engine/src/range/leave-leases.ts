import type { NodeId } from "#base/ids.ts";
import type { Clock } from "#runtime/ports.ts";
import type { Replica } from "./replica.ts";

const lookMs = 20;

export interface LeavingNode {
  readonly nodeId: NodeId;
  readonly clock: Pick<Clock, "monotonicMs" | "sleep">;
  /** Whether another node is there, and will be. */
  readonly stays: (node: NodeId) => boolean;
}

/** Before a stop: hands the leases of these replicas to other nodes, as far as possible within the time. */
export async function leaveLeases(
  node: LeavingNode,
  replicas: readonly Replica[],
  timeoutMs: number,
): Promise<void> {
  const { clock } = node;
  const untilMs = clock.monotonicMs() + timeoutMs;
  const handed = new Map<NodeId, number>();
  const leading = new Set(replicas.filter((replica) => replica.isLeaseholder));
  for (;;) {
    for (const replica of leading) {
      const isOver = replica.raft.role !== "leader";
      if (isOver || (replica.isLeaseholder && !handOver(node, replica, handed))) {
        leading.delete(replica);
      }
    }
    if (leading.size === 0 || clock.monotonicMs() >= untilMs) return;
    await clock.sleep(lookMs);
  }
}

/** Spreads the leases over several nodes. Returns false if no other node can take this one, now or soon. */
function handOver(
  { nodeId, stays }: LeavingNode,
  replica: Replica,
  handed: Map<NodeId, number>,
): boolean {
  const candidates = (replica.descriptor?.replicas ?? [])
    .filter((peer) => peer.nodeId !== nodeId && peer.role === "voter")
    .map((peer) => peer.nodeId)
    .filter(stays)
    .sort((a, b) => (handed.get(a) ?? 0) - (handed.get(b) ?? 0));
  const to = candidates.find((node) => replica.transferLease(node));
  if (to !== undefined) handed.set(to, (handed.get(to) ?? 0) + 1);
  return candidates.length > 0;
}
