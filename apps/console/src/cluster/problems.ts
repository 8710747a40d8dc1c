import type { HealthCheck } from "@holo-fusion/admin-api/topology";
import type { Merged } from "./merge.ts";
import type { Refusal } from "./refusals.ts";
import type { Slowness } from "./service-levels.ts";
import { countOf } from "./shards.ts";
import {
  answers,
  censusOf,
  countIn,
  rangeCountOf,
  topologyFreshMs,
  type NodeView,
  type RangeView,
} from "./view.ts";

/** Half of the clock offset at which a node stops serving (250 ms). */
const clockOffsetWarnMs = 125;
const diskFreeWarn = 0.1;
const diskFreeCrit = 0.05;
/** Longer than a lease takes to move between nodes that are well. */
const leaseMovesMs = 3_000;
/** One that waits is the business of its client. */
const lockPileMin = 2;

/**
 * Something that is wrong. `crit` means users feel it now, `warn` that it will hurt if it goes on.
 * `sinceMs` is when it began, as far as the console saw.
 */
export type Problem = ProblemCause & {
  /** The same trouble keeps the same id from view to view. */
  readonly id: string;
  readonly tone: "crit" | "warn";
  readonly sinceMs: number;
};

/** Troubles of ranges that differ by name only. */
export type RangesProblemKind = "noQuorum" | "noLeaseholder" | "underReplicated" | "hotKey";

export type ProblemCause =
  | { readonly kind: "noContact"; readonly lastAnswerMs: number | undefined }
  /** `rangeIds` are the worst that are known by number; `count` is of all, `ranges` how many there are. */
  | {
      readonly kind: RangesProblemKind;
      readonly rangeIds: readonly number[];
      readonly count: number;
      readonly ranges: number;
    }
  | {
      readonly kind: "conflictStorm";
      readonly rangeIds: readonly number[];
      readonly count: number;
      readonly perSecond: number;
    }
  | ({ readonly kind: "statementsRefused" } & Refusal)
  | ({ readonly kind: "statementsSlow" } & Slowness)
  /** Disks below their reserve. */
  | { readonly kind: "writesRefused"; readonly nodeIds: readonly number[]; readonly isAll: boolean }
  | { readonly kind: "lockPile"; readonly count: number }
  | {
      readonly kind: "operationStuck";
      readonly rangeIds: readonly number[];
      readonly count: number;
      /** Of the first, in words. */
      readonly operation: string;
    }
  | {
      readonly kind: "nodeLeaving";
      readonly nodeId: number;
      readonly isDecommissioned: boolean;
      readonly leases: number;
      readonly replicas: number;
    }
  | { readonly kind: "placementFrozen" }
  | { readonly kind: "noTopology"; readonly lastTopologyMs: number | undefined }
  | {
      readonly kind: "nodesDown";
      readonly nodeIds: readonly number[];
      readonly addresses: readonly string[];
    }
  | { readonly kind: "nodeIsolated"; readonly nodeId: number }
  | { readonly kind: "nodeUnreachable"; readonly nodeId: number; readonly error: string }
  | {
      readonly kind: "nodeUnhealthy";
      readonly nodeId: number;
      readonly condition: "degraded" | "notReady" | "bootstrapping";
      readonly detail: string;
    }
  | {
      readonly kind: "replicasDiffer";
      readonly rangeId: number;
      readonly nodeIds: readonly number[];
    }
  | {
      readonly kind: "replicaBehind";
      readonly rangeId: number;
      readonly nodeId: number;
      readonly entries: number;
    }
  | { readonly kind: "diskLow"; readonly nodeId: number; readonly freeFraction: number }
  | { readonly kind: "clockOffset"; readonly nodeId: number; readonly offsetMs: number }
  | { readonly kind: "versionsDiffer"; readonly versions: readonly string[] };

