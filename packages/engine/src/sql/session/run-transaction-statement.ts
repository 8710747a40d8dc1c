import { SqlError } from "#base/errors.ts";
import { unreachable } from "#base/assert.ts";
import type {
  SavepointStatement,
  SetTransactionStatement,
  TransactionModes,
  TransactionStatement,
} from "#sql/bind/session-statements.ts";
import { commitChecked } from "./deferred-checks.ts";
import { warn } from "./notices.ts";
import type { ResultSink } from "./protocol.ts";
import { rollBackTo, takeSavepoint } from "./savepoints.ts";
import type { SessionState } from "./session-state.ts";
import type { SqlTransaction } from "./sql-transaction.ts";

/** BEGIN, COMMIT, ROLLBACK. Returns the command tag. */
export async function runTransactionStatement(
  state: SessionState,
  statement: TransactionStatement,
  sink: ResultSink,
): Promise<string> {
  switch (statement.kind) {
    case "begin":
      beginBlock(state, statement.modes, sink);
      return statement.command;
    case "commit":
      return endBlock(state, statement.chain, sink, true);
    case "rollback":
      return endBlock(state, statement.chain, sink, false);
    default:
      return unreachable(statement);
  }
}

function beginBlock(state: SessionState, modes: TransactionModes, sink: ResultSink): void {
  const open = state.transaction;
  if (open?.isBlock === true) {
    warn(state, sink, "active_sql_transaction", "there is already a transaction in progress");
    // Drivers that open blocks by themselves leave their users no other BEGIN than a second one.
    applyModes(open, modes);
    return;
  }
  // In a text of several statements BEGIN turns what has run so far into the block's beginning.
  const transaction = open ?? state.begin(modes, modes.systemTime);
  transaction.isBlock = true;
  transaction.settingsMark = state.settings.endBatch() ?? transaction.settingsMark;
  state.engine.counters.blocksBegun++;
  if (open === undefined) return;
  moveToSystemTime(state, open, modes);
  applyModes(state.transaction ?? open, modes);
}

/** A block that has not read yet gets another snapshot. */
function moveToSystemTime(
  state: SessionState,
  { hasRunQuery, isolation, isDeferrable, savepoints }: SqlTransaction,
  { systemTime }: TransactionModes,
): void {
  if (systemTime === undefined) return;
  if (hasRunQuery || savepoints.length > 0) {
    throw new SqlError(
      "active_sql_transaction",
      "AS OF SYSTEM TIME must be set before any query and savepoint of the transaction",
    );
  }
  state.replaceUnused({ isolation, deferrable: isDeferrable }, systemTime);
}

async function endBlock(
  state: SessionState,
  chain: boolean,
  sink: ResultSink,
  isCommit: boolean,
): Promise<string> {
  const transaction = state.transaction;
  if (transaction?.isBlock !== true) {
    if (chain) {
      throw new SqlError(
        "no_active_sql_transaction",
        `${isCommit ? "COMMIT" : "ROLLBACK"} AND CHAIN can only be used in transaction blocks`,
      );
    }
    warn(state, sink, "no_active_sql_transaction", "there is no transaction in progress");
    if (transaction === undefined) return endBatch(state, isCommit);
  }
  const { isFailed } = transaction;
  const modes: TransactionModes = {
    isolation: transaction.isolation,
    readOnly: transaction.isReadOnly,
    deferrable: transaction.isDeferrable,
  };
  const commits = isCommit && !isFailed;
  if (commits) await commitChecked(state);
  else await state.rollback();
  if (chain) {
    state.begin(modes).isBlock = true;
    state.engine.counters.blocksBegun++;
  }
  return endBatch(state, commits);
}

/** Without BEGIN they still end what the batch has set. Returns the command tag. */
function endBatch({ settings }: SessionState, commits: boolean): string {
  if (commits) settings.endBatch();
  else settings.undoBatch();
  return commits ? "COMMIT" : "ROLLBACK";
}

