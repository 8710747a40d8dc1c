import { SqlError } from "#base/errors.ts";
import type { ColumnDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import type { ViewDescriptor } from "#catalog/view.ts";
import type { RangeVar } from "#sql/parse/ast.ts";
import type { Environment } from "./environment.ts";
import type { Expression } from "./expression.ts";
import { tableItem } from "./from-item.ts";
import type { FromItem } from "./from-item.ts";
import { asTable, lookupRelation } from "./lookup-relation.ts";
import { filtered } from "./plan-steps.ts";
import type { TableCheck } from "./query-plan.ts";
import { boundTableExpressions } from "./stored-expression.ts";
import { boolType } from "./type-ref.ts";
import {
  bindUpdatableView,
  columnOf,
  notFromOne,
  NotUpdatable,
  notUpdatable,
  requireColumns,
  updatableItem,
} from "./views/view-target.ts";

/** What INSERT, UPDATE or DELETE changes: a table, perhaps by way of a view. */
export interface ModifyTarget {
  readonly table: TableDescriptor;
  /** The columns that the statement may name, which have the table's ids. The table itself, unless there is a view. */
  readonly named: TableDescriptor;
  /** The table's rows under the names that the statement knows. */
  item(relation: RangeVar): FromItem;
  /** The same without the rows that a view does not have. */
  visibleItem(relation: RangeVar): FromItem;
  readonly checks: readonly TableCheck[];
  readonly defaults: ReadonlyMap<number, Expression>;
  /** 0A000 for columns of a view that are computed, and 42601 for two that are the same column of the table. */
  refuseComputed(columnIds: readonly number[]): void;
}

type Command = "insert" | "update" | "delete";

export function lookupTarget(
  environment: Environment,
  relation: RangeVar,
  command: Command,
): ModifyTarget {
  const found = lookupRelation(environment, relation);
  if (found.kind === "view") return viewTarget(environment, found.view, command);
  if (found.kind === "virtual" && found.table.isView) {
    throw notUpdatable(new NotUpdatable(found.table, notFromOne), command);
  }
  const table = asTable(environment, relation, found);
  if (table.materialized !== undefined) {
    throw new SqlError("wrong_object_type", `cannot change materialized view "${table.name}"`);
  }
  const item = (node: RangeVar): FromItem => tableItem(environment, table, node);
  return {
    table,
    named: table,
    item,
    visibleItem: item,
    ...boundTableExpressions(environment, table),
    refuseComputed: () => undefined,
  };
}

function viewTarget(
  environment: Environment,
  view: ViewDescriptor,
  command: Command,
): ModifyTarget {
  const updatable = boundView(environment, view, command);
  const { expressions, conditions, defaults, table } = updatable;
  environment.tables.add(table);
  const columns = table.columns.map((one) => ({
    ...one,
    defaultSql: defaults.get(one.id) ?? one.defaultSql,
  }));
  // Checks, and the conversions of a job, speak of the table's own names.
  const defaulted = { ...table, columns, checks: [], successor: undefined };
  const named = namedTable(view, defaulted, expressions);
  const own = boundTableExpressions(environment, table);
  const item = (node: RangeVar): FromItem => updatableItem(environment, view, updatable, node);
  return {
    table,
    named,
    item,
    visibleItem: (node) => {
      const all = item(node);
      return { ...all, plan: filtered(all.plan, conjunction(conditions)) };
    },
    checks: [...own.checks, ...updatable.checks],
    defaults: (defaults.size === 0 ? own : boundTableExpressions(environment, defaulted)).defaults,
    refuseComputed: (columnIds) => {
      const twice = table.columns.find(
        ({ id }) => columnIds.indexOf(id) < columnIds.lastIndexOf(id),
      );
      if (twice !== undefined)
        throw new SqlError("syntax_error", `multiple assignments to same column "${twice.name}"`);
      const column = named.columns.find(({ id }) => id < 0 && columnIds.includes(id));
      if (column === undefined) return;
      const action = command === "insert" ? "insert into" : "update";
      throw new SqlError(
        "feature_not_supported",
        `cannot ${action} column "${column.name}" of view "${view.name}"`,
        {
          detail: "View columns that are not columns of their base relation are not updatable.",
        },
      );
    },
  };
}

function boundView(
  environment: Environment,
  view: ViewDescriptor,
  command: Command,
): ReturnType<typeof bindUpdatableView> {
  try {
    const updatable = bindUpdatableView(environment, view);
    if (command !== "delete") requireColumns(view, updatable);
    return updatable;
  } catch (error) {
    throw error instanceof NotUpdatable ? notUpdatable(error, command) : error;
  }
}

/** The table as if it had the view's columns. Those that are computed have ids below zero. */
function namedTable(
  view: ViewDescriptor,
  table: TableDescriptor,
  expressions: readonly Expression[],
): TableDescriptor {
  const columns = view.columns.map(({ id, name, type }, at): ColumnDescriptor => {
    const column = columnOf(table, expressions[at]);
    if (column !== undefined) return { ...column, name };
    return {
      id: -id,
      name,
      type,
      notNull: false,
      defaultSql: undefined,
      missingValue: undefined,
      hidden: false,
      comment: undefined,
    };
  });
  return { ...table, name: view.name, columns };
}

function conjunction(conditions: readonly Expression[]): Expression | undefined {
  return conditions.length > 1
    ? { kind: "and", args: conditions, result: boolType }
    : conditions[0];
}
