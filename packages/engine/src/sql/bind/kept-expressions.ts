import type { Node, SelectStmt } from "#sql/parse/ast.ts";
import { someExpression } from "./expression-walk.ts";
import type { Expression } from "./expression.ts";
import type { QueryPlan } from "./query-plan.ts";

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

/**
 * The expressions of a long statement, from one attempt at binding it to the next: see LongWork.
 *
 * - Each attempt binds about `nodesAtOnce` new nodes, or as many as it had to bind again. So all attempts together take a
 *   multiple of one at most.
 * - Only those are kept that leave nothing behind in a scope: no aggregate, subquery or column of an outer query.
 * - A node that one attempt meets twice may mean two things, and is kept for the first.
 */
export class KeptExpressions {
  readonly #visits = new Map<Node, Visit>();
  readonly #plans = new Map<SelectStmt, { readonly plan: QueryPlan; attempt: number }>();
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

  /** For a query that sees no scope and no WITH query around it, and so leaves nothing behind. */
  bindClosed(select: SelectStmt, bind: () => QueryPlan): QueryPlan {
    const known = this.#plans.get(select);
    if (this.#isSuspended || known?.attempt === this.#attempt) return this.without(bind);
    const plan = known?.plan ?? bind();
    this.#plans.set(select, { plan, attempt: this.#attempt });
    return plan;
  }

  bind(node: Node, bind: () => Expression): Expression {
    if (this.#isSuspended) return bind();
    let visit = this.#visits.get(node);
    if (visit?.attempt === this.#attempt) {
      if (visit.bound === undefined) this.#traces++;
      return this.without(bind);
    }
    if (visit === undefined) {
      // Nodes that the binder makes up are new in every attempt. The limit grows, so that one gets past them.
      const limit = this.#nodesAtOnce * (1 + this.#attempt / 32);
      if (this.#newNodes++ >= Math.max(limit, this.#nodesAgain)) this.#endAttempt();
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
}

function isPending(expression: Expression): boolean {
  return expression.kind === "column" && expression.slot < 0;
}
