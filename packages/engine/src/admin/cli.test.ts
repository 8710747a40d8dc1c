import { expect, test } from "vitest";
import { AdminCallFailed } from "@holo-fusion/admin-api/client";
import {
  sampleKnob,
  sampleNode,
  sampleRange,
  sampleReplica,
} from "@holo-fusion/admin-api/testing/samples";
import { adminApi, adminScene, adminTopology, noAgents } from "#testing/admin-fixtures.ts";
import type { AdminApi } from "@holo-fusion/admin-api/api";
import { runHoloctl } from "./cli.ts";
import type { CliWorld, ConnectOptions } from "./cli-world.ts";
import { renderState } from "./state-document.ts";
import type { NodeSummary, RangeSummary, ReplicaSummary } from "@holo-fusion/admin-api/topology";

function node(nodeId: number): NodeSummary {
  return sampleNode(nodeId, {
    membership: nodeId === 3 ? "decommissioning" : "active",
    liveness: nodeId === 2 ? "dead" : "live",
  });
}

function replica(nodeId: number, changes: Partial<ReplicaSummary>): ReplicaSummary {
  return sampleReplica(nodeId, { recordCount: 1_234_567, ...changes });
}

function range(rangeId: number, changes: Partial<RangeSummary>): RangeSummary {
  return sampleRange(rangeId, ["", ""], changes);
}

const topology = adminTopology({
  clusterId: "c-1",
  answeredBy: 1,
  answeredAtMs: 1_700_000_000_000,
  nodes: [node(1), node(2), node(3), { ...node(4), membership: "removed" }],
  ranges: [
    range(1, {
      endKey: Buffer.from("m"),
      replicas: [
        replica(1, { leaseholder: true }),
        replica(2, { reported: false, error: "timeout" }),
        replica(3, { role: "learner", recordCount: 12 }),
      ],
    }),
    range(2, {
      startKey: Buffer.from("m"),
      endKey: Buffer.from([2, 255, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12]),
      replicas: [replica(1, { recordCount: 0, leaseholder: true })],
    }),
  ],
  missingNodes: [2],
});

interface Run {
  readonly code: number;
  readonly out: string;
  readonly error: string;
  readonly connected: readonly ConnectOptions[];
}

async function run(
  words: string,
  changes: Partial<CliWorld> & { readonly fails?: boolean } = {},
): Promise<Run> {
  let out = "";
  let error = "";
  const connected: ConnectOptions[] = [];
  const api: AdminApi & { close(): void } = {
    ...adminApi(),
    topology: () =>
      changes.fails === true
        ? Promise.reject(new Error("127.0.0.1:15051: no answer within 10 ms"))
        : Promise.resolve(topology),
    async *watchTopology() {},
    state: () => Promise.resolve(renderState(adminScene({ topology }))),
    knobs: () =>
      Promise.resolve([
        sampleKnob("pg_port", {
          value: "1",
          defaultValue: "55432",
          source: "flag",
          minimum: "0",
          maximum: "65535",
          live: false,
          ofNode: true,
        }),
      ]),
    close: () => {},
  };
  const code = await runHoloctl({
    arguments: words === "" ? [] : words.split(" "),
    environment: {},
    ...noAgents,
    isTerminal: false,
    writeOut: (text) => (out += text),
    writeError: (text) => (error += text),
    readFile: (path) => Promise.resolve(`content of ${path}`),
    sleep: () => Promise.resolve(),
    connect(options) {
      connected.push(options);
      return api;
    },
    ...changes,
  });
  return { code, out, error, connected };
}

test("topology prints one row per node and range, then totals", async () => {
  const { code, out } = await run("topology");
  expect(code).toBe(0);
  expect(out).toBe(
    [
      "+------+-----------------+-------------+-------+-------------------------------+--------------+------------+----------+",
      "| NODE | NODE_STATE      | ROLE        | SHARD | RANGE                         | RECORDS      | STATE      | LIVENESS |",
      "+------+-----------------+-------------+-------+-------------------------------+--------------+------------+----------+",
      "| 1    | Active          | leaseholder | 1     | [start, m)                    | 1,234,567    |            | live     |",
      "| 1    | Active          | leaseholder | 2     | [m, 0x02ff01020...08090a0b0c) | 0            |            | live     |",
      "| 2    | Active          | replica     | 1     | [start, m)                    | ERR(timeout) |            | DOWN     |",
      "| 3    | Decommissioning | replica     | 1     | [start, m)                    | 12           | in:Learner | live     |",
      "| 4    | Removed         | -           | -     | -                             | -            |            | -        |",
      "+------+-----------------+-------------+-------+-------------------------------+--------------+------------+----------+",
      "TOTALS | nodes: 4 | states: Active: 2, Decommissioning: 1, Removed: 1 | shards: 2 | unique: 1,234,567 | replicated: 1,234,579 (partial)",
      "SPLIT | attempts: 0 | success: 0 | failures: 0 (transient: 0) | backoff: 0 | attempts_by: -",
      "did not answer: node 2",
      "",
    ].join("\n"),
  );
});

