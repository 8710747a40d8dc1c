import { ByteReader, MalformedBytes } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import { isBefore, maxTimestamp, zeroTimestamp, type Timestamp } from "#base/hlc.ts";
import type { NodeId, ReplicaId } from "#base/ids.ts";

/**
 * The right to serve a range. A leader proposes a lease as the first command of its term, and serves once
 * that is applied. The lease lasts until the leader loses the support of a quorum of stores.
 *
 * - `sequence` is the leader's term, so it grows from lease to lease. When a command is applied under a later
 *   lease than the one it was proposed under, it does nothing.
 * - `start` is the holder's clock when it proposed the lease. It is above every timestamp that earlier
 *   holders served, and nothing is written at or below it under this lease.
 */
export interface Lease {
  readonly sequence: number;
  readonly replicaId: ReplicaId;
  readonly nodeId: NodeId;
  readonly start: Timestamp;
}

/** The state of a range before its first lease. */
export const noLease: Lease = {
  sequence: 0,
  replicaId: 0,
  nodeId: 0,
  start: zeroTimestamp,
};

/** A set of voters that decides by majority; a joint configuration has two. */
export type VoterSet = readonly ReplicaId[];

/**
 * The first time at which fewer than a quorum support the leader: the quorum-th largest of the granted times.
 * The leader always supports itself. A joint configuration needs both majorities, so the earlier time counts.
 * An empty set is ignored.
 */
export function leaseExpiration(
  self: ReplicaId,
  voterSets: readonly VoterSet[],
  supportedUntil: (peer: ReplicaId) => Timestamp | undefined,
): Timestamp {
  let expiration = maxTimestamp;
  for (const voters of voterSets) {
    if (voters.length === 0) continue;
    const instants = voters.map((peer) =>
      peer === self ? maxTimestamp : (supportedUntil(peer) ?? zeroTimestamp),
    );
    const instant = latestOfMajority(instants);
    if (isBefore(instant, expiration)) expiration = instant;
  }
  return expiration;
}

/** A seldom used range needs this for each request, and a sort of three items takes longer than nine comparisons. */
function latestOfMajority(instants: readonly Timestamp[]): Timestamp {
  let latest = zeroTimestamp;
  for (const instant of instants) {
    let count = 0;
    for (const other of instants) if (!isBefore(other, instant)) count++;
    if (2 * count > instants.length && isBefore(latest, instant)) latest = instant;
  }
  return latest;
}

const formatVersion = 1;

export function encodeLease(lease: Lease): Uint8Array {
  return new ByteWriter()
    .u8(formatVersion)
    .varint(lease.sequence)
    .varint(lease.replicaId)
    .varint(lease.nodeId)
    .timestamp(lease.start)
    .finish();
}

export function decodeLease(bytes: Uint8Array): Lease {
  const reader = new ByteReader(bytes);
  const version = reader.u8();
  if (version !== formatVersion) throw new MalformedBytes(`lease format ${version}`);
  const lease: Lease = {
    sequence: reader.varint(),
    replicaId: reader.varint(),
    nodeId: reader.varint(),
    start: reader.timestamp(),
  };
  reader.expectEnd();
  return lease;
}
