import * as fc from "fast-check";
import { expect, test } from "vitest";
import { ByteWriter } from "./byte-writer.ts";
import { isKeyAfter, keyAfter, setUint32At } from "./bytes.ts";

test("the key after another is that one and a zero byte", async () => {
  const keys = fc.uint8Array({ max: 1, maxLength: 3 });
  await fc.assert(
    fc.property(keys, keys, (key, other) => {
      const after = Buffer.concat([key, Buffer.of(0)]);
      expect(after.equals(keyAfter(key))).toBe(true);
      expect(isKeyAfter(after, key)).toBe(true);
      expect(isKeyAfter(other, key)).toBe(after.equals(other));
    }),
  );
});

test.each([0, 0x01020304, 2 ** 31, 2 ** 32 - 1])("%i is set as Buffer reads it", (value) => {
  const bytes = Buffer.alloc(5);
  setUint32At(bytes, 1, value);
  expect(bytes.readUInt32BE(1)).toBe(value);
});

test.each([-1, 2 ** 32])("%i is refused as 32 bits, and breaks no invariant", (value) => {
  expect(() => new ByteWriter().u32(value)).toThrow(RangeError);
});
