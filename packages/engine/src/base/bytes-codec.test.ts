import * as fc from "fast-check";
import { expect, test } from "vitest";
import { ByteReader, MalformedBytes } from "./byte-reader.ts";
import { ByteWriter } from "./byte-writer.ts";
import { keyString } from "./bytes.ts";
import { crc32c } from "./crc32c.ts";
import { compareTimestamps, logicalMax, wallMsMax } from "./hlc.ts";
import { joined, pieceBytesMin, piecesLength } from "./pieces.ts";

const timestamp = fc.record({
  wallMs: fc.oneof(fc.integer({ min: 0, max: wallMsMax }), fc.constant(wallMsMax)),
  logical: fc.oneof(fc.nat(logicalMax), fc.constant(logicalMax)),
});

const field = fc.oneof(
  fc.record({ kind: fc.constant("u8" as const), value: fc.nat(255) }),
  fc.record({ kind: fc.constant("u16" as const), value: fc.nat(65_535) }),
  fc.record({ kind: fc.constant("u32" as const), value: fc.nat(2 ** 32 - 1) }),
  fc.record({
    kind: fc.constant("varint" as const),
    value: fc.oneof(fc.maxSafeNat(), fc.nat(300)),
  }),
  fc.record({
    kind: fc.constant("signedVarint" as const),
    value: fc.integer({ min: -(2 ** 52), max: 2 ** 52 - 1 }),
  }),
  fc.record({ kind: fc.constant("f64" as const), value: fc.double() }),
  fc.record({ kind: fc.constant("boolean" as const), value: fc.boolean() }),
  fc.record({
    kind: fc.constant("i64" as const),
    value: fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }),
  }),
  fc.record({
    kind: fc.constant("u64" as const),
    value: fc.bigInt({ min: 0n, max: 2n ** 64n - 1n }),
  }),
  fc.record({
    kind: fc.constant("string" as const),
    value: fc.string({ unit: "binary", maxLength: 400 }),
  }),
  fc.record({ kind: fc.constant("timestamp" as const), value: timestamp }),
);

test("megabytes that were finished stay as they are when the writer is used again", () => {
  const writer = new ByteWriter();
  const long = "x".repeat(1_000_000);
  const first = writer.string(long).finish();
  const second = writer.reset().u8(7).string("short").finish();
  const third = writer.reset().string(long.replaceAll("x", "y")).u8(9).finish();
  expect(new ByteReader(first).string()).toBe(long);
  expect(second).toEqual(Buffer.from("\x07\x05short"));
  expect(third.at(-1)).toBe(9);
  expect(third.length).toBe(first.length + 1);
});

test("long byte strings that are kept are not copied, and stand where they were written", () => {
  const long = Buffer.alloc(pieceBytesMin, 7);
  const write = (writer: ByteWriter, keeps: boolean): number => {
    const bytes = (value: Uint8Array) => (keeps ? writer.keepBytes(value) : writer.bytes(value));
    writer.u32(0).string("before");
    bytes(long);
    const place = writer.reserveU32();
    bytes(Buffer.from("short"));
    bytes(long).u8(9);
    writer.setU32(0, 1).setU32(place, 2);
    return place;
  };
  const plain = new ByteWriter();
  const keeping = new ByteWriter();
  const place = write(plain, false);
  for (let time = 0; time < 2; time++) {
    expect(write(keeping.reset(), true)).toBe(place);
    expect(keeping.length).toBe(plain.length);
    const pieces = keeping.pieces();
    expect(Array.isArray(pieces) && pieces.includes(long)).toBe(true);
    expect(piecesLength(pieces)).toBe(plain.length);
    for (const from of [0, 3, place, place + 1]) {
      expect(plain.view().subarray(from)).toSatisfy(isSameAs(joined(keeping.pieces(from))));
    }
    expect(keeping.finish()).toSatisfy(isSameAs(plain.view()));
  }
});

/** To compare long byte strings item by item takes seconds. */
function isSameAs(expected: Uint8Array): (bytes: Uint8Array) => boolean {
  return (bytes) => Buffer.from(expected).equals(bytes);
}

test("what was written is read back, and the buffer may be used again", async () => {
  const writer = new ByteWriter(1);
  await fc.assert(
    fc.property(fc.array(field), (fields) => {
      writer.reset();
      for (const { kind, value } of fields) (writer[kind] as (v: unknown) => void)(value);
      const bytes = writer.finish();
      writer.reset().u32(0xffffffff).u32(0xffffffff);
      const reader = new ByteReader(bytes);
      for (const { kind, value } of fields) expect(reader[kind]()).toEqual(value);
      reader.expectEnd();
    }),
  );
});

test("every cut of a message is refused as malformed", () => {
  const bytes = new ByteWriter()
    .varint(300)
    .string("héllo")
    .bytes(Buffer.alloc(200))
    .u32(7)
    .finish();
  for (let length = 0; length < bytes.length; length++) {
    const reader = new ByteReader(bytes.subarray(0, length));
    expect(() => [reader.varint(), reader.string(), reader.bytes(), reader.u32()]).toThrow(
      MalformedBytes,
    );
  }
});

test("a varint that is too long or too large is refused", () => {
  const tooLong = Buffer.from([...Array<number>(9).fill(0x80), 1]);
  expect(() => new ByteReader(tooLong).varint()).toThrow(MalformedBytes);
  expect(() => new ByteReader(Buffer.from("ffffffffffffff1f", "hex")).varint()).toThrow(
    MalformedBytes,
  );
});

test("encoded timestamps order like timestamps", async () => {
  await fc.assert(
    fc.property(timestamp, timestamp, (a, b) => {
      const encoded = [a, b].map((t) => new ByteWriter().timestamp(t).finish());
      const order = Buffer.compare(encoded[0] ?? Buffer.alloc(0), encoded[1] ?? Buffer.alloc(0));
      expect(order).toBe(Math.sign(compareTimestamps(a, b)));
    }),
  );
});

test("CRC-32C agrees with the published values and with the bitwise definition", async () => {
  // RFC 3720, appendix B.4, and the usual check value.
  expect(crc32c(Buffer.from("123456789"))).toBe(0xe3069283);
  expect(crc32c(Buffer.alloc(32))).toBe(0x8a9136aa);
  expect(crc32c(Buffer.alloc(32, 0xff))).toBe(0x62a8ab43);
  const bitwise = (bytes: Uint8Array) => {
    let crc = 0xffffffff;
    for (const byte of bytes) {
      crc ^= byte;
      for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ 0x82f63b78 : crc >>> 1;
    }
    return ~crc >>> 0;
  };
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 100 }), fc.nat(100), (bytes, cut) => {
      expect(crc32c(bytes)).toBe(bitwise(bytes));
      const at = Math.min(cut, bytes.length);
      expect(crc32c(bytes, at, bytes.length, crc32c(bytes, 0, at))).toBe(bitwise(bytes));
    }),
  );
});

test("keys and texts on both sides of the length that is read without Buffer", async () => {
  const bytes = fc.uint8Array({ maxLength: 80, size: "max" });
  const text = fc.string({
    unit: fc.constantFrom("a", "b", "c", "\0", "\x7f"),
    maxLength: 30,
    size: "max",
  });
  await fc.assert(
    fc.property(bytes, text, fc.constantFrom("", "\x80", "é", "€"), (key, ascii, last) => {
      expect(keyString(key)).toBe(Buffer.from(key).toString("latin1"));
      expect(keyString(Buffer.from(key))).toBe(keyString(key));
      const written = new ByteWriter().string(ascii + last).finish();
      expect(new ByteReader(written).string()).toBe(ascii + last);
    }),
  );
});
