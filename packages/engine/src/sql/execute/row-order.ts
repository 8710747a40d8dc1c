import type { SortKey } from "#sql/bind/expression.ts";
import { comparatorFor } from "#sql/types/compare.ts";
import { oids } from "#sql/types/builtin-types.ts";
import type { Datum, Row } from "#sql/types/datum.ts";

/** A slot that rows are sorted by. */
export interface SlotKey extends Omit<SortKey, "expression"> {
  readonly slot: number;
  readonly typeOid: number;
}

export interface SlotOrder {
  readonly compare: (left: Row, right: Row) => number;
  /**
   * Of two rows, the one with the smaller number comes first, and equal numbers say nothing. Undefined where the first
   * key's type has none.
   */
  readonly numberOf: ((row: Row) => number) | undefined;
}

export function slotKey({ expression, descending, nullsFirst }: SortKey, slot: number): SlotKey {
  return { slot, typeOid: expression.result.type.oid, descending, nullsFirst };
}

export function slotOrder(keys: readonly SlotKey[]): SlotOrder {
  return { compare: comparatorOf(keys), numberOf: orderNumber(keys) };
}

/** Orders rows of sort keys (one slot per key). */
export function rowOrder(keys: readonly SortKey[]): SlotOrder["compare"] {
  return comparatorOf(keys.map(slotKey));
}

function comparatorOf(keys: readonly SlotKey[]): SlotOrder["compare"] {
  const parts = keys.map((key) => ({
    slot: key.slot,
    compare: comparatorFor(key.typeOid),
    sign: key.descending ? -1 : 1,
    nullSign: key.nullsFirst ? -1 : 1,
  }));
  return (left, right) => {
    for (const part of parts) {
      const a = left[part.slot] ?? null;
      const b = right[part.slot] ?? null;
      if (a === null || b === null) {
        if (a === b) continue;
        return a === null ? part.nullSign : -part.nullSign;
      }
      const order = part.compare(a, b);
      if (order !== 0) return order * part.sign;
    }
    return 0;
  };
}

/** Types whose values are numbers, whole or not, and stand in the order of these. */
const numberTypes: ReadonlySet<number> = new Set([
  oids.int2,
  oids.int4,
  oids.int8,
  oids.float4,
  oids.float8,
  oids.date,
  oids.timestamp,
  oids.timestamptz,
]);

function orderNumber([first]: readonly SlotKey[]): SlotOrder["numberOf"] {
  if (first === undefined || !numberTypes.has(first.typeOid)) return undefined;
  const { slot } = first;
  const sign = first.descending ? -1 : 1;
  const ofNull = first.nullsFirst ? -Infinity : Infinity;
  return (row) => {
    const datum = row[slot] ?? null;
    if (datum === null) return ofNull;
    const number = Number(datum);
    // NaN comes after all numbers.
    return sign * (Number.isNaN(number) ? Infinity : number);
  };
}

/** Orders the values of one key. */
export function datumOrder(key: SlotKey): (left: Datum, right: Datum) => number {
  const compare = comparatorFor(key.typeOid);
  const [sign, nullSign] = [key.descending ? -1 : 1, key.nullsFirst ? -1 : 1];
  return (left, right) => {
    if (left !== null && right !== null) return sign * compare(left, right);
    return left === right ? 0 : left === null ? nullSign : -nullSign;
  };
}
