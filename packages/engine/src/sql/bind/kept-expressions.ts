import type { Node } from "#sql/parse/ast.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { someExpression } from "./expression-walk.ts";
import type { Expression } from "./expression.ts";
import type { Expansion } from "./expansion.ts";
import type { Scope } from "./scope.ts";
import { typeRef } from "./type-ref.ts";

/** An expression is large if it takes so many attempts. */
const largeAttempts = 4;
/** With more nodes around it, an attempt for each of them would take too long. */
const nestedLargeMax = 16;

interface Visit {
  /** The last attempt that came here. */
  attempt: number;
  /** Nodes that were visited before it. */
  readonly before: number;
  /** Undefined while it is being bound, and if binding it does more than give a result. */
  bound: Expression | undefined;
}

interface ListVisit {
  /** The last attempt that came here. */
  attempt: number;
  /** Of the items that attempts have got through. */
  readonly results: unknown[];
  /** The places of those among them that have left something behind in a scope. */
  readonly traced: number[];
}

/** A query without any expression takes about as long to bind as so many nodes of one. */
const queryNodes = 8;

interface QueryVisit {
  /** The last attempt that came here. */
  attempt: number;
  /** Undefined while it is being bound, and if it has left more behind than can be done again. */
  kept: KeptQuery | undefined;
}

interface KeptQuery {
  readonly result: unknown;
  /** What it has added to the statement's expansion. */
  readonly nodes: number;
  /** Of the scopes around it, from the innermost on, as it has left them. */
  readonly marks: readonly Pick<Scope, "isReferenced" | "isPassed">[];
}

/** Where a query stands. */
export interface QueryPlace {
  readonly parent: Scope | undefined;
  /** It sees no scope and no WITH query around it. */
  readonly isClosed: boolean;
  readonly expansion: Expansion;
}

/**
 * The expressions and queries of a long statement, from one attempt at binding it to the next: see LongWork.
 *
 * - Each attempt binds about `nodesAtOnce` new nodes, or as many as it had to bind again. So all attempts together take a
 *   multiple of one at most.
 * - Only expressions are kept that leave nothing behind in a scope: no aggregate, subquery or column of an outer query.
 * - A query is kept with the marks that it has left on the scopes around it. It is not kept if it has given one of them an
 *   aggregate.
 * - A WITH query has the same id in all attempts, since queries that are kept name it by that.
 * - A long list goes on where the last attempt has ended, so that an attempt does not pass all items before that.
 * - A node that one attempt meets twice may mean two things, and is kept for the first.
 */
export class KeptExpressions {
  readonly #visits = new Map<Node, Visit>();
  readonly #queries = new Map<object, QueryVisit>();
  readonly #lists = new Map<object, ListVisit>();
  readonly #cteIds = new Map<object, number>();
  readonly #nodesAtOnce: number;
  readonly #endAttempt: () => never;
  #attempt = 0;
  #newNodes = 0;
  #nodesAgain = 0;
  #traces = 0;
  #isSuspended = false;

  constructor(nodesAtOnce: number, endAttempt: () => never) {
    this.#nodesAtOnce = nodesAtOnce;
    this.#endAttempt = endAttempt;
  }

  beginAttempt(): void {
    this.#attempt++;
    this.#newNodes = this.#nodesAgain = 0;
  }

  /** The expressions that are being bound leave something behind in a scope, which the next attempt makes anew. */
  noteTrace(): void {
    this.#traces++;
  }

  /** For work that cannot be begun anew. */
  without<Result>(work: () => Result): Result {
    const wasSuspended = this.#isSuspended;
    this.#isSuspended = true;
    try {
      return work();
    } finally {
      this.#isSuspended = wasSuspended;
    }
  }

