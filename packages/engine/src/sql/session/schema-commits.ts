import type { Clock } from "#runtime/ports.ts";

/** The commit that is waited for may have lost its lock, and then waits for the one who waits for it. */
const waitMsMax = 50;

/**
 * The last commit of a schema change on this node. The next one gets the lock of the catalog's version a moment before that commit
 * has its answer. Only with the answer does the node know which records have changed, and need not read all of them.
 */
export class SchemaCommits {
  readonly #clock: Clock;
  #underWay: Promise<unknown> | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  add(committing: Promise<unknown>): void {
    const ended = committing
      .catch(() => undefined)
      .finally(() => {
        if (this.#underWay === ended) this.#underWay = undefined;
      });
    this.#underWay = ended;
  }

  /** Resolves when the last commit has ended in any way, or after a short while. */
  async answered(): Promise<void> {
    const underWay = this.#underWay;
    if (underWay === undefined) return;
    await new Promise<void>((resolve) => {
      const stopTimer = this.#clock.after(waitMsMax, resolve);
      void underWay.then(stopTimer).then(resolve);
    });
  }
}
