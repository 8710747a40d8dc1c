import { SqlError } from "#base/errors.ts";
import type { Cancel, Clock } from "#runtime/ports.ts";
import type { SessionTimeouts } from "./settings.ts";

const messages = {
  idle_session_timeout: "idle-session timeout",
  idle_in_transaction_session_timeout: "idle-in-transaction timeout",
  transaction_timeout: "transaction timeout",
} as const;

/** The timeouts that end a session's connection, and not only its statement. */
export class SessionTimers {
  readonly #clock: Clock;
  readonly #terminate: ((reason: SqlError) => void) | undefined;
  #idle: Cancel | undefined;
  #transaction: Cancel | undefined;

  constructor(clock: Clock, terminate: ((reason: SqlError) => void) | undefined) {
    this.#clock = clock;
    this.#terminate = terminate;
  }

  beginIdling(timeouts: SessionTimeouts, isInBlock: boolean): void {
    const limitMs = isInBlock ? timeouts.idleInTransactionMs : timeouts.idleMs;
    if (limitMs === 0) return;
    const condition = isInBlock ? "idle_in_transaction_session_timeout" : "idle_session_timeout";
    this.#idle = this.#terminateAfter(limitMs, condition);
  }

  endIdling(): void {
    this.#idle?.();
    this.#idle = undefined;
  }

  /** `ageMs`: how long the client has been waiting for the transaction already, as for earlier attempts of it. */
  watchTransaction({ transactionMs }: SessionTimeouts, ageMs: () => number): void {
    this.endTransaction();
    if (transactionMs === 0) return;
    const leftMs = Math.max(0, transactionMs - ageMs());
    this.#transaction = this.#terminateAfter(leftMs, "transaction_timeout");
  }

  /** Call it before a commit, too: the error must mean that the transaction has not taken place. */
  endTransaction(): void {
    this.#transaction?.();
    this.#transaction = undefined;
  }

  #terminateAfter(delayMs: number, condition: keyof typeof messages): Cancel {
    return this.#clock.after(delayMs, () => {
      const message = `terminating connection due to ${messages[condition]}`;
      this.#terminate?.(new SqlError(condition, message));
    });
  }
}
