import { SqlError, notSupported } from "#base/errors.ts";
import type { Node, TypeName } from "#sql/parse/ast.ts";
import { absent } from "#sql/types/absent-names.ts";
import {
  arrayTypeOf,
  findType,
  findTypeByName,
  isArrayType,
  typmodFromArguments,
  findTypeOfExtension,
} from "#sql/types/type.ts";
import type { SqlType } from "#sql/types/type.ts";
import { referredType, userArrayOid, userTypeOf } from "#sql/types/user-type.ts";
import { nameParts } from "./environment.ts";
import type { Environment } from "./environment.ts";
import type { TypeRef } from "./expression.ts";
import { findUserType } from "./find-type.ts";
import { informationSchemaDomain } from "./information-schema-domains.ts";
import { requireSchema } from "./named-type.ts";
import { typeRef } from "./type-ref.ts";

/** The type that a type name in the statement means; 42704 when there is none. */
export function bindTypeName(environment: Environment, typeName: TypeName): TypeRef {
  const position = environment.position(typeName.location);
  const parts = nameParts(typeName.names);
  const name = parts.at(-1) ?? "";
  const schema = parts.length > 1 ? parts.at(-2) : undefined;
  if (typeName.pct_type === true) throw notSupported("%TYPE", { position });
  if (typeName.setof === true) {
    throw new SqlError("datatype_mismatch", `type ${name} cannot be a set`, { position });
  }
  const base = informationSchemaDomain(schema, name);
  if (base !== undefined) {
    return typeName.arrayBounds === undefined
      ? base
      : typeRef(arrayTypeOf(base.type.oid), base.typmod);
  }
  const domain = findDomain(environment, parts);
  if (domain !== undefined) return domainRef(environment, domain, typeName, position);
  // Expressions of indexes are bound without a catalog. The extension is there for as long as they are.
  const isStored = environment.literals.isStored === true && schema === undefined;
  const type =
    findNamedType(environment, parts) ?? (isStored ? findTypeOfExtension(name) : undefined);
  if (type === undefined) {
    const isBuiltIn = schema === undefined || schema === "pg_catalog";
    const missing = isBuiltIn ? absent("type", name.replace(/^_/, ""), position) : undefined;
    if (missing !== undefined) throw missing;
    requireSchema(environment, schema, position);
    const shown = parts.join(".") + "[]".repeat(typeName.arrayBounds?.length ?? 0);
    throw new SqlError("undefined_object", `type "${shown}" does not exist`, { position });
  }
  if (type.extension !== undefined) environment.readsNames = true;
  if ((findType(type.elementOid) ?? type).kind === "range")
    environment.needVersion(9, "range types");
  const modifiers = (typeName.typmods ?? []).map((node) => modifierValue(node, position));
  let typmod = -1;
  try {
    typmod = typmodFromArguments(type, modifiers);
  } catch (error) {
    throw error instanceof SqlError ? error.with({ position }) : error;
  }
  if ((typeName.arrayBounds?.length ?? 0) > 0) return typeRef(arrayTypeOf(type.oid), typmod);
  return typeRef(type.oid, typmod);
}

/** The oid of a domain, or of arrays of one, that the name means. */
function findDomain(
  { catalog: { snapshot, searchPath }, literals }: Environment,
  parts: readonly string[],
): number | undefined {
  const [name = "", schema] = parts.toReversed();
  const mayBeBuiltIn = schema === undefined || schema === "pg_catalog";
  if (mayBeBuiltIn && findTypeByName(name) !== undefined) return undefined;
  const referred = literals.isStored === true ? referredType(schema, name) : undefined;
  const oid = referred ?? findUserType(snapshot, searchPath, parts, false) ?? 0;
  return userTypeOf(oid)?.kind === "domain" ? oid : undefined;
}

/** A domain as the type below it, with the rules that its values keep. */
function domainRef(
  environment: Environment,
  named: number,
  { arrayBounds = [], typmods = [] }: TypeName,
  position: number | undefined,
): TypeRef {
  const { id, isArray } = userTypeOf(named) ?? { id: 0, isArray: false };
  const domain = environment.catalog.snapshot.findTypeById(id);
  if (domain?.kind !== "domain") throw notSupported("a domain in this expression", { position });
  if (typmods.length > 0) {
    throw new SqlError("syntax_error", `type modifier is not allowed for type "${domain.name}"`, {
      position,
    });
  }
  // No plan may outlive it.
  environment.readsNames = true;
  const { oid, typmod } = domain.base;
  if (!isArray && arrayBounds.length === 0) return { ...typeRef(oid, typmod), domain: named };
  if (isArrayType(oid)) throw notSupported("an array of a domain over arrays", { position });
  return { ...typeRef(arrayTypeOf(oid), typmod), domain: userArrayOid("domain", id) };
}

function findNamedType(
  { catalog: { snapshot, searchPath }, literals }: Environment,
  parts: readonly string[],
): SqlType | undefined {
  const name = parts.at(-1) ?? "";
  const schema = parts.at(-2);
  const isBuiltIn = schema === undefined || schema === "pg_catalog";
  const builtIn = isBuiltIn ? findTypeByName(name) : undefined;
  if (builtIn !== undefined) return builtIn;
  // Stored expressions have references in place of names.
  const referred = literals.isStored === true ? referredType(schema, name) : undefined;
  const oid = referred ?? findUserType(snapshot, searchPath, parts, false);
  return oid === undefined ? undefined : findType(oid);
}

function modifierValue(node: Node, position: number | undefined): number {
  if ("A_Const" in node && node.A_Const.ival !== undefined) return node.A_Const.ival.ival ?? 0;
  throw new SqlError("syntax_error", "type modifiers must be simple constants or identifiers", {
    position,
  });
}
