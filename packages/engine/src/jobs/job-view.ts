import { isOver, type JobRecord } from "./job-record.ts";

/** A job as it is shown. Bulk inserts are shown in the same way. */
export interface JobView {
  readonly id: number;
  readonly kind: string;
  readonly description: string;
  /** `undoing`: it was cancelled, and its traces are being removed. */
  readonly status: JobRecord["status"] | "undoing";
  /** It has locks, and cannot be paused. */
  readonly keepsWritersWaiting?: boolean;
  readonly rowsDone: number;
  /** Undefined where nobody can tell. */
  readonly rowsTotal: number | undefined;
  readonly rowsPerSecond: number;
  readonly leftMs: number | undefined;
  readonly user: string;
  readonly application: string;
  /** Undefined: no node runs it. */
  readonly nodeId: number | undefined;
  readonly startedAtMs: number;
  readonly finishedAtMs: number | undefined;
  readonly error: string;
}

export function viewJob(record: JobRecord): JobView {
  const { id, kind, description, status, rowsDone, workedMs, user, application, lease } = record;
  const isRunning = status === "running" && !record.isCancelled;
  const rowsPerSecond = workedMs === 0 ? 0 : Math.round((rowsDone * 1_000) / workedMs);
  // Once an estimate has proved too low, nobody can tell how much is left.
  const { rowsTotal: expected = 0 } = record;
  const isPossible = isOver(record) ? expected >= rowsDone : expected > rowsDone;
  const rowsTotal = isPossible ? record.rowsTotal : undefined;
  const leftMs =
    isRunning && rowsTotal !== undefined && rowsPerSecond > 0
      ? Math.ceil(((rowsTotal - rowsDone) * 1_000) / rowsPerSecond)
      : undefined;
  return {
    id,
    kind,
    description,
    status: record.isCancelled && !isOver(record) ? "undoing" : status,
    keepsWritersWaiting: isRunning && record.keepsWritersWaiting === true,
    rowsDone,
    rowsTotal,
    rowsPerSecond,
    leftMs,
    user,
    application,
    nodeId: lease?.nodeId,
    startedAtMs: record.createdAtMs,
    finishedAtMs: record.finishedAtMs,
    error: record.error?.message ?? "",
  };
}
