import { expect, test } from "vitest";
import { sampleNode, sampleRange, sampleReplica } from "@holo-fusion/admin-api/testing/samples";
import {
  adminApi,
  adminMerge,
  adminOperations,
  adminScene,
  adminTopology,
  noAgents,
} from "#testing/admin-fixtures.ts";
import type { JobView } from "#jobs/job-view.ts";
import type { MoveStatus } from "#cluster/range-operations.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { ActionRunner } from "./action-runner.ts";
import { runHoloctl } from "./cli.ts";
import { listOperations } from "./operation-list.ts";
import { readRange } from "./range-reader.ts";
import type { ClusterSnapshot } from "./cluster-snapshot.ts";

/** holoctl against a cluster whose state the test may change between commands. */
function terminal(changes: Parameters<typeof adminOperations>[0] = {}) {
  const runtime = simRuntime(3);
  const world = adminOperations(changes);
  const seen: { snapshot: ClusterSnapshot; underWay: ClusterSnapshot | undefined } = {
    snapshot: adminScene(),
    underWay: undefined,
  };
  const runner = new ActionRunner({
    clock: runtime.clock,
    log: runtime.log,
    operations: world.operations,
    observe: () => Promise.resolve(seen.snapshot),
  });
  const api = adminApi({
    plan: (action) => runner.plan(action),
    apply: (request) => runner.apply(request),
    operations: () =>
      Promise.resolve(listOperations(seen.underWay ?? seen.snapshot, [], changes.jobs)),
    range: (rangeId) => readRange(rangeId, seen.snapshot, world.operations, nothingMeasured),
  });
  let slept = 0;
  const run = async (words: string, onSleep: () => void = () => {}) => {
    let out = "";
    let error = "";
    const code = await runHoloctl({
      arguments: words.split(" "),
      environment: { USER: "tester" },
      ...noAgents,
      isTerminal: false,
      writeOut: (text) => (out += text),
      writeError: (text) => (error += text),
      readFile: () => Promise.reject(new Error("no files")),
      sleep: () => {
        slept += 1;
        onSleep();
        return Promise.resolve();
      },
      connect: () => ({ ...api, close: () => {} }),
    });
    return { code, out, error };
  };
  return { run, world, seen, slept: () => slept };
}

const nothingMeasured = {
  grid: { fromBucket: 0, buckets: 1, bucketsPerColumn: 1, columnCount: 1 },
  parts: [],
};

/** The hash that a plan was printed with. */
function hashIn(out: string): string {
  return /^PLAN (\S+)/m.exec(out)?.[1] ?? "";
}

test("a split prints its plan and does nothing", async () => {
  const { run, world } = terminal();
  const { code, out } = await run("split --split-key p");
  expect(code).toBe(0);
  const hash = hashIn(out);
  expect(hash).toMatch(/^[0-9a-f]{16}-[0-9a-z]+$/);
  expect(out.replaceAll(hash, "HASH")).toBe(`PLAN HASH
  Split shard 2 (orders) at 0x70
TARGETS
  shard 2 (orders/2: m to t): m to t -> m to 0x70
  a new shard: - -> 0x70 to t
EFFECT
  1. Shard 2 keeps its number and everything below 0x70.
  2. A new shard takes everything from 0x70 on, with the same replicas, led by node 2 at first.
  3. No key is moved and nothing is frozen: it is one entry in the shard's log.
BLAST RADIUS
  shards at risk: 0 | failures left: 1 | leases moved: 0 | moved: 0 B | takes: no time
  clients see: No error. Statements that meet the split are sent to the right half by the node.
CHECKS
  ok    the key is in the shard: 0x70 lies in shard 2.
  ok    the key is no boundary already: Both halves get keys of m to t.
  ok    a shard may begin at the key: Rows on both sides of 0x70 stay whole.
  warn  something can be in the new shard: No table has keys from 0x70 to t: the new shard would stay empty.
  ok    the cluster may have one more shard: The cluster has 3 shards, and there is no cap.
  ok    the shard accepts writes: 3 of 3 replicas answer and node 2 holds the lease.
  ok    nothing else is under way with the shard: No merge and no move.
  ok    all nodes answered: The plan rests on the word of every node.
INVERSE
  Merging shard 2 with the new one puts it back as it was.

Nothing was done. To do it, within five minutes:
  holoctl split --hex --split-key 70 --plan HASH --yes
`);
  expect(world.done).toEqual([]);
});

