import { expect, test, type BrowserContext, type Page, type Request } from "@playwright/test";
import { startConsole, type RunningConsole } from "../console-process.ts";
import { FakeCluster } from "../fake-admin.ts";
import { createAdmin, verdict } from "../operator.ts";

const tabCount = 7;
/** Seven pages draw anew at the same time, on however few processors. */
const patient = { timeout: 60_000 };

test.describe.configure({ mode: "serial" });

/** A browser has six connections to a server, so seven tabs get answers only when they share one stream. */
test.describe("seven tabs of one browser", { tag: "@thorough" }, () => {
  const cluster = new FakeCluster({ firstPort: 26_551 });
  const port = 26_580;
  let running: RunningConsole;
  let context: BrowserContext;
  let tabs: Page[];
  /** Tabs with an open stream from the server. */
  const streams = new Set<Page>();

  const allSay = async (text: string) => {
    await Promise.all(tabs.map((tab) => expect(verdict(tab)).toContainText(text, patient)));
  };

  test.beforeAll(async ({ browser }) => {
    await cluster.startAll();
    running = await startConsole({ port, nodes: cluster.addresses });
    // Small windows take the least time to paint.
    context = await browser.newContext({ viewport: { width: 1024, height: 320 } });
    const isStream = (request: Request) => request.url().includes("cluster.watch");
    const end = (request: Request) => {
      if (isStream(request)) streams.delete(request.frame().page());
    };
    context.on("request", (request) => {
      if (isStream(request)) streams.add(request.frame().page());
    });
    context.on("requestfinished", end);
    context.on("requestfailed", end);
    const first = await context.newPage();
    await createAdmin(first, running.url);
    tabs = [first];
  });

  test.afterAll(async () => {
    await context?.close();
    await running?.stop();
    await cluster.stopAll();
  });

  test("all get their pages, by one stream", async () => {
    while (tabs.length < tabCount) {
      const tab = await context.newPage();
      await tab.goto(running.url);
      tabs.push(tab);
    }
    await allSay("All 3 nodes are ready");
    expect(streams.size).toBe(1);
    const health = await tabs[tabCount - 1]?.evaluate(async () => {
      const answer = await fetch("/api/health");
      return answer.status;
    });
    expect(health).toBe(200);
  });

  test("all hear at once what happens", async () => {
    cluster.kill(3);
    await allSay("does not answer since");
  });

  test("the others go on when the tab with the stream closes", async () => {
    const [leader] = streams;
    await leader?.close();
    streams.clear();
    tabs = tabs.filter((tab) => tab !== leader);
    expect(tabs).toHaveLength(tabCount - 1);
    await cluster.start(3);
    await allSay("All 3 nodes are ready");
    expect(streams.size).toBe(1);
  });

  test("all go on after a restart of the console", async () => {
    await running.stop();
    running = await startConsole({
      port,
      nodes: cluster.addresses,
      dataFolder: running.dataFolder,
    });
    await allSay("All 3 nodes are ready");
    cluster.kill(2);
    await allSay("does not answer since");
  });

  test("who signs out in one is signed out in all", async () => {
    const [first] = tabs;
    await first?.getByRole("button", { name: /Mara/ }).click();
    await first?.getByRole("menuitem", { name: "Sign out" }).click();
    await Promise.all(tabs.map((tab) => expect(tab).toHaveURL(/\/sign-in$/, patient)));
  });
});
