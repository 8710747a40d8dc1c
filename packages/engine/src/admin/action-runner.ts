import { InvariantViolation, unreachable } from "#base/assert.ts";
import type { Clock, Log } from "#runtime/ports.ts";
import type { Action, ActionPlan, ApplyRequest, ApplyResult } from "@holo-fusion/admin-api/action";
import { breakerControlAction } from "./actions/breaker-control.ts";
import { compactAction } from "./actions/compact.ts";
import { decommissionAction, recommissionAction } from "./actions/decommission.ts";
import { drainAction, undrainAction } from "./actions/drain.ts";
import { freezePlacementAction } from "./actions/freeze-placement.ts";
import { jobControlAction } from "./actions/control-job.ts";
import { mergeAction, mergeControlAction } from "./actions/merge.ts";
import { rebalanceAction } from "./actions/rebalance.ts";
import {
  addReplicaAction,
  cancelMoveAction,
  relocateAction,
  removeReplicaAction,
} from "./actions/relocate.ts";
import { cancelStatementsAction, endSessionsAction } from "./actions/stop-sessions.ts";
import { setKnobAction } from "./actions/set-knob.ts";
import { splitAction } from "./actions/split.ts";
import { transferLeaseAction } from "./actions/transfer-lease.ts";
import {
  isPassing,
  refusalOf,
  type ActionHandler,
  type Applied,
  type Draft,
  type Origin,
} from "./plan-draft.ts";
import { planDigest, planHash, planLifetimeMs, readPlanHash } from "./plan-hash.ts";
import type { Operations, Planning, ClusterSnapshot } from "./cluster-snapshot.ts";
import type { Provenance } from "@holo-fusion/admin-api/topology";

export interface ActionRunnerOptions {
  readonly clock: Clock;
  readonly log: Log;
  readonly operations: Operations;
  /** Looks at the cluster anew. */
  readonly observe: () => Promise<ClusterSnapshot>;
}

const aboutMembers: ReadonlySet<Action["kind"]> = new Set([
  "drain",
  "undrain",
  "decommission",
  "recommission",
]);
/** A range that has just been split, or whose leaseholder has just died, has a lease again by then. */
const settleMs = 3_000;
const settlePauseMs = 50;
/** A plan takes some ten microseconds. */
const plansPerTurn = 64;

/** A draft together with what would carry it out. */
interface Prepared {
  readonly draft: Draft;
  apply(origin: Origin): Promise<Applied>;
}

/**
 * Plans operators' actions and carries them out.
 *
 * Nothing is kept between the two: a plan's hash says what was to be done and what was seen, and apply
 * looks again. So any node may apply what another has planned.
 */
export class ActionRunner {
  readonly #options: ActionRunnerOptions;

  constructor(options: ActionRunnerOptions) {
    this.#options = options;
  }

  async plan(action: Action): Promise<ActionPlan> {
    const { planning, prepared } = await this.#prepare(action);
    return this.#finish(prepared.draft, planning);
  }

  /** From one look at the cluster, in the order of the actions. */
  async planAll(actions: readonly Action[]): Promise<readonly ActionPlan[]> {
    const { planning, found } = await this.#settle(async (seen) => {
      const drafts: Draft[] = [];
      for (const [at, action] of actions.entries()) {
        if (at % plansPerTurn === plansPerTurn - 1) await this.#options.clock.yield();
        drafts.push((await prepare(action, seen)).draft);
      }
      return { drafts, found: drafts };
    });
    return found.map((draft) => this.#finish(draft, planning));
  }

  /** Nothing is changed unless the cluster still leads to the very plan that the hash names. */
  async apply(request: ApplyRequest): Promise<ApplyResult> {
    const { clock, log } = this.#options;
    const { planning, prepared } = await this.#prepare(request.action);
    const plan = this.#finish(prepared.draft, planning);
    const provenance = provenanceOf(planning);
    const nothingDone = {
      operationId: "",
      rangeIds: [],
      plan,
      inverse: undefined,
      refusal: plan.refusal,
      provenance,
    };
    const asked = readPlanHash(request.planHash);
    if (asked === undefined || asked.digest !== digestOf(prepared.draft)) {
      const detail =
        asked === undefined
          ? "That is no plan's hash."
          : "The cluster is not as it was when the plan was made. Nothing was done.";
      return { ...nothingDone, outcome: "stale", detail };
    }
    if (clock.wallMs() > asked.expiresAtMs) {
      const detail = "The plan is older than five minutes. Nothing was done.";
      return { ...nothingDone, outcome: "stale", detail };
    }
    if (plan.refusal !== undefined) {
      return { ...nothingDone, outcome: "refused", detail: plan.refusal.reason };
    }
    const { actor, reason } = request;
    log.info("an operator's action begins", {
      action: request.action.kind,
      title: plan.title,
      actor,
      reason,
    });
    const applied = await attempt(() => prepared.apply({ actor, reason }));
    log.info("an operator's action has ended", {
      action: request.action.kind,
      outcome: applied.kind,
      actor,
    });
    if (applied.kind === "refused") {
      const refusal = {
        reason: asSentence(applied.refusal.reason),
        remedy: asSentence(applied.refusal.remedy),
      };
      return { ...nothingDone, outcome: "refused", detail: refusal.reason, refusal };
    }
    return {
      outcome: applied.kind,
      detail: applied.detail,
      operationId: applied.operationId ?? "",
      rangeIds: applied.rangeIds ?? [],
      plan,
      inverse: applied.inverse ?? plan.inverse,
      refusal: undefined,
      provenance,
    };
  }

  async #prepare(
    action: Action,
  ): Promise<{ readonly planning: Planning; readonly prepared: Prepared }> {
    // From old records, an undrain would be refused with "nothing to do" while the node stays drained.
    if (aboutMembers.has(action.kind)) await this.#options.operations.nodes.readRecords();
    const { planning, found } = await this.#settle(async (seen) => {
      const prepared = await prepare(action, seen);
      return { drafts: [prepared.draft], found: prepared };
    });
    return { planning, prepared: found };
  }

  /** Looks at the cluster; again for a moment while what is in the way of a draft will pass by itself. */
  async #settle<Found>(
    look: (
      planning: Planning,
    ) => Promise<{ readonly drafts: readonly Draft[]; readonly found: Found }>,
  ): Promise<{ readonly planning: Planning; readonly found: Found }> {
    const { clock, observe, operations } = this.#options;
    const untilMs = clock.monotonicMs() + settleMs;
    for (;;) {
      const planning = { snapshot: await observe(), operations };
      const { drafts, found } = await look(planning);
      if (!drafts.some(isPassing) || clock.monotonicMs() >= untilMs) return { planning, found };
      await clock.sleep(settlePauseMs);
    }
  }

  #finish(draft: Draft, { snapshot }: Planning): ActionPlan {
    const { clock } = this.#options;
    const { topology } = snapshot;
    const plannedAtMs = clock.wallMs();
    const expiresAtMs = plannedAtMs + planLifetimeMs;
    return {
      hash: planHash(digestOf(draft), expiresAtMs),
      plannedAtMs,
      expiresAtMs,
      plannedBy: topology.answeredBy,
      observedAgeMs: Math.max(0, plannedAtMs - topology.answeredAtMs),
      title: draft.title,
      targets: draft.targets,
      effects: draft.effects,
      blastRadius: draft.blastRadius,
      checks: draft.requirements.map(({ name, passed, detail, warning }) => ({
        name,
        passed,
        detail,
        warning: warning === true,
      })),
      inverse: draft.inverse,
      inverseSentence: draft.inverseSentence,
      command: draft.command,
      sql: draft.sql,
      refusal: refusalOf(draft),
      tier: draft.tier,
      confirmation: draft.confirmation,
      action: draft.action,
    };
  }
}

