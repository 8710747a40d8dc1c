import {
  expressionAt,
  idOfExpression,
  placeOfExpression,
  readsColumn,
} from "#catalog/descriptor.ts";
import type {
  IndexDescriptor,
  IndexExpression,
  StoredExpression,
  TableDescriptor,
} from "#catalog/descriptor.ts";
import { deparse } from "./deparse.ts";
import type { Environment } from "./environment.ts";
import type { Expression } from "./expression.ts";
import { expressionsOf } from "./index-binding.ts";
import { bindIndexExpression, bindIndexPredicate } from "./index-expression.ts";
import { bindGinClass } from "./operator-class.ts";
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
    if (index.method === "gin") {
      for (const [at, id] of columnIds.entries()) {
        const part = id < 0 ? expressions[placeOfExpression(id)] : undefined;
        const { type } = part ?? table.columns.find((column) => column.id === id) ?? {};
        if (type !== undefined)
          bindGinClass(caller, index.columnOrders?.[at]?.operatorClass, type.oid);
      }
    }
    const where = predicate && parseStored(caller, predicate.sql);
    return {
      ...index,
      columnIds,
      expressions: expressions.length === 0 ? undefined : expressions,
      predicate: where && bindIndexPredicate(where.environment, table, where.node),
    };
  });
}
