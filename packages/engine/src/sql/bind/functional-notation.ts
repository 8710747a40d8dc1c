import { isSqlError } from "#base/errors.ts";
import type { FuncCall, Node } from "#sql/parse/ast.ts";
import type { Expression } from "./expression.ts";

/* `t.f` and `f(t)` mean the same. Each is first tried as what it looks like, and then as the other. */

export function callOf(name: string, arg: Node | undefined, location = -1): FuncCall {
  return { funcname: [{ String: { sval: name } }], args: arg === undefined ? [] : [arg], location };
}

/** Undefined when no function of its name takes the arguments. */
export function ifCallable(bind: () => Expression): Expression | undefined {
  try {
    return bind();
  } catch (error) {
    if (isMissingFunction(error)) return undefined;
    throw error;
  }
}

/** Built-in functions of PostgreSQL that are missing here count too: a misspelt column must not get 0A000. */
function isMissingFunction(error: unknown): boolean {
  if (!isSqlError(error)) return false;
  return ["undefined_function", "ambiguous_function", "feature_not_supported"].includes(
    error.condition,
  );
}

/** `f(t)` as `(t).f`. */
export interface FieldCall {
  readonly name: string;
  readonly node: Node;
  /** `t` is the name of a relation or a column. */
  readonly isOfName: boolean;
}

/** Undefined when the call has more than one plain argument. */
export function asField(node: FuncCall): FieldCall | undefined {
  const { funcname: indirection = [], args: [arg, second] = [] } = node;
  const [name, more] = indirection;
  if (name === undefined || !("String" in name) || more !== undefined) return undefined;
  if (arg === undefined || "NamedArgExpr" in arg || second !== undefined) return undefined;
  const clauses = [node.agg_order, node.agg_filter, node.agg_distinct, node.func_variadic];
  if (clauses.some(Boolean)) return undefined;
  return {
    name: name.String.sval ?? "",
    node: { A_Indirection: { arg, indirection } },
    isOfName: "ColumnRef" in arg,
  };
}
