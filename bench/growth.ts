import { parseArgs } from "node:util";
import pg from "pg";
import { chosenWorks } from "./chosen-works.ts";
import { growthWorks, type GrowthWork, type Session } from "./growth-works.ts";
import { grouped, median, table } from "./statistics.ts";
import { calm, startHoloFusion, startPostgres, type HoloCluster, type Target } from "./targets.ts";

/** Ten times the work may take this many times as long, whatever PostgreSQL does. */
const factorMax = 13;

/** How much faster than PostgreSQL's time may grow. */
const marginMax = 1.3;

const usage = `Usage: npm run bench -- growth [options]

How many times as long work takes when there is ten times as much of it, or ten times as much beside it: on three nodes and
on one PostgreSQL, in one run. Each piece of work is first done once to warm up. Then the sizes and the databases take
turns, since a machine's speed changes within seconds. A factor is the median of those of the turns.

  --only L       comma list of: ${growthWorks.map(({ name }) => name).join(", ")}
  --scale X      multiplies all sizes (default 1)
  --rounds N     multiplies the turns (default 1)
  --port N       the first of 40 ports that it uses (default 26800)
  --enforce      exit 1 where a factor is above ${factorMax}, or above ${marginMax} times PostgreSQL's
`;

/** Medians over the turns: of the milliseconds at both sizes, and of their quotients. */
interface Times {
  readonly small: number;
  readonly large: number;
  readonly factor: number;
}

interface Result {
  readonly work: GrowthWork;
  readonly line: string;
  readonly ours: Times;
  readonly theirs: Times;
}

/** Work that takes less time when there is more beside it takes as long, but for noise. */
function limitFor(theirs: Times): number {
  return Math.min(factorMax, marginMax * Math.max(1, theirs.factor));
}

/** A size that fails has no time, and so no factor that is small enough. */
function isHeld({ ours, theirs }: Result): boolean {
  return ours.factor <= limitFor(theirs);
}

/** One size of a work on one database. Once it has failed, it has no times. */
class Series {
  readonly #work: GrowthWork;
  readonly #size: number;
  readonly #schema: string;
  readonly #session: Session;
  readonly #turns: (readonly number[])[] = [];
  #hasFailed = false;

  constructor(work: GrowthWork, size: number, { target, calm }: Omit<Session, "client">) {
    this.#work = work;
    this.#size = size;
    this.#schema = `${work.name}_${size}`;
    const url = `${target.url}?options=${encodeURIComponent(`-c search_path=${this.#schema}`)}`;
    const client = new pg.Client({ connectionString: url });
    this.#session = { client, target: { ...target, url }, calm };
  }

  async prepare(): Promise<void> {
    const { client, calm } = this.#session;
    await client.connect();
    await client.query(`CREATE SCHEMA ${this.#schema}`);
    if (this.#work.prepare === undefined) return;
    await this.#attempt(this.#work.prepare);
    await calm();
  }

  async warmUp(): Promise<void> {
    await this.takeTurn();
    this.#turns.length = 0;
  }

  async takeTurn(): Promise<void> {
    this.#turns.push((await this.#attempt(this.#work.measure)) ?? []);
    if (this.#work.leavesWork) await this.#session.calm();
  }

  /** One for each turn. */
  timesMs(line: number): readonly number[] {
    return this.#turns.map((times) => (this.#hasFailed ? NaN : (times[line] ?? NaN)));
  }

  close(): Promise<void> {
    return this.#session.client.end();
  }

  async #attempt<Value>(
    step: (session: Session, size: number) => Promise<Value>,
  ): Promise<Value | undefined> {
    try {
      return this.#hasFailed ? undefined : await step(this.#session, this.#size);
    } catch (error) {
      const { name, unit } = this.#work;
      const reason = error instanceof Error ? error.message : String(error);
      process.stderr.write(
        `${name} with ${this.#size} ${unit} fails on ${this.#session.target.name}: ${reason}\n`,
      );
      this.#hasFailed = true;
      return undefined;
    }
  }
}

function timesOf([small, large]: readonly [Series, Series], line: number): Times {
  const [smallMs, largeMs] = [small.timesMs(line), large.timesMs(line)];
  const factors = largeMs.map((ms, turn) => ms / (smallMs[turn] ?? NaN));
  return { small: median(smallMs), large: median(largeMs), factor: median(factors) };
}

async function measure(
  work: GrowthWork,
  { holo, postgres }: { readonly holo: HoloCluster; readonly postgres: Target },
  { size, rounds }: { readonly size: number; readonly rounds: number },
): Promise<readonly Result[]> {
  const bothSizes = (database: Omit<Session, "client">) =>
    [new Series(work, size, database), new Series(work, 10 * size, database)] as const;
  const ours = bothSizes({ target: holo, calm: () => calm(holo) });
  const theirs = bothSizes({ target: postgres, calm: () => Promise.resolve() });
  const all = [...ours, ...theirs];
  try {
    for (const series of all) await series.prepare();
    for (const [small] of [ours, theirs]) await small.warmUp();
    for (let turn = 0; turn < work.turns * rounds; turn++) {
      for (const series of all) await series.takeTurn();
    }
  } finally {
    await Promise.all(all.map((series) => series.close()));
  }
  return work.lines.map((line, at) => ({
    work,
    line,
    ours: timesOf(ours, at),
    theirs: timesOf(theirs, at),
  }));
}

function shown(times: Times): string {
  const ms = (value: number): string => {
    if (Number.isNaN(value)) return "fails";
    return value < 100 ? value.toFixed(2) : grouped(value);
  };
  return `${ms(times.small)} → ${ms(times.large)}`;
}

/** Measures all of it; resolves to the exit code. */
export async function growth(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      only: { type: "string", multiple: true },
      scale: { type: "string", default: "1" },
      rounds: { type: "string", default: "1" },
      port: { type: "string", default: "26800" },
      enforce: { type: "boolean", default: false },
      help: { type: "boolean", default: false },
    },
  });
  if (values.help) {
    process.stdout.write(usage);
    return 0;
  }
  const chosen = chosenWorks(growthWorks, { bench: "growth", only: values.only, usage });
  if (chosen === undefined) return 2;
  const port = Number(values.port);
  const holo = await startHoloFusion(port, { HOLO_FUSION_DML_MAX_SCAN_ROWS: "10000000" });
  const results: Result[] = [];
  try {
    const postgres = await startPostgres("single", port + 30);
    try {
      for (const work of chosen) {
        const startedAt = performance.now();
        const size = Math.max(1, Math.round(work.size * Number(values.scale)));
        const rounds = Number(values.rounds);
        results.push(...(await measure(work, { holo, postgres }, { size, rounds })));
        const tookSeconds = (performance.now() - startedAt) / 1_000;
        process.stderr.write(`${work.name}: measured in ${tookSeconds.toFixed(1)} s\n`);
      }
    } finally {
      await postgres.stop();
    }
  } finally {
    await holo.stop();
  }
  console.log(
    table([
      ["work", "N", "HoloFusion, ms", "PostgreSQL, ms", "factor here", "there", "limit", ""],
      ...results.map((result) => {
        const { work, line, ours, theirs } = result;
        return [
          line,
          `${grouped(work.size * Number(values.scale))} ${work.unit}`,
          shown(ours),
          shown(theirs),
          ours.factor.toFixed(1),
          theirs.factor.toFixed(1),
          limitFor(theirs).toFixed(1),
          isHeld(result) ? "" : "missed",
        ];
      }),
    ]),
  );
  return values.enforce && !results.every(isHeld) ? 1 : 0;
}
