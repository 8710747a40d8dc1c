import { existsSync } from "node:fs";
import { constants } from "node:os";
import { resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { allFaultKinds, faultKinds, type FaultKind } from "#testing/nemesis/faults.ts";
import { runNemesis, type NemesisResult } from "#testing/nemesis/nemesis-run.ts";
import {
  allWorkloadNames,
  largeWorkloadNames,
  type WorkloadName,
} from "#testing/nemesis/workloads/workloads.ts";

const usualWorkloadNames = allWorkloadNames.filter((name) => !largeWorkloadNames.includes(name));

const help = `Usage: npm run nemesis -- [options]

Runs real nodes on this machine, hurts them while SQL clients work through all of them, and holds
what the clients saw against what a serialisable database may show. Linux only; needs npm run build.

Options:
  --minutes N         how long there are faults (default 1)
  --workload A,B      some of ${usualWorkloadNames.join(", ")} (default all of these),
                      or of those with large statements: ${largeWorkloadNames.join(", ")}
  --faults A,B        some of the list below, or none (default all)
  --every-fault       go on, for up to 5 minutes more, until each of them has taken place
  --seed N            draws of clients and faults (default: from the clock)
  --nodes N           3 to 7 (default 3)
  --delay-ms N        how long each message between nodes takes, up to 200 (default 0)
  --link-mbit N       how many megabits a second go from one node to another (default: no limit)
  --base-port N       first of 300 ports (default 31000)
  --other-release F   the built holo-fusion.mjs of another release; nodes begin with it, change between
                      both, and run this one in the end. For faults of its own, see --faults
  --set NAME=VALUE    a variable for the nodes; may be repeated. Ranges are small unless set otherwise
  --quiet             no line for each fault
  --help              this text

Faults:
${allFaultKinds.map((kind) => `  ${kind.padEnd(10)} ${faultKinds[kind]}`).join("\n")}

Exit code 0: nothing wrong; 1: something is, and history, findings, logs and data are kept; 2: wrong option.
`;

class WrongOption extends Error {
  override readonly name = "WrongOption";
}

function readOptions() {
  const { values } = parseArgs({
    options: {
      minutes: { type: "string", default: "1" },
      workload: { type: "string", default: usualWorkloadNames.join(",") },
      faults: { type: "string", default: allFaultKinds.join(",") },
      "every-fault": { type: "boolean", default: false },
      seed: { type: "string" },
      nodes: { type: "string", default: "3" },
      "delay-ms": { type: "string", default: "0" },
      "link-mbit": { type: "string" },
      "base-port": { type: "string", default: "31000" },
      "other-release": { type: "string" },
      set: { type: "string", multiple: true, default: [] },
      quiet: { type: "boolean", default: false },
      help: { type: "boolean", default: false },
    },
  });
  return {
    help: values.help,
    quiet: values.quiet,
    minutes: numberBetween("minutes", values.minutes, 0.05, 10_000),
    workloads: chosen<WorkloadName>("workload", values.workload, allWorkloadNames),
    faults: values.faults === "none" ? [] : chosen("faults", values.faults, allFaultKinds),
    meetsAllFaults: values["every-fault"],
    seed: numberBetween("seed", values.seed ?? String(Date.now() % 1_000_000), 0, 2 ** 50),
    nodes: numberBetween("nodes", values.nodes, 3, 7),
    delayMs: numberBetween("delay-ms", values["delay-ms"], 0, 200),
    megabitsPerSecond:
      values["link-mbit"] === undefined
        ? undefined
        : numberBetween("link-mbit", values["link-mbit"], 1, 10_000),
    otherRelease: programOf(values["other-release"]),
    settings: Object.fromEntries(values.set.map(setting)),
    basePort: numberBetween("base-port", values["base-port"], 1_024, 65_000),
  };
}

function numberBetween(name: string, text: string, low: number, high: number): number {
  const value = Number(text);
  if (text !== "" && value >= low && value <= high) return value;
  throw new WrongOption(`--${name} must be a number from ${low} to ${high}, not "${text}"`);
}

function programOf(path: string | undefined): string | undefined {
  if (path === undefined) return undefined;
  if (existsSync(path)) return resolve(path);
  throw new WrongOption(`--other-release: there is no file ${path}`);
}

function setting(text: string): readonly [string, string] {
  const [, name, value] = /^([A-Z_]+)=(.*)$/.exec(text) ?? [];
  if (name !== undefined && value !== undefined) return [name, value];
  throw new WrongOption(`--set takes NAME=VALUE, not "${text}"`);
}

function chosen<Name extends string>(
  option: string,
  text: string,
  all: readonly Name[],
): readonly Name[] {
  return text.split(",").map((word) => {
    const name = all.find((each) => each === word);
    if (name !== undefined) return name;
    throw new WrongOption(`--${option}: ${word} is none of ${all.join(", ")}`);
  });
}

async function main(): Promise<number> {
  const options = readOptions();
  if (options.help) {
    process.stdout.write(help);
    return 0;
  }
  const {
    seed,
    workloads,
    faults,
    meetsAllFaults,
    nodes,
    basePort,
    delayMs,
    megabitsPerSecond,
    minutes,
    settings,
    otherRelease,
  } = options;
  const replay = `npm run nemesis -- --seed ${seed} --minutes ${minutes} --nodes ${nodes} --workload ${workloads.join(",")} --faults ${faults.join(",") || "none"}${meetsAllFaults ? " --every-fault" : ""}${delayMs === 0 ? "" : ` --delay-ms ${delayMs}`}${megabitsPerSecond === undefined ? "" : ` --link-mbit ${megabitsPerSecond}`}${otherRelease === undefined ? "" : ` --other-release ${otherRelease}`}${Object.entries(
    settings,
  )
    .map(([name, value]) => ` --set ${name}=${value}`)
    .join("")}`;
  process.stdout.write(`${replay}\n`);
  const artefacts = fileURLToPath(
    new URL(`../../../test-results/nemesis/seed-${seed}`, import.meta.url),
  );
  const result = await runNemesis(
    {
      seed,
      workloads,
      faults: faults satisfies readonly FaultKind[],
      meetsAllFaults,
      nodes,
      basePort,
      links: { delayMs, megabitsPerSecond },
      settings,
      otherRelease,
      durationMs: minutes * 60_000,
      log: (line) => {
        if (!options.quiet) process.stdout.write(`${line}\n`);
      },
    },
    artefacts,
  );
  report(result);
  const isWrong = result.artefacts !== undefined;
  if (isWrong) process.stdout.write(`again: ${replay}\nkept: ${result.artefacts}\n`);
  return isWrong ? 1 : 0;
}

const findingsShown = 5;

function report({ workloads, complaints, ledger, faultCounts, recoveryMs }: NemesisResult): void {
  const out = (line: string) => process.stdout.write(`${line}\n`);
  out("");
  out(`${"workload".padEnd(14)}${"steps".padStart(8)}  result`);
  for (const { name, attempts, findings } of workloads) {
    out(`${name.padEnd(14)}${String(attempts).padStart(8)}  ${verdictOn(findings)}`);
  }
  const { committed, aborted, unknown, errors } = ledger;
  out(`\ntransactions: ${committed} committed, ${aborted} aborted, ${unknown} of unknown outcome`);
  const counted = (counts: ReadonlyMap<string, number>) =>
    [...counts]
      .sort(([, a], [, b]) => b - a)
      .map(([name, count]) => `${name} ${count}`)
      .join(", ") || "none";
  out(`errors: ${counted(errors)}`);
  out(`faults: ${counted(faultCounts)}; recovered in ${(recoveryMs / 1_000).toFixed(1)} s`);
  for (const { name, findings } of workloads) {
    for (const { anomaly, detail } of findings?.slice(0, findingsShown) ?? []) {
      out(`WRONG ${name}: ${anomaly}: ${detail}`);
    }
  }
  for (const complaint of complaints) out(`WRONG ${complaint}`);
}

function verdictOn(findings: NemesisResult["workloads"][number]["findings"]): string {
  if (findings === undefined) return "not checked: its last reads are missing";
  if (findings.length === 0) return "nothing wrong";
  return `${findings.length} found: ${[...new Set(findings.map(({ anomaly }) => anomaly))].join(", ")}`;
}

// A run cleans up as the process exits, which a signal alone would skip.
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
  process.on(signal, () => process.exit(128 + constants.signals[signal]));
}

try {
  process.exitCode = await main();
} catch (error) {
  const isUsage = error instanceof WrongOption || (error instanceof Error && "code" in error);
  process.stderr.write(`nemesis: ${error instanceof Error ? error.message : String(error)}\n`);
  process.exitCode = isUsage ? 2 : 1;
}
