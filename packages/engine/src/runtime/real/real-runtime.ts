import type { Log, Metrics, Runtime } from "#runtime/ports.ts";
import { SliceQueue } from "#runtime/slice-queue.ts";
import { BcryptThread } from "./bcrypt-thread.ts";
import { jobThreads } from "./job-threads.ts";
import { RealClock } from "./real-clock.ts";
import { RealRandom } from "./real-random.ts";
import { collectYoungEarly } from "./young-generation.ts";

/** Exit code of a process that stops to protect data (EX_SOFTWARE in sysexits). */
export const fatalExitCode = 70;

export interface RuntimeParts {
  readonly log: Log;
  readonly metrics: Metrics;
  /** The module that threads for jobs run. Absent: there are none. */
  readonly threadProgram?: URL | undefined;
}

export function realRuntime({ log, metrics, threadProgram }: RuntimeParts): Runtime {
  const thread = new BcryptThread();
  const clock = new RealClock();
  return {
    clock,
    loop: new SliceQueue(clock, collectYoungEarly),
    random: new RealRandom(),
    log,
    metrics,
    bcrypt: (password, salt, signal) => thread.hash(password, salt, signal),
    onThread:
      threadProgram === undefined
        ? () => Promise.resolve(undefined)
        : jobThreads(threadProgram, log),
    fatal(reason, cause) {
      log.error("the node stops to protect its data", { reason, cause });
      process.exit(fatalExitCode);
    },
  };
}
