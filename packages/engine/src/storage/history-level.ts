import { keyAfter, keyOf, keyString } from "#base/bytes.ts";
import type { Timestamp } from "#base/hlc.ts";
import { seedOf, xxh32 } from "#base/xxh32.ts";
import { LoadedPacks } from "./loaded-packs.ts";
import type { OrderedBatch, OrderedReader } from "./ordered-store.ts";
import { PackDirectory } from "./pack-directory.ts";
import type { PackReader } from "./pack.ts";
import type { Stretch } from "./stretches.ts";
import { encodeTimestamp, readTimestamp, timestampBytes } from "./version-codec.ts";

/** The first byte of the keys of times; those of packs lie below it. */
export const timesByte = 0x80;
const sumBytes = 4;

export interface HistoryPackChange {
  readonly level: number;
  readonly end: string;
  /** Undefined removes the pack. */
  readonly value: Uint8Array | undefined;
  /** Absent: it stays what it was. */
  readonly replacedAt?: Timestamp | undefined;
}

/**
 * One level of the table `replaced`: packs whose spans do not overlap, in the bytes that they had in the table `pack`.
 *
 *   level ‖ end          → the pack
 *   0x80 + level ‖ end   → when all its rows were replaced (8) ‖ checksum (4)
 *
 * The time lies apart because a pack fills its page, and so that the search for garbage reads no packs.
 */
export class HistoryLevel {
  readonly number: number;
  readonly directory: PackDirectory;
  readonly #tables: OrderedReader;
  readonly #packs: OrderedReader;
  readonly #loaded = new LoadedPacks((place, pack) => this.#load(place, pack));

  constructor(tables: OrderedReader, number: number) {
    this.number = number;
    this.#tables = tables;
    this.#packs = behind(number, tables);
    this.directory = new PackDirectory(this.#packs);
  }

  /** Lent until the next call; undefined if the pack is damaged. */
  packAt(place: Stretch): PackReader | undefined {
    return this.#loaded.at(place);
  }

  #load({ end }: Stretch, pack: PackReader): boolean {
    const key = keyOf(end);
    const value = this.#packs.get("pack", key);
    return value !== undefined && pack.load(key, value);
  }

  /** Of the packs that end above the key, in their order. A time that is damaged is undefined. */
  scanTimes(
    above: string,
    visit: (end: string, replacedAt: Timestamp | undefined) => boolean,
  ): void {
    const range = { start: keyAfter(keyOf(above)), end: undefined };
    behind(timesByte + this.number, this.#tables).scan("pack", range, (end, row) => {
      const isIntact =
        row.length === timestampBytes + sumBytes &&
        row.readUInt32LE(timestampBytes) === sumOfTime(end, row);
      return visit(keyString(end), isIntact ? readTimestamp(row) : undefined);
    });
  }
}

export function putHistoryPack(batch: OrderedBatch, change: HistoryPackChange): void {
  const { level, value, replacedAt } = change;
  const end = keyOf(change.end);
  const [packKey, timeKey] = [prefixed(level, end), prefixed(timesByte + level, end)];
  if (value === undefined) {
    batch.remove("replaced", packKey);
    batch.remove("replaced", timeKey);
    return;
  }
  batch.put("replaced", packKey, value);
  if (replacedAt === undefined) return;
  const row = Buffer.concat([encodeTimestamp(replacedAt)], timestampBytes + sumBytes);
  row.writeUInt32LE(sumOfTime(end, row), timestampBytes);
  batch.put("replaced", timeKey, row);
}

function sumOfTime(end: Uint8Array, row: Buffer): number {
  return xxh32(row, 0, timestampBytes, seedOf(end, 0));
}

function prefixed(byte: number, key: Uint8Array): Buffer {
  const bytes = Buffer.allocUnsafe(1 + key.length);
  bytes[0] = byte;
  bytes.set(key, 1);
  return bytes;
}

/** Shows the keys of `replaced` that begin with the byte as a table of their own, under any name. */
function behind(byte: number, tables: OrderedReader): OrderedReader {
  return {
    get: (_, key) => tables.get("replaced", prefixed(byte, key)),
    scan(_, { start, end, reverse = false }, visit) {
      const last = end === undefined ? Uint8Array.of(byte + 1) : prefixed(byte, end);
      const range = { start: prefixed(byte, start), end: last, reverse };
      tables.scan("replaced", range, (key, value) => visit(key.subarray(1), value));
    },
  };
}
