import type { Log, Metrics, Runtime } from "#runtime/ports.ts";
import { BcryptThread } from "./bcrypt-thread.ts";
import { RealClock } from "./real-clock.ts";
import { RealRandom } from "./real-random.ts";

/** Exit code of a process that stops to protect data (EX_SOFTWARE in sysexits). */
export const fatalExitCode = 70;

export function realRuntime(parts: { readonly log: Log; readonly metrics: Metrics }): Runtime {
  const { log, metrics } = parts;
  const thread = new BcryptThread();
  return {
    clock: new RealClock(),
    random: new RealRandom(),
    log,
    metrics,
    bcrypt: (password, salt, signal) => thread.hash(password, salt, signal),
    fatal(reason, cause) {
      log.error("the node stops to protect its data", { reason, cause });
      process.exit(fatalExitCode);
    },
  };
}
