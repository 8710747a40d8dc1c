import { expect, test } from "vitest";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { runText, SqlClient } from "#testing/sql-client.ts";

async function open(): Promise<(text: string) => Promise<unknown>> {
  const client = await SqlClient.open(new MemoryKv(), simRuntime(1));
  const session = await client.connect();
  return async (text) => {
    const { results, error } = await runText(session, text);
    return error?.message ?? results.at(-1)?.rows;
  };
}

test("rows come out of JSON with the columns that the call defines, or with those of a table", async () => {
  const run = await open();
  await run("CREATE TABLE orders (id int, item varchar(5), tags text[])");
  const documents = `'[{"id": 1, "item": "tea", "tags": ["a", "b"]}, {"id": "2", "more": true}]'`;
  const rows = [
    ["1", "tea", "{a,b}"],
    ["2", null, null],
  ];
  expect(
    await run(`SELECT * FROM json_to_recordset(${documents}) AS x(id int, item text, tags text[])`),
  ).toEqual(rows);
  expect(await run(`SELECT * FROM jsonb_populate_recordset(NULL::orders, ${documents})`)).toEqual(
    rows,
  );
  expect(await run(`SELECT * FROM jsonb_to_record('{"a": 1}')`)).toBe(
    'a column definition list is required for functions returning "record"',
  );
  expect(await run(`SELECT * FROM jsonb_populate_record(NULL::orders, '{"item": "coffee"}')`)).toBe(
    "value too long for type character varying(5)",
  );
});

test("subscripts change parts of a document", async () => {
  const run = await open();
  await run("CREATE TABLE t (id int, body jsonb)");
  await run(`INSERT INTO t VALUES (1, '{"a": {"b": [1, 2]}}'), (2, NULL)`);
  await run(`UPDATE t SET body['a']['b'][3] = '4', body['c'] = '"new"'`);
  expect(await run("SELECT body FROM t ORDER BY id")).toEqual([
    ['{"a": {"b": [1, 2, null, 4]}, "c": "new"}'],
    ['{"a": {"b": [null, null, null, 4]}, "c": "new"}'],
  ]);
  expect(await run("UPDATE t SET body['c']['d'] = '1'")).toBe("cannot replace existing key");
});

test("arguments are given by name, and defaults stand in for others", async () => {
  const run = await open();
  expect(
    await run(`SELECT jsonb_path_query_array('[1, "a"]', 'strict $[*].double()', silent => true)`),
  ).toEqual([["[1]"]]);
  expect(await run("SELECT make_interval(1, days => 3)")).toEqual([["1 year 3 days"]]);
  expect(await run("SELECT make_interval(1, years => 3)")).toBe(
    "function make_interval(integer, years => integer) does not exist",
  );
});

test("the rows of a document are made as they are asked for", async () => {
  const run = await open();
  const rows = `json_to_recordset(('[' || repeat('{"a": 1},', 5000) || '{"a": "x"}]')::json) AS x(a int)`;
  expect(await run(`SELECT a FROM ${rows} LIMIT 1`)).toEqual([["1"]]);
  expect(await run(`SELECT sum(a) FROM ${rows}`)).toBe(
    'invalid input syntax for type integer: "x"',
  );
});
