import * as fs from "node:fs";
import { expect, test } from "vitest";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { oracleUrl } from "#testing/postgres-oracle.ts";
import { sampled } from "#testing/sampled.ts";
import { runText, SqlClient } from "#testing/sql-client.ts";
import { StatementOracle, type OracleAnswer } from "#testing/statement-oracle.ts";

const directory = new URL("../testdata/differential/", import.meta.url);

const files = [
  "column-types-changed.sql",
  "schema-changes.sql",
  "changes-together.sql",
  "keys-changed.sql",
  "generated-columns.sql",
  "types-and-keys.sql",
  "expression-indexes.sql",
  "sequences.sql",
  "stored-expressions.sql",
];

const shown = (text: string, { rows, code }: Pick<OracleAnswer, "rows" | "code">) => {
  const lines = code === undefined ? rows.map((row) => JSON.stringify(row)) : [];
  return { text, code, rows: /order by/i.test(text) ? lines : lines.sort() };
};

/** A text of several statements is a block, which leaves large tables to their writers. */
const inBlock = (text: string) =>
  /^(alter table|create (unique )?index(?! concurrently))/i.test(text)
    ? `${text}\n; UNLISTEN *`
    : text;

const cases = files.flatMap((file, at) =>
  sampled(["jobs", "blocks"], at).map((way) => [file, way] as const),
);

test.skipIf(oracleUrl === undefined).for(cases)(
  "%s gives what PostgreSQL gives when %s take every table with rows for a large one",
  { timeout: 60_000 },
  async ([file, way]) => {
    const runtime = simRuntime(1);
    const client = await SqlClient.open(new MemoryKv(), runtime, 1, { schemaChangeJobRows: 0 });
    const session = await client.connect();
    const schema = `holo_jobs_${file.replace(".sql", "").replaceAll("-", "_")}`;
    const oracle = await StatementOracle.open(oracleUrl ?? "", schema);
    try {
      const script = fs.readFileSync(new URL(file, directory), "utf8");
      for (const part of script.split(/;[ \t]*\n/)) {
        const text = part.replaceAll(/^\s*--.*$/gm, "").trim();
        if (text === "") continue;
        const expected = await oracle.run(text);
        const sent = way === "blocks" ? inBlock(text) : text;
        const { results, error } = await runtime.clock.run(runText(session, sent));
        const actual = { rows: results.at(-1)?.rows ?? [], code: error?.code };
        expect(shown(text, actual)).toEqual(shown(text, expected));
      }
    } finally {
      await oracle.close();
    }
  },
);
