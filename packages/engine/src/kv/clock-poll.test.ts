import { expect, test } from "vitest";
import { ByteWriter } from "#base/byte-writer.ts";
import { zeroTimestamp } from "#base/hlc.ts";
import type { RangeSpread } from "#cluster/range-locations.ts";
import { HlcClock } from "#range/hlc-clock.ts";
import { SimClock } from "#runtime/sim/sim-clock.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { ClockPoll } from "./clock-poll.ts";

/** Node 1 of three. The test answers its calls, by their numbers. */
async function open(spread: Partial<RangeSpread> = {}) {
  const clock = new SimClock();
  const runtime = simRuntime(1, { clock });
  const hlc = await HlcClock.open(runtime, {
    clockUpperBound: zeroTimestamp,
    setClockUpperBound: () => Promise.resolve(),
  });
  const waiting: ((answer: Uint8Array) => void)[] = [];
  const poll = new ClockPoll({
    runtime,
    hlc,
    calls: { handle() {}, call: () => new Promise((resolve) => waiting.push(resolve)) },
    directory: {
      spread: { rangeCount: 2, isWhole: true, votersMin: 3, nodeIds: new Set(), ...spread },
    },
    self: 1,
    members: () => [1, 2, 3].map((nodeId) => ({ nodeId })),
    isRemoved: () => false,
  });
  const outcomes: boolean[] = [];
  const begin = () => void poll.run()?.then((hasWorked) => outcomes.push(hasWorked));
  const answer = async (call: number, { aheadMs = 100, named = 3 } = {}) => {
    const time = { wallMs: clock.wallMs() + aheadMs, logical: 0 };
    waiting[call]?.(new ByteWriter().timestamp(time).varint(named).finish());
    await clock.run(clock.sleep(1));
    return outcomes.join();
  };
  begin();
  return {
    clock,
    metrics: runtime.metrics,
    begin,
    answer,
    waiting,
    aheadMs: () => hlc.now().wallMs - clock.wallMs(),
  };
}

test("one answer of two is enough, and moves the clock", async () => {
  const { answer, aheadMs } = await open();
  expect(await answer(1)).toBe("true");
  expect(aheadMs()).toBeGreaterThan(90);
});

test.each([{ votersMin: 1 }, { isWhole: false }, { nodeIds: new Set([4]) }])(
  "with %o it takes two",
  async (spread) => {
    const { answer } = await open(spread);
    expect([await answer(0), await answer(1)]).toEqual(["", "true"]);
  },
);

test("a wrong clock does not count, nor does a node that knows of more nodes", async () => {
  const { answer } = await open();
  expect([await answer(0, { aheadMs: 900 }), await answer(1, { named: 4 })]).toEqual(["", "false"]);
});

test("one answer that names an unknown node fails the poll", async () => {
  const { answer, metrics } = await open();
  await answer(0, { named: 4 });
  expect(await answer(1)).toBe("false");
  expect(metrics.value("clock_poll_failures")).toBe(1);
});

test("those who come during a poll share the next one", async () => {
  const { begin, answer, waiting } = await open();
  begin();
  begin();
  expect([await answer(0), await answer(1), await answer(2)]).toEqual([
    "true",
    "true",
    "true,true,true",
  ]);
  expect(waiting).toHaveLength(3);
});

test("the node that was not needed is asked when the other is late", async () => {
  const { begin, answer, waiting, clock } = await open();
  await answer(0);
  begin();
  expect(waiting).toHaveLength(3);
  await clock.time.runFor(10);
  expect(await answer(3)).toBe("true,true");
});

test("a cluster with one range needs none", async () => {
  expect((await open({ rangeCount: 1 })).waiting).toEqual([]);
});
