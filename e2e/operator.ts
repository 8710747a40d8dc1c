import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { expect, type Locator, type Page, type TestInfo } from "@playwright/test";
import type * as Axe from "axe-core";

declare const axe: typeof Axe;

export const admin = {
  name: "Mara Keller",
  email: "mara@example.com",
  password: "correct horse battery",
};

/** Creates the first admin on a console that has none; ends on the Situation page. */
export async function createAdmin(page: Page, url: string): Promise<void> {
  await page.goto(url);
  await expect(page.getByRole("heading", { name: "Create the first admin" })).toBeVisible();
  await page.getByLabel("Name").fill(admin.name);
  await page.getByLabel("Email").fill(admin.email);
  await page.getByLabel("Password").fill(admin.password);
  await page.getByRole("button", { name: "Create admin and sign in" }).click();
  // The first page of a console that has just started.
  await expect(page.getByRole("link", { name: "Situation" })).toBeVisible({ timeout: 60_000 });
}

export async function signIn(page: Page, url: string, password = admin.password): Promise<void> {
  await page.goto(`${url}/sign-in`);
  await page.getByLabel("Email").fill(admin.email);
  await page.getByLabel("Password").fill(password);
  await page.getByRole("button", { name: "Sign in" }).click();
}

/** The page's one large sentence. */
export function verdict(page: Page) {
  return page.getByRole("region", { name: "Verdict" }).getByRole("heading", { level: 1 });
}

const stopsMax = 200;

/** Tab until the control has the focus. */
export async function reachByKeyboard(page: Page, control: Locator): Promise<void> {
  await expect(control).toBeEnabled({ timeout: 60_000 });
  // To find a control by its role takes many times as long as a key, so it is looked for again only when it was drawn anew.
  let element = await control.elementHandle();
  for (let stop = 0; stop < stopsMax; stop++) {
    if (!(await element?.evaluate((found) => found.isConnected))) {
      element = await control.elementHandle();
    }
    if (await element?.evaluate((found) => found === document.activeElement)) return;
    await page.keyboard.press("Tab");
  }
  throw new Error(`${String(control)} cannot be reached by keyboard`);
}

export async function pressByKeyboard(page: Page, control: Locator): Promise<void> {
  await reachByKeyboard(page, control);
  await page.keyboard.press("Enter");
}

/** Gives the reason, types the name where one is asked for, and applies what the dialog shows. */
export async function applyPlan(dialog: Locator, reason: string): Promise<void> {
  await expect(dialog.getByRole("button", { name: "Cancel" })).toBeVisible();
  await dialog.getByLabel("Reason").fill(reason);
  const typed = dialog.getByLabel(/^Type/);
  if ((await typed.count()) > 0) {
    const label = (await dialog.locator("label", { hasText: "to confirm" }).textContent()) ?? "";
    await typed.fill(/^Type (.*) to confirm$/.exec(label)?.[1] ?? "");
  }
  await dialog.getByRole("button", { name: "Apply plan" }).click();
}

export async function closePlan(dialog: Locator): Promise<void> {
  await dialog.getByRole("button", { name: "Close" }).last().click();
  await expect(dialog).toHaveCount(0);
}

/** Rules whose findings are at most moderate, so that none of them could fail a test; they take a third of the time. */
const mildRules = [
  "heading-order",
  "landmark-banner-is-top-level",
  "landmark-complementary-is-top-level",
  "landmark-contentinfo-is-top-level",
  "landmark-main-is-top-level",
  "landmark-no-duplicate-banner",
  "landmark-no-duplicate-contentinfo",
  "landmark-no-duplicate-main",
  "landmark-one-main",
  "landmark-unique",
  "page-has-heading-one",
  "region",
];

const axeSource = readFileSync(
  createRequire(import.meta.url).resolve("axe-core/axe.min.js"),
  "utf8",
);

/** Nothing that axe calls serious or critical; with a list of rules, by those rules. */
export async function expectAccessible(page: Page, rules?: readonly string[]): Promise<void> {
  // To load axe takes longer than to run it, so a document gets it once.
  if (!(await page.evaluate(() => "axe" in window))) await page.evaluate(`${axeSource};0`);
  const options: Axe.RunOptions = {
    // Without the selectors of all that is well, which take the longest.
    resultTypes: ["violations"],
    ...(rules === undefined
      ? { rules: Object.fromEntries(mildRules.map((rule) => [rule, { enabled: false }])) }
      : { runOnly: [...rules] }),
  };
  const grave = await page.evaluate(async (given) => {
    const { violations } = await axe.run(document, given);
    return violations
      .filter(({ impact }) => impact === "serious" || impact === "critical")
      .map(({ id, help, nodes }) => ({ id, help, where: nodes.map((node) => node.target) }));
  }, options);
  expect(grave).toEqual([]);
}

const widths = [1440, 390];
const takesPictures = process.env["HOLO_E2E_PICTURES"] === "1";
const isThorough = takesPictures || process.env["HOLO_E2E_THOROUGH"] === "1";

/**
 * Looks at the open page at laptop and phone width: no grave finding of axe, no sideways scrolling. Pages share their
 * colours, so most are seen in the dark theme only in a thorough run.
 * With HOLO_E2E_PICTURES=1 it leaves a picture of each among the test's results.
 */
export async function survey(
  page: Page,
  info: TestInfo,
  name: string,
  { isAlwaysDarkToo = false } = {},
): Promise<void> {
  for (const theme of isAlwaysDarkToo || isThorough ? ["light", "dark"] : ["light"]) {
    await page.evaluate((value) => {
      document.documentElement.dataset["theme"] = value;
      // Colours glide to the new theme, and on their way they have any contrast.
      for (const animation of document.getAnimations()) {
        if (animation instanceof CSSTransition) animation.finish();
      }
    }, theme);
    // Between themes only colours differ.
    for (const width of theme === "light" || takesPictures ? widths : []) {
      await page.setViewportSize({ width, height: width > 1_000 ? 900 : 844 });
      // Charts draw themselves anew after a change of size.
      await page.evaluate(() => new Promise(requestAnimationFrame));
      const overflow = await page.evaluate(
        () => document.documentElement.scrollWidth - window.innerWidth,
      );
      expect(overflow, `${name} at ${width} px scrolls sideways`).toBeLessThanOrEqual(0);
      if (!takesPictures) continue;
      await page.screenshot({
        path: info.outputPath(`${name}-${theme}-${width}.png`),
        fullPage: true,
        animations: "disabled",
      });
    }
    await expectAccessible(page, theme === "light" ? undefined : ["color-contrast"]);
  }
  await page.setViewportSize({ width: 1440, height: 900 });
}
