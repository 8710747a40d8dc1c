import { expect, test } from "vitest";
import { MessageBuffers } from "./message-buffers.ts";

test("memory is lent again only after it has come back, and once", () => {
  const buffers = new MessageBuffers();
  const [first, second] = [buffers.take(100_000), buffers.take(200_000)];
  expect(second.buffer).not.toBe(first.buffer);
  buffers.giveBack(first);
  buffers.giveBack(first);
  const foreign = Buffer.alloc(100_000);
  buffers.giveBack(foreign);
  const [third, fourth] = [buffers.take(300_000), buffers.take(50_000)];
  expect([third.buffer === first.buffer, third.length]).toEqual([true, 300_000]);
  expect([first, second, foreign].some(({ buffer }) => buffer === fourth.buffer)).toBe(false);
});
