import { ByteReader } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import type { RangeId } from "#base/ids.ts";
import { KeyReader, KeyWriter } from "#base/key-encoding.ts";
import { prefixSpan } from "#base/keys.ts";
import type { OrderedBatch, OrderedRange, OrderedReader } from "./ordered-store.ts";
import { SmallRecords } from "./small-records.ts";
import type { RangeStateWrite } from "./store.ts";

/**
 * How a range's own records lie in the `range` table:
 *
 *   range id ‖ 'a'          format (u8), applied index, partial index, live keys, live bytes (varints),
 *                           1 when keys and bytes are a guess (u8)
 *   range id ‖ 's' ‖ name   the record
 */
const appliedByte = 0x61;
const stateByte = 0x73;
const formatVersion = 2;

/** Counted over the flushed part of the store: up to ten seconds old while writes go on. */
export interface RangeStatistics {
  /** Keys whose newest version is not a tombstone. */
  readonly liveKeys: number;
  /** Bytes of those keys and their newest values. */
  readonly liveBytes: number;
  /** An estimate after a split: half of the old range's figures. Kept until the range has been counted. */
  readonly isGuess?: boolean;
}

/** What the store keeps in memory about one range. */
export interface RangeRecord {
  appliedIndex: number;
  durableAppliedIndex: number;
  /** The backend may hold versions of entries above the durable applied index, up to this one. */
  partialIndex: number;
  readonly state: SmallRecords;
  statistics: RangeStatistics;
}

export function newRangeRecord(): RangeRecord {
  return {
    appliedIndex: 0,
    durableAppliedIndex: 0,
    partialIndex: 0,
    state: new SmallRecords(),
    statistics: { liveKeys: 0, liveBytes: 0 },
  };
}

export function readRangeRecords(
  reader: OrderedReader,
  range: OrderedRange = { start: new Uint8Array(0), end: undefined },
): Map<RangeId, RangeRecord> {
  const records = new Map<RangeId, RangeRecord>();
  reader.scan("range", range, (keyBytes, value) => {
    const key = new KeyReader(keyBytes);
    const rangeId = key.id();
    let record = records.get(rangeId);
    if (record === undefined) {
      record = newRangeRecord();
      records.set(rangeId, record);
    }
    if (key.u8() === stateByte) {
      record.state.set(keyBytes.toString("utf8", key.offset), value);
    } else {
      const fields = new ByteReader(value);
      const format = fields.u8();
      record.appliedIndex = fields.varint();
      record.durableAppliedIndex = record.appliedIndex;
      record.partialIndex = fields.varint();
      const [liveKeys, liveBytes] = [fields.varint(), fields.varint()];
      // The first format had no splits.
      const isGuess = format > 1 && fields.u8() === 1;
      record.statistics = isGuess ? { liveKeys, liveBytes, isGuess } : { liveKeys, liveBytes };
    }
    return true;
  });
  return records;
}

export function rangeRecordSpan(rangeId: RangeId): OrderedRange {
  return prefixSpan(new KeyWriter().id(rangeId).finish());
}

export function putApplied(
  batch: OrderedBatch,
  rangeId: RangeId,
  record: Pick<RangeRecord, "durableAppliedIndex" | "partialIndex" | "statistics">,
): void {
  const key = new KeyWriter().id(rangeId).u8(appliedByte).finish();
  const value = new ByteWriter(32)
    .u8(formatVersion)
    .varint(record.durableAppliedIndex)
    .varint(record.partialIndex)
    .varint(record.statistics.liveKeys)
    .varint(record.statistics.liveBytes)
    .u8(record.statistics.isGuess === true ? 1 : 0)
    .view();
  batch.put("range", key, value);
}

export function putState(batch: OrderedBatch, rangeId: RangeId, write: RangeStateWrite): void {
  const name = Buffer.from(write.name, "utf8");
  const key = new KeyWriter().id(rangeId).u8(stateByte).raw(name).finish();
  if (write.value === undefined) batch.remove("range", key);
  else batch.put("range", key, write.value);
}
