import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { expect, test } from "vitest";
import { releaseFacts } from "./release-facts.ts";

function launchUnder(version: string) {
  const pretend = `data:text/javascript,Object.defineProperty(process.versions, "node", { value: "${version}" })`;
  const launcher = join(import.meta.dirname, "../bin/launch.mjs");
  return spawnSync(process.execPath, ["--import", pretend, launcher], { encoding: "utf8" });
}

test("the programs start on the Node.js that the manifest names, and refuse the one before", () => {
  const major = Number.parseInt(releaseFacts.nodeVersionMin, 10);
  expect(launchUnder(releaseFacts.nodeVersionMin)).toMatchObject({ status: 0, stderr: "" });
  expect(launchUnder(`${major - 1}.9.0`)).toMatchObject({
    status: 1,
    stderr: expect.stringContaining(`needs Node.js ${major} or newer`),
  });
});
