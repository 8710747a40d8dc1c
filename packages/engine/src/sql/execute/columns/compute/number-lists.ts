import type { Expression } from "#sql/bind/expression.ts";
import type { Selection } from "#sql/execute/columns/selection.ts";
import { isFixed, isMembership } from "#sql/execute/compile-membership.ts";
import { isInteger, oids } from "#sql/types/builtin-types.ts";
import { SqlArray, type Datum } from "#sql/types/datum.ts";
import { exactNumber } from "./comparisons.ts";
import type { ScaledNumbers } from "./scaled-numbers.ts";

/** The set is made in one go. */
const itemsMax = 5_000;

const timeTypes: readonly number[] = [oids.date, oids.timestamp, oids.timestamptz];

/** `IN`, `NOT IN`, `= ANY` or `<> ALL` of integers, dates or timestamps. */
export interface ListTest {
  readonly arg: Expression;
  /** The items, or one array of them. They are the same for all rows. */
  readonly values: readonly Expression[];
  readonly negated: boolean;
}

export function asListTest(condition: Expression): ListTest | undefined {
  const areAlike = ([one = 0, other = 0]: readonly number[]): boolean =>
    (isInteger(one) && isInteger(other)) || (one === other && timeTypes.includes(one));
  if (condition.kind === "in") {
    const { arg, items, negated, equals } = condition;
    const fits = areAlike(equals.argTypes) && items.length <= itemsMax && items.every(isFixed);
    return fits ? { arg, values: items, negated } : undefined;
  }
  if (condition.kind !== "arrayComparison" || !isMembership(condition)) return undefined;
  const { left, array, operator, quantifier } = condition;
  const isPlain = array.kind === "constant" || array.kind === "parameter";
  return isPlain && areAlike(operator.argTypes)
    ? { arg: left, values: [array], negated: quantifier === "all" }
    : undefined;
}

export class NumberList {
  readonly #numbers = new Set<number>();
  #least = Infinity;
  #greatest = -Infinity;
  #hasNull = false;

  /** Of the `values` of a test. Undefined if there are no items or too many, or no double stands for one. */
  static of(values: readonly Datum[]): NumberList | undefined {
    const [first] = values;
    if (first instanceof SqlArray && first.itemCount > itemsMax) return undefined;
    const items = first instanceof SqlArray ? first.items : values;
    const list = new NumberList();
    return items.length > 0 && items.every((item) => list.#add(item)) ? list : undefined;
  }

  /** Leaves the rows whose number is among the items, or those of which it is sure that it is not. */
  keep({ values, nulls }: ScaledNumbers, selection: Selection, negated: boolean): void {
    if (negated && this.#hasNull) selection.count = 0;
    if (nulls !== undefined) selection.keepWhere(nulls, "zero");
    const { rows, count } = selection;
    const [numbers, least, greatest] = [this.#numbers, this.#least, this.#greatest];
    let kept = 0;
    for (let at = 0; at < count; at++) {
      const row = rows[at] ?? 0;
      const value = values[row] ?? 0;
      rows[kept] = row;
      kept += +((value >= least && value <= greatest && numbers.has(value)) !== negated);
    }
    selection.count = kept;
  }

  #add(item: Datum): boolean {
    if (item === null) return (this.#hasNull = true);
    const number = exactNumber(item);
    if (number === undefined) return false;
    this.#numbers.add(number);
    this.#least = Math.min(this.#least, number);
    this.#greatest = Math.max(this.#greatest, number);
    return true;
  }
}
