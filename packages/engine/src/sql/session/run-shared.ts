import { assert } from "#base/assert.ts";
import type { ParsedStatement } from "#sql/parse/parser.ts";
import type { Invocation } from "./invocation.ts";
import { planStatement } from "./plan-statement.ts";
import type { PlannedQuery } from "./planned-query.ts";
import { runQuery } from "./run-query.ts";
import type { SessionState } from "./session-state.ts";
import type { SharedStatement } from "./shared-plans.ts";

/**
 * Runs a statement by the plan of its shape; if the catalog has changed since, by one of its own. Returns the command tag.
 * `own` is its tree where it has been parsed, as one of several in a text.
 */
export async function runShared(
  state: SessionState,
  statement: SharedStatement,
  own: ParsedStatement | undefined,
  invocation: Invocation,
): Promise<string> {
  const { plan, values } = statement;
  const planAlone = async (): Promise<PlannedQuery> => {
    const parsed = own ?? (await parseAlone(state, statement));
    const planned = await planStatement(state, parsed, []);
    assert(planned.kind === "query", "a query stays a query");
    return planned.query;
  };
  const isCurrent = plan.query.catalogEdition === state.scope.snapshot.edition;
  const query = isCurrent ? plan.query : await planAlone();
  return runQuery(state, query, { ...invocation, parameters: values }, planAlone);
}

/** The tree with the statement's own constants. */
export async function parseAlone(
  state: SessionState,
  { literals }: SharedStatement,
): Promise<ParsedStatement> {
  const [parsed] = await state.parse(literals.text);
  assert(parsed !== undefined, "a text has the statement of its shape");
  return parsed;
}
