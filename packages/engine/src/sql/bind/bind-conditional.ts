import { assert } from "#base/assert.ts";
import { SqlError } from "#base/errors.ts";
import type {
  A_ArrayExpr,
  CaseExpr,
  CoalesceExpr,
  MinMaxExpr,
  Node,
  RowExpr,
} from "#sql/parse/ast.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { formatType, getType, isArrayType } from "#sql/types/type.ts";
import { comparedFor } from "./case-operand.ts";
import { someExpression } from "./expression-walk.ts";
import { commonDomain, commonType } from "./common-type.ts";
import { expandStar } from "./bind-column.ts";
import { bindExpression } from "./expression-binding.ts";
import { coerceToBoolean, coerceType, resolveUnknown } from "./coerce.ts";
import type { Expression, TypeRef } from "./expression.ts";
import { operatorCall } from "./operator-call.ts";
import type { BindContext } from "./bind-context.ts";
import { constructedFrom, recordRef, sameType, typeRef } from "./type-ref.ts";
import { startOf } from "./start-of.ts";

/** Brings alternatives of one value to one type. `construct` is the word for the error. */
export function unify(
  context: BindContext,
  expressions: readonly Expression[],
  construct: string,
): { readonly expressions: readonly Expression[]; readonly result: TypeRef } {
  const types = expressions.map((expression) => expression.result.type.oid);
  const oid = commonType(types, construct, () => mismatchPosition(expressions));
  const target = commonDomain(expressions.map((expression) => expression.result)) ?? typeRef(oid);
  const unified = expressions.map((expression) => {
    const coerced = coerceType(context.environment, expression, target, "implicit");
    if (coerced !== undefined) return coerced;
    throw new SqlError(
      "cannot_coerce",
      `${construct} could not convert type ${formatType(expression.result.type.oid)} to ${formatType(oid)}`,
      { position: startOf(expression) },
    );
  });
  const first = unified.find(({ result }) => result.isUnlimited === true) ?? unified[0];
  const sameModifier =
    first !== undefined && unified.every((one) => sameType(one.result, first.result));
  return { expressions: unified, result: sameModifier ? first.result : target };
}

/** PostgreSQL points at the first expression whose type category departs from what went before. */
function mismatchPosition(expressions: readonly Expression[]): number | undefined {
  let category: string | undefined;
  for (const expression of expressions) {
    const type = expression.result.type;
    if (type.oid === oids.unknown) continue;
    if (category !== undefined && type.category !== category) return startOf(expression);
    category = type.category;
  }
  return expressions[0] === undefined ? undefined : startOf(expressions[0]);
}

export function bindCase(context: BindContext, node: CaseExpr): Expression {
  const { environment } = context;
  const position = environment.position(node.location);
  const operand = node.arg && resolveUnknown(environment, bindExpression(context, node.arg));
  const tested = operand && comparedFor(operand);
  const written = environment.bindList(node.args ?? [], (item) => {
    const { expr, result, location } = "CaseWhen" in item ? item.CaseWhen : {};
    assert(expr !== undefined && result !== undefined, "a branch of CASE is incomplete");
    const condition = bindExpression(context, expr);
    const when =
      tested === undefined
        ? coerceToBoolean(environment, condition, "CASE/WHEN")
        : operatorCall(environment, {
            symbol: "=",
            left: tested,
            right: condition,
            position: environment.position(location),
          });
    return { when, result: bindExpression(context, result) };
  });
  const conditions = written.map(({ when }) => when);
  const results = written.map(({ result }) => result);
  const otherwise: Expression =
    node.defresult === undefined
      ? { kind: "constant", value: null, result: typeRef(oids.unknown) }
      : bindExpression(context, node.defresult);
  // The default comes first, as in PostgreSQL: it is the first candidate for the type.
  const parts = [...conditions, otherwise, ...results];
  refuseSetsIn(context, operand === undefined ? parts : [operand, ...parts], "CASE");
  const unified = unify(context, [otherwise, ...results], "CASE");
  const [first, ...thens] = unified.expressions;
  return {
    kind: "case",
    operand: tested === operand ? undefined : operand,
    branches: conditions.map((when, index) => ({ when, then: thens[index] ?? otherwise })),
    isSimple: operand !== undefined,
    otherwise: first ?? otherwise,
    result: unified.result,
    position,
  };
}

