import { mkdirSync, writeFileSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import { parseArgs } from "node:util";
import pg from "pg";
import { metricsText } from "./observe.ts";
import { root } from "./process.ts";
import { closeGates, judgeP95, milliseconds, type Judged } from "./release-gates.ts";
import { addSalesFacts, countSalesFacts, createSalesFacts } from "./sales-batch.ts";
import { grouped, percentile, table } from "./statistics.ts";
import { type HoloCluster, startHoloFusion } from "./targets.ts";

const usage = `Usage: npm run bench -- canary [options]

The runbook's ingest canary on three nodes: three batches of 20,000 rows into sales_facts and three of 50,000. The
table's own shard is split while the third batch runs. A batch before them, which does not count, warms the nodes up.
It passes when every batch has added exactly its rows, the split was made, and both p95s are within their limits.

  --small-ms N   the highest p95 of batches of 20,000 rows (default 600)
  --large-ms N   of batches of 50,000 (default 1500)
  --enforce      exit 1 when it does not pass
  --gates FILE   write the results for npm run release -- --gates FILE
  --out DIR      metrics and topology around each batch (default bench/results/canary-TIME)
`;

const batches = [20_000, 20_000, 20_000, 50_000, 50_000, 50_000];
const batchOfSplit = 3;

interface Batch {
  readonly rows: number;
  readonly ms: number;
  readonly added: number;
}

/** Runs the batches; resolves to the exit code. */
export async function canary(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      "small-ms": { type: "string", default: "600" },
      "large-ms": { type: "string", default: "1500" },
      enforce: { type: "boolean", default: false },
      gates: { type: "string" },
      out: { type: "string" },
      help: { type: "boolean", default: false },
    },
  });
  if (values.help) {
    process.stdout.write(usage);
    return 0;
  }
  const smallMs = milliseconds("--small-ms", values["small-ms"]);
  const largeMs = milliseconds("--large-ms", values["large-ms"]);
  const time = new Date().toISOString().replaceAll(/[:.]/g, "-");
  const out =
    values.out === undefined
      ? join(root, "bench/results", `canary-${time}`)
      : resolve(process.env["INIT_CWD"] ?? ".", values.out);
  mkdirSync(out, { recursive: true });

  const cluster = await startHoloFusion(26_000);
  const client = new pg.Client({ connectionString: cluster.url });
  try {
    await client.connect();
    await createSalesFacts(client);
    // The nodes have only just started: what they run for the first time is compiled first.
    await addSalesFacts(client, 20_000);
    const done: Batch[] = [];
    let splitError: unknown;
    let count = await countSalesFacts(client);
    for (const [index, rows] of batches.entries()) {
      const batch = index + 1;
      await keepEvidence(cluster, out, `${batch}-before`);
      const splitting =
        batch === batchOfSplit
          ? splitSalesFacts(cluster, count / 2).catch((error: unknown) => (splitError = error))
          : undefined;
      const ms = await addSalesFacts(client, rows);
      await splitting;
      const now = await countSalesFacts(client);
      done.push({ rows, ms, added: now - count });
      count = now;
      await keepEvidence(cluster, out, `${batch}-after`);
    }
    report(done, out);
    const p95 = (size: number) =>
      percentile(
        done.flatMap(({ rows, ms }) => (rows === size ? [ms] : [])),
        0.95,
      );
    const judged: readonly Judged[] = [
      judgeP95("canary batches of 20,000 rows", p95(20_000), smallMs),
      judgeP95("canary batches of 50,000 rows", p95(50_000), largeMs),
      judgeCounts(done),
      {
        name: "canary split",
        passed: splitError === undefined,
        summary:
          splitError === undefined
            ? `the table's shard was split during batch ${batchOfSplit}`
            : `no split: ${splitError instanceof Error ? splitError.message : String(splitError)}`,
      },
    ];
    return closeGates(judged, { enforce: values.enforce, file: values.gates });
  } finally {
    await client.end().catch(() => {});
    await cluster.stop();
  }
}

function judgeCounts(done: readonly Batch[]): Judged {
  const wrong = done.findIndex(({ rows, added }) => rows !== added);
  const first = done[wrong];
  return {
    name: "canary rows",
    passed: first === undefined,
    summary:
      first === undefined
        ? `${grouped(done.reduce((sum, { added }) => sum + added, 0))} rows, all there`
        : `batch ${wrong + 1} added ${first.added} rows instead of ${first.rows}`,
  };
}

/** Rejects unless one shard became two. */
async function splitSalesFacts(cluster: HoloCluster, orderId: number): Promise<void> {
  const key = String(Math.floor(orderId));
  const words = ["split", "--table", "sales_facts", "--values", key, "--yes"];
  const { result } = (await cluster.holoctl(words)) as { result: { rangeIds: number[] } };
  if (result.rangeIds.length !== 2) throw new Error(`shards ${result.rangeIds.join(", ")}`);
}

/** What the nodes say of themselves, to look into when a batch was slow. */
async function keepEvidence(cluster: HoloCluster, out: string, name: string): Promise<void> {
  const topology = await cluster.holoctl(["topology"]);
  writeFileSync(join(out, `${name}-topology.json`), `${JSON.stringify(topology, undefined, 1)}\n`);
  for (const [index, port] of cluster.healthPorts.entries()) {
    const metrics = await metricsText(port);
    writeFileSync(join(out, `${name}-node${index + 1}.metrics.txt`), metrics);
  }
}

function report(done: readonly Batch[], out: string): void {
  const lines = done.map(({ rows, ms, added }, index) => [index + 1, rows, Math.round(ms), added]);
  const csv = [["batch", "rows", "elapsed_ms", "row_delta"], ...lines];
  writeFileSync(join(out, "batches.csv"), `${csv.map((line) => line.join(",")).join("\n")}\n`);
  console.log(
    table([
      ["batch", "rows", "ms", "rows/s"],
      ...done.map(({ rows, ms }, index) => [
        String(index + 1),
        grouped(rows),
        grouped(ms),
        grouped((rows / ms) * 1000),
      ]),
    ]),
  );
  console.log(`Metrics and topology: ${relative(root, out)}`);
}
