import { assert } from "#base/assert.ts";
import { SqlError, notSupported } from "#base/errors.ts";
import { bindExecuteArguments } from "#sql/bind/bind-statement.ts";
import type {
  CreateTableAsExecuteStatement,
  DeallocateStatement,
  DiscardStatement,
  ExecuteStatement,
  PrepareStatement,
} from "#sql/bind/session-statements.ts";
import type {
  BoundStatement,
  ExplainExecuteStatement,
  Statement,
  MaintainStatement,
} from "#sql/bind/statement.ts";
import { compileScalar } from "#sql/execute/compile-plan.ts";
import { Frame } from "#sql/execute/frame.ts";
import { evaluateOne } from "#sql/execute/operator.ts";
import type { ParsedStatement } from "#sql/parse/parser.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import { runCopyFrom, runCopyTo } from "./run-copy.ts";
import { runSetConstraints } from "./deferred-checks.ts";
import { runDo } from "./run-do.ts";
import { runExplain } from "./run-explain.ts";
import { sendRows } from "./invocation.ts";
import type { Invocation } from "./invocation.ts";
import { notify, warn } from "./notices.ts";
import { planStatement } from "./plan-statement.ts";
import type { PreparedStatement } from "./prepared-statement.ts";
import { currentQuery, prepareStatement, queryOf } from "./prepare.ts";
import { runLockTable } from "./run-lock-table.ts";
import { unknownCursor } from "./current-row.ts";
import { runDeclare, runFetch } from "./run-portal.ts";
import { newRun, OutdatedPlan, runQuery } from "./run-query.ts";
import { runConfigureZone, runShowRanges, runShowZone, runSplitAt } from "./run-range-statement.ts";
import { runControlJob, runShowJobs } from "./run-job-statement.ts";
import { runSetKnob, runShowKnobs } from "./run-knob-statement.ts";
import { runReindex } from "./run-reindex.ts";
import {
  admitSchemaStatement,
  requireNoBlock,
  runSchemaStatement,
  schemaCommand,
} from "./run-schema-statement.ts";
import { announceChange } from "./schema-jobs/transaction-job.ts";
import { createElements } from "./schema-elements.ts";
import { runSet, runShow } from "./run-setting-statement.ts";
import {
  runSavepointStatement,
  runSetTransaction,
  runTransactionStatement,
} from "./run-transaction-statement.ts";
import { planToRun } from "./schema-targets.ts";
import type { SessionState } from "./session-state.ts";
import { runAnalyze } from "./statistics/run-analyze.ts";
import { withSteadySnapshot } from "./steady-snapshot.ts";
import { SilentSink } from "./temporary/silent-sink.ts";
import { lockUnlocked, needsLocksFor } from "./unlocked-tables.ts";

/** These run one query, which cannot be planned again by itself. */
const kindsAroundQuery: ReadonlySet<Statement["kind"]> = new Set([
  "copyTo",
  "declareCursor",
  "explain",
]);
const bindingsMax = 64;

/** Runs a statement that is no query, and was bound from `parsed`. Returns its command tag. */
export function runParsedUtility(
  state: SessionState,
  parsed: ParsedStatement,
  bound: BoundStatement,
  invocation: Invocation,
  bindings = 1,
): Promise<string> {
  const running = runUtility(state, bound, invocation);
  if (!kindsAroundQuery.has(bound.statement.kind) || bindings === bindingsMax) return running;
  return running.catch(async (error: unknown) => {
    if (!(error instanceof OutdatedPlan)) throw error;
    const again = await planStatement(state, parsed, bound.parameterTypeOids);
    assert(again.kind === "utility", "a statement became a query");
    return runParsedUtility(state, parsed, again.bound, invocation, bindings + 1);
  });
}

