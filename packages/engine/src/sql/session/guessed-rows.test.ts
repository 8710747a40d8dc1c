import { serialize } from "pg-protocol";
import { afterEach, expect, test, vi } from "vitest";
import { ownVersions } from "#base/cluster-version.ts";
import { zeroTimestamp } from "#base/hlc.ts";
import { tablePrefix, tableSpan } from "#base/keys.ts";
import { RangeCalls } from "#kv/range-calls.ts";
import { passedOverMax } from "#kv/row-guesses.ts";
import { exchange, serveEngine } from "#testing/served-engine.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import { splitTableId } from "#testing/split-table.ts";
import { runText, showResult, SqlClient } from "#testing/sql-client.ts";

afterEach(() => void vi.restoreAllMocks());

/** Node 2 serves the table. `remote` is a client of node 3. */
async function open(clusterVersion = ownVersions.max) {
  const cluster = new SimCluster(1, { servedBy: () => ({ ...ownVersions, max: clusterVersion }) });
  await cluster.bootstrap(3);
  const { time } = cluster;
  const connect = async (nodeId: number) => {
    const session = await (await SqlClient.onNode(cluster, nodeId)).connect();
    return (text: string) => time.run(runText(session, text).then(showResult));
  };
  const [local, remote] = [await connect(2), await connect(3)];
  await local("CREATE TABLE t (id int PRIMARY KEY, n int CHECK (n < 100))");
  await local("INSERT INTO t SELECT g, 0 FROM generate_series(1, 5) g");
  await time.run(cluster.node(1).running.cluster.splits.splitAt(tablePrefix(splitTableId)));
  await time.runFor(5_000);
  expect(cluster.leaseholder(2)).toBe(2);
  const metric = (nodeId: number, name: string) =>
    cluster.node(nodeId).running.runtime.metrics.value(name);
  return {
    cluster,
    local,
    remote,
    /** Node 3 gets the catalog, and a promise that it stays. */
    async warmUp() {
      for (let count = 0; count < 3; count++) await remote("SELECT n FROM t WHERE id = 5");
    },
    /** Its replica applies nothing from now on. */
    fallBehind: () =>
      void vi.spyOn(cluster.node(3).running.stores.gate, "admits").mockReturnValue(false),
    counts: () => ({
      guesses: metric(3, "row_guesses"),
      wrong: metric(3, "row_guesses_wrong"),
      conflicts: metric(2, "distributed_write_conflicts"),
    }),
    rows: async () =>
      (await local("SELECT string_agg(id || '=' || n, ' ' ORDER BY id) FROM t")).split("\n")[1],
  };
}

const increment = "UPDATE t SET n = n + 1 WHERE id = 1";
const upsert = "INSERT INTO t VALUES (9, 1) ON CONFLICT (id) DO UPDATE SET n = t.n + 1";

test.each([
  [increment, "1=1 2=0 3=0 4=0 5=0"],
  [`${increment} RETURNING n`, "1=1 2=0 3=0 4=0 5=0"],
  ["DELETE FROM t WHERE id = 2", "1=0 3=0 4=0 5=0"],
  [upsert, "1=0 2=0 3=0 4=0 5=0 9=1"],
])("%s asks the leaseholder only to commit", async (text, expected) => {
  const { remote, warmUp, counts, rows } = await open();
  await warmUp();
  const execute = vi.spyOn(RangeCalls.prototype, "execute");
  expect(await remote(text)).not.toContain("ERROR");
  const kinds = execute.mock.calls.map(([, { kind }]) => kind).filter((kind) => kind !== "promise");
  expect(kinds).toEqual(["commit"]);
  expect(counts()).toEqual({ guesses: 1, wrong: 0, conflicts: 0 });
  expect(await rows()).toBe(expected);
});

