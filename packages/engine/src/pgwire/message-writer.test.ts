import { expect, test } from "vitest";
import { MessageWriter } from "./message-writer.ts";

test("a message that would pass a gigabyte gets 54000, and leaves none of its bytes", () => {
  const writer = new MessageWriter();
  writer.bare(0x31);
  writer.begin(0x44);
  // The system gives it no memory until it is written to.
  const value = new Uint8Array(2 ** 30);
  expect(() => writer.bytes(value)).toThrow(expect.objectContaining({ code: "54000" }));
  writer.bare(0x32);
  expect(Buffer.from(writer.take()).toString("latin1")).toBe("1\0\0\0\x042\0\0\0\x04");
});

test("a long text takes little more room than its bytes", () => {
  const writer = new MessageWriter();
  const text = `${"x".repeat(1_000_000)}é`;
  writer.begin(0x44);
  writer.textValue(text);
  writer.end();
  const taken = writer.take();
  expect(Buffer.from(taken.subarray(9)).toString()).toBe(text);
  expect(taken.buffer.byteLength).toBeLessThan(1_100_000);
});
