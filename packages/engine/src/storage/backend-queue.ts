import type { Clock } from "#runtime/ports.ts";
import type { PackedStore } from "./packed-store.ts";

/** Sliced work keeps its turn for this share of the time that it has waited for it, up to a limit. */
const keptShare = 1 / 2;
const keptMsMax = 5_000;

/** Runs tasks on a store's backend one at a time, in the order of their arrival. */
export class BackendQueue {
  readonly #clock: Clock;
  readonly #backend: PackedStore;
  /** Settles when all tasks so far are done. Never rejects. */
  #work: Promise<void> = Promise.resolve();
  #taskCount = 0;

  constructor(clock: Clock, backend: PackedStore) {
    this.#clock = clock;
    this.#backend = backend;
  }

  /** Whether a task waits behind the running one. */
  get hasWaiting(): boolean {
    return this.#taskCount > 1;
  }

  run(task: (backend: PackedStore) => Promise<void>): Promise<void> {
    const done = this.#work.then(() => task(this.#backend));
    const count = (): void => {
      this.#taskCount--;
    };
    this.#taskCount++;
    this.#work = done.then(count, count);
    return done;
  }

  /**
   * Runs slices until one says that none is left. Under heavy writes one flush of seconds follows the other, and with one slice
   * between two of them such work would never end.
   */
  async runSlices(slice: (backend: PackedStore) => Promise<"more" | "done">): Promise<void> {
    const clock = this.#clock;
    let isDone = false;
    const runSome = async (askedAtMs: number): Promise<void> => {
      const startMs = clock.monotonicMs();
      const untilMs = startMs + Math.min(keptMsMax, keptShare * (startMs - askedAtMs));
      do {
        isDone = (await slice(this.#backend)) === "done";
        await clock.yield();
      } while (!isDone && clock.monotonicMs() < untilMs);
    };
    for (;;) {
      const askedAtMs = clock.monotonicMs();
      await this.run(() => runSome(askedAtMs));
      if (isDone) return;
    }
  }
}
