import { InvariantViolation } from "#base/assert.ts";
import { allSteps, type Steps } from "#base/steps.ts";
import type { CheckDescriptor, ColumnDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import { shownDefault } from "#catalog/user-type.ts";
import type { Node } from "#sql/parse/ast.ts";
import { isLongText, noLimits, parseInSteps, parseStatements } from "#sql/parse/parser.ts";
import type { ParsedStatement } from "#sql/parse/parser.ts";
import { quoteIdentifier } from "#sql/types/object-names.ts";
import { assignTo } from "./assign-to.ts";
import { bindCondition, bindExpression } from "./expression-binding.ts";
import { deparse, storedStyle } from "./deparse.ts";
import type { Environment } from "./environment.ts";
import type { Expression } from "./expression.ts";
import { tableItem } from "./from-item.ts";
import { LongWork, nodesAtOnce } from "./long-work.ts";
import type { TableCheck } from "./query-plan.ts";
import { Scope } from "./scope.ts";
import { clauses } from "./bind-context.ts";
import type { BoundTableExpressions } from "./table-expressions.ts";
import { bindDefault } from "./table-definition.ts";
import { userTypeOf } from "#sql/types/user-type.ts";
import { typeRef } from "./type-ref.ts";

/** The text of a stored expression as a syntax tree, with the environment to bind it in. */
interface ParsedExpression {
  readonly environment: Environment;
  readonly node: Node;
}

/** The table's defaults and checks, bound from their stored text once per version of the table. */
export function boundTableExpressions(
  environment: Environment,
  table: TableDescriptor,
): BoundTableExpressions {
  const { tableExpressions, snapshot } = environment.catalog;
  return tableExpressions.get(table, () => {
    const steps = (): Steps<BoundTableExpressions> => bindTableExpressions(environment, table);
    // A descriptor that the statement has made up is another one in each attempt.
    return snapshot.findTableById(table.id) === table
      ? environment.longResult(`expressions of ${table.id}`, steps)
      : allSteps(steps());
  });
}

function* bindTableExpressions(
  statement: Environment,
  table: TableDescriptor,
): Steps<BoundTableExpressions> {
  const stored = statement.forStored(statement.source);
  const defaults = new Map<number, Expression>();
  for (const column of table.columns) {
    const { defaultSql = domainDefault(statement, column.domain) } = column;
    if (defaultSql === undefined || column.generated !== undefined) continue;
    const written = yield* bindStoredInSteps(statement, defaultSql, bindDefaultNode);
    defaults.set(column.id, assignTo(stored, column, written));
  }
  const scope = tableScope(stored, table);
  const checks: TableCheck[] = [];
  for (const { name, conditionSql } of table.checks) {
    const condition = yield* bindStoredInSteps(statement, conditionSql, ({ environment, node }) =>
      bindCondition({ environment, scope, clause: clauses.check }, node, "CHECK"),
    );
    checks.push({ name, condition });
  }
  const conversions = new Map<number, Expression>();
  for (const { columnId, sql } of table.successor?.conversions ?? []) {
    const written = yield* bindStoredInSteps(statement, sql, ({ environment, node }) =>
      bindExpression({ environment, scope, clause: clauses.alterType }, node),
    );
    const column = table.successor?.table.columns.find(({ id }) => id === columnId);
    if (column !== undefined) conversions.set(columnId, assignTo(stored, column, written));
  }
  return { defaults, checks, conversions };
}

/** One step, unless the text is long. */
function* bindStoredInSteps(
  caller: Environment,
  sql: string,
  bind: (parsed: ParsedExpression) => Expression,
): Steps<Expression> {
  yield;
  if (!isLongText(sql)) return bind(parseStored(caller, sql));
  const statements = yield* parseInSteps(`SELECT ${sql}`, noLimits);
  const longWork = new LongWork({ nodes: nodesAtOnce });
  const parsed = expressionIn(statements, caller, longWork);
  return yield* longWork.complete(() => {
    parsed.environment.expansion.restart();
    return bind(parsed);
  });
}

/** The default that a domain, or the next one below it that has any, gives to columns without one. */
export function domainDefault(environment: Environment, domainOid = 0): string | undefined {
  const { id = 0, isArray = true } = userTypeOf(domainOid) ?? {};
  const domain = isArray ? undefined : environment.catalog.snapshot.findTypeById(id);
  if (domain?.kind !== "domain") return undefined;
  if (domain.defaultSql !== undefined) return shownDefault(domain);
  return domainDefault(environment, domain.over.oid);
}

/** A stored default as its text has it, which may be of another type than the column. */
export function bindWrittenDefault(caller: Environment, defaultSql: string): Expression {
  return bindDefaultNode(parseStored(caller, defaultSql));
}

function bindDefaultNode({ environment, node }: ParsedExpression): Expression {
  const scope = new Scope(undefined, undefined);
  return bindExpression({ environment, scope, clause: clauses.columnDefault }, node);
}

/** The text of a column's default as it would be stored today. */
export function defaultAsStoredNow(
  caller: Environment,
  { name, type, defaultSql }: ColumnDescriptor,
): string | undefined {
  if (defaultSql === undefined) return undefined;
  const { environment, node } = parseStored(caller, defaultSql);
  const column = { name, type: typeRef(type.oid, type.typmod) };
  return bindDefault(environment, column, node)?.sql ?? defaultSql;
}

/** The text of a check's condition as it would be stored today. */
export function checkAsStoredNow(
  caller: Environment,
  table: TableDescriptor,
  { conditionSql }: CheckDescriptor,
): string {
  const { environment, node } = parseStored(caller, conditionSql);
  const scope = tableScope(environment, table);
  const context = { environment, scope, clause: clauses.check };
  return deparse(bindCondition(context, node, "CHECK"), storedStyle);
}

/** For stored expressions over the table's row that were bound before a column got its present name. */
export function styleWithNames({ columns }: TableDescriptor): typeof storedStyle {
  return { ...storedStyle, column: ({ slot }) => quoteIdentifier(columns[slot]?.name ?? "?") };
}

/** The checks of a table in which this column has got another name. `bound` has them from before. */
export function checksWithNames(
  renamed: TableDescriptor,
  columnId: number,
  bound: readonly TableCheck[],
): readonly CheckDescriptor[] {
  return renamed.checks.map((check) => {
    const condition = bound.find(({ name }) => name === check.name)?.condition;
    if (condition === undefined || !check.columnIds.includes(columnId)) return check;
    return { ...check, conditionSql: deparse(condition, styleWithNames(renamed)) };
  });
}

/** Names of the table's own columns over the table's row. */
export function tableScope(environment: Environment, table: TableDescriptor): Scope {
  const item = tableItem(environment, table, { relname: table.name });
  const scope = new Scope(undefined, undefined);
  scope.relations = item.relations;
  scope.columns = item.columns;
  return scope;
}

export function parseStored(caller: Environment, sql: string): ParsedExpression {
  return expressionIn(parseStatements(`SELECT ${sql}`, noLimits), caller);
}

function expressionIn(
  [statement]: readonly ParsedStatement[],
  caller: Environment,
  longWork?: LongWork,
): ParsedExpression {
  const select =
    statement !== undefined && "SelectStmt" in statement.node
      ? statement.node.SelectStmt
      : undefined;
  const target = select?.targetList?.[0];
  const node = target !== undefined && "ResTarget" in target ? target.ResTarget.val : undefined;
  if (statement === undefined || node === undefined) {
    throw new InvariantViolation(`stored expression is no expression: ${statement?.text}`);
  }
  return { environment: caller.forStored(statement.source, longWork), node };
}
