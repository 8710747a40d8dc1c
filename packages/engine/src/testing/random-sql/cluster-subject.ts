import { hex } from "#base/bytes.ts";
import { tablePrefix } from "#base/keys.ts";
import { firstUserOid } from "#catalog/builtin-objects.ts";
import { schemaRecordsSpan } from "#catalog/record.ts";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import type { Session } from "#sql/session/protocol.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import { openSimSpill } from "#testing/sim-spill.ts";
import { SqlClient } from "#testing/sql-client.ts";
import type { Subject } from "./subject.ts";

const firstRowKey = tablePrefix(firstUserOid);
/** On both sides of what promises, uncertainty and the expirations of transactions last. */
const pausesMs = [20, 100, 200, 300, 450, 450, 700, 700, 1_200, 2_500, 6_000, 12_000];
/** After so many uses a node counts as busy, and asks for a promise on the catalog. */
const busyUses = 110;

/** Three simulated nodes whose clocks differ. Between statements time passes, ranges split and merge, and leases move. Nothing fails. */
export async function clusterSubject(seed: number): Promise<Subject> {
  const [cluster, random] = [new SimCluster(seed), new SimRandom(seed, "subject")];
  for (const id of [1, 2, 3]) cluster.node(id).clockOffsetMs = random.between(-100, 100);
  await cluster.bootstrap(3);
  const { splits } = cluster.node(1).running.cluster;
  if (random.chance(0.7)) await cluster.time.run(splits.splitAt(firstRowKey));
  return new ClusterSubject(cluster, random);
}

class ClusterSubject implements Subject {
  readonly #cluster: SimCluster;
  readonly #random: SimRandom;
  readonly #clients: SqlClient[] = [];

  constructor(cluster: SimCluster, random: SimRandom) {
    this.#cluster = cluster;
    this.#random = random;
  }

  async connect(nodeId: number): Promise<Session> {
    const { space } = await this.run(openSimSpill(this.#cluster.time));
    const client = await SqlClient.onNode(this.#cluster, nodeId, {}, space);
    this.#clients.push(client);
    return client.connect();
  }

  run<Result>(work: Promise<Result>): Promise<Result> {
    return this.#cluster.time.run(work);
  }

  async disturb(): Promise<readonly string[]> {
    const random = this.#random;
    const events: string[] = [];
    if (random.chance(0.05)) events.push(await this.run(this.#split()));
    if (random.chance(0.01)) events.push(await this.run(this.#merge()));
    if (random.chance(0.03)) events.push(await this.run(this.#moveLeases()));
    if (random.chance(0.2)) events.push(await this.#pause());
    if (random.chance(0.4)) events.push(await this.#askForPromises());
    return events;
  }

  async close(): Promise<void> {
    for (const client of this.#clients) await this.run(client.close());
  }

  async #pause(): Promise<string> {
    const pauseMs = this.#random.pick(pausesMs);
    await this.#cluster.time.runFor(pauseMs);
    return `${pauseMs} ms pass`;
  }

  /** As the statements of further clients would. */
  async #askForPromises(): Promise<string> {
    for (const { running } of this.#cluster.upNodes) {
      const reader = running.kv.begin();
      for (let use = 0; use < busyUses; use++) {
        running.kv.promiseOn(schemaRecordsSpan, firstRowKey, reader);
      }
    }
    await this.#cluster.time.runFor(5);
    return "promises";
  }

  async #split(): Promise<string> {
    const { kv, cluster } = this.#cluster.node(3).running;
    const start = tablePrefix(firstUserOid + this.#random.integer(40));
    const { rows } = await kv.begin({ asOf: kv.now() }).scan({ start, end: undefined });
    const key = this.#random.pick([start, ...rows.map((row) => row.key)]);
    const { kind } = await cluster.splits.splitAt(key);
    return `split at ${hex(key)}: ${kind}`;
  }

  async #merge(): Promise<string> {
    const { stores, cluster } = this.#cluster.node(3).running;
    const { rangeId } = this.#random.pick([...stores.replicas]);
    const { kind } = await cluster.merges.merge(rangeId);
    return `merge of range ${rangeId}: ${kind}`;
  }

  async #moveLeases(): Promise<string> {
    const nodeId = 1 + this.#random.integer(3);
    await this.#cluster.node(nodeId).running.stores.transferLeases(2_000);
    return `leases leave node ${nodeId}`;
  }
}
