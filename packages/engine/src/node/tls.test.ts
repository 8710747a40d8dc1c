import { once } from "node:events";
import { connect, getCACertificates, setDefaultCACertificates } from "node:tls";
import { AdminClient } from "@holo-fusion/admin-api/client";
import pg from "pg";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { unreleased } from "#base/version.ts";
import { whyPeersRefuse } from "#runtime/real/certificates.ts";
import { FileDisk } from "#runtime/real/file-disk.ts";
import { NodeSockets } from "#runtime/real/node-sockets.ts";
import { ProcessMeter } from "#runtime/real/process-meter.ts";
import { PromMetrics } from "#runtime/real/prom-metrics.ts";
import { realRuntime } from "#runtime/real/real-runtime.ts";
import { SimLog } from "#runtime/sim/sim-log.ts";
import { CertificateFolder, hasOpenssl as mayRun } from "#testing/certificate-folder.ts";
import { readConfig } from "./config.ts";
import { holoctl } from "./holoctl.ts";
import { startNode, type Node } from "./node.ts";
import { SecretFiles } from "./secret-files.ts";

const folder = new CertificateFolder();
const path = (name: string): string => folder.path(name);
const read = (name: string): string => folder.read(name);
const logged: string[] = [];
const log = new SimLog(({ message }) => logged.push(message));
const metrics = new PromMetrics();
const passwords = new Map([["datafusion", "correct horse"]]);
const tls = { certificatePem: "", keyPem: "", caPem: "" };
const extensions = ["subjectAltName=IP:127.0.0.1"];
let node: Node | undefined;

function serve(name: string): void {
  Object.assign(tls, { certificatePem: read(`${name}.pem`), keyPem: read(`${name}.key`) });
}

beforeAll(async () => {
  if (!mayRun) return;
  folder.issue("ca");
  folder.issue("node", { signer: "ca", extensions });
  tls.caPem = read("ca.pem");
  serve("node");
  const config = readConfig(
    [
      `--data-dir=${path("data")}`,
      ...["--pg-port=0", "--health-addr=127.0.0.1:0", "--grpc-addr=127.0.0.1:0"],
      `--tls-cert-file=${path("node.pem")}`,
      `--tls-key-file=${path("node.key")}`,
      `--tls-ca-file=${path("ca.pem")}`,
      `--pg-users-file=${path("users")}`,
    ],
    { HOLO_FUSION_PG_CHANNEL_BINDING: "true" },
  );
  node = await startNode(
    config,
    {
      release: unreleased,
      runtime: realRuntime({ log, metrics }),
      disk: new FileDisk(config.dataFolder),
      sockets: new NodeSockets(),
      meter: new ProcessMeter(),
      lockDataFolder: () => () => {},
      tls,
      passwords,
    },
    new AbortController().signal,
  );
});

afterAll(async () => {
  await node?.stop();
  folder.remove();
});

const sqlAddress = () => ({ host: "127.0.0.1", port: Number(node?.addresses.sql.split(":")[1]) });

function client(password: string, ssl: boolean, more: pg.ClientConfig = {}): pg.Client {
  return new pg.Client({
    ...{ ...sqlAddress(), user: "datafusion", database: "datafusion", password },
    ssl: ssl ? { ca: read("ca.pem") } : false,
    ...more,
  });
}

/** Signs in with channel binding if that is offered. Resolves to the mechanisms that were. */
async function offeredMechanisms(): Promise<unknown> {
  const session = client("correct horse", true, {
    enableChannelBinding: true,
    ssl: { rejectUnauthorized: false },
  });
  const offer = once(session.connection, "authenticationSASL") as Promise<
    [{ mechanisms: string[] }]
  >;
  await session.connect();
  await session.end();
  return (await offer)[0].mechanisms;
}

test.skipIf(!mayRun).each([
  ["ECDSA with SHA-256", undefined, ["SCRAM-SHA-256-PLUS", "SCRAM-SHA-256"]],
  ["RSA with SHA-384", ["-newkey", "rsa:2048", "-sha384"], ["SCRAM-SHA-256-PLUS", "SCRAM-SHA-256"]],
  ["RSA with SHA-1", ["-newkey", "rsa:2048", "-sha1"], ["SCRAM-SHA-256-PLUS", "SCRAM-SHA-256"]],
  ["Ed25519", ["-newkey", "ed25519"], ["SCRAM-SHA-256"]],
])(
  "(needs openssl) channel binding with a certificate signed by %s",
  async (_, keyOptions, offer) => {
    folder.issue("other", keyOptions && { keyOptions });
    serve("other");
    onTestFinished(() => serve("node"));
    expect(await offeredMechanisms()).toEqual(offer);
  },
);

