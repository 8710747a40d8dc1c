import { readFileSync, writeFileSync } from "node:fs";
import { expect, test } from "vitest";
import { hex } from "#base/bytes.ts";
import { tableSpan } from "#base/keys.ts";
import { firstDatabase } from "#catalog/database.ts";
import { databaseKey, tableKey } from "#catalog/record.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { runText, showResult, SqlClient } from "#testing/sql-client.ts";

const file = new URL("trigrams-v8.json", import.meta.url);
const tableId = 16_384;

test("an index of trigrams and a database's settings of cluster version 8 are still written so, and used", async () => {
  const kv = new MemoryKv();
  const client = await SqlClient.open(kv, simRuntime(1));
  const run = async (text: string) => showResult(await runText(await client.connect(), text));
  await run(`CREATE TABLE towns (id int PRIMARY KEY, name text);
    CREATE EXTENSION pg_trgm;
    ALTER TABLE towns ADD CHECK (name <-> 'none' > 0);
    CREATE INDEX by_part ON towns USING gin (name gin_trgm_ops);
    INSERT INTO towns VALUES (1, 'Köln-Porz');
    ALTER DATABASE datafusion SET pg_trgm.similarity_threshold = 0.1`);
  const records = await kv.begin().getMany([tableKey(tableId), databaseKey(firstDatabase.id)]);
  const { rows } = await kv.begin().scan(tableSpan(tableId));
  const written = {
    records: records.map((record) => record && hex(record)),
    rows: rows.map(({ key, value }) => `${hex(key)} ${hex(value)}`),
  };
  if (process.env["REWRITE"] === "1") writeFileSync(file, `${JSON.stringify(written)}\n`);
  expect(written).toEqual(JSON.parse(readFileSync(file, "utf8")));
  for (const condition of ["name ILIKE '%KÖL%'", "name % 'Pont'", "'porz' <% name"]) {
    expect(await run(`EXPLAIN SELECT id FROM towns WHERE ${condition}`)).toContain("by_part");
    expect(await run(`SELECT id FROM towns WHERE ${condition}`)).toBe("id\n1\nSELECT 1");
  }
});

test.each(["CREATE EXTENSION pg_trgm", "ALTER DATABASE datafusion SET lock_timeout = 5"])(
  "%s is refused while earlier releases may serve the cluster",
  async (text) => {
    const client = await SqlClient.open(new MemoryKv(), simRuntime(1), 1, { clusterVersion: 7 });
    expect(showResult(await runText(await client.connect(), text))).toContain(
      "need cluster version 8",
    );
  },
);
