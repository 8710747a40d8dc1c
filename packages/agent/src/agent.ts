/**
 * One node's agent as the driver of an upgrade meets it: does each step once, for whoever leads, unless it is held.
 */
import type {
  AgentAction,
  AgentApi,
  AgentStep,
  AgentView,
  Hold,
  InstalledRelease,
  KeptRun,
  Lead,
  NodeAddresses,
} from "@holo-fusion/admin-api/agent";
import { type Clock, EffectFailed, EpochLost, Held } from "@holo-fusion/rollout/ports";
import { emptyJournal, withLead, withRun, withStep, type Journal } from "./journal.ts";
import type { Say } from "./ports.ts";
import type { Releases } from "./releases.ts";
import type { Supervisor } from "./supervisor.ts";
import { Turns } from "./turns.ts";

export interface AgentParts {
  readonly node: number;
  readonly addresses: NodeAddresses;
  readonly clock: Clock;
  readonly supervisor: Pick<Supervisor, "view" | "open" | "start" | "stop" | "keepDown">;
  readonly releases: Pick<Releases, "view" | "install" | "swap" | "forget">;
  readonly journal: {
    load(): Promise<Journal | undefined>;
    /** Durable when resolved. */
    save(journal: Journal): Promise<void>;
  };
  /** What the file `hold` says; undefined when there is none. */
  readHoldFile(): Promise<string | undefined>;
  readonly say: Say;
}

/** Whoever leads takes seconds from the stop of a node to its start. After so long nobody does. */
const leaderSilentMsMax = 20_000;
const watchMs = 500;
const stepsShown = 20;

export class Agent implements AgentApi {
  readonly #parts: AgentParts;
  /** Steps are done one after another: the same one, asked for twice at once, is done once. */
  readonly #turns = new Turns();
  readonly #writes = new Turns();
  #journal: Journal = emptyJournal;
  #heardAtMs = 0;

  readonly #opened = Promise.withResolvers<void>();

  /** Calls wait until it is opened. */
  constructor(parts: AgentParts) {
    this.#parts = parts;
    void this.#turns.take(() => this.#opened.promise);
  }

  /** Takes the node over or starts it, as the supervisor finds right. */
  async open(): Promise<void> {
    const { journal, supervisor, clock } = this.#parts;
    this.#journal = (await journal.load()) ?? emptyJournal;
    await supervisor.open();
    this.#heardAtMs = clock.nowMs();
    this.#watch();
    this.#opened.resolve();
  }

  async observe(): Promise<AgentView> {
    await this.#opened.promise;
    const { node, addresses, supervisor, releases } = this.#parts;
    return {
      node,
      addresses,
      ...supervisor.view,
      ...(await releases.view()),
      lead: this.#lead,
      hold: await this.#hold(),
      steps: this.#journal.steps.slice(-stepsShown),
      runs: this.#journal.runs.map(({ run, epoch, revision }) => ({ run, epoch, revision })),
    };
  }

