import type { SimCluster } from "./sim-cluster.ts";
import type { Reshaping } from "./sim-reshaping.ts";
import { encodeKey } from "./sim-store-history.ts";

const rangesMax = 12;

/** Splits the ranges of the workload, at its keys and between them. */
export function splitsAt(keyCount: number): Reshaping {
  return {
    name: "split",
    async attempt(node, random) {
      const { cluster, stores } = node.running;
      if (stores.replicaCount >= rangesMax) return "enough";
      const number = String(random.integer(keyCount)).padStart(2, "0");
      const key = random.chance(0.5) ? `k${number}` : `k${number}+`;
      const outcome = await cluster.splits.splitAt(encodeKey(key));
      if (outcome.kind === "refused") return `${key} refused: ${outcome.reason}`;
      return `${key}: ${outcome.value.left.rangeId}, ${outcome.value.right.rangeId}`;
    },
  };
}

/** Random splits seldom come between the hot keys, so transactions across ranges would seldom meet. */
export async function splitHotKeys(cluster: SimCluster): Promise<void> {
  const { splits } = cluster.node(1).running.cluster;
  for (const key of ["k01", "k02"]) await cluster.time.run(splits.splitAt(encodeKey(key)));
}
