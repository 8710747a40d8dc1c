import { SqlError, notSupported } from "#base/errors.ts";
import type { A_Expr, Node, RowExpr } from "#sql/parse/ast.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { resolveOperator } from "#sql/types/resolve.ts";
import { getType, itemTypeOf } from "#sql/types/type.ts";
import { comparedFor } from "./case-operand.ts";
import { bindRowFields } from "./bind-conditional.ts";
import { bindExpression } from "./expression-binding.ts";
import { bindRowSubqueryComparison } from "./bind-subquery.ts";
import { coerceArgument, coerceType, ofAnyType } from "./coerce.ts";
import { nameParts } from "./environment.ts";
import { commonScalarType } from "./in-type.ts";
import type { Expression } from "./expression.ts";
import { bindLongIn } from "./long-in.ts";
import { longListOf, nodesOf } from "./long-values.ts";
import { booleanOperator, operatorCall } from "./operator-call.ts";
import { asFlatChain, longChainMin } from "./operator-chain.ts";
import { isRowValue } from "./row-attributes.ts";
import { checkSameLength, compareRows } from "./row-comparison.ts";
import type { BindContext } from "./bind-context.ts";
import { boolType, typeRef } from "./type-ref.ts";
import { hasOperators } from "./extension.ts";

/** Operators and the special forms that the grammar writes as operators: IN, BETWEEN, LIKE, ANY … */
export function bindOperatorExpression(context: BindContext, node: A_Expr): Expression {
  const position = context.environment.position(node.location);
  const symbol = operatorSymbol(context, node, position);
  switch (node.kind) {
    case "AEXPR_OP":
    case "AEXPR_LIKE":
    case "AEXPR_ILIKE":
    case "AEXPR_SIMILAR":
      return bindOperator(context, node);
    case "AEXPR_OP_ANY":
    case "AEXPR_OP_ALL":
      return bindArrayComparison(context, node, symbol);
    case "AEXPR_IN":
      return bindIn(context, node, symbol);
    case "AEXPR_DISTINCT":
    case "AEXPR_NOT_DISTINCT":
      return bindDistinct(context, node);
    case "AEXPR_NULLIF":
      return bindNullIf(context, node);
    case "AEXPR_BETWEEN":
    case "AEXPR_NOT_BETWEEN":
    case "AEXPR_BETWEEN_SYM":
    case "AEXPR_NOT_BETWEEN_SYM":
      return bindBetween(context, node);
    default:
      throw notSupported(`expression ${node.kind ?? ""}`, { position });
  }
}

function operatorSymbol(
  { environment }: BindContext,
  node: A_Expr,
  position: number | undefined,
): string {
  const parts = nameParts(node.name);
  const schema = parts.length > 1 ? parts.at(-2) : undefined;
  if (schema !== undefined && schema !== "pg_catalog" && !hasOperators(environment, schema)) {
    throw new SqlError("undefined_function", `operator does not exist: ${parts.join(".")}`, {
      position,
    });
  }
  return parts.at(-1) ?? "";
}

function required(node: Node | undefined): Node {
  if (node === undefined) throw notSupported("operator without an operand");
  return node;
}

/** `a + b + c …` nests to the left, as deep as it is long, and so is bound in a loop. */
function bindOperator(context: BindContext, outermost: A_Expr): Expression {
  const outer: A_Expr[] = [];
  let node = outermost;
  while (
    node.lexpr !== undefined &&
    "A_Expr" in node.lexpr &&
    node.lexpr.A_Expr.kind === "AEXPR_OP"
  ) {
    outer.push(node);
    node = node.lexpr.A_Expr;
  }
  let bound = bindInnermost(context, node);
  for (const next of outer.toReversed()) {
    const position = context.environment.position(next.location);
    bound = operatorCall(context.environment, {
      symbol: operatorSymbol(context, next, position),
      left: bound,
      right: bindExpression(context, required(next.rexpr)),
      position,
    });
  }
  return outer.length < longChainMin ? bound : asFlatChain(bound);
}

function bindInnermost(context: BindContext, node: A_Expr): Expression {
  const symbol = operatorSymbol(context, node, context.environment.position(node.location));
  const position = context.environment.position(node.location);
  if (node.lexpr !== undefined && "RowExpr" in node.lexpr && node.rexpr !== undefined) {
    if ("RowExpr" in node.rexpr) {
      return bindRowComparison(context, symbol, node.lexpr.RowExpr, node.rexpr.RowExpr, position);
    }
    if ("SubLink" in node.rexpr && node.rexpr.SubLink.subLinkType === "EXPR_SUBLINK") {
      const left = bindRowFields(context, node.lexpr.RowExpr);
      return bindRowSubqueryComparison(context, {
        symbol,
        left,
        sublink: node.rexpr.SubLink,
        position,
      });
    }
  }
  const left = node.lexpr === undefined ? undefined : bindExpression(context, node.lexpr);
  const right = bindExpression(context, required(node.rexpr));
  return operatorCall(context.environment, { symbol, left, right, position });
}

