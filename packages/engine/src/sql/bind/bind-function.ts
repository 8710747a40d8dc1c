import { SqlError } from "#base/errors.ts";
import type { FuncCall, GroupingFunc } from "#sql/parse/ast.ts";
import { sizeOfComputed, typeOfLiteral } from "#sql/types/functions-type.ts";
import type { ScalarFunction, SetReturningFunction, SqlFunction } from "#sql/types/function.ts";
import type { ResolvedCall } from "#sql/types/resolve.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { findTypeByName, findTypeOfExtension, type SqlType } from "#sql/types/type.ts";
import { isComposite } from "#sql/types/user-type.ts";
import { bindAggregate } from "./bind-aggregate-call.ts";
import { bindOrderedArguments } from "./bind-ordered-set.ts";
import {
  bindArguments,
  functionName,
  prepareArguments,
  resolveCall,
  resultOf,
  scalarCall,
} from "./function-call.ts";
import { bindExpression } from "./expression-binding.ts";
import { bindColumnReference } from "./bind-column.ts";
import { bindWindowCall } from "./bind-window-call.ts";
import { coerce } from "./coerce.ts";
import type { Expression } from "./expression.ts";
import type { BindContext } from "./bind-context.ts";
import { namesOfArguments } from "./named-arguments.ts";
import { withColumnsOfRow } from "./record-columns.ts";
import { findUserType } from "./find-type.ts";
import { asField, ifCallable, type FieldCall } from "./functional-notation.ts";
import { fieldsOf, selectedField } from "./record-field.ts";
import { attributesOf } from "./row-attributes.ts";
import { bindTypeName } from "./type-name.ts";
import { int4Type, recordRef, typeRef } from "./type-ref.ts";

/** A call by name: scalar function, aggregate, window function, set-returning function, or a cast in disguise. */
export function bindFunctionCall(context: BindContext, node: FuncCall): Expression {
  const position = context.environment.position(node.location);
  const name = functionName(context, node, position);
  if (name === "system_user" && (node.args ?? []).length === 0) {
    // The grammar takes SYSTEM_USER for a call, but PostgreSQL 15 has no such function: there it is a column's name.
    const { funcname = [], location } = node;
    const fields = funcname.slice(-1);
    return bindColumnReference(context, location === undefined ? { fields } : { fields, location });
  }
  if (node.over !== undefined) return bindWindowCall(context, node, { name, position });
  const args = [...bindArguments(context, node), ...bindOrderedArguments(context, node)];
  const [row] = args;
  const field = row !== undefined && isRow(row) ? asField(node) : undefined;
  const call = (): Expression => bindBoundCall(context, node, args);
  if (row === undefined || field === undefined) return call();
  const { snapshot } = context.environment.catalog;
  const fields = attributesOf(snapshot, row.result.type.oid) ?? row.result.type.fields;
  if (fields?.some((one) => one.name === field.name) !== true) return call();
  return ifCallable(call) ?? fieldOfArgument(context, row, field);
}

function fieldOfArgument(context: BindContext, row: Expression, field: FieldCall): Expression {
  // A relation has the name as a column. Anything else is bound once: a second set-returning call would run, too.
  if (field.isOfName) return bindExpression(context, field.node);
  const { environment } = context;
  return selectedField(environment, row, fieldsOf(environment, row) ?? [], field.name);
}

/** The same when the arguments are bound already. */
export function bindBoundCall(
  context: BindContext,
  node: FuncCall,
  args: readonly Expression[],
): Expression {
  const position = context.environment.position(node.location);
  const name = functionName(context, node, position);
  const asCast = typeNameCall(context, name, args, position);
  if (asCast !== undefined) return asCast;
  const resolved = resolveCall(context.environment, { name, args, node, position });
  const [first] = args;
  if (name === "pg_typeof" && first?.result.domain !== undefined) {
    return { kind: "constant", value: first.result.domain, result: typeRef(oids.regtype) };
  }
  switch (resolved.function.kind) {
    case "scalar":
      refuseAggregateSyntax(node, name, position);
      return scalarCall(context.environment, {
        fn: forArgument(resolved.function, first),
        resolved,
        args,
        position,
        hasSqlSyntax: node.funcformat === "COERCE_SQL_SYNTAX",
        named: namesOfArguments(node, name),
      });
    case "aggregate":
      return bindAggregate(context, {
        node,
        name,
        fn: resolved.function,
        resolved,
        args,
        position,
      });
    case "set":
      refuseAggregateSyntax(node, name, position);
      return bindSetFunction(context, {
        name,
        fn: resolved.function,
        resolved,
        args,
        position,
      });
    case "window":
      throw new SqlError("wrong_object_type", `window function ${name} requires an OVER clause`, {
        position,
      });
  }
}

function isRow({ result: { type } }: Expression): boolean {
  return type.oid === oids.record || isComposite(type.oid);
}

