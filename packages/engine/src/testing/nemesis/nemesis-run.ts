import { cpSync, existsSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import type { Finding } from "#testing/consistency/history.ts";
import { listAppendEdn } from "./edn-history.ts";
import { Nemesis, type FaultKind } from "./faults.ts";
import { NemesisCluster, sleep } from "./nemesis-cluster.ts";
import { messageOf, RunLedger, SqlSession } from "./sql-session.ts";
import { compareStoredReplicas } from "./stored-replicas.ts";
import type { LinkShape } from "./wire.ts";
import type { Workload } from "./workload.ts";
import { ListAppend } from "./workloads/list-append.ts";
import { makeWorkloads, type WorkloadName } from "./workloads/workloads.ts";

export interface NemesisOptions {
  readonly seed: number;
  readonly durationMs: number;
  readonly nodes: number;
  readonly workloads: readonly WorkloadName[];
  readonly faults: readonly FaultKind[];
  /** The faults go on until each of them has taken place. */
  readonly meetsAllFaults: boolean;
  readonly basePort: number;
  readonly links: LinkShape;
  /** Variables for the nodes, beside those that make ranges small enough to split all the while. */
  readonly settings: Readonly<Record<string, string>>;
  /** The program `holo-fusion` of another release: nodes begin with it, and change between both. */
  readonly otherRelease: string | undefined;
  readonly log: (line: string) => void;
}

export interface WorkloadResult {
  readonly name: string;
  readonly attempts: number;
  /** Undefined without its last reads: everything would look lost. */
  readonly findings: readonly Finding[] | undefined;
}

export interface NemesisResult {
  readonly workloads: readonly WorkloadResult[];
  /** What went wrong beside what a history can show; empty when all is well. */
  readonly complaints: readonly string[];
  readonly ledger: RunLedger;
  readonly faultCounts: ReadonlyMap<FaultKind, number>;
  /** From the end of the last fault until every node had committed a write. */
  readonly recoveryMs: number;
  /** Where history, logs and data folders are; undefined when nothing was wrong. */
  readonly artefacts: string | undefined;
}

/** After the last fault every node must take a write within this time, not counting what it waits for a processor. */
const recoveryMsMax = 40_000;
/** A node that has not come back by then never will. */
const patienceMsMax = 180_000;
const smallDiskBytes = 640 * 2 ** 20;

/** Few rows are a full range here: a run is to see splits by size, by load and from the start, and schema jobs. */
function smallRanges(random: SimRandom): Readonly<Record<string, string>> {
  return {
    HOLO_FUSION_HOLOSTORE_INITIAL_RANGES: String(random.pick([1, 3, 6])),
    HOLO_FUSION_HOLOSTORE_RANGE_SPLIT_BYTES: String(random.pick([0, 16, 48]) * 1_024),
    HOLO_FUSION_HOLOSTORE_RANGE_SPLIT_REQUESTS_PER_SECOND: String(random.pick([0, 20, 60])),
    HOLO_FUSION_HOLOSTORE_MAX_SHARDS: "40",
    HOLO_FUSION_SCHEMA_CHANGE_JOB_ROWS: "2000",
  };
}

/** One run: a cluster of processes, clients of all workloads, faults, healing, checks. */
export async function runNemesis(
  options: NemesisOptions,
  artefactsFolder: string,
): Promise<NemesisResult> {
  const random = new SimRandom(options.seed, "nemesis");
  const startedAtMs = performance.now();
  const lines: string[] = [];
  const log = (line: string) => {
    const seconds = ((performance.now() - startedAtMs) / 1_000).toFixed(1).padStart(6);
    lines.push(`${seconds} ${new Date().toISOString()} ${line}`);
    options.log(`${seconds}s ${line}`);
  };
  const environment = { ...smallRanges(random.fork("settings")), ...options.settings };
  for (const [name, value] of Object.entries(environment)) log(`${name}=${value}`);
  const cluster = new NemesisCluster({
    nodes: options.nodes,
    basePort: options.basePort,
    links: options.links,
    environment,
    firstRelease: options.otherRelease,
    ...(options.faults.includes("disk") ? { smallDiskBytes } : {}),
  });
  // An interrupted run would leave a mounted disk behind.
  const deleteFolder = () => cluster.deleteFolder();
  process.once("exit", deleteFolder);
  const run = new Run(options, cluster, random, log);
  try {
    await run.run();
  } catch (error) {
    run.complaints.push(messageOf(error));
  }
  await cluster.stop();
  await run.compareReplicas();
  const result = run.result();
  const isWrong =
    result.complaints.length > 0 || result.workloads.some(({ findings }) => findings?.length !== 0);
  if (isWrong) {
    keepArtefacts(artefactsFolder, cluster, run.workloads, result, lines);
  }
  process.off("exit", deleteFolder);
  deleteFolder();
  return { ...result, artefacts: isWrong ? artefactsFolder : undefined };
}

class Run {
  readonly workloads: readonly Workload[];
  readonly complaints: string[] = [];
  readonly #options: NemesisOptions;
  readonly #cluster: NemesisCluster;
  readonly #random: SimRandom;
  readonly #log: (line: string) => void;
  readonly #ledger = new RunLedger();
  readonly #attempts = new Map<Workload, number>();
  readonly #hasFinished = new Set<Workload>();
  #faultCounts: ReadonlyMap<FaultKind, number> = new Map();
  #recoveryMs = 0;
  #hasStarted = false;
  #isStopping = false;

  constructor(
    options: NemesisOptions,
    cluster: NemesisCluster,
    random: SimRandom,
    log: (line: string) => void,
  ) {
    this.#options = options;
    this.#cluster = cluster;
    this.#random = random;
    this.#log = log;
    this.workloads = makeWorkloads(options.workloads);
  }

  async run(): Promise<void> {
    await this.#cluster.start();
    this.#hasStarted = true;
    this.#log(`${this.#options.nodes} nodes in ${this.#cluster.folder}`);
    const setUp = new SqlSession(this.#cluster, this.#ledger, () => 1);
    for (const workload of this.workloads) {
      await workload.setUp(setUp);
    }
    setUp.close();
    const clients = this.workloads.flatMap((workload) =>
      Array.from({ length: workload.clients }, (_, at) =>
        this.#runClient(workload, this.#random.fork(`${workload.name} ${at}`)),
      ),
    );
    const nemesis = new Nemesis({
      cluster: this.#cluster,
      random: this.#random.fork("faults"),
      kinds: this.#options.faults,
      meetsAllKinds: this.#options.meetsAllFaults,
      otherRelease: this.#options.otherRelease,
      splitPoints: this.workloads.flatMap(({ splits }) => splits),
      log: this.#log,
    });
    try {
      await nemesis.run(this.#options.durationMs);
      await this.#recover();
      await nemesis.settle();
      await sleep(1_000);
    } finally {
      await nemesis.giveUp();
      this.#isStopping = true;
      await Promise.all(clients);
      this.#faultCounts = nemesis.counts;
      this.complaints.push(...nemesis.complaints);
    }
    await this.#attemptOrComplain(() => this.#cluster.converged(30_000));
    this.#log("last reads");
    for (const [at, workload] of this.workloads.entries()) {
      const node = 1 + (at % this.#options.nodes);
      const session = new SqlSession(this.#cluster, this.#ledger, () => node);
      await this.#attemptOrComplain(() => this.#finish(workload, session));
      session.close();
    }
    this.#log(`${(await this.#cluster.topology(1)).ranges.length} ranges in the end`);
    this.complaints.push(...this.#ledger.complaints);
  }

  /** When all nodes have stopped: their folders hold the same. */
  async compareReplicas(): Promise<void> {
    if (!this.#hasStarted) return;
    await this.#attemptOrComplain(async () => {
      const folders = this.#cluster.nodes.map(
        ({ nodeId, dataFolder }) => [nodeId, dataFolder] as const,
      );
      const { compared, differences } = await compareStoredReplicas(new Map(folders));
      this.#log(`${compared} replicas compared with another one of their range`);
      if (compared === 0) this.complaints.push("no two replicas stopped at the same index");
      this.complaints.push(...differences);
    });
  }

  result(): Omit<NemesisResult, "artefacts"> {
    return {
      workloads: this.workloads.map((workload) => ({
        name: workload.name,
        attempts: this.#attempts.get(workload) ?? 0,
        findings: this.#hasFinished.has(workload) ? workload.check() : undefined,
      })),
      complaints: this.complaints,
      ledger: this.#ledger,
      faultCounts: this.#faultCounts,
      recoveryMs: this.#recoveryMs,
    };
  }

  async #runClient(workload: Workload, random: SimRandom): Promise<void> {
    const node = () => 1 + random.integer(this.#options.nodes);
    const session = new SqlSession(this.#cluster, this.#ledger, node);
    while (!this.#isStopping) {
      await workload.step(session, random);
      this.#attempts.set(workload, (this.#attempts.get(workload) ?? 0) + 1);
      // Now and then by another node; and a refused connection is no reason to spin.
      if (random.chance(0.02)) session.close();
      await sleep(session.isConnected ? random.between(5, 40) : random.between(100, 300));
    }
    session.close();
  }

  /** Every node is there again and takes a write. */
  async #recover(): Promise<void> {
    const { nodes } = this.#cluster;
    // On a busy machine the nodes wait for others to do their work, which says nothing of ours.
    const waitedMs = () => nodes.reduce((sum, node) => sum + node.waitedMs, 0);
    const startedAtMs = performance.now();
    const waitedBeforeMs = waitedMs();
    await this.#cluster.ready(patienceMsMax);
    for (const { machine } of nodes) {
      const session = new SqlSession(this.#cluster, this.#ledger, () => machine);
      for (;;) {
        const { outcome, error } = await session.statement((sql) =>
          sql.run(`CREATE TABLE recovered_${machine} (id int)`),
        );
        if (outcome === "committed" || error === "42P07") break;
        if (performance.now() - startedAtMs > patienceMsMax) {
          throw new Error(`machine ${machine} takes no write after all faults are over: ${error}`);
        }
        await sleep(100);
      }
      session.close();
    }
    this.#recoveryMs = performance.now() - startedAtMs;
    const ownMs = this.#recoveryMs - (waitedMs() - waitedBeforeMs);
    this.#log(`every node takes writes after ${(this.#recoveryMs / 1_000).toFixed(1)} s`);
    if (ownMs > recoveryMsMax) {
      this.complaints.push(
        `it took ${Math.round(this.#recoveryMs)} ms until every node took a write, ${Math.round(ownMs)} ms of them without waiting for a processor`,
      );
    }
  }

  /** Some tries: connections of a node that was restarted may only now be found dead. */
  async #finish(workload: Workload, session: SqlSession): Promise<void> {
    for (let tries = 3; ; tries--) {
      try {
        await workload.finish(session);
        this.#hasFinished.add(workload);
        return;
      } catch (error) {
        if (tries === 1) throw new Error(`${workload.name}: ${messageOf(error)}`, { cause: error });
      }
    }
  }

  async #attemptOrComplain(act: () => Promise<void>): Promise<void> {
    try {
      await act();
    } catch (error) {
      this.complaints.push(messageOf(error));
    }
  }
}

function keepArtefacts(
  folder: string,
  cluster: NemesisCluster,
  workloads: readonly Workload[],
  result: Omit<NemesisResult, "artefacts">,
  lines: readonly string[],
): void {
  mkdirSync(folder, { recursive: true });
  for (const workload of workloads) {
    const records = workload.history().map((record) => JSON.stringify(record));
    writeFileSync(join(folder, `${workload.name}.jsonl`), `${records.join("\n")}\n`);
    if (workload instanceof ListAppend) {
      writeFileSync(join(folder, "list-append.edn"), listAppendEdn(workload.transactions));
    }
  }
  const findings = result.workloads.flatMap(({ name, findings: found }) =>
    (found ?? []).map(({ anomaly, detail }) => `${name}: ${anomaly}: ${detail}`),
  );
  writeFileSync(join(folder, "findings.txt"), [...findings, ...result.complaints, ""].join("\n"));
  writeFileSync(join(folder, "faults.log"), `${lines.join("\n")}\n`);
  // A seed does not replay real processes exactly, so what the replicas hold may never be seen again.
  cluster.small?.disk.makeRoom();
  for (const path of cluster.nodes.flatMap(({ logFile, dataFolder }) => [logFile, dataFolder])) {
    const copy = join(folder, basename(path));
    rmSync(copy, { recursive: true, force: true });
    if (existsSync(path)) cpSync(path, copy, { recursive: true });
  }
}
