// With `node --import`, this prepares a process that loads the engine from its source: a test, a simulation or a comparison.
import { enableCompileCache, registerHooks } from "node:module";
import { join } from "node:path";
import { withSmallThresholds } from "./small-thresholds.mjs";

// Without the cache, each process would strip the types of a thousand modules again.
enableCompileCache(join(import.meta.dirname, "../../node_modules/.cache/node"));

const groups = process.env.HOLO_TEST_SMALL_THRESHOLDS ?? "";
if (groups !== "") {
  registerHooks({
    load(url, context, nextLoad) {
      const loaded = nextLoad(url, context);
      if (loaded.format !== "module-typescript") return loaded;
      const source = withSmallThresholds(new URL(url).pathname, String(loaded.source), groups);
      return { ...loaded, source };
    },
  });
}
