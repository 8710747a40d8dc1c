import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { expect, test } from "vitest";

const holoctl = fileURLToPath(new URL("../../../../../apps/node/bin/holoctl.mjs", import.meta.url));

test("holoctl ends as ever when nobody reads its output to the end", async () => {
  const script = '{ "$0" "$1" --help; echo "exit code $?" >&2; } | true';
  const run = promisify(execFile);
  const { stderr } = await run("sh", ["-c", script, process.execPath, holoctl]);
  expect(stderr).toBe("exit code 0\n");
});

test("a node's program gives V8 no flag that this version of Node.js complains of", async () => {
  const program = holoctl.replace(/holoctl\.mjs$/, "holo-fusion.mjs");
  const { stderr } = await promisify(execFile)(process.execPath, [program, "--version"]);
  expect(stderr).toMatch(/^commit .*\n$/);
});
