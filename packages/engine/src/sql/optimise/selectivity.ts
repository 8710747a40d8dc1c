import type { Call, Expression, InList } from "#sql/bind/expression.ts";
import { withoutWidening } from "#sql/bind/widening.ts";
import type { Datum } from "#sql/types/datum.ts";
import { conjunctsOf, isBundle } from "./conjuncts.ts";
import { onlySlot } from "./expression-facts.ts";
import { impliedBounds } from "./implied-bounds.ts";
import { furtherBoundsMax, keyComparison, type KeyComparison } from "./key-comparisons.ts";
import type { KeyParts } from "./key-parts.ts";
import { knownItems, knownValue, type KnownRun } from "./known-values.ts";
import type { ValueShares } from "./value-shares.ts";

/** Shares of rows where nothing is known; as in most systems, crude but in the right order. */
export const guessedShare = {
  equality: 0.005,
  range: 1 / 3,
  bothBounds: 0.05,
  nulls: 0.01,
  otherCondition: 0.25,
} as const;

/** How many elements an array that is not known yet is taken to have. */
export const arrayLengthGuess = 10;

/** Of a longer list, the items are taken to be like any other value. */
const lookedUpItemsMax = 1_000;

/** The row that conditions are over. */
export interface KnownColumns {
  /** Undefined: no statistics tell of the slot. */
  sharesOf(slot: number): ValueShares | undefined;
  /** The share of rows in which an outer join has made it null. */
  unmatchedShareOf(slot: number): number;
  typeOf(slot: number): number | undefined;
}

/** An end of a range, as a condition or a key constraint has it. */
export interface RangeEnd {
  readonly value: Expression;
  readonly inclusive: boolean;
}

interface Range {
  readonly shares: ValueShares;
  lowers?: RangeEnd[];
  uppers?: RangeEnd[];
}

/** The share of rows that satisfy a condition. Different columns are taken to have nothing to do with each other. */
export function selectivity(
  condition: Expression | undefined,
  columns: KnownColumns,
  run: KnownRun,
): number {
  const parts: KeyParts = { idOf: slotOf, typeOf: (slot) => columns.typeOf(slot) };
  const ranges = new Map<number, Range>();
  let share = 1;
  for (const one of conjunctsOf(condition)) {
    // Those of its form that stand beside it speak for it.
    if (isBundle(one)) continue;
    if (one.kind === "in" && one.items.length > lookedUpItemsMax) {
      share *= longListShare(one, columns);
      continue;
    }
    const slot = onlySlot(one);
    const shares = slot === undefined ? undefined : columns.sharesOf(slot);
    if (one.kind === "nullTest" && slot !== undefined && slotOf(one.arg) === slot) {
      const own = shares?.nulls ?? guessedShare.nulls;
      const nulls = own + (1 - own) * columns.unmatchedShareOf(slot);
      share *= one.negated ? 1 - nulls : nulls;
      continue;
    }
    const excluded = shares?.hasValues === true ? excludedValues(one, parts) : undefined;
    if (shares !== undefined && excluded !== undefined) {
      share *= 1 - shares.nulls - listShare(excluded, shares, run);
      continue;
    }
    const comparisons = shares?.hasValues === true ? closeComparisons(one, parts) : [];
    if (shares === undefined || comparisons.length === 0) {
      share *= (shares && testedShare(one, shares, run)) ?? ofParts(one, columns, run);
      continue;
    }
    for (const comparison of comparisons) {
      if (!addEnd(ranges, comparison, shares)) share *= listShare(comparison, shares, run);
    }
  }
  for (const { shares, lowers = [undefined], uppers = [undefined] } of ranges.values()) {
    share *= tightestShare(shares, lowers, uppers, run) ?? guessedRange(lowers[0], uppers[0]);
  }
  return share;
}

/** What the condition says of a column. A bound of another type is near enough to stand for it; those of an OR are not. */
function closeComparisons(condition: Expression, parts: KeyParts): readonly KeyComparison[] {
  const exact = keyComparison(condition, parts);
  if (exact !== undefined) return [exact];
  const isBound = condition.kind === "call" && /^[<>]=?$/.test(condition.fn.name);
  return isBound ? impliedBounds(condition, parts) : [];
}

/** The list of `NOT IN` or `<> ALL`, in the type of its column. */
function excludedValues(condition: Expression, parts: KeyParts): KeyComparison | undefined {
  if (condition.kind === "in" && condition.negated) {
    return keyComparison({ ...condition, negated: false }, parts);
  }
  if (condition.kind !== "arrayComparison" || condition.quantifier !== "all") return undefined;
  if (condition.operator.name !== "<>") return undefined;
  const operator = { ...condition.operator, name: "=" };
  return keyComparison({ ...condition, operator, quantifier: "any" }, parts);
}

/** Of the range within all of these ends. Undefined if no pair of them is known. */
export function tightestShare(
  shares: ValueShares,
  lowers: readonly (RangeEnd | undefined)[],
  uppers: readonly (RangeEnd | undefined)[],
  run: KnownRun,
): number | undefined {
  const known = lowers.flatMap((lower) =>
    uppers.flatMap((upper) => rangeShare(shares, lower, upper, run) ?? []),
  );
  return known.length === 0 ? undefined : Math.min(...known);
}

