/**
 * The state machine of a run: synchronous, without a clock, without a world. It takes what happened, and says what
 * to do next: at most one effect, whose intent is in the run that has to be saved first.
 */
import { arm, goOn, newRecord, obey } from "./command.ts";
import { decide, failed, isUnderWay, replaced, rollingBack } from "./decide.ts";
import type { Intent } from "./effect.ts";
import { gatesDue, isOverridden, notGreen } from "./gates-due.ts";
import type { GateVerdict } from "./gate.ts";
import type { NodeId } from "./ids.ts";
import { checkAdvance } from "./invariants.ts";
import { gapMaxMs, resultWithinMs, retryDelayMs, silenceMaxMs } from "./limits.ts";
import { type MeasureDescription, measures } from "./measures.ts";
import type { NodeObservation } from "./observation.ts";
import {
  endedEffect,
  entered,
  logged,
  nodeOf,
  paused,
  settled,
  withNode,
  without,
} from "./record.ts";
import type { CommandRefusal } from "./refusal.ts";
import type { Difference, NodeFailure, NodeRun, Run, RunState } from "./run.ts";
import { isStopDrill } from "./stop-drill.ts";
import type { RunEvent } from "./run-event.ts";
import { crashLoop, isAchieved, isStillWanted, strangeVersion } from "./walk.ts";

export interface Advance {
  readonly run: Run;
  /** To be performed once `run` is saved, and not before. */
  readonly effect?: Intent;
  /** The command changed nothing. */
  readonly refusal?: CommandRefusal;
}

export const newRun = newRecord;

export function advance(run: Run, event: RunEvent): Advance {
  // Wall clocks may go back; a run's time does not.
  const nowMs = Math.max(event.atMs, run.ledAtMs);
  if (event.kind === "command") {
    if (run.lostTo !== undefined) {
      return { run, refusal: { kind: "notLeading", epoch: run.lostTo } };
    }
    const { run: commanded, refusal } = obey(run, event.by, event.command, nowMs);
    return refusal === undefined ? concluded(run, commanded, nowMs) : { run, refusal };
  }
  if (run.lostTo !== undefined && event.kind !== "adopted") return { run };
  return concluded(run, fold(run, event, nowMs), nowMs);
}

function concluded(before: Run, folded: Run, nowMs: number): Advance {
  const run: Run = { ...decide(folded, nowMs), ledAtMs: nowMs };
  const { intent } = run;
  const isNew =
    intent !== undefined &&
    (intent.step !== before.intent?.step ||
      intent.epoch !== before.intent.epoch ||
      intent.tries !== before.intent.tries);
  const result: Advance = isNew ? { run, effect: intent } : { run };
  checkAdvance(before, result);
  return result;
}

type Fact = Exclude<RunEvent, { kind: "command" }>;

function fold(run: Run, event: Fact, nowMs: number): Run {
  switch (event.kind) {
    case "observed":
      return observed(run, event.observation, event.step, nowMs);
    case "silent":
      return silent(run, event.node, nowMs);
    case "effectFailed":
      return effectFailed(run, event, nowMs);
    case "notBegun":
      return run.intent?.step === event.step
        ? endedEffect(run, run.intent, "notBegun", nowMs)
        : run;
    case "held":
      return held(run, event, nowMs);
    case "judged":
      return judged(
        event.baseline === undefined ? run : { ...run, baseline: event.baseline },
        event.verdicts,
        nowMs,
      );
    case "adopted":
      return adopted(run, event, nowMs);
    case "epochLost":
      return event.epoch > run.epoch ? { ...run, lostTo: event.epoch } : run;
    case "tick":
      return tick(run, nowMs);
  }
}

/** States in which the run may have touched nodes, and answers for them. */
const answersForNodes: readonly RunState[] = [
  "running",
  "paused",
  "soaking",
  "awaitingFinalise",
  "finalising",
  "rollingBack",
  "needsOperator",
  "aborted",
];
const acts: readonly RunState[] = ["running", "rollingBack", "soaking", "finalising"];

