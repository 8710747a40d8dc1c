import { notSupported } from "#base/errors.ts";
import type { CommonTableExpr, Node, SelectStmt, WithClause } from "#sql/parse/ast.ts";
import { listed } from "#sql/bind/deparse.ts";
import { nameParts } from "#sql/bind/environment.ts";
import { phraseOf, strengths } from "#sql/bind/locking.ts";
import type { Expression } from "#sql/bind/expression.ts";
import type { Scope } from "#sql/bind/scope.ts";
import type { Target } from "#sql/bind/target-list.ts";
import { quoteIdentifier } from "#sql/types/object-names.ts";
import { ExpressionText } from "./expression-text.ts";
import { FromText } from "./from-text.ts";
import type { QueryNotes, SelectNote } from "./query-notes.ts";
import { RelationNames } from "./relation-names.ts";
import { joined, lineAt } from "./text-layout.ts";
import { windowClauseText } from "./window-text.ts";

/** How relations are named, and how much is written for certainty's sake alone. */
export interface QueryTextOptions {
  readonly isPretty: boolean;
  /** By the relation's oid: as it stands in FROM. */
  readonly relationName: (relationId: number) => string;
  /** Columns that USING makes of two are written as what they are, because their names alone mean something else, too. */
  readonly spellsMerged?: boolean;
  /** Every computed column says its name, so that the text is read back with the same ones. */
  readonly namesAll?: boolean;
}

/** Where a query stands. */
export interface QueryPlace {
  /** How far in; each query within another is eight further. */
  readonly indent: number;
  /** Of the queries around it. */
  readonly names: RelationNames;
  /** What the columns are called where that is decided outside, as by a view. */
  readonly columnNames?: readonly string[] | undefined;
  /** Somebody refers to the columns by name. */
  readonly showsNames: boolean;
}

/** How much further in the parts of something stand. */
const step = 8;

/** A bound query as text, in PostgreSQL's layout: tools compare what pg_get_viewdef gives. */
export class QueryText {
  readonly notes: QueryNotes;
  readonly options: QueryTextOptions;

  constructor(notes: QueryNotes, options: QueryTextOptions) {
    this.notes = notes;
    this.options = options;
  }

  query(select: SelectStmt, outer: QueryPlace): string {
    const note = this.notes.selects.get(select);
    const place = note === undefined ? outer : this.#named(select, note, outer);
    const before =
      select.withClause === undefined ? "" : this.#withClause(select.withClause, place);
    return before + this.#body(select, note, place);
  }

