import { oids } from "#sql/types/builtin-types.ts";
import { SqlArray, SqlRecord, type Datum } from "#sql/types/datum.ts";
import { itemTypeOf } from "#sql/types/type.ts";
import { userTypeOf } from "#sql/types/user-type.ts";
import { renumberedType, type Renumbering } from "./renumbering.ts";

/** Whether its values name objects that users make. Nobody makes functions, operators or roles, and a bare `oid` may be any number. */
export function namesObjects(typeOid: number): boolean {
  return typeOid === oids.regclass || typeOid === oids.regtype || typeOid === oids.regnamespace;
}

/** False: `renumberedValue` changes no value of the type. That holds for an enum, whose values are ranks. */
export function mayHoldOids(typeOid: number): boolean {
  const user = userTypeOf(typeOid);
  if (user !== undefined) return user.isArray || user.kind === "composite";
  return namesObjects(itemTypeOf(typeOid) ?? typeOid);
}

/** For a value of a type that `namesObjects`. */
export function renumberedName(typeOid: number, oid: number, renumber: Renumbering): number {
  return typeOid === oids.regtype ? renumberedType(oid, renumber) : renumber(oid);
}

/** Arrays and composite values bring the types of their parts along. `typeOid` is the type in the template. */
export function renumberedValue(typeOid: number, value: Datum, renumber: Renumbering): Datum {
  if (value instanceof SqlArray) {
    const { elementTypeOid, items, dimensions } = value;
    return new SqlArray(
      renumberedType(elementTypeOid, renumber),
      mayHoldOids(elementTypeOid)
        ? items.map((item) => renumberedValue(elementTypeOid, item, renumber))
        : items,
      dimensions,
    );
  }
  if (value instanceof SqlRecord) {
    const { fields, fieldTypeOids, fieldNames } = value;
    return new SqlRecord(
      fields.map((field, at) => renumberedValue(fieldTypeOids[at] ?? 0, field, renumber)),
      fieldTypeOids.map((oid) => renumberedType(oid, renumber)),
      fieldNames,
      value.typeOid === undefined ? undefined : renumberedType(value.typeOid, renumber),
    );
  }
  const isName = typeof value === "number" && namesObjects(typeOid);
  return isName ? renumberedName(typeOid, value, renumber) : value;
}
