/**
 * The shell around the state machine: it saves before it acts, acts once, and tells the machine what came of it.
 * One driver leads one run. It gives up at once when somebody else takes the lead.
 */
import { type Advance, advance, isTouched } from "./advance.ts";
import type { Intent } from "./effect.ts";
import { evaluateGate } from "./evaluate-gate.ts";
import { baselineOf } from "./figures.ts";
import { gatesDue } from "./gates-due.ts";
import type { NodeId } from "./ids.ts";
import {
  type Clock,
  EffectFailed,
  EpochLost,
  type Executor,
  Held,
  type Measurements,
  type Measures,
  RevisionConflict,
  type RunStore,
} from "./ports.ts";
import type { CommandRefusal } from "./refusal.ts";
import { type Baseline, isOver, type Run } from "./run.ts";
import { isStopDrill } from "./stop-drill.ts";
import type { Command, RunEvent } from "./run-event.ts";

export interface DriverPorts {
  readonly executor: Executor;
  readonly store: RunStore;
  readonly measures: Measures;
  readonly clock: Clock;
}

export interface DriverPace {
  /** How often nodes are looked at and gates judged. */
  readonly lookEveryMs: number;
  /** A node that has not answered by then counts as silent. */
  readonly answerWithinMs: number;
  /** The record is saved at least so often, so that a gap without a leader can be told. */
  readonly saveEveryMs: number;
}

export interface DriverOptions extends DriverPace {
  /** The record may not be the last one: a run that is on its way pauses until a person has looked. */
  readonly mustAsk: boolean;
}

const defaultPace: DriverPace = {
  lookEveryMs: 1000,
  answerWithinMs: 5000,
  saveEveryMs: 30_000,
};

const leadAttemptsMax = 10;
/** Whoever has claimed a run writes its record at once. */
const claimWrittenWithinMs = 3000;

/** What is usual is read off so much time before the start. */
const baselineMs = 600_000;

export interface DriverStatus {
  readonly run: Run;
  readonly leads: boolean;
  /** The store cannot be written: nothing is begun until it can. */
  readonly storeTrouble?: string;
  /** A fault of the engine itself. It has stopped. */
  readonly fault?: string;
}

export class Driver {
  readonly #ports: DriverPorts;
  readonly #pace: DriverPace;
  readonly #onChange: (status: DriverStatus) => void;
  #run: Run;
  #savedLogSeq = 0;
  #savedAtMs = 0;
  #isOver = false;
  #storeTrouble: string | undefined;
  #fault: string | undefined;
  /** Events are taken one by one; the next waits until this one is saved. */
  #last: Promise<unknown> = Promise.resolve();
  /** Commands to stop that are still waiting: no effect begins meanwhile. */
  #stopsWaiting = 0;
  readonly #looking = new Set<NodeId>();
  /** Grows with each effect on a node, so that what was seen before it is not taken for what came after. */
  readonly #effects = new Map<NodeId, number>();
  #samples: Measurements[];
  #isSampling = false;
  #cancelTimer: (() => void) | undefined;

  private constructor(
    ports: DriverPorts,
    run: Run,
    onChange: (status: DriverStatus) => void,
    pace: DriverPace,
  ) {
    this.#ports = ports;
    this.#run = run;
    this.#onChange = onChange;
    this.#pace = pace;
    this.#samples = [...(ports.measures.past?.(ports.clock.nowMs() - baselineMs) ?? [])];
  }

