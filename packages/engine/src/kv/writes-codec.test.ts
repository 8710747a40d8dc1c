import { expect, test } from "vitest";
import { ByteReader } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import { catalogKey, indexPrefix } from "#base/keys.ts";
import { listWrites } from "#range/paged-writes.ts";
import { readCommitWrites, writeCommitWrites } from "./writes-codec.ts";

function encode(writes: Parameters<typeof writeCommitWrites>[1]): Buffer {
  const writer = new ByteWriter();
  writeCommitWrites(writer, writes);
  return Buffer.from(writer.finish());
}

test.each([
  { name: "many small ones", isPaged: true },
  { name: "few", count: 1_000, isPaged: false },
  { name: "each with a time of its own", writesPerTime: 1, isPaged: false },
  { name: "one of the catalog", hasCatalog: true, isPaged: false },
  { name: "more behind them", behind: [7], isPaged: false },
])("the writes of a commit are the same as a list and in pages: $name", (given) => {
  const { count = 2_000, writesPerTime = 300, hasCatalog = false, behind = [] } = given;
  const writes = Array.from({ length: count }, (_, at) => {
    const prefix = hasCatalog && at === 0 ? catalogKey(Buffer.of()) : indexPrefix(at >> 9, 1);
    const wallMs = Math.floor(at / writesPerTime);
    return {
      key: Buffer.concat([prefix, Buffer.of(at >> 8, at)]),
      value: at % 7 === 0 ? undefined : Buffer.alloc(at % 150, at),
      mustBeAbsent: at % 3 === 0,
      since: wallMs % 3 === 1 ? undefined : { wallMs, logical: 0 },
    };
  });
  const bytes = encode({ writes });
  const reader = new ByteReader(Buffer.concat([bytes, Buffer.from(behind)]));
  const read = readCommitWrites(reader);
  expect([read.paged !== undefined, reader.remaining]).toEqual([given.isPaged, behind.length]);
  expect(encode(read).equals(bytes)).toBe(true);
  const listed = read.paged?.pages.flatMap(listWrites) ?? read.writes;
  expect(encode({ writes: listed }).equals(bytes)).toBe(true);
});
