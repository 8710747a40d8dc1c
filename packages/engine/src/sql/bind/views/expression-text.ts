import { notSupported } from "#base/errors.ts";
import type { SubLink } from "#sql/parse/ast.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { quoteIdentifier } from "#sql/types/object-names.ts";
import { formatType } from "#sql/types/type.ts";
import {
  deparse,
  deparseAggregate,
  deparseSortKey,
  listed,
  storedStyle,
  writtenArguments,
} from "#sql/bind/deparse.ts";
import type { DeparseStyle } from "#sql/bind/deparse.ts";
import { nameParts } from "#sql/bind/environment.ts";
import type {
  ColumnSlot,
  Expression,
  OuterColumn,
  SortKey,
  Subquery,
} from "#sql/bind/expression.ts";
import type { Pending } from "#sql/bind/pending.ts";
import type { Scope } from "#sql/bind/scope.ts";
import type { SelectNote } from "./query-notes.ts";
import type { QueryPlace, QueryText } from "./query-text.ts";
import { windowCallText } from "./window-text.ts";
import { functionReference } from "#sql/types/extension-references.ts";

/** The expressions of one SELECT as text. */
export class ExpressionText {
  readonly #query: QueryText;
  readonly #scope: Scope | undefined;
  readonly #note: SelectNote | undefined;
  readonly #place: QueryPlace;
  readonly #style: DeparseStyle;

