import { InvariantViolation } from "#base/assert.ts";
import { SqlError } from "#base/errors.ts";
import type { Steps } from "#base/steps.ts";
import type { StoredQuery, ViewDescriptor } from "#catalog/view.ts";
import type { RangeVar, SelectStmt } from "#sql/parse/ast.ts";
import { isLongText, noLimits, parseInSteps, parseStatements } from "#sql/parse/parser.ts";
import type { ParsedStatement } from "#sql/parse/parser.ts";
import type { Environment } from "#sql/bind/environment.ts";
import { nameInQuery, relationItem } from "#sql/bind/from-item.ts";
import type { FromItem, FromLevel } from "#sql/bind/from-item.ts";
import { lockingWithin } from "#sql/bind/locking.ts";
import type { LockingClause } from "#sql/bind/locking.ts";
import type { QueryPlan } from "#sql/bind/query-plan.ts";
import { declaredType, outputColumn } from "#sql/bind/type-ref.ts";
import type { BoundView } from "./kept-views.ts";
import type { QueryNotes } from "./query-notes.ts";
import { StoredNames } from "./stored-names.ts";

const parsedQueries = new WeakMap<StoredQuery, ParsedStatement>();

/** The syntax tree of a stored query. It is parsed once. */
export function parsedQuery(query: StoredQuery): {
  readonly statement: ParsedStatement;
  readonly select: SelectStmt;
} {
  let statement = parsedQueries.get(query);
  if (statement === undefined) {
    [statement] = parseStatements(query.sql, noLimits);
    if (statement !== undefined) parsedQueries.set(query, statement);
  }
  if (statement === undefined || !("SelectStmt" in statement.node)) {
    throw new InvariantViolation(`stored query is no query: ${query.sql}`);
  }
  return { statement, select: statement.node.SelectStmt };
}

/** Spares `parsedQuery` a long text. */
export function* parseAhead(query: StoredQuery): Steps<void> {
  if (!isLongText(query.sql) || parsedQueries.has(query)) return;
  const [statement] = yield* parseInSteps(query.sql, noLimits);
  if (statement !== undefined) parsedQueries.set(query, statement);
}

/** A view in FROM: its query, as if it stood there as a subquery. */
export function viewItem(level: FromLevel, view: ViewDescriptor, node: RangeVar): FromItem {
  const { environment } = level;
  const alias = node.alias?.aliasname ?? nameInQuery(environment, view);
  const locking = lockingWithin(level.locking ?? [], alias);
  const columns = view.columns.map((column) =>
    outputColumn(declaredType(column), column.name, view.id, column.id),
  );
  // To write a query down, it is enough to know the columns of the views in it.
  const plan: QueryPlan =
    environment.notes === undefined
      ? { ...bindView(environment, view, locking), columns }
      : { kind: "values", rows: [], columns };
  return relationItem(environment, plan, {
    alias,
    schema: node.alias === undefined ? view.schemaName : undefined,
    table: undefined,
    columnAliases: node.alias,
    relationOid: view.id,
    relationName: view.name,
  });
}

function bindView(
  environment: Environment,
  view: ViewDescriptor,
  locking: readonly LockingClause[],
): QueryPlan {
  refuseRecursion(environment, view);
  // A view of constants depends on no table, but it may be replaced.
  if (view.query.reads.length === 0) environment.readsNames = true;
  environment.longWork.resultOf(`tree of view ${view.id}`, () => parseAhead(view.query));
  return bindStoredQuery(environment, view.id, view.query, { locking });
}

/** Binds a stored query as part of the statement; its tables count as the statement's own. */
export function bindStoredQuery(
  environment: Environment,
  ownerId: number,
  query: StoredQuery,
  {
    locking = [],
    notes,
  }: { readonly locking?: readonly LockingClause[]; readonly notes?: QueryNotes } = {},
): QueryPlan {
  const { expansion, longWork } = environment;
  // Notes are taken while a query is bound, and would be taken twice.
  const views = notes === undefined ? longWork.views : undefined;
  const entered = views?.enter(expansion);
  let bound: BoundView;
  if (entered !== undefined && "plan" in entered) bound = entered;
  else {
    const { statement, select } = parsedQuery(query);
    const inner = environment.forView(ownerId, {
      source: statement.source,
      statement: statement.node,
      storedNames: new StoredNames(query, statement.node),
      notes,
    });
    const plan = inner.bindQuery(select, { parent: undefined, locking });
    bound = { plan, readsNames: inner.readsNames, readsLabels: inner.readsLabels };
    if (entered !== undefined) views?.leave(entered, bound, expansion);
  }
  if (bound.readsNames) environment.readsNames = true;
  if (bound.readsLabels) environment.readsLabels = true;
  return bound.plan;
}

/** OR REPLACE can make a view that reads itself. */
export function refuseRecursion(
  environment: Environment,
  { id, name }: Pick<ViewDescriptor, "id" | "name">,
): void {
  for (let { reader } = environment; reader !== undefined; reader = reader.environment.reader) {
    if (reader.viewId !== id) continue;
    throw new SqlError(
      "invalid_object_definition",
      `infinite recursion detected in rules for relation "${name}"`,
    );
  }
}
