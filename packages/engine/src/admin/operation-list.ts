import type { JobView } from "#jobs/job-view.ts";
import type { MoveStatus } from "#cluster/range-operations.ts";
import type { MergeStatus } from "#cluster/split-operations.ts";
import { causeWords, leasesOf, nodeList, rangesOn } from "./actions/wording.ts";
import type { Action, JobControl } from "@holo-fusion/admin-api/action";
import type { RunningIngest } from "./activity.ts";
import type { Operation, OperationList, OperationState } from "@holo-fusion/admin-api/operation";
import { stuckMs } from "./range-problems.ts";
import type { ClusterSnapshot } from "./cluster-snapshot.ts";
import type { NodeSummary } from "@holo-fusion/admin-api/topology";

const mergePhases = ["preparing", "catchup", "copying", "cutover", "finalizing"] as const;
const movePhases = ["learner", "snapshot", "joint", "lease", "finalise"] as const;

const mergeWords: Readonly<Record<MergeStatus["phase"], string>> = {
  preparing: "checking both shards",
  catchup: "bringing the replicas together",
  copying: "catching up with the frozen right shard",
  cutover: "taking over its keys",
  finalizing: "telling the cluster",
};

const moveWords: Readonly<Record<MoveStatus["phase"], string>> = {
  learner: "adding learners",
  snapshot: "sending the data",
  joint: "changing the voters",
  lease: "handing the lease over",
  finalise: "removing what is left",
};

/** What goes on in the cluster, the stuck first, then the latest. */
export function listOperations(
  snapshot: ClusterSnapshot,
  ingests: readonly RunningIngest[] = [],
  jobs: readonly JobView[] = [],
): OperationList {
  const { topology } = snapshot;
  const operations = [
    ...snapshot.merges.map((merge) => mergeOperation(merge, topology.answeredAtMs)),
    ...snapshot.moves.map((move) => moveOperation(move, snapshot)),
    ...topology.nodes.flatMap((node) => nodeOperation(node, snapshot) ?? []),
    ...ingests.map(ingestOperation),
    ...jobs.map((job) => jobOperation(job, topology.nodes)),
  ];
  operations.sort(
    (a, b) =>
      Number(b.state === "stuck") - Number(a.state === "stuck") || b.startedAtMs - a.startedAtMs,
  );
  const { answeredBy, answeredAtMs, missingNodes, placementFrozen } = topology;
  return { operations, placementFrozen, provenance: { answeredBy, answeredAtMs, missingNodes } };
}

function mergeOperation(merge: MergeStatus, nowMs: number): Operation {
  const { leftRangeId, rightRangeId, phase, isPaused } = merge;
  const state = stateOf(nowMs, merge.progressAtMs, isPaused);
  const control = (kind: "pause" | "resume" | "cancel"): Action => ({
    kind: "mergeControl",
    leftRangeId,
    control: kind,
  });
  const isLate = phase === "cutover" || phase === "finalizing";
  return {
    id: `merge/${leftRangeId}`,
    kind: "merge",
    title: `Merge shards ${leftRangeId} and ${rightRangeId}`,
    state,
    phase: mergeWords[phase],
    progress: mergePhases.indexOf(phase) / mergePhases.length,
    doneUnits: mergePhases.indexOf(phase),
    totalUnits: mergePhases.length,
    unit: "steps",
    startedAtMs: merge.startedAtMs,
    lastProgressAtMs: merge.progressAtMs,
    etaMs: undefined,
    problem: state === "stuck" ? merge.lastError || "No step has gone through for a minute." : "",
    remedy: state === "stuck" ? "Look at the replicas of both shards, or cancel the merge." : "",
    rangeIds: [leftRangeId, rightRangeId],
    nodeIds: [merge.nodeId],
    cause: "operator",
    retries: merge.retryCount,
    controls: isLate ? [] : [control(isPaused ? "resume" : "pause"), control("cancel")],
  };
}

function moveOperation(move: MoveStatus, snapshot: ClusterSnapshot): Operation {
  const { rangeId, phase } = move;
  const state = stateOf(snapshot.topology.answeredAtMs, move.progressAtMs, false);
  return {
    id: `move/${rangeId}`,
    kind: "move",
    title: `Move shard ${rangeId} from ${nodeList(move.from)} to ${nodeList(move.to)}`,
    state,
    phase: move.failureCount === 0 && move.detail !== "" ? move.detail : moveWords[phase],
    progress: movePhases.indexOf(phase) / movePhases.length,
    doneUnits: movePhases.indexOf(phase),
    totalUnits: movePhases.length,
    unit: "steps",
    startedAtMs: move.startedAtMs,
    lastProgressAtMs: move.progressAtMs,
    etaMs: undefined,
    problem:
      state === "stuck"
        ? move.detail || "No step has gone through for a minute."
        : move.failureCount === 0
          ? ""
          : move.detail,
    remedy: state === "stuck" ? "Look at the nodes it moves to, or cancel the move." : "",
    rangeIds: [rangeId],
    nodeIds: [...new Set([...move.from, ...move.to])].sort((a, b) => a - b),
    cause: causeWords[move.cause],
    retries: move.failureCount,
    controls: phase === "learner" || phase === "snapshot" ? [{ kind: "cancelMove", rangeId }] : [],
  };
}

