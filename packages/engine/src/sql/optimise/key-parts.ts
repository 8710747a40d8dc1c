import type { IndexDescriptor } from "#catalog/descriptor.ts";
import { expressionAt } from "#catalog/descriptor.ts";
import type { Expression } from "#sql/bind/expression.ts";
import { sameExpression } from "#sql/bind/expression-walk.ts";
import type { ScanPlan } from "#sql/bind/query-plan.ts";
import { isInteger, oids } from "#sql/types/builtin-types.ts";
import { indexedExpressions } from "./index-conditions.ts";

/** What the keys of an index are made of, by the ids in its `columnIds`. */
export interface KeyParts {
  /** The part whose order is that of the expression over the scan's row; undefined: there is none. */
  idOf(expression: Expression): number | undefined;
  typeOf(id: number): number | undefined;
}

/** Without an index: the columns of the table alone, which are the same for all indexes. */
export function keyParts(scan: ScanPlan, index?: IndexDescriptor): KeyParts {
  const { table, columnIds } = scan;
  const expressions = index === undefined ? [] : indexedExpressions(scan, index);
  return {
    idOf(expression) {
      const inner = withoutWidening(expression);
      if (inner.kind === "column") return columnIds[inner.slot];
      return expressions.find(
        (one) =>
          sameExpression(one.expression, expression) || sameExpression(one.expression, inner),
      )?.id;
    },
    typeOf(id) {
      const part = index && expressionAt(index, id);
      return (part ?? table.columns.find((column) => column.id === id))?.type.oid;
    },
  };
}

/** The expression under casts that give every value one that compares like it. */
export function withoutWidening(expression: Expression): Expression {
  if (expression.kind !== "call") return expression;
  const [arg] = expression.args;
  if (arg === undefined || expression.args.length !== 1) return expression;
  const from = arg.result.type.oid;
  const to = expression.result.type.oid;
  // As a char(n), a text is compared without its trailing blanks.
  if (to === oids.bpchar && from !== to) return expression;
  if (expression.syntax === "relabel") return withoutWidening(arg);
  const isWidening =
    expression.syntax === "cast" &&
    isInteger(from) &&
    isInteger(to) &&
    integerBytes(from) < integerBytes(to);
  return isWidening ? withoutWidening(arg) : expression;
}

export function integerBytes(oid: number): number {
  return oid === oids.int2 ? 2 : oid === oids.int4 ? 4 : 8;
}
