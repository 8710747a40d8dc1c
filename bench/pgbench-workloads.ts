import { join } from "node:path";
import pg from "pg";
import { execute, root } from "./process.ts";
import type { Target } from "./targets.ts";

/** What pgbench said of one run. */
export interface Sample {
  readonly tps: number;
  readonly latencyMs: number;
  readonly failed: number;
  /** The first error that a transaction failed with; empty if none did. */
  readonly firstError: string;
}

const scripts = (name: string): string => join(root, "bench/pgbench", `${name}.sql`);

/** Makes the orders workload's table; resolves to the milliseconds it took. */
export async function seedOrders(target: Target, rows: number): Promise<number> {
  const client = new pg.Client({ connectionString: target.url });
  await client.connect();
  try {
    await client.query(
      "CREATE TABLE IF NOT EXISTS orders (order_id bigint PRIMARY KEY, customer_id bigint NOT NULL, status text NOT NULL, total_cents bigint NOT NULL, created_at timestamptz NOT NULL)",
    );
    const startedAt = performance.now();
    const chunkRows = 20_000;
    for (let first = 1; first <= rows; first += chunkRows) {
      await client.query(
        "INSERT INTO orders (order_id, customer_id, status, total_cents, created_at) SELECT g, (g * 7919) % 10000 + 1, 'new', (g * 31) % 100000, clock_timestamp() FROM generate_series($1::bigint, $2::bigint) AS g ON CONFLICT DO NOTHING",
        [first, Math.min(rows, first + chunkRows - 1)],
      );
    }
    const elapsedMs = performance.now() - startedAt;
    const { rows: counted } = await client.query<{ n: string }>("SELECT count(*) AS n FROM orders");
    if (Number(counted[0]?.n) < rows) throw new Error(`${target.name} holds ${counted[0]?.n} rows`);
    return elapsedMs;
  } finally {
    await client.end();
  }
}

/** The tables of `pgbench -i`, in transactions of a size that HoloFusion allows. */
export async function seedTpcb(target: Target, scale = 1): Promise<void> {
  await inSession(target, async (client) => {
    for (const text of [
      "DROP TABLE IF EXISTS pgbench_accounts, pgbench_branches, pgbench_history, pgbench_tellers",
      "CREATE TABLE pgbench_history (tid int, bid int, aid int, delta int, mtime timestamp, filler char(22))",
      "CREATE TABLE pgbench_tellers (tid int PRIMARY KEY, bid int, tbalance int, filler char(84))",
      "CREATE TABLE pgbench_accounts (aid int PRIMARY KEY, bid int, abalance int, filler char(84))",
      "CREATE TABLE pgbench_branches (bid int PRIMARY KEY, bbalance int, filler char(88))",
      `INSERT INTO pgbench_branches SELECT g, 0 FROM generate_series(1, ${scale}) AS g`,
      `INSERT INTO pgbench_tellers SELECT g, (g - 1) / 10 + 1, 0 FROM generate_series(1, ${10 * scale}) AS g`,
    ]) {
      await client.query(text);
    }
    for (let last = 50_000; last <= scale * 100_000; last += 50_000) {
      await client.query(
        `INSERT INTO pgbench_accounts SELECT g, (g - 1) / 100000 + 1, 0, '' FROM generate_series(${last - 49_999}, ${last}) AS g`,
      );
    }
  });
}

/** Three tables that differ in where their key comes from, and in a foreign key. */
export async function seedVisits(target: Target): Promise<void> {
  await inSession(target, async (client) => {
    for (const text of [
      "CREATE TABLE IF NOT EXISTS customers (id int PRIMARY KEY)",
      "INSERT INTO customers SELECT generate_series(1, 10000) ON CONFLICT DO NOTHING",
      "CREATE TABLE IF NOT EXISTS visits_given (id bigint PRIMARY KEY, customer_id int)",
      "CREATE TABLE IF NOT EXISTS visits_serial (id bigserial PRIMARY KEY, customer_id int)",
      "CREATE TABLE IF NOT EXISTS visits_referring (id bigint PRIMARY KEY, customer_id int REFERENCES customers)",
    ]) {
      await client.query(text);
    }
  });
}

/** A counter, and a queue in which 10,000 jobs wait. */
export async function seedContended(target: Target): Promise<void> {
  await inSession(target, async (client) => {
    for (const text of [
      "DROP TABLE IF EXISTS counters, jobs",
      "CREATE TABLE counters (id int PRIMARY KEY, hits bigint)",
      "INSERT INTO counters VALUES (1, 0)",
      "CREATE TABLE jobs (id bigserial PRIMARY KEY, payload text)",
      "INSERT INTO jobs (payload) SELECT 'send a mail' FROM generate_series(1, 10000)",
      "ANALYZE jobs",
    ]) {
      await client.query(text);
    }
  });
}

/** Every transaction adds the same amount in four places. */
export async function checkTpcb(target: Target): Promise<void> {
  await inSession(target, async (client) => {
    const { rows } = await client.query<{ is_even: boolean }>(
      `SELECT (SELECT sum(abalance) FROM pgbench_accounts) = (SELECT sum(delta) FROM pgbench_history)
         AND (SELECT sum(tbalance) FROM pgbench_tellers) = (SELECT sum(delta) FROM pgbench_history)
         AND (SELECT sum(bbalance) FROM pgbench_branches) = (SELECT sum(delta) FROM pgbench_history)
         AS is_even`,
    );
    if (rows[0]?.is_even !== true) throw new Error(`the balances of ${target.name} do not add up`);
  });
}

/** Runs the work in a session of its own. */
export async function inSession<Result>(
  target: Pick<Target, "url">,
  body: (client: pg.Client) => Promise<Result>,
): Promise<Result> {
  const client = new pg.Client({ connectionString: target.url });
  await client.connect();
  try {
    return await body(client);
  } finally {
    await client.end();
  }
}

/** Lets pgbench send one of `bench/pgbench`'s scripts, or its own transaction as `tpcb`. */
export async function runWorkload(
  target: Target,
  workload: string,
  options: {
    readonly clients: number;
    readonly rows: number;
    readonly seconds: number;
    readonly protocol?: "simple" | undefined;
  },
): Promise<Sample> {
  const { stdout, stderr } = await execute(
    "pgbench",
    [
      "--no-vacuum",
      "--verbose-errors",
      `--protocol=${options.protocol ?? "prepared"}`,
      `--client=${options.clients}`,
      `--jobs=2`,
      `--time=${options.seconds}`,
      ...(workload === "tpcb"
        ? ["--builtin=tpcb-like", "--max-tries=1"]
        : [
            `--define=rows=${options.rows}`,
            // Keys that count up from here are above those of every earlier run.
            `--define=last=${Date.now() * 10_000}`,
            `--file=${scripts(workload)}`,
          ]),
      target.url,
    ],
    {
      timeoutMs: (options.seconds + 60) * 1000,
      env:
        workload === "tpcb"
          ? { PGOPTIONS: "-c default_transaction_isolation=read\\ committed" }
          : {},
    },
  );
  const figure = (pattern: RegExp): number => {
    const found = pattern.exec(stdout)?.[1];
    if (found === undefined) throw new Error(`pgbench printed no ${pattern.source}:\n${stdout}`);
    return Number(found);
  };
  return {
    tps: figure(/^tps = ([\d.]+)/m),
    latencyMs: figure(/^latency average = ([\d.]+) ms/m),
    failed: figure(/^number of failed transactions: (\d+)/m),
    firstError: /ERROR: .*/.exec(stderr)?.[0] ?? "",
  };
}
