import { assert } from "#base/assert.ts";
import { notSupported, SqlError } from "#base/errors.ts";
import { tablePrefix } from "#base/keys.ts";
import type { BoundStatement } from "#sql/bind/statement.ts";
import type { OutputColumn } from "#sql/bind/query-plan.ts";
import type { ParsedStatement } from "#sql/parse/parser.ts";
import { findType } from "#sql/types/type.ts";
import { userTypeOf } from "#sql/types/user-type.ts";
import { isBoundByParse, planStatement } from "./plan-statement.ts";
import type { PlannedQuery } from "./planned-query.ts";
import type { PreparedStatement } from "./prepared-statement.ts";
import { parseAlone } from "./run-shared.ts";
import type { SessionState } from "./session-state.ts";
import type { FoundText } from "./shared-plans.ts";

export interface PrepareRequest {
  readonly name: string;
  readonly parsed: ParsedStatement | undefined;
  readonly text: string;
  readonly parameterTypeOids: readonly number[];
  readonly isFromSql: boolean;
  /** Of a text that may share its plan. If it has one, `parsed` is that plan's. */
  readonly found?: FoundText;
}

/** Undefined for a text without any. */
export function onlyStatement(statements: readonly ParsedStatement[]): ParsedStatement | undefined {
  if (statements.length <= 1) return statements[0];
  throw new SqlError("syntax_error", "cannot insert multiple commands into a prepared statement");
}

/** Decides a statement's parameter types and row shape. */
export async function prepareStatement(
  state: SessionState,
  request: PrepareRequest,
): Promise<PreparedStatement> {
  const { parsed, found } = request;
  for (const oid of request.parameterTypeOids) requireParameterType(oid);
  const preparedAt = state.statementTimestamp;
  // Drivers prepare each statement that they send, and a spread here would be a twentieth of its time.
  const prepared = (
    kind: PreparedStatement["kind"],
    { parameterTypeOids, columns }: Pick<PreparedStatement, "parameterTypeOids" | "columns">,
    planned?: PlannedQuery,
  ): PreparedStatement => ({
    name: request.name,
    parsed,
    shared: found?.shared,
    text: request.text,
    preparedAt,
    isFromSql: request.isFromSql,
    isOutdated: false,
    parameterTypeOids,
    columns,
    planned,
    searchPath: state.settings.searchPathText,
    kind,
  });
  if (parsed === undefined) return prepared("empty", { parameterTypeOids: [], columns: undefined });
  if (!isBoundByParse(parsed)) {
    return prepared("utility", {
      parameterTypeOids: request.parameterTypeOids,
      columns: undefined,
    });
  }
  if (found?.shared !== undefined) {
    const { query } = found.shared.plan;
    state.requireTransactionAt(undefined);
    const isCurrent =
      query.catalogEdition === state.scope.snapshot.edition &&
      (await hasKnownShape(state, request.name, query, query.parameterTypeOids));
    const { columns } = query;
    if (isCurrent) return prepared("query", { parameterTypeOids: [], columns }, query);
    const own = await parseAlone(state, found.shared);
    return prepareStatement(state, { ...request, parsed: own, found: undefined });
  }
  let planned = await planStatement(state, parsed, request.parameterTypeOids);
  if (planned.kind === "query") {
    if (!(await hasKnownShape(state, request.name, planned.query, request.parameterTypeOids))) {
      planned = await planStatement(state, parsed, request.parameterTypeOids);
      assert(planned.kind === "query", "a query stays a query");
    }
    if (found !== undefined) state.engine.sharedPlans.learn(state, parsed, found.literals);
    return prepared("query", planned.query, planned.query);
  }
  const { bound } = planned;
  const { parameterTypeOids } = bound;
  return prepared("utility", { parameterTypeOids, columns: columnsOf(state, bound) });
}

/** Clients declare types by their oids, and know those of PostgreSQL. 0 leaves the type open. */
function requireParameterType(oid: number): void {
  if (oid === 0 || findType(oid) !== undefined) return;
  const what = userTypeOf(oid)?.kind === "domain" ? "a domain" : `the type with OID ${oid}`;
  throw notSupported(`a parameter that is declared with ${what}`);
}

/**
 * The columns and the inferred types of parameters stay for the statement's life, so they must be those of the catalog as it
 * is now and not as this node last saw it. False: the transaction has a newer catalog now.
 */
