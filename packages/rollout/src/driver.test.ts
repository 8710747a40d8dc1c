import { expect, test } from "vitest";
import { Trial } from "../testing/trial.ts";
import { planOf, quickPlan } from "../testing/plans.ts";
import { advance } from "./advance.ts";
import { gateDefinitions } from "./gate-definitions.ts";
import { drainGraceMs } from "./limits.ts";
import type { NodeObservation } from "./observation.ts";
import type { ReleaseFault } from "./simulator.ts";
import type { Run } from "./run.ts";
import { stopDrill } from "./stop-drill.ts";

const wayOf = (run: Run) => run.log.flatMap(({ what }) => (what.kind === "run" ? [what.to] : []));

test("one click upgrades every node; finalising is for a person", async () => {
  const trial = new Trial();
  const driver = await trial.start();
  const soaked = await trial.until(driver, ["awaitingFinalise", "paused", "rolledBack"]);
  expect(wayOf(soaked)).toEqual([
    "planned",
    "preflight",
    "armed",
    "running",
    "soaking",
    "awaitingFinalise",
  ]);
  expect(trial.cluster.nodes.map(({ version }) => version)).toEqual(["1.1.0", "1.1.0", "1.1.0"]);
  expect(trial.cluster.nodes.map(({ clusterVersion }) => clusterVersion)).toEqual([1, 1, 1]);
  expect(trial.cluster.knobs.size).toBe(0);

  await trial.clock.pass(60_000);
  expect(driver.status.run.state).toBe("awaitingFinalise");
  expect(
    await trial.within(driver.command("kim", { kind: "finalise", approver: "ana" })),
  ).toBeUndefined();
  await trial.until(driver, ["completed"]);
  expect(trial.cluster.nodes.map(({ clusterVersion }) => clusterVersion)).toEqual([2, 2, 2]);
  expect((await trial.store.load("r"))?.state).toBe("completed");
});

test("a run that starts before there are rates learns what is usual before its first node", async () => {
  const trial = new Trial();
  const { measures } = trial.ports;
  let hasRates = false;
  const sample = async () => {
    const { readings, ...rest } = await measures.sample();
    const known = readings.filter(({ measure }) => hasRates || !measure.endsWith("PerS"));
    return { ...rest, readings: known };
  };
  const driver = await trial.start({ measures: { sample } });
  await trial.until(driver, ["running"]);
  await trial.clock.pass(5_000);
  const before = driver.status.run.baseline;
  expect(before.map(({ measure }) => measure)).not.toContain("conflictsPerS");
  hasRates = true;
  const run = await trial.until(driver, ["awaitingFinalise", "paused", "rolledBack"]);
  expect(run.state).toBe("awaitingFinalise");
  expect(run.baseline.slice(0, before.length)).toEqual(before);
  expect(run.baseline).toContainEqual(
    expect.objectContaining({ measure: "conflictsPerS", high: 9 }),
  );
});

test("finalising waits for figures from after the last drain, and then stays possible", async () => {
  const plan = quickPlan({ policy: { clusterSoakMs: 600_000 } });
  // F1 is left out: it remembers the node that was down, and would hide what the others say meanwhile.
  const gates = [
    ...plan.gates.filter(({ id }) => id !== "F1"),
    ...gateDefinitions.filter(({ ignoresDrains }) => ignoresDrains === true),
  ];
  const trial = new Trial({ ...plan, gates });
  const driver = await trial.start();
  // What is measured between Resume and the return of the leases makes the gates green for a while.
  await trial.clock.pass(300_000, () => driver.status.run.nodes[2]?.step === "joining");
  await trial.within(driver.command("kim", { kind: "stop" }));
  await trial.within(driver.command("kim", { kind: "resume" }));
  expect(await trial.until(driver, ["soaking"], 60_000)).toMatchObject({ state: "soaking" });
  await trial.within(driver.command("kim", { kind: "skipSoak", reason: "nobody uses it" }));
  const undrainedAtMs = driver.status.run.log.findLast(
    ({ what }) => what.kind === "effect" && what.effect.action.kind === "undrain",
  )?.atMs;

  const isPossible = () => {
    const command = { kind: "finalise", approver: "ana" } as const;
    const event = { kind: "command", by: "kim", command, atMs: trial.clock.nowMs() } as const;
    return advance(driver.status.run, event).refusal === undefined;
  };
  await trial.clock.pass(60_000, isPossible);
  expect(isPossible()).toBe(true);
  expect(trial.clock.nowMs() - (undrainedAtMs ?? Infinity)).toBeGreaterThanOrEqual(drainGraceMs);
  await trial.clock.pass(120_000, () => !isPossible());
  expect(isPossible()).toBe(true);
});

