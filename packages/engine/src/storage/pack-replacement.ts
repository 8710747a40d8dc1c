import { compareTimestamps } from "#base/hlc.ts";
import { keyOf } from "./pack-directory.ts";
import type { PackReader } from "./pack.ts";
import type { PackedStore } from "./packed-store.ts";
import type { Stretch } from "./stretches.ts";
import { isNewestIntact, readTimestamp } from "./version-codec.ts";
import type { VersionRun } from "./version-runs.ts";
import type { WriteRun } from "./write-run.ts";

/** The writes [from, to) of a run have newer versions of all that is stored from the first of them to the last. */
export interface Replacement {
  readonly from: number;
  to: number;
  /** All of that lies in these packs, which are intact and have nothing else. */
  readonly places: Stretch[];
}

/** Where a run changes all rows of packs, as an UPDATE or a DELETE of many rows does. In key order. */
export function findReplacements(store: PackedStore, run: VersionRun): readonly Replacement[] {
  const { writes } = run;
  const found: Replacement[] = [];
  for (let at = 0; writes.count - at >= store.packRowsMin;) {
    const place = store.packFrom(writes.keyAt(at));
    if (place === undefined) break;
    const [from, to] = [writes.from(place.start), writes.from(place.end)];
    at = to;
    if (to - from < store.packRowsMin) continue;
    const pack = store.packAt(place);
    if (pack === undefined || !isOverwritten(pack, run, from, to)) continue;
    if (store.hasSinglesIn(place)) continue;
    // Packed together, rows that have grown or shrunk fill their new packs.
    const last = found.at(-1);
    if (last?.to === from && isNext(store, last.places.at(-1), place)) {
      last.to = to;
      last.places.push(place);
    } else found.push({ from, to, places: [place] });
  }
  return found;
}

/** At most so many writes from the first one on, and fewer if that keeps those of a pack's span together. */
export function countUpToPack(store: PackedStore, writes: WriteRun, count: number): number {
  const place = count < writes.count ? store.packFrom(writes.keyAt(count)) : undefined;
  const before = place === undefined ? 0 : writes.from(place.start);
  return before > 0 && before < count ? before : count;
}

/** A pack that is not older holds what a replayed entry wrote before, or later entries did. */
function isOverwritten(pack: PackReader, run: VersionRun, from: number, to: number): boolean {
  const { batch, writes } = run;
  if (pack.count > to - from) return false;
  if (compareTimestamps(readTimestamp(pack.rowAt(0)), batch.timestamp) >= 0) return false;
  let at = from;
  for (let index = 0; index < pack.count; index++) {
    const key = pack.keyAt(index);
    let order = -1;
    while (order < 0 && at < to) order = writes.compareKey(at++, key, 0, key.length);
    if (order !== 0) return false;
    if (!pack.hasIntactValue(index, key) && !isNewestIntact(key, pack.rowAt(index))) return false;
  }
  return true;
}

/** Whether nothing is stored between the two. */
function isNext(store: PackedStore, before: Stretch | undefined, place: Stretch): boolean {
  if (before === undefined || store.packFrom(keyOf(before.end))?.end !== place.end) return false;
  return !store.hasSinglesIn({ start: before.end, end: place.start });
}
