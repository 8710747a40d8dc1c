import { SqlError, notSupported } from "#base/errors.ts";
import { hstore } from "#sql/types/builtin/hstore.ts";
import { integerOfDigits } from "#sql/types/digits.ts";
import { parseBits } from "#sql/types/bit-string.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { checkedNumeric } from "#sql/types/numeric.ts";
import { parseText } from "#sql/types/text-format.ts";
import type {
  A_Const,
  A_Indirection,
  CollateClause,
  Node,
  ParamRef,
  TypeCast,
} from "#sql/parse/ast.ts";
import type { Datum } from "#sql/types/datum.ts";
import type { ScalarFunction } from "#sql/types/function.ts";
import { formatType, getType, isArrayType } from "#sql/types/type.ts";
import { userTypeOf } from "#sql/types/user-type.ts";
import { bindArray, bindCase, bindCoalesce, bindMinMax, bindRow } from "./bind-conditional.ts";
import { bindColumnReference, findWholeRowColumn } from "./bind-column.ts";
import { callOf, ifCallable } from "./functional-notation.ts";
import { bindBoundCall, bindFunctionCall, bindGroupingFunction } from "./bind-function.ts";
import { bindCondition, bindExpression } from "./expression-binding.ts";
import { bindOperatorExpression } from "./bind-operator.ts";
import { bindJsonSubscripts } from "./json-subscript.ts";
import { bindSubquery } from "./bind-subquery.ts";
import { cannotCast, coerce, coerceArgument, ofAnyType } from "./coerce.ts";
import { requireCollatable, requireCollation } from "./collation.ts";
import type { Constant, Expression, TypeRef } from "./expression.ts";
import { clauses } from "./bind-context.ts";
import type { BindContext } from "./bind-context.ts";
import { bindTypeName } from "./type-name.ts";
import { bindValueFunction } from "./value-function.ts";
import {
  boolType,
  int4Type,
  int8Type,
  itemOf,
  typeRef,
  unknownType,
  withModifierOf,
} from "./type-ref.ts";
import { fieldsOf, selectedField } from "./record-field.ts";
import { startOf } from "./start-of.ts";
import { requireSubscripts } from "./subscript-count.ts";
import { constructName } from "./statement-name.ts";

/** What each kind of expression is bound by; others reach it through their environment. */
export function bindAnyExpression(context: BindContext, node: Node): Expression {
  if ("ColumnRef" in node) return bindColumnReference(context, node.ColumnRef);
  if ("A_Const" in node) return bindConstant(context, node.A_Const);
  if ("ParamRef" in node) return bindParameter(context, node.ParamRef);
  if ("A_Expr" in node) return bindOperatorExpression(context, node.A_Expr);
  if ("FuncCall" in node) return bindFunctionCall(context, node.FuncCall);
  if ("BoolExpr" in node) return bindBoolean(context, node);
  if ("TypeCast" in node) return bindTypeCast(context, node.TypeCast);
  if ("NullTest" in node) return bindNullTest(context, node);
  if ("SubLink" in node) return bindSubquery(context, node.SubLink);
  if ("CaseExpr" in node) return bindCase(context, node.CaseExpr);
  if ("CoalesceExpr" in node) return bindCoalesce(context, node.CoalesceExpr);
  if ("MinMaxExpr" in node) return bindMinMax(context, node.MinMaxExpr);
  if ("BooleanTest" in node) return bindBooleanTest(context, node);
  if ("SQLValueFunction" in node) return bindValueFunction(context, node.SQLValueFunction);
  if ("A_ArrayExpr" in node) return bindArray(context, node.A_ArrayExpr);
  if ("RowExpr" in node) return bindRow(context, node.RowExpr);
  if ("A_Indirection" in node) return bindIndirection(context, node.A_Indirection);
  if ("CollateClause" in node) return bindCollate(context, node.CollateClause);
  if ("GroupingFunc" in node) return bindGroupingFunction(context, node.GroupingFunc);
  if ("SetToDefault" in node) {
    throw new SqlError("syntax_error", "DEFAULT is not allowed in this context", {
      position: context.environment.position(node.SetToDefault.location),
    });
  }
  if ("NamedArgExpr" in node) {
    throw notSupported("calling a function with named arguments", {
      position: context.environment.position(node.NamedArgExpr.location),
    });
  }
  throw notSupported(constructName(node));
}

