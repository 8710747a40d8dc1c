import { expect, test } from "vitest";
import { assert } from "#base/assert.ts";
import { tablePrefix } from "#base/keys.ts";
import { journalPlaces } from "#catalog/journal.ts";
import { sampled } from "#testing/sampled.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import { runText, showResult, SqlClient } from "#testing/sql-client.ts";
import type { Session } from "./protocol.ts";

/** Tables get ids from here on. */
const firstTableId = 16384;

/**
 * Three nodes, and sessions on two of them. Catalog, table `a` and table `b` are in three ranges; in that
 * of `b`, rows and an index.
 */
async function open(splitAtTables = [firstTableId, firstTableId + 1]) {
  const cluster = new SimCluster(31);
  await cluster.bootstrap(3);
  const { time } = cluster;
  const clients: SqlClient[] = [];
  for (const nodeId of [1, 2, 3]) {
    const { kv, runtime } = cluster.node(nodeId).running;
    clients.push(await SqlClient.open(kv, runtime, nodeId));
  }
  /** Another session on the node. */
  const connect = (nodeId: number): Promise<Session> => {
    const client = clients[nodeId - 1];
    assert(client !== undefined, "no such node");
    return time.run(client.connect(new Map([["application_name", `app${nodeId}`]])));
  };
  const sessions = [await connect(1), await connect(2)];
  const run = async (session: number, text: string) => {
    const on = sessions[session - 1];
    assert(on !== undefined, "no such session");
    return showResult(await time.run(runText(on, text)));
  };
  await run(1, "CREATE TABLE a (id int PRIMARY KEY, v int)");
  await run(1, "CREATE TABLE b (id int PRIMARY KEY, v int UNIQUE)");
  const { splits } = cluster.node(1).running.cluster;
  for (const id of splitAtTables) {
    const outcome = await time.run(splits.splitAt(tablePrefix(id)));
    expect(outcome.kind).toBe("done");
  }
  await run(1, "INSERT INTO a SELECT g, g FROM generate_series(1, 5) g");
  await run(2, "INSERT INTO b SELECT g, g FROM generate_series(1, 5) g");
  await time.runFor(100);
  return { time, run, connect };
}

test("statements and transactions over several ranges, and their errors", async () => {
  const { run } = await open();
  expect(await run(1, "BEGIN; UPDATE a SET v = v + 10; UPDATE b SET v = v + 20; COMMIT")).toBe(
    "BEGIN\nUPDATE 5\nUPDATE 5\nCOMMIT",
  );
  expect(await run(2, "SELECT sum(a.v), sum(b.v) FROM a JOIN b USING (id)")).toContain("65 | 115");
  expect(
    await run(
      2,
      "BEGIN; INSERT INTO a VALUES (6, 6); SAVEPOINT s; INSERT INTO b VALUES (6, 6); ROLLBACK TO s; RELEASE s; INSERT INTO b VALUES (7, 7); COMMIT",
    ),
  ).toContain("COMMIT");
  expect(await run(1, "SELECT (SELECT max(id) FROM a), (SELECT max(id) FROM b)")).toContain(
    "6 | 7",
  );
  const exists = await run(
    1,
    "BEGIN; INSERT INTO a VALUES (9, 9); INSERT INTO b VALUES (9, 7); COMMIT",
  );
  expect(exists).toContain("23505");
  expect(await run(2, "SELECT count(*) FROM a WHERE id = 9")).toContain("0");
});

test("a conflict names table, index, key and the other transaction, and no literal of it", async () => {
  const { run } = await open();
  await run(1, "BEGIN; SELECT v FROM a WHERE id = 1; SELECT v FROM b WHERE id = 2");
  await run(2, "UPDATE b SET v = 4711 WHERE id = 2");
  await run(1, "UPDATE a SET v = 0 WHERE id = 1");
  const failed = await run(1, "COMMIT");
  expect(failed).toContain("40001");
  expect(failed).toMatch(
    /detail: Key \(id\)=\(2\) of table "b" .*\(app2: UPDATE b SET v = \? WHERE id = \?\)/,
  );
  expect(failed).not.toContain("4711");
});

test("a schema change is seen at once, from every node, and no commit crosses it", async () => {
  const { run, time } = await open();
  for (let round = 1; round <= 4; round++) {
    // Promises are held by both nodes.
    await run(1, `UPDATE a SET v = ${round} WHERE id = 1`);
    await run(2, `UPDATE a SET v = ${round} WHERE id = 2`);
    const before = time.nowMs;
    expect(await run(1, `ALTER TABLE a ADD COLUMN c${round} int DEFAULT ${round}`)).toBe(
      "ALTER TABLE",
    );
    expect(time.nowMs - before).toBeLessThan(1_000);
    expect(await run(2, `SELECT c${round} FROM a WHERE id = 2`)).toContain(`${round}`);
    expect(await run(2, `INSERT INTO a VALUES (${10 + round}, 0)`)).toBe("INSERT 0 1");
    await time.runFor(500);
  }
  // One that has begun before the change and commits after it.
  await run(2, "BEGIN; UPDATE a SET v = 5 WHERE id = 3");
  await run(1, "ALTER TABLE a DROP COLUMN c1");
  expect(await run(2, "COMMIT")).toContain("40001");
});

