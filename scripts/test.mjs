// npm test: checks and tests, on a fresh clone, with nothing done by hand before.
import { existsSync, mkdirSync, readFileSync, rmSync } from "node:fs";
import { join, resolve } from "node:path";
import { findChromium } from "./lib/debian.mjs";
import { startOracle } from "./lib/postgres.mjs";
import { bold, dim, green, installPackages, red, root, run, seconds, tool } from "./lib/run.mjs";

const usage = `Usage: npm test [-- STEP ...]

Runs these steps, or those named: check unit build compat simulation process nemesis browser.
  --thorough    as before a release: also the step "package", more cases, seeds and faults, and every state of a page in both themes
  --seeds N     new simulated runs in the step "simulation" (default 5, thorough 100)
  --minutes N   how long the step "nemesis" hurts real nodes, and a third as long under large statements (default 0.5, thorough 3)
  --help        this text
`;

const reports = join(root, "test-results");
const named = [];
const words = process.argv.slice(2);
const isThorough = words.includes("--thorough");
let seeds = isThorough ? "100" : "5";
let minutes = isThorough ? "3" : "0.5";
while (words.length > 0) {
  const word = words.shift();
  if (word === "--help") {
    process.stdout.write(usage);
    process.exit(0);
  } else if (word === "--seeds") seeds = words.shift() ?? "";
  else if (word === "--minutes") minutes = words.shift() ?? "";
  else if (/^(check|unit|simulation|build|compat|process|package|nemesis|browser)$/.test(word))
    named.push(word);
  else if (word !== "--thorough") {
    process.stderr.write(`npm test: no such step or option: ${word}\n${usage}`);
    process.exit(2);
  }
}

/** A step that is one check: it counts as one test. */
async function counted(tally, code) {
  if ((await code) === 0) tally.passed++;
  else tally.failed++;
}

async function vitest(tally, step, projects, { env = {}, isNice = false } = {}) {
  const report = join(reports, `${step}.json`);
  rmSync(report, { force: true });
  const [program, ...first] = isNice ? ["nice", tool("vitest")] : [tool("vitest")];
  const code = await run(
    program,
    [
      ...first,
      "run",
      ...projects.flatMap((project) => ["--project", project]),
      "--reporter=default",
      "--reporter=json",
      `--outputFile.json=${report}`,
    ],
    { env: { HOLO_TEST_SAMPLE: isThorough ? "0" : "1", ...env } },
  );
  try {
    const result = JSON.parse(readFileSync(report, "utf8"));
    tally.passed += result.numPassedTests;
    tally.failed += result.numFailedTests;
    tally.skipped += result.numPendingTests + result.numTodoTests;
    // A file that does not load has no failed test of its own.
    if (code !== 0 && result.numFailedTests === 0) tally.failed++;
    if (result.numTotalTests === 0) tally.failed++;
  } catch {
    console.log(red(`vitest left no report for ${step}`));
    tally.failed++;
  }
}

async function nemesis(tally) {
  if (process.platform !== "linux") {
    console.log("Nemesis skipped: it needs Linux, where a proxy can tell who calls.");
    tally.skipped++;
    return;
  }
  const hurt = (...options) =>
    counted(
      tally,
      run(process.execPath, ["packages/engine/nemesis/main.ts", "--quiet", ...options]),
    );
  await hurt("--minutes", minutes);
  const large = ["--workload", "stretches,ledger", "--faults", "split,merge,lease"];
  await hurt("--minutes", String(Math.max(0.05, Number(minutes) / 3)), ...large);
}

/** A sample of other projects' suites, which are not part of this repository. */
function compat(tally) {
  const folder = resolve(root, process.env.HOLO_SQL_SUITES ?? "../shared/suites");
  if (!existsSync(folder)) {
    console.log("SQL suites skipped: HOLO_SQL_SUITES names no folder of them.");
    tally.skipped++;
    return undefined;
  }
  const words = ["scripts/compat.mjs", "--enforce", "--only", "crdb-rec", "--only", "datafusion"];
  return counted(tally, run(process.execPath, words, { quiet: true }));
}

