import type { Writable } from "node:stream";

/** So much waits for a reader that has fallen behind. */
const waitingBytesMax = 1024 * 1024;

/**
 * Writes a log's lines at once where that is possible, so that the last ones before a crash are kept. A file on a full disk, or a pipe
 * that nobody reads, must not stop the node: those lines are lost, and counted.
 */
export class LogOutput {
  readonly #stream: Writable;
  readonly #onResumed: (lostCount: number) => void;
  #lostCount = 0;
  #reportedCount = 0;
  /** The disk may have filled in the middle of a line. */
  #mayBeTorn = false;

  /** The stream outlives its errors, as standard error does. `onResumed` hears of all lines that were lost since the start. */
  constructor(stream: Writable, onResumed: (lostCount: number) => void) {
    this.#stream = stream;
    this.#onResumed = onResumed;
    // Each write hears of its own failure.
    stream.on("error", () => {});
  }

  write(line: string): void {
    if (this.#stream.writableLength > waitingBytesMax) {
      this.#lostCount++;
      return;
    }
    this.#stream.write(this.#mayBeTorn ? `\n${line}` : line, this.#written);
    this.#mayBeTorn = false;
  }

  readonly #written = (error: Error | null | undefined): void => {
    if (error !== null && error !== undefined) {
      this.#lostCount++;
      this.#mayBeTorn = true;
    } else if (this.#lostCount > this.#reportedCount && this.#stream.writableLength === 0) {
      this.#reportedCount = this.#lostCount;
      this.#onResumed(this.#lostCount);
    }
  };
}
