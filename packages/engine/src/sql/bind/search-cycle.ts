import { SqlError, notSupported } from "#base/errors.ts";
import type { CommonTableExpr, Node, RangeVar, SelectStmt } from "#sql/parse/ast.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { clauses } from "./bind-context.ts";
import { coerceArgument } from "./coerce.ts";
import { commonType } from "./common-type.ts";
import { nameParts, type Environment } from "./environment.ts";
import type { Expression } from "./expression.ts";
import { bindExpression } from "./expression-binding.ts";
import { filtered, slotOf } from "./plan-steps.ts";
import type { OutputColumn, QueryPlan } from "./query-plan.ts";
import { relationsIn, type RecursiveForm } from "./recursion-rules.ts";
import { Scope } from "./scope.ts";
import { startOf } from "./start-of.ts";
import { parseStored } from "./stored-expression.ts";
import { recordRef, typeRef } from "./type-ref.ts";

/*
 * SEARCH and CYCLE add columns to a recursive query, which say how each row was reached. The step hands on those of the row
 * that it has read, and a projection above it makes the new row's of them.
 */

/** What a row of the step has before the projection: the query's own columns, and the added ones of its parent by name. */
interface Reached {
  readonly own: readonly Expression[];
  /** Undefined for the rows of the start. */
  readonly parent: ReadonlyMap<string, Expression> | undefined;
}

export interface AddedColumn {
  readonly name: string;
  value(row: Reached): Expression;
  /** Whether the recursion goes on from a row that has this value. */
  readonly goesOn?: (value: Expression) => Expression;
}

/** The columns that the clauses add behind `columns`. */
export function bindSearchAndCycle(
  environment: Environment,
  cte: CommonTableExpr,
  { start, step }: RecursiveForm,
  columns: readonly OutputColumn[],
): readonly AddedColumn[] {
  const { search_clause: search, cycle_clause: cycle } = cte;
  if (search === undefined && cycle === undefined) return [];
  // The release before must be able to read every view, until an upgrade is finalised.
  if (environment.notes !== undefined) {
    throw notSupported(`${search === undefined ? "CYCLE" : "SEARCH"} in a view`);
  }
  for (const [side, { larg }] of Object.entries({ left: start, right: step })) {
    if (larg === undefined) continue;
    throw new SqlError(
      side === "left" ? "feature_not_supported" : "syntax_error",
      `with a SEARCH or CYCLE clause, the ${side} side of the UNION must be a SELECT`,
    );
  }
  const names = columns.map(({ name }) => name);
  const added = [
    ...(search === undefined ? [] : [searchColumn(environment, search, names)]),
    ...(cycle === undefined ? [] : cycleColumns(environment, cycle, names)),
  ];
  const same = added.findLastIndex(({ name }) => name === search?.search_seq_column);
  if (same > 0) {
    throw new SqlError(
      "syntax_error",
      `search sequence column name and cycle ${same === 1 ? "mark" : "path"} column name are the same`,
      { position: environment.position(search?.location) },
    );
  }
  return added;
}

function searchColumn(
  environment: Environment,
  clause: NonNullable<CommonTableExpr["search_clause"]>,
  names: readonly string[],
): AddedColumn {
  const position = environment.position(clause.location);
  const keyOf = keyColumns("search", nameParts(clause.search_col_list), names, position);
  const { search_seq_column: name = "" } = clause;
  refuseTaken("search sequence", name, names, position);
  if (clause.search_breadth_first !== true) return pathColumn(environment, name, keyOf);
  const result = typeRef(oids.int8);
  return {
    name,
    value({ own, parent }) {
      const arg = parent?.get(name);
      const depth =
        arg === undefined
          ? compute(environment, "0::int8", {})
          : compute(environment, "depth + 1", {
              depth: { kind: "field", arg, index: 0, name: depthName, result },
            });
      return rowOf([[depthName, depth], ...keyOf(own)]);
    },
  };
}

const depthName = "*DEPTH*";

function cycleColumns(
  environment: Environment,
  clause: NonNullable<CommonTableExpr["cycle_clause"]>,
  names: readonly string[],
): readonly AddedColumn[] {
  const position = environment.position(clause.location);
  const keyOf = keyColumns("cycle", nameParts(clause.cycle_col_list), names, position);
  const { cycle_mark_column: markName = "", cycle_path_column: pathName = "" } = clause;
  refuseTaken("cycle mark", markName, names, position);
  refuseTaken("cycle path", pathName, names, position);
  if (markName === pathName) {
    const message = "cycle mark column name and cycle path column name are the same";
    throw new SqlError("syntax_error", message, { position });
  }
  const { cyclic, other } = bindMarks(
    environment,
    clause.cycle_mark_value,
    clause.cycle_mark_default,
  );
  const mark: AddedColumn = {
    name: markName,
    value({ own, parent }) {
      const path = parent?.get(pathName);
      if (path === undefined) return other;
      const values = { here: rowOf(keyOf(own)), path, cyclic, other };
      return compute(environment, "CASE WHEN here = ANY (path) THEN cyclic ELSE other END", values);
    },
    goesOn: (value) => compute(environment, "mark <> cyclic", { mark: value, cyclic }),
  };
  return [mark, pathColumn(environment, pathName, keyOf)];
}

/** The constants of `TO … DEFAULT …`, in their common type. */
function bindMarks(
  environment: Environment,
  to: Node | undefined,
  otherwise: Node | undefined,
): Record<"cyclic" | "other", Expression> {
  if (to === undefined || otherwise === undefined) throw notSupported("CYCLE without marks");
  const context = { environment, scope: new Scope(undefined, undefined), clause: clauses.where };
  const [cyclic, other] = [bindExpression(context, to), bindExpression(context, otherwise)];
  const found = commonType([cyclic.result.type.oid, other.result.type.oid], "CYCLE", () =>
    startOf(other),
  );
  const oid = found === oids.unknown ? oids.text : found;
  return {
    cyclic: coerceArgument(environment, cyclic, oid),
    other: coerceArgument(environment, other, oid),
  };
}