  /**
   * Takes the lead of a run, new or stored, and goes on with it. Rejects with `EpochLost` when somebody else was
   * quicker.
   */
  static async lead(
    ports: DriverPorts,
    run: Run,
    owner: string,
    onChange: (status: DriverStatus) => void = () => {},
    { mustAsk = false, ...pace }: Partial<DriverOptions> = {},
  ): Promise<Driver> {
    const epoch = await claimed(ports, run, owner);
    // The former leader may still save once or twice before it notices: then what it saved counts.
    for (let attempt = 0; attempt < leadAttemptsMax; attempt++) {
      const stored = (await ports.store.load(run.id)) ?? run;
      if (stored.epoch >= epoch) throw new EpochLost(stored.epoch);
      const driver = new Driver(ports, stored, onChange, { ...defaultPace, ...pace });
      const atMs = ports.clock.nowMs();
      await driver.#take({ kind: "adopted", epoch, owner, mustAsk, atMs });
      if (driver.#isOver) continue;
      driver.#look();
      return driver;
    }
    throw new EpochLost(epoch);
  }

  get status(): DriverStatus {
    return {
      run: this.#run,
      leads: !this.#isOver,
      ...(this.#storeTrouble === undefined ? {} : { storeTrouble: this.#storeTrouble }),
      ...(this.#fault === undefined ? {} : { fault: this.#fault }),
    };
  }

  /** Resolves when the command is in the saved record, or with why it was refused. */
  async command(by: string, command: Command): Promise<CommandRefusal | undefined> {
    const isStop = command.kind === "stop";
    if (isStop) this.#stopsWaiting++;
    try {
      const atMs = this.#ports.clock.nowMs();
      const result = await this.#take({ kind: "command", by, command, atMs });
      return result === undefined
        ? { kind: "notLeading", epoch: this.#run.lostTo ?? this.#run.epoch }
        : result.refusal;
    } finally {
      if (isStop) this.#stopsWaiting--;
    }
  }

  /** Leaves the run as it is. Another driver, or this one after a restart, goes on from the record. */
  async close(): Promise<void> {
    this.#end();
    await this.#last;
  }

  #end(): void {
    this.#isOver = true;
    this.#cancelTimer?.();
  }

  /** Undefined when this driver no longer leads. */
  #take(event: RunEvent): Promise<Advance | undefined> {
    const taken = this.#last.then(() => this.#handle(event));
    this.#last = taken.catch((error: unknown) => {
      // A broken invariant: a wrong step is worse than none.
      this.#fault = String(error);
      this.#end();
      this.#onChange(this.status);
    });
    return taken;
  }

