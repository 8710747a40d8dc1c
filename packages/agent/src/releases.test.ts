import { execFileSync } from "node:child_process";
import { generateKeyPairSync } from "node:crypto";
import { createReadStream, existsSync } from "node:fs";
import {
  appendFile,
  mkdir,
  mkdtemp,
  readdir,
  realpath,
  rename,
  rm,
  writeFile,
} from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ownPlatform } from "@holo-fusion/release/check-release";
import { listFiles, measureFile } from "@holo-fusion/release/files";
import { formatManifest, manifestName } from "@holo-fusion/release/manifest";
import { signatureName, signManifest } from "@holo-fusion/release/signature";
import { afterEach, beforeEach, expect, test } from "vitest";
import { Releases } from "./releases.ts";

const ours = generateKeyPairSync("ed25519");
const another = generateKeyPairSync("ed25519");
let folder: string;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), "holo-releases-"));
});
afterEach(() => rm(folder, { recursive: true }));

/** Builds a release and returns its folder. */
async function build(version: string, { privateKey } = ours): Promise<string> {
  const built = join(folder, "built", version);
  await mkdir(join(built, "bin"), { recursive: true });
  await writeFile(join(built, "bin/holo-fusion.mjs"), `// ${version}\n`);
  const files = await Promise.all(
    (await listFiles(built)).map(({ path }) => measureFile(built, path)),
  );
  const text = formatManifest({
    format: 1,
    version,
    commit: "9a5605c",
    builtAt: "2026-11-23T08:00:00Z",
    platform: ownPlatform,
    nodeVersionMin: "20.19.0",
    clusterVersionMin: 1,
    clusterVersionMax: 1,
    metadataVersion: 1,
    storageFormats: [1],
    requiredVersions: [],
    gates: [],
    files,
  });
  await writeFile(join(built, manifestName), text);
  await writeFile(join(built, signatureName), signManifest(Buffer.from(text), privateKey));
  return built;
}

function pack(built: string): AsyncIterable<Uint8Array> {
  const archive = `${built}.tar.gz`;
  execFileSync("tar", ["-czf", archive, "-C", join(built, ".."), built.split("/").at(-1) ?? ""]);
  return createReadStream(archive);
}

async function open(own: { version: string; folder?: string }): Promise<Releases> {
  const releases = new Releases(join(folder, "agent"), { own, trustedKeys: [ours.publicKey] });
  await releases.open();
  await releases.checkAll();
  return releases;
}

test("a release is installed, made current, left again and forgotten", async () => {
  const own = { version: "1.4.0", folder: await build("1.4.0") };
  const releases = await open(own);
  const whole = { files: "whole", signature: "valid" };
  expect(await releases.view()).toMatchObject({ current: { version: "1.4.0", ...whole } });
  expect(await releases.install(pack(await build("1.5.0")))).toMatchObject({
    version: "1.5.0",
    ...whole,
  });
  await releases.install(pack(join(folder, "built/1.5.0")));
  await releases.swap("1.5.0");

  // The next agent comes from the new release, and the old one can still be gone back to.
  const next = await open({ version: "1.5.0", folder: join(folder, "built/1.5.0") });
  const view = await next.view();
  expect(view.current.version).toBe("1.5.0");
  expect(view.installed.map(({ version }) => version).sort()).toEqual(["1.4.0", "1.5.0"]);
  await expect(next.forget("1.5.0")).rejects.toThrow("1.5.0 is the current release");
  await next.swap("1.4.0");
  expect(await realpath((await next.currentFolder()) ?? "")).toBe(await realpath(own.folder));
  await next.swap("1.5.0");
  await mkdir(join(next.codeCacheFolder, "of-v8"), { recursive: true });
  await next.forget("1.4.0");
  expect(existsSync(next.codeCacheFolder)).toBe(false);
  await expect(next.swap("1.4.0")).rejects.toThrow("1.4.0 is not installed");
});

test("the agent's own release is found where it lies now, not where it lay for an earlier agent", async () => {
  const before = await build("1.4.0");
  await open({ version: "1.4.0", folder: before });
  const moved = join(folder, "moved");
  await rename(before, moved);
  const releases = await open({ version: "1.4.0", folder: moved });
  expect(await realpath((await releases.currentFolder()) ?? "")).toBe(await realpath(moved));
  expect((await releases.view()).current.files).toBe("whole");
});

test("what is not as built, or not signed by whom it should be, is neither installed nor made current", async () => {
  const releases = await open({ version: "1.4.0" });
  await expect(releases.install(pack(await build("1.5.0", another)))).rejects.toThrow(
    "not trusted",
  );
  const changed = await build("1.6.0");
  await appendFile(join(changed, "bin/holo-fusion.mjs"), "more\n");
  await expect(releases.install(pack(changed))).rejects.toThrow("not as built");
  await writeFile(join(folder, "text"), "no archive");
  await expect(releases.install(createReadStream(join(folder, "text")))).rejects.toThrow(
    "tar ended",
  );
  expect((await releases.view()).installed.map(({ version }) => version)).toEqual(["1.4.0"]);

  // A sender that goes away in the middle, and a disk that is full.
  const half = async function* (error: Error) {
    yield new Uint8Array(1_000);
    throw error;
  };
  await expect(releases.install(half(new Error("not sent to its end")))).rejects.toThrow(
    "to its end",
  );
  const full = Object.assign(new Error("ENOSPC: no space left on device, write"), {
    code: "ENOSPC",
  });
  await expect(releases.install(half(full))).rejects.toMatchObject({
    message: "the disk has no room for the release",
    remedy: expect.stringContaining("Free space"),
  });
  expect(await readdir(join(folder, "agent/releases"))).toEqual([]);

  await releases.install(pack(await build("1.7.0")));
  await appendFile(join(folder, "agent/releases/1.7.0/bin/holo-fusion.mjs"), "more\n");
  await expect(releases.swap("1.7.0")).rejects.toThrow("not as built");
  expect((await releases.view()).current.version).toBe("1.4.0");
});
