import { join } from "node:path";
import { readFileSync } from "node:fs";
import { parseArgs } from "node:util";
import pg from "pg";
import { execute, root } from "./process.ts";
import { table } from "./statistics.ts";
import { startHoloFusion, type HoloCluster } from "./targets.ts";

const basePort = 26_000;

const usage = `Usage: npm run bench -- drain [options]

Takes the node that serves a table out of service while clients write and read through the others, and
counts what they notice: failed statements, and the longest time that one statement took.

  --how drain|stop  holoctl drain and undrain, or SIGTERM and a new start (default stop)
  --rounds N        (default 5)
  --ranges N        ranges of the cluster (default 4)
  --limit-ms N      exit 1 when a statement failed or took longer (default 500)
`;

const sleep = (ms: number): Promise<void> =>
  new Promise((resolve) => {
    setTimeout(resolve, ms);
  });

interface Noticed {
  failed: number;
  readonly codes: Set<string>;
  slowestMs: number;
  statements: number;
}

/** Writes and reads by turns through one node until told to stop. */
async function work(
  node: number,
  firstId: number,
  noticed: Noticed,
  signal: AbortSignal,
): Promise<void> {
  const client = new pg.Client({
    connectionString: `postgresql://datafusion@127.0.0.1:${basePort + node}/datafusion`,
  });
  client.on("error", () => {});
  await client.connect();
  for (let id = firstId; !signal.aborted; id++) {
    const startedAt = performance.now();
    try {
      if (id % 2 === 0) await client.query("INSERT INTO drained (id) VALUES ($1)", [id]);
      else await client.query("SELECT id FROM drained WHERE id = $1", [id - 1]);
    } catch (error) {
      noticed.failed++;
      noticed.codes.add(error instanceof Error && "code" in error ? String(error.code) : "closed");
    }
    noticed.statements++;
    noticed.slowestMs = Math.max(noticed.slowestMs, performance.now() - startedAt);
    await sleep(2);
  }
  await client.end();
}

/** The node that serves the clients' table. */
async function leaseholderOf(cluster: HoloCluster): Promise<number> {
  const client = new pg.Client({ connectionString: cluster.url });
  await client.connect();
  try {
    const { rows } = await client.query<{ lease_holder: unknown }>(
      "SHOW RANGES FROM TABLE drained",
    );
    const node = Number(rows.at(-1)?.lease_holder);
    if (!(node > 0)) throw new Error("the table has no leaseholder");
    return node;
  } finally {
    await client.end();
  }
}

/** Measures each round; resolves to the exit code. */
export async function drain(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      how: { type: "string", default: "stop" },
      rounds: { type: "string", default: "5" },
      ranges: { type: "string", default: "4" },
      "limit-ms": { type: "string", default: "500" },
      help: { type: "boolean", default: false },
    },
  });
  if (values.help) {
    process.stdout.write(usage);
    return 0;
  }
  if (values.how !== "drain" && values.how !== "stop") {
    throw new Error(`--how must be drain or stop, not ${values.how}`);
  }
  const limitMs = Number(values["limit-ms"]);
  const cluster = await startHoloFusion(basePort, {
    HOLO_FUSION_HOLOSTORE_INITIAL_RANGES: values.ranges,
  });
  try {
    const setUp = new pg.Client({ connectionString: cluster.url });
    await setUp.connect();
    await setUp.query("CREATE TABLE drained (id bigint PRIMARY KEY)");
    // Otherwise the lease may follow the clients, and the node that leaves is only a follower.
    await setUp.query("SET CLUSTER SETTING placement_frozen = true");
    await setUp.end();
    const lines = [["round", "node", "statements", "failed", "slowest ms"]];
    let isWithinLimit = true;
    for (let round = 1; round <= Number(values.rounds); round++) {
      const victim = await leaseholderOf(cluster);
      const noticed: Noticed = { failed: 0, codes: new Set(), slowestMs: 0, statements: 0 };
      const stop = new AbortController();
      const gateways = [1, 2, 3].filter((node) => values.how === "drain" || node !== victim);
      const clients = gateways.flatMap((node) =>
        [0, 1].map((client) => {
          const firstId = (round * 100 + node * 10 + client) * 1_000_000;
          return work(node, firstId, noticed, stop.signal);
        }),
      );
      // What comes before is not the node's leaving.
      await sleep(2_000);
      noticed.slowestMs = 0;
      const isServing = (await leaseholderOf(cluster)) === victim;
      await leave(cluster, victim, values.how);
      await sleep(3_000);
      stop.abort();
      await Promise.all(clients);
      if (!isServing) throw new Error(`the lease left node ${victim} before it was taken out`);
      await comeBack(cluster, victim, values.how);
      isWithinLimit &&= noticed.failed === 0 && noticed.slowestMs <= limitMs;
      lines.push([
        String(round),
        String(victim),
        String(noticed.statements),
        `${noticed.failed} ${[...noticed.codes].join(" ")}`.trim(),
        noticed.slowestMs.toFixed(0),
      ]);
    }
    console.log(table(lines));
    console.log(`no statement may fail or take longer than ${limitMs} ms`);
    return isWithinLimit ? 0 : 1;
  } finally {
    await cluster.stop();
  }
}

async function leave(cluster: HoloCluster, node: number, how: "drain" | "stop"): Promise<void> {
  const other = node === 1 ? 2 : 1;
  if (how === "drain")
    await cluster.holoctl(["drain", "--node-id", String(node), "--yes", "--wait"], other);
  else {
    const pidFile = join(cluster.folder, `holo_fusion/pids/node${node}.pid`);
    process.kill(Number(readFileSync(pidFile, "utf8")), "SIGTERM");
  }
}

async function comeBack(cluster: HoloCluster, node: number, how: "drain" | "stop"): Promise<void> {
  if (how === "drain") await cluster.holoctl(["undrain", "--node-id", String(node), "--yes"], node);
  else {
    await execute("bash", [join(root, "scripts/start_cluster.sh"), "--resume"], {
      env: cluster.environment,
    });
  }
  await sleep(1_000);
}
