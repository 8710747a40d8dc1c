import { expect, test, type Locator, type Page } from "@playwright/test";
import { pressByKeyboard, reachByKeyboard, survey, verdict } from "../../operator.ts";
import { UpgradableCluster } from "./upgradable-cluster.ts";

test.describe.configure({ mode: "serial" });

const gib = 1024 ** 3;

test.describe("a rolling upgrade by keyboard alone", { tag: "@thorough" }, () => {
  const upgradable = new UpgradableCluster(27_251);
  let page: Page;

  test.beforeAll(async ({ browser }) => {
    page = await upgradable.open(browser);
  });

  test.afterAll(async () => {
    await page?.close();
    await upgradable.close();
  });

  const press = (control: Locator) => pressByKeyboard(page, control);

  async function write(control: Locator, text: string): Promise<void> {
    await reachByKeyboard(page, control);
    await page.keyboard.press("Control+a");
    await page.keyboard.type(text);
  }

  const button = (name: string | RegExp) => page.getByRole("button", { name });
  const inDialog = (name: string) => page.getByRole("dialog").getByRole("button", { name });
  const field = (label: string | RegExp) => page.getByLabel(label);

  test("a check that is not green is overridden for a while, and counts down", async () => {
    upgradable.cluster.node(2).diskFreeBytes = 5 * gib;
    await expect(page.locator("#main")).toContainText(/disk/i);
    await page.keyboard.type("gu");
    await press(
      page
        .getByRole("region", { name: "Verdict" })
        .getByRole("link", { name: /^Plan the upgrade/ }),
    );
    for (const label of [/Watch the first/, /Watch each other/]) {
      await write(field(label), "1 s");
      await page.keyboard.press("Enter");
    }
    await expect(
      page.getByText("1 s the first node, 1 s each other, 30 min the cluster"),
    ).toBeVisible();
    await press(button("Check, then upgrade"));
    await expect(verdict(page)).toContainText("Open incidents: 1, at most 0 allowed");

    await press(button("Override P8"));
    await write(field("Reason"), "the disk is being replaced");
    await press(inDialog("Override P8"));
    const overridden = page.locator("section", { hasText: "Overridden gates" });
    await expect(overridden).toContainText(/29.min.\d+.s left/);
    await survey(page, test.info(), "override");
  });

  test("Stop is one key away and acts at once; Resume goes on", async () => {
    // What was blocked waits for a person.
    await press(button("Upgrade to 1.5.0"));
    await expect.poll(() => upgradable.agents.swaps, { timeout: 60_000 }).toEqual([1, 1]);
    await page.keyboard.press("!");
    await expect(button("Stop now")).toBeFocused();
    await page.keyboard.press("Enter");
    await expect(verdict(page)).toContainText("Stop was pressed");
    await survey(page, test.info(), "stopped");
    await press(button("Resume"));
    await expect(verdict(page)).toContainText("All 2 nodes run 1.5.0", { timeout: 90_000 });
  });

  test("the end: finalised by keyboard", async () => {
    upgradable.cluster.node(2).diskFreeBytes = 57 * gib;
    // Nothing is finalised while a gate is overridden.
    await press(button(/^End now/));
    await press(button("End the watch"));
    await write(field("Reason"), "nobody uses this cluster yet");
    await press(inDialog("End the watch"));
    await press(button("Finalise 1.5.0"));
    await write(field("Reason"), "all is well");
    await write(field(/^Type/), "holo-fusion");
    await press(inDialog("Finalise 1.5.0"));
    await expect(verdict(page)).toContainText("The cluster runs 1.5.0.", { timeout: 20_000 });
  });
});
