import { SqlError } from "#base/errors.ts";
import type { BoundStatement, CreateIndexStatement, Statement } from "#sql/bind/statement.ts";
import type { QueryPlan } from "#sql/bind/query-plan.ts";
import { bindStoredExpressionsInSteps } from "#sql/bind/bind-statement.ts";
import { alterTable } from "#sql/execute/alter-table.ts";
import { alterDatabase, createDatabase, dropDatabase } from "#sql/execute/databases.ts";
import { drop } from "#sql/execute/dependencies/drop-objects.ts";
import { reindex } from "#sql/execute/reindex.ts";
import { renameSchema } from "#sql/execute/rename-schema.ts";
import { createExtension, moveExtension } from "#sql/execute/extensions.ts";
import {
  comment,
  createIndex,
  createSchema,
  createTable,
  createTableAs,
  truncate,
} from "#sql/execute/schema-change.ts";
import type { SchemaChangeOptions, Stage } from "#sql/execute/schema-change.ts";
import { alterSequence, createSequence } from "#sql/execute/sequences/change-sequences.ts";
import { alterComposite, createComposite } from "#sql/execute/user-types/change-composites.ts";
import { alterDomain, createDomain } from "#sql/execute/user-types/change-domains.ts";
import { alterType, createType } from "#sql/execute/user-types/change-types.ts";
import { refreshView } from "#sql/execute/views/refresh-view.ts";
import { alterView, createView } from "#sql/execute/views/change-views.ts";
import { inSteps } from "#sql/execute/pacer.ts";
import { optimiseInSteps } from "#sql/optimise/optimise.ts";
import type { NodeMeasure } from "#sql/execute/node-measure.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import { requireChecked } from "./deferred-checks.ts";
import type { SessionKnobs } from "./engine.ts";
import type { Invocation } from "./invocation.ts";
import { notify } from "./notices.ts";
import { settleCursors } from "./open-cursors.ts";
import { newRun, readOnlyError } from "./run-query.ts";
import { withSetting } from "./run-setting-statement.ts";
import { schemaJobsOf } from "./schema-jobs/run-as-job.ts";
import { requireVersionFor } from "./schema-version-needs.ts";
import type { SessionState } from "./session-state.ts";
import { withStatistics } from "./statistics/with-statistics.ts";
import { spreadBuckets } from "./spread-buckets.ts";
import { StagedIndexes } from "./staged-indexes.ts";
import { allowUnlockedTables } from "./unlocked-tables.ts";

/** A third of what a commit may carry: the block has other writes, too. */
const keptBytesMax = 16 * 1024 * 1024;

/**
 * 25006 in a read-only transaction. Watches the tables of the statement's query as those of any other: the commit's check of
 * their rows would not notice a TRUNCATE, which leaves them where they are.
 */
export function admitSchemaStatement(
  state: SessionState,
  { statement, tables }: BoundStatement,
): void {
  const { catalog, isolation, isReadOnly } = state.requireTransaction();
  if (isReadOnly) {
    const command =
      statement.kind === "dropAbsent" ? statement.command : schemaCommand(statement.kind);
    throw readOnlyError(command ?? "");
  }
  if (holdsRows(statement) || (fillsTable(statement) && isolation === "serializable")) {
    for (const table of tables) catalog.watch(table);
  }
  // A WITH query of it may delete rows.
  if (holdsRows(statement)) for (const table of tables) catalog.watchReferrers(table);
}

function fillsTable({ kind }: Statement): boolean {
  return kind === "createTableAs" || kind === "refreshView";
}

function holdsRows(statement: Statement): boolean {
  return statement.kind === "createTableAs" && statement.holdsRows === true;
}

/**
 * Runs a schema change as writes of the session's transaction. Returns its tag where that is not its command. With `measures`, of
 * EXPLAIN ANALYZE, its plan is optimised already.
 */