async function runUtility(
  state: SessionState,
  bound: BoundStatement,
  invocation: Invocation,
): Promise<string> {
  const { statement } = bound;
  const { sink } = invocation;
  if (needsLocksFor(state, statement)) await lockUnlocked(newRun(state, []), "use");
  switch (statement.kind) {
    case "begin":
    case "commit":
    case "rollback":
      return runTransactionStatement(state, statement, sink);
    case "savepoint":
    case "releaseSavepoint":
    case "rollbackToSavepoint":
      return runSavepointStatement(state, statement);
    case "setTransaction":
      joinBatch(state, invocation);
      return runSetTransaction(state, statement, sink);
    case "setConstraints":
      return runSetConstraints(state, statement, sink);
    case "set":
    case "reset":
      if (statement.kind === "set" && statement.isLocal && state.transaction?.isInBlock !== true) {
        notify(state, sink, { severity: "WARNING", error: onlyInBlocks("SET LOCAL") });
        // In the extended protocol there is still a transaction, until Sync.
        if (!invocation.describes) state.requireTransaction();
        if (state.transaction === undefined) return "SET";
      }
      joinBatch(state, invocation);
      return runSet(state, statement);
    case "do":
      return runDo(state, statement.block, {
        sink,
        runUtility: (inner, innerInvocation) => runUtility(state, inner, innerInvocation),
      });
    case "lockTable":
      if (state.transaction?.isInBlock !== true) throw onlyInBlocks("LOCK TABLE");
      return runLockTable(state, statement, invocation);
    case "idle":
      if (statement.outsideBlocks !== "nothing" && state.transaction?.isInBlock !== true) {
        const error = onlyInBlocks(statement.command);
        if (statement.outsideBlocks === "error") throw error;
        notify(state, sink, { severity: "WARNING", error });
      }
      if (statement.notice !== undefined) {
        const error = new SqlError("successful_completion", statement.notice);
        notify(state, sink, { severity: "NOTICE", error });
      }
      for (const message of bound.warnings ?? []) warn(state, sink, "warning", message);
      return statement.command;
    case "listen":
    case "unlisten":
      state.notifications.add(statement);
      return statement.kind.toUpperCase();
    case "notify":
      state.notifications.send(statement.channel, statement.payload);
      return "NOTIFY";
    case "show": {
      const { columns, rows } = runShow(state, statement);
      await sendRows(invocation, bound.columns ?? columns, rows);
      return "SHOW";
    }
    case "prepare":
      return runPrepare(state, statement);
    case "execute":
      return runExecute(state, statement, invocation);
    case "createTableAsExecute":
      return runCreateTableAsExecute(state, statement, invocation);
    case "deallocate":
      return runDeallocate(state, statement);
    case "discard":
      return runDiscard(state, statement, invocation);
    case "reindex":
      admitSchemaStatement(state, bound);
      announceChange(state, statement, { command: "REINDEX", isAlone: invocation.isAlone });
      return runReindex(state, statement, invocation);
    case "maintain":
      return runMaintain(state, statement, invocation);
    case "explain":
      return runExplain(state, bound, statement, invocation);
    case "explainExecute":
      return runExplainExecute(state, statement, invocation);
    case "declareCursor":
      return runDeclare(state, bound, statement, invocation.parameters);
    case "fetch":
      return runFetch(state, statement, invocation);
    case "copyFrom":
      return runCopyFrom(state, statement, invocation);
    case "copyTo":
      return runCopyTo(state, bound, statement, invocation);
    case "splitAt":
      return runSplitAt(state, statement, invocation);
    case "configureZone":
      return runConfigureZone(state, statement, sink);
    case "showZone":
      return runShowZone(state, statement, invocation);
    case "showRanges":
      return runShowRanges(state, statement, invocation);
    case "setKnob":
      return runSetKnob(state, statement);
    case "showKnobs":
      return runShowKnobs(state, bound, statement, invocation);
    case "showJobs":
      return runShowJobs(state, invocation);
    case "controlJob":
      return runControlJob(state, statement);
    case "closeCursor": {
      if (statement.name === undefined) {
        await closeAll(state);
        return "CLOSE CURSOR ALL";
      }
      if (await state.heldCursors.close(statement.name)) return "CLOSE CURSOR";
      const portal = state.portals.get(statement.name);
      if (portal === undefined) throw unknownCursor(statement.name);
      state.portals.delete(statement.name);
      await portal.close();
      return "CLOSE CURSOR";
    }
    default: {
      const command = schemaCommand(statement.kind);
      if (command === undefined) throw notSupported(`statement ${statement.kind}`);
      admitSchemaStatement(state, bound);
      announceChange(state, statement, { command, isAlone: invocation.isAlone });
      const rest = "rest" in statement ? statement.rest : undefined;
      // A job would commit the first part by itself.
      const first = rest === undefined ? invocation : { ...invocation, isAlone: false };
      const change = () => runSchemaStatement(state, statement, first);
      const transaction = state.requireTransaction();
      const tag = (await withSteadySnapshot(transaction, bound, first.isAlone, change)) ?? command;
      for (const message of bound.warnings ?? []) warn(state, sink, "warning", message);
      const runPart = (part: BoundStatement): Promise<string> =>
        runUtility(state, part, { ...invocation, isAlone: false, mayInsertBlind: false });
      if (statement.kind === "createSchema" && statement.elements.length > 0) {
        await createElements(state, statement, runPart);
      }
      if (rest !== undefined) {
        const planned = await planStatement(state, rest, []);
        assert(planned.kind === "utility", "ALTER TABLE is no query");
        await runPart(planned.bound);
      }
      return tag;
    }
  }
}

