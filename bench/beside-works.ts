import { createWriteStream, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import type pg from "pg";
import { inSession, runWorkload, seedOrders, seedTpcb, seedVisits } from "./pgbench-workloads.ts";
import { execute, root } from "./process.ts";
import { median } from "./statistics.ts";
import { serveFrom, type HoloCluster, type Target } from "./targets.ts";

export const clients = 16;
const orderRows = 100_000;
const copiedRows = 2_000_000;
const factRows = 1_000_000;

/** One figure of a piece of work, and how fast it should be beside the other database's. */
export interface Line {
  readonly name: string;
  readonly unit: "tps" | "rows/s" | "ms";
  /** HoloFusion's speed as a multiple of the other's. */
  readonly ratioMin?: number;
  /** Where no ratio is wanted but a figure. */
  readonly figureMin?: number;
}

/** Gives one figure a line. `seconds`: how long a load is to run. */
type Measure = (target: Target, seconds: number) => Promise<readonly number[]>;

/** Work that both databases do in turn. */
export interface Work {
  readonly name: string;
  readonly lines: readonly Line[];
  /**
   * What stands beside HoloFusion: one PostgreSQL, one that waits for one of two synchronous standbys, or
   * other work of HoloFusion itself.
   */
  readonly beside: "single" | "sync" | Measure;
  /** Once, on both. */
  readonly prepare?: (target: Target) => Promise<void>;
  /** Once, on HoloFusion alone. */
  readonly arrange?: (cluster: HoloCluster) => Promise<void>;
  /** Before each measurement of HoloFusion. */
  readonly restarts?: boolean;
  readonly measure: Measure;
}

const load =
  (workload: string, protocol?: "simple"): Measure =>
  async (target, seconds) => {
    const options = { clients, rows: orderRows, seconds, protocol };
    const { tps, failed, firstError } = await runWorkload(target, workload, options);
    if (failed > 0) {
      throw new Error(
        `${target.name}: ${failed} transactions of ${workload} failed: ${firstError}`,
      );
    }
    return [tps];
  };

async function seedOnce(target: Target): Promise<void> {
  await seedOrders(target, orderRows);
}

/** Milliseconds of each statement of one client's blocks, as medians. */
async function measureBlocks(target: Target, seconds: number): Promise<readonly number[]> {
  const texts = [
    "UPDATE pgbench_accounts SET abalance = abalance + 1 WHERE aid = $1",
    "SELECT abalance FROM pgbench_accounts WHERE aid = $1",
    "INSERT INTO pgbench_history (tid, bid, aid, delta) VALUES (1, 1, $1, 0)",
  ];
  const tookMs: number[][] = [[], [], [], []];
  await inSession(target, async (client) => {
    const endAt = performance.now() + seconds * 1_000;
    for (let block = 0; performance.now() < endAt; block++) {
      await client.query("BEGIN");
      for (const [at, text] of texts.entries()) {
        const values = [1 + ((block * 7_919) % 100_000)];
        tookMs[at]?.push(await timed(() => client.query({ name: `b${at}`, text, values })));
      }
      tookMs[3]?.push(await timed(() => client.query("END")));
    }
  });
  return tookMs.map(median);
}

export async function timed(work: () => Promise<unknown>): Promise<number> {
  const startedAt = performance.now();
  await work();
  return performance.now() - startedAt;
}

let tableCount = 0;

/** Each load has a table of its own: the removal of a dropped one's rows would run beside it. */
function newTableName(stem: string): string {
  return `${stem}_${++tableCount}`;
}

/** `psql` sends a file, so that the rows are not made while they are measured. */
async function measureCopy(target: Target): Promise<readonly number[]> {
  const file = join(tmpdir(), `holo-bench-copy-${process.pid}.tsv`);
  const table = newTableName("copied");
  const lines = function* () {
    for (let first = 0; first < copiedRows; first += 1_000) {
      let text = "";
      for (let id = first; id < first + 1_000; id++) {
        text += `${id}\t${(id * 7_919) % 10_000}\tstatus ${id % 5}\t${(id % 1_000) / 4}\t2026-01-01 00:00:00+00\n`;
      }
      yield text;
    }
  };
  try {
    await pipeline(Readable.from(lines()), createWriteStream(file));
    await inSession(target, async (client) => {
      await client.query(
        `CREATE TABLE ${table} (id bigint PRIMARY KEY, customer_id bigint, status text, amount numeric, created_at timestamptz)`,
      );
    });
    const command = `\\copy ${table} FROM '${file}'`;
    const tookMs = await timed(() =>
      execute("psql", [
        "--no-psqlrc",
        "--quiet",
        "--set=ON_ERROR_STOP=1",
        "-c",
        command,
        target.url,
      ]),
    );
    return [copiedRows / (tookMs / 1_000)];
  } finally {
    rmSync(file, { force: true });
  }
}

const factColumns =
  "id bigint PRIMARY KEY, customer_id bigint, region int, status text, quantity int, price double precision, note text, is_paid boolean, created_at timestamptz";

async function fillFacts(client: pg.Client, table = "facts"): Promise<void> {
  await client.query(`CREATE TABLE ${table} (${factColumns})`);
  await client.query(
    `INSERT INTO ${table} SELECT g, (g * 7919) % 100000, g % 50, 'status ' || g % 5, g % 100, g % 1000 / 4.0, 'note ' || g,
       g % 3 = 0, '2026-01-01'::timestamptz + g * interval '1 second'
     FROM generate_series(1::bigint, ${factRows}) g`,
  );
}

async function measureScans(target: Target): Promise<readonly number[]> {
  const texts = [
    "SELECT region, count(*), sum(quantity), avg(price) FROM facts GROUP BY region",
    "SELECT count(*) FROM facts WHERE quantity < 10 AND price > 100",
    "SELECT count(*) FROM facts",
  ];
  const tookMs: number[] = [];
  await inSession(target, async (client) => {
    for (const text of texts) {
      const times: number[] = [];
      for (let time = 0; time < 3; time++) times.push(await timed(() => client.query(text)));
      tookMs.push(median(times));
    }
  });
  return tookMs;
}

/** In the order in which they are run: the last ones move leases or restart nodes. */
export const works: readonly Work[] = [
  {
    name: "select",
    lines: [{ name: "prepared point select", unit: "tps", ratioMin: 0.8 }],
    beside: "single",
    prepare: seedOnce,
    measure: load("select"),
  },
  {
    name: "literal",
    lines: [
      { name: "point select with a literal, beside prepared ones", unit: "tps", ratioMin: 0.9 },
    ],
    beside: load("select"),
    prepare: seedOnce,
    measure: load("select", "simple"),
  },
  {
    name: "update",
    lines: [{ name: "update", unit: "tps", ratioMin: 0.8 }],
    beside: "sync",
    prepare: seedOnce,
    measure: load("update"),
  },
  {
    name: "upsert",
    lines: [{ name: "upsert", unit: "tps", ratioMin: 0.8 }],
    beside: "sync",
    prepare: seedOnce,
    measure: load("upsert"),
  },
  {
    name: "serial",
    lines: [
      { name: "insert with a serial key, beside a given one", unit: "tps", ratioMin: 1 / 1.1 },
    ],
    beside: load("insert-given"),
    prepare: seedVisits,
    measure: load("insert-serial"),
  },
  {
    name: "foreign-key",
    lines: [
      { name: "insert with a foreign key, beside one without", unit: "tps", ratioMin: 1 / 1.3 },
    ],
    beside: load("insert-given"),
    prepare: seedVisits,
    measure: load("insert-referring"),
  },
  {
    name: "tpcb",
    lines: [{ name: "pgbench tpcb-like, scale 1, READ COMMITTED", unit: "tps", ratioMin: 0.7 }],
    beside: "sync",
    prepare: seedTpcb,
    measure: load("tpcb"),
  },
  {
    name: "block",
    lines: ["UPDATE", "SELECT", "INSERT", "END"].map((word) => ({
      name: `${word} in a block, one client`,
      unit: "ms",
      ratioMin: 0.5,
    })),
    beside: "sync",
    prepare: seedTpcb,
    measure: measureBlocks,
  },
  {
    name: "scan",
    lines: ["group by", "filter", "count"].map((word) => ({
      name: `${word} over 1,000,000 rows`,
      unit: "ms",
      ratioMin: 1,
    })),
    beside: "single",
    prepare: (target) => inSession(target, fillFacts),
    measure: measureScans,
  },
  {
    name: "insert-select",
    lines: [
      { name: "INSERT … SELECT of 1,000,000 rows of nine columns", unit: "ms", ratioMin: 0.33 },
    ],
    beside: "sync",
    measure: async (target) => [
      await timed(() => inSession(target, (client) => fillFacts(client, newTableName("facts")))),
    ],
  },
  {
    name: "copy",
    lines: [{ name: "COPY of 2,000,000 rows", unit: "rows/s", figureMin: 200_000 }],
    beside: "sync",
    measure: measureCopy,
  },
  {
    name: "moved",
    lines: [
      { name: "prepared point select, half served by another node", unit: "tps", ratioMin: 0.7 },
    ],
    beside: "single",
    prepare: seedOnce,
    arrange: (cluster) => serveFrom(cluster, { table: "orders", firstKey: orderRows / 2, node: 2 }),
    measure: load("select"),
  },
  {
    name: "start",
    lines: [{ name: "tpcb-like in the first 3 s after a start", unit: "tps", ratioMin: 0.35 }],
    beside: "sync",
    prepare: seedTpcb,
    restarts: true,
    measure: (target) => load("tpcb")(target, 3),
  },
];

/** Ends all nodes and starts them again with their data. */
export async function restart({ environment }: HoloCluster): Promise<void> {
  const program = join(root, "apps/node/demo/cluster.mjs");
  await execute(process.execPath, [program, "stop", "--keep"], { env: environment });
  await execute(process.execPath, [program, "start", "--resume"], { env: environment });
}
