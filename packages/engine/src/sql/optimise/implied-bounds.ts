import type { Call, Expression, Or, RowComparison } from "#sql/bind/expression.ts";
import { sameExpression } from "#sql/bind/expression-walk.ts";
import { isVolatile } from "#sql/bind/volatility.ts";
import { endOfNetwork } from "#sql/types/builtin/inet.ts";
import { isInteger, oids } from "#sql/types/builtin-types.ts";
import type { Datum } from "#sql/types/datum.ts";
import { conjunctsOf } from "./conjuncts.ts";
import { sourceOf } from "./converted-columns.ts";
import { isTooDeepToRepeat, readsOnly } from "./expression-facts.ts";
import { commuted, isComparison, keyComparison, keyValue } from "./key-comparisons.ts";
import type { FurtherPart, KeyComparison } from "./key-comparisons.ts";
import { asFunction, converted, nearBound, type Side } from "./key-conversions.ts";
import type { KeyParts } from "./key-parts.ts";
import { isFixed } from "./row-counts.ts";
import { patternTest, prefixRange, type PatternTest } from "./text-prefixes.ts";

/** A key of more columns than this is not paged through by hand. */
export const pagingAlternativesMax = 8;

/** Invariant: each row that satisfies the condition has this part of its key at the value or on the inner side of it. */
interface Bound {
  readonly columnId: number;
  readonly side: Side;
  readonly value: Expression;
  /** No such row is at the value. */
  readonly isStrict?: boolean;
  /** Each such row keeps to all bounds of one of these lists. */
  readonly alternatives?: readonly (readonly Bound[])[];
}

export const sidesOf: Readonly<Record<string, readonly Side[]>> = {
  "=": ["lower", "upper"],
  ">": ["lower"],
  ">=": ["lower"],
  "<": ["upper"],
  "<=": ["upper"],
};

/**
 * Bounds that follow from a condition which no index answers exactly. They narrow what is read; the condition still
 * decides about each row. Its values are thus computed twice, which rules out volatile ones.
 */
export function impliedBounds(condition: Expression, parts: KeyParts): readonly KeyComparison[] {
  const bounds = boundsOf(condition, parts);
  if (bounds.length === 0 || !mayComputeTwice(condition)) return [];
  return bounds.map(asComparison);
}

function mayComputeTwice(condition: Expression): boolean {
  return !isVolatile(condition) && !isTooDeepToRepeat(condition);
}

function asComparison(bound: Bound): KeyComparison {
  return {
    columnId: bound.columnId,
    operator: bound.side === "lower" ? ">=" : "<=",
    values: [bound.value],
    condition: undefined,
    continuedIn: (further) => continuation(bound, further),
  };
}

/** Further parts of the key matter only to the alternatives that may be at the bound in all parts so far. */
function continuation(first: Bound, further: readonly FurtherPart[]): readonly Expression[] {
  const values: Expression[] = [];
  const otherSide = first.side === "lower" ? "upper" : "lower";
  let open = first.alternatives ?? [];
  let before: Pick<Bound, "columnId" | "side"> = first;
  for (const { columnId, isTurned } of further) {
    open = open.filter(
      (bounds) => boundOn(bounds, before.columnId, before.side)?.isStrict !== true,
    );
    const side = isTurned ? otherSide : first.side;
    const value = commonValue(open, columnId, side);
    if (value === undefined) break;
    values.push(value);
    before = { columnId, side };
  }
  return values;
}

function boundOn(bounds: readonly Bound[], columnId: number, side: Side): Bound | undefined {
  return bounds.find((one) => one.columnId === columnId && one.side === side);
}

function boundsOf(condition: Expression, parts: KeyParts): readonly Bound[] {
  switch (condition.kind) {
    case "call": {
      const test = patternTest(condition);
      if (test !== undefined) return ofPattern(test, parts);
      return condition.syntax === "operator" ? ofOperator(condition, parts) : [];
    }
    case "rowComparison":
      return ofRows(condition, parts);
    case "or":
      return ofAlternatives(condition, parts);
    default:
      return [];
  }
}

/** `created_at > now()`, where the column has no zone, and `id > $1`, where the parameter is wider than the column. */
function ofOperator({ fn, args: [left, right] }: Call, parts: KeyParts): readonly Bound[] {
  if (left === undefined || right === undefined) return [];
  if (fn.name === "<<" || fn.name === "<<=") return ofNetwork(left, right, parts);
  if (fn.name === ">>" || fn.name === ">>=") return ofNetwork(right, left, parts);
  return ofPair(left, fn.name, right, parts);
}

