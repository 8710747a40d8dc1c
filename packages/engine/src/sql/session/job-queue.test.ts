import { expect, test, vi } from "vitest";
import { assert } from "#base/assert.ts";
import { clusterVersionNewest, ownVersions } from "#base/cluster-version.ts";
import { indexSpan } from "#base/keys.ts";
import { sampled } from "#testing/sampled.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import { splitTableId } from "#testing/split-table.ts";
import { runText, showResult, SqlClient } from "#testing/sql-client.ts";

const jobCount = 120;

async function open(seed: number, backlog = jobCount, clusterVersion = clusterVersionNewest) {
  const cluster = new SimCluster(seed, {
    knobs: { rebalanceEnabled: false },
    servedBy: () => ({ ...ownVersions, max: clusterVersion }),
  });
  await cluster.bootstrap(3);
  const servers = await Promise.all([1, 2, 3].map((node) => SqlClient.onNode(cluster, node)));
  const connect = async (nodeId: number) => {
    const session = await servers[nodeId - 1]?.connect();
    assert(session !== undefined, "no such node");
    return async (text: string) => showResult(await runText(session, text));
  };
  const first = await connect(1);
  await cluster.time.run(
    first(`CREATE TABLE jobs (id int PRIMARY KEY, state text, runs int, due int);
      CREATE INDEX ON jobs (due) WHERE state = 'new';
      INSERT INTO jobs SELECT g, 'new', 0, -g FROM generate_series(1, ${backlog}) g`),
  );
  const splitOffIndex = async (): Promise<void> => {
    const splitting = cluster
      .node(1)
      .running.cluster.splits.splitAt(indexSpan(splitTableId, 2).start);
    expect((await cluster.time.run(splitting)).kind).toBe("done");
  };
  return { cluster, time: cluster.time, connect, first, splitOffIndex };
}

const next = (count: number) =>
  `SELECT id FROM jobs WHERE state = 'new' ORDER BY due LIMIT ${count} FOR UPDATE SKIP LOCKED`;

test.each(
  sampled([
    ["serializable", 1, "one range"],
    ["serializable", 3, "one range"],
    ["read committed", 3, "two ranges"],
    ["serializable", 1, "two ranges"],
  ]),
)(
  "workers on all nodes do each job once, without an error: %s, %i at a time, %s",
  async (level, count, ranges) => {
    const { time, connect, first, splitOffIndex } = await open(110 + count, 0);
    if (ranges === "two ranges") await splitOffIndex();
    const take = `UPDATE jobs SET state = 'done', runs = runs + 1 WHERE id = ANY (ARRAY(${next(count)}))`;
    let made = 0;
    const work = async (nodeId: number): Promise<void> => {
      const worker = await connect(nodeId);
      for (let answer = ""; made < jobCount || !answer.includes("UPDATE 0");) {
        if (made < jobCount) await worker(`INSERT INTO jobs VALUES (${++made}, 'new', 0, ${made})`);
        await worker(`BEGIN ISOLATION LEVEL ${level}`);
        answer = await worker(take);
        expect(answer + (await worker("COMMIT"))).not.toContain("ERROR");
      }
    };
    await time.run(Promise.all([1, 1, 1, 2, 2, 2, 3, 3].map(work)));
    expect(await time.run(first("SELECT count(*) FROM jobs WHERE runs = 1"))).toContain(
      String(jobCount),
    );
  },
);

test.each([
  ["SERIALIZABLE", String(jobCount - 1)],
  ["REPEATABLE READ", "40001"],
])("under %s, a job that has changed since the snapshot gives %s", async (level, answer) => {
  const { time, connect, first } = await open(120);
  const other = await connect(2);
  await time.run(
    first(`BEGIN ISOLATION LEVEL ${level}; SELECT count(*) FROM pg_class, jobs WHERE id = 0`),
  );
  await time.runFor(1_000);
  await time.run(other(`UPDATE jobs SET runs = 7 WHERE id = ${jobCount}`));
  expect(await time.run(first(next(1)))).toContain(answer);
  // Its lock was given back.
  await time.runFor(100);
  expect(await time.run(other(next(1)))).toContain(String(jobCount));
});

