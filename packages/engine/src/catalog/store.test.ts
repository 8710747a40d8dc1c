import { expect, test, vi } from "vitest";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { runText, showResult, SqlClient } from "#testing/sql-client.ts";
import { schemaRecordsSpan } from "./record.ts";
import { Relations } from "./relations.ts";

const everything = `SELECT relname, relkind, relnatts, nspname FROM pg_class JOIN pg_namespace n ON n.oid = relnamespace
  WHERE nspname NOT IN ('pg_catalog', 'information_schema')
  UNION ALL SELECT typname, typtype, 0, '' FROM pg_type WHERE typtype = 'e' ORDER BY 1`;

test("a node reads only the records of a schema change, its own or another's, and has the catalog of one that reads all", async () => {
  const kv = new MemoryKv();
  const connect = async (nodeId: number) =>
    (await SqlClient.open(kv, simRuntime(nodeId), nodeId)).connect();
  const [own, other] = [await connect(1), await connect(2)];
  await runText(own, "CREATE TABLE first (id int)");
  for (const session of [own, other]) await runText(session, everything);
  const scan = vi.spyOn(Object.getPrototypeOf(kv.begin()) as ReturnType<MemoryKv["begin"]>, "scan");
  const fullReads = () => scan.mock.calls.splice(0).filter(([span]) => span === schemaRecordsSpan);
  for (const text of [
    "CREATE TABLE t (id serial PRIMARY KEY, v int)",
    "ALTER TABLE t ADD w text, DROP v",
    "CREATE VIEW seen AS SELECT id FROM t",
    "BEGIN; CREATE TABLE kept (); SAVEPOINT s; DROP TABLE first; CREATE TABLE lost (); ROLLBACK TO s; COMMIT",
    "CREATE SCHEMA s; CREATE TYPE s.mood AS ENUM ('ok'); ALTER TABLE kept SET SCHEMA s",
    "DROP TABLE t CASCADE",
    "DROP SCHEMA s CASCADE",
  ]) {
    expect((await runText(own, text)).error, text).toBeUndefined();
    const here = showResult(await runText(own, everything));
    expect(showResult(await runText(other, everything)), text).toBe(here);
    expect(fullReads(), text).toEqual([]);
    expect(showResult(await runText(await connect(3), everything)), text).toBe(here);
    expect(fullReads(), text).toHaveLength(1);
  }
});

test("a schema change costs no more among many tables, in any database and beside the changes of other sessions", async () => {
  const kv = new MemoryKv();
  const client = await SqlClient.open(kv, simRuntime(1));
  await runText(await client.connect(), "CREATE DATABASE shop");
  const connect = () => client.connect(undefined, undefined, { database: "shop" });
  const [one, other] = [await connect(), await connect()];
  const tables = Array.from({ length: 300 }, (_, at) => `CREATE TABLE t${at} (v int);`);
  await runText(one, tables.join(""));
  await runText(one, "TABLE t0");
  const scan = vi.spyOn(Object.getPrototypeOf(kv.begin()) as ReturnType<MemoryKv["begin"]>, "scan");
  scan.mockClear();
  const made = vi.spyOn(Relations.prototype, "with");
  for (const [session, text] of [
    [one, "BEGIN; ALTER TABLE t1 ADD w int"],
    [other, "BEGIN; CREATE SCHEMA s"],
    [one, "COMMIT"],
    [other, "COMMIT"],
    [one, "CREATE TEMP TABLE mine (v int)"],
    [other, "SELECT w FROM t1"],
  ] as const) {
    expect((await runText(session, text)).error, text).toBeUndefined();
  }
  expect(Math.max(...made.mock.calls.map(([changes]) => changes.size))).toBeLessThan(3);
  expect(scan.mock.calls.filter(([span]) => span === schemaRecordsSpan)).toEqual([]);
});

test("common schema changes make no list of all relations", async () => {
  const session = await (await SqlClient.inMemory()).connect();
  await runText(session, "CREATE TABLE parent (id int PRIMARY KEY)");
  const all = vi.spyOn(Relations.prototype, "all");
  for (const text of [
    "CREATE TABLE t (id serial PRIMARY KEY, v int CHECK (v > 0), p int REFERENCES parent)",
    "CREATE INDEX ON t (v); CREATE VIEW w AS SELECT id FROM t",
    "ALTER TABLE t ALTER v TYPE bigint, DROP p; ALTER TABLE t RENAME v TO u",
    "CREATE TYPE mood AS ENUM ('ok'); DROP TYPE mood; CREATE SCHEMA s; DROP SCHEMA s",
    "CREATE TEMP TABLE mine (v int) ON COMMIT DROP",
    "TRUNCATE t; DROP TABLE t CASCADE",
  ]) {
    expect((await runText(session, text)).error, text).toBeUndefined();
    expect(all, text).not.toHaveBeenCalled();
  }
});
