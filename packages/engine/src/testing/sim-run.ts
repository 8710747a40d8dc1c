import { SimulatedCrash } from "#runtime/sim/sim-crash.ts";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { checkHistory } from "./kv-checker.ts";
import { SimCluster } from "./sim-cluster.ts";
import { SimDamage } from "./sim-damage.ts";
import { SimFaults } from "./sim-faults.ts";
import { turnedValues, turning } from "./sim-knobs.ts";
import { SimLoadControl } from "./sim-load-control.ts";
import { merging } from "./sim-merges.ts";
import { moves } from "./sim-moves.ts";
import { SimRangesCheck } from "./sim-ranges-check.ts";
import { SimReshapings } from "./sim-reshaping.ts";
import { splitHotKeys, splitsAt } from "./sim-splits.ts";
import { SimTrace } from "./sim-trace.ts";
import { SimWorkload } from "./sim-workload.ts";

export interface SimRunOptions {
  readonly seed: number;
  readonly nodes: number;
  /** How long things go wrong, in simulated milliseconds. */
  readonly durationMs: number;
  /** Whether transactions are of all isolation levels and lock keys. Default: for every second seed. */
  readonly locks?: boolean | undefined;
  /** Whether disks may fail a sync or fill up, which stops their node. Default true. */
  readonly failsDisks?: boolean;
  /** Every line of the trace. */
  readonly onLine?: (line: string) => void;
}

export interface SimRunResult {
  /** Equal for two runs of one seed. */
  readonly traceSum: number;
  readonly transactions: number;
  readonly committed: number;
  readonly unknown: number;
  /** From healing until every node took a write. */
  readonly recoveryMs: number;
  /** One line each; empty when all is well. */
  readonly problems: readonly string[];
}

/** After everything is put right, every range accepts writes within this time. */
export const recoveryMsMax = 10_000;
const settleMsMax = 60_000;
/** The longest that a knob is turned for, and 5 s. */
const knobsBackMsMax = 9_000;

/**
 * One cluster, from one seed: transactions and faults for a while, then everything is put right, and
 * what clients saw must be explained by what the stores hold.
 */
export async function runSimulation(options: SimRunOptions): Promise<SimRunResult> {
  const run = new SimRun(options);
  const onRejection = (error: unknown) => {
    run.onRejection(error);
  };
  process.on("unhandledRejection", onRejection);
  try {
    return await run.run();
  } finally {
    process.off("unhandledRejection", onRejection);
  }
}

class SimRun {
  readonly #options: SimRunOptions;
  readonly #trace: SimTrace;
  readonly #cluster: SimCluster;
  readonly #workload: SimWorkload;
  readonly #faults: SimFaults;
  readonly #reshapings: SimReshapings;
  readonly #turns: SimReshapings;
  readonly #loadControl: SimLoadControl;
  /** Of every second seed. */
  readonly #damage: SimDamage | undefined;
  readonly #ranges: SimRangesCheck;
  readonly #breaksClock: boolean;
  readonly #wideShare: number;
  readonly #problems: string[] = [];

