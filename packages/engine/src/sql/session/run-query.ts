import { isSqlError, SqlError } from "#base/errors.ts";
import { tablePrefix } from "#base/keys.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import { StaleCatalog } from "#catalog/transaction-catalog.ts";
import { isConflict } from "#kv/commit-errors.ts";
import { bindStoredExpressions } from "#sql/bind/bind-statement.ts";
import type { QueryPlan } from "#sql/bind/query-plan.ts";
import { BulkInsert } from "#sql/execute/bulk-insert.ts";
import { Frame } from "#sql/execute/frame.ts";
import { MemoryAccount } from "#sql/execute/memory-account.ts";
import { Pacer } from "#sql/execute/pacer.ts";
import { StatementRun } from "#sql/execute/statement-run.ts";
import type { NodeMeasure } from "#sql/execute/node-measure.ts";
import type { RowSource } from "#sql/execute/statement-run.ts";
import { StatementWrites } from "#sql/execute/statement-writes.ts";
import { locksRowsByOwnValues } from "#sql/plan/own-values.ts";
import type { Row } from "#sql/types/datum.ts";
import type { Invocation } from "./invocation.ts";
import { markEffects, rewindEffects } from "./lasting-effects.ts";
import { complete, sendWarnings } from "./notices.ts";
import type { PlannedQuery } from "./planned-query.ts";
import { prepareToWrite } from "./prepare-to-write.ts";
import { mayComeFromSchema, QueryExecution } from "./query-execution.ts";
import { AllowanceSpent, ReadAllowance } from "./read-allowance.ts";
import type { SessionState } from "./session-state.ts";
import type { SqlTransaction } from "./sql-transaction.ts";
import { pollForQuery } from "./steady-snapshot.ts";
import { lockUnlocked, needsLocksForQuery } from "./unlocked-tables.ts";

/** How often a statement is run again because rows changed before it could lock them. */
const restartsMax = 100;

export interface RunOptions {
  readonly mayInsertBlind?: boolean;
  /** Absent: as the transaction does. */
  readonly locksWrites?: boolean;
  readonly measures?: Map<QueryPlan, NodeMeasure>;
  /** Its rows do not count as those of a block. */
  readonly isBulk?: boolean;
  /** The statement is the whole transaction, and all that it writes are rows that it inserts into one table. */
  readonly mayWriteAhead?: boolean;
  readonly rowSource?: RowSource;
  /** Absent: one of its own, for a statement of the session. */
  readonly pacer?: Pacer;
}

interface StartOptions extends RunOptions {
  readonly isAlone?: boolean;
  readonly mayGuess?: boolean;
  /** As for `QueryExecution`. */
  readonly isPrinted?: boolean;
  /** How its client takes the rows. Absent: it takes one at most. */
  readonly delivery?: "whole" | "inParts" | undefined;
}

/** A run of some statement in the session's transaction. */
export function newRun(
  state: SessionState,
  parameters: Row,
  options: RunOptions = {},
): StatementRun {
  const { engine } = state;
  const transaction = state.requireTransaction();
  const locksWrites = options.locksWrites ?? transaction.locksWrites;
  transaction.hasRun = "queries";
  // One key is quicker to check, and other statements are simply run again.
  if (transaction.isInBlock || options.isBulk === true) {
    transaction.catalog.watchesFences = engine.knobs.clusterVersion >= 10;
  }
  const memory = new MemoryAccount(engine.knobs, transaction.memory);
  return new StatementRun({
    transaction: transaction.kv,
    catalog: transaction.catalog,
    context: state.scope.context(),
    parameters,
    memory,
    spill: engine.spill,
    pacer: options.pacer ?? new Pacer(engine.runtime, () => state.signal, state.slot),
    writes: new StatementWrites(memory),
    bulk:
      options.mayWriteAhead === true && engine.knobs.bulkIngestEnabled
        ? newBulkInsert(state)
        : undefined,
    rowLimits: engine.rowLimits,
    block: transaction.isBlock && options.isBulk !== true ? transaction : undefined,
    virtualRows: engine.virtualRows,
    rowIds: engine.rowIds,
    reserveOids: state.reserveOids,
    usage: engine.usage,
    sequences: state.sequences,
    advisoryLocks: state.advisoryLocks,
    isReadOnly: transaction.isReadOnly,
    measures: options.measures,
    measureClock: options.measures === undefined ? undefined : engine.runtime.clock,
    mayInsertBlind: options.mayInsertBlind === true && !locksWrites,
    locksWrites,
    company: transaction,
    lockTimeoutMs: state.settings.timeouts.lockMs,
    rowSource: options.rowSource,
    expressionsOf: (table) => bindStoredExpressions(state.scope.bindCatalog(), table),
    deferredKeys: transaction.deferredKeys,
    checksForeignKeys: state.settings.value("session_replication_role") !== "replica",
    unlocked: transaction.unlocked,
    progress: transaction.job,
  });
}

