import type {
  CheckDescriptor,
  ForeignKeyAction,
  ForeignKeyDescriptor,
  IndexColumnOrder,
  IndexDescriptor,
  TableDescriptor,
} from "#catalog/descriptor.ts";
import { isPrimaryKey, isUniqueIndex } from "#catalog/descriptor.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import { constraintsOf, type Constraint } from "#catalog/table-constraints.ts";
import { prettyCheckText, prettyDefault } from "#sql/bind/check-text.ts";
import { prettyGeneration } from "#sql/bind/generated-column.ts";
import {
  indexExpressionsText,
  indexPartText,
  indexPredicateText,
  prettyIndexExpressions,
} from "#sql/bind/index-text.ts";
import { bindCatalogOf } from "#sql/execute/bind-catalog-of.ts";
import { statementContext, type StatementContext } from "#sql/execute/statement-context.ts";
import { trigramSchema } from "#sql/types/extension-references.ts";
import type { InputContext } from "#sql/types/format-settings.ts";
import type { EvalContext } from "#sql/types/function.ts";
import { quoteIdentifier } from "#sql/types/object-names.ts";
import { trigramClassName } from "#sql/types/trigram-terms.ts";
import { nameTypesInSql, styleConstants } from "#sql/types/type-names.ts";

/** Definitions as SQL text, in the words of PostgreSQL's pg_get_…def functions. */

/** A stored expression with the names of relations and types, which it has by their oids. */
export function withNames(sql: string, context: EvalContext): string {
  const named = nameTypesInSql(qualifyCalls(styleConstants(sql, context), context), context);
  if (!named.includes("\\")) return named;
  if (statementContext(context).settings.show("standard_conforming_strings") !== "off")
    return named;
  // A dump is restored under the setting that it was made under.
  return named.replace(/"[^"]*"|E?(?:'[^']*')+/g, (part) =>
    part.startsWith("'") ? part.replaceAll("\\", "\\\\") : part,
  );
}

export function columnNames(table: TableDescriptor, columnIds: readonly number[]): string[] {
  return columnIds.map((id) => {
    const column = table.columns.find((one) => one.id === id);
    return quoteIdentifier(column?.name ?? "?");
  });
}

/** `shownName`: the table's name where the reader knows the schema; that form is for people, as `\\d` shows it. */
export function indexDefinition(
  table: TableDescriptor,
  index: IndexDescriptor,
  shownName?: string,
): string {
  const unique = isUniqueIndex(index) ? "UNIQUE " : "";
  const isPretty = shownName !== undefined;
  const on = shownName ?? `${quoteIdentifier(table.schemaName)}.${quoteIdentifier(table.name)}`;
  const columns = index.columnIds
    .map((_, at) => indexPartText(table, index, at, isPretty) + orderText(index.columnOrders?.[at]))
    .join(", ");
  const predicate = indexPredicateText(table, index, isPretty);
  const where = predicate === undefined ? "" : ` WHERE ${predicate}`;
  const nulls = index.nullsNotDistinct === true ? " NULLS NOT DISTINCT" : "";
  const method =
    index.method ?? index.declaredMethod ?? (index.hashBuckets === undefined ? "btree" : "hash");
  return `CREATE ${unique}INDEX ${quoteIdentifier(index.name)} ON ${on} USING ${method} (${columns})${includedText(table, index)}${nulls}${bucketText(index)}${where}`;
}

/** What differs from the order that the words before it imply. */
function orderText(order: IndexColumnOrder | undefined): string {
  if (order === undefined) return "";
  const { descending, nullsFirst, operatorClass } = order;
  const schema = operatorClass === trigramClassName ? `${trigramSchema}.` : "";
  const named = operatorClass === undefined ? "" : ` ${schema}${operatorClass}`;
  if (descending) return `${named} DESC${nullsFirst ? "" : " NULLS LAST"}`;
  return nullsFirst ? `${named} NULLS FIRST` : named;
}

