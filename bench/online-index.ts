import { join } from "node:path";
import { parseArgs } from "node:util";
import pg from "pg";
import { runLoad, type Statement } from "./load.ts";
import { sleep } from "./observe.ts";
import { execute, root } from "./process.ts";
import { grouped, percentile, table } from "./statistics.ts";
import { calm, startHoloFusion, type HoloCluster } from "./targets.ts";

const basePort = 27_100;

const usage = `Usage: npm run bench -- online-index [options]

Makes an index on a large table while clients change its rows, and compares index and table row by row. Then does the same
again and again, and kills the job's node (SIGKILL) a little later each time.

  --rows N       rows of the table (default 1000000)
  --clients N    that write (default 8)
  --seconds N    how long they write alone first (default 10)
  --kills N      (default 5)
  --type         gives the key another type instead, which writes all rows anew
  --numbers      fills a column from a sequence instead, which writers cannot keep up
  --block        makes the change in a transaction block
  --enforce      exit 1 also when the index is slower than 50000 rows/s, or the p99 of writes more than doubles

Exit code 1: a write failed beside the index, or rows differ.
`;

const rowsPerSecondMin = 50_000;
const slowdownMax = 2;

/** Runs the work in a session of its own. */
async function withClient<Result>(
  url: string,
  work: (client: pg.Client) => Promise<Result>,
): Promise<Result> {
  const client = new pg.Client({ connectionString: url });
  // The node of a session may be killed.
  client.on("error", () => {});
  await client.connect();
  try {
    return await work(client);
  } finally {
    await client.end().catch(() => {});
  }
}

/** How many rows the index and the table do not agree on. */
async function differences(client: pg.Client): Promise<number> {
  const pairs = async (order: string): Promise<Map<number, number>> => {
    const { rows } = await client.query<[number, number]>({
      text: `SELECT id, v FROM measured ${order}`,
      rowMode: "array",
    });
    return new Map(rows);
  };
  const { rows: plan } = await client.query("EXPLAIN SELECT id, v FROM measured ORDER BY v");
  if (!JSON.stringify(plan).includes("Index Only Scan using measured_v")) {
    throw new Error("the index is not used");
  }
  await client.query("BEGIN ISOLATION LEVEL REPEATABLE READ");
  const [fromTable, fromIndex] = [await pairs("ORDER BY id"), await pairs("ORDER BY v")];
  await client.query("COMMIT");
  const missing = [...fromTable].filter(([id, v]) => fromIndex.get(id) !== v).length;
  return missing + Math.max(0, fromIndex.size - fromTable.size);
}

/** Waits until no job is under way. Of the last one: its status, and its rows when this began and when they were fewest. */
async function settled(client: pg.Client): Promise<readonly [status: string, rows: string]> {
  const rowsDone: number[] = [];
  for (;;) {
    const { rows } = await client.query<{ status: string; rows_done: string }>("SHOW JOBS");
    const { status = "", rows_done: done = "0" } = rows.at(-1) ?? {};
    rowsDone.push(Number(done));
    if (status !== "running" && status !== "undoing") {
      return [status, `${grouped(rowsDone[0] ?? 0)} → ${grouped(Math.min(...rowsDone))}`];
    }
    await sleep(200);
  }
}

const createIndex = "CREATE INDEX measured_v ON measured (v) INCLUDE (w)";

/** What is measured: an index, or another type than the last time. */
function changeOf(
  { type, numbers, block }: Record<"type" | "numbers" | "block", boolean>,
  attempt: number,
): string {
  const newType = attempt % 2 === 0 ? "bigint" : "int";
  let change = type ? `ALTER TABLE measured ALTER id TYPE ${newType}` : createIndex;
  if (numbers) change = `ALTER TABLE measured ALTER w TYPE ${newType} USING nextval('numbers')`;
  return block ? `BEGIN; ${change}; COMMIT` : change;
}

