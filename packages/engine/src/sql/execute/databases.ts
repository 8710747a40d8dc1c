import { SqlError } from "#base/errors.ts";
import { firstDatabase, type DatabaseContent, type DatabaseDescriptor } from "#catalog/database.ts";
import { publicSchema, roleName } from "#catalog/builtin-objects.ts";
import type {
  AlterDatabaseStatement,
  CreateDatabaseStatement,
  DatabaseOptions,
  DropDatabaseStatement,
} from "#sql/bind/database-statements.ts";
import type { SchemaChangeOptions } from "./schema-change.ts";
import type { StatementRun } from "./statement-run.ts";
import { copyTemplate, type TemplateOptions } from "./templates/copy-template.ts";
import { endSession } from "./waiting-functions.ts";

/** How long a statement waits for sessions to end, as in PostgreSQL. */
const endWaitMsMax = 5_000;
const lookMs = 100;

/** Throws 55006 while other sessions are connected to the template. */
export async function createDatabase(
  { name, options, template }: CreateDatabaseStatement,
  how: TemplateOptions,
): Promise<void> {
  const { run } = how;
  if (template !== undefined) await requireUnused(template, run, "source database");
  const id = await run.reserveOids(template === undefined ? 2 : 1);
  const content = template === undefined ? emptyContent(id + 1) : await copyTemplate(template, how);
  const database = { id, name, owner: roleName, comment: undefined };
  run.catalog.addDatabase(withOptions(database, options), content);
}

function emptyContent(publicId: number): DatabaseContent {
  const schemas = [{ ...publicSchema, id: publicId }];
  return { schemas, types: [], sequences: [], tables: [], views: [] };
}

/** Throws 55006 while anybody is connected to it, unless FORCE ends their sessions. */
export async function dropDatabase(
  { database, isForced, notices }: DropDatabaseStatement,
  { run, notice }: SchemaChangeOptions,
): Promise<void> {
  for (const message of notices) notice(message);
  if (database === undefined) return;
  if (database.isTemplate === true) {
    throw new SqlError("wrong_object_type", "cannot drop a template database");
  }
  if (database.id === run.catalog.snapshot.database.id) {
    throw new SqlError("object_in_use", "cannot drop the currently open database");
  }
  refuseFirst(database, "dropped");
  if (isForced) {
    for (const processId of await sessionsIn(database, run)) {
      await endSession(processId, endWaitMsMax, run);
    }
  }
  await requireUnused(database, run);
  run.catalog.removeDatabase(database, await run.catalog.contentOf(database));
}

export async function alterDatabase(
  { database, newName, options }: AlterDatabaseStatement,
  { run }: SchemaChangeOptions,
): Promise<void> {
  if (newName !== undefined) {
    if (database.id === run.catalog.snapshot.database.id) {
      throw new SqlError("feature_not_supported", "current database cannot be renamed");
    }
    refuseFirst(database, "renamed");
    await requireUnused(database, run);
  }
  await run.catalog.reload();
  run.catalog.putDatabase(withOptions({ ...database, name: newName ?? database.name }, options));
}

/** Nodes and their probes look for it by its name. */
function refuseFirst(database: DatabaseDescriptor, what: string): void {
  if (database.id !== firstDatabase.id) return;
  throw new SqlError(
    "feature_not_supported",
    `database "${database.name}" is the cluster's first and cannot be ${what}`,
  );
}

async function requireUnused(
  database: DatabaseDescriptor,
  run: StatementRun,
  what = "database",
): Promise<void> {
  let { length } = await sessionsIn(database, run);
  // A client that has just closed its connection cannot know when its session is gone.
  for (let waitedMs = 0; length > 0 && waitedMs < endWaitMsMax; waitedMs += lookMs) {
    await run.pacer.sleep(lookMs);
    ({ length } = await sessionsIn(database, run));
  }
  if (length === 0) return;
  const others = length === 1 ? "There is 1 other session" : `There are ${length} other sessions`;
  throw new SqlError(
    "object_in_use",
    `${what} "${database.name}" is being accessed by other users`,
    { detail: `${others} using the database.` },
  );
}

/** As of now, on all nodes that answer, without the statement's own. */
async function sessionsIn(
  { name }: DatabaseDescriptor,
  run: StatementRun,
): Promise<readonly number[]> {
  const { sessions } = await run.readSessionsNow();
  const { backendPid } = run.context.session;
  return sessions
    .filter(({ database, processId }) => database === name && processId !== backendPid)
    .map(({ processId }) => processId);
}

function withOptions(
  database: DatabaseDescriptor,
  { connectionsMax, isOpen, isTemplate }: DatabaseOptions,
): DatabaseDescriptor {
  return {
    ...database,
    connectionsMax:
      connectionsMax === undefined
        ? database.connectionsMax
        : connectionsMax < 0
          ? undefined
          : connectionsMax,
    isOpen: isOpen === undefined ? database.isOpen : isOpen ? undefined : false,
    isTemplate: (isTemplate ?? database.isTemplate) === true || undefined,
  };
}
