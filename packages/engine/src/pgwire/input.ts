import type { Connection } from "#runtime/ports.ts";
import type { MessageReader, NextMessage } from "./message-reader.ts";

/** A client that sends faster than it is served is read no further than this. */
const inputBytesMax = 256 * 1024;

/** What a connection is told: messages one after another, and whoever waits for one in the middle of an exchange. */
export class Input {
  readonly #reader: MessageReader;
  #connection: Connection;
  #isOpen = true;
  #isPaused = false;
  /** Wakes the exchange that waits for a message in its middle. */
  #waiting: (() => void) | undefined;

  constructor(reader: MessageReader, connection: Connection) {
    this.#reader = reader;
    this.#connection = connection;
  }

  /** TLS puts a new connection in place of the old one. */
  replaceConnection(connection: Connection): void {
    this.#connection = connection;
  }

  /** False: nobody is in the middle of an exchange. */
  wake(): boolean {
    const waiting = this.#waiting;
    waiting?.();
    return waiting !== undefined;
  }

  /** Call it after what could be served at once. */
  pauseWhenFull(): void {
    if (this.#isPaused || this.#reader.bufferedBytes <= inputBytesMax) return;
    if (!this.#reader.hasMessage) return;
    this.#isPaused = true;
    this.#connection.pause();
  }

  /** As MessageReader has it. */
  next(): NextMessage {
    const outcome = this.#reader.next();
    if (this.#isPaused) this.#resumeWhenServed();
    return outcome;
  }

  /** Waits for a message in the middle of an exchange; rejects with the signal's reason. */
  async nextOfExchange(signal?: AbortSignal): Promise<Exclude<NextMessage, "none"> | "closed"> {
    for (;;) {
      signal?.throwIfAborted();
      if (!this.#isOpen) return "closed";
      const outcome = this.next();
      if (outcome !== "none") return outcome;
      await new Promise<void>((resolve) => {
        const wake = (): void => {
          this.#waiting = undefined;
          signal?.removeEventListener("abort", wake);
          resolve();
        };
        this.#waiting = wake;
        signal?.addEventListener("abort", wake);
      });
    }
  }

  /** Nothing more comes; whoever waits goes on. */
  close(): void {
    this.#isOpen = false;
    this.wake();
  }

  #resumeWhenServed(): void {
    if (this.#reader.bufferedBytes > inputBytesMax / 2 && this.#reader.hasMessage) return;
    this.#isPaused = false;
    this.#connection.resume();
  }
}
