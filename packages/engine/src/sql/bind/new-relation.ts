import { SqlError, notSupported } from "#base/errors.ts";
import { virtualSchemas } from "#catalog/builtin-objects.ts";
import type { SchemaDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import type { OnCommitAction, RangeVar } from "#sql/parse/ast.ts";
import { freeName, type NameParts } from "./constraint-name.ts";
import type { Environment } from "./environment.ts";
import { isOfOtherSession } from "./foreign-temporaries.ts";
import { refuseTakenType } from "./named-type.ts";

export interface NewRelation {
  readonly schema: string;
  readonly name: string;
  readonly alreadyExists: boolean;
}

/** Where a relation about to be created goes; 42P07 when the name is taken and that is not excused. */
export function placeNewRelation(
  environment: Environment,
  relation: RangeVar,
  ifNotExists: boolean,
): NewRelation {
  const name = relation.relname ?? "";
  const schema = schemaFor(environment, relation);
  if (environment.catalog.snapshot.findRelation(schema, name) === undefined) {
    return { schema, name, alreadyExists: false };
  }
  if (ifNotExists) return { schema, name, alreadyExists: true };
  throw new SqlError("duplicate_table", `relation "${name}" already exists`);
}

/** Where a new relation goes; something temporary has no other place than the session's own schema. */
export function schemaFor(
  environment: Environment,
  { relpersistence, schemaname, location }: RangeVar,
): string {
  const position = environment.position(location);
  const { temporarySchema } = environment.catalog;
  const isOwn = schemaname === "pg_temp" || schemaname === temporarySchema;
  if (schemaname !== undefined && isOfOtherSession(environment, schemaname)) {
    throw new SqlError(
      "invalid_table_definition",
      "cannot create relations in temporary schemas of other sessions",
      { position },
    );
  }
  if (relpersistence !== "t" && (schemaname === undefined || !isOwn)) {
    return creationSchema(environment, schemaname, position);
  }
  if (temporarySchema === undefined) throw notSupported("a temporary table", { position });
  if (schemaname === undefined || isOwn) return temporarySchema;
  throw new SqlError(
    "invalid_table_definition",
    "cannot create temporary relation in non-temporary schema",
    { position },
  );
}

/** ON COMMIT …, which only temporary tables have. */
export function onCommitOf(
  environment: Environment,
  relation: RangeVar,
  action: OnCommitAction | undefined,
): TableDescriptor["onCommit"] {
  if (action === undefined || action === "ONCOMMIT_NOOP") return undefined;
  if (schemaFor(environment, relation) !== environment.catalog.temporarySchema) {
    throw new SqlError(
      "invalid_table_definition",
      "ON COMMIT can only be used on temporary tables",
    );
  }
  if (action === "ONCOMMIT_DROP") return "drop";
  return action === "ONCOMMIT_DELETE_ROWS" ? "deleteRows" : undefined;
}

/** The same for a table, whose rows have a type of its name. */
export function placeNewTable(
  environment: Environment,
  relation: RangeVar,
  ifNotExists: boolean,
): NewRelation {
  const place = placeNewRelation(environment, relation, ifNotExists);
  if (!place.alreadyExists) {
    refuseTakenType(
      environment,
      place.schema,
      place.name,
      "A relation has an associated type of the same name, so you must use a name that doesn't conflict with any existing type.",
    );
  }
  return place;
}

/** Where something new goes: the schema of this name, or the first of the search path. */
export function creationSchema(
  environment: Environment,
  schemaName: string | undefined,
  position: number | undefined,
): string {
  const { snapshot, searchPath } = environment.catalog;
  const schema =
    schemaName === undefined
      ? snapshot.creationSchema(searchPath)
      : snapshot.findSchema(schemaName);
  if (schema === undefined) {
    throw new SqlError(
      "invalid_schema_name",
      schemaName === undefined
        ? "no schema has been selected to create in"
        : `schema "${schemaName}" does not exist`,
      { position },
    );
  }
  if (virtualSchemas.some((one) => one.name === schema.name)) {
    throw new SqlError(
      "insufficient_privilege",
      `permission denied to create in schema "${schema.name}"`,
      {
        detail: "System catalog modifications are currently disallowed.",
      },
    );
  }
  return schema.name;
}

/** Whether all that is in the schema is dropped when a session ends. */
export function isTemporary({ catalog }: Environment, schemaName: string): boolean {
  return catalog.snapshot.isTemporary({ schemaName });
}

/** The schema that SET SCHEMA names, for something that is in the schema `from`. */
export function schemaToMoveTo(
  environment: Environment,
  name: string,
  from: string,
): SchemaDescriptor {
  const schema = environment.catalog.snapshot.findSchema(name);
  if (schema === undefined && name !== "pg_temp") {
    throw new SqlError("invalid_schema_name", `schema "${name}" does not exist`);
  }
  if (schema === undefined || isTemporary(environment, name) || isTemporary(environment, from)) {
    throw new SqlError(
      "feature_not_supported",
      "cannot move objects into or out of temporary schemas",
    );
  }
  if (virtualSchemas.some((one) => one.name === name)) {
    throw new SqlError("insufficient_privilege", `permission denied to create in schema "${name}"`);
  }
  return schema;
}

export function refuseTaken(environment: Environment, schema: string, name: string): void {
  if (environment.catalog.snapshot.findRelation(schema, name) !== undefined) {
    throw new SqlError("duplicate_table", `relation "${name}" already exists`);
  }
}

/** The same in the words of SET SCHEMA. */
export function refuseTakenInSchema(environment: Environment, schema: string, name: string): void {
  if (environment.catalog.snapshot.findRelation(schema, name) === undefined) return;
  throw new SqlError("duplicate_table", `relation "${name}" already exists in schema "${schema}"`);
}

/** Names of indexes and constraints made up by rule must not clash with a relation of the schema. */
export function chooseRelationName(
  environment: Environment,
  schema: string,
  parts: NameParts,
  taken: ReadonlySet<string>,
  freed: ReadonlySet<string> = new Set(),
): string {
  const isTaken = (name: string): boolean =>
    taken.has(name) ||
    (!freed.has(name) && environment.catalog.snapshot.findRelation(schema, name) !== undefined);
  return freeName(parts, isTaken);
}
