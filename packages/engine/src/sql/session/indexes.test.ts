import { expect, test } from "vitest";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { runText, showResult, SqlClient } from "#testing/sql-client.ts";

async function open(knobs = {}) {
  const client = await SqlClient.open(new MemoryKv(), simRuntime(1), 1, knobs);
  const connect = async () => {
    const session = await client.connect();
    return async (text: string) => showResult(await runText(session, text));
  };
  return { run: await connect(), connect };
}

test("what releases of before would not keep is refused until the upgrade is finalised", async () => {
  const { run } = await open({ clusterVersion: 2 });
  await run("CREATE TABLE t (id int PRIMARY KEY, a int, b text)");
  const refusal = "need cluster version 3, and the cluster is at 2";
  expect(await run("CREATE INDEX ON t (a) WHERE a > 1")).toContain(refusal);
  expect(await run("CREATE INDEX ON t (lower(b))")).toContain(refusal);
  expect(await run("CREATE INDEX ON t (a) INCLUDE (b)")).toContain(refusal);
  expect(await run("CREATE UNIQUE INDEX ON t (a) NULLS NOT DISTINCT")).toContain(refusal);
  expect(await run("ALTER TABLE t ADD UNIQUE NULLS NOT DISTINCT (a)")).toContain(refusal);
  expect(await run("CREATE TABLE u (a int, UNIQUE (a) INCLUDE (a))")).toContain(refusal);
});

test("an order of its own is only shown until the upgrade is finalised", async () => {
  const plan = async (clusterVersion: number) => {
    const { run } = await open({ clusterVersion });
    await run("CREATE TABLE t (id int PRIMARY KEY, a int, b text)");
    await run("INSERT INTO t VALUES (1, 1, 'x'), (2, 1, 'y'), (3, 2, 'z'), (4, NULL, 'n')");
    expect(await run("CREATE INDEX mixed ON t (a, b DESC)")).toBe("CREATE INDEX");
    expect(await run("SELECT id FROM t WHERE a = 1 AND b < 'z' ORDER BY b DESC")).toMatch(
      /2\s+1\s/,
    );
    return await run("EXPLAIN SELECT * FROM t ORDER BY a, b DESC LIMIT 2");
  };
  expect(await plan(2)).toContain("Sort");
  expect(await plan(3)).toContain("Index Only Scan using mixed");
});

test("a bulk insert keeps such indexes too", async () => {
  const smallChunks = { bulkChunkRowsInitial: 5, bulkChunkRowsMin: 3, bulkChunkRowsMax: 8 };
  const { run } = await open(smallChunks);
  await run("CREATE TABLE t (id int PRIMARY KEY, s text, gone boolean)");
  await run("CREATE UNIQUE INDEX live ON t (lower(s)) INCLUDE (gone) WHERE NOT gone");
  const insert = "INSERT INTO t SELECT g, CASE WHEN g % 2 = 0 THEN 'S' ELSE 's' END ||";
  expect(await run(`${insert} g % 60, g > 60 FROM generate_series(1, 100) g`)).toBe("INSERT 0 100");
  expect(await run("SELECT count(*) FROM t WHERE lower(s) = 's7' AND NOT gone")).toMatch(/\b1\b/);
  const violation = await run(`${insert} g % 60, g > 162 FROM generate_series(101, 170) g`);
  expect(violation).toContain('duplicate key value violates unique constraint "live"');
  expect(violation).toMatch(/Key \(lower\(s\)\)=\(s\d+\) already exists/);
  expect(await run("SELECT count(*) FROM t")).toMatch(/\b100\b/);
});

test("a transaction waits for another that takes the same key of a partial index", async () => {
  const { run, connect } = await open();
  const other = await connect();
  await run("CREATE TABLE t (id int PRIMARY KEY, s text, gone boolean DEFAULT false)");
  await run("CREATE UNIQUE INDEX live ON t (lower(s)) WHERE NOT gone");
  await run("INSERT INTO t VALUES (1, 'a')");
  await run("BEGIN ISOLATION LEVEL READ COMMITTED; UPDATE t SET gone = true WHERE id = 1");
  await other("BEGIN ISOLATION LEVEL READ COMMITTED");
  const waiting = other("INSERT INTO t VALUES (2, 'A')");
  expect(await run("COMMIT")).toBe("COMMIT");
  expect(await waiting).toBe("INSERT 0 1");
  const refused = run("INSERT INTO t VALUES (3, 'A')");
  await other("COMMIT");
  expect(await refused).toContain("23505");
});
