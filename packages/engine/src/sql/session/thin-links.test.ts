import { expect, test } from "vitest";
import { tablePrefix } from "#base/keys.ts";
import { calmLink } from "#runtime/sim/sim-network.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import { runText, showResult, SqlClient } from "#testing/sql-client.ts";

const thinLink = { ...calmLink, delayMsMin: 5, delayMsMax: 5, bytesPerSecond: 1_250_000 };

/** Links of 10 Mbit/s. Node 1 serves three ranges: the catalog, `large` and `small`. */
async function open(...statements: readonly string[]) {
  const cluster = new SimCluster(1);
  const { time, network } = cluster;
  await cluster.bootstrap(3);
  const clients = await Promise.all(
    [1, 2, 3].map((id) => SqlClient.onNode(cluster, id, { schemaChangeJobRows: 100 })),
  );
  /** In a new session. */
  const send = async (nodeId: number, text: string) => {
    const session = await clients[nodeId - 1]?.connect();
    return session === undefined ? "no such node" : showResult(await runText(session, text));
  };
  const run = (nodeId: number, text: string) => time.run(send(nodeId, text));
  await run(1, "CREATE TABLE large (id int PRIMARY KEY, v text)");
  await run(1, "CREATE TABLE small (id int PRIMARY KEY, n int); INSERT INTO small VALUES (1, 0)");
  for (const text of statements) expect(await run(1, text)).not.toContain("ERROR");
  const { splits, replicaOperations } = cluster.node(1).running.cluster;
  for (const id of [16_384, 16_385]) await time.run(splits.splitAt(tablePrefix(id)));
  await time.runFor(2_000);
  for (const rangeId of [2, 3]) await time.run(replicaOperations.transferLease(rangeId, 1));
  expect([1, 2, 3].map((rangeId) => cluster.leaseholder(rangeId))).toEqual([1, 1, 1]);
  // So that they know the leaseholders.
  for (const nodeId of [2, 3])
    await run(nodeId, "SELECT FROM large WHERE id = 0; SELECT FROM small WHERE id = 0");
  network.setFaults(thinLink);
  return { cluster, time, network, send, run };
}

const insertMegabytes = (id: number, megabytes: number) =>
  `INSERT INTO large VALUES (${id}, repeat('x', ${megabytes * 1e6}))`;

test("a row that takes longer than any timeout is written through another node, and sent there twice at most", async () => {
  const { network, run } = await open();
  const before = network.bytesSent;
  expect(await run(2, insertMegabytes(1, 15))).toBe("INSERT 0 1");
  // To the leaseholder, and from there to each follower. The first attempt may outlast its promise on the catalog.
  expect(Math.round((network.bytesSent - before) / 15e6)).toBeLessThanOrEqual(4);
});

test("a write that has come too late gets more time", async () => {
  const { cluster, network, run } = await open();
  await cluster.setKnob("placement_frozen", "true");
  network.setFaults({ ...thinLink, bytesPerSecond: 200_000 });
  expect(await run(2, insertMegabytes(1, 3))).toBe("INSERT 0 1");
});

test("a row that takes longer than any timeout is read through another node", async () => {
  const { cluster, time, run } = await open(insertMegabytes(1, 15));
  await cluster.setKnob("placement_frozen", "true");
  const startMs = time.nowMs;
  expect(await run(3, "SELECT v FROM large WHERE id = 1")).toHaveLength(15_000_011);
  expect(time.nowMs - startMs).toBeGreaterThan(10_000);
});

test.each([
  ["a row", "UPDATE small SET n = n + 1", "UPDATE 1"],
  ["two ranges", "UPDATE small SET n = n + 1; INSERT INTO large VALUES (0, '')", "INSERT 0 1"],
  ["the catalog", "CREATE TABLE other (id serial PRIMARY KEY)", "CREATE TABLE"],
  ["a load", "INSERT INTO small SELECT generate_series(2, 30001)", "INSERT 0 30000"],
])(
  "a write of %s waits behind the rows of others, and no leader gives up",
  async (_, text, tag) => {
    const { cluster, time, send } = await open();
    const terms = () =>
      [1, 2, 3].map((id) => cluster.node(1).running.stores.replica(id)?.raft.term);
    const before = terms();
    const loads = [1, 2, 3].map((id) => send(1, insertMegabytes(id, 10)));
    await time.runFor(1_500);
    expect(await time.run(send(3, text))).toContain(tag);
    expect(await time.run(Promise.all(loads))).toEqual(loads.map(() => "INSERT 0 1"));
    expect(terms()).toEqual(before);
  },
);

test("the writes of many clients of one node queue for longer than one of them may take", async () => {
  const { time, send, run } = await open();
  const loads = Array.from({ length: 16 }, (_, id) => send(2, insertMegabytes(id, 1.5)));
  expect((await time.run(Promise.all(loads))).filter((tag) => tag !== "INSERT 0 1")).toEqual([]);
  expect(await run(1, "SELECT count(*) FROM large")).toContain("\n16\n");
});

test("an index is filled in pieces that arrive in time", async () => {
  const rows = "INSERT INTO large SELECT g, repeat(g::text, 200) FROM generate_series(1, 1000) g";
  const { cluster, network, run } = await open(rows);
  await cluster.setKnob("placement_frozen", "true");
  network.setFaults({ ...thinLink, bytesPerSecond: 400_000 });
  const create = "SET statement_timeout = '60s'; BEGIN; CREATE INDEX ON large (v); COMMIT";
  expect(await run(2, create)).not.toContain("ERROR");
  const found = "SET enable_seqscan = off; SELECT count(*), sum(id) FROM large WHERE v > '0'";
  expect(await run(1, found)).toContain("1000 | 500500");
});

test("a leaseholder that is cut off in a congestion is not waited for", async () => {
  const { time, network, send } = await open();
  void send(1, insertMegabytes(1, 30));
  await time.runFor(2_000);
  network.partition([[1], [2, 3]]);
  const startMs = time.nowMs;
  expect(await time.run(send(2, "UPDATE small SET n = n + 1"))).toBe("UPDATE 1");
  expect(time.nowMs - startMs).toBeLessThan(8_000);
});

test.each([
  ["after two attempts of two minutes", "0", 240_000, 241_000],
  ["by statement_timeout", "5s", 5_000, 6_000],
])("the wait for a commit that queues ends %s", async (_, timeout, fromMs, toMs) => {
  const { time, network, run } = await open();
  network.setFaults({ ...thinLink, bytesPerSecond: 5_000 });
  const startMs = time.nowMs;
  const text = `SET statement_timeout = '${timeout}'; ${insertMegabytes(1, 1)}`;
  expect(await run(1, text)).toContain("ERROR: 40003");
  expect(time.nowMs - startMs).toBeGreaterThanOrEqual(fromMs);
  expect(time.nowMs - startMs).toBeLessThan(toMs);
});
