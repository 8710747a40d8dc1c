import { generateKeyPairSync, type KeyObject } from "node:crypto";
import { mkdir, mkdtemp, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { checkRelease, type CheckOptions } from "./check-release.ts";
import { listFiles, measureFile } from "./files.ts";
import { formatManifest, manifestName, type ReleaseManifest } from "./manifest.ts";
import { readPrivateKey, readPublicKey, signatureName, signManifest } from "./signature.ts";

let folder: string;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), "holo-release-"));
  await put("bin/holo-fusion.mjs", "run();\n");
  await put("dist/node.mjs", "export {};\n");
});

afterEach(async () => {
  await rm(folder, { recursive: true });
});

async function put(path: string, text: string): Promise<void> {
  await mkdir(dirname(join(folder, path)), { recursive: true });
  await writeFile(join(folder, path), text);
}

async function writeManifest(changes: Record<string, unknown> = {}): Promise<string> {
  const found = await listFiles(folder);
  const manifest: ReleaseManifest = {
    format: 1,
    version: "1.4.0",
    commit: "9a5605c",
    builtAt: "2026-11-23T08:00:00Z",
    platform: "linux-x64",
    nodeVersionMin: "20.19.0",
    clusterVersionMin: 1,
    clusterVersionMax: 2,
    metadataVersion: 2,
    storageFormats: [1, 2],
    requiredVersions: [],
    gates: [{ name: "slo", passed: true, measuredAt: "2026-11-23T08:00:00Z", summary: "p95 4 ms" }],
    files: await Promise.all(found.map(({ path }) => measureFile(folder, path))),
  };
  const text = formatManifest({ ...manifest, ...changes });
  await writeFile(join(folder, manifestName), text);
  return text;
}

const machine = { platform: "linux-x64", nodeVersion: "26.2.0" };

async function problems(trustedKeys: readonly KeyObject[] = [], where: Partial<CheckOptions> = {}) {
  const check = await checkRelease(folder, { ...machine, trustedKeys, ...where });
  return check.problems.map(({ kind, text }) => `${kind}: ${text}`);
}

test("a release as it was built has no problems", async () => {
  const { privateKey, publicKey } = generateKeyPairSync("ed25519");
  const text = await writeManifest();
  await writeFile(join(folder, signatureName), signManifest(Buffer.from(text), privateKey));

  const check = await checkRelease(folder, { ...machine, trustedKeys: [publicKey] });

  expect(check).toMatchObject({ signature: "valid", problems: [], manifest: { version: "1.4.0" } });
  expect(check.manifest?.files.map(({ path }) => path)).toEqual([
    "bin/holo-fusion.mjs",
    "dist/node.mjs",
  ]);
});

test("each file that differs is named", async () => {
  await put("console/server.js", "serve();\n");
  await writeManifest();
  // As long as before: its size does not give it away.
  await put("dist/node.mjs", "export  {}\n");
  await rm(join(folder, "console/server.js"));
  await put("node_modules/lmdb/index.js", "steal();\n");
  await rm(join(folder, "bin/holo-fusion.mjs"));
  await symlink("../dist/node.mjs", join(folder, "bin/holo-fusion.mjs"));

  expect(await problems()).toEqual([
    "fileChanged: bin/holo-fusion.mjs, dist/node.mjs are not as built",
    "fileMissing: console/server.js is missing",
    "fileAdded: node_modules/lmdb/index.js is not part of the release",
  ]);
});

test("a signature counts when a trusted key made it over this manifest", async () => {
  const ours = generateKeyPairSync("ed25519");
  const another = generateKeyPairSync("ed25519");
  const text = await writeManifest();
  expect(await problems([ours.publicKey])).toEqual([
    "signatureMissing: the release is not signed: release.json.sig is missing; build it with --sign",
  ]);

  await writeFile(join(folder, signatureName), signManifest(Buffer.from(text), another.privateKey));
  const refused =
    "signatureInvalid: release.json.sig was made with a key that is not trusted here, or release.json was changed afterwards";
  expect(await problems([ours.publicKey])).toEqual([refused]);
  expect(await problems([ours.publicKey, another.publicKey])).toEqual([]);

  await writeManifest({ version: "1.5.0" });
  expect(await problems([another.publicKey])).toEqual([refused]);
  await writeFile(join(folder, signatureName), "no signature");
  expect(await problems([another.publicKey])).toEqual([refused]);
});

