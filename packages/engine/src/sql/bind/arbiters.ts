import { SqlError } from "#base/errors.ts";
import { isUniqueIndex, indexesOf } from "#catalog/descriptor.ts";
import type { IndexDescriptor } from "#catalog/descriptor.ts";
import type { IndexElem, InferClause, RangeVar } from "#sql/parse/ast.ts";
import { clauses } from "./bind-context.ts";
import { boundIndex } from "./bound-indexes.ts";
import { fitsTarget, hasColumnsOf, noArbiter } from "./conflict-target.ts";
import type { Environment } from "./environment.ts";
import type { Expression } from "./expression.ts";
import { bindCondition, bindExpression } from "./expression-binding.ts";
import type { ModifyTarget } from "./modify-target.ts";
import { parametersOf } from "./parameter-values.ts";
import type { ConflictTarget, OnConflict } from "./query-plan.ts";
import { Scope } from "./scope.ts";

type Arbiters = Omit<OnConflict, "action">;

/** The unique indexes that the conflict target means; none: there is no target. */
export function bindArbiters(
  environment: Environment,
  modified: ModifyTarget,
  infer: InferClause | undefined,
  relation: RangeVar,
): Arbiters {
  const { table } = modified;
  const unique = indexesOf(table).filter(
    (index) => isUniqueIndex(index) && index.isBuilding !== true,
  );
  if (infer === undefined) {
    requireImmediate(unique);
    return { indexIds: [] };
  }
  if (infer.conname !== undefined) {
    const index = unique.find((one) => one.isConstraint && one.name === infer.conname);
    if (index !== undefined) return idsOf([index]);
    throw new SqlError(
      "undefined_object",
      `constraint "${infer.conname}" for table "${table.name}" does not exist`,
    );
  }
  const target = bindTarget(environment, modified, infer, relation);
  const candidates = unique.filter((index) => hasColumnsOf(index, target));
  const matching = candidates.filter((index) =>
    fitsTarget(
      boundIndex(() => environment, table, index),
      target,
    ),
  );
  const { expressions, where } = target;
  // ORMs send the 'open' of WHERE status = 'open' as a parameter.
  const isOpen = parametersOf(where ? [...expressions, where] : expressions).length > 0;
  if (isOpen && matching.length < candidates.length) {
    requireImmediate(matching);
    return { indexIds: candidates.map(({ id }) => id), openTarget: target };
  }
  if (matching.length === 0) throw noArbiter();
  return idsOf(matching);
}

function idsOf(indexes: readonly IndexDescriptor[]): Arbiters {
  requireImmediate(indexes);
  return { indexIds: indexes.map(({ id }) => id) };
}

/** Whether a row breaks a deferrable constraint is known when its transaction ends. */
function requireImmediate(indexes: readonly IndexDescriptor[]): void {
  if (indexes.every(({ deferrable }) => deferrable === undefined)) return;
  throw new SqlError(
    "object_not_in_prerequisite_state",
    "ON CONFLICT does not support deferrable unique constraints/exclusion constraints as arbiters",
  );
}

function bindTarget(
  environment: Environment,
  { table, named, item }: ModifyTarget,
  infer: InferClause,
  relation: RangeVar,
): ConflictTarget {
  const position = environment.position(infer.location);
  const { relations, columns } = item(relation);
  const scope = new Scope(undefined, undefined);
  scope.relations = relations;
  scope.columns = columns;
  const columnIds = new Set<number>();
  const expressions: Expression[] = [];
  for (const element of infer.indexElems ?? []) {
    if (!("IndexElem" in element)) continue;
    const { name, expr } = element.IndexElem;
    refuseOrder(element.IndexElem, position);
    if (expr !== undefined) {
      const context = { environment, scope, clause: clauses.onConflictExpression };
      const expression = bindExpression(context, expr);
      if (expression.kind === "column") columnIds.add(table.columns[expression.slot]?.id ?? 0);
      else expressions.push(expression);
      continue;
    }
    const column = named.columns.find((one) => one.name === name && !one.hidden);
    if (column === undefined) {
      throw new SqlError("undefined_column", `column "${name ?? ""}" does not exist`, { position });
    }
    columnIds.add(column.id);
  }
  const context = { environment, scope, clause: clauses.onConflictPredicate };
  const where = infer.whereClause && bindCondition(context, infer.whereClause, "WHERE");
  return { columnIds: [...columnIds], expressions, where };
}

function refuseOrder({ ordering, nulls_ordering }: IndexElem, position: number | undefined): void {
  const isPlain = (order: string | undefined, plain: string): boolean =>
    order === undefined || order === plain;
  if (!isPlain(ordering, "SORTBY_DEFAULT")) {
    throw new SqlError(
      "invalid_column_reference",
      "ASC/DESC is not allowed in ON CONFLICT clause",
      { position },
    );
  }
  if (!isPlain(nulls_ordering, "SORTBY_NULLS_DEFAULT")) {
    throw new SqlError(
      "invalid_column_reference",
      "NULLS FIRST/LAST is not allowed in ON CONFLICT clause",
      { position },
    );
  }
}
