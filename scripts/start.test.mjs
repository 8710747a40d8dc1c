import { spawn } from "node:child_process";
import { once } from "node:events";
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, expect, test } from "vitest";
import { root } from "./lib/run.mjs";

const folder = mkdtempSync(join(tmpdir(), "holo-start-test-"));

/** Stands for a node: never ready, and writes down that it runs and that it was asked to end. */
const node = `
import { appendFileSync } from "node:fs";
const tell = (what) => appendFileSync(${JSON.stringify(join(folder, "told"))}, what + " " + process.pid + "\\n");
process.on("SIGTERM", () => {
  tell("ended");
  process.exit();
});
setInterval(() => {}, 1_000);
tell("runs");
`;

afterAll(() => {
  rmSync(folder, { recursive: true, force: true });
});

/** Ports that nobody uses, for nodes that never listen. */
async function freePorts() {
  const names = [1, 2, 3].flatMap((node) =>
    ["PG", "HEALTH", "GRPC"].map((kind) => `NODE${node}_${kind}_PORT`),
  );
  const servers = names.map(() => createServer().listen(0, "127.0.0.1"));
  await Promise.all(servers.map((server) => once(server, "listening")));
  const ports = servers.map((server) => String(server.address().port));
  await Promise.all(servers.map((server) => once(server.close(), "close")));
  return Object.fromEntries(names.map((name, at) => [name, ports[at]]));
}

/** Numbers of the processes that have told so. */
function told(what) {
  const path = join(folder, "told");
  const lines = existsSync(path) ? readFileSync(path, "utf8").trim().split("\n") : [];
  return lines
    .flatMap((line) => (line.startsWith(what) ? [Number(line.split(" ")[1])] : []))
    .sort((one, other) => one - other);
}

test("without a build it says what to run, and leaves everything as it is", async () => {
  const copy = join(folder, "copy");
  for (const part of ["bin", "demo"]) {
    cpSync(join(root, "apps/node", part), join(copy, "apps/node", part), { recursive: true });
  }
  const data = join(copy, ".cluster/holo_fusion/data");
  mkdirSync(data, { recursive: true });
  const start = spawn(process.execPath, [join(copy, "apps/node/demo/cluster.mjs"), "start"], {
    stdio: ["ignore", "ignore", "pipe"],
  });
  const [said, [code]] = await Promise.all([text(start.stderr), once(start, "exit")]);
  expect(said).toMatch(/^\S+holo-fusion\.mjs is missing; run npm run build\n$/);
  expect(code).toBe(1);
  expect(existsSync(data)).toBe(true);
});

test.each([[[]], [["--help"]], [["status"]]])(
  "the command %j is not taken for stop",
  async (args) => {
    const cluster = mkdtempSync(join(folder, "cluster-"));
    const data = join(cluster, "holo_fusion/data");
    mkdirSync(data, { recursive: true });
    const command = spawn(process.execPath, [join(root, "apps/node/demo/cluster.mjs"), ...args], {
      env: { ...process.env, ...(await freePorts()), CLUSTER_DIR: cluster },
      stdio: ["ignore", "ignore", "pipe"],
    });
    const [said, [code]] = await Promise.all([text(command.stderr), once(command, "exit")]);
    expect(existsSync(data)).toBe(true);
    expect(said).toContain("CLUSTER_DIR");
    expect(code).toBe(2);
  },
);

test.each([
  ["one Ctrl-C", false],
  ["Ctrl-C again and again", true],
])("nodes that are still starting end with their command after %s", async (_, isRepeated) => {
  writeFileSync(join(folder, "node.mjs"), node);
  rmSync(join(folder, "told"), { force: true });
  const env = { ...process.env, ...(await freePorts()), CLUSTER_DIR: folder };
  // Held as by a node that is just ending: gone once somebody has seen it.
  const holder = createServer((socket) => {
    socket.destroy();
    holder.close();
  }).listen(Number(env.NODE1_PG_PORT), "127.0.0.1");
  await once(holder, "listening");
  const demo = spawn(process.execPath, ["apps/node/demo/demo.mjs", "demo", "--no-console"], {
    cwd: root,
    env: { ...env, HOLO_FUSION_BIN: join(folder, "node.mjs") },
    stdio: "ignore",
    // A terminal signals a whole group of processes.
    detached: true,
  });
  const ended = once(demo, "exit");
  try {
    while (told("runs").length < 3) {
      expect(demo.exitCode).toBe(null);
      await sleep(20);
    }
    demo.kill("SIGINT");
    while (isRepeated && demo.exitCode === null && demo.signalCode === null) {
      process.kill(-Number(demo.pid), "SIGINT");
      // So often that one is likely to meet the command that stops the nodes just as it is made.
      await sleep(1);
    }
    expect(await ended).toEqual([0, null]);
    expect(told("ended")).toEqual(told("runs"));
  } finally {
    const left = told("runs").filter((pid) => !told("ended").includes(pid));
    for (const pid of left) process.kill(pid, "SIGKILL");
  }
});
