import { expect, test } from "vitest";
import { sampleBreaker } from "@holo-fusion/admin-api/testing/samples";
import { defaultKnobValues } from "#base/knobs.ts";
import { ReplicaBreaker, stalledTicksMax } from "#range/replica-breaker.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { adminApi, adminOperations, adminScene, noAgents } from "#testing/admin-fixtures.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import type { Action } from "@holo-fusion/admin-api/action";
import { ActionRunner } from "./action-runner.ts";
import { BreakerService } from "./breaker-service.ts";
import type {
  BreakerControl,
  BreakerList,
  BreakerState,
  BreakerView,
} from "@holo-fusion/admin-api/breaker";
import { runHoloctl } from "./cli.ts";

const action = (control: BreakerControl, changes: Partial<Action> = {}): Action =>
  ({
    kind: "breakerControl",
    callerNode: 1,
    targetNode: 2,
    rangeId: undefined,
    control,
    ...changes,
  }) as Action;

function runnerFor(breaker: BreakerView | undefined) {
  const runtime = simRuntime(3);
  const world = adminOperations(breaker === undefined ? {} : { breaker });
  const runner = new ActionRunner({
    clock: runtime.clock,
    log: runtime.log,
    operations: world.operations,
    observe: () => Promise.resolve(adminScene()),
  });
  return { runner, done: world.done };
}

test.each<[BreakerControl, Partial<BreakerView>, RegExp | undefined]>([
  ["probe", { state: "open" }, undefined],
  ["probe", { state: "closed" }, /requests go through/],
  ["probe", { state: "open", isForced: true }, /Release it/],
  ["forceOpen", { state: "closed" }, undefined],
  ["forceOpen", { state: "open" }, undefined],
  ["forceOpen", { state: "open", isForced: true }, /nothing to do/],
  ["forceHalfOpen", { state: "closed" }, undefined],
  ["forceHalfOpen", { state: "halfOpen" }, undefined],
  ["release", { state: "open", isForced: true }, undefined],
  ["release", { state: "open" }, /no operator holds it/],
])("%s of a breaker that is %o", async (control, found, remedy) => {
  const { runner, done } = runnerFor(sampleBreaker(1, 2, found));
  const plan = await runner.plan(action(control));
  if (remedy === undefined) expect(plan.refusal).toBeUndefined();
  else expect(plan.refusal?.remedy).toMatch(remedy);
  const { outcome } = await runner.apply({
    planHash: plan.hash,
    action: plan.action,
    reason: "",
    actor: "",
  });
  expect(outcome).toBe(remedy === undefined ? "done" : "refused");
  expect(done).toEqual(remedy === undefined ? [["breakerControl", 1, 2, control]] : []);
});

async function outcomeAfterChange(control: BreakerControl, from: BreakerState, to: BreakerState) {
  const plan = await runnerFor(sampleBreaker(1, 2, { state: from })).runner.plan(action(control));
  const { runner } = runnerFor(sampleBreaker(1, 2, { state: to }));
  const request = { planHash: plan.hash, action: plan.action, reason: "", actor: "" };
  return (await runner.apply(request)).outcome;
}

test.each<BreakerControl>(["probe", "forceOpen", "forceHalfOpen"])(
  "a plan to %s outlasts the breaker's own probes, but not the node's recovery",
  async (control) => {
    expect(await outcomeAfterChange(control, "open", "halfOpen")).toBe("done");
    expect(await outcomeAfterChange(control, "halfOpen", "open")).toBe("done");
    expect(await outcomeAfterChange(control, "open", "closed")).toBe("stale");
    expect(await outcomeAfterChange(control, "halfOpen", "closed")).toBe("stale");
  },
);

