import { SqlError, notSupported } from "#base/errors.ts";
import type { Steps } from "#base/steps.ts";
import { idOfExpression } from "#catalog/descriptor.ts";
import type { IndexColumnOrder, IndexExpression, TableDescriptor } from "#catalog/descriptor.ts";
import type { IndexElem, IndexStmt, Node, RangeVar } from "#sql/parse/ast.ts";
import { outputName } from "./column-name.ts";
import { acceptCollation } from "./collation.ts";
import { nameParts, type Environment } from "./environment.ts";
import { bindIndexExpression, bindIndexPredicate } from "./index-expression.ts";
import { asTable, lookupRelation, withoutPosition } from "./lookup-relation.ts";
import { chooseRelationName } from "./new-relation.ts";
import { bindGinClass, bindOperatorClass } from "./operator-class.ts";
import type { CreateIndexStatement, IndexDefinition } from "./statement.ts";
import { checkStorageParameters } from "./storage-parameters.ts";
import { checkKeyType, columnsMax } from "./table-definition.ts";
import { requireTablespace } from "./storage-clause.ts";
import { typeRef } from "./type-ref.ts";

/** CREATE [UNIQUE] INDEX over columns and expressions. */
export function bindCreateIndex(environment: Environment, node: IndexStmt): CreateIndexStatement {
  if (node.relation === undefined) throw notSupported("CREATE INDEX without a table");
  refuseOptions(node);
  const table = indexedTable(environment, withoutPosition(node.relation));
  const { schemaName } = table;
  const { definition, names } = environment.longResult("new index", () =>
    bindDefinition(environment, table, node),
  );
  const name =
    node.idxname ??
    chooseRelationName(environment, schemaName, [table.name, names.join("_"), "idx"], new Set());
  const alreadyExists = environment.catalog.snapshot.findRelation(schemaName, name) !== undefined;
  if (alreadyExists && node.if_not_exists !== true) {
    throw new SqlError("duplicate_table", `relation "${name}" already exists`);
  }
  return {
    kind: "createIndex",
    table,
    name,
    definition,
    ifNotExists: node.if_not_exists === true,
    alreadyExists,
    isConcurrent: node.concurrent === true,
  };
}

function indexedTable(environment: Environment, name: RangeVar): TableDescriptor {
  const relation = lookupRelation(environment, name);
  if (relation.kind !== "view") return asTable(environment, name, relation);
  throw new SqlError(
    "wrong_object_type",
    `cannot create index on relation "${relation.view.name}"`,
    { detail: "This operation is not supported for views." },
  );
}

interface BoundDefinition {
  readonly definition: IndexDefinition;
  /** Of the index's attributes. */
  readonly names: readonly string[];
}

/** A step is one column or expression. */
function* bindDefinition(
  environment: Environment,
  table: TableDescriptor,
  node: IndexStmt,
): Steps<BoundDefinition> {
  const { indexParams = [], indexIncludingParams = [] } = node;
  if (indexParams.length + indexIncludingParams.length > columnsMax) {
    throw new SqlError(
      "too_many_columns",
      `cannot use more than ${columnsMax} columns in an index`,
    );
  }
  const isGin = node.accessMethod === "gin";
  const predicate = node.whereClause && bindIndexPredicate(environment, table, node.whereClause);
  const columnIds: number[] = [];
  const columnOrders: IndexColumnOrder[] = [];
  const expressions: IndexExpression[] = [];
  const names = new Set<string>();
  for (const element of indexParams) {
    yield;
    if (!("IndexElem" in element)) continue;
    const part = bindPart(environment, table, element.IndexElem);
    acceptCollation(environment, element.IndexElem.collation);
    const isColumn = typeof part === "number";
    const column = isColumn ? table.columns.find(({ id }) => id === part) : undefined;
    const name = freeName(names, column?.name ?? expressionName(element.IndexElem.expr));
    const type = column?.type ?? (isColumn ? undefined : part.type);
    if (type === undefined) continue;
    if (isColumn && columnIds.includes(part)) throw notSupported("a column twice in one index");
    if (!isGin) checkKeyType({ name, type: typeRef(type.oid, type.typmod) });
    columnOrders.push(bindOrder(environment, element.IndexElem, type.oid, isGin));
    columnIds.push(isColumn ? part : idOfExpression(expressions.length));
    if (!isColumn) expressions.push({ ...part, name });
    names.add(name);
  }
  const includedColumnIds: number[] = [];
  for (const element of indexIncludingParams) {
    yield;
    if (!("IndexElem" in element)) continue;
    const id = bindIncluded(environment, table, element.IndexElem);
    includedColumnIds.push(id);
    names.add(freeName(names, table.columns.find((column) => column.id === id)?.name ?? ""));
  }
  const definition: IndexDefinition = {
    unique: node.unique === true,
    method: isGin ? "gin" : undefined,
    columnIds,
    includedColumnIds: includedColumnIds.length === 0 ? undefined : includedColumnIds,
    nullsNotDistinct: node.nulls_not_distinct === true ? true : undefined,
    expressions: expressions.length === 0 ? undefined : expressions,
    predicate,
    columnOrders: columnOrders.some(isSpecial) ? columnOrders : undefined,
    storesOrder: isReadable(columnOrders) ? undefined : true,
  };
  return {
    definition: { ...definition, declaredMethod: declaredMethod(node, definition) },
    names: [...names],
  };
}