export async function runSchemaStatement(
  state: SessionState,
  statement: Statement,
  { parameters, sink, isAlone }: Invocation,
  measures?: Map<QueryPlan, NodeMeasure>,
): Promise<string | undefined> {
  if ("isConcurrent" in statement && statement.isConcurrent) {
    requireNoBlock(state, `${schemaCommand(statement.kind) ?? ""} CONCURRENTLY`, isAlone);
  }
  if (statement.kind === "createDatabase" || statement.kind === "dropDatabase") {
    requireNoBlock(state, schemaCommand(statement.kind) ?? "", isAlone);
  }
  if (statement.kind !== "createTable") await settleCursors(state, undefined);
  const mayWriteAhead = isAlone && fillsTable(statement) && !holdsRows(statement);
  allowUnlockedTables(state);
  const run = newRun(state, parameters, { mayWriteAhead, ...(measures && { measures }) });
  try {
    const tag = await change(state, statement, run, { sink, isAlone });
    await run.unlocked?.endStatement(run);
    return tag;
  } finally {
    run.close();
  }
}

async function change(
  state: SessionState,
  statement: Statement,
  run: StatementRun,
  { sink, isAlone }: Pick<Invocation, "sink" | "isAlone">,
): Promise<string | undefined> {
  const { knobs } = state.engine;
  if (!knobs.schemaChangesEnabled) refuseWhileFrozen(statement);
  refuseHashKeys(statement, knobs);
  await requireChecked(state, statement);
  requireVersionFor(statement, knobs);
  run.catalog.expectChanges();
  const options: SchemaChangeOptions = {
    run,
    rewriteRowsMax: knobs.schemaChangeRowsMax,
    stage: stageOf(state),
    async spread(table) {
      const problem = await spreadBuckets(state, table);
      if (problem === undefined) return;
      options.notice(`the buckets of "${table.name}" lie in one range for now: ${problem}`);
    },
    jobs: isAlone ? schemaJobsOf(state, statement, run) : undefined,
    notice: (message, condition = "successful_completion", detail) => {
      const error = new SqlError(condition, message, detail === undefined ? {} : { detail });
      notify(state, sink, { severity: "NOTICE", error });
    },
  };
  switch (statement.kind) {
    case "createTable":
      await createTable(statement, options);
      break;
    case "createTableAs": {
      const plan = run.measures ? statement.plan : await optimised(state, statement.plan);
      const count = await createTableAs({ ...statement, plan }, options);
      if (!statement.alreadyExists && statement.withData) return `SELECT ${count}`;
      return statement.materialized === undefined ? "CREATE TABLE AS" : "CREATE MATERIALIZED VIEW";
    }
    case "refreshView":
      await refreshView({ ...statement, plan: await optimised(state, statement.plan) }, options);
      break;
    case "dropTable":
    case "dropSequence":
    case "dropIndex":
    case "dropExtension":
    case "dropSchema":
      await drop(statement, options);
      break;
    case "dropAbsent":
      for (const message of statement.notices) options.notice(message);
      return statement.command;
    case "alterTable":
      await alterTable(statement, {
        ...options,
        bindStored: (table) =>
          inSteps(bindStoredExpressionsInSteps(state.scope.bindCatalog(), table), run.pacer),
      });
      return statement.command;
    case "createView":
      await createView(statement, options);
      break;
    case "alterView":
      alterView(statement, options);
      return statement.command;
    case "dropView":
      await drop(statement, options);
      return statement.isMaterialized ? "DROP MATERIALIZED VIEW" : "DROP VIEW";
    case "createSequence":
      await createSequence(statement, options);
      break;
    case "alterSequence":
      await alterSequence(statement, options);
      break;
    case "createType":
      await createType(statement, options);
      break;
    case "alterType":
      await alterType(statement, options);
      return statement.command;
    case "createComposite":
      await createComposite(statement, options);
      break;
    case "alterComposite":
      await alterComposite(statement, options);
      break;
    case "createDomain":
      await createDomain(statement, options);
      break;
    case "alterDomain":
      await alterDomain(statement, options);
      break;
    case "dropType":
      await drop(statement, options);
      return statement.command;
    case "createExtension":
      await createExtension(statement, options);
      break;
    case "moveExtension":
      moveExtension(statement, options);
      break;
    case "createDatabase":
      await createDatabase(statement, {
        ...options,
        beginReader: () =>
          state.engine.kv.begin({ readOnly: true, label: "template", signal: state.signal }),
        admitTable({ primaryIndex }) {
          if (primaryIndex.hashBuckets !== undefined && !knobs.hashKeysEnabled) throw noHashKeys();
        },
      });
      break;
    case "dropDatabase":
      await dropDatabase(statement, options);
      break;
    case "alterDatabase":
      await alterDatabase(statement, options);
      break;
    case "setInDatabase":
      run.catalog.putDatabase(withSetting(state, statement));
      break;
    case "createSchema":
      await createSchema(statement, options);
      break;
    case "renameSchema":
      renameSchema(statement, options);
      break;
    case "createIndex":
      await createIndex(asOfVersion(statement, knobs), options);
      break;
    case "reindex":
      await reindex(statement, options);
      break;
    case "truncate":
      await truncate(statement, options);
      break;
    case "comment":
      comment(statement, options);
      break;
    default:
  }
  return undefined;
}

