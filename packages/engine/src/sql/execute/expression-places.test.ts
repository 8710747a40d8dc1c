import { beforeAll, expect, test } from "vitest";
import { runText, showResult, SqlClient } from "#testing/sql-client.ts";

let query: (text: string) => Promise<string>;

beforeAll(async () => {
  const session = await (await SqlClient.inMemory()).connect();
  query = async (text) => showResult(await runText(session, text));
  await query("CREATE TABLE t AS SELECT g::text AS s FROM generate_series(1, 4) g");
});

const dozen = (item: (at: number) => string, separator = ", "): string =>
  Array.from({ length: 12 }, (_, at) => item(3 * at + 1)).join(separator);

test("the check of a domain has no session to ask", async () => {
  const text = "CREATE DOMAIN d AS text CHECK (VALUE = current_setting('app.tenant'))";
  expect(await query(text)).toContain("ERROR: 0A000");
});

/** Domains and indexes keep their expressions unfolded, and compute them where no statement runs. Each of these holds for 1, and not for 2. */
test.each([
  "$ IN ('1', '3')",
  "$ = ANY (ARRAY['1'::varchar, '3'::varchar]::text[])",
  "$ <> ALL (ARRAY[lower('A'), '2'])",
  "$::int = ANY ('{3, 4}'::int[] || 1)",
  `$::bigint IN (${dozen(String)})`,
  `$ IN (${dozen((value) => `lower('${value}')`)})`,
  `ARRAY[$] <@ ARRAY[${dozen((value) => `'${value}' || ''`)}]`,
  "ARRAY[$] && string_to_array('1,3', ',')",
  `($, 1) IN (${dozen((value) => `('${value}', 1)`)})`,
  `CASE $ ${dozen((value) => `WHEN '${value}' THEN true`, " ")} ELSE false END`,
  dozen((value) => `$::int = ${value}`, " OR "),
])("a domain and an index can have the condition %s", async (text) => {
  const of = (operand: string) => text.replaceAll("$", operand);
  await query("BEGIN");
  try {
    const made = await query(`
      CREATE DOMAIN d AS text CHECK (${of("VALUE")});
      CREATE INDEX ON t (upper(s)) WHERE ${of("s")};
      CREATE INDEX ON t ((${of("s")}));
      ANALYZE t;
      SELECT '1'::d, '{1}'::d[]`);
    expect(made).not.toContain("ERROR");
    const found = await query(`SELECT s FROM t WHERE upper(s) IN ('1', '2') AND (${of("s")})`);
    expect(found).toBe(await query("SELECT '1' AS s"));
    expect(await query("SELECT '2'::d")).toContain("ERROR: 23514");
  } finally {
    await query("ROLLBACK");
  }
});
