import { ByteReader } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import { zeroTimestamp, type Timestamp } from "#base/hlc.ts";
import type { RangeId, ReplicaId } from "#base/ids.ts";
import { configurationOf, type Configuration } from "#raft/configuration.ts";
import { readConfiguration, writeConfiguration } from "#raft/message-codec.ts";
import type { LogPosition } from "#storage/log-entry.ts";
import type { RangeStateWrite, Store } from "#storage/store.ts";
import { decodeFreeze, encodeFreeze, type Freeze } from "./merge.ts";
import { decodeLease, encodeLease, noLease, type Lease } from "./lease.ts";
import {
  decodeRangeDescriptor,
  encodeRangeDescriptor,
  type RangeDescriptor,
  type ReplicaDescriptor,
} from "./range-descriptor.ts";

/**
 * The records that a range keeps about itself, beside its data. Commands change them, so all replicas have
 * the same records at the same applied index.
 */
export interface ReplicaState {
  readonly descriptor: RangeDescriptor;
  readonly configuration: Configuration;
  readonly lease: Lease;
  /** Index of the last command applied under the lease. */
  readonly leaseAppliedIndex: number;
  /** No reads are allowed below this time, because older versions may have been removed. */
  readonly gcThreshold: Timestamp;
  /** While it is set, no replica serves the range: it is about to be merged into another. */
  readonly freeze: Freeze | undefined;
}

const names = {
  descriptor: "descriptor",
  configuration: "configuration",
  lease: "lease",
  leaseAppliedIndex: "leaseAppliedIndex",
  gcThreshold: "gcThreshold",
  freeze: "freeze",
  /** Not replicated: the position of the last snapshot installed here. */
  snapshot: "snapshot",
  /** Not replicated: the highest id of any replica of the range that was removed from this node. */
  removed: "removed",
} as const;

/** Returns undefined if the node has no data of the range. */
export function loadReplicaState(store: Store, rangeId: RangeId): ReplicaState | undefined {
  return replicaStateFrom((name) => store.rangeState(rangeId, name));
}

export function replicaStateFrom(
  read: (name: string) => Uint8Array | undefined,
): ReplicaState | undefined {
  const descriptor = read(names.descriptor);
  const configuration = read(names.configuration);
  if (descriptor === undefined || configuration === undefined) return undefined;
  const lease = read(names.lease);
  const applied = read(names.leaseAppliedIndex);
  const threshold = read(names.gcThreshold);
  const freeze = read(names.freeze);
  return {
    // Copied, because the store reuses its bytes.
    descriptor: decodeRangeDescriptor(Uint8Array.from(descriptor)),
    configuration: readConfiguration(new ByteReader(configuration)),
    lease: lease === undefined ? noLease : decodeLease(lease),
    leaseAppliedIndex: applied === undefined ? 0 : new ByteReader(applied).varint(),
    gcThreshold: threshold === undefined ? zeroTimestamp : new ByteReader(threshold).timestamp(),
    freeze: freeze === undefined ? undefined : decodeFreeze(freeze),
  };
}

export function descriptorWrites(
  descriptor: RangeDescriptor,
  configuration: Configuration,
): readonly RangeStateWrite[] {
  const writer = new ByteWriter();
  writeConfiguration(writer, configuration);
  return [
    { name: names.descriptor, value: encodeRangeDescriptor(descriptor) },
    { name: names.configuration, value: writer.finish() },
  ];
}

/** Commands are counted from the start under each new lease. */
export function leaseWrites(lease: Lease): readonly RangeStateWrite[] {
  return [{ name: names.lease, value: encodeLease(lease) }, ...leaseAppliedIndexWrites(0)];
}

const indexWriter = new ByteWriter(8);

export function leaseAppliedIndexWrites(index: number): readonly RangeStateWrite[] {
  return [{ name: names.leaseAppliedIndex, value: indexWriter.reset().varint(index).finish() }];
}

export function thresholdWrite(threshold: Timestamp): RangeStateWrite {
  return { name: names.gcThreshold, value: new ByteWriter(8).timestamp(threshold).finish() };
}

export function freezeWrite(freeze: Freeze | undefined): RangeStateWrite {
  return { name: names.freeze, value: freeze && encodeFreeze(freeze) };
}

/** The record that lists the ranges merged into this one. */
export const absorbedName = "absorbed";

export function snapshotPositionWrite(position: LogPosition): RangeStateWrite {
  return {
    name: names.snapshot,
    value: new ByteWriter(16).varint(position.index).varint(position.term).finish(),
  };
}

export function snapshotPosition(store: Store, rangeId: RangeId): LogPosition | undefined {
  const value = store.rangeState(rangeId, names.snapshot);
  if (value === undefined) return undefined;
  const reader = new ByteReader(value);
  return { index: reader.varint(), term: reader.varint() };
}

/** Removes the range's own records, except the mark that the replica was removed. */
export function removalWrite(
  store: Store,
  rangeId: RangeId,
  replicaId: ReplicaId,
): readonly RangeStateWrite[] {
  return [
    ...store
      .rangeStateNames(rangeId, "")
      .filter((name) => name !== names.removed)
      .map((name) => ({ name, value: undefined })),
    removalMark(replicaId),
  ];
}

/** While the range's other records still exist, this mark means that the removal is in progress. */
export function removalMark(replicaId: ReplicaId): RangeStateWrite {
  return { name: names.removed, value: new ByteWriter(8).varint(replicaId).finish() };
}

/** Whether a replica with this id, or a higher one, was removed from this node. */
export function isRemoved(store: Store, rangeId: RangeId, replicaId: ReplicaId): boolean {
  const value = store.rangeState(rangeId, names.removed);
  return value !== undefined && new ByteReader(value).varint() >= replicaId;
}

/**
 * The descriptor with the roles of the Raft configuration. Drops replicas that are no longer in the
 * configuration.
 */
export function withRoles(
  descriptor: RangeDescriptor,
  configuration: Configuration,
): RangeDescriptor {
  const replicas: ReplicaDescriptor[] = [];
  for (const { nodeId, replicaId } of descriptor.replicas) {
    const role = roleIn(configuration, replicaId);
    if (role !== undefined) replicas.push({ nodeId, replicaId, role });
  }
  return { ...descriptor, replicas };
}

function roleIn(configuration: Configuration, peer: number): ReplicaDescriptor["role"] | undefined {
  if (configuration.voters.includes(peer)) return "voter";
  if (configuration.learnersNext.includes(peer)) return "demoting";
  if (configuration.votersOutgoing.includes(peer)) return "outgoing";
  return configuration.learners.includes(peer) ? "learner" : undefined;
}

export const emptyConfiguration: Configuration = configurationOf({ voters: [] });