/** A drain goes on while leases are left, a decommission while replicas are. */
function nodeOperation(node: NodeSummary, snapshot: ClusterSnapshot): Operation | undefined {
  const { nodeId, membership, draining } = node;
  const isLeaving = membership === "decommissioning";
  if (!isLeaving && !(draining && membership === "active")) return undefined;
  const left = isLeaving ? rangesOn(snapshot, nodeId) : leasesOf(snapshot, nodeId);
  if (left.length === 0 && !isLeaving) return undefined;
  const others = snapshot.topology.nodes.filter(
    (one) => one.nodeId !== nodeId && one.membership === "active" && one.liveness === "live",
  );
  const isStuck = left.length > 0 && others.length === 0;
  return {
    id: `${isLeaving ? "decommission" : "drain"}/${nodeId}`,
    kind: isLeaving ? "decommission" : "drain",
    title: `${isLeaving ? "Decommission" : "Drain"} node ${nodeId}`,
    state: isStuck ? "stuck" : "running",
    phase: isLeaving ? "moving replicas away" : "handing leases over",
    progress: undefined,
    doneUnits: 0,
    totalUnits: left.length,
    unit: isLeaving ? "replicas left" : "leases left",
    startedAtMs: 0,
    lastProgressAtMs: 0,
    etaMs: undefined,
    problem: isStuck ? "No other node is alive to take them." : "",
    remedy: isStuck ? "Start another node." : "",
    rangeIds: left.slice(0, 100).map(({ rangeId }) => rangeId),
    nodeIds: [nodeId],
    cause: "operator",
    retries: 0,
    controls: [isLeaving ? { kind: "recommission", nodeId } : { kind: "undrain", nodeId }],
  };
}

/** Nobody knows how many rows its client has left. */
function ingestOperation(ingest: RunningIngest): Operation {
  const { session, number, table, startedAtMs, rows, rowsPerSecond } = ingest;
  return {
    id: `ingest/${session.nodeId}/${number}`,
    kind: "ingest",
    title: `Load rows into ${table}`,
    state: "running",
    phase: `${Math.round(rowsPerSecond)} rows/s`,
    progress: undefined,
    doneUnits: rows,
    totalUnits: 0,
    unit: "rows",
    startedAtMs,
    lastProgressAtMs: 0,
    etaMs: undefined,
    problem: "",
    remedy: "",
    rangeIds: [],
    nodeIds: [session.nodeId],
    cause: "client",
    retries: 0,
    controls: [{ kind: "cancelStatements", sessions: [session] }],
  };
}

const jobStates: Readonly<Record<JobView["status"], OperationState>> = {
  running: "running",
  undoing: "running",
  paused: "paused",
  succeeded: "done",
  failed: "failed",
  cancelled: "cancelled",
};

function jobOperation(job: JobView, nodes: readonly NodeSummary[]): Operation {
  const { id, status, rowsDone, rowsTotal, finishedAtMs } = job;
  // Its record stays as it was until its lease has run out.
  const isOrphaned =
    status === "running" &&
    nodes.some((node) => node.nodeId === job.nodeId && node.liveness !== "live");
  const control = (kind: JobControl): Action => ({ kind: "jobControl", jobId: id, control: kind });
  const isOver = finishedAtMs !== undefined;
  const holds = job.keepsWritersWaiting ? [] : [control(status === "paused" ? "resume" : "pause")];
  return {
    id: `job/${id}`,
    kind: "job",
    title: job.description,
    state: jobStates[status],
    phase: isOrphaned ? `waiting for node ${job.nodeId}, which does not answer` : phaseOf(job),
    progress: status === "succeeded" ? 1 : rowsTotal && rowsDone / rowsTotal,
    doneUnits: rowsDone,
    totalUnits: rowsTotal ?? 0,
    unit: "rows",
    startedAtMs: job.startedAtMs,
    lastProgressAtMs: finishedAtMs ?? 0,
    etaMs: isOrphaned ? undefined : job.leftMs,
    problem: job.error,
    remedy: "",
    rangeIds: [],
    nodeIds: job.nodeId === undefined ? [] : [job.nodeId],
    cause: job.application === "" ? job.user : `${job.user} (${job.application})`,
    retries: 0,
    controls: isOver || status === "undoing" ? [] : [...holds, control("cancel")],
  };
}

function phaseOf({ status, nodeId, rowsPerSecond, keepsWritersWaiting }: JobView): string {
  if (status === "undoing") return "removing what it has made";
  if (status !== "running") return "";
  if (nodeId === undefined) return "waiting for a node";
  return `${keepsWritersWaiting ? "writers may wait for its locks; " : ""}${rowsPerSecond} rows/s`;
}

function stateOf(nowMs: number, progressAtMs: number, isPaused: boolean): OperationState {
  if (isPaused) return "paused";
  return nowMs - progressAtMs > stuckMs ? "stuck" : "running";
}