/** Undefined: releases that would not clear up what is staged may serve the cluster. */
function stageOf(state: SessionState): Stage | undefined {
  const { engine } = state;
  const { clusterVersion, schemaChangeJobRows, schemaChangeSortBytesMax } = engine.knobs;
  if (clusterVersion < 4) return undefined;
  const staged = (): StagedIndexes => {
    const transaction = state.requireTransaction();
    return (transaction.staged ??= new StagedIndexes(engine, transaction));
  };
  return {
    keptRowsMax: schemaChangeJobRows,
    keptBytesMax: Math.min(keptBytesMax, schemaChangeSortBytesMax),
    sortBytesMax: schemaChangeSortBytesMax,
    begin: (tableId, count) => staged().begin(tableId, count, () => state.signal),
    takeOver: (ids) => staged().takeOver(ids, () => state.signal),
  };
}

function optimised(state: SessionState, plan: QueryPlan): Promise<QueryPlan> {
  const { evalContext } = state.scope.bindCatalog();
  return withStatistics(state, (statistics) =>
    inSteps(optimiseInSteps(plan, { statistics, evalContext }), state.newPacer()),
  );
}

/** Releases of before only know keys that ascend; until they are gone, the declared order is only shown, and the method forgotten. */
function asOfVersion(
  statement: CreateIndexStatement,
  { clusterVersion }: SessionKnobs,
): CreateIndexStatement {
  if (clusterVersion >= 9) return statement;
  const { definition } = statement;
  const storesOrder = clusterVersion >= 3 ? definition.storesOrder : undefined;
  return { ...statement, definition: { ...definition, storesOrder, declaredMethod: undefined } };
}

/** 25001 for what must be a transaction of its own. */
export function requireNoBlock(state: SessionState, command: string, isAlone: boolean): void {
  const { transaction } = state;
  // In a text of several statements, later ones run in the transaction of the first.
  const isFirst = isAlone || transaction?.hasRunQuery !== true;
  if (transaction?.isBlock !== true && isFirst) return;
  throw new SqlError("active_sql_transaction", `${command} cannot run inside a transaction block`);
}

/** Throws 57000 for what would change the schema while nobody may. */
function refuseWhileFrozen(statement: Statement): void {
  const command = schemaCommand(statement.kind);
  if (command === undefined || leavesSchemaAsIs(statement)) return;
  throw new SqlError("operator_intervention", `${command} is switched off for now`, {
    detail:
      "The schema stays as it is while an upgrade changes nodes, or while an operator says so.",
    hint: "Try again in a few minutes. SHOW CLUSTER SETTING schema_changes_enabled tells when it is possible.",
  });
}

