import { availableParallelism } from "node:os";
import { setImmediate as endOfTurn } from "node:timers/promises";
import { parentPort, Worker } from "node:worker_threads";
import { assert } from "#base/assert.ts";
import { SqlError } from "#base/errors.ts";
import type { ThreadJob } from "#base/thread-job.ts";
import type { Log, Runtime } from "#runtime/ports.ts";
import { ThreadPool } from "./thread-pool.ts";

/** At least two, so that one job of ten seconds does not keep all others waiting. Each takes some 30 MB besides its values. */
const threadsMax = Math.max(2, Math.min(4, availableParallelism() - 1));
const idleMsMax = 10_000;
/** Twice what the event loop has: whatever fits there fits here, however it has been compiled. */
const stackSizeMb = 2;

const itemsPerMessage = 32;

/** Of one of the long lists of the next request. */
interface SomeItems {
  readonly list: number;
  readonly items: readonly unknown[];
}

type JobMessage = SomeItems | readonly [name: string, request: unknown];

function* messagesOf<Request>(
  job: ThreadJob<Request, unknown>,
  request: Request,
): Generator<JobMessage> {
  for (const [number, list] of (job.longListsOf?.(request) ?? []).entries()) {
    while (list.length > 0) yield { list: number, items: list.splice(0, itemsPerMessage) };
  }
  yield [job.name, request];
}

/** `program` is a module that calls `serveJobs`. */
export function jobThreads(program: URL, log: Log): Runtime["onThread"] {
  const start = () => new Worker(program, { resourceLimits: { stackSizeMb } });
  const pool = new ThreadPool({ start, threadsMax, idleMsMax });
  return async <Request, Answer>(
    job: ThreadJob<Request, Answer>,
    request: Request,
    signal: AbortSignal,
  ) => {
    try {
      const answer = await pool.ask([...messagesOf(job, request)], signal);
      // To take in a long answer has held the event loop. What has arrived meanwhile is read in its next turn.
      await endOfTurn();
      await endOfTurn();
      return answer as Answer;
    } catch (error) {
      signal.throwIfAborted();
      // On the event loop, the same job would end the node.
      if ((error as NodeJS.ErrnoException).code === "ERR_WORKER_OUT_OF_MEMORY") {
        throw new SqlError("out_of_memory", "out of memory", { cause: error });
      }
      log.warn("a thread has failed, so its job holds the event loop", { job: job.name, error });
      return undefined;
    }
  };
}

/** The thread's half. */
export function serveJobs(jobs: readonly ThreadJob<unknown, unknown>[]): void {
  const port = parentPort;
  assert(port !== null, "jobs are served by a thread");
  const early: SomeItems[] = [];
  port.on("message", (message: JobMessage) => {
    if ("items" in message) {
      early.push(message);
      return;
    }
    const [name, request] = message;
    const job = jobs.find((one) => one.name === name);
    assert(job !== undefined, "there is no job %", name);
    const lists = job.longListsOf?.(request) ?? [];
    for (const { list, items } of early.splice(0)) lists[list]?.push(...items);
    const answer = job.run(request);
    port.postMessage(answer, [...(job.buffersOf?.(answer) ?? [])]);
  });
}
