import { readFileSync, writeFileSync } from "node:fs";
import { expect, test } from "vitest";
import { hex } from "#base/bytes.ts";
import { journalSpan } from "#catalog/record.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { runText, SqlClient } from "#testing/sql-client.ts";

const file = new URL("journal-v12.json", import.meta.url);

test("schema changes write the journal from cluster version 12 on", async () => {
  const kv = new MemoryKv();
  const written: string[][] = [];
  for (const clusterVersion of [11, 12]) {
    const client = await SqlClient.open(kv, simRuntime(1), 1, { clusterVersion });
    await runText(await client.connect(), `CREATE TABLE t${clusterVersion} (id serial)`);
    const { rows } = await kv.begin().scan(journalSpan);
    written.push(rows.map(({ key, value }) => `${hex(key)} ${hex(value)}`));
  }
  expect(written.map(({ length }) => length)).toEqual([0, 1]);
  if (process.env["REWRITE"] === "1") writeFileSync(file, `${JSON.stringify(written)}\n`);
  expect(written).toEqual(JSON.parse(readFileSync(file, "utf8")));
});
