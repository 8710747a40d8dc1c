import { oids } from "./builtin-types.ts";
import { dateToTimestamp, timestampToTimestamptz } from "./cast-table.ts";
import type { Datum } from "./datum.ts";
import type { EvalContext, Volatility } from "./function.ts";

export type Conversion = (datum: Datum, context: EvalContext) => Datum;

/**
 * How values of two types are compared: as those of the wider one. Values are not null. Different ones may become equal, as two
 * readings do that the change to summer time makes one instant.
 */
export interface CommonOrder {
  readonly typeOid: number;
  readonly fromLeft: Conversion;
  readonly fromRight: Conversion;
  readonly volatility: Volatility;
}

/** From narrow to wide. */
const families: readonly (readonly number[])[] = [
  [oids.float4, oids.float8],
  [oids.date, oids.timestamp, oids.timestamptz],
];

/** For two different types of floats, or of dates and timestamps. */
export function commonOrder(leftOid: number, rightOid: number): CommonOrder | undefined {
  const family = families.find((one) => one.includes(leftOid) && one.includes(rightOid));
  const typeOid = family?.findLast((oid) => oid === leftOid || oid === rightOid);
  if (typeOid === undefined || leftOid === rightOid) return undefined;
  return {
    typeOid,
    fromLeft: conversion(leftOid, typeOid),
    fromRight: conversion(rightOid, typeOid),
    volatility: typeOid === oids.timestamptz ? "stable" : "immutable",
  };
}

function conversion(from: number, to: number): Conversion {
  if (from === to || to === oids.float8) return (datum) => datum;
  const local = (datum: Datum): bigint =>
    from === oids.date ? clampedTimestamp(Number(datum)) : (datum as bigint);
  return to === oids.timestamp
    ? local
    : (datum, context) => timestampToTimestamptz(local(datum), context);
}

const beyondTimestamps = 2n ** 63n - 2n;

/** Dates reach further than timestamps; those compare as beyond every finite timestamp. */
function clampedTimestamp(day: number): bigint {
  if (Number.isFinite(day) && day > 106_751_983) return beyondTimestamps;
  return dateToTimestamp(day);
}
