import type { ByteReader } from "#base/byte-reader.ts";
import type { ByteWriter } from "#base/byte-writer.ts";
import { compareBytes } from "#base/bytes.ts";
import type { Timestamp } from "#base/hlc.ts";
import type { RangeId } from "#base/ids.ts";
import { firstSplitKey, keyBytesMax } from "#base/keys.ts";
import { containsKey } from "#base/spans.ts";
import type { RangeStateWrite } from "#storage/store.ts";
import {
  readRangeDescriptor,
  writeRangeDescriptor,
  type RangeDescriptor,
} from "./range-descriptor.ts";
import { decodeTransactionRecord, transactionRecordPrefix } from "./transaction-record.ts";

/**
 * The result of a split: two ranges with the same members and replica ids. No data moves, because keys do not
 * name their range.
 *
 * - `left` keeps the range's id and first key for ever; `right` gets an id that was never used.
 * - Both have the next generation.
 * - `timestamp` is above every earlier read and write in the right half. Replicas that apply the split move
 *   their clock past it, so every lease of the right half begins later.
 */
export interface Split {
  readonly left: RangeDescriptor;
  readonly right: RangeDescriptor;
  readonly timestamp: Timestamp;
}

/** Why a range cannot be split at a key. */
export type SplitRefusal =
  /** The key is not in the range. */
  | "outside"
  /** A range begins there already. */
  | "boundary"
  /** The keys below it must stay together: see firstSplitKey. */
  | "protected"
  /** No key can be this long, so it would separate nothing. */
  | "keyTooLong";

export function refuseSplit(
  descriptor: RangeDescriptor,
  key: Uint8Array,
): SplitRefusal | undefined {
  const { span } = descriptor;
  if (key.length > keyBytesMax) return "keyTooLong";
  if (!containsKey(span, key)) return "outside";
  if (compareBytes(key, span.start) === 0) return "boundary";
  return compareBytes(key, firstSplitKey) < 0 ? "protected" : undefined;
}

export function splitDescriptor(
  descriptor: RangeDescriptor,
  cut: { readonly key: Uint8Array; readonly rightRangeId: RangeId },
): Omit<Split, "timestamp"> {
  const { span } = descriptor;
  const generation = descriptor.generation + 1;
  return {
    left: { ...descriptor, generation, span: { start: span.start, end: cut.key } },
    right: {
      ...descriptor,
      rangeId: cut.rightRangeId,
      generation,
      span: { start: cut.key, end: span.end },
    },
  };
}

export function writeSplit(writer: ByteWriter, { left, right, timestamp }: Split): void {
  writeRangeDescriptor(writer, left);
  writeRangeDescriptor(writer, right);
  writer.timestamp(timestamp);
}

/** The descriptors do not refer to the reader's bytes. */
export function readSplit(reader: ByteReader): Split {
  return {
    left: readRangeDescriptor(reader),
    right: readRangeDescriptor(reader),
    timestamp: reader.timestamp(),
  };
}

/** Records about the range's own log and lease. A new range begins with its own. */
const ownRecords: ReadonlySet<string> = new Set([
  "descriptor",
  "configuration",
  "lease",
  "leaseAppliedIndex",
  "freeze",
  "snapshot",
  "removed",
]);

/**
 * Divides the range's own records: what the right half gets, and what the left half loses. The record of a
 * transaction moves with its anchor key. All others, such as a threshold, apply to both halves.
 */
export function divideRecords(
  records: ReadonlyMap<string, Uint8Array>,
  split: Split,
): {
  readonly leaveLeft: readonly RangeStateWrite[];
  readonly comeRight: readonly RangeStateWrite[];
} {
  const leaveLeft: RangeStateWrite[] = [];
  const comeRight: RangeStateWrite[] = [];
  for (const [name, value] of records) {
    if (ownRecords.has(name)) continue;
    if (!name.startsWith(transactionRecordPrefix)) {
      comeRight.push({ name, value });
    } else if (containsKey(split.right.span, decodeTransactionRecord(value).anchorKey)) {
      comeRight.push({ name, value });
      leaveLeft.push({ name, value: undefined });
    }
  }
  return { leaveLeft, comeRight };
}
