import { isSqlError, SqlError } from "#base/errors.ts";
import type { KvClient, KvTransaction } from "#kv/api.ts";
import { retryTransaction } from "#kv/retry-transaction.ts";
import type { Cancel, Runtime } from "#runtime/ports.ts";
import {
  cancelledError,
  createJob,
  isOver,
  isPassing,
  lockJob,
  putJob,
  readJob,
  readJobs,
  removeJob,
  type JobRecord,
  type NewJob,
} from "./job-record.ts";
import { JobRun, JobStopped } from "./job-run.ts";

/** What is done for jobs of one kind. Both may be called again, on any node, for work that is partly or wholly done. */
export interface JobKind {
  /** A run would take its work with it, so a pause leaves it alive. The work has to ask whether its run `isWaiting`. */
  readonly waitsInPause?: boolean;
  /** Does the work from the checkpoint on, and calls `succeed` in the transaction that completes it. */
  run(job: JobRun): Promise<void>;
  /** Removes all traces, and calls `fail` in the transaction that does so. */
  undo(job: JobRun, error: SqlError): Promise<void>;
}

/** A job whose first run is the work of whoever has made it. */
export interface AttendedJob {
  readonly run: JobRun;
  /**
   * Call it once, also after the job's success. The job fails with the error; without one, another node goes on with it. Resolves to
   * false if it was over or cancelled before, or another run has it.
   */
  end(error: SqlError | undefined): Promise<boolean>;
}

export interface JobRunnerOptions {
  readonly runtime: Runtime;
  readonly kv: KvClient;
  readonly nodeId: number;
  readonly kinds: Readonly<Record<string, JobKind>>;
  /** While false, nothing is looked for and nothing begun: releases that know no jobs may serve the cluster. */
  readonly isEnabled: () => boolean;
}

/** How often a node looks for jobs that nobody runs. */
const lookMs = 5_000;
const renewMs = 1_000;
/** Longer than a range has no leaseholder after a node's death. */
const leaseMs = 10_000;
/** How often somebody who waits asks for a job that another node runs. */
const askMs = 250;
const runsMax = 8;
const pauseMsMax = 10_000;
/** How long jobs are shown that are over. */
const shownMs = 24 * 3_600_000;

/**
 * Runs the cluster's jobs on this node: those that are begun here, and those that another node has left.
 *
 *   created ── claimed ── runs, renews its lease ── over
 *      ↑                        │
 *      └── lease given back, or run out after a crash
 */
export class JobRunner {
  readonly #options: JobRunnerOptions;
  readonly #running = new Map<number, { readonly job: JobRun; readonly end: Promise<void> }>();
  /** How many of those are attended. They take no room: their sessions have been admitted. */
  #attendedCount = 0;
  readonly #waiting = new Map<number, Set<() => void>>();
  readonly #closing = new AbortController();
  #stopLooking: Cancel = () => {};
  #isLooking = false;

  constructor(options: JobRunnerOptions) {
    this.#options = options;
  }

  start(): void {
    this.#stopLooking = this.#options.runtime.clock.every(lookMs, () => void this.look());
  }