export function keyDefinition(table: TableDescriptor, index: IndexDescriptor): string {
  const columns = columnNames(table, index.columnIds).join(", ");
  const method = index.hashBuckets === undefined ? "" : " USING HASH";
  const nulls = index.nullsNotDistinct === true ? " NULLS NOT DISTINCT" : "";
  const kind = isPrimaryKey(index) ? "PRIMARY KEY" : `UNIQUE${nulls}`;
  const when =
    index.deferrable === undefined
      ? ""
      : index.deferrable.initiallyDeferred
        ? " DEFERRABLE INITIALLY DEFERRED"
        : " DEFERRABLE";
  return `${kind} (${columns})${includedText(table, index)}${method}${bucketText(index)}${when}`;
}

function includedText(table: TableDescriptor, { includedColumnIds }: IndexDescriptor): string {
  return includedColumnIds === undefined
    ? ""
    : ` INCLUDE (${columnNames(table, includedColumnIds).join(", ")})`;
}

function bucketText({ hashBuckets }: IndexDescriptor): string {
  return hashBuckets === undefined ? "" : ` WITH (bucket_count='${hashBuckets}')`;
}

/** Stored conditions keep the parentheses around operators; the pretty form drops the outermost. */
export function checkText(
  check: Pick<CheckDescriptor, "conditionSql">,
  isPretty: boolean,
  context: EvalContext,
): string {
  const conditionSql = withNames(check.conditionSql, context);
  const condition = isPretty ? withoutOuterParentheses(conditionSql) : conditionSql;
  return `CHECK (${condition})`;
}

function tableCheckText(
  table: TableDescriptor,
  check: CheckDescriptor,
  isPretty: boolean,
  context: StatementContext,
): string {
  if (!isPretty) return checkText(check, false, context);
  return `CHECK (${withNames(prettyCheckText(bindCatalogOf(context), table, check), context)})`;
}

function withoutOuterParentheses(sql: string): string {
  if (!sql.startsWith("(") || !sql.endsWith(")")) return sql;
  let depth = 0;
  for (const [at, character] of [
    ...sql.replace(/'(?:[^']|'')*'|"(?:[^"]|"")*"/g, (quoted) => "x".repeat(quoted.length)),
  ].entries()) {
    if (character === "(") depth++;
    else if (character === ")") depth--;
    if (depth === 0 && at < sql.length - 1) return sql;
  }
  return sql.slice(1, -1);
}

/** A stored expression of a table as `\d` shows it. One that the table does not have stays as it is. */
export function prettyExpression(sql: string, tableId: number, context: EvalContext): string {
  const table = statementContext(context).snapshot.findTableById(tableId);
  if (table === undefined) return sql;
  for (const index of table.secondaryIndexes) {
    if (index.predicate?.sql === sql) return indexPredicateText(table, index, true) ?? sql;
    if (indexExpressionsText(index) === sql) return prettyIndexExpressions(table, index);
  }
  const check = table.checks.find(({ conditionSql }) => conditionSql === sql);
  if (check !== undefined)
    return prettyCheckText(bindCatalogOf(statementContext(context)), table, check);
  const defaulted = table.columns.find(({ defaultSql }) => defaultSql === sql);
  if (defaulted !== undefined && hasGrouping(sql)) {
    const { text, isCast } = prettyDefault(
      bindCatalogOf(statementContext(context)),
      defaulted,
      sql,
    );
    // PostgreSQL hides the cast, but not the parentheses that an operator needs under it.
    const hasLostThem =
      withoutOuterParentheses(sql) !== sql && withoutOuterParentheses(text) === text;
    return isCast && hasLostThem ? `(${text})` : text;
  }
  const column = table.columns.find(({ generated }) => generated?.sql === sql);
  return (column && prettyGeneration(table, column)) ?? sql;
}

