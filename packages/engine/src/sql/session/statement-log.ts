import { isSqlError } from "#base/errors.ts";
import type { KnobValues } from "#base/knobs.ts";
import { RingBuffer } from "#base/ring-buffer.ts";
import type { StatementTrace } from "#kv/api.ts";
import type { Counter, Histogram, Runtime } from "#runtime/ports.ts";
import { statementShape } from "#sql/parse/statement-shape.ts";
import {
  Timeline,
  type StageFigures,
  type StatementClass,
  type StatementStage,
} from "./timeline.ts";

export type StatementLogKnobs = Pick<KnobValues, "logMinDurationStatementMs" | "logStatementText">;

/**
 * Number of finished statements that are kept. Slow and failed ones are kept separately, and so for longer.
 */
const latestMax = 1_024;
const notableMax = 1_024;
const notableMs = 100;
/** Longer texts are kept without their literals. */
const textLengthMax = 4_096;

const classLabels: Readonly<Record<StatementClass, { readonly class: StatementClass }>> = {
  read: { class: "read" },
  write: { class: "write" },
  transaction: { class: "transaction" },
  background: { class: "background" },
  other: { class: "other" },
};

/**
 * The statements of a node: how many, how long they took, and where their time went.
 *
 * Every started statement is completed, failed or running. An id such as `2-t8k2d1-4f` is unique in the
 * cluster: the node, the second in which it was started, and the statement's number in base 36.
 */
export class StatementLog {
  readonly #runtime: Pick<Runtime, "clock" | "log">;
  readonly #knobs: StatementLogKnobs;
  readonly #prefix: string;
  readonly #durations: Histogram;
  readonly #errors: Counter;
  readonly #latest = new RingBuffer<Timeline>(latestMax);
  readonly #notable = new RingBuffer<Timeline>(notableMax);
  #lastNumber = 0;
  #running = 0;
  #completed = 0;
  #failed = 0;
  #stages = 0;