  /** For events that nobody waits for. */
  #tell(event: RunEvent): void {
    this.#take(event).catch(() => undefined);
  }

  async #handle(event: RunEvent): Promise<Advance | undefined> {
    if (this.#isOver) return undefined;
    const before = this.#run;
    const result = advance(before, event);
    if (result.refusal !== undefined) return result;
    this.#run = result.run;
    if (result.run.lostTo !== undefined) {
      this.#end();
      this.#onChange(this.status);
      return result;
    }
    const { clock } = this.#ports;
    const logSeq = result.run.log.at(-1)?.seq ?? 0;
    const mustSave =
      result.effect !== undefined ||
      event.kind === "command" ||
      logSeq !== this.#savedLogSeq ||
      clock.nowMs() - this.#savedAtMs >= this.#pace.saveEveryMs;
    if (mustSave && !(await this.#save())) return undefined;
    this.#onChange(this.status);
    if (result.effect !== undefined) this.#begin(result.effect);
    return result;
  }

  /** False when somebody else has written the run, or this driver was closed. */
  async #save(): Promise<boolean> {
    const { store, clock } = this.#ports;
    const { revision } = this.#run;
    const next: Run = { ...this.#run, revision: revision + 1 };
    while (!this.#isOver) {
      try {
        await store.save(next, revision);
        this.#run = next;
        this.#savedLogSeq = next.log.at(-1)?.seq ?? 0;
        this.#savedAtMs = clock.nowMs();
        this.#storeTrouble = undefined;
        return !this.#isOver;
      } catch (error) {
        if (error instanceof RevisionConflict) {
          this.#run = { ...this.#run, lostTo: this.#run.epoch + 1 };
          this.#end();
          this.#onChange(this.status);
          return false;
        }
        this.#storeTrouble = String(error);
        this.#onChange(this.status);
        await new Promise<void>((resolve) => clock.after(this.#pace.lookEveryMs, resolve));
      }
    }
    return false;
  }

  #begin(intent: Intent): void {
    const { node, step } = intent;
    if (this.#stopsWaiting > 0) {
      this.#tell({ kind: "notBegun", step, atMs: this.#ports.clock.nowMs() });
      return;
    }
    this.#countEffect(node);
    void this.#perform(intent).then((event) => {
      this.#countEffect(node);
      this.#tell(event);
    });
  }

  async #perform({ node, run, epoch, step, action }: Intent): Promise<RunEvent> {
    const { executor, clock } = this.#ports;
    try {
      const observation = await executor.perform(node, { run, epoch, step, action });
      return { kind: "observed", observation, step, atMs: clock.nowMs() };
    } catch (error) {
      const atMs = clock.nowMs();
      if (error instanceof EpochLost) return { kind: "epochLost", epoch: error.epoch, atMs };
      if (error instanceof Held && !isStopDrill(error)) {
        return { kind: "held", by: error.by, reason: error.reason, step, atMs };
      }
      const isKnown = error instanceof EffectFailed;
      const detail = error instanceof Error ? error.message : String(error);
      return { kind: "effectFailed", step, isKnown, detail, atMs };
    }
  }

  #countEffect(node: NodeId): void {
    this.#effects.set(node, (this.#effects.get(node) ?? 0) + 1);
  }

  /** One round of looking at everything, and the next one after a while. */
  #look(): void {
    if (this.#isOver || isOver(this.#run.state)) return;
    const { clock } = this.#ports;
    this.#cancelTimer = clock.after(this.#pace.lookEveryMs, () => this.#look());
    this.#tell({ kind: "tick", atMs: clock.nowMs() });
    for (const { node } of this.#run.nodes) void this.#observe(node);
    void this.#judge();
  }

  async #observe(node: NodeId): Promise<void> {
    if (this.#looking.has(node)) return;
    this.#looking.add(node);
    const { executor, clock } = this.#ports;
    const effects = this.#effects.get(node);
    const cancel = clock.after(this.#pace.answerWithinMs, () =>
      this.#tell({ kind: "silent", node, atMs: clock.nowMs() }),
    );
    try {
      const observation = await executor.observe(node);
      if (this.#effects.get(node) === effects) {
        this.#tell({ kind: "observed", observation, atMs: clock.nowMs() });
      }
    } catch {
      this.#tell({ kind: "silent", node, atMs: clock.nowMs() });
    } finally {
      cancel();
      this.#looking.delete(node);
    }
  }

  async #judge(): Promise<void> {
    if (this.#isSampling) return;
    this.#isSampling = true;
    try {
      const sample = await this.#ports.measures.sample();
      this.#keep(sample);
      this.#tell(this.#verdicts());
    } catch {
      // Gates go without it, and say that they cannot decide.
      this.#tell(this.#verdicts());
    } finally {
      this.#isSampling = false;
    }
  }

  #keep(sample: Measurements): void {
    const longestMs = Math.max(baselineMs, ...this.#run.plan.gates.map(({ windowMs }) => windowMs));
    this.#samples.push(sample);
    const first = this.#samples.findIndex(({ atMs }) => atMs >= sample.atMs - longestMs);
    if (first > 0) this.#samples = this.#samples.slice(first);
  }

  #verdicts(): RunEvent {
    const run = this.#run;
    const nowMs = this.#ports.clock.nowMs();
    const nodes = run.nodes.map(({ node }) => node);
    const evidence = {
      samples: this.#samples,
      baseline: run.baseline,
      nodes,
      upgraded: upgradedNodes(run),
      nowMs,
    };
    const verdicts = gatesDue(run).map((question) => evaluateGate(question, evidence));
    const baseline = this.#newBaseline(nodes);
    return { kind: "judged", verdicts, atMs: nowMs, ...(baseline && { baseline }) };
  }

  /**
   * What is usual stays as it was at the start. But a rate takes two readings, which a console that has just started lacks, and the first
   * node waits for gates that need them. So what is missing is added until a node is touched.
   */
  #newBaseline(nodes: readonly NodeId[]): readonly Baseline[] | undefined {
    const run = this.#run;
    if (run.startedAtMs === undefined) return baselineOf(this.#samples, nodes);
    if (run.state !== "running" || run.nodes.some(isTouched)) return undefined;
    const missing = baselineOf(this.#samples, nodes).filter(
      ({ measure, node }) =>
        !run.baseline.some((one) => one.measure === measure && one.node === node),
    );
    return missing.length === 0 ? undefined : [...run.baseline, ...missing];
  }
}

/** Resolves with the epoch that the agents follow now. */
async function claimed(
  { executor, store, clock }: DriverPorts,
  run: Run,
  owner: string,
): Promise<number> {
  const epoch = run.epoch + 1;
  try {
    await executor.claim({ run: run.id, epoch, owner });
    return epoch;
  } catch (error) {
    if (!(error instanceof EpochLost)) throw error;
    await new Promise<void>((resolve) => clock.after(claimWrittenWithinMs, resolve));
    const stored = await store.load(run.id);
    // A driver that died between its claim and its record has left an epoch that nobody leads in.
    if (stored === undefined || stored.epoch >= error.epoch) throw error;
    await executor.claim({ run: run.id, epoch: error.epoch + 1, owner });
    return error.epoch + 1;
  }
}

/** Those that serve the new release, as last seen. */
export function upgradedNodes(run: Run): ReadonlySet<NodeId> {
  const { version } = run.plan.to;
  return new Set(
    run.nodes
      .filter(({ seen }) => seen?.observation.service?.version === version)
      .map(({ node }) => node),
  );
}
