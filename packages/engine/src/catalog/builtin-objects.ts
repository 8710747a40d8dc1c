import { oids } from "#sql/types/builtin-types.ts";
import type { ColumnDescriptor, SchemaDescriptor } from "./descriptor.ts";

/** Oids and names that exist without a record, with PostgreSQL's numbers where it has them. */
export const builtinOids = {
  pgCatalog: 11,
  public: 2200,
  maintenancePublic: 2201,
  informationSchema: 13_207,
  pgToast: 99,
  database: 16_000,
  maintenanceDatabase: 5,
  role: 10,
  tablespaceDefault: 1663,
  tablespaceGlobal: 1664,
  accessMethodHeap: 2,
  accessMethodBtree: 403,
  accessMethodHash: 405,
  accessMethodGin: 2742,
  accessMethodBrin: 3580,
  collationDefault: 100,
  collationC: 950,
  collationPosix: 951,
} as const;

export const databaseName = "datafusion";
export const roleName = "datafusion";

/** The first oid given to an object that a user creates. */
export const firstUserOid = 16_384;

/** Schemas that hold virtual tables, or nothing. Nothing can be created in them. */
export const virtualSchemas: readonly SchemaDescriptor[] = [
  {
    id: builtinOids.pgCatalog,
    name: "pg_catalog",
    owner: roleName,
    comment: "system catalog schema",
  },
  {
    id: builtinOids.pgToast,
    name: "pg_toast",
    owner: roleName,
    comment: "reserved schema for TOAST tables",
  },
  {
    id: builtinOids.informationSchema,
    name: "information_schema",
    owner: roleName,
    comment: undefined,
  },
];

/** Exists from the start. It is not stored anywhere until someone drops it. */
export const publicSchema: SchemaDescriptor = {
  id: builtinOids.public,
  name: "public",
  owner: roleName,
  comment: "standard public schema",
};

/** The column that a table without a primary key has for one. Its id is below all that users see. */
export const hiddenRowId: ColumnDescriptor = {
  id: 0,
  name: "hidden_row_id",
  type: { oid: oids.int8, typmod: -1 },
  notNull: true,
  defaultSql: undefined,
  missingValue: undefined,
  hidden: true,
  comment: undefined,
};
