import { defineConfig } from "vitest/config";

/**
 * Tests of the engine that need a process of their own. The others share the modules of their worker: to load the engine for
 * each file would take a third of the time. Most open real stores. An environment of lmdb that is left open, as after a
 * failed write, hangs the process in which its memory is collected. One measures the memory of its process.
 */
const isolated = [
  "packages/engine/src/storage/{lmdb-store,packed-store,store}.test.ts",
  "packages/engine/src/runtime/real/own-memory.test.ts",
];

/** Whole nodes in the process of the test. They close their stores, so they can share workers among themselves. */
const wholeNodes = [
  "packages/engine/src/node/!(agent-port|config|health|knob-page|live-checks|secret-files).test.ts",
  "packages/engine/src/testing/golden/golden-folder.test.ts",
];

/** To pack and install everything takes two minutes, and few changes bear on it. `npm test -- --thorough` does it. */
const installing = "packages/engine/src/testing/process/installed-package.test.ts";

/** Long tests of simulated clusters. They need only a processor, so `npm test` runs them while real processes wait. */
const simulated = [
  "packages/engine/src/sql/session/schema-jobs/!(*.pg).test.ts",
  "packages/engine/src/sql/session/{bulk-insert,distant-nodes,large-transactions,staged-indexes,thin-links,pending-commits-random,*-under-writes}.test.ts",
  "packages/engine/src/kv/{write-ahead,locks,lock-waits,merges,garbage}.test.ts",
  "packages/engine/src/cluster/{placement/placement,range-service,knob-effects}.test.ts",
  "packages/engine/src/range/{elections,quiescence}.test.ts",
  "packages/engine/src/testing/sim-run.test.ts",
];

/** Tests beside the engine that touch nothing global, and so share a worker too. To start one takes longer than most of them. */
const plain = [
  "packages/{admin-api,release,rollout}/src/**/*.test.ts",
  "apps/console/src/!(server)/**/!(shared-stream).test.ts",
];

const unit = {
  // By default one processor is left to vitest itself, which hardly needs it.
  maxWorkers: "100%",
  setupFiles: "scripts/lib/property-seed.mjs",
  // Generous, for random tests on a busy machine; none waits for time to pass.
  testTimeout: 60_000,
};

/**
 * Tests run much code for a short while each, so V8 spends a third of their time on optimising it. With these flags it does so later
 * and less thoroughly, and collects less often.
 */
const v8Flags = [
  "--invocation-count-for-turbofan=12000",
  "--max-inlined-bytecode-size-cumulative=200",
  "--no-allocation-site-pretenuring",
  "--heap-growing-percent=200",
  "--min-semi-space-size=64",
  "--max-semi-space-size=64",
];

/** Node loads the engine's thousand modules in a third of the time that Vite takes. Such tests cannot use `vi.mock`. */
const loadedByNode = {
  experimental: { viteModuleRunner: false, nodeLoader: false },
  execArgv: [...v8Flags, "--import", new URL("scripts/lib/load-engine.mjs", import.meta.url).href],
};

export default defineConfig({
  test: {
    projects: [
      {
        extends: true,
        test: {
          ...unit,
          ...loadedByNode,
          name: "unit",
          isolate: false,
          include: ["packages/engine/{src,sim}/**/*.test.ts", ...plain],
          exclude: [
            "packages/engine/src/testing/process/**",
            ...isolated,
            ...wholeNodes,
            ...simulated,
          ],
        },
      },
      {
        extends: true,
        test: {
          ...unit,
          ...loadedByNode,
          name: "simulated",
          isolate: false,
          include: simulated,
          // They get only the time that others leave.
          testTimeout: 300_000,
        },
      },
      { extends: true, test: { ...unit, ...loadedByNode, name: "unit-stores", include: isolated } },
      {
        extends: true,
        test: { ...unit, ...loadedByNode, name: "unit-nodes", isolate: false, include: wholeNodes },
      },
      {
        extends: true,
        test: {
          ...unit,
          name: "unit-isolated",
          include: [
            "packages/!(engine)/src/**/*.test.{ts,tsx}",
            "apps/*/src/**/*.test.{ts,tsx}",
            "bench/**/*.test.ts",
            "scripts/**/*.test.mjs",
            "tools/**/*.test.mjs",
          ],
          exclude: ["**/node_modules/**", ...plain],
        },
      },
      {
        // Real processes on real ports: one file at a time, bounded in time by each test.
        extends: true,
        test: {
          name: "process",
          include: ["packages/engine/src/testing/process/**/*.test.ts"],
          exclude: [installing],
          fileParallelism: false,
          testTimeout: 120_000,
          hookTimeout: 60_000,
        },
      },
      { extends: true, test: { name: "package", include: [installing] } },
    ],
  },
});
