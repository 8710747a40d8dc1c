import { isSqlError } from "#base/errors.ts";
import { JoinRefused } from "#cluster/join.ts";
import { hasQuorum } from "#raft/quorum.ts";
import { SimulatedCrash } from "#runtime/sim/sim-crash.ts";
import type { SimRandom } from "#runtime/sim/sim-random.ts";
import { calmLink, roughLink } from "#runtime/sim/sim-network.ts";
import type { FolderCopy, SimCluster, SimNode } from "./sim-cluster.ts";
import type { SimTrace } from "./sim-trace.ts";

export interface FaultsOptions {
  /** Mean time from one fault to the next. */
  readonly pauseMs: number;
  /** Clocks are wrong by at most half of this either way. Safety is promised up to 250 ms between two. */
  readonly clockSkewMs: number;
  /** Whether the clock of one node is off by seconds now and then. */
  readonly breaksClock: boolean;
  readonly hangsStores: boolean;
  readonly failsSyncs: boolean;
  /** Whether processes are stopped and go on, as by SIGSTOP. */
  readonly stopsProcesses: boolean;
  /** Whether nodes are shut down and started again, as for an upgrade. */
  readonly shutsDown: boolean;
  /** What nodes keep free of their disks, which fill up now and then; 0: they never do. */
  readonly diskReserveBytes: number;
  /** Whether one node loses its data folder, or gets an older copy of it back, and is replaced. */
  readonly losesFolder: boolean;
  /** Told when a node is gone. */
  readonly onDeath: (nodeId: number) => void;
}

const emptyDiskBytes = 2 ** 40;
/** Whoever looks after the process kills it then. */
const shutdownMsMax = 10_000;
/** Above all numbers that nodes get otherwise. */
const replacementId = 90;

/**
 * Makes things go wrong in a simulated cluster, at random: crashes with torn writes, failed syncs, slow,
 * hanging and full disks, lost folders and old copies, partitions of every shape, rough links, clocks that are off, restarts, processes that are stopped
 * for a while, and leases sent around.
 */
export class SimFaults {
  readonly #cluster: SimCluster;
  readonly #random: SimRandom;
  readonly #trace: SimTrace;
  readonly #options: FaultsOptions;
  #isOver = false;
  /** The node that takes the place of a lost one. */
  #replacement = replacementId;
  /** Nodes whose sync was made to fail: they may stop themselves. */
  readonly #expectedToStop = new Set<number>();
  readonly #shuttingDown = new Set<SimNode>();
  /** Got an older copy of its folder back. */
  #outdated: number | undefined;

  constructor(cluster: SimCluster, random: SimRandom, trace: SimTrace, options: FaultsOptions) {
    this.#cluster = cluster;
    this.#random = random;
    this.#trace = trace;
    this.#options = options;
  }

