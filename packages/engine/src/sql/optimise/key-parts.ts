import type { IndexDescriptor } from "#catalog/descriptor.ts";
import { expressionAt } from "#catalog/descriptor.ts";
import type { Expression } from "#sql/bind/expression.ts";
import { sameExpression } from "#sql/bind/expression-walk.ts";
import type { ScanPlan } from "#sql/bind/query-plan.ts";
import { withoutWidening } from "#sql/bind/widening.ts";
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
