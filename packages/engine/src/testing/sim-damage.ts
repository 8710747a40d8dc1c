import { isSqlError } from "#base/errors.ts";
import type { NodeId } from "#base/ids.ts";
import type { SimRandom } from "#runtime/sim/sim-random.ts";
import { damagedKey } from "#storage/snapshot-chunk.ts";
import type { SimCluster } from "./sim-cluster.ts";
import { readStoreHistory } from "./sim-store-history.ts";
import type { SimTrace } from "./sim-trace.ts";

const pauseMsMax = 6_000;
const mendingMsMax = 180_000;

/**
 * Changes bits of stored versions on one node's disk. Not on others: of what is damaged on most disks nothing whole may
 * be left.
 */
export class SimDamage {
  readonly #cluster: SimCluster;
  readonly #random: SimRandom;
  readonly #trace: SimTrace;
  readonly #nodeId: NodeId;
  #isOver = false;

  constructor(cluster: SimCluster, random: SimRandom, trace: SimTrace, nodes: number) {
    this.#cluster = cluster;
    this.#random = random;
    this.#trace = trace;
    this.#nodeId = 1 + random.integer(nodes);
  }

  start(): void {
    this.#cluster.time.schedule(this.#random.between(500, pauseMsMax), () => {
      if (this.#isOver) return;
      this.#strike();
      this.start();
    });
  }

  stop(): void {
    this.#isOver = true;
  }

  /** Reads everything, as clients would in time, until nothing is damaged any more. False when that never comes. */
  async settle(): Promise<boolean> {
    const { time } = this.#cluster;
    for (const untilMs = time.nowMs + mendingMsMax; time.nowMs < untilMs;) {
      if (!(await this.#findDamage())) return true;
      await time.runFor(1_000);
    }
    return false;
  }

  #strike(): void {
    const random = this.#random;
    const { tables } = this.#cluster.node(this.#nodeId).tables;
    const table = random.pick(["newest", "newest", "pack", "history", "replaced"] as const);
    const rows = [...tables[table].entries()];
    if (rows.length === 0) return;
    const [name, row] = random.pick(rows);
    const changed = Buffer.from(row);
    const at = random.integer(row.length);
    changed[at] = (changed[at] ?? 0) ^ (1 << random.integer(8));
    // A row of the first format has no checksum to tell.
    const key = Buffer.from(name, "latin1");
    const isOfVersions = table === "newest" || table === "history";
    if (isOfVersions && damagedKey(table, key, changed) === undefined) return;
    tables[table].set(name, changed);
    this.#trace.add(this.#cluster.time.nowMs, `a bit of ${table} changes on ${this.#nodeId}`);
  }

  async #findDamage(): Promise<boolean> {
    let isFound = false;
    const before = this.#layout();
    for (const { life } of this.#cluster.upNodes) {
      if (life === undefined) continue;
      if (life.stores.care.mending.damaged.length > 0) return true;
      for (const { rangeId, descriptor } of life.stores.replicas) {
        if (descriptor === undefined) continue;
        const reading = readStoreHistory(life.store, rangeId, descriptor.span);
        await this.#cluster.time.run(reading).catch((error: unknown) => {
          if (!isSqlError(error) || error.condition !== "data_corrupted") throw error;
          isFound = true;
        });
      }
    }
    // A split meanwhile may have given damaged rows to a replica that was not read.
    return isFound || this.#layout() !== before;
  }

  /** The replicas on the damaged disk, with their generations. */
  #layout(): string {
    const replicas = this.#cluster.node(this.#nodeId).life?.stores.replicas ?? [];
    return replicas.map(({ rangeId, descriptor }) => `${rangeId}/${descriptor?.generation}`).join();
  }
}
