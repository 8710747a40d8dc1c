import { rowTypesByOid, rowTypesByRelation } from "./catalog-row-types.ts";

/*
 * Types that users make have descriptors in the catalog, which changes from one snapshot to the next. What the engine
 * does with their values must not: keys, rows and plans outlive many catalogs. So a type's oid alone says of which kind
 * it is, and the record of its kind does the rest. Names, labels and attributes are looked up in the catalog of the
 * statement.
 */

/**
 * One more kind takes one more pair of ranges here, and its record in `type.ts`. The rows of each relation have a composite
 * type, whose id is the relation's. Those of the catalog's own relations have PostgreSQL's oids instead.
 */
const ranges = {
  domain: { first: 250_000_000, firstArray: 375_000_000, length: 125_000_000 },
  enum: { first: 500_000_000, firstArray: 750_000_000, length: 250_000_000 },
  composite: { first: 1_000_000_000, firstArray: 1_500_000_000, length: 500_000_000 },
} as const;

/** A domain with a higher id would have the oid of an array. */
export const objectIdMax = ranges.domain.length - 1;

export type UserTypeKind = keyof typeof ranges;

export interface UserType {
  readonly kind: UserTypeKind;
  /** Of its descriptor in the catalog. */
  readonly id: number;
  /** The oid is that of arrays of the type. */
  readonly isArray: boolean;
}

export function userTypeOid(kind: UserTypeKind, id: number): number {
  return rowTypesByRelation.get(id)?.typeOid ?? ranges[kind].first + id;
}

export function userArrayOid(kind: UserTypeKind, id: number): number {
  return rowTypesByRelation.get(id)?.arrayOid ?? ranges[kind].firstArray + id;
}

/** What the oid says; undefined: it is none of a type that a user has made. */
export function userTypeOf(oid: number): UserType | undefined {
  if (oid < ranges.domain.first) {
    const known = rowTypesByOid.get(oid);
    return known && { kind: "composite", id: known.relationOid, isArray: oid === known.arrayOid };
  }
  const kind =
    oid < ranges.enum.first ? "domain" : oid < ranges.composite.first ? "enum" : "composite";
  const { first, firstArray, length } = ranges[kind];
  if (oid >= firstArray + length) return undefined;
  const isArray = oid >= firstArray;
  return { kind, id: oid - (isArray ? firstArray : first), isArray };
}

/** The type of a relation's rows. */
export function rowTypeOid(relationOid: number): number {
  return userTypeOid("composite", relationOid);
}

export function rowArrayOid(relationOid: number): number {
  return userArrayOid("composite", relationOid);
}

export function isComposite(oid: number): boolean {
  const user = userTypeOf(oid);
  return user?.kind === "composite" && !user.isArray;
}

/*
 * Where no catalog is at hand, the type is called by its oid: in stored expressions, which a new name must not change, and
 * in messages until they leave the session. No schema can be called pg_type, so a reference is never taken for a name.
 */

export function typeReference(oid: number): string {
  return `pg_type."${oid}"`;
}

/** The oid behind a reference that the parser has split into its parts. */
export function referredType(schema: string | undefined, name: string): number | undefined {
  return schema === "pg_type" && /^\d+$/.test(name) ? Number(name) : undefined;
}

/** The oids that a stored expression refers to. */
export function typesIn(sql: string): readonly number[] {
  const withoutTexts = sql.replaceAll(/'(?:[^']|'')*'/g, "''");
  return [...withoutTexts.matchAll(/pg_type\."(\d+)"/g)].map(([, digits]) => Number(digits));
}