  cteId(cte: object, newId: () => number): number {
    if (this.#isSuspended) return newId();
    const id = this.#cteIds.get(cte) ?? newId();
    this.#cteIds.set(cte, id);
    return id;
  }

  /** `node` is a query, a subquery or a WITH query, and always gives the same type of result. */
  bindQuery<Result>(node: object, place: QueryPlace, bind: () => Result): Result {
    let visit = this.#queries.get(node);
    if (this.#isSuspended || visit?.attempt === this.#attempt) return this.without(bind);
    if (visit === undefined) {
      this.#addNew(queryNodes);
      visit = { attempt: 0, kept: undefined };
      this.#queries.set(node, visit);
    } else if (visit.kept === undefined) this.#nodesAgain++;
    visit.attempt = this.#attempt;
    const { expansion, isClosed } = place;
    const scopes = scopesFrom(place.parent);
    if (visit.kept !== undefined) {
      const { result, nodes, marks } = visit.kept;
      expansion.add(nodes);
      for (const [at, scope] of scopes.entries()) Object.assign(scope, marks[at]);
      return result as Result;
    }
    const [nodesBefore, pendingBefore] = [expansion.nodes, pendingCount(scopes)];
    const result = bind();
    if (isClosed || pendingCount(scopes) === pendingBefore) {
      visit.kept = {
        result,
        nodes: isClosed ? 0 : expansion.nodes - nodesBefore,
        marks: scopes.map(({ isReferenced, isPassed }) => ({ isReferenced, isPassed })),
      };
    }
    return result;
  }

  bind(node: Node, bind: () => Expression): Expression {
    if (this.#isSuspended) return bind();
    let visit = this.#visits.get(node);
    if (visit?.attempt === this.#attempt) {
      if (visit.bound === undefined) this.#traces++;
      return this.without(bind);
    }
    if (visit === undefined) {
      this.#addNew(1);
      visit = { attempt: 0, before: this.#visits.size, bound: undefined };
      this.#visits.set(node, visit);
    } else if (visit.bound === undefined) this.#nodesAgain++;
    visit.attempt = this.#attempt;
    if (visit.bound !== undefined) return visit.bound;
    const traces = this.#traces;
    const bound = bind();
    const isCall = "FuncCall" in node || "GroupingFunc" in node;
    if (isCall && traces === this.#traces && someExpression(bound, isPending)) this.#traces++;
    if (traces !== this.#traces) return bound;
    visit.bound = bound;
    // This node has gone over all of its many parts once more, and its parent will, too.
    const isLarge = this.#visits.size - visit.before > largeAttempts * this.#nodesAtOnce;
    if (isLarge && this.#nodesAgain < nestedLargeMax) this.#endAttempt();
    return bound;
  }

  /** Like `items.map(bind)`. What `bind` does beside binding expressions must leave nothing behind. */
  bindList<Item, Result>(
    items: readonly Item[],
    expansion: Expansion,
    bind: (item: Item) => Result,
  ): readonly Result[] {
    if (this.#isSuspended || items.length < this.#nodesAtOnce) return items.map(bind);
    const visit = this.#lists.get(items) ?? { attempt: 0, results: [], traced: [] };
    if (visit.attempt === this.#attempt) return items.map(bind);
    this.#lists.set(items, visit);
    visit.attempt = this.#attempt;
    const { results, traced } = visit;
    expansion.add(results.length - traced.length);
    for (const at of traced) results[at] = bind(items[at] as Item);
    while (results.length < items.length) {
      const traces = this.#traces;
      const result = bind(items[results.length] as Item);
      if (traces !== this.#traces) traced.push(results.length);
      results.push(result);
    }
    return results as Result[];
  }

  /** The values of a row of VALUES, with all that is done to them. */
  bindRow(node: Node, bind: () => readonly Expression[]): readonly Expression[] {
    const row = this.bind(node, () => ({
      kind: "row",
      fields: bind(),
      result: typeRef(oids.record),
    }));
    return row.kind === "row" ? row.fields : [];
  }

  #addNew(nodes: number): void {
    // Nodes that the binder makes up are new in every attempt. The limit grows, so that one gets past them.
    const limit = this.#nodesAtOnce * (1 + this.#attempt / 32);
    if (this.#newNodes >= Math.max(limit, this.#nodesAgain)) this.#endAttempt();
    this.#newNodes += nodes;
  }
}

function scopesFrom(innermost: Scope | undefined): readonly Scope[] {
  const scopes: Scope[] = [];
  for (let scope = innermost; scope !== undefined; scope = scope.parent) scopes.push(scope);
  return scopes;
}

function pendingCount(scopes: readonly Scope[]): number {
  return scopes.reduce((sum, { pending }) => sum + pending.length, 0);
}

function isPending(expression: Expression): boolean {
  return expression.kind === "column" && expression.slot < 0;
}