  /** Gives running jobs to the other nodes. */
  async close(): Promise<void> {
    this.#stopLooking();
    this.#closing.abort(new SqlError("admin_shutdown", "the node stops"));
    const runs = [...this.#running.values()];
    for (const { job } of runs) job.stop("closing");
    await Promise.all(runs.map(({ end }) => end));
  }

  /** Takes over what nobody runs, and forgets what is long over. */
  async look(): Promise<void> {
    if (this.#isLooking || !this.#options.isEnabled() || this.#closing.signal.aborted) return;
    this.#isLooking = true;
    try {
      const nowMs = this.#nowMs;
      for (const record of await this.list()) {
        const { id, finishedAtMs = nowMs } = record;
        if (isOver(record)) {
          if (nowMs - finishedAtMs > shownMs) {
            await this.#transact((transaction) => Promise.resolve(removeJob(transaction, id)));
          }
        } else if (this.#isFree(record)) await this.begin(id);
      }
    } catch (error) {
      if (!isSqlError(error)) throw error;
      this.#options.runtime.log.debug("jobs are looked for later", { error });
    } finally {
      this.#isLooking = false;
    }
  }

  async list(): Promise<readonly JobRecord[]> {
    if (!this.#options.isEnabled()) return [];
    const { runtime, kv } = this.#options;
    const options = { label: "jobs", readOnly: true };
    return (await retryTransaction(runtime, kv, readJobs, options)).result;
  }

  /** Runs the job here, if it needs to be run and there is room. If that is not possible now, some node does it later. */
  async begin(id: number): Promise<void> {
    if (this.#running.has(id) || this.#running.size - this.#attendedCount >= runsMax) return;
    const run = this.#options.runtime.random.uuid();
    let record: JobRecord | undefined;
    try {
      record = await this.#transact((transaction) => this.#claim(transaction, id, run));
    } catch (error) {
      if (!isSqlError(error)) throw error;
      this.#options.runtime.log.debug("a job is begun later", { job: id, error });
    }
    if (record === undefined || this.#running.has(id)) return;
    const job = new JobRun(record, run, this.#options.runtime.clock);
    this.#keep(job, this.#run(job));
    if (this.#closing.signal.aborted) job.stop("closing");
  }

  #keep(job: JobRun, work: Promise<void>): void {
    const { id } = job.record;
    const end = work.finally(() => {
      this.#running.delete(id);
      for (const wake of this.#waiting.get(id) ?? []) wake();
    });
    this.#running.set(id, { job, end });
  }

  /** Makes a job that is this node's from the beginning, and renews its lease while the caller does the work. */
  async attend(job: NewJob): Promise<AttendedJob> {
    const { clock, random } = this.#options.runtime;
    const runId = random.uuid();
    const record = await this.#transact(async (transaction) => {
      const leased = { ...(await createJob(transaction, job)), lease: this.#lease(runId) };
      putJob(transaction, leased);
      return leased;
    });
    const run = new JobRun(record, runId, clock);
    const stopRenewing = this.#keepRenewing(() => run);
    const ended = Promise.withResolvers<void>();
    this.#attendedCount++;
    this.#keep(run, ended.promise);
    const end = async (error: SqlError | undefined): Promise<boolean> => {
      stopRenewing();
      try {
        return await this.#endAttended(run, error);
      } finally {
        this.#attendedCount--;
        ended.resolve();
      }
    };
    return { run, end };
  }

  async #endAttended(job: JobRun, error: SqlError | undefined): Promise<boolean> {
    const { clock, log } = this.#options.runtime;
    const { signal } = this.#closing;
    for (;;) {
      try {
        if (error === undefined) return await this.#release(job).then(() => true);
        return await this.#transact(async (transaction) => {
          const isCancelled = (await lockJob(transaction, job.record.id))?.isCancelled === true;
          await job.fail(transaction, this.#nowMs, isCancelled ? cancelledError() : error);
          return !isCancelled;
        });
      } catch (failure) {
        if (failure instanceof JobStopped) return false;
        const isTriedAgain = isSqlError(failure) && !signal.aborted;
        log[isSqlError(failure) ? "debug" : "error"]("a job's end is not recorded", { failure });
        if (!isTriedAgain) return false;
      }
      await clock.sleep(renewMs, signal).catch(() => {});
    }
  }

  /** Undefined: somebody else runs it, or nobody is to. */
  async #claim(
    transaction: KvTransaction,
    id: number,
    run: string,
  ): Promise<JobRecord | undefined> {
    const found = await readJob(transaction, id);
    if (found === undefined || !this.#isFree(found)) return undefined;
    const claimed = { ...found, lease: this.#lease(run) };
    putJob(transaction, claimed);
    return claimed;
  }

  /** Resolves when the job is over. Undefined: there is no such job. Rejects when the signal aborts. */
  async wait(id: number, signal: AbortSignal): Promise<JobRecord | undefined> {
    const { kv, runtime } = this.#options;
    for (;;) {
      const transaction = kv.begin({ label: "jobs", readOnly: true, signal });
      try {
        const record = await readJob(transaction, id);
        if (record === undefined || isOver(record)) return record;
      } catch (error) {
        // While the record is out of reach, the job is not over for its client.
        if (signal.aborted || !isSqlError(error) || !isPassing(error)) throw error;
      } finally {
        transaction.rollback();
      }
      await this.#changeOf(id, runtime.clock.sleep(askMs, signal));
    }
  }

  /** Ends sooner when this node has run the job to its end. */
  async #changeOf(id: number, sleep: Promise<void>): Promise<void> {
    const wakers = this.#waiting.get(id) ?? new Set();
    this.#waiting.set(id, wakers);
    const { promise: woken, resolve: wake } = Promise.withResolvers<void>();
    wakers.add(wake);
    try {
      await Promise.race([sleep, woken]);
    } finally {
      sleep.catch(() => {});
      wakers.delete(wake);
      if (wakers.size === 0) this.#waiting.delete(id);
    }
  }

  /**
   * Changes what is asked of a job: undefined leaves it as it is. Whoever runs it notices within a second. Returns the
   * record from before; undefined: there is no such job.
   */
  async #ask(
    id: number,
    change: (record: JobRecord) => JobRecord | undefined,
  ): Promise<JobRecord | undefined> {
    const before = await this.#transact(async (transaction) => {
      const record = await readJob(transaction, id);
      const changed = record && change(record);
      if (changed !== undefined) putJob(transaction, changed);
      return record;
    });
    const here = this.#running.get(id);
    if (here === undefined) void this.look();
    else await this.#renew(here.job);
    return before;
  }

  /** Asks for the job to be undone. Undefined: there is no such job. */
  cancel(id: number): Promise<JobRecord | undefined> {
    return this.#ask(id, (record) =>
      isOver(record) ? undefined : { ...record, status: "running", isCancelled: true },
    );
  }

  /** What it has done stays. A job that keeps writers waiting goes on. */
  pause(id: number): Promise<JobRecord | undefined> {
    return this.#ask(id, (record) =>
      isOver(record) || record.isCancelled || record.keepsWritersWaiting
        ? undefined
        : { ...record, status: "paused" },
    );
  }