test("topology marks a node that gave no answer before it counts as dead", async () => {
  const silent = adminTopology({ nodes: [sampleNode(1), sampleNode(2)], missingNodes: [2] });
  const api = adminApi({ topology: () => Promise.resolve(silent) });
  const { out } = await run("topology", { connect: () => ({ ...api, close: () => {} }) });
  expect(out).toMatch(/^\| 2 +\| Active .*\| NO_ANSWER \|$/m);
});

test("topology names the nodes whose disks are full", async () => {
  const nodes = [sampleNode(1), sampleNode(2, { diskUsedFraction: 1 })];
  const full = adminApi({ topology: () => Promise.resolve(adminTopology({ nodes })) });
  const { out } = await run("topology", { connect: () => ({ ...full, close: () => {} }) });
  expect(out).toContain("writes stop on node 2: disk below its reserve");
});

test("JSON holds what the table does, with keys in hexadecimal", async () => {
  const { out } = await run("--json topology");
  const parsed: unknown = JSON.parse(out);
  expect(parsed).toHaveProperty("ranges.0.leaseholder", 1);
  expect(parsed).toHaveProperty("ranges.0.endKey", "6d");
  expect(parsed).toHaveProperty("ranges.0.replicas.0.reported", true);
  expect(parsed).toHaveProperty("ranges.0.replicas.0.recordCount", 1_234_567);
});

test("state is a JSON document in the shape that operators' scripts read", async () => {
  const { out } = await run("state");
  expect(JSON.parse(out)).toMatchObject({
    epoch: 4,
    frozen: false,
    replication_factor: 3,
    members: { "1": { node_id: 1, grpc_addr: "127.0.0.1:15051", state: "Active" } },
    shards: [{ shard_id: 1, shard_index: 0, start_key: [], end_key: [109], leaseholder: 1 }, {}],
    shard_replica_roles: { "1": { "1": "Voter", "3": "Learner" } },
  });
});

test("knobs are listed with value, default and source", async () => {
  expect((await run("knobs")).out).toContain("| HOLO_FUSION_PG_PORT | 1     | 55432   |");
});

test.each([
  ["", "a command is missing"],
  ["topologie", "topologie is not a command"],
  ["constructor", "constructor is not a command"],
  ["state constructor", 'state does not know what "constructor" is'],
  ["topology state", "one command at a time"],
  ["--frob state", "--frob is not an option"],
  ["state --target", "--target needs a value"],
  ["state --target nohost", "expected host:port"],
  ["state --timeout 0", "expected 1 to 3600000 ms"],
  ["state --cert a.pem", "--cert and --key go together"],
  ["state --cert a --key b", "--cert needs --ca"],
])("wrong usage ends with 2: %j", async (words, problem) => {
  const { code, error, out } = await run(words);
  expect(code).toBe(2);
  expect(error).toContain(problem);
  expect(out).toBe("");
});

test("a node that cannot be asked is one line and 1; help and version are 0", async () => {
  const failed = await run("topology", { fails: true });
  expect([failed.code, failed.error]).toEqual([
    1,
    "holoctl: 127.0.0.1:15051: no answer within 10 ms\n",
  ]);
  const away = new AdminCallFailed("a:1: the node cannot be reached", {
    status: "UNAVAILABLE",
    details: "",
    cause: undefined,
  });
  const asked = { ...adminApi({ topology: () => Promise.reject(away) }), close: () => {} };
  expect(await run("topology", { connect: () => asked })).toMatchObject({
    code: 1,
    error: "holoctl: a:1: the node cannot be reached; --target asks another node\n",
  });
  expect((await run("--help")).out).toContain("Usage: holoctl");
  expect((await run("--version")).out).toMatch(/^holoctl \d+\.\d+\.\d+\n$/);
});

test("target and TLS reach the connection; colour needs a terminal and no NO_COLOR", async () => {
  const { connected } = await run("state --target=[::1]:9 --ca ca.pem --cert c.pem --key k.pem");
  expect(connected).toEqual([
    {
      target: "[::1]:9",
      timeoutMs: 10_000,
      tls: {
        caPem: "content of ca.pem",
        certificatePem: "content of c.pem",
        keyPem: "content of k.pem",
      },
    },
  ]);
  expect((await run("topology", { isTerminal: true })).out).toContain("\u001b[33mdid not answer");
  const plain = await run("topology", { isTerminal: true, environment: { NO_COLOR: "1" } });
  expect(plain.out).not.toContain("\u001b");
});
