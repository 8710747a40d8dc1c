import { beforeAll, expect, test } from "vitest";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { SqlClient, runText } from "#testing/sql-client.ts";
import type { Session } from "./protocol.ts";

let session: Session;

beforeAll(async () => {
  session = await (await SqlClient.open(new MemoryKv(), simRuntime(1), 1)).connect();
  await rows(`
    CREATE TABLE u (id int PRIMARY KEY, c int, note text);
    INSERT INTO u SELECT g, g * 2, 'n' || g FROM generate_series(0, 9) g;
    CREATE TABLE large (id int PRIMARY KEY);
    INSERT INTO large SELECT generate_series(1, 3000);
    ANALYZE large`);
});

async function rows(text: string): Promise<unknown> {
  const { results, error } = await runText(session, text);
  return error === undefined ? results.at(-1)?.rows : `${error.code} ${error.message}`;
}

const chain = (count: number, term: (at: number) => string, link: string): string =>
  Array.from({ length: count }, (_, at) => term(at)).join(` ${link} `);

/** Each level has the planner repeat what is below it, or try that in two ways. */
test.each([
  [
    "a bound of another type",
    (inner: string) =>
      `SELECT id FROM large WHERE id > (SELECT 2997 + count(*) / 9 FROM (${inner}) s)`,
  ],
  [
    "a subquery beside an OR",
    (inner: string) => `SELECT id FROM large WHERE id = 3000 OR id IN (${inner})`,
  ],
  [
    "a subquery that two conditions name",
    (inner: string) =>
      `SELECT x AS id FROM (SELECT (SELECT min(id) FROM (${inner}) s) + g AS x FROM generate_series(0, 2) g) s WHERE x > 0 AND x < 4000`,
  ],
  [
    "sorts and DISTINCT",
    (inner: string) => `SELECT DISTINCT id FROM (SELECT id FROM (${inner}) s ORDER BY id) s`,
  ],
  [
    "joins under limits",
    (inner: string) =>
      `SELECT l.id FROM large l LEFT JOIN (SELECT id FROM (${inner}) s ORDER BY id LIMIT 5) s ON s.id = l.id WHERE l.id > 2997`,
  ],
])("forty levels of %s are planned", async (_, around) => {
  let query = "SELECT id FROM large WHERE id > 2997";
  for (let level = 0; level < 40; level++) query = around(query);
  expect(await rows(`SELECT id FROM (${query}) s ORDER BY id LIMIT 3`)).toEqual([
    ["2998"],
    ["2999"],
    ["3000"],
  ]);
});

test.each([
  ["TRIM", (inner: string) => `trim(both 'x' from ${inner})`],
  [
    "AT TIME ZONE",
    (inner: string) => `left((to_timestamp(length(${inner})) AT TIME ZONE 'UTC')::text, 0) || note`,
  ],
  [
    "named arguments",
    (inner: string) => `left(make_interval(days => length(${inner}))::text, 0) || note`,
  ],
  [
    "IN of arrays",
    (inner: string) => `CASE WHEN ARRAY[${inner}] IN ('{n0}', '{n1}') THEN note END`,
  ],
])("forty levels of %s are written down in a view", async (_, around) => {
  let value = "note";
  for (let level = 0; level < 40; level++) value = around(value);
  const view = `CREATE OR REPLACE VIEW nested AS SELECT ${value} AS note FROM u WHERE id = 1`;
  expect(await rows(`${view}; TABLE nested`)).toEqual([["n1"]]);
});

test("the fields of a record count as copies of it", async () => {
  let value = "1";
  for (let level = 0; level < 40; level++)
    value = `(SELECT f1 FROM (SELECT (ROW(${value}, 1)).*) s)`;
  expect(await rows(`SELECT ${value}`)).toBe("54001 statement is too complex");
});

test("so do the computed columns of views through which a table is changed", async () => {
  const views = chain(
    20,
    (at) => `CREATE VIEW v${at + 1} AS SELECT id, c + c - c AS c FROM v${at}`,
    ";",
  );
  await rows(`CREATE VIEW v0 AS TABLE u; ${views}`);
  expect(await rows("DELETE FROM v20 WHERE c < 0")).toBe("54001 statement is too complex");
  expect(await rows("UPDATE v3 SET id = id WHERE c = 4 RETURNING *")).toEqual([["2", "4"]]);
});

test("a type that has another twice, forty levels deep, is searched for itself", async () => {
  const types = chain(40, (at) => `CREATE TYPE pair${at + 1} AS (a pair${at}, b pair${at})`, ";");
  await rows(`CREATE TYPE pair0 AS (); CREATE TYPE apart AS (); ${types}`);
  expect(await rows("ALTER TYPE apart ADD ATTRIBUTE a pair40")).toEqual([]);
  expect(await rows("ALTER TYPE pair0 ADD ATTRIBUTE a apart")).toMatch(/^42P16/);
});
