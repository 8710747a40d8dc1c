import { SqlError, notSupported } from "#base/errors.ts";
import { formatArray } from "#sql/types/array-text.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { SqlArray } from "#sql/types/datum.ts";
import type { Datum } from "#sql/types/datum.ts";
import { defineType } from "#sql/types/sql-type.ts";
import type { SqlType, TypeDefinition, TypeDirectory } from "#sql/types/sql-type.ts";
import { arrayBytes, arrayByteSteps, arrayHash, arrayOrder } from "./array.ts";
import { asWritten, textBinary, textCodec, textOrder } from "./string-forms.ts";

/** Literals whose type is not settled yet. */
export const unknown = defineType<string>({
  oid: oids.unknown,
  arrayOid: 0,
  name: "unknown",
  length: -2,
  byValue: false,
  kind: "pseudo",
  category: "X",
  alignment: "c",
  storage: "p",
  ioPrefix: "unknown",
  text: asWritten,
  binary: textBinary,
  order: { ...textOrder, operators: "none" },
  hash: undefined,
  key: undefined,
  value: textCodec,
  column: "nested",
});

/** What input functions take and output functions give. */
export const cstring = defineType<string>({
  oid: oids.cstring,
  arrayOid: oids.cstringArray,
  name: "cstring",
  length: -2,
  byValue: false,
  kind: "pseudo",
  category: "P",
  alignment: "c",
  storage: "p",
  text: asWritten,
  binary: textBinary,
  order: { ...textOrder, operators: "none" },
  hash: undefined,
  key: undefined,
  value: textCodec,
  column: "nested",
});

/** The result of functions that give none. */
export const voidType = defineType<string>({
  oid: oids.void,
  arrayOid: 0,
  name: "void",
  length: 4,
  byValue: true,
  kind: "pseudo",
  category: "P",
  alignment: "i",
  storage: "p",
  text: { parse: () => "", formatter: () => () => "", dependsOn: "nothing" },
  binary: { read: () => "", write: () => Buffer.alloc(0) },
  order: undefined,
  hash: undefined,
  key: undefined,
  value: textCodec,
  column: "nested",
});

/** Stands in the signature of functions for types that a call settles. */
function openType(
  facts: Pick<TypeDefinition<Datum>, "oid" | "name" | "displayName" | "length" | "alignment">,
  types: TypeDirectory,
): SqlType {
  const { name, displayName = name, length } = facts;
  return defineType<Datum>({
    ...facts,
    arrayOid: 0,
    byValue: length > 0,
    kind: "pseudo",
    category: "P",
    storage: length > 0 ? "p" : "x",
    text: {
      parse: () => {
        throw new SqlError("feature_not_supported", `cannot accept a value of type ${name}`);
      },
      formatter: (context) => (datum) =>
        datum instanceof SqlArray
          ? formatArray(datum, types.get(datum.elementTypeOid).text.formatter(context))
          : String(datum),
      dependsOn: "catalog",
    },
    binary: {
      texts: "items",
      read: () => {
        throw notSupported(`binary input of type ${displayName}`);
      },
      write: (datum, context) => {
        if (datum instanceof SqlArray) return arrayBytes(datum, types, context);
        throw new SqlError(
          "undefined_function",
          `no binary output function available for type ${displayName}`,
        );
      },
    },
    order: undefined,
    hash: undefined,
    key: undefined,
    value: undefined,
    column: "nested",
  });
}

export function recordArray({ order, hash }: SqlType, types: TypeDirectory): SqlType {
  const type = openType(
    { oid: oids.recordArray, name: "_record", displayName: "record[]", length: -1, alignment: "d" },
    types,
  );
  return {
    ...type,
    elementOid: oids.record,
    text: { ...type.text, mayBeLarge: true },
    binary: type.binary && {
      ...type.binary,
      writeInSteps: (datum: SqlArray, context, depth) =>
        arrayByteSteps(datum, types, context, depth),
    },
    ioPrefix: "array_",
    order: order && arrayOrder(order),
    hash: hash && arrayHash(hash),
  };
}

/** `any` and its relatives, by name. */
export function anyTypes(types: TypeDirectory) {
  const one = (oid: number, name: string, length = 4, displayName = name): SqlType =>
    openType({ oid, name, displayName, length, alignment: length === 4 ? "i" : "d" }, types);
  return {
    any: one(oids.any, "any", 4, '"any"'),
    anyarray: one(oids.anyarray, "anyarray", -1),
    trigger: one(oids.trigger, "trigger"),
    internal: one(oids.internal, "internal", 8),
    anyelement: one(oids.anyelement, "anyelement"),
    anynonarray: one(oids.anynonarray, "anynonarray"),
    anyenum: one(oids.anyenum, "anyenum"),
    anyrange: one(oids.anyrange, "anyrange", -1),
    anycompatible: one(oids.anycompatible, "anycompatible"),
    anycompatiblearray: one(oids.anycompatiblearray, "anycompatiblearray", -1),
    anycompatiblenonarray: one(oids.anycompatiblenonarray, "anycompatiblenonarray"),
  };
}