/** Fault, what names the cause, and how long its gate looks before it decides. */
const badReleases: readonly [ReleaseFault, string, number][] = [
  ["doesNotStart", "crashLoop", 60_000],
  ["neverReady", "V3", 30_000],
  ["crashesUnderLoad", "crashLoop", 60_000],
  ["slower", "C4", 60_000],
  ["errors", "V5", 60_000],
  ["conflicts", "C3", 60_000],
  ["slowSyncs", "V6", 60_000],
];
test.each(badReleases)(
  "a release that %s is rolled back because of %s",
  async (fault, cause, windowMs) => {
    const trial = new Trial();
    trial.cluster.break("1.1.0", fault);
    const driver = await trial.start();
    const run = await trial.until(driver, ["rolledBack", "paused", "awaitingFinalise"]);

    expect(run.state).toBe("rolledBack");
    expect(trial.cluster.nodes.map(({ version }) => version)).toEqual(["1.0.0", "1.0.0", "1.0.0"]);
    expect(trial.cluster.nodes.some(({ isDraining }) => isDraining)).toBe(false);
    const node = run.log.findLast(({ what }) => what.kind === "failure")?.what;
    expect(run.cause?.gate ?? (node?.kind === "failure" && node.failure.kind)).toBe(cause);

    const at = (is: (entry: Run["log"][number]) => boolean) => run.log.find(is)?.atMs ?? Infinity;
    const startedMs = at(
      ({ what }) => what.kind === "effect" && what.effect.action.kind === "start",
    );
    const decidedMs = at(({ what }) => what.kind === "run" && what.to === "rollingBack");
    expect(decidedMs - startedMs).toBeLessThanOrEqual(3 * windowMs);
  },
);

test.each([10, 180])(
  "half as slow again is found on the first node, watched for %i s, where cohorts are only shown",
  async (soakS) => {
    const plan = planOf({ policy: { canarySoakMs: soakS * 1000, nodeSoakMs: soakS * 1000 } });
    const gates = plan.gates.map((gate) => ({ ...gate, isTrial: gate.cohorts !== undefined }));
    const trial = new Trial({ ...plan, gates });
    trial.cluster.break("1.1.0", "slower");
    const driver = await trial.start();
    const run = await trial.until(driver, ["rolledBack", "paused", "awaitingFinalise"]);
    expect(run).toMatchObject({ state: "rolledBack", cause: { gate: "C2", node: 1 } });
    expect(trial.cluster.nodeOf(2).journal.size).toBe(0);
  },
);

test("a node whose disk is slow stops the run, and the cluster goes back", async () => {
  const trial = new Trial();
  const driver = await trial.start();
  await trial.clock.pass(600_000, () => driver.status.run.nodes[1]?.state === "starting");
  trial.cluster.nodeOf(2).hasSlowDisk = true;
  const run = await trial.until(driver, ["rolledBack", "paused", "awaitingFinalise"]);
  expect(run.state).toBe("rolledBack");
  expect(run.cause).toMatchObject({ node: 2 });
  expect(run.stillWrong).toEqual(["C2"]);
  expect(trial.cluster.nodes.map(({ version }) => version)).toEqual(["1.0.0", "1.0.0", "1.0.0"]);
});

test("a file that changes after the plan stops the run before its node is taken down", async () => {
  const trial = new Trial();
  const driver = await trial.start();
  const node = trial.cluster.nodeOf(2);
  node.installed = node.installed.map((release) =>
    release.version === "1.1.0" ? { ...release, files: "changed" } : release,
  );
  const run = await trial.until(driver, ["rolledBack", "paused", "awaitingFinalise"]);
  expect(run.pause).toMatchObject({ reason: "nodeFailed", node: 2 });
  expect(run.nodes[1]?.failure).toEqual({ kind: "releaseMissing", version: "1.1.0" });
  expect(node.process).toBe("running");

  await trial.within(driver.command("kim", { kind: "rollBack" }));
  await trial.until(driver, ["rolledBack"]);
  expect(trial.cluster.nodes.map(({ version }) => version)).toEqual(["1.0.0", "1.0.0", "1.0.0"]);
  expect(node.isDraining).toBe(false);
});

