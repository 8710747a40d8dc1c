import { notSupported } from "#base/errors.ts";
import type { Alias, JoinExpr, Node, RangeFunction } from "#sql/parse/ast.ts";
import { writtenArguments } from "#sql/bind/deparse.ts";
import type { FromItem } from "#sql/bind/from-item.ts";
import type { FunctionScanPlan } from "#sql/bind/query-plan.ts";
import type { Scope, ScopeColumn, ScopeRelation } from "#sql/bind/scope.ts";
import { quoteIdentifier } from "#sql/types/object-names.ts";
import { formatUnambiguousType } from "#sql/types/type.ts";
import { ExpressionText } from "./expression-text.ts";
import type { QueryPlace, QueryText } from "./query-text.ts";
import { RelationNames } from "./relation-names.ts";
import { joined, lineAt } from "./text-layout.ts";

const joinWords: Readonly<Record<string, string>> = {
  JOIN_LEFT: "LEFT JOIN",
  JOIN_RIGHT: "RIGHT JOIN",
  JOIN_FULL: "FULL JOIN",
};

/** Columns that are newer than the query must not take a name from those that it knows, nor one that it has in USING. */
function columnNames({ columns }: ScopeRelation, merged: readonly string[]): readonly string[] {
  const shown = ({ expression, name }: ScopeColumn): string =>
    expression.mention?.name ?? (expression.kind === "column" ? expression.name : name);
  const known = new RelationNames(undefined, [
    ...merged,
    ...columns.filter(({ hidden }) => !hidden).map(shown),
  ]);
  return columns
    .filter(({ hidden, attributeNumber }) => !hidden || attributeNumber > 0)
    .map((column) => (column.hidden ? known.give("", shown(column)) : shown(column)));
}

/** Whether the query's names for the columns of a join would mean others, or none, now that its tables have changed. */
function hasOtherNames(join: ScopeRelation | undefined): boolean {
  const columns = join?.columns ?? [];
  const known = new Set(columns.filter(({ hidden }) => !hidden).map(({ name }) => name));
  return columns.some(({ name, hidden, attributeNumber, expression }) => {
    if (expression.kind !== "column") return false;
    return hidden ? attributeNumber > 0 && known.has(expression.name) : expression.name !== name;
  });
}

/** The items of one FROM clause as text. */
export class FromText {
  readonly #query: QueryText;
  readonly #place: QueryPlace;
  readonly #expressions: ExpressionText;

  constructor(query: QueryText, scope: Scope, place: QueryPlace) {
    this.#query = query;
    this.#place = place;
    this.#expressions = new ExpressionText(query, undefined, place, scope);
  }

  /** Gives names to the relations of an item, before anything within the query has any. */
  nameRelations(node: Node): void {
    if ("JoinExpr" in node) {
      for (const side of [node.JoinExpr.larg, node.JoinExpr.rarg]) {
        if (side !== undefined) this.nameRelations(side);
      }
    }
    const relation = this.#relationOf(node);
    if (relation === undefined) return;
    const alias = this.#query.notes.aliasOf(relation);
    if (alias === undefined) return;
    const isAliased = "RangeVar" in node && node.RangeVar.alias !== undefined;
    const own = isAliased ? undefined : relation.relationName;
    this.#place.names.give(alias, own ?? relation.alias);
  }

