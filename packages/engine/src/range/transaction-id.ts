import { assert } from "#base/assert.ts";
import { copyStart } from "#base/bytes.ts";
import { nodeIdMax, type NodeId } from "#base/ids.ts";
import type { Random } from "#runtime/ports.ts";
import { transactionIdBytes, type TransactionId } from "#storage/intent.ts";
import { transactionTagBytes } from "#storage/write-batch.ts";

/** The node that a transaction's client is connected to, in one of its lives: from a start to the next one. */
export interface Coordinator {
  readonly nodeId: NodeId;
  /** Counts the node's starts. */
  readonly incarnation: number;
}

/**
 * `silent`: for so long that its transactions are given up, but it may only be cut off. `ended`: the node has started
 * again, so that life sends nothing more.
 */
export type CoordinatorFate = "present" | "silent" | "ended";

const nodeAt = transactionTagBytes;
const incarnationAt = nodeAt + 2;
const attemptAt = incarnationAt + 4;

/**
 * A new id says who coordinates the transaction, so that others need not wait for one whose node has died:
 * tag (8 random bytes), node (u16), incarnation (u32), attempt (u16, from a random start).
 *
 * Before cluster version 3 all bytes were random. Such an id names no life that a node has ever had, but for
 * one in many millions; others then end a transaction early that would have gone on.
 */
export function newTransactionId(random: Random, coordinator: Coordinator): TransactionId {
  assert(coordinator.nodeId <= nodeIdMax, "a node's number fits the id");
  // From the pool, because the first view of a small buffer of its own has V8 move it. All its bytes are set.
  const id = Buffer.allocUnsafe(transactionIdBytes);
  copyStart(random.bytes(transactionTagBytes), transactionTagBytes, id, 0);
  setLittleEndianAt(id, nodeAt, coordinator.nodeId);
  setLittleEndianAt(id, incarnationAt, coordinator.incarnation);
  setLittleEndianAt(id, incarnationAt + 2, coordinator.incarnation >>> 16);
  setLittleEndianAt(id, attemptAt, littleEndianAt(random.bytes(2), 0));
  return id;
}

/** Locks and versions know the transaction by its tag; intents and the record go by the whole id. */
export function withNewAttempt(id: TransactionId): TransactionId {
  const next = Buffer.from(id);
  // It counts, so that it is never the id of an attempt whose intents are still being removed.
  next.writeUInt16LE((next.readUInt16LE(attemptAt) + 1) % 2 ** 16, attemptAt);
  return next;
}

/**
 * For a transaction that has no intent on its anchor key. The request that commits it may outlive its coordinator, so the end of that
 * must not count as an abort. No node has the number 0, and so no life of it ever ends.
 */
export function withoutCoordinator(id: TransactionId): TransactionId {
  return Buffer.from(id).fill(0, nodeAt, attemptAt);
}

export function coordinatorOf(id: TransactionId): Coordinator {
  return {
    nodeId: littleEndianAt(id, nodeAt),
    incarnation:
      littleEndianAt(id, incarnationAt) + littleEndianAt(id, incarnationAt + 2) * 2 ** 16,
  };
}

/** Reads two bytes. Each wait for a lock asks for them, and to make a DataView takes a call into native code. */
function littleEndianAt(bytes: Uint8Array, at: number): number {
  return (bytes[at] ?? 0) | ((bytes[at + 1] ?? 0) << 8);
}

function setLittleEndianAt(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value;
  bytes[at + 1] = value >>> 8;
}

/** Names a transaction in a map, by its id or its tag. Two bytes a character cost a quarter of a call into native code. */
export function tagName(id: Uint8Array): string {
  assert(id.length >= transactionTagBytes, "a tag has its length");
  return String.fromCharCode(unitAt(id, 0), unitAt(id, 2), unitAt(id, 4), unitAt(id, 6));
}

function unitAt(bytes: Uint8Array, at: number): number {
  return ((bytes[at] ?? 0) << 8) | (bytes[at + 1] ?? 0);
}
