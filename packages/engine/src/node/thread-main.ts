import { serveJobs } from "#runtime/real/job-threads.ts";
import { callJob } from "#sql/types/call-job.ts";

/** Runs one of a node's threads, until the node ends it. */
export function threadMain(): void {
  serveJobs([callJob]);
}
