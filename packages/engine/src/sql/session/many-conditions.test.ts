import { beforeAll, expect, test } from "vitest";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { SqlClient, runText } from "#testing/sql-client.ts";
import type { Session } from "./protocol.ts";

let session: Session;

beforeAll(async () => {
  session = await (await SqlClient.open(new MemoryKv(), simRuntime(1), 1)).connect();
  await rows(`
    CREATE TABLE t (a int, b int, c int, note text, PRIMARY KEY (a, b));
    CREATE INDEX ON t (c);
    INSERT INTO t SELECT g / 10, g % 10, nullif(g, 7), 'n' || g FROM generate_series(0, 49) g;
    CREATE TABLE u (id int PRIMARY KEY, c int);
    INSERT INTO u SELECT g, g * 2 FROM generate_series(0, 9) g;
    ANALYZE t, u`);
});

async function rows(text: string): Promise<unknown> {
  const { results, error } = await runText(session, text);
  return error === undefined ? results.at(-1)?.rows : `${error.code} ${error.message}`;
}

const chain = (count: number, term: (at: number) => string, link = ","): string =>
  Array.from({ length: count }, (_, at) => term(at)).join(` ${link} `);

const joined = "t JOIN u ON u.id = t.b JOIN u v ON v.id = t.a LEFT JOIN u w ON w.id = t.c";

/** To weigh each of these conditions against each other one, for each order of the join, would outlast the test. */
test.each([
  [
    "NOT IN of pairs",
    `(a, b) NOT IN (${chain(2_000, (at) => `(${1_999 - at}, ${1_999 - at})`)})`,
    "a <> b",
  ],
  ["ORs with nulls", chain(600, (at) => `(a = ${at} OR t.c > ${at - 590})`, "AND"), "t.c > 9"],
  [
    "bounds",
    chain(600, (at) => `b > ${at - 595} AND w.c < ${650 - at}`, "AND"),
    "b > 4 AND w.c < 51",
  ],
  ["conditions on two tables", chain(600, (at) => `u.c - v.c <> ${600 - at}`, "AND"), "u.c <= v.c"],
  ["the key of a join", chain(100, () => "w.id = u.id", "AND"), "w.id = u.id"],
  [
    "alternatives over all tables",
    chain(600, (at) => `(t.c = ${at * 3} AND u.c >= 2 AND v.c < ${at})`, "OR"),
    "t.c % 3 = 0 AND u.c >= 2 AND v.c < t.c / 3",
  ],
  [
    "divisions behind their guards",
    chain(40, (at) => `t.c <> ${at} AND 100 / (t.c - ${at}) > 0`, "AND"),
    "t.c >= 40",
  ],
])("hundreds of conditions of one form: %s", async (_, long, short) => {
  const found = (condition: string) =>
    rows(`SELECT a, b FROM ${joined} WHERE ${condition} ORDER BY 1, 2`);
  const expected = await found(short);
  expect(expected).not.toHaveLength(0);
  expect(await found(long)).toEqual(expected);
});

test("a condition on a key keeps its index behind hundreds of others", async () => {
  const plan = await rows(
    `EXPLAIN SELECT * FROM t WHERE ${chain(300, (at) => `c <> ${-at}`, "AND")} AND c = 5`,
  );
  expect(String(plan)).toContain("Index Cond: (c = 5)");
});

test("conditions that are not moved through all subqueries still hold", async () => {
  const levels = chain(
    250,
    (at) => `q${at + 1} AS (SELECT n + 1 AS n FROM q${at} WHERE n <> ${at * 3})`,
  );
  expect(
    await rows(`WITH q0 AS (SELECT c AS n FROM t), ${levels} SELECT count(*), min(n) FROM q250`),
  ).toEqual([["24", "251"]]);
});

test("tables that are listed in FROM get their conditions, however many those are", async () => {
  const tables = chain(150, (at) => `u u${at}`);
  const ties = chain(149, (at) => `u${at}.id = u${at + 1}.id`, "AND");
  expect(await rows(`SELECT count(*) FROM ${tables} WHERE ${ties}`)).toEqual([["10"]]);
});

test("each of many keys finds its own target", async () => {
  const keys = chain(60, (at) => `a + ${at}.5`);
  const reversed = chain(60, (at) => `a + ${59 - at}.5 DESC`);
  const last = [Array.from({ length: 60 }, (_, at) => `${at + 4}.5`)];
  for (const query of [
    `SELECT DISTINCT ${keys} FROM t ORDER BY ${reversed}`,
    `SELECT DISTINCT ON (${keys}) ${keys} FROM t ORDER BY ${reversed}`,
    `SELECT ${keys} FROM t GROUP BY ${keys} ORDER BY ${reversed}`,
  ]) {
    expect(await rows(`${query} LIMIT 1`)).toEqual(last);
  }
  expect(await rows(`SELECT a + 60.5 FROM t GROUP BY ${keys}`)).toMatch(/^42803/);
});
