import { expect, test } from "vitest";
import { assert } from "#base/assert.ts";
import { tablePrefix } from "#base/keys.ts";
import { calmLink } from "#runtime/sim/sim-network.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import { splitTableId } from "#testing/split-table.ts";
import { runText, showResult, SqlClient } from "#testing/sql-client.ts";

type Client = (text: string) => Promise<string>;

/** A round of consensus, over links that take half of it each way. */
const roundMs = 40;
const increment = "UPDATE t SET n = n + 1 WHERE id = 1";
const upsert = "INSERT INTO t VALUES (1, 1) ON CONFLICT (id) DO UPDATE SET n = t.n + excluded.n";
const readCommitted = "BEGIN ISOLATION LEVEL READ COMMITTED";

/** Node 1 holds the lease, and has the clients. */
async function open(seed: number, clientCount = 2) {
  const cluster = new SimCluster(seed, { knobs: { rebalanceEnabled: false } });
  await cluster.bootstrap(3);
  const { time, network } = cluster;
  const connect = async (nodeId: number, count: number): Promise<Client[]> => {
    const server = await SqlClient.onNode(cluster, nodeId);
    const clients: Client[] = [];
    while (clients.length < count) {
      const session = await server.connect();
      assert(session !== undefined, "no such node");
      clients.push(async (text) => showResult(await runText(session, text)));
    }
    return clients;
  };
  const clients = await connect(1, clientCount);
  const [first, second] = clients;
  const [far] = await connect(2, 1);
  assert(first !== undefined && second !== undefined && far !== undefined, "too few clients");
  await time.run(
    first(`CREATE TABLE parent (id int PRIMARY KEY); INSERT INTO parent VALUES (1), (2);
      CREATE TABLE t (id int PRIMARY KEY, n int CHECK (n < 1000), tag int, parent int REFERENCES parent);
      CREATE INDEX ON t (tag); INSERT INTO t VALUES (1, 0, 0, 1), (2, 0, 0, 1)`),
  );
  await time.runFor(1_000);
  expect(cluster.leaseholder(1)).toBe(1);
  network.setFaults({ ...calmLink, delayMsMin: roundMs / 2, delayMsMax: roundMs / 2 });
  /** Sends the text, and gives it far less than a round. */
  const send = async (client: Client, text: string) => {
    const sent: { answer: Promise<string>; early?: string } = { answer: client(text) };
    void sent.answer.then((answer) => (sent.early ??= answer));
    await time.runFor(2);
    return { answer: sent.answer, early: sent.early };
  };
  const valueOf = async (query = "SELECT n FROM t WHERE id = 1") =>
    Number(/^\s*(\d+)\s*$/m.exec(await time.run(far(query)))?.[1]);
  return { cluster, time, clients, first, second, far, send, valueOf };
}

test.each([
  ["by themselves", [increment]],
  ["by upserts", [upsert]],
  ["in blocks", [readCommitted, increment, "COMMIT"]],
  ["in serializable blocks", ["BEGIN", increment, "COMMIT"]],
])("updates of one row %s share rounds of consensus", async (_, texts) => {
  const { time, clients, valueOf } = await open(91, 10);
  const startMs = time.nowMs;
  const work = clients.map(async (client) => {
    for (let turn = 0; turn < 10; turn++) {
      for (const text of texts) expect(await client(text)).not.toContain("ERROR");
    }
  });
  await time.run(Promise.all(work));
  // One after the other, they would take a hundred.
  expect((time.nowMs - startMs) / roundMs).toBeLessThan(25);
  expect(await valueOf()).toBe(100);
});

test("a reader gets its turn although the row's commits overlap for ever", async () => {
  const { time, clients, first, send } = await open(92, 5);
  let isWriting = true;
  const writers = [];
  for (const client of clients.slice(1)) {
    const write = async (): Promise<void> => {
      await client(increment);
      if (isWriting) await write();
    };
    writers.push(write());
    await time.runFor(roundMs / 4);
  }
  await time.runFor(10 * roundMs);
  for (const query of ["SELECT n FROM t WHERE id = 1", "SELECT sum(n) FROM t"]) {
    let answer = "";
    void (await send(first, query)).answer.then((text) => (answer = text));
    await time.runFor(2 * roundMs);
    expect(answer).toContain("SELECT 1");
  }
  isWriting = false;
  await time.run(Promise.all(writers));
});

