import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import pg from "pg";
import { describe, expect, onTestFinished, test } from "vitest";

// Only a real process has limits of open files and addresses, and a standard error that can fail.

const program = fileURLToPath(
  new URL("../../../../../apps/node/bin/holo-fusion.mjs", import.meta.url),
);
const host = "127.0.0.1";
const ports = { sql: 28_501, health: 28_502, grpc: 28_503 } as const;

/** `setUp` runs in the shell that becomes the node. Returns its data folder. */
async function startNode(setUp: string): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), "holo-scarce-"));
  const node = spawn("/bin/sh", ["-c", `${setUp}; exec "$0" "$1"`, process.execPath, program], {
    stdio: "ignore",
    env: {
      HOLO_FUSION_BOOTSTRAP: "true",
      HOLO_FUSION_HOLOSTORE_DATA_DIR: folder,
      HOLO_FUSION_PG_PORT: String(ports.sql),
      HOLO_FUSION_HEALTH_ADDR: `${host}:${ports.health}`,
      HOLO_FUSION_HOLOSTORE_GRPC_ADDR: `${host}:${ports.grpc}`,
    },
  });
  const exit = once(node, "exit");
  onTestFinished(async () => {
    node.kill("SIGKILL");
    await exit;
    rmSync(folder, { recursive: true });
  });
  await expect.poll(() => answers("/ready"), { timeout: 40_000 }).toBe(true);
  return folder;
}

function answers(path: string): Promise<boolean> {
  return fetch(`http://${host}:${ports.health}${path}`).then(
    ({ ok }) => ok,
    () => false,
  );
}

async function openSession(): Promise<pg.Client> {
  const client = new pg.Client({ host, port: ports.sql, user: "datafusion" });
  await client.connect();
  onTestFinished(() => client.end());
  return client;
}

async function leakSockets(port: number, count: number): Promise<void> {
  for (let opened = 0; opened < count; opened++) {
    const socket = connect(port, host).on("error", () => {});
    onTestFinished(() => void socket.destroy());
    await once(socket.resume(), "connect");
  }
}

/** Enough for new segments of the log. */
async function expectWrites(client: pg.Client): Promise<void> {
  const text = "CREATE TABLE t AS SELECT repeat('x', 10000) FROM generate_series(1, 4000)";
  expect((await client.query(text)).rowCount).toBe(4_000);
}

describe.runIf(existsSync("/proc/self/limits"))("a node goes on", { timeout: 90_000 }, () => {
  test("when its log lies on a full disk", async () => {
    await startNode("exec 2>/dev/full");
    await expectWrites(await openSession());
  });

  test("when it may have fewer addresses than it would map for its store", async () => {
    await startNode(`ulimit -v ${48 * 2 ** 20}`);
    await expectWrites(await openSession());
  });

  test("when a segment of its write-ahead log is removed, and says so", async () => {
    rmSync(join(await startNode(":"), "wal/0000000001.wal"));
    const state = async () => (await fetch(`http://${host}:${ports.health}/state`)).text();
    await expect.poll(state, { timeout: 40_000 }).toContain("wal/0000000001.wal was removed");
    expect((await (await openSession()).query("SELECT 1 one")).rows).toEqual([{ one: 1 }]);
  });

  test("when clients leave more sockets open than it may have files", async () => {
    await startNode("ulimit -n 450");
    const client = await openSession();
    await leakSockets(ports.health, 500);
    expect(await answers("/live")).toBe(true);
    await leakSockets(ports.grpc, 500);
    await leakSockets(ports.sql, 500);
    await expectWrites(client);
  });

  test("when it may have fewer files than sessions, and refuses those with 53300", async () => {
    await startNode("ulimit -n 256");
    const client = await openSession();
    for (let count = 1; count < 64; count++) await openSession();
    await expect(openSession()).rejects.toMatchObject({ code: "53300" });
    await expectWrites(client);
  });
});
