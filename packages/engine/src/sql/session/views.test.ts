import { expect, test } from "vitest";
import { encodeRecord, decodeRecord, versionKey, viewKey } from "#catalog/record.ts";
import { readVersion } from "#catalog/store.ts";
import type { ViewDescriptor } from "#catalog/view.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { runText, showResult, SqlClient } from "#testing/sql-client.ts";

async function connect(kv = new MemoryKv(), nodeId = 1) {
  const client = await SqlClient.open(kv, simRuntime(1), nodeId);
  const session = await client.connect();
  return async (text: string) => showResult(await runText(session, text));
}

test("new names of what a view reads leave it as it is", async () => {
  const run = await connect();
  await run(`CREATE TYPE mood AS ENUM ('sad', 'ok');
    CREATE TABLE t (id int PRIMARY KEY, m mood, later int);
    CREATE SCHEMA elsewhere;
    CREATE VIEW v AS SELECT * FROM t WHERE m = 'ok';
    INSERT INTO t VALUES (1, 'ok'), (2, 'sad')`);
  await run(`ALTER TABLE t RENAME id TO number;
    ALTER TABLE t ADD id int;
    ALTER TABLE t SET SCHEMA elsewhere;
    ALTER TABLE elsewhere.t RENAME TO felt;
    ALTER TYPE mood RENAME VALUE 'ok' TO 'fine';
    ALTER TYPE mood RENAME TO feeling;
    ALTER TABLE elsewhere.felt DROP later CASCADE`);
  expect(await run("SELECT * FROM v")).toContain('relation "v" does not exist');
  await run("CREATE VIEW w AS SELECT number, m FROM elsewhere.felt WHERE m = 'fine'");
  await run("ALTER TABLE elsewhere.felt RENAME number TO id_was");
  expect(await run("SELECT * FROM w")).toBe("number | m\n1 | fine\nSELECT 1");
  expect(await run("SELECT pg_get_viewdef('w'::regclass)")).toBe(
    [
      "pg_get_viewdef",
      " SELECT felt.id_was AS number,",
      "    felt.m",
      "   FROM elsewhere.felt",
      "  WHERE (felt.m = 'fine'::feeling);",
      "SELECT 1",
    ].join("\n"),
  );
});

test("prepared statements on other nodes see that a view was replaced", async () => {
  const kv = new MemoryKv();
  const one = await connect(kv);
  const other = await connect(kv, 2);
  await one("CREATE VIEW v AS SELECT 1 AS n");
  await other("PREPARE p AS SELECT n FROM v");
  expect(await other("EXECUTE p")).toBe("n\n1\nSELECT 1");
  await one("CREATE OR REPLACE VIEW v AS SELECT 2 AS n");
  expect(await other("EXECUTE p")).toBe("n\n2\nSELECT 1");
  await one("DROP VIEW v");
  expect(await other("EXECUTE p")).toContain('42P01 relation "v" does not exist');
});

test("who reads a materialized view does not wait for REFRESH, and sees one set of rows", async () => {
  const kv = new MemoryKv();
  const writer = await connect(kv);
  const reader = await connect(kv, 2);
  await writer(`CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1);
    CREATE MATERIALIZED VIEW m AS SELECT id FROM t;
    CREATE UNIQUE INDEX ON m (id);
    INSERT INTO t VALUES (2)`);
  await reader("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1 FROM m");
  expect(await writer("REFRESH MATERIALIZED VIEW CONCURRENTLY m")).toBe(
    "REFRESH MATERIALIZED VIEW",
  );
  expect(await reader("SELECT id FROM m WHERE id > 0 ORDER BY id")).toBe("id\n1\nSELECT 1");
  await reader("COMMIT");
  expect(await reader("SELECT id FROM m WHERE id > 0 ORDER BY id")).toBe("id\n1\n2\nSELECT 2");
});

test("a view that comes to read itself is refused when it is read", async () => {
  const run = await connect();
  await run("CREATE VIEW v AS SELECT 1 AS n");
  await run("CREATE VIEW w AS SELECT n FROM v");
  await run("CREATE OR REPLACE VIEW v AS SELECT n FROM w");
  const refused = 'ERROR: 42P17 infinite recursion detected in rules for relation "v"';
  expect(await run("SELECT * FROM v")).toContain(refused);
  expect(await run("INSERT INTO v VALUES (1)")).toContain(refused);
  expect(await run("CREATE OR REPLACE VIEW v AS SELECT 3 AS n")).toBe("CREATE VIEW");
  expect(await run("SELECT * FROM w")).toBe("n\n3\nSELECT 1");
});

test("there are no views until the cluster's upgrade is finalised", async () => {
  const client = await SqlClient.open(new MemoryKv(), simRuntime(1), 1, { clusterVersion: 2 });
  const session = await client.connect();
  const run = async (text: string) => showResult(await runText(session, text));
  const refused = "55000 views need cluster version 3, and the cluster is at 2";
  expect(await run("CREATE VIEW v AS SELECT 1 AS n")).toContain(refused);
  expect(await run("CREATE MATERIALIZED VIEW m AS SELECT 1 AS n")).toContain(refused);
});

test("a view that an earlier release has stored with an ill-formed recursion can still be dumped", async () => {
  const kv = new MemoryKv();
  const run = await connect(kv);
  await run(`CREATE VIEW v AS WITH RECURSIVE x(n) AS (
    SELECT 1 UNION SELECT abs(n) FROM (SELECT 1) one JOIN x ON true) SELECT n FROM x`);
  const key = viewKey(Number((await run("SELECT 'v'::regclass::oid")).split("\n")[1]));
  const transaction = kv.begin();
  const view = decodeRecord((await transaction.get(key)) ?? new Uint8Array()) as ViewDescriptor;
  const sql = view.query.sql.replace("abs(", "max(").replace("JOIN", "LEFT JOIN");
  transaction.put(key, encodeRecord({ ...view, query: { ...view.query, sql } }));
  transaction.put(versionKey, encodeRecord(readVersion(await transaction.get(versionKey)) + 1));
  await transaction.commit();

  const later = await connect(kv, 2);
  expect(await later("SELECT pg_get_viewdef('v'::regclass)")).toMatch(/max\(.*LEFT JOIN x/s);
  expect(await later("SELECT * FROM v")).toBe("n\n1\nSELECT 1");
  expect(await later("DROP VIEW v")).toBe("DROP VIEW");
});
