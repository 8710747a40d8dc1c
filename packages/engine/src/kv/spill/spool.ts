import type { Timestamp } from "#base/hlc.ts";
import type { BeginOptions, Pace, WriteSpool } from "#kv/api.ts";
import type { SpillSpace } from "#runtime/spill-space.ts";
import { CompactWrites } from "./compact-writes.ts";
import { WriteStack } from "./write-stack.ts";

/** The hash table of unsorted writes grows in one go. */
const unsortedWritesMax = 500_000;

/** A stack of its own, which the transaction's takes over at the end. No write is copied for that. */
export class Spool implements WriteSpool {
  #latest = new CompactWrites();
  readonly #earlier = new WriteStack();
  readonly #target: WriteStack;
  readonly #space: SpillSpace;
  readonly #options: Pick<BeginOptions, "signal">;
  readonly #sinceOf: (key: Uint8Array) => Timestamp | undefined;

  /** `sinceOf` is called once for each write. */
  constructor(
    target: WriteStack,
    space: SpillSpace,
    options: Pick<BeginOptions, "signal">,
    sinceOf: (key: Uint8Array) => Timestamp | undefined,
  ) {
    this.#target = target;
    this.#space = space;
    this.#options = options;
    this.#sinceOf = sinceOf;
  }

  get isFull(): boolean {
    return this.#latest.count >= unsortedWritesMax || this.#latest.isCrowded;
  }

  put(key: Uint8Array, value: Uint8Array): void {
    this.#latest.set(key, value, false, this.#sinceOf(key));
  }

  remove(key: Uint8Array): void {
    this.#latest.set(key, undefined, false, this.#sinceOf(key));
  }

  insert(key: Uint8Array, value: Uint8Array): void {
    this.#latest.set(key, value, true, this.#sinceOf(key));
  }

  find(key: Uint8Array): { readonly value: Uint8Array | undefined } | undefined {
    return this.#latest.find(key) ?? this.#earlier.find(key);
  }

  async spill(pace: Pace): Promise<boolean> {
    await this.#sortLatest(pace);
    return this.#earlier.spill(this.#space, this.#options.signal);
  }

  async publish(pace: Pace): Promise<void> {
    await this.#sortLatest(pace);
    this.#target.absorb(this.#earlier);
  }

  discard(): void {
    this.#latest = new CompactWrites();
    this.#earlier.close();
  }

  async #sortLatest(pace: Pace): Promise<void> {
    const latest = this.#latest;
    if (latest.count === 0) return;
    for (const steps = latest.sort(); steps.next().done !== true;) {
      const pause = pace();
      if (pause !== undefined) await pause;
    }
    this.#earlier.push(latest);
    this.#latest = new CompactWrites();
  }
}
