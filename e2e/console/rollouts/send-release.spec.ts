import { expect, test, type Page } from "@playwright/test";
import { fakeArchive } from "../../fake-agents.ts";
import { pressByKeyboard, survey, verdict } from "../../operator.ts";
import { UpgradableCluster } from "./upgradable-cluster.ts";

test.describe.configure({ mode: "serial" });

const archiveOf = (version: string) => ({
  name: `holo-fusion-${version}-linux-x64.tar.gz`,
  mimeType: "application/gzip",
  buffer: fakeArchive({ version }, 3_000_000),
});

test.describe("a release that comes from the administrator's machine", { tag: "@thorough" }, () => {
  const upgradable = new UpgradableCluster(27_451);
  let page: Page;

  test.beforeAll(async ({ browser }) => {
    page = await upgradable.open(browser);
    await page.goto(`${upgradable.url}/upgrades`);
  });

  test.afterAll(async () => {
    await page?.close();
    await upgradable.close();
  });

  const button = (name: string | RegExp) => page.getByRole("button", { name });
  const card = () => page.locator("section", { hasText: "Send a release" }).last();
  const releases = () => page.getByRole("region", { name: "Releases on the nodes" });

  test("by mouse: a text is refused, a node that did not get the release gets it again", async () => {
    const choose = async (file: Parameters<Page["setInputFiles"]>[1]) => {
      const chooser = page.waitForEvent("filechooser");
      await button("Choose an archive").click();
      await (await chooser).setFiles(file);
    };
    await choose({ name: "notes.txt", mimeType: "text/plain", buffer: Buffer.from("notes") });
    await expect(card()).toContainText("notes.txt is no release: it is no .tar.gz archive.");

    upgradable.agents.refuseNext(2, "the disk has no room for the release", "Free space there.");
    await choose(archiveOf("1.5.1"));
    await expect(card()).toContainText("Node 2 did not get 1.5.1.");
    await expect(card().getByRole("row", { name: /^n2/ })).toContainText(
      "The disk has no room for the release. Free space there.",
    );
    await expect(card().getByRole("row", { name: /^n1/ })).toContainText("signature valid");
    await survey(page, test.info(), "not-everywhere");

    await button(/^Send again to node/).click();
    await expect(card()).toContainText(/1\.5\.1 is on nodes.1 and 2\./);
    await expect(verdict(page)).toContainText("It can go to 1.5.1.");
  });

  test("by keyboard: another one is sent, and taken away again", async () => {
    const chooser = page.waitForEvent("filechooser");
    await pressByKeyboard(page, button("Choose an archive"));
    await (await chooser).setFiles(archiveOf("1.5.2"));
    await expect(card()).toContainText(/1\.5\.2 is on nodes.1 and 2\./);
    await survey(page, test.info(), "sent");

    await pressByKeyboard(page, button("Remove 1.5.2"));
    const dialog = page.getByRole("dialog");
    await expect(dialog).toContainText("No node runs it, and nothing restarts.");
    await survey(page, test.info(), "remove");
    await pressByKeyboard(page, dialog.getByRole("button", { name: "Remove 1.5.2" }));
    await expect(dialog).toHaveCount(0);
    await expect(releases().getByRole("row", { name: /^1\.5\.2/ })).toHaveCount(0);
  });
});
