import { keyOf } from "#base/bytes.ts";
import { isBefore, type Timestamp } from "#base/hlc.ts";
import type { HistoryLevel, HistoryPackChange } from "./history-level.ts";
import { cutOut, type NamedSpan, type PackChanges } from "./pack-edits.ts";
import type { Stretch } from "./stretches.ts";

/** Times that one slice looks at: a millisecond or two. */
const timesMax = 1_000;

/** One slice of the search for packs of the history that no read can see. */
export interface PackRemoval {
  readonly changes: readonly HistoryPackChange[];
  readonly versions: number;
  readonly bytes: number;
  /** From the first key that loses a version to the last; undefined: none does. */
  readonly hull: Stretch | undefined;
  /** Where the next slice begins; undefined when the span is done. */
  readonly rest: string | undefined;
}

export interface PackRemovalOptions {
  readonly threshold: Timestamp;
  /** No stored version is later. It takes the place of a time that is damaged. */
  readonly flushedAt: Timestamp;
  readonly packsMax: number;
}

/** A pack is garbage as a whole once the threshold has reached its replacement, whatever older versions its keys have. */
export function planPackRemoval(
  level: HistoryLevel,
  span: NamedSpan,
  from: string,
  { threshold, flushedAt, packsMax }: PackRemovalOptions,
): PackRemoval {
  const found: { readonly end: string; readonly isDue: boolean }[] = [];
  let rest: string | undefined;
  let timesSeen = 0;
  level.scanTimes(from, (end, replacedAt) => {
    const isDue = replacedAt !== undefined && !isBefore(threshold, replacedAt);
    if (isDue || replacedAt === undefined) found.push({ end, isDue });
    if (span.end !== undefined && end >= span.end) return false;
    if (++timesSeen >= timesMax || found.length >= packsMax) rest = end;
    return rest === undefined;
  });
  const changes: HistoryPackChange[] = [];
  let [versions, bytes] = [0, 0];
  let hull: Stretch | undefined;
  for (const { end: packEnd, isDue } of found) {
    const place = level.directory.endingAt(packEnd);
    if (place === undefined || (span.end !== undefined && place.start >= span.end)) continue;
    const pack = level.packAt(place);
    if (!isDue) {
      const value = pack?.keeping(keyOf(place.end), [...Array(pack.count).keys()]).value;
      if (value)
        changes.push({ level: level.number, end: place.end, value, replacedAt: flushedAt });
      continue;
    }
    const cut: PackChanges = new Map();
    const rows = cutOut(pack, place, span, cut);
    for (const [end, value] of cut) changes.push({ level: level.number, end, value });
    if (pack === undefined || rows === 0) continue;
    versions += rows;
    bytes += Math.round((pack.valueEnd(pack.count - 1) * rows) / pack.count);
    hull = { start: hull?.start ?? place.start, end: place.end };
  }
  return { changes, versions, bytes, hull, rest };
}

/** Removes what the level has of the span, damaged packs too, as far as so many packs go. */
export function planCutOut(
  level: HistoryLevel,
  span: NamedSpan,
  from: string,
  packsMax: number,
): Pick<PackRemoval, "changes" | "rest"> {
  const cut: PackChanges = new Map();
  let rest: string | undefined = from;
  while (rest !== undefined && cut.size < packsMax) {
    const place = level.directory.from(rest, { remembers: false });
    const isInside = place !== undefined && (span.end === undefined || place.start < span.end);
    if (isInside) cutOut(level.packAt(place), place, span, cut);
    rest = isInside ? place.end : undefined;
  }
  return { changes: [...cut].map(([end, value]) => ({ level: level.number, end, value })), rest };
}
