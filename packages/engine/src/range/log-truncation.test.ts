import { expect, test } from "vitest";
import { RangeLog } from "#storage/range-log.ts";
import type { SharedLog } from "#storage/shared-log.ts";
import { LogTruncation, sharedLimits } from "./log-truncation.ts";
import type { Replica } from "./replica.ts";

const limits = { leaderBytesKept: 4_000, followerBytesKept: 8_000, bytesMax: 32_000 };

test.each([
  { role: "leader", match: 100, firstIndex: 91 },
  { role: "leader", match: 80, firstIndex: 81 },
  { role: "leader", match: 10, firstIndex: 91 },
  { role: "follower", match: 80, firstIndex: 91 },
])(
  "after a flush of 90 entries of a kilobyte, a $role whose peer has $match keeps those from $firstIndex on",
  ({ role, match, firstIndex }) => {
    const rangeLog = new RangeLog(1);
    const entries = Array.from({ length: 100 }, (_, at) => {
      return { index: at + 1, term: 1, kind: "command", command: new Uint8Array(1_000) } as const;
    });
    rangeLog.append(entries, undefined);
    const log = {
      rangeLog: () => rangeLog,
      truncate: (_: number, index: number) => rangeLog.truncate(index),
    } as unknown as SharedLog;
    const raft = { role, appliedIndex: 100, isQuiescent: false, peers: () => [{ match }] };
    const replica = { rangeId: 1, raft } as unknown as Replica;
    new LogTruncation({
      log,
      store: { durableAppliedIndex: () => 90 },
      liveness: { isLive: () => true },
      replicas: { get: () => replica },
    }).truncate(1, limits);
    expect(rangeLog.firstIndex).toBe(firstIndex);
  },
);

test("many long logs share the limits of eight, and short ones take only what they have", () => {
  const logs = (count: number, bytes: number) => new Array<number>(count).fill(bytes);
  expect(sharedLimits(limits, [...logs(3, 100_000), ...logs(1_000, 10)])).toEqual(limits);
  expect(sharedLimits(limits, [...logs(100, 3_000), ...logs(200, 10)])).toEqual({
    leaderBytesKept: 300,
    followerBytesKept: 620,
    bytesMax: 2_540,
  });
});
