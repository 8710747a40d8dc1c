import { expressionAt, idOfExpression, readsColumn } from "#catalog/descriptor.ts";
import type {
  IndexDescriptor,
  IndexExpression,
  StoredExpression,
  TableDescriptor,
} from "#catalog/descriptor.ts";
import { formatType } from "#sql/types/type.ts";
import { deparse } from "./deparse.ts";
import type { Environment } from "./environment.ts";
import type { Expression } from "./expression.ts";
import { expressionsOf } from "./index-binding.ts";
import { bindIndexExpression, bindIndexPredicate } from "./index-expression.ts";
import { bindGinClass, bindOperatorClass, noOperatorClass } from "./operator-class.ts";
import { isOrderable } from "./orderable.ts";
import { parseStored, styleWithNames } from "./stored-expression.ts";

/** The secondary indexes of a table, with the names that its columns have in `renamed`. */
export function indexesWithNames(
  table: TableDescriptor,
  renamed: TableDescriptor,
): readonly IndexDescriptor[] {
  const style = styleWithNames(renamed);
  const rename = <Stored extends StoredExpression>(
    stored: Stored,
    expression: Expression | undefined,
  ): Stored => (expression === undefined ? stored : { ...stored, sql: deparse(expression, style) });
  return table.secondaryIndexes.map((index) => {
    const bound = expressionsOf(table, index);
    const { expressions, predicate } = index;
    return {
      ...index,
      ...(expressions && {
        expressions: expressions.map((one, at) => rename(one, bound.expressions[at])),
      }),
      ...(predicate && { predicate: rename(predicate, bound.predicate) }),
    };
  });
}

/**
 * The secondary indexes of a table whose column has just got another type, as if they were created now. Throws what
 * CREATE INDEX would.
 */
export function indexesWithTypes(
  caller: Environment,
  table: TableDescriptor,
  columnId: number,
): readonly IndexDescriptor[] {
  return table.secondaryIndexes.map((index) => {
    const { predicate } = index;
    if (!readsColumn(index, columnId)) return index;
    const expressions: IndexExpression[] = [];
    const columnIds = index.columnIds.map((id) => {
      const before = expressionAt(index, id);
      if (before === undefined) return id;
      const { environment, node } = parseStored(caller, before.sql);
      const part = bindIndexExpression(environment, table, node);
      if (typeof part === "number") return part;
      expressions.push({ ...part, name: before.name });
      return idOfExpression(expressions.length - 1);
    });
    requireClasses(caller, table, { ...index, columnIds, expressions });
    const where = predicate && parseStored(caller, predicate.sql);
    return {
      ...index,
      columnIds,
      expressions: expressions.length === 0 ? undefined : expressions,
      predicate: where && bindIndexPredicate(where.environment, table, where.node),
    };
  });
}

/** Throws unless the index's operator classes take the types of its columns. */
export function requireClasses(
  environment: Environment,
  table: TableDescriptor,
  index: IndexDescriptor,
): void {
  for (const [at, id] of index.columnIds.entries()) {
    const { type } = expressionAt(index, id) ?? table.columns.find((one) => one.id === id) ?? {};
    if (type === undefined) continue;
    const name = index.columnOrders?.[at]?.operatorClass;
    if (index.method === "gin") bindGinClass(environment, name, type.oid);
    else if (isOrderable(type.oid)) bindOperatorClass(name, type.oid);
    else throw noOperatorClass(formatType(type.oid));
  }
}