test("rows written while indexes come and go have their entries, whoever wrote them", async () => {
  const { time, run, connect } = await open();
  const sleep = (ms: number) =>
    new Promise<void>((resolve) => {
      time.schedule(ms, resolve);
    });
  let isOver = false;
  const errors = new Set<string>();
  let nextId = 100;
  const insert = async (session: Session, pauseMs: number) => {
    while (!isOver) {
      const id = nextId++;
      const { error } = await runText(session, `INSERT INTO a (id, v) VALUES (${id}, ${id})`);
      if (error !== undefined) errors.add(error.code);
      await sleep(pauseMs);
    }
  };
  const change = async (session: Session) => {
    for (let round = 1; round <= 3; round++) {
      for (const text of [`CREATE INDEX a_v${round} ON a (v)`, `DROP INDEX a_v${round - 1}`]) {
        if (text.endsWith("a_v0")) continue;
        for (let attempt = 1; attempt <= 50; attempt++) {
          const { error } = await runText(session, text);
          if (error === undefined) break;
          expect(error.code).toBe("40001");
        }
        await sleep(150);
      }
    }
    isOver = true;
  };
  const [first, second, third] = await Promise.all([connect(1), connect(2), connect(3)]);
  await time.run(Promise.all([insert(first, 20), insert(second, 30), change(third)]));
  expect([...errors].every((code) => code === "40001")).toBe(true);
  const rows = await run(1, "SELECT count(*) FROM a");
  expect(await run(1, "EXPLAIN SELECT count(*) FROM a WHERE v BETWEEN 0 AND 5000")).toContain(
    "a_v3",
  );
  expect(await run(1, "SELECT count(*) FROM a WHERE v BETWEEN 0 AND 5000")).toBe(rows);
});

test("a read of the past is planned again with its catalog, and stays at its time", async () => {
  const { time, run } = await open();
  await run(2, "SELECT 1 FROM a");
  await time.runFor(10_000);
  await run(1, "ALTER TABLE a ADD COLUMN w int");
  await run(2, "SELECT w FROM a");
  // Node 2 plans with the present catalog first, and finds that the past has another one.
  const past = "AS OF SYSTEM TIME follower_read_timestamp()";
  expect(await run(2, `SELECT count(*) FROM a ${past}`)).toContain("5");
  expect(await run(2, `SELECT w FROM a ${past}`)).toContain("42703");
  expect(await run(2, `BEGIN ${past}; SELECT count(*) FROM a ${past}; COMMIT`)).toContain("5");
});

test("writers in the catalog's range do not wait with a schema change for the end of promises", async () => {
  const { time, run, connect } = await open([firstTableId + 1]);
  let [isOver, slowestMs] = [false, 0];
  const write = async (table: string) => {
    const session = await connect(3);
    while (!isOver) {
      const startMs = time.nowMs;
      const { error } = await runText(session, `UPDATE ${table} SET v = v + 10 WHERE id = 1`);
      expect(error).toBeUndefined();
      slowestMs = Math.max(slowestMs, time.nowMs - startMs);
    }
  };
  // The writer of b is the one that needs promises.
  const writing = Promise.all([write("a"), write("b")]);
  await time.runFor(300);
  slowestMs = 0;
  const startMs = time.nowMs;
  await run(1, "ALTER TABLE a ADD w int");
  expect(time.nowMs - startMs).toBeGreaterThan(250);
  await time.runFor(200);
  isOver = true;
  await time.run(writing);
  expect(slowestMs).toBeLessThan(120);
});

test("a migration that also changes rows waits for a promise once, and a busy node has one again", async () => {
  const { time, run } = await open();
  /** By the simulated clock. */
  const tookMs = async (text: string): Promise<number> => {
    const startMs = time.nowMs;
    expect(await run(2, text)).not.toContain("ERROR");
    return time.nowMs - startMs;
  };
  await tookMs("ALTER TABLE a ADD first int");
  for (let step = 0; step < 5; step++) {
    await tookMs(`INSERT INTO a VALUES (${10 + step}, 0)`);
    await tookMs("SELECT count(*) FROM b");
    expect(await tookMs(`ALTER TABLE a ADD c${step} int`)).toBeLessThan(150);
  }
  // The series of changes is over.
  await time.runFor(1_000);
  for (let step = 0; step < 150; step++) await tookMs("SELECT v FROM b WHERE id = 1");
  expect(await tookMs("ALTER TABLE a ADD last int")).toBeGreaterThan(150);
});

test.each([0, 1_000])(
  "a series of schema changes waits for few promises of a node that reads every %i ms",
  async (pauseMs) => {
    const { time, run, connect } = await open();
    const reader = await connect(3);
    let readAtMs = time.nowMs;
    let waits = 0;
    for (let step = 0; step < 60; step++) {
      const startMs = time.nowMs;
      expect(await run(2, `ALTER TABLE a ADD c${step} int`)).toBe("ALTER TABLE");
      if (time.nowMs - startMs > 150) waits++;
      if (pauseMs > 0) await time.runFor(200);
      if (time.nowMs - readAtMs < pauseMs) continue;
      readAtMs = time.nowMs;
      const read = await time.run(runText(reader, "SELECT v FROM b WHERE id = 1"));
      expect(read.error).toBeUndefined();
    }
    expect(waits).toBeLessThanOrEqual(3);
  },
);

test.each(sampled(["serializable", "repeatable read", "read committed"]))(
  "a schema change under %s commits after the journal has gone round",
  async (isolation) => {
    const { run } = await open();
    await run(1, `BEGIN ISOLATION LEVEL ${isolation}; ALTER TABLE a ADD late int`);
    for (let step = 0; step <= journalPlaces; step++) await run(2, `CREATE SEQUENCE s${step}`);
    expect(await run(1, "COMMIT")).toBe("COMMIT");
    expect(await run(2, "SELECT late FROM a")).not.toContain("ERROR");
  },
);
