import { parseArgs } from "node:util";
import pg from "pg";
import { cpuSeconds, metricsText, readyMs, residentMb, sleep } from "./observe.ts";
import { execute, root } from "./process.ts";
import { median, table } from "./statistics.ts";
import { serveFrom, startHoloFusion, type HoloCluster } from "./targets.ts";

const usage = `Usage: npm run bench -- many-ranges [options]

Splits a table into many ranges on three nodes. Point reads and writes take turns with those of a second cluster. They go through all
nodes in turn, so that two thirds of them go to another node in either case. The comparisons tell the cost of ranges from that of
leaseholders: first one node keeps all leases, beside one range; then they are spread, beside one range and beside one on each node.
Then: what a scrape of /metrics and the idle cluster cost, and how long a stopped one takes from start to ready. Linux only.

  --ranges N    ranges of the table; a split takes some ms, and longer the more there are (default 5000)
  --rows N      its rows (default 50000)
  --ops N       statements of each kind, cluster and comparison, after as many to warm up (default 4000)
  --settle N    seconds without load after the splits (default 30)
  --calm N      seconds without load before the idle cluster is observed: V8 takes a minute and a half to give
                back the room that a load took (default 120)
  --seconds N   length of that observation (default 20)
  --enforce     exit 1 when reads or writes cost more than 1.15 times as much in any comparison, the nodes together use
                more than 5 % of a core or one of them 300 MB, or one is not ready after 10 s
`;

interface Cost {
  readonly readMs: number;
  readonly writeMs: number;
}

/** Statements of each kind before the other cluster has its turn: the machine's speed changes little in that time. */
const opsPerTurn = 60;

/** A table on a cluster, with a client on each node. */
class Table {
  readonly #clients: readonly pg.Client[];
  readonly #rows: number;
  readonly #readsMs: number[] = [];
  readonly #writesMs: number[] = [];

  private constructor(clients: readonly pg.Client[], rows: number) {
    this.#clients = clients;
    this.#rows = rows;
  }

  static async create(cluster: HoloCluster, rows: number): Promise<Table> {
    const clients = cluster.urls.map((connectionString) => new pg.Client({ connectionString }));
    for (const client of clients) {
      // The cluster is stopped under it when something goes wrong.
      client.on("error", () => {});
      await client.connect();
    }
    const made = new Table(clients, rows);
    await made.#client(0)
      .query(`CREATE TABLE many_ranges (id bigint PRIMARY KEY, v bigint NOT NULL);
      INSERT INTO many_ranges SELECT id, 0 FROM generate_series(1, ${rows}) id`);
    return made;
  }

  /** Resolves to the number of ranges that it has then. */
  async splitInto(ranges: number): Promise<number> {
    const keys = Array.from(
      { length: ranges - 1 },
      (_, at) => `(${Math.floor(((at + 1) * this.#rows) / ranges) + 1})`,
    );
    await this.#client(0).query(`ALTER TABLE many_ranges SPLIT AT VALUES ${keys.join(", ")}`);
    const shown = await this.#client(0).query("SHOW RANGES FROM TABLE many_ranges");
    return shown.rows.length;
  }

  async freezePlacement(isFrozen: boolean): Promise<void> {
    await this.#client(0).query(`SET CLUSTER SETTING placement_frozen = ${isFrozen}`);
  }