/** In the extended protocol an error before Sync undoes a setting, also one from before the transaction has begun. */
function joinBatch(state: SessionState, { describes }: Invocation): void {
  if (!describes && state.transaction === undefined) state.settings.beginBatch();
}

function onlyInBlocks(command: string): SqlError {
  return new SqlError(
    "no_active_sql_transaction",
    `${command} can only be used in transaction blocks`,
  );
}

async function runPrepare(state: SessionState, statement: PrepareStatement): Promise<string> {
  if (state.prepared.has(statement.name)) throw duplicatePrepared(statement.name);
  const prepared = await prepareStatement(state, {
    name: statement.name,
    parsed: statement.body,
    text: statement.body.text,
    parameterTypeOids: statement.parameterTypeOids,
    isFromSql: true,
  });
  state.keepPrepared(statement.name, prepared);
  return "PREPARE";
}

export function duplicatePrepared(name: string): SqlError {
  return new SqlError(
    "duplicate_prepared_statement",
    `prepared statement "${name}" already exists`,
  );
}

export function unknownPrepared(name: string): SqlError {
  return new SqlError(
    "invalid_sql_statement_name",
    name === ""
      ? "unnamed prepared statement does not exist"
      : `prepared statement "${name}" does not exist`,
    { routine: "FetchPreparedStatement" },
  );
}

async function runExecute(
  state: SessionState,
  statement: ExecuteStatement,
  invocation: Invocation,
): Promise<string> {
  const { prepared, parameters } = await openExecute(state, statement);
  return runPrepared(state, prepared, { ...invocation, parameters });
}

async function runCreateTableAsExecute(
  state: SessionState,
  { execute, withQuery }: CreateTableAsExecuteStatement,
  invocation: Invocation,
): Promise<string> {
  const { prepared, parameters } = await openExecute(state, execute);
  const { parsed, parameterTypeOids } = prepared;
  if (parsed === undefined || !("SelectStmt" in parsed.node)) {
    throw new SqlError("wrong_object_type", "prepared statement is not a SELECT");
  }
  // Plans are found again by the text, and this is not the query's.
  const whole = { ...parsed, text: state.statementText, node: withQuery(parsed.node) };
  const planned = await planStatement(state, whole, parameterTypeOids);
  assert(planned.kind === "utility", "CREATE TABLE AS is no query");
  const tag = await runUtility(state, planned.bound, { ...invocation, parameters });
  const { statement } = planned.bound;
  // As EXECUTE alone does, it tells how many rows there were, also WITH NO DATA.
  const isEmpty = statement.kind === "createTableAs" && !statement.withData;
  return isEmpty && !statement.alreadyExists ? "SELECT 0" : tag;
}

async function runExplainExecute(
  state: SessionState,
  { execute, withQuery }: ExplainExecuteStatement,
  invocation: Invocation,
): Promise<string> {
  const { prepared, parameters } = await openExecute(state, execute);
  const { parsed, parameterTypeOids } = prepared;
  if (parsed === undefined || prepared.kind !== "query") {
    throw notSupported("EXPLAIN of a prepared statement that is no query");
  }
  const whole = { ...parsed, text: state.statementText, node: withQuery(parsed.node) };
  const planned = await planStatement(state, whole, parameterTypeOids);
  assert(planned.kind === "utility", "EXPLAIN is no query");
  return runParsedUtility(state, whole, planned.bound, { ...invocation, parameters });
}

