import { expect, test } from "vitest";
import { SqlError } from "#base/errors.ts";
import { SimClock } from "#runtime/sim/sim-clock.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { repeatUntilItFits } from "./room.ts";

test.each([
  { freedBytes: 2 ** 30, secondTrySec: 72 },
  { freedBytes: 4_096, secondTrySec: 301 },
])(
  "a task that fails after a minute is tried again after $secondTrySec s if $freedBytes bytes come free after 70 s",
  async ({ freedBytes, secondTrySec }) => {
    const clock = new SimClock();
    const startMs = clock.monotonicMs();
    const seconds = () => (clock.monotonicMs() - startMs) / 1_000;
    const space = () => ({ freeBytes: seconds() > 70 ? freedBytes : 0, totalBytes: 2 ** 40 });
    const disk = { space: () => Promise.resolve(space()) };
    const triedAtSec: number[] = [];
    const repeating = repeatUntilItFits(simRuntime(1, { clock }), disk, "a task", async () => {
      if (triedAtSec.push(seconds()) > 1) return;
      await clock.sleep(60_000);
      throw new SqlError("disk_full", "no room");
    });
    await clock.run(repeating);
    expect(triedAtSec).toEqual([0, secondTrySec]);
  },
);
