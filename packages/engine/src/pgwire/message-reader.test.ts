import { expect, test } from "vitest";
import { MessageReader } from "./message-reader.ts";

const execute = "E\0\0\0\x09\0\0\0\0\0";
const close = "C\0\0\0\x07Sa\0";
const flush = "H\0\0\0\x04";
const sync = "S\0\0\0\x04";
const passedOver = new Set([close, flush].map((message) => message.charCodeAt(0)));

test.each([
  ["right behind", sync, "S"],
  ["behind those that are passed over", close + flush + sync, "S"],
  ["not behind another", flush + execute + sync, "E"],
  ["not where nothing has come", "", "\0"],
  ["not behind a length that is cut off", close.slice(0, 3), "\0"],
  ["not inside a message that is cut off", close.slice(0, 6), "\0"],
])("the next message is seen %s", (_, following, type) => {
  const reader = new MessageReader({ messageBytesMax: 1_000 });
  reader.push(Buffer.from(execute + following, "latin1"));
  expect(reader.next()).toBe("message");
  expect(String.fromCharCode(reader.nextTypeBehind(passedOver))).toBe(type);
});