/**
 * Starts a query. If the catalog has changed, `replan` plans the query again under the transaction's own
 * catalog. Under READ COMMITTED, the query runs again with a new snapshot if it meets rows that have changed
 * since it began; so may a transaction's first query at other levels. One that has used up its ReadAllowance runs
 * again by another plan. Nothing has been sent by then.
 * Without `replan`, a change of the query's tables is `OutdatedPlan`.
 */
export async function startQuery(
  state: SessionState,
  query: PlannedQuery,
  parameters: Row,
  replan: (() => Promise<PlannedQuery>) | undefined,
  firstOptions: StartOptions = {},
): Promise<QueryExecution> {
  const { engine, trace } = state;
  let options = firstOptions;
  /** The plan that was given up for a fallback. */
  let givenUp: PlannedQuery | undefined;
  let earlierPasses: StatementRun["earlierPasses"];
  const effects = markEffects(state);
  const notificationMark = state.requireTransaction().notifications?.mark() ?? 0;
  const { stagedRows, hasRun } = state.requireTransaction();
  const isFirst = hasRun !== "queries";
  // The transaction has the catalog of the query by now, whatever changes while this waits.
  const planning = query.forValues(parameters, state);
  let planned = planning instanceof Promise ? await planning : planning;
  for (let restarts = 0; ;) {
    const transaction = state.requireTransaction();
    const { catalog } = transaction;
    const plannedWith = catalog.snapshot;
    if (transaction.protection !== undefined) await transaction.protection;
    requireWritable(transaction, planned);
    if (!planned.leavesRowsFree) transaction.mayKeepOthersWaiting = true;
    if (needsLocksForQuery(state, planned.tables)) await lockUnlocked(newRun(state, []), "use");
    const polling = pollForQuery(state, planned, restarts > 0, options.delivery === "inParts");
    if (polling !== undefined) await polling;
    const preparing = planned.isReadOnly ? undefined : prepareToWrite(state, planned.tables);
    if (preparing !== undefined) await preparing;
    const execution = new QueryExecution(
      planned,
      newRun(state, parameters, options),
      options.isPrinted,
    );
    const allowance = givenUp === undefined ? allowanceOf(planned, parameters, state) : undefined;
    execution.run.readWatcher = allowance;
    execution.run.mayGuess = options.mayGuess === true;
    if (restarts > 0) {
      execution.run.earlierPasses = earlierPasses;
      execution.run.mayKeepToRows =
        transaction.isReadCommitted && locksRowsByOwnValues(planned.plan);
    }
    execution.run.mayStartAgain = mayStartAgain(transaction, planned, isFirst, engine);
    const startMs = engine.runtime.clock.monotonicMs();
    try {
      // READ COMMITTED instead continues with the rows that it has locked.
      if (transaction.locksTables && !transaction.isReadCommitted && !planned.isReadOnly) {
        for (const table of planned.tables) await execution.run.lockTable(table);
      }
      await execution.start();
      const gathering = options.delivery === "whole" ? execution.gather() : undefined;
      if (gathering !== undefined) await gathering;
      allowance?.end();
    } catch (error) {
      await execution.close();
      ({ earlierPasses } = execution.run);
      transaction.notifications?.rollbackTo(notificationMark);
      const isUnseen = mayStartAgain(transaction, planned, isFirst, engine);
      const mayRestart = isUnseen && execution.run.bulk?.isStreaming !== true;
      if (error instanceof AllowanceSpent) [givenUp, planned] = [planned, error.fallback];
      else if (givenUp !== undefined && planned.readsAll && mayBeAvoided(error)) planned = givenUp;
      else if (mayRestart && isConflict(error) && ++restarts <= restartsMax) {
        if (!transaction.isReadCommitted) transaction.kv.forgetReads();
        transaction.beginStatement();
        if (transaction.staged !== undefined) await transaction.staged.requireKept();
      } else if (error instanceof StaleCatalog) await catalog.reload();
      else throw error;
      options.measures?.clear();
      transaction.stagedRows = stagedRows;
      rewindEffects(state, effects);
      // A new snapshot begins with the node's newest catalog, and no read would tell that the plan is older.
      if (catalog.snapshot === plannedWith) continue;
      if (replan === undefined) requireSameTables(planned, catalog.snapshot);
      else planned = await (await replan()).forValues(parameters, state);
      options = { ...options, mayWriteAhead: options.isAlone === true && planned.insertsMany };
      continue;
    }
    if (!planned.isReadOnly) trace.add("write", startMs);
    // Under READ COMMITTED, rows that were only read may change. Locks are void where rows were written anew meanwhile.
    const isHeld = !planned.isReadOnly || planned.lockingPhrase !== undefined;
    if (isHeld) transaction.isHolding = true;
    if (isHeld || (transaction.isInBlock && !transaction.isReadCommitted)) {
      planned.watchTables(catalog);
    }
    return execution;
  }
}

