import { execFileSync } from "node:child_process";
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import pg from "pg";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { unreleased } from "#base/version.ts";
import { FileDisk } from "#runtime/real/file-disk.ts";
import { NodeSockets } from "#runtime/real/node-sockets.ts";
import { ProcessMeter } from "#runtime/real/process-meter.ts";
import { PromMetrics } from "#runtime/real/prom-metrics.ts";
import { realRuntime } from "#runtime/real/real-runtime.ts";
import { SimLog } from "#runtime/sim/sim-log.ts";
import { readConfig } from "./config.ts";
import { holoctl } from "./holoctl.ts";
import { startNode, type Node } from "./node.ts";
import { SecretFiles } from "./secret-files.ts";

const folder = mkdtempSync(join(tmpdir(), "holo-tls-test-"));
const path = (name: string): string => join(folder, name);
const logged: string[] = [];
const log = new SimLog(({ message }) => logged.push(message));
const metrics = new PromMetrics();
const passwords = new Map([["datafusion", "correct horse"]]);
let node: Node | undefined;

function openssl(...words: readonly string[]): void {
  execFileSync("openssl", words, { cwd: folder, stdio: "ignore" });
}

function hasOpenssl(): boolean {
  try {
    openssl("version");
    return true;
  } catch {
    return false;
  }
}

const mayRun = hasOpenssl();

beforeAll(async () => {
  if (!mayRun) return;
  const curve = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes"];
  openssl(
    "req",
    "-x509",
    ...curve,
    "-days",
    "2",
    "-subj",
    "/CN=ca",
    "-keyout",
    "ca.key",
    "-out",
    "ca.pem",
  );
  openssl("req", ...curve, "-subj", "/CN=node", "-keyout", "node.key", "-out", "node.csr");
  writeFileSync(path("names"), "subjectAltName=IP:127.0.0.1");
  openssl(
    ...["x509", "-req", "-in", "node.csr", "-CA", "ca.pem", "-CAkey", "ca.key", "-CAcreateserial"],
    ...["-days", "2", "-extfile", "names", "-out", "node.pem"],
  );
  const config = readConfig(
    [
      `--data-dir=${path("data")}`,
      ...["--pg-port=0", "--health-addr=127.0.0.1:0", "--grpc-addr=127.0.0.1:0"],
      `--tls-cert-file=${path("node.pem")}`,
      `--tls-key-file=${path("node.key")}`,
      `--tls-ca-file=${path("ca.pem")}`,
      `--pg-users-file=${path("users")}`,
    ],
    {},
  );
  const read = (name: string): string => readFileSync(path(name), "utf8");
  node = await startNode(
    config,
    {
      release: unreleased,
      runtime: realRuntime({ log, metrics }),
      disk: new FileDisk(config.dataFolder),
      sockets: new NodeSockets(),
      meter: new ProcessMeter(),
      lockDataFolder: () => () => {},
      tls: { certificatePem: read("node.pem"), keyPem: read("node.key"), caPem: read("ca.pem") },
      passwords,
    },
    new AbortController().signal,
  );
});

afterAll(async () => {
  await node?.stop();
  rmSync(folder, { recursive: true, force: true });
});

function client(password: string, ssl: boolean): pg.Client {
  const port = Number(node?.addresses.sql.split(":")[1]);
  return new pg.Client({
    ...{ host: "127.0.0.1", port, user: "datafusion", database: "datafusion", password },
    ssl: ssl ? { ca: readFileSync(path("ca.pem"), "utf8") } : false,
  });
}

test.skipIf(!mayRun)(
  "(needs openssl) SQL under TLS with SCRAM: the right password gets in, a wrong one 28P01",
  async () => {
    const good = client("correct horse", true);
    await good.connect();
    expect((await good.query("SELECT 2 AS two")).rows).toEqual([{ two: 2 }]);
    await good.end();
    await expect(client("battery", true).connect()).rejects.toMatchObject({ code: "28P01" });
    // Loopback may stay in the clear, but not without the password.
    await expect(client("", false).connect()).rejects.toThrow();
  },
);

