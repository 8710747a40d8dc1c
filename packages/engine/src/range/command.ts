import { ByteReader, MalformedBytes } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import type { Timestamp } from "#base/hlc.ts";
import type { Clock } from "#runtime/ports.ts";
import type { Store } from "#storage/store.ts";
import {
  appendInSlices,
  batchBytesMax,
  beginRunsAsBatch,
  beginWriteBatch,
  decodeRunBatch,
  decodeRunBatchInSteps,
  decodeWriteBatch,
  writesOf,
  writeWriteBatch,
  type RunBatch,
  type WriteBatch,
} from "#storage/write-batch.ts";
import type { WriteRun } from "#storage/write-run.ts";
import { decodeLease, encodeLease, type Lease } from "./lease.ts";
import { readMergingCommand, type MergingCommand } from "./merge.ts";
import { readSplit, writeSplit, type Split } from "./split.ts";
import {
  readTransactionCommand,
  type RunCommand,
  type TransactionCommand,
} from "./transaction-command.ts";

/** What an entry of a range's log does. The empty entry that a new leader writes first does nothing. */
export type Command =
  | LeaseCommand
  | WriteCommand
  | WriteRunCommand
  | SplitCommand
  | TransactionCommand
  | RunCommand
  | ThresholdCommand
  | CompareCommand
  | MergingCommand;

/** A new lease. Does nothing when a lease of the same or a later sequence is in force. */
export interface LeaseCommand {
  readonly kind: "lease";
  readonly lease: Lease;
}

/**
 * New versions. Does nothing unless its lease is in force and its index is above that of every
 * command applied under this lease: so it takes effect once at most, however often it is proposed.
 */
export interface WriteCommand extends CommandPlace {
  readonly kind: "write";
  readonly batch: WriteBatch;
}

/** A write of many keys as it is read: its versions stay in the entry's bytes. */
export interface WriteRunCommand extends CommandPlace {
  readonly kind: "writeRun";
  readonly batch: RunBatch;
}

/**
 * Raises the time below which nobody reads the range, so that each replica may remove older versions. Does
 * nothing if the threshold is already there or later.
 */
export interface ThresholdCommand extends CommandPlace {
  readonly kind: "threshold";
  readonly threshold: Timestamp;
}

/**
 * Makes every replica compute a digest of its data at exactly this position of the log. Changes nothing. Only
 * used when all nodes know the storage format that introduced it.
 */
export interface CompareCommand extends CommandPlace {
  readonly kind: "compare";
  /**
   * Replicas that apply the command long after this skip it, because nobody waits for the digest any more.
   */
  readonly timestamp: Timestamp;
}

/** The lease under which a command was proposed, and its index under that lease. */
export interface CommandPlace {
  readonly leaseSequence: number;
  readonly leaseAppliedIndex: number;
}

/**
 * Splits the range. Takes effect like a write, and only if the range has not changed since the split was
 * planned: `left` has the next generation.
 */
export interface SplitCommand extends CommandPlace {
  readonly kind: "split";
  readonly split: Split;
}

const formatVersion = 1;
const splitKind = 16;
const thresholdKind = 17;
const compareKind = 18;

export function encodeLeaseCommand(lease: Lease): Uint8Array {
  return new ByteWriter(64).u8(formatVersion).u8(0).raw(encodeLease(lease)).finish();
}

/** `encodeWriteBatch` encodes the batch, because it does not depend on the position in the log. */
export function encodeWriteCommand(place: CommandPlace, batch: Uint8Array): Uint8Array {
  return writeCommandHead(new ByteWriter(batch.length + 16), place)
    .raw(batch)
    .view();
}

/** The same for a batch that is not encoded yet. */
export function encodeBatchCommand(place: CommandPlace, batch: WriteBatch): Uint8Array {
  const writer = new ByteWriter(headBytesMax + batchBytesMax(batch));
  return writeWriteBatch(writeCommandHead(writer, place), batch).view();
}

function writeCommandHead(writer: ByteWriter, place: CommandPlace): ByteWriter {
  return writer.u8(formatVersion).u8(1).varint(place.leaseSequence).varint(place.leaseAppliedIndex);
}

/** Two bytes, and two varints. */
const headBytesMax = 2 + 2 * 8;
/** In one go. */
const copiedBytesMax = 1024 * 1024;

/**
 * As encodeWriteCommand of a batch that takes long, in slices that let other work run. Resolves to what makes the
 * command when its place is known, which may be asked once: the head is written before the batch, where room is left.
 */
export async function encodeLargeCommand(
  batch: WriteBatch,
  clock: Pick<Clock, "yield">,
): Promise<(place: CommandPlace) => Uint8Array> {
  const writer = beginWriteBatch(batch, headBytesMax);
  for (const _ of appendInSlices(writer, batch.writes)) await clock.yield();
  return withHead(writer.view());
}

