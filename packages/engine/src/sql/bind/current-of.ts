import { assert } from "#base/assert.ts";
import { SqlError } from "#base/errors.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { CurrentOfExpr } from "#sql/parse/ast.ts";
import type { ScalarFunction } from "#sql/types/function.ts";
import { quoteIdentifier } from "#sql/types/object-names.ts";
import { keyOf } from "./cursor-keys.ts";
import type { Environment } from "./environment.ts";
import type { Expression } from "./expression.ts";
import type { ModifyTarget } from "./modify-target.ts";
import { operatorCall } from "./operator-call.ts";
import type { ScopeRelation } from "./scope.ts";
import { boolType, typeRef } from "./type-ref.ts";

/** WHERE CURRENT OF is a search by primary key. The cursor is asked for it at each run, so the plan can be kept. */
export function bindCurrentOf(
  environment: Environment,
  { cursor_name: cursor = "" }: CurrentOfExpr,
  { table, named }: ModifyTarget,
  relation: ScopeRelation | undefined,
): Expression {
  if (named !== table) {
    throw new SqlError("feature_not_supported", "WHERE CURRENT OF on a view is not implemented");
  }
  assert(relation !== undefined, "the target is the first relation");
  const args = keyOf(relation, table).map((left, at) => {
    const { oid } = left.result.type;
    const fn = currentKeyPart(cursor, table, at, oid);
    const right: Expression = {
      kind: "call",
      fn,
      args: [],
      syntax: "function",
      result: typeRef(oid),
    };
    return operatorCall(environment, { symbol: "=", left, right, position: undefined });
  });
  const [only] = args;
  return only !== undefined && args.length === 1 ? only : { kind: "and", args, result: boolType };
}

function currentKeyPart(
  cursor: string,
  table: TableDescriptor,
  at: number,
  returnType: number,
): ScalarFunction {
  const keyed = { id: table.id, name: table.name, indexId: table.primaryIndex.id };
  return {
    kind: "scalar",
    name: `key ${at + 1} of ${quoteIdentifier(cursor)}`,
    argTypes: [],
    variadic: false,
    defaults: [],
    returnType,
    strict: true,
    volatility: "stable",
    evaluate: (_args, { cursorKey }) => {
      assert(cursorKey !== undefined, "a statement runs in a session");
      return cursorKey(cursor, keyed)[at] ?? null;
    },
    unary: undefined,
    binary: undefined,
    specialise: undefined,
  };
}
