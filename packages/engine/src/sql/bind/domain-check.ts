import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import type { DomainDescriptor } from "#catalog/user-type.ts";
import type { Node } from "#sql/parse/ast.ts";
import { hasFields } from "#sql/types/type.ts";
import { clauses } from "./bind-context.ts";
import { deparse, prettyStyle, storedStyle } from "./deparse.ts";
import type { Environment } from "./environment.ts";
import type { Expression, TypeRef } from "./expression.ts";
import { bindCondition } from "./expression-binding.ts";
import { environmentWithTypes, indexEnvironment } from "./index-binding.ts";
import { Scope } from "./scope.ts";
import { parseStored } from "./stored-expression.ts";
import { typeRef } from "./type-ref.ts";

/** A check of a domain, over a row that has the value alone. */
export function bindDomainCheck(environment: Environment, type: TypeRef, node: Node): Expression {
  const scope = new Scope(undefined, undefined);
  scope.columns = [
    {
      name: "value",
      expression: { kind: "column", slot: 0, name: "value", result: type },
      tableId: 0,
      attributeNumber: 0,
      hidden: false,
    },
  ];
  return bindCondition({ environment, scope, clause: clauses.check }, node, "CHECK");
}

/** As `\dD` shows it. */
export function prettyDomainCheckText(condition: Expression): string {
  return deparse(condition, { ...prettyStyle, column: () => "VALUE" });
}

/** As it is stored. */
export function domainCheckText(condition: Expression): string {
  return deparse(condition, { ...storedStyle, column: () => "VALUE" });
}

/** Whether the domain's values are rows, or arrays of rows, whose fields a check may read. */
export function hasRows({ base }: Pick<DomainDescriptor, "base">): boolean {
  return hasFields(base.oid);
}

/** The condition of a stored check. It is good for as long as the snapshot is, if the domain has rows, or else for ever. */
export function bindStoredCheck(
  domain: Pick<DomainDescriptor, "base">,
  conditionSql: string,
  snapshot: CatalogSnapshot,
): Expression {
  const { base } = domain;
  const caller = hasRows(domain) ? environmentWithTypes(snapshot) : indexEnvironment();
  const { environment, node } = parseStored(caller, conditionSql);
  return bindDomainCheck(environment, typeRef(base.oid, base.typmod), node);
}
