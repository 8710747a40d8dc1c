import { parseArgs } from "node:util";
import pg from "pg";
import { runLoad, type Seen, type Statement } from "./load.ts";
import { residentMb, sleep } from "./observe.ts";
import { grouped, median, percentile, table } from "./statistics.ts";
import { serveFrom, startHoloFusion, type HoloCluster } from "./targets.ts";

const basePort = 26_700;

const usage = `Usage: npm run bench -- overload [options]

Finds how many clients saturate three nodes (twice as many get less than a fifth more done), then sends four
times as many: with admission control as the runbook tunes it (on all nodes together two slots for three clients that
saturate, and a short wait), and without any. Clients that are refused come back when the hint says so. Linux only.

  --seconds N    length of each overload (default 120)
  --factor N     clients, as a multiple of those that saturate (default 4)
  --clients N    take this many to saturate, instead of looking for it
  --rows N       rows of the table (default 20000)
  --enforce      exit 1 when, with admission control, less than 0.85 of the peak is done, the p99 of what is
                 admitted is above 5 times that of a few clients, anything but 53300 is refused, a node
                 grows by more than a quarter, or a lease is lost
`;

const limits = { goodput: 0.85, slowdown: 5, growth: 1.25 };

interface Measured {
  readonly perSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly errors: Seen["errors"];
}

interface Overload extends Measured {
  /** The most that a node has grown by, as a factor. */
  readonly growth: number;
  readonly leasesLost: number;
}

interface Run extends Seen {
  readonly seconds: number;
}

/** Runs without an overload. */
interface Calm {
  readonly few: Run[];
  readonly peak: Run[];
}

function together(runs: readonly Run[]): Measured {
  const millis = runs.flatMap((run) => run.millis);
  return {
    perSecond: millis.length / runs.reduce((sum, { seconds }) => sum + seconds, 0),
    p50Ms: percentile(millis, 0.5),
    p99Ms: percentile(millis, 0.99),
    errors: new Map(runs.flatMap(({ errors }) => [...errors])),
  };
}

/** Enough for the slot of a small statement that is about to end. */
const admittedWaitMs = 3;

/** By what twice as many clients must get more done, or there were enough. */
const gainMin = 1.2;

/** Other nodes hear of a changed knob with a heartbeat. */
const knobSpreadMs = 1_500;

/** Of five seconds each. */
const warmUpRoundsMax = 24;

/** Half of them change a row, half read a hundred. */
function workload(rows: number): readonly Statement[] {
  const row = (): number => 1 + Math.floor(Math.random() * rows);
  return [
    { name: "change", text: "UPDATE overload SET n = n + 1 WHERE id = $1", values: () => [row()] },
    {
      name: "sum",
      text: "SELECT sum(n) FROM overload WHERE id >= $1 AND id < $1 + 100",
      values: () => [row()],
    },
  ];
}

class Bench {
  readonly #cluster: HoloCluster;
  readonly #statements: readonly Statement[];
  readonly #urls: readonly string[];

  constructor(cluster: HoloCluster, rows: number) {
    this.#cluster = cluster;
    this.#statements = workload(rows);
    this.#urls = cluster.urls;
  }

  static async start(rows: number): Promise<Bench> {
    const cluster = await startHoloFusion(basePort);
    const bench = new Bench(cluster, rows);
    try {
      const client = new pg.Client({ connectionString: cluster.url });
      await client.connect();
      await client.query("CREATE TABLE overload (id int PRIMARY KEY, n bigint NOT NULL)");
      await client.query("INSERT INTO overload SELECT g, 0 FROM generate_series(1, $1::int) g", [
        rows,
      ]);
      await client.end();
      await bench.#spread(rows);
      await bench.#warmUp();
      return bench;
    } catch (error) {
      await cluster.stop();
      throw error;
    }
  }

  /** Every node serves a third of the table: else one of them is saturated, and not the cluster. */
  async #spread(rows: number): Promise<void> {
    // Otherwise the nodes even out their leases between the splits. From here on, a lease that moves by itself was lost.
    await this.set({ placement_frozen: "true" });
    await sleep(knobSpreadMs);
    for (const node of [1, 2, 3]) {
      const firstKey = 1 + Math.floor((rows / 3) * (node - 1));
      await serveFrom(this.#cluster, { table: "overload", firstKey, node });
    }
  }