test("what makes no sense is refused with what would", async () => {
  const { runner } = runnerFor(undefined);
  const refusal = async (changes: Partial<Action>) =>
    (await runner.plan(action("probe", changes))).refusal?.reason;
  expect(await refusal({})).toMatch(/does not tell/);
  expect(await refusal({ targetNode: 9 })).toMatch(/node 9/);
  expect(await refusal({ rangeId: 4 })).toMatch(/A replica's breaker/);
});

test("any node lists and controls the breakers of any other", async () => {
  const cluster = new SimCluster(5);
  await cluster.bootstrap(3);
  const { time } = cluster;
  const [one, two] = [1, 2].map((nodeId) => {
    const { kv, stores, calls } = cluster.node(nodeId).running;
    return new BreakerService({
      nodeId,
      calls,
      targets: kv.targets,
      knobs: defaultKnobValues(),
      replicas: () => stores.unsorted(),
    });
  });
  if (one === undefined || two === undefined) throw new Error("two nodes");
  const ref = { callerNode: 2, targetNode: 3, rangeId: undefined };
  expect(await time.run(one.of(2))).toEqual(two.local());
  expect(two.local().breakers.map(({ targetNode }) => targetNode)).toEqual([1, 3]);
  await time.run(one.control(ref, "forceOpen"));
  expect(cluster.kv(2).targets.of(3).state).toBe("open");
  const forced = { state: "open", isForced: true, openCount: 1, opensLastHour: 1 };
  expect(await time.run(one.find(ref))).toMatchObject(forced);
  await time.run(one.control(ref, "release"));
  expect(await time.runUntil(() => cluster.kv(2).targets.of(3).state === "closed", 100)).toBe(true);
});

test("the breaker of a replica is listed once it has opened", async () => {
  const cluster = new SimCluster(6);
  await cluster.bootstrap(1);
  const [quiet, stalled] = [new ReplicaBreaker(), new ReplicaBreaker()];
  for (let tick = 0; tick <= stalledTicksMax + 1; tick++) {
    stalled.tick({ isWaiting: true, appliedIndex: 7 }, 1_000);
  }
  const { kv, calls } = cluster.node(1).running;
  const service = new BreakerService({
    nodeId: 1,
    calls,
    targets: kv.targets,
    knobs: defaultKnobValues(),
    replicas: () => [
      { rangeId: 7, breaker: quiet.view(1_000) },
      { rangeId: 8, breaker: stalled.view(1_000) },
    ],
  });
  const { breakers } = service.local();
  expect(breakers).toHaveLength(1);
  expect(breakers[0]).toMatchObject({
    callerNode: 1,
    targetNode: 1,
    rangeId: 8,
    state: "open",
    sinceMs: 1_000,
    lastError: "the range got nothing done",
    lastErrorAtMs: 1_000,
    failuresMax: 0,
    openCount: 1,
  });
});

test("holoctl shows the worst first, and what is switched off", async () => {
  const list: BreakerList = {
    breakers: [
      sampleBreaker(1, 2, {
        state: "open",
        sinceMs: 1_000,
        nextProbeAtMs: 3_500,
        failures: 1,
        openCount: 2,
        opensLastHour: 1,
        rejectCount: 17,
        lastError: "nothing was heard from it for 1301 ms",
        lastErrorAtMs: 1_000,
      }),
      sampleBreaker(1, 3, { sinceMs: 0 }),
    ],
    disabledOn: [3],
    provenance: { answeredBy: 1, answeredAtMs: 2_500, missingNodes: [2] },
  };
  let out = "";
  const code = await runHoloctl({
    arguments: ["breakers"],
    environment: {},
    ...noAgents,
    isTerminal: false,
    writeOut: (text) => (out += text),
    writeError: (text) => (out += text),
    readFile: () => Promise.reject(new Error("no files")),
    sleep: () => Promise.resolve(),
    connect: () => ({
      ...adminApi({ breakers: () => Promise.resolve(list) }),
      close: () => {},
    }),
  });
  expect(code).toBe(0);
  expect(out).toMatchInlineSnapshot(`
    "switched off on node 3: there every request is sent, whatever the state
    +--------+--------+---------------------+-------+-------+------------+----------+--------+-----------+-----------+---------------------------------------------------+
    | STATE  | CALLER | TARGET              | SHARD | FOR   | NEXT PROBE | FAILURES | OPENED | LAST HOUR | HELD BACK | LAST ERROR                                        |
    +--------+--------+---------------------+-------+-------+------------+----------+--------+-----------+-----------+---------------------------------------------------+
    | open   | 1      | 2 (127.0.0.1:15052) | -     | 1.5 s | in 1.0 s   | 1 of 4   | 2      | 1         | 17        | nothing was heard from it for 1301 ms (1.5 s ago) |
    | closed | 1      | 3 (127.0.0.1:15053) | -     | 2.5 s | -          | 0 of 4   | 0      | 0         | 0         | -                                                 |
    +--------+--------+---------------------+-------+-------+------------+----------+--------+-----------+-----------+---------------------------------------------------+
    did not answer: node 2
    "
  `);
});