test.skipIf(!mayRun)(
  "(needs openssl) a changed password takes the place of one that was used before",
  async () => {
    const signIn = async (password: string) => {
      const session = client(password, true);
      await session.connect();
      await session.end();
    };
    await signIn("correct horse");
    passwords.set("datafusion", "staple");
    onTestFinished(() => void passwords.set("datafusion", "correct horse"));
    await expect(signIn("correct horse")).rejects.toMatchObject({ code: "28P01" });
    await signIn("staple");
    passwords.clear();
    await expect(signIn("staple")).rejects.toMatchObject({ code: "28P01" });
  },
);

test.skipIf(!mayRun).each([
  [[], undefined],
  [["--advertise-host=db1.test"], expect.stringContaining("it is not for db1.test")],
])(
  "(needs openssl) the certificate is held against the host that others use: %j",
  async (flags, warning) => {
    const files = [
      `--tls-cert-file=${path("node.pem")}`,
      `--tls-key-file=${path("node.key")}`,
      `--tls-ca-file=${path("ca.pem")}`,
    ];
    const secrets = await SecretFiles.read(readConfig([...files, ...flags], {}));
    expect(await secrets.certificateWarning()).toEqual(warning);
  },
);

async function ask(target: string, ...flags: readonly string[]) {
  let shown = "";
  const code = await holoctl({
    arguments: ["state", "--timeout=3000", `--target=${target}`, ...flags],
    environment: {},
    isTerminal: false,
    writeOut: (text) => (shown += text),
    writeError: (text) => (shown += text),
  });
  return { code, shown };
}

test.skipIf(!mayRun)(
  "(needs openssl) the admin service answers who shows a certificate of the authority, and nobody else",
  async () => {
    const target = node?.addresses.grpc ?? "";
    const authority = `--ca=${path("ca.pem")}`;
    const known = await ask(
      target,
      authority,
      `--cert=${path("node.pem")}`,
      `--key=${path("node.key")}`,
    );
    expect(known.shown).toContain('"cluster_id"');
    expect(known.code).toBe(0);
    expect((await ask(target, authority)).code).toBe(1);
    expect((await ask(target)).code).toBe(1);
  },
);

test.skipIf(!mayRun)(
  "(needs openssl) a client believes a certificate only for the address or name that it has dialled",
  async () => {
    const port = node?.addresses.grpc.split(":")[1] ?? "";
    const keys = [
      `--ca=${path("ca.pem")}`,
      `--cert=${path("node.pem")}`,
      `--key=${path("node.key")}`,
    ];
    // Both lead to the node, whose certificate is for 127.0.0.1.
    for (const host of ["[::ffff:127.0.0.1]", "localhost"]) {
      const { code, shown } = await ask(`${host}:${port}`, ...keys);
      expect(shown).toContain("does not match certificate");
      expect(code).toBe(1);
    }
  },
);

test.skipIf(!mayRun)("a certificate that expires in two days is warned of", () => {
  const leftMs = 1_000 * (metrics.read("certificate_expiry_time_seconds") ?? 0) - Date.now();
  expect(leftMs / (24 * 3_600_000)).toBeCloseTo(2, 0);
  expect(logged).toContainEqual(expect.stringContaining("certificate expires soon"));
});

test.skipIf(!mayRun)("a renewed certificate is taken only with its key", async () => {
  const put = (name: string, kind: string) =>
    copyFileSync(path(`${name}.${kind}`), path(`live.${kind}`));
  put("node", "pem");
  put("node", "key");
  const flags = [
    `--tls-cert-file=${path("live.pem")}`,
    `--tls-key-file=${path("live.key")}`,
    `--tls-ca-file=${path("ca.pem")}`,
  ];
  const secrets = await SecretFiles.read(readConfig(flags, {}));
  const { tls } = secrets;
  writeFileSync(path("live.pem"), "");
  await expect(secrets.reload()).rejects.toThrow("cannot be used");
  put("ca", "pem");
  await expect(secrets.reload()).rejects.toThrow("cannot be used");
  expect(tls?.certificatePem).toBe(readFileSync(path("node.pem"), "utf8"));
  put("ca", "key");
  await secrets.reload();
  expect(tls?.certificatePem).toBe(readFileSync(path("ca.pem"), "utf8"));
});
