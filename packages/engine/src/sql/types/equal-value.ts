import { isSqlError } from "#base/errors.ts";
import { oids } from "./builtin-types.ts";
import { findCast } from "./cast.ts";
import { comparatorFor } from "./compare.ts";
import type { Datum } from "./datum.ts";
import type { EvalContext } from "./function.ts";

/** Types of one family have a common order, so that `=` compares their values as they are. */
const families: readonly (readonly number[])[] = [
  [oids.int2, oids.int4, oids.int8],
  [oids.float4, oids.float8],
  [oids.date, oids.timestamp, oids.timestamptz],
  [oids.text, oids.varchar, oids.name],
];

/** Whether a foreign key of the one type can refer to a key of the other. */
export function canReferTo(typeOid: number, keyTypeOid: number): boolean {
  return (
    typeOid === keyTypeOid ||
    families.some((family) => family.includes(typeOid) && family.includes(keyTypeOid)) ||
    findCast(typeOid, keyTypeOid, "implicit") !== undefined
  );
}

/** Whether texts that differ only by the spaces at their ends are several values of the one type, and one key of the other. */
export function ignoresPadding(typeOid: number, keyTypeOid: number): boolean {
  return keyTypeOid === oids.bpchar && (typeOid === oids.text || typeOid === oids.varchar);
}

/** The equal value of another type; undefined if that has none, as int4 has none for 3000000000. */
export type EqualValue = (datum: Datum, context: EvalContext) => Datum | undefined;

/** How to find equal values; both types must be comparable. Values are not null. */
export function equalValueIn(fromOid: number, toOid: number): EqualValue {
  if (fromOid === toOid) return (datum) => datum;
  const there = findCast(fromOid, toOid, "assignment")?.convert;
  const back = findCast(toOid, fromOid, "assignment")?.convert;
  const compare = comparatorFor(fromOid);
  return (datum, context) => {
    try {
      const value = there === undefined ? datum : there(datum, context);
      // What was rounded or cut on the way is not equal.
      const again = back === undefined ? value : back(value, context);
      return compare(datum, again) === 0 ? value : undefined;
    } catch (error) {
      if (isSqlError(error)) return undefined;
      throw error;
    }
  };
}
