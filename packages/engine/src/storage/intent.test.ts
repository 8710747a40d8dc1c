import * as fc from "fast-check";
import { expect, test } from "vitest";
import { IntentDecoder, IntentEncoder, type Intent, type TransactionMeta } from "./intent.ts";

const bytes = (lengthMax: number) =>
  fc.uint8Array({ maxLength: lengthMax }).map((array) => Buffer.from(array));
const timestamp = fc.record({ wallMs: fc.constantFrom(1, 2), logical: fc.constantFrom(0, 1) });
/** Few of each, so that neighbours are alike in all but one thing. */
const transaction: fc.Arbitrary<TransactionMeta> = fc.record({
  id: fc.constantFrom(Buffer.alloc(16, 1), Buffer.alloc(16, 2)),
  anchorKey: fc.constantFrom(Buffer.from("a"), Buffer.from("ab")),
  startTimestamp: timestamp,
  expiration: timestamp,
  label: fc.constantFrom("", "load", "loads", "INSERT INTO t"),
});
const value = fc.option(
  fc.oneof(
    bytes(20),
    fc.constantFrom(0, 63, 64, 65, 126, 127, 128, 5_000).map((length) => Buffer.alloc(length, 7)),
  ),
  { nil: undefined },
);
const intent: fc.Arbitrary<Intent> = fc.record({
  key: bytes(80),
  value,
  timestamp,
  transaction,
});

test("intents are what they were, whatever was decoded before and is read after them", async () => {
  await fc.assert(
    fc.property(fc.array(intent, { minLength: 1, maxLength: 30 }), (intents) => {
      const decoder = new IntentDecoder();
      const encoder = new IntentEncoder();
      const lent = Buffer.alloc(6_000);
      const decoded = intents.map((each) => {
        // Before it comes another intent of the same entry.
        encoder.encode({ ...each, value: Buffer.from("another") });
        const row = encoder.encode(each);
        lent.set(row, 3);
        const read = decoder.decode(each.key, lent.subarray(3, 3 + row.length));
        lent.fill(0xff);
        return read;
      });
      expect(decoded).toEqual(intents);
    }),
  );
});

test("a row whose value is shorter or longer than it says is refused", () => {
  const each = { wallMs: 1, logical: 0 };
  const row = new IntentEncoder().encode({
    key: Buffer.from("k"),
    value: Buffer.from("value"),
    timestamp: each,
    transaction: {
      id: Buffer.alloc(16),
      anchorKey: Buffer.from("k"),
      startTimestamp: each,
      expiration: each,
      label: "",
    },
  });
  const decode = (damaged: Uint8Array) => () =>
    new IntentDecoder().decode(Buffer.from("k"), Buffer.from(damaged));
  expect(decode(row)).not.toThrow();
  expect(decode(row.subarray(0, -1))).toThrow("bytes end early");
  expect(decode(Buffer.concat([row, Buffer.from([0])]))).toThrow();
});
