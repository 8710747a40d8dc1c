import { ByteReader, MalformedBytes } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import { compareTimestamps, type Timestamp } from "#base/hlc.ts";
import { tableIdOf } from "#base/keys.ts";
import { EncodedWrites } from "#range/encoded-writes.ts";
import { PagedWrites, type WritesSince } from "#range/paged-writes.ts";
import type { CommitRequest, CommitWrite, PrewriteWrites } from "#range/range-requests.ts";
import { readOptionalBytes, writeOptionalBytes } from "./codec-parts.ts";

/*
 * Writes travel as a count, and for each its flags, its time to check if it has one, its key and its value. The last two
 * are the bytes that EncodedWrites has, so many small ones are copied without an object for each. Sender and receiver each choose that by themselves.
 */

const mustBeAbsentBit = 1;
const sinceBit = 2;

/** Fewer gain nothing. */
const encodedCountMin = 64;
/** A commit of fewer is evaluated in one turn, and the next writers may build on it. */
const pagedCountMin = 1_024;
/** On average. Longer values are sent without a copy. */
export const encodedWriteBytesMax = 512;
/** Writes that share their time to check, on average. */
const pageWritesMin = 32;

type CommitWrites = Pick<CommitRequest, "writes" | "paged">;

export function writeCommitWrites(writer: ByteWriter, { writes, paged }: CommitWrites): void {
  writer.varint((paged ?? writes).length);
  if (paged === undefined) writeList(writer, writes);
  else for (const page of paged.pages) writePage(writer, page);
}

export function readCommitWrites(reader: ByteReader): CommitWrites {
  const count = reader.varint();
  const pages = count < pagedCountMin ? undefined : peekPages(reader, count, count / pageWritesMin);
  const first = pages?.[0]?.writes.at(0);
  if (pages === undefined || first === undefined || tableIdOf(first.key) === undefined) {
    return { writes: readList(reader, count) };
  }
  reader.skip(reader.remaining);
  const paged = new PagedWrites(pages);
  return { writes: paged.samples(), paged };
}

export function writeManyWrites(writer: ByteWriter, writes: PrewriteWrites): void {
  writer.varint(writes.length);
  if (!("run" in writes)) writeList(writer, writes);
  else if (!areManyAndSmall(writes.length, writes.run.encodedBytes))
    writeList(writer, writes.list());
  else writePage(writer, { writes, since: undefined });
}

export function readManyWrites(reader: ByteReader): PrewriteWrites {
  const count = reader.varint();
  // The encoded writes of a prewrite have no times of their own.
  const hasSince = ((reader.source[reader.offset] ?? 0) & sinceBit) !== 0;
  const page = hasSince ? undefined : peekPages(reader, count, 1)?.[0];
  if (page === undefined) return readList(reader, count);
  reader.skip(reader.remaining);
  return page.writes;
}

function writeList(writer: ByteWriter, writes: readonly CommitWrite[]): void {
  for (const { key, value, mustBeAbsent, since } of writes) {
    writeChecks(writer, mustBeAbsent, since);
    writer.bytes(key);
    writeOptionalBytes(writer, value);
  }
}

function writePage(writer: ByteWriter, { writes, since }: WritesSince): void {
  const { run } = writes;
  const { source } = run;
  for (let at = 0; at < run.count; at++) {
    const [keyStart, valueStart] = [run.keyStart(at), run.valueStart(at)];
    const keyLength = run.keyLength(at);
    const end = valueStart === 0 ? keyStart + keyLength + 1 : valueStart + run.valueLength(at);
    writeChecks(writer, writes.mustBeAbsent(at), since);
    writer.varint(keyLength).rawPart(source, keyStart, end);
  }
}

function writeChecks(
  writer: ByteWriter,
  mustBeAbsent: boolean,
  since: Timestamp | undefined,
): void {
  writer.u8((mustBeAbsent ? mustBeAbsentBit : 0) | (since === undefined ? 0 : sinceBit));
  if (since !== undefined) writer.timestamp(since);
}

function readList(reader: ByteReader, count: number): readonly CommitWrite[] {
  const writes: CommitWrite[] = [];
  while (writes.length < count) {
    const flags = reader.u8();
    const since = readSince(reader, flags);
    const mustBeAbsent = (flags & mustBeAbsentBit) !== 0;
    const key = reader.bytes();
    writes.push({ key, value: readOptionalBytes(reader), mustBeAbsent, since });
  }
  return writes;
}

/** Leaves the reader where it is. Undefined unless the writes are many and small, end their request, and fit into so many pages. */
function peekPages(
  request: ByteReader,
  count: number,
  pagesMax: number,
): readonly WritesSince[] | undefined {
  if (count > request.remaining || !areManyAndSmall(count, request.remaining)) return undefined;
  const { source } = request;
  const reader = new ByteReader(source, request.offset);
  const writer = new ByteWriter(reader.remaining);
  const absences = new Uint8Array(count);
  const starts: { readonly at: number; readonly since: Timestamp | undefined }[] = [];
  let sinceBefore: Timestamp | undefined;
  for (let at = 0; at < count; at++) {
    const flags = reader.u8();
    const since = readSince(reader, flags);
    const beginsPage = at === 0 || !isSameTime(since, sinceBefore);
    if (beginsPage && starts.push({ at, since }) > pagesMax) return undefined;
    sinceBefore = since;
    absences[at] = flags & mustBeAbsentBit;
    const start = reader.offset;
    reader.skip(reader.varint());
    reader.skip(Math.max(0, reader.varint() - 1));
    writer.rawPart(source, start, reader.offset);
  }
  if (reader.remaining > 0) return undefined;
  const all = EncodedWrites.read(writer.view(), absences);
  return starts.map(({ at, since }, page) => ({
    writes: all.slice(at, starts[page + 1]?.at),
    since,
  }));
}

function readSince(reader: ByteReader, flags: number): Timestamp | undefined {
  if (flags > (mustBeAbsentBit | sinceBit)) throw new MalformedBytes("what is said of a write");
  return (flags & sinceBit) === 0 ? undefined : reader.timestamp();
}

function isSameTime(one: Timestamp | undefined, other: Timestamp | undefined): boolean {
  if (one === undefined || other === undefined) return one === other;
  return compareTimestamps(one, other) === 0;
}

function areManyAndSmall(count: number, bytes: number): boolean {
  return count >= encodedCountMin && bytes <= count * encodedWriteBytesMax;
}
