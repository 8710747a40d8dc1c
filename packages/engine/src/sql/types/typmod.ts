import type { Datum } from "./datum.ts";
import { getType } from "./type.ts";

/** Fits a value, which may be null, to a type modifier. */
export type TypmodCoercion = (datum: Datum) => Datum;

/**
 * What a modifier does to values of its type: varchar(n), char(n), numeric(p, s), timestamp(p),
 * interval fields. Undefined when there is nothing to do. An explicit cast cuts long text; any
 * other coercion refuses it (22001) unless only spaces are lost.
 */
export function typmodCoercion(
  typeOid: number,
  typmod: number,
  explicit: boolean,
): TypmodCoercion | undefined {
  const fit = typmod < 0 ? undefined : getType(typeOid).modifier?.fit(typmod, explicit);
  if (fit === undefined) return undefined;
  return (datum) => (datum === null ? null : fit(datum));
}

/** Applies a modifier to a value that has been read without it. A text that is too long is an error. */
export function fitted(typeOid: number, typmod: number, datum: Datum): Datum {
  const fit = typmod < 0 ? undefined : getType(typeOid).modifier?.fit(typmod, false);
  return fit === undefined ? datum : fit(datum);
}
