import { keyString } from "#base/bytes.ts";
import type { Timestamp } from "#base/hlc.ts";
import { keyMin } from "#base/keys.ts";
import type { HistoryPacks } from "./history-packs.ts";
import type { Integrity } from "./integrity.ts";
import { aboveAllKeys, type Stretch } from "./stretches.ts";
import {
  decodeHistory,
  decodeNewest,
  groupKey,
  historyEnd,
  historyKey,
  historyTimestamp,
  isHistoryIntact,
  isNewestIntact,
  ungroupKey,
  type StoredVersion,
} from "./version-codec.ts";
import { nameAfter } from "./write-run.ts";

/** After so many keys in a row without a version by itself, it pays to find out where the nearest ones are. */
const missesMin = 16;

/**
 * Finds versions in the history. Behind a large UPDATE they all lie in packs, so for keys that lie close together it remembers where
 * none lies by itself. It is for one turn only.
 */
export class OlderVersions {
  readonly #history: HistoryPacks;
  readonly #integrity: Integrity;
  #withoutSingles: Stretch | undefined;
  #misses = 0;

  constructor(history: HistoryPacks, integrity: Integrity) {
    this.#history = history;
    this.#integrity = integrity;
  }

  /** The latest one at or below the timestamp. */
  at(key: Uint8Array, timestamp: Timestamp): StoredVersion | undefined {
    const row = this.#history.packedRow(key, timestamp);
    if (row !== undefined && !isNewestIntact(key, row)) this.#integrity.refuse(key);
    const packed = row && decodeNewest(row);
    if (this.#hasNoSingles(key)) return packed;
    const end = packed === undefined ? historyEnd(key) : historyKey(key, packed.timestamp);
    let single: StoredVersion | undefined;
    this.#history.scanSingles({ start: historyKey(key, timestamp), end }, (stored, value) => {
      single = intactVersion(key, { stored, value }, this.#integrity);
      return false;
    });
    this.#misses = single === undefined ? this.#misses + 1 : 0;
    if (this.#misses >= missesMin) this.#lookAround(key);
    return single ?? packed;
  }

  #hasNoSingles(key: Uint8Array): boolean {
    const gap = this.#withoutSingles;
    if (gap === undefined) return false;
    const name = keyString(key);
    return name >= gap.start && name < gap.end;
  }

  #lookAround(key: Uint8Array): void {
    const gap = { start: "", end: aboveAllKeys };
    const grouped = groupKey(key);
    this.#history.scanSingles({ start: keyMin, end: grouped, reverse: true }, (stored) => {
      gap.start = nameAfter(keyString(ungroupKey(stored)));
      return false;
    });
    this.#history.scanSingles({ start: grouped, end: undefined }, (stored) => {
      gap.end = keyString(ungroupKey(stored));
      return false;
    });
    this.#withoutSingles = gap;
    this.#misses = 0;
  }
}

/** Of a row of `history`. Throws XX001 if it is damaged. */
export function intactVersion(
  key: Uint8Array,
  { stored, value }: { readonly stored: Buffer; readonly value: Buffer },
  integrity: Integrity,
): StoredVersion {
  const timestamp = historyTimestamp(stored);
  if (!isHistoryIntact(key, timestamp, value)) integrity.refuse(key);
  return decodeHistory(value, timestamp);
}
