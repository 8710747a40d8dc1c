import { ByteReader } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import { EncodedWrites } from "#range/encoded-writes.ts";

/*
 * Encoded writes travel as any others do: a count, and for each its flags, its key and its value. Apart from the flags
 * these are the bytes that EncodedWrites has, so many small ones are copied without an object for each.
 */

/** Fewer gain nothing. */
const countMin = 64;
/** On average. Longer values are sent without a copy. */
const writeBytesMax = 512;
/** Flags above this one say more than EncodedWrites can keep. */
const mustBeAbsentFlag = 1;

/** False: nothing is written, and they are to be sent as a list. */
export function writeEncodedWrites(writer: ByteWriter, writes: EncodedWrites): boolean {
  const { run } = writes;
  if (!areManyAndSmall(run.count, run.encodedBytes)) return false;
  writer.varint(run.count);
  const { source } = run;
  for (let at = 0; at < run.count; at++) {
    const [keyStart, valueStart] = [run.keyStart(at), run.valueStart(at)];
    const keyLength = run.keyLength(at);
    const end = valueStart === 0 ? keyStart + keyLength + 1 : valueStart + run.valueLength(at);
    writer.boolean(writes.mustBeAbsent(at)).varint(keyLength).rawPart(source, keyStart, end);
  }
  return true;
}

/**
 * For writes that end their request; `count` is read already. Undefined: nothing more is read, and they are to be read as a
 * list.
 */
export function readEncodedWrites(request: ByteReader, count: number): EncodedWrites | undefined {
  if (count > request.remaining || !areManyAndSmall(count, request.remaining)) return undefined;
  const { source } = request;
  const reader = new ByteReader(source, request.offset);
  const writer = new ByteWriter(reader.remaining);
  const absences = new Uint8Array(count);
  for (let at = 0; at < count; at++) {
    const flags = reader.u8();
    if (flags > mustBeAbsentFlag) return undefined;
    absences[at] = flags;
    const start = reader.offset;
    reader.skip(reader.varint());
    reader.skip(Math.max(0, reader.varint() - 1));
    writer.rawPart(source, start, reader.offset);
  }
  request.skip(reader.offset - request.offset);
  return EncodedWrites.read(writer.view(), absences);
}

function areManyAndSmall(count: number, bytes: number): boolean {
  return count >= countMin && bytes <= count * writeBytesMax;
}
