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
 * - Otherwise they read their remaining rows before the commit, and keep them.
 */
export class HeldCursors {
  readonly #held = new Map<string, Held>();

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
