import { beforeAll, expect, test } from "vitest";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { SqlClient, runText } from "#testing/sql-client.ts";
import type { Session } from "./protocol.ts";

/*
 * Short statements whose work could double with each word, or grow with the square of a value. Any of them would then keep a
 * node busy for hours, so it is enough that they end.
 */

let session: Session;

beforeAll(async () => {
  session = await (await SqlClient.open(new MemoryKv(), simRuntime(1), 1)).connect();
  await runText(session, "CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (2)");
});

/** The first value, or the SQLSTATE. */
async function answer(text: string): Promise<unknown> {
  const { error, results } = await runText(session, text);
  return error?.code ?? results.at(-1)?.rows[0]?.[0];
}

const depth = 40;

function nested(innermost: string, around: (inner: string) => string): string {
  return Array.from({ length: depth }).reduce<string>((inner) => around(inner), innermost);
}

const value = (around: (inner: string) => string): string =>
  `SELECT ${nested("id", around)} FROM t`;
const query = (around: (inner: string) => string): string => nested("SELECT id FROM t", around);

function levels(level: (name: string, twice: string) => string, separator: string): string {
  const twice = (at: number): string => `SELECT x.a FROM q${at} x, q${at} y`;
  return Array.from({ length: depth }, (_, at) => level(`q${at + 1}`, twice(at))).join(separator);
}

test.each([
  ["NULLIF", value((x) => `nullif(${x}, 1)`), "2"],
  ["CASE", value((x) => `CASE ${x} WHEN 1 THEN 2 WHEN 2 THEN 1 END`), "2"],
  [
    "conditions over sums",
    query((x) => `SELECT id + id AS id FROM (${x}) s WHERE id > 0 AND id < 9`),
    undefined,
  ],
  [
    "conditions over groups",
    `${query((x) => `SELECT (id + id) / 2 AS id FROM (${x}) s GROUP BY 1`)} HAVING (id + id) / 2 > 1`,
    "2",
  ],
  [
    "NOT MATERIALIZED",
    `WITH q0 AS (SELECT 1 a), ${levels((name, twice) => `${name} AS NOT MATERIALIZED (${twice})`, ",")} TABLE q${depth}`,
    "1",
  ],
  [
    "documents that hold one twice",
    nested(
      "SELECT to_jsonb(repeat('x', id * 9999)) s FROM t",
      (x) => `SELECT jsonb_build_array(s, s) s FROM (${x}) u`,
    ),
    "54000",
  ],
  [
    "rows that hold one twice",
    nested("SELECT repeat('x', id * 9999) s FROM t", (x) => `SELECT ROW(s, s) s FROM (${x}) u`),
    "54000",
  ],
  ["BETWEEN", value((x) => `(${x} BETWEEN 1 AND 2)::int`), "54001"],
  ["rows in IN", value((x) => `((${x}, 1) IN ((1, 1), (2, 2)))::int`), "54001"],
  ["rows beside subqueries", value((x) => `((1, 1) = (SELECT ${x}, 1))::int`), "54001"],
  [
    "windows",
    query((x) => `SELECT rank() OVER w + rank() OVER w WINDOW w AS (ORDER BY (${x}))`),
    "54001",
  ],
  [
    "views",
    `CREATE VIEW q0 AS SELECT 1 a; ${levels((name, twice) => `CREATE VIEW ${name} AS ${twice}`, ";")}; TABLE q${depth}`,
    "54001",
  ],
])("%s, one in the other", async (_, text, expected) => {
  expect(await answer(text)).toBe(expected);
});

const objects = "(SELECT jsonb_agg(jsonb_build_object('a', g)) FROM generate_series(1, 30000) g)";

test.each([
  ["SELECT (repeat('0', 1000000) || 'x')::float8", "22P02"],
  ["SELECT ('x' || repeat(' ', 1000000) || 'x')::numeric", "22P02"],
  ["SELECT repeat('9', 1000000)::point", "22P02"],
  ["SELECT ('1' || repeat(' ', 1000000) || '!')::interval", "22007"],
  ["SELECT set_config('work_mem', repeat('0', 1000000) || '!', true)", "22023"],
  ["SELECT hashbpchar(repeat(' ', 1000000) || 'x') <> 0", "t"],
  ["SELECT repeat('a', 200000) LIKE '%' || repeat('a', 100000) || '_b'", "f"],
  ["SELECT repeat('a', 200000) LIKE '%' || repeat('a', 100000) || '_b%'", "54001"],
  [`SELECT ${objects} @> ${objects}`, "t"],
  ["SELECT array_fill(repeat('x', 1000000), ARRAY[1000000])::text", "54000"],
  ["SELECT round(ln(1e-16000))", "-36841"],
])("%s", async (text, expected) => {
  expect(await answer(text)).toBe(expected);
});

test("a literal with more digits than a numeric holds is out of range", async () => {
  const session = await (await SqlClient.inMemory()).connect();
  const { error } = await runText(session, `SELECT ${"1".repeat(200_000)}`);
  expect(error?.code).toBe("22003");
});
