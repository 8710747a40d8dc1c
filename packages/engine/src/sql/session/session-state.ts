import { assert } from "#base/assert.ts";
import { detachedText } from "#base/detached-text.ts";
import { isSqlError, SqlError } from "#base/errors.ts";
import { compareTimestamps, type Timestamp } from "#base/hlc.ts";
import { layoutKeeper } from "#base/layout-keeper.ts";
import { QuickSignal } from "#base/quick-signal.ts";
import type { CatalogSource } from "#catalog/catalog-source.ts";
import { versionKey } from "#catalog/record.ts";
import { firstDatabase } from "#catalog/database.ts";
import { reserveOids } from "#catalog/oids.ts";
import type { JobRun } from "#jobs/job-run.ts";
import type { AttemptStart, CommitOutcome } from "#kv/api.ts";
import type { IsolationLevel, TransactionModes } from "#sql/bind/session-statements.ts";
import { AdvisoryLocks } from "#sql/execute/advisory/advisory-locks.ts";
import type { IngestJob } from "#sql/execute/ingest-jobs.ts";
import { inSteps, Pacer } from "#sql/execute/pacer.ts";
import { SessionSequences } from "#sql/execute/sequences/session-sequences.ts";
import type { SessionActivity } from "#sql/execute/session-view.ts";
import { postgresEpochMicros } from "#sql/execute/statement-context.ts";
import type { ParsedStatement } from "#sql/parse/parser.ts";
import { isSameSystemTime, type SystemTime } from "#sql/parse/system-time.ts";
import type { InputContext } from "#sql/types/format-settings.ts";
import { AdmissionSlot } from "./admission-slot.ts";
import type { SqlEngine } from "./engine.ts";
import { dependsOnMoment, HeldCursors } from "./held-cursors.ts";
import { SessionNotifications } from "./notifications/session-notifications.ts";
import { OpenPortals } from "./open-portals.ts";
import type { Portal } from "./portal.ts";
import type { PreparedStatement } from "./prepared-statement.ts";
import type { SessionOptions } from "./protocol.ts";
import { SessionScope } from "./session-scope.ts";
import { SessionSettings } from "./settings.ts";
import { SqlTransaction } from "./sql-transaction.ts";
import { statementLabel } from "./statement-label.ts";
import { SessionTrace } from "./statement-log.ts";
import { resolveSystemTime, stalenessWarning } from "./system-time.ts";
import { SessionTemporaries } from "./temporary/session-temporaries.ts";
import { SessionTimers } from "./session-timers.ts";

/** Of its last text, an idle session keeps so much for `pg_stat_activity`. */
const idleTextLengthMax = 65_536;

const keepLayout = layoutKeeper();

/**
 * Everything one session knows between messages, and the life of its transactions. What runs
 * statements (`run-query.ts`, `run-utility.ts` …) works on this.
 */
export class SessionState {
  readonly engine: SqlEngine;
  readonly options: SessionOptions;
  readonly databaseId: number;
  readonly #catalog: CatalogSource;
  readonly settings: SessionSettings;
  readonly scope: SessionScope;
  readonly prepared = new Map<string, PreparedStatement>();
  readonly portals = new OpenPortals();
  readonly heldCursors = new HeldCursors();
  readonly sequences: SessionSequences;
  readonly advisoryLocks: AdvisoryLocks;
  readonly notifications: SessionNotifications;
  readonly temporaries: SessionTemporaries;
  readonly startedAt: bigint;
  transaction: SqlTransaction | undefined;
  /** When the message that is being handled came, microseconds since 2000-01-01 UTC. */
  statementTimestamp: bigint;
  statementText = "";
  /** The last statement, except those that only begin or end transactions. */
  lastStatement: { readonly text: string } | undefined;
  /** While a statement is run again after a conflict: when its first attempt began. */
  firstAttempt: AttemptStart | undefined;
  /** The present statement, when it inserts many rows. */
  ingestJob: IngestJob | undefined;
  /** The job for which the node has opened this session, and now() of its first run. */
  takenJob: { readonly run: JobRun; readonly startedAt: bigint | undefined } | undefined;
  isRunning = false;
  readonly trace: SessionTrace;
  readonly slot = new AdmissionSlot(this);
  #stateChangedAt: bigint;
  /** Ends what runs now; renewed between messages, never within one. */
  #signal = new QuickSignal();
  readonly #timers: SessionTimers;
  #keepAliveMs: number | undefined;

