import { keyOf, keyString } from "#base/bytes.ts";
import type { Span } from "#base/ids.ts";
import { lostPack, type PackReader } from "./pack.ts";
import type { Stretch } from "./stretches.ts";
import { cutBound } from "./version-codec.ts";

/** What becomes of packs, by their ends. Undefined removes one. */
export type PackChanges = Map<string, Uint8Array | undefined>;

/** The names of the keys from one up to another, or to the last. */
export interface NamedSpan {
  readonly start: string;
  readonly end: string | undefined;
}

export function namedSpan({ start, end }: Span): NamedSpan {
  return { start: keyString(cutBound(start)), end: end && keyString(cutBound(end)) };
}

/** Takes the span out of the pack at this place, which is undefined if it is damaged. Returns how many rows go. */
export function cutOut(
  pack: PackReader | undefined,
  place: Stretch,
  { start, end }: NamedSpan,
  changes: PackChanges,
): number {
  if (pack !== undefined) {
    const low = pack.from(keyOf(start));
    const high = end === undefined ? pack.count : pack.from(keyOf(end));
    keepRows(pack, place, (index) => index < low || index >= high, changes);
    return Math.max(0, high - low);
  }
  // Its other rows are other ranges', which have to notice that they are lost.
  const lost = (from: string, to: string) => lostPack(keyOf(from), keyOf(to)).value;
  changes.set(place.end, end !== undefined && end < place.end ? lost(end, place.end) : undefined);
  if (place.start < start) changes.set(start, lost(place.start, start));
  return 0;
}

export function keepRows(
  pack: PackReader,
  { end }: Stretch,
  isKept: (index: number) => boolean,
  changes: PackChanges,
): void {
  const kept = Array.from({ length: pack.count }, (_, index) => index).filter(isKept);
  if (kept.length === pack.count) return;
  changes.set(end, kept.length === 0 ? undefined : pack.keeping(keyOf(end), kept).value);
}
