import { existsSync } from "node:fs";
import { join } from "node:path";
import { background } from "./background.ts";
import { beside } from "./beside.ts";
import { canary } from "./canary.ts";
import { consoleMemory } from "./console-memory.ts";
import { drain } from "./drain.ts";
import { failover } from "./failover.ts";
import { growth } from "./growth.ts";
import { idle } from "./idle.ts";
import { endAllWhenInterrupted, wasInterrupted } from "./interruption.ts";
import { ingestSplits } from "./ingest-splits.ts";
import { largeTable } from "./large-table.ts";
import { manyRanges } from "./many-ranges.ts";
import { onlineIndex } from "./online-index.ts";
import { overload } from "./overload.ts";
import { pausedNode } from "./paused-node.ts";
import { pgbench } from "./pgbench.ts";
import { rollingUpgrade } from "./rolling-upgrade.ts";
import { root } from "./process.ts";
import { salesFacts } from "./sales-facts.ts";
import { sequentialKeys } from "./sequential-keys.ts";
import { slo } from "./slo.ts";
import { stalls } from "./stalls.ts";
import { twoRanges } from "./two-ranges.ts";

const benchmarks: Readonly<Record<string, (args: readonly string[]) => Promise<number>>> = {
  slo,
  canary,
  beside,
  growth,
  "large-table": largeTable,
  pgbench,
  "sales-facts": salesFacts,
  idle,
  failover,
  drain,
  "paused-node": pausedNode,
  "ingest-splits": ingestSplits,
  "two-ranges": twoRanges,
  "sequential-keys": sequentialKeys,
  "many-ranges": manyRanges,
  overload,
  "online-index": onlineIndex,
  background,
  stalls,
  "console-memory": consoleMemory,
  "rolling-upgrade": rollingUpgrade,
};

const usage = `Usage: npm run bench -- NAME [options]

  slo           the runbook's service levels for reads, updates and a mix; a gate of releases
  canary        the runbook's ingest canary with a split in the middle; a gate of releases
  beside        how fast common work is beside PostgreSQL, with the speed that is wanted
  growth        how much longer ten times the work takes, beside PostgreSQL
  large-table   memory of the nodes while ten million rows are loaded, indexed and grouped; readers beside that
  pgbench       the runbook's orders workload beside PostgreSQL, with ratios
  sales-facts   the runbook's ingest canary batches
  idle          memory, processor time and time to ready of an idle cluster
  failover      how long writes pause when the leaseholder's node is killed
  drain         what clients notice when a node is taken out of service
  paused-node   when breakers open and close around a node that does not answer
  two-ranges    transactions over two ranges beside those in one
  sequential-keys  inserts with ascending keys, in one order and USING HASH
  many-ranges   what thousands of ranges cost: reads, writes, idle nodes, a start
  overload      four times the clients that saturate three nodes, with and without admission control
  online-index  an index on a million rows, or rows written anew, while clients write and nodes are killed
  background    what a full scan and bulk inserts in the background do to point reads
  stalls        what readers wait while a client sends the largest statements that are allowed
  console-memory  memory of the console with open pages, on a cluster with thousands of ranges
  rolling-upgrade  three nodes from one release to the next under load, led by the console
  ingest-splits a million rows while ranges split; writes around splits beside others

npm run bench -- NAME --help lists the options of one. Needs npm run build. Ctrl-C ends the nodes too.
`;

const [name, ...args] = process.argv.slice(2);
const benchmark = name === undefined ? undefined : benchmarks[name];
if (benchmark === undefined) {
  const isHelp = name === "--help" || name === "-h";
  (isHelp ? process.stdout : process.stderr).write(
    isHelp || name === undefined ? usage : `bench: no benchmark is called ${name}\n${usage}`,
  );
  process.exitCode = isHelp ? 0 : 2;
} else {
  try {
    if (!args.includes("--help")) requireBuild();
    endAllWhenInterrupted();
    process.exitCode = await benchmark(args);
  } catch (error) {
    process.exitCode = 1;
    if (!wasInterrupted()) {
      process.stderr.write(`bench: ${error instanceof Error ? error.message : String(error)}\n`);
    }
  }
}

function requireBuild(): void {
  const program = join(root, "apps/node/dist/holo-fusion.mjs");
  if (!existsSync(program)) throw new Error(`${program} is missing; run npm run build`);
}
