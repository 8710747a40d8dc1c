/** The releases on a node's machine. `current` links to the one that the next start runs. */
import { spawn } from "node:child_process";
import { randomUUID, type KeyObject } from "node:crypto";
import { createWriteStream } from "node:fs";
import { mkdir, readdir, readlink, rename, rm, stat, statfs, symlink } from "node:fs/promises";
import { basename, join } from "node:path";
import { pipeline } from "node:stream/promises";
import type { InstalledRelease, ReleaseFacts, ReleasesView } from "@holo-fusion/admin-api/agent";
import { checkRelease, ownPlatform, type ReleaseCheck } from "@holo-fusion/release/check-release";
import { parseVersion } from "@holo-fusion/release/version";
import { EffectFailed } from "@holo-fusion/rollout/ports";
import { syncFolder } from "./files.ts";
import { noRoom, notUnpacked, remedyFor } from "./install-refusals.ts";
import { Turns } from "./turns.ts";

/** The release that the agent itself belongs to. */
export interface OwnRelease {
  readonly version: string;
  /** Absent in a checkout, which has nothing to check. */
  readonly folder?: string;
}

/** Left of an installation that was cut short. */
const unfinished = ".incoming-";

export class Releases {
  /** Where Node.js keeps what it has compiled of the releases, so that a node's next start need not parse its program. */
  readonly codeCacheFolder: string;
  readonly #folder: string;
  readonly #own: OwnRelease;
  readonly #trustedKeys: readonly KeyObject[];
  readonly #checks = new Map<string, ReleaseCheck>();
  readonly #turns = new Turns();

  constructor(
    folder: string,
    options: { readonly own: OwnRelease; readonly trustedKeys: readonly KeyObject[] },
  ) {
    this.codeCacheFolder = join(folder, "code-cache");
    this.#folder = folder;
    this.#own = options.own;
    this.#trustedKeys = options.trustedKeys;
  }

