import { expect, test } from "vitest";
import { runText, showResult, SqlClient } from "#testing/sql-client.ts";

test.each([
  ["TABLE", "r | p"],
  ["TEMP TABLE", "r | t"],
  ["MATERIALIZED VIEW", "m | p"],
])("EXPLAIN makes a %s only with ANALYZE, and counts its rows", async (what, kind) => {
  const session = await (await SqlClient.inMemory()).connect();
  const run = async (text: string) => showResult(await runText(session, text));
  const create = `CREATE ${what} t AS SELECT * FROM generate_series(1, 3)`;
  expect(await run(`EXPLAIN ${create}; TABLE t`)).toContain("42P01");
  expect(await run(`BEGIN READ ONLY; EXPLAIN ANALYZE ${create}`)).toContain("25006");
  await run("ROLLBACK");
  expect(await run(`EXPLAIN ANALYZE ${create}`)).toMatch(/actual.* rows=3/);
  expect(await run("SELECT relkind, relpersistence FROM pg_class WHERE relname = 't'")).toContain(
    kind,
  );
  expect(await run("TABLE t")).toContain("SELECT 3");
});
