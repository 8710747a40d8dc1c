import { SqlError } from "#base/errors.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { Alias, Node, RangeVar } from "#sql/parse/ast.ts";
import type { CteFrame } from "./cte-frame.ts";
import { nameParts } from "./environment.ts";
import type { Environment } from "./environment.ts";
import type { LockingClause } from "./locking.ts";
import type { OutputColumn, QueryPlan, ScanPlan } from "./query-plan.ts";
import { Scope } from "./scope.ts";
import type { ScopeColumn, ScopeRelation } from "./scope.ts";
import { declaredType, outputColumn, typeOfColumn } from "./type-ref.ts";

/** One item of FROM, bound: what it gives, and the names for it. Names speak of the plan's row. */
export interface FromItem {
  readonly plan: QueryPlan;
  readonly relations: readonly ScopeRelation[];
  /** What an unqualified name or `*` finds, in order. */
  readonly columns: readonly ScopeColumn[];
}

/** Where a FROM item is bound. */
export interface FromLevel {
  readonly environment: Environment;
  /** The row just outside the item's plan: of the enclosing query, or the left side of a lateral join. */
  readonly outer: Scope | undefined;
  /** The row just outside the whole query; between it and `outer` are the left sides of this FROM. */
  readonly queryOuter: Scope | undefined;
  readonly ctes: CteFrame | undefined;
  /** Joins hold items, and items may be joins: this binds either. */
  readonly bindItem: (level: FromLevel, node: Node) => FromItem;
  /** Row locks that the query asks for, to be handed on to subqueries. */
  readonly locking?: readonly LockingClause[];
  /** What stands to the left, although it may not be read. */
  readonly beside?: readonly ScopeRelation[];
}

interface RightSide {
  readonly item: FromItem;
  readonly isLateral: boolean;
  readonly readsLeft: boolean;
}

/** Binds the right side of a join, which may read what stands to its left. */
export function bindBeside(level: FromLevel, left: FromItem, node: Node): RightSide {
  const right = bindRightSide(level, left, node);
  const sizeOf = ({ plan, relations }: FromItem): number => plan.columns.length + relations.length;
  // The columns of the right side get other slots.
  level.environment.expansion.addColumns({ made: sizeOf(right.item), copied: sizeOf(left) });
  return right;
}

function bindRightSide(level: FromLevel, left: FromItem, node: Node): RightSide {
  if (!mayReadLeft(node)) {
    const beside = level.beside?.concat(left.relations) ?? left.relations;
    const item = level.bindItem({ ...level, beside }, node);
    return { item, isLateral: false, readsLeft: false };
  }
  const lateral = new Scope(level.outer, level.ctes);
  lateral.relations = left.relations;
  lateral.columns = left.columns;
  const item = level.bindItem({ ...level, outer: lateral }, node);
  if (lateral.isReferenced) level.environment.notes?.laterals.add(node);
  // A reference that went past the left row counts it, so it must be there at run time too.
  const readsLeft = lateral.isReferenced;
  return { item, isLateral: readsLeft || lateral.isPassed, readsLeft };
}

function mayReadLeft(node: Node): boolean {
  if ("RangeFunction" in node) return true;
  if ("RangeSubselect" in node) return node.RangeSubselect.lateral === true;
  if ("JoinExpr" in node) {
    const { larg, rarg } = node.JoinExpr;
    return (larg !== undefined && mayReadLeft(larg)) || (rarg !== undefined && mayReadLeft(rarg));
  }
  return false;
}

