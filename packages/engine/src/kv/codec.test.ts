import * as fc from "fast-check";
import { expect, test } from "vitest";
import { assert } from "#base/assert.ts";
import { MalformedBytes } from "#base/byte-reader.ts";
import { joined, pieceBytesMin } from "#base/pieces.ts";
import { transactionIdBytes, type RangeRequest } from "#range/range-requests.ts";
import type { RangeResponse } from "#range/range-responses.ts";
import type { RangeDescriptor } from "#range/range-descriptor.ts";
import { decodeRequest, encodeRequest } from "./request-codec.ts";
import { decodeResponse, encodeResponse } from "./response-codec.ts";

const bytes = fc.uint8Array({ maxLength: 12 }).map((array) => Buffer.from(array));
const timestamp = fc.record({
  wallMs: fc.integer({ min: 0, max: 2 ** 45 }),
  logical: fc.integer({ min: 0, max: 2 ** 18 - 1 }),
});
const optional = <Value>(value: fc.Arbitrary<Value>) => fc.option(value, { nil: undefined });
const span = fc.record({ start: bytes, end: optional(bytes) });
const id = fc.integer({ min: 1, max: 1_000_000 });

const transactionId = fc
  .uint8Array({ minLength: 16, maxLength: 16 })
  .map((array) => Buffer.from(array));
const transaction = fc.record({
  id: transactionId,
  anchorKey: bytes,
  startTimestamp: timestamp,
  expiration: timestamp,
  label: fc.string(),
});
const outcome = fc.oneof(
  fc.record({ kind: fc.constant("committed" as const), timestamp }),
  fc.record({ kind: fc.constant("aborted" as const) }),
);
/** Absent when nothing is ignored. */
const ignoring = fc.option(fc.array(transactionId, { minLength: 1, maxLength: 3 }), {
  nil: undefined,
});
const withLater = <Request extends object>(of: fc.Arbitrary<Request>) =>
  fc
    .tuple(of, ignoring)
    .map(([request, ids]) => (ids === undefined ? request : { ...request, later: ids }));
const withIgnoring = <Request extends object>(of: fc.Arbitrary<Request>) =>
  fc
    .tuple(withLater(of), ignoring)
    .map(([request, ids]) => (ids === undefined ? request : { ...request, ignoring: ids }));
const mayShorten = <Request extends object>(of: fc.Arbitrary<Request>) =>
  fc
    .tuple(of, fc.boolean())
    .map(([request, may]) => (may ? { ...request, mayShorten: true as const } : request));
const writes = fc.array(
  fc.record({
    key: bytes,
    value: optional(bytes),
    mustBeAbsent: fc.boolean(),
    since: optional(timestamp),
  }),
  { maxLength: 5 },
);
const spans = fc.array(span, { maxLength: 4 });

const owner = fc.record({
  transactionId,
  nodeId: id,
  processId: fc.nat(),
  label: fc.string(),
});

const descriptor: fc.Arbitrary<RangeDescriptor> = fc.record({
  rangeId: id,
  span,
  generation: id,
  replicas: fc.array(
    fc.record({
      nodeId: id,
      replicaId: id,
      role: fc.constantFrom("voter", "learner", "outgoing", "demoting"),
    }),
    { maxLength: 4 },
  ),
  nextReplicaId: id,
});

