import { isSqlError, type SqlCondition, type SqlError } from "#base/errors.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import { bindInSteps } from "#sql/bind/bind-statement.ts";
import { inSteps } from "#sql/execute/pacer.ts";
import type { ParsedStatement } from "#sql/parse/parser.ts";
import type { SessionState } from "./session-state.ts";

const missingNames: ReadonlySet<SqlCondition> = new Set([
  "undefined_table",
  "undefined_column",
  "undefined_object",
  "invalid_schema_name",
] as const);

/**
 * PostgreSQL looks names up in its present catalog at any isolation level, and programs count on it: they make tables through one
 * connection while a block is open in another. Here the catalog is part of the snapshot, so that moves to the present if the missing name
 * is there. Returns whether it has; 40001 if something that the block has read has changed by now.
 */
export async function moveToNewerName(
  state: SessionState,
  parsed: ParsedStatement,
  parameterTypeOids: readonly number[],
  error: SqlError,
): Promise<boolean> {
  const { catalog, isBlock, isReadCommitted, asOf } = state.requireTransaction();
  if (!isBlock || isReadCommitted || asOf !== undefined) return false;
  if (!missingNames.has(error.condition)) return false;
  const present = await catalog.findNewer(state.signal);
  if (present === undefined) return false;
  if (await failsAlike(state, parsed, parameterTypeOids, present, error)) return false;
  // Cursors keep the rows of the moment at which they were opened.
  for (const { execution } of state.portals.values()) await execution?.settle();
  await catalog.moveToPresent(state.signal);
  return true;
}

async function failsAlike(
  state: SessionState,
  parsed: ParsedStatement,
  parameterTypeOids: readonly number[],
  snapshot: CatalogSnapshot,
  { message }: SqlError,
): Promise<boolean> {
  const catalog = { ...state.scope.bindCatalog(), snapshot };
  try {
    await inSteps(bindInSteps(parsed, catalog, parameterTypeOids), state.newPacer());
    return false;
  } catch (error) {
    if (!isSqlError(error) || state.signal.aborted) throw error;
    return error.message === message;
  }
}
