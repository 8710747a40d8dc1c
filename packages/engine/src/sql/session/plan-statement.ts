import { isSqlError } from "#base/errors.ts";
import { firstDatabase } from "#catalog/database.ts";
import { bindInSteps, bindStatement } from "#sql/bind/bind-statement.ts";
import type { BoundStatement } from "#sql/bind/statement.ts";
import { continued, inSteps } from "#sql/execute/pacer.ts";
import { isLongText } from "#sql/parse/parser.ts";
import type { ParsedStatement } from "#sql/parse/parser.ts";
import { requireClusterVersion } from "./cluster-version-need.ts";
import { moveToNewerName } from "./newer-names.ts";
import { PlannedQuery } from "./planned-query.ts";
import type { SessionState } from "./session-state.ts";
import { withStatistics } from "./statistics/with-statistics.ts";
import { makesTemporary, newRelation } from "./temporary/session-temporaries.ts";
import { planCacheKey } from "./statement-cache.ts";

/** Statements that look neither at the catalog nor, of themselves, at any rows. */
const withoutSnapshot: ReadonlySet<string> = new Set([
  "TransactionStmt",
  "VariableSetStmt",
  "VariableShowStmt",
  "KnobStmt",
  "JobStmt",
  "DeallocateStmt",
  "DiscardStmt",
  "ClosePortalStmt",
  "FetchStmt",
  "ListenStmt",
  "UnlistenStmt",
  "NotifyStmt",
]);

/** Statements whose own text is bound without the catalog. */
const withoutCatalog: ReadonlySet<string> = new Set([...withoutSnapshot, "ExecuteStmt"]);

/** Statements that are planned with the catalog this node knows, and checked by their first read. */
const optimistic: ReadonlySet<string> = new Set([
  "SelectStmt",
  "InsertStmt",
  "UpdateStmt",
  "DeleteStmt",
]);

/** Statements that have parameters or rows to describe, so that Parse has to bind them. */
const described: ReadonlySet<string> = new Set([
  ...optimistic,
  "MergeStmt",
  "CreateTableAsStmt",
  "DeclareCursorStmt",
  "ExplainStmt",
  "ExecuteStmt",
  "FetchStmt",
  "VariableShowStmt",
  "CallStmt",
  "RangeStmt",
  "KnobStmt",
  "JobStmt",
]);

/**
 * As in PostgreSQL, other statements look at the catalog when they run. A driver may prepare all of a batch first, and an index
 * for a table that the batch creates.
 */
export function isBoundByParse(parsed: ParsedStatement): boolean {
  return described.has(nodeKind(parsed));
}

/** The grammar's name for the kind of a statement, as `SelectStmt`. */
export function nodeKind(parsed: ParsedStatement): string {
  if (parsed.rangeStatement !== undefined) return "RangeStmt";
  if (parsed.knobStatement !== undefined) return "KnobStmt";
  if (parsed.jobStatement !== undefined) return "JobStmt";
  for (const kind in parsed.node) return kind;
  return "";
}

/** Whether READ COMMITTED gives the statement a snapshot of its own. */
export function takesSnapshot(parsed: ParsedStatement): boolean {
  return !withoutSnapshot.has(nodeKind(parsed));
}

export type Planned =
  | { readonly kind: "query"; readonly query: PlannedQuery }
  | { readonly kind: "utility"; readonly bound: BoundStatement };

/** BEGIN, COMMIT and the like mean the same in every session. To bind them anew took 3 % of a node's time for short blocks. */
const transactionStatements = new WeakMap<ParsedStatement, Planned>();

/**
 * Binds a statement under the session's transaction, which is begun when a catalog is needed.
 * Queries come planned, from the node's cache when one of the same meaning is there.
 */