function allowanceOf(
  query: PlannedQuery,
  parameters: Row,
  { scope }: SessionState,
): ReadAllowance | undefined {
  return query.mayFallBack ? new ReadAllowance(() => query.fallback(parameters, scope)) : undefined;
}

/** A plan that stops early may never get to the row that has failed, and needs little memory. */
function mayBeAvoided(error: unknown): boolean {
  return mayComeFromSchema(error) || (isSqlError(error) && error.code.startsWith("53"));
}

/**
 * Whether a statement can take another snapshot and keep its locks: under READ COMMITTED, and where the transaction has shown nothing
 * of its snapshot. A REPEATABLE READ block gets 40001, as it does in PostgreSQL.
 *
 * Of many that wait for the same rows, each would otherwise find them changed in its turn, and queue again. And where a queue of jobs
 * lies in several ranges, the work of other workers is uncertain to a snapshot, and keeps it from moving.
 */
function mayStartAgain(
  transaction: SqlTransaction,
  query: PlannedQuery,
  isFirst: boolean,
  { retries }: SessionState["engine"],
): boolean {
  if (transaction.isReadCommitted) return true;
  if (!isFirst || transaction.hasWritten || transaction.kv.isFinished) return false;
  const isSerializable = transaction.isolation === "serializable";
  if (query.skipsLocked) return isSerializable;
  const takesLocks =
    query.lockingPhrase !== undefined || (transaction.locksWrites && !query.isReadOnly);
  return takesLocks && (isSerializable || !transaction.isBlock) && retries.repeatsStatements;
}

/** A table of a query has changed before the query has shown or written anything. Its statement may be bound again. */
export class OutdatedPlan extends SqlError {
  constructor(table: TableDescriptor) {
    super("serialization_failure", "could not serialize access due to concurrent update", {
      detail: `The definition of table "${table.name}" changed while the statement ran.`,
    });
  }
}

function requireSameTables({ tables }: PlannedQuery, snapshot: CatalogSnapshot): void {
  const changed = tables.find(({ id, version }) => snapshot.findTableById(id)?.version !== version);
  if (changed !== undefined) throw new OutdatedPlan(changed);
}

function newBulkInsert(state: SessionState): BulkInsert {
  const { runtime, kv, knobs, ingestJobs, admission } = state.engine;
  return new BulkInsert({
    clock: runtime.clock,
    kv,
    knobs,
    isBusy: () => admission.isBusy(),
    begin: (table) => {
      state.ingestJob?.restart();
      return (state.ingestJob ??= ingestJobs.start(table, state.options.processId));
    },
  });
}

/** Runs a query to its end and returns its command tag. */
export async function runQuery(
  state: SessionState,
  query: PlannedQuery,
  invocation: Invocation,
  replan: () => Promise<PlannedQuery>,
): Promise<string> {
  const { sink, parameters } = invocation;
  if (query.point !== undefined && !needsLocksForQuery(state, query.tables)) {
    const tag = await runPoint(state, query, invocation);
    if (tag !== undefined) return tag;
  }
  // Rows that may have left by the time the commit finds a duplicate could not be taken back.
  const mayInsertBlind = invocation.mayInsertBlind && query.columns === undefined;
  const transaction = state.requireTransaction();
  // Nor could they run again after a conflict, which READ COMMITTED hides from its clients.
  const locksWrites =
    transaction.locksWrites || (transaction.isReadCommitted && query.columns !== undefined);
  const mayWriteAhead = invocation.isAlone && query.insertsMany;
  const mayGuess =
    invocation.mayInsertBlind &&
    !locksWrites &&
    query.changesOneRow &&
    state.engine.retries.repeatsStatements;
  const options: StartOptions = {
    mayGuess,
    mayInsertBlind,
    locksWrites,
    mayWriteAhead,
    isAlone: invocation.isAlone,
    delivery: "whole",
    isPrinted: sink.takesPlaces === true,
  };
  const isRepeatable = state.firstAttempt !== undefined;
  if (isRepeatable && !query.isReadOnly && query.columns !== undefined) sink.holdBack?.();
  const execution = await startQuery(state, query, parameters, replan, options);
  try {
    const { columns } = execution.planned;
    if (transaction.kv.hasGuessed) sink.holdBack?.("all");
    if (invocation.describes && columns !== undefined) sink.columns(columns);
    sendWarnings(state, sink);
    if (!execution.isSpent) await execution.send(0, sink);
    return execution.commandTag;
  } finally {
    const closing = execution.close();
    if (closing !== undefined) await closing;
  }
}

