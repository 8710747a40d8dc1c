import { parseArgs } from "node:util";
import { runLoad, type Seen, type Statement } from "./load.ts";
import { ownMb, residentMb, timed } from "./observe.ts";
import { inSession, seedOrders } from "./pgbench-workloads.ts";
import { grouped, percentile, table } from "./statistics.ts";
import { calm, startHoloFusion, type HoloCluster } from "./targets.ts";

const basePort = 27_300;
const ownMbMax = 1_024;
const slowdownMax = 2;
const orderRows = 20_000;

const usage = `Usage: npm run bench -- large-table [options]

Loads a table in one statement while clients read points of another one, makes an index on it, and groups its rows. Shows
the most memory that any node had in each step.

  --rows N       rows of the table (default 10000000)
  --clients N    that read (default 8)
  --enforce      exit 1 when a node has more than ${ownMbMax} MB of its own, or the load more than doubles the p99 of reads
`;

interface Step {
  readonly name: string;
  readonly tookMs: number;
  readonly ownMb: number;
  readonly residentMb: number;
}

/** Does the work, and looks at the nodes' memory meanwhile. */
async function watched(
  cluster: HoloCluster,
  name: string,
  work: () => Promise<unknown>,
): Promise<Step> {
  const pids = [...cluster.pids().values()];
  const most = { ownMb: 0, residentMb: 0 };
  const timer = setInterval(() => {
    most.ownMb = Math.max(most.ownMb, ...pids.map(ownMb));
    most.residentMb = Math.max(most.residentMb, ...pids.map(residentMb));
  }, 100);
  try {
    const tookMs = await timed(work);
    process.stderr.write(`${name}: done in ${(tookMs / 1_000).toFixed(1)} s\n`);
    return { name, tookMs, ...most };
  } finally {
    clearInterval(timer);
  }
}

/** Measures all steps; resolves to the exit code. */
export async function largeTable(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      rows: { type: "string", default: "10000000" },
      clients: { type: "string", default: "8" },
      enforce: { type: "boolean", default: false },
      help: { type: "boolean", default: false },
    },
  });
  if (values.help) {
    process.stdout.write(usage);
    return 0;
  }
  const rows = Number(values.rows);
  const cluster = await startHoloFusion(basePort);
  const run = (text: string) =>
    inSession(cluster, async (client) => (await client.query<{ n?: string }>(text)).rows[0]?.n);
  const read: Statement = {
    name: "read",
    text: "SELECT status FROM orders WHERE order_id = $1",
    values: () => [1 + Math.floor(Math.random() * orderRows)],
  };
  const reads = (seconds: number, until?: Promise<unknown>): Promise<Seen> => {
    const clients = Number(values.clients);
    return runLoad({ urls: cluster.urls, clients, seconds, statements: [read], until });
  };
  const count = async (text: string): Promise<void> => {
    const found = Number(await run(text));
    if (found !== rows) throw new Error(`${found} rows instead of ${rows}: ${text}`);
  };
  try {
    await seedOrders(cluster, orderRows);
    await run("CREATE TABLE large (id bigint PRIMARY KEY, customer_id bigint, amount int)");
    await reads(10);
    const alone = await reads(5);
    const loading = watched(cluster, "load", () =>
      run(`INSERT INTO large SELECT g, g * 7919 % ${Math.ceil(rows / 10)}, g % 1000
           FROM generate_series(1::bigint, ${rows}) g`),
    );
    const beside = await reads(3_600, loading);
    const steps = [
      await loading,
      await watched(cluster, "what the load has left", () => calm(cluster)),
      await watched(cluster, "index", () => run("CREATE INDEX ON large (customer_id)")),
      await watched(cluster, "group, ten rows in each", () =>
        count(`SELECT sum(n) AS n
               FROM (SELECT count(*) AS n, sum(amount) FROM large GROUP BY customer_id) s`),
      ),
    ];
    console.log(
      table([
        [`${grouped(rows)} rows`, "seconds", "own MB", "with pages of files"],
        ...steps.map((step) => [
          step.name,
          (step.tookMs / 1_000).toFixed(1),
          grouped(step.ownMb),
          grouped(step.residentMb),
        ]),
      ]),
    );
    const [aloneMs, besideMs] = [percentile(alone.millis, 0.99), percentile(beside.millis, 0.99)];
    const errors = [...beside.errors].map(([code, times]) => `, ${times} × ${code}`).join("");
    console.log(
      `p99 of reads: ${aloneMs.toFixed(1)} ms alone, ${besideMs.toFixed(1)} ms beside the load${errors}`,
    );
    const holds =
      steps.every((step) => step.ownMb <= ownMbMax) &&
      besideMs <= slowdownMax * aloneMs &&
      errors === "";
    return values.enforce && !holds ? 1 : 0;
  } finally {
    await cluster.stop();
  }
}
