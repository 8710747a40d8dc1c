import { someExpression } from "#sql/bind/expression-walk.ts";
import type { Expression } from "#sql/bind/expression.ts";
import { mapPlanExpressions } from "#sql/bind/plan-walk.ts";
import type { QueryPlan } from "#sql/bind/query-plan.ts";
import type { Portal } from "./portal.ts";
import type { SqlTransaction } from "./sql-transaction.ts";

interface Held {
  readonly portal: Portal;
  readonly of: HeldTransaction;
}

/**
 * The resources of a committed transaction that its cursors still need: memory and, if it only read, its
 * snapshot.
 */
interface HeldTransaction {
  readonly transaction: SqlTransaction;
  cursors: number;
}

/**
 * Cursors WITH HOLD whose transactions have committed.
 *
 * - If the transaction only read, its cursors keep reading at its snapshot, however many rows they have.
 * - Otherwise, or if their rows depend on the moment, they read their remaining rows before the commit, and keep them.
 */
export class HeldCursors {
  readonly #held = new Map<string, Held>();

  get size(): number {
    return this.#held.size;
  }

  find(name: string): Portal | undefined {
    return this.#held.get(name)?.portal;
  }

  portals(): Iterable<Portal> {
    return Array.from(this.#held.values(), ({ portal }) => portal);
  }

  /** The transaction has ended. Keeps what these portals still need of it. */
  keep(portals: readonly Portal[], transaction: SqlTransaction): void {
    const of = { transaction, cursors: portals.length };
    for (const portal of portals) this.#held.set(portal.name, { portal, of });
  }

  /** False: there is none of this name. */
  async close(name: string): Promise<boolean> {
    const held = this.#held.get(name);
    if (held === undefined) return false;
    this.#held.delete(name);
    try {
      await held.portal.close();
    } finally {
      if (--held.of.cursors === 0) {
        const { kv, memory } = held.of.transaction;
        if (!kv.isFinished) kv.rollback();
        memory.close();
      }
    }
    return true;
  }

  async closeAll(): Promise<void> {
    for (const name of [...this.#held.keys()]) await this.close(name);
  }
}

/** Whether rows that are computed after the commit may differ, even at the same snapshot: SET LOCAL has ended by then. */
export function dependsOnMoment(plan: QueryPlan): boolean {
  const depends = (one: Expression): boolean => {
    if (one.kind === "subquery") return dependsOnMoment(one.plan);
    return (
      one.kind === "call" && (one.fn.volatility === "volatile" || one.fn.name === "current_setting")
    );
  };
  let isFound = false;
  mapPlanExpressions(plan, 0, (expression) => {
    isFound ||= someExpression(expression, depends);
    return expression;
  });
  return isFound;
}
