import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import type { Heap } from "#runtime/heap-watch.ts";

/** V8's limit is on pages of 256 kB, and two texts of 86 kB leave a third of one empty. */
const pageWasteMax = 1.5;

/** Lives as long as the process. */
export class V8Heap implements Heap {
  #survivedFraction = 0;
  #collect: (() => void) | undefined;
  /** Only a full collection finalises an object. An observer of collections would be called for each small one, too. */
  readonly #collections = new FinalizationRegistry<undefined>(() => {
    this.#survivedFraction = this.fraction;
    this.#collections.register({}, undefined);
  });

  constructor() {
    this.#collections.register({}, undefined);
  }

  /** Costs a microsecond or two. */
  get fraction(): number {
    const {
      used_heap_size: used,
      total_heap_size: pages,
      heap_size_limit: limit,
    } = getHeapStatistics();
    return Math.min(pages, pageWasteMax * used) / limit;
  }

  get survivedFraction(): number {
    return this.#survivedFraction;
  }

  collect(): void {
    if (this.#collect === undefined) {
      setFlagsFromString("--expose-gc");
      this.#collect = runInNewContext("gc") as () => void;
    }
    this.#collect();
    this.#survivedFraction = this.fraction;
  }
}
