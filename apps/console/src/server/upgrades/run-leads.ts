import "server-only";
import type { Instruction } from "@holo-fusion/agent/assisted-agent";
import { AgentRunStore } from "@holo-fusion/agent/run-store";
import { Driver, type DriverStatus } from "@holo-fusion/rollout/driver";
import type { RunId } from "@holo-fusion/rollout/ids";
import type { Clock, Executor, Measures, RunStore } from "@holo-fusion/rollout/ports";
import { isOver, type Run, type RunState } from "@holo-fusion/rollout/run";
import type { Leader } from "../../cluster/upgrade.ts";
import { failureText } from "../failure-text.ts";
import type { HeardRun } from "./agent-watch.ts";
import type { ProcessNames } from "./process-name.ts";
import { isLater, MirroredRun } from "./run-mirror.ts";
import type { RunTable, StoredRun } from "./run-table.ts";

/** Whoever leads a run writes its record at least so often. */
const saveEveryMs = 10_000;
/** After so long without a word from its leader nobody leads it. */
const leaseMs = 45_000;
/** A console that is started again in this time has its runs back before others take them. */
const restartMs = 5_000;

/** The cluster as one run needs it. */
export interface RunWorld {
  readonly executor: Executor;
  readonly measures: Measures;
  readonly agents: ConstructorParameters<typeof AgentRunStore>[0];
  /** For the person at a node that is upgraded by hand. */
  readonly instruction?: () => Instruction | undefined;
}

export interface LeadPorts {
  readonly table: RunTable;
  readonly clock: Clock;
  /** Names this console over its restarts, and no other one. */
  readonly console: string;
  /** Names this process of it: agents take a claim by the same owner for a repeated one. */
  readonly processes: ProcessNames;
  /** What agents keep of runs that this console does not lead. */
  readonly heard: () => readonly HeardRun[];
  readonly open: (run: Run, isShadow: boolean) => RunWorld;
  readonly onChange: (run: Run) => void;
  readonly log: (line: string) => void;
}

interface Led {
  readonly driver: Driver;
  readonly isShadow: boolean;
  readonly instruction: (() => Instruction | undefined) | undefined;
  readonly close: () => Promise<void>;
}

/** What was last written of a run, by whomever. */
interface Sign {
  readonly epoch: number;
  readonly revision: number;
  readonly changedAtMs: number;
}

/**
 * The runs that this console carries out. After its restart it goes on with its own at once, and it takes over those of
 * another console that has fallen silent. A run that only the agents know, because a store was lost, waits for a
 * person then. One that holoctl drove is left to whoever drove it.
 */
export class RunLeads {
  readonly #ports: LeadPorts;
  readonly #led = new Map<RunId, Led>();
  /** Under way, so that a run is not taken twice at once. */
  readonly #taking = new Map<RunId, Promise<Driver>>();
  readonly #signs = new Map<RunId, Sign>();
  /** When the process of an owner was first seen to have ended. */
  readonly #endedAtMs = new Map<string, number>();
  /** Led once by this process: whoever has them now has taken them. */
  readonly #hadOnce = new Set<RunId>();
  #settling: Promise<void> | undefined;
  #isClosed = false;

  constructor(ports: LeadPorts) {
    this.#ports = ports;
  }

  isLed(id: RunId): boolean {
    return this.#led.has(id);
  }