/** The same for writes that are encoded already. */
export async function encodeRunsCommand(
  stamp: Omit<WriteBatch, "writes">,
  runs: readonly WriteRun[],
  clock: Pick<Clock, "yield">,
): Promise<(place: CommandPlace) => Uint8Array> {
  const writer = beginRunsAsBatch(stamp, runs, headBytesMax);
  let sliceEnd = copiedBytesMax;
  for (const run of runs) {
    if (writer.raw(run.encoded).length < sliceEnd) continue;
    await clock.yield();
    sliceEnd = writer.length + copiedBytesMax;
  }
  return withHead(writer.view());
}

function withHead(bytes: Uint8Array): (place: CommandPlace) => Uint8Array {
  return (place) => {
    const head = writeCommandHead(new ByteWriter(headBytesMax), place).view();
    bytes.set(head, headBytesMax - head.length);
    return bytes.subarray(headBytesMax - head.length);
  };
}

export function encodeSplitCommand(place: CommandPlace, split: Split): Uint8Array {
  const writer = new ByteWriter(512)
    .u8(formatVersion)
    .u8(splitKind)
    .varint(place.leaseSequence)
    .varint(place.leaseAppliedIndex);
  writeSplit(writer, split);
  return writer.finish();
}

export function encodeThresholdCommand(place: CommandPlace, threshold: Timestamp): Uint8Array {
  return encodeTimed(thresholdKind, place, threshold);
}

export function encodeCompareCommand(place: CommandPlace, timestamp: Timestamp): Uint8Array {
  return encodeTimed(compareKind, place, timestamp);
}

function encodeTimed(kind: number, place: CommandPlace, timestamp: Timestamp): Uint8Array {
  return new ByteWriter(32)
    .u8(formatVersion)
    .u8(kind)
    .varint(place.leaseSequence)
    .varint(place.leaseAppliedIndex)
    .timestamp(timestamp)
    .finish();
}

function readKind(reader: ByteReader): number {
  const format = reader.u8();
  if (format !== formatVersion) throw new MalformedBytes(`command format ${format}`);
  return reader.u8();
}

/**
 * As `decodeCommand`, for a command with so many writes that others should run in between. Undefined for any other, which is to
 * be decoded at once.
 */
export function decodeLargeCommand(
  bytes: Uint8Array,
  knownBatch: WriteBatch | undefined,
  { runWritesMin, readStepWrites }: Pick<Store, "runWritesMin" | "readStepWrites">,
  clock: Pick<Clock, "yield">,
): Promise<Command> | undefined {
  if (bytes.length <= readStepWrites) return undefined;
  const reader = new ByteReader(bytes);
  if (readKind(reader) !== 1) return undefined;
  const place = { leaseSequence: reader.varint(), leaseAppliedIndex: reader.varint() };
  const encoded = reader.raw(reader.remaining);
  if (writesOf(encoded).count <= Math.max(readStepWrites, runWritesMin)) return undefined;
  const decode = async (): Promise<Command> => {
    const steps = decodeRunBatchInSteps(encoded, readStepWrites);
    let step = steps.next();
    for (; step.done !== true; step = steps.next()) await clock.yield();
    if (step.value === undefined) return decodeCommand(bytes, knownBatch);
    return { kind: "writeRun", ...place, batch: step.value };
  };
  return decode();
}

/**
 * Keys and values are views into the bytes, unless the caller passes the decoded batch. Throws
 * MalformedBytes. So many writes in key order are read as a run.
 */
export function decodeCommand(
  bytes: Uint8Array,
  knownBatch?: WriteBatch,
  runWritesMin = Infinity,
): Command {
  const reader = new ByteReader(bytes);
  const kind = readKind(reader);
  if (kind === 0) return { kind: "lease", lease: decodeLease(reader.raw(reader.remaining)) };
  const leaseSequence = reader.varint();
  const leaseAppliedIndex = reader.varint();
  if (kind === 1) {
    if (knownBatch !== undefined && knownBatch.writes.length < runWritesMin) {
      return { kind: "write", leaseSequence, leaseAppliedIndex, batch: knownBatch };
    }
    const encoded = reader.raw(reader.remaining);
    const run = decodeRunBatch(encoded, runWritesMin);
    if (run !== undefined)
      return { kind: "writeRun", leaseSequence, leaseAppliedIndex, batch: run };
    return {
      kind: "write",
      leaseSequence,
      leaseAppliedIndex,
      batch: knownBatch ?? decodeWriteBatch(encoded),
    };
  }
  const place = { leaseSequence, leaseAppliedIndex };
  if (kind === splitKind) {
    // Copied, because descriptors outlive the entry.
    const split = readSplit(new ByteReader(Uint8Array.from(reader.raw(reader.remaining))));
    return { kind: "split", ...place, split };
  }
  if (kind === thresholdKind) return { kind: "threshold", ...place, threshold: reader.timestamp() };
  if (kind === compareKind) return { kind: "compare", ...place, timestamp: reader.timestamp() };
  const ofMerging = readMergingCommand(kind, place, reader);
  if (ofMerging !== undefined) return ofMerging;
  const ofTransaction = readTransactionCommand(kind, place, reader);
  if (ofTransaction === undefined) throw new MalformedBytes(`command of kind ${kind}`);
  return ofTransaction;
}
