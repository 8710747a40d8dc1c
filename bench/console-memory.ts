import { spawn, type ChildProcess } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { chromium, type Page } from "@playwright/test";
import { endedAnyway } from "./interruption.ts";
import { residentMb, sleep } from "./observe.ts";
import { root } from "./process.ts";
import { table } from "./statistics.ts";

const firstPort = 27_200;
const consolePort = 27_290;
const url = `http://127.0.0.1:${consolePort}`;
const pages = ["/", "/topology", "/shards", "/metrics", "/sql/live", "/operations"];
const residentMbMax = 350;

const usage = `Usage: npm run bench -- console-memory [options]

Resident memory of the console while a browser has six of its pages open. Scripted admin servers play a cluster
with many ranges. Linux only; needs Chromium.

  --minutes N   length of the observation (default 10)
  --ranges N    of the cluster (default 5000)
  --enforce     exit 1 above ${residentMbMax} MB
`;

/** Observes a console with open pages; resolves to the exit code. */
export async function consoleMemory(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      minutes: { type: "string", default: "10" },
      ranges: { type: "string", default: "5000" },
      enforce: { type: "boolean", default: false },
      help: { type: "boolean", default: false },
    },
  });
  if (values.help) {
    process.stdout.write(usage);
    return 0;
  }
  await using started = new AsyncDisposableStack();
  const folder = mkdtempSync(join(tmpdir(), "holo-bench-console-"));
  started.defer(endedAnyway(() => rmSync(folder, { recursive: true, force: true })));
  const nodes = run("e2e/fake-admin.ts", [String(firstPort), "many", values.ranges]);
  const consoleProcess = run("apps/console/start.mjs", [], {
    HOLO_CONSOLE_NODES: [0, 1, 2, 3].map((node) => `127.0.0.1:${firstPort + node}`).join(","),
    HOLO_CONSOLE_DATA: folder,
    PORT: String(consolePort),
  });
  for (const child of [nodes, consoleProcess]) started.defer(endedAnyway(() => stopped(child)));
  const browser = await chromium.launch({
    executablePath: process.env["HOLO_CHROMIUM"] ?? "/usr/bin/chromium-headless-shell",
    args: ["--no-sandbox", "--disable-gpu"],
  });
  started.defer(() => browser.close());
  await healthy();
  const context = await browser.newContext();
  context.setDefaultTimeout(180_000);
  await createAdmin(await context.newPage());
  for (const path of pages.slice(1)) await (await context.newPage()).goto(`${url}${path}`);
  const rows: string[][] = [];
  let highestMb = 0;
  for (let minute = 0; minute <= Number(values.minutes); minute++) {
    if (minute > 0) await sleep(60_000);
    const mb = residentMb(consoleProcess.pid ?? 0);
    highestMb = Math.max(highestMb, mb);
    rows.push([String(minute), mb.toFixed(0)]);
  }
  console.log(table([["minute", "resident MB"], ...rows]));
  return values.enforce && highestMb > residentMbMax ? 1 : 0;
}

function run(
  program: string,
  args: readonly string[],
  variables: Readonly<Record<string, string>> = {},
): ChildProcess {
  return spawn(process.execPath, [join(root, program), ...args], {
    stdio: ["ignore", "ignore", "inherit"],
    env: { ...process.env, ...variables },
  });
}

async function stopped(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const ended = new Promise((resolve) => child.once("exit", resolve));
  child.kill("SIGTERM");
  await ended;
}

async function healthy(): Promise<void> {
  for (let tries = 0; tries < 900; tries++) {
    const answer = await fetch(`${url}/api/health`).catch(() => undefined);
    if (answer?.ok === true) return;
    await sleep(200);
  }
  throw new Error(`the console at ${url} is not healthy after three minutes`);
}

/** Ends on the first page. */
async function createAdmin(page: Page): Promise<void> {
  await page.goto(url);
  await page.getByLabel("Name").fill("Mara Keller");
  await page.getByLabel("Email").fill("mara@example.com");
  await page.getByLabel("Password").fill("correct horse battery");
  await page.getByRole("button", { name: "Create admin and sign in" }).click();
  await page.getByRole("link", { name: "Situation" }).waitFor();
}
