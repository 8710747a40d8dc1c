// The program of a SeedProcess: answers each message of options with the result of that run.
import { setMaxListeners } from "node:events";
import { runSimulation, type SimRunOptions } from "#testing/sim-run.ts";

// As in a node: one statement may wait for the answers of many ranges.
setMaxListeners(0);

process.on("message", (options) => {
  void runSimulation(options as SimRunOptions).then((result) => process.send?.(result));
});
