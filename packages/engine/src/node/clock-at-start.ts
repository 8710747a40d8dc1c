import { servedVersions } from "#base/cluster-version.ts";
import { Entrance } from "#cluster/entrance.ts";
import { readPeers } from "#cluster/members.ts";
import type { NodeAddresses } from "#cluster/node-record.ts";
import { GrpcJoinClient } from "#rpc/join-rpc.ts";
import type { NodeState } from "#storage/node-state.ts";
import type { StartContext } from "./start-context.ts";

/** After a shorter absence the clock cannot be far ahead, and a restart is not held up. */
const awayMsMin = 60_000;
const timeoutMs = 1_000;

/**
 * Throws JoinRefused if the other members say that this node's clock is wrong, as it may be after a boot. Call it before the hybrid clock
 * opens: once that has stored a time in the future, the node cannot start until then.
 */
export async function refuseWrongClock(
  { config, world }: StartContext,
  state: NodeState,
  addresses: NodeAddresses,
): Promise<void> {
  const { runtime, disk, tls, release } = world;
  const awayMs = runtime.clock.wallMs() - state.clockUpperBound.wallMs;
  // The question also tells the cluster this node's addresses, which only a node with members to join may do.
  if (config.values.joinAddresses.length === 0) return;
  if (state.identity === undefined || awayMs < awayMsMin) return;
  const { nodeId, clusterId } = state.identity;
  const peers = new Map(
    [...(await readPeers(disk)), ...config.peers].map((peer) => [peer.nodeId, peer.grpcAddress]),
  );
  peers.delete(nodeId);
  const entrance = new Entrance({
    runtime,
    nodeId,
    addresses,
    locality: config.locality,
    served: servedVersions(release),
  });
  const client = new GrpcJoinClient(runtime.clock, { tls, timeoutMs });
  await entrance.compareClocks({
    client,
    members: [...peers.values()],
    clusterId,
    signal: undefined,
  });
}
