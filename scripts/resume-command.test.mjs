import { execFileSync } from "node:child_process";
import { expect, test } from "vitest";
import { resumeCommand, startCommand } from "../apps/node/demo/home.mjs";

/** What the command hands to the script when it is pasted into a shell that has none of the variables. */
function variablesOf(command) {
  const shown = command.replace(`${startCommand} --resume`, "/usr/bin/env");
  return execFileSync("/bin/sh", ["-c", shown], { env: {}, encoding: "utf8" }).split("\n");
}

test("the command for a dead node has the folder and the addresses that the cluster was started with", () => {
  const given = {
    CLUSTER_DIR: "/tmp/Mara's $cluster",
    NODE1_GRPC_PORT: "16051",
    NODE2_PG_PORT: "6433",
    HOLO_FUSION_PG_HOST: "127.0.0.2",
  };
  expect(variablesOf(resumeCommand(given))).toEqual(
    expect.arrayContaining(Object.entries(given).map(([name, value]) => `${name}=${value}`)),
  );
});

test("it has no other variables, which may be secrets", () => {
  expect(resumeCommand({ HOLO_CONSOLE_SECRET: "hush", HOME: "/root" })).toBe(resumeCommand({}));
});
