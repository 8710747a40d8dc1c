import { setMaxListeners } from "node:events";
import { readFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { parseArgs } from "node:util";
import { runSimulation, type SimRunResult } from "#testing/sim-run.ts";
import { SeedProcess } from "./seed-process.ts";

/**
 * npm run sim: whole clusters in one process, each from one seed, with faults. Prints the one line that
 * replays a failure, and exits with 1.
 */
const help = `Usage: npm run sim -- [options]

Simulates clusters of whole nodes, one per seed: random transactions under crashes, torn writes,
failed syncs, full disks, lost folders, old copies, partitions, stops and clock skew. What clients
saw must be explained by what the stores hold, no acknowledged write may be lost, replicas must be
equal, and after healing every node must take a write within 10 seconds of simulated time. The seeds
of sim/seeds.txt, which once failed, run first. A seed that takes 30 times its simulated time, and
at least five minutes, counts as hanging.

Options:
  --seeds N      how many seeds to run (default 50)
  --from SEED    the first seed (default 1)
  --past N       of the seeds that once failed, only the latest N (default: all)
  --seed SEED    run this one seed and print its trace
  --nodes 3|5    nodes in a cluster (default: 3, every fourth seed 5)
  --seconds S    simulated seconds of faults in each run (default 20)
  --jobs N       how many seeds run side by side (default 1; at most one for each processor)
  --locks        row locks and all isolation levels in each run (default: in every second)
  --help         this text
`;

// As in a node: one statement may wait for the answers of many ranges.
setMaxListeners(0);

function readOptions() {
  const { values } = parseArgs({
    options: {
      seeds: { type: "string", default: "50" },
      from: { type: "string", default: "1" },
      past: { type: "string" },
      seed: { type: "string" },
      nodes: { type: "string" },
      seconds: { type: "string", default: "20" },
      jobs: { type: "string", default: "1" },
      locks: { type: "boolean", default: false },
      help: { type: "boolean", default: false },
    },
  });
  const nodes = values.nodes === undefined ? undefined : wholeNumber("nodes", values.nodes);
  if (nodes !== undefined && nodes !== 3 && nodes !== 5) throw new Error("--nodes must be 3 or 5");
  const isReplay = values.seed !== undefined;
  return {
    help: values.help,
    locks: values.locks,
    isReplay,
    from: wholeNumber(isReplay ? "seed" : "from", values.seed ?? values.from),
    count: isReplay ? 1 : wholeNumber("seeds", values.seeds),
    past: values.past === undefined ? Infinity : wholeNumber("past", values.past),
    nodes,
    seconds: wholeNumber("seconds", values.seconds),
    jobs: Math.min(wholeNumber("jobs", values.jobs), availableParallelism()),
  };
}

function wholeNumber(name: string, text: string): number {
  const value = Number(text);
  if (!Number.isSafeInteger(value) || value < 1) {
    throw new Error(`--${name} must be a whole number from 1, not "${text}"`);
  }
  return value;
}

interface Run {
  readonly seed: number;
  readonly nodes: number;
}

function plannedRuns(options: ReturnType<typeof readOptions>): readonly Run[] {
  const runs = Array.from({ length: options.count }, (_, at) => {
    const seed = options.from + at;
    return { seed, nodes: options.nodes ?? (seed % 4 === 0 ? 5 : 3) };
  });
  return options.isReplay ? runs : [...pastFailures().slice(-options.past), ...runs];
}

function pastFailures(): readonly Run[] {
  return readFileSync(new URL("./seeds.txt", import.meta.url), "utf8")
    .split("\n")
    .filter((line) => line !== "" && !line.startsWith("#"))
    .map((line) => {
      const [seed = "", nodes = ""] = line.split(" ");
      return { seed: wholeNumber("seed", seed), nodes: wholeNumber("nodes", nodes) };
    });
}

async function main(): Promise<number> {
  const options = readOptions();
  if (options.help) {
    process.stdout.write(help);
    return 0;
  }
  const startedAtMs = Date.now();
  let failed = 0;
  let transactions = 0;
  let committed = 0;
  const recoveries: { readonly seed: number; readonly ms: number }[] = [];
  const runs = plannedRuns(options);
  const waiting = runs.values();
  const durationMs = options.seconds * 1_000;
  const work = async (): Promise<void> => {
    const own = new SeedProcess(Math.max(30 * durationMs, 300_000));
    for (const run of waiting) {
      const wanted = { ...run, durationMs, locks: options.locks ? true : undefined };
      const result = await (options.isReplay
        ? runSimulation({ ...wanted, onLine: (line) => process.stdout.write(`${line}\n`) })
        : own.run(wanted));
      transactions += result.transactions;
      committed += result.committed;
      recoveries.push({ seed: run.seed, ms: result.recoveryMs });
      if (result.problems.length > 0) {
        failed++;
        clearProgress();
        report(run, options, result);
      }
      showProgress(recoveries.length, runs.length, failed);
    }
    own.close();
  };
  await Promise.all(Array.from({ length: options.jobs }, work));
  clearProgress();
  const [slowest] = recoveries.toSorted((a, b) => b.ms - a.ms);
  const slowCount = recoveries.filter(({ ms }) => ms > slowRecoveryMs).length;
  const seconds = ((Date.now() - startedAtMs) / 1_000).toFixed(1);
  process.stdout.write(
    `${runs.length - failed} seeds passed, ${failed} failed in ${seconds} s: ` +
      `${transactions} transactions, ${committed} committed, ` +
      `slowest recovery ${((slowest?.ms ?? 0) / 1_000).toFixed(1)} s in seed ${slowest?.seed ?? 0}, ` +
      `${slowCount} above ${slowRecoveryMs / 1_000} s\n`,
  );
  return failed === 0 ? 0 : 1;
}

/** Worth a look, although the bound is higher. */
const slowRecoveryMs = 7_000;
const problemsShown = 5;

function report(
  { seed, nodes }: Run,
  { seconds, locks }: ReturnType<typeof readOptions>,
  { problems }: SimRunResult,
): void {
  process.stdout.write(`seed ${seed} FAILED with ${problems.length} problems\n`);
  for (const problem of problems.slice(0, problemsShown)) process.stdout.write(`  ${problem}\n`);
  const flags = `--seed ${seed} --nodes ${nodes} --seconds ${seconds}${locks ? " --locks" : ""}`;
  process.stdout.write(`replay: npm run sim -- ${flags}\n`);
}

const barWidth = 40;
const seedsPerLine = 100;

function showProgress(done: number, count: number, failed: number): void {
  if (!process.stdout.isTTY) {
    if (done % seedsPerLine === 0) process.stdout.write(`${done}/${count}, ${failed} failed\n`);
    return;
  }
  const filled = Math.round((done / count) * barWidth);
  const bar = `${"█".repeat(filled)}${"░".repeat(barWidth - filled)}`;
  process.stdout.write(`\r${bar} ${done}/${count}${failed > 0 ? `, ${failed} failed` : ""} `);
}

function clearProgress(): void {
  if (process.stdout.isTTY) process.stdout.write("\r\x1b[K");
}

try {
  process.exitCode = await main();
} catch (error) {
  process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n`);
  process.exitCode = 2;
}
