import { assert, InvariantViolation } from "#base/assert.ts";
import { containsKey } from "#base/spans.ts";
import type { RangeLocation } from "#cluster/range-locations.ts";
import type { Clock } from "#runtime/ports.ts";
import type { ReadOptions } from "./api.ts";
import { isMoved, overRanges, partsOfKeys } from "./over-ranges.ts";
import type { Moved, RangeAnswer, Router } from "./router.ts";
import { ValueAllowance } from "./value-allowance.ts";

/** A read that `mayShorten` asks no range again once it has so much. */
export const shortenedBytes = 2 * 1024 * 1024;

/** The transaction's side of `getFromRanges`. */
export interface KeyReader {
  readonly router: Router;
  readonly clock: Pick<Clock, "yield">;
  readonly signal: AbortSignal | undefined;
  hasSnapshot(): boolean;
  /** One request, which may be answered for the first keys only. */
  read(location: RangeLocation, keys: readonly Uint8Array[]): Promise<RangeAnswer | Moved>;
}

type Values = readonly (Uint8Array | undefined)[];

/** More keys are better sorted by their ranges first. */
const scatteredKeysMax = 64;

/** The values of a few keys in several ranges, if this node leads all of them and `read` answers each at once. */
export function getFromRangesNow(
  keys: readonly Uint8Array[],
  router: Pick<Router, "find" | "isHere">,
  read: (location: RangeLocation, keys: readonly Uint8Array[]) => Values | undefined,
): Values | undefined {
  if (keys.length > scatteredKeysMax) return undefined;
  const parts: { readonly location: RangeLocation; readonly keys: Uint8Array[] }[] = [];
  for (const key of keys) {
    const last = parts.at(-1);
    if (last !== undefined && containsKey(last.location.descriptor.span, key)) {
      last.keys.push(key);
      continue;
    }
    const location = router.find(key);
    if (location === undefined || !router.isHere(location)) return undefined;
    parts.push({ location, keys: [key] });
  }
  const values: (Uint8Array | undefined)[] = [];
  let bytes = 0;
  for (const part of parts) {
    const found = bytes < shortenedBytes ? read(part.location, part.keys) : undefined;
    if (found === undefined) return undefined;
    for (const value of found) {
      values.push(value);
      bytes += value?.length ?? 0;
    }
  }
  return values;
}

/** Undefined unless one range is known to have all of the keys. */
export function locationOfAll(
  keys: readonly Uint8Array[],
  router: Pick<Router, "find">,
): RangeLocation | undefined {
  const location = keys[0] && router.find(keys[0]);
  if (location === undefined) return undefined;
  if (keys.length === 1) return location;
  for (const key of keys) if (!containsKey(location.descriptor.span, key)) return undefined;
  return location;
}

/** The values of keys in any ranges, in the order of the keys. Ranges are asked at the same time once there is a snapshot. */
export async function getFromRanges(
  keys: readonly Uint8Array[],
  options: ReadOptions,
  reader: KeyReader,
): Promise<Values> {
  const values: (Uint8Array | undefined)[] = keys.map(() => undefined);
  let bytes = 0;
  const allowance = new ValueAllowance(options);
  let firstUnread = keys.length;
  const keyAt = (place: number): Uint8Array => {
    const key = keys[place];
    assert(key !== undefined, "no key at that place");
    return key;
  };
  const divide = (places: readonly number[]) =>
    partsOfKeys(reader.router, places, keyAt, reader.signal);
  const getPart = async (location: RangeLocation, places: readonly number[]) => {
    for (let done = 0; ;) {
      const asked = done === 0 ? places : places.slice(done);
      const answer = await reader.read(location, asked.map(keyAt));
      if (isMoved(answer)) return answer;
      if (answer.kind !== "values") throw new InvariantViolation(`a range answered ${answer.kind}`);
      const answered = asked.slice(0, answer.values.length);
      for (const [at, place] of answered.entries()) {
        const value = answer.values[at];
        values[place] = allowance.keep(value);
        bytes += value?.length ?? 0;
      }
      done += answer.values.length;
      const next = places[done];
      if (next === undefined) return answer;
      // A range on this node answers in the same turn, and that was a megabyte.
      await reader.clock.yield();
      if (options.mayShorten !== true || bytes < shortenedBytes) continue;
      firstUnread = Math.min(firstUnread, next);
      return answer;
    }
  };
  let left: readonly number[] = [...keys.keys()];
  // The first answer brings the snapshot for all others.
  while (!reader.hasSnapshot() && left.length > 0) {
    const [part] = await divide(left);
    assert(part !== undefined, "keys lie in some range");
    if (isMoved(await getPart(part.location, part.items))) continue;
    const done = new Set(part.items);
    left = left.filter((place) => !done.has(place));
  }
  if (left.length > 0) {
    await overRanges(left, divide, ({ location, items }) => getPart(location, items));
  }
  return firstUnread < keys.length ? values.slice(0, firstUnread) : values;
}
