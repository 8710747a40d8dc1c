import type { Call, Expression, Or, RowComparison } from "#sql/bind/expression.ts";
import { sameExpression } from "#sql/bind/expression-walk.ts";
import { isVolatile } from "#sql/bind/volatility.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { conjunctsOf } from "./conjuncts.ts";
import { readsOnly } from "./expression-facts.ts";
import { commuted, isComparison, keyComparison, keyValue } from "./key-comparisons.ts";
import type { KeyComparison } from "./key-comparisons.ts";
import { nearBound, type Side } from "./key-conversions.ts";
import type { KeyParts } from "./key-parts.ts";
import { patternTest, type PatternTest } from "./text-prefixes.ts";

/** A key of more columns than this is not paged through by hand. */
const alternativesMax = 8;

/** Invariant: each row that satisfies the condition has this part of its key at the value or on the inner side of it. */
interface Bound {
  readonly columnId: number;
  readonly side: Side;
  readonly value: Expression;
}

const sidesOf: Readonly<Record<string, readonly Side[]>> = {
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
  if (bounds.length === 0 || isVolatile(condition)) return [];
  return bounds.map(({ columnId, side, value }) => ({
    columnId,
    operator: side === "lower" ? ">=" : "<=",
    values: [value],
    condition: undefined,
  }));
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
  return ofPair(left, fn.name, right, parts);
}

/** `name LIKE 'ab%'` lies between 'ab' and 'ac': texts are ordered by their code points. */
function ofPattern({ text, pattern, prefixOf }: PatternTest, parts: KeyParts): readonly Bound[] {
  const columnId = parts.idOf(text);
  const typeOid = columnId === undefined ? undefined : parts.typeOf(columnId);
  if (columnId === undefined || (typeOid !== oids.text && typeOid !== oids.varchar)) return [];
  if (pattern.kind !== "constant" || typeof pattern.value !== "string") return [];
  const [, start = "", last] = /^(.*)(.)$/su.exec(prefixOf(pattern.value)) ?? [];
  if (last === undefined) return [];
  const lower: Bound = { columnId, side: "lower", value: { ...pattern, value: start + last } };
  const code = last.codePointAt(0) ?? 0;
  // Surrogates follow the one, and nothing the other.
  if (code === 0xd7ff || code === 0x10ffff) return [lower];
  const behind = start + String.fromCodePoint(code + 1);
  return [lower, { columnId, side: "upper", value: { ...pattern, value: behind } }];
}

/** `(a, b) > (1, 2)` has `a >= 1`. */
function ofRows(condition: RowComparison, parts: KeyParts): readonly Bound[] {
  const [[left], [right]] = [condition.left, condition.right];
  if (left === undefined || right === undefined) return [];
  return ofPair(left, condition.operator, right, parts);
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
  const typeOid = columnId === undefined ? undefined : parts.typeOf(columnId);
  if (columnId === undefined || typeOid === undefined || !readsOnly(other, () => false)) return [];
  return (sidesOf[operator] ?? []).flatMap((side) => {
    const value = keyValue(other, parts, columnId, false) ?? nearBound(other, typeOid, side);
    return value === undefined ? [] : [{ columnId, side, value }];
  });
}

/**
 * `a > 1 OR (a = 1 AND b > 2)`, the same page written out. Alternatives that are all closed at both ends get no bounds
 * here: much may lie between them, and `split-alternatives` reads each by itself.
 */
function ofAlternatives({ args }: Or, parts: KeyParts): readonly Bound[] {
  if (args.length > alternativesMax) return [];
  const [first = [], ...others] = args.map((arg) =>
    conjunctsOf(arg).flatMap((one) => boundsOf(one, parts)),
  );
  const common = first.flatMap(({ columnId, side, value }): Bound[] => {
    const values = [value];
    for (const bounds of others) {
      const same = bounds.find((one) => one.columnId === columnId && one.side === side);
      if (same === undefined) return [];
      if (!values.some((one) => sameExpression(one, same.value))) values.push(same.value);
    }
    return [{ columnId, side, value: outermost(value, values, side) }];
  });
  return common.filter(
    ({ columnId, side }) => !common.some((one) => one.columnId === columnId && one.side !== side),
  );
}

/** LEAST and GREATEST pass over nulls, whose alternatives are never true. */
function outermost(first: Expression, values: readonly Expression[], side: Side): Expression {
  if (values.length === 1) return first;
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
  return [...exact, ...implied];
}
