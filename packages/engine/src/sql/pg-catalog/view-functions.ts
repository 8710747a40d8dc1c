import { namesOf } from "#catalog/relations.ts";
import { statementContext } from "#sql/execute/statement-context.ts";
import { bool, int4, oid, scalar, text } from "#sql/types/define.ts";
import type { EvalContext, SqlFunction } from "#sql/types/function.ts";
import { quoteIdentifier, requireRelation } from "#sql/types/object-names.ts";
import { firstRuleOid } from "./catalog-oids.ts";
import { definitionOf } from "./view-definition.ts";

const stable = { volatility: "stable" } as const;

/** Definitions of views as text. The form for people leaves out needless parentheses. */
export const viewFunctions: readonly SqlFunction[] = [
  scalar("pg_get_viewdef", [oid], text, (id, context) => definition(id, false, context), stable),
  scalar(
    "pg_get_viewdef",
    [oid, bool],
    text,
    (id, isPretty, context) => definition(id, isPretty, context),
    stable,
  ),
  // Lines are never longer than the width that is asked for: each column has one of its own.
  scalar(
    "pg_get_viewdef",
    [oid, int4],
    text,
    (id, _width, context) => definition(id, true, context),
    stable,
  ),
  scalar(
    "pg_get_viewdef",
    [text],
    text,
    (name, context) => definition(requireRelation(name, context.catalog), false, context),
    stable,
  ),
  scalar(
    "pg_get_viewdef",
    [text, bool],
    text,
    (name, isPretty, context) =>
      definition(requireRelation(name, context.catalog), isPretty, context),
    stable,
  ),
  scalar("pg_get_ruledef", [oid], text, (id, context) => ruleText(id, false, context), stable),
  scalar("pg_get_ruledef", [oid, bool], text, ruleText, stable),
];

/** The only rules are those that stand for the queries of views. */
function ruleText(id: number, isPretty: boolean, context: EvalContext): string | null {
  const statement = statementContext(context);
  const viewId = id - firstRuleOid;
  const relation = statement.snapshot.findRelationById(viewId);
  const query = definitionOf(relation, isPretty, statement);
  if (relation === undefined || query === null) return null;
  const { schema, name } = namesOf(relation);
  const shown = isPretty ? context.catalog.relationName(viewId) : undefined;
  const view = shown ?? `${quoteIdentifier(schema)}.${quoteIdentifier(name)}`;
  return `CREATE RULE "_RETURN" AS\n    ON SELECT TO ${view} DO INSTEAD ${query}`;
}

function definition(id: number, isPretty: boolean, context: EvalContext): string | null {
  const statement = statementContext(context);
  return definitionOf(statement.snapshot.findRelationById(id), isPretty, statement);
}
