import { SqlError } from "#base/errors.ts";
import { absent } from "#sql/types/absent-names.ts";
import { oids } from "#sql/types/builtin-types.ts";
import type { CatalogLookup } from "#sql/types/format-settings.ts";
import type { NamedFunction } from "#sql/types/io-functions.ts";
import { quoteIdentifier, requireRelation, splitQualifiedName } from "#sql/types/object-names.ts";
import { postgresOperators, type PostgresOperator } from "#sql/types/postgres-operators.ts";
import { parseOid } from "#sql/types/scalar-text.ts";
import { defineType } from "#sql/types/sql-type.ts";
import type { SqlType, TextForm, TypeDirectory } from "#sql/types/sql-type.ts";
import { userTypeOf } from "#sql/types/user-type.ts";
import { integerCodec, integerKey, numberHash, numberOrder, oidBinary } from "./number-forms.ts";

/* The reg… types: oids whose text is the name of an object. */

interface ObjectType {
  readonly name: string;
  readonly oid: number;
  readonly arrayOid: number;
  readonly dependsOn: TextForm<number>["dependsOn"];
  readonly sinceClusterVersion?: number;
  /** How oid 0 is written. Absent: as a dash. */
  readonly none?: string;
  /** 42P01, 42704, 42883 … when there is no such object. Text of digits has been read by then. */
  find(text: string, catalog: CatalogLookup): number;
  /** Undefined: its number is shown. */
  nameOf(oid: number, catalog: CatalogLookup): string | undefined;
}

function objectType(definition: ObjectType): SqlType {
  const { name, none = "-" } = definition;
  return defineType<number>({
    oid: definition.oid,
    arrayOid: definition.arrayOid,
    sinceClusterVersion: definition.sinceClusterVersion,
    name,
    length: 4,
    byValue: true,
    category: "N",
    alignment: "i",
    storage: "p",
    ioPrefix: name,
    text: {
      parse: (text, { catalog }) => {
        if (text === none) return 0;
        return /^\d+$/.test(text) ? parseOid(text) : definition.find(text, catalog);
      },
      // Prepared statements keep how their columns are written, while names change.
      formatter: (context) => (datum) =>
        datum === 0 ? none : (definition.nameOf(datum, context.catalog) ?? String(datum)),
      dependsOn: definition.dependsOn,
    },
    binary: oidBinary,
    order: { ...numberOrder, operators: "none", hasExtremes: false },
    hash: numberHash,
    key: integerKey,
    value: integerCodec,
    column: "integer",
  });
}

export const regclass = objectType({
  name: "regclass",
  oid: oids.regclass,
  arrayOid: oids.regclassArray,
  dependsOn: "schema",
  find: requireRelation,
  nameOf: (oid, catalog) => catalog.relationName(oid),
});

export const regnamespace = objectType({
  name: "regnamespace",
  oid: oids.regnamespace,
  arrayOid: oids.regnamespaceArray,
  dependsOn: "schema",
  find: (text, catalog) => {
    const name = splitQualifiedName(text).join(".");
    const namespace = catalog.findNamespace(name);
    if (namespace !== undefined) return namespace;
    throw new SqlError("invalid_schema_name", `schema "${name}" does not exist`);
  },
  nameOf: (oid, catalog) => {
    const name = catalog.namespaceName(oid);
    return name === undefined ? undefined : quoteIdentifier(name);
  },
});

export const regrole = objectType({
  name: "regrole",
  oid: oids.regrole,
  arrayOid: oids.regroleArray,
  dependsOn: "catalog",
  find: (text, catalog) => {
    const name = splitQualifiedName(text).join(".");
    const role = catalog.findRole(name);
    if (role !== undefined) return role;
    throw new SqlError("undefined_object", `role "${name}" does not exist`);
  },
  nameOf: (oid, catalog) => catalog.roleName(oid),
});

export function regtype(types: TypeDirectory): SqlType {
  return objectType({
    name: "regtype",
    oid: oids.regtype,
    arrayOid: oids.regtypeArray,
    dependsOn: "schema",
    find: (text, catalog) => requireType(text, catalog, types),
    nameOf: (oid, catalog) => {
      const isBuiltIn = userTypeOf(oid) === undefined;
      return isBuiltIn
        ? (types.find(oid)?.displayName ?? catalog.typeName(oid))
        : catalog.typeName(oid);
    },
  });
}

export const regproc = objectType({
  name: "regproc",
  oid: oids.regproc,
  arrayOid: oids.regprocArray,
  dependsOn: "catalog",
  find: (text, catalog) => {
    const overloads = functionsNamed(text, catalog);
    const [only] = overloads;
    if (only === undefined) {
      throw new SqlError("undefined_function", `function "${text}" does not exist`);
    }
    if (overloads.length === 1) return only.oid;
    throw new SqlError("ambiguous_function", `more than one function named "${text}"`);
  },
  nameOf: (oid, catalog) => {
    const found = catalog.functionByOid(oid);
    if (found === undefined) return undefined;
    const name = quoteIdentifier(found.name);
    // What its name alone does not find is qualified, though that does not help.
    return catalog.findFunctions(found.name).length > 1 ? `pg_catalog.${name}` : name;
  },
});

