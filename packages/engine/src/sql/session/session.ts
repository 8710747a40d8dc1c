import { detachedText } from "#base/detached-text.ts";
import { SqlError, isSqlError } from "#base/errors.ts";
import type { OutputColumn } from "#sql/bind/query-plan.ts";
import { markEscapeStrings } from "#sql/parse/literals.ts";
import type { ParsedStatement } from "#sql/parse/parser.ts";
import type { ClientEncoding } from "#sql/types/client-encoding.ts";
import type { Row } from "#sql/types/datum.ts";
import type { InputContext } from "#sql/types/format-settings.ts";
import { withTypeNames } from "#sql/bind/type-names-in-error.ts";
import type { Cancel } from "#runtime/ports.ts";
import { autocommit, commitImplicit } from "./autocommit.ts";
import type { SqlEngine } from "./engine.ts";
import type { Invocation } from "./invocation.ts";
import { complete, sendWarnings } from "./notices.ts";
import type { Notification } from "./notifications/notification.ts";
import {
  hasLongParameters,
  mayLackNames,
  readParameters,
  readParametersSlowly,
} from "./parameters.ts";
import { limitOf } from "./limit-error.ts";
import { nodeKind, planStatement, takesSnapshot } from "./plan-statement.ts";
import type { PlannedQuery } from "./planned-query.ts";
import { Portal } from "./portal.ts";
import { currentQuery, onlyStatement, portalColumns, prepareStatement } from "./prepare.ts";
import type { PreparedStatement } from "./prepared-statement.ts";
import type {
  BindRequest,
  ResultSink,
  Session,
  SessionOptions,
  StatementDescription,
  TransactionStatus,
} from "./protocol.ts";
import { continuePortal, executeCursor, runFirstRows, startPortal } from "./run-portal.ts";
import { runPointNow, runQuery } from "./run-query.ts";
import { runShared } from "./run-shared.ts";
import {
  duplicatePrepared,
  runParsedUtility,
  runPrepared,
  unknownPrepared,
} from "./run-utility.ts";
import { planToRun } from "./schema-targets.ts";
import { SessionState } from "./session-state.ts";
import type { FoundText, SharedStatement } from "./shared-plans.ts";
import { endsFailure, queryKinds, withoutTransaction } from "./statement-kinds.ts";
import { classOf } from "./timeline.ts";
import { needOf, needOfAll } from "./statement-need.ts";

const noParameters: readonly never[] = [];

export class SqlSession implements Session {
  readonly state: SessionState;
  readonly #closed: () => void;
  #timeout: Cancel | undefined;
  #hasTimedOut = false;
  /** An error outside of a statement, as of Bind, has failed the transaction. Sync has yet to undo its work. */
  #isFailureOpen = false;

  constructor(
    engine: SqlEngine,
    options: SessionOptions,
    { databaseId, closed }: { readonly databaseId: number; readonly closed: () => void },
  ) {
    this.state = new SessionState(engine, options, databaseId);
    this.#closed = closed;
  }

  get inputContext(): InputContext {
    return this.state.inputContext;
  }

  get clientEncoding(): ClientEncoding | undefined {
    return this.state.settings.clientEncoding;
  }

  get transactionStatus(): TransactionStatus {
    const { transaction } = this.state;
    if (transaction?.isBlock !== true) return "I";
    return transaction.isFailed ? "E" : "T";
  }

  // Simple protocol

  simpleQuery(sent: string, sink: ResultSink): Promise<void> | undefined {
    const text = this.#conforming(sent);
    const found = this.state.engine.sharedPlans.find(this.state, text);
    const isDone = found?.shared !== undefined && this.#readSharedNow(found.shared, sink);
    return isDone ? undefined : this.#simpleQuery(text, found, sink);
  }

