import { expect, test, type Page } from "@playwright/test";
import { pressByKeyboard, survey, verdict } from "../../operator.ts";
import { UpgradableCluster } from "./upgradable-cluster.ts";

test.describe.configure({ mode: "serial" });

test.describe("a node without an agent is upgraded by hand", { tag: "@thorough" }, () => {
  const upgradable = new UpgradableCluster(27_651);
  let page: Page;

  test.beforeAll(async ({ browser }) => {
    page = await upgradable.open(browser, [2]);
    await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
  });

  test.afterAll(async () => {
    await page?.close();
    await upgradable.close();
  });

  const button = (name: string | RegExp) => page.getByRole("button", { name });
  const turn = () => page.locator("section", { hasText: "Your turn: node 2" }).last();

  test("by keyboard: the plan offers it, and the command is copied with one press", async () => {
    await page.goto(`${upgradable.url}/upgrades/to/1.5.0`);
    await expect(verdict(page)).toContainText(/No answer from the agent of node.2/);
    await survey(page, test.info(), "offered");
    await pressByKeyboard(page, button(/^Upgrade node.2 by hand/));
    await expect(page.getByText(/a person runs the command at node.2/)).toBeVisible();
    for (const label of [/Watch the first/, /Watch each other/]) {
      await page.getByLabel(label).fill("1 s");
      await page.getByLabel(label).press("Enter");
    }
    await expect(
      page.getByText("1 s the first node, 1 s each other, 30 min the cluster"),
    ).toBeVisible();
    await pressByKeyboard(page, button("Check, then upgrade"));
    await expect(turn()).toContainText("it can be stopped", { timeout: 60_000 });
    await pressByKeyboard(page, button("Copy the command"));
    await expect(button("Copied")).toBeVisible();
    expect(await page.evaluate(() => navigator.clipboard.readText())).toContain(
      "holo-fusion-1.5.0-linux-x64",
    );
    await survey(page, test.info(), "your-turn");
  });

  test("by mouse: a wrong result is told, Stop takes the question back, and the right one goes on by itself", async () => {
    await upgradable.agents.restartByHand(2, "1.4.0");
    await expect(turn()).toContainText("still runs 1.4.0, not 1.5.0", { timeout: 20_000 });
    await survey(page, test.info(), "wrong");
    await button("Stop now").click();
    await expect(verdict(page)).toContainText("Stop was pressed");
    await expect(turn()).toHaveCount(0);
    await button("Resume").click();
    await expect(turn()).toBeVisible({ timeout: 30_000 });
    await upgradable.agents.restartByHand(2, "1.5.0");
    await expect(verdict(page)).toContainText("All 2 nodes run 1.5.0", { timeout: 90_000 });
    expect(upgradable.agents.versions).toEqual(["1.5.0", "1.5.0"]);
  });
});