function adopted(
  run: Run,
  { epoch, owner, mustAsk = false }: Extract<Fact, { kind: "adopted" }>,
  nowMs: number,
): Run {
  if (epoch <= run.epoch) return run;
  const gapMs = run.epoch === 0 ? 0 : nowMs - run.ledAtMs;
  const waits = mustAsk || gapMs > gapMaxMs;
  const next: Run = {
    ...without(run, "lostTo"),
    epoch,
    owner,
    judgedFromMs: nowMs,
    startsWhenGreen: run.startsWhenGreen && !waits,
    ...(run.pause === undefined || !waits
      ? {}
      : { pause: { ...run.pause, resumesWhenGreen: false } }),
    unseen: answersForNodes.includes(run.state) ? run.nodes.map(({ node }) => node) : [],
    nodes: run.nodes.map((node) => without(node, "silentSinceMs")),
  };
  const told = logged(next, nowMs, { kind: "adopted", epoch, gapMs }, owner);
  // A soak has no step to take that could be wrong, so it goes on.
  return waits && (run.state === "running" || run.state === "rollingBack")
    ? paused(told, { reason: "controllerGap" }, nowMs)
    : told;
}

function observed(
  run: Run,
  observation: NodeObservation,
  step: number | undefined,
  nowMs: number,
): Run {
  const node = nodeOf(run, observation.node);
  if (node === undefined) return run;
  if (observation.run === run.id && observation.epoch > run.epoch) {
    return { ...run, lostTo: observation.epoch };
  }
  let next = withNode(run, {
    ...without(node, "silentSinceMs"),
    seen: { atMs: nowMs, observation },
  });
  const { hold } = observation;
  if (hold !== undefined && !isStopDrill(hold) && acts.includes(run.state)) {
    const { by, reason } = hold;
    next = paused(next, { reason: "kill", by, detail: reason, node: node.node }, nowMs);
  }
  if (run.unseen.length > 0) return firstSeen(next, [node.node], nowMs);

  const { intent } = next;
  if (intent === undefined || intent.node !== node.node) return next;
  const isAnswer = step === intent.step;
  if (isAchieved(intent.action, observation, isAnswer)) return done(next, intent, nowMs);
  if (intent.isUnknown === true && !isAnswer) return again(next, intent, nowMs);
  if (intent.action.kind === "start" && observation.process === "crashLooping") {
    const detail = "the process ends again and again";
    return notDone(next, intent, "failed", detail, nowMs, crashLoop(observation));
  }
  return next;
}

/** Nobody knows what came of it: the same step again, which its agent will not do twice. */
function again(run: Run, intent: Intent, nowMs: number): Run {
  const seen = nodeOf(run, intent.node)?.seen?.observation;
  const isWanted = seen !== undefined && isStillWanted(run, intent.action, seen);
  if (!acts.includes(run.state) || !isWanted) {
    return followUp(endedEffect(run, intent, "unknown", nowMs), intent, nowMs);
  }
  return {
    ...run,
    intent: { ...without(intent, "isUnknown"), epoch: run.epoch, tries: intent.tries + 1 },
  };
}

function done(run: Run, intent: Intent, nowMs: number): Run {
  let next = endedEffect(run, intent, "done", nowMs);
  const { action } = intent;
  if (action.kind === "resetKnob") next = forgetKnob(next, action.name);
  if (action.kind === "setKnob") {
    const { mitigation } = next;
    next = next.plan.heldKnobs.some(({ name }) => name === action.name)
      ? { ...next, heldUntilMs: { ...next.heldUntilMs, [action.name]: nowMs + action.ttlMs } }
      : next;
    if (mitigation !== undefined) {
      const knobs = mitigation.knobs.map((knob) =>
        knob.name === action.name ? { ...knob, isOff: true } : knob,
      );
      next = { ...next, mitigation: { ...mitigation, knobs } };
    }
  }
  return followUp(next, intent, nowMs);
}

