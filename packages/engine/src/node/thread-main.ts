import { serveJobs } from "#runtime/real/job-threads.ts";
import { grammarJob } from "#sql/parse/grammar-job.ts";
import { loadGrammar } from "#sql/parse/grammar.ts";
import { callJob } from "#sql/types/call-job.ts";
import { inputJob } from "#sql/types/input-job.ts";

/** Runs one of a node's threads, until the node ends it. */
export async function threadMain(): Promise<void> {
  await loadGrammar();
  serveJobs([callJob, grammarJob, inputJob]);
}
