import { tableSpan } from "#base/keys.ts";
import type { QueryPlan } from "#sql/bind/query-plan.ts";
import type { BoundStatement, Statement } from "#sql/bind/statement.ts";
import { isByWholeKeys } from "#sql/optimise/estimate-keys.ts";
import type { PlannedQuery } from "./planned-query.ts";
import type { SessionState } from "./session-state.ts";
import type { SqlTransaction } from "./sql-transaction.ts";

/*
 * What keeps statements that read busy tables from getting 40001 in every attempt. A poll of the clocks costs a round trip, so
 * [not all of them make one](../../../../../docs/decisions/0028-readers-poll-the-clocks.md).
 */

/** `isRestarted`: within its transaction, with a new snapshot. `isTakenInParts`: rows leave before the others are read, however few they are. */
export function pollForQuery(
  state: SessionState,
  query: PlannedQuery,
  isRestarted: boolean,
  isTakenInParts = false,
): Promise<void> | undefined {
  const transaction = state.requireTransaction();
  const onlyReads = query.isReadOnly && query.lockingPhrase === undefined;
  if (sharesSnapshot(transaction)) {
    const changed = transaction.hasRun === "queries" || onlyReads ? undefined : query.onlyChanged;
    const isPrivate = changed !== undefined && transaction.catalog.snapshot.isTemporary(changed);
    return pollAtStart(transaction, onlyReads || isPrivate);
  }
  const readsOthers = query.tables.length > 1;
  // A bulk insert cannot begin again once it has written ahead.
  const isWanted =
    isRestarted || transaction.isLaterAttempt
      ? onlyReads || readsOthers
      : query.givesMany ||
        (isTakenInParts && onlyReads && query.tables.length > 0 && mayGiveSeveral(query.plan)) ||
        (readsOthers && !onlyReads && query.insertsMany);
  return isWanted ? transaction.kv.endUncertainty() : undefined;
}

function mayGiveSeveral(plan: QueryPlan): boolean {
  switch (plan.kind) {
    case "project":
    case "filter":
      return mayGiveSeveral(plan.input);
    case "aggregate":
      return plan.groups.length > 0 || plan.groupingSets !== undefined;
    case "limit": {
      const { limit, tieKeys } = plan;
      const isOne =
        limit?.kind === "constant" && Number(limit.value) === 1 && tieKeys === undefined;
      return !isOne && mayGiveSeveral(plan.input);
    }
    case "scan":
      return (
        !isByWholeKeys(plan) || (plan.constraint?.points ?? plan.constraint?.anyOf) !== undefined
      );
    default:
      return true;
  }
}

/** Call it before the statement takes a lock or reads. A second call does nothing. */
export function pollForSchemaChange(
  transaction: SqlTransaction,
  statement: Statement,
): Promise<void> | undefined {
  const { kind } = statement;
  const fills = kind === "createTableAs" || kind === "refreshView";
  if (sharesSnapshot(transaction)) {
    return pollAtStart(transaction, fills || changesTemporary(transaction, statement));
  }
  return fills ? transaction.kv.endUncertainty() : undefined;
}

/**
 * A materialized view shows its tables as they once were, so the commit need not find them unchanged. The same holds for a new table
 * if nothing else in its transaction can depend on it.
 */
export async function withSteadySnapshot<Result>(
  transaction: SqlTransaction,
  { statement, tables }: BoundStatement,
  isAlone: boolean,
  change: () => Promise<Result>,
): Promise<Result> {
  const { kv } = transaction;
  await pollForSchemaChange(transaction, statement);
  const isCopy =
    statement.kind === "createTableAs"
      ? statement.holdsRows !== true && (isAlone || statement.materialized !== undefined)
      : statement.kind === "refreshView";
  if (!isCopy) return change();
  kv.copyFrom(tables.map(({ id }) => tableSpan(id)));
  try {
    return await change();
  } finally {
    kv.copyFrom(undefined);
  }
}

function changesTemporary(
  { catalog: { snapshot } }: SqlTransaction,
  statement: Statement,
): boolean {
  if (statement.kind === "createTable")
    return snapshot.isTemporary({ schemaName: statement.schema });
  const isEmptied = statement.kind === "truncate" || statement.kind === "dropTable";
  return isEmptied && statement.tables.every((table) => snapshot.isTemporary(table));
}

function sharesSnapshot({ isInBlock, isReadCommitted }: SqlTransaction): boolean {
  return isInBlock && !isReadCommitted;
}

/** A serializable block that writes other than temporary tables fails anyway if what it has read changes. */
function pollAtStart(
  { hasRun, isolation, kv }: SqlTransaction,
  mayOutlastChanges: boolean,
): Promise<void> | undefined {
  const isWanted = hasRun !== "queries" && (mayOutlastChanges || isolation !== "serializable");
  return isWanted ? kv.endUncertainty() : undefined;
}
