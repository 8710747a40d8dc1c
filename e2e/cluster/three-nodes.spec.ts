import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { promisify } from "node:util";
import { expect, test, type Page } from "@playwright/test";
import { startConsole, type RunningConsole } from "../console-process.ts";
import { freePorts } from "../free-ports.ts";
import { Load } from "../load.ts";
import { applyPlan, closePlan, createAdmin, survey, verdict } from "../operator.ts";
import { connectSql, type SqlClient } from "../real-cluster.ts";

const root = resolve(import.meta.dirname, "../..");
const clusterFolder = join(root, "test-results/e2e-cluster");
const offsets = [
  80,
  ...[100, 200, 300, 400, 450].flatMap((kind) => [1, 2, 3].map((node) => kind + node)),
];
const firstPort = await freePorts(22_000, offsets);
const reportedWithinMs = 5_000;
/** For what the nodes measure over some seconds first. */
const patient = expect.configure({ timeout: 30_000 });
const writersMax = 2;

/** Ports of its own, so that a cluster of `npm start` may run beside. */
const variables = {
  ...process.env,
  CLUSTER_DIR: clusterFolder,
  HOLO_FUSION_HOLOSTORE_REBALANCE_ENABLED: "false",
  // So small that a dozen writers are an overload.
  HOLO_FUSION_DML_MAX_INFLIGHT_WRITES: String(writersMax),
  HOLO_FUSION_DML_ADMISSION_QUEUE_LIMIT: "6",
  ...Object.fromEntries(
    [1, 2, 3].flatMap((node) => [
      [`NODE${node}_PG_PORT`, String(firstPort + 100 + node)],
      [`NODE${node}_HEALTH_PORT`, String(firstPort + 200 + node)],
      [`NODE${node}_GRPC_PORT`, String(firstPort + 300 + node)],
      [`NODE${node}_REDIS_PORT`, String(firstPort + 450 + node)],
    ]),
  ),
};

async function script(name: string, ...words: string[]): Promise<void> {
  await promisify(execFile)("bash", [join(root, "scripts", name), ...words], {
    cwd: root,
    env: variables,
  });
}

function signalNode(node: number, signal: NodeJS.Signals): void {
  const pidFile = join(clusterFolder, `holo_fusion/pids/node${node}.pid`);
  process.kill(Number(readFileSync(pidFile, "utf8")), signal);
}

/** Gives a node the lease of every range. */
async function serveFrom(node: number): Promise<void> {
  const holoctl = async (...words: string[]): Promise<string> => {
    const program = join(root, "apps/node/bin/holoctl.mjs");
    const target = `127.0.0.1:${firstPort + 301}`;
    return (await promisify(execFile)(process.execPath, [program, "--target", target, ...words]))
      .stdout;
  };
  const { ranges }: { ranges: readonly { rangeId: number }[] } = JSON.parse(
    await holoctl("--json", "topology"),
  );
  for (const { rangeId } of ranges) {
    const lease = ["--shard-id", String(rangeId), "--leaseholder", String(node)];
    // oxlint-disable-next-line no-await-in-loop
    await holoctl("transfer-lease", ...lease, "--yes", "--wait");
  }
}

const pgPort = (node: number): number => firstPort + 100 + node;

test.describe.configure({ mode: "serial" });

