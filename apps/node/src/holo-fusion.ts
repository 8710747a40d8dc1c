import { setMaxListeners } from "node:events";
import { flushCompileCache } from "node:module";
import { setFlagsFromString } from "node:v8";
import { main } from "@holo-fusion/engine/node/main";
import { ownRelease } from "./own-release.ts";

// One statement may wait for the answers of hundreds of ranges, all of which its cancellation ends.
setMaxListeners(0);

// V8 creates the objects of a line of code in its old generation once most from there have lived long. The same lines
// make rows that are kept, as by a large load, and rows that are read: reads then leave garbage that only a full
// collection finds, and take more than twice the processor time.
setFlagsFromString("--no-allocation-site-pretenuring");

// V8 counts buffers towards its limit for the next full collection, but not when it sets that limit. A replica that takes in a
// load makes little else, and would collect three times a second.
setFlagsFromString("--heap-growing-percent=200");

// A statement passes through hundreds of functions, many of which run only once for a round of commits. By V8's default of 3,000 they stay in
// its middle tier for minutes, and updates take an eighth more processor time. Less than this slows the first seconds after a start.
setFlagsFromString("--invocation-count-for-turbofan=700");

// What a node writes is for its own user, as PostgreSQL has it.
process.umask(0o077);

// Node.js would fill NODE_COMPILE_CACHE only at the exit, but the start after a crash is the one that somebody waits for.
flushCompileCache();

await main({
  arguments: process.argv.slice(2),
  environment: process.env,
  release: ownRelease(),
  threadProgram: new URL("holo-thread.mjs", import.meta.url),
  writeOut: (text) => process.stdout.write(text),
  writeError: (text) => process.stderr.write(text),
  onSignal(handler) {
    process.on("SIGTERM", handler);
    process.on("SIGINT", handler);
  },
  onReload(handler) {
    process.on("SIGHUP", handler);
  },
  onCrash(handler) {
    process.on("uncaughtException", handler);
    process.on("unhandledRejection", handler);
  },
  exit: (code) => process.exit(code),
});