/** `address << '10.0.3.0/24'`. */
function ofNetwork(address: Expression, network: Expression, parts: KeyParts): readonly Bound[] {
  const columnId = address.result.type.category === "I" ? parts.idOf(address) : undefined;
  const typeOid = columnId === undefined ? undefined : parts.typeOf(columnId);
  if (columnId === undefined || typeOid === undefined || !readsOnly(network, () => false))
    return [];
  return (["lower", "upper"] as const).map((side) => {
    const call = converted(network, typeOid, (datum) =>
      typeof datum === "string" ? endOfNetwork(datum, side === "upper") : null,
    );
    const name = side === "lower" ? "network_start" : "network_end";
    return { columnId, side, value: asFunction(name, call) };
  });
}

function ofPattern(test: PatternTest, parts: KeyParts): readonly Bound[] {
  const columnId = parts.idOf(test.text);
  const typeOid = columnId === undefined ? undefined : parts.typeOf(columnId);
  if (columnId === undefined || (typeOid !== oids.text && typeOid !== oids.varchar)) return [];
  return (["lower", "upper"] as const).flatMap((side) => {
    const value = boundOfPattern(test, side);
    return value === undefined ? [] : [{ columnId, side, value }];
  });
}

function boundOfPattern(
  { pattern, hasPrefix, prefixOf }: PatternTest,
  side: Side,
): Expression | undefined {
  const boundOf = (value: Datum): string | null => {
    const range = typeof value === "string" ? prefixRange(prefixOf(value)) : undefined;
    return (side === "lower" ? range?.start : range?.end) ?? null;
  };
  if (pattern.kind === "constant") {
    const value = boundOf(pattern.value);
    return value === null ? undefined : { ...pattern, value };
  }
  if (!hasPrefix) return undefined;
  const name = side === "lower" ? "prefix_start" : "prefix_end";
  return asFunction(name, converted(pattern, oids.text, boundOf));
}

/** `(a, b) > (1, 2)` has `a >= 1`, and means `a > 1 OR (a = 1 AND b > 2)`. */
function ofRows({ left, operator, right }: RowComparison, parts: KeyParts): readonly Bound[] {
  const ofPlace = (at: number, comparison: string): readonly Bound[] => {
    const [one, other] = [left[at], right[at]];
    return one && other ? ofPair(one, comparison, other, parts) : [];
  };
  if (operator === "<>") return [];
  if (operator === "=") return ofPlace(0, operator);
  const strict = operator.charAt(0);
  const alternatives: (readonly Bound[])[] = [];
  let before: readonly Bound[] = [];
  for (let at = 0; at < Math.min(left.length, pagingAlternativesMax); at++) {
    alternatives.push([...before, ...ofPlace(at, strict)]);
    before = [...before, ...ofPlace(at, `${strict}=`)];
  }
  // This one is for equal rows, and for those that differ only in further places.
  alternatives.push(before);
  return ofPlace(0, `${strict}=`).map((bound) => ({ ...bound, alternatives }));
}

function ofPair(
  left: Expression,
  operator: string,
  right: Expression,
  parts: KeyParts,
): readonly Bound[] {
  if (!isComparison(operator)) return [];
  const bounds = ofColumn(left, operator, right, parts);
  return bounds.length > 0 ? bounds : ofColumn(right, commuted[operator], left, parts);
}

function ofColumn(
  column: Expression,
  operator: string,
  other: Expression,
  parts: KeyParts,
): readonly Bound[] {
  const columnId = parts.idOf(column);
  if (columnId === undefined) return ofConverted(column, operator, other, parts);
  const typeOid = parts.typeOf(columnId);
  if (typeOid === undefined || !readsOnly(other, () => false)) return [];
  return (sidesOf[operator] ?? []).flatMap((side) => {
    const exact = keyValue(other, parts, columnId);
    const value = exact ?? nearBound(other, typeOid, side);
    const isStrict = exact !== undefined && !operator.endsWith("=");
    return value === undefined ? [] : [{ columnId, side, value, isStrict }];
  });
}