  /** Removes what was left unfinished. */
  async open(): Promise<void> {
    await mkdir(this.#path(), { recursive: true, mode: 0o700 });
    for (const name of await readdir(this.#path())) {
      if (name.startsWith(unfinished)) await rm(this.#path(name), { recursive: true });
    }
    const { folder, version } = this.#own;
    if (folder === undefined) return;
    // Under its version it can still be found when the next agent comes from another release.
    const link = this.#path(version);
    if ((await stat(link).catch(() => undefined)) !== undefined) return;
    // An earlier agent's link leads nowhere once its release has moved.
    await rm(link, { force: true });
    await symlink(folder, link);
  }

  /** Reads all that is installed, so that `view` can tell whether it is whole. */
  async checkAll(): Promise<void> {
    for (const version of await this.#versions()) {
      await this.#turns.take(() => this.#check(version));
    }
  }

  async view(): Promise<ReleasesView> {
    const [versions, currentVersion, disk] = await Promise.all([
      this.#versions(),
      this.currentVersion(),
      statfs(this.#folder),
    ]);
    return {
      current: this.#describe(currentVersion),
      installed: versions.map((version) => this.#describe(version)),
      diskFreeBytes: disk.bavail * disk.bsize,
    };
  }

  async currentVersion(): Promise<string> {
    try {
      return basename(await readlink(join(this.#folder, "current")));
    } catch {
      return this.#own.version;
    }
  }

  /** The folder of the release that the next start runs; undefined before the first swap: then it is the agent's own. */
  async currentFolder(): Promise<string | undefined> {
    const version = await this.currentVersion();
    return (await this.#isKept(version)) ? this.#path(version) : undefined;
  }

  /** Unpacks an archive and keeps it if it is what was built, by whom it should be. Else rejects with EffectFailed. */
  async install(archive: AsyncIterable<Uint8Array>): Promise<InstalledRelease> {
    const incoming = this.#path(`${unfinished}${randomUUID()}`);
    try {
      await mkdir(incoming, { mode: 0o700 });
      await pipeline(archive, createWriteStream(join(incoming, "archive")));
      const words = ["-xzf", join(incoming, "archive"), "-C", incoming, "--no-same-owner"];
      await run("tar", words).catch((error: unknown) => {
        throw notUnpacked(error);
      });
      await rm(join(incoming, "archive"));
      const [name, ...others] = await readdir(incoming);
      if (name === undefined || others.length > 0) {
        throw notUnpacked(new Error("it does not hold one folder"));
      }
      return await this.#turns.take(() => this.#adopt(join(incoming, name)));
    } catch (error) {
      throw noRoom(error) ?? error;
    } finally {
      await rm(incoming, { recursive: true, force: true });
    }
  }

  /** Reads the whole release again before it becomes the current one. */
  swap(version: string): Promise<void> {
    return this.#turns.take(async () => {
      if (!(await this.#versions()).includes(version)) {
        throw new EffectFailed(`${version} is not installed`);
      }
      const [problem] = (await this.#check(version))?.problems ?? [];
      if (problem !== undefined) throw new EffectFailed(`${version}: ${problem.text}`);
      const link = join(this.#folder, "current");
      if (!(await this.#isKept(version))) {
        // A checkout: the agent's own programs run when nothing else is current.
        await rm(link, { force: true });
        return;
      }
      await rm(`${link}.new`, { force: true });
      await symlink(join("releases", version), `${link}.new`);
      await rename(`${link}.new`, link);
      await syncFolder(this.#folder);
    });
  }

  forget(version: string): Promise<void> {
    return this.#turns.take(async () => {
      if (version === (await this.currentVersion())) {
        throw new EffectFailed(`${version} is the current release`);
      }
      if (version === this.#own.version) {
        throw new EffectFailed(`${version} is the agent's own release`);
      }
      if (!(await this.#versions()).includes(version)) return;
      await rm(this.#path(version), { recursive: true });
      this.#checks.delete(version);
      // Its files do not say whose they are, and the next start makes those that it needs again.
      await rm(this.codeCacheFolder, { recursive: true, force: true });
    });
  }

  async #adopt(folder: string): Promise<InstalledRelease> {
    const check = await this.#inspect(folder);
    const [problem] = check.problems;
    if (problem !== undefined) {
      throw new EffectFailed(problem.text, { remedy: remedyFor(problem.kind) });
    }
    const version = check.manifest?.version ?? "";
    const present = await this.#check(version);
    const isPresent = present?.problems.length === 0;
    if (isPresent && present.manifestHash !== check.manifestHash) {
      throw new EffectFailed(
        `another release is installed as ${version}; a version names one build`,
        { remedy: `Build it as another version, or remove ${version} first.` },
      );
    }
    if (!isPresent) {
      // Else a power failure could leave names without their content.
      await run("sync", []);
      await rm(this.#path(version), { recursive: true, force: true });
      await rename(folder, this.#path(version));
      await syncFolder(this.#path());
      this.#checks.set(version, check);
    }
    return this.#describe(version);
  }

  async #check(version: string): Promise<ReleaseCheck | undefined> {
    if (!(await this.#isKept(version))) return undefined;
    const check = await this.#inspect(this.#path(version));
    this.#checks.set(version, check);
    return check;
  }

  async #isKept(version: string): Promise<boolean> {
    return (await readdir(this.#path())).includes(version);
  }

  #inspect(folder: string): Promise<ReleaseCheck> {
    return checkRelease(folder, {
      trustedKeys: this.#trustedKeys,
      platform: ownPlatform,
      nodeVersion: process.versions.node,
    });
  }

  async #versions(): Promise<readonly string[]> {
    const names = await readdir(this.#path());
    const versions = names.filter((name) => parseVersion(name) !== undefined);
    return [...new Set([this.#own.version, ...versions])];
  }

  #describe(version: string): InstalledRelease {
    const check = this.#checks.get(version);
    if (check === undefined) return { version, files: "unchecked", signature: "missing" };
    const isWhole = check.problems.every(({ kind }) => kind.startsWith("signature"));
    return {
      version,
      files: isWhole ? "whole" : "changed",
      signature: check.signature,
      facts: factsOf(check),
    };
  }

  #path(name = ""): string {
    return join(this.#folder, "releases", name);
  }
}

function factsOf({ manifest, manifestHash }: ReleaseCheck): ReleaseFacts | undefined {
  if (manifest === undefined || manifestHash === undefined) return undefined;
  return {
    commit: manifest.commit,
    manifestHash,
    builtAt: manifest.builtAt,
    clusterVersionMin: manifest.clusterVersionMin,
    clusterVersionMax: manifest.clusterVersionMax,
    metadataVersion: manifest.metadataVersion,
    storageFormats: manifest.storageFormats,
    requiredVersions: manifest.requiredVersions,
    gates: manifest.gates,
    bytes: manifest.files.reduce((sum, file) => sum + file.bytes, 0),
  };
}

function run(program: string, words: readonly string[]): Promise<void> {
  return new Promise((resolve, reject) => {
    const child = spawn(program, words, {
      stdio: ["ignore", "ignore", "pipe"],
      env: { ...process.env, LC_ALL: "C" },
    });
    let said = "";
    child.stderr.on("data", (text: Buffer) => (said = `${said}${text}`.slice(0, 1_000)));
    child.on("error", reject);
    child.on("close", (code) => {
      if (code === 0) resolve();
      else reject(new EffectFailed(`${program} ended with exit code ${code}: ${said.trim()}`));
    });
  });
}
