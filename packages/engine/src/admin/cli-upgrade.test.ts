import type { AgentApi, AgentView } from "@holo-fusion/admin-api/agent";
import { AgentCallFailed } from "@holo-fusion/admin-api/agent-client";
import type { AdminApi } from "@holo-fusion/admin-api/api";
import { featuresBetween } from "@holo-fusion/admin-api/cluster-features";
import { expect, test } from "vitest";
import { sampleKnob, sampleNode, sampleNodeView } from "@holo-fusion/admin-api/testing/samples";
import { clusterVersionNewest } from "#base/cluster-version.ts";
import { adminTopology } from "#testing/admin-fixtures.ts";
import { runHoloctl } from "./cli.ts";

const release = (version: string) =>
  ({
    version,
    files: "whole",
    signature: "valid",
    facts: {
      commit: "9a5605c",
      manifestHash: version,
      clusterVersionMin: 1,
      clusterVersionMax: version === "1.4.0" ? 1 : 2,
      requiredVersions: [],
      bytes: 1,
      builtAt: "",
      metadataVersion: 1,
      storageFormats: [1],
      gates: [],
    },
  }) as const;

/** Three nodes, each with an agent; the one of node 3 does not answer when it is away. */
async function run(
  words: string,
  { isAway = false, areAllAway = false, isHeld = false, installed = ["1.4.0", "1.5.0"] } = {},
) {
  let out = "";
  let error = "";
  const asked: string[] = [];
  const agentOf = (target: string): AgentApi & { close(): void } => {
    const node = Number(target.at(-1));
    const act = async (what: string): Promise<void> => {
      if (areAllAway) throw new AgentCallFailed(`agent ${target}: cannot be reached`);
      if (isAway && node === 3) throw new Error(`agent ${target}: UNAVAILABLE`);
      asked.push(`${target} ${what}`);
    };
    const observe = async (): Promise<AgentView> => {
      await act("observe");
      return {
        node,
        addresses: { sql: "", health: "", grpc: "" },
        process: "running",
        crashes: node,
        current: release("1.4.0"),
        installed: installed.map(release),
        diskFreeBytes: 1e12,
        steps: [],
        runs: [],
        hold: isHeld ? { by: "bob", reason: "slow" } : undefined,
      };
    };
    return {
      observe,
      claim: observe,
      perform: observe,
      install: async (archive) => {
        for await (const part of archive) await act(`install ${String(part)}`);
        return release("1.5.0");
      },
      forget: (version) => act(`forget ${version}`),
      keepRun: () => act("keep"),
      listRuns: async () => [],
      hold: ({ by, reason }) => act(`hold ${by} ${reason}`),
      release: (by) => act(`release ${by}`),
      close: () => {},
    };
  };
  const api: Partial<AdminApi> = {
    topology: async () => adminTopology({ clusterVersion: 1 }),
    node: async () => sampleNodeView(sampleNode(1)),
    knobs: async () => [sampleKnob("schema_changes_enabled")],
  };
  const code = await runHoloctl({
    arguments: words.split(" "),
    environment: { USER: "ann" },
    isTerminal: false,
    writeOut: (text) => (out += text),
    writeError: (text) => (error += text),
    readFile: async () => "",
    sleep: async () => {},
    connect: () => ({ ...(api as AdminApi), close: () => {} }),
    connectAgent: ({ target }) => agentOf(target),
    async *openFile(path) {
      if (path === "missing") throw new Error("no such file");
      yield Buffer.from(path);
    },
  });
  return { code, out, error, asked };
}

test("status shows what every node runs and has, and names the agent that is silent", async () => {
  const { code, out } = await run("upgrade status", { isAway: true });
  expect(code).toBe(0);
  expect(out).toContain("| 2    | running | yes    | 2       | 1.4.0   | 1.4.0 1.5.0 |");
  expect(out).toContain("agent 127.0.0.1:15153: UNAVAILABLE");
});

test("without any agent it says what they are for", async () => {
  for (const words of ["status", "plan --to 1.5.0", "hold --reason slow"]) {
    const { code, out, error } = await run(`upgrade ${words}`, { areAllAway: true });
    expect([code, out]).toEqual([1, ""]);
    expect(error).toContain("no node has an agent that answers");
    expect(error).toContain("127.0.0.1:15151: cannot be reached");
  }
});

