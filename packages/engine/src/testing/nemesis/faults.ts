import { readFileSync } from "node:fs";
import type { SimRandom } from "#runtime/sim/sim-random.ts";
import type { CutMode } from "./link-proxy.ts";
import { LostFolders } from "./lost-folders.ts";
import type { NemesisCluster } from "./nemesis-cluster.ts";
import type { Ending, NodeProcess } from "./node-process.ts";
import { Operator } from "./operator.ts";
import { TwoReleases } from "./two-releases.ts";
import type { SplitPoint } from "./workload.ts";

/** What the nemesis can do. */
export const faultKinds = {
  kill: "SIGKILL to one node, seldom to several at once; started again after 0.1 to 6 s",
  restart: "SIGTERM to one node and a start",
  release: "one node restarted with the other release (with --other-release)",
  pause: "SIGSTOP to one node for 1 to 8 s, then SIGCONT",
  disk: "the disk of one node full for 2 to 6 s; where no tmpfs may be mounted, its reserve above all there is",
  drain: "an operator drains a node for 1 to 5 s",
  "lost-disk":
    "the folder of one node gone; its machine joins as a new one and the old one is taken out",
  "old-copy":
    "an old copy of one node's folder put back, which has to be refused; then as a lost disk",
  partition: "one node, a minority, a ring or one direction cut off for 2 to 9 s",
  clock: "clocks set wrong by up to 110 ms either way, or swinging between both",
  split: "an operator splits a shard, at a row or where the node suggests",
  merge: "an operator merges a shard with its right neighbour",
  lease: "an operator has another node serve a shard",
  move: "an operator moves a replica to another node (with more than three nodes)",
} as const;

export type FaultKind = keyof typeof faultKinds;

export const allFaultKinds = Object.keys(faultKinds) as readonly FaultKind[];

/** Faults that take a node away. A majority stays, unless several nodes are killed at once. */
const nodeFaults: ReadonlySet<FaultKind> = new Set([
  "kill",
  "restart",
  "release",
  "pause",
  "disk",
  "drain",
  "lost-disk",
  "old-copy",
]);

/** Two clocks must not differ by 250 ms; twice this, and what reading them takes, stays below. */
const clockOffsetMsMax = 110;
/** No folder is lost in this last part of a run: its replacement would only make the run longer. */
const replacementMs = 15_000;
/** How much longer a run that is to meet every kind of fault may take. */
const overtimeMsMax = 300_000;

export interface NemesisParts {
  readonly cluster: NemesisCluster;
  readonly random: SimRandom;
  readonly kinds: readonly FaultKind[];
  /** The run goes on until each kind has taken place. */
  readonly meetsAllKinds: boolean;
  readonly otherRelease: string | undefined;
  readonly splitPoints: readonly SplitPoint[];
  readonly log: (line: string) => void;
}

/**
 * Injects faults into a cluster and repairs everything in the end. One row of faults takes nodes away while another cuts
 * the network, shifts clocks and changes the cluster, so that most faults overlap with one of another kind. The seed
 * decides what happens; the timing depends on the machine.
 */
export class Nemesis {
  /** Nodes that ended although nothing was done to them, and faults that were wanted and did not take place. */
  readonly complaints: string[] = [];
  readonly counts = new Map<FaultKind, number>();
  readonly #cluster: NemesisCluster;
  readonly #random: SimRandom;
  readonly #kinds: readonly FaultKind[];
  readonly #meetsAllKinds: boolean;
  readonly #operator: Operator;
  readonly #folders: LostFolders;
  readonly #releases: TwoReleases | undefined;
  readonly #log: (line: string) => void;
  /** Machines whose nodes are down, paused or full on purpose: never so many that nothing can go on for long. */
  readonly #hurt = new Set<number>();
  #askedCount = 0;
  /** The time is over, and only kinds that have not taken place are left. */
  #isOvertime = false;
  #isOver = false;
  readonly #over = new AbortController();