const int4Min = -(2 ** 31);
const int4Max = 2 ** 31 - 1;

function bindConstant(context: BindContext, node: A_Const): Constant {
  const position = context.environment.position(node.location);
  const kind = "constant";
  if (node.isnull === true) return { kind, value: null, result: unknownType, position };
  if (node.sval !== undefined) {
    return { kind, value: node.sval.sval ?? "", result: unknownType, position };
  }
  if (node.boolval !== undefined) {
    return { kind, value: node.boolval.boolval ?? false, result: boolType, position };
  }
  if (node.ival !== undefined) {
    return { kind, value: node.ival.ival ?? 0, result: int4Type, position };
  }
  if (node.fval !== undefined) {
    return bindNumber(context, node.fval.fval ?? "0", position);
  }
  try {
    const value = parseBits(node.bsval?.bsval ?? "");
    return { kind, value, result: typeRef(oids.bit), position };
  } catch (error) {
    throw error instanceof SqlError ? error.with({ position }) : error;
  }
}

/** Digits too many for the grammar's integers are bigint if they fit, numeric otherwise. */
function bindNumber(context: BindContext, text: string, position: number | undefined): Constant {
  if (/^-?(\d[\d_]*|0[xX][\da-fA-F_]+|0[oO][0-7_]+|0[bB][01_]+)$/.test(text)) {
    const value = integerOfDigits(text.replaceAll("_", ""));
    if (value >= BigInt(int4Min) && value <= BigInt(int4Max)) {
      return { kind: "constant", value: Number(value), result: int4Type, position };
    }
    if (BigInt.asIntN(64, value) === value) {
      return { kind: "constant", value, result: int8Type, position };
    }
    return {
      kind: "constant",
      value: checkedNumeric(value, 0),
      result: typeRef(oids.numeric),
      position,
    };
  }
  const value = parseText(
    oids.numeric,
    -1,
    text.replaceAll("_", ""),
    context.environment.catalog.evalContext,
  );
  return { kind: "constant", value, result: typeRef(oids.numeric), position };
}

function bindParameter(context: BindContext, node: ParamRef): Expression {
  const position = context.environment.position(node.location);
  const index = node.number ?? 0;
  // Nor has a view any.
  if (!context.clause.parameters || context.environment.notes !== undefined) {
    throw new SqlError("undefined_parameter", `there is no parameter $${index}`, { position });
  }
  const oid = context.environment.parameters.typeOf(index, position);
  return { kind: "parameter", index, result: typeRef(oid), position };
}

function bindBoolean(context: BindContext, node: Extract<Node, { BoolExpr: unknown }>): Expression {
  const { boolop, args = [], location } = node.BoolExpr;
  const position = context.environment.position(location);
  const word = boolop === "AND_EXPR" ? "AND" : boolop === "OR_EXPR" ? "OR" : "NOT";
  const bound = context.environment.bindList(args, (arg) => bindCondition(context, arg, word));
  if (word === "NOT") {
    const [arg] = bound;
    if (arg === undefined) throw notSupported("NOT without an argument");
    return { kind: "not", arg, result: boolType, position };
  }
  const kind = word === "AND" ? "and" : "or";
  // (a AND b) AND c comes nested when written with parentheses; one level serves better, but for text to be kept.
  const isKept =
    context.clause === clauses.check ||
    context.clause === clauses.columnDefault ||
    context.environment.notes !== undefined;
  const flat = isKept ? bound : bound.flatMap((arg) => (arg.kind === kind ? arg.args : [arg]));
  return { kind, args: flat, result: boolType, position };
}

function bindTypeCast(context: BindContext, node: TypeCast): Expression {
  if (node.arg === undefined || node.typeName === undefined) throw notSupported("cast");
  const target = bindTypeName(context.environment, node.typeName);
  const position = context.environment.position(node.location ?? -1);
  // ARRAY[…]::type gives the elements their type, so that an empty one has any at all.
  const arg =
    "A_ArrayExpr" in node.arg && isArrayType(target.type.oid)
      ? bindArray(context, node.arg.A_ArrayExpr, target.type.oid)
      : bindExpression(context, node.arg);
  const cast = coerce(context.environment, arg, target, "explicit");
  if (cast === undefined) {
    throw cannotCast(arg, target.type.oid, { position: position ?? startOf(arg) });
  }
  const { result } = cast;
  // Views keep the modifier, or OR REPLACE would refuse those that there are.
  const isInView = (context.environment.notes ?? context.environment.storedNames) !== undefined;
  const isUnlimited = target.typmod === -1 && result.typmod !== -1 && !isInView;
  if (isUnlimited === (result.isUnlimited === true)) return cast;
  return { ...cast, result: { ...result, isUnlimited } };
}

