import { expect, test, type Locator, type Page } from "@playwright/test";
import { startConsole, type RunningConsole } from "../console-process.ts";
import { FakeCluster } from "../fake-admin.ts";
import { admin, createAdmin, expectAccessible, survey, verdict } from "../operator.ts";
import { setRole } from "../run-folder.ts";

test.describe.configure({ mode: "serial" });

/** The plan dialog, once a node has made the plan. */
async function planOf(page: Page, title: RegExp | string): Promise<Locator> {
  const dialog = page.getByRole("dialog");
  await expect(dialog.getByRole("heading", { level: 2, name: title })).toBeVisible();
  await expect(dialog.getByRole("button", { name: "Cancel" })).toBeFocused();
  return dialog;
}

async function fillAndApply(dialog: Locator, reason: string, typed?: string): Promise<void> {
  const apply = dialog.getByRole("button", { name: "Apply plan" });
  await expect(apply).toBeDisabled();
  await dialog.getByLabel("Reason").fill(reason);
  if (typed !== undefined) {
    await expect(apply).toBeDisabled();
    await dialog.getByLabel(/^Type/).fill(typed);
  }
  await apply.click();
}

test.describe("shards, conflicts and plans", () => {
  const cluster = new FakeCluster({ firstPort: 26_151, nodes: 4, ranges: 64 });
  const port = 26_180;
  let running: RunningConsole;
  let page: Page;

  test.beforeAll(async ({ browser }) => {
    await cluster.startAll();
    running = await startConsole({ port, nodes: cluster.addresses });
    page = await (await browser.newContext()).newPage();
    await createAdmin(page, running.url);
  });

  test.afterAll(async () => {
    await page?.close();
    await running?.stop();
    await cluster.stopAll();
  });

  test("a quiet cluster says so on every page", async () => {
    await page.goto(`${running.url}/shards`);
    await expect(verdict(page)).toContainText("All 64 shards are well");
    await page.goto(`${running.url}/conflicts`);
    await expect(verdict(page)).toContainText("No conflict in the last");
    await expect(page.getByText("No transaction was refused in this time")).toBeVisible();
    await page.goto(`${running.url}/operations`);
    await expect(verdict(page)).toContainText("Nothing is under way");
    await survey(page, test.info(), "operations-empty");
  });

  test("a storm of conflicts, a hot key and a stuck merge are told where they are", async () => {
    cluster.storm();
    await page.goto(`${running.url}/`);
    await expect(verdict(page)).toContainText("Transactions conflict on shard 27 since");
    const problems = page.getByRole("region", { name: "Open problems, worst first" });
    await expect(problems).toContainText("Shard 53 has one hot key");
    await expect(problems).toContainText("an operation makes no progress");
    await expect(page.getByRole("link", { name: "1 running 1 stuck" })).toBeVisible();

    await problems.getByRole("link", { name: /Transactions conflict/ }).click();
    await expect(page).toHaveURL(/\/conflicts\?shard=27/);
    await expect(verdict(page)).toContainText("on shard 27 of orders");
    await expect(page.getByText("orders (8812, …)").first()).toBeVisible();
    await expect(page.getByText("checkout-api").first()).toBeVisible();
    await expect(page.getByText("cart-sync").first()).toBeVisible();
    await survey(page, test.info(), "conflicts");
  });

  test("every page of shards and operations is accessible and fits", async () => {
    for (const [name, path, text] of [
      ["shards", "/shards", "64 shards"],
      ["shard", "/shards/27", "Shard 27 of orders"],
      ["shard-hot-key", "/shards/53", "One key takes most of the load"],
      ["operations", "/operations", "is stuck"],
      ["topology-map", "/topology", "4 nodes"],
      ["topology-table", "/topology?view=table", "127.0.0.1:55435"],
    ] as const) {
      await page.goto(`${running.url}${path}`);
      await expect(page.locator("main")).toContainText(text);
      await survey(page, test.info(), name, { isAlwaysDarkToo: true });
    }
  });

  test("filters and order are in the link; what it does not understand is said", async () => {
    await page.goto(`${running.url}/shards`);
    const list = page.getByRole("region", { name: "Shards", exact: true });
    // What is stuck comes before what is hot.
    await expect(list.getByRole("row").nth(1)).toContainText("Stuck");
    await list.getByRole("button", { name: /Conflicts/ }).click();
    await expect(page).toHaveURL(/sort=conflicts/);
    await expect(list.getByRole("row").nth(1)).toContainText("396");

    await page.getByRole("combobox", { name: "Problem" }).click();
    await page.getByRole("option", { name: "Hot key" }).click();
    await expect(page).toHaveURL(/problem=hotKey/);
    await expect(list.getByRole("rowheader")).toHaveCount(1);
    await page.reload();
    await expect(list.getByRole("rowheader")).toHaveText("53");

    await page.goto(`${running.url}/shards?node=9&sort=best`);
    await expect(page.getByText("sort=best")).toBeVisible();
    await expect(page.getByText("No shard matches")).toBeVisible();
    await page.getByRole("button", { name: "Show all shards" }).click();
    await expect(page.getByText("sorted by harm, then load")).toBeVisible();
  });

  test("the heatmap is walked by keyboard, opens a shard, and a pinned time is in the link", async () => {
    await page.goto(`${running.url}/shards?measure=conflicts`);
    const heatmap = page.getByRole("application", { name: /Conflicts over the key space/ });
    await expect(heatmap).toHaveAccessibleName(/Hottest: Shard 27/);
    await heatmap.focus();
    await page.keyboard.press("Home");
    for (let row = 0; row < 26; row += 1) await page.keyboard.press("ArrowDown");
    await page.keyboard.press("End");
    await expect(heatmap.getByText(/Shard 27 · /).first()).toBeVisible();
    await page.keyboard.press("Enter");
    await expect(page).toHaveURL(/\/shards\/27/);

    await page.goto(`${running.url}/shards`);
    await page.getByRole("button", { name: "Pin" }).click();
    await expect(page).toHaveURL(/from=.*to=/);
    await page.reload();
    await page.getByRole("button", { name: "Follow now" }).click();
    await expect(page).not.toHaveURL(/from=/);

    await page.getByRole("button", { name: "Table", exact: true }).click();
    await expect(page.getByRole("region", { name: "Writes: the hottest moments" })).toBeVisible();
    await expectAccessible(page);
  });

  test("a shard is split by its plan, and both halves are there", async () => {
    await page.goto(`${running.url}/shards/27`);
    await page.getByRole("button", { name: "Plan split at the suggested key" }).click();
    const dialog = await planOf(page, /^Split shard 27 \(orders\) at orders/);
    await expect(dialog).toContainText("No key is moved");
    await expect(dialog).toContainText("holoctl split --table orders --values 1736704");
    await expect(dialog).toContainText("valid for 4 min");
    await survey(page, test.info(), "plan-dialog");

    await dialog.getByLabel("Reason").fill("isolate the hot prefix");
    await dialog.getByLabel(/^Type/).fill("orders/28");
    await expect(dialog.getByRole("button", { name: "Apply plan" })).toBeDisabled();
    await dialog.getByLabel(/^Type/).fill("orders/27");
    await dialog.getByRole("button", { name: "Apply plan" }).click();
    await expect(dialog).toContainText("Done: Split shard 27");
    await dialog.getByRole("link", { name: "shard 65" }).click();
    await expect(verdict(page)).toContainText("Shard 65 of orders");
    await expect(page.getByText(/Split at orders .* into 27 and 65/)).toBeVisible();
    expect(cluster.applied.at(-1)).toMatchObject({
      actor: admin.email,
      reason: "isolate the hot prefix",
    });
  });

  test("a plan made for another state is refused, and the difference is shown", async () => {
    await page.goto(`${running.url}/shards/40`);
    await page.getByRole("button", { name: "Move lease" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Make the plan" }).click();
    const dialog = await planOf(page, /^Transfer the lease of shard 40/);
    const shard = cluster.shards.find(40);
    if (shard === undefined) throw new Error("the fake has no shard 40");
    const before = shard.leaseholder;
    const target = Number(/to node (\d)/.exec((await dialog.textContent()) ?? "")?.[1]);
    const other = shard.voters.find((nodeId) => nodeId !== before && nodeId !== target) ?? 0;
    cluster.shards.transferLease(shard, other, "Balance of load.");

    await fillAndApply(dialog, "even out");
    await expect(dialog.getByRole("alert")).toContainText("Nothing was done.");
    await expect(dialog.getByRole("alert")).toContainText(`lease on node ${before}`);
    await expect(dialog.getByRole("alert")).toContainText(`lease on node ${other}`);
    expect(shard.leaseholder).toBe(other);
    await survey(page, test.info(), "plan-stale");

    await dialog.getByRole("button", { name: "Apply plan" }).click();
    await expect(dialog).toContainText("Done: Transfer the lease");
    expect(shard.leaseholder).toBe(target);
    await dialog.getByRole("button", { name: "Close" }).last().click();
    await expect(page.getByRole("region", { name: "Lease changes" })).toContainText(
      "Asked by an operator.",
    );
  });

  test("a replica is moved with its progress in view", async () => {
    await page.goto(`${running.url}/shards/10`);
    await page.getByRole("button", { name: "Move replica" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Make the plan" }).click();
    const dialog = await planOf(page, /^Move shard 10 \(customers\) from/);
    await fillAndApply(dialog, "free n-old", "customers/10");
    await expect(dialog).toContainText("Under way: Move shard 10");
    await expect(dialog.getByRole("progressbar")).toBeVisible();
    await expect(dialog).toContainText("Ended: Move shard 10", { timeout: 15_000 });
    await dialog.getByRole("button", { name: "Close" }).last().click();
    await expect(page.getByText(/^Replicas on/)).toBeVisible();
  });

  test("a merge that hangs is cancelled by its plan, and who did it stays written", async () => {
    await page.goto(`${running.url}/operations`);
    const row = page.getByRole("row", { name: /Merge shard 14/ });
    await expect(row).toContainText(/No progress for \d+\smin/);
    await expect(row).toContainText("has not applied the freeze");
    await row.getByRole("button", { name: /Plan cancel/ }).click();
    const dialog = await planOf(page, "Cancel the merge of shard 14");
    await fillAndApply(dialog, "n3 is slow");
    await expect(dialog).toContainText("Done: Cancel the merge");
    await dialog.getByRole("button", { name: "Close" }).last().click();
    await expect(verdict(page)).toContainText("Nothing is under way");
    const applied = page.getByRole("region", { name: "Plans applied in this console" });
    await expect(applied.getByRole("row").nth(1)).toContainText("n3 is slow");
    await expect(applied.getByRole("row").nth(1)).toContainText(admin.email);
    await expect(applied).toContainText("stale");
  });

  test("a node is drained and undrained; the map and Situation say so", async () => {
    await page.goto(`${running.url}/topology?node=2`);
    await page.getByRole("button", { name: "Plan drain of n2" }).click();
    await fillAndApply(await planOf(page, "Drain node 2"), "new disk", "node/2");
    await expect(page.getByRole("dialog")).toContainText("Done: Drain node 2");
    await page.getByRole("dialog").getByRole("button", { name: "Close" }).last().click();
    await expect(page.getByText("Drained", { exact: true })).toBeVisible();
    await page.goto(`${running.url}/`);
    await expect(page.getByRole("region", { name: "Open problems, worst first" })).toContainText(
      "Node 2 is being drained",
    );
    await page.goto(`${running.url}/topology?node=2`);
    await page.getByRole("button", { name: "Plan undrain of n2" }).click();
    await fillAndApply(await planOf(page, "Undrain node 2"), "done");
    await expect(page.getByRole("dialog")).toContainText("Done: Undrain node 2");
  });

  test("what cannot be undone waits ten seconds, and can be stopped", async () => {
    await page.goto(`${running.url}/topology?node=4`);
    await page.getByRole("button", { name: "Plan decommission of n4" }).click();
    const dialog = await planOf(page, "Decommission node 4");
    await fillAndApply(dialog, "old machine", "node/4");
    await expect(dialog).toContainText(/Applies in \d+ s. This cannot be undone./);
    await dialog.getByRole("button", { name: "Stop" }).click();
    await expect(dialog.getByRole("button", { name: "Apply plan" })).toBeVisible();
    await dialog.getByRole("button", { name: "Cancel" }).click();
    expect(cluster.node(4).isDecommissioning).toBe(false);
  });

  test("what a node refuses is said with what would make it possible", async () => {
    cluster.node(4).isDecommissioning = true;
    await page.goto(`${running.url}/topology?node=3`);
    await page.getByRole("button", { name: "Plan decommission of n3" }).click();
    const dialog = page.getByRole("dialog");
    await expect(dialog).toContainText("This cannot be done now.");
    await expect(dialog).toContainText("Add 1 node first");
    await expect(dialog.getByRole("button", { name: "Apply plan" })).toBeDisabled();
    await page.keyboard.press("Escape");
    cluster.node(4).isDecommissioning = false;
  });

  test("a shard that is gone, and a page without nodes, are told in words", async () => {
    await page.goto(`${running.url}/shards/4711`);
    await expect(verdict(page)).toContainText("There is no shard 4711 now");
    await page.goto(`${running.url}/shards`);
    await expect(verdict(page)).toContainText("of 65 shards");
    await cluster.stopAll();
    await expect(page.getByText(/^shards stale/)).toBeVisible({ timeout: 20_000 });
    await expect(verdict(page)).toContainText("Last known: ");
    await page.goto(`${running.url}/conflicts?shard=1&span=15m`);
    await expect(verdict(page)).toContainText("Conflicts are not known");
    await page.goto(`${running.url}/operations`);
    await expect(verdict(page)).toContainText("Last known: ");
    await survey(page, test.info(), "operations-no-contact");
    await cluster.startAll();
    await expect(page.getByText("Nothing is under way").first()).toBeVisible({ timeout: 20_000 });
  });

  test("a question that no node answers is given up, however the time goes on meanwhile", async () => {
    cluster.isSilentAboutConflicts = true;
    await page.goto(`${running.url}/conflicts?span=15m`);
    // Three nodes are asked, one after the other.
    await expect(verdict(page)).toContainText("Conflicts are not known", { timeout: 30_000 });
    cluster.isSilentAboutConflicts = false;
    await expect(page.getByText("No node tells them")).toHaveCount(0, { timeout: 30_000 });
  });

  test("a viewer reads plans, and is told why not to apply them", async () => {
    await running.stop();
    await setRole(running.dataFolder, "viewer");
    running = await startConsole({
      port,
      nodes: cluster.addresses,
      dataFolder: running.dataFolder,
    });
    await page.goto(`${running.url}/shards/27`);
    await page.getByRole("button", { name: "Plan split at the suggested key" }).click();
    const dialog = await planOf(page, /^Split shard 27/);
    await expect(dialog).toContainText("You may read this plan, not apply it.");
    await expect(dialog).toContainText("It needs the role operator; you are viewer");
    await expect(dialog.getByRole("button", { name: "Apply plan" })).toBeDisabled();
    await expect(dialog.getByLabel("Reason")).toHaveCount(0);
    const hash = cluster.applied.length;
    const forced = await page.request.post(`${running.url}/api/trpc/actions.applyPlan`, {
      headers: { origin: running.url },
      data: { planHash: "0", reason: "by hand", typed: "orders/27" },
    });
    expect(await forced.text()).toContain("rejected");
    expect(cluster.applied.length).toBe(hash);
    await survey(page, test.info(), "plan-viewer");
  });
});

test.describe("5,000 shards", { tag: "@thorough" }, () => {
  const cluster = new FakeCluster({ firstPort: 26_451, nodes: 3, ranges: 5_000 });
  let running: RunningConsole;
  let page: Page;

  test.beforeAll(async ({ browser }) => {
    await cluster.startAll();
    cluster.storm();
    running = await startConsole({ port: 26_480, nodes: cluster.addresses });
    page = await (await browser.newContext()).newPage();
    await createAdmin(page, running.url);
  });

  test.afterAll(async () => {
    await page?.close();
    await running?.stop();
    await cluster.stopAll();
  });

  test("are listed without being in the page all at once, and the last is reached", async () => {
    await page.goto(`${running.url}/shards?sort=key`);
    await expect(verdict(page)).toContainText("of 5 000 shards");
    const list = page.getByRole("region", { name: "Shards", exact: true });
    await expect(list.getByRole("rowheader").first()).toHaveText("1");
    expect(await list.getByRole("row").count()).toBeLessThan(80);

    await list.evaluate((element) => {
      element.scrollTop = element.scrollHeight;
    });
    await expect(list.getByRole("rowheader").last()).toHaveText("5000");
    expect(await list.getByRole("row").count()).toBeLessThan(80);
    await page.getByLabel("Search shards").fill("4321");
    await expect(list.getByRole("rowheader", { name: "4321", exact: true })).toBeVisible();
    expect(await list.getByRole("row").count()).toBeLessThan(10);
  });

  test("arrow keys walk the rows", async () => {
    await page.goto(`${running.url}/shards?sort=key`);
    const list = page.getByRole("region", { name: "Shards", exact: true });
    await list.getByRole("link", { name: "1", exact: true }).focus();
    for (let row = 0; row < 40; row += 1) await page.keyboard.press("ArrowDown");
    await expect(list.getByRole("link", { name: "41", exact: true })).toBeFocused();
    await page.keyboard.press("Enter");
    await expect(page).toHaveURL(/\/shards\/41/);
  });

  test("leave the Situation and Topology pages light, and what a loss does is over all of them", async () => {
    await page.goto(`${running.url}/topology`);
    await expect(page.getByText("5 000 ranges").first()).toBeVisible();
    await expect(page.getByRole("region", { name: /What happens if we lose/ })).toContainText(
      "none",
    );
    const view = await page.request.get(`${running.url}/api/trpc/cluster.current`);
    expect((await view.body()).byteLength).toBeLessThan(100_000);
    await page.goto(`${running.url}/shards`);
    await survey(page, test.info(), "shards-5000");
  });
});
