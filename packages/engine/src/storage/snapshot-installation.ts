import { ByteReader } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import { assert } from "#base/assert.ts";
import { keyAfter, keyString } from "#base/bytes.ts";
import { laterTimestamp, zeroTimestamp, type Timestamp } from "#base/hlc.ts";
import type { RangeId, Span } from "#base/ids.ts";
import { KeyWriter } from "#base/key-encoding.ts";
import { wholeSpan } from "#base/keys.ts";
import type { Disk, Runtime } from "#runtime/ports.ts";
import { putFlushedTimestamp, readFlushedTimestamp } from "./flushed-timestamp.ts";
import type { OrderedBatch, OrderedReader } from "./ordered-store.ts";
import type { PackedStore } from "./packed-store.ts";
import {
  newRangeRecord,
  putApplied,
  putState,
  rangeRecordSpan,
  type RangeRecord,
} from "./range-records.ts";
import { isDiskFull, repeatUntilItFits } from "./room.ts";
import { RowPacker } from "./row-packer.ts";
import { readChunk, snapshotTables, stagedChunkKey, tableRange } from "./snapshot-chunk.ts";
import type { RangeStateWrite } from "./store.ts";
import {
  cutBound,
  isNewestTombstone,
  lostRows,
  newestValueBytes,
  readTimestamp,
} from "./version-codec.ts";

/** A completely staged snapshot that is being moved into the tables. */
export interface Installation {
  readonly rangeId: RangeId;
  readonly span: Span;
  readonly appliedIndex: number;
  readonly state: readonly RangeStateWrite[];
  readonly chunkCount: number;
}

const formatVersion = 1;
const keyPrefix = Buffer.from("installation ");

/** Rows removed in one write. */
const removedRowsMax = 4_000;

/** The record from which on the snapshot is the range's state, whatever happens to the process. */
export function putInstallation(batch: OrderedBatch, installation: Installation): void {
  const { rangeId, span, appliedIndex, state, chunkCount } = installation;
  const writer = new ByteWriter().u8(formatVersion).varint(rangeId).bytes(span.start);
  writer.boolean(span.end !== undefined).bytes(span.end ?? new Uint8Array(0));
  writer.varint(appliedIndex).varint(chunkCount).varint(state.length);
  for (const { name, value } of state) {
    assert(value !== undefined, "a snapshot removes no records");
    writer.string(name).bytes(value);
  }
  batch.put("node", installationKey(rangeId), writer.finish());
}

/** Carries through the installations that a crash cut short, and drops the chunks of snapshots that never became whole. */
export async function finishInstallations(
  runtime: Pick<Runtime, "clock" | "log">,
  disk: Disk,
  backend: PackedStore,
): Promise<void> {
  for (const installation of readInstallations(backend)) {
    runtime.log.info("carrying through the installation of a snapshot", {
      rangeId: installation.rangeId,
    });
    await repeatUntilItFits(runtime, disk, "a snapshot", () =>
      runInstallation(backend, installation),
    );
  }
  await dropStagedChunks(backend);
}

/** No installation may need them. On a full disk they may stay, until the next snapshot begins or the node starts again. */
export async function dropStagedChunks(backend: PackedStore): Promise<void> {
  const keys: Uint8Array[] = [];
  backend.scan("staging", wholeSpan, (key) => {
    keys.push(Buffer.from(key));
    return true;
  });
  if (keys.length === 0) return;
  try {
    await backend.write((batch) => {
      for (const key of keys) batch.remove("staging", key);
    });
  } catch (error) {
    if (!isDiskFull(error)) throw error;
  }
}

function readInstallations(reader: OrderedReader): readonly Installation[] {
  const found: Installation[] = [];
  const end = Buffer.concat([keyPrefix, Buffer.from([0xff])]);
  reader.scan("node", { start: keyPrefix, end }, (_key, value) => {
    const fields = new ByteReader(Buffer.from(value));
    fields.u8();
    const rangeId = fields.varint();
    const start = fields.bytes();
    const hasEnd = fields.boolean();
    const endKey = fields.bytes();
    const appliedIndex = fields.varint();
    const chunkCount = fields.varint();
    const state = Array.from({ length: fields.varint() }, () => ({
      name: fields.string(),
      value: fields.bytes(),
    }));
    const span = { start, end: hasEnd ? endKey : undefined };
    found.push({ rangeId, span, appliedIndex, state, chunkCount });
    return true;
  });
  return found;
}

