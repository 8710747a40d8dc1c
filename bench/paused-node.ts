import { parseArgs } from "node:util";
import pg from "pg";
import { metricsText, sleep } from "./observe.ts";
import { table } from "./statistics.ts";
import { serveFrom, startHoloFusion, type HoloCluster } from "./targets.ts";

const basePort = 26_000;
const gateway = 1;
const victim = 3;
const openMsMax = 2_000;
const closeMsMax = 3_000;

const usage = `Usage: npm run bench -- paused-node [options]

Stops one of three nodes with SIGSTOP while clients read and write through another: its connections stay
up and nothing answers. Measures when the circuit breaker opens and closes, and what clients notice, for shards
that each of the three nodes serves.

  --seconds N   how long it is stopped (default 10)
  --clients N   for each node's shard (default 4)
  --breakers true|false  the kill switch on the gateway (default true)

Exits with 1 when the breaker opens later than ${openMsMax} ms, closes later than ${closeMsMax} ms after the node went on,
or a statement failed on a shard that another node serves.
`;

interface Noticed {
  statements: number;
  readonly errors: Map<string, number>;
  slowestMs: number;
}

/** Writes and reads by turns through the gateway until told to stop. */
async function work(
  url: string,
  name: string,
  firstId: number,
  noticed: Noticed,
  signal: AbortSignal,
): Promise<void> {
  const client = new pg.Client({ connectionString: url });
  client.on("error", () => {});
  await client.connect();
  for (let id = firstId; !signal.aborted; id++) {
    const startedAt = performance.now();
    try {
      if (id % 2 === 0) await client.query(`INSERT INTO ${name} (id) VALUES ($1)`, [id]);
      else await client.query(`SELECT id FROM ${name} WHERE id = $1`, [id - 1]);
    } catch (error) {
      const code = error instanceof Error && "code" in error ? String(error.code) : "closed";
      noticed.errors.set(code, (noticed.errors.get(code) ?? 0) + 1);
    }
    noticed.statements++;
    noticed.slowestMs = Math.max(noticed.slowestMs, performance.now() - startedAt);
    await sleep(2);
  }
  await client.end();
}

/** A table whose rows are in a shard of their own that this node serves. */
async function createServedBy(
  cluster: HoloCluster,
  client: pg.Client,
  node: number,
): Promise<string> {
  const name = `served_by_${node}`;
  await client.query(`CREATE TABLE ${name} (id bigint PRIMARY KEY)`);
  await serveFrom(cluster, { table: name, firstKey: 0, node });
  return name;
}

type Metrics = ReadonlyMap<string, number>;

async function readMetrics(cluster: HoloCluster): Promise<Metrics> {
  const text = await metricsText(cluster.healthPorts[gateway - 1] ?? 0);
  const values = new Map<string, number>();
  for (const [, name = "", value] of text.matchAll(/^([a-z_0-9]+)(?:\{.*\})? (\S+)$/gm)) {
    values.set(name, (values.get(name) ?? 0) + Number(value));
  }
  return values;
}

/** How long until the breaker is as it should be; Infinity when it does not come to that. */
async function msUntil(
  cluster: HoloCluster,
  isThere: (state: number) => boolean,
  limitMs: number,
): Promise<number> {
  const startedAt = performance.now();
  for (;;) {
    const state = (await readMetrics(cluster)).get(`${targetMetric(cluster)}_circuit_state`) ?? 0;
    const ms = performance.now() - startedAt;
    if (isThere(state)) return ms;
    if (ms > limitMs) return Infinity;
    await sleep(20);
  }
}

function targetMetric(cluster: HoloCluster): string {
  return `distributed_write_target_127_0_0_1_${cluster.environment[`NODE${victim}_GRPC_PORT`]}`;
}

/** Measures one pause; resolves to the exit code. */
export async function pausedNode(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      seconds: { type: "string", default: "10" },
      clients: { type: "string", default: "4" },
      breakers: { type: "string", default: "true" },
      help: { type: "boolean", default: false },
    },
  });
  if (values.help) {
    process.stdout.write(usage);
    return 0;
  }
  const pauseMs = Number(values.seconds) * 1_000;
  const cluster = await startHoloFusion(basePort, {
    HOLO_FUSION_PHASE10_CIRCUIT_BREAKER_ENABLED: values.breakers,
    // Each shard stays with the node that the table names.
    HOLO_FUSION_HOLOSTORE_REBALANCE_ENABLED: "false",
  });
  const pid = cluster.pids().get(victim) ?? 0;
  try {
    const setUp = new pg.Client({ connectionString: cluster.url });
    setUp.on("error", () => {});
    await setUp.connect();
    const names: string[] = [];
    for (const node of [1, 2, 3]) names.push(await createServedBy(cluster, setUp, node));
    await setUp.end();
    const stop = new AbortController();
    const all = names.map((name): Noticed & { readonly name: string } => ({
      name,
      statements: 0,
      errors: new Map(),
      slowestMs: 0,
    }));
    const clients = all.flatMap((noticed) =>
      Array.from({ length: Number(values.clients) }, (_, client) =>
        work(cluster.url, noticed.name, client * 1_000_000, noticed, stop.signal),
      ),
    );
    await sleep(3_000);
    for (const noticed of all) noticed.slowestMs = 0;
    const before = await readMetrics(cluster);
    const stoppedAt = performance.now();
    process.kill(pid, "SIGSTOP");
    const openedMs = await msUntil(cluster, (state) => state !== 0, pauseMs);
    await sleep(pauseMs - (performance.now() - stoppedAt));
    process.kill(pid, "SIGCONT");
    const closedMs = await msUntil(cluster, (state) => state === 0, 10_000);
    await sleep(3_000);
    const after = await readMetrics(cluster);
    stop.abort();
    await Promise.all(clients);

    const grown = (name: string): string =>
      String((after.get(name) ?? 0) - (before.get(name) ?? 0));
    const target = targetMetric(cluster);
    console.log(
      table([
        ["served by", "statements", "failed", "slowest ms"],
        ...all.map(({ statements, errors, slowestMs }, at) => [
          `node ${at + 1}${at + 1 === victim ? ", stopped" : ""}`,
          String(statements),
          [...errors].map(([code, count]) => `${count} × ${code}`).join(", ") || "0",
          slowestMs.toFixed(0),
        ]),
      ]),
    );
    console.log(`
breaker opened   ${openedMs.toFixed(0)} ms after SIGSTOP (limit ${openMsMax})
breaker closed   ${closedMs.toFixed(0)} ms after SIGCONT (limit ${closeMsMax})
times opened     ${grown(`${target}_circuit_open_count`)}
held back        ${grown(`${target}_circuit_reject_count`)} requests
sent again       ${grown("retries")} after a failure, ${grown("range_reroutes")} in all`);
    const isCalm = all.every(({ errors }, at) => errors.size === 0 || at + 1 === victim);
    return isCalm && openedMs <= openMsMax && closedMs <= closeMsMax ? 0 : 1;
  } finally {
    process.kill(pid, "SIGCONT");
    await cluster.stop();
  }
}
