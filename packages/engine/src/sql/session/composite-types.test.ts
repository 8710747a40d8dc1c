import { expect, test } from "vitest";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { readBinary, writeBinary } from "#sql/types/type-parts.ts";
import { getType } from "#sql/types/type.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { CollectingSink, runText, showResult, SqlClient } from "#testing/sql-client.ts";

async function open(knobs = {}) {
  const client = await SqlClient.open(new MemoryKv(), simRuntime(1), 1, knobs);
  const connect = async () => {
    const session = await client.connect();
    return async (text: string) => showResult(await runText(session, text));
  };
  return { run: await connect(), connect, client };
}

test("composite types are refused until the upgrade is finalised, and so are columns of rows", async () => {
  const { run } = await open({ clusterVersion: 2 });
  const refusal = "need cluster version 3, and the cluster is at 2";
  expect(await run("CREATE TYPE pair AS (a int)")).toContain(`composite types ${refusal}`);
  await run("CREATE TABLE t (a int)");
  const columns = `columns of composite types ${refusal}`;
  expect(await run("CREATE TABLE u (t t)")).toContain(columns);
  expect(await run("CREATE TABLE u (t t[])")).toContain(columns);
  expect(await run("CREATE TABLE u AS SELECT t FROM t")).toContain(columns);
  expect(await run("ALTER TABLE t ADD COLUMN t t[]")).toContain("42P16");
  expect(await run("SELECT t, '(5)'::t FROM t")).toContain("SELECT 0");
});

test("what was prepared reads the attributes that a type has by now", async () => {
  const { run, connect } = await open();
  const other = await connect();
  await run("CREATE TYPE pair AS (a int, b text)");
  await run("CREATE TABLE t (id int PRIMARY KEY, p pair)");
  await run("INSERT INTO t VALUES (1, '(1,x)')");
  await run("PREPARE read_it AS SELECT (p).b, p FROM t");
  await run("PREPARE cast_it (text) AS SELECT $1::pair");
  expect(await run("EXECUTE read_it")).toContain("(1,x)");
  await other("ALTER TYPE pair ADD ATTRIBUTE c int");
  expect(await run("EXECUTE cast_it ('(2,y,3)')")).toContain("(2,y,3)");
  expect(await run("EXECUTE read_it")).toContain("(1,x,)");
  await other("ALTER TYPE pair DROP ATTRIBUTE a");
  expect(await run("EXECUTE read_it")).toContain("(x,)");
  expect(await run("EXECUTE cast_it ('(2,y,3)')")).toContain("22P02");
});

test("defaults and constants that are kept go on being read when their type grows", async () => {
  const { run } = await open();
  await run("CREATE TYPE pair AS (a int, b text)");
  await run("CREATE TABLE t (id int, p pair DEFAULT ROW(1, 'x'), q pair DEFAULT '(2,y)')");
  await run("CREATE VIEW v AS SELECT id, ROW(3, 'z')::pair AS p FROM t");
  await run("ALTER TYPE pair ADD ATTRIBUTE c int");
  // The expressions are bound again.
  await run("ALTER TABLE t ADD COLUMN n int");
  expect(await run("INSERT INTO t VALUES (1) RETURNING p, q")).toMatch(/\(1,x,\).*\(2,y,\)/);
  expect(await run("SELECT p FROM v")).toContain("(3,z,)");
});

test("attributes that stored expressions may read are not taken from them", async () => {
  const { run } = await open();
  await run("CREATE TYPE pair AS (a int, b text)");
  await run("CREATE TABLE t (id int, p pair CHECK ((p).b <> ''))");
  const refusal = 'changing attribute "b" while stored expressions may read it is not supported';
  expect(await run("ALTER TYPE pair RENAME ATTRIBUTE b TO c")).toContain(`0A000 ${refusal}`);
  expect(await run("ALTER TYPE pair DROP ATTRIBUTE b")).toContain(`0A000 ${refusal}`);
  await run("INSERT INTO t VALUES (1, '(1,x)')");
  expect(await run("ALTER TYPE pair DROP ATTRIBUTE a")).toBe("ALTER TYPE");
  expect(await run("SELECT p FROM t")).toContain("(x)");
  expect(await run("INSERT INTO t VALUES (2, ROW(''))")).toContain("23514");
});