/** Finds the statement that EXECUTE names, and evaluates its arguments. */
export async function openExecute(
  state: SessionState,
  statement: ExecuteStatement,
): Promise<{ readonly prepared: PreparedStatement; readonly parameters: Row }> {
  const prepared = state.prepared.get(statement.name);
  if (prepared === undefined) throw unknownPrepared(statement.name);
  const expressions = bindExecuteArguments(statement.argumentNodes, state.scope.bindCatalog(), {
    name: statement.name,
    parameterTypeOids: prepared.parameterTypeOids,
  });
  const parameters: Datum[] = [];
  if (expressions.length > 0) {
    const frame = new Frame(newRun(state, []), undefined, []);
    for (const expression of expressions) {
      parameters.push(await evaluateOne(compileScalar(expression), [], frame));
    }
  }
  return { prepared, parameters };
}

/** Runs a prepared statement, planning again when its plan is out of date. */
export function runPrepared(
  state: SessionState,
  prepared: PreparedStatement,
  invocation: Invocation,
): Promise<string> {
  if (prepared.kind === "query") state.requireTransaction();
  const query = prepared.kind === "query" ? currentQuery(state, prepared) : undefined;
  if (query === undefined) return planAndRun(state, prepared, invocation);
  return runQuery(state, query, invocation, () => queryOf(state, prepared));
}

async function planAndRun(
  state: SessionState,
  prepared: PreparedStatement,
  invocation: Invocation,
): Promise<string> {
  const { parsed } = prepared;
  if (parsed === undefined) return "";
  if (prepared.kind === "query") {
    const query = await queryOf(state, prepared);
    return runQuery(state, query, invocation, () => queryOf(state, prepared));
  }
  const planned = await planToRun(state, parsed, prepared.parameterTypeOids, invocation.isAlone);
  if (planned.kind === "query") {
    return runQuery(state, planned.query, invocation, () => queryOf(state, prepared));
  }
  return runParsedUtility(state, parsed, planned.bound, invocation);
}

function runDeallocate(state: SessionState, statement: DeallocateStatement): string {
  if (statement.name === undefined) {
    state.prepared.clear();
    return "DEALLOCATE ALL";
  }
  if (!state.prepared.delete(statement.name)) throw unknownPrepared(statement.name);
  return "DEALLOCATE";
}

async function runDiscard(
  state: SessionState,
  statement: DiscardStatement,
  invocation: Invocation,
): Promise<string> {
  if (statement.target === "all") {
    // Alone it has no transaction at all, so any means a block or a text of several statements.
    if (state.transaction !== undefined) {
      throw new SqlError(
        "active_sql_transaction",
        "DISCARD ALL cannot run inside a transaction block",
      );
    }
    await closeAll(state);
    state.prepared.clear();
    state.settings.resetAll();
    await state.advisoryLocks.releaseAll();
    state.notifications.unlistenAll();
  }
  if (statement.target === "temp" && state.transaction !== undefined) {
    await dropTemporaries(state, invocation);
  } else if (statement.target === "all" || statement.target === "temp") {
    await state.temporaries.discard();
  }
  if (statement.target === "all" || statement.target === "sequences") state.sequences.discard();
  return `DISCARD ${statement.target.toUpperCase()}`;
}

/** In a block, which may have written to them: they are gone once it commits. */
async function dropTemporaries(state: SessionState, invocation: Invocation): Promise<void> {
  const { name } = state.temporaries;
  const snapshot = await state.requireTransaction().catalog.reload();
  if (snapshot.findSchema(name) === undefined) return;
  const statement = { kind: "dropSchema", names: [name], cascade: true, notices: [] } as const;
  await runSchemaStatement(state, statement, { ...invocation, sink: new SilentSink() });
}

/** Tools end their loads with these. Only ANALYZE has something to do; VACUUM VERBOSE says that it has not. */
async function runMaintain(
  state: SessionState,
  { command, isVerbose, needsNoBlock, skippedViews = [], analyzed }: MaintainStatement,
  { sink, isAlone }: Invocation,
): Promise<string> {
  if (needsNoBlock) requireNoBlock(state, command, isAlone);
  for (const name of skippedViews) {
    const reason = `cannot ${command.toLowerCase()} non-tables or special system tables`;
    warn(state, sink, "warning", `skipping "${name}" --- ${reason}`);
  }
  if (analyzed !== undefined) await runAnalyze(state, { tables: analyzed, isVerbose }, sink);
  if (!isVerbose || command === "ANALYZE") return command;
  const error = new SqlError(
    "successful_completion",
    "nothing to vacuum: old versions of rows are removed by themselves",
  );
  notify(state, sink, { severity: "NOTICE", error });
  return command;
}

async function closeAll(state: SessionState): Promise<void> {
  await state.closePortals();
  await state.heldCursors.closeAll();
}