/** A table in FROM, or the target of UPDATE and DELETE. Every column is read; pruning comes later. */
export function tableItem(
  environment: Environment,
  table: TableDescriptor,
  node: RangeVar,
): FromItem {
  environment.tables.add(table);
  const alias = node.alias?.aliasname ?? nameInQuery(environment, table);
  const plan: ScanPlan = {
    kind: "scan",
    table,
    alias,
    indexId: table.primaryIndex.id,
    columnIds: table.columns.map((column) => column.id),
    constraint: undefined,
    filter: undefined,
    reverse: false,
    limitHint: undefined,
    columns: table.columns.map((column) =>
      outputColumn(declaredType(column), column.name, table.id, column.hidden ? 0 : column.id),
    ),
  };
  return relationItem(environment, plan, {
    alias,
    schema: node.alias === undefined ? table.schemaName : undefined,
    table,
    columnAliases: node.alias,
    relationOid: table.id,
    relationName: table.name,
    isHidden: (index) => table.columns[index]?.hidden === true,
  });
}

/** What a relation is called where it has no alias. */
export function nameInQuery(
  environment: Environment,
  { id, name }: { readonly id: number; readonly name: string },
): string {
  return environment.storedNames?.relationName(id) ?? name;
}

/** A plan whose columns are one relation in FROM. */
export function relationItem(
  environment: Environment,
  plan: QueryPlan,
  relation: {
    readonly alias: string;
    readonly schema: string | undefined;
    readonly table: TableDescriptor | undefined;
    readonly columnAliases: Alias | undefined;
    readonly relationOid?: number;
    readonly relationName?: string;
    readonly isHidden?: (index: number) => boolean;
    /** The columns behind so many are not in `*`. */
    readonly listedCount?: number | undefined;
    readonly isScalarFunction?: boolean;
  },
): FromItem {
  const { notes, storedNames } = environment;
  const aliases = nameParts(relation.columnAliases?.colnames);
  const stored = storedNames?.columnsOf(
    relation.relationOid ?? 0,
    aliases,
    new Map(plan.columns.map((column) => [column.attributeNumber, column.name])),
  );
  const visible = plan.columns.filter((_, index) => relation.isHidden?.(index) !== true).length;
  if (aliases.length > visible && stored === undefined) {
    throw new SqlError(
      "invalid_column_reference",
      `table "${relation.alias}" has ${visible} columns available but ${aliases.length} columns specified`,
    );
  }
  const table = notes?.newAlias() ?? relation.alias;
  const keyColumnId = relation.table?.primaryIndex.columnIds[0];
  let visibleIndex = 0;
  const columns = plan.columns.map((column, slot) => {
    const known = stored?.get(column.attributeNumber);
    const isNewer = stored !== undefined && known === undefined;
    const hidden = relation.isHidden?.(slot) === true || isNewer;
    const own = (hidden ? undefined : aliases[visibleIndex++]) ?? column.name;
    const { name, shown } = known ?? { name: own, shown: own };
    const found = scopeColumn(column, { slot, name, shown, table, hidden });
    return slot < (relation.listedCount ?? Infinity) ? found : { ...found, isUnlisted: true };
  });
  const scopeRelation: ScopeRelation = {
    alias: relation.alias,
    schema: relation.schema,
    columns,
    table: relation.table,
    relationOid: relation.relationOid,
    relationName: relation.relationName,
    isScalarFunction: relation.isScalarFunction,
    // Carriers have no number either, and come before the row id.
    presence: columns.findLast((column) => column.attributeNumber === keyColumnId),
  };
  notes?.keepAlias(scopeRelation, table);
  return { plan, relations: relation.alias === "" ? [] : [scopeRelation], columns };
}

function scopeColumn(
  column: OutputColumn,
  place: {
    readonly slot: number;
    readonly name: string;
    readonly shown: string;
    readonly table: string;
    readonly hidden: boolean;
  },
): ScopeColumn {
  return {
    name: place.name,
    expression: {
      kind: "column",
      slot: place.slot,
      name: place.shown,
      table: place.table === "" ? undefined : place.table,
      result: typeOfColumn(column),
      // Each mention has one. A copy that adds the field would have a hidden class of its own.
      position: undefined,
    },
    tableId: column.tableId,
    attributeNumber: column.attributeNumber,
    hidden: place.hidden,
  };
}