interface Found {
  readonly id: string;
  readonly tone: "crit" | "warn";
  readonly cause: ProblemCause;
  /** When it began, if the evidence tells. */
  readonly sinceMs?: number | undefined;
  /** Not a problem before it has lasted this long: what passes by itself is not news. */
  readonly graceMs?: number;
}

/** What the nodes' metrics of the last minutes say. */
export interface Measured {
  readonly refusals: readonly Refusal[];
  readonly slowness: readonly Slowness[];
  /** Transactions that waited for row locks all the time. */
  readonly lockWaiters: number;
}

/** First sighting of each trouble, by id, including those still within their grace. */
export type Sightings = ReadonlyMap<string, number>;

/** Finds what is wrong, worst first, and carries on since when. Pure. */
export function findProblems(
  merged: Merged,
  sightings: Sightings,
  nowMs: number,
  measured: Measured = { refusals: [], slowness: [], lockWaiters: 0 },
): { readonly problems: readonly Problem[]; readonly sightings: Sightings } {
  const next = new Map<string, number>();
  const problems: Problem[] = [];
  for (const found of look(merged, measured, nowMs)) {
    const sinceMs = found.sinceMs ?? sightings.get(found.id) ?? nowMs;
    next.set(found.id, sinceMs);
    if (nowMs - sinceMs < (found.graceMs ?? 0)) continue;
    problems.push({ ...found.cause, id: found.id, tone: found.tone, sinceMs });
  }
  return { problems, sightings: next };
}