export function regprocedure(types: TypeDirectory): SqlType {
  return objectType({
    name: "regprocedure",
    oid: oids.regprocedure,
    arrayOid: oids.regprocedureArray,
    dependsOn: "catalog",
    find: (text, catalog) => findSignature(text, catalog, types),
    nameOf: (oid, catalog) => {
      const found = catalog.functionByOid(oid);
      if (found === undefined) return undefined;
      const argTypes = found.argTypes.map((oid) => types.nameOf(oid));
      return `${quoteIdentifier(found.name)}(${argTypes.join(",")})`;
    },
  });
}

export const regoper = objectType({
  name: "regoper",
  oid: oids.regoper,
  arrayOid: oids.regoperArray,
  sinceClusterVersion: 4,
  none: "0",
  dependsOn: "catalog",
  find: (text) => {
    const [only, other] = operatorsNamed(text);
    if (only === undefined) throw noOperator(text);
    if (other === undefined) return only.oid;
    throw new SqlError("ambiguous_function", `more than one operator named ${text}`);
  },
  nameOf: (oid) => {
    const name = postgresOperators.find((one) => one.oid === oid)?.name;
    return name !== undefined && operatorsNamed(name).length > 1 ? `pg_catalog.${name}` : name;
  },
});

export function regoperator(types: TypeDirectory): SqlType {
  return objectType({
    name: "regoperator",
    oid: oids.regoperator,
    arrayOid: oids.regoperatorArray,
    sinceClusterVersion: 4,
    none: "0",
    dependsOn: "catalog",
    find: (text, catalog) => {
      const { name, list } = splitSignature(text);
      const argTypes = list
        .filter((one) => one.trim().toLowerCase() !== "none")
        .map((one) => requireType(one, catalog, types));
      const found = operatorsNamed(name).find((one) => one.argTypes.join() === argTypes.join());
      if (found === undefined) throw noOperator(text);
      return found.oid;
    },
    nameOf: (oid) => {
      const found = postgresOperators.find((one) => one.oid === oid);
      const operands = ["NONE", ...(found?.argTypes.map((one) => types.nameOf(one)) ?? [])];
      return found && `${found.name}(${operands.slice(-2).join(",")})`;
    },
  });
}

function operatorsNamed(text: string): readonly PostgresOperator[] {
  const name = text.trim().replace(/^pg_catalog\./, "");
  return postgresOperators.filter((one) => one.name === name);
}

function noOperator(text: string): SqlError {
  return new SqlError("undefined_function", `operator does not exist: ${text}`);
}

function requireType(text: string, catalog: CatalogLookup, types: TypeDirectory): number {
  const oid = types.findByText(text, catalog);
  if (oid !== undefined) return oid;
  const shown = /^[\w$.]+$/.test(text) ? text.toLowerCase() : text;
  throw (
    absent("type", text.trim().toLowerCase(), undefined) ??
    new SqlError("undefined_object", `type "${shown}" does not exist`)
  );
}

function functionsNamed(text: string, catalog: CatalogLookup): readonly NamedFunction[] {
  const parts = splitQualifiedName(text);
  const schema = parts.at(-2);
  const isBuiltIn = schema === undefined || schema === "pg_catalog";
  return isBuiltIn ? catalog.findFunctions(parts.at(-1) ?? "") : [];
}

function splitSignature(text: string): { readonly name: string; readonly list: readonly string[] } {
  const match = /^([^(]*)\((.*)\)\s*$/s.exec(text);
  if (match === null) {
    const missing = text.includes("(") ? "right" : "left";
    throw new SqlError("invalid_text_representation", `expected a ${missing} parenthesis`);
  }
  const [, name = "", list = ""] = match;
  return { name, list: list.trim() === "" ? [] : splitTypes(list) };
}

/** `array_in(cstring,oid,integer)`: the very function with these types. */
function findSignature(text: string, catalog: CatalogLookup, types: TypeDirectory): number {
  const { name, list } = splitSignature(text);
  const argTypes = list.map((one) => requireType(one, catalog, types));
  const found = functionsNamed(name, catalog).find(
    (one) =>
      one.argTypes.length === argTypes.length &&
      one.argTypes.every((oid, at) => oid === argTypes[at]),
  );
  if (found !== undefined) return found.oid;
  throw new SqlError("undefined_function", `function "${text}" does not exist`);
}

/** At commas that are in no parentheses: `numeric(5,2), text`. */
function splitTypes(list: string): readonly string[] {
  return list.match(/(?:[^,(]|\([^()]*\))+/g) ?? [];
}