  resume(id: number): Promise<JobRecord | undefined> {
    return this.#ask(id, (record) =>
      record.status === "paused" ? { ...record, status: "running" } : undefined,
    );
  }

  async #run(job: JobRun): Promise<void> {
    const { runtime, kinds } = this.#options;
    const { id, kind } = job.record;
    const fields = { job: id, kind };
    const code = kinds[kind];
    let current = job;
    const stopRenewing = this.#keepRenewing(() => current);
    try {
      // A newer release may have begun it.
      if (code === undefined) return;
      if (job.record.status === "paused" && code.waitsInPause !== true) return;
      job.setWaiting(job.record.status === "paused");
      const error = job.record.isCancelled
        ? cancelledError()
        : await this.#repeat(job, () => code.run(job), fields);
      if (error === undefined) return;
      runtime.log.info("a job is undone", { ...fields, error });
      // To cancel a job ends its work, and not the clearing up after it.
      current = new JobRun(
        { ...job.advanced(job.record), isCancelled: true },
        job.run,
        runtime.clock,
      );
      const clearing = current;
      this.#running.set(id, { job: clearing, end: this.#running.get(id)?.end ?? noEnd });
      if (this.#closing.signal.aborted) return;
      await this.#repeat(clearing, () => code.undo(clearing, error), fields);
    } finally {
      stopRenewing();
      await this.#release(current).catch((error: unknown) => {
        runtime.log.debug("a job's lease is left to run out", { ...fields, error });
      });
    }
  }

  /** Does it until it succeeds. Returns why it never will; undefined: it is done, or no longer this run's. */
  async #repeat(
    job: JobRun,
    work: () => Promise<void>,
    fields: Readonly<Record<string, unknown>>,
  ): Promise<SqlError | undefined> {
    const { clock, log } = this.#options.runtime;
    for (let pauseMs = 100; ; pauseMs = Math.min(pauseMsMax, 2 * pauseMs)) {
      try {
        await work();
        return undefined;
      } catch (error) {
        const reason: unknown = job.signal.aborted ? job.signal.reason : error;
        if (reason instanceof JobStopped) {
          return reason.reason === "cancelled" ? cancelledError() : undefined;
        }
        if (!isSqlError(reason)) {
          log.error("a job met an error of its own", { ...fields, error: reason });
          return new SqlError("internal_error", "the job met an internal error", { cause: reason });
        }
        if (!isPassing(reason)) return reason;
        log.info("a job is tried again", { ...fields, error: reason });
      }
      await clock.sleep(pauseMs, job.signal).catch(() => {});
    }
  }

  /** One renewal at a time: on a node that is far from the record, they would overlap and fail each other. */
  #keepRenewing(runNow: () => JobRun): Cancel {
    let renewal: Promise<void> | undefined;
    return this.#options.runtime.clock.every(renewMs, () => {
      renewal ??= this.#renew(runNow()).finally(() => {
        renewal = undefined;
      });
    });
  }

  /** Extends the lease, records the progress, and hears what is asked of the job. */
  async #renew(job: JobRun): Promise<void> {
    if (job.signal.aborted) return;
    try {
      const asked = await this.#transact(async (transaction) => {
        const record = await readJob(transaction, job.record.id);
        if (record === undefined || isOver(record) || record.lease?.run !== job.run) return "lost";
        if (record.isCancelled && !job.record.isCancelled) return "cancelled";
        const waitsInPause = this.#options.kinds[record.kind]?.waitsInPause === true;
        if (record.status === "paused" && !waitsInPause) return "paused";
        const advanced = job.advanced(record);
        const status = advanced.keepsWritersWaiting ? "running" : record.status;
        putJob(transaction, { ...advanced, status, lease: this.#lease(job.run) });
        return status === "paused" ? "waits" : "goesOn";
      });
      if (asked === "waits" || asked === "goesOn") job.setWaiting(asked === "waits");
      else job.stop(asked);
    } catch (error) {
      if (!isSqlError(error)) throw error;
      this.#options.runtime.log.debug("a job's lease is renewed later", { error });
    }
  }

  /** The next run need not wait until the lease has run out. */
  async #release(job: JobRun): Promise<void> {
    await this.#transact(async (transaction) => {
      const record = await readJob(transaction, job.record.id);
      if (record?.lease?.run !== job.run) return;
      const { lease: _, ...rest } = job.advanced(record);
      putJob(transaction, rest);
    });
  }

  /** A paused job has a lease only while a run waits with it. */
  #isFree({ status, lease }: JobRecord): boolean {
    return lease === undefined ? status === "running" : lease.untilMs < this.#nowMs;
  }

  #lease(run: string) {
    return { nodeId: this.#options.nodeId, run, untilMs: this.#nowMs + leaseMs };
  }

  get #nowMs(): number {
    return this.#options.runtime.clock.wallMs();
  }

  async #transact<Result>(body: (transaction: KvTransaction) => Promise<Result>): Promise<Result> {
    const { runtime, kv } = this.#options;
    return (await retryTransaction(runtime, kv, body, { label: "jobs" })).result;
  }
}

const noEnd: Promise<void> = Promise.resolve();
