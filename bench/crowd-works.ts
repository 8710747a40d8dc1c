import pg from "pg";
import { sleep, timed } from "./observe.ts";
import { median } from "./statistics.ts";
import type { HoloCluster, Target } from "./targets.ts";

/** PostgreSQL takes 100 connections by default. */
const crowdSize = 90;
const workerCount = 6;
const batchSize = 10;
const begin = "BEGIN ISOLATION LEVEL READ COMMITTED";
const nextJobs = (count: number): string =>
  `SELECT id FROM backlog ORDER BY id LIMIT ${count} FOR UPDATE SKIP LOCKED`;

/** In the order of the figures of `measureCrowds`. */
export const crowdLines = [
  { name: `the next job beside ${crowdSize} that are held`, unit: "ms" },
  { name: "the same through another node", unit: "ms" },
  { name: `an update while ${crowdSize} wait for another row`, unit: "ms" },
  { name: `those ${crowdSize}, from when the row is free`, unit: "ms" },
  { name: `jobs in batches of ${batchSize}, ${workerCount} workers`, unit: "rows/s" },
  { name: "the slowest of these workers", unit: "rows/s" },
] as const;

/** Many clients who want the same rows. They are spread over all nodes, so that no lease follows them. */
export async function measureCrowds(
  target: Target | HoloCluster,
  seconds: number,
): Promise<number[]> {
  const urls = "urls" in target ? target.urls : [target.url];
  const clients = Array.from(
    { length: crowdSize + 2 },
    (_, at) => new pg.Client({ connectionString: urls[at % urls.length] }),
  );
  const [near, far, ...crowd] = clients;
  if (near === undefined || far === undefined) throw new Error("a crowd without clients");
  try {
    for (const client of clients) await client.connect();
    await near.query(`DROP TABLE IF EXISTS backlog, tallies;
      CREATE TABLE backlog (id int PRIMARY KEY); CREATE TABLE tallies (id int PRIMARY KEY, n int);
      INSERT INTO tallies VALUES (1, 0), (2, 0)`);
    await near.query(
      `INSERT INTO backlog SELECT generate_series(1, ${Math.ceil(seconds) * 50_000})`,
    );
    await near.query("ANALYZE backlog");
    return [
      ...(await besideHolders([near, far], crowd)),
      ...(await besideWaiters(near, far, crowd)),
      ...(await workerRates(clients.slice(0, workerCount), seconds)),
    ];
  } finally {
    await Promise.all(clients.map((client) => client.end()));
  }
}

async function medianMs(client: pg.Client, text: string): Promise<number> {
  const tookMs: number[] = [];
  while (tookMs.length < 50) tookMs.push(await timed(() => client.query(text)));
  return median(tookMs);
}

async function besideHolders(
  takers: readonly pg.Client[],
  holders: readonly pg.Client[],
): Promise<number[]> {
  for (const holder of holders) await holder.query(`${begin}; ${nextJobs(1)}`);
  const figures: number[] = [];
  for (const taker of takers) figures.push(await medianMs(taker, `${begin}; ${nextJobs(1)}; END`));
  for (const holder of holders) await holder.query("ROLLBACK");
  return figures;
}

async function besideWaiters(
  writer: pg.Client,
  holder: pg.Client,
  waiters: readonly pg.Client[],
): Promise<number[]> {
  const count = (id: number): string => `${begin}; UPDATE tallies SET n = n + 1 WHERE id = ${id}`;
  await holder.query(count(1));
  const waiting = Promise.all(waiters.map((waiter) => waiter.query(`${count(1)}; END`)));
  // By then each of them searches for deadlocks.
  await Promise.race([waiting, sleep(1_000)]);
  const updateMs = await medianMs(writer, `${count(2)}; END`);
  return [updateMs, await timed(() => Promise.all([holder.query("END"), waiting]))];
}

async function workerRates(workers: readonly pg.Client[], seconds: number): Promise<number[]> {
  const take = `${begin}; DELETE FROM backlog WHERE id = ANY (ARRAY(${nextJobs(batchSize)})); END`;
  const endAt = performance.now() + seconds * 1_000;
  const rates = await Promise.all(
    workers.map(async (worker) => {
      let jobs = 0;
      while (performance.now() < endAt) {
        // A text of several statements has a result for each.
        const [, deleted] = (await worker.query(take)) as unknown as pg.QueryResult[];
        jobs += deleted?.rowCount ?? 0;
      }
      return jobs / seconds;
    }),
  );
  return [rates.reduce((sum, rate) => sum + rate), Math.min(...rates)];
}
