import { keyOf, keyString } from "#base/bytes.ts";
import type { ChurnMap } from "#base/churn-map.ts";
import type { Span } from "#base/ids.ts";
import { lowerBound } from "#base/ordered-map.ts";
import type { LockedKey } from "./locked-key.ts";

/** So many keys are looked at in one step. */
const keysPerStep = 8_192;

export interface ListedKey extends Pick<LockedKey, "holders" | "queue"> {
  readonly key: Uint8Array;
}

/** The names of some keys of a lock table. */
export interface FirstNames {
  /** Keys with waiting transactions come first; then they are in key order. */
  readonly names: readonly string[];
  /** The holders and waiters of all keys in the spans. */
  readonly total: number;
}

/**
 * Chooses up to `countMax` keys in the spans, which are in key order. There may be a million keys, so it sorts only those that may
 * be among the first. What changes between its steps may be missed.
 */
export function* firstNames(
  keys: ChurnMap<string, LockedKey>,
  spans: readonly Span[],
  countMax: number,
): Generator<undefined, FirstNames, undefined> {
  const isWanted = withinAny(spans);
  const awaited: string[] = [];
  const others: string[] = [];
  let lastOther: string | undefined;
  let total = 0;
  let seen = 0;
  // The iterator also gives keys that are locked meanwhile, and those must not keep it going.
  const seenMax = keys.size;
  for (const [name, { holders, queue }] of keys) {
    if (isWanted(name)) {
      total += holders.length + queue.length;
      if (queue.length > 0) awaited.push(name);
      else if (lastOther === undefined || name < lastOther) others.push(name);
      if (others.length > 2 * countMax) {
        others.sort().length = countMax;
        lastOther = others.at(-1) ?? "";
      }
    }
    if (++seen === seenMax) break;
    if (seen % keysPerStep === 0) yield;
  }
  // A key that was released and locked again between two steps has come twice.
  const names = new Set(awaited.sort().concat(others.sort().slice(0, countMax)));
  return { names: [...names].slice(0, countMax), total };
}

/** Those of the named keys that have locks now. */
export function listedKeys(
  keys: ChurnMap<string, LockedKey>,
  names: readonly string[],
): readonly ListedKey[] {
  const listed: ListedKey[] = [];
  for (const name of names) {
    const entry = keys.get(name);
    if (entry === undefined) continue;
    listed.push({ key: keyOf(name), holders: entry.holders, queue: entry.queue });
  }
  return listed;
}

/** Tells by a key's name whether it lies in one of the spans, which are in key order. */
export function withinAny(spans: readonly Span[]): (name: string) => boolean {
  const starts = spans.map(({ start }) => keyString(start));
  const ends = spans.map(({ end }) => end && keyString(end));
  const liesIn = (name: string, at: number): boolean => {
    const start = starts[at];
    const end = ends[at];
    return start !== undefined && name >= start && (end === undefined || name < end);
  };
  // Keys that were locked one after the other mostly lie in one span.
  let last = 0;
  return (name) => {
    if (liesIn(name, last)) return true;
    const above = lowerBound(starts, name);
    last = starts[above] === name ? above : Math.max(0, above - 1);
    return liesIn(name, last);
  };
}