test("the line that a plan ends with applies it, and only it", async () => {
  const { run, world, seen } = terminal();
  const hash = hashIn((await run("split --split-key p")).out);
  expect(await run(`split --hex --split-key 70 --plan ${hash} --yes`)).toMatchObject({
    code: 0,
    out: "ok left_shard_id=2 right_shard_id=9\nShard 2 ends at 0x70 now; shard 9 begins there.\n",
  });
  seen.snapshot = adminScene({ merges: [{ ...adminMerge(), isPaused: true }] });
  const late = await run(`split --hex --split-key 70 --plan ${hash} --yes`);
  expect(late.code).toBe(3);
  expect(late.out).toContain("STALE");
  expect(late.out).toContain("are being merged");
  expect(world.done).toHaveLength(1);
});

test("--yes prints plan and result; --json has both", async () => {
  const { run, world } = terminal();
  const { code, out } = await run("transfer-lease --shard-id 1 --leaseholder 3 --yes");
  expect(code).toBe(0);
  expect(out).toContain("PLAN ");
  expect(out).toContain("ok\nNode 3 serves shard 1 now.\n");
  const json: unknown = JSON.parse((await run("freeze --frozen true --yes --json")).out);
  expect(json).toMatchObject({
    plan: { title: "Freeze placement" },
    result: { outcome: "done" },
  });
  expect(world.done.map(([name]) => name)).toEqual(["transferLease", "setKnob"]);
});

test("a refusal ends with 3, says why and what would help, and does nothing", async () => {
  const { run, world } = terminal();
  const { code, out } = await run("decommission --node-id 2 --yes");
  expect(code).toBe(3);
  expect(out).toContain(
    "REFUSED\n  Only 2 nodes that may hold replicas would stay, and each shard wants 3.\n  To make it possible: Add 1 node first, or lower the replication factor.",
  );
  expect(world.done).toEqual([]);
});

test("--wait follows an operation to its end", async () => {
  const { run, seen, slept } = terminal();
  seen.underWay = adminScene({ merges: [adminMerge()] });
  const ended = await run("merge --left-shard-id 2 --yes --wait", () => {
    seen.underWay = undefined;
    const ranges = [sampleRange(1, ["", "m"]), sampleRange(2, ["m", ""])];
    seen.snapshot = adminScene({ topology: adminTopology({ ranges }) });
  });
  expect(ended.code).toBe(0);
  expect(ended.out).toContain("ok (merge started)");
  expect(ended.out).toContain("It has ended.");
  expect(slept()).toBe(1);
});

/** Shard 2 has its voters on these nodes, of four. */
function voters(...nodeIds: readonly number[]): ClusterSnapshot {
  const replicas = nodeIds.map((nodeId) => sampleReplica(nodeId, { leaseholder: nodeId === 1 }));
  const nodes = [1, 2, 3, 4].map((nodeId) => sampleNode(nodeId));
  return adminScene({
    topology: adminTopology({ nodes, ranges: [sampleRange(2, ["", ""], { replicas })] }),
  });
}

const moving: MoveStatus = {
  rangeId: 2,
  nodeId: 1,
  cause: "operator",
  from: [1, 2, 3],
  to: [1, 2, 4],
  leaseholder: 0,
  phase: "snapshot",
  detail: "node 4 takes in the data",
  failureCount: 0,
  startedAtMs: 0,
  progressAtMs: 0,
};

test("--wait sees a move through that nobody tells of while its lease changes hands", async () => {
  const { run, seen, slept } = terminal();
  seen.snapshot = voters(1, 2, 3);
  const ended = await run("rebalance --shard-id 2 --replica 1,2,4 --yes --wait", () => {
    seen.underWay = slept() === 4 ? adminScene({ moves: [moving] }) : undefined;
    if (slept() === 12) seen.snapshot = voters(1, 2, 4);
  });
  expect(ended.out).toContain("It has ended.");
  expect(ended.code).toBe(0);
});

