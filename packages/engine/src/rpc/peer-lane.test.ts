import * as fc from "fast-check";
import { expect, test } from "vitest";
import { joined, type Pieces } from "#base/pieces.ts";
import { frameBytesMax } from "#runtime/frame-limit.ts";
import type { NetworkChannel } from "#runtime/ports.ts";
import { FrameReceiver } from "./exchange-envelope.ts";
import { PeerLane } from "./peer-lane.ts";

const windowBytes = 1_000;
const frame = (length: number) => ({ channel: "call" as const, bytes: Buffer.alloc(length) });

/** A lane to a peer that takes nothing until it is let go, and the lengths of what it got then. */
function behind() {
  const lane = new PeerLane(windowBytes, { monotonicMs: () => 0 });
  const lengths: number[] = [];
  const waiting: (() => void)[] = [];
  let isBehind = true;
  const receiver = new FrameReceiver((_channel, { length }) => lengths.push(length));
  const stream = {
    write(message: Buffer, onLeft: () => void) {
      receiver.receive(message);
      if (isBehind) waiting.push(onLeft);
      else onLeft();
    },
  };
  lane.open(stream, false);
  lane.push(frame(600_000));
  lane.flush();
  lengths.length = 0;
  const letGo = (): void => {
    isBehind = false;
    for (const onLeft of waiting) onLeft();
  };
  return { lane, lengths, letGo };
}

test("a frame that is longer than the window waits behind others like any other", () => {
  const { lane, lengths, letGo } = behind();
  expect([lane.push(frame(10)), lane.push(frame(5 * windowBytes))]).toEqual([true, true]);
  expect(lane.droppedCount).toBe(0);
  // Now the window is full.
  expect(lane.push(frame(10))).toBe(true);
  expect(lane.droppedCount).toBe(1);
  letGo();
  expect(lengths).toEqual([10, 5 * windowBytes]);
});

test("a frame that gRPC would end the stream over is refused, and the others go on", () => {
  const { lane, lengths, letGo } = behind();
  expect(lane.push(frame(frameBytesMax + 1))).toBe(false);
  expect(lane.push(frame(20))).toBe(true);
  letGo();
  expect(lengths).toEqual([20]);
});

/** A lane whose stream sends what it has in hand when a turn is taken. */
function inTurns(takesParts = true) {
  const turns: (() => void)[] = [];
  const time = { nowMs: 0 };
  const lane = new PeerLane(16 * 2 ** 20, { monotonicMs: () => time.nowMs });
  const messages: number[] = [];
  const got: { channel: NetworkChannel; bytes: Buffer }[] = [];
  const newStream = () => {
    const receiver = new FrameReceiver((channel, bytes) => {
      got.push({ channel, bytes: Buffer.from(bytes) });
    });
    return {
      write(message: Buffer, onLeft: () => void) {
        messages.push(message.length);
        receiver.receive(message);
        turns.push(onLeft);
      },
    };
  };
  lane.open(newStream(), takesParts);
  const send = (channel: NetworkChannel, bytes: Pieces): void => {
    expect(lane.push({ channel, bytes })).toBe(true);
  };
  /** Runs one turn; gives the bytes that left in it. */
  const turn = (): number => {
    const before = messages.length;
    for (const onLeft of turns.splice(0)) onLeft();
    return messages.slice(before).reduce((sum, length) => sum + length, 0);
  };
  return { lane, messages, got, send, turn, turns, newStream, time };
}

const long = Buffer.alloc(15_000_000);
for (let at = 0; at < long.length; at++) long[at] = at % 251;
const inPieces = [long.subarray(0, 7), long.subarray(7, 9_000_000), long.subarray(9_000_000)];

test("megabytes leave in parts, half a megabyte in a turn, and arrive whole", () => {
  const { lane, messages, got, send, turn, turns } = inTurns();
  send("raft", inPieces);
  lane.flush();
  while (turns.length > 0) expect(turn()).toBeLessThan(600_000);
  expect(messages.length).toBeGreaterThan(50);
  expect(got.map(({ channel }) => channel)).toEqual(["raft"]);
  expect(got[0]?.bytes.equals(long)).toBe(true);
});

