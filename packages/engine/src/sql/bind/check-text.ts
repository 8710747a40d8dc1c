import type { CheckDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import type { BindCatalog } from "./bind-catalog.ts";
import { clauses } from "./bind-context.ts";
import { deparse, prettyStyle } from "./deparse.ts";
import { bindCondition } from "./expression-binding.ts";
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
