import { oids } from "#sql/types/builtin-types.ts";
import { comparatorFor, hashKeyFor } from "#sql/types/compare.ts";
import type { Datum } from "#sql/types/datum.ts";
import { claimOf, type Among, type Bound, type Claim } from "./claims.ts";
import type { Expression } from "./expression.ts";
import { sameExpression } from "./expression-walk.ts";
import { hasSame } from "./same-items.ts";

/**
 * Whether a condition is true of every row of which all the given ones are. It says no when in doubt: a partial index is
 * then left alone.
 */
export function isImplied(wanted: Expression, given: readonly Expression[]): boolean {
  return hasSame(given, wanted) || follows(claimOf(wanted), given.map(claimOf).flatMap(allParts));
}

function allParts(claim: Claim): readonly Claim[] {
  return claim.kind === "and" ? claim.parts.flatMap(allParts) : [claim];
}

function follows(wanted: Claim, given: readonly Claim[]): boolean {
  if (wanted.kind === "and") return wanted.parts.every((part) => follows(part, given));
  if (wanted.kind === "or" && wanted.parts.some((part) => follows(part, given))) return true;
  // `a NOT IN (0, 9)` from `a > 0 AND a < 9`.
  if (wanted.kind === "among" && wanted.negated) {
    const known = given.filter((one) => isComparable(one, wanted));
    if (wanted.values.every((value) => known.some((one) => !holdsFor(one, value)))) return true;
  }
  return given.some((one) => implies(one, wanted));
}

function implies(given: Claim, wanted: Claim): boolean {
  if (given.kind === "or") return given.parts.every((part) => follows(wanted, allParts(part)));
  switch (wanted.kind) {
    case "or":
      // `a = 1 OR a = 2` from `a IN (1, 2)`.
      if (given.kind !== "among" || given.negated || given.values.length < 2) return false;
      return given.values.every((value) => follows(wanted, [{ ...given, values: [value] }]));
    case "null":
      if (wanted.negated) return needsValue(given, wanted.of);
      return given.kind === "null" && !given.negated && sameExpression(given.of, wanted.of);
    case "opaque":
      if (given.kind !== "opaque" || given.value !== wanted.value) return false;
      return sameExpression(given.of, wanted.of);
    case "among":
    case "bound":
      if (!isComparable(given, wanted)) return false;
      if (given.kind === "bound") return wanted.kind === "bound" && isTighter(given, wanted);
      return !given.negated && given.values.every((value) => holdsFor(wanted, value));
    case "and":
      return false;
  }
}

function isComparable(one: Claim, other: Among | Bound): one is Among | Bound {
  if (one.kind !== "among" && one.kind !== "bound") return false;
  return one.typeOid === other.typeOid && sameExpression(one.of, other.of);
}

const valueSets = new WeakMap<Among, ReadonlySet<unknown>>();

function holdsFor(claim: Among | Bound, value: Datum): boolean {
  if (claim.kind === "bound") {
    const beyond = distanceWithin(claim, value);
    return beyond > 0 || (beyond === 0 && claim.inclusive);
  }
  const keyOf = claim.typeOid === oids.int8 ? String : hashKeyFor(claim.typeOid);
  const keys = valueSets.getOrInsertComputed(
    claim,
    () => new Set(claim.values.map((one) => keyOf(one))),
  );
  return keys.has(keyOf(value)) !== claim.negated;
}

function isTighter(given: Bound, wanted: Bound): boolean {
  if (given.side !== wanted.side) return false;
  const beyond = distanceWithin(wanted, given.value);
  return beyond > 0 || (beyond === 0 && (wanted.inclusive || !given.inclusive));
}

/** Positive for a value on the bound's inner side, 0 for its own. */
function distanceWithin({ typeOid, value: end, side }: Bound, value: Datum): number {
  const widened = (one: Datum) =>
    typeof one === "number" && typeOid === oids.int8 ? BigInt(one) : one;
  const order = comparatorFor(typeOid)(widened(value), widened(end));
  return side === "lower" ? order : -order;
}

/** Whether the claim never holds where this expression is null. */
function needsValue(claim: Claim, expression: Expression): boolean {
  if ("parts" in claim || (claim.kind === "null" && !claim.negated)) return false;
  const { of } = claim;
  // `x = ANY (a)` is false for an empty array, whatever x is.
  const isAny = claim.kind === "opaque" && claim.value && of.kind === "arrayComparison";
  return isNullWith(isAny && of.quantifier === "any" ? of.left : of, expression);
}

/** Whether one is null wherever the other is. False would not do: NOT makes it true. */
function isNullWith(one: Expression, other: Expression): boolean {
  if (sameExpression(one, other)) return true;
  if (one.kind === "not" || one.kind === "in") return isNullWith(one.arg, other);
  return one.kind === "call" && one.fn.strict && one.args.some((arg) => isNullWith(arg, other));
}