test("short frames of other channels overtake a long one, and those of its own do not", () => {
  const { lane, got, send, turn, turns } = inTurns();
  send("raft", inPieces);
  lane.flush();
  send("raft", Buffer.of(1));
  send("liveness", Buffer.of(2));
  send("call", Buffer.alloc(1_000_000));
  send("call", Buffer.of(3));
  turn();
  expect(got.map(({ channel }) => channel)).toEqual(["liveness"]);
  while (turns.length > 0) turn();
  const lengths = got.map(({ channel, bytes }) => `${channel} ${bytes.length}`);
  expect(lengths).toEqual(["liveness 1", "raft 15000000", "raft 1", "call 1000000", "call 1"]);
});

test("a frame whose stream ends in its midst goes again by the next one", () => {
  const { lane, got, send, turn, turns, newStream } = inTurns();
  send("raft", inPieces);
  lane.flush();
  turn();
  lane.open(newStream(), true);
  while (turns.length > 0) turn();
  expect(got.map(({ bytes }) => bytes.equals(long))).toEqual([true]);
});

test("a peer that knows no parts gets a long frame whole", () => {
  const { lane, messages, got, send, turn } = inTurns(false);
  send("raft", inPieces);
  send("raft", Buffer.of(1));
  lane.flush();
  turn();
  expect(messages.length).toBe(2);
  expect(joined(got.map(({ bytes }) => bytes)).length).toBe(long.length + 1);
});

test("short frames overtake the many rows of another channel, whatever the stream would take", () => {
  const { got, lane, send, turn, turns } = inTurns();
  for (let row = 0; row < 50; row++) send("raft", Buffer.alloc(100_000, row));
  lane.flush();
  const handed = got.length;
  expect(handed).toBeLessThan(10);
  send("call", Buffer.of(1));
  send("liveness", Buffer.of(2));
  turn();
  const next = got.slice(handed).map(({ channel }) => channel);
  expect(next.slice(0, 2)).toEqual(["call", "liveness"]);
  while (turns.length > 0) turn();
  const rows = got.filter(({ channel }) => channel === "raft");
  expect(rows.map(({ bytes }) => bytes[0])).toEqual(Array.from({ length: 50 }, (_, row) => row));
});

test("whatever is sent arrives once, in the order of its channel", async () => {
  const channels = ["raft", "call", "liveness"] as const;
  const frames = fc.array(
    fc.record({
      channel: fc.constantFrom(...channels),
      length: fc.constantFrom(0, 10, 20_000, 200_000, 600_000),
      turns: fc.integer({ min: 0, max: 2 }),
    }),
    { maxLength: 40 },
  );
  const check = fc.property(frames, fc.boolean(), (sent, takesParts) => {
    const { got, lane, send, turn, turns } = inTurns(takesParts);
    for (const [at, { channel, length, turns: count }] of sent.entries()) {
      send(channel, Buffer.alloc(length, at));
      lane.flush();
      for (let time = 0; time < count; time++) turn();
    }
    while (turns.length > 0) turn();
    for (const channel of channels) {
      const arrived = got.filter((frame) => frame.channel === channel).map(({ bytes }) => bytes);
      const expected = sent.flatMap((frame, at) =>
        frame.channel === channel ? [Buffer.alloc(frame.length, at)] : [],
      );
      expect(Buffer.concat(arrived).equals(Buffer.concat(expected))).toBe(true);
      expect(arrived.length).toBe(expected.length);
    }
  });
  await fc.assert(check, { seed: 7, numRuns: 30 });
});

test("a lane is congested while a lasting queue moves, and neither in a burst nor while the peer takes nothing", () => {
  const { lane, send, turn, turns, time } = inTurns();
  const drain = (turnMs: number): void => {
    for (; turns.length > 0; turn()) time.nowMs += turnMs;
  };
  for (let burst = 0; burst < 3; burst++) {
    send("raft", long);
    lane.flush();
    drain(10);
  }
  expect(lane.congestedAtMs).toBe(-Infinity);
  send("raft", long);
  lane.flush();
  time.nowMs = 10_000;
  send("raft", Buffer.of(1));
  lane.flush();
  expect(lane.congestedAtMs).toBe(-Infinity);
  drain(100);
  const { congestedAtMs } = lane;
  expect(time.nowMs - congestedAtMs).toBeLessThanOrEqual(200);
  time.nowMs += 10_000;
  send("raft", Buffer.of(1));
  lane.flush();
  expect(lane.congestedAtMs).toBe(congestedAtMs);
});
