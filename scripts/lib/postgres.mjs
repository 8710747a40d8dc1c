import { spawnSync } from "node:child_process";
import { randomInt } from "node:crypto";
import { appendFileSync, chmodSync, mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { findPostgres } from "./debian.mjs";

/** Below the ports that systems give to outgoing connections: nobody takes it before PostgreSQL does. */
function freePort() {
  const port = randomInt(30_000, 31_000);
  return new Promise((resolve) => {
    const server = createServer();
    server.on("error", () => resolve(freePort()));
    server.listen(port, "127.0.0.1", () => {
      server.close(() => resolve(port));
    });
  });
}

/** Runs one of PostgreSQL's programs, as the user postgres when we are root: it refuses root. */
function runAsPostgres(program, args) {
  const isRoot = process.getuid?.() === 0;
  const command = isRoot ? "runuser" : program;
  const given = isRoot ? ["-u", "postgres", "--", program, ...args] : args;
  const done = spawnSync(command, given, { encoding: "utf8", stdio: ["ignore", "ignore", "pipe"] });
  if (done.status !== 0)
    throw new Error(`${program} failed: ${done.stderr ?? done.error?.message}`);
}

/**
 * Starts a throw-away PostgreSQL on loopback. Undefined when there is no PostgreSQL here. With standbys, which take the ports
 * behind its own, a commit waits for one of them.
 *
 * @param {{ port: number, settings: Readonly<Record<string, string>>, standbyCount?: number }} options
 */
export async function startPostgresServer({ port, settings, standbyCount = 0 }) {
  const bin = await findPostgres();
  if (bin === undefined) return undefined;
  const folder = mkdtempSync(join(tmpdir(), "holo-postgres-"));
  if (process.getuid?.() === 0) {
    spawnSync("chown", ["postgres", folder]);
    chmodSync(folder, 0o755);
  }
  const run = (program, ...args) => runAsPostgres(join(bin, program), args);
  const started = [];
  const start = (data, ownPort) => {
    run("pg_ctl", "-w", "-D", data, "-l", `${data}.log`, "-o", `-p ${ownPort}`, "start");
    started.push(data);
  };
  const stop = () => {
    try {
      for (const data of started.splice(0))
        run("pg_ctl", "-w", "-D", data, "-m", "immediate", "stop");
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  };
  const lines = Object.entries({
    listen_addresses: "127.0.0.1",
    unix_socket_directories: folder,
    synchronous_standby_names: standbyCount > 0 ? "ANY 1 (*)" : "",
    ...settings,
  }).map(([name, value]) => `${name} = '${value}'\n`);
  const url = `postgresql://postgres@127.0.0.1:${port}/postgres`;
  try {
    const primary = join(folder, "primary");
    run("initdb", "-D", primary, "-U", "postgres", "-A", "trust", "--locale=C.UTF-8", "-E", "UTF8");
    appendFileSync(join(primary, "postgresql.conf"), lines.join(""));
    start(primary, port);
    for (let number = 1; number <= standbyCount; number++) {
      const standby = join(folder, `standby${number}`);
      run("pg_basebackup", "-d", url, "-D", standby, "--write-recovery-conf", "--checkpoint=fast");
      start(standby, port + number);
    }
  } catch (error) {
    stop();
    throw error;
  }
  return { url, stop };
}

/** For the differential tests. Without a PostgreSQL, they say that they were skipped. */
export async function startOracle() {
  // Autovacuum would change plans and the order of the catalog's rows, and with them answers, at moments of its own.
  const settings = { fsync: "off", jit: "off", autovacuum: "off" };
  return startPostgresServer({ port: await freePort(), settings });
}