  #itemOf(node: Node): FromItem {
    const item = this.#query.notes.items.get(node);
    if (item === undefined) throw notSupported("this FROM clause in a view");
    return item;
  }

  /** Of a join, only one with an alias counts. */
  #relationOf(node: Node): ScopeRelation | undefined {
    if ("JoinExpr" in node && node.JoinExpr.alias === undefined) return undefined;
    return this.#itemOf(node).relations[0];
  }

  item(node: Node): string {
    if ("RangeVar" in node) return this.#relation(node, node.RangeVar.alias);
    if ("JoinExpr" in node) return this.#join(node, node.JoinExpr);
    const lateral = this.#query.notes.laterals.has(node) ? "LATERAL " : "";
    if ("RangeFunction" in node) return lateral + this.#functions(node, node.RangeFunction);
    if ("RangeSubselect" in node) {
      const { subquery, alias, lateral: isLateral } = node.RangeSubselect;
      if (subquery === undefined || !("SelectStmt" in subquery)) throw notSupported("subquery");
      const text = this.#query.query(subquery.SelectStmt, {
        indent: this.#place.indent + 8,
        names: this.#place.names,
        showsNames: true,
      });
      const named = `(${text})${this.#aliasText(node, (alias?.colnames ?? []).length > 0)}`;
      return isLateral === true ? `LATERAL ${named}` : named;
    }
    throw notSupported("this FROM clause in a view");
  }

  #relation(node: Node, alias: Alias | undefined): string {
    const { plan } = this.#itemOf(node);
    const relation = this.#relationOf(node);
    const id = relation?.relationOid;
    const own = relation?.relationName ?? relation?.alias ?? "";
    const name =
      id === undefined
        ? quoteIdentifier(plan.kind === "cteScan" ? plan.name : own)
        : this.#query.options.relationName(id);
    const isRenamed = relation?.columns.some(({ name, hidden, attributeNumber, expression }, at) =>
      hidden
        ? attributeNumber > 0 && this.#mergedNames.includes(name)
        : expression.kind === "column" && expression.name !== plan.columns[at]?.name,
    );
    const isPlain = alias === undefined && isRenamed !== true && this.#nameOf(relation) === own;
    return isPlain ? name : name + this.#aliasText(node, isRenamed === true);
  }

  get #mergedNames(): readonly string[] {
    return [...this.#query.notes.joins.values()].flatMap(({ names = [] }) => names);
  }

  #nameOf(relation: ScopeRelation | undefined): string {
    const alias = relation && this.#query.notes.aliasOf(relation);
    return alias === undefined ? (relation?.alias ?? "") : this.#place.names.of(alias);
  }

  #aliasText(node: Node, showsColumns: boolean): string {
    const relation = this.#relationOf(node);
    if (relation === undefined) return "";
    const columns = showsColumns
      ? columnNames(relation, this.#mergedNames).map((name) => quoteIdentifier(name))
      : [];
    const name = ` ${quoteIdentifier(this.#nameOf(relation))}`;
    return showsColumns ? `${name}(${columns.join(", ")})` : name;
  }

  #functions(node: Node, { functions = [], ordinality, coldeflist = [] }: RangeFunction): string {
    const { plan } = this.#itemOf(node);
    if (plan.kind !== "functionScan") throw notSupported("this function in FROM of a view");
    const calls = plan.calls.map(({ fn, scalar, args }) => {
      if (scalar !== undefined) return this.#expressions.show(scalar);
      const shown = writtenArguments(args)
        .map((arg) => this.#expressions.show(arg))
        .join(", ");
      return `${quoteIdentifier(fn?.name ?? "")}(${shown})`;
    });
    const isList = functions.length > 1 || calls.length > 1;
    const text = isList ? listOfFunctions(calls, plan) : calls.join("");
    const counted = ordinality === true ? " WITH ORDINALITY" : "";
    if (coldeflist.length === 0) return text + counted + this.#aliasText(node, true);
    const definitions = plan.columns.map(
      ({ name, type, typmod }) =>
        `${quoteIdentifier(name)} ${formatUnambiguousType(type.oid, typmod)}`,
    );
    return `${text}${this.#aliasText(node, false)}(${definitions.join(", ")})`;
  }

  #join(node: Node, join: JoinExpr): string {
    const { larg, rarg, jointype = "JOIN_INNER", alias } = join;
    if (larg === undefined || rarg === undefined) throw notSupported("join without two sides");
    const { isPretty } = this.#query.options;
    const note = this.#query.notes.joins.get(join);
    const names = note?.names ?? [];
    const condition =
      names.length > 0
        ? ` USING (${names.map((name) => quoteIdentifier(name)).join(", ")})`
        : this.#condition(join, note?.condition, isPretty);
    const isCross = jointype === "JOIN_INNER" && condition === "";
    const word = isCross ? "CROSS JOIN" : (joinWords[jointype] ?? "JOIN");
    const usingAlias = join.join_using_alias?.aliasname;
    const shared = usingAlias === undefined ? "" : ` AS ${quoteIdentifier(usingAlias)}`;
    const right = this.item(rarg);
    const isInner = isPretty && "JoinExpr" in rarg && rarg.JoinExpr.alias === undefined;
    const text = `${this.item(larg)}${lineAt(this.#place.indent)}     ${word} ${isInner ? `(${right})` : right}${condition}${shared}`;
    const enclosed = isPretty && alias === undefined ? text : `(${text})`;
    if (alias === undefined) return enclosed;
    const showsColumns = (alias.colnames ?? []).length > 0 || hasOtherNames(this.#relationOf(node));
    return enclosed + this.#aliasText(node, showsColumns);
  }

  #condition(
    { quals, jointype = "JOIN_INNER" }: JoinExpr,
    condition: Parameters<ExpressionText["show"]>[0] | undefined,
    isPretty: boolean,
  ): string {
    if (quals === undefined || condition === undefined) {
      return jointype === "JOIN_INNER" ? "" : isPretty ? " ON true" : " ON (true)";
    }
    const text = this.#expressions.show(condition);
    return isPretty ? joined(" ON", text) : ` ON (${text})`;
  }
}

/** Several arrays side by side are one call of unnest, however they were written. */
function listOfFunctions(calls: readonly string[], plan: FunctionScanPlan): string {
  const isOfArrays = plan.calls.every(({ fn, args }) => fn?.name === "unnest" && args.length === 1);
  const inner = calls.map((call) => (isOfArrays ? call.slice("unnest(".length, -1) : call));
  return `${isOfArrays ? "UNNEST" : "ROWS FROM"}(${inner.join(", ")})`;
}
