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

const data = (body: string) => `d\0\0\0${String.fromCharCode(4 + body.length)}${body}`;

test.each([
  ["all that have come", data("b") + data("") + data("cd"), "abcd", "none"],
  ["up to another type", data("b") + sync + data("c"), "ab", "message"],
  ["up to one that is cut off", data("b") + data("cd").slice(0, -1), "ab", "none"],
  ["up to the limit", data("bcd") + data("efg"), "abcd", "message"],
  ["up to one that is too long", data("bcde"), "a", "tooLong"],
])("bodies are joined: %s", (_, following, joined, next) => {
  const reader = new MessageReader({ messageBytesMax: 3 });
  reader.push(Buffer.from(data("a") + following, "latin1"));
  reader.next();
  expect(Buffer.from(reader.joinedBodies(6)).toString()).toBe(joined);
  expect(reader.next()).toBe(next);
});

test("the room of a long message is given up once it has been read", () => {
  const reader = new MessageReader({ messageBytesMax: 2 ** 21 });
  reader.push(Buffer.from("d\0\x10\0\x04", "latin1"));
  reader.push(Buffer.alloc(2 ** 20));
  expect(reader.next()).toBe("message");
  expect(reader.next()).toBe("none");
  expect(reader.bytes(0).buffer.byteLength).toBe(0);
  reader.push(Buffer.from(sync, "latin1"));
  expect(reader.next()).toBe("message");
});
