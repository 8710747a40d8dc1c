import "server-only";
import { join } from "node:path";
import { setFlagsFromString } from "node:v8";
import { readConfiguration } from "./configuration.ts";
import { getConsole, stopConsole } from "./console.ts";
import { findNextServer, openDoor } from "./door/door.ts";
import { logLine } from "./log.ts";

/** A console that cannot start says why in one line and exits; one told to stop leaves its store closed. */
export async function startProcess(): Promise<void> {
  // A log on a full disk is no reason to stop.
  process.stderr.on("error", () => {});
  keepHeapSmall();
  obeySignals();
  try {
    // First: until then Next listens on every address.
    const configuration = readConfiguration(process.env);
    const { isLocal } = await openDoor(findNextServer(), configuration, isHostGiven());
    if (!isLocal && !configuration.isEncrypted) {
      logLine("HOLO_CONSOLE_URL does not begin with https: passwords may travel in the clear");
    }
    const { signIn } = await getConsole();
    if (!isLocal && (await signIn.needsAdmin())) {
      logLine(
        `The first admin needs the setup code in ${join(configuration.dataFolder, "setup-code")}`,
      );
    }
  } catch (error) {
    logLine(error instanceof Error ? error.message : String(error));
    process.exit(1);
  }
}

/** From the first moment on: one that is told to stop while it starts closes what it has opened by then. */
function obeySignals(): void {
  let isStopping = false;
  const stop = () => {
    if (isStopping) return;
    isStopping = true;
    // Live pages keep their streams open, so waiting for connections to end would take for ever.
    void stopConsole().finally(() => process.exit(0));
  };
  for (const signal of ["SIGTERM", "SIGINT"] as const) {
    // Next's own handler waits for requests to end and would leave the store open.
    process.removeAllListeners(signal);
    process.on(signal, stop);
  }
}

/**
 * By itself V8 collects garbage when there is up to four times of what is alive. The console makes little and has
 * time; here it is a third more, however the process was started.
 */
function keepHeapSmall(): void {
  setFlagsFromString("--heap-growing-percent=30");
  setFlagsFromString("--semi-space-growth-factor=1");
}

/** Whether Next was told where to listen. */
function isHostGiven(): boolean {
  return process.argv.some((argument) => /^(-H|--hostname)/.test(argument));
}
