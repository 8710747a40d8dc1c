import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { WindowDef } from "#sql/parse/ast.ts";
import type { Expression, TypeRef } from "./expression.ts";
import type { CteFrame } from "./cte-frame.ts";
import type { Clause } from "./bind-context.ts";
import { hashOfPending, isVolatilePending, samePending, type Pending } from "./pending.ts";

/** A column that FROM gives: what its name stands for, over the scope's row. */
export interface ScopeColumn {
  readonly name: string;
  readonly expression: Expression;
  /** Where it comes from, for RowDescription; 0 when computed. */
  readonly tableId: number;
  readonly attributeNumber: number;
  /** A hidden row id: not in `*`, not found by name. */
  readonly hidden: boolean;
  /** Not in `*`, but found by name. */
  readonly isUnlisted?: boolean;
}

/** What can qualify a column: a table, a subquery, a function, a join with an alias. */
export interface ScopeRelation {
  readonly alias: string;
  /** For schema.table.column; undefined when there is an alias or no table. */
  readonly schema: string | undefined;
  readonly columns: readonly ScopeColumn[];
  readonly table: TableDescriptor | undefined;
  /** Its oid in pg_class, for tableoid; undefined for what is in no catalog. */
  readonly relationOid?: number | undefined;
  /** What the relation itself is called, whatever its alias. */
  readonly relationName?: string | undefined;
  /** What the text of a view calls a join by. Its columns only know the relations within it. */
  readonly joinAlias?: string | undefined;
  /** A function in FROM that gives one column. */
  readonly isScalarFunction?: boolean | undefined;
  /** Known, for better messages, but hidden by an alias over it. */
  readonly hiddenBy?: string | undefined;
  /** Where xmax stands in the row, which only INSERT … RETURNING knows. */
  readonly xmaxSlot?: number | undefined;
  /** Never null in a row of the relation. */
  readonly presence?: ScopeColumn | undefined;
  /** An outer join may put nulls in place of the relation's row. */
  readonly isPadded?: boolean | undefined;
}

/**
 * The names and the row that expressions of one query level see. Each scope in the chain of
 * parents is one row that execution pushes, so the distance to a scope is the depth of an outer
 * column.
 *
 * - A column reference with slot -1-n stands for `pending[n]`, computed above FROM and WHERE:
 *   an aggregate, a window function, a set-returning function of the target list. The select
 *   that owns the scope replaces them when it builds those nodes.
 */
export class Scope {
  readonly parent: Scope | undefined;
  /** Named queries visible here; they have their own chain, since they push no row. */
  readonly ctes: CteFrame | undefined;
  relations: readonly ScopeRelation[] = [];
  columns: readonly ScopeColumn[] = [];
  /** Known, for better messages, but out of reach: what stands beside a subquery that is not LATERAL. */
  unreachable: readonly ScopeRelation[] = [];
  readonly pending: Pending[] = [];
  /** Of each of those. A pivot has a thousand aggregates that differ only deep inside. */
  readonly #pendingHashes: number[] = [];
  /** The clause whose expressions are being bound, for aggregates that come up from subqueries. */
  clause: Clause | undefined;
  /** WINDOW clause: definitions by name. */
  readonly windows = new Map<string, WindowDef>();
  /** Some expression further in refers to a column of this scope. */
  isReferenced = false;
  /** Some expression further in refers to a scope beyond this one. */
  isPassed = false;

  constructor(parent: Scope | undefined, ctes: CteFrame | undefined) {
    this.parent = parent;
    this.ctes = ctes;
  }

  /**
   * Notes something to be computed later and gives the column that stands for it: the same one for what is written
   * alike. Only what is volatile is computed as often as it is written, unless the clause means a target.
   */
  addPending(pending: Pending, result: TypeRef, name: string, clause?: Clause): Expression {
    const hash = hashOfPending(pending);
    const same = this.pending.findIndex(
      (other, at) => this.#pendingHashes[at] === hash && samePending(other, pending),
    );
    const isNew = same === -1 || (clause?.meansTargets !== true && isVolatilePending(pending));
    const index = isNew ? this.pending.push(pending) - 1 : same;
    this.#pendingHashes[index] = hash;
    return { kind: "column", slot: -index - 1, name, result };
  }

  /** Without one, no expression needs to be searched for its column. */
  hasPending(kind: Pending["kind"]): boolean {
    return this.pending.some((each) => each.kind === kind);
  }

  pendingOf(slot: number): Pending | undefined {
    return slot < 0 ? this.pending[-slot - 1] : undefined;
  }
}
