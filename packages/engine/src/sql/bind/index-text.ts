import { expressionAt, placeOfExpression } from "#catalog/descriptor.ts";
import type { IndexDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import { quoteIdentifier } from "#sql/types/object-names.ts";
import { deparse, listed, prettyStyle, storedStyle } from "./deparse.ts";
import type { Expression } from "./expression.ts";
import { expressionsOf } from "./index-binding.ts";

/**
 * A column or expression of an index, as CREATE INDEX takes it. `isPretty`: without the parentheses that are there for
 * certainty's sake alone.
 */
export function indexPartText(
  table: TableDescriptor,
  index: IndexDescriptor,
  at: number,
  isPretty: boolean,
): string {
  const expression = expressionOf(table, index, at);
  if (expression === undefined) return columnName(table, index, at);
  const text = deparse(expression, isPretty ? prettyStyle : storedStyle);
  return looksLikeCall(expression) ? text : `(${text})`;
}

/** The same as an operand, for EXPLAIN. */
export function indexOperandText(
  table: TableDescriptor,
  index: IndexDescriptor,
  at: number,
): string {
  const expression = expressionOf(table, index, at);
  return expression === undefined ? columnName(table, index, at) : deparse(expression, storedStyle);
}

function expressionOf(
  table: TableDescriptor,
  index: IndexDescriptor,
  at: number,
): Expression | undefined {
  const id = index.columnIds[at] ?? 0;
  return expressionAt(index, id) && expressionsOf(table, index).expressions[placeOfExpression(id)];
}

function columnName(table: TableDescriptor, index: IndexDescriptor, at: number): string {
  const column = table.columns.find(({ id }) => id === index.columnIds[at]);
  return quoteIdentifier(column?.name ?? "?");
}

/** As pg_index keeps them, one after another; undefined: its keys are made of columns. */
export function indexExpressionsText(index: IndexDescriptor): string | undefined {
  return index.expressions && listed(index.expressions.map(({ sql }) => sql));
}

/** The same without the parentheses that are there for certainty's sake alone. */
export function prettyIndexExpressions(table: TableDescriptor, index: IndexDescriptor): string {
  return listed(expressionsOf(table, index).expressions.map((one) => deparse(one, prettyStyle)));
}

/** The condition of a partial index. */
export function indexPredicateText(
  table: TableDescriptor,
  index: IndexDescriptor,
  isPretty: boolean,
): string | undefined {
  const { predicate } = expressionsOf(table, index);
  return predicate && deparse(predicate, isPretty ? prettyStyle : storedStyle);
}

/** CREATE INDEX takes calls as they are, and all else in parentheses. */
function looksLikeCall(expression: Expression): boolean {
  if (expression.kind === "coalesce" || expression.kind === "minMax") return true;
  if (expression.kind === "case") return expression.isNullIf === true;
  return expression.kind === "call" && expression.syntax === "function";
}