  /** Times statements one after the other, each through the next node. */
  async takeTurn(): Promise<void> {
    for (let op = 0; op < opsPerTurn; op++) {
      const client = this.#client(op);
      const values = [1 + Math.floor(Math.random() * this.#rows)];
      const startedAt = performance.now();
      await client.query({ name: "read", text: "SELECT v FROM many_ranges WHERE id = $1", values });
      const readAt = performance.now();
      const text = "UPDATE many_ranges SET v = v + 1 WHERE id = $1";
      await client.query({ name: "write", text, values });
      this.#readsMs.push(readAt - startedAt);
      this.#writesMs.push(performance.now() - readAt);
    }
  }

  /** The medians of the later half of the turns since the last call: the earlier one has warmed the nodes up. */
  takeCost(): Cost {
    const late = (times: number[]) => {
      const all = times.splice(0);
      return median(all.slice(all.length / 2));
    };
    return { readMs: late(this.#readsMs), writeMs: late(this.#writesMs) };
  }

  async disconnect(): Promise<void> {
    await Promise.all(this.#clients.map((client) => client.end()));
  }

  #client(turn: number): pg.Client {
    const client = this.#clients[turn % this.#clients.length];
    if (client === undefined) throw new Error("a cluster without nodes");
    return client;
  }
}

interface Comparison {
  /** How many nodes serve the many ranges. */
  readonly leaseholders: number;
  readonly fewRanges: number;
  readonly few: Cost;
  readonly many: Cost;
}

/** What statements cost on the split table, whose leases have not moved yet, and on a twin that exists for that time. */
async function besideFewRanges(
  cluster: HoloCluster,
  split: Table,
  { rows, ops }: { readonly rows: number; readonly ops: number },
): Promise<readonly Comparison[]> {
  const twinCluster = await startHoloFusion(26_600);
  try {
    const twin = await Table.create(twinCluster, rows);
    await twin.freezePlacement(true);
    const compare = async (leaseholders: number, fewRanges: number): Promise<Comparison> => {
      for (let done = 0; done < 2 * ops; done += opsPerTurn) {
        await twin.takeTurn();
        await split.takeTurn();
      }
      return { leaseholders, fewRanges, few: twin.takeCost(), many: split.takeCost() };
    };
    const comparisons = [await compare(1, 1)];
    await split.freezePlacement(false);
    await waitForEvenLeases(cluster);
    comparisons.push(await compare(3, 1));
    for (const node of [2, 3]) {
      const firstKey = Math.ceil(((node - 1) * rows) / 3);
      await serveFrom(twinCluster, { table: "many_ranges", firstKey, node });
    }
    comparisons.push(await compare(3, 3));
    await twin.disconnect();
    return comparisons;
  } finally {
    await twinCluster.stop();
  }
}

function showComparisons(comparisons: readonly Comparison[]): string {
  const cells = (fewMs: number, manyMs: number) => [
    `${fewMs.toFixed(3)} → ${manyMs.toFixed(3)}`,
    (manyMs / fewMs).toFixed(2),
  ];
  return table([
    [
      "leaseholders",
      "beside ranges",
      "point read, p50 ms",
      "ratio",
      "point write, p50 ms",
      "ratio",
    ],
    ...comparisons.map(({ leaseholders, fewRanges, few, many }) => [
      String(leaseholders),
      String(fewRanges),
      ...cells(few.readMs, many.readMs),
      ...cells(few.writeMs, many.writeMs),
    ]),
  ]);
}

interface ScrapeCost {
  readonly bytes: number;
  /** Time of the node's event loop for one scrape, and the longest piece of it. */
  readonly busyMs: number;
  readonly sliceMsMax: number;
}

function valueOf(metrics: string, name: string): number {
  return Number(new RegExp(`^${name} (.+)$`, "m").exec(metrics)?.[1]);
}

/** Leases move until no node has over 5 % more than the mean. That is 8 % more than each of two others, and this is just above it. */
const evenFactor = 1.09;
const spreadSecMax = 300;

/** Splits leave all leases on one node. While they spread, a statement may first ask the wrong one. */
async function waitForEvenLeases({ healthPorts }: HoloCluster): Promise<void> {
  const startedAt = performance.now();
  for (;;) {
    const counts: number[] = [];
    for (const port of healthPorts) counts.push(valueOf(await metricsText(port), "lease_count"));
    const isEven = Math.max(...counts) <= evenFactor * Math.min(...counts) + 2;
    const waitedSec = (performance.now() - startedAt) / 1_000;
    if (isEven || waitedSec > spreadSecMax) {
      console.log(`leases after ${waitedSec.toFixed(0)} s more: ${counts.join(", ")}`);
      return;
    }
    await sleep(5_000);
  }
}

/** As the node itself has measured it. */
async function scrape(port: number, times = 20): Promise<ScrapeCost> {
  const first = await metricsText(port);
  for (let done = 1; done < times; done++) await metricsText(port);
  const last = await metricsText(port);
  const busy = "metrics_scrape_busy_seconds";
  return {
    bytes: last.length,
    busyMs: ((valueOf(last, busy) - valueOf(first, busy)) * 1_000) / times,
    sliceMsMax: valueOf(last, "metrics_scrape_slice_seconds_max") * 1_000,
  };
}

async function restart(cluster: HoloCluster): Promise<readonly number[]> {
  const options = { env: cluster.environment };
  await execute("bash", [`${root}/scripts/stop_cluster.sh`, "--keep"], options);
  const startedAt = performance.now();
  const [, ...ready] = await Promise.all([
    execute("bash", [`${root}/scripts/start_cluster.sh`, "--resume"], options),
    ...cluster.healthPorts.map((port) => readyMs(port, startedAt)),
  ]);
  return ready;
}

/** Measures one range beside many; resolves to the exit code. */
export async function manyRanges(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      ranges: { type: "string", default: "5000" },
      rows: { type: "string", default: "50000" },
      ops: { type: "string", default: "4000" },
      settle: { type: "string", default: "30" },
      calm: { type: "string", default: "120" },
      seconds: { type: "string", default: "20" },
      enforce: { type: "boolean", default: false },
      help: { type: "boolean", default: false },
    },
  });
  if (values.help) {
    process.stdout.write(usage);
    return 0;
  }
  const [ranges, rows, ops] = [Number(values.ranges), Number(values.rows), Number(values.ops)];
  const seconds = Number(values.seconds);
  const settleMs = Number(values.settle) * 1_000;
  const cluster = await startHoloFusion(26_300, { HOLO_FUSION_READY_TIMEOUT_SEC: "180" });
  try {
    const split = await Table.create(cluster, rows);
    await split.freezePlacement(true);
    const splitAt = performance.now();
    const made = await split.splitInto(ranges);
    console.log(`${made} ranges after ${((performance.now() - splitAt) / 1_000).toFixed(1)} s`);
    await sleep(settleMs);
    const comparisons = await besideFewRanges(cluster, split, { rows, ops });
    await split.disconnect();
    console.log(showComparisons(comparisons));
    // Nodes time their slices by the clock, so they must not compete for the processors.
    const scrapes: ScrapeCost[] = [];
    for (const port of cluster.healthPorts) scrapes.push(await scrape(port));

    await sleep(Number(values.calm) * 1_000);
    const pids = [...cluster.pids().values()];
    const before = pids.map((pid) => cpuSeconds(pid));
    await sleep(seconds * 1_000);
    const nodes = pids.map((pid, index) => ({
      cpu: (cpuSeconds(pid) - (before[index] ?? 0)) / seconds,
      mb: residentMb(pid),
    }));
    const ready = await restart(cluster);
    console.log(
      table([
        ["node", "resident MB", "CPU % of a core", "ready after ms"],
        ...nodes.map(({ cpu, mb }, index) => [
          String(index + 1),
          mb.toFixed(0),
          (cpu * 100).toFixed(2),
          (ready[index] ?? 0).toFixed(0),
        ]),
      ]),
    );
    console.log(
      table([
        ["node", "/metrics KB", "event loop ms a scrape", "longest slice ms"],
        ...scrapes.map(({ bytes, busyMs, sliceMsMax }, index) => [
          String(index + 1),
          (bytes / 1024).toFixed(0),
          busyMs.toFixed(1),
          sliceMsMax.toFixed(1),
        ]),
      ]),
    );
    const cpu = nodes.reduce((sum, node) => sum + node.cpu, 0);
    console.log(`idle in all: ${(cpu * 100).toFixed(2)} % of a core`);
    const isBreached =
      comparisons.some(
        ({ few, many }) => many.readMs > few.readMs * 1.15 || many.writeMs > few.writeMs * 1.15,
      ) ||
      cpu > 0.05 ||
      nodes.some(({ mb }) => mb > 300) ||
      scrapes.some(({ busyMs, sliceMsMax }) => busyMs > 50 || sliceMsMax > 5) ||
      ready.some((ms) => ms > 10_000);
    return values.enforce && isBreached ? 1 : 0;
  } finally {
    await cluster.stop();
  }
}
