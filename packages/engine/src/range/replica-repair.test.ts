import { beforeEach, describe, expect, test } from "vitest";
import { InvariantViolation } from "#base/assert.ts";
import { zeroTimestamp } from "#base/hlc.ts";
import { configurationOf } from "#raft/configuration.ts";
import { SimClock } from "#runtime/sim/sim-clock.ts";
import { SimDisk } from "#runtime/sim/sim-disk.ts";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { MemoryStore, MemoryTables } from "#storage/memory-store.ts";
import { Store } from "#storage/store.ts";
import { RaftGroup, type GroupMember } from "#testing/raft-group.ts";
import { Applier } from "./applier.ts";
import { ApplyBudget } from "./apply-budget.ts";
import { encodeLeaseCommand } from "./command.ts";
import { noLease } from "./lease.ts";
import { Proposals } from "./proposals.ts";
import { ReplicaRepair } from "./replica-repair.ts";
import type { ReplicaState } from "./replica-state.ts";
import type { StagedSnapshot } from "./snapshot-receiver.ts";

const configuration = configurationOf({ voters: [1] });
const stateOf = (generation: number): ReplicaState => ({
  descriptor: {
    rangeId: 1,
    span: { start: Buffer.alloc(0), end: undefined },
    generation,
    replicas: [{ nodeId: 1, replicaId: 1, role: "voter" }],
    nextReplicaId: 2,
  },
  configuration,
  lease: noLease,
  leaseAppliedIndex: 0,
  freeze: undefined,
  gcThreshold: zeroTimestamp,
});

let clock: SimClock;
let member: GroupMember;
let applier: Applier;
let state: ReplicaState;
let isClosed: boolean;
let events: string[];
let repair: ReplicaRepair;

beforeEach(async () => {
  clock = new SimClock();
  const runtime = simRuntime(1, { clock });
  const disk = new SimDisk(clock.time, new SimRandom(1)).attach();
  const backend = new MemoryStore(clock, new MemoryTables());
  const store = await clock.run(
    Store.open(runtime, disk, backend, { knobs: { diskReserveBytes: 0 } }),
  );
  member = new RaftGroup({ randomInteger: () => 0 }).add(1, [1]);
  const raft = member.node;
  state = stateOf(1);
  isClosed = false;
  events = [];
  applier = new Applier({
    rangeId: 1,
    store,
    clock,
    budget: new ApplyBudget(clock),
    raft,
    proposals: new Proposals(),
    state: () => state,
    onApplied: () => {},
    compare: () => Promise.resolve(),
    onDrained: () => {},
  });
  repair = new ReplicaRepair({
    clock,
    raft,
    applier,
    state: () => state,
    isClosed: () => isClosed,
    changed: () => events.push(repair.isSuspended ? "suspended" : "in service"),
    replaced: (index) => {
      applier.reset(0, index);
      raft.applied(index);
      events.push(`data of ${index}`);
    },
  });
});

/** Three entries are committed, and wait while the replica is held. */
function commit(): void {
  const { node } = member;
  const write = () => {
    while (node.hasReady()) {
      member.takeReady();
      member.finishAppends();
    }
  };
  node.campaign();
  write();
  for (const sequence of [1, 2]) node.propose(encodeLeaseCommand({ ...noLease, sequence }));
  write();
  applier.apply(member.applies.splice(0));
}

function snapshot(index: number, install: () => Promise<void> = () => clock.sleep(100)) {
  const staged: StagedSnapshot = {
    message: {
      kind: "snapshot",
      from: 2,
      to: 1,
      term: 1,
      snapshot: { index, term: 1, configuration },
    },
    generation: 1,
    install,
  };
  return staged;
}

describe("the data of a replica", () => {
  test("is replaced while it is out of service, once the log has come as far", async () => {
    repair.suspend();
    await clock.run(repair.hold());
    const outcome = repair.replace(snapshot(3));
    clock.after(50, () => {
      commit();
    });
    expect(await clock.run(outcome)).toBe("installed");
    repair.resume();
    expect(events).toEqual(["suspended", "data of 3", "in service"]);
  });

  test("is neither changed nor served while it is being replaced", async () => {
    repair.suspend();
    await clock.run(repair.hold());
    commit();
    const outcome = repair.replace(snapshot(3));
    expect(() => {
      repair.goOn();
    }).toThrow(InvariantViolation);
    expect(() => {
      repair.resume();
    }).toThrow(InvariantViolation);
    expect(repair.isSuspended).toBe(true);
    await clock.run(repair.idle());
    expect(events).toEqual(["suspended", "data of 3"]);
    expect(await outcome).toBe("installed");
  });

  test("can be replaced again after that has failed", async () => {
    await clock.run(repair.hold());
    commit();
    const failure = new Error("the disk is full");
    const failed = repair.replace(snapshot(3, () => Promise.reject(failure)));
    await Promise.all([clock.run(repair.idle()), expect(failed).rejects.toBe(failure)]);
    expect(await clock.run(repair.replace(snapshot(3)))).toBe("installed");
  });

  test.each<[string, () => void]>([
    ["entries are applied", () => applier.goOn()],
    ["the log ends before the snapshot", () => applier.reset(0, 3)],
    ["the range has changed", () => (state = stateOf(2))],
    ["the replica is closed", () => (isClosed = true)],
  ])("stays when %s", async (_name, change) => {
    await clock.run(repair.hold());
    commit();
    change();
    expect(await clock.run(repair.replace(snapshot(3)))).toBe("refused");
    expect(events).toEqual([]);
  });
});
