import { SqlError } from "#base/errors.ts";
import { publicSchema } from "./builtin-objects.ts";
import { maintenanceDatabase, maintenancePublicSchema } from "./database.ts";
import type { ObjectChange } from "./object-change.ts";
import type { CatalogSnapshot } from "./snapshot.ts";

/**
 * What exists without a record until the first change, and has to be stored before these: the schema of a new cluster, and the
 * maintenance database with its schema.
 */
export function builtinRecords(
  { version, database, storedDatabases }: CatalogSnapshot,
  changes: readonly ObjectChange[],
): readonly ObjectChange[] {
  const records: ObjectChange[] = [];
  if (version === 0) records.push({ kind: "schema", id: publicSchema.id, after: publicSchema });
  const { id } = maintenanceDatabase;
  const isConcerned = database.id === id || changes.some((change) => change.id === id);
  if (isConcerned && storedDatabases.every((one) => one.id !== id)) {
    records.push(
      { kind: "database", id, after: maintenanceDatabase },
      { kind: "schema", id: maintenancePublicSchema.id, after: maintenancePublicSchema },
    );
  }
  return records;
}

export function requireOwnDatabase({ database, databases }: CatalogSnapshot): void {
  if (databases.some(({ id }) => id === database.id)) return;
  throw new SqlError("invalid_catalog_name", "the database of this session was dropped");
}