  constructor(parts: NemesisParts) {
    const { cluster, random, kinds, meetsAllKinds, otherRelease, splitPoints, log } = parts;
    this.#cluster = cluster;
    this.#random = random;
    this.#kinds = kinds.filter(
      (kind) =>
        (kind !== "move" || cluster.nodes.length > 3) &&
        (kind !== "release" || otherRelease !== undefined),
    );
    this.#meetsAllKinds = meetsAllKinds;
    const complain = (text: string) => this.complaints.push(text);
    this.#operator = new Operator(cluster, random.fork("operator"), splitPoints, log, complain);
    this.#folders = new LostFolders({
      cluster,
      operator: this.#operator,
      log,
      complain,
      wellMachine: () => this.#wellMachine(),
    });
    this.#releases =
      otherRelease === undefined ? undefined : new TwoReleases(cluster, otherRelease, log);
    this.#log = log;
    cluster.onUnexpectedEnd((node, ending) => {
      this.#ended(node, ending);
    });
  }

  /** Returns when the time is over and everything has been put right. */
  async run(durationMs: number): Promise<void> {
    const lastLossMs = performance.now() + durationMs - replacementMs;
    const awayMax = Math.ceil(this.#cluster.nodes.length / 2) - 1;
    const ofNodes = this.#kinds.filter((kind) => nodeFaults.has(kind));
    const others = this.#kinds.filter((kind) => !nodeFaults.has(kind));
    const lanes = [
      ...Array.from({ length: awayMax }, (_, at) =>
        this.#runLane(`nodes ${at}`, ofNodes, lastLossMs),
      ),
      this.#runLane("others", others, lastLossMs),
    ];
    const time = this.#wait(durationMs).then(() => this.#meetMissingKinds());
    const all = [time.then(() => this.#end()), ...lanes];
    try {
      await Promise.all(all);
    } finally {
      // After an error, too, no fault may go on: the cluster is taken down next.
      this.#end();
      await Promise.allSettled(all);
    }
    this.#heal();
    // A fault may have refused each attempt so far, and a drained node never says that it is ready.
    await this.#operator.undrain(() => this.#wellMachine(), 40);
  }

  #end(): void {
    this.#isOver = true;
    this.#over.abort();
  }

  async #meetMissingKinds(): Promise<void> {
    if (!this.#meetsAllKinds || this.#isOver || this.#missing(this.#kinds).length === 0) return;
    this.#isOvertime = true;
    this.#log(`goes on until there was ${this.#missing(this.#kinds).join(", ")}`);
    const untilMs = performance.now() + overtimeMsMax;
    while (this.#missing(this.#kinds).length > 0 && performance.now() < untilMs && !this.#isOver) {
      await this.#wait(200);
    }
    for (const kind of this.#missing(this.#kinds)) {
      this.complaints.push(`the fault "${kind}" never took place`);
    }
  }

  /** Those that have not taken place yet. */
  #missing(kinds: readonly FaultKind[]): readonly FaultKind[] {
    return kinds.filter((kind) => !this.counts.has(kind));
  }

  /** Waits until every lost node is out of the cluster, and ends the upgrade. */
  async settle(): Promise<void> {
    await this.#folders.settle();
    await this.#releases?.finish();
  }

  /** After an error: nothing may act on the cluster any more. */
  async giveUp(): Promise<void> {
    await this.#folders.giveUp();
  }

  /** Injects one fault after another, each kind equally often, with a short pause in between. */
  async #runLane(name: string, kinds: readonly FaultKind[], lastLossMs: number): Promise<void> {
    const random = this.#random.fork(name);
    let ahead: readonly FaultKind[] = [];
    while (kinds.length > 0) {
      await this.#wait(random.between(100, 1_000));
      if (this.#isOver) return;
      if (this.#isOvertime) ahead = this.#missing(ahead);
      if (ahead.length === 0) {
        ahead = shuffled(this.#isOvertime ? this.#missing(kinds) : kinds, random);
      }
      const [kind] = ahead;
      if (kind === undefined) return;
      ahead = ahead.slice(1);
      const isLate = !this.#isOvertime && performance.now() > lastLossMs;
      if (isLate && (kind === "lost-disk" || kind === "old-copy")) continue;
      if (await this.#strike(kind, random)) this.counts.set(kind, (this.counts.get(kind) ?? 0) + 1);
    }
  }

  #heal(): void {
    this.#log("all faults over");
    this.#cluster.proxies.heal();
    for (const node of this.#cluster.nodes) {
      node.setClockOffset(0);
      node.unpause();
      node.start();
    }
  }

  /** Returns whether the fault took place. */
  async #strike(kind: FaultKind, random: SimRandom): Promise<boolean> {
    switch (kind) {
      case "kill":
        return this.#kill(random);
      case "restart":
        return this.#restart(random);
      case "release":
        return this.#restart(random, this.#releases);
      case "pause":
        return this.#pause(random);
      case "partition":
        return this.#partition(random);
      case "clock":
        return this.#setClocks(random);
      case "disk":
        return this.#fillDisk(random);
      case "drain":
        return this.#drain(random);
      case "lost-disk":
        return this.#whileHurt([await this.#pickVictim(random)], ([node]) =>
          this.#folders.lose(node),
        );
      case "old-copy":
        return this.#whileHurt(
          [this.#folders.copied?.machine ?? (await this.#pickVictim(random))],
          ([node]) => this.#folders.putBack(node),
        );
      case "split":
      case "merge":
      case "lease":
      case "move":
        return this.#operator.change(kind, this.#wellMachine());
    }
  }

  async #kill(random: SimRandom): Promise<boolean> {
    const isMany = this.#hurt.size === 0 && random.chance(0.15);
    const victim = await this.#pickVictim(random);
    const victims = isMany
      ? this.#machines.filter((machine) => machine === victim || random.chance(0.6))
      : [victim];
    return this.#whileHurt(victims, async (nodes) => {
      this.#log(`kill ${names(nodes)}`);
      await Promise.all(nodes.map((node) => node.kill()));
      // Mostly back before the others give it up, sometimes long after.
      await this.#wait(random.chance(0.5) ? random.between(100, 1_500) : 6_000);
      await this.#startAgain(nodes);
    });
  }

  async #restart(random: SimRandom, releases?: TwoReleases): Promise<boolean> {
    return this.#whileHurt([await this.#pickVictim(random)], async (nodes) => {
      this.#log(`stop ${names(nodes)}`);
      for (const node of nodes) {
        const { code, signal } = await node.stop(20_000);
        // A process that had only just begun does not know the signal yet.
        if (code !== 0 && signal !== "SIGTERM") {
          this.complaints.push(
            `node ${node.nodeId} ended with ${signal ?? code} when told to stop`,
          );
        }
      }
      await this.#wait(random.between(0, 3_000));
      for (const node of nodes) releases?.change(node);
      await this.#startAgain(nodes);
      for (const node of nodes) await releases?.serves(node);
    });
  }

  async #startAgain(nodes: readonly NodeProcess[]): Promise<void> {
    this.#log(`start ${names(nodes)}`);
    for (const node of nodes) node.start();
    await this.#wait(1_500);
  }

  async #pause(random: SimRandom): Promise<boolean> {
    return this.#whileHurt([await this.#pickVictim(random)], async (nodes) => {
      this.#log(`pause ${names(nodes)}`);
      for (const node of nodes) node.pause();
      await this.#wait(random.between(1_000, 8_000));
      this.#log(`go on ${names(nodes)}`);
      for (const node of nodes) node.unpause();
    });
  }

  async #partition(random: SimRandom): Promise<boolean> {
    const victim = await this.#pickVictim(random);
    const all = this.#machines;
    const mode: CutMode = random.chance(0.6) ? "hold" : "reset";
    const cuts: (readonly [number, number])[] = [];
    const shape = random.pick(["one", "half", "ring", "outward", "inward"]);
    const cutBoth = (a: number, b: number) => cuts.push([a, b], [b, a]);
    if (shape === "one" || all.length < 3) {
      for (const machine of all) if (machine !== victim) cutBoth(machine, victim);
    } else if (shape === "half") {
      const few = new Set([victim, ...all.filter(() => random.chance(0.3))]);
      for (const a of few) for (const b of all) if (!few.has(b)) cutBoth(a, b);
    } else if (shape === "ring") {
      // Each reaches its neighbours on a ring and nobody else; of three nodes one link is cut.
      const ring = shuffled(all, random);
      ring.forEach((a, at) => {
        for (const b of ring.slice(at + 2)) {
          if (ring.length === 3 || at > 0 || b !== ring.at(-1)) cutBoth(a, b);
        }
      });
    } else {
      for (const machine of all) {
        if (machine === victim) continue;
        cuts.push(shape === "outward" ? [victim, machine] : [machine, victim]);
      }
    }
    this.#log(
      `partition (${shape}, ${mode}) ${cuts.map(([from, to]) => `${from}>${to}`).join(" ")}`,
    );
    for (const [from, to] of cuts) this.#cluster.proxies.cut(from, to, mode);
    await this.#wait(random.between(2_000, 9_000));
    this.#cluster.proxies.heal();
    this.#log("partition over");
    return true;
  }

  async #setClocks(random: SimRandom): Promise<boolean> {
    const { nodes } = this.#cluster;
    const draw = () => Math.round(random.between(-clockOffsetMsMax, clockOffsetMsMax));
    const swings = random.chance(0.3);
    const rounds = swings ? 20 : 1;
    for (let round = 0; round < rounds && !this.#isOver; round++) {
      const offsets = nodes.map(draw);
      if (round === 0) this.#log(`clocks ${swings ? "swing, first " : ""}${offsets.join(" ")} ms`);
      nodes.forEach((node, at) => {
        node.setClockOffset(offsets[at] ?? 0);
      });
      if (swings) await this.#wait(150);
    }
    return true;
  }

  async #fillDisk(random: SimRandom): Promise<boolean> {
    const { small } = this.#cluster;
    const fullMs = random.between(2_000, 6_000);
    if (small === undefined) {
      return this.#whileHurt([await this.#pickVictim(random)], async ([{ nodeId }]) => {
        const byWayOf = this.#wellMachine();
        const isFull = await this.#operator.reserveWholeDisk(nodeId, fullMs, byWayOf);
        if (isFull) await this.#wait(fullMs);
        return isFull;
      });
    }
    // Sometimes to the last byte, sometimes into the reserve that a node keeps.
    const wantedBytes = random.chance(0.6) ? 0 : 8 * 2 ** 20;
    return this.#whileHurt([small.node.machine], async ([{ machine }]) => {
      const leftBytes = small.disk.fill(wantedBytes);
      this.#log(`disk of ${machine} has ${leftBytes} bytes left`);
      await this.#wait(fullMs);
      small.disk.makeRoom();
      this.#log(`disk of ${machine} has room again`);
      await this.#wait(500);
      return leftBytes <= wantedBytes;
    });
  }

  async #drain(random: SimRandom): Promise<boolean> {
    return this.#whileHurt([await this.#pickVictim(random)], async ([{ nodeId }]) => {
      await this.#operator.drain(nodeId, this.#wellMachine());
      await this.#wait(random.between(1_000, 5_000));
      await this.#operator.undrain(() => this.#wellMachine(), 3);
    });
  }

  /** Does it to those that are not hurt yet, if enough stay well; several at once when asked for several. */
  async #whileHurt(
    wanted: readonly number[],
    act: (nodes: readonly [NodeProcess, ...NodeProcess[]]) => Promise<boolean | void>,
  ): Promise<boolean> {
    const [first, ...rest] = wanted.filter((machine) => !this.#hurt.has(machine));
    const minority = Math.ceil(this.#cluster.nodes.length / 2) - 1;
    if (first === undefined || (rest.length === 0 && this.#hurt.size >= minority)) return false;
    const victims = [first, ...rest];
    for (const machine of victims) this.#hurt.add(machine);
    try {
      const others = rest.map((machine) => this.#cluster.node(machine));
      return (await act([this.#cluster.node(first), ...others])) !== false;
    } finally {
      for (const machine of victims) this.#hurt.delete(machine);
    }
  }

  /** Where it hurts most: often the leaseholder of some range. */
  async #pickVictim(random: SimRandom): Promise<number> {
    const unhurt = this.#machines.filter((machine) => !this.#hurt.has(machine));
    const any = random.pick(unhurt.length > 0 ? unhurt : this.#machines);
    const wantsLeaseholder = random.chance(0.6);
    const place = random.float();
    const well = this.#wellMachine();
    if (!wantsLeaseholder || well === undefined) return any;
    const topology = await this.#cluster.topology(well).catch(() => undefined);
    const ranges = topology?.ranges ?? [];
    const leaseholder = ranges[Math.floor(place * ranges.length)]?.leaseholder;
    return this.#cluster.nodes.find(({ nodeId }) => nodeId === leaseholder)?.machine ?? any;
  }

  get #machines(): readonly number[] {
    return this.#cluster.nodes.map(({ machine }) => machine);
  }

  /** One whose node can be asked, in turns: the last one may have given no answer. */
  #wellMachine(): number | undefined {
    const isWell = (node: NodeProcess) => !this.#hurt.has(node.machine) && node.isRunning;
    const well = this.#cluster.nodes.filter(isWell);
    return well[++this.#askedCount % well.length]?.machine;
  }

  #ended(node: NodeProcess, { code, signal }: Ending): void {
    const how = `node ${node.nodeId} ended by itself with ${signal ?? `exit code ${code}`}`;
    const words = lastLine(node.logFile);
    this.#log(`${how}: ${words}`);
    // Without a majority nobody can let a new member in. It ends after a while, and has to be started again.
    const isLeftOut = words.includes("no member let this node in");
    if (!isLeftOut) this.complaints.push(`${how}: ${words}`);
    if (isLeftOut || !this.#isOver) {
      setTimeout(() => {
        if (!this.#cluster.isStopped) node.start();
      }, 500);
    }
  }

  /** Until the time has passed or the run is over. */
  #wait(ms: number): Promise<void> {
    const { signal } = this.#over;
    return new Promise((resolve) => {
      const done = () => {
        clearTimeout(timer);
        signal.removeEventListener("abort", done);
        resolve();
      };
      const timer = setTimeout(done, signal.aborted ? 0 : ms);
      signal.addEventListener("abort", done);
    });
  }
}

function lastLine(file: string): string {
  return readFileSync(file, "utf8").trimEnd().split("\n").at(-1)?.slice(0, 300) ?? "";
}

function names(nodes: readonly NodeProcess[]): string {
  return nodes.map(({ machine }) => machine).join(" ");
}

function shuffled<Item>(items: readonly Item[], random: SimRandom): readonly Item[] {
  return items
    .map((item) => ({ item, place: random.float() }))
    .sort((a, b) => a.place - b.place)
    .map(({ item }) => item);
}
