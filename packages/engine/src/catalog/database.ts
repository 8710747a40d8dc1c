import { builtinOids, databaseName, roleName } from "./builtin-objects.ts";
import type { SchemaDescriptor, TableDescriptor } from "./descriptor.ts";
import type { SequenceDescriptor } from "./sequence.ts";
import type { TypeDescriptor } from "./user-type.ts";
import type { ViewDescriptor } from "./view.ts";

/** A database: schemas of its own. Everything else in it is in one of them. Id is its oid. */
export interface DatabaseDescriptor {
  readonly id: number;
  readonly name: string;
  readonly owner: string;
  readonly comment: string | undefined;
  /** Sessions that it may have on each node. Absent: any number. */
  readonly connectionsMax?: number | undefined;
  /** False: nobody may connect. */
  readonly isOpen?: false | undefined;
  /** It cannot be dropped. Any database may be copied. */
  readonly isTemplate?: true | undefined;
  /** What its new sessions begin with, by ALTER DATABASE … SET. From cluster version 8 on. */
  readonly settings?: readonly (readonly [name: string, value: string])[] | undefined;
  /** One that was there from the start and was dropped. Its record stays, so that it does not come back. */
  readonly isDropped?: true | undefined;
}

/** All that has a record in a database. */
export interface DatabaseContent {
  readonly schemas: readonly SchemaDescriptor[];
  readonly types: readonly TypeDescriptor[];
  readonly sequences: readonly SequenceDescriptor[];
  readonly tables: readonly TableDescriptor[];
  readonly views: readonly ViewDescriptor[];
}

/** The database of a cluster that has only one. It can be neither renamed nor dropped. */
export const firstDatabase: DatabaseDescriptor = {
  id: builtinOids.database,
  name: databaseName,
  owner: roleName,
  comment: undefined,
};

/** For tools that connect somewhere to make, or drop, the database that they want. */
export const maintenanceDatabase: DatabaseDescriptor = {
  id: builtinOids.maintenanceDatabase,
  name: "postgres",
  owner: roleName,
  comment: "default administrative connection database",
};

/** Those that exist without a record, until they are changed. */
const builtinDatabases = [firstDatabase, maintenanceDatabase];

/** The schema `public` of the maintenance database, stored with the first change in there. */
export const maintenancePublicSchema: SchemaDescriptor = {
  id: builtinOids.maintenancePublic,
  databaseId: maintenanceDatabase.id,
  name: "public",
  owner: roleName,
  comment: "standard public schema",
};

/** All that have a record, and those that need none, by id. */
export function withBuiltinDatabases(
  stored: readonly DatabaseDescriptor[],
): readonly DatabaseDescriptor[] {
  const builtin = builtinDatabases.filter(({ id }) => !stored.some((one) => one.id === id));
  return [...builtin, ...stored].sort((a, b) => a.id - b.id);
}

export function databaseIdOf({ databaseId = firstDatabase.id }: SchemaDescriptor): number {
  return databaseId;
}
