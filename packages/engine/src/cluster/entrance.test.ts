import { expect, test } from "vitest";
import { ownVersions } from "#base/cluster-version.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { Entrance } from "./entrance.ts";
import { JoinRefused, type JoinRefusalReason, type JoinResponse } from "./join.ts";

type Answer = JoinRefusalReason | "silent" | "in";

/** Node 1 asks addresses that answer so, one answer after another; the last one stays. */
function world(answers: Readonly<Record<string, readonly Answer[]>>) {
  const runtime = simRuntime(1);
  const { clock } = runtime;
  const asked = new Map<string, number>();
  const response = (): JoinResponse => ({
    clusterId: "c1",
    peers: [],
    clusterVersion: 2,
    wallMs: clock.wallMs(),
  });
  const client = {
    join(address: string): Promise<JoinResponse> {
      const count = asked.get(address) ?? 0;
      asked.set(address, count + 1);
      const answer = answers[address]?.[count] ?? answers[address]?.at(-1) ?? "silent";
      if (answer === "in") return Promise.resolve(response());
      const error = answer === "silent" ? new Error("silent") : new JoinRefused(answer, answer);
      return Promise.reject(error);
    },
  };
  const entrance = new Entrance({
    runtime,
    nodeId: 1,
    addresses: { grpc: "a1", sql: "s1", health: "h1" },
    locality: new Map(),
    served: ownVersions,
  });
  const giveUp = new AbortController();
  clock.after(5_000, () => {
    giveUp.abort(new Error("given up"));
  });
  const question = { client, members: Object.keys(answers), signal: giveUp.signal };
  return {
    find: () => clock.time.run(entrance.findCluster({ ...question, clusterId: undefined })),
    compare: () => clock.time.run(entrance.compareClocks({ ...question, clusterId: "c1" })),
    resume: () => clock.time.run(entrance.ask({ ...question, clusterId: "c1" })),
  };
}

test("a new cluster may be made once everybody has said that they are in none, and not before", async () => {
  const late = world({ a2: ["silent", "noCluster"], a3: ["unavailable", "noCluster"] });
  expect(await late.find()).toBeUndefined();
  await expect(world({ a2: ["noCluster"], a3: ["silent"] }).find()).rejects.toThrow("given up");
  expect(await world({ a2: ["noCluster"], a3: ["silent", "in"] }).find()).toMatchObject({
    clusterId: "c1",
  });
  await expect(world({ a2: ["noCluster"], a3: ["nodeIdInUse"] }).find()).rejects.toThrow(
    "nodeIdInUse",
  );
});

test("a node with data goes past a foreign cluster to its own", async () => {
  expect(await world({ a2: ["otherCluster"], a3: ["in"] }).resume()).toMatchObject({
    clusterId: "c1",
  });
  await expect(world({ a2: ["otherCluster"], a3: ["removed"] }).resume()).rejects.toThrow(
    "removed",
  );
});

test("a node's clock is wrong if most others say so, and not by the word of one", async () => {
  await expect(world({ a2: ["clockOffset"], a3: ["clockOffset"] }).compare()).rejects.toThrow(
    "clockOffset",
  );
  for (const other of ["in", "silent", "removed"] as const) {
    await expect(world({ a2: ["clockOffset"], a3: [other] }).compare()).resolves.toBeUndefined();
  }
});