test.each([
  ["returns the row", "UPDATE t SET n = n + 1 WHERE id = 1 RETURNING n", "UPDATE 1"],
  ["has a condition", "UPDATE t SET n = n + 1 WHERE id = 1 AND n > 400", "UPDATE 1"],
  ["changes an index", "UPDATE t SET tag = n WHERE id = 1", "UPDATE 1"],
  ["changes a foreign key", "UPDATE t SET parent = n / 250 WHERE id = 1", "UPDATE 1"],
  ["has an effect", "UPDATE t SET n = pg_try_advisory_lock(n)::int WHERE id = 1", "UPDATE 1"],
  ["breaks a check", "UPDATE t SET n = n + 500 WHERE id = 1", "23514"],
  ["divides by zero", "UPDATE t SET n = 1 / (n - 500) WHERE id = 1", "22012"],
  ["upserts under a condition", `${upsert} WHERE t.n < 400`, "INSERT 0 0"],
  ["upserts another key", `${upsert}, id = t.n`, "INSERT 0 1"],
  ["only locks", "SELECT n FROM t WHERE id = 1 FOR UPDATE", "500"],
])("a statement that %s waits for the commit before it", async (_, text, answer) => {
  const { time, first, second, send } = await open(93);
  await time.run(second(readCommitted));
  await send(first, "UPDATE t SET n = 500 WHERE id = 1");
  const sent = await send(second, text);
  expect(sent.early).toBeUndefined();
  expect(await time.run(sent.answer)).toContain(answer);
});

test.each([
  ["DELETE FROM t WHERE id = 1", 1, "UPDATE 0"],
  ["INSERT INTO t VALUES (3, 0)", 3, "UPDATE 1"],
])("whether a row is there is not told before %s is durable", async (text, id, answer) => {
  const { time, first, second, send } = await open(94);
  await time.run(second(readCommitted));
  await send(first, text);
  const sent = await send(second, `UPDATE t SET n = n + 1 WHERE id = ${id}`);
  expect(sent.early).toBeUndefined();
  expect(await time.run(sent.answer)).toContain(answer);
});

test.each([
  "SELECT n FROM t WHERE id = 1",
  "SELECT n FROM t WHERE id IN (1, 2)",
  "SELECT max(n) FROM t",
  "SELECT n FROM t WHERE id = 1 FOR UPDATE",
  "UPDATE t SET n = n + 500 WHERE id = 1",
  "COMMIT",
])("who has built on a commit that is lost gets 40001 for %s", async (text) => {
  const { cluster, time, first, second, send, valueOf } = await open(96);
  await time.run(second(readCommitted));
  cluster.network.partition([[1], [2, 3]]);
  await send(first, "UPDATE t SET n = 500 WHERE id = 1");
  expect((await send(second, increment)).early).toContain("UPDATE 1");
  const sent = await send(second, text);
  expect(sent.early).toBeUndefined();
  expect(await time.runUntil(() => (cluster.leaseholder(1) ?? 1) !== 1, 20_000)).toBe(true);
  cluster.network.heal();
  expect(await time.run(sent.answer)).toContain("ERROR: 40001");
  await time.run(second("ROLLBACK"));
  await time.runFor(10_000);
  // The first statement is run again by itself.
  expect(await valueOf()).toBe(500);
});

test.each(["serializable", "read committed"])(
  "stock is sold down to none, and no further, without a conflict at the level %s",
  async (level) => {
    const { time, clients, first, valueOf } = await open(100, 10);
    await time.run(first("UPDATE t SET n = 25 WHERE id = 1"));
    const answers: string[] = [];
    const work = clients.map(async (client, number) => {
      await client(`SET default_transaction_isolation = '${level}'`);
      const sale = "UPDATE t SET n = n - 1 WHERE id = 1 AND n > 0";
      for (let turn = 0; turn < 4; turn++) {
        for (const text of number % 2 === 0 ? [sale] : ["BEGIN", sale, "COMMIT"]) {
          answers.push((await client(text)).trim());
        }
      }
    });
    await time.run(Promise.all(work));
    const changes = answers.filter((answer) => answer !== "BEGIN" && answer !== "COMMIT");
    expect(changes.toSorted()).toEqual([
      ...Array<string>(15).fill("UPDATE 0"),
      ...Array<string>(25).fill("UPDATE 1"),
    ]);
    expect(await valueOf()).toBe(0);
  },
);

test("that a condition fails only by a pending commit is not told before that is durable", async () => {
  const { time, first, second, send } = await open(101);
  await time.run(first(`${readCommitted}; UPDATE t SET n = 500 WHERE id = 1`));
  await time.run(second(readCommitted));
  let answer: string | undefined;
  void second(`${increment} AND n < 100`).then((text) => (answer = text));
  await time.runFor(2);
  await send(first, "COMMIT");
  expect(answer).toBeUndefined();
  await time.runFor(2 * roundMs);
  expect(answer).toContain("UPDATE 0");
});