/** An index that PostgreSQL would refuse under that method is shown as the btree that it is, so that its dump restores there. */
function declaredMethod(
  { accessMethod }: IndexStmt,
  { columnIds, columnOrders, includedColumnIds }: IndexDefinition,
): IndexDefinition["declaredMethod"] {
  if (columnOrders !== undefined || includedColumnIds !== undefined) return undefined;
  if (accessMethod === "hash") return columnIds.length === 1 ? accessMethod : undefined;
  return accessMethod === "brin" ? accessMethod : undefined;
}

/** The id of a column, or an expression. */
function bindPart(
  environment: Environment,
  table: TableDescriptor,
  { name, expr }: IndexElem,
): Omit<IndexExpression, "name"> | number {
  if (expr !== undefined) return bindIndexExpression(environment, table, expr);
  const column = table.columns.find((one) => one.name === name && !one.hidden);
  if (column !== undefined) return column.id;
  throw new SqlError("undefined_column", `column "${name ?? ""}" does not exist`);
}

/** A column that INCLUDE names; it need not have an order. */
function bindIncluded(
  environment: Environment,
  table: TableDescriptor,
  element: IndexElem,
): number {
  const { ordering = "SORTBY_DEFAULT", nulls_ordering = "SORTBY_NULLS_DEFAULT" } = element;
  const refused = (what: string): SqlError =>
    new SqlError("invalid_object_definition", `including column does not support ${what}`);
  if (element.opclass !== undefined) throw refused("an operator class");
  if (ordering !== "SORTBY_DEFAULT") throw refused("ASC/DESC options");
  if (nulls_ordering !== "SORTBY_NULLS_DEFAULT") throw refused("NULLS FIRST/LAST options");
  const part = bindPart(environment, table, element);
  if (typeof part === "number") return part;
  throw new SqlError("feature_not_supported", "expressions are not supported in included columns");
}

function expressionName(node: Node | undefined): string {
  const name = node === undefined ? "?column?" : outputName(node);
  return name === "?column?" ? "expr" : name;
}

function freeName(taken: ReadonlySet<string>, base: string): string {
  let name = base;
  for (let suffix = 1; taken.has(name); suffix++) name = `${base}${suffix}`;
  return name;
}

function bindOrder(
  environment: Environment,
  { ordering, nulls_ordering, opclass }: IndexElem,
  typeOid: number,
  isGin: boolean,
): IndexColumnOrder {
  const className = nameParts(opclass).at(-1);
  if (isGin) {
    const operatorClass = bindGinClass(environment, className, typeOid);
    if (ordering === "SORTBY_ASC" || ordering === "SORTBY_DESC") throw refused("ASC/DESC options");
    if (nulls_ordering !== undefined && nulls_ordering !== "SORTBY_NULLS_DEFAULT") {
      throw refused("NULLS FIRST/LAST options");
    }
    return { descending: false, nullsFirst: false, operatorClass };
  }
  const descending = ordering === "SORTBY_DESC";
  const nullsFirst =
    nulls_ordering === "SORTBY_NULLS_FIRST" ||
    (descending && nulls_ordering !== "SORTBY_NULLS_LAST");
  const operatorClass = bindOperatorClass(className, typeOid);
  return { descending, nullsFirst, operatorClass };
}

/** Whether ascending keys with nulls last, read forwards or backwards, are in this order. */
function isReadable(orders: readonly IndexColumnOrder[]): boolean {
  return orders.every(
    ({ descending, nullsFirst }) =>
      descending === nullsFirst && descending === orders[0]?.descending,
  );
}

function isSpecial({ descending, nullsFirst, operatorClass }: IndexColumnOrder): boolean {
  return descending || nullsFirst || operatorClass !== undefined;
}

/** Whatever a hash or BRIN index can answer, an ordinary one can. */
const methods = ["btree", "hash", "brin", "gin"] as const;
const missingMethods = ["gist", "spgist"];

function refuseOptions(node: IndexStmt): void {
  const { accessMethod = "btree" } = node;
  if (missingMethods.includes(accessMethod)) throw notSupported(`access method "${accessMethod}"`);
  const method = methods.find((one) => one === accessMethod);
  if (method === undefined) {
    throw new SqlError("undefined_object", `access method "${accessMethod}" does not exist`);
  }
  if (accessMethod !== "btree" && node.unique === true) {
    throw refused("unique indexes", accessMethod);
  }
  if (accessMethod === "gin" && (node.indexIncludingParams ?? []).length > 0) {
    throw refused("included columns");
  }
  checkStorageParameters(method, node.options);
  requireTablespace(node.tableSpace);
}

function refused(what: string, method = "gin"): SqlError {
  const message = `access method "${method}" does not support ${what}`;
  return new SqlError("feature_not_supported", message);
}
