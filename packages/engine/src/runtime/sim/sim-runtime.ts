import { hashSync } from "bcryptjs";
import type { Runtime } from "#runtime/ports.ts";
import { SliceQueue } from "#runtime/slice-queue.ts";
import { SimClock } from "./sim-clock.ts";
import { SimulatedCrash } from "./sim-crash.ts";
import { SimLog, type LogLine } from "./sim-log.ts";
import { SimMetrics } from "./sim-metrics.ts";
import { SimRandom } from "./sim-random.ts";

export interface SimRuntime extends Runtime {
  readonly clock: SimClock;
  readonly random: SimRandom;
  readonly metrics: SimMetrics;
}

export interface SimRuntimeOptions {
  /** A clock on the line of time that the nodes share. */
  readonly clock?: SimClock;
  readonly random?: SimRandom;
  readonly onLog?: (line: LogLine) => void;
  /** Called before `fatal` throws. Must stop all parts of the node. */
  readonly onFatal?: (reason: string, cause: unknown) => void;
}

/** Everything that the engine asks of the world, from one seed. */
export function simRuntime(seed: number, options: SimRuntimeOptions = {}): SimRuntime {
  const { clock = new SimClock() } = options;
  return {
    clock,
    loop: new SliceQueue(clock),
    random: options.random ?? new SimRandom(seed),
    log: new SimLog(options.onLog),
    metrics: new SimMetrics(),
    bcrypt: (password, salt) => Promise.resolve(hashSync(password, salt)),
    // The copies are those that real threads make.
    onThread: (job, request) => Promise.resolve(structuredClone(job.run(structuredClone(request)))),
    fatal(reason, cause) {
      options.onFatal?.(reason, cause);
      throw new SimulatedCrash(reason, { cause });
    },
  };
}