/** Whether a parenthesis may be other than that of a call. Most defaults have none, and need no binding. */
function hasGrouping(sql: string): boolean {
  return /(?<!\w)\(/.test(sql);
}

const matchWords = { simple: "", full: " MATCH FULL" } as const;

export const actionWords: Readonly<Record<ForeignKeyAction, string>> = {
  noAction: "NO ACTION",
  restrict: "RESTRICT",
  cascade: "CASCADE",
  setNull: "SET NULL",
  setDefault: "SET DEFAULT",
};

function foreignKeyDefinition(
  child: TableDescriptor,
  key: ForeignKeyDescriptor,
  { snapshot, catalog }: Pick<StatementContext, "snapshot" | "catalog">,
): string {
  const parent = snapshot.findTableById(key.parentId);
  const on = (event: string, action: ForeignKeyAction): string =>
    action === "noAction" ? "" : ` ON ${event} ${actionWords[action]}`;
  const setColumns = key.deleteSetColumnIds && columnNames(child, key.deleteSetColumnIds);
  const when = key.initiallyDeferred ? " DEFERRABLE INITIALLY DEFERRED" : " DEFERRABLE";
  return [
    `FOREIGN KEY (${columnNames(child, key.columnIds).join(", ")})`,
    ` REFERENCES ${catalog.relationName(key.parentId) ?? "?"}`,
    parent && `(${columnNames(parent, key.parentColumnIds).join(", ")})`,
    matchWords[key.match],
    on("UPDATE", key.onUpdate),
    on("DELETE", key.onDelete),
    setColumns && ` (${setColumns.join(", ")})`,
    key.deferrable ? when : "",
    key.validated ? "" : " NOT VALID",
  ].join("");
}

/** Tools ask for the definition or the comment of every constraint in one statement. */
const constraintsByOid = new WeakMap<CatalogSnapshot, ReadonlyMap<number, Constraint>>();

export function findConstraint(snapshot: CatalogSnapshot, oid: number): Constraint | undefined {
  let byOid = constraintsByOid.get(snapshot);
  if (byOid === undefined) {
    byOid = new Map(snapshot.tables.flatMap(constraintsOf).map((one) => [one.oid, one]));
    constraintsByOid.set(snapshot, byOid);
  }
  return byOid.get(oid);
}

/** References are to names as the search path of the context shows them. */
export function constraintDefinition(
  constraint: Constraint,
  isPretty: boolean,
  context: StatementContext,
): string {
  switch (constraint.kind) {
    case "key":
      return keyDefinition(constraint.table, constraint.index);
    case "check":
      return (
        tableCheckText(constraint.table, constraint.check, isPretty, context) +
        (constraint.check.validated === false ? " NOT VALID" : "")
      );
    case "foreignKey":
      return foreignKeyDefinition(constraint.table, constraint.foreignKey, context);
  }
}

/** A constant, a quoted name, a parenthesis or the word before one. The first two may seem to have the others in them. */
const callPart = /'[^']*'|"[^"]*"|(?:OPERATOR|DISTINCT ON )?\(|\)|(?<![\w.$])([a-z_]\w*)(?=\()/g;
const endOfFromItem = /(?:[a-z\d_")]|ORDINALITY) $/;
const columnsOfWithQuery = /^\((?:[\w, ]|"[^"]*")+\) AS (?:NOT )?(?:MATERIALIZED )?\(/;

/** Gives the functions of extensions their schema. An alias with its columns, as `each(key, value)`, only looks like a call. */
function qualifyCalls(sql: string, { catalog }: InputContext): string {
  const open: string[] = [];
  // Behind OPERATOR(…) and DISTINCT ON (…) comes an expression; behind other parentheses, an alias.
  let expressionStart = 0;
  return sql.replace(callPart, (part, name: string | undefined, at: number) => {
    if (part.endsWith("(")) open.push(part);
    else if (part === ")" && open.pop() !== "(") expressionStart = at + ") ".length;
    const prefix = name === undefined ? "" : catalog.functionPrefix(name);
    if (prefix === "") return part;
    const before = sql.slice(Math.max(expressionStart, at - "ORDINALITY ".length), at);
    const isAlias =
      endOfFromItem.test(before) || columnsOfWithQuery.test(sql.slice(at + part.length));
    return isAlias ? part : prefix + part;
  });
}
