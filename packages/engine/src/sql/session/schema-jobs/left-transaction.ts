import { SqlError } from "#base/errors.ts";
import type { JobRun } from "#jobs/job-run.ts";
import type { JobKind } from "#jobs/job-runner.ts";
import { isOver, readJob } from "#jobs/job-record.ts";
import type { KvTransaction } from "#kv/api.ts";
import { retryTransaction } from "#kv/retry-transaction.ts";
import type { SqlEngine } from "#sql/session/engine.ts";
import { openOwnSession } from "#sql/session/own-session.ts";
import { SilentSink } from "#sql/session/temporary/silent-sink.ts";
import { tableChanged, type StatementTarget } from "./transaction-job.ts";

/** What becomes of a `TransactionJob` whose node has left it. A block is lost with its client; a statement goes on from its checkpoint. */
export class LeftTransaction implements JobKind {
  readonly waitsInPause = true;
  readonly #engine: () => SqlEngine;

  constructor(engine: () => SqlEngine) {
    this.#engine = engine;
  }

  async run(job: JobRun): Promise<void> {
    if (job.record.kind === "block") {
      throw new SqlError(
        "object_not_in_prerequisite_state",
        "the transaction has ended with its node, and was rolled back",
      );
    }
    await this.#runStatement(job);
    // IF EXISTS has found no table.
    const record = await this.#transact((transaction) => readJob(transaction, job.record.id));
    if (record !== undefined && !isOver(record)) throw tableChanged();
  }

  async #runStatement(job: JobRun): Promise<void> {
    const engine = this.#engine();
    const { databaseId, text, settings, startedAt } = job.record.target as StatementTarget;
    const { databases } = await this.#transact((one) => engine.catalogStore.at(one));
    const database = databases.find(({ id }) => id === databaseId);
    if (database === undefined) throw tableChanged();
    const session = openOwnSession(engine, database);
    const stop = (): void => session.cancel(new SqlError("query_canceled", "the job's run ends"));
    job.signal.addEventListener("abort", stop);
    try {
      session.state.settings.adopt(settings);
      // Nobody waits for it any more.
      session.state.settings.set("statement_timeout", "0", false);
      session.state.takenJob = {
        run: job,
        startedAt: startedAt === undefined ? undefined : BigInt(startedAt),
      };
      job.signal.throwIfAborted();
      await session.simpleQuery(text, new SilentSink());
    } finally {
      job.signal.removeEventListener("abort", stop);
      await session.close();
      engine.garbageLeft();
    }
  }

  async undo(job: JobRun, error: SqlError): Promise<void> {
    const engine = this.#engine();
    await this.#transact((one) => job.fail(one, engine.runtime.clock.wallMs(), error));
    engine.garbageLeft();
  }

  async #transact<Result>(body: (transaction: KvTransaction) => Promise<Result>): Promise<Result> {
    const { runtime, kv } = this.#engine();
    return (await retryTransaction(runtime, kv, body, { label: "jobs" })).result;
  }
}
