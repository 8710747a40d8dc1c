import { beforeEach, expect, test } from "vitest";
import { RaftGroup } from "#testing/raft-group.ts";
import type { GetRequest, RangeRequest } from "./range-requests.ts";
import { LatchesStuck } from "./latches.ts";
import { OutageGuard } from "./outage-guard.ts";
import { Proposals } from "./proposals.ts";
import type { RangeDescriptor } from "./range-descriptor.ts";
import { stalledTicksMax } from "./replica-breaker.ts";

const descriptor: RangeDescriptor = {
  rangeId: 1,
  span: { start: Buffer.alloc(0), end: undefined },
  generation: 1,
  replicas: [1, 2, 3].map((id) => ({ nodeId: id, replicaId: id, role: "voter" as const })),
  nextReplicaId: 4,
};
const write: RangeRequest = {
  kind: "forget",
  transactionId: Uint8Array.of(1),
  anchorKey: Uint8Array.of(1),
};
const read: GetRequest = {
  kind: "get",
  keys: [],
  timestamp: undefined,
  uncertaintyLimit: { wallMs: 1, logical: 0 },
};
const unavailable = { kind: "unavailable", sinceMs: 100, silentNodes: [3] };

let group: RaftGroup;
let knobs: { breakersEnabled: boolean };
let guard: OutageGuard;

/** A replica alone that knows no leader, on node 1. Node 3 is silent. */
beforeEach(() => {
  group = new RaftGroup({ randomInteger: () => 0 });
  const raft = group.add(1, [1]).node;
  knobs = { breakersEnabled: true };
  guard = new OutageGuard(
    { raft, proposals: new Proposals(), descriptor },
    {
      nodeId: 1,
      runtime: { clock: { wallMs: () => 100 } },
      liveness: { isLive: (node) => node === 2, sinceCongestionMs: () => Infinity },
      knobs,
    },
  );
});

function stall(): void {
  for (let tick = 0; tick <= stalledTicksMax + 1; tick++) guard.tick();
}

test("requests proceed until there was no progress for long; then only reads do", () => {
  expect(guard.refuse(write)).toBeUndefined();
  stall();
  expect(guard.outage).toEqual(unavailable);
  expect(guard.refuse(write)).toEqual(unavailable);
  expect(guard.refuse(read)).toBeUndefined();
  expect(guard.breaker.rejectCount).toBe(1);
});

test("a new leader ends it at once", () => {
  stall();
  group.member(1).node.campaign();
  group.settle();
  guard.look();
  expect(guard.outage).toBeUndefined();
  expect(guard.refuse(write)).toBeUndefined();
});

test("nothing is refused where breakers are disabled", () => {
  stall();
  knobs.breakersEnabled = false;
  expect(guard.refuse(write)).toBeUndefined();
  expect(guard.breaker).toMatchObject({ state: "open", rejectCount: 0 });
});

test("a request that is stuck behind a latch is told of the outage, or to try again", () => {
  expect(guard.whenStuck(new LatchesStuck())).toEqual({ kind: "busy", reason: "proposals" });
  stall();
  expect(guard.whenStuck(new LatchesStuck())).toEqual(unavailable);
  expect(guard.breaker.rejectCount).toBe(2);
  const other = new Error("other");
  expect(() => guard.whenStuck(other)).toThrow(other);
});
