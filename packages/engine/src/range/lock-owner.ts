import { MalformedBytes, type ByteReader } from "#base/byte-reader.ts";
import type { ByteWriter } from "#base/byte-writer.ts";
import type { NodeId, RangeId } from "#base/ids.ts";
import { transactionIdBytes, type TransactionId } from "#storage/intent.ts";

/**
 * PostgreSQL's lock strengths, from the weakest to the strongest; table 13.3 of its manual shows which
 * conflict. `table` locks a whole table: others that want to write or lock any row of it wait. Several transactions may
 * have `tableShare` of a table, which makes the same others wait.
 */
export type LockStrength = "keyShare" | "share" | "noKeyUpdate" | "update" | "table" | "tableShare";

export function isTableLock(strength: LockStrength): boolean {
  return strength === "table" || strength === "tableShare";
}

/** Who holds a lock or waits for one: a transaction, and where its client is. */
export interface LockOwner {
  readonly transactionId: TransactionId;
  /** The node where the client is connected. */
  readonly nodeId: NodeId;
  /** Number of the session on that node; 0 if the transaction belongs to no session. */
  readonly processId: number;
  /** Application and statement, at most 200 characters; may be empty. */
  readonly label: string;
}

/** A lock that is held or waited for, as operators see it. */
export interface LockRecord {
  readonly rangeId: RangeId;
  readonly key: Uint8Array;
  readonly strength: LockStrength;
  readonly owner: LockOwner;
  readonly isGranted: boolean;
  /** When it was granted, or when the wait began: Unix milliseconds. */
  readonly sinceMs: number;
  /** Place in the queue for the key, from 1; 0 if the lock is granted. */
  readonly queuePlace: number;
}

/** Their places are their numbers in messages. `tableShare` is sent since cluster version 3. */
const strengths = ["keyShare", "share", "noKeyUpdate", "update", "table", "tableShare"] as const;

export function writeStrength(writer: ByteWriter, strength: LockStrength): void {
  writer.u8(strengths.indexOf(strength));
}

export function readStrength(reader: ByteReader): LockStrength {
  const strength = strengths[reader.u8()];
  if (strength === undefined) throw new MalformedBytes("strength of a lock");
  return strength;
}

export function writeOwner(writer: ByteWriter, owner: LockOwner): void {
  const { transactionId, nodeId, processId, label } = owner;
  writer.raw(transactionId).varint(nodeId).varint(processId).string(label);
}

/** Copies the bytes: an owner lives as long as its lock and must not keep the whole request in memory. */
export function readOwner(reader: ByteReader): LockOwner {
  return {
    transactionId: Buffer.from(reader.raw(transactionIdBytes)),
    nodeId: reader.varint(),
    processId: reader.varint(),
    label: reader.string(),
  };
}

export function writeOwners(writer: ByteWriter, owners: readonly LockOwner[]): void {
  writer.varint(owners.length);
  for (const owner of owners) writeOwner(writer, owner);
}

export function readOwners(reader: ByteReader): readonly LockOwner[] {
  const owners: LockOwner[] = [];
  for (let count = reader.varint(); count > 0; count--) owners.push(readOwner(reader));
  return owners;
}