type NamedValues = readonly (readonly [string, Expression])[];

/** The keys of all rows on the way to a row, and its own. */
function pathColumn(
  environment: Environment,
  name: string,
  keyOf: (own: readonly Expression[]) => NamedValues,
): AddedColumn {
  return {
    name,
    value({ own, parent }) {
      const here = compute(environment, "ARRAY[here]", { here: rowOf(keyOf(own)) });
      const path = parent?.get(name);
      return path === undefined ? here : compute(environment, "path || here", { path, here });
    },
  };
}

/** Checks the list of a clause, and returns what picks these columns out of a row. */
function keyColumns(
  clause: "search" | "cycle",
  listed: readonly string[],
  names: readonly string[],
  position: number | undefined,
): (own: readonly Expression[]) => NamedValues {
  for (const [at, name] of listed.entries()) {
    const column = `${clause} column "${name}"`;
    if (!names.includes(name)) {
      throw new SqlError("syntax_error", `${column} not in WITH query column list`, { position });
    }
    if (listed.indexOf(name) < at) {
      throw new SqlError("duplicate_column", `${column} specified more than once`, { position });
    }
  }
  return (own) =>
    listed.flatMap((name) => {
      const value = own[names.indexOf(name)];
      return value === undefined ? [] : [[name, value] as const];
    });
}

function refuseTaken(
  role: string,
  name: string,
  names: readonly string[],
  position: number | undefined,
): void {
  if (!names.includes(name)) return;
  const message = `${role} column name "${name}" already used in WITH query column list`;
  throw new SqlError("syntax_error", message, { position });
}

function rowOf(values: NamedValues): Expression {
  return {
    kind: "row",
    fields: values.map(([, value]) => value),
    names: values.map(([name]) => name),
    result: recordRef(values.map(([name, { result }]) => ({ name, typeOid: result.type.oid }))),
  };
}

/** A formula over named values, with the operators that their types have. */
function compute(
  caller: Environment,
  formula: string,
  values: Readonly<Record<string, Expression>>,
): Expression {
  const { environment, node } = parseStored(caller, formula);
  const scope = new Scope(undefined, undefined);
  const origin = { tableId: 0, attributeNumber: 0, hidden: false };
  scope.columns = Object.entries(values).map(([name, expression]) => ({
    ...origin,
    name,
    expression,
  }));
  return bindExpression({ environment, scope, clause: clauses.where }, node);
}

/** The step with the added columns of the row that it reads as its last targets. */
export function handingOn(
  step: SelectStmt,
  { name, ownCount }: { readonly name: string; readonly ownCount: number },
  added: readonly AddedColumn[],
): SelectStmt {
  if (added.length === 0) return step;
  const relation = relationsIn(step.fromClause ?? []).find(({ relname }) => relname === name);
  if (relation === undefined) {
    throw new SqlError(
      "feature_not_supported",
      `with a SEARCH or CYCLE clause, the recursive reference to WITH query "${name}" must be at the top level of its right-hand SELECT`,
    );
  }
  const qualifier =
    joinAliasOver(relation, step.fromClause ?? []) ?? relation.alias?.aliasname ?? name;
  const aliases = nameParts(relation.alias?.colnames);
  const references = added.map((column, at): Node => {
    const parts = [qualifier, aliases[ownCount + at] ?? column.name];
    return { ColumnRef: { fields: parts.map((sval) => ({ String: { sval } })) } };
  });
  const { targetList = [], groupClause } = step;
  return {
    ...step,
    targetList: [...targetList, ...references.map((val) => ({ ResTarget: { val } }))],
    ...(groupClause !== undefined && { groupClause: [...groupClause, ...references] }),
  };
}

/** The alias of a join hides the names inside it, and those of the joins inside it. */
function joinAliasOver(relation: RangeVar, from: readonly Node[]): string | undefined {
  for (let items = from; ;) {
    const item = items.find((one) => relationsIn([one]).includes(relation));
    if (item === undefined || !("JoinExpr" in item)) return undefined;
    const { alias, larg, rarg } = item.JoinExpr;
    if (alias !== undefined) return alias.aliasname;
    items = [larg, rarg].filter((side) => side !== undefined);
  }
}

/** The rows of the start, or of a step that hands on its parents' columns, with the added columns of their own. */
export function withAdded(
  plan: QueryPlan,
  columns: readonly OutputColumn[],
  added: readonly AddedColumn[],
): QueryPlan {
  if (added.length === 0) return plan;
  const slots = plan.columns.map((column, slot) => slotOf(column, slot));
  const own = slots.slice(0, columns.length);
  const parent = new Map<string, Expression>();
  let input = plan;
  for (const [at, { name, goesOn }] of added.entries()) {
    const handed = slots[columns.length + at];
    if (handed === undefined) break;
    parent.set(name, handed);
    input = filtered(input, goesOn?.(handed));
  }
  const row = { own, parent: parent.size === 0 ? undefined : parent };
  const values = added.map((column) => ({ name: column.name, value: column.value(row) }));
  const origin = { tableId: 0, attributeNumber: 0 };
  return {
    kind: "project",
    input,
    expressions: [...own, ...values.map(({ value }) => value)],
    columns: [
      ...columns,
      ...values.map(({ name, value }) => ({ ...value.result, ...origin, name })),
    ],
  };
}
