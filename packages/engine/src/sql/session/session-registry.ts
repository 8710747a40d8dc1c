import { SqlError } from "#base/errors.ts";
import type { KvTransaction } from "#kv/api.ts";
import type { SessionActivity, StopRequest } from "#sql/execute/session-view.ts";
import { reportSession, type SessionReport } from "./session-report.ts";
import type { Timeline } from "./timeline.ts";
import type { SqlSession } from "./session.ts";
import { Terminated } from "./terminated.ts";

/** The open sessions of this node, for pg_stat_activity and for cancelling by process number. */
export class SessionRegistry {
  readonly #sessions = new Map<number, SqlSession>();

  get size(): number {
    return this.#sessions.size;
  }

  add(processId: number, session: SqlSession): void {
    this.#sessions.set(processId, session);
  }

  remove(processId: number): void {
    this.#sessions.delete(processId);
  }

  countOf(user: string): number {
    let count = 0;
    for (const { state } of this.#sessions.values()) if (state.options.user === user) count++;
    return count;
  }

  *activities(): Iterable<SessionActivity> {
    for (const session of this.#sessions.values()) yield session.state.activity();
  }

  *reports(): Iterable<SessionReport> {
    for (const session of this.#sessions.values()) yield reportSession(session.state);
  }

  /** What the sessions run now. */
  *running(): Iterable<Timeline> {
    for (const { state } of this.#sessions.values()) {
      if (state.trace.current !== undefined) yield state.trace.current;
    }
  }

  /** The open transactions that have changed rows, or may be doing so. */
  writers(): readonly KvTransaction[] {
    const writers: KvTransaction[] = [];
    for (const { state } of this.#sessions.values()) {
      const { transaction, slot } = state;
      if (transaction === undefined) continue;
      if (slot.isWriting || transaction.hasWritten) writers.push(transaction.kv);
    }
    return writers;
  }

  /** Returns false if there is no such session, or if it runs another statement by now. */
  stop({ kind, processId, executionId }: StopRequest): boolean {
    const session = this.#sessions.get(processId);
    if (session === undefined) return false;
    if (executionId !== undefined && session.state.trace.execution !== executionId) return false;
    if (kind === "cancel") {
      session.cancel(new SqlError("query_canceled", "canceling statement due to user request"));
      return true;
    }
    const reason = new Terminated();
    session.cancel(reason);
    session.state.options.terminate?.(reason);
    return true;
  }
}
