import { expect, test } from "vitest";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { runText, showResult, SqlClient } from "#testing/sql-client.ts";

test("tables get no columns that the release of before cannot read until the upgrade is finalised", async () => {
  const client = await SqlClient.open(new MemoryKv(), simRuntime(1), 1, { clusterVersion: 2 });
  const session = await client.connect();
  const run = async (text: string) => showResult(await runText(session, text));
  const refused = (type: string) =>
    `55000 columns of type ${type} need cluster version 3, and the cluster is at 2`;
  expect(await run("CREATE TABLE t (id int, at inet)")).toContain(refused("inet"));
  expect(await run("CREATE TABLE t (id int, at macaddr[])")).toContain(refused("macaddr"));
  expect(await run("CREATE TABLE t (id int, rule jsonpath)")).toContain(refused("jsonpath"));
  expect(await run("CREATE TABLE t AS SELECT B'1' AS bits")).toContain(refused("bit"));
  expect(await run("CREATE TABLE t (id int)")).toBe("CREATE TABLE");
  expect(await run("ALTER TABLE t ADD price money")).toContain(refused("money"));
  expect(await run("ALTER TABLE t ALTER id TYPE cidr USING NULL")).toContain(refused("cidr"));
  expect(await run("SELECT '1.2.3.4'::inet")).toContain("1.2.3.4");
});

test("nor texts of expressions that it cannot bind", async () => {
  const client = await SqlClient.open(new MemoryKv(), simRuntime(1), 1, { clusterVersion: 3 });
  const session = await client.connect();
  const run = async (text: string) => showResult(await runText(session, text));
  await run("CREATE EXTENSION citext");
  expect(await run("CREATE TABLE t (e citext CHECK (e <> 'x'))")).toContain("ERROR: 55000");
  expect(await run("CREATE TABLE t (words tsvector)")).toContain("ERROR: 55000");
  expect(await run("CREATE TABLE t (e citext UNIQUE)")).toBe("CREATE TABLE");
});