async function hasKnownShape(
  state: SessionState,
  name: string,
  query: PlannedQuery,
  parameterTypeOids: readonly number[],
): Promise<boolean> {
  const { catalog, kv, isBlock, isReadCommitted } = state.requireTransaction();
  if (!query.readsCatalog || catalog.isVerified) return true;
  const hasRows = query.columns !== undefined;
  const infers = query.parameterTypeOids.some((oid, at) => oid !== parameterTypeOids[at]);
  if (!hasRows && !infers) return true;
  // A named statement may run much later. If the block has its snapshot by then, no schema change gives it other columns.
  const needsSnapshot = isBlock && !isReadCommitted && hasRows && name !== "";
  // Most drivers prepare each query anew. A promise saves them a request to the catalog's range.
  const [table] = query.tables;
  const isPresent = !needsSnapshot && kv.readTimestamp === undefined && table !== undefined;
  if (isPresent && catalog.presumes(tablePrefix(table.id))) return true;
  await catalog.reload();
  return catalog.snapshot.edition === query.catalogEdition;
}

/** Statements that give the rows of another one have its columns. */
function columnsOf(
  state: SessionState,
  { statement, columns }: BoundStatement,
): readonly OutputColumn[] | undefined {
  switch (statement.kind) {
    case "execute":
      return state.prepared.get(statement.name)?.columns;
    case "fetch":
      return statement.isMove ? undefined : state.findCursor(statement.name)?.columns;
    default:
      return columns;
  }
}

/** At Bind. The name in FETCH or EXECUTE may mean another query than it did at Parse. */
export function portalColumns(
  state: SessionState,
  { kind, parsed, columns }: PreparedStatement,
): readonly OutputColumn[] | undefined {
  if (kind !== "utility" || parsed === undefined) return columns;
  const { node } = parsed;
  if ("ExecuteStmt" in node) return state.prepared.get(node.ExecuteStmt.name ?? "")?.columns;
  if (!("FetchStmt" in node) || node.FetchStmt.ismove === true) return columns;
  return state.findCursor(node.FetchStmt.portalname ?? "")?.columns;
}

/** The plan a prepared statement has, when it may be run as it is. */
export function currentQuery(
  state: SessionState,
  prepared: PreparedStatement,
): PlannedQuery | undefined {
  const known = prepared.planned;
  if (known?.isReusable !== true) return undefined;
  if (!known.readsCatalog) return known;
  if (prepared.searchPath !== state.settings.searchPathText) return undefined;
  if (!known.hasCurrentStatistics) return undefined;
  return known.catalogEdition === state.scope.snapshot.edition ? known : undefined;
}

/** The query of a prepared statement under the catalog that the transaction has now. */
export async function queryOf(
  state: SessionState,
  prepared: PreparedStatement,
): Promise<PlannedQuery> {
  const current = currentQuery(state, prepared);
  if (current !== undefined) return current;
  if (prepared.parsed === undefined) {
    const known = prepared.planned;
    assert(known !== undefined, "a cursor's query has no text of its own");
    return known;
  }
  prepared.isOutdated = true;
  const parsed = prepared.shared ? await parseAlone(state, prepared.shared) : prepared.parsed;
  const planned = await planStatement(state, parsed, prepared.parameterTypeOids);
  assert(planned.kind === "query", "a query stays a query");
  if (!hasColumns(planned.query, prepared.columns)) {
    const { catalog } = state.requireTransaction();
    const assumed = catalog.snapshot;
    if ((await catalog.reload()) !== assumed) return queryOf(state, prepared);
    throw new SqlError("feature_not_supported", "cached plan must not change result type", {
      routine: "RevalidateCachedQuery",
    });
  }
  prepared.isOutdated = false;
  prepared.planned = planned.query;
  prepared.searchPath = state.settings.searchPathText;
  return planned.query;
}

/** A prepared statement's row shape was told to the client and must stay. */
function hasColumns({ columns }: PlannedQuery, told: PlannedQuery["columns"]): boolean {
  if (told?.length !== columns?.length) return false;
  return (told ?? []).every(
    ({ type, name }, at) => type.oid === columns?.[at]?.type.oid && name === columns[at].name,
  );
}
