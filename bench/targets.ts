import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startPostgresServer } from "../scripts/lib/postgres.mjs";
import { endedAnyway } from "./interruption.ts";
import { cpuSeconds, sleep } from "./observe.ts";
import { execute, root } from "./process.ts";

/** A running database to measure. */
export interface Target {
  readonly name: string;
  readonly url: string;
  stop(): Promise<void>;
}

/** PostgreSQL alone, or a primary that waits for one of two standbys before it acknowledges. */
export async function startPostgres(mode: "single" | "sync", port: number): Promise<Target> {
  const server = await startPostgresServer({
    port,
    settings: { max_connections: "300", shared_buffers: "512MB" },
    standbyCount: mode === "sync" ? 2 : 0,
  });
  if (server === undefined) {
    throw new Error(
      "no PostgreSQL server under /usr/lib/postgresql; install the package postgresql",
    );
  }
  const name = mode === "sync" ? "PostgreSQL sync" : "PostgreSQL";
  return { name, url: server.url, stop: endedAnyway(server.stop) };
}

export interface HoloCluster extends Target {
  readonly folder: string;
  /** To each node; the first is `url`. */
  readonly urls: readonly string[];
  /** Process ids by node number, from 1. */
  pids(): ReadonlyMap<number, number>;
  readonly healthPorts: readonly number[];
  readonly environment: Readonly<Record<string, string>>;
  /** What a node answers, as JSON. */
  holoctl(words: readonly string[], node?: number): Promise<unknown>;
}

/** Splits a table at a key whose row comes first in the shard that the node serves from then on. */
export async function serveFrom(
  cluster: HoloCluster,
  { table, firstKey, node }: { readonly table: string; readonly firstKey: number; node: number },
): Promise<void> {
  const split = ["split", "--table", table, "--values", String(firstKey), "--yes"];
  // A lease that moves between the plan and its confirmation makes the plan stale.
  const done = await cluster
    .holoctl(split)
    .catch(() => sleep(1_000).then(() => cluster.holoctl(split)));
  const { result } = done as { result: { rangeIds: number[] } };
  const shard = result.rangeIds[1];
  const transfer = ["transfer-lease", "--shard-id", String(shard), "--leaseholder", String(node)];
  let refusal = "";
  for (let attempt = 1; ; attempt++) {
    const { ranges } = (await cluster.holoctl(["topology"])) as {
      ranges: { rangeId: number; leaseholder: number }[];
    };
    if (ranges.some(({ rangeId, leaseholder }) => rangeId === shard && leaseholder === node))
      return;
    if (attempt === 20) {
      throw new Error(`node ${node} does not come to serve shard ${shard}: ${refusal}`);
    }
    // Refused for a moment after a start, and while another transfer runs.
    await cluster.holoctl([...transfer, "--yes"]).catch((error: unknown) => {
      refusal = String(error);
    });
    await sleep(500);
  }
}

/** Of a processor, for all nodes together. */
const calmShare = 0.15;
const calmWaitMsMax = 180_000;

/**
 * Waits until the nodes have done what earlier work has left them: intents to resolve, dropped rows to remove, tables to
 * analyse. On shared processors that would slow down whatever is measured next, PostgreSQL too.
 */
export async function calm(cluster: HoloCluster): Promise<void> {
  const used = () => [...cluster.pids().values()].reduce((sum, pid) => sum + cpuSeconds(pid), 0);
  for (const endAt = performance.now() + calmWaitMsMax; performance.now() < endAt;) {
    const before = used();
    await sleep(1_500);
    if (used() - before <= calmShare * 1.5 && !(await hasFlushAhead(cluster))) return;
  }
}

/** After large writes, idle nodes wait some seconds before they flush. */
async function hasFlushAhead(cluster: HoloCluster): Promise<boolean> {
  const { nodes } = (await cluster.holoctl(["admission"])) as {
    nodes: { flushBacklogBytes?: number }[];
  };
  return nodes.some(({ flushBacklogBytes = 0 }) => flushBacklogBytes > 2 ** 20);
}

/**
 * Three nodes on their own ports and in their own folder, beside a cluster that may be running. The
 * nodes get `settings` as variables. Their programs are those of this checkout, or of the release in `programs`.
 */
export async function startHoloFusion(
  basePort: number,
  settings: Readonly<Record<string, string>> = {},
  programs = join(root, "apps/node"),
): Promise<HoloCluster> {
  const clusterProgram = join(programs, "demo/cluster.mjs");
  const folder = mkdtempSync(join(tmpdir(), "holo-bench-cluster-"));
  const environment: Record<string, string> = { ...settings, CLUSTER_DIR: folder };
  const healthPorts: number[] = [];
  for (const node of [1, 2, 3]) {
    environment[`NODE${node}_PG_PORT`] = String(basePort + node);
    environment[`NODE${node}_HEALTH_PORT`] = String(basePort + 10 + node);
    environment[`NODE${node}_GRPC_PORT`] = String(basePort + 20 + node);
    healthPorts.push(basePort + 10 + node);
  }
  const stop = endedAnyway(async () => {
    await execute(process.execPath, [clusterProgram, "stop"], { env: environment });
    rmSync(folder, { recursive: true, force: true });
  });
  try {
    await execute(process.execPath, [clusterProgram, "start"], { env: environment });
  } catch (error) {
    await stop();
    throw error;
  }
  const urlOf = (node: number) => `postgresql://datafusion@127.0.0.1:${basePort + node}/datafusion`;
  return {
    name: "HoloFusion",
    url: urlOf(1),
    urls: [1, 2, 3].map(urlOf),
    folder,
    environment,
    healthPorts,
    stop,
    async holoctl(words, node = 1) {
      const target = `127.0.0.1:${basePort + 20 + node}`;
      const { stdout } = await execute(process.execPath, [
        join(programs, "bin/holoctl.mjs"),
        "--target",
        target,
        "--json",
        ...words,
      ]);
      return JSON.parse(stdout);
    },
    pids() {
      return new Map(
        [1, 2, 3].map((node) => [
          node,
          Number(readFileSync(join(folder, `holo_fusion/pids/node${node}.pid`), "utf8")),
        ]),
      );
    },
  };
}
