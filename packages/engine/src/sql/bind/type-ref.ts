import type { ColumnDescriptor } from "#catalog/descriptor.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { arrayTypeOf, getType, isTrueArrayType } from "#sql/types/type.ts";
import type { RecordField, SqlType } from "#sql/types/type.ts";
import { userArrayOid, userTypeOf, userTypeOid } from "#sql/types/user-type.ts";
import type { TypeRef } from "./expression.ts";
import type { OutputColumn } from "./query-plan.ts";

/** A type reference without modifier has one object per type. */
const plain = new WeakMap<SqlType, TypeRef>();

export function typeRef(oid: number, typmod = -1): TypeRef {
  const type = getType(oid);
  if (typmod !== -1) return { type, typmod };
  let ref = plain.get(type);
  if (ref === undefined) {
    ref = { type, typmod: -1 };
    plain.set(type, ref);
  }
  return ref;
}

/** The type record, with the fields that these records have. */
export function recordRef(fields: readonly RecordField[]): TypeRef {
  return { type: { ...getType(oids.record), fields }, typmod: -1 };
}

export const boolType = typeRef(oids.bool);
export const int4Type = typeRef(oids.int4);
export const int8Type = typeRef(oids.int8);
export const textType = typeRef(oids.text);
export const unknownType = typeRef(oids.unknown);

/** The type of a table's column, as the table's own expressions see it. */
export function declaredType({ type, domain }: Pick<ColumnDescriptor, "type" | "domain">): TypeRef {
  const plain = typeRef(type.oid, type.typmod);
  return domain === undefined ? plain : { type: plain.type, typmod: plain.typmod, domain };
}

/** A column of a plan. It names its fields: after a spread, each one would have a hidden class of its own (docs/performance.md). */
export function outputColumn(
  { type, typmod, domain, isUnlimited }: TypeRef,
  name: string,
  tableId = 0,
  attributeNumber = 0,
): OutputColumn {
  return domain === undefined && isUnlimited === undefined
    ? { type, typmod, name, tableId, attributeNumber }
    : { type, typmod, domain, isUnlimited, name, tableId, attributeNumber };
}

export function typeOfColumn({ type, typmod, domain }: TypeRef): TypeRef {
  return domain === undefined ? { type, typmod } : { type, typmod, domain };
}

/** Arrays of the type, which may be a domain. */
export function arrayOf({ type, domain }: TypeRef): TypeRef {
  const plain = typeRef(arrayTypeOf(type.oid));
  const { id, isArray } = userTypeOf(domain ?? 0) ?? { id: 0, isArray: true };
  return isArray ? plain : { ...plain, domain: userArrayOid("domain", id) };
}

/** What ARRAY makes of such items. Their modifier stays, and arrays give one more dimension, not another type. */
export function constructedFrom(item: TypeRef): TypeRef {
  const { type, typmod, domain } = item;
  const array = isTrueArrayType(type.oid) ? typeRef(type.oid) : arrayOf(item);
  return domain === undefined && typmod >= 0 ? withModifierOf(item, array.type.oid) : array;
}

/** An array's type with the modifier of its items, or the other way round. */
export function withModifierOf({ typmod, isUnlimited }: TypeRef, oid: number): TypeRef {
  return { ...typeRef(oid, typmod), ...(isUnlimited === true && { isUnlimited }) };
}

/** The type that a query's column has for such values. */
export function asOutput(result: TypeRef): TypeRef {
  return result.isUnlimited === true ? typeRef(result.type.oid) : result;
}

/** The items of an array, which may be a domain's values. */
export function itemOf({ type, domain }: TypeRef): TypeRef {
  const plain = typeRef(type.elementOid);
  const { id, isArray } = userTypeOf(domain ?? 0) ?? { id: 0, isArray: false };
  return isArray ? { ...plain, domain: userTypeOid("domain", id) } : plain;
}

/** Whether both are of one type as PostgreSQL counts them, where a domain is a type of its own. Lengths aside. */
export function sameDeclaredType(left: TypeRef, right: TypeRef): boolean {
  return left.type.oid === right.type.oid && left.domain === right.domain;
}

export function sameType(left: TypeRef, right: TypeRef): boolean {
  return left.type.oid === right.type.oid && left.typmod === right.typmod;
}
