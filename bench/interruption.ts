/** What a benchmark has started and made is ended when somebody interrupts it, as it is at its own end. */
import { constants } from "node:os";

/** The newest last. */
const ends = new Set<() => Promise<void>>();
let isInterrupted = false;

/** Returns what ends something: once, whether the benchmark asks for it or an interruption does. */
export function endedAnyway(end: () => void | Promise<void>): () => Promise<void> {
  let ending: Promise<void> | undefined;
  const once = (): Promise<void> => {
    ending ??= Promise.resolve()
      .then(end)
      .finally(() => ends.delete(once));
    return ending;
  };
  ends.add(once);
  return once;
}

/** Whether the benchmark is being ended, so that its errors say nothing. */
export function wasInterrupted(): boolean {
  return isInterrupted;
}

/** From now on Ctrl-C and SIGTERM end all of it first, and then this process. */
export function endAllWhenInterrupted(): void {
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
    process.on(signal, () => {
      // A terminal tells everybody, and npm tells its script once more.
      if (isInterrupted) return;
      isInterrupted = true;
      // Clients and timers fail as the nodes go. That must not end this process before the folders are removed.
      process.on("uncaughtException", () => undefined);
      process.stderr.write("bench: interrupted; ending what it has started\n");
      void endAll().then(() => process.exit(128 + constants.signals[signal]));
    });
  }
}

/** What was started last may need what was started before it. */
async function endAll(): Promise<void> {
  for (let last = [...ends].at(-1); last !== undefined; last = [...ends].at(-1)) {
    try {
      await last();
    } catch (error) {
      process.stderr.write(`bench: ${error instanceof Error ? error.message : String(error)}\n`);
    }
  }
}