test("an inconclusive gate holds the run until a person decides", async () => {
  const plan = planOf({ policy: { pauseMaxMs: 60_000 } });
  const trial = new Trial({
    ...plan,
    gates: plan.gates.map((gate) =>
      gate.id === "C4" ? { ...gate, samplesMin: 1e12, decideWithinMs: 60_000 } : gate,
    ),
  });
  const driver = await trial.start();
  const run = await trial.until(driver, ["rolledBack", "paused", "awaitingFinalise"]);
  expect(run.pause).toMatchObject({ reason: "gate", gate: "C4" });
  await trial.clock.pass(plan.policy.pauseMaxMs + 5000);
  expect(driver.status.run.state).toBe("paused");
  expect(driver.status.run.pause?.proposesRollback).toBe(true);

  const command = { kind: "override", gate: "C4", reason: "nobody writes at night" } as const;
  await trial.within(driver.command("ana", { ...command, ttlMs: 3_600_000 }));
  await trial.within(driver.command("ana", { kind: "resume" }));
  expect((await trial.until(driver, ["awaitingFinalise", "rolledBack"])).state).toBe(
    "awaitingFinalise",
  );
});

test("a run that begins while Stop is tried out goes on", async () => {
  const trial = new Trial();
  trial.cluster.hold(stopDrill.by, stopDrill.reason);
  const driver = await trial.start();
  await trial.clock.pass(600_000, () => driver.status.run.step > 0);
  await trial.clock.pass(3_000);
  expect(driver.status.run.state).toBe("running");
  trial.cluster.release();
  expect((await trial.until(driver, ["awaitingFinalise", "paused"])).state).toBe(
    "awaitingFinalise",
  );
});

test("no quorum in the middle of a run pauses it", async () => {
  const trial = new Trial();
  const driver = await trial.start();
  await trial.clock.pass(600_000, () => driver.status.run.nodes[0]?.state === "soaking");
  trial.cluster.nodeOf(2).process = "stopped";
  trial.cluster.nodeOf(3).process = "stopped";
  const run = await trial.until(driver, ["paused", "rollingBack", "rolledBack"]);
  expect(run.pause).toMatchObject({ reason: "gate", gate: "C1" });
});

test("an agent that is silent for a minute pauses the run, and leaves the rest alone", async () => {
  const trial = new Trial();
  const driver = await trial.start();
  await trial.clock.pass(600_000, () => driver.status.run.nodes[0]?.state === "soaking");
  trial.cluster.nodeOf(3).isSilent = true;
  const run = await trial.until(driver, ["paused", "rollingBack"]);
  expect(run.pause).toMatchObject({ reason: "agentLost", node: 3 });
  const refusal = await trial.within(driver.command("kim", { kind: "resume" }));
  expect(refusal).toEqual({ kind: "agentsSilent", nodes: [3] });
  trial.cluster.nodeOf(3).isSilent = false;
  await trial.clock.pass(3000);
  await trial.within(driver.command("kim", { kind: "resume" }));
  expect((await trial.until(driver, ["awaitingFinalise"])).state).toBe("awaitingFinalise");
});

test("a node that learns only after its start that it is drained is taken back all the same", async () => {
  const trial = new Trial(quickPlan());
  const { cluster, clock } = trial;
  const forgetful = async (seen: Promise<NodeObservation>): Promise<NodeObservation> => {
    const observation = await seen;
    const { service, startedAtMs = 0 } = observation;
    return service === undefined || startedAtMs === 0 || clock.nowMs() - startedAtMs > 6000
      ? observation
      : { ...observation, service: { ...service, isDraining: false } };
  };
  const driver = await trial.start({
    executor: {
      observe: (node) => forgetful(cluster.observe(node)),
      perform: (node, effect) => forgetful(cluster.perform(node, effect)),
      claim: (claim) => cluster.claim(claim),
    },
  });
  const run = await trial.until(driver, ["awaitingFinalise", "paused", "rolledBack"]);
  expect(run.state).toBe("awaitingFinalise");
  expect(cluster.nodes.some(({ isDraining }) => isDraining)).toBe(false);
});