test("plan gives the order of the nodes, or all that stands in the way", async () => {
  const { code, out } = await run("upgrade plan --to 1.5.0");
  expect(out).toMatch(/^From 1\.4\.0 to 1\.5\.0, plan [0-9a-f]{16}\n/);
  expect(out).toContain("1 (canary)");
  expect(out).toContain("Clients cannot change the schema while nodes are changed.");
  expect(out).toContain("to version 2, for good:\n  Every stored row has a checksum");
  expect(code).toBe(0);

  const refused = await run("upgrade plan --to 1.4.0");
  expect(refused.out).toContain("No upgrade to 1.4.0 is possible now:\n");
  expect(refused.code).toBe(3);
  const unknown = await run("upgrade plan --to 1.6.0");
  expect(unknown.out).toContain("No agent that answers has 1.6.0.");
  expect(unknown.code).toBe(3);
});

test("every version of the cluster says what it brings", () => {
  for (let version = 2; version <= clusterVersionNewest; version++) {
    expect(featuresBetween(version - 1, version)).not.toEqual([]);
  }
});

test("install, hold, release and forget reach every agent, and tell who did not do it", async () => {
  const agents = ["127.0.0.1:15151", "127.0.0.1:15152", "127.0.0.1:15153"];
  const each = (what: string) => agents.map((agent) => `${agent} ${what}`);
  expect((await run("upgrade install --file a.tar.gz")).asked).toEqual(each("install a.tar.gz"));
  const missing = await run("upgrade install --file missing");
  expect(missing).toMatchObject({ code: 2, asked: [] });
  expect(missing.error.match(/no such file/g)).toHaveLength(1);
  expect((await run("upgrade hold --reason slow")).asked).toEqual(each("hold ann slow"));
  expect((await run("upgrade forget --to 1.4.0")).asked).toEqual(each("forget 1.4.0"));
  const { code, out } = await run("upgrade release --actor bob", { isAway: true });
  expect(code).toBe(3);
  expect(out).toBe("node 1 is not held\nnode 2 is not held\nagent 127.0.0.1:15153: UNAVAILABLE\n");
});

test("with --json every answer is JSON, with those who did not do it", async () => {
  const read = async (words: string, found = {}) =>
    JSON.parse((await run(`upgrade ${words} --json`, found)).out) as unknown;
  const signature = expect.any(String) as unknown;
  const version = expect.any(String) as unknown;
  expect(await read("install --file a.tar.gz")).toEqual({
    nodes: [1, 2, 3].map((node) => ({ node, version, signature })),
    problems: [],
  });
  expect(await read("release", { isAway: true })).toEqual({
    nodes: [{ node: 1 }, { node: 2 }],
    problems: ["agent 127.0.0.1:15153: UNAVAILABLE"],
  });
  expect(await read("plan --to 1.6.0")).toMatchObject({ refusals: [{ kind: "releaseMissing" }] });
  const idle = { isDone: false, trouble: "No upgrade is under way." };
  expect(await read("resume")).toEqual(idle);
});

test("start begins nothing without --yes, under a hold, or while something stands in the way", async () => {
  const shown = await run("upgrade start --to 1.5.0 --soak 5");
  expect(shown.out).toContain("Nothing was changed. With --yes it starts.");
  expect(shown.code).toBe(0);
  const isHeld = true;
  const held = await run("upgrade start --to 1.5.0 --yes", { isHeld });
  expect(held.out).toContain("bob has stopped upgrades at node 1: slow.");
  expect(held.code).toBe(3);
  expect(await run("upgrade start --to 1.4.0 --yes")).toMatchObject({ code: 3 });
  expect(await run("upgrade start --to 1.5.0 --soak 0 --yes")).toMatchObject({ code: 2 });
  for (const { asked } of [shown, held]) {
    expect(asked.filter((what) => !what.endsWith(" observe"))).toEqual([]);
  }
});

test("pause holds every agent; the other orders need an upgrade that is under way", async () => {
  const paused = await run("upgrade pause");
  expect(paused.asked).toContain("127.0.0.1:15152 hold ann paused");
  for (const order of ["resume", "abort", "rollback", "finalise"]) {
    const refused = { code: 3, out: "No upgrade is under way.\n" };
    expect(await run(`upgrade ${order}`)).toMatchObject(refused);
  }
});

test("wrong words are told before anybody is asked", async () => {
  expect(await run("upgrade fly")).toMatchObject({ code: 2, asked: [] });
  expect((await run("upgrade")).error).toContain("the subcommand is missing");
  const aimless = await run("upgrade plan");
  expect(aimless.code).toBe(2);
  expect(aimless.error).toContain("--to is missing");
  expect(await run("upgrade status --agent 1")).toMatchObject({ code: 2, asked: [] });
});
