import { expect, test } from "vitest";
import type { SqlError } from "#base/errors.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import { runText, showResult, SqlClient } from "#testing/sql-client.ts";

async function threeNodes(seed: number) {
  const cluster = new SimCluster(seed);
  await cluster.bootstrap(3);
  const { time } = cluster;
  const connect = async (nodeId: number, terminate?: (reason: SqlError) => void) => {
    const client = await SqlClient.onNode(cluster, nodeId);
    const session = await client.connect(new Map(), terminate);
    return {
      start: async (text: string) => showResult(await runText(session, text)),
      run: async (text: string) => showResult(await time.run(runText(session, text))),
      close: () => session.close(),
    };
  };
  return { cluster, time, connect };
}

test("every node tells who waits for whom, wherever they are", async () => {
  const { time, connect } = await threeNodes(11);
  const holder = await connect(1);
  const waiter = await connect(2);
  const observer = await connect(3);
  await holder.run("CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t VALUES (1, 0)");
  await holder.run("BEGIN; UPDATE t SET n = 1 WHERE id = 1");
  const waiting = waiter.start("BEGIN; SELECT n FROM t WHERE id = 1 FOR SHARE; COMMIT");
  await time.runFor(1_000);
  // Process numbers tell the node.
  const blocking = "SELECT pg_blocking_pids(2000001), pg_blocking_pids(1000001)";
  expect(await observer.run(blocking)).toContain("{1000001} | {}");
  const locks = `SELECT relation::regclass, pid, mode, granted, waitstart <= now() AS is_waiting
    FROM pg_locks WHERE locktype = 'tuple' ORDER BY pid`;
  expect(await observer.run(locks)).toBe(
    [
      "relation | pid | mode | granted | is_waiting",
      "t | 1000001 | ExclusiveLock | t | ∅",
      "t | 2000001 | RowShareLock | f | t",
      "SELECT 2",
    ].join("\n"),
  );
  await holder.run("COMMIT");
  expect(await time.run(waiting)).toContain("SELECT 1");
  await time.runFor(100);
  expect(await observer.run(locks)).toContain("SELECT 0");
});

test("sessions are seen, cancelled and ended from any node", async () => {
  const { cluster, time, connect } = await threeNodes(12);
  const ended: string[] = [];
  const worker = await connect(2, (reason) => ended.push(reason.code));
  const observer = await connect(3);
  const sleeping = worker.start("SELECT pg_sleep(600)");
  await time.runFor(10);
  const others = `SELECT pid, state, wait_event, query_start <= now() AS has_begun, query
    FROM pg_stat_activity WHERE pid <> pg_backend_pid()`;
  expect(await observer.run(others)).toContain(
    "2000001 | active | PgSleep | t | SELECT pg_sleep(600)",
  );
  expect(await observer.run("SELECT pg_cancel_backend(2000001)")).toContain("\nt\n");
  expect(await time.run(sleeping)).toContain("ERROR: 57014");
  expect(ended).toEqual([]);
  expect(await observer.run("SELECT pg_terminate_backend(2000001)")).toContain("\nt\n");
  expect(ended).toEqual(["57P01"]);

  expect(await observer.run("SELECT pg_cancel_backend(2000009)")).toBe(
    [
      "WARNING: 01000 PID 2000009 is not a PostgreSQL backend process",
      "pg_cancel_backend",
      "f",
      "SELECT 1",
    ].join("\n"),
  );
  cluster.network.partition([[1, 3], [2]]);
  expect(await observer.run(others)).toContain(
    "WARNING: 01000 node 2 does not answer: its sessions and locks are missing",
  );
  expect(await observer.run("SELECT pg_terminate_backend(2000001)")).toContain(
    "WARNING: 01000 node 2 does not answer: session 2000001 may go on",
  );
});

test("who ends a session may wait until it is gone", async () => {
  const { cluster, time, connect } = await threeNodes(13);
  let leave = (): void => {};
  const worker = await connect(2, () => {
    leave();
  });
  const observer = await connect(3);
  const end = async (timeoutMs: number) => {
    const startedAtMs = time.nowMs;
    const answer = await observer.run(`SELECT pg_terminate_backend(2000001, ${timeoutMs}) AS is`);
    return { answer, tookMs: time.nowMs - startedAtMs };
  };
  // As long as its client does not let go.
  const inVain = await end(250);
  expect(inVain.answer).toBe(
    [
      "WARNING: 01000 backend with PID 2000001 did not terminate within 250 milliseconds",
      "is",
      "f",
      "SELECT 1",
    ].join("\n"),
  );
  expect(inVain.tookMs).toBeGreaterThanOrEqual(250);
  const unasked = await end(0);
  expect(unasked.answer).toBe("is\nt\nSELECT 1");
  expect(unasked.tookMs).toBeLessThan(50);

  time.schedule(500, () => {
    cluster.network.partition([[1, 3], [2]]);
  });
  expect((await end(60_000)).answer).toContain("node 2 does not answer");
  cluster.network.heal();
  await time.runFor(5_000);

  leave = () => {
    time.schedule(1_000, () => {
      leave = () => {};
      void worker.close();
    });
  };
  const ended = await end(60_000);
  expect(ended.answer).toBe("is\nt\nSELECT 1");
  expect(ended.tookMs).toBeGreaterThan(1_000);
  expect(ended.tookMs).toBeLessThan(1_500);
  expect((await end(-1)).answer).toContain('22003 "timeout" must not be negative');
});

test("a schema change does not fail because rows of a dropped table go meanwhile", async () => {
  const { connect } = await threeNodes(14);
  for (const nodeId of [1, 2]) {
    const client = await connect(nodeId);
    await client.run("CREATE TABLE o (a int)");
    await client.run("DROP TABLE o");
    await client.run("BEGIN");
    await client.run("CREATE TABLE f (a int)");
    // By then the dropped table's record is gone as well.
    await client.run("SELECT pg_sleep(1)");
    await client.run("CREATE INDEX ON f (a)");
    expect(await client.run("COMMIT")).toBe("COMMIT");
    await client.run("DROP TABLE f");
  }
});

test("a new session has its database's newest settings, and without a majority those that its node has seen", async () => {
  const { cluster, time, connect } = await threeNodes(17);
  const client = await SqlClient.onNode(cluster, 2);
  const show = async () =>
    showResult(await time.run(runText(await client.connect(), "SHOW lock_timeout")));
  expect(await show()).toContain("\n0\n");
  await (await connect(1)).run("ALTER DATABASE datafusion SET lock_timeout = '7s'");
  expect(await show()).toContain("7s");

  cluster.crash(1);
  cluster.crash(3);
  await time.runFor(20_000);
  const beforeMs = time.nowMs;
  expect(await show()).toContain("7s");
  expect(time.nowMs - beforeMs).toBeLessThan(600);
  expect(await (await connect(2)).run("SHOW lock_timeout")).toContain("\n0\n");
});

test("an upsert through another node reads the catalog's version together with its key", async () => {
  const { cluster, connect } = await threeNodes(13);
  const holder = cluster.leaseholder(1) ?? 0;
  const client = await connect((holder % 3) + 1);
  await client.run("CREATE TABLE t (id int PRIMARY KEY, n int)");
  const upsert = "INSERT INTO t VALUES (1, 0) ON CONFLICT (id) DO UPDATE SET n = t.n + 1";
  await client.run(upsert);
  const reads = () => cluster.node(holder).running.runtime.metrics.value("range_reads");
  const before = reads();
  expect(await client.run(upsert)).toBe("INSERT 0 1");
  expect(reads() - before).toBe(1);
});
