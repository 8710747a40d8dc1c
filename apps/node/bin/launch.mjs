import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";

/** It is that of `release-facts.ts`. The programs could not even be parsed by an older one, so this file uses nothing new. */
const nodeMajorMin = 26;
if (Number.parseInt(process.versions.node, 10) < nodeMajorMin) {
  process.stderr.write(
    `HoloFusion needs Node.js ${nodeMajorMin} or newer, and ${process.execPath} is ${process.versions.node}\n`,
  );
  process.exit(1);
}

const at = (path) => new URL(path, import.meta.url);
/** In a release everything is beside this folder; in a checkout the console is a folder further up. */
const folders = existsSync(at("../build.mjs"))
  ? ["../", "../../"]
  : // The others are for packages that npm makes of a checkout or of its programs: they have a release inside.
    ["../", "../dist/package/", "../../../dist/package/"];

/** Without a build there is nothing to run, and saying so beats a stack trace about a missing module. */
export function find(path) {
  const found = folders.map((folder) => at(folder + path)).find((url) => existsSync(url));
  if (found === undefined) {
    process.stderr.write(`${fileURLToPath(at(`../${path}`))} is missing; run npm run build\n`);
    process.exit(1);
  }
  return found.href;
}