function forgetKnob(run: Run, name: string): Run {
  return { ...run, heldUntilMs: without(run.heldUntilMs, name) };
}

/** An effect from before the run turned round or went on: its node is not where it was placed then. */
function followUp(run: Run, intent: Intent, nowMs: number): Run {
  const node = nodeOf(run, intent.node);
  const isOld = intent.atMs < run.sinceMs || intent.epoch < run.epoch;
  return node !== undefined && isUnderWay(node) && isOld && acts.includes(run.state)
    ? replaced(run, node, nowMs)
    : run;
}

function notDone(
  run: Run,
  intent: Intent,
  outcome: "failed" | "unknown",
  detail: string,
  nowMs: number,
  failure?: NodeFailure,
): Run {
  const next = endedEffect(run, intent, outcome, nowMs, detail);
  const { action } = intent;
  if (action.kind === "resetKnob") return forgetKnob(next, action.name);
  if (action.kind === "setKnob" || action.kind === "finalise") {
    return { ...next, clusterRetryAtMs: nowMs + silenceMaxMs / 2 };
  }
  const node = nodeOf(next, intent.node);
  if (node?.step === undefined || !isUnderWay(node)) return next;
  if (run.state === "running" || run.state === "rollingBack") {
    const why = failure ?? { kind: "effect", step: node.step, detail };
    return failed(next, node, why, false, nowMs);
  }
  const failures = node.failures + 1;
  return withNode(next, { ...node, failures, retryAtMs: nowMs + retryDelayMs(failures) });
}

function effectFailed(
  run: Run,
  { step, isKnown, detail }: Extract<Fact, { kind: "effectFailed" }>,
  nowMs: number,
): Run {
  const { intent } = run;
  if (intent === undefined || intent.step !== step) return run;
  if (isKnown) return notDone(run, intent, "failed", detail, nowMs);
  return { ...run, intent: { ...intent, isUnknown: true } };
}

function held(run: Run, event: Extract<Fact, { kind: "held" }>, nowMs: number): Run {
  const { intent } = run;
  let next = run;
  if (intent !== undefined && intent.step === event.step) {
    next = endedEffect(run, intent, "notBegun", nowMs, `held by ${event.by}`);
    // Its agent brings the node back by itself; look again before asking.
    const node = nodeOf(next, intent.node);
    if (node !== undefined) {
      next = withNode(next, { ...node, retryAtMs: nowMs + retryDelayMs(2) });
    }
  }
  if (!acts.includes(next.state)) return next;
  return paused(next, { reason: "kill", by: event.by, detail: event.reason }, nowMs);
}

function silent(run: Run, id: NodeId, nowMs: number): Run {
  const node = nodeOf(run, id);
  if (node === undefined) return run;
  return lost(
    node.silentSinceMs === undefined ? withNode(run, { ...node, silentSinceMs: nowMs }) : run,
    nowMs,
  );
}

/** An agent that is silent for too long pauses the run; the rest of the cluster is left alone. */
function lost(run: Run, nowMs: number): Run {
  const gone = run.nodes.filter(
    ({ silentSinceMs }) => silentSinceMs !== undefined && nowMs - silentSinceMs > silenceMaxMs,
  );
  const [first] = gone;
  if (first === undefined) return run;
  const next = acts.includes(run.state)
    ? paused(run, { reason: "agentLost", node: first.node }, nowMs)
    : run;
  return firstSeen(
    next,
    gone.map(({ node }) => node),
    nowMs,
  );
}

/** A new leader looks at every node before it does anything. */
function firstSeen(run: Run, nodes: readonly NodeId[], nowMs: number): Run {
  if (run.unseen.length === 0) return run;
  const unseen = run.unseen.filter((node) => !nodes.includes(node));
  const next: Run = { ...run, unseen };
  return unseen.length === 0 ? reconciled(next, nowMs) : next;
}

