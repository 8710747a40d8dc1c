import { isSqlError, SqlError } from "#base/errors.ts";
import { errorOf } from "#jobs/job-record.ts";
import type { SessionState } from "#sql/session/session-state.ts";
import { Terminated } from "#sql/session/terminated.ts";

/** How long a statement that has failed waits for its job's record to say so. That happens anyway. */
export const undoneMsMax = 10_000;

/** Fails as the job does. A client that gives up, or is gone, cancels the job; when the node stops, another one goes on with it. */
export async function waitForJob({ engine, signal }: SessionState, id: number): Promise<void> {
  const { jobs, runtime } = engine;
  try {
    const job = await jobs.wait(id, signal);
    const error = job && errorOf(job);
    if (error !== undefined) throw error;
  } catch (error) {
    if (!signal.aborted || isShutdown(signal.reason)) throw error;
    await jobs.cancel(id);
    const patience = new AbortController();
    const stop = runtime.clock.after(undoneMsMax, () => {
      patience.abort(new SqlError("query_canceled", "the job is undone later"));
    });
    await jobs.wait(id, patience.signal).catch(() => undefined);
    stop();
    throw error;
  }
}

/** Who ends a session means its work, too. A node that stops leaves that to the others. */
export function isShutdown(reason: unknown): boolean {
  return (
    isSqlError(reason) && reason.condition === "admin_shutdown" && !(reason instanceof Terminated)
  );
}