/** Undefined if the value of an end is not known. */
function rangeShare(
  shares: ValueShares,
  lower: RangeEnd | undefined,
  upper: RangeEnd | undefined,
  run: KnownRun,
): number | undefined {
  const [from, to] = [lower, upper].map((end) => {
    const value = end && knownValue(end.value, run);
    return end === undefined || value === undefined ? undefined : { ...end, value };
  });
  if ((lower !== undefined && from === undefined) || (upper !== undefined && to === undefined)) {
    return undefined;
  }
  return shares.between(from, to);
}

export function guessedRange(lower: object | undefined, upper: object | undefined): number {
  if (lower === undefined && upper === undefined) return 1;
  return lower !== undefined && upper !== undefined ? guessedShare.bothBounds : guessedShare.range;
}

export function isEquality(condition: Expression): boolean {
  return condition.kind === "call" && condition.syntax === "operator" && condition.fn.name === "=";
}

/** The column whose values the expression has, or ones that compare like them. */
export function slotOf(expression: Expression): number | undefined {
  const inner = withoutWidening(expression);
  return inner.kind === "column" ? inner.slot : undefined;
}

/** Two ends of one column are no independent conditions. False: the comparison is no end of a range. */
function addEnd(
  ranges: Map<number, Range>,
  { columnId: slot, operator, values: [value] }: KeyComparison,
  shares: ValueShares,
): boolean {
  const isLower = operator === ">" || operator === ">=";
  if ((!isLower && operator !== "<" && operator !== "<=") || value === undefined) return false;
  const range = ranges.get(slot) ?? { shares };
  const ends = (range[isLower ? "lowers" : "uppers"] ??= []);
  if (ends.length < furtherBoundsMax) ends.push({ value, inclusive: operator.endsWith("=") });
  ranges.set(slot, range);
  return true;
}

function listShare(
  { operator, values }: KeyComparison,
  shares: ValueShares,
  run: KnownRun,
): number {
  const [first] = values;
  const items =
    operator === "any" && first !== undefined
      ? knownItems(first, run)
      : values.map((value) => knownValue(value, run));
  return itemsShare(items, shares);
}

/** Without a look at its items, of which there may be millions. */
function longListShare(list: InList, columns: KnownColumns): number {
  const slot = slotOf(list.arg);
  const shares = slot === undefined ? undefined : columns.sharesOf(slot);
  if (shares?.hasValues !== true) return guessOf(list);
  const share = Math.min(list.items.length * shares.equalTo(undefined), 1 - shares.nulls);
  return list.negated ? 1 - shares.nulls - share : share;
}

/** Undefined stands for an array, or an item, that is not known. */
export function itemsShare(
  items: readonly (Datum | undefined)[] | undefined,
  shares: ValueShares,
): number {
  const share =
    items === undefined || items.length > lookedUpItemsMax
      ? (items?.length ?? arrayLengthGuess) * shares.equalTo(undefined)
      : items.reduce<number>((sum, item) => sum + shares.equalTo(item), 0);
  return Math.min(share, 1 - shares.nulls);
}

/** For a condition on one column that is no plain comparison. Undefined: its statistics do not help. */
function testedShare(
  condition: Expression,
  shares: ValueShares,
  run: KnownRun,
): number | undefined {
  if (!shares.hasValues || condition.kind !== "call") return undefined;
  let isKnown = true;
  const test = (value: Datum): boolean => {
    const result = isKnown ? knownValue(condition, run, value) : undefined;
    isKnown = result !== undefined;
    return result === true;
  };
  const share = shares.where(test, guessOf(condition));
  return isKnown ? share : undefined;
}

function ofParts(condition: Expression, columns: KnownColumns, run: KnownRun): number {
  if (condition.kind === "not") return 1 - selectivity(condition.arg, columns, run);
  if (condition.kind === "booleanTest" && condition.negated) {
    return 1 - selectivity({ ...condition, negated: false }, columns, run);
  }
  if (condition.kind === "distinct") {
    const { left, right, equals: fn, negated, result } = condition;
    const equality: Call = { kind: "call", fn, args: [left, right], syntax: "operator", result };
    const share = selectivity(equality, columns, run);
    return negated ? share : 1 - share;
  }
  if (condition.kind !== "or") return guessOf(condition);
  const missed = condition.args.map((arg) => 1 - selectivity(arg, columns, run));
  return 1 - missed.reduce((all, one) => all * one, 1);
}

function guessOf(condition: Expression): number {
  if (isEquality(condition)) return guessedShare.equality;
  switch (condition.kind) {
    case "constant":
      return condition.value === true ? 1 : 0;
    case "in":
      return condition.negated ? 0.9 : Math.min(1, guessedShare.equality * condition.items.length);
    case "nullTest":
      return condition.negated ? 1 - guessedShare.nulls : guessedShare.nulls;
    case "call":
      return ["<", "<=", ">", ">="].includes(condition.fn.name)
        ? guessedShare.range
        : guessedShare.otherCondition;
    default:
      return guessedShare.otherCondition;
  }
}
