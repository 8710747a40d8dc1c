import { ByteReader, MalformedBytes } from "#base/byte-reader.ts";
import { equalBytes } from "#base/bytes.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import type { Timestamp } from "#base/hlc.ts";
import type { RangeId } from "#base/ids.ts";
import { containsKey } from "#base/spans.ts";
import type { CommandPlace } from "./command.ts";
import {
  readRangeDescriptor,
  writeRangeDescriptor,
  type RangeDescriptor,
} from "./range-descriptor.ts";

/**
 * Stops a range from serving, because it is about to be merged into its left neighbour. It is part of the
 * range's records, so it holds for every leader.
 *
 * - The range that holds `leftStart` knows whether the merge took place: see AbsorbedRanges.
 */
export interface Freeze {
  readonly leftRangeId: RangeId;
  /** The first key of the left range. A range keeps its first key for ever. */
  readonly leftStart: Uint8Array;
  /** The merge can only take place while the left range has this generation. */
  readonly leftGeneration: number;
  /** Above every read and write of the range. */
  readonly timestamp: Timestamp;
}

/**
 * Finds the replica on this node that will take over a frozen one when it applies the merge, however long ago
 * that happened elsewhere. It holds the left range's first key: it is the left range, or one from which that
 * is still to be split off. If it has changed since the freeze, it has applied the merge or never will.
 */
export function findHeir<Here extends { readonly descriptor: RangeDescriptor | undefined }>(
  { leftStart, leftGeneration }: Pick<Freeze, "leftStart" | "leftGeneration">,
  here: Iterable<Here>,
): Here | undefined {
  for (const replica of here) {
    const { descriptor } = replica;
    if (descriptor === undefined || !containsKey(descriptor.span, leftStart)) continue;
    return descriptor.generation <= leftGeneration ? replica : undefined;
  }
  return undefined;
}

/** Stops the range from serving. Raises its generation, so that commands under way have no effect. */
export interface FreezeCommand extends CommandPlace {
  readonly kind: "freeze";
  readonly generation: number;
  readonly freeze: Freeze;
}

/** Lets the range serve again with the next generation, because the merge will never take place. */
export interface UnfreezeCommand extends CommandPlace {
  readonly kind: "unfreeze";
  readonly generation: number;
}

/**
 * Written to the left range's log: takes over the span of the right range, whose replicas have all applied
 * the freeze durably. `left` is the left range after the merge.
 */
export interface MergeCommand extends CommandPlace {
  readonly kind: "merge";
  /** Generation of the left range before the merge. With any other, the command does nothing. */
  readonly leftGeneration: number;
  readonly left: RangeDescriptor;
  /** The right range as it was frozen. */
  readonly right: RangeDescriptor;
  readonly timestamp: Timestamp;
}

/** Raises the range's generation, so that a proposed merge can never take effect. */
export interface BumpCommand extends CommandPlace {
  readonly kind: "bump";
  readonly generation: number;
}

export type MergingCommand = FreezeCommand | UnfreezeCommand | MergeCommand | BumpCommand;

const kinds = { freeze: 32, unfreeze: 33, merge: 34, bump: 35 } as const;
const commandFormat = 1;

type Unplaced<Command> = Command extends CommandPlace ? Omit<Command, keyof CommandPlace> : never;

/** A command that has no lease and index yet. */
export type UnplacedMerging = Unplaced<MergingCommand>;

export function encodeMergingCommand(place: CommandPlace, command: UnplacedMerging): Uint8Array {
  const writer = new ByteWriter(512)
    .u8(commandFormat)
    .u8(kinds[command.kind])
    .varint(place.leaseSequence)
    .varint(place.leaseAppliedIndex);
  switch (command.kind) {
    case "freeze":
      writer.varint(command.generation).raw(encodeFreeze(command.freeze));
      break;
    case "unfreeze":
    case "bump":
      writer.varint(command.generation);
      break;
    case "merge":
      writer.varint(command.leftGeneration).timestamp(command.timestamp);
      writeRangeDescriptor(writer, command.left);
      writeRangeDescriptor(writer, command.right);
      break;
  }
  return writer.finish();
}

/** Returns undefined for commands of other kinds. The result does not refer to the reader's bytes. */
export function readMergingCommand(
  kind: number,
  place: CommandPlace,
  reader: ByteReader,
): MergingCommand | undefined {
  if (kind < kinds.freeze || kind > kinds.bump) return undefined;
  const own = new ByteReader(Uint8Array.from(reader.raw(reader.remaining)));
  switch (kind) {
    case kinds.freeze: {
      const generation = own.varint();
      return { kind: "freeze", ...place, generation, freeze: readFreeze(own) };
    }
    case kinds.unfreeze:
      return { kind: "unfreeze", ...place, generation: own.varint() };
    case kinds.merge: {
      const leftGeneration = own.varint();
      const timestamp = own.timestamp();
      const left = readRangeDescriptor(own);
      return {
        kind: "merge",
        ...place,
        leftGeneration,
        timestamp,
        left,
        right: readRangeDescriptor(own),
      };
    }
    default:
      return { kind: "bump", ...place, generation: own.varint() };
  }
}

export function encodeFreeze(freeze: Freeze): Uint8Array {
  return new ByteWriter()
    .u8(commandFormat)
    .varint(freeze.leftRangeId)
    .bytes(freeze.leftStart)
    .varint(freeze.leftGeneration)
    .timestamp(freeze.timestamp)
    .finish();
}

export function decodeFreeze(bytes: Uint8Array): Freeze {
  return readFreeze(new ByteReader(Uint8Array.from(bytes)));
}

function readFreeze(reader: ByteReader): Freeze {
  const format = reader.u8();
  if (format !== commandFormat) throw new MalformedBytes(`freeze of format ${format}`);
  return {
    leftRangeId: reader.varint(),
    leftStart: reader.bytes(),
    leftGeneration: reader.varint(),
    timestamp: reader.timestamp(),
  };
}

/** Most merged ranges that are remembered. The oldest are dropped first. */
const absorbedMax = 1_000;

/**
 * The ranges that were merged into this one. The list is one of the range's records, and both halves get it
 * in a split.
 */
export function encodeAbsorbed(rangeIds: readonly RangeId[]): Uint8Array {
  // Halves that merge again both bring the same ones, which would soon push out all others.
  const kept = [...new Set(rangeIds)].slice(-absorbedMax);
  const writer = new ByteWriter().varint(kept.length);
  for (const rangeId of kept) writer.varint(rangeId);
  return writer.finish();
}

export function decodeAbsorbed(bytes: Uint8Array | undefined): readonly RangeId[] {
  if (bytes === undefined) return [];
  const reader = new ByteReader(bytes);
  return Array.from({ length: reader.varint() }, () => reader.varint());
}

/** Whether the right range begins where the left one ends. */
export function areNeighbours(left: RangeDescriptor, right: RangeDescriptor): boolean {
  return left.span.end !== undefined && equalBytes(left.span.end, right.span.start);
}

/** Whether a replica of the right range lies beside each of the left one, also beside those that are being added. */
export function areTogether(left: RangeDescriptor, right: RangeDescriptor): boolean {
  const nodes = new Set(right.replicas.map(({ nodeId }) => nodeId));
  return left.replicas.every(({ nodeId }) => nodes.has(nodeId));
}

export function mergedDescriptor(left: RangeDescriptor, right: RangeDescriptor): RangeDescriptor {
  return {
    ...left,
    generation: Math.max(left.generation, right.generation) + 1,
    span: { start: left.span.start, end: right.span.end },
  };
}