test.each([
  "rebalance --shard-id 2 --replica 1,2,4 --yes --wait",
  "add-replica --shard-id 2 --node-id 3,4 --yes --wait",
])("--wait says what became of a move that came to nothing: %s", async (words) => {
  const { run, seen } = terminal({
    replicas: {
      placementHistory: (rangeId) =>
        Promise.resolve([
          {
            rangeId,
            atMs: 5,
            kind: "moveAborted",
            cause: "operator",
            from: [1, 2, 3],
            to: [1, 2, 4],
            detail: "node 4 is not there any more",
          },
        ]),
    },
  });
  seen.snapshot = words.startsWith("add") ? voters(1) : voters(1, 2, 3);
  const { code, out } = await run(words);
  expect(code).toBe(3);
  expect(out).toContain("It ended without coming to what was planned.");
  expect(out).toContain("node 4 is not there any more");
});

test("jobs are listed when they are over too, and one that goes on can be paused", async () => {
  const job: JobView = {
    id: 12,
    kind: "index",
    description: "CREATE INDEX by_day ON sales",
    status: "running",
    rowsDone: 250,
    rowsTotal: 1_000,
    rowsPerSecond: 50,
    leftMs: 15_000,
    user: "datafusion",
    application: "",
    nodeId: 2,
    startedAtMs: 5_000,
    finishedAtMs: undefined,
    error: "",
  };
  const over = { ...job, id: 11, status: "succeeded", finishedAtMs: 4_000 } as const;
  const { run, world } = terminal({ jobs: [over, job] });
  const jobs = (await run("jobs")).out;
  expect(jobs).toMatch(/12 .* running .* 250 of 1000 .* 50 rows\/s/);
  expect(jobs).toMatch(/11 .* done/);
  const { out } = await run("operations");
  expect(out).toContain("job/12");
  expect(out).not.toContain("job/11");

  expect(await run("job --job-id 11 --pause --yes")).toMatchObject({
    code: 3,
    out: expect.stringContaining("Its status is succeeded."),
  });
  expect(world.done).toEqual([]);
  expect((await run("job --job-id 12 --pause --yes")).code).toBe(0);
  expect(world.done).toEqual([["controlJob", 12, "pause"]]);
});

test("merge-status has the columns that operators know", async () => {
  const { run } = terminal();
  const api = adminApi({
    state: () =>
      Promise.resolve(
        JSON.stringify({
          shard_merges: {
            2: { left_shard_id: 2, right_shard_id: 3, phase: "Copying", paused: true },
          },
        }),
      ),
  });
  expect((await run("operations")).out).toBe("no operations\n");
  const ask = async (...words: readonly string[]): Promise<string> => {
    let text = "";
    await runHoloctl({
      arguments: ["merge-status", ...words],
      environment: {},
      ...noAgents,
      isTerminal: false,
      writeOut: (part) => (text += part),
      writeError: () => {},
      readFile: () => Promise.reject(new Error("no files")),
      sleep: () => Promise.resolve(),
      connect: () => ({ ...api, close: () => {} }),
    });
    return text;
  };
  const out = await ask();
  expect(out.split("\n")[1]).toBe(
    "| LEFT | RIGHT | PHASE   | PAUSED | ROWS | BYTES | LAG_OPS | RETRIES | ETA | LAST_ERROR | STARTED_MS | LAST_PROGRESS_MS | CUTOVER_EPOCH |",
  );
  expect(out).toContain("| 2    | 3     | Copying | yes    |");
  expect(JSON.parse(await ask("--json"))).toEqual([
    { left_shard_id: 2, right_shard_id: 3, phase: "Copying", paused: true },
  ]);
});

test("topology shows merges on both sides and moves on the replicas", async () => {
  const topology = adminTopology();
  const [first, second, third] = topology.ranges;
  const ranges = [
    {
      ...first,
      operation: "moving: snapshot",
      replicas: first?.replicas.map((replica) => ({
        ...replica,
        role: replica.nodeId === 3 ? "learner" : replica.role,
      })),
    },
    { ...second, operation: "merging with 3: catchup, paused" },
    { ...third, operation: "merging into 2: catchup" },
  ];
  const api = adminApi({
    topology: () => Promise.resolve(Object.assign({}, topology, { ranges })),
  });
  let out = "";
  await runHoloctl({
    arguments: ["topology"],
    environment: {},
    ...noAgents,
    isTerminal: false,
    writeOut: (text) => (out += text),
    writeError: () => {},
    readFile: () => Promise.reject(new Error("no files")),
    sleep: () => Promise.resolve(),
    connect: () => ({ ...api, close: () => {} }),
  });
  expect(out).toContain("| in:Snapshot ");
  expect(out).toContain("| left:Catchup paused |");
  expect(out).toContain("| right:Catchup       |");
});

