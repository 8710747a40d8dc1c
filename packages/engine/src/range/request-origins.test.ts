import { expect, test } from "vitest";
import { zeroTimestamp } from "#base/hlc.ts";
import { wholeSpan } from "#base/keys.ts";
import type { ScanRequest } from "./range-requests.ts";
import { RequestOrigins } from "./request-origins.ts";

test("a task is one request of its sender, however many blocks it reads", () => {
  const request: ScanRequest = {
    kind: "scan",
    span: wholeSpan,
    timestamp: zeroTimestamp,
    uncertaintyLimit: zeroTimestamp,
    rowsMax: 0,
    bytesMax: 1_024,
    reverse: false,
    extractor: undefined,
    task: new Uint8Array(),
  };
  const [self, sender] = [1, 2];
  const origins = new RequestOrigins();
  origins.noteFrom(sender, request);
  for (let block = 0; block < 100; block++) origins.note(request);
  expect(origins.take(self)).toEqual({ count: 1, main: sender });
});