/** Two functions tell more of their argument than its type as they get it, which is text for a bare literal. */
function forArgument(fn: ScalarFunction, first: Expression | undefined): ScalarFunction {
  if (fn.name === "pg_column_size") return sizeOf(first, fn);
  const isLiteral = first?.kind === "constant" && first.result.type.oid === oids.unknown;
  return fn.name === "pg_typeof" && isLiteral ? typeOfLiteral : fn;
}

/** A row has short texts in fewer bytes than an expression gives them. */
function sizeOf(value: Expression | undefined, stored: ScalarFunction): ScalarFunction {
  if (value === undefined || value.kind === "column" || value.kind === "outer") return stored;
  const { oid } = value.result.type;
  // A bare literal has no length before it.
  if (oid === oids.unknown) return stored;
  return sizeOfComputed.specialise?.({ argTypes: [oid], returnType: oids.int4 }) ?? stored;
}

/** date('2020-01-01'), int4(x): a type's name used as a function of one argument. */
function typeNameCall(
  context: BindContext,
  name: string,
  args: readonly Expression[],
  position: number | undefined,
): Expression | undefined {
  const [arg] = args;
  if (args.length !== 1 || arg === undefined) return undefined;
  const { snapshot, searchPath, functions } = context.environment.catalog;
  const overloads = functions.functions(name);
  const hasFunctions = overloads.length > 0;
  const type = findTypeByName(name) ?? (hasFunctions ? findTypeOfExtension(name) : undefined);
  if (hasFunctions && (type === undefined || !comesBeforeFunctions(type, arg, overloads))) {
    return undefined;
  }
  if (type?.kind === "pseudo") return undefined;
  // Otherwise `t.name` would be the row as a name wherever t has no such column.
  if (type?.category === "S" && isRow(arg)) return undefined;
  if (type === undefined && findUserType(snapshot, searchPath, [name], false) === undefined) {
    return undefined;
  }
  const target = bindTypeName(context.environment, { names: [{ String: { sval: name } }] });
  const cast = coerce(context.environment, arg, target, "explicit");
  return cast === undefined ? undefined : { ...cast, position };
}

/** The cast of a literal does. So does one among strings, all of which convert into one another, unless a function fits exactly. */
function comesBeforeFunctions(
  target: SqlType,
  { kind, result: { type: source } }: Expression,
  overloads: readonly SqlFunction[],
): boolean {
  if (source.oid === oids.unknown) return kind === "constant";
  const areStrings = source.category === "S" && target.category === "S";
  return areStrings && overloads.every(({ argTypes }) => argTypes[0] !== source.oid);
}

function refuseAggregateSyntax(node: FuncCall, name: string, position: number | undefined): void {
  const refuse = (words: string): never => {
    throw new SqlError(
      "wrong_object_type",
      `${words} specified, but ${name} is not an aggregate function`,
      { position },
    );
  };
  if (node.agg_star === true) {
    throw new SqlError(
      "wrong_object_type",
      `${name}(*) specified, but ${name} is not an aggregate function`,
      { position },
    );
  }
  if (node.agg_distinct === true) refuse("DISTINCT");
  if (node.agg_within_group === true) refuse("WITHIN GROUP");
  if (node.agg_order !== undefined) refuse("ORDER BY");
  if (node.agg_filter !== undefined) refuse("FILTER");
}

/** In a target list: rows come of it. In FROM it is bound elsewhere. */
function bindSetFunction(
  context: BindContext,
  call: {
    readonly name: string;
    readonly fn: SetReturningFunction;
    readonly resolved: ResolvedCall;
    readonly args: readonly Expression[];
    readonly position: number | undefined;
  },
): Expression {
  if (!context.clause.sets) {
    throw new SqlError(
      "feature_not_supported",
      `set-returning functions are not allowed in ${context.clause.name}`,
      { position: call.position },
    );
  }
  const fn = withColumnsOfRow(context.environment, call.fn, call.args[0]);
  const { columns, rowTypeOid } = fn;
  const result =
    rowTypeOid !== undefined
      ? typeRef(rowTypeOid)
      : columns.length > 1
        ? recordRef(columns)
        : resultOf(call.resolved, call.args);
  const args = prepareArguments(context.environment, call.resolved, call.args);
  const pending = { kind: "set", fn, args, result } as const;
  const column = context.scope.addPending(pending, result, call.name, context.clause);
  return { ...column, position: call.position };
}

/** grouping(a, b): its arguments must be group expressions; checked when the groups are known. */
export function bindGroupingFunction(context: BindContext, node: GroupingFunc): Expression {
  const position = context.environment.position(node.location);
  if (!context.clause.aggregates) {
    throw new SqlError(
      "grouping_error",
      `grouping operations are not allowed in ${context.clause.name}`,
      { position },
    );
  }
  if ((node.args ?? []).length > 31) {
    throw new SqlError("too_many_arguments", "GROUPING must have fewer than 32 arguments", {
      position,
    });
  }
  const args = (node.args ?? []).map((arg) => bindExpression(context, arg));
  const column = context.scope.addPending({ kind: "grouping", args }, int4Type, "GROUPING");
  return { ...column, position };
}