const request: fc.Arbitrary<RangeRequest> = fc.oneof(
  mayShorten(
    withIgnoring(
      fc.record({
        kind: fc.constant("get" as const),
        timestamp: optional(timestamp),
        uncertaintyLimit: timestamp,
        keys: fc.array(bytes, { maxLength: 5 }),
      }),
    ),
  ),
  withIgnoring(
    fc.record({
      kind: fc.constant("scan" as const),
      timestamp: optional(timestamp),
      uncertaintyLimit: timestamp,
      span,
      rowsMax: fc.nat(),
      bytesMax: fc.nat(),
      reverse: fc.boolean(),
    }),
  ),
  withLater(
    fc.record({
      kind: fc.constant("refresh" as const),
      from: timestamp,
      to: timestamp,
      spans,
      transactionId: optional(transactionId),
      label: fc.string(),
      onlyRemovals: fc.boolean(),
    }),
  ),
  fc.record({
    kind: fc.constant("commit" as const),
    tag: fc.uint8Array({ minLength: 8, maxLength: 8 }).map((array) => Buffer.from(array)),
    startTimestamp: timestamp,
    readTimestamp: optional(timestamp),
    readSpans: spans,
    expected: fc.array(
      fc
        .record({ since: timestamp, spans, onlyRemovals: fc.boolean() })
        .map((each) => ({ ...each, areApart: each.onlyRemovals })),
      {
        maxLength: 3,
      },
    ),
    writes,
    deadline: timestamp,
    isRepeated: fc.boolean(),
    label: fc.string(),
    notAfter: optional(timestamp),
  }),
  fc.record({
    kind: fc.constant("prewrite" as const),
    transaction,
    readTimestamp: optional(timestamp),
    writes,
    deadline: timestamp,
    isRepeated: fc.boolean(),
  }),
  fc.record({
    kind: fc.constant("end" as const),
    transaction,
    commitTimestamp: timestamp,
    writtenSpans: spans,
    deadline: timestamp,
  }),
  fc.record({ kind: fc.constant("resolve" as const), transactionId, outcome, spans }),
  fc.record({ kind: fc.constant("forget" as const), transactionId, anchorKey: bytes }),
  fc.record({
    kind: fc.constant("push" as const),
    transaction,
    waitMs: fc.nat(),
    above: optional(timestamp),
  }),
  fc.record({ kind: fc.constant("renew" as const), transaction }),
  fc.record({ kind: fc.constant("close" as const), span, timestamp }),
  fc.record({
    kind: fc.constant("fill" as const),
    tag: fc.uint8Array({ minLength: 8, maxLength: 8 }).map((array) => Buffer.from(array)),
    since: timestamp,
    notAfter: timestamp,
    label: fc.string(),
    writes,
  }),
  fc.record({ kind: fc.constant("promise" as const), span, until: timestamp }),
  mayShorten(
    fc.record({
      kind: fc.constant("lock" as const),
      owner,
      keys: fc.array(bytes, { maxLength: 5 }),
      strength: fc.constantFrom("keyShare", "share", "noKeyUpdate", "update"),
      savepoints: fc.nat(),
      conflict: fc.constantFrom("wait", "fail", "skip"),
      waitMs: fc.nat(),
      ended: fc.array(transactionId, { maxLength: 3 }),
    }),
  ),
  fc.record({ kind: fc.constant("unlock" as const), transactionId, savepoints: fc.nat(), spans }),
);

