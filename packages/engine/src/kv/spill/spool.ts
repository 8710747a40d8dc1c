import type { Timestamp } from "#base/hlc.ts";
import type { BeginOptions, WriteSpool } from "#kv/api.ts";
import type { SpillSpace } from "#runtime/spill-space.ts";
import { WriteStack } from "./write-stack.ts";

/** A stack of its own, which the transaction's takes over at the end. No write is copied for that. */
export class Spool implements WriteSpool {
  readonly #writes = new WriteStack();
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

  put(key: Uint8Array, value: Uint8Array): void {
    this.#writes.set(key, value, false, this.#sinceOf(key));
  }

  remove(key: Uint8Array): void {
    this.#writes.set(key, undefined, false, this.#sinceOf(key));
  }

  insert(key: Uint8Array, value: Uint8Array): void {
    this.#writes.set(key, value, true, this.#sinceOf(key));
  }

  find(key: Uint8Array): { readonly value: Uint8Array | undefined } | undefined {
    return this.#writes.find(key);
  }

  spill(): Promise<boolean> {
    return this.#writes.spill(this.#space, this.#options.signal);
  }

  publish(): void {
    this.#target.absorb(this.#writes);
  }

  discard(): void {
    this.#writes.close();
  }
}
