import { expect, test } from "vitest";
import { zeroTimestamp } from "#base/hlc.ts";
import { nodeSpan, tablesSpan } from "#base/keys.ts";
import type { ScanRequest } from "./range-requests.ts";
import { RequestOrigins } from "./request-origins.ts";

const [self, sender, idle] = [1, 2, 3];

const scan: ScanRequest = {
  kind: "scan",
  span: tablesSpan,
  timestamp: zeroTimestamp,
  uncertaintyLimit: zeroTimestamp,
  rowsMax: 0,
  bytesMax: 1_024,
  reverse: false,
  extractor: undefined,
};

test("a task is one request of its sender, however many blocks it reads", () => {
  const request = { ...scan, task: new Uint8Array() };
  const origins = new RequestOrigins();
  origins.noteFrom(sender, request);
  for (let block = 0; block < 100; block++) origins.note(request);
  expect(origins.take(self)).toEqual({ count: 1, main: sender });
});

test("what nodes read without clients counts for none of them", () => {
  const poll = { ...scan, span: nodeSpan };
  const origins = new RequestOrigins();
  origins.noteFrom(sender, scan);
  origins.note(scan);
  origins.noteFrom(idle, poll);
  origins.note(poll);
  origins.note(poll);
  expect(origins.take(self)).toEqual({ count: 1, main: sender });
});