  #conforming(text: string): string {
    return this.state.settings.hasConformingStrings ? text : markEscapeStrings(text);
  }

  /** Like #executeNow, for a text with constants. */
  #readSharedNow(shared: SharedStatement, sink: ResultSink): boolean {
    const { state } = this;
    const { query } = shared.plan;
    const isAlone = state.transaction === undefined && state.portals.size === 0;
    if (!isAlone || query.point === undefined) return false;
    const invocation = { parameters: shared.values, sink, describes: true };
    const isDone = this.#readNow(shared.literals.text, query, invocation);
    if (isDone) state.settings.endBatch();
    if (isDone) this.#sendReported(sink);
    return isDone;
  }

  async #simpleQuery(text: string, found: FoundText, sink: ResultSink): Promise<void> {
    const { state } = this;
    const shared = found?.shared;
    this.#enter(text);
    try {
      const parsing = shared === undefined ? state.parse(text) : [shared.plan.parsed];
      const statements = parsing instanceof Promise ? await parsing : parsing;
      const admission = state.slot.take(needOfAll(statements));
      if (admission !== undefined) await admission;
      const [only] = statements;
      if (only === undefined) {
        await commitImplicit(state);
        sink.empty();
      } else if (statements.length === 1) await this.#runAlone(only, found, sink);
      else await this.#runTogether(statements, sink);
      state.settings.endBatch();
    } catch (error) {
      await state.fail(error);
      throw this.#reasonFor(error);
    } finally {
      state.forgetLateAbort();
      this.#leave(sink);
    }
  }

  /** A text of one statement. */
  async #runAlone(parsed: ParsedStatement, found: FoundText, sink: ResultSink): Promise<void> {
    const { state } = this;
    this.#requireUsable(parsed);
    const kind = nodeKind(parsed);
    const isAlone = state.transaction === undefined && !withoutTransaction.has(kind);
    const run = (mayInsertBlind: boolean): Promise<string> =>
      this.#runParsed(
        parsed,
        { parameters: noParameters, sink, describes: true, mayInsertBlind, isAlone },
        found,
      );
    if (isAlone) {
      await autocommit(state, sink, run, parsed.systemTime);
      return;
    }
    const tag = await run(false);
    // A text also ends the batch that a client has left without Sync.
    if (state.transaction?.isBlock === false) await commitImplicit(state);
    complete(state, sink, tag);
  }

  /** Several statements are one transaction, unless they say otherwise themselves. */
  async #runTogether(statements: readonly ParsedStatement[], sink: ResultSink): Promise<void> {
    const { state } = this;
    const runAll = async (): Promise<string> => {
      let tag: string | undefined;
      const pacer = state.newPacer();
      for (const parsed of statements) {
        if (tag !== undefined) {
          complete(state, sink, tag);
          this.#limitTime();
          const pause = pacer.pace();
          if (pause !== undefined) await pause;
        }
        this.#requireUsable(parsed);
        const kind = nodeKind(parsed);
        if (kind !== "TransactionStmt") {
          const reads = !withoutTransaction.has(kind);
          const transaction = state.requireTransactionAt(reads ? parsed.systemTime : undefined);
          transaction.isTextBlock = true;
        }
        const mayShare = queryKinds.has(kind) && parsed.systemTime === undefined;
        tag = await this.#runParsed(
          parsed,
          {
            parameters: noParameters,
            sink,
            describes: true,
            mayInsertBlind: false,
            isAlone: false,
          },
          mayShare ? state.engine.sharedPlans.find(state, detachedText(parsed.text)) : undefined,
        );
      }
      return tag ?? "";
    };
    const isRepeatable = statements.every((parsed) => queryKinds.has(nodeKind(parsed)));
    if (isRepeatable && state.transaction === undefined) {
      await autocommit(state, sink, runAll);
      return;
    }
    const tag = await runAll();
    await commitImplicit(state);
    complete(state, sink, tag);
  }

  async #runParsed(
    parsed: ParsedStatement,
    invocation: Invocation,
    found?: FoundText,
  ): Promise<string> {
    const { state } = this;
    const shared = found?.shared;
    this.#note(parsed);
    const own = parsed === shared?.plan.parsed ? undefined : parsed;
    if (shared !== undefined) state.lastStatement = own ?? shared.plan.labelled(shared.literals);
    if (takesSnapshot(parsed)) await state.beginStatement();
    if (shared !== undefined) return runShared(state, shared, own, invocation);
    const planned = await planToRun(state, parsed, noParameters, invocation.isAlone);
    const { parameterTypeOids } = planned.kind === "utility" ? planned.bound : planned.query;
    if (parameterTypeOids.length > 0) {
      throw new SqlError("undefined_parameter", "there is no parameter $1");
    }
    if (planned.kind === "utility") {
      return runParsedUtility(state, parsed, planned.bound, invocation);
    }
    if (found !== undefined) state.engine.sharedPlans.learn(state, parsed, found.literals);
    return runQuery(state, planned.query, invocation, async () => {
      const again = await planStatement(state, parsed, noParameters);
      if (again.kind === "query") return again.query;
      throw new SqlError("internal_error", "a query became another statement");
    });
  }

  // Extended protocol

  async parse(name: string, sent: string, parameterTypeOids: readonly number[]): Promise<void> {
    const text = this.#conforming(sent);
    const { state } = this;
    const hadTransaction = state.transaction !== undefined;
    this.#enter(text, true);
    try {
      // A named statement is likely to run again, and so gets a plan for its own constants.
      const mayShare = name === "" && parameterTypeOids.length === 0 && !text.includes("$");
      const found = mayShare ? state.engine.sharedPlans.find(state, text) : undefined;
      const parsing = found?.shared === undefined ? state.parse(text) : [found.shared.plan.parsed];
      const parsed = onlyStatement(parsing instanceof Promise ? await parsing : parsing);
      if (name !== "" && state.prepared.has(name)) throw duplicatePrepared(name);
      if (parsed !== undefined) {
        this.#requireUsable(parsed);
        if (takesSnapshot(parsed)) await state.beginStatement();
      }
      const request = { name, parsed, text, parameterTypeOids, isFromSql: false, found };
      state.keepPrepared(name, await prepareStatement(state, request));
      // Looking at the catalog is no reason to tie the statements that follow into one transaction.
      if (!hadTransaction) state.dropUnusedTransaction();
    } catch (error) {
      await state.fail(error);
      throw this.#reasonFor(error);
    } finally {
      this.#leave(undefined);
    }
  }

  describeStatement(name: string): StatementDescription {
    const { parameterTypeOids, columns } = this.#requirePrepared(name);
    return { parameterTypeOids, columns };
  }

  bind(request: BindRequest): Promise<void> | undefined {
    const { state } = this;
    const statement = this.#requirePrepared(request.statement);
    if (statement.parsed !== undefined) this.#requireUsable(statement.parsed);
    if (request.portal !== "" && state.portals.has(request.portal)) {
      throw new SqlError("duplicate_cursor", `cursor "${request.portal}" already exists`);
    }
    if (request.portal !== "") state.requireRoomForCursor();
    if (hasLongParameters(statement, request)) return this.#bindSlowly(statement, request);
    let parameters: Row;
    try {
      parameters = readParameters(statement, request, state);
    } catch (error) {
      if (!mayLackNames(statement, error)) throw error;
      return this.#bindSlowly(statement, request);
    }
    return this.#openPortal(statement, request, parameters);
  }

  async #bindSlowly(statement: PreparedStatement, request: BindRequest): Promise<void> {
    this.#enter(statement.text, true);
    try {
      const parameters = await readParametersSlowly(statement, request, this.state);
      await this.#openPortal(statement, request, parameters);
    } catch (error) {
      throw this.#reasonFor(error);
    } finally {
      this.#leave(undefined);
    }
  }

  #openPortal(
    statement: PreparedStatement,
    request: BindRequest,
    parameters: Row,
  ): Promise<void> | undefined {
    const { state } = this;
    const portal = new Portal(
      request.portal,
      statement,
      statement.shared?.values ?? parameters,
      state.statementTimestamp,
      portalColumns(state, statement),
    );
    const replaced = state.portals.get(request.portal);
    state.portals.add(portal);
    return replaced?.execution === undefined ? undefined : replaced.close();
  }

  describePortal(name: string): readonly OutputColumn[] | undefined {
    return (this.state.heldCursors.find(name) ?? this.#requirePortal(name)).columns;
  }

  execute(
    portalName: string,
    rowsMax: number,
    sink: ResultSink,
    syncFollows = false,
  ): boolean | Promise<boolean> {
    const portal = this.#requirePortal(portalName);
    if (syncFollows && rowsMax === 0 && this.#executeNow(portal, sink)) return true;
    return this.#execute(portal, rowsMax, sink, syncFollows);
  }

  /** A prepared read by primary key that need not wait for anything. False: nothing was done. */
  #executeNow(portal: Portal, sink: ResultSink): boolean {
    const { state } = this;
    const { statement } = portal;
    const isAlone = state.transaction === undefined && state.portals.size === 1;
    if (!isAlone || portal.isDone || portal.execution !== undefined) return false;
    const query = statement.kind === "query" ? currentQuery(state, statement) : undefined;
    if (query?.point === undefined || statement.parsed?.systemTime !== undefined) return false;
    const { parameters } = portal;
    portal.isDone = this.#readNow(statement.text, query, { parameters, sink, describes: false });
    return portal.isDone;
  }

  /** False: it would have to wait, and nothing was done. */
  #readNow(
    text: string,
    query: PlannedQuery,
    invocation: Parameters<typeof runPointNow>[2],
  ): boolean {
    const { state } = this;
    state.enter(text);
    state.trace.begin(text);
    try {
      const isDone = runPointNow(state, query, invocation);
      if (isDone) {
        state.engine.admission.countRead();
        state.engine.runtime.loop.countAnswer();
        state.trace.classify("read");
      } else {
        state.trace.abandon();
      }
      return isDone;
    } catch (error) {
      throw this.#reasonFor(error);
    } finally {
      state.trace.end();
      state.leave();
    }
  }

  async #execute(
    portal: Portal,
    rowsMax: number,
    sink: ResultSink,
    syncFollows: boolean,
  ): Promise<boolean> {
    const { state } = this;
    const { statement } = portal;
    this.#enter(statement.text);
    statement.isOutdated = false;
    try {
      if (statement.parsed === undefined) {
        if (statement.kind === "query") {
          this.#requireUsable();
          return await executeCursor(state, portal, rowsMax, sink);
        }
        sink.empty();
        return true;
      }
      this.#requireUsable(statement.parsed);
      const admission = state.slot.take(needOf(statement.parsed));
      if (admission !== undefined) await admission;
      this.#note(statement.parsed);
      if (portal.execution !== undefined || portal.isDone) {
        return await continuePortal(state, portal, rowsMax, sink);
      }
      const beginning = takesSnapshot(statement.parsed) ? state.beginStatement() : undefined;
      if (beginning !== undefined) await beginning;
      const kind = nodeKind(statement.parsed);
      const isAlone =
        syncFollows && state.transaction === undefined && !withoutTransaction.has(kind);
      // Some drivers set a limit for statements that return no rows, too.
      if (statement.kind === "query" && rowsMax > 0 && statement.columns !== undefined) {
        if (isAlone) return await runFirstRows(state, portal, rowsMax, sink);
        await startPortal(state, portal, rowsMax);
        return await continuePortal(state, portal, rowsMax, sink);
      }
      portal.isDone = true;
      const run = (mayInsertBlind: boolean): Promise<string> =>
        runPrepared(state, statement, {
          parameters: portal.parameters,
          sink,
          describes: false,
          mayInsertBlind,
          isAlone,
        });
      if (isAlone) {
        await autocommit(state, sink, run, statement.parsed.systemTime);
      } else {
        complete(state, sink, await run(false));
      }
      return true;
    } catch (error) {
      if (statement.isOutdated || statement.planned?.isConstant === true) sink.takeBackBind();
      await state.fail(error);
      throw this.#reasonFor(error);
    } finally {
      this.#leave(sink);
    }
  }

  closeStatement(name: string): void {
    this.state.prepared.delete(name);
  }

  closePortal(name: string): void {
    const portal = this.state.portals.get(name);
    if (portal === undefined) return;
    this.state.portals.delete(name);
    portal.close().catch((error: unknown) => {
      this.state.engine.runtime.log.warn("a portal did not close cleanly", { error });
    });
  }

  sync(sink?: ResultSink): Promise<void> | undefined {
    const { state } = this;
    if (state.transaction === undefined) {
      state.portals.clear();
      state.settings.endBatch();
      if (sink !== undefined) this.#sendReported(sink);
      return undefined;
    }
    if (!state.transaction.isBlock || this.#isFailureOpen) return this.#sync(sink);
    state.enter(undefined);
    state.settings.endBatch();
    state.forgetLateAbort();
    this.#leave(sink);
    return undefined;
  }

  async #sync(sink: ResultSink | undefined): Promise<void> {
    const { state } = this;
    const isToUndo = this.#isFailureOpen && state.transaction?.isFailed === true;
    this.#isFailureOpen = false;
    this.#enter(undefined);
    try {
      await (isToUndo ? state.fail(undefined) : commitImplicit(state));
      state.settings.endBatch();
    } catch (error) {
      throw this.#reasonFor(error);
    } finally {
      state.forgetLateAbort();
      this.#leave(sink);
    }
  }

  failed(): void {
    const { transaction } = this.state;
    if (transaction === undefined) this.state.settings.undoBatch();
    if (transaction === undefined || transaction.isFailed) return;
    transaction.isFailed = true;
    this.#isFailureOpen = true;
  }

  takeNotification(): Notification | undefined {
    return this.state.notifications.take();
  }

  cancel(reason: SqlError): void {
    this.state.cancel(reason);
  }

  async close(): Promise<void> {
    this.state.close();
    try {
      await this.state.rollback();
      await this.state.heldCursors.closeAll();
    } finally {
      // Nobody waits for it: the tables are only this session's.
      void this.state.temporaries.discard();
      // Others take it for gone when it holds nothing any more.
      this.#closed();
    }
  }

  // Around each message

  #note(parsed: ParsedStatement): void {
    const { state } = this;
    const kind = nodeKind(parsed);
    if (kind !== "TransactionStmt") state.lastStatement = parsed;
    const isInBlock = state.transaction?.isBlock === true;
    state.trace.classify(state.slot.isBackground ? "background" : classOf(kind, isInBlock));
  }

  #enter(text: string | undefined, isPreparation = false): void {
    const { state } = this;
    state.enter(text);
    if (text !== undefined) state.trace.begin(text, isPreparation);
    this.#limitTime();
  }

  /** The time of a statement begins. */
  #limitTime(): void {
    const { state } = this;
    this.#timeout?.();
    this.#timeout = undefined;
    const limitMs = state.statementTimeoutMs;
    if (limitMs === 0) return;
    this.#timeout = state.engine.runtime.clock.after(limitMs, () => {
      this.#hasTimedOut = true;
      state.cancel(new SqlError("query_canceled", "canceling statement due to statement timeout"));
    });
  }

  #leave(sink: ResultSink | undefined): void {
    this.#timeout?.();
    this.#timeout = undefined;
    this.state.trace.end();
    this.#hasTimedOut = false;
    this.state.slot.end();
    this.state.leave();
    if (sink === undefined) return;
    sendWarnings(this.state, sink);
    this.#sendReported(sink);
  }

  #sendReported(sink: ResultSink): void {
    for (const [name, value] of this.state.settings.takeReported()) {
      sink.parameterStatus(name, value);
    }
  }

  /** The reason of the abort says more than the error by which it was noticed. */
  #reasonFor(error: unknown): unknown {
    const { signal, engine, trace } = this.state;
    let reason = error;
    if (!isSqlError(error)) reason = signal.aborted ? signal.reason : limitOf(error);
    reason = withTypeNames(reason, this.inputContext);
    if (this.#hasTimedOut && isSqlError(reason) && reason.condition === "query_canceled") {
      engine.counters.statementTimeouts++;
    }
    trace.fail(reason);
    return reason;
  }

  /** 25P02 in a failed block, except for what may end it. */
  #requireUsable(parsed?: ParsedStatement): void {
    if (this.state.transaction?.isFailed !== true) return;
    if (parsed !== undefined && endsFailure(parsed)) return;
    throw new SqlError(
      "in_failed_sql_transaction",
      "current transaction is aborted, commands ignored until end of transaction block",
    );
  }

  #requirePrepared(name: string): PreparedStatement {
    const prepared = this.state.prepared.get(name);
    if (prepared === undefined) throw unknownPrepared(name);
    return prepared;
  }

  #requirePortal(name: string): Portal {
    const portal = this.state.portals.get(name);
    if (portal !== undefined) return portal;
    // The error that has ended the block has closed it.
    this.#requireUsable();
    throw new SqlError("invalid_cursor_name", `portal "${name}" does not exist`);
  }
}