export async function planStatement(
  state: SessionState,
  parsed: ParsedStatement,
  parameterTypeOids: readonly number[],
): Promise<Planned> {
  const kind = nodeKind(parsed);
  if (withoutCatalog.has(kind)) {
    const isConstant = kind === "TransactionStmt" && parameterTypeOids.length === 0;
    const known = isConstant ? transactionStatements.get(parsed) : undefined;
    if (known !== undefined) return known;
    const bound = bindStatement(parsed, state.scope.bindCatalog(), parameterTypeOids);
    const planned = { kind: "utility", bound } as const;
    if (isConstant) transactionStatements.set(parsed, planned);
    return planned;
  }
  const { catalog } = state.requireTransactionAt(parsed.systemTime);
  if (!optimistic.has(kind) || newRelation(parsed.node) !== undefined) await catalog.reload();
  if (makesTemporary(parsed.node)) {
    requireClusterVersion(state.engine.knobs, 3, "temporary tables");
    await state.temporaries.prepare(catalog, state.reserveOids);
  }
  for (;;) {
    // The query of a PREPARE is kept under the text of the whole statement.
    const known = optimistic.has(kind) ? findCached(state, parsed, parameterTypeOids) : undefined;
    if (known !== undefined) return { kind: "query", query: known };
    try {
      return await bindAndPlan(state, parsed, parameterTypeOids);
    } catch (error) {
      // A name that is missing here may have been created elsewhere since this node last looked.
      if (!isSqlError(error)) throw error;
      const before = catalog.snapshot;
      if (!catalog.isVerified && (await catalog.reload()) !== before) continue;
      if (!(await moveToNewerName(state, parsed, parameterTypeOids, error))) throw error;
    }
  }
}

async function bindAndPlan(
  state: SessionState,
  parsed: ParsedStatement,
  parameterTypeOids: readonly number[],
): Promise<Planned> {
  const { clock } = state.engine.runtime;
  const bindCatalog = state.scope.bindCatalog();
  const bindMs = clock.monotonicMs();
  let pacer = isLongText(parsed.text) ? state.newPacer() : undefined;
  const steps = bindInSteps(parsed, bindCatalog, parameterTypeOids);
  // A short text that takes more than one step has views with much behind them, or a literal whose domain takes long.
  const first = pacer === undefined ? steps.next() : undefined;
  const bound =
    first?.done === true
      ? first.value
      : await inSteps(continued(first?.value, steps), (pacer ??= state.newPacer()));
  state.trace.add("bind", bindMs);
  const need = bound.versionNeed;
  if (need !== undefined) requireClusterVersion(state.engine.knobs, need.version, need.what);
  if (pacer !== undefined) await pacer.pace();
  if (bound.statement.kind !== "query") return { kind: "utility", bound };
  const { edition } = bindCatalog.snapshot;
  const planMs = clock.monotonicMs();
  const { statement } = bound;
  const query = await withStatistics(state, (statistics) => {
    const context = { statistics, evalContext: bindCatalog.evalContext };
    const planning = PlannedQuery.inSteps(bound, statement, edition, context);
    // A short text, too, may have costly constants.
    return inSteps(planning, pacer ?? state.newPacer());
  });
  if (pacer !== undefined) await inSteps(query.compileAhead(), pacer);
  state.trace.add("plan", planMs);
  if (pacer !== undefined) await pacer.pace();
  if (query.isReusable) {
    const key = planCacheKey(parsed.text, parameterTypeOids, edition, planKey(state));
    const { cache, sharedPlans, memory } = state.engine;
    // A short text may have a large plan, by its views or by constants that were computed.
    if (memory.takeCallToShed()) {
      cache.clear();
      sharedPlans.clear();
    }
    cache.keepPlan(key, query);
  }
  return { kind: "query", query };
}

function findCached(
  state: SessionState,
  parsed: ParsedStatement,
  parameterTypeOids: readonly number[],
): PlannedQuery | undefined {
  const { edition } = state.scope.snapshot;
  const known = state.engine.cache.findPlan(
    planCacheKey(parsed.text, parameterTypeOids, edition, planKey(state)),
  );
  return known?.hasCurrentStatistics === true ? known : undefined;
}

/** The settings and the database that plans depend on. */
export function planKey({ databaseId, settings, temporaries }: SessionState): string {
  const key = temporaries.isUsed ? `${temporaries.name}\n${settings.planKey}` : settings.planKey;
  return databaseId === firstDatabase.id ? key : `${databaseId}\n${key}`;
}