test("a row that fails the condition is not waited for", async () => {
  const { time, first, second, send } = await open(102);
  await time.run(first(`${readCommitted}; ${increment}`));
  await time.run(second(readCommitted));
  expect((await send(second, `${increment} AND n > 100`)).early).toContain("UPDATE 0");
});

test("the wait for a commit that gets no majority ends at the statement's timeout", async () => {
  const { cluster, time, first, second, send } = await open(97);
  await time.run(second(`SET statement_timeout = 200; ${readCommitted}`));
  cluster.network.partition([[1], [2, 3]]);
  await send(first, increment);
  await send(second, increment);
  expect(await time.run(second("SELECT n FROM t WHERE id = 1"))).toContain("ERROR: 57014");
});

test("a block that has built on a commit in one range commits across ranges", async () => {
  const { cluster, time, first, second, send, valueOf } = await open(98);
  // The table `parent` comes before this key, and `t` behind it.
  const splitting = cluster.node(1).running.cluster.splits.splitAt(tablePrefix(splitTableId + 1));
  expect((await time.run(splitting)).kind).toBe("done");
  await time.runFor(2_000);
  await time.run(second(`${readCommitted}; INSERT INTO parent VALUES (3)`));
  await send(first, increment);
  expect((await send(second, increment)).early).toContain("UPDATE 1");
  expect(await time.run(second("COMMIT"))).toContain("COMMIT");
  expect(await valueOf("SELECT n * 10 + (SELECT count(*) FROM parent) FROM t WHERE id = 1")).toBe(
    23,
  );
});

test("no update is lost or refused when the lease moves under them", async () => {
  const { cluster, time, clients, valueOf } = await open(99, 6);
  const work = clients.map(async (client) => {
    for (let turn = 0; turn < 12; turn++) {
      for (const text of [readCommitted, increment, "COMMIT"]) {
        expect(await client(text)).not.toContain("ERROR");
      }
    }
  });
  await time.runFor(3.3 * roundMs);
  cluster.node(1).running.stores.replica(1)?.transferLease(3);
  await time.run(Promise.all(work));
  expect(await valueOf()).toBe(72);
});

test("a row's lock comes along with a lease that was at the same node ten seconds before", async () => {
  const { cluster, time, first, second, send, valueOf } = await open(103);
  const move = (from: number, to: number) =>
    expect(cluster.node(from).running.stores.replica(1)?.transferLease(to)).toBe(true);
  await time.run(first(`${readCommitted}; ${increment}`));
  move(1, 3);
  await time.runFor(2_000);
  move(3, 1);
  // The wait for the first of these leases ends between the locks and the lease of the third move.
  await time.runFor(8_000 - roundMs / 2);
  move(1, 3);
  await time.runFor(1_000);
  const { answer } = await send(second, increment);
  await time.runFor(10 * roundMs);
  expect(await time.run(first("COMMIT"))).not.toContain("ERROR");
  expect(await time.run(answer)).toContain("UPDATE 1");
  expect(await valueOf()).toBe(2);
});

test.each([
  ["in one range", 1],
  ["across ranges", 2],
])("no block %s is refused while the lease goes to and fro", async (_, rangeId) => {
  const { cluster, time, clients } = await open(200 + rangeId, 8);
  const { splits } = cluster.node(1).running.cluster;
  if (rangeId === 2) await time.run(splits.splitAt(tablePrefix(splitTableId + 1)));
  await time.runFor(2_000);
  cluster.network.setFaults({ ...calmLink, delayMsMin: 0.1, delayMsMax: 4 });
  const errors: string[] = [];
  const load = { isOver: false, nextId: 10 };
  const change = "UPDATE t SET n = (n + 1) % 900 WHERE id = 1";
  const work = clients.map(async (client) => {
    while (!load.isOver) {
      const insert = `INSERT INTO parent VALUES (${load.nextId++})`;
      for (const text of [readCommitted, insert, change, "COMMIT"]) {
        const answer = await client(text);
        if (answer.includes("ERROR")) errors.push(answer);
      }
    }
  });
  let moveCount = 0;
  for (let turn = 0; turn < 30; turn++) {
    await time.runFor(150 + turn);
    const from = cluster.leaseholder(rangeId);
    const replica = from === undefined ? from : cluster.node(from).running.stores.replica(rangeId);
    if (replica?.transferLease(from === 1 ? 2 + ((turn >> 1) % 2) : 1) === true) moveCount++;
  }
  load.isOver = true;
  await time.run(Promise.all(work));
  expect(errors).toEqual([]);
  expect(moveCount).toBeGreaterThan(20);
});
