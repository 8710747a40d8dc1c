// npm run compat: runs suites of SQL statements with PostgreSQL's answers, and tells how many are answered the same.
import { spawn } from "node:child_process";
import {
  cpSync,
  existsSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { compatReport, withSection } from "./lib/compat-report.mjs";
import { dim, red, root, run } from "./lib/run.mjs";

const usage = `Usage: npm run compat -- [--suites FOLDER] [--only SUITE]... [--write] [--enforce] [--port N]

Runs suites of SQL statements on a node of its own and prints how many get PostgreSQL's answer. Suites are other
projects' tests and not part of this repository. Their folder has a runner (runner/run.mjs), the list of their files
(portable-dev.list), and what PostgreSQL itself does not pass (skips-dev.txt, errcodes-dev.json).

  --suites FOLDER  default: HOLO_SQL_SUITES, or ../shared/suites
  --only SUITE     crdb, crdb-rec, duckdb, duckdb-rec, datafusion or pgregress; several times for several
  --write          puts the result into docs/sql/compatibility.md
  --enforce        exit code 1 if a suite has less than 85 % of its answers right; pgregress: 55 %
  --port N         the node listens on N, N + 10 and N + 20 (default 28801)
`;

const suites = ["pgregress", "crdb", "crdb-rec", "duckdb", "duckdb-rec", "datafusion"];
const readyMsMax = 30_000;

const { values } = parseArgs({
  options: {
    suites: { type: "string", default: process.env.HOLO_SQL_SUITES ?? "../shared/suites" },
    only: { type: "string", multiple: true, default: suites },
    write: { type: "boolean", default: false },
    enforce: { type: "boolean", default: false },
    port: { type: "string", default: "28801" },
    help: { type: "boolean", default: false },
  },
});
const port = Number(values.port);
const ports = { pg: port, health: port + 10, grpc: port + 20 };
const url = `postgresql://datafusion@127.0.0.1:${ports.pg}/datafusion`;
const folder = resolve(root, values.suites);
const program = join(root, "apps/node/dist/holo-fusion.mjs");
const unknown = values.only.find((name) => !suites.includes(name));
const problem =
  unknown !== undefined
    ? `there is no suite ${unknown}`
    : !(Number.isInteger(port) && port > 0 && port < 65_516)
      ? `--port must be a port's number, not "${values.port}"`
      : !existsSync(join(folder, "runner/run.mjs"))
        ? `${folder} has no runner/run.mjs`
        : existsSync(program)
          ? undefined
          : "the node is not built: npm run build";
if (values.help || problem !== undefined) {
  const text = values.help ? usage : `npm run compat: ${problem}\n\n${usage}`;
  process[values.help ? "stdout" : "stderr"].write(text);
  process.exit(values.help ? 0 : 2);
}

async function untilReady(node) {
  const untilMs = Date.now() + readyMsMax;
  while (Date.now() < untilMs && node.exitCode === null) {
    const answer = await fetch(`http://127.0.0.1:${ports.health}/ready`).catch(() => undefined);
    if (answer?.ok === true) return;
    await new Promise((wake) => setTimeout(wake, 200));
  }
  throw new Error("the node did not become ready");
}

async function runSuite(suite, scratch) {
  const report = join(scratch, `${suite}.json`);
  const startedAtMs = Date.now();
  await run(
    process.execPath,
    [
      join(scratch, "runner/run.mjs"),
      ...["--url", url, "--root", folder, "--suite", suite, "--fresh", "schema", "--quiet"],
      ...["--list", join(folder, "portable-dev.list"), "--skips", join(folder, "skips-dev.txt")],
      ...["--errcodes", join(folder, "errcodes-dev.json")],
      ...["--copy-dir", join(folder, "datafusion/data"), "--json", report, "--json-records"],
    ],
    { quiet: true },
  );
  const { files } = JSON.parse(readFileSync(report, "utf8"));
  const sum = (name) => files.reduce((total, file) => total + file[name], 0);
  console.log(dim(`${suite} ran for ${Math.round((Date.now() - startedAtMs) / 1_000)} s`));
  const failures = files.flatMap((file) => file.failures ?? []);
  return { suite, passed: sum("passed"), failed: sum("failed"), failures };
}

const scratch = mkdtempSync(join(tmpdir(), "holo-compat-"));
// The runner looks for PostgreSQL's driver beside itself.
cpSync(join(folder, "runner"), join(scratch, "runner"), { recursive: true });
symlinkSync(join(root, "node_modules"), join(scratch, "runner/node_modules"));
const node = spawn(
  process.execPath,
  [
    program,
    ...["--pg-port", String(ports.pg), "--health-addr", `127.0.0.1:${ports.health}`],
    ...["--grpc-addr", `127.0.0.1:${ports.grpc}`, "--data-dir", join(scratch, "data")],
    ...["--log-level", "error"],
  ],
  { stdio: ["ignore", "ignore", "inherit"] },
);
const ended = new Promise((resolveEnd) => node.on("exit", resolveEnd));
try {
  await untilReady(node);
  const results = [];
  for (const suite of suites) {
    if (values.only.includes(suite)) results.push(await runSuite(suite, scratch));
  }
  const { suites: shares, missing } = compatReport(results);
  console.log(`\n${shares}\n\n${missing}`);
  for (const { suite, passed, failed } of values.enforce ? results : []) {
    const shareMin = suite === "pgregress" ? 0.55 : 0.85;
    if (passed > 0 && passed >= shareMin * (passed + failed)) continue;
    console.log(red(`${suite} is below ${Math.round(shareMin * 100)} %`));
    process.exitCode = 1;
  }
  if (values.write) {
    const path = join(root, "docs/sql/compatibility.md");
    const page = withSection(readFileSync(path, "utf8"), "suites", shares);
    writeFileSync(path, withSection(page, "missing", missing));
  }
} finally {
  node.kill("SIGTERM");
  await ended;
  rmSync(scratch, { recursive: true, force: true });
}
