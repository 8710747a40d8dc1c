/**
 * Writes the golden files of a format with the code of a commit, or of this checkout:
 *
 *   node packages/engine/src/testing/golden/write-golden.mjs FORMAT [COMMIT]
 */
import { execFileSync } from "node:child_process";
import {
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

const here = fileURLToPath(new URL(".", import.meta.url));
const root = fileURLToPath(new URL("../../../../../", import.meta.url));
const [format, commit] = process.argv.slice(2);
const git = (...words) => execFileSync("git", ["-C", root, ...words], { stdio: "inherit" });
const write = (folder) =>
  execFileSync(process.execPath, [join(folder, "write-samples.ts"), format, here], {
    cwd: join(folder, "../../.."),
    stdio: "inherit",
  });

if (commit === undefined) write(here);
else {
  const checkout = join(mkdtempSync(join(tmpdir(), "holo-golden-")), "checkout");
  git("worktree", "add", "--quiet", "--detach", checkout, commit);
  try {
    symlinkSync(join(root, "node_modules"), join(checkout, "node_modules"));
    const folder = join(checkout, "packages/engine/src/testing/golden");
    mkdirSync(folder, { recursive: true });
    copyFileSync(join(here, "write-samples.ts"), join(folder, "write-samples.ts"));
    const samples = readFileSync(join(here, "samples.ts"), "utf8");
    // Format 1 had no checksums, so its codec of stored versions took neither the key nor the format.
    const inFormat =
      format === "1" ? samples.replaceAll("(key, version, format)", "(version)") : samples;
    writeFileSync(join(folder, "samples.ts"), inFormat);
    write(folder);
  } finally {
    git("worktree", "remove", "--force", checkout);
    rmSync(join(checkout, ".."), { recursive: true, force: true });
  }
}
