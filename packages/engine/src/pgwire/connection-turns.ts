import type { Clock } from "#runtime/ports.ts";

/**
 * Orders what all connections do in one turn of the event loop: every socket is read, then the messages are handled, then the
 * answers are written. Statements that follow each other without a system call in between find the processor's caches and branch
 * predictions warm.
 *
 * The first connection of a turn is handled at once. A client that is alone also gets its answers at once, and so waits for nothing.
 */
export class ConnectionTurns {
  readonly #clock: Pick<Clock, "soon">;
  #handlers: (() => void)[] = [];
  #senders: (() => void)[] = [];
  #hasHandled = false;
  #isEndDue = false;
  #lastHandler: (() => void) | undefined;
  /** The last two calls of `handle` were for one connection. */
  #isAlone = false;

  constructor(clock: Pick<Clock, "soon">) {
    this.#clock = clock;
  }

  /** Has a connection's messages handled, now or at the end of this turn. */
  handle(handler: () => void): void {
    this.#endSoon();
    this.#isAlone = handler === this.#lastHandler;
    this.#lastHandler = handler;
    if (this.#hasHandled) {
      this.#handlers.push(handler);
      return;
    }
    this.#hasHandled = true;
    handler();
  }

  /** Has a connection's answers sent at the end of this turn. */
  send(sender: () => void): void {
    this.#endSoon();
    this.#senders.push(sender);
  }

  /** A connection has nothing more to handle. */
  handled(handler: () => void): void {
    if (this.#isAlone && handler === this.#lastHandler) this.#sendAll();
  }

  #endSoon(): void {
    if (this.#isEndDue) return;
    this.#isEndDue = true;
    this.#clock.soon(this.#end);
  }

  readonly #end = (): void => {
    // Answers that are ready do not wait for the statements of others.
    this.#sendAll();
    while (this.#handlers.length > 0) {
      const handlers = this.#handlers;
      this.#handlers = [];
      for (const handler of handlers) handler();
      this.#sendAll();
    }
    this.#hasHandled = false;
    this.#isEndDue = false;
  };

  #sendAll(): void {
    while (this.#senders.length > 0) {
      const senders = this.#senders;
      this.#senders = [];
      for (const sender of senders) sender();
    }
  }
}