test.each([
  ["REPEATABLE READ", "runs = 7", "", "40001"],
  ["REPEATABLE READ", "state = 'done'", "", "40001"],
  ["REPEATABLE READ", "state = 'done'", "SKIP LOCKED", "40001"],
  ["SERIALIZABLE", "state = 'done'", "", "40001"],
  ["SERIALIZABLE", "state = 'done'", "SKIP LOCKED", String(jobCount - 1)],
])(
  "under %s, a job that is found in the index alone after SET %s is not taken %s",
  async (level, change, skip, answer) => {
    const { time, connect, first } = await open(122);
    const other = await connect(2);
    await time.run(first(`BEGIN ISOLATION LEVEL ${level}; SELECT FROM jobs WHERE id = 0`));
    await time.runFor(1_000);
    await time.run(other(`UPDATE jobs SET ${change} WHERE id = ${jobCount}`));
    expect(await time.run(first(next(1).replace("SKIP LOCKED", skip)))).toContain(answer);
  },
);

test("the next job is found without reading those that wait behind it", async () => {
  const { time, first } = await open(121);
  const plan = await time.run(first(`EXPLAIN (ANALYZE, TIMING OFF, COSTS OFF) ${next(1)}`));
  expect(plan).toMatch(/Index Only Scan using jobs_due_idx on jobs +\(actual rows=1 /);
});

test.each([
  [18, "few requests", 12],
  [17, "few requests", 15],
  [16, "a request for each", 80],
])(
  "at cluster version %i a worker passes 60 jobs of others with %s, and takes the next ones",
  async (version, _, callsMax) => {
    const { cluster, time, connect } = await open(130, jobCount, version);
    const [holder, worker, third] = [await connect(3), await connect(2), await connect(1)];
    await time.run(holder("BEGIN; SELECT FROM jobs WHERE id > 59 AND id <> 90 FOR UPDATE"));
    const calls = vi.spyOn(cluster.node(2).running.calls, "call");
    const taken = await time.run(
      worker(`BEGIN; SELECT string_agg(id::text, ' ') FROM (${next(2)}) j`),
    );
    expect(taken).toContain("90 59");
    expect(calls.mock.calls.length).toBeLessThan(callsMax);
    expect(calls.mock.calls.length).toBeGreaterThan(callsMax / 4);
    // To look at a job is not to lock it.
    expect(await time.run(third(next(1)))).toContain("58");
  },
);

test.each(["read committed", "serializable"])(
  "a worker far from the leaseholder gets its batches beside those who are near: %s",
  async (level) => {
    const { time, connect } = await open(140, 3_000);
    const take = `DELETE FROM jobs WHERE id IN (
      SELECT id FROM jobs ORDER BY id LIMIT 10 FOR UPDATE SKIP LOCKED)`;
    const sessions = [await connect(1), await connect(1), await connect(2)];
    const batches = sessions.map(() => 0);
    let total = 0;
    const working = sessions.map(async (send, at) => {
      await send(`SET default_transaction_isolation = '${level}'`);
      while (total++ < 150) {
        expect(await send(take)).toBe("DELETE 10");
        batches[at] = (batches[at] ?? 0) + 1;
      }
    });
    await time.run(Promise.all(working));
    expect(batches[2]).toBeGreaterThan(10);
  },
);

test.for([
  { how: "one text", count: 1 },
  { how: "one text", count: 10 },
  { how: "two texts", count: 10 },
])(
  "a worker far from the leaseholder asks once for the locks of its jobs: $count by $how",
  async ({ how, count }) => {
    const { cluster, time, connect } = await open(150);
    const [holder, worker] = [await connect(3), await connect(2)];
    await time.run(holder("BEGIN; SELECT FROM jobs WHERE id > 70 FOR UPDATE"));
    const take = async (): Promise<string> => {
      await worker("BEGIN ISOLATION LEVEL READ COMMITTED");
      const ids = how === "one text" ? next(count) : (await worker(next(count))).match(/^\d+$/gm);
      return worker(`DELETE FROM jobs WHERE id IN (${String(ids)}); COMMIT`);
    };
    await time.run(take());
    const requests = vi.spyOn(cluster.node(1).running.stores, "execute");
    expect(await time.run(take())).toContain(`DELETE ${count}\nCOMMIT`);
    expect(requests.mock.calls.filter(([, { kind }]) => kind === "lock")).toHaveLength(1);
    expect(await time.run(worker(next(1)))).toContain(String(70 - 2 * count));
  },
);
