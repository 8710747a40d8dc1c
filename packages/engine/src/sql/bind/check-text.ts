import type { CheckDescriptor, ColumnDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import type { BindCatalog } from "./bind-catalog.ts";
import { clauses } from "./bind-context.ts";
import { deparse, prettyStyle } from "./deparse.ts";
import { bindCondition, bindExpression } from "./expression-binding.ts";
import { Scope } from "./scope.ts";
import { parseStored, tableScope } from "./stored-expression.ts";
import { withoutText } from "./without-text.ts";

/** The condition of a CHECK without the parentheses that are there for certainty's sake alone, as `\d` shows it. */
export function prettyCheckText(
  catalog: BindCatalog,
  table: TableDescriptor,
  { conditionSql }: Pick<CheckDescriptor, "conditionSql">,
): string {
  const { environment, node } = parseStored(withoutText(catalog), conditionSql);
  const scope = tableScope(environment, table);
  return deparse(
    bindCondition({ environment, scope, clause: clauses.check }, node, "CHECK"),
    prettyStyle,
  );
}

/** The same for the default of a column. `isCast`: its value has yet to be given the column's type. */
export function prettyDefault(
  catalog: BindCatalog,
  { type }: ColumnDescriptor,
  defaultSql: string,
): { readonly text: string; readonly isCast: boolean } {
  const { environment, node } = parseStored(withoutText(catalog), defaultSql);
  const scope = new Scope(undefined, undefined);
  const bound = bindExpression({ environment, scope, clause: clauses.columnDefault }, node);
  const isCast = bound.result.type.oid !== type.oid || type.typmod !== -1;
  return { text: deparse(bound, prettyStyle), isCast };
}
