import * as fc from "fast-check";
import { expect, test } from "vitest";
import { textOfUtf8 } from "./utf8-text.ts";

/** Those at which the rules of UTF-8 change. */
const edges = [
  0x00, 0x7f, 0x80, 0x8f, 0x90, 0x9f, 0xa0, 0xbf, 0xc0, 0xc1, 0xc2, 0xdf, 0xe0, 0xed, 0xef, 0xf0,
  0xf4, 0xf5, 0xf8, 0xff,
];

test("any four such bytes are read as the runtime reads them, and none behind the end is", () => {
  const wrong: string[] = [];
  const bytes = Buffer.alloc(4);
  for (let number = 0; number < edges.length ** 4; number++) {
    for (let at = 0; at < 4; at++)
      bytes[at] = edges[Math.floor(number / edges.length ** at) % edges.length] ?? 0;
    for (let end = 0; end <= 4; end++) {
      if (textOfUtf8(bytes, 0, end) !== bytes.toString("utf8", 0, end))
        wrong.push(bytes.toString("hex", 0, end));
    }
  }
  expect(wrong).toEqual([]);
});

test("so is any part of a text, also one that begins with a byte order mark or ends inside a character", async () => {
  const part = fc.oneof(fc.string({ unit: "binary" }), fc.string());
  const times = fc.constantFrom(1, 20, 300);
  const cut = fc.integer({ min: 0, max: 3 });
  await fc.assert(
    fc.property(part, times, cut, cut, (text, count, start, short) => {
      const bytes = Buffer.from(`\ufeff${text.repeat(count)}`);
      const end = Math.max(start, bytes.length - short);
      expect(textOfUtf8(bytes, start, end)).toBe(bytes.toString("utf8", start, end));
    }),
    { numRuns: 500 },
  );
});
