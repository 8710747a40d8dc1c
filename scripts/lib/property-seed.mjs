// Before each test file: properties draw the same inputs in every run, so that a red test stays red until it is mended.
// HOLO_TEST_SEED=N draws others.
import { setMaxListeners } from "node:events";
import * as fc from "fast-check";

fc.configureGlobal({ seed: Number(process.env.HOLO_TEST_SEED ?? 1) });

// As in a node: one statement may wait for the answers of many ranges, all of which its cancellation ends.
setMaxListeners(0);
