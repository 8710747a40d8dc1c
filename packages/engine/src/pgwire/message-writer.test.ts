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

test.each(["begin", "mark", "take"])("a message that was left open is gone at %s", (next) => {
  const writer = new MessageWriter();
  writer.bare(0x31);
  writer.begin(0x53);
  writer.string("half");
  if (next === "begin") writer.bare(0x45);
  if (next === "mark") expect(writer.mark()).toBe(5);
  const expected = next === "begin" ? "1\0\0\0\x04E\0\0\0\x04" : "1\0\0\0\x04";
  expect(Buffer.from(writer.take()).toString("latin1")).toBe(expected);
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
