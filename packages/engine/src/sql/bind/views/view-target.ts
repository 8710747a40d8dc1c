import { SqlError } from "#base/errors.ts";
import type { ColumnDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import type { ViewDescriptor } from "#catalog/view.ts";
import type { RangeVar, SelectStmt } from "#sql/parse/ast.ts";
import { clauses } from "#sql/bind/bind-context.ts";
import type { Environment } from "#sql/bind/environment.ts";
import type { Expression } from "#sql/bind/expression.ts";
import { bindCondition } from "#sql/bind/expression-binding.ts";
import { nameInQuery, relationItem, tableItem } from "#sql/bind/from-item.ts";
import type { FromItem } from "#sql/bind/from-item.ts";
import { lookupRelation } from "#sql/bind/lookup-relation.ts";
import type { QueryPlan, TableCheck } from "#sql/bind/query-plan.ts";
import { Scope } from "#sql/bind/scope.ts";
import type { ScopeColumn } from "#sql/bind/scope.ts";
import { collectWindows } from "#sql/bind/select.ts";
import { bindTargetList } from "#sql/bind/target-list.ts";
import { outputColumn, typeRef } from "#sql/bind/type-ref.ts";
import { StoredNames } from "./stored-names.ts";
import { parsedQuery, refuseRecursion } from "./view-item.ts";

/** A view whose rows are rows of one table, so that it can be changed. */
export interface UpdatableView {
  readonly table: TableDescriptor;
  /** What each column of the view is, over the table's row. */
  readonly expressions: readonly Expression[];
  /** The conditions of the view and of those that it reads: what rows it has. */
  readonly conditions: readonly Expression[];
  /** What new rows must satisfy by WITH CHECK OPTION, the innermost view first. */
  readonly checks: readonly TableCheck[];
  /** The defaults that these views give to the table's columns, by column id. The outermost counts. */
  readonly defaults: ReadonlyMap<number, string>;
}

/** Why a view cannot be changed. */
export class NotUpdatable extends Error {
  override readonly name = "NotUpdatable";
  readonly view: Pick<ViewDescriptor, "name">;

  constructor(view: Pick<ViewDescriptor, "name">, reason: string) {
    super(`${reason} are not automatically updatable.`);
    this.view = view;
  }
}

type BoundView = Pick<ViewDescriptor, "id" | "name" | "columns" | "query" | "checkOption">;

/** Binds the view down to its table. Throws NotUpdatable. */
export function bindUpdatableView(
  environment: Environment,
  view: BoundView,
  isCascaded = false,
): UpdatableView {
  refuseRecursion(environment, view);
  const { statement, select } = parsedQuery(view.query);
  const reason = objectionTo(select);
  if (reason !== undefined) throw new NotUpdatable(view, reason);
  const inner = environment.forView(view.id, {
    source: statement.source,
    statement: statement.node,
    storedNames: new StoredNames(view.query, statement.node),
  });
  const [from] = select.fromClause ?? [];
  const relation = from !== undefined && "RangeVar" in from ? from.RangeVar : undefined;
  const found = relation && lookupRelation(inner, relation);
  const checksAll = isCascaded || view.checkOption === "cascaded";
  const isTable = found?.kind === "table" && found.table.materialized === undefined;
  if (relation === undefined || (!isTable && found?.kind !== "view")) {
    throw new NotUpdatable(view, notFromOne);
  }
  const base = found.kind === "view" ? bindUpdatableView(inner, found.view, checksAll) : undefined;
  const item =
    found.kind === "view" && base !== undefined
      ? updatableItem(inner, found.view, base, relation)
      : found.kind === "table"
        ? tableItem(inner, found.table, relation)
        : undefined;
  const table = base?.table ?? (found.kind === "table" ? found.table : undefined);
  if (item === undefined || table === undefined) throw new NotUpdatable(view, notFromOne);
  const scope = new Scope(undefined, undefined);
  scope.relations = item.relations;
  scope.columns = item.columns;
  collectWindows(scope, select);
  const context = { environment: inner, scope };
  const where =
    select.whereClause &&
    bindCondition({ ...context, clause: clauses.where }, select.whereClause, "WHERE");
  const targets = bindTargetList(
    { ...context, clause: clauses.select },
    select.targetList ?? [],
    item.plan.columns,
  );
  for (const { kind } of scope.pending) throw new NotUpdatable(view, pendingReasons[kind]);
  const expressions = targets.map(({ expression }) => expression);
  // Each mention of a computed column below has been replaced by its expression.
  for (const one of where === undefined ? expressions : [...expressions, where]) {
    if (base !== undefined && one.kind !== "column") environment.expansion.addCopies(one, 1);
  }
  const isChecked = where !== undefined && (checksAll || view.checkOption !== undefined);
  const defaults = new Map(base?.defaults);
  for (const [at, { defaultSql }] of view.columns.entries()) {
    const column = columnOf(table, expressions[at]);
    if (column !== undefined && defaultSql !== undefined) defaults.set(column.id, defaultSql);
  }
  return {
    table,
    expressions,
    defaults,
    conditions: [...(base?.conditions ?? []), ...(where === undefined ? [] : [where])],
    checks: [
      ...(base?.checks ?? []),
      ...(isChecked ? [{ name: view.name, condition: where, isOfView: true }] : []),
    ],
  };
}

export const notFromOne = "Views that do not select from a single table or view";

const pendingReasons = {
  aggregate: "Views that return aggregate functions",
  grouping: "Views that return aggregate functions",
  window: "Views that return window functions",
  set: "Views that return set-returning functions",
} as const;

/** What the text alone says, in the order in which PostgreSQL looks. */
function objectionTo(select: SelectStmt): string | undefined {
  const { op, distinctClause, groupClause, havingClause, withClause, fromClause = [] } = select;
  if (distinctClause !== undefined) return "Views containing DISTINCT";
  if (groupClause !== undefined) return "Views containing GROUP BY";
  if (havingClause !== undefined) return "Views containing HAVING";
  if (op !== undefined && op !== "SETOP_NONE") {
    return "Views containing UNION, INTERSECT, or EXCEPT";
  }
  if (withClause !== undefined) return "Views containing WITH";
  if (select.limitCount !== undefined || select.limitOffset !== undefined) {
    return "Views containing LIMIT or OFFSET";
  }
  return fromClause.length === 1 ? undefined : notFromOne;
}

/** The column of the table that an expression over its row is; undefined: it is computed. */
export function columnOf(
  table: TableDescriptor,
  expression: Expression | undefined,
): ColumnDescriptor | undefined {
  if (expression?.kind !== "column") return undefined;
  const column = table.columns[expression.slot];
  return column?.hidden === true ? undefined : column;
}

/** The table's rows, with the names that the view gives to what is in them. */
export function updatableItem(
  environment: Environment,
  view: Pick<ViewDescriptor, "id" | "name" | "schemaName" | "columns">,
  { table, expressions }: UpdatableView,
  node: RangeVar,
): FromItem {
  const { plan } = tableItem(environment, table, { relname: table.name });
  const shape: QueryPlan = {
    kind: "values",
    rows: [],
    columns: view.columns.map(({ id, name, type }) =>
      outputColumn(typeRef(type.oid, type.typmod), name, view.id, id),
    ),
  };
  const named = relationItem(environment, shape, {
    alias: node.alias?.aliasname ?? nameInQuery(environment, view),
    schema: node.alias === undefined ? view.schemaName : undefined,
    table: undefined,
    columnAliases: node.alias,
    relationOid: view.id,
  });
  const columns = named.columns.map((column, at): ScopeColumn => ({
    ...column,
    expression: expressions[at] ?? column.expression,
  }));
  return {
    plan,
    relations: named.relations.map((relation) => ({ ...relation, columns, presence: undefined })),
    columns,
  };
}

/** DELETE needs no column that can be changed; INSERT and UPDATE do. */
export function requireColumns(
  view: Pick<ViewDescriptor, "name">,
  { table, expressions }: UpdatableView,
): void {
  if (expressions.some((one) => columnOf(table, one) !== undefined)) return;
  throw new NotUpdatable(view, "Views that have no updatable columns");
}

/** In the words of the statement that wanted to change the view. 55000. */
export function notUpdatable(
  { view, message }: NotUpdatable,
  command: "insert" | "update" | "delete",
): SqlError {
  const words = {
    insert: ["insert into view", "inserting into the view", "INSERT"],
    update: ["update view", "updating the view", "UPDATE"],
    delete: ["delete from view", "deleting from the view", "DELETE"],
  } as const;
  const [action, doing, event] = words[command];
  return new SqlError("object_not_in_prerequisite_state", `cannot ${action} "${view.name}"`, {
    detail: message,
    hint: `To enable ${doing}, provide an INSTEAD OF ${event} trigger or an unconditional ON ${event} DO INSTEAD rule.`,
  });
}