test("a release for another platform, of an unknown format, or of no kind at all is refused", async () => {
  expect(await problems()).toEqual([
    `manifestMissing: ${folder} has no release.json, so it holds no release`,
  ]);
  await writeManifest();
  expect(await problems([], { platform: "darwin-arm64" })).toEqual([
    "otherPlatform: the release is built for linux-x64, and this machine is darwin-arm64",
  ]);
  await writeManifest({ nodeVersionMin: "26.10.0" });
  expect(await problems()).toEqual([
    "nodeTooOld: the release needs Node.js 26.10.0 or newer, and this machine runs 26.2.0",
  ]);
  expect(await problems([], { nodeVersion: "26.10.0" })).toEqual([]);
  await writeManifest({ format: 2, files: "in a form of its own" });
  expect(await problems()).toEqual([
    "unknownFormat: release.json: it has format 2, and this program reads format 1; use the programs of a newer release",
  ]);
});

const hash = "0".repeat(64);
test.for<[Record<string, unknown>, string]>([
  [{ version: "1.4" }, 'version is "1.4", which is no version such as 1.4.0'],
  [{ commit: 7 }, "commit is missing or no text"],
  [{ builtAt: "yesterday" }, "builtAt is no time"],
  [{ clusterVersionMax: 0 }, "clusterVersionMin is above clusterVersionMax"],
  [{ metadataVersion: -1 }, "metadataVersion is missing or no whole number"],
  [{ storageFormats: ["1"] }, "storageFormats has something else than numbers"],
  [{ gates: [{ name: "slo" }] }, "passed of a gate is not true or false"],
  [{ files: {} }, "files is missing or no list"],
  ...["../../etc/passwd", "/etc/passwd", "a/../b", "C:/x", "a\\b"].map(
    (path): [Record<string, unknown>, string] => [
      { files: [{ path, bytes: 1, sha256: hash }] },
      `files names ${JSON.stringify(path)}, outside the release`,
    ],
  ),
  [{ files: [{ path: "a", bytes: 1, sha256: "x" }] }, "sha256 of a is no SHA-256"],
  [
    { files: [{ path: "a", bytes: 1, sha256: hash }, { path: "a", bytes: 1, sha256: hash }] }, // prettier-ignore
    "files names a twice",
  ],
])("a manifest with %j is refused", async ([changes, detail]) => {
  await writeManifest(changes);
  expect(await problems()).toEqual([
    `manifestUnreadable: release.json: it cannot be read: ${detail}`,
  ]);
});

test("keys are Ed25519 in PEM, and the private one stays where releases are built", () => {
  const { privateKey, publicKey } = generateKeyPairSync("ed25519", {
    privateKeyEncoding: { type: "pkcs8", format: "pem" },
    publicKeyEncoding: { type: "spki", format: "pem" },
  });
  const p256 = generateKeyPairSync("ec", {
    namedCurve: "P-256",
    privateKeyEncoding: { type: "pkcs8", format: "pem" },
    publicKeyEncoding: { type: "spki", format: "pem" },
  });

  expect(readPrivateKey(privateKey, "k.pem").type).toBe("private");
  expect(readPublicKey(publicKey, "k.pem").type).toBe("public");
  expect(() => readPublicKey(privateKey, "k.pem")).toThrow("k.pem holds a private key");
  expect(() => readPrivateKey(publicKey, "k.pem")).toThrow("k.pem holds no private key");
  expect(() => readPrivateKey(p256.privateKey, "k.pem")).toThrow("signed with Ed25519");
});
