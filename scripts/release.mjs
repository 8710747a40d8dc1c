// npm run release: a release that needs nothing but Node.js, as a folder and an archive.
import { execFileSync } from "node:child_process";
import { existsSync, readFileSync, statSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import { parseArgs } from "node:util";
import { bold, installPackages, root, run, tool } from "./lib/run.mjs";

const usage = `Usage: npm run release -- --version X.Y.Z [options]

Builds the programs and the console, and writes holo-fusion-X.Y.Z-PLATFORM/ and its .tar.gz.

  --version X.Y.Z  the release's version
  --sign KEY       signs it with this Ed25519 private key, a PEM file
  --gates FILE     JSON with the results of checks before the release; may be repeated
  --cluster-version N  the highest cluster version that it serves (default: all that this source
                   knows); one below that makes the older release of a rehearsed upgrade
  --out DIR        where to write (default dist/releases)
  --allow-dirty    builds in spite of changes that are not committed
  --help           this text

A key: openssl genpkey -algorithm ed25519 -out release.key; openssl pkey -in release.key -pubout -out release.pub
SOURCE_DATE_EPOCH sets the build time, so that two builds of one commit are alike.
`;

class UsageError extends Error {}

const git = (...args) => execFileSync("git", args, { cwd: root, encoding: "utf8" }).trim();
/** Our own packages import others, which may not be installed yet. */
async function load(path) {
  await installPackages();
  return import(join(root, path));
}

function readOptions() {
  try {
    return parseArgs({
      options: {
        version: { type: "string" },
        sign: { type: "string" },
        gates: { type: "string", multiple: true, default: [] },
        "cluster-version": { type: "string" },
        out: { type: "string", default: join(root, "dist/releases") },
        "allow-dirty": { type: "boolean", default: false },
        help: { type: "boolean", default: false },
      },
    }).values;
  } catch (error) {
    throw new UsageError(error.message.split("\n")[0]);
  }
}

function readInput(option, path) {
  // npm runs scripts in the root, wherever it was called.
  const found = resolve(process.env.INIT_CWD ?? ".", path);
  if (!existsSync(found) || !statSync(found).isFile()) {
    throw new UsageError(`${option}: there is no file ${path}`);
  }
  return readFileSync(found, "utf8");
}

async function readKey(path) {
  const { KeyError, readPrivateKey } = await load("packages/release/src/signature.ts");
  try {
    return readPrivateKey(readInput("--sign", path), path);
  } catch (error) {
    throw error instanceof KeyError ? new UsageError(`--sign: ${error.message}`) : error;
  }
}

async function readGates(path) {
  const { ManifestError, parseGates } = await load("packages/release/src/manifest.ts");
  try {
    return parseGates(readInput("--gates", path));
  } catch (error) {
    throw error instanceof ManifestError
      ? new UsageError(`--gates: ${path}: ${error.message}`)
      : error;
  }
}

async function readRelease(options) {
  const { parseVersion } = await load("packages/release/src/version.ts");
  const { version } = options;
  if (version === undefined) throw new UsageError("--version is missing");
  if (parseVersion(version) === undefined) {
    throw new UsageError(
      `--version is ${JSON.stringify(version)}, which is no version such as 1.4.0`,
    );
  }
  const key = options.sign === undefined ? undefined : await readKey(options.sign);
  const gates = [];
  for (const path of options.gates) gates.push(...(await readGates(path)));
  const { releaseFacts } = await load("apps/node/src/release-facts.ts");
  const { clusterVersionMin: min, clusterVersionMax: max } = releaseFacts;
  const clusterVersionMax = Number(options["cluster-version"] ?? max);
  if (!Number.isInteger(clusterVersionMax) || clusterVersionMax < min || clusterVersionMax > max) {
    throw new UsageError(
      `--cluster-version is ${JSON.stringify(options["cluster-version"])}; expected ${min} to ${max}`,
    );
  }
  const epoch = process.env.SOURCE_DATE_EPOCH;
  if (epoch !== undefined && !/^\d{1,11}$/.test(epoch)) {
    throw new UsageError(
      `SOURCE_DATE_EPOCH is ${JSON.stringify(epoch)}; expected seconds since 1970`,
    );
  }
  const isDirty = git("status", "--porcelain") !== "";
  if (isDirty && !options["allow-dirty"]) {
    throw new UsageError(
      "there are changes that are not committed; commit them, or pass --allow-dirty",
    );
  }
  return {
    version,
    key,
    gates,
    clusterVersionMax,
    commit: `${git("rev-parse", "HEAD")}${isDirty ? "-dirty" : ""}`,
    builtAt: new Date(epoch === undefined ? Date.now() : Number(epoch) * 1000).toISOString(),
  };
}

async function release() {
  const options = readOptions();
  if (options.help) {
    process.stdout.write(usage);
    return 0;
  }
  const release = await readRelease(options);
  console.log(bold("Building"));
  const built = await run(tool("turbo"), ["run", "build", "--output-logs=errors-only"]);
  if (built !== 0) return built;

  const { packRelease, releaseName, writeRelease } = await import("./lib/release-folder.mjs");
  const folder = join(
    resolve(process.env.INIT_CWD ?? ".", options.out),
    releaseName(release.version),
  );
  const { files } = await writeRelease(folder, release);
  const archive = packRelease(folder, Number(git("log", "-1", "--format=%ct")));
  const megabytes = (bytes) => `${(bytes / 1e6).toFixed(1)} MB`;
  const total = files.reduce((sum, { bytes }) => sum + bytes, 0);
  const shown = (path) => relative(process.env.INIT_CWD ?? ".", path) || path;
  console.log(`${shown(folder)}  ${files.length} files, ${megabytes(total)}`);
  console.log(`${shown(archive)}  ${megabytes(statSync(archive).size)}`);
  if (release.key === undefined) console.log("It is not signed; --sign KEY does that.");
  return 0;
}

try {
  process.exitCode = await release();
} catch (error) {
  process.stderr.write(`npm run release: ${error.message}\n`);
  process.exitCode = error instanceof UsageError ? 2 : 1;
}