/** One of the comparisons that BETWEEN or IN stands for. Rows are compared field by field there too. */
function bindComparison(
  context: BindContext,
  node: A_Expr,
  symbol: string,
  rexpr: Node,
): Expression {
  return bindInnermost(context, { ...node, name: [{ String: { sval: symbol } }], rexpr });
}

function bindBetween(context: BindContext, node: A_Expr): Expression {
  const position = context.environment.position(node.location);
  const [low, high] = listItems(node.rexpr);
  const negated = node.kind === "AEXPR_NOT_BETWEEN" || node.kind === "AEXPR_NOT_BETWEEN_SYM";
  const symmetric = node.kind === "AEXPR_BETWEEN_SYM" || node.kind === "AEXPR_NOT_BETWEEN_SYM";
  const compare = (symbol: string, bound: Node | undefined): Expression =>
    bindComparison(context, node, symbol, required(bound));
  const between = (first: Node | undefined, last: Node | undefined): Expression => ({
    kind: negated ? "or" : "and",
    args: negated
      ? [compare("<", first), compare(">", last)]
      : [compare(">=", first), compare("<=", last)],
    result: boolType,
    position,
  });
  if (!symmetric) return between(low, high);
  return {
    kind: negated ? "and" : "or",
    args: [between(low, high), between(high, low)],
    result: boolType,
    position,
  };
}

function listItems(node: Node | undefined): readonly Node[] {
  return node !== undefined && "List" in node ? (node.List.items ?? []) : [];
}

/** `=` for IN, `<>` for NOT IN. */
function bindIn(context: BindContext, node: A_Expr, symbol: string): Expression {
  const { environment } = context;
  const position = environment.position(node.location);
  const negated = symbol === "<>";
  const leftNode = required(node.lexpr);
  const itemNodes = listItems(node.rexpr);
  const list = longListOf(environment, itemNodes);
  const allNodes = () => (list === undefined ? itemNodes : nodesOf(environment, list));
  if ("RowExpr" in leftNode) {
    const leftRow = leftNode.RowExpr;
    const comparisons = allNodes().map((item) => {
      if (!("RowExpr" in item)) return bindComparison(context, node, symbol, item);
      const compare = () => bindRowComparison(context, symbol, leftRow, item.RowExpr, position);
      return environment.kept?.bind(item, compare) ?? compare();
    });
    const [only] = comparisons;
    if (comparisons.length === 1 && only !== undefined) return only;
    return { kind: negated ? "and" : "or", args: comparisons, result: boolType, position };
  }
  const arg = bindExpression(context, leftNode);
  const long = list && bindLongIn(context, { arg, list, negated, position });
  if (long !== undefined) return long;
  const items = allNodes().map((item) => bindExpression(context, item));
  const [single] = items;
  if (items.length === 1 && single !== undefined) {
    return operatorCall(environment, { symbol, left: arg, right: single, position });
  }
  const commonOid = commonScalarType(
    [arg, ...items].map((expression) => expression.result.type.oid),
  );
  if (commonOid === undefined) {
    environment.expansion.addCopies(arg, items.length - 1);
    const comparisons = items.map((item) =>
      operatorCall(environment, { symbol, left: arg, right: item, position }),
    );
    return { kind: negated ? "and" : "or", args: comparisons, result: boolType, position };
  }
  const compared = { left: arg.result.type.oid, right: commonOid, position };
  // An error names the operator that the statement stands for.
  if (negated) booleanOperator(environment, { symbol, ...compared });
  const equals = booleanOperator(environment, { symbol: "=", ...compared });
  const itemOid = equals.argTypes[1] ?? commonOid;
  return {
    kind: "in",
    arg: coerceArgument(environment, arg, equals.argTypes[0] ?? commonOid),
    items: items.map((item) =>
      coerceArgument(environment, coerceArgument(environment, item, commonOid), itemOid),
    ),
    equals: equals.function,
    negated,
    result: boolType,
    position,
  };
}

