import { SqlError } from "#base/errors.ts";
import type { FuncCall, Node, RangeFunction } from "#sql/parse/ast.ts";
import type { ResultColumn } from "#sql/types/function.ts";
import { bindExpression } from "./expression-binding.ts";
import { bindArguments, functionName, prepareArguments, resolveCall } from "./function-call.ts";
import { resolveUnknown } from "./coerce.ts";
import { outputName } from "./column-name.ts";
import { relationItem } from "./from-item.ts";
import type { FromItem, FromLevel } from "./from-item.ts";
import type { FunctionScanPlan, OutputColumn } from "./query-plan.ts";
import {
  definedColumns,
  definitionsNotAllowed,
  expandRows,
  withColumns,
} from "./record-columns.ts";
import { Scope } from "./scope.ts";
import { clauses } from "./bind-context.ts";
import type { BindContext } from "./bind-context.ts";
import { int8Type, outputColumn, typeRef } from "./type-ref.ts";

type FunctionCall = FunctionScanPlan["calls"][number];

interface BoundFromCall {
  readonly call: FunctionCall;
  readonly columns: readonly OutputColumn[];
  /** It gives rows, even if they have one column. */
  readonly givesRows: boolean;
}

/** f(…) [WITH ORDINALITY] and ROWS FROM (f(…), g(…)) in FROM. */
export function bindFromFunction(level: FromLevel, node: RangeFunction): FromItem {
  const context: BindContext = {
    environment: level.environment,
    scope: new Scope(level.outer, level.ctes),
    clause: clauses.from,
  };
  const written = (node.functions ?? []).flatMap((entry) => {
    const items = "List" in entry ? (entry.List.items ?? []) : [entry];
    const [call, ownDefinitions] = items;
    if (call === undefined) return [];
    const definitions =
      ownDefinitions !== undefined && "List" in ownDefinitions
        ? ownDefinitions.List.items
        : node.coldeflist;
    const columns = definedColumns(level.environment, definitions);
    return splitUnnest(call).map((one) => ({ call: one, columns }));
  });
  // Only a function that stands alone gives its column the name of the relation.
  const columnName = written.length === 1 ? node.alias?.aliasname : undefined;
  const calls = written.map(({ call, columns }) => {
    const bound = bindCall(context, call, columnName, columns);
    level.environment.expansion.addColumns({ made: bound.columns.length });
    return bound;
  });
  const columns = calls.flatMap((call) => call.columns);
  const withOrdinality = node.ordinality === true;
  if (withOrdinality) {
    columns.push(outputColumn(int8Type, "ordinality"));
  }
  const first = (node.functions ?? [])[0];
  const firstCall = first !== undefined && "List" in first ? first.List.items?.[0] : first;
  const alias = node.alias?.aliasname ?? (firstCall === undefined ? "" : outputName(firstCall));
  const plan: FunctionScanPlan = {
    kind: "functionScan",
    calls: calls.map((call) => call.call),
    withOrdinality,
    alias,
    columns,
  };
  return relationItem(level.environment, plan, {
    alias,
    schema: undefined,
    table: undefined,
    columnAliases: node.alias,
    isScalarFunction: columns.length === 1 && calls[0]?.givesRows === false,
  });
}

/** unnest(a, b) in FROM means ROWS FROM (unnest(a), unnest(b)). */
function splitUnnest(node: Node): readonly Node[] {
  if (!("FuncCall" in node)) return [node];
  const call = node.FuncCall;
  const args = call.args ?? [];
  const name = call.funcname?.at(-1);
  const isUnnest = name !== undefined && "String" in name && name.String.sval === "unnest";
  if (!isUnnest || args.length < 2) return [node];
  return args.map((arg) => ({ FuncCall: { ...call, args: [arg] } }));
}

function bindCall(
  context: BindContext,
  node: Node,
  alias: string | undefined,
  definitions: readonly ResultColumn[] | undefined,
): BoundFromCall {
  if ("FuncCall" in node) {
    const bound = bindSetCall(context, node.FuncCall, alias, definitions);
    if (bound !== undefined) return bound;
  }
  const scalar = resolveUnknown(context.environment, bindExpression(context, node));
  if (definitions !== undefined) throw definitionsNotAllowed();
  return {
    call: { fn: undefined, scalar, args: [], width: 1 },
    columns: [outputColumn(scalar.result, alias ?? outputName(node))],
    givesRows: false,
  };
}

/** Undefined when the function gives one value: it is bound as an expression then. */
function bindSetCall(
  context: BindContext,
  node: FuncCall,
  alias: string | undefined,
  definitions: readonly ResultColumn[] | undefined,
): BoundFromCall | undefined {
  const { environment } = context;
  const position = environment.position(node.location);
  const name = functionName(context, node, position);
  const overloads = environment.catalog.functions.functions(name);
  if (!overloads.some((overload) => overload.kind !== "scalar")) return undefined;
  if (node.over !== undefined) {
    throw new SqlError("windowing_error", "window functions are not allowed in functions in FROM", {
      position,
    });
  }
  const args = bindArguments(context, node);
  const resolved = resolveCall(environment, { name, args, node, position });
  const called = resolved.function;
  if (called.kind === "scalar") return undefined;
  if (called.kind === "aggregate") {
    throw new SqlError(
      "grouping_error",
      "aggregate functions are not allowed in functions in FROM",
      { position },
    );
  }
  if (called.kind === "window") {
    throw new SqlError("wrong_object_type", `window function ${name} requires an OVER clause`, {
      position,
    });
  }
  const fn =
    called.forColumns === undefined && definitions === undefined
      ? expandRows(environment, called, resolved.returnType)
      : withColumns(environment, called, args[0], definitions);
  const givesRows =
    fn.columns.length !== 1 || called.forColumns !== undefined || fn.rowTypeOid !== undefined;
  const columns = fn.columns.map((column): OutputColumn =>
    outputColumn(
      givesRows ? typeRef(column.typeOid, column.typmod) : typeRef(resolved.returnType),
      column.name === "" ? (alias ?? name) : column.name,
    ),
  );
  return {
    call: {
      fn,
      scalar: undefined,
      args: prepareArguments(environment, resolved, args),
      width: columns.length,
    },
    columns,
    givesRows,
  };
}