  /** Of the runs that this console leads, those of real clusters first. */
  led(): readonly { readonly status: DriverStatus; readonly isShadow: boolean }[] {
    return [...this.#led.values()]
      .map(({ driver, isShadow }) => ({ status: driver.status, isShadow }))
      .toSorted((a, b) => Number(a.isShadow) - Number(b.isShadow));
  }

  driverOf(id: RunId): Driver | undefined {
    return this.#led.get(id)?.driver;
  }

  instructionOf(id: RunId): Instruction | undefined {
    return this.#led.get(id)?.instruction?.();
  }

  leaderOf(run: Run): Leader {
    if (this.driverOf(run.id)?.status.leads === true) return { kind: "thisConsole" };
    const heardAtMs = this.#signs.get(run.id)?.changedAtMs ?? run.ledAtMs;
    const isSilent = this.#ports.clock.nowMs() - heardAtMs > leaseMs;
    return isSilent || this.#isOwn(run.owner) || this.#hasEnded(run.owner) || run.epoch === 0
      ? { kind: "nobody", sinceMs: heardAtMs }
      : { kind: "other", owner: run.owner, heardAtMs };
  }

  /** Takes the lead of a run, new or not. Rejects with EpochLost when somebody else was quicker. */
  lead({ run, isShadow }: StoredRun, mustAsk = false): Promise<Driver> {
    const led = this.#led.get(run.id);
    if (led?.driver.status.leads === true) return Promise.resolve(led.driver);
    let taking = this.#taking.get(run.id);
    if (taking === undefined) {
      taking = this.#take(run, isShadow, mustAsk).finally(() => this.#taking.delete(run.id));
      this.#taking.set(run.id, taking);
    }
    return taking;
  }

  /** Leaves every run as it is, for whoever starts next. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.allSettled([...this.#taking.values(), this.#settling]);
    await Promise.all([...this.#led.values()].map(({ close }) => close()));
    this.#led.clear();
  }

  /** Sees to it that runs have a leader; called at the start and after each look at the agents. Never rejects. */
  settle(): Promise<void> {
    this.#settling ??= this.#settle()
      .catch((error: unknown) => this.#ports.log(`upgrades: ${failureText(error)}`))
      .finally(() => (this.#settling = undefined));
    return this.#settling;
  }

  async #settle(): Promise<void> {
    const { table, clock, heard } = this.#ports;
    const stored = new Map((await table.marks()).map((mark) => [mark.id, mark]));
    const kept = new Map(heard().map(({ run }) => [run.id, run]));
    let isYoungest = true;
    for (const id of new Set([...stored.keys(), ...kept.keys()])) {
      const mark = stored.get(id);
      const atAgents = kept.get(id);
      const isFromAgents = atAgents !== undefined && (!mark || isLater(atAgents, mark));
      const newest = isFromAgents ? atAgents : mark;
      if (newest === undefined || this.#isClosed) continue;
      const sign = this.#signs.get(id);
      if (sign?.epoch !== newest.epoch || sign.revision !== newest.revision) {
        const { epoch, revision } = newest;
        this.#signs.set(id, { epoch, revision, changedAtMs: clock.nowMs() });
      }
      // An aborted run may still have a node to bring back, unless a later one has begun.
      const isAtWork = isLive(newest.state) || (newest.state === "aborted" && isYoungest);
      isYoungest = false;
      const isWaiting = isAtWork && !hasShownAll(mark?.isShadow, newest.state);
      if (this.#led.has(id) || !isWaiting || !this.#mayTake(id, newest.owner)) continue;
      // One after another: agents follow whom they heard last.
      // oxlint-disable-next-line no-await-in-loop
      await this.#adopt(id, isFromAgents).catch((error: unknown) => {
        this.#ports.log(`upgrade ${id} is not led: ${failureText(error)}`);
      });
    }
  }

  /**
   * Its own, unless somebody has taken them from it; and those of other consoles that have fallen silent, or whose process
   * is known to have ended.
   */
  #mayTake(id: RunId, owner: string): boolean {
    if (this.#isOwn(owner) && !this.#hadOnce.has(id)) return true;
    if (!owner.startsWith(consolePrefix)) return false;
    const nowMs = this.#ports.clock.nowMs();
    if (nowMs - (this.#signs.get(id)?.changedAtMs ?? Infinity) > leaseMs) return true;
    if (!this.#hasEnded(owner)) return false;
    const endedAtMs = this.#endedAtMs.get(owner) ?? nowMs;
    this.#endedAtMs.set(owner, endedAtMs);
    return nowMs - endedAtMs >= restartMs;
  }

  #hasEnded(owner: string): boolean {
    return this.#ports.processes.hasEnded(/\((\S+)\)$/.exec(owner)?.[1] ?? "");
  }

  #isOwn(owner: string): boolean {
    return owner.startsWith(`${consolePrefix}${this.#ports.console} `);
  }

  async #adopt(id: RunId, isFromAgents: boolean): Promise<void> {
    const { table, heard } = this.#ports;
    const stored = await table.load(id);
    const run = isFromAgents ? heard().find((one) => one.run.id === id)?.run : stored?.run;
    if (run === undefined) return;
    const isShadow = stored?.isShadow === true;
    const driver = await this.lead({ run, isShadow }, isFromAgents);
    // The cluster that it ran on was in the memory of the process before.
    if (isShadow) await driver.command(this.#owner, { kind: run.startedAtMs ? "abort" : "cancel" });
  }

  get #owner(): string {
    return `${consolePrefix}${this.#ports.console} (${this.#ports.processes.own})`;
  }

  async #take(run: Run, isShadow: boolean, mustAsk: boolean): Promise<Driver> {
    const { table, clock, open } = this.#ports;
    const { executor, measures, agents, instruction } = open(run, isShadow);
    const mirror = isShadow ? undefined : new MirroredRun(table, new AgentRunStore(agents), clock);
    const driver = await Driver.lead(
      {
        executor: mirror?.guard(executor) ?? executor,
        store: mirror ?? shadowStore(table),
        measures,
        clock,
      },
      run,
      this.#owner,
      (status) => this.#changed(run.id, status),
      { saveEveryMs, mustAsk },
    );
    const close = async () => {
      await driver.close();
      mirror?.close();
    };
    if (this.#isClosed) {
      await close();
      throw new Error("the console ends");
    }
    this.#led.set(run.id, { driver, isShadow, instruction, close });
    this.#hadOnce.add(run.id);
    this.#changed(run.id, driver.status);
    return driver;
  }

  #changed(id: RunId, { run, leads, fault }: DriverStatus): void {
    if (fault !== undefined) this.#ports.log(`upgrade ${id} has stopped: ${fault}`);
    const led = this.#led.get(id);
    // A fault stays in sight until somebody takes the run again.
    const isDone = hasShownAll(led?.isShadow, run.state) || !needsLeader(run);
    if (led !== undefined && fault === undefined && (!leads || isDone)) {
      this.#led.delete(id);
      void led.close();
    }
    this.#ports.onChange(run);
  }
}

const consolePrefix = "console ";

/** The run goes on by itself, or judges gates. */
function isLive(state: RunState): boolean {
  return !isOver(state) && state !== "aborted" && state !== "draft" && state !== "planned";
}

/** A shadow run has nothing to finalise. */
function hasShownAll(isShadow: boolean | undefined, state: RunState): boolean {
  return isShadow === true && state === "awaitingFinalise";
}

/** An aborted run has a leader until it has brought back what it took out. */
function needsLeader(run: Run): boolean {
  if (run.state !== "aborted") return !isOver(run.state);
  const isBack = run.nodes.every(({ seen }) => seen?.observation.service?.isDraining === false);
  const isHolding = Object.keys(run.heldUntilMs).length > 0;
  return run.intent !== undefined || run.unseen.length > 0 || isHolding || !isBack;
}

/** Of shadow runs, which agents know nothing of. */
function shadowStore(table: RunTable): RunStore {
  return {
    load: async (id) => (await table.load(id))?.run,
    save: (run, expectedRevision) => table.save(run, expectedRevision, true),
    list: async () => [],
  };
}