/** Puts the staged chunks in the place of the span. May be run again from the start, after a crash or on a full disk. */
export async function runInstallation(
  backend: PackedStore,
  installation: Installation,
): Promise<{ readonly record: RangeRecord; readonly maxTimestamp: Timestamp }> {
  const { rangeId, span, appliedIndex, state, chunkCount } = installation;
  await backend.removePacked(span);
  for (const table of [...snapshotTables, "run"] as const) {
    let range = tableRange(table, span);
    for (;;) {
      const keys: Uint8Array[] = [];
      backend.scan(table, range, (key, row) => {
        // A pack may have been damaged since. It has no rows to remove, and each scan would meet it again.
        if (row !== lostRows) keys.push(Buffer.from(key));
        return keys.length < removedRowsMax;
      });
      const last = keys.at(-1);
      if (last === undefined) break;
      await backend.write((batch) => {
        for (const key of keys) batch.remove(table, key);
      });
      range = { start: keyAfter(last), end: range.end };
    }
  }

  // Packs that reach in from the neighbours have no rows here any more, but they keep their spans.
  const left = backend.packFrom(cutBound(span.start));
  const right = span.end === undefined ? undefined : backend.packFrom(cutBound(span.end));
  const taken = [left, right].flatMap((pack) => pack ?? []);
  const isFree = (key: Uint8Array): boolean => {
    if (taken.length === 0) return true;
    const name = keyString(key);
    return taken.every(({ start, end }) => name < start || name >= end);
  };
  const record = newRangeRecord();
  let maxTimestamp = zeroTimestamp;
  let liveKeys = 0;
  let liveBytes = 0;
  for (let number = 0; number < chunkCount; number++) {
    const staged = backend.get("staging", stagedChunkKey(rangeId, number));
    assert(staged !== undefined, "chunk % of a snapshot is not staged", number);
    const chunk = Buffer.from(staged);
    const before = { liveKeys, liveBytes };
    await backend.write((batch) => {
      // The store may fill a batch twice.
      ({ liveKeys, liveBytes } = before);
      const packer = new RowPacker(batch, backend.packRowsMin);
      readChunk(chunk, (table, key, row) => {
        if (table !== "newest") return batch.put(table, key, row);
        if (isFree(key)) packer.put(key, row);
        else batch.put(table, key, row);
        maxTimestamp = laterTimestamp(maxTimestamp, readTimestamp(row));
        if (isNewestTombstone(row)) return;
        liveKeys++;
        liveBytes += key.length + newestValueBytes(row);
      });
      packer.finish();
    });
  }
  record.appliedIndex = appliedIndex;
  record.durableAppliedIndex = appliedIndex;
  record.partialIndex = appliedIndex;
  record.statistics = { liveKeys, liveBytes };
  for (const { name, value } of state) if (value !== undefined) record.state.set(name, value);

  const oldRecords: Uint8Array[] = [];
  backend.scan("range", rangeRecordSpan(rangeId), (key) => {
    oldRecords.push(Buffer.from(key));
    return true;
  });
  await backend.write((batch) => {
    for (const key of oldRecords) batch.remove("range", key);
    putApplied(batch, rangeId, record);
    for (const write of state) putState(batch, rangeId, write);
    for (let number = 0; number < chunkCount; number++) {
      batch.remove("staging", stagedChunkKey(rangeId, number));
    }
    batch.remove("node", installationKey(rangeId));
    // After a crash, the store must not take these versions for older than they are.
    putFlushedTimestamp(batch, laterTimestamp(readFlushedTimestamp(backend), maxTimestamp));
  });
  return { record, maxTimestamp };
}

function installationKey(rangeId: RangeId): Uint8Array {
  return new KeyWriter().raw(keyPrefix).id(rangeId).finish();
}
