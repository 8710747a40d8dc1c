import { readFileSync, writeFileSync } from "node:fs";
import { expect, test } from "vitest";
import { hex } from "#base/bytes.ts";
import { joined } from "#base/pieces.ts";
import { decodeRequest, encodeRequest } from "#kv/request-codec.ts";
import { decodeResponse, encodeResponse } from "#kv/response-codec.ts";

const file = new URL("followers-v16.json", import.meta.url);
const bytesOf = (digits: string) => Buffer.from(digits, "hex");

const clock = { wallMs: 1_750_000_002_000, logical: 3 };
const position = { leaseSequence: 4, leaseAppliedIndex: 300 };
const asked = {
  clock,
  rangeId: 12,
  request: {
    kind: "get",
    keys: [bytesOf("020101a0")],
    timestamp: undefined,
    uncertaintyLimit: clock,
  },
  follower: position,
} as const;
const answered = {
  clock,
  response: { kind: "values", values: [bytesOf("07")], timestamp: clock, isCertain: true },
  closed: { timestamp: clock, position, openKeys: [bytesOf("020101a1"), bytesOf("020101a2")] },
} as const;

test("a read that has its range closed and its answer are read, and still written so", () => {
  const written = {
    request: hex(joined(encodeRequest(asked))),
    response: hex(joined(encodeResponse(answered))),
  };
  if (process.env["REWRITE"] === "1") {
    writeFileSync(file, `${JSON.stringify(written, undefined, 2)}\n`);
  }
  const golden = JSON.parse(readFileSync(file, "utf8")) as typeof written;
  expect(written).toEqual(golden);
  expect(decodeRequest(bytesOf(golden.request))).toEqual(asked);
  expect(decodeResponse(bytesOf(golden.response))).toEqual(answered);
});