/** Folds what was meant against what is: the table of resumption. */
function reconciled(run: Run, nowMs: number): Run {
  const differences: Difference[] = [];
  let next = run;
  for (const node of run.nodes) {
    const seen = node.seen?.observation;
    if (seen === undefined || node.silentSinceMs !== undefined) continue;
    const strange = strangeVersion(run.plan, seen);
    const { from, to } = run.plan;
    const expected = node.state === "done" ? to.version : from.version;
    if (strange !== undefined || (node.step === undefined && seen.current.version !== expected)) {
      differences.push({ node: node.node, expected, found: strange ?? seen.current.version });
    }
    if (strange === undefined || run.state === "aborted") continue;
    const failure = { kind: "strangeRelease", version: strange } as const;
    next = settled(next, { ...node, failure }, "quarantined", nowMs);
    next = entered(next, "needsOperator", nowMs);
  }
  next = logged(next, nowMs, { kind: "resumed", differences });

  const { intent } = next;
  const active = next.nodes.find(isUnderWay);
  if (intent === undefined) {
    const isGoing = next.state === "running" || next.state === "rollingBack";
    return active === undefined || !isGoing ? next : replaced(next, active, nowMs);
  }
  const seen = nodeOf(next, intent.node)?.seen?.observation;
  return seen !== undefined && isAchieved(intent.action, seen, false)
    ? done(next, intent, nowMs)
    : again(next, intent, nowMs);
}

function tick(run: Run, nowMs: number): Run {
  let next = lost(run, nowMs);
  for (const override of next.overrides) {
    if (override.endedAtMs !== undefined || override.untilMs > nowMs) continue;
    const ended = { ...override, endedAtMs: override.untilMs };
    next = {
      ...next,
      overrides: next.overrides.map((one) => (one === override ? ended : one)),
    };
    next = logged(next, nowMs, { kind: "override", override: ended, is: "ended" });
  }
  const { pause, intent } = next;
  const isLong = pause !== undefined && nowMs - pause.sinceMs > run.plan.policy.pauseMaxMs;
  if (isLong && !pause.proposesRollback && next.direction === "forward") {
    next = { ...next, pause: { ...pause, proposesRollback: true } };
  }
  const { isByHand, byHand } = run.plan.policy;
  const waits = intent !== undefined && isByHand && (byHand?.includes(intent.node) ?? true);
  if (intent !== undefined && nowMs - intent.atMs > resultWithinMs(intent.action, waits)) {
    next = notDone(next, intent, "unknown", "no result was seen in time", nowMs);
  }
  return next;
}

function judged(run: Run, verdicts: readonly GateVerdict[], nowMs: number): Run {
  const due = gatesDue(run);
  const answers = verdicts.filter((verdict) =>
    due.some(
      ({ gate, node, sinceMs }) =>
        gate.id === verdict.gate && node === verdict.node && verdict.fromMs >= sinceMs,
    ),
  );
  if (answers.length === 0) return run;
  const isSame = (a: GateVerdict, b: GateVerdict) => a.gate === b.gate && a.node === b.node;
  let next: Run = {
    ...run,
    verdicts: [
      ...run.verdicts.filter((old) => !answers.some((answer) => isSame(old, answer))),
      ...answers,
    ],
  };
  for (const verdict of answers) {
    const old = run.verdicts.find((one) => isSame(one, verdict));
    if (isNews(old, verdict)) next = logged(next, nowMs, { kind: "gate", verdict });
  }
  const bad = answers.filter(
    ({ gate, node, result }) =>
      (result === "fail" || result === "inconclusive") &&
      !isOverridden(run, gate, node, nowMs) &&
      due.find((question) => question.gate.id === gate)?.gate.isTrial !== true,
  );
  return judgement(next, bad, nowMs);
}

/** Waiting is not; green is only the first time, or after trouble. */
function isNews(old: GateVerdict | undefined, { result }: GateVerdict): boolean {
  if (result === "waiting" || old?.result === result) return false;
  return result !== "pass" || old === undefined || old.result !== "waiting";
}