  /** Gives names to the relations in FROM. */
  #named(select: SelectStmt, { scope }: SelectNote, outer: QueryPlace): QueryPlace {
    const place = { ...outer, names: new RelationNames(outer.names) };
    const from = new FromText(this, scope, place);
    for (const node of select.fromClause ?? []) from.nameRelations(node);
    return place;
  }

  #withClause({ ctes = [], recursive }: WithClause, place: QueryPlace): string {
    const items = ctes.flatMap((node) =>
      "CommonTableExpr" in node ? [this.#cte(node.CommonTableExpr, place)] : [],
    );
    const word = recursive === true ? "WITH RECURSIVE" : "WITH";
    return ` ${word} ${items.join(", ")}${lineAt(place.indent)}`;
  }

  #cte(cte: CommonTableExpr, { indent, names }: QueryPlace): string {
    const { ctename = "", aliascolnames, ctematerialized, ctequery } = cte;
    if (ctequery === undefined || !("SelectStmt" in ctequery)) throw notSupported("WITH query");
    const columns = nameParts(aliascolnames).map((name) => quoteIdentifier(name));
    const materialized =
      ctematerialized === "CTEMaterializeAlways"
        ? "MATERIALIZED "
        : ctematerialized === "CTEMaterializeNever"
          ? "NOT MATERIALIZED "
          : "";
    const inner = indent + step;
    const query = this.query(ctequery.SelectStmt, { indent: inner, names, showsNames: true });
    const list = columns.length === 0 ? "" : `(${columns.join(", ")})`;
    const line = lineAt(inner);
    return `${quoteIdentifier(ctename)}${list} AS ${materialized}(${line}${query}${line})`;
  }

  #body(select: SelectStmt, note: SelectNote | undefined, place: QueryPlace): string {
    if (isOperation(select)) {
      return (
        this.#operation(select, place) + this.#order(select, place) + this.#limit(select, place)
      );
    }
    if (select.valuesLists !== undefined) {
      const { rows } = this.notes.outputs.get(select) ?? { rows: [] };
      const expressions = new ExpressionText(this, undefined, place);
      const shown = rows.map((row) => `(${row.map((cell) => expressions.show(cell)).join(",")})`);
      return ` VALUES ${shown.join(", ")}${this.#order(select, place)}${this.#limit(select, place)}`;
    }
    if (note === undefined) throw notSupported("this query in a view");
    return this.#select(select, note, place);
  }

  /** The sides stand in parentheses, but for a chain of the same operation. */
  #operation(select: SelectStmt, place: QueryPlace): string {
    const { larg, rarg, op, all = false } = select;
    if (larg === undefined || rarg === undefined) throw notSupported("set operation");
    const line = lineAt(place.indent);
    const further = { ...place, indent: place.indent + step };
    const isSame = larg.op === op && (larg.all ?? false) === all;
    const left =
      isBareOperation(larg) && !isSame
        ? `(${lineAt(further.indent)}${this.#side(larg, further)}${line}) `
        : `${this.#side(larg, place)}${line}`;
    const word = `${(op ?? "").replace("SETOP_", "")}${all ? " ALL" : ""}`;
    const right = isBareOperation(rarg)
      ? ` (${lineAt(further.indent)}${this.#side(rarg, { ...further, showsNames: false })}${line})`
      : `${line}${this.#side(rarg, { ...place, showsNames: false })}`;
    return left + word + right;
  }

  #side(select: SelectStmt, place: QueryPlace): string {
    if (isBareOperation(select)) return this.#operation(select, place);
    const text = this.query(select, place);
    return hasOwnClauses(select) ? `(${text})` : text;
  }

  #select(select: SelectStmt, note: SelectNote, place: QueryPlace): string {
    const from = new FromText(this, note.scope, place);
    const expressions = new ExpressionText(this, note, place);
    const line = lineAt(place.indent);
    const { where, having, windows } = note;
    const show = (one: Expression) => this.#numberOf(one, note.targets) ?? expressions.item(one);
    const distinct =
      select.distinctClause === undefined
        ? ""
        : note.distinctOn.length === 0
          ? " DISTINCT"
          : ` DISTINCT ON (${note.distinctOn.map(show).join(", ")})`;
    const parts = [
      joined(` SELECT${distinct}`, this.#targets(note.targets, expressions, place)),
      (select.fromClause ?? []).length === 0
        ? ""
        : `${line}   FROM ${(select.fromClause ?? []).map((node) => from.item(node)).join(`,${line}    `)}`,
      where && joined(`${line}  WHERE`, expressions.show(where)),
      this.#groupBy(select, show, line),
      having && joined(`${line} HAVING`, expressions.show(having)),
      windows.length === 0 ? "" : `${line}  WINDOW ${windowClauseText(windows, expressions)}`,
      note.orderBy.length === 0
        ? ""
        : joined(`${line}  ORDER BY`, expressions.keys(note.orderBy, show)),
      this.#limit(select, place),
      lockingText(select, note.scope, place.names, line),
    ];
    return parts.map((part) => part ?? "").join("");
  }

  /**
   * The number of the output column that this is. Written out, it might be read as another one: of two columns that are
   * alike, or by a name that an output column has too.
   */
  #numberOf(expression: Expression, targets: readonly Target[]): string | undefined {
    if (this.options.namesAll !== true) return undefined;
    const at = targets.findIndex((target) => !target.isJunk && target.expression === expression);
    return at < 0 ? undefined : String(at + 1);
  }

  #targets(targets: readonly Target[], expressions: ExpressionText, place: QueryPlace): string {
    const line = lineAt(place.indent + 4);
    return targets
      .filter(({ isJunk }) => !isJunk)
      .map((target, at) => {
        const { text, columnName } = expressions.target(target.expression);
        const name = place.columnNames?.[at] ?? target.name;
        const implied =
          columnName ??
          (place.showsNames || this.options.namesAll === true ? undefined : "?column?");
        return implied === name ? text : `${text} AS ${quoteIdentifier(name)}`;
      })
      .reduce(
        (list, item) =>
          list === "" ? item : item.startsWith("\n") ? `${list},${item}` : `${list},${line}${item}`,
        "",
      );
  }

  #groupBy(select: SelectStmt, show: (item: Expression) => string, line: string): string {
    const { groupClause = [], groupDistinct } = select;
    if (groupClause.length === 0) return "";
    const items = groupClause.map((node) => this.#group(node, show));
    const distinct = groupDistinct === true ? " DISTINCT" : "";
    return joined(`${line}  GROUP BY${distinct}`, listed(items));
  }

  #group(node: Node, show: (item: Expression) => string): string {
    if ("RowExpr" in node && !this.notes.groups.has(node)) {
      return `(${(node.RowExpr.args ?? []).map((arg) => this.#group(arg, show)).join(", ")})`;
    }
    if (!("GroupingSet" in node)) {
      const bound = this.notes.groups.get(node);
      if (bound === undefined) throw notSupported("this GROUP BY in a view");
      return show(bound);
    }
    const { kind, content = [] } = node.GroupingSet;
    const isSets = kind === "GROUPING_SET_SETS";
    const items = content.map((item) => {
      const text = this.#group(item, show);
      const isEnclosed = "RowExpr" in item || "GroupingSet" in item;
      return isSets && !isEnclosed ? `(${text})` : text;
    });
    switch (kind) {
      case "GROUPING_SET_ROLLUP":
        return `ROLLUP(${items.join(", ")})`;
      case "GROUPING_SET_CUBE":
        return `CUBE(${items.join(", ")})`;
      case "GROUPING_SET_SETS":
        return `GROUPING SETS (${items.join(", ")})`;
      default:
        return "()";
    }
  }

  /** Of set operations and VALUES, whose columns go by their numbers, except within an expression. */
  #order(select: SelectStmt, place: QueryPlace): string {
    const keys = this.notes.orders.get(select) ?? [];
    if (keys.length === 0) return "";
    const expressions = new ExpressionText(this, undefined, place);
    const show = (key: Expression): string =>
      key.kind === "column" ? String(key.slot + 1) : expressions.item(key);
    return `${lineAt(place.indent)}  ORDER BY ${expressions.keys(keys, show)}`;
  }

  #limit(select: SelectStmt, place: QueryPlace): string {
    const { limit, offset } = this.notes.limits.get(select) ?? {};
    const line = lineAt(place.indent);
    const expressions = new ExpressionText(this, undefined, place);
    const after = offset && `${line} OFFSET ${expressions.count(offset)}`;
    const withTies = select.limitOption === "LIMIT_OPTION_WITH_TIES";
    const count = limit && expressions.count(limit);
    const upTo =
      count &&
      (withTies ? `${line} FETCH FIRST (${count}) ROWS WITH TIES` : `${line} LIMIT ${count}`);
    return `${after ?? ""}${upTo ?? ""}`;
  }
}

