import { expect, test } from "@playwright/test";
import { startConsole, type RunningConsole } from "../console-process.ts";
import { FakeCluster } from "../fake-admin.ts";
import { jobControls } from "../fake-shards.ts";
import { admin, applyPlan, closePlan, createAdmin, survey, verdict } from "../operator.ts";

test.describe("jobs", () => {
  const cluster = new FakeCluster({ firstPort: 26_251, nodes: 3, ranges: 8 });
  let running: RunningConsole;

  test.beforeAll(async () => {
    await cluster.startAll();
    running = await startConsole({ port: 26_280, nodes: cluster.addresses });
  });

  test.afterAll(async () => {
    await running?.stop();
    await cluster.stopAll();
  });

  test("are shown with their progress, and paused and cancelled by plans", async ({ page }) => {
    await createAdmin(page, running.url);
    const nowMs = Date.now();
    const job = {
      kind: "job" as const,
      unit: "rows",
      cause: "datafusion (migrate)",
      rangeIds: [],
      lastProgressAtMs: nowMs,
    };
    cluster.shards.add({
      ...job,
      id: "job/12",
      title: "CREATE INDEX orders_by_day ON orders",
      state: "running",
      phase: "52140 rows/s",
      progress: 0.42,
      doneUnits: 420_000,
      totalUnits: 1_000_000,
      etaMs: 11_000,
      startedAtMs: nowMs - 8_000,
      nodeIds: [2],
      controls: jobControls(12, ["pause", "cancel"]),
    });
    cluster.shards.add({
      ...job,
      id: "job/11",
      title: "CREATE UNIQUE INDEX customers_email ON customers",
      state: "failed",
      phase: "",
      progress: 0.8,
      doneUnits: 80_000,
      totalUnits: 100_000,
      startedAtMs: nowMs - 3_600_000,
      problem: 'could not create unique index "customers_email"',
      nodeIds: [],
      controls: [],
    });
    await page.goto(`${running.url}/operations`);
    await expect(verdict(page)).toContainText("1 operation is under way");
    const finished = page.getByRole("region", { name: "Finished" });
    await expect(finished).toContainText("could not create unique index");
    const row = page.getByRole("row", { name: /^CREATE INDEX orders_by_day/ });
    await expect(row).toContainText(/52.140 rows\/s · 420.000 of 1.000.000 rows/);
    await survey(page, test.info(), "jobs");
    const size = page.viewportSize();
    await page.setViewportSize({ width: 390, height: 844 });
    for (const part of [
      finished.getByText("could not create unique index"),
      row.getByRole("progressbar"),
      row.getByRole("button", { name: /Plan cancel/ }),
    ]) {
      const { x = Infinity, width = 0 } = (await part.boundingBox()) ?? {};
      expect(x + width, "on a phone, it ends inside the screen").toBeLessThan(390);
    }
    if (size !== null) await page.setViewportSize(size);

    for (const [control, state] of [
      ["pause", "paused"],
      ["resume", "running"],
      ["cancel", "cancelled"],
    ] as const) {
      await row.getByRole("button", { name: new RegExp(`Plan ${control}`) }).click();
      const dialog = page.getByRole("dialog");
      await applyPlan(dialog, "checkout is slow");
      await expect(dialog).toContainText(`Job 12 is ${state}`);
      await closePlan(dialog);
      await expect(row).toContainText(state);
    }
    await expect(verdict(page)).toContainText("Nothing is under way");

    await page.setViewportSize({ width: 390, height: 844 });
    const plans = page.getByRole("region", { name: "Plans applied in this console" });
    for (const text of [admin.email, "checkout is slow"]) {
      const { x = Infinity, width = 0 } = (await plans.getByText(text).first().boundingBox()) ?? {};
      expect(x + width, "on a phone, who and why end inside the screen").toBeLessThan(390);
    }
  });
});