const levels = ["serializable", "repeatable read", "read committed"];
const staleCases = [
  { before: "SET n = 7", text: increment, answer: "UPDATE 1", row: "1=8" },
  { before: "SET n = 7", text: `${increment} AND n = 7`, answer: "UPDATE 1", row: "1=8" },
  { before: "SET n = 7", text: `${increment} AND n = 0`, answer: "UPDATE 0", row: "1=7" },
  { before: "SET n = 99", text: increment, answer: "23514", row: "1=99" },
  { before: "SET id = 9", text: increment, answer: "UPDATE 0", row: "9=0" },
  { before: "SET id = 9", text: upsert, answer: "INSERT 0 1", row: "9=1" },
  {
    before: "SET n = 2",
    text: "UPDATE t SET n = 10 / n WHERE id = 1",
    answer: "UPDATE 1",
    row: "1=5",
  },
  {
    before: "SET id = 9",
    text: "INSERT INTO t VALUES (1, 4) ON CONFLICT (id) DO UPDATE SET n = 5",
    answer: "INSERT 0 1",
    row: "1=4",
  },
];

test.each(levels.flatMap((level) => staleCases.map((each) => ({ level, ...each }))))(
  "a replica that has missed $before leaves no trace in $text, under $level",
  async ({ level, before, text, answer, row }) => {
    const { local, remote, warmUp, fallBehind, counts, rows } = await open();
    await remote(`SET default_transaction_isolation = '${level}'`);
    await warmUp();
    fallBehind();
    await local(`UPDATE t ${before} WHERE id = 1`);
    expect(await remote(text)).toContain(answer);
    expect(counts()).toEqual({ guesses: 1, wrong: 1, conflicts: 0 });
    expect((await rows())?.split(" ")).toContain(row);
  },
);

test("no client gets a row of RETURNING before the guess has committed, however long it is", async () => {
  const { cluster, local, warmUp, fallBehind, counts } = await open();
  const engine = await cluster.time.run(serveEngine({}, cluster.node(3).running));
  const client = await engine.connect();
  await exchange(client, serialize.query("SELECT n FROM t WHERE id = 5"));
  await cluster.time.runFor(100);
  await warmUp();
  fallBehind();
  await local("UPDATE t SET n = 40 WHERE id = 1");
  const text = `${increment} RETURNING n, repeat('x', 2000000 + n)`;
  client.take();
  await client.send(serialize.query(text));
  await cluster.time.runFor(1_000);
  const rows = client.take().filter(({ name }) => name === "dataRow");
  expect(rows).toMatchObject([{ fields: ["41", expect.any(String)] }]);
  expect(counts().wrong).toBe(1);
});

test("a row with an intent is not guessed, since that may have committed long ago", async () => {
  const { cluster } = await open();
  const key = Buffer.concat([tablePrefix(splitTableId), Buffer.of(0xf0)]);
  const guess = () => cluster.kv(3).begin().guess(key, zeroTimestamp);
  expect(guess()).toEqual([undefined]);
  const writer = cluster.kv(2).begin();
  writer.put(key, Buffer.of(1));
  await cluster.time.run(writer.writeAhead(tableSpan(splitTableId)));
  await cluster.time.runFor(300);
  expect(guess()).toBeUndefined();
});

test("where guesses are always wrong, ever fewer statements try", async () => {
  const { local, remote, warmUp, fallBehind, counts } = await open();
  await warmUp();
  fallBehind();
  await local(increment);
  for (let count = 0; count < passedOverMax; count++)
    expect(await remote(`UPDATE t SET n = ${count % 100} WHERE id = 1`)).toBe("UPDATE 1");
  expect(counts().guesses).toBeGreaterThan(3);
  expect(counts().guesses).toBeLessThanOrEqual(Math.log2(passedOverMax + 1));
});

test.each([
  `BEGIN; ${increment}; COMMIT`,
  `${increment}; ${increment}`,
  "UPDATE t SET n = random() * 10 WHERE id = 1",
  "UPDATE t SET n = (SELECT n FROM t WHERE id = 2) WHERE id = 1",
  "UPDATE t SET n = 1 WHERE id IN (1, 2)",
  "INSERT INTO t VALUES (1, 4) ON CONFLICT DO NOTHING",
  "SELECT n FROM t WHERE id = 1",
])("%s does not guess", async (text) => {
  const { remote, warmUp, counts } = await open();
  await warmUp();
  expect(await remote(text)).not.toContain("ERROR");
  expect(counts().guesses).toBe(0);
});

test("nothing does below cluster version 21", async () => {
  const { remote, warmUp, counts } = await open(20);
  await warmUp();
  expect(await remote(increment)).toBe("UPDATE 1");
  expect(counts().guesses).toBe(0);
});