  constructor(options: SimRunOptions) {
    const { seed, nodes, onLine } = options;
    this.#options = options;
    const random = new SimRandom(seed, "run");
    const { failsDisks = true } = options;
    const diskReserveBytes = failsDisks
      ? new SimRandom(seed, "disk reserve").pick([0, 0, 0, 40_000, 200_000])
      : 0;
    this.#trace = new SimTrace(onLine);
    this.#loadControl = new SimLoadControl(new SimRandom(seed, "load control"), this.#trace);
    this.#cluster = new SimCluster(seed, {
      // What a deployment may choose is chosen by the seed.
      segmentBytes: random.pick([16, 64, 1024]) * 1024,
      readStepWrites: (node) => new SimRandom(seed, `steps of ${node}`).pick([1, 1, 1_000]),
      knobs: {
        ...this.#loadControl.knobs,
        replicationFactor: nodes >= 5 && random.chance(0.5) ? 5 : 3,
        initialRanges: random.pick([1, 1, 4]),
        rangesMax: random.pick([0, 6]),
        rangeSplitBytes: random.pick([0, 600, 4_000]),
        rangeSplitRequestsPerSecond: random.pick([0, 30]),
        deadNodeMs: random.pick([4_000, 300_000]),
        rebalanceMoveTimeoutMs: random.pick([3_000, 180_000]),
        diskReserveBytes,
        replicaCheckIntervalMs: new SimRandom(seed, "comparisons").pick([0, 1_500, 6_000]),
      },
      onLog: (node, line) => {
        const fields = JSON.stringify(line.fields, showError);
        this.#trace.add(
          this.#cluster.time.nowMs,
          `[${node}] ${line.level} ${line.message} ${fields}`,
        );
      },
      onFatal: (node, reason, cause) => {
        if (!this.#faults.stopped(node, reason)) {
          this.#problem(`node ${node} stopped itself: ${reason}: ${showCause(cause)}`);
        }
      },
    });
    this.#wideShare = new SimRandom(seed, "wide").pick([0, 0.3, 0.7]);
    const keyCount = random.pick([4, 12, 30]);
    const locks = options.locks ?? seed % 2 === 1;
    this.#workload = new SimWorkload(this.#cluster, random.fork("workload"), this.#trace, {
      // Many wait for a node that is away; with more of them others go on meanwhile.
      clients: new SimRandom(seed, "clients").pick([5, 5, 20]),
      keys: keyCount,
      pauseMs: random.pick([20, 60, 120]),
      locks,
      burstShare: locks ? new SimRandom(seed, "bursts").pick([0, 0.3]) : 0,
      spillShare: new SimRandom(seed, "spill").pick([0, 0, 0.2]),
      wideShare: this.#wideShare,
      guessShare: new SimRandom(seed, "guesses").pick([0, 0.4]),
      aheadShare: new SimRandom(seed, "ahead").pick([0, 0.05, 0.2]),
    });
    const losesFolder = failsDisks && new SimRandom(seed, "lost folder").chance(0.3);
    // A wrong clock rightly keeps out the node that is to replace a lost one.
    this.#breaksClock = !losesFolder && new SimRandom(seed, "clock jumps").chance(0.3);
    this.#faults = new SimFaults(this.#cluster, random.fork("faults"), this.#trace, {
      pauseMs: random.pick([500, 1_200, 3_000]),
      clockSkewMs: random.pick([0, 100, 240]),
      breaksClock: this.#breaksClock,
      hangsStores: failsDisks && new SimRandom(seed, "hanging stores").chance(0.3),
      failsSyncs: failsDisks,
      stopsProcesses: new SimRandom(seed, "stops").chance(0.6),
      shutsDown: new SimRandom(seed, "shutdowns").chance(0.4),
      diskReserveBytes,
      losesFolder,
      onDeath: (nodeId) => {
        this.#workload.nodeDied(nodeId);
      },
    });
    const reshaping = random.fork("reshaping");
    this.#reshapings = new SimReshapings(this.#cluster, reshaping, this.#trace, {
      pauseMs: reshaping.pick([400, 1_500, 5_000]),
      // Some clusters keep their one range.
      acts: reshaping.chance(0.15)
        ? []
        : [
            splitsAt(keyCount),
            splitsAt(keyCount),
            merging,
            ...(reshaping.chance(0.75) ? moves(this.#cluster, nodes + 2) : []),
          ],
    });
    this.#turns = new SimReshapings(this.#cluster, random.fork("knobs"), this.#trace, {
      pauseMs: 3_000,
      acts: [turning],
    });
    const damage = new SimRandom(seed, "damage");
    // Of three disks one may fail: with one lost and one changed, a replica that lags has nobody to learn from.
    this.#damage =
      damage.chance(0.5) && !losesFolder
        ? new SimDamage(this.#cluster, damage, this.#trace, nodes)
        : undefined;
    this.#ranges = new SimRangesCheck(this.#cluster, (text) => {
      this.#problem(text);
    });
  }

  /** A node that stopped itself leaves promises behind that nobody waits for. */
  onRejection(error: unknown): void {
    if (!(error instanceof SimulatedCrash)) this.#problem(`unhandled: ${showCause(error)}`);
  }

  async run(): Promise<SimRunResult> {
    const { nodes, durationMs } = this.#options;
    const { time } = this.#cluster;
    let recoveryMs = 0;
    try {
      await this.#cluster.bootstrap(nodes);
      if (this.#wideShare > 0) await splitHotKeys(this.#cluster);
      this.#workload.start();
      this.#faults.start();
      this.#reshapings.start();
      const [started = ""] = turnedValues(this.#cluster);
      this.#turns.start();
      this.#damage?.start();
      this.#loadControl.start(this.#cluster);
      await time.runFor(durationMs);
      this.#loadControl.stop();
      this.#damage?.stop();
      this.#faults.heal();
      this.#workload.hurry();
      this.#reshapings.stop();
      this.#turns.stop();
      recoveryMs = await this.#awaitRecovery();
      this.#workload.stop();
      if (!(await time.runUntil(() => this.#workload.isIdle, settleMsMax))) {
        this.#problem("transactions that began before the end did not end");
      }
      const areBack = () => turnedValues(this.#cluster).every((values) => values === started);
      if (!(await time.runUntil(areBack, knobsBackMsMax))) {
        this.#problem("a knob that was turned for some seconds is not back");
      }
      if ((await this.#damage?.settle()) === false) this.#problem("damaged data is not replaced");
      await this.#check();
    } catch (error) {
      this.#problem(showCause(error));
    }
    for (const complaint of this.#workload.complaints) this.#problem(complaint);
    const { transactions } = this.#workload;
    const count = (kind: string) =>
      transactions.filter(({ outcome }) => outcome.kind === kind).length;
    this.#trace.add(
      time.nowMs,
      `${time.eventCount} events, ${this.#cluster.network.bytesSent} bytes`,
    );
    return {
      traceSum: this.#trace.sum,
      transactions: transactions.length,
      committed: count("committed"),
      unknown: count("unknown"),
      recoveryMs,
      problems: this.#problems,
    };
  }

  /** Every node must take a write of its own client in time, and every range one of somebody. */
  async #awaitRecovery(): Promise<number> {
    const { time, nodes } = this.#cluster;
    const startedAtMs = time.nowMs;
    const waiting = new Map<string, () => Promise<boolean>>();
    for (const node of nodes.values()) {
      waiting.set(`node ${node.nodeId}`, async () => {
        // One that had been removed before it was let in is given up.
        if (!nodes.has(node.nodeId)) return true;
        return node.isUp && (await this.#workload.tryWrite(node, `after${node.nodeId}`));
      });
    }
    waiting.set("some range", async () => {
      if (this.#ranges.findGap() !== undefined) return false;
      const [node] = this.#cluster.upNodes;
      if (node === undefined) return false;
      const writes = this.#ranges
        .workloadKeys()
        .map(({ key }) => this.#workload.tryWrite(node, key));
      return (await Promise.all(writes)).every(Boolean);
    });
    for (const [name, attempt] of waiting) {
      const insist = async () => {
        while (waiting.has(name) && time.nowMs < startedAtMs + 6 * recoveryMsMax) {
          if (await attempt()) {
            waiting.delete(name);
            return;
          }
          await new Promise<void>((resolve) => {
            time.schedule(50, resolve);
          });
        }
      };
      void insist();
    }
    if (!(await time.runUntil(() => waiting.size === 0, recoveryMsMax))) {
      const who = [...waiting.keys()].join(", ");
      this.#problem(`no write within ${recoveryMsMax} ms of healing: ${who}`);
      for (const line of this.#describe()) this.#problem(line);
      // Whether it comes back at all is worth knowing too.
      if (!(await time.runUntil(() => waiting.size === 0, 5 * recoveryMsMax))) {
        this.#problem("nor later");
        for (const line of this.#describe()) this.#problem(line);
      }
    }
    return time.nowMs - startedAtMs;
  }

  async #check(): Promise<void> {
    const { time } = this.#cluster;
    const history = await this.#ranges.run();
    for (const { rule, detail } of checkHistory(this.#workload.transactions, history)) {
      // Only the order in real time depends on clocks.
      if (this.#breaksClock && rule.startsWith("stale")) continue;
      this.#problem(`${rule}: ${detail}`);
    }
    for (const [key, versions] of history) {
      this.#trace.add(time.nowMs, `${key}: ${JSON.stringify(versions)}`);
    }
  }

  /** How the replicas stand, for whoever looks into a run that got stuck. */
  #describe(): readonly string[] {
    return [...this.#cluster.nodes.values()].flatMap(({ nodeId, life }) => {
      if (life === undefined) return [`node ${nodeId}: down`];
      const vote = life.liveness.mayVote() ? "" : ", may not vote";
      const ways = life.kv.targets.members().map(({ nodeId: to, target: { state, budget } }) => {
        const writes = `${budget.requests} writes under way, ${budget.waitingCount} wait`;
        return `node ${nodeId} to node ${to}: breaker ${state}, ${writes}`;
      });
      const replicas = life.stores.replicas.map((replica) => {
        const { rangeId, replicaId, descriptor } = replica;
        const { role, term, leader, lastIndex, commitIndex, appliedIndex, peers } =
          replica.raft.status();
        const place = `applied ${appliedIndex}, commit ${commitIndex}, last ${lastIndex}`;
        const lease = replica.isLeaseholder ? ", leaseholder" : "";
        const generation = descriptor === undefined ? "no data" : `gen ${descriptor.generation}`;
        const followers = peers.map(
          ({ peer, state, match, next, isActive, isSupporting }) =>
            `${peer}:${state} ${match}/${next}${isActive ? "" : " silent"}${isSupporting ? "" : " unsupporting"}`,
        );
        return `node ${nodeId}, range ${rangeId}/${replicaId}, ${generation}: ${role} of term ${term}, leader ${leader}, ${place}${lease}${vote} ${followers.join(" ")}`;
      });
      return [...ways, ...replicas];
    });
  }

  #problem(text: string): void {
    this.#trace.add(this.#cluster.time.nowMs, `PROBLEM ${text}`);
    this.#problems.push(text);
  }
}

function showError(_name: string, value: unknown): unknown {
  if (value instanceof Error) return `${value.name}: ${value.message}`;
  return typeof value === "bigint" ? value.toString() : value;
}

function showCause(cause: unknown): string {
  if (!(cause instanceof Error)) return String(cause);
  const deeper = cause.cause === undefined ? "" : ` (${showCause(cause.cause)})`;
  return `${cause.stack ?? cause.message}${deeper}`;
}
