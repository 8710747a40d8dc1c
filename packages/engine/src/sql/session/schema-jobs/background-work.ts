import type { Eventual } from "#base/and-then.ts";
import { showTimestamp, type Timestamp } from "#base/hlc.ts";
import type { CatalogSource } from "#catalog/catalog-source.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import { schemaRecordsSpan } from "#catalog/record.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import { TransactionCatalog } from "#catalog/transaction-catalog.ts";
import type { JobWork } from "#kv/admission/job-throttle.ts";
import type { BeginOptions, KvTransaction } from "#kv/api.ts";
import type { JobRun } from "#jobs/job-run.ts";
import { retryTransaction } from "#kv/retry-transaction.ts";
import { bindStoredExpressions } from "#sql/bind/bind-statement.ts";
import type { TableCheck } from "#sql/bind/query-plan.ts";
import { Pacer, type StatementPlace } from "#sql/execute/pacer.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import type { SqlEngine } from "#sql/session/engine.ts";
import { newRun } from "#sql/session/run-query.ts";
import { SessionState } from "#sql/session/session-state.ts";

/** Shorter rests are saved up: no timer keeps them. */
const restMsMin = 5;

/** What all jobs of schema changes have in their records. */
export interface SchemaTarget {
  readonly databaseId: number;
  readonly tableId: number;
}

export interface WorkTransaction {
  readonly transaction: KvTransaction;
  readonly catalog: TransactionCatalog;
}

/**
 * What a job does in SQL's world without a client. It takes its turn as a statement of the background class, for each
 * transaction anew.
 */
export class BackgroundWork implements StatementPlace {
  readonly isBackground = true;
  readonly engine: SqlEngine;
  readonly signal: AbortSignal;
  /** Describes its transactions to others that conflict with them. */
  readonly label: string;
  readonly pacer: Pacer;
  readonly #catalogs: CatalogSource;
  readonly #state: SessionState;
  /** Turns under way whose work must not rest. */
  #busyTurns = 0;
  #restMs = 0;

  constructor(engine: SqlEngine, { record, signal }: Pick<JobRun, "record" | "signal">) {
    const { databaseId } = record.target as SchemaTarget;
    this.engine = engine;
    this.signal = signal;
    this.label = record.description;
    this.#catalogs = engine.catalogStore.ofDatabase(databaseId);
    this.pacer = new Pacer(engine.runtime, () => signal, this);
    const options = {
      user: record.user,
      database: this.#catalogs.latest.database.name,
      parameters: new Map<string, string>(),
      remoteAddress: "",
      remotePort: 0,
      processId: 0,
    };
    this.#state = new SessionState(engine, options, databaseId);
  }

  /** For evaluating expressions; it reads and writes nothing. */
  newRun(): StatementRun {
    return newRun(this.#state, [], { pacer: this.pacer });
  }

  /** For reading rows and schema as they were. Ends the run from before it. */
  async newRunAt(asOf: Timestamp): Promise<StatementRun> {
    await this.#state.rollback();
    const { catalog } = this.#state.begin({}, { kind: "exact", text: showTimestamp(asOf) });
    await catalog.reload();
    return this.newRun();
  }

  /** The checks of a table that the present run has read. */
  checksOf(table: TableDescriptor): readonly TableCheck[] {
    return bindStoredExpressions(this.#state.scope.bindCatalog(), table).checks;
  }

  /** For rests in the middle of work. */
  restMs(workedMs: number): number {
    return this.#busyTurns > 0 ? 0 : this.#restMsFor(workedMs, "reading");
  }

  #restMsFor(workedMs: number, work: JobWork): number {
    const { admission, runtime } = this.engine;
    this.#restMs += admission.jobs.restMs(workedMs, runtime.clock.monotonicMs(), work);
    if (this.#restMs < restMsMin) return 0;
    const restMs = this.#restMs;
    this.#restMs = 0;
    return restMs;
  }

  get sliceMs(): number {
    return this.engine.admission.jobs.sliceMs;
  }

  /** How many pieces of work may be under way now. */
  get tasksMax(): number {
    const { admission, runtime } = this.engine;
    return admission.jobs.tasks(runtime.clock.monotonicMs());
  }

  releaseWhile<Result>(_: unknown, wait: Promise<Result>): Promise<Result> {
    return wait;
  }

  /**
   * Waits until the node has room for it, and rests afterwards while clients have statements run. Work that `onlyReads` rests
   * in between, too. Other work must not: the longer its transaction is open, the more writers are in each other's way.
   */
  async inTurn<Result>(
    work: () => Promise<Result>,
    { onlyReads = false }: { readonly onlyReads?: boolean } = {},
  ): Promise<Result> {
    const { admission, runtime } = this.engine;
    const { clock } = runtime;
    if (!admission.tryEnter("background")) {
      await admission.wait("background", Infinity, this.signal);
    }
    const startMs = clock.monotonicMs();
    const busyTurns = onlyReads ? 0 : 1;
    this.#busyTurns += busyTurns;
    let result: Result;
    try {
      result = await work();
    } finally {
      this.#busyTurns -= busyTurns;
      admission.leave("background");
    }
    const restMs = this.#restMsFor(
      clock.monotonicMs() - startMs,
      onlyReads ? "reading" : "writing",
    );
    if (restMs > 0) await clock.sleep(restMs, this.signal);
    return result;
  }

  begin(options: BeginOptions = {}): WorkTransaction {
    const { kv } = this.engine;
    const transaction = kv.begin({ ...this.#options, ...options });
    return { transaction, catalog: new TransactionCatalog(this.#catalogs, transaction, kv) };
  }

  /** Reads what is there now, however long that takes. Whatever is committed after a read of its range gets a later time. */
  async readPresent<Result>(
    read: (present: WorkTransaction & { readonly asOf: Timestamp }) => Promise<Result>,
  ): Promise<Result> {
    const asOf = this.engine.kv.now();
    const begun = this.begin({ asOf, readOnly: true });
    try {
      return await read({ ...begun, asOf });
    } finally {
      begun.transaction.rollback();
    }
  }

  /** Runs from now on see at least this catalog. */
  async presentCatalog(): Promise<CatalogSnapshot> {
    const { transaction, catalog } = this.begin({ readOnly: true });
    try {
      return await catalog.reload();
    } finally {
      transaction.rollback();
    }
  }

  /** Changes the catalog, in as many attempts as it takes. `endJob` runs in the same transaction, when that waits for nobody else any more. */
  async changeCatalog(
    change: (catalog: TransactionCatalog, transaction: KvTransaction) => Eventual<void>,
    endJob?: (transaction: KvTransaction, nowMs: number) => Eventual<void>,
  ): Promise<void> {
    const { kv, runtime } = this.engine;
    await retryTransaction(
      runtime,
      kv,
      async (transaction) => {
        const catalog = new TransactionCatalog(this.#catalogs, transaction, kv);
        await catalog.reload();
        await change(catalog, transaction);
        await catalog.publish({ timeoutMs: 0, signal: this.signal });
        await endJob?.(transaction, runtime.clock.wallMs());
      },
      this.#options,
    );
  }

  async close(): Promise<void> {
    await this.#state.rollback();
    this.#state.close();
  }

  get #options(): BeginOptions {
    return { label: this.label, signal: this.signal, untracked: schemaRecordsSpan };
  }
}
