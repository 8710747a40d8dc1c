import type { NodeId } from "#base/ids.ts";
import type { OperationOutcome } from "#cluster/range-operations.ts";
import type { SimRandom } from "#runtime/sim/sim-random.ts";
import type { SimCluster, SimNode } from "./sim-cluster.ts";
import type { Reshaping } from "./sim-reshaping.ts";

/**
 * Moves replicas and leases, drains nodes and lets them leave for good, and takes in new ones, as operators
 * do: what is impossible at the moment is asked for as well, and must be refused.
 */
export function moves(cluster: SimCluster, nodesMax: number): readonly Reshaping[] {
  // A number is used once, whatever becomes of its node.
  let nodeIdMax = Math.max(0, ...cluster.nodes.keys());
  const anyNode = (random: SimRandom) => random.pick([...cluster.nodes.keys()]);
  return [
    {
      name: "relocate",
      async attempt(node, random) {
        const target = pickRange(node, random);
        if (target === undefined) return "no range";
        const wanted = shuffle([...cluster.nodes.keys()], random).slice(0, target.voterCount);
        const [leaseholder] = wanted;
        const options =
          random.chance(0.5) && leaseholder !== undefined
            ? { voters: wanted, leaseholder }
            : { voters: wanted };
        const { replicaOperations } = node.running.cluster;
        const outcome = await replicaOperations.relocate(target.rangeId, options);
        return `${target.rangeId} to ${wanted.join(" ")}: ${show(outcome)}`;
      },
    },
    {
      name: "transfer lease",
      async attempt(node, random) {
        const target = pickRange(node, random);
        if (target === undefined) return "no range";
        const to = anyNode(random);
        const { replicaOperations } = node.running.cluster;
        const outcome = await replicaOperations.transferLease(target.rangeId, to);
        return `${target.rangeId} to ${to}: ${show(outcome)}`;
      },
    },
    {
      name: "cancel move",
      async attempt(node, random) {
        const { replicaOperations } = node.running.cluster;
        const underWay = await replicaOperations.moves();
        if (underWay.length === 0) return "none";
        const { rangeId } = random.pick(underWay);
        return `${rangeId}: ${show(await replicaOperations.cancelMove(rangeId))}`;
      },
    },
    {
      name: "drain",
      async attempt(node, random) {
        const nodeId = anyNode(random);
        const { nodeOperations } = node.running.cluster;
        const drained = await nodeOperations.drain(nodeId);
        if (drained.kind === "refused" || random.chance(0.2)) return `${nodeId}: ${show(drained)}`;
        return `${nodeId}: ${show(drained)}, undrained: ${show(await nodeOperations.undrain(nodeId))}`;
      },
    },
    {
      name: "decommission",
      async attempt(node, random) {
        const nodeId = anyNode(random);
        const { nodeOperations } = node.running.cluster;
        const outcome = random.chance(0.25)
          ? await nodeOperations.recommission(nodeId)
          : await nodeOperations.decommission(nodeId);
        return `${nodeId}: ${show(outcome)}`;
      },
    },
    {
      name: "join",
      async attempt() {
        nodeIdMax = Math.max(nodeIdMax, ...cluster.nodes.keys());
        if (nodeIdMax >= nodesMax) return "enough";
        const nodeId = ++nodeIdMax;
        const starting = cluster.startUp(nodeId);
        const node = cluster.node(nodeId);
        const { lives } = node;
        await starting.catch((error: unknown) => {
          // As on a full disk: its process ends, and it is started again when the faults are over.
          if (node.lives === lives) cluster.crash(nodeId, { machineStays: true });
          throw error;
        });
        return `${nodeId} is up`;
      },
    },
  ];
}

function pickRange(
  { running }: SimNode,
  random: SimRandom,
): { readonly rangeId: number; readonly voterCount: number } | undefined {
  const { locations } = running.cluster.directory;
  if (locations.length === 0) return undefined;
  const { rangeId, replicas } = random.pick(locations).descriptor;
  return { rangeId, voterCount: replicas.filter(({ role }) => role === "voter").length };
}

function shuffle(nodes: readonly NodeId[], random: SimRandom): readonly NodeId[] {
  return nodes
    .map((nodeId) => ({ nodeId, place: random.float() }))
    .sort((a, b) => a.place - b.place)
    .map(({ nodeId }) => nodeId);
}

function show(outcome: OperationOutcome<unknown>): string {
  return outcome.kind === "done" ? "done" : `refused, ${outcome.reason}`;
}
