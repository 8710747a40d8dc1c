import { MalformedBytes, type ByteReader } from "#base/byte-reader.ts";
import type { ByteWriter } from "#base/byte-writer.ts";
import type { LockGrace, LockPick, LockRequest } from "#range/range-requests.ts";
import type { LockedResponse } from "#range/range-responses.ts";
import { readOwner, readStrength, writeOwner, writeStrength } from "#range/lock-owner.ts";
import { readIds, readReaderIds, writeIds, writeReaderIds } from "./transaction-codec.ts";

/** Requests for row locks, and their answers, in bytes. */

/** `look` is sent since cluster version 17. `pick` stands for a look with one, since version 18. `grace` is sent since version 19, and `reclaim` since 20. */
const conflicts = ["wait", "fail", "skip", "look", "pick", "grace", "reclaim"] as const;

export function writeLockRequest(writer: ByteWriter, request: LockRequest): void {
  writeOwner(writer, request.owner);
  writeStrength(writer, request.strength);
  writer.varint(request.savepoints);
  const { pick, grace } = request;
  writer.u8(conflicts.indexOf(pick === undefined ? request.conflict : "pick"));
  if (pick !== undefined) {
    writer.varint(pick.count).boolean(pick.unchangedSince !== undefined);
    if (pick.unchangedSince !== undefined) writer.timestamp(pick.unchangedSince);
  }
  if (grace !== undefined) writeIds(writer.boolean(grace.failsAll), grace.admitted);
  if (request.conflict === "reclaim") {
    const { sinceMs = [] } = request;
    writer.varint(sinceMs.length);
    for (const each of sinceMs) writer.varint(each);
  }
  writer.varint(request.waitMs);
  writeReaderIds(writer, request.ended, request.mayShorten);
  writeKeys(writer, request.keys);
}

export function readLockRequest(reader: ByteReader): LockRequest {
  const owner = readOwner(reader);
  const strength = readStrength(reader);
  const savepoints = reader.varint();
  const conflict = conflicts[reader.u8()];
  if (conflict === undefined) throw new MalformedBytes("what to do about a lock");
  const pick = conflict === "pick" ? readPick(reader) : undefined;
  const grace = conflict === "grace" ? readGrace(reader) : undefined;
  const sinceMs = conflict === "reclaim" ? readTimes(reader) : undefined;
  const waitMs = reader.varint();
  const { ids: ended, shortening } = readReaderIds(reader);
  const keys = readKeys(reader);
  return {
    kind: "lock",
    owner,
    strength,
    savepoints,
    conflict: conflict === "pick" ? "look" : conflict,
    pick,
    grace,
    sinceMs,
    waitMs,
    ended,
    keys,
    ...shortening,
  };
}

function readTimes(reader: ByteReader): readonly number[] {
  const times: number[] = [];
  for (let count = reader.varint(); count > 0; count--) times.push(reader.varint());
  return times;
}

function readGrace(reader: ByteReader): LockGrace {
  return { failsAll: reader.boolean(), admitted: readIds(reader) };
}

function readPick(reader: ByteReader): LockPick {
  const count = reader.varint();
  return { count, unchangedSince: reader.boolean() ? reader.timestamp() : undefined };
}

export function writeLocked(writer: ByteWriter, response: LockedResponse): void {
  writer.timestamp(response.timestamp).boolean(response.isCertain).timestamp(response.writtenAt);
  writer.varint(response.skipped.length);
  for (const place of response.skipped) writer.varint(place);
}

export function readLocked(reader: ByteReader): Omit<LockedResponse, "kind" | "values"> {
  const timestamp = reader.timestamp();
  const isCertain = reader.boolean();
  const writtenAt = reader.timestamp();
  const skipped: number[] = [];
  for (let count = reader.varint(); count > 0; count--) skipped.push(reader.varint());
  return { timestamp, isCertain, writtenAt, skipped };
}

export function writeKeys(writer: ByteWriter, keys: readonly Uint8Array[]): void {
  writer.varint(keys.length);
  for (const key of keys) writer.bytes(key);
}

export function readKeys(reader: ByteReader): readonly Uint8Array[] {
  const keys: Uint8Array[] = [];
  for (let count = reader.varint(); count > 0; count--) keys.push(reader.bytes());
  return keys;
}