/** SAVEPOINT, RELEASE, ROLLBACK TO. Returns the command tag. */
export async function runSavepointStatement(
  state: SessionState,
  statement: SavepointStatement,
): Promise<string> {
  const transaction = state.transaction;
  const words = {
    savepoint: "SAVEPOINT",
    releaseSavepoint: "RELEASE SAVEPOINT",
    rollbackToSavepoint: "ROLLBACK TO SAVEPOINT",
  } as const;
  if (transaction?.isBlock !== true) {
    throw new SqlError(
      "no_active_sql_transaction",
      `${words[statement.kind]} can only be used in transaction blocks`,
    );
  }
  if (statement.kind === "savepoint") {
    state.engine.memory.requireHeapToKeep("savepoints", transaction.savepoints.length);
    transaction.savepoints.push(takeSavepoint(state, statement.name));
    return "SAVEPOINT";
  }
  const at = transaction.savepoints.findLastIndex(({ name }) => name === statement.name);
  const savepoint = transaction.savepoints[at];
  if (savepoint === undefined) {
    throw new SqlError(
      "invalid_savepoint_specification",
      `savepoint "${statement.name}" does not exist`,
    );
  }
  if (statement.kind === "releaseSavepoint") {
    transaction.savepoints.length = at;
    transaction.isReadOnly = savepoint.isReadOnly;
    return "RELEASE";
  }
  transaction.savepoints.length = at + 1;
  await state.closePortals(savepoint.portals);
  await rollBackTo(state, savepoint);
  transaction.isFailed = false;
  return "ROLLBACK";
}

/** SET TRANSACTION and SET SESSION CHARACTERISTICS. */
export function runSetTransaction(
  state: SessionState,
  statement: SetTransactionStatement,
  sink: ResultSink,
): string {
  const { modes } = statement;
  if (statement.scope === "session") {
    const { settings } = state;
    if (modes.isolation !== undefined) {
      settings.set("default_transaction_isolation", modes.isolation, false);
    }
    if (modes.readOnly !== undefined) {
      settings.set("default_transaction_read_only", modes.readOnly ? "on" : "off", false);
    }
    if (modes.deferrable !== undefined) {
      settings.set("default_transaction_deferrable", modes.deferrable ? "on" : "off", false);
    }
    return "SET";
  }
  const { transaction } = state;
  if (transaction?.isInBlock !== true) {
    warn(
      state,
      sink,
      "no_active_sql_transaction",
      "SET TRANSACTION can only be used in transaction blocks",
    );
    return "SET";
  }
  moveToSystemTime(state, transaction, modes);
  applyModes(state.transaction ?? transaction, modes);
  return "SET";
}

export function applyModes(transaction: SqlTransaction, modes: TransactionModes): void {
  if (modes.isolation !== undefined && modes.isolation !== transaction.isolation) {
    if (transaction.hasRunQuery) {
      throw new SqlError(
        "active_sql_transaction",
        "SET TRANSACTION ISOLATION LEVEL must be called before any query",
      );
    }
    if (transaction.savepoints.length > 0) {
      throw new SqlError(
        "active_sql_transaction",
        "SET TRANSACTION ISOLATION LEVEL must not be called in a subtransaction",
      );
    }
    transaction.setIsolation(modes.isolation);
  }
  if (modes.readOnly === false && transaction.asOf !== undefined) {
    throw new SqlError(
      "active_sql_transaction",
      "a transaction AS OF SYSTEM TIME cannot be READ WRITE",
    );
  }
  if (modes.readOnly !== undefined && modes.readOnly !== transaction.isReadOnly) {
    if (!modes.readOnly && transaction.savepoints.length > 0) {
      throw new SqlError(
        "active_sql_transaction",
        "cannot set transaction read-write mode inside a read-only transaction",
      );
    }
    if (!modes.readOnly && transaction.hasRunQuery) {
      throw new SqlError(
        "active_sql_transaction",
        "transaction read-write mode must be set before any query",
      );
    }
    transaction.isReadOnly = modes.readOnly;
  }
  if (modes.deferrable !== undefined) transaction.isDeferrable = modes.deferrable;
}
