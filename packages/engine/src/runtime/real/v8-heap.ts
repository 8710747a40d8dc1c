import { totalmem } from "node:os";
import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import type { Heap } from "#runtime/heap-watch.ts";

/** V8's limit is on pages of 256 kB, and two texts of 86 kB leave a third of one empty. */
const pageWasteMax = 1.5;

let gc: ((options?: { readonly type: "minor" }) => void) | undefined;

/** Memory that only a full collection frees for certain. It lives as long as the process. */
export abstract class CollectedMemory implements Heap {
  #survivedFraction = 0;
  /** Only a full collection finalises an object. An observer of collections would be called for each small one, too. */
  readonly #collections = new FinalizationRegistry<undefined>(() => {
    this.#survivedFraction = this.fraction;
    this.#collections.register({}, undefined);
  });

  constructor() {
    this.#collections.register({}, undefined);
  }

  /** Costs a microsecond or two. */
  abstract get fraction(): number;

  get survivedFraction(): number {
    return this.#survivedFraction;
  }

  collect(): void {
    this.free();
    this.#survivedFraction = this.fraction;
  }

  protected free(): void {
    if (gc === undefined) {
      setFlagsFromString("--expose-gc");
      gc = runInNewContext("gc") as NonNullable<typeof gc>;
    }
    gc();
    // Another thread frees the buffers, and the next collection waits for it.
    gc({ type: "minor" });
  }
}

/** Below this, no decision depends on the exact figure, which takes five times as long to get. */
const roughFractionMax = 0.2;

/** The old generation, in which whatever lives ends up. When that is full the process ends, however much room the young one has. */
export class V8Heap extends CollectedMemory {
  // V8 tells only the limit of both generations together. Unless the old one is given a size, the young one is a small part of it.
  readonly #bytesMax =
    oldSpaceBytesIn([process.env["NODE_OPTIONS"] ?? "", ...process.execArgv].join(" ")) ??
    getHeapStatistics().heap_size_limit;

  get fraction(): number {
    const { used_heap_size: used, total_heap_size: pages } = getHeapStatistics();
    const rough = Math.min(pages, pageWasteMax * used) / this.#bytesMax;
    if (rough <= roughFractionMax) return rough;
    const young = getHeapSpaceStatistics().find(({ space_name }) => space_name === "new_space");
    // What lies in the young generation may move over at any time. Its empty pages do not.
    const oldPages = pages - (young?.space_size ?? 0) + (young?.space_used_size ?? 0);
    return Math.min(oldPages, pageWasteMax * used) / this.#bytesMax;
  }
}

/** The size that the options of Node.js give the old generation. The last one counts. */
export function oldSpaceBytesIn(options: string): number | undefined {
  const given = [...options.matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/g)].at(-1);
  return Number(given?.[1]) * 2 ** 20 || undefined;
}

/** What the machine or the container has. Node.js reports no limit of a container as 0, or as 2^64. */
export function systemBytes(): number {
  return Math.min(totalmem(), process.constrainedMemory() || Infinity);
}

/** The bytes of buffers, which lie outside the heap. V8 sets them no limit, so the system would end the process. */
export class V8Buffers extends CollectedMemory {
  readonly #bytesMax: () => number;
  readonly #systemBytes = systemBytes();

  constructor(bytesMax: () => number) {
    super();
    this.#bytesMax = bytesMax;
  }

  get fraction(): number {
    return getHeapStatistics().external_memory / Math.min(this.#bytesMax(), this.#systemBytes);
  }
}