  constructor(
    runtime: Pick<Runtime, "clock" | "log" | "metrics">,
    nodeId: number,
    knobs: StatementLogKnobs,
  ) {
    this.#runtime = runtime;
    this.#knobs = knobs;
    this.#prefix = `${nodeId}-${Math.floor(runtime.clock.wallMs() / 1_000).toString(36)}-`;
    const { metrics } = runtime;
    this.#durations = metrics.histogram(
      "statement_duration_seconds",
      "How long statements took, from their arrival to their answer",
      { labelNames: ["class"] },
    );
    this.#errors = metrics.counter(
      "query_execution_errors",
      "Statements that ended in an error, by its SQLSTATE",
      ["sqlstate"],
    );
    // Create the metric at once, so that "no errors" differs from "not counted".
    for (const sqlstate of ["XX000", "40001"]) this.#errors.add(0, { sqlstate });
    const count = (name: string, help: string, read: () => number): void => {
      metrics.observeCounter(name, help, read);
    };
    count("query_execution_started", "Statements that clients began", () => this.startedCount);
    count("query_execution_completed", "Statements that ended well", () => this.#completed);
    count("query_execution_failed", "Statements that ended in an error", () => this.#failed);
    count("stage_events", "Stages that statements went through", () => this.#stages);
  }

  get startedCount(): number {
    return this.#completed + this.#failed + this.#running;
  }

  start(text: string, processId: number, isPreparation: boolean): Timeline {
    const { clock } = this.#runtime;
    if (!isPreparation) this.#running++;
    return new Timeline(text, {
      number: ++this.#lastNumber,
      processId,
      isPreparation,
      startedAtMs: clock.wallMs(),
      startMs: clock.monotonicMs(),
    });
  }

  /** Forgets the statement, as if it had not started. */
  forget({ isPreparation }: Timeline): void {
    if (!isPreparation) this.#running--;
  }

  stageEnded(): void {
    this.#stages++;
  }

  finish(timeline: Timeline, session: () => object): void {
    const durationMs = this.#runtime.clock.monotonicMs() - timeline.startMs;
    timeline.durationMs = durationMs;
    this.forget(timeline);
    const hasFailed = timeline.sqlState !== "";
    if (hasFailed) {
      this.#failed++;
      this.#errors.add(1, { sqlstate: timeline.sqlState });
    } else this.#completed++;
    this.#durations.observe(durationMs / 1_000, classLabels[timeline.class]);
    (hasFailed || durationMs >= notableMs ? this.#notable : this.#latest).add(timeline);
    const { logMinDurationStatementMs: slowMs, logStatementText } = this.#knobs;
    if (slowMs < 0 || durationMs < slowMs) return;
    const { text, class: of, sqlState, stages } = timeline;
    this.#runtime.log.info("slow statement", {
      execution: this.nameOf(timeline),
      durationMs,
      class: of,
      sqlState,
      ...session(),
      stages: Object.fromEntries(stages.map((stage) => [stage.stage, stage.durationMs])),
      statement: logStatementText ? text : statementShape(text),
    });
  }

  nameOf({ number }: Timeline): string {
    return `${this.#prefix}${number.toString(36)}`;
  }

  /** A finished statement; undefined if it is unknown or forgotten. */
  find(execution: string): Timeline | undefined {
    if (!execution.startsWith(this.#prefix)) return undefined;
    for (const timelines of [this.#notable, this.#latest]) {
      for (const timeline of timelines) if (this.nameOf(timeline) === execution) return timeline;
    }
    return undefined;
  }
}

/** The trace of a session's present statement, for its transactions. */
export class SessionTrace implements StatementTrace {
  readonly #log: StatementLog;
  readonly #clock: Runtime["clock"];
  readonly #processId: number;
  readonly #session: () => object;
  /** The statement that runs. */
  current: Timeline | undefined;
  /** The latest Parse, for the Execute that follows. */
  #preparation: Timeline | undefined;

  /** `session` returns the fields that identify the session in the log. */
  constructor(
    log: StatementLog,
    clock: Runtime["clock"],
    processId: number,
    session: () => object,
  ) {
    this.#log = log;
    this.#clock = clock;
    this.#processId = processId;
    this.#session = session;
  }

  get execution(): string {
    return this.current === undefined ? "" : this.#log.nameOf(this.current);
  }

  begin(text: string, isPreparation = false): void {
    const kept = text.length <= textLengthMax ? text : statementShape(text);
    const timeline = this.#log.start(kept, this.#processId, isPreparation);
    this.current = timeline;
    const preparation = this.#preparation;
    if (preparation === undefined) return;
    this.#preparation = undefined;
    if (preparation.text !== kept) return;
    const aheadMs = timeline.startMs - preparation.startMs;
    for (const stage of preparation.stages) {
      timeline.stages.push({ ...stage, firstAtMs: stage.firstAtMs - aheadMs });
    }
  }

  add(stage: StatementStage, startMs: number, rows = 0): void {
    const { current } = this;
    if (current === undefined) return;
    this.#log.stageEnded();
    const durationMs = this.#clock.monotonicMs() - startMs;
    const known = current.stages.find((each) => each.stage === stage);
    if (known === undefined) {
      const firstAtMs = startMs - current.startMs;
      current.stages.push({ stage, firstAtMs, durationMs, count: 1, rows } satisfies StageFigures);
      return;
    }
    known.durationMs += durationMs;
    known.count++;
    known.rows += rows;
  }

  classify(as: StatementClass): void {
    if (this.current !== undefined) this.current.class = as;
  }

  fail(error: unknown): void {
    if (this.current === undefined) return;
    this.current.sqlState = isSqlError(error) ? error.code : "XX000";
  }

  end(): void {
    const { current } = this;
    if (current === undefined) return;
    this.current = undefined;
    if (current.isPreparation && current.sqlState === "") this.#preparation = current;
    else this.#log.finish(current, this.#session);
  }

  /** As if it had not begun. */
  abandon(): void {
    if (this.current !== undefined) this.#log.forget(this.current);
    this.current = undefined;
  }
}