  start(): void {
    this.#scheduleNext();
    if (this.#options.stopsProcesses) this.#scheduleStop(this.#random.fork("stops"));
    if (this.#options.shutsDown) this.#scheduleShutdown(this.#random.fork("shutdowns"));
    if (this.#options.diskReserveBytes > 0) this.#scheduleFullDisk(this.#random.fork("full disks"));
    if (this.#options.hangsStores) this.#scheduleHang(this.#random.fork("hanging stores"));
    if (this.#options.breaksClock) this.#scheduleClockJump(this.#random.fork("clock jumps"));
    if (this.#options.losesFolder) this.#scheduleLoss(this.#random.fork("lost folder"));
  }

  /** Puts everything right: what is down starts, what is cut is joined. */
  heal(): void {
    this.#isOver = true;
    this.#note("heal");
    this.#cluster.network.heal();
    this.#cluster.network.setFaults(calmLink);
    for (const node of this.#cluster.nodes.values()) {
      node.process.goOn();
      node.disk.failSyncs(0);
      node.disk.syncMsMax = 1.5;
      node.disk.setCapacity(emptyDiskBytes);
      if (!node.isUp && !node.isStarting) this.#startSoon(node, 0);
    }
  }

  /** A node stopped itself: right when its disk failed, else a fault of ours. Returns whether it was right. */
  stopped(nodeId: number, reason: string): boolean {
    const wasExpected = this.#expectedToStop.has(nodeId);
    this.#note(`node ${nodeId} stopped itself: ${reason}`);
    if (nodeId === this.#outdated) {
      this.#replace(this.#cluster.node(nodeId));
      // It has to say so, whatever else it finds in its folder that does not fit.
      return wasExpected || reason.includes("older copy");
    }
    this.#crash(this.#cluster.node(nodeId), { machineStays: this.#random.chance(0.5) });
    this.#startSoon(this.#cluster.node(nodeId), this.#random.between(50, 3_000));
    return wasExpected;
  }

  #scheduleNext(): void {
    const delayMs = -Math.log(1 - this.#random.float()) * this.#options.pauseMs;
    this.#cluster.time.schedule(delayMs, () => {
      if (this.#isOver) return;
      this.#strike();
      this.#scheduleNext();
    });
  }

  /** Mostly for longer than its clock's bound reaches, often for longer than its leases. */
  #scheduleStop(random: SimRandom): void {
    const { time } = this.#cluster;
    time.schedule(random.between(500, 12_000), () => {
      if (this.#isOver) return;
      const { upNodes } = this.#cluster;
      if (upNodes.length > 0) {
        const { nodeId, process } = random.pick(upNodes);
        this.#note(`stop ${nodeId}`);
        process.stop();
        time.schedule(random.between(100, 7_000), () => {
          this.#note(`${nodeId} goes on`);
          process.goOn();
        });
      }
      this.#scheduleStop(random);
    });
  }

  #scheduleShutdown(random: SimRandom): void {
    const { time } = this.#cluster;
    time.schedule(random.between(500, 10_000), () => {
      if (this.#isOver) return;
      const ready = this.#cluster.upNodes.filter((node) => !this.#shuttingDown.has(node));
      if (ready.length > 0) this.#shutDown(random.pick(ready), random.between(10, 5_000));
      this.#scheduleShutdown(random);
    });
  }

  #shutDown(node: SimNode, downMs: number): void {
    const { nodeId, lives } = node;
    this.#note(`shut down ${nodeId}`);
    this.#shuttingDown.add(node);
    const kill = () => {
      if (node.lives !== lives) return;
      this.#crash(node);
      this.#startSoon(node, downMs);
    };
    this.#cluster.time.schedule(shutdownMsMax, kill);
    this.#cluster.shutDown(nodeId).then(
      () => {
        this.#note(`${nodeId} is shut down`);
        this.#shuttingDown.delete(node);
        this.#options.onDeath(nodeId);
        this.#startSoon(node, downMs);
      },
      (error: unknown) => {
        if (!isDiskFault(error) && !(error instanceof SimulatedCrash)) throw error;
        kill();
      },
    );
  }

  /** Often for longer than the clock's bound reaches, which the store keeps. */
  #scheduleHang(random: SimRandom): void {
    const { time } = this.#cluster;
    time.schedule(random.between(500, 8_000), () => {
      if (this.#isOver) return;
      const node = random.pick([...this.#cluster.nodes.values()]);
      const hangMs = Math.round(random.between(200, 5_000));
      this.#note(`store of ${node.nodeId} hangs for ${hangMs} ms`);
      node.storeHangsUntilMs = time.nowMs + hangMs;
      this.#scheduleHang(random);
    });
  }

  /** One clock at a time. */
  #scheduleClockJump(random: SimRandom): void {
    const { time } = this.#cluster;
    time.schedule(random.between(500, 5_000), () => {
      if (this.#isOver) return;
      const node = random.pick([...this.#cluster.nodes.values()]);
      this.#setClock(node, random.pick([-1, 1]) * random.between(300, 3_000));
      time.schedule(random.between(50, 4_000), () => {
        this.#setClock(node, 0);
        this.#scheduleClockJump(random);
      });
    });
  }

  /** With some room left, which is in the reserve or a bit beyond it. */
  #scheduleFullDisk(random: SimRandom): void {
    const { time } = this.#cluster;
    time.schedule(random.between(500, 8_000), () => {
      if (this.#isOver) return;
      const { nodeId, disk } = random.pick([...this.#cluster.nodes.values()]);
      const leftBytes = Math.round(random.between(0, 1.2 * this.#options.diskReserveBytes));
      this.#note(`disk of ${nodeId} has ${leftBytes} bytes left`);
      disk.setCapacity(disk.usedBytes + leftBytes);
      time.schedule(random.between(500, 6_000), () => {
        this.#note(`disk of ${nodeId} has room again`);
        disk.setCapacity(emptyDiskBytes);
      });
      this.#scheduleFullDisk(random);
    });
  }

  /** One folder in a run: a range outlives the loss of one disk, not of two. */
  #scheduleLoss(random: SimRandom, comesBackOld = random.chance(0.6)): void {
    const { time } = this.#cluster;
    time.schedule(random.between(1_000, 8_000), () => {
      if (this.#isOver) return;
      const victim = random.pick([...this.#cluster.nodes.values()]);
      if (!comesBackOld && !this.#canBeSpared(victim)) {
        this.#scheduleLoss(random, comesBackOld);
        return;
      }
      this.#crash(victim);
      if (!comesBackOld) {
        this.#note(`folder of ${victim.nodeId} is lost`);
        this.#replace(victim);
        return;
      }
      this.#note(`folder of ${victim.nodeId} is copied`);
      const copy = victim.copyFolder();
      this.#startSoon(victim, 10);
      this.#schedulePutBack(victim, copy, random);
    });
  }

  /**
   * Once all others have met the node in a later life: before that, those who have not could make a majority with
   * the copy, and no protocol would notice.
   */
  #schedulePutBack(victim: SimNode, copy: FolderCopy, random: SimRandom): void {
    this.#cluster.time.schedule(random.between(500, 6_000), () => {
      if (this.#isOver || !this.#cluster.nodes.has(victim.nodeId)) return;
      const others = [...this.#cluster.nodes.values()].filter((node) => node !== victim);
      const before = copy.lives;
      const haveMet = others.every((node) => node.livesKnownOf(victim.nodeId) > before);
      if (!haveMet || !this.#canBeSpared(victim)) {
        this.#schedulePutBack(victim, copy, random);
        return;
      }
      this.#crash(victim);
      this.#note(`folder of ${victim.nodeId} is put back from a copy`);
      victim.putBack(copy);
      this.#outdated = victim.nodeId;
      this.#startSoon(victim, random.between(10, 2_000));
    });
  }

  /**
   * Whether each range on the node has a majority among the others, by what these know themselves. A range that is
   * young, or has waited for a node that is away, may have its only voter here: nothing outlives the loss of that disk.
   */
  #canBeSpared(node: SimNode): boolean {
    if (node.life === undefined) return false;
    const others = this.#cluster.upNodes.filter((other) => other !== node);
    return [...node.life.stores.replicas].every(({ rangeId }) => {
      const rest = others.flatMap(({ running }) => running.stores.replica(rangeId) ?? []);
      const ids = new Set(rest.map(({ replicaId }) => replicaId));
      const isMajority = rest.map(({ raft }) => hasQuorum(raft.configuration, (id) => ids.has(id)));
      return isMajority.length > 0 && isMajority.every(Boolean);
    });
  }

  /** The machine comes back as a new node; the old one never does. */
  #replace(node: SimNode): void {
    this.#crash(node);
    this.#cluster.nodes.delete(node.nodeId);
    this.#note(`node ${node.nodeId} is replaced by ${this.#replacement}`);
    this.#startSoon(this.#cluster.node(this.#replacement), 100);
    this.#takeOut(node.nodeId);
  }

  /** As the operator does who replaced it: asks anybody until the cluster has let go of the old number. */
  #takeOut(nodeId: number): void {
    let isOut = false;
    const ask = () => {
      if (isOut) return;
      // Who is asked may die over it.
      this.#cluster.time.schedule(2_000, ask);
      const [asked] = this.#cluster.upNodes;
      if (asked === undefined) return;
      if (this.#isOver) this.#undrainAll(asked);
      this.#renewReplacement(asked);
      asked.running.cluster.nodeOperations.decommission(nodeId).then(
        (outcome) => {
          isOut ||= outcome.kind === "done" && outcome.value.state === "removed";
        },
        () => {},
      );
    };
    ask();
  }

  /** Another operator may have taken the new node out, and the replicas of the lost one would have nowhere to go. */
  #renewReplacement({ running }: SimNode): void {
    const isRemoved = running.cluster.view
      .nodes()
      .some(({ record }) => record.nodeId === this.#replacement && record.membership === "removed");
    if (!isRemoved) return;
    this.#note(`node ${this.#replacement} is replaced by ${++this.#replacement}`);
    this.#startSoon(this.#cluster.node(this.#replacement), 100);
  }

  /**
   * Whoever was asked to drain a node may have died before it was undrained. A drained node takes no replica, so that
   * those of the lost one would have nowhere to go in a cluster with no node to spare.
   */
  #undrainAll({ running }: SimNode): void {
    const { nodeOperations, view } = running.cluster;
    for (const { record } of view.nodes()) {
      if (!record.isDraining || record.membership === "removed") continue;
      this.#note(`node ${record.nodeId} is undrained`);
      // Asked again as long as the lost node is not out.
      nodeOperations.undrain(record.nodeId).catch(() => {});
    }
  }

  #strike(): void {
    const random = this.#random;
    const all = [...this.#cluster.nodes.values()];
    const up = all.filter((node) => node.isUp);
    const leaseholder = all.find(({ nodeId }) => nodeId === this.#cluster.leaseholder(1));
    // What holds the lease is where faults hurt.
    const victim =
      leaseholder !== undefined && random.chance(0.4)
        ? leaseholder
        : random.pick(up.length > 0 ? up : all);
    switch (random.integer(14)) {
      case 0:
      case 1:
      case 2:
        this.#crashAndRestart(victim);
        break;
      case 3:
        if (random.chance(0.3)) for (const node of all) this.#crashAndRestart(node);
        break;
      case 4:
      case 5:
        this.#partition(victim.nodeId);
        break;
      case 6:
        this.#note("network heals");
        this.#cluster.network.heal();
        break;
      case 7:
        this.#cutOneWay(victim.nodeId);
        break;
      case 8:
        this.#note("links get rough");
        this.#cluster.network.setFaults(roughLink);
        break;
      case 9:
        this.#note("links get calm");
        this.#cluster.network.setFaults(calmLink);
        break;
      case 10:
        this.#note(`disk of ${victim.nodeId} gets slow`);
        victim.disk.syncMsMax = random.chance(0.5) ? 1.5 : random.between(20, 400);
        break;
      case 11:
        if (!this.#options.failsSyncs) break;
        this.#note(`next sync of ${victim.nodeId} fails`);
        this.#expectedToStop.add(victim.nodeId);
        victim.disk.failSyncs(1);
        break;
      case 12:
        this.#skewClock(victim);
        break;
      case 13:
        this.#handOver(victim);
        break;
    }
  }

  #crashAndRestart(node: SimNode): void {
    this.#crash(node);
    // Mostly at once, sometimes long enough for everybody to give it up.
    const random = this.#random;
    this.#startSoon(
      node,
      random.chance(0.7) ? random.between(10, 1_500) : random.between(1_500, 9_000),
    );
  }

  #crash(node: SimNode, options: { readonly machineStays?: boolean } = {}): void {
    if (!node.isUp && !node.isStarting) return;
    this.#note(`crash ${node.nodeId}`);
    this.#cluster.crash(node.nodeId, options);
    this.#expectedToStop.delete(node.nodeId);
    this.#shuttingDown.delete(node);
    this.#options.onDeath(node.nodeId);
  }

  #startSoon(node: SimNode, delayMs: number): void {
    const { lives } = node;
    this.#cluster.time.schedule(this.#isOver ? 0 : delayMs, () => {
      if (node.isUp || node.isStarting || node.lives !== lives) return;
      this.#note(`start ${node.nodeId}`);
      this.#cluster.startUp(node.nodeId).catch((error: unknown) => {
        this.#startFailed(node, error);
      });
    });
  }

  /** A start may meet the failing sync as well; whoever looks after the process starts it again. */
  #startFailed(node: SimNode, error: unknown): void {
    // The copy is from before it was let in, and its number is used up.
    if (error instanceof JoinRefused && node.nodeId === this.#outdated) {
      this.#replace(node);
      return;
    }
    if (error instanceof JoinRefused) {
      this.#note(`node ${node.nodeId} is given up: ${error.message}`);
      return;
    }
    if (!isDiskFault(error) && !(error instanceof SimulatedCrash)) throw error;
    this.#note(`start of ${node.nodeId} failed: ${messageOf(error)}`);
    this.#crash(node);
    this.#startSoon(node, 100);
  }

  #partition(victim: number): void {
    const random = this.#random;
    const all = [...this.#cluster.nodes.keys()];
    const groups: number[][] = [[], []];
    if (random.chance(0.5)) {
      groups[0] = [victim];
      groups[1] = all.filter((node) => node !== victim);
    } else {
      for (const node of all) groups[random.integer(2)]?.push(node);
    }
    this.#note(`partition ${groups.map((group) => group.join(",")).join(" | ")}`);
    this.#cluster.network.partition(groups);
  }

  #cutOneWay(from: number): void {
    const to = this.#random.pick([...this.#cluster.nodes.keys()]);
    if (to === from) return;
    this.#note(`cut ${from} to ${to}`);
    this.#cluster.network.block(from, to);
  }

  #skewClock(node: SimNode): void {
    const half = this.#options.clockSkewMs / 2;
    this.#setClock(node, this.#random.between(-half, half));
  }

  #setClock(node: SimNode, offsetMs: number): void {
    this.#note(`clock of ${node.nodeId} is off by ${offsetMs.toFixed(1)} ms`);
    node.clockOffsetMs = offsetMs;
    (node.life?.runtime.clock ?? node.startingClock)?.setOffsetMs(offsetMs);
  }

  #handOver(node: SimNode): void {
    if (node.life === undefined) return;
    this.#note(`node ${node.nodeId} hands over its leases`);
    void node.life.stores.transferLeases(2_000);
  }

  #note(what: string): void {
    this.#trace.add(this.#cluster.time.nowMs, what);
  }
}

function isDiskFault(error: unknown): boolean {
  return isSqlError(error) && (error.condition === "io_error" || error.condition === "disk_full");
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
