import { readFileSync, writeFileSync } from "node:fs";
import { expect, test } from "vitest";
import { hex } from "#base/bytes.ts";
import { joined } from "#base/pieces.ts";
import { decodeRequest, encodeRequest } from "#kv/request-codec.ts";
import { decodeResponse, encodeResponse } from "#kv/response-codec.ts";

const file = new URL("changes-v12.json", import.meta.url);
const bytesOf = (digits: string) => Buffer.from(digits, "hex");

const from = { wallMs: 1_750_000_000_123, logical: 5 };
const to = { wallMs: 1_750_000_002_000, logical: 0 };
const span = { start: bytesOf("020101"), end: bytesOf("020102") };
const request = { kind: "changes", span, from, to, later: [Buffer.alloc(16, 7)] } as const;
const response = {
  kind: "changes",
  keys: [bytesOf("020101a1"), bytesOf("020101a2")],
  rest: { start: bytesOf("020101a200"), end: span.end },
} as const;

test("the request for written keys and its answer are read, and still written so", () => {
  const written = {
    request: hex(joined(encodeRequest({ clock: to, rangeId: 12, request }))),
    response: hex(joined(encodeResponse({ clock: to, response }))),
  };
  if (process.env["REWRITE"] === "1") {
    writeFileSync(file, `${JSON.stringify(written, undefined, 2)}\n`);
  }
  const golden = JSON.parse(readFileSync(file, "utf8")) as typeof written;
  expect(written).toEqual(golden);
  expect(decodeRequest(bytesOf(golden.request)).request).toEqual(request);
  expect(decodeResponse(bytesOf(golden.response)).response).toEqual(response);
});
