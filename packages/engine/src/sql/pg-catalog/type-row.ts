import { builtinOids } from "#catalog/builtin-objects.ts";
import { ioFunctionOid } from "#sql/types/io-functions.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { supportFunctionOid } from "#sql/types/support-functions.ts";
import { truncateIdentifier } from "#sql/types/object-names.ts";
import { findType, type SqlType } from "#sql/types/type.ts";
import type { NamedRow } from "./virtual-relation.ts";

const kindOfType = { base: "b", enum: "e", composite: "c", range: "r", pseudo: "p" } as const;

/** What a type's record says of its row in pg_type. */
export function typeRow(type: SqlType): NamedRow {
  // Arrays take the modifier of their elements.
  const modified = findType(type.elementOid) ?? type;
  return {
    oid: type.oid,
    typname: type.name,
    typnamespace: builtinOids.pgCatalog,
    typowner: builtinOids.role,
    typlen: type.length,
    typbyval: type.byValue,
    typtype: kindOfType[type.kind],
    typcategory: type.category,
    typispreferred: type.preferred,
    typisdefined: true,
    typdelim: ",",
    typelem: type.elementOid,
    typarray: type.arrayOid,
    typsubscript: subscriptHandlerOf(type),
    typinput: ioFunctionOid(type, "in"),
    typoutput: ioFunctionOid(type, "out"),
    typreceive: ioFunctionOid(type, "recv"),
    typsend: ioFunctionOid(type, "send"),
    typmodin: supportFunctionOid(`${modified.name}typmodin`),
    typmodout: supportFunctionOid(`${modified.name}typmodout`),
    typanalyze: analyzerOf(type),
    typalign: type.alignment,
    typstorage: type.storage,
    typtypmod: -1,
    typcollation: collationOf(type.oid),
  };
}

function subscriptHandlerOf({ oid, category, elementOid }: SqlType): number {
  if (oid === oids.jsonb) return supportFunctionOid("jsonb_subscript_handler");
  if (elementOid === 0) return 0;
  const isArray = category === "A" || category === "P";
  return supportFunctionOid(isArray ? "array_subscript_handler" : "raw_array_subscript_handler");
}

function analyzerOf({ oid, ioPrefix }: SqlType): number {
  if (oid === oids.tsvector) return supportFunctionOid("ts_typanalyze");
  return ioPrefix === "array_" ? supportFunctionOid("array_typanalyze") : 0;
}

/** Arrays of texts are in the order of their texts. */
export function collationOf(typeOid: number): number {
  const type = findType(typeOid);
  const element = type?.category === "A" ? findType(type.elementOid) : type;
  if (element?.oid === oids.name) return builtinOids.collationC;
  return element?.category === "S" || typeOid === oids.pgNodeTree
    ? builtinOids.collationDefault
    : 0;
}

/** pg_type.typname of arrays of a type. */
export function arrayNameOf(name: string): string {
  return truncateIdentifier(`_${name}`);
}