const response: fc.Arbitrary<RangeResponse> = fc.oneof(
  fc.record({
    kind: fc.constant("closed" as const),
    position: optional(fc.record({ leaseSequence: fc.nat(), leaseAppliedIndex: fc.nat() })),
    finished: fc.array(fc.record({ id: transactionId, outcome }), { maxLength: 3 }),
  }),
  fc.record({
    kind: fc.constant("values" as const),
    values: fc.array(optional(bytes), { maxLength: 5 }),
    timestamp,
    isCertain: fc.boolean(),
  }),
  fc.record({
    kind: fc.constant("rows" as const),
    rows: fc.array(fc.record({ key: bytes, value: bytes }), { maxLength: 5 }),
    rest: optional(span),
    timestamp,
    isCertain: fc.boolean(),
  }),
  fc.record({
    kind: fc.constantFrom("committed" as const, "uncertain" as const, "prewritten", "tooLate"),
    timestamp,
  }),
  fc.record({
    kind: fc.constant("intents" as const),
    intents: fc.array(fc.record({ key: bytes, transaction, timestamp }), { maxLength: 3 }),
  }),
  fc.record({
    kind: fc.constant("pushed" as const),
    state: fc.oneof(
      outcome,
      fc.constant({ kind: "pending" as const }),
      fc.constant({ kind: "later" as const }),
    ),
  }),
  fc.record({ kind: fc.constant("resolved" as const), rest: spans }),
  fc.record({ kind: fc.constant("promised" as const), changedAt: timestamp, until: timestamp }),
  fc.record({ kind: fc.constant("conflict" as const), key: bytes, timestamp, other: fc.string() }),
  fc.record({ kind: fc.constant("keyExists" as const), key: bytes }),
  fc.record({
    kind: fc.constant("locked" as const),
    values: fc.array(optional(bytes), { maxLength: 5 }),
    timestamp,
    isCertain: fc.boolean(),
    writtenAt: timestamp,
    skipped: fc.array(fc.nat(), { maxLength: 3 }),
  }),
  fc.record({
    kind: fc.constant("blocked" as const),
    keys: fc.array(bytes, { maxLength: 5 }),
    blockers: fc.array(owner, { maxLength: 3 }),
  }),
  fc.record({
    kind: fc.constant("notLeaseholder" as const),
    leaseholder: fc.nat(),
    descriptor: optional(descriptor),
  }),
  fc.record({
    kind: fc.constant("rangeMismatch" as const),
    descriptors: fc.array(descriptor, { maxLength: 3 }),
  }),
  fc.record({
    kind: fc.constant("busy" as const),
    reason: fc.constantFrom("proposals", "deadline", "closing", "clock"),
  }),
  fc.record({
    kind: fc.constant("unavailable" as const),
    sinceMs: fc.nat(),
    silentNodes: fc.array(fc.nat(), { maxLength: 3 }),
  }),
  fc.record({
    kind: fc.constantFrom(
      "refreshed" as const,
      "finished" as const,
      "ended" as const,
      "expired" as const,
      "forgotten" as const,
      "unlocked" as const,
      "noReplica" as const,
      "unknown" as const,
    ),
  }),
);

test("a request comes back as it was", async () => {
  await fc.assert(
    fc.property(timestamp, id, request, (clock, rangeId, each) => {
      const envelope = { clock, rangeId, request: each };
      expect(decodeRequest(joined(encodeRequest(envelope)))).toEqual(envelope);
    }),
  );
});

test("a response comes back as it was", async () => {
  await fc.assert(
    fc.property(timestamp, response, (clock, each) => {
      const envelope = { clock, response: each };
      expect(decodeResponse(joined(encodeResponse(envelope)))).toEqual(envelope);
    }),
  );
});

test("a long value goes along as it is, and no room is made for a copy of it", () => {
  const at = { wallMs: 1, logical: 0 };
  const key = Uint8Array.of(1);
  // Small buffers are parts of a pool, whose size depends on the version of Node.js.
  const value = Buffer.alloc(pieceBytesMin + 2 * Buffer.poolSize, 7);
  const request: RangeRequest = {
    kind: "prewrite",
    transaction: {
      id: new Uint8Array(transactionIdBytes),
      anchorKey: key,
      startTimestamp: at,
      expiration: at,
      label: "",
    },
    readTimestamp: undefined,
    deadline: at,
    isRepeated: false,
    writes: [{ key, value, mustBeAbsent: false }],
  };
  const response: RangeResponse = {
    kind: "rows",
    timestamp: at,
    isCertain: true,
    rows: [{ key, value }],
    rest: undefined,
  };
  for (const pieces of [
    encodeRequest({ clock: at, rangeId: 1, request }),
    encodeResponse({ clock: at, response }),
  ]) {
    assert(!(pieces instanceof Uint8Array), "the value was copied");
    expect(pieces).toContain(value);
    const others = pieces.filter((piece) => piece !== value);
    for (const { buffer } of others) expect(buffer.byteLength).toBeLessThan(value.length);
  }
});

test("bytes that were cut or changed are refused or read as something else, never a crash", async () => {
  await fc.assert(
    fc.property(timestamp, id, request, fc.nat(), fc.nat(), (clock, rangeId, each, at, xor) => {
      const encoded = Uint8Array.from(joined(encodeRequest({ clock, rangeId, request: each })));
      const place = at % encoded.length;
      encoded[place] = (encoded[place] ?? 0) ^ (xor % 256);
      for (const damaged of [encoded, encoded.subarray(0, place)]) {
        try {
          decodeRequest(damaged);
        } catch (error) {
          expect(error).toBeInstanceOf(MalformedBytes);
        }
      }
    }),
  );
});
