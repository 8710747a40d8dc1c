import { readFileSync, writeFileSync } from "node:fs";
import { expect, test } from "vitest";
import { hex } from "#base/bytes.ts";
import { tableSpan } from "#base/keys.ts";
import { tableKey } from "#catalog/record.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { runText, showResult, SqlClient } from "#testing/sql-client.ts";

const file = new URL("ranges-and-hstore-v9.json", import.meta.url);
const tableId = 16_385;

test("range types, hstore and declared methods of cluster version 9 are still written so, and used", async () => {
  const kv = new MemoryKv();
  const session = await (await SqlClient.open(kv, simRuntime(1))).connect();
  const run = async (text: string) => showResult(await runText(session, text));
  await run(`CREATE EXTENSION hstore;
    CREATE TABLE stays (days daterange PRIMARY KEY, price numrange, tags hstore CHECK (NOT tags ? ''));
    CREATE INDEX by_tag ON stays USING gin (tags);
    CREATE INDEX by_price ON stays USING hash (price);
    INSERT INTO stays VALUES ('[2020-01-01,2020-01-05]', '(1.50,)', 'bed=>2, view=>NULL'), ('empty', '(,3]', '')`);
  const record = await kv.begin().get(tableKey(tableId));
  const { rows } = await kv.begin().scan(tableSpan(tableId));
  expect(rows).toHaveLength(8);
  const written = {
    record: record && hex(record),
    rows: rows.map(({ key, value }) => `${hex(key)} ${hex(value)}`),
  };
  if (process.env["REWRITE"] === "1") writeFileSync(file, `${JSON.stringify(written)}\n`);
  expect(written).toEqual(JSON.parse(readFileSync(file, "utf8")));
  for (const [condition, index] of [
    ["tags @> 'bed=>2'", "by_tag"],
    ["price = '(1.5,)'", "by_price"],
  ]) {
    expect(await run(`EXPLAIN SELECT * FROM stays WHERE ${condition}`)).toContain(index);
    expect(await run(`SELECT * FROM stays WHERE ${condition}`)).toContain(
      '\n[2020-01-01,2020-01-06) | (1.50,) | "bed"=>"2", "view"=>NULL\nSELECT 1',
    );
  }
});

test.each([
  "CREATE EXTENSION hstore",
  "CREATE TABLE t (a int4range[])",
  "CREATE TABLE t (a int CHECK (a <@ int4range(1, 2)))",
  "CREATE TABLE t (a uuid DEFAULT uuid_in(md5('')::cstring))",
  "CREATE VIEW v AS SELECT isempty('empty'::tsrange)",
  "CREATE DOMAIN d AS daterange",
  "CREATE DOMAIN d AS int CHECK (VALUE <@ int4range(1, 2))",
  "CREATE TYPE c AS (a _daterange)",
  "CREATE INDEX ON old (int4range(a, a))",
  "ALTER TABLE old ADD b bool GENERATED ALWAYS AS (isempty(int4range(a, a))) STORED",
])("%s is refused while earlier releases may serve the cluster", async (text) => {
  const client = await SqlClient.open(new MemoryKv(), simRuntime(1), 1, { clusterVersion: 8 });
  const answer = await runText(await client.connect(), `CREATE TABLE old (a int); ${text}`);
  expect(showResult(answer)).toContain("need cluster version 9");
});
