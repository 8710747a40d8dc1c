import { parseArgs } from "node:util";
import { chosenWorks } from "./chosen-works.ts";
import { clients, restart, works, type Line, type Work } from "./beside-works.ts";
import { wasInterrupted } from "./interruption.ts";
import { grouped, meansOf, median, table } from "./statistics.ts";
import { calm, startHoloFusion, startPostgres, type HoloCluster, type Target } from "./targets.ts";

const usage = `Usage: npm run bench -- beside [options]

How fast common work is on three nodes, beside PostgreSQL in the same run: reads beside one server, writes beside one that waits
for one of two synchronous standbys. Both do each piece of work in turn; within a round of reads, they take turns each second.
The ratio is HoloFusion's speed as a multiple of the other's, as the median of the rounds.

  --only L       comma list of: ${works.map(({ name }) => name).join(", ")}
  --rounds N     (default 3)
  --seconds N    length of one load of ${clients} clients (default 10)
  --enforce      exit 1 also where less than the wanted speed is reached
`;

/** A node goes on compiling the code of a transaction block for most of this time. PostgreSQL only has to fill its caches. */
const secondsWarmUp = { holo: 15, other: 5 };

interface Result {
  readonly line: Line;
  readonly ours: number;
  readonly theirs: number;
  /** The median of those of the rounds. */
  readonly ratio: number;
}

function isReached({ line, ours, ratio }: Result): boolean {
  return ratio >= (line.ratioMin ?? 0) && ours >= (line.figureMin ?? 0);
}

/** Each server is started when the first piece of work needs it. */
class Servers {
  readonly #started = new Map<string, Target>();
  readonly holo: HoloCluster;

  constructor(holo: HoloCluster) {
    this.holo = holo;
  }

  async beside(kind: Work["beside"]): Promise<Target> {
    if (typeof kind === "function") return this.holo;
    const known = this.#started.get(kind);
    if (known !== undefined) return known;
    const target = await startPostgres(kind, kind === "single" ? 26_700 : 26_710);
    this.#started.set(kind, target);
    return target;
  }

  async stop(): Promise<void> {
    for (const target of this.#started.values()) await target.stop();
    await this.holo.stop();
  }
}

async function compare(
  work: Work,
  servers: Servers,
  options: { readonly rounds: number; readonly seconds: number },
): Promise<readonly Result[]> {
  const { holo } = servers;
  const other = await servers.beside(work.beside);
  const measureOther = typeof work.beside === "function" ? work.beside : work.measure;
  for (const target of new Set([holo, other])) await work.prepare?.(target);
  await calm(holo);
  await work.arrange?.(holo);
  if (work.lines.some(({ unit }) => unit === "tps")) {
    await work.measure(holo, secondsWarmUp.holo);
    await measureOther(other, secondsWarmUp.other);
  }
  const ours: (readonly number[])[] = [];
  const theirs: (readonly number[])[] = [];
  const turns = work.isReadOnly === true ? options.seconds : 1;
  const seconds = options.seconds / turns;
  for (let turn = 0; turn < options.rounds * turns; turn++) {
    if (turn % turns === 0)
      process.stderr.write(`${work.name}: round ${turn / turns + 1} of ${options.rounds}\n`);
    // Neither is always the first, in case the machine gets faster or slower.
    const isSecond = turn % 2 === 1;
    if (isSecond) theirs.push(await measureOther(other, seconds));
    if (work.restarts === true) await restart(holo);
    ours.push(await work.measure(holo, seconds));
    if (work.isReadOnly !== true) await calm(holo);
    if (!isSecond) theirs.push(await measureOther(other, seconds));
  }
  return work.lines.map((line, at) => {
    const ofRounds = (all: readonly (readonly number[])[]) =>
      meansOf(
        all.map((figures) => figures[at] ?? NaN),
        turns,
      );
    const [own, others] = [ofRounds(ours), ofRounds(theirs)];
    const ratios = own.map((figure, round) => {
      const ratio = figure / (others[round] ?? NaN);
      return line.unit === "ms" ? 1 / ratio : ratio;
    });
    return { line, ours: median(own), theirs: median(others), ratio: median(ratios) };
  });
}

function figure(value: number, { unit }: Line): string {
  return `${unit === "ms" && value < 100 ? value.toFixed(2) : grouped(value)} ${unit}`;
}

function wanted({ ratioMin, figureMin, unit }: Line): string {
  if (ratioMin !== undefined) return ratioMin.toFixed(2);
  return figureMin === undefined ? "" : `${grouped(figureMin)} ${unit}`;
}

function cellsOf(result: Result): string[] {
  const { line, ours, theirs, ratio } = result;
  return [
    line.name,
    figure(ours, line),
    figure(theirs, line),
    ratio.toFixed(2),
    wanted(line),
    isReached(result) ? "" : "missed",
  ];
}

/** Measures all of it; resolves to the exit code. */
export async function beside(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      only: { type: "string", multiple: true },
      rounds: { type: "string", default: "3" },
      seconds: { type: "string", default: "10" },
      enforce: { type: "boolean", default: false },
      help: { type: "boolean", default: false },
    },
  });
  if (values.help) {
    process.stdout.write(usage);
    return 0;
  }
  const chosen = chosenWorks(works, { bench: "beside", only: values.only, usage });
  if (chosen === undefined) return 2;
  const servers = new Servers(await startHoloFusion(26_600));
  const results: Result[] = [];
  let hasFailed = false;
  try {
    for (const work of chosen) {
      const options = { rounds: Number(values.rounds), seconds: Number(values.seconds) };
      // What was measured until then is worth seeing.
      try {
        for (const result of await compare(work, servers, options)) {
          results.push(result);
          process.stderr.write(`${cellsOf(result).join(" | ")}\n`);
        }
      } catch (error) {
        if (wasInterrupted()) throw error;
        hasFailed = true;
        process.stderr.write(
          `${work.name} failed: ${error instanceof Error ? error.message : String(error)}\n`,
        );
      }
    }
  } finally {
    await servers.stop();
  }
  console.log(
    table([["work", "HoloFusion", "beside it", "ratio", "wanted", ""], ...results.map(cellsOf)]),
  );
  return hasFailed || (values.enforce && !results.every(isReached)) ? 1 : 0;
}
