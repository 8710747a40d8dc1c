import { readFileSync, writeFileSync } from "node:fs";
import { expect, test } from "vitest";
import { hex } from "#base/bytes.ts";
import { tableSpan } from "#base/keys.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { runText, showResult, SqlClient } from "#testing/sql-client.ts";

const file = new URL("text-search-v4.json", import.meta.url);

test("a tsvector, a tsquery and GIN entries of cluster version 4 are still written so, and found", async () => {
  const kv = new MemoryKv();
  const session = await (await SqlClient.open(kv, simRuntime(1))).connect();
  const run = async (text: string) => showResult(await runText(session, text));
  await run(`CREATE TABLE pages (id int PRIMARY KEY, words tsvector, wanted tsquery);
    CREATE INDEX by_word ON pages USING gin (words);
    INSERT INTO pages VALUES (1, 'fat:1A cat:2', 'fat <-> ca:*')`);
  const { rows } = await kv.begin().scan(tableSpan(16_384));
  const written = rows.map(({ key, value }) => `${hex(key)} ${hex(value)}`);
  if (process.env["REWRITE"] === "1") writeFileSync(file, `${JSON.stringify(written)}\n`);
  expect(written).toEqual(JSON.parse(readFileSync(file, "utf8")));
  const query = "SELECT words @@ wanted FROM pages WHERE words @@ 'cat'";
  expect(await run(`EXPLAIN ${query}`)).toContain("by_word");
  expect(await run(query)).toContain("\nt\n");
});