/** Programs that create what is there, or drop what is not, when they start. TRUNCATE changes data. */
function leavesSchemaAsIs(statement: Statement): boolean {
  switch (statement.kind) {
    case "createTable":
    case "createTableAs":
    case "createSequence":
    case "createSchema":
    case "createIndex":
      return statement.alreadyExists;
    case "dropTable":
      return statement.tables.length === 0;
    case "dropSequence":
      return statement.sequences.length === 0;
    case "dropView":
      return statement.views.length === 0;
    case "dropDatabase":
      return statement.database === undefined;
    case "dropSchema":
      return statement.names.length === 0;
    case "dropIndex":
      return statement.indexes.length === 0;
    case "dropType":
      return statement.types.length === 0;
    case "dropAbsent":
    case "truncate":
    case "refreshView":
      return true;
    default:
      return false;
  }
}

/** Throws 0A000 if a kill switch forbids keys USING HASH. Existing tables keep working. */
function refuseHashKeys(
  statement: Statement,
  { hashKeysEnabled, hashKeyChangesEnabled }: SessionKnobs,
): void {
  const isNew = statement.kind === "createTable" && statement.primaryKey?.hashBuckets !== undefined;
  if (isNew && !hashKeysEnabled && !statement.alreadyExists) throw noHashKeys();
  if (statement.kind !== "alterTable" || hashKeyChangesEnabled) return;
  const isChange = statement.actions.some(
    (action) =>
      action.kind === "distributeKey" ||
      (action.kind === "addPrimaryKey" && action.key.hashBuckets !== undefined) ||
      (action.kind === "addColumn" && action.primaryKey?.hashBuckets !== undefined),
  );
  if (!isChange) return;
  throw new SqlError(
    "feature_not_supported",
    "changes of primary keys to or from USING HASH are switched off",
    {
      hint: "The table goes on as it is; set phase10_hash_pk_migration_enabled to true to change it.",
    },
  );
}

function noHashKeys(): SqlError {
  return new SqlError(
    "feature_not_supported",
    "new tables with a PRIMARY KEY … USING HASH are switched off",
    { hint: "Leave USING HASH out, or set phase10_hash_pk_ddl_enabled to true." },
  );
}

/** What a schema change is called in messages, and when it is done. A read-only transaction refuses them all. */
const commands: Readonly<Partial<Record<Statement["kind"], string>>> = {
  createTable: "CREATE TABLE",
  createTableAs: "CREATE TABLE AS",
  dropTable: "DROP TABLE",
  dropAbsent: "DROP",
  createView: "CREATE VIEW",
  refreshView: "REFRESH MATERIALIZED VIEW",
  alterView: "ALTER VIEW",
  dropView: "DROP VIEW",
  alterTable: "ALTER TABLE",
  createSequence: "CREATE SEQUENCE",
  alterSequence: "ALTER SEQUENCE",
  dropSequence: "DROP SEQUENCE",
  createType: "CREATE TYPE",
  alterType: "ALTER TYPE",
  createComposite: "CREATE TYPE",
  alterComposite: "ALTER TYPE",
  createDomain: "CREATE DOMAIN",
  alterDomain: "ALTER DOMAIN",
  dropType: "DROP TYPE",
  createExtension: "CREATE EXTENSION",
  dropExtension: "DROP EXTENSION",
  moveExtension: "ALTER EXTENSION",
  createDatabase: "CREATE DATABASE",
  dropDatabase: "DROP DATABASE",
  alterDatabase: "ALTER DATABASE",
  setInDatabase: "ALTER DATABASE",
  createSchema: "CREATE SCHEMA",
  renameSchema: "ALTER SCHEMA",
  dropSchema: "DROP SCHEMA",
  createIndex: "CREATE INDEX",
  dropIndex: "DROP INDEX",
  reindex: "REINDEX",
  truncate: "TRUNCATE TABLE",
  comment: "COMMENT",
};

export function schemaCommand(kind: Statement["kind"]): string | undefined {
  return commands[kind];
}
