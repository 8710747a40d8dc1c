import type { SqlError } from "#base/errors.ts";
import type { KvTransaction } from "#kv/api.ts";
import type { Clock } from "#runtime/ports.ts";
import { isOver, lockJob, putJob, recordedError, type JobRecord } from "./job-record.ts";

/** Why a run ends before its job does. */
export type StopReason =
  /** Another run has the job, or it is over. */
  | "lost"
  | "paused"
  | "cancelled"
  /** The node stops. */
  | "closing";

/** The job is no longer this run's, or is to be undone: whatever the run had begun does not take place. */
export class JobStopped extends Error {
  override readonly name = "JobStopped";
  readonly reason: StopReason;

  constructor(reason: StopReason) {
    super(`the job's run ends: ${reason}`);
    this.reason = reason;
  }
}

/** One run of a job on one node, for the code that does its work. */
export class JobRun {
  readonly record: JobRecord;
  readonly run: string;
  /** Asked each time that the record is written. */
  keepsWritersWaiting = (): boolean => false;
  readonly #clock: Pick<Clock, "monotonicMs">;
  /** Later by the time of each pause that is over. */
  #beganMs: number;
  /** Undefined: it is not paused. */
  #pause: { readonly sinceMs: number; readonly wakers: Set<() => void> } | undefined;
  #description: string;
  readonly #controller = new AbortController();
  #rowsDone: number;
  #rowsTotal: number | undefined;
  #checkpoint: unknown;

  constructor(record: JobRecord, run: string, clock: Pick<Clock, "monotonicMs">) {
    this.record = record;
    this.run = run;
    this.#clock = clock;
    this.#beganMs = clock.monotonicMs();
    this.#description = record.description;
    this.#rowsDone = record.rowsDone;
    this.#rowsTotal = record.rowsTotal;
    this.#checkpoint = record.checkpoint;
  }

  /** Aborts, with a JobStopped, when the run has to end. */
  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  get checkpoint(): unknown {
    return this.#checkpoint;
  }

  get rowsDone(): number {
    return this.#rowsDone;
  }

  /** Call it when everything up to the checkpoint is durable. The record gets it a moment later. */
  reached(rowsDone: number, checkpoint: unknown): void {
    this.#rowsDone = rowsDone;
    this.#checkpoint = checkpoint;
  }

  expects(rowsTotal: number): void {
    this.#rowsTotal = Math.ceil(rowsTotal);
  }

  describe(description: string): void {
    this.#description = description;
  }

  stop(reason: StopReason): void {
    this.#controller.abort(new JobStopped(reason));
    this.setWaiting(false);
  }

  /** The job is paused, and is of a kind whose run `waitsInPause`. */
  get isWaiting(): boolean {
    return this.#pause !== undefined;
  }

  setWaiting(isWaiting: boolean): void {
    const [pause, nowMs] = [this.#pause, this.#clock.monotonicMs()];
    if (isWaiting && !this.signal.aborted) this.#pause ??= { sinceMs: nowMs, wakers: new Set() };
    if (isWaiting || pause === undefined) return;
    this.#pause = undefined;
    this.#beganMs += nowMs - pause.sinceMs;
    for (const wake of pause.wakers) wake();
  }

  /** Resolves when it no longer waits. Rejects when the signal aborts. */
  async resumed(signal: AbortSignal): Promise<void> {
    const wakers = this.#pause?.wakers;
    if (wakers !== undefined && !signal.aborted) {
      const { promise: woken, resolve } = Promise.withResolvers<void>();
      const wake = () => resolve();
      wakers.add(wake);
      signal.addEventListener("abort", wake);
      await woken;
      signal.removeEventListener("abort", wake);
    }
    signal.throwIfAborted();
  }

  /** The record with what this run has done since it was read. */
  advanced(record: JobRecord): JobRecord {
    const untilMs = this.#pause?.sinceMs ?? this.#clock.monotonicMs();
    return {
      ...record,
      description: this.#description,
      keepsWritersWaiting: this.keepsWritersWaiting() || undefined,
      rowsDone: this.#rowsDone,
      rowsTotal: this.#rowsTotal,
      checkpoint: this.#checkpoint,
      workedMs: this.record.workedMs + Math.round(untilMs - this.#beganMs),
    };
  }

  /**
   * Ends the job in the transaction that makes its end true. Throws JobStopped if it is not this run's any more, or if
   * somebody wants it undone. Call it last before the commit: from then on, renewals and operators wait.
   */
  async succeed(transaction: KvTransaction, nowMs: number): Promise<void> {
    const record = await this.#own(transaction);
    if (record.isCancelled) throw new JobStopped("cancelled");
    if (record.status === "paused") throw new JobStopped("paused");
    putJob(transaction, this.succeeded(record, nowMs));
  }

  /** The record as it is once this run has completed the job. */
  succeeded(record: JobRecord, nowMs: number): JobRecord {
    const { lease: _, error: __, ...rest } = this.advanced(record);
    return { ...rest, rowsTotal: this.#rowsDone, status: "succeeded", finishedAtMs: nowMs };
  }

  /** As `succeed`, for a job whose traces the transaction removes. */
  async fail(transaction: KvTransaction, nowMs: number, error: SqlError): Promise<void> {
    const record = await this.#own(transaction);
    const { lease: _, ...rest } = this.advanced(record);
    const isCancelled = record.isCancelled || error.condition === "query_canceled";
    const status = isCancelled ? "cancelled" : "failed";
    putJob(transaction, { ...rest, status, finishedAtMs: nowMs, error: recordedError(error) });
  }

  /** The lease is renewed each second, so a transaction that takes longer could never commit on the record of its snapshot. */
  async #own(transaction: KvTransaction): Promise<JobRecord> {
    const record = await lockJob(transaction, this.record.id);
    if (record === undefined || isOver(record) || record.lease?.run !== this.run) {
      throw new JobStopped("lost");
    }
    return record;
  }
}
