import type { ClusterNode } from "#cluster/cluster-node.ts";
import { JoinRefused } from "#cluster/join.ts";
import { GrpcJoinClient } from "#rpc/join-rpc.ts";
import { ConfigError } from "./config.ts";
import { showAddress } from "#base/knob.ts";
import { knobs } from "#base/knobs.ts";
import type { OpenServers } from "./open-servers.ts";
import type { StartContext } from "./start-context.ts";

/** No member answered, or none let the node in, in the time there was. */
export class JoinTimeout extends Error {
  override readonly name = "JoinTimeout";
}

const joinAttemptTimeoutMs = 5_000;
/** Members dial one that they miss twice a second. */
const claimantsWaitMs = 1_200;

type Entry = Pick<OpenServers, "network" | "addresses" | "listeningSinceMs"> & {
  /** The data folder belongs to a member of a cluster already. */
  readonly isMember: boolean;
};

/**
 * Takes up an old membership, joins, or makes a new cluster, whichever the folder and the settings say.
 *
 * An empty folder may be a lost disk, and whoever starts the node says the same each time. So a new cluster is made only
 * by a node that was told to, when all members that it was told of say that they are in none, and nobody
 * else takes it for one of theirs.
 */
export async function enterCluster(
  cluster: ClusterNode,
  { isMember, addresses, ...servers }: Entry,
  context: StartContext,
  signal: AbortSignal,
): Promise<void> {
  const { config, world, health } = context;
  const { values } = config;
  const { clock } = world.runtime;
  const client = new GrpcJoinClient(clock, { tls: world.tls, timeoutMs: joinAttemptTimeoutMs });
  const members = values.joinAddresses.map(showAddress);
  if (isMember) {
    await cluster.resume(client, members, config.peers);
    return;
  }
  if (config.mode === "join") {
    if (members.length === 0) {
      throw new ConfigError(
        `the data folder is empty, so ${knobs.joinAddresses.variable} must name a member to join, or ${knobs.bootstrap.variable}=true ask for a new cluster`,
      );
    }
    health.starting(`joining through ${members.join(", ")}`);
    const problem = `no member let this node in within ${values.joinTimeoutMs} ms; asked ${members.join(", ")} (${knobs.joinAddresses.variable})`;
    await withinJoinTimeout(context, signal, problem, (either) =>
      cluster.join(client, members, either),
    );
    return;
  }
  const others = members.filter((address) => address !== addresses.grpc);
  if (others.length > 0) {
    health.starting(`asking ${others.join(", ")} for a cluster before making one`);
    const problem = `the data folder is empty, and not all of ${others.join(", ")} (${knobs.joinAddresses.variable}) said within ${values.joinTimeoutMs} ms that they have no cluster. Start them; or, for a new cluster, start this node once without ${knobs.joinAddresses.variable}`;
    const hasJoined = await withinJoinTimeout(context, signal, problem, (either) =>
      cluster.joinIfThereIsOne(client, others, either),
    );
    if (hasJoined) return;
  }
  // Nobody can know a port that was picked just now.
  if (values.grpcAddress.port !== 0) {
    health.starting("listening for a cluster that misses this node");
    await clock.sleep(
      Math.max(0, servers.listeningSinceMs + claimantsWaitMs - clock.monotonicMs()),
      signal,
    );
    refuseWhenMissed(servers.network.claimants, context);
  }
  health.starting("making a new cluster");
  await cluster.bootstrap();
}

function refuseWhenMissed(
  claimants: ReadonlyMap<number, string>,
  { config, world }: StartContext,
): void {
  const [claimant] = claimants;
  if (claimant === undefined) return;
  const [peer, clusterId] = claimant;
  const { nodeId } = config.values;
  throw new JoinRefused(
    "nodeIdInUse",
    `the data folder ${world.disk.root} is empty, but node ${peer} of cluster ${clusterId} takes this node for a member, so no new cluster is made. If a disk is not mounted, mount it. If the data is lost, join as a new node: ${knobs.nodeId.variable} with a number that was never used, ${knobs.bootstrap.variable}=false, ${knobs.joinAddresses.variable} with the address of a member; then holoctl decommission --node-id ${nodeId} --yes --wait`,
  );
}

async function withinJoinTimeout<Result>(
  { config, world }: StartContext,
  signal: AbortSignal,
  problem: string,
  act: (signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const giveUp = new AbortController();
  const cancelTimer = world.runtime.clock.after(config.values.joinTimeoutMs, () => {
    giveUp.abort(new JoinTimeout(problem));
  });
  try {
    // oxlint-disable-next-line no-restricted-properties -- no session is there yet, and so no QuickSignal
    return await act(AbortSignal.any([signal, giveUp.signal]));
  } finally {
    cancelTimer();
  }
}
