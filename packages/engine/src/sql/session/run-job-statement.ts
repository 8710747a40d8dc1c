import { SqlError } from "#base/errors.ts";
import { nodeOfProcess, processIdsPerNode } from "#base/ids.ts";
import { isOver, type JobRecord } from "#jobs/job-record.ts";
import { viewJob, type JobView } from "#jobs/job-view.ts";
import type { SessionActivity } from "#sql/execute/session-view.ts";
import { postgresEpochMicros } from "#sql/execute/statement-context.ts";
import type { ControlJobStatement } from "#sql/parse/job-statement.ts";
import type { Row } from "#sql/types/datum.ts";
import { sendRows, type Invocation } from "./invocation.ts";
import { readOnlyError } from "./run-query.ts";
import { jobColumns } from "#sql/bind/job-columns.ts";
import type { SessionState } from "./session-state.ts";

/** SHOW JOBS: those of the cluster, and the bulk inserts of all sessions. */
export async function runShowJobs(
  { engine }: SessionState,
  invocation: Invocation,
): Promise<string> {
  const [records, { sessions }] = await Promise.all([
    engine.jobs.list(),
    engine.server.sessions.read(),
  ]);
  const jobs = [
    ...records.map(viewJob),
    ...sessions.flatMap((session) => viewIngest(session) ?? []),
  ];
  await sendRows(invocation, jobColumns, jobs.map(rowOf));
  return "SHOW";
}

/** A bulk insert ends with its session's statement, so it has the session's number, which no other job reaches. */
function viewIngest({ ingest, ...session }: SessionActivity): JobView | undefined {
  if (ingest === undefined) return undefined;
  return {
    id: session.processId,
    kind: "ingest",
    description: `insert rows into ${ingest.table}`,
    status: "running",
    rowsDone: ingest.rows,
    rowsTotal: undefined,
    rowsPerSecond: Math.round(ingest.rowsPerSecond),
    leftMs: undefined,
    user: session.user,
    application: session.applicationName,
    nodeId: nodeOfProcess(session.processId),
    startedAtMs: ingest.startedAtMs,
    finishedAtMs: undefined,
    error: "",
  };
}

function rowOf(job: JobView): Row {
  const time = (ms: number | undefined) =>
    ms === undefined ? null : BigInt(Math.round(ms)) * 1_000n - postgresEpochMicros;
  const count = (value: number | undefined) =>
    value === undefined ? null : BigInt(Math.round(value));
  return [
    BigInt(job.id),
    job.kind,
    job.description,
    job.status,
    count(job.rowsDone),
    count(job.rowsTotal),
    count(job.rowsPerSecond),
    count(job.leftMs === undefined ? undefined : job.leftMs / 1_000),
    job.user,
    job.application,
    count(job.nodeId),
    time(job.startedAtMs),
    time(job.finishedAtMs),
    job.error === "" ? null : job.error,
  ];
}

/** PAUSE, RESUME and CANCEL JOB. What they ask for is part of no transaction, and happens within a second. */
export async function runControlJob(
  state: SessionState,
  { command, jobId }: ControlJobStatement,
): Promise<string> {
  const { engine, settings } = state;
  const statement = `${command} JOB`;
  if (settings.show("default_transaction_read_only") === "on") throw readOnlyError(statement);
  if (jobId >= processIdsPerNode) await stopIngest(state, command, jobId);
  else requireEffect(await changes[command](engine.jobs, jobId), command, jobId);
  return statement;
}

const changes = {
  PAUSE: (jobs: SessionState["engine"]["jobs"], id: number) => jobs.pause(id),
  RESUME: (jobs: SessionState["engine"]["jobs"], id: number) => jobs.resume(id),
  CANCEL: (jobs: SessionState["engine"]["jobs"], id: number) => jobs.cancel(id),
} as const;

async function stopIngest(
  { engine }: SessionState,
  command: ControlJobStatement["command"],
  processId: number,
): Promise<void> {
  const { sessions } = await engine.server.sessions.read();
  const session = sessions.find((one) => one.processId === processId);
  if (session?.ingest === undefined) throw unknownJob(processId);
  if (command !== "CANCEL") {
    throw new SqlError("feature_not_supported", "a bulk insert can be cancelled, but not paused");
  }
  await engine.server.sessions.stop({ kind: "cancel", processId });
}

function requireEffect(
  before: JobRecord | undefined,
  command: ControlJobStatement["command"],
  jobId: number,
): void {
  if (before === undefined) throw unknownJob(jobId);
  const condition = "object_not_in_prerequisite_state";
  if (isOver(before))
    throw new SqlError(condition, `job ${jobId} is over: it has ${before.status}`);
  if (command !== "PAUSE" || before.keepsWritersWaiting !== true) return;
  throw new SqlError(condition, `job ${jobId} cannot be paused`, {
    detail: "Its transaction has locks that writers would go on waiting for.",
    hint: "Let it finish, or cancel it.",
  });
}

function unknownJob(jobId: number): SqlError {
  return new SqlError("undefined_object", `job ${jobId} does not exist`);
}
