import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { SelectStmt } from "#sql/parse/ast.ts";
import type { Expression } from "./expression.ts";
import type { RowLock } from "./query-plan.ts";
import type { Scope, ScopeRelation } from "./scope.ts";
import type { Target } from "./target-list.ts";

/** Where the rows of a cursor have the key of a table's row, behind the columns that the client gets. */
export interface CursorKey {
  readonly tableId: number;
  /** Another primary key, or the same of other types, is another index. */
  readonly indexId: number;
  readonly slots: readonly number[];
}

/** Set while the query of DECLARE is bound, which adds to `keys`. */
export interface CursorQuery {
  readonly select: SelectStmt;
  readonly keys: CursorKey[];
}

/** The primary key of a table in FROM, over FROM's row. */
export function keyOf({ columns }: ScopeRelation, table: TableDescriptor): readonly Expression[] {
  return table.primaryIndex.columnIds.flatMap((id) => {
    const column = columns[table.columns.findIndex((one) => one.id === id)];
    return column === undefined ? [] : [column.expression];
  });
}

/**
 * Adds the keys that WHERE CURRENT OF needs to the select list: those of the locked tables, or else that of the only table of
 * a query that has one row for each of its rows.
 */
export function addCursorKeys(
  { select, keys }: CursorQuery,
  scope: Scope,
  locks: readonly RowLock[],
  targets: Target[],
): void {
  const sources = select.lockingClause === undefined ? onlyTable(select, scope) : locks;
  for (const { table, key } of sources) {
    const width = targets.filter(({ isJunk }) => !isJunk).length;
    const slots = key.map((_, at) => width + at);
    keys.push({ tableId: table.id, indexId: table.primaryIndex.id, slots });
    for (const expression of key) {
      const name = `key ${targets.length}`;
      targets.push({ name, expression, tableId: 0, attributeNumber: 0, isJunk: false });
    }
  }
}

function onlyTable(
  { distinctClause, groupClause, havingClause }: SelectStmt,
  { relations, pending }: Scope,
): readonly Pick<RowLock, "table" | "key">[] {
  const [relation] = relations;
  const mergesRows = (distinctClause ?? groupClause ?? havingClause) !== undefined;
  if (relation?.table === undefined || relations.length > 1) return [];
  if (mergesRows || pending.length > 0) return [];
  return [{ table: relation.table, key: keyOf(relation, relation.table) }];
}