/** x = ANY (array). */
function bindArrayComparison(context: BindContext, node: A_Expr, symbol: string): Expression {
  const { environment } = context;
  const position = environment.position(node.location);
  const left = bindExpression(context, required(node.lexpr));
  let array = bindExpression(context, required(node.rexpr));
  const arrayPosition = array.position;
  // An undecided array gets the element type that the operator takes: that of the left side, for an equality.
  if (array.result.type.oid === oids.unknown) {
    const leftOid = left.result.type.oid === oids.unknown ? oids.text : left.result.type.oid;
    const { functions } = environment.catalog;
    const taken =
      symbol === "=" || symbol === "<>"
        ? undefined
        : resolveOperator(functions, symbol, leftOid, oids.unknown, position).argTypes[1];
    const elementOid = taken === undefined || getType(taken).kind === "pseudo" ? leftOid : taken;
    const arrayOid = getType(elementOid).arrayOid;
    if (arrayOid !== 0) {
      array = coerceType(environment, array, typeRef(arrayOid), "implicit") ?? array;
    }
  }
  const arrayOid = array.result.type.oid;
  if (itemTypeOf(arrayOid) === undefined) {
    throw new SqlError("wrong_object_type", "op ANY/ALL (array) requires array on right side", {
      position,
    });
  }
  const operator = resolveOperator(
    environment.catalog.functions,
    symbol,
    left.result.type.oid,
    getType(arrayOid).elementOid,
    position,
  );
  if (operator.returnType !== oids.bool) {
    throw new SqlError(
      "wrong_object_type",
      "op ANY/ALL (array) requires operator to yield boolean",
      { position },
    );
  }
  const elementOid = operator.argTypes[1] ?? getType(arrayOid).elementOid;
  const targetArrayOid =
    elementOid === getType(arrayOid).elementOid ? arrayOid : getType(elementOid).arrayOid;
  return {
    kind: "arrayComparison",
    left: coerceArgument(environment, left, operator.argTypes[0] ?? left.result.type.oid),
    array: { ...coerceArgument(environment, array, targetArrayOid), position: arrayPosition },
    operator: operator.function,
    quantifier: node.kind === "AEXPR_OP_ANY" ? "any" : "all",
    result: boolType,
    position,
  };
}

function bindDistinct(context: BindContext, node: A_Expr): Expression {
  const position = context.environment.position(node.location);
  const leftNode = required(node.lexpr);
  const rightNode = required(node.rexpr);
  const negated = node.kind === "AEXPR_NOT_DISTINCT";
  // x IS DISTINCT FROM NULL is a null test, and needs no equality for the type. NULL::text is a value like others.
  if (isNullLiteral(rightNode) || isNullLiteral(leftNode)) {
    const bound = bindExpression(context, isNullLiteral(rightNode) ? leftNode : rightNode);
    const arg = ofAnyType(context.environment, bound);
    const test = { kind: "nullTest", arg, negated: !negated, result: boolType, position } as const;
    return isRowValue(arg) ? { ...test, isOfWhole: true } : test;
  }
  if ("RowExpr" in leftNode && "RowExpr" in rightNode) {
    const lefts = bindRowFields(context, leftNode.RowExpr);
    const rights = bindRowFields(context, rightNode.RowExpr);
    checkSameLength(lefts, rights, position);
    const args = lefts.map((left, index) =>
      distinct(context, left, rights[index] ?? left, { negated, position }),
    );
    return { kind: negated ? "and" : "or", args, result: boolType, position };
  }
  const left = bindExpression(context, leftNode);
  const right = bindExpression(context, rightNode);
  return distinct(context, left, right, { negated, position });
}

function isNullLiteral(node: Node): boolean {
  return "A_Const" in node && node.A_Const.isnull === true;
}

function distinct(
  context: BindContext,
  left: Expression,
  right: Expression,
  form: { readonly negated: boolean; readonly position: number | undefined },
): Expression {
  const equals = booleanOperator(context.environment, {
    symbol: "=",
    left: left.result.type.oid,
    right: right.result.type.oid,
    position: form.position,
  });
  return {
    kind: "distinct",
    left: coerceArgument(context.environment, left, equals.argTypes[0] ?? left.result.type.oid),
    right: coerceArgument(context.environment, right, equals.argTypes[1] ?? right.result.type.oid),
    equals: equals.function,
    negated: form.negated,
    result: boolType,
    position: form.position,
  };
}

/** NULLIF(a, b): NULL when equal, else a in the type that the comparison takes. */
function bindNullIf(context: BindContext, node: A_Expr): Expression {
  const position = context.environment.position(node.location);
  const operand = bindExpression(context, required(node.lexpr));
  const left = comparedFor(operand);
  const right = bindExpression(context, required(node.rexpr));
  const when = operatorCall(context.environment, { symbol: "=", left, right, position });
  if (when.result.type.oid !== oids.bool) {
    throw new SqlError("datatype_mismatch", "NULLIF requires = operator to yield boolean", {
      position,
    });
  }
  const value = when.kind === "call" ? (when.args[0] ?? left) : left;
  return {
    kind: "case",
    operand: left === operand ? undefined : operand,
    branches: [{ when, then: { kind: "constant", value: null, result: value.result } }],
    isNullIf: true,
    otherwise: value,
    result: value.result,
    position,
  };
}

function bindRowComparison(
  context: BindContext,
  symbol: string,
  left: RowExpr,
  right: RowExpr,
  position: number | undefined,
): Expression {
  const leftFields = bindRowFields(context, left);
  const rightFields = bindRowFields(context, right);
  return compareRows(context, { symbol, left: leftFields, right: rightFields, position });
}
