import { ByteReader, MalformedBytes } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import type { NodeId, RangeId, ReplicaId, Span } from "#base/ids.ts";

/**
 * The role of a replica in its range. `outgoing` and `demoting` occur only during a change of members: an
 * outgoing replica votes for the last time, and a demoting one becomes a learner.
 */
export type ReplicaRole = "voter" | "learner" | "outgoing" | "demoting";

const roles: readonly ReplicaRole[] = ["voter", "learner", "outgoing", "demoting"];

export interface ReplicaDescriptor {
  readonly nodeId: NodeId;
  readonly replicaId: ReplicaId;
  readonly role: ReplicaRole;
}

/**
 * A range: a span of keys, and the replicas that hold it.
 *
 * - `generation` grows with every change of the span or the members. Of two descriptors for one key, the one
 *   with the higher generation is newer.
 * - Replica ids are assigned from `nextReplicaId` and never reused.
 * - Replicas are in the order of their ids; a node has at most one.
 */
export interface RangeDescriptor {
  readonly rangeId: RangeId;
  readonly span: Span;
  readonly generation: number;
  readonly replicas: readonly ReplicaDescriptor[];
  readonly nextReplicaId: ReplicaId;
}

export function replicaOn(
  descriptor: RangeDescriptor,
  nodeId: NodeId,
): ReplicaDescriptor | undefined {
  return descriptor.replicas.find((replica) => replica.nodeId === nodeId);
}

const formatVersion = 1;

/** The id was given out, and its owner is not a member any more. */
export function hasLeft(descriptor: RangeDescriptor, replicaId: ReplicaId): boolean {
  return (
    replicaId < descriptor.nextReplicaId &&
    !descriptor.replicas.some((replica) => replica.replicaId === replicaId)
  );
}

export function writeSpan(writer: ByteWriter, span: Span): void {
  writer.bytes(span.start).boolean(span.end !== undefined);
  if (span.end !== undefined) writer.bytes(span.end);
}

export function readSpan(reader: ByteReader): Span {
  const start = reader.bytes();
  return { start, end: reader.boolean() ? reader.bytes() : undefined };
}

export function writeRangeDescriptor(writer: ByteWriter, descriptor: RangeDescriptor): void {
  writer.u8(formatVersion).varint(descriptor.rangeId);
  writeSpan(writer, descriptor.span);
  writer.varint(descriptor.generation).varint(descriptor.nextReplicaId);
  writer.varint(descriptor.replicas.length);
  for (const { nodeId, replicaId, role } of descriptor.replicas) {
    writer.varint(nodeId).varint(replicaId).u8(roles.indexOf(role));
  }
}

export function readRangeDescriptor(reader: ByteReader): RangeDescriptor {
  const version = reader.u8();
  if (version !== formatVersion) throw new MalformedBytes(`range descriptor format ${version}`);
  const rangeId = reader.varint();
  const span = readSpan(reader);
  const generation = reader.varint();
  const nextReplicaId = reader.varint();
  const replicas: ReplicaDescriptor[] = [];
  for (let count = reader.varint(); count > 0; count--) {
    const nodeId = reader.varint();
    const replicaId = reader.varint();
    const role = roles[reader.u8()];
    if (role === undefined) throw new MalformedBytes("replica role");
    replicas.push({ nodeId, replicaId, role });
  }
  // slice() drops the spare capacity of a grown array; thousands of descriptors are kept.
  return { rangeId, span, generation, replicas: replicas.slice(), nextReplicaId };
}

export function encodeRangeDescriptor(descriptor: RangeDescriptor): Uint8Array {
  const writer = new ByteWriter();
  writeRangeDescriptor(writer, descriptor);
  return writer.finish();
}

export function decodeRangeDescriptor(bytes: Uint8Array): RangeDescriptor {
  const reader = new ByteReader(bytes);
  const descriptor = readRangeDescriptor(reader);
  reader.expectEnd();
  return descriptor;
}
