/** Which gates are judged now, and from when on their samples count. */
import type { Action } from "./effect.ts";
import type { GateDefinition, GateId, GateStage, GateVerdict } from "./gate.ts";
import type { NodeId } from "./ids.ts";
import { drainGraceMs } from "./limits.ts";
import type { NodeRun, Run } from "./run.ts";

export interface Span {
  readonly fromMs: number;
  readonly toMs: number;
}

export interface GateQuestion {
  readonly gate: GateDefinition;
  readonly node?: NodeId;
  /** Nothing remembered from before counts as a pass. */
  readonly sinceMs: number;
  /** Shown, not judged. */
  readonly ignored: readonly Span[];
}

const none: readonly Span[] = [];

export function gatesDue(run: Run): readonly GateQuestion[] {
  const due: GateQuestion[] = [];
  const ask = (stage: GateStage, node?: NodeRun) => {
    for (const gate of run.plan.gates) {
      if (gate.stage !== stage) continue;
      due.push(
        node === undefined
          ? aboutCluster(run, gate)
          : {
              gate,
              node: node.node,
              sinceMs: Math.max(run.judgedFromMs, node.sinceMs),
              ignored: none,
            },
      );
    }
  };
  switch (run.state) {
    case "preflight":
    case "blocked":
    case "awaitingApproval":
    case "armed":
      ask("preflight");
      break;
    case "running":
    case "rollingBack":
      ask("continuous");
      for (const node of run.nodes) askAboutNode(run, node, ask);
      break;
    case "paused":
    case "finalising":
      ask("continuous");
      break;
    case "soaking":
      ask("continuous");
      ask("soak");
      break;
    case "awaitingFinalise":
      ask("continuous");
      ask("finalise");
      break;
    case "draft":
    case "planned":
    case "completed":
    case "rolledBack":
    case "needsOperator":
    case "aborted":
    case "cancelled":
      break;
  }
  return due;
}

function aboutCluster(run: Run, gate: GateDefinition): GateQuestion {
  const ignored = gate.ignoresDrains === true ? drains(run) : none;
  // Figures from before a drain keep a gate green only until they are too old, which may be before new ones count. The
  // step without a way back does not rest on them: it would be offered, and refused a moment later.
  const sinceMs =
    run.state === "awaitingFinalise"
      ? Math.max(run.judgedFromMs, ...ignored.map(({ toMs }) => toMs))
      : run.judgedFromMs;
  return { gate, sinceMs, ignored };
}

function askAboutNode(
  run: Run,
  node: NodeRun,
  ask: (stage: GateStage, node?: NodeRun) => void,
): void {
  if (node.state === "quarantined" || node.state === "retryWait") return;
  if (node.step === "eligible") ask("node", node);
  if (node.step === "verifying") ask("started", node);
  if (node.step === "soaking") {
    ask("watched", node);
    if (isCanary(run, node.node)) ask("canary", node);
  }
}

function isCanary(run: Run, node: NodeId): boolean {
  return run.plan.nodes.some((planned) => planned.node === node && planned.isCanary);
}

const movesLeases: ReadonlySet<Action["kind"]> = new Set<Action["kind"]>(["drain", "undrain"]);

/** The moments after leases were moved, away or back: clients look for the new leaseholders. */
function drains(run: Run): readonly Span[] {
  const spans: Span[] = [];
  for (let i = run.log.length - 1; i >= 0; i--) {
    const entry = run.log[i];
    if (entry === undefined || entry.atMs < run.judgedFromMs) break;
    if (entry.what.kind !== "effect" || !movesLeases.has(entry.what.effect.action.kind)) continue;
    const fromMs = entry.what.effect.atMs;
    spans.push({ fromMs, toMs: fromMs + drainGraceMs });
  }
  return spans.length === 0 ? none : spans;
}

/** The verdict, if it answers the question as it is now. */
export function verdictOn(run: Run, question: GateQuestion): GateVerdict | undefined {
  return run.verdicts.find(
    (verdict) =>
      verdict.gate === question.gate.id &&
      verdict.node === question.node &&
      verdict.fromMs >= question.sinceMs,
  );
}

export function isOverridden(
  run: Run,
  gate: GateId,
  node: NodeId | undefined,
  atMs: number,
): boolean {
  return run.overrides.some(
    (override) =>
      override.gate === gate &&
      (override.node === undefined || override.node === node) &&
      override.endedAtMs === undefined &&
      override.fromMs <= atMs &&
      override.untilMs > atMs,
  );
}

/** The gates of a stage that are not green: no verdict yet counts as not green, a trial or an override as green. */
export function notGreen(
  run: Run,
  stages: readonly GateStage[],
  atMs: number,
  node?: NodeId,
): readonly GateId[] {
  const missing: GateId[] = [];
  for (const question of gatesDue(run)) {
    const { gate } = question;
    if (!stages.includes(gate.stage) || question.node !== node || gate.isTrial === true) continue;
    if (isOverridden(run, gate.id, node, atMs)) continue;
    if (verdictOn(run, question)?.result !== "pass") missing.push(gate.id);
  }
  return missing;
}