  constructor(engine: SqlEngine, options: SessionOptions, databaseId: number) {
    this.engine = engine;
    this.options = options;
    this.#timers = new SessionTimers(engine.runtime.clock, options.terminate);
    this.databaseId = databaseId;
    this.#catalog = engine.catalogStore.ofDatabase(databaseId);
    this.scope = new SessionScope(this, this.#catalog);
    // Locks and channels of the first database are named as before there were others.
    const scopeId = databaseId === firstDatabase.id ? undefined : databaseId;
    this.settings = new SessionSettings(engine.settings, options.user, () =>
      this.#watchTransaction(),
    );
    this.sequences = new SessionSequences(engine.sequenceBlocks);
    this.advisoryLocks = new AdvisoryLocks({
      kv: engine.kv,
      clock: engine.runtime.clock,
      processId: options.processId,
      databaseId: scopeId,
      locks: engine.server.locks,
      signal: () => this.signal,
      requireRoom: (count) => engine.memory.requireHeapToKeep("advisory locks", count),
      onLoss: (reason) => options.terminate?.(reason),
    });
    this.notifications = new SessionNotifications(
      engine.notifications,
      options,
      () => this.requireTransaction(),
      scopeId,
    );
    this.startedAt = engine.server.now();
    this.temporaries = new SessionTemporaries(engine.temporarySchemas, {
      processId: options.processId,
      startedAt: this.startedAt,
      databaseName: options.database,
    });
    this.statementTimestamp = this.startedAt;
    this.#stateChangedAt = this.startedAt;
    const { clock } = engine.runtime;
    this.trace = new SessionTrace(engine.statements, clock, options.processId, () => ({
      user: options.user,
      application: this.settings.value("application_name"),
      processId: options.processId,
    }));
    keepLayout(this);
  }

  /** For parsing and printing values. */
  get inputContext(): InputContext {
    return this.scope.inputContext;
  }

  /** Returns the first of so many oids for new objects. */
  readonly reserveOids = (count: number): Promise<number> => {
    const { kv, knobs } = this.engine;
    return reserveOids(kv, count, { clusterVersion: knobs.clusterVersion, signal: this.signal });
  };

  /** An open cursor or portal, held or not. */
  findCursor(name: string): Portal | undefined {
    return this.portals.get(name) ?? this.heldCursors.find(name);
  }

  /** 53200 if the session has many, and memory is short. */
  keepPrepared(name: string, statement: PreparedStatement): void {
    if (name !== "")
      this.engine.memory.requireHeapToKeep("prepared statements", this.prepared.size);
    this.prepared.set(name, statement);
  }

  /** Likewise, before a cursor or a named portal is opened. */
  requireRoomForCursor(): void {
    this.engine.memory.requireHeapToKeep("cursors", this.portals.size + this.heldCursors.size);
  }

  // Time and cancellation

  get signal(): AbortSignal {
    return this.#signal;
  }

  cancel(reason: SqlError): void {
    if (this.isRunning) this.#signal.abort(reason);
  }

  /** A long text is parsed in steps, between which others have their turn. */
  parse(text: string): readonly ParsedStatement[] | Promise<readonly ParsedStatement[]> {
    const startMs = this.engine.runtime.clock.monotonicMs();
    const statements = this.engine.cache.parse(text);
    if (statements === undefined) return this.#parseLong(text, startMs);
    this.trace.add("parse", startMs);
    return statements;
  }

  async #parseLong(text: string, startMs: number): Promise<readonly ParsedStatement[]> {
    const pacer = this.newPacer();
    const statements = await inSteps(this.engine.cache.parseInSteps(text), pacer);
    this.trace.add("parse", startMs);
    await pacer.pace();
    return statements;
  }

  /** A pacer for the statement that begins now. */
  newPacer(): Pacer {
    return new Pacer(this.engine.runtime, () => this.signal, this.slot);
  }

