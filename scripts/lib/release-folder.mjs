// Puts a release together from what is built: programs, console, the packages they need, manifest and signature.
import { spawnSync } from "node:child_process";
import { chmodSync, cpSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { basename, dirname, join, relative } from "node:path";
import { releaseFacts } from "../../apps/node/src/release-facts.ts";
import { ownPlatform } from "../../packages/release/src/check-release.ts";
import { listFiles, measureFile } from "../../packages/release/src/files.ts";
import {
  formatManifest,
  manifestFormat,
  manifestName,
} from "../../packages/release/src/manifest.ts";
import { signatureName, signManifest } from "../../packages/release/src/signature.ts";
import { copyConsole } from "./console-folder.mjs";
import { copyPackage, packagesOf } from "./package-closure.mjs";
import { root } from "./run.mjs";

export const releaseName = (version) => `holo-fusion-${version}-${ownPlatform}`;

/**
 * Writes the release's folder anew and returns its manifest. npm installs the folder too, or its archive.
 *
 * @param {string} folder
 * @param {{ version: string, commit: string, builtAt: string, gates?: readonly object[], clusterVersionMax?: number, key?: import("node:crypto").KeyObject }} release
 */
export async function writeRelease(folder, release) {
  const { version, commit, builtAt, gates = [], key } = release;
  const { clusterVersionMax = releaseFacts.clusterVersionMax } = release;
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  for (const part of ["bin", "demo", "dist"]) {
    cpSync(join(root, "apps/node", part), join(folder, part), {
      recursive: true,
      // npm may have made a package there before.
      filter: (path) => !path.endsWith(".map") && !path.endsWith("/dist/package"),
    });
  }
  for (const found of packagesOf("packages/engine")) {
    // Below dist/: in a node_modules at the top npm deletes what it has not installed itself.
    copyPackage(found, join(folder, "dist", relative(root, found)));
  }
  copyConsole(join(folder, "console"));
  cpSync(join(root, "README.md"), join(folder, "README.md"));
  writeFileSync(join(folder, "package.json"), packageJson(version));

  const found = await listFiles(folder);
  const files = [];
  for (const { path, isRegular } of found) {
    if (!isRegular) throw new Error(`${path} is a link; a release has none`);
    chmodSync(join(folder, path), path.startsWith("bin/") ? 0o755 : 0o644);
    files.push(await measureFile(folder, path));
  }
  const manifest = {
    format: manifestFormat,
    version,
    commit,
    builtAt,
    platform: ownPlatform,
    ...releaseFacts,
    clusterVersionMax,
    gates,
    files,
  };
  const text = formatManifest(manifest);
  writeFileSync(join(folder, manifestName), text);
  if (key !== undefined) {
    writeFileSync(join(folder, signatureName), signManifest(Buffer.from(text), key));
  }
  return manifest;
}

function packageJson(version) {
  const text = {
    name: "holo-fusion",
    version,
    description: "PostgreSQL-compatible distributed SQL database with an operator console",
    license: "Apache-2.0",
    type: "module",
    bin: {
      "holo-agent": "bin/holo-agent.mjs",
      "holo-fusion": "bin/holo-fusion.mjs",
      holoctl: "bin/holoctl.mjs",
      "holo-console": "bin/holo-console.mjs",
    },
    engines: { node: `>=${releaseFacts.nodeVersionMin}` },
    os: [process.platform],
    cpu: [process.arch],
  };
  return `${JSON.stringify(text, undefined, 2)}\n`;
}

/** The same bytes for the same files, whenever and by whomever it is packed. */
export function packRelease(folder, writtenAtSec) {
  const archive = `${folder}.tar.gz`;
  const isGnu = spawnSync("tar", ["--version"], { encoding: "utf8" }).stdout?.includes("GNU tar");
  const same = ["--sort=name", `--mtime=@${writtenAtSec}`, "--owner=0", "--group=0"];
  const done = spawnSync(
    "tar",
    [
      ...(isGnu === true ? [...same, "--numeric-owner", "--format=ustar"] : []),
      ...["--use-compress-program=gzip -n", "-cf", archive],
      ...["-C", dirname(folder), basename(folder)],
    ],
    { encoding: "utf8" },
  );
  if (done.status !== 0) {
    throw new Error(`tar could not write ${archive}: ${done.stderr ?? done.error?.message}`);
  }
  return archive;
}