/** In the order of harm; within one kind by id. */
function* look(merged: Merged, measured: Measured, nowMs: number): Generator<Found> {
  const { nodes, ranges, topology } = merged;
  const silent = nodes.filter((node) => node.silentSinceMs !== undefined);
  const answered = latest(nodes.map((node) => node.answeredAtMs));

  if (nodes.length > 0 && silent.length === nodes.length) {
    yield {
      id: "no-contact",
      tone: "crit",
      sinceMs: latest(silent.map((node) => node.silentSinceMs)),
      cause: { kind: "noContact", lastAnswerMs: answered },
    };
    // Everything else would be said from memory.
    return;
  }

  const rangeCount = rangeCountOf(merged);
  const isCurrent = topology !== undefined && nowMs - topology.receivedAtMs <= topologyFreshMs;
  const counted = isCurrent ? merged.totals : undefined;
  const told = isCurrent ? ranges : [];
  const census = censusOf(merged);
  // The node's total alone raises no alarm: it takes a peer that answers late for one that is gone.
  const countWith = (kind: "noQuorum" | "noLeaseholder", total: number) => {
    const seen = countIn(census, ({ availability }) => availability === kind);
    return seen === 0 ? 0 : Math.max(seen, total);
  };
  yield* rangesIn("noQuorum", "crit", 0, {
    listed: ranges.filter((range) => range.availability === "noQuorum"),
    counted: countWith("noQuorum", countOf(counted, "unavailable")),
    rangeCount,
  });
  // A range that was just split off, or whose lease moves, has its leaseholder within a moment: nobody waits long.
  const isLeaseLost = silent.length > 0;
  yield* rangesIn("noLeaseholder", "crit", isLeaseLost ? 0 : leaseMovesMs, {
    listed: ranges.filter((range) => range.availability === "noLeaseholder"),
    counted: countWith("noLeaseholder", countOf(counted, "noLeaseholder")),
    rangeCount,
  });

  const full = nodes.filter((node) => answers(node) && isDiskFull(node));
  if (full.length > 0) {
    yield {
      id: "writes-refused",
      tone: "crit",
      cause: {
        kind: "writesRefused",
        nodeIds: full.map(({ nodeId }) => nodeId),
        isAll: full.length === nodes.filter(answers).length,
      },
    };
  }

  const down = nodes.filter((node) => node.condition === "down");
  if (down.length > 0) {
    yield {
      id: `nodes-down-${down.map((node) => node.nodeId || node.address).join("-")}`,
      tone: "warn",
      sinceMs: latest(down.map((node) => node.silentSinceMs)),
      cause: {
        kind: "nodesDown",
        nodeIds: down.map((node) => node.nodeId).filter((nodeId) => nodeId !== 0),
        addresses: down.filter((node) => node.nodeId === 0).map((node) => node.address),
      },
    };
  }

  for (const refusal of measured.refusals) {
    yield {
      id: `refused-${refusal.sqlState}-${refusal.reason}`,
      tone: "warn",
      cause: { kind: "statementsRefused", ...refusal },
    };
  }

  for (const slowness of measured.slowness) {
    yield {
      id: `slow-${slowness.statements}`,
      tone: "warn",
      cause: { kind: "statementsSlow", ...slowness },
    };
  }

  if (measured.lockWaiters >= lockPileMin) {
    yield {
      id: "lock-pile",
      tone: "warn",
      cause: { kind: "lockPile", count: measured.lockWaiters },
    };
  }

  const conflicting = told.filter((range) => range.problems.includes("conflicts"));
  if (conflicting.length > 0) {
    yield {
      id: "conflict-storm",
      tone: "warn",
      graceMs: 3_000,
      cause: {
        kind: "conflictStorm",
        rangeIds: conflicting.map((range) => range.rangeId),
        count: Math.max(conflicting.length, countOf(counted, "conflicts")),
        perSecond: conflicting.reduce((sum, range) => sum + range.conflictsPerSecond, 0),
      },
    };
  }
  yield* rangesIn("hotKey", "warn", 5_000, {
    listed: told.filter((range) => range.problems.includes("hotKey")),
    counted: countOf(counted, "hotKey"),
    rangeCount,
  });
  const stuck = told.filter((range) => range.problems.includes("stuck"));
  if (stuck.length > 0) {
    yield {
      id: "operation-stuck",
      tone: "warn",
      cause: {
        kind: "operationStuck",
        rangeIds: stuck.map((range) => range.rangeId),
        count: Math.max(stuck.length, countOf(counted, "stuck")),
        operation: stuck[0]?.operation ?? "",
      },
    };
  }

  for (const node of nodes) yield* lookAtNode(node);

  yield* rangesIn("underReplicated", "warn", 5_000, {
    listed: told.filter((range) => range.problems.includes("underReplicated")),
    counted: countOf(counted, "underReplicated"),
    rangeCount,
  });

  for (const range of ranges) {
    const { convergence } = range;
    if (convergence.kind === "differs") {
      yield {
        id: `replicas-differ-${range.rangeId}`,
        tone: "warn",
        graceMs: 10_000,
        cause: { kind: "replicasDiffer", rangeId: range.rangeId, nodeIds: convergence.nodeIds },
      };
    }
    if (convergence.kind === "catchingUp") {
      yield {
        id: `replica-behind-${range.rangeId}-${convergence.nodeId}`,
        tone: "warn",
        graceMs: 5_000,
        cause: {
          kind: "replicaBehind",
          rangeId: range.rangeId,
          nodeId: convergence.nodeId,
          entries: convergence.entries,
        },
      };
    }
  }

  const topologyAgeMs = nowMs - (topology?.receivedAtMs ?? 0);
  const hasContact = nodes.some(answers);
  if (topologyAgeMs > topologyFreshMs && hasContact) {
    yield {
      id: "no-topology",
      tone: "warn",
      sinceMs: topology === undefined ? undefined : topology.receivedAtMs,
      graceMs: topologyFreshMs,
      cause: { kind: "noTopology", lastTopologyMs: topology?.receivedAtMs },
    };
  }

  for (const node of nodes) {
    if (node.membership !== "decommissioning" && !node.draining) continue;
    yield {
      id: `leaving-${node.nodeId}`,
      tone: "warn",
      cause: {
        kind: "nodeLeaving",
        nodeId: node.nodeId,
        isDecommissioned: node.membership === "decommissioning",
        leases: node.leaseCount,
        replicas: node.replicaCount,
      },
    };
  }
  if (isCurrent && merged.isPlacementFrozen) {
    yield { id: "placement-frozen", tone: "warn", cause: { kind: "placementFrozen" } };
  }

  const versions = new Set(nodes.map((node) => node.version).filter((version) => version !== ""));
  if (versions.size > 1) {
    yield {
      id: "versions-differ",
      tone: "warn",
      cause: { kind: "versionsDiffer", versions: [...versions].sort() },
    };
  }
}

