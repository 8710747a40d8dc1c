import { isSqlError, SqlError, type SqlCondition } from "#base/errors.ts";
import { builtinOids } from "#catalog/builtin-objects.ts";
import { namesOf } from "#catalog/relations.ts";
import { statementContext } from "#sql/execute/statement-context.ts";
import { absent } from "#sql/types/absent-names.ts";
import { oids } from "#sql/types/builtin-types.ts";
import type { Datum } from "#sql/types/datum.ts";
import type { EvalContext } from "#sql/types/function.ts";
import { shownFunctionByOid } from "#sql/types/io-functions.ts";
import { requireRelation, splitQualifiedName } from "#sql/types/object-names.ts";
import { findType, getType } from "#sql/types/type.ts";
import { tablespaceOids } from "./server-rows.ts";
import { languageOids } from "./type-rows.ts";

/** Objects that a has_…_privilege function asks about. */
export interface ObjectKind {
  readonly privileges: readonly string[];
  /** Throws if there is none. Undefined: only PostgreSQL has it, so nobody can use it here. */
  find(name: string, context: EvalContext): number | undefined;
  exists(oid: number, context: EvalContext): boolean;
  /** What everybody may do with it. */
  ofPublic(oid: number, context: EvalContext): readonly string[];
}

export function oidOf(kind: ObjectKind, object: Datum, context: EvalContext): number | undefined {
  return typeof object === "string" ? kind.find(object, context) : Number(object);
}

function missing(condition: SqlCondition, noun: string, name: string): never {
  throw new SqlError(condition, `${noun} "${name}" does not exist`);
}

const relationOf = (oid: number, context: EvalContext) =>
  statementContext(context).snapshot.findRelationById(oid);

export const columns: ObjectKind = {
  privileges: ["SELECT", "INSERT", "UPDATE", "REFERENCES"],
  find: (name, { catalog }) => requireRelation(name, catalog),
  exists: (oid, context) => relationOf(oid, context) !== undefined,
  ofPublic: (oid, context) => (relationOf(oid, context)?.kind === "virtual" ? ["SELECT"] : []),
};

const sequences: ObjectKind = {
  ...columns,
  privileges: ["USAGE", "SELECT", "UPDATE"],
  exists(oid, context) {
    const relation = relationOf(oid, context);
    if (relation === undefined || relation.kind === "sequence") return relation !== undefined;
    throw new SqlError("wrong_object_type", `"${namesOf(relation).name}" is not a sequence`);
  },
};

const openSchemas: readonly number[] = [
  builtinOids.pgCatalog,
  builtinOids.informationSchema,
  builtinOids.public,
  builtinOids.maintenancePublic,
];

const schemas: ObjectKind = {
  privileges: ["CREATE", "USAGE"],
  find: (name, context) =>
    statementContext(context).snapshot.findSchema(name)?.id ??
    missing("invalid_schema_name", "schema", name),
  exists: (oid, { catalog }) => catalog.namespaceName(oid) !== undefined,
  ofPublic: (oid) => (openSchemas.includes(oid) ? ["USAGE"] : []),
};

const databases: ObjectKind = {
  privileges: ["CREATE", "CONNECT", "TEMPORARY", "TEMP"],
  find: (name, context) =>
    statementContext(context).snapshot.databases.find((one) => one.name === name)?.id ??
    missing("invalid_catalog_name", "database", name),
  exists: (oid, context) =>
    statementContext(context).snapshot.databases.some(({ id }) => id === oid),
  ofPublic: () => ["CONNECT", "TEMPORARY", "TEMP"],
};

const functions: ObjectKind = {
  privileges: ["EXECUTE"],
  find(signature, context) {
    try {
      return Number(getType(oids.regprocedure).text.parse(signature, context, -1));
    } catch (error) {
      // Monitors ask whether they may call a function, to leave it out if not.
      const name = splitQualifiedName(signature.split("(")[0] ?? "").at(-1) ?? "";
      if (isSqlError(error) && absent("function", name, undefined) !== undefined) return undefined;
      throw error;
    }
  },
  exists: (oid, { catalog }) =>
    (catalog.functionByOid(oid) ?? shownFunctionByOid(oid)) !== undefined,
  ofPublic: () => ["EXECUTE"],
};

const types: ObjectKind = {
  privileges: ["USAGE"],
  find: (name, context) => Number(getType(oids.regtype).text.parse(name, context, -1)),
  exists: (oid, { catalog }) => (catalog.typeName(oid) ?? findType(oid)) !== undefined,
  ofPublic: () => ["USAGE"],
};

/** A kind of which users can make none. */
function builtIn(
  noun: string,
  privilege: string,
  known: ReadonlyMap<string, number> = new Map(),
): ObjectKind {
  return {
    privileges: [privilege],
    find: (name) => known.get(name) ?? missing("undefined_object", noun, name),
    exists: (oid) => [...known.values()].includes(oid),
    ofPublic: () => [],
  };
}

/** By the word in the name of the function. */
export const objectKinds: Readonly<Record<string, ObjectKind>> = {
  table: {
    ...columns,
    privileges: [...columns.privileges, "DELETE", "TRUNCATE", "TRIGGER", "RULE"],
  },
  any_column: columns,
  sequence: sequences,
  schema: schemas,
  database: databases,
  function: functions,
  type: types,
  language: { ...builtIn("language", "USAGE", languageOids), ofPublic: () => ["USAGE"] },
  tablespace: builtIn("tablespace", "CREATE", tablespaceOids),
  server: builtIn("server", "USAGE"),
  foreign_data_wrapper: builtIn("foreign-data wrapper", "USAGE"),
};
