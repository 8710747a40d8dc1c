import { expect, test } from "vitest";
import { assert } from "#base/assert.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import { runText, showResult, SqlClient } from "#testing/sql-client.ts";

async function open(seed: number) {
  const cluster = new SimCluster(seed);
  await cluster.bootstrap(3);
  const { time } = cluster;
  const connect = async (nodeId: number) => {
    const client = await SqlClient.onNode(cluster, nodeId);
    const session = await client.connect();
    assert(session !== undefined, "no such node");
    return async (text: string) => showResult(await runText(session, text));
  };
  const [holder, other] = [await connect(1), await connect(2)];
  await time.run(holder("CREATE TABLE t (id int PRIMARY KEY, v int)"));
  await time.run(holder("INSERT INTO t VALUES (1, 1)"));
  return { time, holder, other };
}

test("LOCK TABLE IN EXCLUSIVE MODE has writers wait, and readers go on", async () => {
  const { time, holder, other } = await open(81);
  await time.run(holder("BEGIN"));
  expect(await time.run(holder("LOCK TABLE t IN EXCLUSIVE MODE"))).toContain("LOCK TABLE");
  expect(await time.run(other("SELECT v FROM t"))).toContain("SELECT 1");
  let isWritten = false;
  const writing = other("UPDATE t SET v = v + 10").then((answer) => {
    isWritten = true;
    return answer;
  });
  await time.runFor(1_000);
  expect(isWritten).toBe(false);
  await time.run(holder("UPDATE t SET v = 2"));
  await time.run(holder("COMMIT"));
  expect(await time.run(writing)).toContain("UPDATE 1");
  expect(await time.run(holder("SELECT v FROM t"))).toContain("12");
});

test("LOCK TABLE … NOWAIT fails where another has the table", async () => {
  const { time, holder, other } = await open(82);
  await time.run(holder("BEGIN"));
  await time.run(holder("LOCK TABLE t IN SHARE ROW EXCLUSIVE MODE"));
  await time.run(other("BEGIN"));
  expect(await time.run(other("LOCK TABLE t IN EXCLUSIVE MODE NOWAIT"))).toContain(
    'ERROR: 55P03 could not obtain lock on relation "t"',
  );
  await time.run(other("ROLLBACK"));
  await time.run(holder("COMMIT"));
  await time.run(other("BEGIN"));
  expect(await time.run(other("LOCK TABLE t IN EXCLUSIVE MODE NOWAIT"))).toContain("LOCK TABLE");
  await time.run(other("COMMIT"));
});

test("LOCK TABLE IN SHARE MODE lets others have the same, and nobody write", async () => {
  const { time, holder, other } = await open(83);
  await time.run(holder("BEGIN"));
  await time.run(holder("LOCK TABLE t IN SHARE MODE"));
  await time.run(other("BEGIN"));
  expect(await time.run(other("LOCK TABLE t IN SHARE MODE NOWAIT"))).toContain("LOCK TABLE");
  expect(await time.run(other("LOCK TABLE t NOWAIT"))).toContain("ERROR: 55P03");
  await time.run(other("ROLLBACK"));
  await time.run(holder("COMMIT"));
});

test("LOCK TABLE IN SHARE UPDATE EXCLUSIVE MODE keeps out others like it, and lets others write", async () => {
  const { time, holder, other } = await open(84);
  await time.run(holder("BEGIN"));
  await time.run(holder("LOCK TABLE t IN SHARE UPDATE EXCLUSIVE MODE"));
  expect(await time.run(other("UPDATE t SET v = 7"))).toContain("UPDATE 1");
  await time.run(other("BEGIN"));
  for (const mode of ["SHARE UPDATE EXCLUSIVE", "SHARE", "EXCLUSIVE"]) {
    await time.run(other("SAVEPOINT s"));
    expect(await time.run(other(`LOCK TABLE t IN ${mode} MODE NOWAIT`))).toContain("ERROR: 55P03");
    await time.run(other("ROLLBACK TO s"));
  }
  await time.run(other("ROLLBACK"));
  await time.run(holder("COMMIT"));
});

