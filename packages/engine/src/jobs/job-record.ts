import { SqlError, sqlStates, type SqlCondition, type SqlErrorFields } from "#base/errors.ts";
import { jobKey, jobSpan } from "#base/keys.ts";
import type { Span } from "#base/ids.ts";
import type { KvTransaction } from "#kv/api.ts";

/**
 * `running` also means that it waits for a node, and that it is being undone. The last three are final.
 *
 *   running ⇄ paused
 *      └── succeeded | failed | cancelled
 */
export type JobStatus = "running" | "paused" | "succeeded" | "failed" | "cancelled";

/** Until then the job belongs to this run of it. A node that takes it over gives it another run. */
export interface JobLease {
  readonly nodeId: number;
  readonly run: string;
  readonly untilMs: number;
}

/** An error as it is told to the client whose statement the job is. */
export interface JobError {
  readonly condition: SqlCondition;
  readonly message: string;
  readonly fields: SqlErrorFields;
}

/**
 * Everything known of a job. It is stored in the cluster, so any node can go on with the job.
 *
 * - Only a job without an end has a lease. The lease saves work, and nothing else depends on it: whatever a job writes must
 *   be right when two nodes run it at once.
 * - The end of a job, and the changes that make it true, are one transaction.
 * - `checkpoint` says only what is certainly done. What came after it is done again.
 */
export interface JobRecord {
  readonly id: number;
  /** Which code runs it. */
  readonly kind: string;
  /** In the words of SQL, without data. */
  readonly description: string;
  readonly user: string;
  readonly application: string;
  readonly createdAtMs: number;
  readonly finishedAtMs?: number | undefined;
  readonly status: JobStatus;
  /** Somebody has asked to have it undone. */
  readonly isCancelled: boolean;
  readonly lease?: JobLease | undefined;
  /** Its transaction has locks, so it cannot be paused. */
  readonly keepsWritersWaiting?: true | undefined;
  readonly rowsDone: number;
  /** About how many there are; absent: not known. */
  readonly rowsTotal?: number | undefined;
  /** Time that nodes have spent on it. */
  readonly workedMs: number;
  readonly error?: JobError | undefined;
  /** What the job is about. Never changes. */
  readonly target: unknown;
  readonly checkpoint?: unknown;
}

const recordFormat = 1;
/** Has the last number that was given out. */
const counterKey = jobKey(0);

export function isOver({ status }: Pick<JobRecord, "status">): boolean {
  return status !== "running" && status !== "paused";
}

export async function readJob(
  transaction: KvTransaction,
  id: number,
): Promise<JobRecord | undefined> {
  // The counter has the key of number 0.
  const bytes = id > 0 ? await transaction.get(jobKey(id)) : undefined;
  return bytes === undefined ? undefined : (decode(bytes) as JobRecord);
}

/** The newest record, whatever the transaction's snapshot. Nobody else changes it until the transaction ends. */
export async function lockJob(
  transaction: KvTransaction,
  id: number,
): Promise<JobRecord | undefined> {
  const { value } = await transaction.lockNewest(jobKey(id), 0);
  return value === undefined ? undefined : (decode(value) as JobRecord);
}

/** In the order of their numbers. */
export async function readJobs(transaction: KvTransaction): Promise<readonly JobRecord[]> {
  const jobs: JobRecord[] = [];
  let span: Span | undefined = { start: jobKey(1), end: jobSpan.end };
  while (span !== undefined) {
    const chunk = await transaction.scan(span);
    for (const { value } of chunk.rows) jobs.push(decode(value) as JobRecord);
    span = chunk.rest;
  }
  return jobs;
}

export function putJob(transaction: KvTransaction, job: JobRecord): void {
  transaction.put(jobKey(job.id), encode(job));
}

export function removeJob(transaction: KvTransaction, id: number): void {
  transaction.remove(jobKey(id));
}

export type NewJob = Pick<
  JobRecord,
  "kind" | "description" | "user" | "application" | "target" | "createdAtMs"
>;

/** The job exists, and any node may run it, once the transaction has committed. */
export async function createJob(transaction: KvTransaction, job: NewJob): Promise<JobRecord> {
  const last = await transaction.get(counterKey);
  const id = (last === undefined ? 0 : Number(decode(last))) + 1;
  transaction.put(counterKey, encode(id));
  const record: JobRecord = {
    ...job,
    id,
    status: "running",
    isCancelled: false,
    rowsDone: 0,
    workedMs: 0,
  };
  putJob(transaction, record);
  return record;
}

export function errorOf({ error }: Pick<JobRecord, "error">): SqlError | undefined {
  return error && new SqlError(error.condition, error.message, error.fields);
}

export function recordedError({ condition, message, fields }: SqlError): JobError {
  const { cause: _, ...told } = fields;
  return { condition, message, fields: told };
}

export function cancelledError(): SqlError {
  return new SqlError("query_canceled", "canceling statement due to user request");
}

function encode(content: object | number): Uint8Array {
  return Buffer.concat([Uint8Array.of(recordFormat), Buffer.from(JSON.stringify(content), "utf8")]);
}

function decode(bytes: Uint8Array): unknown {
  if (bytes[0] !== recordFormat) {
    throw new SqlError("data_corrupted", `a job's record has unknown format ${bytes[0]}`);
  }
  return JSON.parse(Buffer.from(bytes.subarray(1)).toString("utf8"));
}

/**
 * Whether the job may succeed when it goes on from its checkpoint: nothing is wrong with its rows. 55006 means that another
 * job has to be over first.
 */
export function isPassing({ condition }: SqlError): boolean {
  const { code } = sqlStates[condition];
  return (
    ["08", "40", "57", "72"].includes(code.slice(0, 2)) ||
    ["53200", "53300", "55006"].includes(code)
  );
}
