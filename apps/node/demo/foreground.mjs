// Three nodes and the console in the foreground, until Ctrl-C: `npm start` and `holo-fusion demo`.
import { spawn } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { get as getHttp } from "node:http";
import { get as getHttps } from "node:https";
import { join, resolve } from "node:path";
import { base, program, startCommand, stopCommand } from "./home.mjs";

const hasColour = process.stdout.isTTY && process.env.NO_COLOR === undefined;
const paint = (code, text) => (hasColour ? `\u001b[${code}m${text}\u001b[0m` : text);
const bold = (text) => paint("1", text);
const dim = (text) => paint("2", text);
const red = (text) => paint("31", text);

const clusterFolder = resolve(base, process.env.CLUSTER_DIR ?? ".cluster");
const consolePort = process.env.HOLO_CONSOLE_PORT ?? "18080";
const consoleHost = process.env.HOLO_CONSOLE_HOST || "127.0.0.1";
const consoleUrl = consoleUrlOf(consoleHost);
const port = (node, kind, first) => process.env[`NODE${node}_${kind}_PORT`] ?? String(first + node);

/** Where this machine reaches the console. */
function consoleUrlOf(host) {
  const own = { "0.0.0.0": "127.0.0.1", "::": "::1" }[host] ?? host;
  const scheme = process.env.HOLO_CONSOLE_HTTPS_CERT ? "https" : "http";
  return `${scheme}://${own.includes(":") ? `[${own}]` : own}:${consolePort}`;
}

/** Whether the process a pid file names is running. */
function isAlive(pidFile) {
  try {
    process.kill(Number(readFileSync(pidFile, "utf8")), 0);
    return true;
  } catch {
    return false;
  }
}

function startConsole() {
  const nodes = [1, 2, 3].map((node) => `127.0.0.1:${port(node, "GRPC", 15050)}`).join(",");
  return spawn(process.execPath, [program("holo-console")], {
    stdio: ["ignore", "ignore", "inherit"],
    env: {
      ...process.env,
      PORT: consolePort,
      HOLO_CONSOLE_HOST: consoleHost,
      HOLO_CONSOLE_NODES: process.env.HOLO_CONSOLE_NODES ?? nodes,
      HOLO_CONSOLE_DATA: process.env.HOLO_CONSOLE_DATA ?? join(clusterFolder, "console"),
    },
  });
}

/** The certificate is for others: this process asks one that it started. */
function answersWell(url) {
  const get = url.startsWith("https:") ? getHttps : getHttp;
  return new Promise((done) => {
    const question = get(url, { rejectUnauthorized: false, timeout: 5_000 }, (answer) => {
      answer.resume();
      done(answer.statusCode === 200);
    });
    question.on("timeout", () => question.destroy());
    question.on("error", () => done(false));
  });
}

async function consoleIsUp(child) {
  for (let tries = 0; tries < 150 && child.exitCode === null; tries++) {
    if (await answersWell(`${consoleUrl}/api/health`)) return true;
    await new Promise((done) => {
      setTimeout(done, 200);
    });
  }
  return false;
}

function endpoints(hasConsole) {
  const row = (cells) =>
    `  ${cells.map((cell, i) => cell.padEnd(i === 0 ? 9 : 24)).join("")}`.trimEnd();
  return [
    bold("HoloFusion is ready."),
    row(["", "PostgreSQL", "health", "gRPC"]),
    ...[1, 2, 3].map((node) =>
      row([
        `node ${node}`,
        `127.0.0.1:${port(node, "PG", 55431)}`,
        `http://127.0.0.1:${port(node, "HEALTH", 18080)}`,
        `127.0.0.1:${port(node, "GRPC", 15050)}`,
      ]),
    ),
    ...(hasConsole ? [`  console  ${process.env.HOLO_CONSOLE_URL || consoleUrl}`] : []),
    "",
    `  psql "host=127.0.0.1 port=${port(1, "PG", 55431)} user=datafusion dbname=datafusion sslmode=disable"`,
    `  npx holoctl --target 127.0.0.1:${port(1, "GRPC", 15050)} topology`,
    dim(`  data and logs: ${join(clusterFolder, "holo_fusion")}`),
    dim("  Ctrl-C stops everything; the data stays."),
  ].join("\n");
}

/** Runs one command of cluster.mjs. `ended` resolves to its exit code. */
function cluster(command, options) {
  const child = spawn(
    process.execPath,
    [join(import.meta.dirname, "cluster.mjs"), command, ...options],
    // A second Ctrl-C must not end the stop, which would leave the nodes running.
    { stdio: ["ignore", "inherit", "inherit"], detached: command === "stop" },
  );
  const ended = new Promise((done, fail) => {
    child.on("error", fail);
    child.on("exit", (code) => done(code ?? 1));
  });
  return { child, ended };
}

/** Resolves to the exit code. Until the command has a process group of its own, a Ctrl-C still ends it, before it has done anything. */
async function stopNodes() {
  for (;;) {
    const { child, ended } = cluster("stop", ["--keep"]);
    const code = await ended;
    if (child.signalCode !== "SIGINT") return code;
  }
}

/** Continues with the data of an earlier start unless that is to go. Ends the process. */
export async function runInForeground({ isFresh, hasConsole }) {
  const isResume = existsSync(join(clusterFolder, "holo_fusion/data")) && !isFresh;
  const start = cluster("start", isResume ? ["--resume"] : []);
  let consoleProcess;
  let isStopping = false;
  async function stop(code) {
    if (isStopping) return;
    isStopping = true;
    console.log("\nStopping");
    consoleProcess?.kill("SIGTERM");
    // Nodes run on without the command that starts them, and it must not start more of them meanwhile.
    start.child.kill("SIGTERM");
    await start.ended;
    const stopped = await stopNodes();
    process.exit(code === 0 ? stopped : code);
  }
  process.on("SIGINT", () => void stop(0));
  process.on("SIGTERM", () => void stop(0));

  const started = await start.ended;
  if (isStopping) return;
  if (started !== 0) {
    if (isResume) console.error(`Nodes that are up go on; ${stopCommand} --keep stops them.`);
    process.exit(started);
  }

  if (hasConsole) {
    consoleProcess = startConsole();
    consoleProcess.on("exit", (code) => {
      if (isStopping) return;
      console.error(red(`The console ended with exit code ${code}.`));
      void stop(1);
    });
    if (!(await consoleIsUp(consoleProcess))) {
      if (!isStopping) console.error(red(`The console does not answer on port ${consolePort}.`));
      await stop(1);
      return;
    }
  }
  console.log(endpoints(hasConsole));

  // A node that dies is told, not restarted: what it needs is somebody who reads its log. An upgrade stops nodes for
  // a few seconds.
  const reported = new Set();
  const secondsDown = [0, 0, 0, 0];
  setInterval(() => {
    for (const node of [1, 2, 3]) {
      const alive = isAlive(join(clusterFolder, `holo_fusion/pids/node${node}.pid`));
      secondsDown[node] = alive ? 0 : secondsDown[node] + 1;
      if (alive) {
        if (reported.delete(node)) console.log(`Node ${node} runs again.`);
      } else if (secondsDown[node] >= 5 && !reported.has(node) && !isStopping) {
        reported.add(node);
        const log = join(clusterFolder, `holo_fusion/logs/node${node}.log`);
        console.error(
          `${red(`Node ${node} has ended.`)} Its log: ${log}\n` +
            `  To start it again: ${startCommand} --resume`,
        );
      }
    }
  }, 1000);
}