async function browser(tally) {
  if (chromium === undefined) {
    console.log(
      "Browser tests skipped: install Chromium (Debian: apt-get install chromium-headless-shell) or set HOLO_CHROMIUM.",
    );
    tally.skipped++;
    return;
  }
  const report = join(reports, "browser.json");
  rmSync(report, { force: true });
  const chosen = isThorough ? [] : ["--grep-invert", "@thorough"];
  const code = await run(tool("playwright"), ["test", "--reporter=list,json", ...chosen], {
    env: {
      HOLO_CHROMIUM: chromium,
      PLAYWRIGHT_JSON_OUTPUT_NAME: report,
      ...(isThorough ? { HOLO_E2E_THOROUGH: "1" } : {}),
    },
  });
  try {
    const { stats } = JSON.parse(readFileSync(report, "utf8"));
    tally.passed += stats.expected;
    // A test that passed only when run again is a failure until somebody knows why.
    tally.failed += stats.unexpected + stats.flaky;
    tally.skipped += stats.skipped;
    if (code !== 0 && stats.unexpected + stats.flaky === 0) tally.failed++;
  } catch {
    console.log(red("Playwright left no report"));
    tally.failed++;
  }
}

/** Each counts what it finds in a tally of its own. */
const steps = {
  check: (tally) => counted(tally, run("nice", [process.execPath, "scripts/check.mjs"])),
  async unit(tally) {
    const given = process.env.HOLO_TEST_POSTGRES_URL;
    const oracle = given === undefined ? await startOracle() : undefined;
    const url = given ?? oracle?.url;
    if (url === undefined) console.log("No PostgreSQL here: differential tests are skipped.");
    try {
      const env = url === undefined ? {} : { HOLO_TEST_POSTGRES_URL: url };
      await vitest(tally, "unit", ["unit", "unit-stores", "unit-nodes", "unit-isolated"], { env });
    } finally {
      oracle?.stop();
    }
  },
  async simulation(tally) {
    const words = ["run", "--silent", "sim", "--", "--seeds", seeds];
    if (!isThorough) words.push("--past", "5");
    await Promise.all([
      vitest(tally, "simulation", ["simulated"], { isNice: true }),
      counted(tally, run("nice", ["npm", ...words])),
    ]);
  },
  build: (tally) =>
    counted(tally, run(tool("turbo"), ["run", "build", "--output-logs=errors-only"])),
  compat,
  process: (tally) => vitest(tally, "process", ["process"]),
  package: (tally) => vitest(tally, "package", ["package"]),
  nemesis,
  browser,
};

/**
 * Each stage is a list of lanes that run side by side. The checks take what unit tests leave while they wait. The simulation has a time of its own, so it can take what the build and real
 * processes leave. Browser tests watch time pass on real nodes, and get the machine to themselves.
 */
const stages = [
  [["check"], ["unit"]],
  [["simulation"], ["build", "compat", "nemesis", "process"]],
  [["package"]],
  [["browser"]],
];

const totals = { passed: 0, failed: 0, skipped: 0 };

async function take(name) {
  const stepStartedAtMs = Date.now();
  const tally = { passed: 0, failed: 0, skipped: 0 };
  await steps[name](tally);
  for (const kind of Object.keys(totals)) totals[kind] += tally[kind];
  const result = tally.failed > 0 ? red("FAILED") : green("ok");
  console.log(`${result} ${name} ${dim(seconds(stepStartedAtMs))}`);
}

const isWanted = (name) =>
  named.length === 0 ? isThorough || name !== "package" : named.includes(name);
// Both mostly wait for downloads.
const [chromium] = await Promise.all([
  isWanted("browser") ? findChromium() : undefined,
  installPackages(),
]);
// Node.js reads these certificates at every start, which triples the time of a bare one. Tests start hundreds of processes, and
// only the step "package" leaves the machine.
if (!isWanted("package")) delete process.env.NODE_EXTRA_CA_CERTS;
// Nor need each of them parse its program again.
process.env.NODE_COMPILE_CACHE ??= join(root, "node_modules/.cache/node");
mkdirSync(reports, { recursive: true });
const startedAtMs = Date.now();
for (const lanes of stages) {
  const wanted = lanes.flat().filter(isWanted);
  if (wanted.length === 0) continue;
  console.log(bold(`\n── ${wanted.join(", ")}`));
  await Promise.all(
    lanes.map(async (lane) => {
      for (const name of lane.filter(isWanted)) await take(name);
    }),
  );
}
console.log(`\n${dim(`in ${seconds(startedAtMs)}`)}`);
const skipped = totals.skipped > 0 ? `, ${totals.skipped} skipped` : "";
console.log(`${totals.passed} passed, ${totals.failed} failed${skipped}`);
process.exitCode = totals.failed === 0 && totals.passed > 0 ? 0 : 1;
