import { setMaxListeners } from "node:events";
import { statSync } from "node:fs";
import { parseArgs } from "node:util";
import { clusterSubject } from "#testing/random-sql/cluster-subject.ts";
import { runMigrations } from "#testing/random-sql/migration-run.ts";
import { runMutants, type MutantFinding } from "#testing/random-sql/mutants.ts";
import { compareProgram } from "#testing/random-sql/random-comparison.ts";
import { RandomProgram } from "#testing/random-sql/random-program.ts";
import { compareSessions } from "#testing/random-sql/session-comparison.ts";
import { slowCalls } from "#testing/random-sql/slow-calls.ts";
import { filesBelow, readStatements } from "#testing/random-sql/suite-statements.ts";
import { ThresholdComparison } from "#testing/random-sql/threshold-comparison.ts";
import { callScript, valueScripts } from "#testing/random-sql/value-statements.ts";

/** npm run random-sql: random statements beside PostgreSQL, and mutated ones on their own. */
const help = `Usage: npm run random-sql -- compare|sessions [--seeds N] [--from SEED] [--statements N] [--cluster]
       npm run random-sql -- migrations [--seeds N] [--from SEED]
       npm run random-sql -- mutate [--seed N] [--mutants N] [--from N] FILE|FOLDER...
       npm run random-sql -- calls [--seed N]
       npm run random-sql -- thresholds [--groups LIST] [--seeds N] [--from SEED] [--cluster] [--parameters] [FILE|FOLDER...]

compare     Makes a schema, rows, queries and changes from each seed, runs them here and on the PostgreSQL of
            HOLO_TEST_POSTGRES_URL, and shows each statement whose rows, columns, tag or SQLSTATE differ.
sessions    The same for two clients on two nodes, which mix settings, schema changes, savepoints, cursors and
            prepared statements. It shows the first difference of a seed, after all statements before it.
migrations  Changes the schema of a simulated cluster while clients write at all isolation levels. It shows lost
            writes, wrong reads, indexes and constraints that do not fit the rows, hangs and unexpected errors.
mutate      Runs the statements of the files (.sql, sqllogictest, or JSON lines with a member "sql"), and before each
            of them mutants of it. It shows those that hang, end the process or get an internal error (XX000).
calls       Calls each function and operator with arguments of some 60 kB, and shows those that take over 0.7 s for an
            answer or 3 s for an error, or fail without an SQLSTATE.
thresholds  Runs statements on the engine as it is, and on one that takes the paths of large values, texts and results
            for small ones too. It shows answers that differ. Without files, the statements are conversions of many
            types, and for each seed calls of all functions and a random program.

  --seeds N        how many seeds to compare (default 10)
  --from N         the first seed, or the first file (default 1)
  --statements N   for each seed, after its schema and rows (default 160)
  --cluster        on three simulated nodes, with pauses, splits, merges and moving leases between the statements
  --seed N         draws of the mutations and arguments (default 1)
  --mutants N      of each statement (default 3)
  --groups LIST    of thresholds: values, texts, plans, rows, writes, memory, ranges, storage (default all)
  --parameters     for thresholds: most constants are sent as parameters
  --minutes N      begin nothing new after this time (default 5)
  --help           this text

Exit code 0: nothing found; 1: something was; 2: wrong option.
`;

// As in a node: one statement may wait for the answers of many ranges.
setMaxListeners(0);

class WrongOption extends Error {
  override readonly name = "WrongOption";
}

function readOptions() {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      seeds: { type: "string", default: "10" },
      from: { type: "string", default: "1" },
      statements: { type: "string", default: "160" },
      cluster: { type: "boolean", default: false },
      seed: { type: "string", default: "1" },
      mutants: { type: "string", default: "3" },
      parameters: { type: "boolean", default: false },
      groups: { type: "string", default: "all" },
      minutes: { type: "string", default: "5" },
      help: { type: "boolean", default: false },
    },
  });
  const [command, ...paths] = positionals;
  if (values.cluster && !["compare", "sessions", "thresholds"].includes(command ?? "")) {
    throw new WrongOption("--cluster is for compare, sessions and thresholds");
  }
  return {
    help: values.help,
    cluster: values.cluster,
    command,
    paths,
    groups: values.groups,
    parameters: values.parameters,
    seeds: positive("seeds", values.seeds),
    from: positive("from", values.from),
    statements: positive("statements", values.statements),
    seed: positive("seed", values.seed),
    mutants: positive("mutants", values.mutants),
    untilMs: performance.now() + positive("minutes", values.minutes) * 60_000,
  };
}

type Options = ReturnType<typeof readOptions>;

function positive(name: string, text: string): number {
  const value = Number(text);
  if (value > 0 && value <= 2 ** 50) return value;
  throw new WrongOption(`--${name} must be a number above 0, not "${text}"`);
}

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

function add(counts: Map<string, number>, more: Iterable<readonly [string, number]>): void {
  for (const [name, count] of more) counts.set(name, (counts.get(name) ?? 0) + count);
}

function shown(counts: ReadonlyMap<string, number>): string {
  const sorted = [...counts].sort(([, left], [, right]) => right - left);
  return sorted.map(([name, count]) => `${name} ${count}`).join(", ");
}

