import type { RangeFunction, RangeVar } from "#sql/parse/ast.ts";
import { nameParts } from "./environment.ts";

/** PostgreSQL's views that show a function's rows as they are. Here the view is what exists, and tools call the function. */
const views: ReadonlyMap<string, string> = new Map([
  ["pg_show_all_settings", "pg_settings"],
  ["pg_lock_status", "pg_locks"],
  ["pg_cursor", "pg_cursors"],
  ["pg_prepared_statement", "pg_prepared_statements"],
]);

/** The view to read in place of a function in FROM; undefined for all other functions. */
export function viewOfFunction({
  functions = [],
  alias,
  ordinality,
}: RangeFunction): RangeVar | undefined {
  const [entry, other] = functions;
  const call = entry !== undefined && "List" in entry ? entry.List.items?.[0] : undefined;
  if (call === undefined || !("FuncCall" in call) || other !== undefined) return undefined;
  if (ordinality === true || call.FuncCall.args !== undefined) return undefined;
  const [name = "", schemaname = "pg_catalog"] = nameParts(call.FuncCall.funcname).toReversed();
  const relname = views.get(name);
  if (relname === undefined || schemaname !== "pg_catalog") return undefined;
  return { schemaname, relname, inh: true, alias: alias ?? { aliasname: name } };
}
