// The three-node cluster on this machine, behind start_cluster.sh, stop_cluster.sh and foreground.mjs.
import { spawn, spawnSync } from "node:child_process";
import {
  closeSync,
  existsSync,
  mkdirSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { get } from "node:http";
import { connect } from "node:net";
import { join, resolve } from "node:path";
import { find } from "../bin/launch.mjs";
import { startUnderAgent, stopAgent } from "./agent.mjs";
import { base, checkout, program, resumeCommand, startCommand, stopCommand } from "./home.mjs";

const startUsage = `Usage: ${startCommand} [--resume] [--replace N]

Starts three nodes in the background and waits until each is ready
and every range has its replicas.

  --resume     keep the data, start only the nodes that are down
  --replace N  as --resume, but node N's folder is set aside and the node comes back as a new,
               empty member: for a damaged folder, or one that was put back from an older copy
  --help       this text

Without either a cluster that runs is stopped and its data deleted first. A node that has lost its folder
comes back as a new member: its old number is taken out of the cluster.

Variables: CLUSTER_DIR (default .cluster), NODE{1,2,3}_{ID,PG_PORT,HEALTH_PORT,REDIS_PORT,GRPC_PORT},
HOLO_FUSION_PG_HOST, HOLO_FUSION_HEALTH_HOST, HOLO_FUSION_HOLOSTORE_GRPC_HOST,
HOLO_FUSION_HOLOSTORE_REDIS_HOST (default 127.0.0.1), HOLO_FUSION_READY_TIMEOUT_SEC (45),
HOLO_FUSION_CLEANUP=0 (keep the data), HOLO_FUSION_BUILD=1 (build first),
HOLO_FUSION_BIN (the program to run, without an agent), HOLO_FUSION_AGENTS=0 (no agents: no rolling upgrades),
NODE{1,2,3}_AGENT_PORT (default: 100 above the gRPC port). Every other HOLO_FUSION_* and HOLO_* variable reaches the nodes as it is.
`;

const stopUsage = `Usage: ${stopCommand} [--keep]

Ends the nodes that ${startCommand} started (SIGTERM, after 15 s SIGKILL) and deletes their data.

  --keep   leave data and logs
  --help   this text
`;

const env = process.env;
const folder = join(resolve(base, env.CLUSTER_DIR ?? ".cluster"), "holo_fusion");
const host = {
  pg: env.HOLO_FUSION_PG_HOST ?? "127.0.0.1",
  health: env.HOLO_FUSION_HEALTH_HOST ?? "127.0.0.1",
  grpc: env.HOLO_FUSION_HOLOSTORE_GRPC_HOST ?? "127.0.0.1",
  redis: env.HOLO_FUSION_HOLOSTORE_REDIS_HOST ?? "127.0.0.1",
};

function portOf(node, kind, standard) {
  const name = `NODE${node}_${kind}_PORT`;
  const text = env[name] ?? String(standard);
  const port = Number(text);
  if (!Number.isInteger(port) || port < 1 || port > 65_535) {
    throw new Error(`${name} is ${JSON.stringify(text)}; a port is a number from 1 to 65535`);
  }
  return port;
}

/**
 * What the node itself says of its folder: whose it is, and of which cluster. Undefined while the folder
 * belongs to no cluster; an older release left no word, and its folder belongs to the node that is configured.
 */
function ownerOf(data, configuredId) {
  const label = join(data, "identity.json");
  if (!existsSync(label)) {
    return existsSync(join(data, "store.mdb")) ? configuredId : undefined;
  }
  const { nodeId, clusterId } = JSON.parse(readFileSync(label, "utf8"));
  return clusterId === undefined ? undefined : String(nodeId);
}

const nodes = () =>
  [1, 2, 3].map((node) => {
    const data = join(folder, `data/node${node}`);
    const configuredId = env[`NODE${node}_ID`] ?? String(node);
    const owner = ownerOf(data, configuredId);
    const grpcPort = portOf(node, "GRPC", 15_050 + node);
    return {
      node,
      id: owner ?? configuredId,
      isMember: owner !== undefined,
      pgPort: portOf(node, "PG", 55_431 + node),
      healthPort: portOf(node, "HEALTH", 18_080 + node),
      grpcPort,
      grpcAddress: `${host.grpc}:${grpcPort}`,
      redisPort: portOf(node, "REDIS", 16_378 + node),
      pidFile: join(folder, `pids/node${node}.pid`),
      log: join(folder, `logs/node${node}.log`),
      data,
      agentFolder: join(folder, `agents/node${node}`),
      agentPort: portOf(node, "AGENT", grpcPort + (grpcPort > 65_435 ? -100 : 100)),
    };
  });

const sleep = (ms) =>
  new Promise((done) => {
    setTimeout(done, ms);
  });

/**
 * The process of a node: the one that its pid file names, or that holds its data folder, when somebody else has started it.
 * The number may have been given to another process since.
 */
function runningPid(node) {
  return [node.pidFile, join(node.data, "process.lock")]
    .map((file) => (existsSync(file) ? Number.parseInt(readFileSync(file, "utf8"), 10) : NaN))
    .find((pid) => pid > 0 && isProcessOf(node, pid));
}

function isProcessOf(node, pid) {
  try {
    process.kill(pid, 0);
    return (
      !existsSync("/proc/self/environ") ||
      readFileSync(`/proc/${pid}/environ`, "utf8")
        .split("\0")
        .includes(`HOLO_FUSION_HOLOSTORE_DATA_DIR=${node.data}`)
    );
  } catch {
    // No such process, or it ended while we looked.
    return false;
  }
}

function isListening(address, port) {
  return new Promise((done) => {
    const socket = connect({ host: address, port });
    const end = (answer) => {
      socket.destroy();
      done(answer);
    };
    socket.once("connect", () => end(true));
    socket.once("error", () => end(false));
    socket.setTimeout(500, () => end(false));
  });
}

/** A process that ends gives its ports back a moment after it seems to be gone. */
async function isTaken(address, port) {
  for (let attempt = 1; await isListening(address, port); attempt++) {
    if (attempt === 10) return true;
    await sleep(100);
  }
  return false;
}

async function refuseTakenPorts(starting) {
  for (const node of starting) {
    for (const [what, address, port] of [
      ["PG", host.pg, node.pgPort],
      ["HEALTH", host.health, node.healthPort],
      ["GRPC", host.grpc, node.grpcPort],
    ]) {
      if (await isTaken(address, port)) {
        throw new Error(
          `port ${port} is in use, so node ${node.node} cannot start; free it or set NODE${node.node}_${what}_PORT`,
        );
      }
    }
  }
}

/** Only the first node of a cluster that has no data anywhere makes one; every other node joins or goes on. */
async function startNode(node, all, isFounder) {
  mkdirSync(node.data, { recursive: true, mode: 0o700 });
  const environment = environmentOf(node, all, isFounder);
  // One that has outlived its node.
  await stopAgent(node.agentFolder);
  if (env.HOLO_FUSION_BIN !== undefined || env.HOLO_FUSION_AGENTS === "0") {
    return startAlone(node, environment);
  }
  if (await isTaken(host.grpc, node.agentPort)) {
    console.log(
      `port ${node.agentPort} is in use, so node ${node.node} runs without an agent and takes no upgrades; NODE${node.node}_AGENT_PORT chooses another`,
    );
    return startAlone(node, environment);
  }
  const agentAddress = `${host.grpc}:${node.agentPort}`;
  return startUnderAgent({ ...node, agentAddress }, environment);
}

function environmentOf(node, all, isFounder) {
  const others = all.filter((other) => other !== node);
  return {
    // The three nodes and their agents share one, since they run the same programs.
    NODE_COMPILE_CACHE: join(folder, "code-cache"),
    ...env,
    HOLO_FUSION_NODE_ID: node.id,
    HOLO_FUSION_PG_HOST: host.pg,
    HOLO_FUSION_PG_PORT: String(node.pgPort),
    HOLO_FUSION_HEALTH_ADDR: `${host.health}:${node.healthPort}`,
    HOLO_FUSION_HOLOSTORE_GRPC_ADDR: `${host.grpc}:${node.grpcPort}`,
    // The Redis listener is off unless somebody asks for it.
    ...(env[`NODE${node.node}_REDIS_PORT`] === undefined
      ? {}
      : { HOLO_FUSION_HOLOSTORE_REDIS_ADDR: `${host.redis}:${node.redisPort}` }),
    HOLO_FUSION_HOLOSTORE_DATA_DIR: node.data,
    HOLO_FUSION_START_COMMAND: env.HOLO_FUSION_START_COMMAND ?? resumeCommand(env),
    ...(isFounder
      ? { HOLO_FUSION_BOOTSTRAP: "true" }
      : {
          HOLO_FUSION_BOOTSTRAP: "false",
          HOLO_FUSION_JOIN_ADDR: others.map(({ grpcAddress }) => grpcAddress).join(","),
          // The data may be a copy from elsewhere, or the ports others than last time.
          HOLO_FUSION_PEERS: others
            .filter(({ isMember }) => isMember)
            .map(({ id, grpcAddress }) => `${id}=${grpcAddress}`)
            .join(","),
        }),
  };
}

function startAlone(node, environment) {
  const output = openSync(node.log, "a");
  const binary = env.HOLO_FUSION_BIN ?? program("holo-fusion");
  const isScript = /\.m?js$/.test(binary);
  const child = spawn(isScript ? process.execPath : binary, isScript ? [binary] : [], {
    cwd: base,
    detached: true,
    stdio: ["ignore", output, output],
    env: environment,
  });
  closeSync(output);
  const state = { ended: undefined };
  child.on("error", (error) => {
    state.ended = error.message;
  });
  child.on("exit", (code, signal) => {
    state.ended = signal === null ? `exit code ${code}` : `signal ${signal}`;
  });
  if (child.pid !== undefined) writeFileSync(node.pidFile, String(child.pid));
  child.unref();
  return state;
}

const lastLines = (path, count) =>
  existsSync(path) ? readFileSync(path, "utf8").trimEnd().split("\n").slice(-count).join("\n") : "";

/** Undefined without an answer. `fetch` would take as much processor time as a node needs to start. */
function askHealth(node, path) {
  return new Promise((done) => {
    const fail = () => done(undefined);
    const request = get(`http://${host.health}:${node.healthPort}${path}`, (response) => {
      let text = "";
      response.setEncoding("utf8").on("data", (part) => (text += part));
      response.on("end", () => done({ status: response.statusCode, text })).on("error", fail);
    });
    request.on("error", fail).on("timeout", () => request.destroy());
  });
}

/** Returns what the node is then: a drained one serves, and stays out of traffic until it is undrained. */
async function waitUntilReady(node, state, deadlineMs) {
  for (;;) {
    if (state?.ended !== undefined) {
      const wayOn = node.isMember
        ? `\nThe other nodes go on. If its folder cannot be used any more, let it come back as a new, empty member: ${startCommand} --replace ${node.node}`
        : "";
      throw new Error(
        `node ${node.node} ended with ${state.ended}:\n${lastLines(node.log, 5)}\nits log: ${node.log}${wayOn}`,
      );
    }
    const ready = await askHealth(node, "/ready");
    if (ready?.status === 200) return "ready";
    const said = (ready && (await askHealth(node, "/state")))?.text ?? "no answer";
    if (said.startsWith("state=Degraded\ndetail=drain:")) return "drained";
    // It serves reads, and the DELETE that makes room.
    if (said.startsWith("state=Degraded\ndetail=disk space:") && node.isMember) return "disk full";
    if (Date.now() > deadlineMs) {
      throw new Error(
        `node ${node.node} is not ready in time: ${said.trim()}; its log: ${node.log}`,
      );
    }
    await sleep(50);
  }
}

function holoctl(node, words) {
  const command = [program("holoctl"), "--target", node.grpcAddress, ...words];
  return spawnSync(process.execPath, command, {
    encoding: "utf8",
    // A thousand ranges take about a megabyte.
    maxBuffer: 256 * 1024 * 1024,
  });
}

/** What `holoctl topology` says, asked of one node; undefined when it does not answer. */
function topologyAsSeenBy(node) {
  const asked = holoctl(node, ["--json", "topology"]);
  return asked.status === 0 ? JSON.parse(asked.stdout) : undefined;
}

/** Nothing failed: it only takes longer than the caller would wait. */
class StillReplicating extends Error {}

/**
 * A node is ready as soon as it can serve; a new cluster survives the loss of a node only once every
 * range has its replicas. A script that kills one right away should find that it does.
 */
async function waitUntilReplicated(node, deadlineMs) {
  for (;;) {
    const topology = topologyAsSeenBy(node);
    // How many replicas are enough may differ from table to table.
    const isReplicated = topology?.ranges.every(
      ({ replicas, problems }) =>
        !problems.includes("underReplicated") &&
        replicas.every(({ role, reported }) => role === "voter" && reported),
    );
    if (isReplicated === true) return;
    if (Date.now() > deadlineMs) {
      throw new StillReplicating(
        `the nodes run and serve, but not every range has its replicas yet; see holoctl --target ${node.grpcAddress} topology`,
      );
    }
    await sleep(100);
  }
}

async function stopNodes(all = nodes()) {
  const running = all
    .map((node) => ({ node, pid: runningPid(node) }))
    .filter(({ pid }) => pid !== undefined);
  for (const { pid } of running) process.kill(pid, "SIGTERM");
  const deadlineMs = Date.now() + 15_000;
  for (const { node, pid } of running) {
    while (runningPid(node) !== undefined) {
      if (Date.now() > deadlineMs) {
        console.log(`node ${node.node} (pid ${pid}) did not end on SIGTERM; killed`);
        process.kill(pid, "SIGKILL");
        await sleep(100);
        break;
      }
      await sleep(50);
    }
    rmSync(node.pidFile, { force: true });
  }
  await Promise.all(all.map(({ agentFolder }) => stopAgent(agentFolder)));
  return running.length;
}

/** Deletes what the cluster wrote, and nothing else that may lie in CLUSTER_DIR. */
function deleteFiles() {
  for (const part of ["data", "logs", "pids", "agents", "code-cache"]) {
    rmSync(join(folder, part), { recursive: true, force: true });
  }
}

/** Starts these nodes and waits until each is ready. Returns what they are then, in the same order. */
async function bringUp(wanted, all, { founder, deadlineMs }) {
  const starting = [];
  for (const node of wanted) {
    const pid = runningPid(node);
    if (pid === undefined) starting.push(node);
    else writeFileSync(node.pidFile, String(pid));
  }
  await refuseTakenPorts(starting);
  const states = new Map(
    await Promise.all(
      starting.map(async (node) => [node, await startNode(node, all, node === founder)]),
    ),
  );
  return Promise.all(wanted.map((node) => waitUntilReady(node, states.get(node), deadlineMs)));
}

/** A member that has lost its folder comes back as a new one: a number that was used never gets an empty folder. */
function renumber(node, helper) {
  const known = topologyAsSeenBy(helper)?.nodes.map(({ nodeId }) => nodeId) ?? [];
  if (!known.includes(Number(node.id))) return;
  const id = String(Math.max(...known) + 1);
  console.log(`node ${node.id} has lost its folder; its place is taken by a new node ${id}`);
  node.id = id;
}

/** Members whose place on this machine a new one has taken, now or in a start that was cut short. */
function takeOutReplaced(all) {
  const isOurs = (nodeId) => all.some(({ id }) => Number(id) === nodeId);
  const replaced = (topologyAsSeenBy(all[0])?.nodes ?? []).filter(
    ({ nodeId, grpcAddress, membership, liveness }) =>
      membership !== "removed" &&
      liveness !== "live" &&
      !isOurs(nodeId) &&
      all.some((node) => node.grpcAddress === grpcAddress),
  );
  for (const { nodeId } of replaced) {
    const command = ["decommission", "--node-id", String(nodeId), "--yes", "--wait"];
    const asked = holoctl(all[0], [...command, "--reason", "its folder was lost or set aside"]);
    if (asked.status !== 0) {
      throw new Error(
        `node ${nodeId} could not be taken out of the cluster:\n${asked.stdout}${asked.stderr}\nTry again: holoctl --target ${all[0].grpcAddress} ${command.join(" ")}`,
      );
    }
    console.log(`node ${nodeId} is taken out of the cluster`);
  }
}

/** The folder stays beside the others, for whoever wants to look into it. */
async function setAside(node) {
  await stopNodes([node]);
  if (!existsSync(node.data)) return;
  const aside = `${node.data}.aside-${new Date().toISOString().replaceAll(/[:.]/g, "-")}`;
  renameSync(node.data, aside);
  console.log(`the folder of node ${node.id} is set aside: ${aside}`);
}

function build() {
  const built = spawnSync(
    join(checkout, "node_modules/.bin/turbo"),
    ["run", "build", "--output-logs=errors-only"],
    { cwd: checkout, stdio: "inherit", env: { ...env, TURBO_TELEMETRY_DISABLED: "1" } },
  );
  if (built.status !== 0) throw new Error(`the build ended with exit code ${built.status}`);
}

async function start(args) {
  if (env.HOLO_FUSION_BUILD === "1" && checkout !== undefined) build();
  // Ends here, before anything is stopped or deleted, when there is no build.
  if (env.HOLO_FUSION_BIN === undefined) find("dist/holo-fusion.mjs");
  const timeoutSec = Number(env.HOLO_FUSION_READY_TIMEOUT_SEC ?? "45");
  if (!(timeoutSec > 0)) throw new Error("HOLO_FUSION_READY_TIMEOUT_SEC must be a positive number");
  const replaceAt = args.indexOf("--replace");
  const resume = replaceAt !== -1 || args.includes("--resume") || env.HOLO_FUSION_CLEANUP === "0";
  if (!resume) {
    await stopNodes();
    deleteFiles();
  }
  for (const part of ["data", "logs", "pids"]) mkdirSync(join(folder, part), { recursive: true });
  if (replaceAt !== -1) await setAside(nodes()[Number(args[replaceAt + 1]) - 1]);

  const all = nodes();
  const wasRunning = new Set(all.filter((node) => runningPid(node) !== undefined));
  const isNew = wasRunning.size === 0 && all.every(({ isMember }) => !isMember);
  const lost = all.filter((node) => !isNew && !node.isMember && !wasRunning.has(node));
  const kept = all.filter((node) => !lost.includes(node));
  const inTime = () => Date.now() + timeoutSec * 1000;
  const health = new Map();
  const bring = async (wanted) => {
    const options = { founder: isNew ? all[0] : undefined, deadlineMs: inTime() };
    const states = await bringUp(wanted, all, options);
    wanted.forEach((node, at) => health.set(node, states[at]));
  };
  try {
    await bring(kept);
    for (const node of lost) {
      renumber(node, kept[0]);
      await bring([node]);
    }
    if (!isNew) takeOutReplaced(all);
    await waitUntilReplicated(all[0], inTime());
  } catch (error) {
    // A failed first start leaves nothing behind. Nodes that have data may be serving it already.
    if (isNew && !(error instanceof StillReplicating)) {
      await stopNodes(all.filter((node) => !wasRunning.has(node)));
    }
    throw error;
  }

  for (const node of all) {
    console.log(
      `node ${node.id}  ${health.get(node)}  PG ${host.pg}:${node.pgPort}  health ${host.health}:${node.healthPort}  gRPC ${node.grpcAddress}`,
    );
  }
  console.log(
    `psql "host=${host.pg} port=${all[0].pgPort} user=datafusion dbname=datafusion sslmode=disable"`,
  );
}

async function stop(args) {
  const count = await stopNodes();
  if (!args.includes("--keep")) deleteFiles();
  console.log(
    count === 0 ? "no node was running" : `${count} node${count === 1 ? "" : "s"} stopped`,
  );
}

const [command, ...args] = process.argv.slice(2);
// To stop deletes the data, so it is no default.
if (command !== "start" && command !== "stop") {
  process.stderr.write(`${startUsage}\n${stopUsage}`);
  process.exit(2);
}
const { usage, options, act } =
  command === "start"
    ? { usage: startUsage, options: ["--resume", "--replace"], act: start }
    : { usage: stopUsage, options: ["--keep"], act: stop };
const name = checkout === undefined ? `holo-fusion demo ${command}` : `${command}_cluster.sh`;
const unknown = args.find((arg, at) => {
  if (arg === "--replace" && options.includes(arg)) return !/^[123]$/.test(args[at + 1] ?? "");
  return !options.includes(arg) && arg !== "--help" && args[at - 1] !== "--replace";
});
if (args.includes("--help")) {
  process.stdout.write(usage);
} else if (unknown !== undefined) {
  process.stderr.write(
    `${name}: ${unknown === "--replace" && command === "start" ? "--replace needs the place of a node: 1, 2 or 3" : `no such option: ${unknown}`}\n${usage}`,
  );
  process.exitCode = 2;
} else {
  try {
    await act(args);
  } catch (error) {
    process.stderr.write(`${name}: ${error.message}\n`);
    process.exitCode = 1;
  }
}
// The nodes go on without us.
process.exit();
