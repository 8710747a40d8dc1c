import { SqlError } from "#base/errors.ts";
import type { Node } from "#sql/parse/ast.ts";
import type { Environment } from "./environment.ts";
import { bindModification } from "./modification.ts";
import { changesData } from "./plan-walk.ts";
import { bindQuery } from "./query.ts";
import type { QueryStatement } from "./statement.ts";

/** The protocol counts the columns of a row in 16 bits, which drivers read with a sign. */
const resultColumnsMax = 32_767;

export function isQueryNode(node: Node): boolean {
  return (
    "SelectStmt" in node ||
    "InsertStmt" in node ||
    "UpdateStmt" in node ||
    "DeleteStmt" in node ||
    "MergeStmt" in node
  );
}

/** SELECT, VALUES, INSERT, UPDATE or DELETE at the top of a statement. */
export function bindQueryStatement(environment: Environment, node: Node): QueryStatement {
  const statement = bindAnyWidth(environment, node);
  if (statement.plan.columns.length <= resultColumnsMax) return statement;
  throw new SqlError(
    "too_many_columns",
    `target lists can have at most ${resultColumnsMax} entries`,
  );
}

function bindAnyWidth(environment: Environment, node: Node): QueryStatement {
  const request = { parent: undefined, isTop: true };
  if ("SelectStmt" in node) {
    if (node.SelectStmt.intoClause !== undefined) {
      throw new SqlError("syntax_error", "SELECT ... INTO is not allowed here", {
        position: environment.position(node.SelectStmt.intoClause.rel?.location ?? -1),
      });
    }
    const plan = bindQuery(environment, node.SelectStmt, request);
    const { lockingPhrase } = environment;
    return {
      kind: "query",
      command: "SELECT",
      plan,
      isReadOnly: !changesData(plan),
      lockingPhrase,
    };
  }
  const { plan, command } = bindModification(environment, node, request);
  const { lockingPhrase } = environment;
  return { kind: "query", command, plan, isReadOnly: false, lockingPhrase };
}
