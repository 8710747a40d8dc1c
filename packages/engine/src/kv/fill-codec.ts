import { MalformedBytes, type ByteReader } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import { FillWrites } from "#range/fill-writes.ts";

/*
 * The writes of a fill travel as any others do: a count, and for each its flags, its key and its value. Apart from the flags
 * these are the bytes that FillWrites has, so many small ones are copied without an object for each.
 */

/** Fewer gain nothing. */
const countMin = 64;
/** Longer values are sent without a copy. */
const bytesMax = 512 * 1024;

/** False: nothing is written, and they are to be sent as a list. */
export function writeManyFills(writer: ByteWriter, writes: FillWrites): boolean {
  const { run } = writes;
  if (run.count < countMin || run.encodedBytes > bytesMax) return false;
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

/** `count` is read already. Undefined: nothing more is read, and they are to be read as a list. */
export function readManyFills(reader: ByteReader, count: number): FillWrites | undefined {
  if (count < countMin || reader.remaining > 2 * bytesMax) return undefined;
  if (count > reader.remaining) throw new MalformedBytes("the number of a fill's writes");
  const { source } = reader;
  const writer = new ByteWriter(reader.remaining);
  const absences = new Uint8Array(count);
  for (let at = 0; at < count; at++) {
    absences[at] = reader.boolean() ? 1 : 0;
    const start = reader.offset;
    reader.skip(reader.varint());
    reader.skip(Math.max(0, reader.varint() - 1));
    writer.rawPart(source, start, reader.offset);
  }
  return FillWrites.read(writer.view(), absences);
}
