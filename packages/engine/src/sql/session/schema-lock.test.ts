import { expect, test } from "vitest";
import { SqlError } from "#base/errors.ts";
import { processIdsPerNode } from "#base/ids.ts";
import { defaultKnobValues } from "#base/knobs.ts";
import { versionKey } from "#catalog/record.ts";
import { RetryGovernor } from "#kv/retry-governor.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import { runText, showResult, SqlClient } from "#testing/sql-client.ts";
import { createSessionFactory } from "./session-factory.ts";

async function open(seed: number) {
  const cluster = new SimCluster(seed);
  await cluster.bootstrap(3);
  const { time } = cluster;
  // No job: the statements read the tables themselves. And none may lose twice.
  const knobs = { ...defaultKnobValues(), schemaChangeJobRows: 100_000, retryAttemptsMax: 2 };
  const openSession = async (nodeId: number) => {
    const { kv, runtime, locks } = cluster.node(nodeId).running;
    const retries = new RetryGovernor(runtime, knobs);
    const options = { kv, runtime, nodeId, version: "0.1.0", knobs, locks, retries };
    const factory = await createSessionFactory(options);
    return time.run(new SqlClient(factory, nodeId * processIdsPerNode).connect());
  };
  const connect = async (nodeId: number) => {
    const session = await openSession(nodeId);
    return async (text: string) => showResult(await runText(session, text));
  };
  const run = await connect(1);
  await time.run(run("CREATE TABLE t (id int PRIMARY KEY, v int)"));
  /** Has all schema changes wait until the returned function is called. */
  const holdSchema = async () => {
    const holder = cluster.node(2).running.kv.begin();
    const options = { strength: "update", conflict: "wait", timeoutMs: 0 } as const;
    await time.run(holder.lock([versionKey], options));
    return () => {
      holder.rollback();
    };
  };
  return { time, openSession, connect, run, holdSchema };
}

test("no change loses twice, not even one that reads a whole table while short ones come in between", async () => {
  const { time, connect, run } = await open(91);
  await time.run(run("INSERT INTO t SELECT g, g FROM generate_series(1, 9000) g"));
  const answers: string[] = [];
  let isIndexed = false;
  const indexing = run("CREATE INDEX ON t (v)").finally(() => {
    isIndexed = true;
  });
  const createTables = async (nodeId: number, at: number) => {
    const other = await connect(nodeId);
    for (let count = 0; count < 5 || !isIndexed; count++) {
      answers.push(await other(`CREATE TABLE t${at}_${count} (a int)`));
    }
  };
  await time.run(Promise.all([1, 1, 2, 2, 3, 3].map(createTables)));
  expect(await indexing).toBe("CREATE INDEX");
  expect(new Set(answers)).toEqual(new Set(["CREATE TABLE"]));
});

test("others change the schema while an index waits for the lock of its table", async () => {
  const { time, connect, run } = await open(92);
  const [holder, other] = [await connect(2), await connect(3)];
  await time.run(holder("BEGIN"));
  await time.run(holder("LOCK TABLE t"));
  const indexing = run("CREATE INDEX ON t (v)");
  await time.runFor(1_000);
  await time.run(other("SET statement_timeout = '1s'"));
  expect(await time.run(other("CREATE TEMP TABLE own (a int)"))).toBe("CREATE TABLE");
  expect(await time.run(holder("COMMIT"))).toBe("COMMIT");
  expect(await time.run(indexing)).toBe("CREATE INDEX");
});

test("a block that changes the schema gets 40P01 when an index waits for its table, and it for the index", async () => {
  const { time, connect, run } = await open(94);
  const [first, second, other] = [await connect(2), await connect(3), await connect(3)];
  await time.run(first("BEGIN"));
  await time.run(first("LOCK TABLE t"));
  const indexing = run("CREATE INDEX ON t (v)");
  await time.runFor(1_000);
  // So it loses, and then keeps others from changing the schema.
  expect(await time.run(other("COMMENT ON TABLE t IS 'new'"))).toBe("COMMENT");
  await time.run(second("BEGIN"));
  const locking = second("LOCK TABLE t");
  await time.runFor(1_000);
  expect(await time.run(first("COMMIT"))).toBe("COMMIT");
  expect(await time.run(locking)).toBe("LOCK TABLE");
  await time.runFor(1_000);
  expect(await time.run(second("CREATE TABLE b (a int)"))).toBe("CREATE TABLE");
  expect(await time.run(second("COMMIT"))).toContain("ERROR: 40P01 deadlock detected");
  expect(await time.run(indexing)).toBe("CREATE INDEX");
});

test.each(["serializable", "read committed"])(
  "lock_timeout ends the wait for another schema change: %s",
  async (isolation) => {
    const { time, run, holdSchema } = await open(93);
    await time.run(run(`SET default_transaction_isolation = '${isolation}'`));
    await time.run(run("SET lock_timeout = '500ms'"));
    const release = await holdSchema();
    const refusal = "ERROR: 55P03 canceling statement due to lock timeout";
    expect(await time.run(run("CREATE TABLE a (a int)"))).toBe(refusal);
    await time.run(run("BEGIN"));
    await time.run(run("CREATE TABLE a (a int)"));
    expect(await time.run(run("COMMIT"))).toBe(refusal);
    release();
    expect(await time.run(run("CREATE TABLE a (a int)"))).toBe("CREATE TABLE");
  },
);

test.each(["0", "1min"])(
  "who waits for another schema change can be cancelled, with a lock_timeout of %s",
  async (lockTimeout) => {
    const { time, openSession, holdSchema } = await open(95);
    const session = await openSession(1);
    const run = async (text: string) => showResult(await runText(session, text));
    await time.run(run(`SET lock_timeout = '${lockTimeout}'`));
    const release = await holdSchema();
    const creating = run("CREATE TABLE a (a int)");
    await time.runFor(2_000);
    session.cancel(new SqlError("query_canceled", "canceling statement due to user request"));
    expect(await time.run(creating)).toBe("ERROR: 57014 canceling statement due to user request");
    await time.run(run("SET statement_timeout = '1s'"));
    const timeout = "ERROR: 57014 canceling statement due to statement timeout";
    expect(await time.run(run("CREATE TABLE a (a int)"))).toBe(timeout);
    await time.run(run("BEGIN"));
    await time.run(run("CREATE TABLE a (a int)"));
    expect(await time.run(run("COMMIT"))).toBe(timeout);
    release();
    expect(await time.run(run("CREATE TABLE a (a int)"))).toBe("CREATE TABLE");
  },
);
