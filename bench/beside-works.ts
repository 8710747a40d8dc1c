import { join } from "node:path";
import { batchNames, batchRates } from "./batch-works.ts";
import { copyMs, fillFacts, newTableName, scansMs, searchMs } from "./bulk-works.ts";
import { crowdLines, measureCrowds } from "./crowd-works.ts";
import { joinNames, joinsMs, seedStays } from "./join-works.ts";
import { listNames, listsMs, seedMembers } from "./list-works.ts";
import { timed } from "./observe.ts";
import { pageNames, pagesMs, seedTasks } from "./page-works.ts";
import {
  inSession,
  runWorkload,
  seedContended,
  seedOrders,
  seedTpcb,
  seedVisits,
} from "./pgbench-workloads.ts";
import { execute, root } from "./process.ts";
import { queriesMs, queryNames, seedPurchases } from "./query-works.ts";
import { relationNames, relationsMs, seedRelations } from "./relation-works.ts";
import { besideReports, reportNames, reportsMs, seedSold } from "./report-works.ts";
import { restoreMs, restoreNames } from "./restore-works.ts";
import { median } from "./statistics.ts";
import { serveFrom, type HoloCluster, type Target } from "./targets.ts";
import { schemaNames, schemasMs, seedTables } from "./schema-works.ts";
import { textNames, textsMs } from "./text-works.ts";
import { seedPayments, typeNames, typesMs } from "./type-works.ts";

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
  /** Its load leaves nothing to be done later, so the two can take turns each second. */
  readonly isReadOnly?: boolean;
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

/** In the order in which they are run: the last ones move leases or restart nodes. */
export const works: readonly Work[] = [
  {
    name: "select",
    lines: [{ name: "prepared point select", unit: "tps", ratioMin: 0.8 }],
    beside: "single",
    prepare: seedOnce,
    isReadOnly: true,
    measure: load("select"),
  },
  {
    name: "literal",
    lines: [
      { name: "point select with a literal, beside prepared ones", unit: "tps", ratioMin: 0.9 },
    ],
    beside: load("select"),
    prepare: seedOnce,
    isReadOnly: true,
    measure: load("select", "simple"),
  },
  {
    name: "range",
    lines: [{ name: "100 rows by a range of keys", unit: "tps" }],
    beside: "single",
    prepare: seedOnce,
    isReadOnly: true,
    measure: load("range"),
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
    name: "counter",
    lines: [{ name: "update of one row by all clients", unit: "tps" }],
    beside: "sync",
    prepare: seedContended,
    measure: load("counter"),
  },
  { name: "crowds", lines: crowdLines, beside: "sync", measure: measureCrowds },
  {
    name: "relations",
    lines: relationNames.map((name) => ({ name, unit: "ms" })),
    beside: "single",
    prepare: seedRelations,
    measure: relationsMs,
  },
  {
    name: "texts",
    lines: textNames.map((name) => ({ name, unit: "ms" })),
    beside: "single",
    prepare: seedRelations,
    measure: textsMs,
  },
  {
    name: "pages",
    lines: pageNames.map((name) => ({ name, unit: "ms" })),
    beside: "single",
    prepare: seedTasks,
    measure: pagesMs,
  },
  {
    name: "scan",
    lines: ["group by", "filter", "count", "ILIKE"].map((word) => ({
      name: `${word} over 1,000,000 rows`,
      unit: "ms",
      ratioMin: 1,
    })),
    beside: "single",
    prepare: (target) => inSession(target, (client) => fillFacts(client, "facts", factRows)),
    measure: (target) =>
      inSession(target, async (client) => [
        ...(await scansMs(client, "facts")),
        ...(await searchMs(client, "facts")),
      ]),
  },
  {
    name: "queries",
    lines: queryNames.map((name) => ({ name, unit: "ms" })),
    beside: "single",
    prepare: seedPurchases,
    measure: queriesMs,
  },
  {
    name: "types",
    lines: typeNames.map((name) => ({ name, unit: "ms" })),
    beside: "single",
    prepare: seedPayments,
    measure: typesMs,
  },
  {
    name: "lists",
    lines: listNames.map((name) => ({ name, unit: "ms" })),
    beside: "single",
    prepare: seedMembers,
    measure: listsMs,
  },
  {
    name: "joins",
    lines: joinNames.map((name) => ({ name, unit: "ms" })),
    beside: "single",
    prepare: seedStays,
    measure: joinsMs,
  },
  {
    name: "reports",
    lines: reportNames.map((name) => ({ name, unit: "ms" })),
    beside: "single",
    prepare: seedSold,
    measure: reportsMs,
  },
  {
    name: "mixed",
    lines: [
      { name: "point select beside a report", unit: "tps" },
      { name: "the report beside those", unit: "ms" },
      { name: "update beside a report", unit: "tps" },
      { name: "the report beside those", unit: "ms" },
    ],
    beside: "sync",
    prepare: (target) => seedOnce(target).then(() => seedSold(target)),
    measure: async (target, seconds) => [
      ...(await besideReports(target, () => load("select")(target, seconds))),
      ...(await besideReports(target, () => load("update")(target, seconds))),
    ],
  },
  {
    name: "insert-select",
    lines: [
      { name: "INSERT … SELECT of 1,000,000 rows of nine columns", unit: "ms", ratioMin: 0.33 },
    ],
    beside: "sync",
    measure: async (target) => [
      await timed(() =>
        inSession(target, (client) => fillFacts(client, newTableName("facts"), factRows)),
      ),
    ],
  },
  {
    name: "copy",
    lines: [{ name: "COPY of 2,000,000 rows", unit: "rows/s", figureMin: 200_000 }],
    beside: "sync",
    measure: async (target) => [copiedRows / ((await copyMs(target, copiedRows)) / 1_000)],
  },
  {
    name: "batches",
    lines: batchNames.map((name) => ({ name, unit: "rows/s" })),
    beside: "sync",
    measure: batchRates,
  },
  {
    name: "restore",
    lines: restoreNames.map((name) => ({ name, unit: "ms" })),
    beside: "sync",
    measure: restoreMs,
  },
  {
    name: "queue",
    lines: [{ name: "add a job and take one, with SKIP LOCKED", unit: "tps" }],
    beside: "sync",
    prepare: seedContended,
    measure: load("queue"),
  },
  {
    name: "tpcb-ranges",
    lines: [{ name: "pgbench tpcb-like, scale 10, in several ranges", unit: "tps", ratioMin: 0.7 }],
    beside: "sync",
    // The accounts outgrow a range, which is split among them. So the tellers and the branches lie apart.
    prepare: (target) => seedTpcb(target, 10),
    measure: load("tpcb"),
  },
  {
    name: "moved",
    lines: [
      { name: "prepared point select, half served by another node", unit: "tps", ratioMin: 0.7 },
    ],
    beside: "single",
    prepare: seedOnce,
    arrange: (cluster) => serveFrom(cluster, { table: "orders", firstKey: orderRows / 2, node: 2 }),
    isReadOnly: true,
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
  // This comes last, since its thousand tables stay.
  {
    name: "schemas",
    lines: schemaNames.map((name) => ({ name, unit: "ms" })),
    beside: "single",
    prepare: seedTables,
    measure: schemasMs,
  },
];

/** Ends all nodes and starts them again with their data. */
export async function restart({ environment }: HoloCluster): Promise<void> {
  const program = join(root, "apps/node/demo/cluster.mjs");
  await execute(process.execPath, [program, "stop", "--keep"], { env: environment });
  await execute(process.execPath, [program, "start", "--resume"], { env: environment });
}