/** What verdicts that are not green do to the run, and what it means that there are none. */
function judgement(run: Run, bad: readonly GateVerdict[], nowMs: number): Run {
  // A failure says more than a gate that could not decide.
  const worst = bad.find(({ result }) => result === "fail") ?? bad[0];
  switch (run.state) {
    case "preflight":
    case "blocked":
      if (worst !== undefined) {
        return entered({ ...run, startsWhenGreen: false }, "blocked", nowMs);
      }
      if (notGreen(run, ["preflight"], nowMs).length > 0) return run;
      return run.plan.policy.needsSecondPerson && run.approvedBy === undefined
        ? entered(run, "awaitingApproval", nowMs)
        : arm(run, nowMs);
    case "running":
      return worst === undefined ? run : regression(run, worst, nowMs);
    case "paused":
      return judgedInPause(run, worst, nowMs);
    case "soaking":
    case "awaitingFinalise":
      // All nodes run the new release, so nothing tells whether it is to blame: a person decides.
      return worst?.result === "fail" && worst.gate !== "F1"
        ? paused(run, { reason: "gate", gate: worst.gate }, nowMs)
        : run;
    case "rollingBack": {
      const node = worst?.node === undefined ? undefined : nodeOf(run, worst.node);
      if (worst === undefined || node?.step !== "verifying") return run;
      return failed(run, node, { kind: "gate", gate: worst.gate }, true, nowMs);
    }
    case "draft":
    case "planned":
    case "awaitingApproval":
    case "armed":
    case "finalising":
    case "completed":
    case "rolledBack":
    case "needsOperator":
    case "aborted":
    case "cancelled":
      return run;
  }
}

function regression(run: Run, verdict: GateVerdict, nowMs: number): Run {
  const gate = run.plan.gates.find(({ id }) => id === verdict.gate);
  const about: MeasureDescription | undefined = verdict.measure && measures[verdict.measure];
  const cause = run.nodes.find((one) => one.node === verdict.cause);
  const isElsewhere = about?.isOfLeaseholder === true && cause !== undefined && !isTouched(cause);
  const node = verdict.node ?? (isElsewhere ? undefined : verdict.cause);
  // Rolling back restarts nodes too: not for what a node does that still runs the old release.
  const suspects = run.nodes.filter((one) => node === undefined || one.node === node);
  const goesBack =
    verdict.result === "fail" &&
    gate?.onFail === "rollBack" &&
    run.rollsBackByItself &&
    suspects.some(isTouched);
  const where = { gate: verdict.gate, ...(node === undefined ? {} : { node }) };
  return goesBack
    ? rollingBack(run, where, nowMs)
    : paused(run, { reason: "gate", ...where }, nowMs);
}

export function isTouched(node: NodeRun): boolean {
  return node.state === "done" || (isUnderWay(node) && node.step !== "eligible");
}

function judgedInPause(run: Run, worst: GateVerdict | undefined, nowMs: number): Run {
  const { pause, mitigation } = run;
  if (pause === undefined) return run;
  if (worst === undefined) {
    return pause.resumesWhenGreen && notGreen(run, ["continuous"], nowMs).length === 0
      ? goOn(run, nowMs)
      : run;
  }
  if (mitigation?.result === "judging") {
    return {
      ...run,
      mitigation: { ...mitigation, result: "didNotHelp" },
      pause: { ...pause, proposesRollback: true },
    };
  }
  // The second breach in a row, and an upgraded node is the cause: waiting longer does not help.
  const cause = worst.cause === undefined ? undefined : nodeOf(run, worst.cause);
  const isSecond =
    pause.reason === "gate" && pause.gate === worst.gate && worst.fromMs >= pause.sinceMs;
  if (
    worst.result === "fail" &&
    isSecond &&
    run.direction === "forward" &&
    run.rollsBackByItself &&
    cause !== undefined &&
    isTouched(cause)
  ) {
    return rollingBack(run, { gate: worst.gate, node: cause.node }, nowMs);
  }
  return pause.resumesWhenGreen ? { ...run, pause: { ...pause, resumesWhenGreen: false } } : run;
}