/** `created_at::date = '2026-03-01'`. */
function ofConverted(
  made: Expression,
  operator: string,
  other: Expression,
  parts: KeyParts,
): readonly Bound[] {
  const found = made.kind === "call" ? sourceOf(made) : undefined;
  if (found === undefined) return [];
  // No estimate knows the value of a subquery or of an outer row, and `price > (SELECT avg(price) …)` mostly holds for many rows.
  const isOneKey = operator === "=" && isInteger(found.source.result.type.oid);
  if (!isOneKey && !isFixed(other)) return [];
  const { oid } = made.result.type;
  return (sidesOf[operator] ?? []).flatMap((side) => {
    const value = other.result.type.oid === oid ? other : nearBound(other, oid, side);
    const bound = value && found.boundOf(value, side);
    return bound ? ofColumn(found.source, side === "lower" ? ">=" : "<=", bound, parts) : [];
  });
}

/**
 * `a > 1 OR (a = 1 AND b > 2)`, the same page written out. Alternatives that are all closed at both ends get no bounds
 * here: much may lie between them, and `match-alternatives` reads each by itself.
 */
function ofAlternatives({ args }: Or, parts: KeyParts): readonly Bound[] {
  if (args.length > pagingAlternativesMax) return [];
  const alternatives = args.map((arg) => ofAll(conjunctsOf(arg), parts));
  const common = commonBounds(alternatives, alternatives[0] ?? []);
  return common.filter(
    ({ columnId, side }) => !common.some((one) => one.columnId === columnId && one.side !== side),
  );
}

/** `a >= 1 AND (a > 1 OR b > 2)` is that page, too. Its second alternative needs the bound beside it. */
function besideAlternatives(conditions: readonly Expression[], parts: KeyParts): readonly Bound[] {
  if (conditions.length > pagingAlternativesMax) return [];
  const isChoice = (one: Expression): one is Or => one.kind === "or";
  const short = conditions.filter(
    (one) => !isChoice(one) || one.args.length <= pagingAlternativesMax,
  );
  if (!short.some(isChoice)) return [];
  const steady = short.filter(mayComputeTwice);
  const beside = ofAll(
    steady.filter((one) => !isChoice(one)),
    parts,
  );
  return steady.filter(isChoice).flatMap(({ args }) => {
    const own = args.map((arg) => ofAll(conjunctsOf(arg), parts));
    const lacking = beside.filter(({ columnId, side }) => {
      const count = own.filter((bounds) => boundOn(bounds, columnId, side) !== undefined).length;
      return count > 0 && count < own.length;
    });
    return commonBounds(
      own.map((bounds) => [...bounds, ...lacking]),
      lacking,
    );
  });
}

function ofAll(conditions: readonly Expression[], parts: KeyParts): readonly Bound[] {
  return conditions.flatMap((one) => boundsOf(one, parts));
}

/** What the alternatives have in common on the columns and sides of `wanted`. */
function commonBounds(
  alternatives: readonly (readonly Bound[])[],
  wanted: readonly Bound[],
): readonly Bound[] {
  return wanted.flatMap((bound) => {
    const { columnId, side } = bound;
    const isFirst = boundOn(wanted, columnId, side) === bound;
    const value = isFirst ? commonValue(alternatives, columnId, side) : undefined;
    return value === undefined ? [] : [{ columnId, side, value, alternatives }];
  });
}

/** The outermost of the alternatives' bounds, if all have one. LEAST and GREATEST pass over nulls, whose alternatives are never true. */
function commonValue(
  alternatives: readonly (readonly Bound[])[],
  columnId: number,
  side: Side,
): Expression | undefined {
  const values: Expression[] = [];
  for (const bounds of alternatives) {
    const value = boundOn(bounds, columnId, side)?.value;
    if (value === undefined) return undefined;
    if (!values.some((one) => sameExpression(one, value))) values.push(value);
  }
  const [first, second] = values;
  if (first === undefined || second === undefined) return first;
  const which = side === "lower" ? "least" : "greatest";
  return { kind: "minMax", which, args: values, result: first.result };
}

/** What an index can do for the conditions: the exact comparisons first, so that they are preferred. */
export function comparisonsOf(
  conditions: readonly Expression[],
  parts: KeyParts,
): readonly KeyComparison[] {
  const exact: KeyComparison[] = [];
  const implied: KeyComparison[] = [];
  for (const condition of conditions) {
    const comparison = keyComparison(condition, parts);
    if (comparison === undefined) implied.push(...impliedBounds(condition, parts));
    else exact.push(comparison);
  }
  for (const bound of besideAlternatives(conditions, parts)) {
    implied.push({ ...asComparison(bound), isOnlyToContinue: true });
  }
  return [...exact, ...implied];
}
