import { SqlError, notSupported } from "#base/errors.ts";
import type { ColumnDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import type { InsertStmt, Node, SelectStmt } from "#sql/parse/ast.ts";
import { gatherParts, isPartTarget } from "./assign-part.ts";
import { assignTo } from "./assign-to.ts";
import { bindAssigned, bindTarget, isNeverGiven, neverInserted } from "./assignment.ts";
import { convertColumns } from "./coerce-columns.ts";
import type { Environment, QueryRequest } from "./environment.ts";
import type { Expression } from "./expression.ts";
import { mapColumns } from "./expression-walk.ts";
import { lookupTarget } from "./modify-target.ts";
import { bindOnConflict } from "./on-conflict.ts";
import type { InsertPlan, QueryPlan } from "./query-plan.ts";
import { bindReturning, modifyNode } from "./returning.ts";
import { Scope } from "./scope.ts";
import { clauses } from "./bind-context.ts";
import type { BindContext } from "./bind-context.ts";
import { startOfNode } from "./start-of.ts";
import { typeRef } from "./type-ref.ts";
import { setStage } from "./window-stage.ts";
import { longListOf, nodesOf } from "./long-values.ts";
import { bindLongInsert } from "./long-insert.ts";
import { rowItems } from "./values.ts";

/** INSERT … VALUES | SELECT | DEFAULT VALUES [ON CONFLICT …] [RETURNING …]. */
export function bindInsert(
  environment: Environment,
  insert: InsertStmt,
  request: QueryRequest,
): QueryPlan {
  const { relation } = insert;
  if (relation === undefined) throw notSupported("INSERT without a table");
  const modified = lookupTarget(environment, relation, "insert");
  const { table, defaults, checks } = modified;
  const overrides = insert.override !== undefined && insert.override !== "OVERRIDING_NOT_SET";
  const keepsNumbers = insert.override === "OVERRIDING_USER_VALUE";
  const open = overrides ? withoutIdentity(modified.named) : modified.named;
  const named = bindColumnList(environment, open, insert.cols);
  const given = bindSource(environment, insert, request, { table: modified.named, named });
  const { source, columns } = gatherParts(given.source, given.columns);
  // OVERRIDING USER VALUE: what the source has for an identity column is passed over.
  const isPassedOver = ({ id }: ColumnDescriptor): boolean =>
    keepsNumbers && table.columns.some((one) => one.id === id && one.identity !== undefined);
  const columnIds = columns.map((column) => (isPassedOver(column) ? -1 : column.id));
  modified.refuseComputed(columns.map(({ id }) => id));
  const givenIds = new Set(columnIds);

  const target = modified.item(relation);
  const scope = new Scope(undefined, request.ctes);
  const xmaxSlot = table.columns.length;
  scope.relations = target.relations.map((one) => ({ ...one, xmaxSlot }));
  scope.columns = target.columns;
  const returning = bindReturning(environment, insert.returningClause, scope, target.plan.columns);
  const plan: InsertPlan = {
    kind: "insert",
    table,
    source,
    columnIds,
    defaults: table.columns.flatMap((column) => {
      const value = givenIds.has(column.id) ? undefined : defaults.get(column.id);
      return value === undefined ? [] : [{ columnId: column.id, value }];
    }),
    onConflict:
      insert.onConflictClause === undefined
        ? undefined
        : bindOnConflict(environment, insert.onConflictClause, {
            target: modified,
            relation,
            request,
          }),
    checks,
    returning: returning.expressions,
    returnsXmax: returning.expressions?.some((one) => readsSlot(one, xmaxSlot)) === true,
  };
  return modifyNode(plan, returning);
}

/** Also inside its subqueries. */
function readsSlot(expression: Expression, wanted: number): boolean {
  let isRead = false;
  mapColumns(expression, ({ slot }) => {
    isRead ||= slot === wanted;
    return undefined;
  });
  return isRead;
}

/** Under OVERRIDING, identity columns take values as others do. */
function withoutIdentity(table: TableDescriptor): TableDescriptor {
  const columns = table.columns.map((column) => ({ ...column, identity: undefined }));
  return { ...table, columns };
}

interface ColumnList {
  readonly columns: readonly ColumnDescriptor[];
  /** The list as written; empty when it was left out. */
  readonly nodes: readonly Node[];
}

function bindColumnList(
  environment: Environment,
  table: TableDescriptor,
  nodes: readonly Node[] = [],
): ColumnList {
  if (nodes.length === 0) {
    return { columns: table.columns.filter((column) => !column.hidden), nodes };
  }
  const context = { environment, scope: new Scope(undefined, undefined), clause: clauses.insert };
  const columns: ColumnDescriptor[] = [];
  const earlier = new Map<number, ColumnDescriptor>();
  for (const node of nodes) {
    if (!("ResTarget" in node)) throw notSupported("column list item");
    const column = bindTarget(context, table, node.ResTarget);
    const other = earlier.get(column.id);
    earlier.set(column.id, column);
    if (other !== undefined && !(isPartTarget(column) && isPartTarget(other))) {
      throw new SqlError("duplicate_column", `column "${column.name}" specified more than once`, {
        position: environment.position(node.ResTarget.location),
      });
    }
    columns.push(column);
  }
  return { columns, nodes };
}

interface InsertTarget {
  readonly table: TableDescriptor;
  readonly named: ColumnList;
}

function bindSource(
  environment: Environment,
  insert: InsertStmt,
  request: QueryRequest,
  target: InsertTarget,
): { readonly source: QueryPlan; readonly columns: readonly ColumnDescriptor[] } {
  const select =
    insert.selectStmt !== undefined && "SelectStmt" in insert.selectStmt
      ? insert.selectStmt.SelectStmt
      : undefined;
  if (select === undefined) {
    return { source: { kind: "values", rows: [[]], columns: [] }, columns: [] };
  }
  const isPlainValues =
    select.valuesLists !== undefined &&
    select.sortClause === undefined &&
    select.limitCount === undefined &&
    select.limitOffset === undefined &&
    select.withClause === undefined;
  return isPlainValues
    ? bindValuesSource(environment, select, request, target)
    : bindQuerySource(environment, select, request, target);
}

/** Each cell takes the type of its column by itself, so rows need not agree among themselves. */
function bindValuesSource(
  environment: Environment,
  select: SelectStmt,
  request: QueryRequest,
  target: InsertTarget,
): { readonly source: QueryPlan; readonly columns: readonly ColumnDescriptor[] } {
  const scope = new Scope(request.parent, request.ctes);
  const written = (select.valuesLists ?? []).map(rowItems);
  const list = longListOf(environment, written[0] ?? []);
  const isLong = list !== undefined && list.length > list.width;
  const rows = list === undefined ? written : isLong ? [] : [nodesOf(environment, list)];
  // A single row is a SELECT without FROM, which can give several.
  const clause = rows.length === 1 ? clauses.insertRow : clauses.insert;
  const context: BindContext = { environment, scope, clause };
  if (isLong) {
    checkWidth(environment, target, list.width, () =>
      environment.position(list.location(target.named.columns.length)),
    );
    const { table, named } = target;
    return bindLongInsert(context, list, { table, columns: named.columns.slice(0, list.width) });
  }
  const width = rows[0]?.length ?? 0;
  const columns = target.named.columns.slice(0, width);
  const bindRow = (row: readonly Node[]): readonly Expression[] => {
    if (row.length !== width) {
      throw new SqlError("syntax_error", "VALUES lists must all be the same length", {
        position: row[0] === undefined ? undefined : startOfNode(environment.source, row[0]),
      });
    }
    const cells = row.map((item, index): Expression | undefined => {
      const column = columns[index];
      return column === undefined ? undefined : bindAssigned(context, target.table, column, item);
    });
    checkWidth(environment, target, width, () => {
      const extra = row[target.named.columns.length];
      return extra === undefined ? undefined : startOfNode(environment.source, extra);
    });
    return cells.flatMap((cell, index) => {
      const column = columns[index];
      return cell === undefined || column === undefined
        ? []
        : [assignTo(environment, column, cell)];
    });
  };
  const { kept } = environment;
  const bound = rows.map((row, at) => {
    const node = select.valuesLists?.[at];
    return kept === undefined || node === undefined
      ? bindRow(row)
      : kept.bindRow(node, () => bindRow(row));
  });
  const shape = columns.map((column) => ({
    name: column.name,
    ...typeRef(column.type.oid, column.type.typmod),
    tableId: 0,
    attributeNumber: 0,
  }));
  const [only] = bound;
  if (only === undefined || scope.pending.length === 0) {
    return { source: { kind: "values", rows: bound, columns: shape }, columns };
  }
  const noColumns: QueryPlan = { kind: "values", rows: [[]], columns: [] };
  const { plan, rewrite } = setStage(scope, noColumns, (expression) => expression);
  return {
    source: { kind: "project", input: plan, expressions: only.map(rewrite), columns: shape },
    columns,
  };
}

function bindQuerySource(
  environment: Environment,
  select: SelectStmt,
  request: QueryRequest,
  target: InsertTarget,
): { readonly source: QueryPlan; readonly columns: readonly ColumnDescriptor[] } {
  const plan = environment.bindQuery(select, { ...request, isTop: false, keepUnknown: true });
  const width = plan.columns.length;
  checkWidth(environment, target, width, () => {
    const extra = select.targetList?.[target.named.columns.length];
    return extra === undefined ? undefined : startOfNode(environment.source, extra);
  });
  const columns = target.named.columns.slice(0, width);
  const source = convertColumns(plan, (expression, index) => {
    const column = columns[index];
    if (column !== undefined && isNeverGiven(column)) throw neverInserted(column);
    return column === undefined ? expression : assignTo(environment, column, expression);
  });
  return { source, columns };
}

function checkWidth(
  environment: Environment,
  target: InsertTarget,
  width: number,
  extraPosition: () => number | undefined,
): void {
  const { columns, nodes } = target.named;
  if (width > columns.length) {
    throw new SqlError("syntax_error", "INSERT has more expressions than target columns", {
      position: extraPosition(),
    });
  }
  const missing = nodes[width];
  if (missing !== undefined) {
    throw new SqlError("syntax_error", "INSERT has more target columns than expressions", {
      position: startOfNode(environment.source, missing),
    });
  }
}