/** Kills the node that runs the job after so long. What became of the index, in words. */
async function killOnce(
  cluster: HoloCluster,
  change: string,
  afterMs: number,
): Promise<readonly string[]> {
  const victim = 3;
  if (change.includes(createIndex)) {
    await withClient(cluster.url, (client) => client.query("DROP INDEX IF EXISTS measured_v"));
  }
  const statement = withClient(cluster.urls[victim - 1] ?? "", (client) => client.query(change));
  const answer = statement.then(
    () => "done before",
    () => "lost",
  );
  await sleep(afterMs);
  const pid = cluster.pids().get(victim);
  if (pid !== undefined) process.kill(pid, "SIGKILL");
  const told = await answer;
  return withClient(cluster.url, async (client) => {
    const [status, rowsDone] = await settled(client);
    const { rowCount } = await client.query(
      "SELECT 1 FROM pg_indexes WHERE indexname = 'measured_v'",
    );
    const differ = rowCount === 1 ? String(await differences(client)) : "no index";
    // If the table's range was split meanwhile, the node waits for a snapshot of each part.
    await execute("bash", [join(root, "scripts/start_cluster.sh"), "--resume"], {
      env: { ...cluster.environment, HOLO_FUSION_READY_TIMEOUT_SEC: "300" },
    });
    return [afterMs.toFixed(0), told, status, differ, rowsDone];
  });
}

/** Measures both; resolves to the exit code. */
export async function onlineIndex(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      rows: { type: "string", default: "1000000" },
      clients: { type: "string", default: "8" },
      seconds: { type: "string", default: "10" },
      kills: { type: "string", default: "5" },
      type: { type: "boolean", default: false },
      numbers: { type: "boolean", default: false },
      block: { type: "boolean", default: false },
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
  try {
    await withClient(cluster.url, async (client) => {
      await client.query("CREATE TABLE measured (id int PRIMARY KEY, v int NOT NULL, w int)");
      await client.query(
        "INSERT INTO measured SELECT g, g * 7919::bigint % 1000003, 0 FROM generate_series(1, $1::int) g",
        [rows],
      );
      await client.query("CREATE SEQUENCE numbers");
      if (values.type || values.numbers) await client.query(createIndex);
    });
    const change: Statement = {
      name: "change",
      text: "UPDATE measured SET v = $2, w = w + 1 WHERE id = $1",
      values: () => [1 + Math.floor(Math.random() * rows), Math.floor(Math.random() * 1_000_003)],
    };
    const load = (seconds: number, until?: Promise<unknown>) =>
      runLoad({
        urls: cluster.urls,
        clients: Number(values.clients),
        seconds,
        statements: [change],
        until,
      });
    await calm(cluster);
    await load(3);
    const alone = await load(Number(values.seconds));
    const startedAt = performance.now();
    let tookMs = 0;
    const making = withClient(cluster.url, async (client) => {
      await client.query(changeOf(values, 0));
      tookMs = performance.now() - startedAt;
    });
    const beside = await load(3_600, making);
    await making;
    const differ = await withClient(cluster.url, differences);
    const rowsPerSecond = (rows * 1_000) / tookMs;
    const [aloneP99, besideP99] = [alone, beside].map(({ millis }) => percentile(millis, 0.99));
    const slowdown = (besideP99 ?? 0) / (aloneP99 ?? 1);
    const errors = [...beside.errors].map(([code, count]) => `${count} × ${code}`).join(", ");
    console.log(
      table([
        ["writes", "p50 ms", "p99 ms", "longest ms", "errors"],
        ...[["alone", alone] as const, ["beside the change", beside] as const].map(
          ([name, { millis, errors: seen }]) => [
            `${name}: ${grouped(millis.length)}`,
            percentile(millis, 0.5).toFixed(2),
            percentile(millis, 0.99).toFixed(2),
            percentile(millis, 1).toFixed(0),
            String([...seen.values()].reduce((sum, count) => sum + count, 0)),
          ],
        ),
      ]),
    );
    console.log(
      `change: ${(tookMs / 1_000).toFixed(1)} s, ${grouped(rowsPerSecond)} rows/s; ${differ} rows differ; p99 × ${slowdown.toFixed(2)} ${errors}`,
    );
    const lines = [["killed after ms", "client", "job", "rows that differ", "progress falls back"]];
    const kills = Number(values.kills);
    for (let kill = 0; kill < kills; kill++) {
      const change = changeOf(values, kill + 1);
      lines.push([...(await killOnce(cluster, change, (tookMs * (kill + 0.2)) / kills))]);
    }
    if (kills > 0) console.log(table(lines));
    const isRight =
      differ === 0 && errors === "" && lines.every((line) => !/^[1-9]/.test(line[3] ?? ""));
    const isFast = rowsPerSecond >= rowsPerSecondMin && slowdown <= slowdownMax;
    return isRight && (isFast || !values.enforce) ? 0 : 1;
  } finally {
    await cluster.stop();
  }
}
