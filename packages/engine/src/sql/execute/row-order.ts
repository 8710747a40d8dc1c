import type { SortKey } from "#sql/bind/expression.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { comparatorFor } from "#sql/types/compare.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import { hasFixedNumbers, orderNumbersFor, type OrderNumbers } from "#sql/types/order-numbers.ts";

/** A slot that rows are sorted by. */
export interface SlotKey extends Omit<SortKey, "expression"> {
  readonly slot: number;
  readonly typeOid: number;
}

export interface SlotOrder {
  readonly compare: (left: Row, right: Row) => number;
  /** Makes them for each sort. Undefined where the first key's type has none. */
  readonly newNumbers: (() => OrderNumbers<Row>) | undefined;
}

export function slotKey({ expression, descending, nullsFirst }: SortKey, slot: number): SlotKey {
  return { slot, typeOid: expression.result.type.oid, descending, nullsFirst };
}

export function slotOrder(keys: readonly SlotKey[]): SlotOrder {
  return { compare: comparatorOf(keys), newNumbers: rowNumbersFor(keys) };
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

function rowNumbersFor([first, second]: readonly SlotKey[]): SlotOrder["newNumbers"] {
  const ofFirst = keyNumbersFor(first);
  const ofSecond = wholeTypes.has(first?.typeOid ?? 0) ? keyNumbersFor(second) : undefined;
  const isFixed = second !== undefined && hasFixedNumbers(second.typeOid);
  return ofFirst && ofSecond && isFixed ? () => new PairNumbers(ofFirst(), ofSecond()) : ofFirst;
}

function keyNumbersFor(key: SlotKey | undefined): SlotOrder["newNumbers"] {
  const newNumbers = key && orderNumbersFor(key.typeOid);
  return key && newNumbers && (() => new RowNumbers(key, newNumbers()));
}

const wholeTypes: ReadonlySet<number> = new Set([oids.int2, oids.int4, oids.int8, oids.date]);

/** Between two whole numbers there is room for a second key, as for the order within a group or a partition. */
class PairNumbers implements OrderNumbers<Row> {
  readonly #whole: OrderNumbers<Row>;
  readonly #fraction: OrderNumbers<Row>;
  #min = Infinity;
  #max = -Infinity;

  /** Neither has anything to learn. */
  constructor(whole: OrderNumbers<Row>, fraction: OrderNumbers<Row>) {
    this.#whole = whole;
    this.#fraction = fraction;
  }

  learn(row: Row): void {
    const number = this.#fraction.numberOf(row);
    if (!Number.isFinite(number)) return;
    this.#min = Math.min(this.#min, number);
    this.#max = Math.max(this.#max, number);
  }

  numberOf(row: Row): number {
    const whole = this.#whole.numberOf(row);
    const width = this.#max - this.#min;
    if (!(width > 0 && width < Infinity)) return whole;
    const share = (this.#fraction.numberOf(row) - this.#min) / width;
    // Where integers are so large that several have one number, less than a half is rounded away.
    return whole + Math.min(Math.max(share, 0), 1) / 4;
  }
}

class RowNumbers implements OrderNumbers<Row> {
  readonly #key: SlotKey;
  readonly #numbers: OrderNumbers;

  constructor(key: SlotKey, numbers: OrderNumbers) {
    this.#key = key;
    this.#numbers = numbers;
  }

  learn(row: Row): void {
    const datum = row[this.#key.slot] ?? null;
    if (datum !== null) this.#numbers.learn(datum);
  }

  numberOf(row: Row): number {
    const { slot, descending, nullsFirst } = this.#key;
    const datum = row[slot] ?? null;
    if (datum === null) return nullsFirst ? -Infinity : Infinity;
    const number = this.#numbers.numberOf(datum);
    return descending ? -number : number;
  }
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