/** The short way for a read by primary key. Undefined: the plan is out of date or the row too long, take the long way. */
async function runPoint(
  state: SessionState,
  query: PlannedQuery,
  invocation: Invocation,
): Promise<string | undefined> {
  const { point } = query;
  if (point === undefined) return undefined;
  const { sink } = invocation;
  const polling = pollForQuery(state, query, false);
  if (polling !== undefined) await polling;
  const run = newRun(state, invocation.parameters);
  const frame = new Frame(run, undefined, []);
  let row: Row | undefined;
  let isFound: boolean | undefined;
  try {
    const key = point.key(frame);
    if (key === "long") return undefined;
    if (key === undefined) {
      await run.verifyCatalog(tablePrefix(point.table.id));
    } else {
      const reading = run.get(key);
      const value = reading instanceof Promise ? await reading : reading;
      isFound = value !== undefined;
      const made = value && point.row(key, value, frame);
      if (made === "long") return undefined;
      row = made;
      run.countPointRead(point.table, isFound);
    }
  } catch (error) {
    if (isFound !== undefined) run.countPointRead(point.table, isFound);
    if (!mayBeOutdated(error, run)) throw error;
    return undefined;
  }
  const transaction = state.requireTransaction();
  if (transaction.isInBlock && !transaction.isReadCommitted) transaction.catalog.watch(point.table);
  if (invocation.describes && query.columns !== undefined) sink.columns(query.columns);
  if (row === undefined) return "SELECT 0";
  if (!sink.row(row)) await state.slot.releaseWhile("client", sink.drained());
  return "SELECT 1";
}

/**
 * The fastest path: an autocommit read by primary key that this node can answer without waiting, executed
 * synchronously. Returns false if it does not apply; nothing was done then.
 */
export function runPointNow(
  state: SessionState,
  query: PlannedQuery,
  { parameters, sink, describes }: Pick<Invocation, "parameters" | "sink" | "describes">,
): boolean {
  const { point } = query;
  if (point === undefined) return false;
  let run: StatementRun | undefined;
  let isFound: boolean | undefined;
  try {
    run = newRun(state, parameters);
    const frame = new Frame(run, undefined, []);
    const key = point.key(frame);
    if (key === undefined || key === "long") return false;
    const found = run.getNow(key);
    if (found === undefined) return false;
    const value = found[0];
    isFound = value !== undefined;
    const row = value === undefined ? undefined : point.row(key, value, frame);
    if (row === "long") return false;
    // pg_notify needs a commit.
    if (state.transaction?.notifications !== undefined) return false;
    if (describes && query.columns !== undefined) sink.columns(query.columns);
    if (row !== undefined) sink.row(row);
    run.countPointRead(point.table, isFound);
    state.endRead();
    complete(state, sink, row === undefined ? "SELECT 0" : "SELECT 1");
    return true;
  } catch (error) {
    if (run !== undefined && mayBeOutdated(error, run)) return false;
    if (isFound !== undefined) run?.countPointRead(point.table, isFound);
    state.engine.usage.rolledBack++;
    throw error;
  } finally {
    if (state.transaction !== undefined) state.abandonRead();
  }
}

function mayBeOutdated(error: unknown, { catalog }: StatementRun): boolean {
  return error instanceof StaleCatalog || (!catalog.isVerified && mayComeFromSchema(error));
}

/** 25006 for a statement that changes other than temporary tables, or locks rows, in a read-only transaction. */
export function requireWritable(transaction: SqlTransaction, query: PlannedQuery): void {
  if (!transaction.isReadOnly) return;
  if (!query.isReadOnly && !changesTemporary(transaction, query))
    throw readOnlyError(query.command);
  if (query.lockingPhrase !== undefined) throw readOnlyError(`SELECT ${query.lockingPhrase}`);
}

function changesTemporary({ catalog }: SqlTransaction, { onlyChanged }: PlannedQuery): boolean {
  return onlyChanged !== undefined && catalog.snapshot.isTemporary(onlyChanged);
}

export function readOnlyError(command: string): SqlError {
  return new SqlError(
    "read_only_sql_transaction",
    `cannot execute ${command} in a read-only transaction`,
  );
}