test.skipIf(!mayRun)("(needs openssl) a client may begin with TLS at once", async () => {
  const session = client("correct horse", true, {
    sslnegotiation: "direct",
    enableChannelBinding: true,
  });
  await session.connect();
  expect((await session.query("SELECT 2 AS two")).rows).toEqual([{ two: 2 }]);
  await session.end();
});

test.skipIf(!mayRun).each([[[]], [["h2"]]])(
  "(needs openssl) who begins with TLS and names the protocols %j is hung up on",
  async (ALPNProtocols) => {
    const socket = connect({ ...sqlAddress(), ca: read("ca.pem"), ALPNProtocols });
    const answers: Buffer[] = [];
    socket.on("data", (bytes: Buffer) => answers.push(bytes)).on("error", () => {});
    // A request for GSS encryption, which a session would answer.
    socket.write(Buffer.from("0000000804d21630", "hex"));
    await new Promise((resolve) => socket.once("close", resolve).once("data", resolve));
    socket.destroy();
    expect(answers).toEqual([]);
  },
);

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

test.skipIf(!mayRun)(
  "(needs openssl) the admin service and the metric follow a new certificate and authority",
  async () => {
    folder.issue("next-ca");
    folder.issue("next", { signer: "next-ca", extensions, days: 90 });
    const target = node?.addresses.grpc ?? "";
    const codeFor = async (authority: string, name: string) => {
      const keys = [`--cert=${path(`${name}.pem`)}`, `--key=${path(`${name}.key`)}`];
      return (await ask(target, `--ca=${path(`${authority}.pem`)}`, ...keys)).code;
    };
    expect(await codeFor("next-ca", "next")).toBe(1);
    serve("next");
    tls.caPem = read("next-ca.pem");
    onTestFinished(() => {
      serve("node");
      tls.caPem = read("ca.pem");
    });
    expect(await codeFor("next-ca", "next")).toBe(0);
    expect(await codeFor("next-ca", "node")).toBe(1);
    const leftMs = 1_000 * (metrics.read("certificate_expiry_time_seconds") ?? 0) - Date.now();
    expect(leftMs / (24 * 3_600_000)).toBeCloseTo(90, 0);
  },
);

test.skipIf(!mayRun)(
  "(needs openssl) an operator's client that was refused gets in with its next certificate",
  async () => {
    folder.issue("stranger");
    const keysOf = (name: string) => ({
      caPem: read("ca.pem"),
      certificatePem: read(`${name}.pem`),
      keyPem: read(`${name}.key`),
    });
    let keys = keysOf("stranger");
    const admin = new AdminClient({
      target: node?.addresses.grpc ?? "",
      timeoutMs: 3_000,
      tls: () => keys,
    });
    onTestFinished(() => admin.close());
    await expect(admin.node()).rejects.toMatchObject({ status: "UNAVAILABLE" });
    keys = keysOf("node");
    expect((await admin.node()).restart.command).toContain(path("data"));
  },
);

test.skipIf(!mayRun)(
  "(needs openssl) an empty file of the authority stands for nobody, not for the system's authorities",
  async () => {
    folder.issue("public-ca");
    folder.issue("anybody", { signer: "public-ca", extensions });
    const roots = getCACertificates();
    setDefaultCACertificates([read("public-ca.pem")]);
    tls.caPem = "";
    onTestFinished(() => {
      setDefaultCACertificates(roots);
      tls.caPem = read("ca.pem");
    });
    const keys = [
      `--ca=${path("ca.pem")}`,
      `--cert=${path("anybody.pem")}`,
      `--key=${path("anybody.key")}`,
    ];
    expect.soft((await ask(node?.addresses.grpc ?? "", ...keys)).code).toBe(1);
    const own = { certificatePem: read("anybody.pem"), keyPem: read("anybody.key"), caPem: "" };
    expect(await whyPeersRefuse(own, "127.0.0.1")).toBeDefined();
  },
);