test.each([
  ["split", "--split-key, --table or --shard-id is missing"],
  ["split --split-key 0g --hex", "hexadecimal digits"],
  ["split --table t", "--table and --values go together"],
  ["split --split-key a --table t --values 1", "either --split-key or --table"],
  ["merge", "--left-shard-id is missing"],
  ["merge --left-shard-id 1 --pause --cancel", "one of --pause, --resume and --cancel"],
  ["rebalance --shard-id 1", "--replica is missing"],
  ["rebalance --replica 1", "--shard-id is missing"],
  ["rebalance --shard-id 1 --replica 1 --moves 3", "either --shard-id or --moves"],
  ["merge --left-shard-id 1 --right-shard-id 2 --pause", "either --right-shard-id or --pause"],
  ["drain", "--node-id is missing"],
  ["drain --node-id 0", "expected a number from 1 on"],
  ["drain --node-id two", "expected a number from 1 on"],
  ["freeze --frozen maybe", "--frozen is true or false"],
  ["set", "the knob is missing"],
  ["set log_level", "the value is missing"],
  ["set log_level debug info", 'set does not know what "info" is'],
  ["split 99", 'split does not know what "99" is'],
  ["split --tabel t", "--tabel is not an option of split"],
  ["drain topology", "one command at a time: drain or topology"],
  ["set log_level debug --ttl 5", "expected a time such as 90s"],
  ["set log_level debug --guard m", "expected a metric and its bound"],
  ["reset", "the knob is missing"],
  ["freeze --frozen true --plan abc", "--plan needs --yes"],
  ["drain --node-id 1 --shard-id 2", "--shard-id is not an option of drain"],
  ["topology --yes", "--yes is not an option of topology"],
  ["split --split-key a --split-key b", "--split-key is given twice"],
])("wrong usage ends with 2: %j", async (words, problem) => {
  const { run, world } = terminal();
  const { code, error, out } = await run(words);
  expect([code, out]).toEqual([2, ""]);
  expect(error).toContain(problem);
  expect(world.done).toEqual([]);
});

test("what is asked of a table or a shard that is not there is an error, and not nothing", async () => {
  const page = { ranges: [], nextPageToken: "", matchingCount: 0, totals: adminTopology().totals };
  const provenance = { answeredBy: 1, answeredAtMs: 0, missingNodes: [] };
  const run = async (words: string) => {
    let error = "";
    const code = await runHoloctl({
      arguments: words.split(" "),
      environment: {},
      ...noAgents,
      isTerminal: false,
      writeOut: () => {},
      writeError: (text) => (error += text),
      readFile: () => Promise.reject(new Error("no files")),
      sleep: () => Promise.resolve(),
      connect: () => ({
        ...adminApi({
          listRanges(query) {
            const isAll = query.table === "orders" && !query.withProblems;
            return Promise.resolve({ ...page, matchingCount: isAll ? 1 : 0, provenance });
          },
          range: () => Promise.resolve(undefined),
          conflicts: () =>
            Promise.resolve({
              startMs: 0,
              columnMs: 1,
              columnCount: 0,
              rows: [],
              entries: [],
              pairs: [],
              total: 0,
              provenance,
            }),
        }),
        close: () => {},
      }),
    });
    return [code, error];
  };
  expect(await run("shards --table nope")).toEqual([3, "holoctl: there is no table nope\n"]);
  expect(await run("shards --table orders --problems")).toEqual([0, ""]);
  expect(await run("conflicts --shard-id 99")).toEqual([3, "holoctl: there is no shard 99\n"]);
  expect(await run("conflicts")).toEqual([0, ""]);
});

test("each command tells of itself", async () => {
  const { run } = terminal();
  const { out } = await run("split --help");
  expect(out).toContain("holoctl split --table <name> [--index <name>] --values <value>");
  expect(out).toContain("Without --yes it prints its plan and does nothing.");
  expect((await run("--help")).out).toContain("decommission");
});
