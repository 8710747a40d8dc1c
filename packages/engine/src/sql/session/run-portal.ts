import { SqlError } from "#base/errors.ts";
import type {
  BoundStatement,
  DeclareCursorStatement,
  FetchStatement,
} from "#sql/bind/statement.ts";
import type { Row } from "#sql/types/datum.ts";
import { autocommit } from "./autocommit.ts";
import { unknownCursor } from "./current-row.ts";
import type { Invocation } from "./invocation.ts";
import { complete, sendWarnings } from "./notices.ts";
import { planInnerQuery } from "./plan-inner-query.ts";
import type { PlannedQuery } from "./planned-query.ts";
import { Portal } from "./portal.ts";
import type { PreparedStatement } from "./prepared-statement.ts";
import { queryOf } from "./prepare.ts";
import type { ResultSink } from "./protocol.ts";
import type { QueryExecution } from "./query-execution.ts";
import { startQuery } from "./run-query.ts";
import { PassedRows, ScrolledRows } from "./scrolled-rows.ts";
import type { SessionState } from "./session-state.ts";
import { withStatistics } from "./statistics/with-statistics.ts";
import { SilentSink } from "./temporary/silent-sink.ts";

export async function runDeclare(
  state: SessionState,
  bound: BoundStatement,
  statement: DeclareCursorStatement,
  parameters: Row,
): Promise<string> {
  const { query, withHold } = statement;
  if (withHold && query.lockingPhrase !== undefined) {
    throw new SqlError(
      "feature_not_supported",
      `DECLARE CURSOR WITH HOLD ... ${query.lockingPhrase} is not supported`,
      { detail: "Holdable cursors must be READ ONLY." },
    );
  }
  if (!withHold && state.transaction?.isInBlock !== true) {
    throw new SqlError(
      "no_active_sql_transaction",
      "DECLARE CURSOR can only be used in transaction blocks",
    );
  }
  if (state.findCursor(statement.name) !== undefined) {
    throw new SqlError("duplicate_cursor", `cursor "${statement.name}" already exists`);
  }
  const planned = await withStatistics(state, (statistics) =>
    planInnerQuery(state, { ...bound, columns: query.plan.columns }, query, statistics),
  );
  const columns = planned.columns?.slice(0, statement.keys[0]?.slots[0]);
  const prepared: PreparedStatement = {
    name: statement.name,
    parsed: undefined,
    text: state.statementText,
    parameterTypeOids: bound.parameterTypeOids,
    columns,
    planned,
    searchPath: state.settings.searchPathText,
    kind: "query",
    preparedAt: state.statementTimestamp,
    isFromSql: true,
    isOutdated: false,
  };
  state.requireRoomForCursor();
  const portal = new Portal(
    statement.name,
    prepared,
    parameters,
    state.statementTimestamp,
    columns,
  );
  portal.keys = statement.keys;
  portal.isHoldable = withHold;
  portal.isBinary = statement.isBinary;
  // The cursor sees what was there when it was declared, so it starts now.
  portal.execution = await startQuery(state, planned, parameters, undefined, {
    delivery: "inParts",
  });
  if (statement.goesBack === "always") {
    portal.scrolled = new ScrolledRows(await portal.execution.all());
  } else if (statement.goesBack === "shortly") {
    portal.passed = new PassedRows();
  }
  state.portals.add(portal);
  return "DECLARE CURSOR";
}

/** Starts the query of a portal that Bind has made, for rows that are taken in parts. */
export async function startPortal(
  state: SessionState,
  portal: Portal,
  rowsMax: number,
): Promise<QueryExecution> {
  state.requireTransactionAt(portal.statement.parsed?.systemTime);
  const plan = (): Promise<PlannedQuery> => queryOf(state, portal.statement);
  portal.execution = await startQuery(state, await plan(), portal.parameters, plan, {
    locksWrites: true,
    // Drivers mostly ask for one row where they want no other. Only READ COMMITTED has to spare the rest a 40001.
    delivery: rowsMax === 1 && !state.requireTransaction().isReadCommitted ? undefined : "inParts",
  });
  return portal.execution;
}

/** Execute with a limit, as a transaction of its own: Sync follows, so nobody gets the other rows. False: there may be some. */
export async function runFirstRows(
  state: SessionState,
  portal: Portal,
  rowsMax: number,
  sink: ResultSink,
): Promise<boolean> {
  let isComplete = false;
  const run = async (): Promise<string | undefined> => {
    const execution = await startPortal(state, portal, rowsMax);
    try {
      sendWarnings(state, sink);
      isComplete = await execution.send(rowsMax, sink);
      return isComplete ? execution.commandTag : undefined;
    } finally {
      await portal.close();
    }
  };
  await autocommit(state, sink, run, portal.statement.parsed?.systemTime);
  return isComplete;
}

export async function runFetch(
  state: SessionState,
  statement: FetchStatement,
  invocation: Invocation,
): Promise<string> {
  const portal = state.findCursor(statement.name);
  if (portal?.statement.kind !== "query") throw unknownCursor(statement.name);
  // A portal that Bind has made is a cursor too, before its first Execute and after its last.
  if (portal.execution === undefined && !portal.isDone) {
    await state.beginStatement();
    await startPortal(state, portal, Infinity);
  }
  const { execution } = portal;
  if (execution !== undefined && portal.needsPassed(statement)) {
    portal.scrolled ??= await portal.passed?.scrolled(() => execution.all());
  }
  if (portal.scrolled === undefined && portal.needsPassed(statement)) {
    throw new SqlError("object_not_in_prerequisite_state", "cursor can only scan forward", {
      hint: "Declare it with SCROLL option to enable backward scan.",
    });
  }
  const { isMove } = statement;
  const { sink } = invocation;
  if (!isMove && invocation.describes) sink.columns(portal.columns ?? [], portal.isBinary);
  const count = await portal.fetch(statement, isMove ? new SilentSink() : sink);
  return `${isMove ? "MOVE" : "FETCH"} ${count}`;
}

/** Execute of a cursor that DECLARE has made. */
export async function executeCursor(
  state: SessionState,
  portal: Portal,
  rowsMax: number,
  sink: ResultSink,
): Promise<boolean> {
  const count = await portal.fetch({ direction: "forward", count: rowsMax || Infinity }, sink);
  if (rowsMax > 0 && count === rowsMax) return false;
  complete(state, sink, `SELECT ${count}`);
  return true;
}

export async function continuePortal(
  state: SessionState,
  portal: Portal,
  rowsMax: number,
  sink: ResultSink,
): Promise<boolean> {
  const { execution } = portal;
  if (execution === undefined) {
    if (portal.statement.columns === undefined) {
      throw new SqlError(
        "object_not_in_prerequisite_state",
        `portal "${portal.name}" cannot be run`,
      );
    }
    complete(state, sink, "SELECT 0");
    return true;
  }
  sendWarnings(state, sink);
  const isComplete = await execution.send(rowsMax, sink);
  if (isComplete) {
    portal.isDone = true;
    const tag = execution.commandTag;
    await portal.close();
    complete(state, sink, tag);
  }
  return isComplete;
}
