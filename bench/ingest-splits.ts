import { parseArgs } from "node:util";
import pg from "pg";
import { metricsText } from "./observe.ts";
import { grouped, percentile, table } from "./statistics.ts";
import { startHoloFusion, type HoloCluster } from "./targets.ts";

const basePort = 26_000;

const usage = `Usage: npm run bench -- ingest-splits [options]

Loads rows through three nodes while ranges split and spread by themselves, and looks at single-row writes
all the while: those within a second of a split beside those of quiet moments.

  --rows N        rows to load (default 1000000)
  --batch N       rows of one INSERT (default 200)
  --writers N     connections that load (default 6)
  --range-mib N   size at which a range splits (default 8)
  --limit-ms N    exit 1 when the p99 of writes around splits is longer by more (default 20)
  --splits-min N  exit 1 when there were fewer splits (default 3)
`;

const sleep = (ms: number): Promise<void> =>
  new Promise((resolve) => {
    setTimeout(resolve, ms);
  });

interface Write {
  readonly startedAt: number;
  readonly endedAt: number;
}

async function connect(node: number): Promise<pg.Client> {
  const client = new pg.Client({
    connectionString: `postgresql://datafusion@127.0.0.1:${basePort + node}/datafusion`,
  });
  client.on("error", () => {});
  await client.connect();
  return client;
}

/** Loads every row whose number leaves this writer's number over, in batches. */
async function load(
  writer: number,
  sizes: { readonly rows: number; readonly batch: number; readonly writers: number },
  errors: Map<string, number>,
): Promise<void> {
  const client = await connect(1 + (writer % 3));
  const batches = Math.ceil(sizes.rows / sizes.batch);
  for (let at = writer; at < batches; at += sizes.writers) {
    const first = at * sizes.batch + 1;
    const last = Math.min(sizes.rows, first + sizes.batch - 1);
    try {
      await client.query(
        `INSERT INTO ingested (id, customer, amount, note)
         SELECT g, 'customer-' || (g % 5000), (g * 37) % 250000, repeat('x', 60)
         FROM generate_series($1::bigint, $2::bigint) AS g`,
        [first, last],
      );
    } catch (error) {
      const code = error instanceof Error && "code" in error ? String(error.code) : String(error);
      errors.set(code, (errors.get(code) ?? 0) + 1);
    }
  }
  await client.end();
}

/** Single-row writes all over the keys, until told to stop. */
async function probe(
  prober: number,
  writes: Write[],
  errors: Map<string, number>,
  signal: AbortSignal,
): Promise<void> {
  const client = await connect(1 + (prober % 3));
  for (let at = 0; !signal.aborted; at++) {
    const startedAt = performance.now();
    try {
      await client.query("INSERT INTO probes (id, note) VALUES ($1, $2)", [
        (at % 97) * 1_000_000 + prober * 100_000 + at,
        "x".repeat(60),
      ]);
      writes.push({ startedAt, endedAt: performance.now() });
    } catch (error) {
      const code = error instanceof Error && "code" in error ? String(error.code) : String(error);
      errors.set(code, (errors.get(code) ?? 0) + 1);
    }
    await sleep(5);
  }
  await client.end();
}

/** How often any node has split a range so far. */
async function splitCount(cluster: HoloCluster): Promise<number> {
  let count = 0;
  for (const port of cluster.healthPorts) {
    const text = await metricsText(port);
    const [, value = "0"] = /^(?:\w+_)?range_splits(?:_total)? (\d+)/m.exec(text) ?? [];
    count += Number(value);
  }
  return count;
}

/** When splits were first seen, looked for four times a second. */
async function watchSplits(cluster: HoloCluster, signal: AbortSignal): Promise<number[]> {
  const moments: number[] = [];
  let known = await splitCount(cluster);
  while (!signal.aborted) {
    await sleep(250);
    const count = await splitCount(cluster);
    for (; known < count; known++) moments.push(performance.now());
  }
  return moments;
}

/** Loads, watches and measures; resolves to the exit code. */
export async function ingestSplits(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      rows: { type: "string", default: "1000000" },
      batch: { type: "string", default: "200" },
      writers: { type: "string", default: "6" },
      "range-mib": { type: "string", default: "8" },
      "limit-ms": { type: "string", default: "20" },
      "splits-min": { type: "string", default: "3" },
      help: { type: "boolean", default: false },
    },
  });
  if (values.help) {
    process.stdout.write(usage);
    return 0;
  }
  const rows = Number(values.rows);
  const writers = Number(values.writers);
  const cluster = await startHoloFusion(basePort, {
    HOLO_FUSION_HOLOSTORE_RANGE_SPLIT_BYTES: String(Number(values["range-mib"]) * 2 ** 20),
  });
  try {
    const client = await connect(1);
    await client.query(
      "CREATE TABLE ingested (id bigint PRIMARY KEY, customer text NOT NULL, amount bigint NOT NULL, note text)",
    );
    await client.query("CREATE TABLE probes (id bigint PRIMARY KEY, note text)");
    const errors = new Map<string, number>();
    const writes: Write[] = [];
    const stop = new AbortController();
    const watching = watchSplits(cluster, stop.signal);
    const probing = [0, 1].map((prober) => probe(prober, writes, errors, stop.signal));
    const startedAt = performance.now();
    const sizes = { rows, batch: Number(values.batch), writers };
    await Promise.all(Array.from({ length: writers }, (_, writer) => load(writer, sizes, errors)));
    const seconds = (performance.now() - startedAt) / 1_000;
    stop.abort();
    await Promise.all(probing);
    const splits = await watching;
    const counted = await client.query<{ n: string }>("SELECT count(*) AS n FROM ingested");
    await client.end();
    const found = Number(counted.rows[0]?.n);

    const isNearSplit = ({ startedAt: from, endedAt: to }: Write) =>
      splits.some((at) => from < at + 750 && to > at - 1_000);
    const near = writes.filter(isNearSplit).map(latencyMs);
    const quiet = writes.filter((write) => !isNearSplit(write)).map(latencyMs);
    const p99 = (list: readonly number[]) => (list.length === 0 ? NaN : percentile(list, 0.99));
    const p50 = (list: readonly number[]) => (list.length === 0 ? NaN : percentile(list, 0.5));
    console.log(
      table([
        ["writes", "count", "p50 ms", "p99 ms"],
        ["near a split", String(near.length), p50(near).toFixed(1), p99(near).toFixed(1)],
        ["else", String(quiet.length), p50(quiet).toFixed(1), p99(quiet).toFixed(1)],
      ]),
    );
    console.log(
      `${grouped(found)} of ${grouped(rows)} rows in ${seconds.toFixed(0)} s, ${grouped(rows / seconds)} rows/s; ${splits.length} splits; errors: ${JSON.stringify([...errors])}`,
    );
    const isSlower = !(p99(near) - p99(quiet) <= Number(values["limit-ms"]));
    const isWrong = found !== rows || errors.size > 0;
    return isWrong || isSlower || splits.length < Number(values["splits-min"]) ? 1 : 0;
  } finally {
    await cluster.stop();
  }
}

function latencyMs({ startedAt, endedAt }: Write): number {
  return endedAt - startedAt;
}
