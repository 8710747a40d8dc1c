import { isSqlError, SqlError } from "#base/errors.ts";
import { findKnob } from "#base/find-knob.ts";
import { allSteps, type Steps } from "#base/steps.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { Node } from "#sql/parse/ast.ts";
import { isLongText, type ParsedStatement } from "#sql/parse/parser.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { formatType, hasLabels, isCatalogName } from "#sql/types/type.ts";
import type { BindCatalog } from "./bind-catalog.ts";
import { binders } from "./binders.ts";
import { bindExpression } from "./expression-binding.ts";
import { coerce } from "./coerce.ts";
import { bindCreateTableAs, intoOf } from "./create-table-as.ts";
import { Environment } from "./environment.ts";
import { refuseForeignTemporaries } from "./foreign-temporaries.ts";
import { LongWork, nodesAtOnce } from "./long-work.ts";
import type { Expression } from "./expression.ts";
import type { OutputColumn } from "./query-plan.ts";
import { bindQueryStatement, isQueryNode } from "./query-statement.ts";
import { jobColumns } from "./job-columns.ts";
import { bindRangeStatement, rangeColumns, splitColumns, zoneColumns } from "./range-statement.ts";
import { Scope } from "./scope.ts";
import { clauses } from "./bind-context.ts";
import type { BoundStatement, Statement } from "./statement.ts";
import {
  boundTableExpressions,
  checkAsStoredNow,
  defaultAsStoredNow,
} from "./stored-expression.ts";
import type { BoundTableExpressions } from "./table-expressions.ts";
import { outputColumn, textType, typeRef } from "./type-ref.ts";
import { withTypeNames } from "./type-names-in-error.ts";
import { bindUtility } from "./utility.ts";
import { requirePopulated } from "./views/materialized-view.ts";
import { withoutText } from "./without-text.ts";

/**
 * Decides every name and type of a statement. `parameterTypeOids` are the types the client gave
 * for $1, $2 …; 0 or absent: to be inferred. Errors are PostgreSQL's, with positions.
 */
export function bindStatement(
  statement: ParsedStatement,
  catalog: BindCatalog,
  parameterTypeOids: readonly number[],
): BoundStatement {
  return allSteps(bindInSteps(statement, catalog, parameterTypeOids));
}

/** The same; long lists of values, the expressions and subqueries of long queries and the views of short ones are bound in steps, all else in the last one. */
export function* bindInSteps(
  statement: ParsedStatement,
  catalog: BindCatalog,
  parameterTypeOids: readonly number[],
): Steps<BoundStatement> {
  const environment = new Environment({
    catalog,
    source: statement.source,
    parameterTypeOids,
    binders,
    statement: statement.node,
    longWork: longWorkFor(statement),
  });
  try {
    return yield* environment.longWork.complete(() => bindWith(environment, statement));
  } catch (error) {
    throw withTypeNames(error, catalog.evalContext);
  }
}

function longWorkFor({ node, text }: ParsedStatement): LongWork {
  const isLong = isLongText(text);
  // Kept expressions would hide some mentions of views from an attempt, and change the numbers of the others.
  if (holdsQuery(node))
    return new LongWork(isLong ? { nodes: nodesAtOnce } : { viewNodes: nodesAtOnce });
  const isView = "ViewStmt" in node || "CreateTableAsStmt" in node;
  // Each step that writes a view down goes over all of its query.
  return new LongWork(isView && isLong ? { nodes: nodesAtOnce, steps: 1 } : {});
}

/** It is a query, or has one that is bound once and for nothing else than to be planned. */
function holdsQuery(node: Node): boolean {
  let query: Node | undefined = node;
  if ("ExplainStmt" in node) ({ query } = node.ExplainStmt);
  else if ("DeclareCursorStmt" in node) ({ query } = node.DeclareCursorStmt);
  else if ("CopyStmt" in node) ({ query } = node.CopyStmt);
  else if ("CreateTableAsStmt" in node && node.CreateTableAsStmt.objtype === "OBJECT_TABLE")
    ({ query } = node.CreateTableAsStmt);
  return query !== undefined && isQueryNode(query);
}

function bindWith(environment: Environment, statement: ParsedStatement): BoundStatement {
  environment.expansion.restart();
  // Views have no parameters, so this attempt decides all their types again, and goes the way of the last one.
  if (environment.longWork.views !== undefined) environment.parameters.restart();
  const bound = bindNode(environment, statement);
  refuseForeignTemporaries(environment, bound);
  if (readsRows(bound)) requirePopulated(environment.tables);
  const columns = rowShape(bound);
  return {
    statement: bound,
    parameterTypeOids: environment.parameters.settled(),
    columns,
    readsNames: readsNames(environment, columns),
    versionNeed: environment.versionNeed,
    warnings: environment.warnings,
    tables: [...environment.tables],
    isReusable: !environment.hasTimeDependentLiteral,
  };
}

function readsRows(statement: Statement): boolean {
  if (["query", "copyTo", "declareCursor"].includes(statement.kind)) return true;
  return (
    (statement.kind === "createTableAs" || statement.kind === "refreshView") && statement.withData
  );
}

function readsNames(
  { readsNames: alone, readsLabels, tables }: Environment,
  columns: readonly OutputColumn[] = [],
): boolean {
  if (alone || columns.some(({ type }) => isCatalogName(type.oid))) return true;
  // A table that is read brings the catalog's version along, before any of its rows get their labels.
  return tables.size === 0 && (readsLabels || columns.some(({ type }) => hasLabels(type.oid)));
}

