import { defineConfig } from "@playwright/test";

/**
 * Two projects: `console` drives the built console against scripted admin servers, `cluster` against
 * real nodes. Each file starts and stops what it needs, on ports of its own; the console must be built before.
 */
export default defineConfig({
  outputDir: "test-results/browser",
  globalSetup: "./e2e/run-folder.ts",
  fullyParallel: false,
  // Much of the time a test waits for something to be noticed, and leaves the machine to another one.
  workers: 2,
  timeout: 120_000,
  // Beside real nodes under load, a console's first page of a kind may take over ten seconds. Tests of a promised time name it.
  expect: { timeout: 30_000 },
  reporter: "list",
  use: {
    viewport: { width: 1440, height: 900 },
    // To record every step costs as much as the steps; `npm run e2e -- --trace on` does it.
    screenshot: "only-on-failure",
    launchOptions: {
      executablePath: process.env["HOLO_CHROMIUM"] ?? "/usr/bin/chromium-headless-shell",
      args: [
        "--no-sandbox",
        "--disable-gpu",
        "--disable-quic",
        "--disable-background-networking",
        "--disable-component-update",
        "--disable-sync",
        "--no-first-run",
      ],
    },
  },
  projects: [
    // First, since it takes longest; real nodes would get in each other's way.
    { name: "cluster", testDir: "e2e/cluster", workers: 1 },
    // Without a graphics card each frame of a spinner is painted anew. The project above has the motion.
    {
      name: "console",
      testDir: "e2e/console",
      use: { contextOptions: { reducedMotion: "reduce" } },
    },
  ],
});
