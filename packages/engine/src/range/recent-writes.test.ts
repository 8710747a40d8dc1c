import { expect, test } from "vitest";
import { hex } from "#base/bytes.ts";
import { zeroTimestamp } from "#base/hlc.ts";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { Latches, type LatchSpans } from "./latches.ts";
import { recentBytesMax, RecentWrites, unaskedWritesMax } from "./recent-writes.ts";

const at = (leaseAppliedIndex: number, leaseSequence = 1) => ({ leaseSequence, leaseAppliedIndex });
const key = (number: number) => Uint8Array.of(number >> 8, number);

function leaseholder() {
  const latches = new Latches();
  const replica = { appliedPosition: at(0) };
  const recent = new RecentWrites(latches, replica);
  recent.after(at(0));
  /** Returns what applies it. */
  const write = (spans: LatchSpans) => {
    const latch = latches.acquire(spans);
    latch.evaluatedAt(zeroTimestamp);
    return () => {
      replica.appliedPosition = at(replica.appliedPosition.leaseAppliedIndex + 1);
      latches.release(latch);
    };
  };
  return { recent, replica, write };
}

test("the open keys are those that a full log has after the position", () => {
  const random = new SimRandom(1);
  const { recent, replica, write } = leaseholder();
  const log: Uint8Array[][] = [];
  const underWay: (() => void)[] = [];
  for (let number = 0; number < 600; number++) {
    const writeKeys = [key(number), key(60_000 - number)].slice(random.integer(2));
    log.push(writeKeys);
    underWay.push(write({ writeKeys }));
    for (const apply of underWay.splice(0, random.integer(4))) apply();
    const lag = random.integer(200);
    const follower = at(Math.max(0, replica.appliedPosition.leaseAppliedIndex - lag));
    const found = recent.after(follower);
    if (lag < 50) expect(found?.position).toEqual(follower);
    const lacking = log.slice(found?.position.leaseAppliedIndex).flat();
    expect(found?.openKeys.map(hex)).toEqual(lacking.map(hex).sort());
    expect(lacking.length).toBeLessThan(200);
  }
});

test.each([
  ["a span", { writeSpans: [{ start: key(1), end: key(2) }] }],
  ["many bytes", { writeKeys: [new Uint8Array(recentBytesMax)] }],
])("a follower must have applied a write of %s", (_, spans) => {
  const { recent, write } = leaseholder();
  const apply = write(spans);
  expect(recent.after(at(0))).toBeUndefined();
  apply();
  expect(recent.after(at(0))).toEqual({ position: at(1), openKeys: [] });
});

test("what was written under other leases is not known", () => {
  const { recent, replica, write } = leaseholder();
  write({ writeKeys: [key(1)] })();
  replica.appliedPosition = at(0, 3);
  expect(recent.after(at(1))).toEqual({ position: at(0, 3), openKeys: [] });
});

test("nothing is kept once nobody asks", () => {
  const { recent, replica, write } = leaseholder();
  for (let number = 0; number <= unaskedWritesMax; number++) write({ writeKeys: [key(number)] })();
  expect(recent.after(at(0))).toEqual({ position: replica.appliedPosition, openKeys: [] });
});
