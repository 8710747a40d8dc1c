import { assert } from "#base/assert.ts";
import { SqlError, notSupported } from "#base/errors.ts";
import { arrayType } from "./builtin/array.ts";
import { compositeType } from "./builtin/composite.ts";
import { enumType } from "./builtin/enum.ts";
import { oids } from "./builtin-types.ts";
import type { CatalogLookup } from "./format-settings.ts";
import { splitQualifiedName } from "./object-names.ts";
import type { SqlType, TypeDirectory } from "./sql-type.ts";
import { typeList } from "./type-list.ts";
import { intervalFullRange } from "./typmod-packing.ts";
import { isComposite, typeReference, userArrayOid, userTypeOf, userTypeOid } from "./user-type.ts";

export type { RecordField, SqlType } from "./sql-type.ts";

const directory: TypeDirectory = {
  find: findType,
  get: getType,
  findByText: findTypeOid,
  nameOf: formatType,
};

export const builtinTypes: readonly SqlType[] = typeList(directory);

const byOid: ReadonlyMap<number, SqlType> = new Map(builtinTypes.map((type) => [type.oid, type]));
const byName: ReadonlyMap<string, SqlType> = new Map(
  builtinTypes.filter(({ extension }) => extension === undefined).map((type) => [type.name, type]),
);
const ofExtensions: ReadonlyMap<string, SqlType> = new Map(
  builtinTypes.filter(({ extension }) => extension !== undefined).map((type) => [type.name, type]),
);

/** SQL spellings that are not typnames. The parser translates them; `'integer'::regtype` does not pass it. */
const bySpelling: ReadonlyMap<string, SqlType> = new Map(
  [...byName.values()].flatMap((type) =>
    [type.displayName, ...type.aliases].map((spelling) => [spelling, type] as const),
  ),
);

/** The type with this oid; undefined for domains, which no value has for its type. */
export function findType(oid: number): SqlType | undefined {
  return byOid.get(oid) ?? findUserType(oid);
}

/** Records of types that users have made, as far as they were asked for lately. */
const userTypes = new Map<number, SqlType>();
const userTypesMax = 10_000;

function findUserType(oid: number): SqlType | undefined {
  const known = userTypes.get(oid);
  if (known !== undefined) return known;
  const user = userTypeOf(oid);
  if (user === undefined) return undefined;
  const { kind, id } = user;
  if (kind === "domain") return undefined;
  const elementOid = userTypeOid(kind, id);
  const arrayOid = userArrayOid(kind, id);
  const element =
    kind === "enum"
      ? enumType(elementOid, arrayOid)
      : compositeType(elementOid, arrayOid, directory);
  const name = typeReference(oid);
  const type = user.isArray
    ? { ...arrayType(element, directory), name, displayName: name }
    : element;
  if (userTypes.size >= userTypesMax) userTypes.clear();
  userTypes.set(oid, type);
  return type;
}

/** The type with this oid, which there must be. */
export function getType(oid: number): SqlType {
  const type = findType(oid);
  assert(type !== undefined, "there is no type %", oid);
  return type;
}

/** Looks up pg_type.typname, the form in which the parser hands type names (`int4`, `bpchar`, `_text`). */
export function findTypeByName(name: string): SqlType | undefined {
  return byName.get(name);
}

/** By pg_type.typname, a type that some extension brings. */
export function findTypeOfExtension(name: string): SqlType | undefined {
  return ofExtensions.get(name);
}

/** A type as SQL names one: the type and its modifier, -1 when there is none. */
export interface TypeSpec {
  readonly type: SqlType;
  readonly typmod: number;
}

/**
 * Reads a type name as a user writes it: `int`, `"timestamp with time zone"`, `varchar(20)[]`,
 * `pg_catalog.int4`. Undefined when there is no such type.
 */
export function findTypeSpec(text: string): TypeSpec | undefined {
  let rest = text.trim().replace(/\s+/g, " ");
  let arrays = 0;
  for (;;) {
    const array = /^(.*?) ?\[ ?\d* ?\]$/.exec(rest);
    if (array === null) break;
    rest = array[1] ?? "";
    arrays++;
  }
  let typmodArguments: number[] = [];
  const modified = /^(.*?) ?\( ?(-?\d+(?: ?, ?-?\d+)*) ?\)(.*)$/.exec(rest);
  if (modified !== null) {
    rest = `${modified[1]}${modified[3]}`;
    typmodArguments = (modified[2] ?? "").split(",").map(Number);
  }
  rest = rest.replace(/^(?:pg_catalog|"pg_catalog")\s?\.\s?/i, "");
  const quoted = /^"((?:[^"]|"")+)"$/.exec(rest);
  const name = quoted === null ? rest.toLowerCase() : (quoted[1] ?? "").replaceAll('""', '"');
  let type = (quoted === null ? bySpelling.get(name) : undefined) ?? byName.get(name);
  if (type === undefined) return undefined;
  // Written by hand, interval's only argument is its precision; the parser puts the fields before it.
  if (type.oid === oids.interval && typmodArguments.length === 1) {
    typmodArguments = [intervalFullRange, ...typmodArguments];
  }
  let typmod = typmodFromArguments(type, typmodArguments);
  if (typmodArguments.length === 0 && type.oid === oids.bpchar && name !== "bpchar") {
    typmod = typmodFromArguments(type, [1]);
  }
  if (arrays > 0) {
    type = findType(type.arrayOid);
    if (type === undefined) return undefined;
  }
  return { type, typmod };
}

