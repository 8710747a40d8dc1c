import type { Node, SelectStmt, SubLink, WindowDef } from "#sql/parse/ast.ts";
import type { Expression, SortKey, WindowCall } from "#sql/bind/expression.ts";
import type { FromItem } from "#sql/bind/from-item.ts";
import type { OutputColumn, QueryPlan } from "#sql/bind/query-plan.ts";
import type { Scope, ScopeColumn, ScopeRelation } from "#sql/bind/scope.ts";
import type { Target } from "#sql/bind/target-list.ts";

/** What one SELECT was bound to, before plans are made of it. All is over FROM's row. */
export interface SelectNote {
  readonly scope: Scope;
  readonly targets: readonly Target[];
  readonly where: Expression | undefined;
  readonly having: Expression | undefined;
  readonly distinctOn: readonly Expression[];
  readonly orderBy: readonly SortKey[];
  readonly windows: readonly WindowNote[];
}

/** A definition of the WINDOW clause, with what it has from those that it builds on. */
export interface WindowNote {
  readonly name: string;
  readonly definition: WindowDef;
  readonly window: Pick<WindowCall, "frame"> & {
    readonly partitionBy: readonly Expression[];
    readonly orderBy: readonly SortKey[];
  };
}

/** A field that is taken out of rows of a composite type. Without a name: all of them, by their places. */
export interface FieldRead {
  readonly typeOid: number;
  readonly name?: string | undefined;
}

export interface JoinNote {
  readonly condition: Expression | undefined;
  /** Of the columns that USING or NATURAL makes one of two. */
  readonly names: readonly string[] | undefined;
}

/**
 * What a query's parts were bound to, by the nodes of its syntax tree: from both together, the query can be written down
 * again. Only queries of views are bound with notes.
 */
export class QueryNotes {
  readonly selects = new Map<SelectStmt, SelectNote>();
  /** VALUES lists and set operations: their output, and the order of it. */
  readonly outputs = new Map<
    SelectStmt,
    { readonly columns: readonly OutputColumn[]; readonly rows: readonly (readonly Expression[])[] }
  >();
  readonly orders = new Map<SelectStmt, readonly SortKey[]>();
  readonly limits = new Map<
    SelectStmt,
    { readonly limit: Expression | undefined; readonly offset: Expression | undefined }
  >();
  readonly items = new Map<Node, FromItem>();
  readonly joins = new Map<object, JoinNote>();
  readonly laterals = new Set<Node>();
  /** Items of GROUP BY. */
  readonly groups = new Map<Node, Expression>();
  readonly subqueries = new Map<QueryPlan, SubLink>();
  /** `(a, b) = (SELECT …)`, by what they were bound to. */
  readonly rowComparisons = new Map<
    Expression,
    { readonly symbol: string; readonly left: readonly Expression[]; readonly link: SubLink }
  >();
  readonly windowCalls = new Map<WindowCall, WindowDef>();
  /** Columns that are mentioned, by the oid of their relation. */
  readonly uses = new Map<number, Set<number>>();
  readonly fields: FieldRead[] = [];
  readonly #aliases = new Map<ScopeRelation, string>();

  /**
   * Relations of different queries may have one alias. Until names are given out, columns are qualified with one that is
   * unique.
   */
  newAlias(): string {
    return `relation ${this.#aliases.size + 1}`;
  }

  keepAlias(relation: ScopeRelation, alias: string): void {
    this.#aliases.set(relation, alias);
  }

  aliasOf(relation: ScopeRelation): string | undefined {
    return this.#aliases.get(relation);
  }

  use({ tableId, attributeNumber }: Pick<ScopeColumn, "tableId" | "attributeNumber">): void {
    if (tableId === 0) return;
    const known = this.uses.get(tableId);
    if (known === undefined) this.uses.set(tableId, new Set([attributeNumber]));
    else known.add(attributeNumber);
  }
}