function bindNullTest(
  context: BindContext,
  node: Extract<Node, { NullTest: unknown }>,
): Expression {
  const { arg, nulltesttype, location } = node.NullTest;
  if (arg === undefined) throw notSupported("IS NULL without an argument");
  const bound = bindExpression(context, arg);
  return {
    kind: "nullTest",
    arg: ofAnyType(context.environment, bound),
    negated: nulltesttype === "IS_NOT_NULL",
    result: boolType,
    position: context.environment.position(location),
  };
}

const booleanTests = {
  IS_TRUE: { test: "true", negated: false, words: "IS TRUE" },
  IS_NOT_TRUE: { test: "true", negated: true, words: "IS NOT TRUE" },
  IS_FALSE: { test: "false", negated: false, words: "IS FALSE" },
  IS_NOT_FALSE: { test: "false", negated: true, words: "IS NOT FALSE" },
  IS_UNKNOWN: { test: "unknown", negated: false, words: "IS UNKNOWN" },
  IS_NOT_UNKNOWN: { test: "unknown", negated: true, words: "IS NOT UNKNOWN" },
} as const;

function bindBooleanTest(
  context: BindContext,
  node: Extract<Node, { BooleanTest: unknown }>,
): Expression {
  const { arg, booltesttype = "IS_TRUE", location } = node.BooleanTest;
  if (arg === undefined) throw notSupported("IS TRUE without an argument");
  const { test, negated, words } = booleanTests[booltesttype];
  return {
    kind: "booleanTest",
    arg: bindCondition(context, arg, words),
    test,
    negated,
    result: boolType,
    position: context.environment.position(location),
  };
}

function bindCollate(context: BindContext, node: CollateClause): Expression {
  if (node.arg === undefined) throw notSupported("COLLATE without an argument");
  const position = context.environment.position(node.location);
  const arg = bindExpression(context, node.arg);
  requireCollation(node.collname, position);
  const oid = arg.result.type.oid;
  if (oid === oids.unknown) return coerceArgument(context.environment, arg, oids.text);
  requireCollatable(oid, position);
  return arg;
}

/** x[1], x[1:2], (row).field. */
function bindIndirection(context: BindContext, node: A_Indirection): Expression {
  const { arg, indirection = [] } = node;
  if (arg === undefined) throw notSupported("indirection without an argument");
  const [first, ...rest] = indirection;
  if (first !== undefined && "String" in first && "ColumnRef" in arg) {
    const column = findWholeRowColumn(context, arg.ColumnRef, first.String.sval ?? "");
    if (column !== undefined) return subscript(context, column, rest);
  }
  const bound = bindExpression(context, arg);
  return subscript(context, bound, indirection);
}

