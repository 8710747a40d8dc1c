import { readFileSync, writeFileSync } from "node:fs";
import { expect, test } from "vitest";
import { joined } from "#base/pieces.ts";
import { decodeRequest, encodeRequest } from "#kv/request-codec.ts";
import { decodeCommand } from "#range/command.ts";
import type { CommitRequest } from "#range/range-requests.ts";
import { writeTransactionCommand } from "#range/transaction-command.ts";

const file = new URL("anchors-v11.json", import.meta.url);

type Golden = Readonly<Record<"request" | "decide" | "cleanUp", string>>;

const hexOf = (bytes: Uint8Array) => Buffer.from(bytes).toString("hex");
const bytesOf = (hex: string) => Buffer.from(hex, "hex");

const place = { leaseSequence: 3, leaseAppliedIndex: 300 };
const timestamp = { wallMs: 1_750_000_000_123, logical: 5 };
const expiration = { wallMs: 1_750_000_002_000, logical: 0 };
const anchorKey = bytesOf("0201a1");
const transactionId = bytesOf("07070707070707070000000000000100");
const decides = {
  transactionId,
  expiration,
  writtenSpans: [{ start: bytesOf("0202a1"), end: bytesOf("0202a200") }],
};
const writes = [
  { key: anchorKey, value: Buffer.from("a row") },
  { key: bytesOf("0201a2"), value: undefined },
];

const request: CommitRequest = {
  kind: "commit",
  tag: transactionId.subarray(0, 8),
  startTimestamp: timestamp,
  readTimestamp: undefined,
  readSpans: [],
  expected: [],
  writes: writes.map((write) => ({ ...write, mustBeAbsent: false, since: undefined })),
  deadline: expiration,
  isRepeated: false,
  label: "psql",
  notAfter: undefined,
  decides,
};
const record = { ...decides, anchorKey, commitTimestamp: timestamp };
const decide = { kind: "decide", ...place, record, writes } as const;
const cleanUp = {
  kind: "cleanUp",
  ...place,
  resolves: [
    { transactionId, timestamp, keys: [bytesOf("0202a1"), bytesOf("0202a2")] },
    { transactionId: Buffer.alloc(16, 8), timestamp: expiration, keys: [bytesOf("0202a3")] },
  ],
  forgets: [Buffer.alloc(16, 9)],
} as const;

test("the request and the commands of cluster version 11 are read, and still written so", () => {
  const written: Golden = {
    request: hexOf(joined(encodeRequest({ clock: timestamp, rangeId: 12, request }))),
    decide: hexOf(writeTransactionCommand(decide)),
    cleanUp: hexOf(writeTransactionCommand(cleanUp)),
  };
  if (process.env["REWRITE"] === "1") {
    writeFileSync(file, `${JSON.stringify(written, undefined, 2)}\n`);
  }
  const golden = JSON.parse(readFileSync(file, "utf8")) as Golden;
  expect(written).toEqual(golden);
  expect(decodeRequest(bytesOf(golden.request)).request).toEqual(request);
  expect(decodeCommand(bytesOf(golden.decide))).toEqual(decide);
  expect(decodeCommand(bytesOf(golden.cleanUp))).toEqual(cleanUp);
});
