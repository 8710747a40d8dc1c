import { expect, test } from "vitest";
import { assert } from "#base/assert.ts";
import { tablePrefix } from "#base/keys.ts";
import { lostDependency } from "#kv/commit-errors.ts";
import { calmLink } from "#runtime/sim/sim-network.ts";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import type { Session } from "#sql/session/protocol.ts";
import { sampledCount } from "#testing/sampled.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import { splitTableId } from "#testing/split-table.ts";
import { runText, SqlClient } from "#testing/sql-client.ts";

// Clients append their transactions' numbers to a few rows, while the leaseholder is cut off with commits pending. A value that
// was built on a lost commit would name a transaction that has not taken place.

const nodeIds = [1, 2, 3];
const rowCount = 2;
const beginnings = ["BEGIN ISOLATION LEVEL READ COMMITTED", "BEGIN", undefined];

interface Change {
  readonly rows: readonly number[];
  outcome: "committed" | "failed" | "unknown";
}

class Appenders {
  /** By the transaction's number. */
  readonly changes: Change[] = [];
  /** Numbers that readers were shown. */
  readonly seen = new Set<number>();
  lostCount = 0;
  isOver = false;
  readonly #cluster: SimCluster;
  readonly #random: SimRandom;

  constructor(cluster: SimCluster, random: SimRandom) {
    this.#cluster = cluster;
    this.#random = random;
  }

  /** Only the leaseholder's own clients build on pending commits, so the others are seldom at work. */
  async work(nodeId: number, session: Session): Promise<void> {
    const { clock } = this.#cluster.node(nodeId).running.runtime;
    while (!this.isOver) {
      const isNear = this.#cluster.leaseholder(1) === nodeId;
      await clock.sleep(this.#random.integer(isNear ? 60 : 200));
      if (isNear || this.#random.chance(0.05)) await this.#transact(session);
    }
  }

  async #transact(session: Session): Promise<void> {
    const random = this.#random;
    const beginning = beginnings[random.integer(beginnings.length)];
    const isWide = beginning !== undefined && random.chance(0.3);
    const rows = isWide ? [0, 1] : [random.integer(rowCount)];
    const change: Change = { rows, outcome: "failed" };
    const number = this.changes.push(change) - 1;
    const texts = rows.map((row) =>
      random.chance(0.7)
        ? `UPDATE t SET numbers = numbers || ' ${number}' WHERE id = ${row}`
        : `INSERT INTO t VALUES (${row}, ' ${number}') ON CONFLICT (id) DO UPDATE SET numbers = t.numbers || excluded.numbers`,
    );
    if (beginning !== undefined) {
      if (random.chance(0.1)) texts.push(`SELECT numbers FROM t WHERE id = ${rows[0]}`);
      if (random.chance(0.1)) texts.push(`INSERT INTO other VALUES (${number})`);
      texts.unshift(beginning);
      texts.push(random.chance(0.95) ? "COMMIT" : "ROLLBACK");
    }
    for (const text of texts) {
      const { results, error } = await runText(session, text);
      if (error !== undefined) {
        expect(["40001", "40003", "40P01", "57P03"], error.message).toContain(error.code);
        if (error.code === "40003") change.outcome = "unknown";
        if (error.fields.detail === lostDependency().fields.detail) this.lostCount++;
        await runText(session, "ROLLBACK");
        return;
      }
      for (const other of numbersIn(results[0]?.rows[0]?.[0])) {
        if (other !== number) this.seen.add(other);
      }
    }
    if (texts.at(-1) !== "ROLLBACK") change.outcome = "committed";
  }
}

function numbersIn(text: string | null | undefined): readonly number[] {
  return (text ?? "").split(" ").slice(1).map(Number);
}

/** Resolves to the number of transactions that were told that they had built on a lost commit. */
async function runOnce(seed: number): Promise<number> {
  const random = new SimRandom(seed);
  const cluster = new SimCluster(seed, { knobs: { rebalanceEnabled: false } });
  await cluster.bootstrap(nodeIds.length);
  const { time, network } = cluster;
  const clients: { readonly nodeId: number; readonly session: Session }[] = [];
  for (const nodeId of nodeIds) {
    const server = await SqlClient.onNode(cluster, nodeId);
    for (let count = 0; count < 5; count++) {
      const session = await server.connect();
      assert(session !== undefined, "no such node");
      clients.push({ nodeId, session });
    }
  }
  const first = clients[0]?.session;
  assert(first !== undefined, "no clients");
  const tables = `CREATE TABLE t (id int PRIMARY KEY, numbers text); CREATE TABLE other (id int PRIMARY KEY);
    INSERT INTO t SELECT generate_series(0, ${rowCount - 1}), ''`;
  await time.run(runText(first, tables));
  if (seed % 2 === 0) {
    await time.run(cluster.node(1).running.cluster.splits.splitAt(tablePrefix(splitTableId + 1)));
  }
  network.setFaults({ ...calmLink, delayMsMin: 5, delayMsMax: 20 });

  const appenders = new Appenders(cluster, random);
  const work = Promise.all(clients.map(({ nodeId, session }) => appenders.work(nodeId, session)));
  for (let turn = 0; turn < 4; turn++) {
    await time.runFor(300 + random.integer(700));
    const leaseholder = cluster.leaseholder(1) ?? 1;
    const others = nodeIds.filter((nodeId) => nodeId !== leaseholder);
    if (random.chance(0.2)) {
      cluster.node(leaseholder).running.stores.replica(1)?.transferLease(random.pick(others));
      await time.runFor(random.integer(60));
    }
    network.partition([[leaseholder], others]);
    await time.runFor(random.chance(0.2) ? random.integer(2_000) : 3_000 + random.integer(2_000));
    network.heal();
    await time.runFor(1_000);
  }
  appenders.isOver = true;
  await time.run(work);
  await time.runFor(10_000);

  const { results } = await time.run(runText(first, "SELECT numbers FROM t ORDER BY id"));
  const lists = results[0]?.rows.map(([text]) => numbersIn(text)) ?? [];
  expect(lists).toHaveLength(rowCount);
  appenders.changes.forEach(({ rows, outcome }, number) => {
    const places = lists.flatMap((list, row) => list.filter((n) => n === number).map(() => row));
    const isSeen = appenders.seen.has(number);
    const isDone = outcome === "unknown" ? isSeen || places.length > 0 : outcome === "committed";
    const told = `seed ${seed}, transaction ${number}, ${outcome}`;
    expect(places, told).toEqual(isDone ? rows : []);
    if (!isDone) expect(isSeen, told).toBe(false);
  });
  return appenders.lostCount;
}

test("nothing of a lost commit stays in a row, or is shown to anybody", async () => {
  const firstSeed = Number(process.env["HOLO_TEST_SEED"] ?? 1);
  let lostCount = 0;
  for (let at = 0; at < sampledCount(12); at++) lostCount += await runOnce(firstSeed + at);
  expect(lostCount).toBeGreaterThan(0);
});
