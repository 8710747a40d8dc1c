import { ExchangeRequest } from "@holo-fusion/proto/peer";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { MalformedBytes } from "#base/byte-reader.ts";
import { frameBytesMax } from "#runtime/frame-limit.ts";
import type { NetworkChannel } from "#runtime/ports.ts";
import { encodeFrames, FrameReceiver, type OutgoingFrame } from "./exchange-envelope.ts";

const frames = fc.array(
  fc.record({
    channel: fc.constantFrom<NetworkChannel>("raft", "bulk", "call", "liveness", "closed", "locks"),
    bytes: fc.uint8Array({ maxLength: 400 }),
  }),
);

function decodeAll(message: Uint8Array): readonly OutgoingFrame[] {
  const decoded: OutgoingFrame[] = [];
  const receiver = new FrameReceiver((channel, bytes) =>
    decoded.push({ channel, bytes: Uint8Array.from(bytes) }),
  );
  receiver.receive(message);
  return decoded;
}

test("frames survive the envelope, and the generated codec reads it as the message it is", async () => {
  await fc.assert(
    fc.property(frames, (sent) => {
      const message = encodeFrames(sent);
      expect(decodeAll(message)).toEqual(sent);
      const body = ExchangeRequest.decode(message).frames;
      expect(Buffer.from(ExchangeRequest.encode({ frames: body }).finish())).toEqual(
        sent.length === 0 ? Buffer.alloc(0) : message,
      );
    }),
  );
});

test("bytes that are no envelope are refused, whatever they are", async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 60 }), (bytes) => {
      try {
        decodeAll(bytes);
      } catch (error) {
        expect(error).toBeInstanceOf(MalformedBytes);
      }
    }),
    { numRuns: 2_000 },
  );
  expect(() => decodeAll(Uint8Array.of(0x0a, 2, 9, 0))).toThrow(MalformedBytes);
});

test.each([
  ["has not begun", 3, undefined],
  ["has more bytes than it announced", 3, 2],
  ["is longer than frames may be", 3, frameBytesMax + 1],
])(
  "a long frame that %s is refused, and what comes after it is not",
  (_name, length, frameBytes) => {
    const lengths: number[] = [];
    const receiver = new FrameReceiver((_channel, bytes) => lengths.push(bytes.length));
    const part = { channel: "raft", bytes: Buffer.alloc(length), frameBytes } as const;
    expect(() => receiver.receive(encodeFrames([], part))).toThrow(MalformedBytes);
    const next = { ...part, frameBytes: undefined };
    expect(() => receiver.receive(encodeFrames([], next))).toThrow(MalformedBytes);
    receiver.receive(encodeFrames([{ channel: "call", bytes: Buffer.alloc(1) }]));
    receiver.receive(encodeFrames([], { ...part, frameBytes: 6 }));
    receiver.receive(encodeFrames([], next));
    expect(lengths).toEqual([1, 6]);
  },
);