function failedChecks(node: NodeView): readonly HealthCheck[] {
  return node.checks.filter(({ passed }) => !passed);
}

const isDiskCheck = ({ name }: HealthCheck): boolean => name === "disk space";

/** What a full disk and a drain mean is news of its own. */
function isToldOtherwise(node: NodeView): boolean {
  const failed = failedChecks(node);
  return (
    node.condition === "degraded" &&
    failed.length > 0 &&
    failed.every((check) => isDiskCheck(check) || check.name === "drain")
  );
}

/** The node refuses writes: its disk is below the reserve. */
function isDiskFull(node: NodeView): boolean {
  return failedChecks(node).some(isDiskCheck);
}

/** One piece of news for all ranges with the same trouble. */
function* rangesIn(
  kind: RangesProblemKind,
  tone: "crit" | "warn",
  graceMs: number,
  found: {
    readonly listed: readonly RangeView[];
    readonly counted: number;
    readonly rangeCount: number;
  },
): Generator<Found> {
  const count = Math.max(found.listed.length, found.counted);
  if (count === 0) return;
  yield {
    id: `ranges-${kind}`,
    tone,
    graceMs,
    cause: {
      kind,
      rangeIds: found.listed.map((range) => range.rangeId),
      count,
      ranges: found.rangeCount,
    },
  };
}

function* lookAtNode(node: NodeView): Generator<Found> {
  const { nodeId, condition } = node;
  if (condition === "isolated") {
    yield {
      id: `isolated-${nodeId}`,
      tone: "warn",
      graceMs: 2_000,
      cause: { kind: "nodeIsolated", nodeId },
    };
  }
  if (condition === "unreachable") {
    yield {
      id: `unreachable-${nodeId}`,
      tone: "warn",
      sinceMs: node.silentSinceMs,
      cause: { kind: "nodeUnreachable", nodeId, error: node.error ?? "no answer" },
    };
  }
  const isUnhealthy =
    condition === "degraded" || condition === "notReady" || condition === "bootstrapping";
  if (isUnhealthy && !isToldOtherwise(node)) {
    yield {
      id: `${condition}-${nodeId}`,
      tone: "warn",
      graceMs: condition === "bootstrapping" ? 3_000 : 0,
      cause: { kind: "nodeUnhealthy", nodeId, condition, detail: node.detail },
    };
  }
  if (node.silentSinceMs !== undefined) return;

  if (node.process !== undefined && node.process.diskTotalBytes > 0) {
    const freeFraction = node.process.diskFreeBytes / node.process.diskTotalBytes;
    if (freeFraction < diskFreeWarn) {
      yield {
        id: `disk-${nodeId}`,
        tone: freeFraction < diskFreeCrit ? "crit" : "warn",
        cause: { kind: "diskLow", nodeId, freeFraction },
      };
    }
  }
  if (Math.abs(node.clockOffsetMs ?? 0) > clockOffsetWarnMs) {
    yield {
      id: `clock-${nodeId}`,
      tone: "warn",
      graceMs: 3_000,
      cause: { kind: "clockOffset", nodeId, offsetMs: node.clockOffsetMs ?? 0 },
    };
  }
}

function latest(times: readonly (number | undefined)[]): number | undefined {
  const known = times.filter((time) => time !== undefined);
  return known.length === 0 ? undefined : Math.max(...known);
}