  /**
   * A node gets faster for as long as its code is compiled anew, which takes tens of thousands of statements: what is
   * measured before that is compared with itself, colder.
   */
  async #warmUp(): Promise<void> {
    let best = 0;
    for (let withoutGain = 0, rounds = 0; withoutGain < 3 && rounds < warmUpRoundsMax; rounds++) {
      const { perSecond } = await this.run(48, 5);
      withoutGain = perSecond > best * 1.03 ? 0 : withoutGain + 1;
      best = Math.max(best, perSecond);
    }
  }

  /** On all nodes, from the next statement on. */
  async set(settings: Readonly<Record<string, string | number>>): Promise<void> {
    const client = new pg.Client({ connectionString: this.#cluster.url });
    await client.connect();
    for (const [name, value] of Object.entries(settings)) {
      await client.query(`SET CLUSTER SETTING ${name} = ${value}`);
    }
    await client.end();
  }

  async run(clients: number, seconds: number): Promise<Measured> {
    return together([await this.#load(clients, seconds)]);
  }

  /** A few clients, and those that saturate. */
  async compare(clients: number, { few, peak }: Calm): Promise<void> {
    few.push(await this.#load(3, 10));
    peak.push(await this.#load(clients, 10));
  }

  async #load(clients: number, seconds: number): Promise<Run> {
    const options = { urls: this.#urls, clients, seconds, statements: this.#statements };
    return { ...(await runLoad(options)), seconds };
  }

  async overload(clients: number, seconds: number): Promise<Overload> {
    // The heap of a node grows until it is first collected; from there on it should stay.
    await this.run(clients, Math.min(10, seconds / 4));
    const [terms, sizes] = [await this.#terms(), this.#sizes()];
    const measured = await this.run(clients, seconds);
    const termsAfter = await this.#terms();
    const growth = Math.max(...this.#sizes().map((size, at) => size / (sizes[at] ?? size)));
    const leasesLost = [...terms].filter(([range, term]) => termsAfter.get(range) !== term).length;
    return { ...measured, growth, leasesLost };
  }

  stop(): Promise<void> {
    return this.#cluster.stop();
  }

  #sizes(): readonly number[] {
    return [...this.#cluster.pids().values()].map(residentMb);
  }

  /** A lease lasts as long as its holder's term. */
  async #terms(): Promise<ReadonlyMap<number, string>> {
    const { ranges } = (await this.#cluster.holoctl(["topology"])) as {
      ranges: { rangeId: number; term: number; leaseholder: number }[];
    };
    return new Map(
      ranges.map(({ rangeId, term, leaseholder }) => [rangeId, `${term} of ${leaseholder}`]),
    );
  }
}

/** Doubles the clients until that brings less than a fifth more: from there on they mostly wait for each other. */
async function saturate(bench: Bench): Promise<number> {
  for (let clients = 6; ; clients *= 2) {
    // They take turns, since the machine's speed may change by more than the gain.
    const gains: number[] = [];
    for (let turn = 0; turn < 5; turn++) {
      const fewer = await bench.run(clients, 1.5);
      gains.push((await bench.run(2 * clients, 1.5)).perSecond / fewer.perSecond);
    }
    const gain = median(gains);
    console.log(`${2 * clients} clients get ${gain.toFixed(2)} times as much done as ${clients}`);
    if (gain < gainMin) return clients;
  }
}

/** Runs all of it; resolves to the exit code. */
export async function overload(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      seconds: { type: "string", default: "120" },
      factor: { type: "string", default: "4" },
      clients: { type: "string" },
      rows: { type: "string", default: "20000" },
      enforce: { type: "boolean", default: false },
      help: { type: "boolean", default: false },
    },
  });
  if (values.help) {
    process.stdout.write(usage);
    return 0;
  }
  const [seconds, rows] = [Number(values.seconds), Number(values.rows)];
  const bench = await Bench.start(rows);
  try {
    const clients = values.clients === undefined ? await saturate(bench) : Number(values.clients);
    const factor = Number(values.factor);
    // The machine's speed may change: what overloads are compared with is measured before, between and after them.
    const calm: Calm = { few: [], peak: [] };
    await bench.compare(clients, calm);
    await bench.set({ admission_enabled: "false" });
    const without = await bench.overload(clients * factor, seconds);
    await bench.compare(clients, calm);
    await bench.set({
      admission_enabled: "true",
      dml_max_inflight_statements: Math.ceil((clients * 2) / 9),
      dml_admission_wait_timeout_ms: admittedWaitMs,
    });
    const withControl = await bench.overload(clients * factor, seconds);
    await bench.set({ dml_max_inflight_statements: 1_024, dml_admission_wait_timeout_ms: 0 });
    await bench.compare(clients, calm);
    const [few, peak] = [together(calm.few), together(calm.peak)];
    return report({ few, peak, without, withControl, clients, factor }, values);
  } finally {
    await bench.stop();
  }
}

function report(
  results: {
    readonly few: Measured;
    readonly peak: Measured;
    readonly without: Overload;
    readonly withControl: Overload;
    readonly clients: number;
    readonly factor: number;
  },
  { enforce }: { readonly enforce: boolean },
): number {
  const { few, peak, without, withControl, clients, factor } = results;
  const peakPerSecond = Math.max(few.perSecond, peak.perSecond);
  const row = (name: string, count: number, measured: Measured): string[] => [
    name,
    String(count),
    grouped(measured.perSecond),
    (measured.perSecond / peakPerSecond).toFixed(2),
    measured.p50Ms.toFixed(1),
    measured.p99Ms.toFixed(1),
    (measured.p99Ms / few.p99Ms).toFixed(1),
    [...measured.errors].map(([code, count]) => `${code}: ${grouped(count)}`).join(", ") || "none",
  ];
  const pressed = ({ growth, leasesLost }: Overload): string[] => [
    growth.toFixed(2),
    String(leasesLost),
  ];
  const heading = ["", "clients", "done/s", "of peak", "p50 ms", "p99 ms", "× few", "refused"];
  console.log(
    table([
      [...heading, "memory ×", "leases lost"],
      row("few", 3, few),
      row("saturated", clients, peak),
      [...row("no admission control", clients * factor, without), ...pressed(without)],
      [...row("admission control", clients * factor, withControl), ...pressed(withControl)],
    ]),
  );
  const holds =
    withControl.perSecond >= limits.goodput * peakPerSecond &&
    withControl.p99Ms <= limits.slowdown * few.p99Ms &&
    [...withControl.errors.keys()].every((code) => code === "53300") &&
    withControl.growth <= limits.growth &&
    withControl.leasesLost === 0;
  console.log(holds ? "\nIt holds what it should." : "\nIt does not hold what it should.");
  return enforce && !holds ? 1 : 0;
}
