import { userArrayOid, userTypeOf, userTypeOid } from "#sql/types/user-type.ts";

/** The oid that an object of a template has in the copy. Other oids, such as those of built-in objects, stay. */
export type Renumbering = (oid: number) => number;

/** The oids of users' types, and of their arrays, follow from the id of a descriptor. */
export function renumberedType(typeOid: number, renumber: Renumbering): number {
  const type = userTypeOf(typeOid);
  if (type === undefined) return typeOid;
  return (type.isArray ? userArrayOid : userTypeOid)(type.kind, renumber(type.id));
}