/** No longer text is read as a type: to take its brackets off is quadratic. */
const typeTextLengthMax = 1_024;

/** The type that a user's text names, in the catalog or built in; undefined when there is none. */
export function findTypeOid(text: string, catalog: CatalogLookup): number | undefined {
  if (text.length > typeTextLengthMax) return undefined;
  const known = findTypeSpec(text)?.type.oid;
  if (known !== undefined) return known;
  const isArray = /\[ ?\d* ?\]\s*$/.test(text);
  const name = isArray ? text.replace(/(?<![\s\]])(\s*\[ ?\d* ?\])+\s*$/, "") : text;
  try {
    return catalog.findType(splitQualifiedName(name), isArray);
  } catch (error) {
    // "double nonsense" is no name of a type.
    if (error instanceof SqlError && error.condition === "invalid_name") return undefined;
    throw error;
  }
}

/** The modifier that `type(arguments…)` gives; -1 for no arguments. Errors as the type's typmodin. */
export function typmodFromArguments(type: SqlType, typmodArguments: readonly number[]): number {
  if (typmodArguments.length === 0) return -1;
  if (type.modifier !== undefined) return type.modifier.pack(typmodArguments);
  const element = type.category === "A" ? findType(type.elementOid) : undefined;
  if (element !== undefined) return typmodFromArguments(element, typmodArguments);
  throw new SqlError("syntax_error", `type modifier is not allowed for type "${type.name}"`);
}

/**
 * What format_type(oid, typmod) says. Types that are not built in are the catalog's to name: for those that users have
 * made this is a reference, which `type-names.ts` replaces.
 */
export function formatType(oid: number, typmod = -1): string {
  const type = findType(oid);
  if (type === undefined) return oid === 0 ? "-" : "???";
  // Without a length `character` would mean character(1), so the unbounded type keeps its own name.
  return typmod < 0 || type.modifier === undefined
    ? type.displayName
    : type.modifier.format(typmod);
}

/**
 * The same where it will be read back: without a length, `character` and `bit` would mean one of 1. Their other names,
 * bpchar and "bit" in quotes, do not.
 */
export function formatUnambiguousType(oid: number, typmod: number): string {
  const text = formatType(oid, typmod);
  if (typmod >= 0) return text;
  const type = findType(oid);
  const itemOid = type?.category === "A" ? type.elementOid : oid;
  if (itemOid === oids.bpchar) return text.replace("character", "bpchar");
  return itemOid === oids.bit ? text.replace("bit", '"bit"') : text;
}

/** True for text[], int2vector and the like, but not for name, whose subscripts give single bytes. */
export function isArrayType(oid: number): boolean {
  return findType(oid)?.category === "A";
}

/** The type of an array's items, be they rows; undefined for what is no array. */
export function itemTypeOf(oid: number): number | undefined {
  const type = findType(oid);
  return type?.category === "A" || oid === oids.recordArray ? type?.elementOid : undefined;
}

/** An array type made from its element type, which int2vector and oidvector are not. */
export function isTrueArrayType(oid: number): boolean {
  const type = findType(oid);
  return type !== undefined && type.category === "A" && findType(type.elementOid)?.arrayOid === oid;
}

export function isPolymorphic(oid: number): boolean {
  switch (oid) {
    case oids.anyelement:
    case oids.anyarray:
    case oids.anynonarray:
    case oids.anyenum:
    case oids.anyrange:
    case oids.anycompatible:
    case oids.anycompatiblearray:
    case oids.anycompatiblenonarray:
      return true;
    default:
      return false;
  }
}

/** The type of arrays of this one; 0A000 when there is none. */
export function arrayTypeOf(elementOid: number): number {
  const arrayOid = findType(elementOid)?.arrayOid ?? 0;
  if (arrayOid === 0) throw notSupported(`array of type ${formatType(elementOid)}`);
  return arrayOid;
}

/** Types whose values are oids and whose text is the name of a table, a type or a schema; arrays of them too. */
export function isCatalogName(oid: number): boolean {
  return findType(oid)?.text.dependsOn === "schema";
}

/** Composite types, and arrays of them. To read such a value is to look at the domains of its fields. */
export function hasFields(oid: number): boolean {
  return isComposite(itemTypeOf(oid) ?? oid);
}

/** Enums, composite types, and arrays of them. */
export function hasLabels(oid: number): boolean {
  return findType(oid)?.text.dependsOn === "labels";
}