function subscript(
  context: BindContext,
  container: Expression,
  indirection: readonly Node[],
): Expression {
  if (indirection.length === 0) return container;
  const oid = container.result.type.oid;
  const [first, ...rest] = indirection;
  const isUnnamed = container.kind === "row" && container.names === undefined;
  if (isUnnamed && oid === oids.record && first !== undefined && "String" in first) {
    return subscript(context, rowField(container, first.String.sval ?? ""), rest);
  }
  const fields = fieldsOf(context.environment, container);
  const selected = first !== undefined && "String" in first ? (first.String.sval ?? "") : undefined;
  if (selected !== undefined && fields?.some(({ name }) => name === selected) !== true) {
    const call = ifCallable(() => bindBoundCall(context, callOf(selected, undefined), [container]));
    if (call !== undefined) return subscript(context, call, rest);
  }
  if (fields !== undefined && first !== undefined && "String" in first) {
    const { sval: name = "" } = first.String;
    return subscript(context, selectedField(context.environment, container, fields, name), rest);
  }
  const fieldAt = indirection.findIndex((step) => "String" in step);
  const isElement = fieldAt > 0 && isArrayType(oid);
  if (isElement) {
    const element = subscript(context, container, indirection.slice(0, fieldAt));
    return subscript(context, element, indirection.slice(fieldAt));
  }
  const indices = indirection.map((step) => {
    if ("A_Indices" in step) return step.A_Indices;
    const field = "String" in step ? (step.String.sval ?? "") : "*";
    throw new SqlError(
      "wrong_object_type",
      `column notation .${field} applied to type ${formatType(oid)}, which is not a composite type`,
      { position: startOf(container) },
    );
  });
  if (oid === hstore.oid) throw notSupported("a subscript of hstore");
  if (oid === oids.jsonb) return bindJsonSubscripts(context, container, indirection);
  const hasParts = getType(oid).parts !== undefined;
  const isSubscripted =
    isArrayType(oid) || oid === oids.recordArray || oid === oids.name || hasParts;
  const elementOid = isSubscripted ? getType(oid).elementOid : 0;
  if (elementOid === 0) {
    throw new SqlError(
      "datatype_mismatch",
      `cannot subscript type ${formatType(oid)} because it does not support subscripting`,
      { position: startOf(container) },
    );
  }
  const bindIndex = (index: Node | undefined): Expression | undefined => {
    if (index === undefined) return undefined;
    const bound = bindExpression(context, index);
    const coerced = coerce(context.environment, bound, int4Type, "assignment");
    if (coerced !== undefined) return coerced;
    throw new SqlError("datatype_mismatch", "array subscript must have type integer", {
      position: startOf(bound),
    });
  };
  requireSubscripts(indices.length);
  const isSlice = indices.some((index) => index.is_slice === true);
  if (isSlice && hasParts) {
    throw new SqlError("feature_not_supported", "slices of fixed-length arrays not implemented");
  }
  const [only] = indices;
  const place = only === undefined || isSlice ? undefined : bindIndex(only.uidx);
  if (oid === oids.name && place !== undefined && indices.length === 1) {
    return nameByte(container, place);
  }
  return {
    kind: "subscript",
    arg: container,
    indexes: indices.map((index) => ({
      lower: bindIndex(index.lidx),
      upper: bindIndex(index.uidx),
      isSlice: index.is_slice === true,
    })),
    result: resultOfSubscript(container.result, isSlice),
    position: container.position,
  };
}

/** A domain over arrays is not what its parts are of; a domain of the items is. */
function resultOfSubscript(container: TypeRef, isSlice: boolean): TypeRef {
  const { type, typmod, domain } = container;
  if (domain === undefined && typmod >= 0)
    return withModifierOf(container, isSlice ? type.oid : type.elementOid);
  if (!isSlice) return itemOf(container);
  const plain = typeRef(type.oid);
  return userTypeOf(domain ?? 0)?.isArray === true ? { ...plain, domain } : plain;
}

/** A name is an array of 64 bytes to PostgreSQL, counted from 0: pg_dump looks at the first. */
function nameByte(name: Expression, place: Expression): Expression {
  const byteAt = (text: Datum, at: Datum): Datum => {
    const index = Number(at);
    if (index < 0 || index > 63) return null;
    const byte = Buffer.from(String(text))[index] ?? 0;
    return byte === 0 ? "" : String.fromCharCode(byte);
  };
  const fn: ScalarFunction = {
    kind: "scalar",
    name: "get_byte",
    argTypes: [oids.name, oids.int4],
    variadic: false,
    defaults: [],
    returnType: oids.char,
    strict: true,
    volatility: "immutable",
    evaluate: (args) => byteAt(args[0] ?? null, args[1] ?? null),
    unary: undefined,
    binary: byteAt,
    specialise: undefined,
  };
  const result = typeRef(oids.char);
  return { kind: "call", fn, args: [name, place], syntax: "function", result };
}

/** The fields of ROW(…) are called f1, f2 … */
function rowField(row: Expression & { readonly kind: "row" }, name: string): Expression {
  const number = /^f([1-9]\d*)$/.exec(name)?.[1];
  const field = number === undefined ? undefined : row.fields[Number(number) - 1];
  if (field !== undefined) return field;
  throw new SqlError(
    "undefined_column",
    `could not identify column "${name}" in record data type`,
    { position: startOf(row) },
  );
}
