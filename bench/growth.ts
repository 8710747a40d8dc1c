import { parseArgs } from "node:util";
import pg from "pg";
import { chosenWorks } from "./chosen-works.ts";
import { growthWorks, type GrowthWork } from "./growth-works.ts";
import { grouped, median, table } from "./statistics.ts";
import { calm, startHoloFusion, startPostgres, type HoloCluster, type Target } from "./targets.ts";

/** Ten times the work may take this many times as long, whatever PostgreSQL does. */
const factorMax = 13;

/** How much faster than PostgreSQL's time may grow. */
const marginMax = 1.3;

const usage = `Usage: npm run bench -- growth [options]

How many times as long work takes when there is ten times as much of it, or ten times as much beside it: on three nodes and
on one PostgreSQL, in one run. Each piece of work is first done once to warm up.

  --only L       comma list of: ${growthWorks.map(({ name }) => name).join(", ")}
  --scale X      multiplies all sizes (default 1)
  --rounds N     (default 1)
  --port N       the first of 40 ports that it uses (default 26800)
  --enforce      exit 1 where a factor is above ${factorMax}, or above ${marginMax} times PostgreSQL's
`;

/** Milliseconds at both sizes. */
interface Times {
  readonly small: number;
  readonly large: number;
}

interface Result {
  readonly work: GrowthWork;
  readonly line: string;
  readonly ours: Times;
  readonly theirs: Times;
}

function factorOf({ small, large }: Times): number {
  return large / small;
}

/** Work that takes less time when there is more beside it takes as long, but for noise. */
function limitFor(theirs: Times): number {
  return Math.min(factorMax, marginMax * Math.max(1, factorOf(theirs)));
}

/** A size that fails has no time, and so no factor that is small enough. */
function isHeld({ ours, theirs }: Result): boolean {
  return factorOf(ours) <= limitFor(theirs);
}

async function measureOnce(
  work: GrowthWork,
  target: Target,
  { size, holo }: { readonly size: number; readonly holo: HoloCluster },
): Promise<readonly number[]> {
  const { name, url } = target;
  await calm(holo);
  const client = new pg.Client({ connectionString: url });
  await client.connect();
  try {
    return await work.measure({ client, target, calm: () => calm(holo) }, size);
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    process.stderr.write(`${work.name} with ${size} ${work.unit} fails on ${name}: ${reason}\n`);
    return work.lines.map(() => NaN);
  } finally {
    await client.end();
  }
}

async function measure(
  work: GrowthWork,
  target: Target,
  {
    size,
    rounds,
    holo,
  }: { readonly size: number; readonly rounds: number; readonly holo: HoloCluster },
): Promise<readonly Times[]> {
  const small: (readonly number[])[] = [];
  const large: (readonly number[])[] = [];
  await measureOnce(work, target, { size, holo });
  for (let round = 1; round <= rounds; round++) {
    small.push(await measureOnce(work, target, { size, holo }));
    large.push(await measureOnce(work, target, { size: size * 10, holo }));
  }
  const middle = (figures: readonly (readonly number[])[], at: number): number =>
    median(figures.map((figure) => figure[at] ?? NaN));
  return work.lines.map((_, at) => ({ small: middle(small, at), large: middle(large, at) }));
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
      only: { type: "string" },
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
        const options = { size, rounds: Number(values.rounds), holo };
        const ours = await measure(work, holo, options);
        const theirs = await measure(work, postgres, options);
        for (const [at, line] of work.lines.entries()) {
          const none = { small: NaN, large: NaN };
          results.push({ work, line, ours: ours[at] ?? none, theirs: theirs[at] ?? none });
        }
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
          factorOf(ours).toFixed(1),
          factorOf(theirs).toFixed(1),
          limitFor(theirs).toFixed(1),
          isHeld(result) ? "" : "missed",
        ];
      }),
    ]),
  );
  return values.enforce && !results.every(isHeld) ? 1 : 0;
}
