import { keyString } from "#base/bytes.ts";
import type { Span } from "#base/ids.ts";
import { lowerBound } from "#base/ordered-map.ts";

/** So few keys are looked at one by one sooner than they are sorted. */
const unsortedMax = 64;

/** A key that was locked, or waited for, after so many savepoints. */
interface LateKey {
  readonly name: string;
  readonly savepoints: number;
  /** The most savepoints of this one and all before it. Requests may come out of their order. */
  readonly savepointsMax: number;
}

/**
 * The names of the keys that one transaction holds or waits for. An import may roll back to a savepoint for each of its rows, so
 * what came after one is found without a look at the rest.
 */
export class OwnedKeys {
  /** In the order in which they came, until the transaction has ended. */
  names = new Set<string>();
  /** A key is in it for each of its grants and places after the first savepoint, and may stay when those are gone. */
  readonly #late: LateKey[] = [];
  /** All of `names` in key order, and those that have left since. */
  #sorted: readonly string[] | undefined;
  /** Of all that were ever added. */
  #lowest: string | undefined;
  #highest = "";

  add(name: string, savepoints: number): void {
    this.#sorted = undefined;
    if (name > this.#highest) this.#highest = name;
    if (this.#lowest === undefined || name < this.#lowest) this.#lowest = name;
    this.names.add(name);
    if (savepoints === 0) return;
    const savepointsMax = Math.max(savepoints, this.#late.at(-1)?.savepointsMax ?? 0);
    this.#late.push({ name, savepoints, savepointsMax });
  }

  /** May be false although they are. It spares the first of a commit's ranges a sort, where that has them all. */
  areAllWithin({ start, end }: Span): boolean {
    if (this.#lowest !== undefined && this.#lowest < keyString(start)) return false;
    return end === undefined || this.#highest < keyString(end);
  }

  /** Takes out those in the span. A commit asks once for each of its ranges, which may be thousands. */
  takeWithin(span: Span): readonly string[] {
    const [start, end] = [keyString(span.start), span.end && keyString(span.end)];
    if (this.names.size <= unsortedMax) {
      const few = [...this.names].filter(
        (name) => name >= start && (end === undefined || name < end),
      );
      for (const name of few) this.names.delete(name);
      return few;
    }
    const sorted = (this.#sorted ??= [...this.names].sort());
    const from = lowerBound(sorted, start);
    const to = end === undefined ? sorted.length : lowerBound(sorted, end);
    const hasLostNone = sorted.length === this.names.size;
    if (!hasLostNone || 2 * (to - from) < sorted.length) {
      return sorted.slice(from, to).filter((name) => this.names.delete(name));
    }
    // A new set of the rest is quicker than to remove most.
    this.#sorted = sorted.slice(0, from).concat(sorted.slice(to));
    this.names = new Set(this.#sorted);
    return sorted.slice(from, to);
  }

  /** The keys that may have something to give up after so many savepoints. The caller gives that up. */
  takeSince(savepoints: number): readonly string[] {
    const from = this.#late.findLastIndex(({ savepointsMax }) => savepointsMax < savepoints) + 1;
    const taken = new Set<string>();
    for (const key of this.#late.splice(from)) {
      if (key.savepoints >= savepoints) taken.add(key.name);
      else if (this.names.has(key.name)) this.add(key.name, key.savepoints);
    }
    return [...taken];
  }
}