const parentAndChild = `
  CREATE TABLE p (id int PRIMARY KEY);
  CREATE TABLE c (n int PRIMARY KEY, p int REFERENCES p ON DELETE CASCADE);
  INSERT INTO p VALUES (1), (2);
  INSERT INTO c VALUES (1, 1)`;

// So sqitch keeps its registry, while psql runs a migration beside it.
test.for(["SERIALIZABLE", "REPEATABLE READ"])(
  "under %s, the locks of a cascade and of LOCK TABLE do not mind another schema change",
  async (level) => {
    const { time, holder, other } = await open(90);
    await time.run(holder(parentAndChild));
    await time.run(holder(`BEGIN ISOLATION LEVEL ${level}; UPDATE t SET v = 2`));
    await time.run(other("CREATE TABLE unrelated (id int)"));
    expect(await time.run(holder("DELETE FROM p WHERE id = 1"))).toContain("DELETE 1");
    expect(await time.run(holder("LOCK TABLE t IN EXCLUSIVE MODE"))).toContain("LOCK TABLE");
    expect(await time.run(holder("COMMIT"))).toBe("COMMIT");
    expect(await time.run(other("SELECT * FROM c"))).toContain("SELECT 0");

    // The snapshot stays, and so the cascade misses a row. The commit does not.
    await time.run(holder(`BEGIN ISOLATION LEVEL ${level}; UPDATE t SET v = 3`));
    await time.run(other("DROP TABLE unrelated"));
    await time.run(other("INSERT INTO c VALUES (2, 2)"));
    await time.runFor(1_000);
    expect(await time.run(holder("DELETE FROM p WHERE id = 2"))).toContain("DELETE 1");
    expect(await time.run(holder("COMMIT"))).toContain("ERROR: 40001");
    expect(await time.run(other("SELECT * FROM p JOIN c ON c.p = p.id"))).toContain("SELECT 1");
  },
);

test("a block that begins with its locks sees the migration that it has waited for", async () => {
  const { time, holder, other } = await open(91);
  await time.run(holder(parentAndChild));
  await time.run(holder("BEGIN; LOCK TABLE t IN EXCLUSIVE MODE"));
  await time.run(other("BEGIN; LOCK TABLE p IN EXCLUSIVE MODE"));
  const locking = other("LOCK TABLE t IN EXCLUSIVE MODE");
  await time.runFor(1_000);
  await time.run(holder("CREATE TABLE added (v int); UPDATE t SET v = 7; COMMIT"));
  expect(await time.run(locking)).toBe("LOCK TABLE");
  expect(await time.run(other("INSERT INTO added SELECT v FROM t RETURNING v"))).toContain("\n7\n");
  expect(await time.run(other("COMMIT"))).toBe("COMMIT");
});

test("a held cursor does not keep the lock", async () => {
  const { time, holder, other } = await open(7);
  await time.run(holder("BEGIN; LOCK t; DECLARE c CURSOR WITH HOLD FOR SELECT 1; COMMIT"));
  await time.runFor(100);
  expect(await time.run(other("BEGIN; LOCK t NOWAIT"))).not.toContain("ERROR");
});

test("the lock of a view is that of the tables under it, and shows as one of a relation", async () => {
  const { time, holder, other } = await open(89);
  await time.run(
    holder("CREATE VIEW below AS TABLE t; CREATE VIEW above AS SELECT EXISTS (TABLE below)"),
  );
  await time.run(holder("BEGIN; LOCK TABLE above"));
  await time.run(other("BEGIN"));
  const locking = other("LOCK TABLE t IN SHARE MODE");
  await time.runFor(1_000);
  const listed = `SELECT locktype, relation::regclass, mode, granted, wait_event
    FROM pg_locks JOIN pg_stat_activity USING (pid) WHERE relation IS NOT NULL ORDER BY mode`;
  expect((await time.run(holder(listed))).split("\n").slice(-3, -1)).toEqual([
    "relation | t | AccessExclusiveLock | t | ∅",
    "relation | t | ShareLock | f | relation",
  ]);
  await time.run(holder("COMMIT"));
  expect(await time.run(locking)).toContain("LOCK TABLE");
  await time.run(other("COMMIT"));
});
