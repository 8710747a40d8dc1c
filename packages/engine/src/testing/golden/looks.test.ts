import { readFileSync, writeFileSync } from "node:fs";
import { expect, test } from "vitest";
import { hex } from "#base/bytes.ts";
import { joined } from "#base/pieces.ts";
import { decodeRequest, encodeRequest } from "#kv/request-codec.ts";

const bytesOf = (digits: string) => Buffer.from(digits, "hex");

const look = {
  clock: { wallMs: 1_750_000_002_000, logical: 3 },
  rangeId: 12,
  request: {
    kind: "lock",
    owner: { transactionId: Buffer.alloc(16, 7), nodeId: 2, processId: 2_000_005, label: "worker" },
    keys: [bytesOf("020101a0"), bytesOf("020101a1")],
    strength: "update",
    savepoints: 0,
    conflict: "look",
    waitMs: 0,
    ended: [],
  },
} as const;

const pick = { count: 10, unchangedSince: { wallMs: 1_750_000_001_000, logical: 1 } };
const picking = {
  ...look,
  request: { ...look.request, keys: look.request.keys.toReversed(), pick },
};

const grace = {
  ...look,
  request: {
    ...look.request,
    strength: "table",
    conflict: "grace",
    grace: { failsAll: true, admitted: [Buffer.alloc(16, 9)] },
  },
} as const;

const reclaim = {
  ...look,
  request: {
    ...look.request,
    conflict: "reclaim",
    sinceMs: [1_750_000_001_000, 1_750_000_001_500],
  },
} as const;

const holding = {
  ...look,
  request: {
    kind: "commit",
    tag: Buffer.alloc(8, 7),
    startTimestamp: look.clock,
    readTimestamp: undefined,
    readSpans: [],
    expected: [],
    writes: [{ key: bytesOf("020201a0"), value: bytesOf("01"), mustBeAbsent: false }],
    deadline: look.clock,
    isRepeated: true,
    label: "worker",
    notAfter: undefined,
    held: [{ key: bytesOf("020101a0"), sinceMs: 1_750_000_001_000 }],
  },
} as const;

const guessing = {
  ...look,
  request: { ...holding.request, readTimestamp: look.clock, held: undefined, restsOnGuess: true },
} as const;

test.each([
  ["looks-v17.json", look],
  ["picks-v18.json", picking],
  ["grace-v19.json", grace],
  ["reclaim-v20.json", reclaim],
  ["held-v20.json", holding],
  ["guess-v21.json", guessing],
])("the request in %s is read, and still written so", (name, asked) => {
  const file = new URL(name, import.meta.url);
  const written = { request: hex(joined(encodeRequest(asked))) };
  if (process.env["REWRITE"] === "1") {
    writeFileSync(file, `${JSON.stringify(written, undefined, 2)}\n`);
  }
  const golden = JSON.parse(readFileSync(file, "utf8")) as typeof written;
  expect(written).toEqual(golden);
  expect(decodeRequest(bytesOf(golden.request))).toEqual(asked);
});