async function compare(
  { seeds, from, statements, cluster, untilMs }: Options,
  compareSeed: typeof compareProgram,
): Promise<number> {
  const url = process.env["HOLO_TEST_POSTGRES_URL"];
  if (url === undefined) throw new WrongOption("HOLO_TEST_POSTGRES_URL must name a PostgreSQL 15");
  const codes = new Map<string, number>();
  let count = 0;
  let differenceCount = 0;
  let seed = from;
  for (; seed < from + seeds && performance.now() < untilMs; seed++) {
    const result = await compareSeed(url, seed, statements, cluster ? clusterSubject : undefined);
    count += result.statements;
    differenceCount += result.differences.length;
    add(codes, result.codes);
    for (const { sql, expected, actual } of result.differences) {
      print(`\nseed ${seed}: ${sql}\nPostgreSQL: ${expected}\nhere: ${actual}`);
    }
  }
  print(`\nseeds ${from} to ${seed - 1}: ${count} statements, ${differenceCount} differences`);
  print(`PostgreSQL's SQLSTATEs: ${shown(codes)}`);
  return differenceCount === 0 ? 0 : 1;
}

async function migrations({ seeds, from, untilMs }: Options): Promise<number> {
  const codes = new Map<string, number>();
  let [seed, failed] = [from, 0];
  for (; seed < from + seeds && performance.now() < untilMs; seed++) {
    const { problem, history, outcomes } = await runMigrations(seed);
    add(codes, outcomes);
    if (problem === undefined) continue;
    failed++;
    if (seeds === 1) print(history.join("\n"));
    print(`seed ${seed}: ${problem}`);
  }
  print(
    `seeds ${from} to ${seed - 1}: ${failed} failed; --seeds 1 shows a failed one's statements`,
  );
  print(`Outcomes: ${shown(codes)}`);
  return failed === 0 ? 0 : 1;
}

function filesOf(paths: readonly string[]): readonly string[] {
  return paths.flatMap((path) => (statSync(path).isDirectory() ? filesBelow(path) : [path]));
}

/** How many findings of the same place are shown. */
const shownPerPlace = 3;

async function mutate({ paths, from, seed, mutants, untilMs }: Options): Promise<number> {
  if (paths.length === 0) throw new WrongOption("mutate needs files or folders with statements");
  const files = filesOf(paths).slice(from - 1);
  const places = new Map<string, number>();
  const onFinding = ({ kind, file, sql, why }: MutantFinding) => {
    const place = why.split("\n").slice(0, 4).join("\n");
    add(places, [[place, 1]]);
    if ((places.get(place) ?? 0) > shownPerPlace) return;
    print(`\n${kind} in ${file}: ${sql}\n${place}`);
  };
  const result = await runMutants({
    seed,
    files,
    mutantsPerStatement: mutants,
    untilMs,
    onFinding,
  });
  print(`\n${result.statements} statements; the next file is --from ${from + result.filesDone}`);
  print(`SQLSTATEs: ${shown(result.codes)}`);
  return places.size === 0 ? 0 : 1;
}

function calls({ seed, untilMs }: Options): number {
  let [count, slowCount] = [0, 0];
  for (const slow of slowCalls(seed, untilMs)) {
    count++;
    if (slow === undefined) continue;
    slowCount++;
    print(`${slow.call}: ${slow.why}`);
  }
  const cut = performance.now() > untilMs ? "; --minutes was too short for the others" : "";
  print(`${count} signatures, ${slowCount} with findings${cut}`);
  return slowCount === 0 ? 0 : 1;
}

function* scriptsOf({
  paths,
  from,
  seeds,
  statements,
}: Options): Iterable<readonly [name: string, statements: readonly string[]]> {
  for (const file of filesOf(paths).slice(from - 1)) yield [file, readStatements(file)];
  if (paths.length > 0) return;
  yield* valueScripts();
  for (let seed = from; seed < from + seeds; seed++) {
    yield [`calls of seed ${seed}`, callScript(seed)];
    const program = new RandomProgram(seed).statements(statements);
    yield [`program of seed ${seed}`, Array.from(program, ({ sql }) => sql)];
  }
}

/** Of one script; later ones often follow from the first. */
const differencesShownMax = 4;

async function thresholds(options: Options): Promise<number> {
  const comparison = new ThresholdComparison(options.groups);
  let [count, differenceCount] = [0, 0];
  for (const [name, statements] of scriptsOf(options)) {
    if (performance.now() > options.untilMs) break;
    const clusterSeed = options.cluster ? options.seed + count : undefined;
    const differences = await comparison.differences({
      statements,
      clusterSeed,
      hasParameters: options.parameters,
    });
    count += statements.length;
    differenceCount += differences.length;
    for (const { sql, expected, actual } of differences.slice(0, differencesShownMax)) {
      let same = 0;
      while (same < expected.length && expected[same] === actual[same]) same++;
      const start = same === expected.length ? 0 : Math.max(0, same - 60);
      const [ordinary, small] = [expected, actual].map((text) => text.slice(start, start + 400));
      print(`\n${name}: ${sql}\nordinary: ${ordinary}\nsmall: ${small}`);
    }
  }
  comparison.close();
  print(`\n${count} statements, ${differenceCount} differences`);
  return differenceCount === 0 ? 0 : 1;
}

async function main(): Promise<number> {
  const options = readOptions();
  if (options.help) {
    process.stdout.write(help);
    return 0;
  }
  if (options.command === "compare") return compare(options, compareProgram);
  if (options.command === "sessions") return compare(options, compareSessions);
  if (options.command === "migrations") return migrations(options);
  if (options.command === "mutate") return mutate(options);
  if (options.command === "calls") return calls(options);
  if (options.command === "thresholds") return thresholds(options);
  throw new WrongOption(
    "say compare, sessions, migrations, mutate, calls or thresholds; --help tells more",
  );
}

try {
  process.exitCode = await main();
} catch (error) {
  const isUsage = error instanceof WrongOption || (error instanceof Error && "code" in error);
  process.stderr.write(`random-sql: ${error instanceof Error ? error.message : String(error)}\n`);
  process.exitCode = isUsage ? 2 : 1;
}