test.describe("three real nodes", () => {
  let running: RunningConsole;
  let page: Page;
  let sql: SqlClient;

  test.beforeAll(async ({ browser }) => {
    await script("start_cluster.sh");
    running = await startConsole({
      port: firstPort + 80,
      nodes: [1, 2, 3].map((node) => `127.0.0.1:${firstPort + 300 + node}`).join(","),
    });
    page = await (await browser.newContext()).newPage();
    sql = await connectSql(pgPort(1));
    await sql.query("CREATE TABLE orders (id int PRIMARY KEY, total int)");
    await sql.query("INSERT INTO orders SELECT id, 0 FROM generate_series(1, 100) id");
  });

  test.afterAll(async () => {
    await page?.close();
    await running?.stop();
    await sql?.end();
    await script("stop_cluster.sh");
  });

  test("the first admin sees three nodes and the leaseholder", async () => {
    await createAdmin(page, running.url);
    await expect(verdict(page)).toContainText("All 3 nodes are ready");

    await page.getByRole("link", { name: "Topology" }).click();
    for (const node of [1, 2, 3]) {
      await expect(page.getByRole("button", { name: `n${node}, Ready` })).toBeVisible();
    }
    const ranges = page.getByRole("region", { name: "Ranges and their replicas" });
    await expect(ranges.getByText("leaseholder", { exact: true })).not.toHaveCount(0);
    await expect(ranges.getByRole("row").filter({ hasText: /^n[123]/ })).not.toHaveCount(0);
  });

  test("playbook 1: a storm of conflicts ends with the sessions that make it", async () => {
    const addToFirst = async (client: SqlClient) => {
      try {
        await client.query("BEGIN");
        await client.query("SELECT total FROM orders WHERE id = 1");
        await client.query("UPDATE orders SET total = total + 1 WHERE id = 1");
        await client.query("COMMIT");
      } catch (error) {
        await client.query("ROLLBACK");
        throw error;
      }
    };
    const checkout = new Load({ application: "checkout", ports: [pgPort(1)], act: addToFirst });
    const cartSync = new Load({
      application: "cart-sync",
      ports: [1, 2, 3, 1, 2, 3].map(pgPort),
      act: addToFirst,
    });
    try {
      // The cause: which shard, which statements, whose.
      await page.goto(`${running.url}/conflicts`);
      await patient(verdict(page)).toContainText(/on shard \d+ of orders/);
      await patient(page.getByText(/UPDATE orders/i).first()).toBeVisible();
      const shard = /on shard (\d+) of orders/.exec((await verdict(page).textContent()) ?? "")?.[1];
      await survey(page, test.info(), "conflicts-in-a-storm");
      await page.goto(`${running.url}/shards/${String(shard)}`);
      await patient(page.getByRole("region", { name: "Load of the shard" })).toContainText(
        /Conflicts/,
      );

      // The mitigation: fewer writers.
      await page.goto(`${running.url}/conflicts`);
      await page.getByRole("link", { name: "Sessions of cart-sync" }).first().click();
      await patient(page).toHaveURL(/app=cart-sync/);
      await page.getByRole("button", { name: "Tick all 6 that match" }).click();
      await survey(page, test.info(), "sessions-in-a-storm");
      await page.getByRole("button", { name: "Plan end of 6 sessions" }).click();
      const dialog = page.getByRole("dialog");
      await applyPlan(dialog, "cart-sync fights over one row");
      await patient(dialog).toContainText("Done:");
      await closePlan(dialog);

      // The recovery: checkout goes on, and nobody is in its way.
      await cartSync.stop();
      const before = checkout.done;
      // What was under way may still lose.
      await patient.poll(() => checkout.done).toBeGreaterThan(before);
      const lost = checkout.failures.get("40001");
      const done = checkout.done;
      await patient.poll(() => checkout.done).toBeGreaterThan(done + 20);
      patient(checkout.failures.get("40001")).toBe(lost);
    } finally {
      await Promise.all([checkout.stop(), cartSync.stop()]);
    }
  });

  test("playbook 3: writers that are turned away get room", async () => {
    const writers = new Load({
      application: "importer",
      ports: Array.from({ length: 12 }, () => pgPort(1)),
      act: async (client, index) => {
        await client.query(`UPDATE orders SET total = total + 1 WHERE id = ${index + 1}`);
      },
    });
    try {
      // The cause: the budget of writes, not the machine.
      await page.goto(`${running.url}/admission`);
      const refused = page.getByRole("table", { name: "Statements turned away, by reason" });
      await patient(refused.getByRole("row", { name: /The queue is full.*53300/ })).toBeVisible();
      await patient(page.getByRole("row", { name: /^Writes/ })).toContainText(/\d wait/);
      await survey(page, test.info(), "admission-overload");
      await page.goto(`${running.url}/metrics/admission`);
      await patient(page.getByRole("img").first()).toBeVisible();
      await survey(page, test.info(), "metrics-overload");

      // The mitigation: a larger budget, for half an hour.
      await page.goto(`${running.url}/admission`);
      await page.getByRole("button", { name: "Change the budget of writes" }).click();
      const form = page.getByRole("dialog");
      await form.getByLabel("New value").fill("64");
      await form.getByRole("button", { name: "Make the plan" }).click();
      const dialog = page.getByRole("dialog");
      await applyPlan(dialog, "the importer needs more than two");
      await patient(dialog).toContainText("Done:");
      await closePlan(dialog);

      // The recovery, by the console and by the writers themselves.
      await patient(verdict(page)).toContainText(/nobody waits/i);
      const turnedAway = writers.failures.get("53300");
      const done = writers.done;
      await patient.poll(() => writers.done).toBeGreaterThan(done + 100);
      patient(turnedAway).toBeGreaterThan(0);
      patient(writers.failures.get("53300")).toBe(turnedAway);
    } finally {
      await writers.stop();
    }

    await page.goto(`${running.url}/knobs`);
    await patient(page.getByRole("table", { name: "Knobs", exact: true })).toContainText(
      "the importer needs more than two",
    );
    await survey(page, test.info(), "knobs-turned");
    const changes = page.getByRole("region", { name: "Changes of knobs, the latest first" });
    await changes.getByRole("button", { name: /^Plan revert/ }).click();
    const dialog = page.getByRole("dialog");
    await applyPlan(dialog, "the import is over");
    await patient(dialog).toContainText("Done:");
    await closePlan(dialog);
  });

  test("a bulk insert is seen with its rows while it runs, and cancelled", async () => {
    await sql.query("CREATE TABLE sales (id int PRIMARY KEY)");
    const client = await connectSql(pgPort(3), "nightly import");
    const loading = client.query("INSERT INTO sales SELECT generate_series(1, 100000000)").then(
      () => "loaded",
      (error: unknown) => String(error),
    );
    await page.goto(`${running.url}/operations`);
    const row = page.getByRole("row", { name: /Load rows into sales/ });
    await patient(row).toContainText(/[1-9]\d* rows\/s · [\d\s]+ rows/);
    await expect(row.getByRole("link", { name: "n3" })).toBeVisible();
    await survey(page, test.info(), "operations-ingest");
    await row.getByRole("button", { name: /^Plan cancel/ }).click();
    const dialog = page.getByRole("dialog");
    await applyPlan(dialog, "not by day");
    await patient(dialog).toContainText("Done:");
    expect(await loading).toContain("canceling statement due to user request");
    await closePlan(dialog);
    await patient(verdict(page)).toContainText("Nothing is under way");
    expect(await client.query("SELECT count(*) AS rows FROM sales")).toEqual([{ rows: "0" }]);
    await client.end();
  });

  test("playbook 3: requests are held back from a node that hangs until it is well", async () => {
    const writers = new Load({
      application: "checkout",
      ports: [pgPort(1), pgPort(2)],
      act: async (client, index) => {
        await client.query(`UPDATE orders SET total = total + 1 WHERE id = ${index + 1}`);
      },
    });
    // It serves what they write: a breaker opens when somebody waits for the other node, and not before.
    await serveFrom(3);
    signalNode(3, "SIGSTOP");
    try {
      await page.goto(`${running.url}/breakers`);
      await patient(verdict(page)).toContainText(/holds? back requests to n3/);
      await survey(page, test.info(), "breakers-node-hangs");
      await page.getByRole("button", { name: /^n1 to n3:/ }).click();
      await page.getByRole("button", { name: "Plan hold open of n1 → n3" }).click();
      const dialog = page.getByRole("dialog");
      await applyPlan(dialog, "n3 gets a new disk");
      await patient(dialog).toContainText("Done:");
      await closePlan(dialog);
      const done = writers.done;
      await patient.poll(() => writers.done).toBeGreaterThan(done + 20);
    } finally {
      signalNode(3, "SIGCONT");
      await writers.stop();
    }

    // Well again, and held back until the operator says so.
    await patient(verdict(page)).toContainText("as an operator wants it");
    await page.goto(`${running.url}/switches`);
    await survey(page, test.info(), "switches-breaker-held");
    await page.getByRole("button", { name: "Plan the end of Breaker n1 → n3: held open" }).click();
    const dialog = page.getByRole("dialog");
    await applyPlan(dialog, "the disk is in");
    await patient(dialog).toContainText("Done:");
    await closePlan(dialog);
    await page.goto(`${running.url}/breakers`);
    await patient(verdict(page)).toContainText("All 6 breakers are closed");
  });

  test("a killed node is the first thing said, within 5 s, and its return too", async () => {
    await page.goto(`${running.url}/`);
    await expect(verdict(page)).toContainText("All 3 nodes are ready");

    signalNode(2, "SIGKILL");
    await expect(verdict(page)).toContainText(/Node.2 does not answer since/, {
      timeout: reportedWithinMs,
    });
    await expect(verdict(page)).toContainText("1 more failure stops writes");
    await expect(page.getByText("2 of 3 nodes answered.")).toBeVisible();

    await script("start_cluster.sh", "--resume");
    await expect(verdict(page)).toContainText("All 3 nodes are ready", { timeout: 30_000 });
    const changes = page.getByRole("group", { name: "Recorded changes" });
    await expect(changes.getByText("Node 2 stopped answering")).toBeVisible();
    await expect(changes.getByText("Node 2 answers again")).toBeVisible();
  });
});
