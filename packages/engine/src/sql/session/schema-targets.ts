import { isSqlError } from "#base/errors.ts";
import { indexSpan } from "#base/keys.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { Statement } from "#sql/bind/statement.ts";
import type { ForeignKeyDefinition } from "#sql/bind/table-elements.ts";
import type { ParsedStatement } from "#sql/parse/parser.ts";
import { planStatement, type Planned } from "./plan-statement.ts";
import { newRun } from "./run-query.ts";
import type { SessionState } from "./session-state.ts";
import { pollForSchemaChange } from "./steady-snapshot.ts";
import { allowUnlockedTables } from "./unlocked-tables.ts";

/** Each attempt keeps its locks, so another one is only needed where a name has come to mean another table. */
const attemptsMax = 64;

/**
 * Plans a statement that is about to run. A schema change that is not alone cannot be repeated after a conflict, so it locks its
 * tables first, and is bound again if those that it waited for have changed them.
 */
export async function planToRun(
  state: SessionState,
  parsed: ParsedStatement,
  parameterTypeOids: readonly number[],
  isAlone: boolean,
): Promise<Planned> {
  for (let attempt = 1; ; attempt++) {
    const planned = await planStatement(state, parsed, parameterTypeOids);
    if (isAlone || planned.kind === "query") return planned;
    const plannedAt = state.transaction?.kv.readTimestamp;
    try {
      await lockTargets(state, planned.bound.statement);
      return planned;
    } catch (error) {
      const { catalog, kv, isReadCommitted } = state.requireTransaction();
      const isConflict = isSqlError(error) && error.condition === "serialization_failure";
      const hasMoved = catalog.isBehind && kv.readTimestamp !== plannedAt;
      const mayRepeat = isConflict && (isReadCommitted || hasMoved);
      if (!mayRepeat || attempt === attemptsMax) throw error;
      await state.beginStatement();
    }
  }
}

/**
 * Migrations count on ALTER TABLE to keep writers out until their block ends: they add a column, copy another into it and drop
 * that one. Below SERIALIZABLE, nothing else would notice a row that came in between, and it would lose its value. A large table is
 * locked only when the block comes to use its rows.
 *
 * The parent of a new foreign key gets a new version, too. Its lock only holds off other changes of it.
 */
async function lockTargets(state: SessionState, statement: Statement): Promise<void> {
  const [targets, keys] = [targetsOf(statement), newKeysOf(statement)];
  if (targets.length + keys.length === 0) return;
  const { catalog, kv, isolation, isReadOnly } = state.requireTransaction();
  // The statement is refused, or it is a TRUNCATE or REFRESH, whose commit finds any conflict.
  if (isReadOnly || !state.engine.knobs.schemaChangesEnabled) return;
  const isShared = (table: TableDescriptor): boolean =>
    table.schemaName !== state.temporaries.name && !catalog.isNew(table);
  const tables = targets.filter(isShared);
  const parents = keys
    .flatMap(({ parentId = 0 }) => catalog.snapshot.findTableById(parentId) ?? [])
    .filter(isShared);
  await pollForSchemaChange(state.requireTransaction(), statement);
  catalog.expectChanges();
  allowUnlockedTables(state);
  const run = newRun(state, []);
  const mayStayUnlocked = statement.kind === "alterTable" || statement.kind === "createIndex";
  const locked: TableDescriptor[] = [];
  try {
    for (const table of tables) {
      if (mayStayUnlocked && (await run.unlocked?.admit(table, run)) === true) continue;
      await run.lockTable(table);
      locked.push(table);
    }
    for (const parent of parents) await run.lockTable(parent, { mode: "shareUpdateExclusive" });
  } finally {
    run.memory.close();
  }
  // Under REPEATABLE READ, a changed row that does not keep the block from committing would end it here.
  if (parents.length > 0 && isolation !== "repeatable read") await kv.catchUp();
  catalog.requireCurrent([...tables, ...parents]);
  // A lock is lost if its node dies.
  for (const { id, primaryIndex } of locked) kv.watch(indexSpan(id, primaryIndex.id));
}

function targetsOf(statement: Statement): readonly TableDescriptor[] {
  switch (statement.kind) {
    case "alterTable":
      return statement.table === undefined ? [] : [statement.table];
    case "createIndex":
      return statement.alreadyExists || statement.isConcurrent ? [] : [statement.table];
    case "refreshView":
      return [statement.table];
    case "dropTable":
    case "reindex":
    case "truncate":
      return statement.tables;
    default:
      return [];
  }
}

function newKeysOf(statement: Statement): readonly ForeignKeyDefinition[] {
  if (statement.kind === "createTable") return statement.alreadyExists ? [] : statement.foreignKeys;
  if (statement.kind !== "alterTable") return [];
  return statement.actions.flatMap((action) => {
    if (action.kind === "addColumn") return action.foreignKeys;
    return action.kind === "addForeignKey" ? [action.foreignKey] : [];
  });
}
