import * as fc from "fast-check";
import { expect, test } from "vitest";
import { MalformedBytes } from "#base/byte-reader.ts";
import { decodeClosedFrame, encodeClosedFrame } from "./closed-timestamp-frames.ts";

const id = fc.integer({ min: 1, max: 2 ** 40 });
const frame = fc.record({
  kind: fc.constant("closed" as const),
  incarnation: fc.nat(),
  sequence: id,
  isWhole: fc.boolean(),
  closed: fc.record({ wallMs: fc.nat(), logical: fc.integer({ min: 0, max: 2 ** 18 - 1 }) }),
  changed: fc.array(fc.record({ rangeId: id, leaseSequence: id, leaseAppliedIndex: id })),
  gone: fc.array(id),
});

test("frames survive their encoding", async () => {
  await fc.assert(
    fc.property(frame, (sent) => {
      expect(decodeClosedFrame(encodeClosedFrame(sent))).toEqual(sent);
    }),
  );
  expect(decodeClosedFrame(encodeClosedFrame({ kind: "lost" }))).toEqual({ kind: "lost" });
});

test("what is no frame is refused", async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 40 }), (bytes) => {
      try {
        decodeClosedFrame(bytes);
      } catch (error) {
        expect(error).toBeInstanceOf(MalformedBytes);
      }
    }),
  );
});