/** Lower layers answer with parts of sentences. */
function asSentence(text: string): string {
  const trimmed = text.trim();
  const end = /[.!?]$/.test(trimmed) || trimmed === "" ? "" : ".";
  return `${trimmed.charAt(0).toUpperCase()}${trimmed.slice(1)}${end}`;
}

function digestOf(draft: Draft): string {
  return planDigest(draft.action, [draft.observed, refusalOf(draft)?.reason]);
}

function provenanceOf({ snapshot: { topology } }: Planning): Provenance {
  const { answeredBy, answeredAtMs, missingNodes } = topology;
  return { answeredBy, answeredAtMs, missingNodes };
}

/** What cannot be reached or is too slow is the cluster's answer as well, and no fault of this node. */
async function attempt(apply: () => Promise<Applied>): Promise<Applied> {
  try {
    return await apply();
  } catch (error) {
    if (error instanceof InvariantViolation) throw error;
    const problem = error instanceof Error ? error.message : String(error);
    return { kind: "failed", detail: `It is not known whether it was done: ${problem}` };
  }
}

/** Has the kind's own handler look at the action. */
function prepare(action: Action, planning: Planning): Promise<Prepared> {
  switch (action.kind) {
    case "split":
      return withHandler(splitAction, action, planning);
    case "merge":
      return withHandler(mergeAction, action, planning);
    case "mergeControl":
      return withHandler(mergeControlAction, action, planning);
    case "jobControl":
      return withHandler(jobControlAction, action, planning);
    case "relocate":
      return withHandler(relocateAction, action, planning);
    case "addReplica":
      return withHandler(addReplicaAction, action, planning);
    case "removeReplica":
      return withHandler(removeReplicaAction, action, planning);
    case "transferLease":
      return withHandler(transferLeaseAction, action, planning);
    case "cancelMove":
      return withHandler(cancelMoveAction, action, planning);
    case "rebalance":
      return withHandler(rebalanceAction, action, planning);
    case "drain":
      return withHandler(drainAction, action, planning);
    case "undrain":
      return withHandler(undrainAction, action, planning);
    case "decommission":
      return withHandler(decommissionAction, action, planning);
    case "recommission":
      return withHandler(recommissionAction, action, planning);
    case "compact":
      return withHandler(compactAction, action, planning);
    case "freezePlacement":
      return withHandler(freezePlacementAction, action, planning);
    case "cancelStatements":
      return withHandler(cancelStatementsAction, action, planning);
    case "endSessions":
      return withHandler(endSessionsAction, action, planning);
    case "breakerControl":
      return withHandler(breakerControlAction, action, planning);
    case "setKnob":
      return withHandler(setKnobAction, action, planning);
    default:
      return unreachable(action);
  }
}

async function withHandler<Kind extends Action>(
  handler: ActionHandler<Kind>,
  action: Kind,
  planning: Planning,
): Promise<Prepared> {
  const draft = await handler.plan(action, planning);
  return { draft, apply: (origin) => handler.apply(draft, planning, origin) };
}