  /** Rejects with EpochLost unless the epoch is above the last one of the run. Its owner may repeat the claim. */
  claim(lead: Lead): Promise<AgentView> {
    return this.#turns.take(async () => {
      const known = this.#epochOf(lead.run);
      const isRepeated = this.#lead?.run === lead.run && this.#lead.owner === lead.owner;
      if (lead.epoch < known || (lead.epoch === known && !isRepeated)) throw new EpochLost(known);
      await this.#change((journal) => withLead(journal, lead));
      this.#heardAtMs = this.#parts.clock.nowMs();
      return this.observe();
    });
  }

  /** Rejects with EpochLost, Held or EffectFailed. */
  perform(asked: AgentStep): Promise<AgentView> {
    return this.#turns.take(async () => {
      await this.#follow(asked);
      const { steps } = this.#journal;
      const known = steps.find(({ run, step }) => run === asked.run && step === asked.step);
      if (known?.ended?.outcome === "done") return this.observe();
      if (known?.ended !== undefined) throw new EffectFailed(known.ended.detail);
      // The driver has gone on without it: it was lost on the way, and arrives too late.
      if (steps.some(({ run, step }) => run === asked.run && step > asked.step)) {
        throw new EffectFailed(`step ${asked.step} comes too late`);
      }
      const hold = await this.#hold();
      if (hold !== undefined) throw new Held(hold.by, hold.reason);
      await this.#carryOut(asked);
      return this.observe();
    });
  }

  /** Keeps the newest record of the run. */
  keepRun(kept: KeptRun): Promise<void> {
    return this.#turns.take(async () => {
      await this.#follow(kept);
      const known = this.#journal.runs.find(({ run }) => run === kept.run);
      const isOld =
        known !== undefined &&
        (known.epoch > kept.epoch ||
          (known.epoch === kept.epoch && known.revision >= kept.revision));
      if (!isOld) await this.#change((journal) => withRun(journal, kept));
    });
  }

  async listRuns(): Promise<readonly KeptRun[]> {
    await this.#opened.promise;
    return this.#journal.runs;
  }

  /** It takes a while, and disturbs nothing that goes on. */
  install(archive: AsyncIterable<Uint8Array>): Promise<InstalledRelease> {
    return this.#parts.releases.install(archive);
  }

  forget(version: string): Promise<void> {
    return this.#parts.releases.forget(version);
  }

  /** From now on no step begins. It does not wait for the one that is under way. */
  async hold(hold: Hold): Promise<void> {
    await this.#opened.promise;
    await this.#change((journal) => ({ ...journal, hold }));
    this.#parts.say(`held by ${hold.by}: ${hold.reason}`);
  }

  /** Rejects with EffectFailed while the file `hold` is there: only who can reach it takes it away. */
  async release(by: string): Promise<void> {
    await this.#opened.promise;
    await this.#change(({ hold: _released, ...rest }) => rest);
    this.#parts.say(`released by ${by}`);
    if ((await this.#parts.readHoldFile()) !== undefined) {
      throw new EffectFailed("the file hold in the agent's folder still holds it; remove it there");
    }
  }

  get #lead(): Lead | undefined {
    return this.#journal.leads.at(-1);
  }

  #epochOf(run: string): number {
    return this.#journal.leads.find((lead) => lead.run === run)?.epoch ?? 0;
  }

  /** An agent that was away during a claim learns of the lead here. */
  async #follow({ run, epoch }: { readonly run: string; readonly epoch: number }): Promise<void> {
    const lead = this.#lead;
    const known = this.#epochOf(run);
    if (epoch < known) throw new EpochLost(known);
    // Another run has taken the place of this one, which may come back with a new epoch.
    if (lead?.run !== run && epoch === known) throw new EpochLost(known + 1);
    if (epoch > known)
      await this.#change((journal) => withLead(journal, { run, epoch, owner: "" }));
    this.#heardAtMs = this.#parts.clock.nowMs();
  }

  async #carryOut({ run, epoch, step, action }: AgentStep): Promise<void> {
    const { clock, say } = this.#parts;
    const begun = { run, epoch, step, action, begunAtMs: clock.nowMs() };
    await this.#change((journal) => withStep(journal, begun));
    say(`run ${run}, step ${step}: ${action.kind}`);
    try {
      await this.#act(action);
    } catch (error) {
      const detail = error instanceof Error ? error.message : String(error);
      const ended = { atMs: clock.nowMs(), outcome: "failed", detail } as const;
      await this.#change((journal) => withStep(journal, { ...begun, ended }));
      say(`run ${run}, step ${step} failed: ${detail}`);
      throw new EffectFailed(detail, { cause: error });
    } finally {
      this.#heardAtMs = clock.nowMs();
    }
    const ended = { atMs: clock.nowMs(), outcome: "done", detail: "" } as const;
    await this.#change((journal) => withStep(journal, { ...begun, ended }));
  }

  async #act(action: AgentAction): Promise<void> {
    const { supervisor, releases } = this.#parts;
    switch (action.kind) {
      case "stop":
        return supervisor.stop(action.graceMs);
      case "swap":
        // After a crash it would be started meanwhile, with the release that it had.
        if (!(await supervisor.keepDown())) throw new EffectFailed("the node runs; stop it first");
        return releases.swap(action.version);
      case "start":
        return supervisor.start();
    }
  }

  async #hold(): Promise<Hold | undefined> {
    const text = await this.#parts.readHoldFile();
    if (text === undefined) return this.#journal.hold;
    return { by: "the file hold", reason: text.trim() || "no reason given" };
  }

  /** Brings a node back that was stopped for an upgrade which is held, or which nobody leads any more. */
  #watch(): void {
    this.#parts.clock.after(watchMs, () => {
      void this.#turns
        .take(() => this.#makeSafe())
        .catch((error: unknown) => {
          this.#parts.say(`the node could not be brought back: ${String(error)}`);
        })
        .finally(() => {
          this.#watch();
        });
    });
  }

  async #makeSafe(): Promise<void> {
    const { clock, supervisor, say } = this.#parts;
    const last = this.#journal.steps.at(-1);
    const isInBetween = last?.action.kind === "stop" || last?.action.kind === "swap";
    if (!isInBetween || supervisor.view.process !== "stopped") return;
    const isAlone = clock.nowMs() - this.#heardAtMs > leaderSilentMsMax;
    if (!isAlone && (await this.#hold()) === undefined) return;
    const why = isAlone ? "nobody leads it" : "it is held";
    say(`starts the node that was stopped for run ${last.run}: ${why}`);
    if (last.action.kind === "stop") {
      // Whoever asks for the step again has to learn that the node is not stopped any more.
      const detail = `the agent has started the node again: ${why}`;
      const ended = { atMs: clock.nowMs(), outcome: "failed", detail } as const;
      await this.#change((journal) => withStep(journal, { ...last, ended }));
    }
    await supervisor.start();
  }

  /** A hold may come while a step is written down, and neither may lose the other. */
  #change(change: (journal: Journal) => Journal): Promise<void> {
    return this.#writes.take(async () => {
      const next = change(this.#journal);
      await this.#parts.journal.save(next);
      this.#journal = next;
    });
  }
}
