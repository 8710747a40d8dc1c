import { isSqlError } from "#base/errors.ts";
import type { StoredQuery } from "#catalog/view.ts";
import type { OutputColumn } from "#sql/bind/query-plan.ts";
import { QueryNotes } from "#sql/bind/views/query-notes.ts";
import { bindStoredQuery } from "#sql/bind/views/view-item.ts";
import { withoutText } from "#sql/bind/without-text.ts";
import { bindCatalogOf } from "#sql/execute/bind-catalog-of.ts";
import type { StatementContext } from "#sql/execute/statement-context.ts";

/** It has numbers of relations and columns alone, and these stay while the query does. */
const actions = new WeakMap<StoredQuery, string>();

/**
 * pg_rewrite.ev_action, with the part of PostgreSQL's tree that tools read. PostgREST and Supabase learn from it which
 * column of which table a view shows, and so the keys of the view.
 */
export function ruleAction(query: StoredQuery, context: StatementContext): string {
  let action = actions.get(query);
  if (action === undefined) {
    const entries = columnsOf(query, context).map(
      ({ tableId, attributeNumber }, at) =>
        `{TARGETENTRY :resno ${at + 1} :resorigtbl ${tableId} :resorigcol ${attributeNumber} :resjunk false}`,
    );
    const targets = entries.length === 0 ? "<>" : `(${entries.join(" ")})`;
    action = `({QUERY :commandType 1 :targetList ${targets} :override 0})`;
    actions.set(query, action);
  }
  return action;
}

function columnsOf(query: StoredQuery, context: StatementContext): readonly OutputColumn[] {
  try {
    // With notes, the views that it reads are not bound.
    const notes = new QueryNotes();
    return bindStoredQuery(withoutText(bindCatalogOf(context)), 0, query, { notes }).columns;
  } catch (error) {
    // What an earlier release has left unreadable must not hide the rules of other views.
    if (isSqlError(error)) return [];
    throw error;
  }
}