  /** `scope` is for what stands in FROM, before the SELECT has a note. */
  constructor(
    query: QueryText,
    note: SelectNote | undefined,
    place: QueryPlace,
    scope = note?.scope,
  ) {
    this.#query = query;
    this.#note = note;
    this.#scope = scope;
    this.#place = place;
    this.#style = {
      ...storedStyle,
      indent: place.indent + 8,
      isPretty: query.options.isPretty,
      column: (column) => this.#column(column),
      subquery: (subquery, style) => this.#subquery(subquery, style),
      replace: (expression, style) =>
        this.#reference(expression)?.text ?? this.#rowComparison(expression, style),
    };
  }

  show(expression: Expression): string {
    return deparse(expression, this.#style);
  }

  /** An item of the target list, and the name that it has by itself. */
  target(expression: Expression): {
    readonly text: string;
    readonly columnName: string | undefined;
  } {
    const reference = this.#reference(expression);
    if (reference?.isRow === true) {
      // By itself, `t.*` would be all columns.
      const type = formatType(expression.result.type.oid);
      return { text: `${reference.text}::${type}`, columnName: undefined };
    }
    const isColumn = expression.kind === "column" || expression.kind === "outer";
    const isPlain = isColumn && this.#pendingOf(expression) === undefined;
    const columnName = reference?.name ?? (isPlain ? expression.name : undefined);
    return { text: this.show(expression), columnName };
  }

  /** An item of ORDER BY, GROUP BY and their kin: a call stands in parentheses, a constant has its type. */
  item(expression: Expression): string {
    if (expression.kind === "constant") {
      const text = this.show(expression);
      return text.includes("::")
        ? text
        : `${text}::${expression.result.type.name.replace("int4", "integer")}`;
    }
    const text = this.show(expression);
    return this.#isEnclosedItem(expression) ? `(${text})` : text;
  }

  #isEnclosedItem(expression: Expression): boolean {
    if (this.#reference(expression) !== undefined) return false;
    if (expression.kind === "column" || expression.kind === "outer") {
      return this.#pendingOf(expression) !== undefined;
    }
    if (this.#query.options.isPretty) return true;
    if (expression.kind !== "call") return false;
    const [first] = expression.args;
    // A function takes the padding off a char(n); other casts from and to texts are none.
    if (expression.syntax === "cast" && first?.result.type.oid === oids.bpchar) {
      return expression.result.type.category === "S";
    }
    const isText = expression.result.type.category === "S" || first?.result.type.category === "S";
    return expression.syntax === "function" || (expression.syntax === "cast" && !isText);
  }

  keys(keys: readonly SortKey[], show = (one: Expression) => this.item(one)): string {
    return listed(
      keys.map((key) => {
        const order = deparseSortKey(key, { ...this.#style, column: () => "", replace: () => "" });
        return show(key.expression) + order;
      }),
    );
  }

  /** Of LIMIT, OFFSET and the frames of windows: a whole number without its type. */
  count(expression: Expression): string {
    const isCast = expression.kind === "call" && expression.syntax === "cast";
    const [inner] = isCast ? expression.args : [];
    return deparse(inner ?? expression, { ...this.#style, bareIntegers: true });
  }

  #column(column: ColumnSlot | OuterColumn): string {
    const pending = this.#pendingOf(column);
    if (pending !== undefined) return this.#pending(pending);
    const { table, name } = column;
    const shown = quoteIdentifier(name);
    return table === undefined ? shown : `${quoteIdentifier(this.#place.names.of(table))}.${shown}`;
  }

  #pendingOf(column: ColumnSlot | OuterColumn): Pending | undefined {
    if (column.slot >= 0) return undefined;
    let scope = this.#scope;
    const depth = column.kind === "outer" ? column.depth : 0;
    for (let level = 0; level < depth; level++) scope = scope?.parent;
    return scope?.pendingOf(column.slot);
  }

  #pending(pending: Pending): string {
    switch (pending.kind) {
      case "aggregate": {
        const name = functionReference(pending.call.fn);
        return deparseAggregate(name, pending.call, this.#style, (keys) => this.keys(keys));
      }
      case "grouping":
        return `GROUPING(${pending.args.map((arg) => this.show(arg)).join(", ")})`;
      case "set":
        return `${functionReference(pending.fn)}(${writtenArguments(pending.args)
          .map((arg) => this.show(arg))
          .join(", ")})`;
      case "window": {
        const definition = this.#query.notes.windowCalls.get(pending.call);
        return windowCallText(pending, definition, this.#note?.windows ?? [], this);
      }
    }
  }

  /** What a query calls by one name, although it is computed: a column of USING, a whole row. */
  #reference(
    expression: Expression,
  ): { readonly text: string; readonly name?: string; readonly isRow?: boolean } | undefined {
    const { mention } = expression;
    if (mention?.table !== undefined) {
      const { name } = mention;
      const table = quoteIdentifier(this.#place.names.of(mention.table));
      return { text: `${table}.${quoteIdentifier(name)}`, name };
    }
    if (mention !== undefined && this.#query.options.spellsMerged !== true) {
      return { text: quoteIdentifier(mention.name), name: mention.name };
    }
    const [branch] =
      expression.kind === "case" && expression.isPresence === true ? expression.branches : [];
    const row = branch?.then.kind === "row" ? branch.then : expression;
    if (row.kind !== "row" || row.names === undefined || row.isCast === true) return undefined;
    const [field] = row.fields;
    const table =
      row.joinAlias ??
      (field?.kind === "column" || field?.kind === "outer" ? field.table : undefined);
    if (table === undefined) return undefined;
    return { text: `${quoteIdentifier(this.#place.names.of(table))}.*`, isRow: true };
  }

  #rowComparison(expression: Expression, style: DeparseStyle): string | undefined {
    const comparison = this.#query.notes.rowComparisons.get(expression);
    if (comparison === undefined) return undefined;
    const { left, symbol, link } = comparison;
    return `(${this.#operands(left, style)} ${symbol} ${this.#linked(link, style)})`;
  }

  /** The query of a subquery, in parentheses. */
  #linked(link: SubLink | undefined, { indent = 0 }: DeparseStyle): string {
    const select = link?.subselect;
    if (select === undefined || !("SelectStmt" in select)) {
      throw notSupported("this subquery in a view");
    }
    const place = { indent, names: this.#place.names, showsNames: false };
    return `(${this.#query.query(select.SelectStmt, place)})`;
  }

  #subquery(subquery: Subquery, style: DeparseStyle): string {
    const link = this.#query.notes.subqueries.get(subquery.plan);
    const query = this.#linked(link, style);
    switch (subquery.mode) {
      case "exists":
        return `(EXISTS ${query})`;
      case "array":
        return `ARRAY${query}`;
      case "scalar":
        return query;
      case "row":
        throw notSupported("this subquery in a view");
      case "any":
      case "all":
        return `(${this.#operands(subquery.operands, style)} ${quantifier(link, subquery.mode)} ${query})`;
    }
  }

  #operands(operands: readonly Expression[], style: DeparseStyle): string {
    const shown = operands.map((operand) => deparse(operand, style)).join(", ");
    return operands.length === 1 ? shown : `(${shown})`;
  }
}

function quantifier(link: SubLink | undefined, mode: "any" | "all"): string {
  const symbol = nameParts(link?.operName).at(-1);
  return symbol === undefined ? "IN" : `${symbol} ${mode.toUpperCase()}`;
}