function bindNode(environment: Environment, statement: ParsedStatement): Statement {
  const { node } = statement;
  if (statement.rangeStatement !== undefined) {
    return bindRangeStatement(environment, node, statement.rangeStatement);
  }
  if (statement.knobStatement !== undefined) return statement.knobStatement;
  if (statement.jobStatement !== undefined) return statement.jobStatement;
  const into = "SelectStmt" in node ? intoOf(node.SelectStmt) : undefined;
  if (into !== undefined) return bindCreateTableAs(environment, node, into, false);
  if (isQueryNode(node)) return bindQueryStatement(environment, node);
  return bindUtility(environment, statement);
}

/** What the client is told of the rows; undefined when there are none. */
function rowShape(statement: Statement): readonly OutputColumn[] | undefined {
  switch (statement.kind) {
    case "query": {
      const { plan, command } = statement;
      return command === "SELECT" || plan.columns.length > 0 ? plan.columns : undefined;
    }
    case "explain":
    case "explainExecute":
      return [
        outputColumn(
          statement.options.format === "json" ? typeRef(oids.json) : textType,
          "QUERY PLAN",
        ),
      ];
    case "show":
      return statement.name === "all"
        ? ["name", "setting", "description"].map(textColumn)
        : [textColumn(statement.displayName)];
    case "splitAt":
      return splitColumns;
    case "showRanges":
      return rangeColumns;
    case "showZone":
      return zoneColumns;
    case "showJobs":
      return jobColumns;
    case "showKnobs":
      return statement.name === undefined
        ? knobColumns
        : [textColumn(findKnob(statement.name).knob.name)];
    default:
      return undefined;
  }
}

function textColumn(name: string): OutputColumn {
  return outputColumn(textType, name);
}

/** What SHOW CLUSTER SETTINGS answers: one row a setting, as it is on this node. */
const knobColumns: readonly OutputColumn[] = [
  ...["name", "value", "unit", "default_value", "source"].map(textColumn),
  outputColumn(typeRef(oids.bool), "live"),
  outputColumn(typeRef(oids.timestamptz), "expires_at"),
  textColumn("description"),
];

/** The defaults and checks of a table, bound from their stored text. */
export function bindStoredExpressions(
  catalog: BindCatalog,
  table: TableDescriptor,
): BoundTableExpressions {
  return boundTableExpressions(withoutText(catalog), table);
}

export function bindStoredExpressionsInSteps(
  catalog: BindCatalog,
  table: TableDescriptor,
): Steps<BoundTableExpressions> {
  const environment = withoutText(catalog, new LongWork());
  return environment.longWork.complete(() => boundTableExpressions(environment, table));
}

/**
 * The table with its defaults and checks in the text that they would get today; the same object when they have it. One that
 * this release cannot read stays as it is.
 */
export function withDefaultsOfNow(catalog: BindCatalog, table: TableDescriptor): TableDescriptor {
  const columns = table.columns.map((column) => {
    const defaultSql = orAsIs(column.defaultSql, () =>
      defaultAsStoredNow(withoutText(catalog), column),
    );
    return defaultSql === column.defaultSql ? column : { ...column, defaultSql };
  });
  return columns.every((column, at) => column === table.columns[at])
    ? table
    : { ...table, columns };
}

/** The same for its checks. */
export function withChecksOfNow(catalog: BindCatalog, table: TableDescriptor): TableDescriptor {
  const checks = table.checks.map((check) => {
    const conditionSql = orAsIs(check.conditionSql, () =>
      checkAsStoredNow(withoutText(catalog), table, check),
    );
    return conditionSql === check.conditionSql ? check : { ...check, conditionSql };
  });
  return checks.every((check, at) => check === table.checks[at]) ? table : { ...table, checks };
}

function orAsIs<Text extends string | undefined>(text: Text, rewrite: () => Text): Text {
  try {
    return rewrite();
  } catch (error) {
    if (isSqlError(error)) return text;
    throw error;
  }
}

/** EXECUTE's arguments, coerced to the prepared statement's parameter types. */
export function bindExecuteArguments(
  argumentNodes: readonly Node[],
  catalog: BindCatalog,
  target: { readonly name: string; readonly parameterTypeOids: readonly number[] },
): readonly Expression[] {
  const { name, parameterTypeOids } = target;
  if (argumentNodes.length !== parameterTypeOids.length) {
    throw new SqlError(
      "syntax_error",
      `wrong number of parameters for prepared statement "${name}"`,
      {
        detail: `Expected ${parameterTypeOids.length} parameters but got ${argumentNodes.length}.`,
      },
    );
  }
  try {
    return bindArguments(argumentNodes, withoutText(catalog), parameterTypeOids);
  } catch (error) {
    throw withTypeNames(error, catalog.evalContext);
  }
}

function bindArguments(
  argumentNodes: readonly Node[],
  environment: Environment,
  parameterTypeOids: readonly number[],
): readonly Expression[] {
  const context = { environment, scope: new Scope(undefined, undefined), clause: clauses.execute };
  return argumentNodes.map((node, index) => {
    const bound = bindExpression(context, node);
    const oid = parameterTypeOids[index] ?? oids.text;
    const coerced = coerce(environment, bound, typeRef(oid), "assignment");
    if (coerced !== undefined) return coerced;
    throw new SqlError(
      "datatype_mismatch",
      `parameter $${index + 1} of type ${formatType(bound.result.type.oid)} cannot be coerced to the expected type ${formatType(oid)}`,
      { hint: "You will need to rewrite or cast the expression." },
    );
  });
}
