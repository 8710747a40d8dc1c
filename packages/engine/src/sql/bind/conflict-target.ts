import { SqlError } from "#base/errors.ts";
import { expressionAt, type IndexDescriptor } from "#catalog/descriptor.ts";
import type { Row } from "#sql/types/datum.ts";
import type { BoundIndex } from "./bound-indexes.ts";
import { valueOf } from "./claims.ts";
import type { Expression } from "./expression.ts";
import { mapChildren, sameExpression } from "./expression-walk.ts";
import { isImplied } from "./implied-condition.ts";
import { withParameterValues } from "./parameter-values.ts";
import type { ConflictTarget } from "./query-plan.ts";

/** Whether the index has just the target's plain columns. */
export function hasColumnsOf(index: IndexDescriptor, { columnIds }: ConflictTarget): boolean {
  const ownIds = index.columnIds.filter((id) => expressionAt(index, id) === undefined);
  return ownIds.length === columnIds.length && ownIds.every((id) => columnIds.includes(id));
}

/** Whether it has just the target's expressions, too, and all rows that the target speaks of. */
export function fitsTarget(own: BoundIndex, { expressions, where }: ConflictTarget): boolean {
  const isWithin = (some: readonly Expression[], all: readonly Expression[]): boolean =>
    some.every((one) => all.some((other) => sameExpression(one, other)));
  const [indexed, named] = [own.expressions.map(folded), expressions.map(folded)];
  if (!isWithin(indexed, named) || !isWithin(named, indexed)) return false;
  return own.predicate === undefined || (where !== undefined && isImplied(own.predicate, [where]));
}

function folded(expression: Expression): Expression {
  const value = valueOf(expression);
  return value === undefined
    ? mapChildren(expression, folded)
    : { kind: "constant", value, result: expression.result };
}

export function withValuesOfRun(target: ConflictTarget, values: Row): ConflictTarget {
  const known = (one: Expression) => withParameterValues(one, values);
  const { columnIds, expressions, where } = target;
  return { columnIds, expressions: expressions.map(known), where: where && known(where) };
}

export function noArbiter(): SqlError {
  return new SqlError(
    "invalid_column_reference",
    "there is no unique or exclusion constraint matching the ON CONFLICT specification",
  );
}
