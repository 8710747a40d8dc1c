import { keyOf } from "#base/bytes.ts";
import { compareTimestamps } from "#base/hlc.ts";
import type { PackReader } from "./pack.ts";
import type { PackedStore } from "./packed-store.ts";
import type { Stretch } from "./stretches.ts";
import { readTimestamp } from "./version-codec.ts";
import type { VersionRun } from "./version-runs.ts";
import type { WriteRun } from "./write-run.ts";

/** The writes [from, to) of a run have newer versions of all that is stored from the first of them to the last. */
export interface Replacement {
  readonly from: number;
  to: number;
  /** All of that lies in these packs, whose directories are intact, and which have nothing else. */
  readonly packs: ReplacedPack[];
}

export interface ReplacedPack {
  readonly place: Stretch;
  readonly live: ReturnType<PackReader["countLive"]>;
}

/** Where a run changes all rows of packs, as an UPDATE or a DELETE of many rows does. In key order. */
export function findReplacements(store: PackedStore, run: VersionRun): readonly Replacement[] {
  const { writes } = run;
  const found: Replacement[] = [];
  const singles = new Singles(store);
  /** The pack that was looked at last, if it is replaced. */
  let before: Stretch | undefined;
  for (let at = 0; writes.count - at >= store.packRowsMin;) {
    const place = store.packFrom(before === undefined ? writes.keyAt(at) : keyOf(before.end));
    if (place === undefined) break;
    const [from, to] = [writes.from(place.start), writes.from(place.end)];
    const pack = to - from < store.packRowsMin ? undefined : store.packAt(place);
    const isFree = pack !== undefined && isOverwritten(pack, run, from, to);
    // Packed together, rows that have grown or shrunk fill their new packs.
    const isNext =
      isFree && from === at && before !== undefined && !singles.lieIn(before.end, place.start);
    const isReplaced = isFree && !singles.lieIn(place.start, place.end);
    before = isReplaced ? place : undefined;
    at = to;
    if (!isReplaced) continue;
    const replaced = { place, live: pack.countLive(0, pack.count) };
    const last = found.at(-1);
    if (last !== undefined && isNext) {
      last.to = to;
      last.packs.push(replaced);
    } else found.push({ from, to, packs: [replaced] });
  }
  return found;
}

/** Says of ascending stretches whether rows lie by themselves there. Mostly one look serves for all. */
class Singles {
  readonly #store: PackedStore;
  /** The first one from the last look on. */
  #next = "";

  constructor(store: PackedStore) {
    this.#store = store;
  }

  lieIn(start: string, end: string): boolean {
    if (this.#next <= start) this.#next = this.#store.firstSingleFrom(start);
    return this.#next < end;
  }
}

/** At most so many writes from the first one on, and fewer if that keeps those of a pack's span together. */
export function countUpToPack(store: PackedStore, writes: WriteRun, count: number): number {
  const place = count < writes.count ? store.packFrom(writes.keyAt(count)) : undefined;
  const before = place === undefined ? 0 : writes.from(place.start);
  return before > 0 && before < count ? before : count;
}

/**
 * A pack that is not older holds what a replayed entry wrote before, or later entries did. Its keys and its time are in its directory,
 * which was verified. Its rows take their checksums along to the history, so damage to them shows when they are read.
 */
function isOverwritten(pack: PackReader, run: VersionRun, from: number, to: number): boolean {
  const { batch, writes } = run;
  if (pack.count > to - from) return false;
  if (compareTimestamps(readTimestamp(pack.rowAt(0)), batch.timestamp) >= 0) return false;
  const same = pack.countSameKeys(0, pack.count, writes, from);
  for (let [index, at] = [same, from + same]; index < pack.count; index++) {
    const key = pack.keyAt(index);
    let order = -1;
    while (order < 0 && at < to) order = writes.compareKey(at++, key, 0, key.length);
    if (order !== 0) return false;
  }
  return true;
}