  /** A text or batch is over. A cancel that came too late to end it is not meant for the next one. */
  forgetLateAbort(): void {
    if (this.transaction?.isFailed === false) this.#forgetAbort();
  }

  #forgetAbort(): void {
    if (this.signal.aborted) this.#signal = new QuickSignal();
  }

  /** In milliseconds; 0 for none. */
  get statementTimeoutMs(): number {
    return this.settings.timeouts.statementMs ?? this.engine.knobs.statementTimeoutMs;
  }

  /** A message begins: the statement clock is read, and timeouts of idling end. */
  enter(text: string | undefined): void {
    this.statementTimestamp = this.takenJob?.startedAt ?? this.now();
    this.#stateChangedAt = this.statementTimestamp;
    if (text !== undefined) this.statementText = text;
    this.isRunning = true;
    // Those that foreign keys and DO blocks take do not outlast a message.
    this.transaction?.kv.releaseAfter(this.transaction.savepoints.at(-1)?.kv);
    // In the middle of a batch, an abort that no statement has noticed yet still counts.
    if (this.transaction?.isFailed !== false) this.#forgetAbort();
    this.#timers.endIdling();
  }

  /** The message is done. */
  leave(): void {
    this.isRunning = false;
    this.#stateChangedAt = this.now();
    // The tree and the text of one large statement would stay with each connection of a pool.
    if (this.transaction === undefined) this.lastStatement = undefined;
    if (this.statementText.length > idleTextLengthMax) {
      this.statementText = detachedText(this.statementText.slice(0, idleTextLengthMax));
    }
    const { keepAlive } = this.options;
    const { timeouts } = this.settings;
    if (timeouts.keepAliveMs !== this.#keepAliveMs) {
      this.#keepAliveMs = timeouts.keepAliveMs;
      keepAlive?.(timeouts.keepAliveMs);
    }
    this.#timers.beginIdling(timeouts, this.transaction?.isBlock === true);
  }

  /** Has `transaction_timeout` hold for the open transaction, as it is set now. */
  #watchTransaction(): void {
    if (this.transaction !== undefined)
      this.#timers.watchTransaction(this.settings.timeouts, this.#transactionAgeMs);
  }

  readonly #transactionAgeMs = (): number =>
    Number(this.now() - (this.transaction?.startedAt ?? this.now())) / 1_000;

  now(): bigint {
    return this.engine.runtime.clock.wallMicros() - postgresEpochMicros;
  }

  // Transactions

  /** The open transaction, or a new implicit one. */
  requireTransaction(): SqlTransaction {
    return this.transaction ?? this.begin();
  }

  /**
   * The transaction for a statement that reads at this time: a new one, or an open one that reads at the
   * very time. Without a time, any open one will do.
   */
  requireTransactionAt(systemTime: SystemTime | undefined): SqlTransaction {
    const { transaction } = this;
    if (transaction === undefined) return this.begin({}, systemTime);
    if (systemTime === undefined) return transaction;
    const isNew = !transaction.isBlock && !transaction.hasRunQuery;
    if (isNew || this.#isAt(transaction, systemTime)) return transaction;
    throw new SqlError(
      "feature_not_supported",
      "AS OF SYSTEM TIME of a statement differs from that of its transaction",
      { hint: "Begin the transaction with BEGIN AS OF SYSTEM TIME." },
    );
  }

  /** `-10s` resolves differently each time, so compare the text before the timestamps. */
  #isAt({ asOf, systemTime: asked }: SqlTransaction, systemTime: SystemTime): boolean {
    if (asOf === undefined || asked === undefined) return false;
    if (isSameSystemTime(asked, systemTime)) return true;
    return compareTimestamps(asOf, this.#resolve(systemTime)) === 0;
  }

  #resolve(systemTime: SystemTime, { warns = false } = {}): Timestamp {
    const { kv } = this.engine;
    const context = {
      now: kv.now(),
      newestServed: kv.newestWithoutMajority(versionKey),
      statementTimestamp: this.statementTimestamp,
      input: this.inputContext,
    };
    const asOf = resolveSystemTime(systemTime, context);
    const warning = warns ? stalenessWarning(systemTime, asOf, context) : undefined;
    if (warning !== undefined) this.scope.warn(warning);
    return asOf;
  }

  #protect(asOf: Timestamp): Promise<{ release(): Promise<void> }> | undefined {
    // No protection can be written then. If the majority returns and removes versions, the reader gets 72000.
    if (this.engine.kv.newestWithoutMajority(versionKey) !== undefined) return undefined;
    const { processId, user } = this.options;
    const owner = `session ${processId} of ${user} on node ${this.engine.server.nodeId}`;
    const protection = this.engine.protectPast(asOf, owner, this.#signal);
    // A failure is reported by the first read. If nothing is read, it does not matter.
    protection?.catch(() => {});
    return protection;
  }

  /**
   * A statement that may look at rows begins. Under READ COMMITTED it has a snapshot of its own; what open
   * cursors have yet to read, they read before.
   */
  beginStatement(): Promise<void> | undefined {
    const { transaction } = this;
    transaction?.kv.nameNextWriter();
    if (transaction === undefined) return undefined;
    const { catalog, kv, staged } = transaction;
    if (!transaction.isReadCommitted) {
      return catalog.isBehind ? catalog.catchUp(this.signal) : undefined;
    }
    if (catalog.isChanged) return this.#moveOn(transaction);
    if (kv.readTimestamp === undefined && !transaction.hasRunQuery) return undefined;
    if (staged !== undefined || this.#hasOpenPortals()) return this.#moveOn(transaction);
    transaction.beginStatement();
    return undefined;
  }

  /** Whether some portal is half-way through its rows, or is to be held. */
  #hasOpenPortals(): boolean {
    for (const { execution, isHoldable } of this.portals.values()) {
      if (execution !== undefined || isHoldable) return true;
    }
    return false;
  }

  async #moveOn(transaction: SqlTransaction): Promise<void> {
    for (const { execution } of this.portals.values()) await execution?.settle();
    transaction.beginStatement();
    if (transaction.catalog.isChanged) await transaction.catalog.reload();
    if (transaction.staged !== undefined) await transaction.staged.requireKept();
  }

  /** `isRepeatable`: the session runs all of it again after a conflict. */
  begin(
    modes: Partial<TransactionModes> = {},
    systemTime?: SystemTime,
    isRepeatable = false,
  ): SqlTransaction {
    assert(this.transaction === undefined, "a transaction is open already");
    const { settings } = this;
    if (systemTime !== undefined && modes.readOnly === false) {
      throw new SqlError(
        "invalid_parameter_value",
        "a transaction AS OF SYSTEM TIME cannot be READ WRITE",
      );
    }
    const asOf = systemTime === undefined ? undefined : this.#resolve(systemTime, { warns: true });
    const isolation = modes.isolation ?? settings.transactionDefaults.isolation;
    this.transaction = new SqlTransaction({
      asOf,
      systemTime,
      protection: asOf === undefined ? undefined : this.#protect(asOf),
      kv: this.engine.kv,
      memory: this.engine.memory,
      spill: this.engine.spill,
      admission: this.engine.admission,
      knobs: this.engine.knobs,
      catalogStore: this.#catalog,
      signal: () => this.signal,
      processId: this.options.processId,
      locksWrites: !isRepeatable || this.#locksFirst(isolation),
      label: this.#label,
      trace: this.trace,
      slot: this.slot,
      firstAttempt: this.firstAttempt,
      startedAt: this.statementTimestamp,
      settingsMark: settings.mark(),
      isolation,
      isReadOnly: modes.readOnly ?? settings.transactionDefaults.isReadOnly,
      isDeferrable: modes.deferrable ?? settings.transactionDefaults.isDeferrable,
      inputContext: this.inputContext,
    });
    this.#watchTransaction();
    return this.transaction;
  }

  /**
   * Whether even a statement that may run again takes locks at once: a commit that waits for others does not
   * look at lock_timeout, and READ COMMITTED knows no conflict for the client to meet.
   */
  #locksFirst(isolation: IsolationLevel): boolean {
    if (this.settings.timeouts.lockMs > 0) return true;
    return isolation.startsWith("read ") && !this.engine.retries.repeatsStatements;
  }

  /** The open transaction, which has done nothing yet, begins again at another time. */
  replaceUnused(modes: Partial<TransactionModes>, systemTime: SystemTime): void {
    const { transaction } = this;
    assert(transaction?.hasRunQuery === false, "the transaction was not used");
    this.#resolve(systemTime);
    transaction.kv.rollback();
    this.#end(transaction);
    const begun = this.begin(modes, systemTime);
    begun.isBlock = transaction.isBlock;
    begun.notifications = transaction.notifications;
  }

  /** After this the session has no transaction, whatever came out. */
  async commit(): Promise<CommitOutcome> {
    const transaction = this.transaction;
    assert(transaction !== undefined, "no transaction is open");
    let isCommitted = false;
    let held: readonly Portal[] = [];
    try {
      if (this.#hasOpenPortals()) {
        held = await this.#takeHeld(transaction);
        await this.closePortals();
      } else this.portals.clear();
      assert(transaction.catalog.mayCommit, "schema changes were not published");
      if (transaction.kv.writeCount === 0 && !transaction.kv.hasGuessed) {
        // A transaction that only read is already consistent, so there is nothing to commit.
        if (held.length === 0 || transaction.isHolding) transaction.kv.rollback();
        isCommitted = true;
        return { kind: "committed", timestamp: this.engine.kv.now() };
      }
      assert(transaction.staged?.mayCommit !== false, "staged indexes were not published");
      const { fence } = this.advisoryLocks;
      if (fence !== undefined) await fence.extend(this.signal);
      this.#timers.endTransaction();
      const outcome = await transaction.kv.commit(fence);
      isCommitted = outcome.kind === "committed";
      if (isCommitted) transaction.catalog.committed();
      return outcome;
    } catch (error) {
      this.#noteFailure(transaction, error);
      throw error;
    } finally {
      if (isCommitted && held.length > 0) this.heldCursors.keep(held, transaction);
      else for (const portal of held) await portal.close();
      if (!isCommitted) {
        // The error may have come before the commit began, while cursors read their rest.
        await this.closePortals();
        if (!transaction.kv.isFinished) transaction.kv.rollback();
      }
      this.#end(transaction, isCommitted && held.length > 0);
      this.#countEnd(transaction, isCommitted);
      if (isCommitted) this.settings.endTransaction();
      else this.settings.rollbackTo(transaction.settingsMark);
      if (isCommitted && transaction.catalog.hasGarbage) this.engine.garbageLeft();
    }
  }

  async rollback(reason?: unknown): Promise<void> {
    const transaction = this.transaction;
    if (transaction === undefined) return;
    if (transaction.job !== undefined) transaction.job.failure ??= reason;
    await this.closePortals();
    if (!transaction.kv.isFinished) transaction.kv.rollback();
    this.settings.rollbackTo(transaction.settingsMark);
    this.settings.endTransaction();
    this.#end(transaction);
    this.#countEnd(transaction, false);
  }

  #end({ protection, memory, staged, job }: SqlTransaction, isMemoryHeld = false): void {
    this.transaction = undefined;
    this.#timers.endTransaction();
    job?.end();
    if (job?.leavesWork === true) staged?.leave();
    else void staged?.end();
    this.advisoryLocks.endTransaction();
    if (isMemoryHeld) memory.keepWrites(0);
    else memory.close();
    protection
      ?.then((held) => held.release())
      .catch((error: unknown) => {
        this.engine.runtime.log.debug("a protected timestamp is left to expire", { error });
      });
  }

  /** Commits an implicit transaction that has only read, when every portal has run to its end. */
  endRead(): void {
    this.portals.clear();
    this.abandonRead();
    this.engine.usage.committed++;
    this.settings.endTransaction();
  }

  /** Forgets an implicit transaction that has only read, as if it had not begun; portals stay. */
  abandonRead(): void {
    const { transaction } = this;
    assert(
      transaction?.isBlock === false && transaction.kv.writeCount === 0,
      "the transaction is more than a read",
    );
    transaction.kv.rollback();
    this.#end(transaction);
  }

  /**
   * Forgets a transaction that only planning has used; portals stay. All that it may have written is the schema of temporary
   * tables, which the statement makes again when it runs.
   */
  dropUnusedTransaction(): void {
    const { transaction } = this;
    if (transaction === undefined || transaction.isBlock || transaction.hasRunQuery) return;
    transaction.kv.rollback();
    this.#end(transaction);
  }

  /** An error ended a statement: a block waits for ROLLBACK, an implicit transaction is gone. */
  async fail(error: unknown): Promise<void> {
    const transaction = this.transaction;
    if (transaction === undefined) return this.settings.undoBatch();
    this.#noteFailure(transaction, error);
    if (transaction.isBlock) {
      transaction.isFailed = true;
      // The transaction can only return to a savepoint. Release the locks taken after it, so that others need
      // not wait.
      const savepoint = transaction.savepoints.at(-1);
      await this.closePortals(savepoint?.portals);
      this.advisoryLocks.rollbackTo(savepoint?.advisoryLocks ?? 0);
      if (savepoint === undefined) transaction.job?.end();
      if (transaction.kv.isFinished) return;
      if (savepoint === undefined) transaction.kv.rollback();
      else transaction.kv.rollbackTo(savepoint.kv);
    } else {
      await this.rollback();
      this.settings.undoBatch();
    }
  }

  /** After a wrong guess, the statement's next run counts. */
  #countEnd({ isBlock, kv }: SqlTransaction, isCommitted: boolean): void {
    if (isCommitted) this.engine.usage.committed++;
    else if (!kv.hasGuessed) this.engine.usage.rolledBack++;
    if (!isBlock) return;
    if (isCommitted) this.engine.counters.blocksCommitted++;
    else this.engine.counters.blocksRolledBack++;
  }

  #noteFailure({ isBlock, job }: SqlTransaction, error: unknown): void {
    if (job !== undefined) job.failure = error;
    if (isBlock && isSqlError(error) && error.condition === "serialization_failure") {
      this.engine.counters.blockConflicts++;
    }
  }

  /** Cursors that outlive the commit. They cannot read any longer what the transaction has written or locked. */
  async #takeHeld(transaction: SqlTransaction): Promise<readonly Portal[]> {
    const held = this.portals.values().filter((portal) => portal.isHoldable);
    const readsOn = transaction.kv.writeCount === 0 && !transaction.isHolding;
    for (const { execution } of held) {
      if (execution === undefined) continue;
      if (!readsOn || dependsOnMoment(execution.planned.plan)) await execution.settle();
    }
    for (const { name } of held) this.portals.delete(name);
    return held;
  }

  async closePortals(except: readonly Portal[] = []): Promise<void> {
    if (this.portals.size === 0) return;
    const portals = this.portals.values().filter((portal) => !except.includes(portal));
    for (const { name } of portals) this.portals.delete(name);
    for (const portal of portals) await portal.close();
  }

  activity(): SessionActivity {
    const { transaction } = this;
    const idle = transaction?.isBlock === true ? "idle in transaction" : "idle";
    return {
      processId: this.options.processId,
      user: this.options.user,
      database: this.options.database,
      applicationName: this.settings.value("application_name"),
      remoteAddress: this.options.remoteAddress,
      remotePort: this.options.remotePort,
      startedAt: Number(this.startedAt),
      transactionStartedAt: transaction === undefined ? undefined : Number(transaction.startedAt),
      statementStartedAt: this.statementText === "" ? undefined : Number(this.statementTimestamp),
      stateChangedAt: Number(this.#stateChangedAt),
      state: this.isRunning
        ? "active"
        : transaction?.isFailed === true
          ? "idle in transaction (aborted)"
          : idle,
      statement: this.statementText,
      waitsFor: this.slot.waitsFor,
      ingest: this.ingestJob?.seen,
    };
  }

  close(): void {
    this.#timers.endIdling();
    this.#timers.endTransaction();
    this.advisoryLocks.close();
    this.notifications.unlistenAll();
  }

  readonly #label = (): string =>
    statementLabel(this.settings.value("application_name"), this.lastStatement);
}
