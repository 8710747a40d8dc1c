import type { OrderedCursor } from "#base/ordered-map.ts";
import type { OverlayVersion } from "./overlay.ts";

/** Walks the keys of a layer in one direction. It begins before the first of them. */
export interface VersionCursor {
  readonly key: string;
  /** The key's newest version. */
  readonly value: OverlayVersion;
  /** False at the end, after which it is not called again. */
  next(): boolean;
}

export class ReverseCursor implements VersionCursor {
  readonly #cursor: OrderedCursor<OverlayVersion>;

  constructor(cursor: OrderedCursor<OverlayVersion>) {
    this.#cursor = cursor;
  }

  get key(): string {
    return this.#cursor.key;
  }

  get value(): OverlayVersion {
    return this.#cursor.value;
  }

  next(): boolean {
    return this.#cursor.previous();
  }
}

/** Two walks in the same direction that have no key in common. */
export class MergedCursor implements VersionCursor {
  readonly #isReverse: boolean;
  #present: VersionCursor;
  /** On a key that comes later; undefined when it has none left. */
  #other: VersionCursor | undefined;

  constructor(one: VersionCursor, other: VersionCursor, isReverse: boolean) {
    this.#present = one;
    this.#other = other.next() ? other : undefined;
    this.#isReverse = isReverse;
  }

  get key(): string {
    return this.#present.key;
  }

  get value(): OverlayVersion {
    return this.#present.value;
  }

  next(): boolean {
    const present = this.#present;
    const other = this.#other;
    const hasMore = present.next();
    if (other === undefined) return hasMore;
    if (hasMore && present.key < other.key !== this.#isReverse) return true;
    this.#present = other;
    this.#other = hasMore ? present : undefined;
    return true;
  }
}
