import type { Topology } from "@holo-fusion/admin-api/topology";
import type { SimRandom } from "#runtime/sim/sim-random.ts";
import { sleep, type NemesisCluster } from "./nemesis-cluster.ts";
import type { SplitPoint } from "./workload.ts";

type Range = Topology["ranges"][number];

/** What `holoctl` exits with when nothing was done, and says why. */
const refusedExitCode = 3;
/** The node that was asked may be killed meanwhile; then another one is asked. */
const decommissionMsMax = 20_000;
/** What tells an operator nothing: a conflict of the node's own transactions, or a fault of the program. */
const leakedError =
  /could not serialize|deadlock detected|assertion|is not a function|is not iterable|Cannot read properties/i;

/**
 * An operator who changes the cluster while it suffers, through the same plans as everybody. Being refused
 * or not answered is no fault: a plan may be stale, a merge not allowed, a node away. An error that the node should have
 * dealt with itself is one.
 */
export class Operator {
  readonly #cluster: NemesisCluster;
  readonly #random: SimRandom;
  readonly #splitPoints: readonly SplitPoint[];
  readonly #log: (line: string) => void;
  readonly #complain: (text: string) => void;
  /** Nodes that may still be drained. */
  readonly #drained = new Set<number>();

  constructor(
    cluster: NemesisCluster,
    random: SimRandom,
    splitPoints: readonly SplitPoint[],
    log: (line: string) => void,
    complain: (text: string) => void,
  ) {
    this.#cluster = cluster;
    this.#random = random;
    this.#splitPoints = splitPoints;
    this.#log = log;
    this.#complain = complain;
  }

  async change(
    kind: "split" | "merge" | "lease" | "move",
    byWayOf: number | undefined,
  ): Promise<boolean> {
    if (byWayOf === undefined) return false;
    const topology = await this.#cluster.topology(byWayOf).catch(() => undefined);
    if (topology === undefined || topology.ranges.length === 0) return false;
    const range = this.#random.pick(topology.ranges);
    const words =
      kind === "split"
        ? this.#split(range)
        : kind === "merge"
          ? ["merge", "--left-shard-id", String(range.rangeId)]
          : kind === "lease"
            ? this.#transferLease(range)
            : this.#move(range, topology);
    return words !== undefined && (await this.#act(byWayOf, words)) === 0;
  }

  async drain(nodeId: number, byWayOf: number | undefined): Promise<void> {
    if (byWayOf === undefined) return;
    this.#drained.add(nodeId);
    await this.#act(byWayOf, ["drain", "--node-id", String(nodeId)]);
  }

  /** Undrains all nodes that were drained, with this many attempts: a drained node takes no lease and no replica. */
  async undrain(byWayOf: () => number | undefined, attempts: number): Promise<void> {
    for (let left = attempts; left > 0 && this.#drained.size > 0; left--) {
      const well = byWayOf();
      if (well !== undefined) {
        for (const nodeId of this.#drained) {
          const code = await this.#act(well, ["undrain", "--node-id", String(nodeId)]);
          if (code === 0 || code === refusedExitCode) this.#drained.delete(nodeId);
        }
      }
      if (this.#drained.size > 0) await sleep(500);
    }
  }

  async decommission(nodeId: number, byWayOf: number): Promise<void> {
    const words = ["decommission", "--node-id", String(nodeId), "--wait"];
    await this.#act(byWayOf, words, decommissionMsMax);
  }

  /** Sets the node's disk reserve above the free space. The change ends by itself. */
  async reserveWholeDisk(
    nodeId: number,
    forMs: number,
    byWayOf: number | undefined,
  ): Promise<boolean> {
    if (byWayOf === undefined) return false;
    const knob = ["set", "HOLO_FUSION_DISK_RESERVE_BYTES", String(2 ** 50)];
    const limits = ["--node-id", String(nodeId), "--ttl", `${Math.ceil(forMs / 1_000)}s`];
    return (await this.#act(byWayOf, [...knob, ...limits])) === 0;
  }

  #split({ rangeId }: Range): readonly string[] {
    if (this.#splitPoints.length === 0 || this.#random.chance(0.3)) {
      return ["split", "--shard-id", String(rangeId)];
    }
    const { table, value } = this.#random.pick(this.#splitPoints);
    const row = Math.max(1, Math.floor(value * this.#random.between(0.5, 2)));
    return ["split", "--table", table, "--values", String(row)];
  }

  #transferLease({ rangeId, replicas, leaseholder }: Range): readonly string[] | undefined {
    const others = replicas.filter(({ nodeId }) => nodeId !== leaseholder);
    if (others.length === 0) return undefined;
    const { nodeId } = this.#random.pick(others);
    return ["transfer-lease", "--shard-id", String(rangeId), "--leaseholder", String(nodeId)];
  }

  #move({ rangeId, replicas }: Range, { nodes }: Topology): readonly string[] | undefined {
    const holders = replicas.map(({ nodeId }) => nodeId);
    const free = nodes
      .filter(({ nodeId, membership }) => membership === "active" && !holders.includes(nodeId))
      .map(({ nodeId }) => nodeId);
    if (free.length === 0 || holders.length === 0) return undefined;
    const leaving = this.#random.pick(holders);
    const voters = [...holders.filter((nodeId) => nodeId !== leaving), this.#random.pick(free)];
    return [
      "rebalance",
      "--shard-id",
      String(rangeId),
      ...voters.flatMap((nodeId) => ["--replica", String(nodeId)]),
    ];
  }

  async #act(byWayOf: number, words: readonly string[], timeoutMs?: number): Promise<number> {
    const { code, output } = await this.#cluster.holoctl(byWayOf, [...words, "--yes"], timeoutMs);
    const lines = output.trim().split("\n");
    const said = code === 0 ? "" : `: ${(lines.at(-1) ?? "").slice(0, 160)}`;
    this.#log(`${words.join(" ")} by way of ${byWayOf} ended with ${code}${said}`);
    const leaked = lines.find((line) => leakedError.test(line));
    if (leaked !== undefined) this.#complain(`holoctl ${words.join(" ")} said: ${leaked.trim()}`);
    return code;
  }
}
