import { assert } from "#base/assert.ts";
import { showTimestamp } from "#base/hlc.ts";
import { nodeOfProcess } from "#base/ids.ts";
import { SqlError } from "#base/errors.ts";
import { versionKey } from "#catalog/record.ts";
import { CallFailed } from "#runtime/calls.ts";
import { arrayOf } from "#sql/types/array-text.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { addToTimestamptz } from "#sql/types/datetime-arithmetic.ts";
import type { Datum, Interval, Row } from "#sql/types/datum.ts";
import { advisoryFunctions } from "./advisory/advisory-functions.ts";
import { blockersOf } from "./lock-view.ts";
import { sequenceFunctions } from "./sequences/sequence-functions.ts";
import type { StopRequest } from "./session-view.ts";
import { hashPassword } from "./password-hash.ts";
import { databaseBytes, relationBytes } from "./relation-size.ts";
import { statementContext } from "./statement-context.ts";
import type { StatementRun } from "./statement-run.ts";
import { rowCountFunctions, usageFunctions } from "./usage/usage-functions.ts";

/** None of the arguments is null. It may have its result at once. */
export type WaitingFunction = (args: Row, run: StatementRun) => Datum | Promise<Datum>;

/** How often a statement that waits for the end of a session checks whether it still exists. */
const lookMs = 100;

async function sleep(delayMs: number, { pacer }: StatementRun): Promise<Datum> {
  await pacer.sleep(delayMs > 0 ? delayMs : 0);
  return "";
}

/** Functions that may have to wait for their result, by name. */
export const waitingFunctions: ReadonlyMap<string, WaitingFunction> = new Map<
  string,
  WaitingFunction
>([
  ["pg_sleep", ([seconds], run) => sleep(Number(seconds) * 1_000, run)],
  [
    "pg_sleep_for",
    ([span], run) => {
      const now = run.context.clockMicros();
      return sleep(Number(addToTimestamptz(now, span as Interval, run.context) - now) / 1_000, run);
    },
  ],
  [
    "pg_sleep_until",
    ([end], run) => sleep(Number((end as bigint) - run.context.clockMicros()) / 1_000, run),
  ],
  [
    "pg_blocking_pids",
    async ([processId], run) =>
      arrayOf(oids.int4, blockersOf(await run.readLocks(), Number(processId))),
  ],
  [
    "pg_cancel_backend",
    ([processId], run) => stopSession({ kind: "cancel", processId: Number(processId) }, run),
  ],
  [
    "pg_terminate_backend",
    ([processId, timeoutMs = 0], run) => endSession(Number(processId), Number(timeoutMs), run),
  ],
  [
    "pg_relation_size",
    ([relation, fork = "main"], run) =>
      fork === "main" ? relationBytes(Number(relation), "main", run) : sizeOfFork(fork),
  ],
  ["pg_export_snapshot", (_args, run) => exportSnapshot(run)],
  ["crypt", ([password, salt], run) => hashPassword(String(password), String(salt), run)],
  ["pg_table_size", ([relation], run) => relationBytes(Number(relation), "main", run)],
  ["pg_indexes_size", ([relation], run) => relationBytes(Number(relation), "indexes", run)],
  ["pg_total_relation_size", ([relation], run) => relationBytes(Number(relation), "total", run)],
  ["pg_database_size", ([database], run) => sizeOfDatabase(database ?? null, run)],
  ...sequenceFunctions,
  ...advisoryFunctions,
  ...usageFunctions,
  ...rowCountFunctions,
]);

/** For SET TRANSACTION SNAPSHOT, which reads at the same time: parallel pg_dump has one such transaction a table. */
async function exportSnapshot({ transaction }: StatementRun): Promise<string> {
  // The first read chooses the snapshot.
  if (transaction.readTimestamp === undefined) await transaction.get(versionKey);
  const { readTimestamp } = transaction;
  assert(readTimestamp !== undefined, "a transaction that has read has a snapshot");
  return showTimestamp(readTimestamp);
}

/** The other parts of a relation in PostgreSQL, which take no room here. */
function sizeOfFork(fork: Datum): Promise<bigint> {
  if (fork === "fsm" || fork === "vm" || fork === "init") return Promise.resolve(0n);
  throw new SqlError("invalid_parameter_value", "invalid fork name", {
    hint: 'Valid fork names are "main", "fsm", "vm", and "init".',
  });
}

async function sizeOfDatabase(database: Datum, run: StatementRun): Promise<bigint | null> {
  const { snapshot } = run.catalog;
  const isHere = database === snapshot.database.name || database === snapshot.database.id;
  if (!isHere && database !== null) {
    const found = snapshot.databases.find(({ id, name }) => database === name || database === id);
    // Nothing is known here of what another one holds.
    if (found !== undefined || typeof database !== "string") return null;
    throw new SqlError("invalid_catalog_name", `database "${database}" does not exist`);
  }
  return databaseBytes(run);
}

/**
 * With a timeout, it returns when the session is gone and has released everything. Otherwise it returns as
 * soon as the session was told to end.
 */
export async function endSession(
  processId: number,
  timeoutMs: number,
  run: StatementRun,
): Promise<boolean> {
  if (timeoutMs < 0) {
    throw new SqlError("numeric_value_out_of_range", '"timeout" must not be negative');
  }
  const request = { kind: "end", processId } as const;
  if (!(await stopSession(request, run))) return false;
  for (let leftMs = timeoutMs; leftMs > 0; leftMs -= lookMs) {
    await run.pacer.sleep(Math.min(leftMs, lookMs));
    // Telling an ending session again has no effect.
    const isThere = await askToStop(request, run);
    if (isThere !== true) return isThere === false;
  }
  if (timeoutMs === 0) return true;
  const unit = timeoutMs === 1 ? "millisecond" : "milliseconds";
  statementContext(run.context).warn(
    `backend with PID ${processId} did not terminate within ${timeoutMs} ${unit}`,
  );
  return false;
}

async function stopSession(request: StopRequest, run: StatementRun): Promise<boolean> {
  const isThere = await askToStop(request, run);
  if (isThere === false) {
    const { warn } = statementContext(run.context);
    warn(`PID ${request.processId} is not a PostgreSQL backend process`);
  }
  return isThere === true;
}

/** Whether there is such a session; undefined, with a warning, when its node does not say. */
async function askToStop(
  request: StopRequest,
  { context }: StatementRun,
): Promise<boolean | undefined> {
  const { server, warn } = statementContext(context);
  try {
    return await server.sessions.stop(request);
  } catch (error) {
    if (!(error instanceof CallFailed)) throw error;
    const { processId } = request;
    warn(`node ${nodeOfProcess(processId)} does not answer: session ${processId} may go on`);
    return undefined;
  }
}
