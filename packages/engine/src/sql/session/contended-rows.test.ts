import { expect, test, vi } from "vitest";
import { assert } from "#base/assert.ts";
import type { KnobValues } from "#base/knobs.ts";
import { calmLink } from "#runtime/sim/sim-network.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import { runText, SqlClient } from "#testing/sql-client.ts";

/** Answers the first value of the last statement that has one, or the SQLSTATE. */
type Client = (text: string) => Promise<string | undefined>;

/** The clients take turns at three nodes. */
async function open(seed: number, count: number, knobs: Partial<KnobValues> = {}) {
  const cluster = new SimCluster(seed);
  await cluster.bootstrap(3);
  const servers: SqlClient[] = [];
  for (const nodeId of [1, 2, 3]) servers.push(await SqlClient.onNode(cluster, nodeId, knobs));
  const clients: Client[] = [];
  while (clients.length < count) {
    const session = await servers[clients.length % 3]?.connect();
    assert(session !== undefined, "no such node");
    clients.push(async (text) => {
      const { results, error } = await runText(session, text);
      return (
        error?.code ?? results.findLast(({ rows }) => rows.length > 0)?.rows[0]?.[0] ?? undefined
      );
    });
  }
  const [first, second] = clients;
  assert(first !== undefined && second !== undefined, "too few clients");
  const { time } = cluster;
  await time.run(
    first(`CREATE TABLE t (id int PRIMARY KEY, name text UNIQUE, n int);
      INSERT INTO t SELECT g, 'row ' || g, 0 FROM generate_series(1, 9) g`),
  );
  await time.runFor(1_000);
  cluster.network.setFaults({ ...calmLink, delayMsMin: 10, delayMsMax: 10 });
  return { cluster, time, clients, first, second };
}

const ofThree = "UPDATE t SET n = n + 1 WHERE id <= 3";

test.each([
  ["several rows", [ofThree]],
  ["a row by a unique key", ["UPDATE t SET n = n + 1 WHERE name = 'row 1'"]],
  ["several rows, first in a block", ["BEGIN", ofThree, "COMMIT"]],
  [
    "rows that a block has locked first",
    ["BEGIN", "SELECT FROM t WHERE id <= 3 FOR UPDATE", ofThree, "COMMIT"],
  ],
  [
    "several rows under REPEATABLE READ",
    ["SET default_transaction_isolation = 'repeatable read'", ofThree],
  ],
])("eighteen clients that change %s take turns, and none gets an error", async (_, texts) => {
  const { time, clients, first } = await open(1, 18);
  const work = async (client: Client) => {
    const answers = [];
    for (const text of [...texts, ...texts]) answers.push(await client(text));
    return answers;
  };
  const answers = await time.run(Promise.all(clients.map(work)));
  expect(answers.flat().filter((answer) => answer !== undefined)).toEqual([]);
  expect(await time.run(first("SELECT n FROM t WHERE id = 1"))).toBe("36");
});

test.each([
  ["goes on with the new rows if it is the first", "BEGIN", "2"],
  ["gets 40001 if the block has seen the old ones", "BEGIN; SELECT n FROM t WHERE id = 1", "40001"],
  ["gets 40001 under REPEATABLE READ", "BEGIN ISOLATION LEVEL REPEATABLE READ", "40001"],
])("a statement of a block that has waited for rows %s", async (_, begin, expected) => {
  const { time, first, second } = await open(2, 2);
  await time.run(first(`BEGIN; ${ofThree}`));
  await time.run(second(begin));
  const answer = second(`${ofThree} RETURNING n`);
  await time.runFor(1_000);
  await time.run(first("COMMIT"));
  expect(await time.run(answer)).toBe(expected);
});

test("what the first statement reads in its new snapshot is checked at the commit", async () => {
  const { time, first, second } = await open(3, 2);
  await time.run(first(`BEGIN; ${ofThree}`));
  const answer = second(
    "BEGIN; UPDATE t SET n = (SELECT n FROM t WHERE id = 9) WHERE id <= 3 RETURNING n",
  );
  await time.runFor(1_000);
  await time.run(first("UPDATE t SET n = 5 WHERE id = 9; COMMIT"));
  expect(await time.run(answer)).toBe("5");
  await time.run(first("UPDATE t SET n = 6 WHERE id = 9"));
  expect(await time.run(second("COMMIT"))).toBe("40001");
});

test.each(["READ COMMITTED", "SERIALIZABLE"])(
  "the rows of a statement that starts again count once towards the limit of a %s block",
  async (level) => {
    const { time, first, second } = await open(5, 2, { transactionRowsMax: 1_600 });
    await time.run(first("INSERT INTO t SELECT g, g, 0 FROM generate_series(10, 1500) g"));
    await time.run(first("BEGIN; UPDATE t SET n = 1 WHERE id = 1500"));
    const answer = second(
      `BEGIN ISOLATION LEVEL ${level}; UPDATE t SET n = n + 1; SELECT sum(n) FROM t`,
    );
    await time.runFor(1_000);
    await time.run(first("COMMIT"));
    expect(await time.run(answer)).toBe("1501");
    expect(await time.run(second("UPDATE t SET n = 0 WHERE id <= 101"))).toBe("54000");
  },
);

test.each(["READ COMMITTED", "SERIALIZABLE"])(
  "a large UPDATE under %s starts again once, however many of its batches have changed",
  async (level) => {
    const { time, clients, first, second } = await open(6, 5);
    await time.run(first("INSERT INTO t SELECT g, g, 0 FROM generate_series(10, 4000) g"));
    const holders = [first, ...clients.slice(2)];
    for (const [at, holder] of holders.entries()) {
      await time.run(holder(`BEGIN; UPDATE t SET n = 1 WHERE id = ${1 + at * 1_200}`));
    }
    const answer = second(
      `BEGIN ISOLATION LEVEL ${level}; UPDATE t SET n = n + 1; COMMIT; SELECT sum(n) FROM t`,
    );
    for (const holder of holders) {
      await time.runFor(1_000);
      await time.run(holder("COMMIT"));
    }
    expect(await time.run(answer)).toBe("4004");
    const scans = "SELECT seq_scan FROM pg_stat_user_tables WHERE relname = 't'";
    // One of them is the sum's.
    expect(await time.run(second(scans))).toBe("3");
  },
);

test("sessions that wait for an advisory lock share their looks at the cluster's waits", async () => {
  const { cluster, time, clients, first } = await open(4, 31);
  await time.run(first("SELECT pg_advisory_lock(1)"));
  const answers = [];
  for (const client of clients.slice(1)) {
    answers.push(client("SELECT count(*) FROM pg_advisory_xact_lock(1)"));
    await time.runFor(30);
  }
  const reads = vi.spyOn(cluster.node(2).running.locks, "read");
  await time.runFor(3_000);
  expect(reads.mock.calls.length).toBeGreaterThan(0);
  expect(reads.mock.calls.length).toBeLessThanOrEqual(13);
  await time.run(first("SELECT pg_advisory_unlock(1)"));
  expect(new Set(await time.run(Promise.all(answers)))).toEqual(new Set(["1"]));
});
