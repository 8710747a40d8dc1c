import { SqlError, notSupported } from "#base/errors.ts";
import { firstDatabase, type DatabaseDescriptor } from "#catalog/database.ts";
import { publicSchema, roleName, virtualSchemas } from "#catalog/builtin-objects.ts";
import type { SchemaDescriptor } from "#catalog/descriptor.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import type {
  AlterDatabaseStatement,
  CreateDatabaseStatement,
  DatabaseOptions,
  DropDatabaseStatement,
} from "#sql/bind/database-statements.ts";
import { takeOids, type SchemaChangeOptions } from "./schema-change.ts";
import type { StatementRun } from "./statement-run.ts";
import { endSession } from "./waiting-functions.ts";

/** How long a statement waits for sessions to end, as in PostgreSQL. */
const endWaitMsMax = 5_000;
const lookMs = 100;

export async function createDatabase(
  { name, options, templateId }: CreateDatabaseStatement,
  { run }: SchemaChangeOptions,
): Promise<void> {
  const { catalog } = run;
  const template = catalog.snapshot.databases.find(({ id }) => id === templateId);
  const schemas =
    template === undefined ? [publicSchema] : schemasOf(await catalog.contentOf(template));
  const extensions = schemas.flatMap((schema) => schema.extensions ?? []);
  const nextOid = await takeOids(run, 1 + schemas.length + extensions.length);
  const database = { id: nextOid(), name, owner: roleName, comment: undefined };
  const copies = schemas.map((schema) => ({
    ...schema,
    id: nextOid(),
    extensions: schema.extensions?.map((one) => ({ ...one, oid: nextOid() })),
  }));
  catalog.addDatabase(withOptions(database, options), copies);
}

/** 0A000 if the template has more than schemas and extensions. */
function schemasOf({
  schemas,
  tables,
  sequences,
  types,
  views,
}: CatalogSnapshot): readonly SchemaDescriptor[] {
  if (tables.length + sequences.length + types.length + views.length > 0) {
    throw notSupported("CREATE DATABASE from a template that is not empty");
  }
  return schemas.filter((one) => !virtualSchemas.includes(one) && one.temporaryOn === undefined);
}

/** Throws 55006 while anybody is connected to it, unless FORCE ends their sessions. */
export async function dropDatabase(
  { database, isForced, notices }: DropDatabaseStatement,
  { run, notice }: SchemaChangeOptions,
): Promise<void> {
  for (const message of notices) notice(message);
  if (database === undefined) return;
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

async function requireUnused(database: DatabaseDescriptor, run: StatementRun): Promise<void> {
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
    `database "${database.name}" is being accessed by other users`,
    { detail: `${others} using the database.` },
  );
}

/** As of now, on all nodes that answer. */
async function sessionsIn(
  { name }: DatabaseDescriptor,
  run: StatementRun,
): Promise<readonly number[]> {
  const { sessions } = await run.readSessionsNow();
  return sessions.filter(({ database }) => database === name).map(({ processId }) => processId);
}

function withOptions(
  database: DatabaseDescriptor,
  { connectionsMax, isOpen }: DatabaseOptions,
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
  };
}