/** A set cannot be part of what may not be evaluated at all. */
function refuseSetsIn(context: BindContext, parts: readonly Expression[], construct: string): void {
  if (!context.scope.hasPending("set")) return;
  const isSet = (one: Expression): boolean =>
    one.kind === "column" && context.scope.pendingOf(one.slot)?.kind === "set";
  const found = parts.find((part) => someExpression(part, isSet));
  if (found === undefined) return;
  throw new SqlError(
    "feature_not_supported",
    `set-returning functions are not allowed in ${construct}`,
    {
      hint: "You might be able to move the set-returning function into a LATERAL FROM item.",
      position: startOf(found),
    },
  );
}

export function bindCoalesce(context: BindContext, node: CoalesceExpr): Expression {
  const args = (node.args ?? []).map((arg) => bindExpression(context, arg));
  refuseSetsIn(context, args, "COALESCE");
  const unified = unify(context, args, "COALESCE");
  return {
    kind: "coalesce",
    args: unified.expressions,
    result: unified.result,
    position: context.environment.position(node.location),
  };
}

export function bindMinMax(context: BindContext, node: MinMaxExpr): Expression {
  const which = node.op === "IS_LEAST" ? "least" : "greatest";
  const args = (node.args ?? []).map((arg) => bindExpression(context, arg));
  const unified = unify(context, args, which.toUpperCase());
  return {
    kind: "minMax",
    which,
    args: unified.expressions,
    result: unified.result,
    position: context.environment.position(node.location),
  };
}

/** ARRAY[…]; `targetOid` is the array type it is cast to, if it is cast at once. */
export function bindArray(context: BindContext, node: A_ArrayExpr, targetOid?: number): Expression {
  const { environment } = context;
  const position = environment.position(node.location);
  const items = (node.elements ?? []).map((element) =>
    "A_ArrayExpr" in element
      ? bindArray(context, element.A_ArrayExpr, targetOid)
      : bindExpression(context, element),
  );
  if (targetOid !== undefined) {
    const elementType = typeRef(getType(targetOid).elementOid);
    const isNested = items.some((item) => isArrayType(item.result.type.oid));
    const target = isNested ? typeRef(targetOid) : elementType;
    const coerced = items.map((item) => coerceType(environment, item, target, "explicit"));
    if (coerced.every((item) => item !== undefined)) {
      return { kind: "array", items: coerced, result: typeRef(targetOid), position };
    }
  }
  if (items.length === 0) {
    throw new SqlError("indeterminate_datatype", "cannot determine type of empty array", {
      position,
      hint: "Explicitly cast to the desired type, for example ARRAY[]::integer[].",
    });
  }
  const unified = unify(context, items, "ARRAY");
  const result = constructedFrom(unified.result);
  return { kind: "array", items: unified.expressions, result, position };
}

export function bindRow(context: BindContext, node: RowExpr): Expression {
  const fields = bindRowFields(context, node);
  return {
    kind: "row",
    fields,
    result: recordRef(
      fields.map(({ result: { type, typmod } }, index) => ({
        name: `f${index + 1}`,
        typeOid: type.oid === oids.unknown ? oids.text : type.oid,
        typmod,
      })),
    ),
    position: context.environment.position(node.location),
  };
}

/** The fields of ROW(…), where `t.*` is as many as t has columns. */
export function bindRowFields(context: BindContext, node: RowExpr): readonly Expression[] {
  return (node.args ?? []).flatMap((arg) => bindRowField(context, arg));
}

function bindRowField(context: BindContext, node: Node): readonly Expression[] {
  if ("ColumnRef" in node) {
    const star = expandStar(context, node.ColumnRef);
    if (star !== undefined) return star.map((column) => column.expression);
  }
  return [bindExpression(context, node)];
}
