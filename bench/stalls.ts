import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { constants, setPriority, tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import pg from "pg";
import { largeStatements, setUp, tidyUp } from "./large-statements.ts";
import { sleep } from "./observe.ts";
import { PointReaders, type SlowRead, type Waits } from "./point-readers.ts";
import { root } from "./process.ts";
import { table } from "./statistics.ts";
import { startHoloFusion, type HoloCluster } from "./targets.ts";

const basePort = 27_200;
const waitMsMax = 100;

const usage = `Usage: npm run bench -- stalls [options]

One client sends the largest and deepest statements that are allowed, one after the other, to the node that serves
the data, while others, in a process of their own, read points on all three nodes. Shows for each how long a reader
waited at most, how long each node's event loop was held at most, and how many leases moved. Before each the readers
are alone for a while: what they wait then is the machine's doing. So is the time in which a node or the readers were
ready to run, and others had the processors: of each wait the longest such time of any of them counts as the machine's.

  --only WORDS    only statements whose names have these words
  --quiet-sec N   how long the readers are alone before each (default 3)
  --enforce       exit 1 when a statement fails, has a reader wait over ${waitMsMax} ms by its own doing, and longer than
                  alone, or a lease moves
`;

/** A stretch in which a node's event loop took no turn. */
interface Hold {
  /** Its end, in Unix milliseconds. */
  readonly at: number;
  readonly wallMs: number;
  readonly cpuMs: number;
  /** Ready to run, while others had the processors. */
  readonly queuedMs: number;
}

const noHold: Hold = { at: 0, wallMs: 0, cpuMs: 0, queuedMs: 0 };

async function leaseholders(cluster: HoloCluster): Promise<ReadonlyMap<number, number>> {
  const { ranges } = (await cluster.holoctl(["topology"], 2)) as {
    ranges: { rangeId: number; leaseholder: number }[];
  };
  return new Map(ranges.map(({ rangeId, leaseholder }) => [rangeId, leaseholder]));
}

/** What the range's history says of its lease since then: an election is a stall's doing, a transfer the balancer's. */
async function leaseStory(cluster: HoloCluster, rangeId: number, since: number): Promise<string> {
  const { history } = (await cluster.holoctl(["shard", "--shard-id", String(rangeId)], 2)) as {
    history: { atMs: number; sentence: string }[];
  };
  const sentences = history.filter(({ atMs }) => atMs >= since).map(({ sentence }) => sentence);
  return `range ${rangeId}: ${sentences.reverse().join(" ")}`;
}

/** Each node's holds since then. */
function holdsSince(cluster: HoloCluster, folder: string, since: number): readonly Hold[][] {
  return [...cluster.pids().values()].map((pid) => {
    const file = join(folder, `${pid}.jsonl`);
    const lines = existsSync(file) ? readFileSync(file, "utf8").split("\n") : [];
    return lines
      .filter((line) => line !== "")
      .map((line) => JSON.parse(line) as Hold)
      .filter(({ at }) => at >= since);
  });
}

/** How long the read waited without what the machine added: see the usage text. */
function waitWithoutQueue(read: SlowRead, holds: readonly Hold[][]): number {
  const endedAtMs = read.startedAtMs + read.waitedMs;
  const queued = holds.map((node) =>
    node.reduce((sum, { at, wallMs, queuedMs }) => {
      const overlapMs = Math.min(at, endedAtMs) - Math.max(at - wallMs, read.startedAtMs);
      return sum + Math.max(0, Math.min(overlapMs, queuedMs));
    }, 0),
  );
  return read.waitedMs - Math.max(read.queuedMs, ...queued);
}

/** Runs all statements; resolves to the exit code. */
export async function stalls(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      only: { type: "string", default: "" },
      "quiet-sec": { type: "string", default: "3" },
      enforce: { type: "boolean", default: false },
      help: { type: "boolean", default: false },
    },
  });
  if (values.help) {
    process.stdout.write(usage);
    return 0;
  }
  const folder = mkdtempSync(join(tmpdir(), "holo-bench-stalls-"));
  const cluster = await startHoloFusion(basePort, {
    HOLO_BENCH_LOOP_PROBE: folder,
    NODE_OPTIONS: `--import=${join(root, "bench/loop-probe.mjs")}`,
  });
  const rows = [
    ["statement", "answer", "seconds", "alone ms", "waited ms", "own ms", "held ms", "leases"],
  ];
  let isMet = true;
  const errors = new Map<string, number>();
  let readers: PointReaders | undefined;
  try {
    const client = new pg.Client({ connectionString: cluster.url });
    client.on("error", () => {});
    await client.connect();
    await client.query(setUp);
    const reading = new PointReaders(cluster.urls);
    readers = reading;
    // The sender takes only what the nodes and the readers leave: elsewhere it has a machine of its own.
    setPriority(constants.priority.PRIORITY_LOW);
    const takeWaits = async (): Promise<Waits> => {
      const waits = await reading.take();
      for (const [code, count] of Object.entries(waits.errors)) {
        errors.set(code, (errors.get(code) ?? 0) + count);
      }
      return waits;
    };
    await sleep(5_000);
    for (const { name, run } of largeStatements) {
      if (!name.includes(values.only)) continue;
      await client.query(tidyUp);
      const lookedAt = Date.now();
      const before = await leaseholders(cluster);
      await sleep(1_000);
      await takeWaits();
      await sleep(Number(values["quiet-sec"]) * 1_000);
      const { slowestMs: aloneMs } = await takeWaits();
      const since = Date.now();
      const answer = await run(client).then(
        () => "ok",
        (error: unknown) =>
          error instanceof pg.DatabaseError ? (error.code ?? "") : String(error),
      );
      const seconds = (Date.now() - since) / 1_000;
      await sleep(500);
      const { slowestMs: waitedMs, slowReads } = await takeWaits();
      const after = await leaseholders(cluster);
      const moved = [...after].filter(
        ([range, holder]) => (before.get(range) ?? holder) !== holder,
      );
      const holds = holdsSince(cluster, folder, since);
      // Reads that are not among the slow ones took less than what is allowed.
      const ownMs = Math.max(0, ...slowReads.map((read) => waitWithoutQueue(read, holds)));
      const held = holds.map((node) =>
        node.reduce((worst, hold) => (hold.cpuMs > worst.cpuMs ? hold : worst), noHold),
      );
      const isLate = ownMs > Math.max(waitMsMax, aloneMs);
      if (answer !== "ok" || moved.length > 0 || isLate) isMet = false;
      const row = [
        name,
        answer,
        seconds.toFixed(1),
        aloneMs.toFixed(0),
        waitedMs.toFixed(0),
        ownMs.toFixed(0),
        held.map(({ wallMs, cpuMs }) => `${wallMs.toFixed(0)} (${cpuMs.toFixed(0)})`).join("  "),
        String(moved.length),
      ];
      rows.push(row);
      process.stderr.write(`${row.join(" | ")}\n`);
      for (const [rangeId] of moved) {
        process.stderr.write(`  ${await leaseStory(cluster, rangeId, lookedAt)}\n`);
      }
    }
    await client.end();
    console.log(table(rows));
    console.log(`
own ms: the longest wait without the time for which a node or the readers queued for a processor
held ms: of each node's event loop, the hold that took the most processor time, which stands in brackets
refused readers: ${[...errors].map(([code, count]) => `${count} × ${code}`).join(", ") || "none"}`);
    return values.enforce && (!isMet || errors.size > 0) ? 1 : 0;
  } finally {
    readers?.stop();
    await cluster.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}
