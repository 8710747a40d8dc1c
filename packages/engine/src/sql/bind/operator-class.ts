import { SqlError, notSupported } from "#base/errors.ts";
import { citext } from "#sql/types/builtin/citext.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { hstore } from "#sql/types/builtin/hstore.ts";
import { termClass } from "#sql/types/index-terms.ts";
import { trigramClassName } from "#sql/types/trigram-terms.ts";
import { findType, formatType } from "#sql/types/type.ts";
import type { Environment } from "./environment.ts";
import { findCreated } from "./extension.ts";

/** Classes for LIKE, which need texts in the order of their characters, with the types that they take. */
const patternClasses: ReadonlyMap<string, readonly number[]> = new Map([
  ["text_pattern_ops", [oids.text, oids.varchar]],
  ["varchar_pattern_ops", [oids.text, oids.varchar]],
  ["bpchar_pattern_ops", [oids.bpchar]],
]);

/** Of btree, besides those named after a type that there is. */
const otherClasses = new Set(
  "array_ops enum_ops multirange_ops range_ops record_image_ops record_ops tid_ops tsquery_ops tsvector_ops".split(
    " ",
  ),
);

/** Undefined: that of the type. */
export function bindOperatorClass(name: string | undefined, typeOid: number): string | undefined {
  if (name === undefined) return undefined;
  if (/_(minmax(_multi)?|bloom|inclusion)_ops$/.test(name))
    throw notSupported(`operator class "${name}"`);
  const types = patternClasses.get(name);
  const type = findType(typeOid);
  const ordersAs = typeOid === oids.varchar ? oids.text : typeOid;
  if (name === "enum_ops" && type?.kind === "enum") return undefined;
  if (name === "range_ops" && type?.kind === "range") return undefined;
  if (name === "record_ops" && type?.kind === "composite") return undefined;
  if (name === "array_ops" && type?.category === "A") return undefined;
  if (name === `${findType(ordersAs)?.name}_ops` || name === `${type?.name}_ops`) return undefined;
  if (types?.includes(typeOid) === true) return name;
  if (types === undefined && !otherClasses.has(name) && !isNamedAfterType(name)) {
    throw unknownClass(name, "btree");
  }
  throw wrongClass(name, typeOid);
}

function isNamedAfterType(name: string): boolean {
  const typeName = /^(.*)_ops$/.exec(name)?.[1];
  return Object.values(oids).some((oid) => findType(oid)?.name === typeName);
}

/** GIN classes that PostgreSQL has, by what they take. */
const ginClasses = new Map<string, (typeOid: number) => boolean>([
  ["array_ops", (typeOid) => findType(typeOid)?.category === "A"],
  ["jsonb_ops", (typeOid) => typeOid === oids.jsonb],
  ["jsonb_path_ops", (typeOid) => typeOid === oids.jsonb],
  ["gin_hstore_ops", (typeOid) => typeOid === hstore.oid],
  ["tsvector_ops", (typeOid) => typeOid === oids.tsvector],
]);

/** As bindOperatorClass, for a GIN index. 42883 for arrays of what cannot be compared. */
export function bindGinClass(
  environment: Environment,
  name: string | undefined,
  typeOid: number,
): string | undefined {
  if (name === trigramClassName && findCreated(environment, "pg_trgm") !== undefined) {
    if ([oids.text, oids.varchar, citext.oid].includes(typeOid)) return name;
    throw wrongClass(name, typeOid);
  }
  const accepts = name === undefined ? undefined : ginClasses.get(name);
  if (name !== undefined && accepts === undefined) throw unknownClass(name, "gin");
  if (name !== undefined && accepts?.(typeOid) !== true) throw wrongClass(name, typeOid);
  if (![...ginClasses.values()].some((takes) => takes(typeOid))) {
    throw noOperatorClass(formatType(typeOid), "gin");
  }
  termClass(typeOid, name);
  return name === "jsonb_path_ops" ? name : undefined;
}

function unknownClass(name: string, method: string): SqlError {
  return new SqlError(
    "undefined_object",
    `operator class "${name}" does not exist for access method "${method}"`,
  );
}

function wrongClass(name: string, typeOid: number): SqlError {
  return new SqlError(
    "datatype_mismatch",
    `operator class "${name}" does not accept data type ${formatType(typeOid)}`,
  );
}

export function noOperatorClass(typeName: string, method = "btree"): SqlError {
  return new SqlError(
    "undefined_object",
    `data type ${typeName} has no default operator class for access method "${method}"`,
    {
      hint: "You must specify an operator class for the index or define a default operator class for the data type.",
    },
  );
}