test("clients send and get rows in binary", async () => {
  const { run, client } = await open();
  await run("CREATE TYPE pair AS (a int, b text)");
  const session = await client.connect();
  const { results } = await runText(session, "SELECT 'pair'::regtype::oid");
  const type = getType(Number(results[0]?.rows[0]?.[0]));
  const context = session.inputContext;
  const datum = type.text.parse('(7,"a b")', context, -1);
  const bytes = writeBinary(type, datum, context);
  expect(Buffer.from(bytes).toString("hex")).toBe(
    "0000000200000017000000040000000700000019000000036120" + "62",
  );
  expect(readBinary(type, bytes, context)).toEqual(datum);
  const read = (hex: string) => () => readBinary(type, Buffer.from(hex, "hex"), context);
  expect(read("00000001000000170000000400000007")).toThrow(
    "wrong number of columns: 1, expected 2",
  );
  expect(read("00000002000000140000000800000000")).toThrow(
    "binary data has type 20 (bigint) instead of expected 23 (integer) in record column 1",
  );
});

test("binary values may have another database's oids for the types that users make", async () => {
  const { run, client } = await open();
  await run("CREATE TYPE mood AS ENUM ('a', 'b')");
  await run("CREATE TYPE felt AS (now mood, before mood[])");
  const session = await client.connect();
  const { results } = await runText(session, "SELECT 'felt'::regtype::oid");
  const type = getType(Number(results[0]?.rows[0]?.[0]));
  const context = session.inputContext;
  const read = (label: string) => {
    const array = `00000001 00000000 000f0001 00000001 00000001 00000001 ${label}`;
    const record = `00000002 000f0001 00000001 61 000f0002 00000019 ${array}`;
    return readBinary(type, Buffer.from(record.replaceAll(" ", ""), "hex"), context);
  };
  expect(read("62")).toEqual(type.text.parse("(a,{b})", context, -1));
  expect(() => read("63")).toThrow("invalid input value for enum");
});

test("what clients send keeps the rules of the domains that attributes have", async () => {
  const { run, client } = await open();
  await run("CREATE DOMAIN positive AS int CHECK (VALUE > 0)");
  await run("CREATE TYPE counted AS (n positive)");
  await run("CREATE TABLE t (c counted DEFAULT '(1)')");
  const refusal = '23514 value for domain positive violates check constraint "positive_check"';
  await run("PREPARE add_it (counted) AS INSERT INTO t VALUES ($1)");
  expect(await run("EXECUTE add_it ('(2)')")).toBe("INSERT 0 1");
  expect(await run("EXECUTE add_it ('(0)')")).toContain(refusal);
  const session = await client.connect();
  const copy = async (line: string) => {
    const sink = new CollectingSink(session);
    sink.copyInput = [Buffer.from(line)];
    await session.simpleQuery("COPY t FROM STDIN", sink);
  };
  await copy("(3)\n");
  await expect(copy("(-3)\n")).rejects.toThrow('violates check constraint "positive_check"');
  const { results } = await runText(
    session,
    "SELECT 'counted'::regtype::oid, 'positive'::regtype::oid",
  );
  const [typeOid = 0, domainOid = 0] = (results[0]?.rows[0] ?? []).map(Number);
  const type = getType(typeOid);
  const sent = (n: number): Uint8Array => {
    const bytes = Buffer.alloc(16);
    for (const [at, value] of [1, domainOid, 4, n].entries()) bytes.writeInt32BE(value, at * 4);
    return bytes;
  };
  const { inputContext } = session;
  expect(writeBinary(type, readBinary(type, sent(4), inputContext), inputContext)).toEqual(sent(4));
  expect(() => readBinary(type, sent(-4), inputContext)).toThrow("violates check constraint");
});
