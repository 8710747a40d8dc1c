import { SqlError } from "#base/errors.ts";
import type { OnConflictClause, RangeVar } from "#sql/parse/ast.ts";
import { bindArbiters } from "./arbiters.ts";
import { bindAssignments } from "./assignment.ts";
import { bindCondition } from "./expression-binding.ts";
import type { Environment, QueryRequest } from "./environment.ts";
import { sideBySide } from "./from-join.ts";
import type { ModifyTarget } from "./modify-target.ts";
import type { OnConflict } from "./query-plan.ts";
import { Scope } from "./scope.ts";
import { clauses } from "./bind-context.ts";

/** ON CONFLICT [target] DO NOTHING | DO UPDATE SET … [WHERE …]. */
export function bindOnConflict(
  environment: Environment,
  clause: OnConflictClause,
  insert: {
    readonly target: ModifyTarget;
    readonly relation: RangeVar;
    readonly request: QueryRequest;
  },
): OnConflict {
  const { target, relation, request } = insert;
  const arbiters = bindArbiters(environment, target, clause.infer, relation);
  if (clause.action !== "ONCONFLICT_UPDATE") return { ...arbiters, action: { kind: "nothing" } };
  if (clause.infer === undefined) {
    throw new SqlError(
      "syntax_error",
      "ON CONFLICT DO UPDATE requires inference specification or constraint name",
      {
        hint: "For example, ON CONFLICT (column_name).",
        position: environment.position(clause.location),
      },
    );
  }
  // Both rows are in sight under their own names, so a bare column name is ambiguous.
  const excluded: RangeVar = { relname: target.table.name, alias: { aliasname: "excluded" } };
  const both = sideBySide(target.item(relation), target.item(excluded), false);
  const scope = new Scope(undefined, request.ctes);
  scope.relations = both.relations;
  scope.columns = both.columns;
  const assignments = bindAssignments(
    { environment, scope, clause: clauses.update },
    target.named,
    clause.targetList ?? [],
  );
  target.refuseComputed(assignments.map(({ columnId }) => columnId));
  const where =
    clause.whereClause === undefined
      ? undefined
      : bindCondition(
          { environment, scope, clause: clauses.onConflictWhere },
          clause.whereClause,
          "WHERE",
        );
  return { ...arbiters, action: { kind: "update", assignments, where } };
}
