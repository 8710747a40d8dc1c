import { readFile } from "node:fs/promises";
import { expect, test, type Page } from "@playwright/test";
import { admin, survey, verdict } from "../../operator.ts";
import { scriptBytes } from "../../script-bytes.ts";
import { UpgradableCluster } from "./upgradable-cluster.ts";

test.describe.configure({ mode: "serial" });

test.describe("a rolling upgrade by mouse", () => {
  const upgradable = new UpgradableCluster(27_051);
  let page: Page;

  test.beforeAll(async ({ browser }) => {
    page = await upgradable.open(browser);
  });

  test.afterAll(async () => {
    await page?.close();
    await upgradable.close();
  });

  const region = (name: string) => page.getByRole("region", { name });
  const dialog = () => page.getByRole("dialog");
  const press = (name: string | RegExp) => page.getByRole("button", { name }).click();

  test("an old release and one that skips another are refused, with what would help", async () => {
    await page.getByRole("link", { name: "Upgrades" }).click();
    await expect(verdict(page)).toContainText("The cluster runs 1.4.0. It can go to 1.5.0.");
    const releases = region("Releases on the nodes, the newest first");
    await expect(releases.getByRole("row", { name: /^1\.3\.0/ })).toContainText(
      "1.3.0 is older than 1.4.0, which the cluster runs. Choose a newer release.",
    );
    await expect(releases.getByRole("row", { name: /^1\.6\.0/ })).toContainText(
      "1.4.0 cannot go to 1.6.0 in one step. Upgrade to 1.5.0 first, and finalise it.",
    );
    await survey(page, test.info(), "choose");
    expect(await scriptBytes(page, upgradable.url, "/upgrades")).toBeLessThanOrEqual(220_000);
    await page.goto(`${upgradable.url}/upgrades/to/1.6.0`);
    await expect(verdict(page)).toContainText("The cluster cannot go to 1.6.0 now.");
    await expect(page.getByRole("listitem").filter({ hasText: "in one step" })).toContainText(
      "Upgrade to 1.5.0 first, and finalise it.",
    );
  });

  test("from a green preflight one click upgrades all, though the console dies on the way", async () => {
    await page.goto(`${upgradable.url}/upgrades`);
    await region("Verdict").getByRole("link", { name: "Plan the upgrade to 1.5.0" }).click();
    await expect(verdict(page)).toContainText("2 nodes go from 1.4.0 to 1.5.0, one at a time");
    for (const label of ["the first node", "each other node"]) {
      const field = page.getByLabel(new RegExp(`watch ${label} for`, "i"));
      await field.fill("1 s");
      await field.press("Enter");
    }
    await expect(
      page.getByText("1 s the first node, 1 s each other, 30 min the cluster"),
    ).toBeVisible();
    await survey(page, test.info(), "plan");

    await press("Only check");
    await expect(verdict(page)).toContainText("1.4.0 to 1.5.0: ready to start.");
    expect(upgradable.agents.swaps).toEqual([0, 0]);
    await survey(page, test.info(), "arm");
    await press("Upgrade to 1.5.0");
    await expect(verdict(page)).toContainText("Upgrading:");
    await expect(page.getByText("Yes, until it is finalised.")).toBeVisible();

    await expect.poll(() => upgradable.agents.swaps, { timeout: 60_000 }).toEqual([1, 1]);
    await upgradable.restartConsole();
    // Nobody does anything: the page finds the console, and the console the run.
    await expect(verdict(page)).toContainText("All 2 nodes run 1.5.0", { timeout: 90_000 });
    expect(upgradable.agents.versions).toEqual(["1.5.0", "1.5.0"]);
    expect(upgradable.agents.swaps).toEqual([1, 1]);
    const { pathname } = new URL(page.url());
    expect(await scriptBytes(page, upgradable.url, pathname)).toBeLessThanOrEqual(220_000);
    await survey(page, test.info(), "soak");

    // On a phone every other page still says so, and leads back.
    await page.setViewportSize({ width: 390, height: 844 });
    await page.goto(upgradable.url);
    await page.getByRole("banner").getByRole("link", { name: "All 2 nodes run 1.5.0" }).click();
    await expect(verdict(page)).toContainText("All 2 nodes run 1.5.0");
    await page.setViewportSize({ width: 1440, height: 900 });
  });

  test("it is finalised after its name was typed and ten seconds, and the report can be handed over", async () => {
    await press("End the watch");
    await dialog().getByLabel("Reason").fill("nobody uses this cluster yet");
    await dialog().getByRole("button", { name: "End the watch" }).click();
    await expect(verdict(page)).toContainText("Not finalised");

    await press("Finalise 1.5.0");
    await expect(dialog()).toContainText("Nothing takes this back.");
    await dialog().getByLabel("Reason").fill("all is well");
    await dialog().getByLabel(/^Type/).fill("holo-fusion");
    await dialog().getByRole("button", { name: "Finalise 1.5.0" }).click();
    await expect(dialog()).toContainText(/Begins in \d+ s/);
    await expect(verdict(page)).toContainText("holo-fusion: The cluster runs 1.5.0.", {
      timeout: 20_000,
    });
    await survey(page, test.info(), "report");

    const [download] = await Promise.all([page.waitForEvent("download"), press("Markdown")]);
    const text = await readFile(await download.path(), "utf8");
    expect(text).toContain("1.5.0");
    expect(text).toContain("nobody uses this cluster yet");
    expect(text).toContain(admin.email);
  });

  test("a release that does not start is taken back by itself, and the cause stands first", async () => {
    upgradable.agents.break("1.6.0");
    await page.goto(`${upgradable.url}/upgrades/to/1.6.0`);
    await press("Check, then upgrade");
    await expect(verdict(page)).toContainText(
      /Rolled back\. Node \d crashed with exit code 134: fatal: no such table/,
      { timeout: 90_000 },
    );
    expect(upgradable.agents.versions).toEqual(["1.5.0", "1.5.0"]);
    await survey(page, test.info(), "rolled-back");
  });
});