function isOperation({ op }: SelectStmt): boolean {
  return op !== undefined && op !== "SETOP_NONE";
}

/** It is part of the operation around it, rather than a query of its own. */
function isBareOperation(select: SelectStmt): boolean {
  return isOperation(select) && !hasOwnClauses(select);
}

function hasOwnClauses(select: SelectStmt): boolean {
  const { sortClause, limitCount, limitOffset, lockingClause, withClause } = select;
  return [sortClause, limitCount, limitOffset, lockingClause, withClause].some(
    (clause) => clause !== undefined,
  );
}

function lockingText(
  { lockingClause = [] }: SelectStmt,
  scope: Scope,
  names: RelationNames,
  line: string,
): string {
  const clauses = lockingClause.flatMap((node) =>
    "LockingClause" in node ? [node.LockingClause] : [],
  );
  return clauses
    .flatMap(({ strength, lockedRels, waitPolicy }) => {
      const only = lockedRels?.flatMap((node) =>
        "RangeVar" in node ? [node.RangeVar.relname ?? ""] : [],
      );
      const phrase = phraseOf({ strength: strengths[strength ?? ""] ?? "update" });
      const wait =
        waitPolicy === "LockWaitSkip"
          ? " SKIP LOCKED"
          : waitPolicy === "LockWaitError"
            ? " NOWAIT"
            : "";
      return scope.relations
        .filter(({ alias }) => only === undefined || only.includes(alias))
        .map(({ alias, columns }) => {
          const [first] = columns;
          const table = first?.expression.kind === "column" ? first.expression.table : undefined;
          const name = table === undefined ? alias : names.of(table);
          return `${line} ${phrase} OF ${quoteIdentifier(name)}${wait}`;
        });
    })
    .join("");
}
