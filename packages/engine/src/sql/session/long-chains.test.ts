import { beforeAll, expect, test, vi } from "vitest";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { KeptExpressions } from "#sql/bind/kept-expressions.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { SqlClient, runText } from "#testing/sql-client.ts";
import type { Session } from "./protocol.ts";

let session: Session;

beforeAll(async () => {
  session = await (await SqlClient.open(new MemoryKv(), simRuntime(1), 1)).connect();
  await runText(session, "CREATE TABLE t (id int PRIMARY KEY, n int, s text)");
  await runText(session, "INSERT INTO t VALUES (1, 10, 'x'), (2, NULL, 'y')");
});

async function answer(text: string): Promise<unknown> {
  const { error, results } = await runText(session, text);
  return error?.code ?? results.at(-1)?.rows;
}

const length = 4_500;

function queriesOfWith(count: number): string {
  const queries = Array.from({ length: count }, (_, at) => `q${at + 1} AS (SELECT * FROM q${at})`);
  return `WITH q0 AS (SELECT 1), ${queries.join(", ")}`;
}

/** PostgreSQL 15 takes each with its standard settings. */
test.each([
  ["sums", `SELECT 1${"+1".repeat(length)}`, [["4501"]]],
  ["sums of columns", `SELECT n${"+id".repeat(length)} FROM t ORDER BY id`, [["4510"], [null]]],
  ["mixed operators", `SELECT 7${"+2-1*1".repeat(length / 3)}`, [["1507"]]],
  [
    "sums that change their type",
    `SELECT 1${"+1".repeat(2_000)}+1.5${"+1".repeat(2_000)}`,
    [["4002.5"]],
  ],
  ["texts", `SELECT length(s${" || 'ab'".repeat(length)}) FROM t WHERE id = 1`, [["9001"]]],
  ["AND", `SELECT id FROM t WHERE id = 1${" AND n = 10".repeat(length)}`, [["1"]]],
  ["OR", `SELECT id FROM t WHERE id = 1${" OR n = 11".repeat(length)}`, [["1"]]],
  [
    "queries of WITH, each of the one before",
    `${queriesOfWith(1_000)} SELECT * FROM q1000`,
    [["1"]],
  ],
  [
    "UNION ALL",
    `SELECT count(*) FROM (SELECT 1${" UNION ALL SELECT 1".repeat(length)}) u`,
    [["4501"]],
  ],
  ["UNION", `SELECT 1${" UNION SELECT 2".repeat(length)} ORDER BY 1`, [["1"], ["2"]]],
  ["INTERSECT", `SELECT 1${" INTERSECT SELECT 1".repeat(length)}`, [["1"]]],
  ["EXCEPT", `SELECT 1${" EXCEPT SELECT 2".repeat(length)}`, [["1"]]],
])("%s may be thousands long", async (_, text, rows) => {
  expect(await answer(text)).toEqual(rows);
});

const chain = (count: number, term: (at: number) => string, link: string): string =>
  Array.from({ length: count }, (_, at) => term(at)).join(` ${link} `);

/** Each is bound in several attempts, and something of it must be noted in every one. */
test.each([
  [
    "aggregates among the terms",
    `SELECT ${chain(3_000, (at) => (at % 500 === 0 ? `sum(id + ${at}) < 0` : `${at} < 0`), "OR")} OR sum(n) = 10 FROM t`,
    [["t"]],
  ],
  [
    "a column of the outer query as the first term",
    `SELECT id FROM t, LATERAL (SELECT 1 WHERE t.n = 10 OR ${chain(3_000, (at) => `${at} < 0`, "OR")}) l`,
    [["1"]],
  ],
  [
    "subqueries of a WITH query",
    `WITH w AS (SELECT id FROM t) SELECT id FROM t WHERE ${chain(600, (at) => `id = (SELECT max(id) + ${at} FROM w)`, "OR")}`,
    [["2"]],
  ],
  [
    "an aggregate of the outer query in its first subquery",
    `SELECT (SELECT sum(t.n)) + ${chain(300, () => "(SELECT 1 WHERE 1 = 1 AND 2 = 2)", "+")} FROM t`,
    [["310"]],
  ],
  [
    "a lateral subquery before many others",
    `SELECT l.n FROM t, LATERAL (SELECT t.n) l WHERE ${chain(300, (at) => `id IN (SELECT 1 - ${at} WHERE true)`, "OR")}`,
    [["10"]],
  ],
  [
    "WITH queries that are read by subqueries of later ones",
    `WITH q0 AS (SELECT 0 a), ${chain(300, (at) => `q${at + 1} AS (SELECT (SELECT ${at} + a FROM q0) a)`, ",")} TABLE q300`,
    [["299"]],
  ],
  [
    "a long step of a recursive query",
    `WITH RECURSIVE r (a) AS (SELECT 1 UNION ALL SELECT a + 1 FROM (TABLE r) s WHERE ${chain(300, (at) => `a = (SELECT 2 - ${at})`, "OR")}) SELECT max(a) FROM r`,
    [["3"]],
  ],
  [
    "a second mention of a recursive query, far behind the first",
    `WITH RECURSIVE r (a) AS (SELECT 1 UNION ALL SELECT a FROM (TABLE r) s WHERE ${chain(300, (at) => `a = (SELECT 2 - ${at})`, "OR")} OR EXISTS (TABLE r)) TABLE r`,
    "42P19",
  ],
  [
    "two constants that cannot be computed",
    `SELECT 1 / 0, ${chain(600, () => "(SELECT 2147483647 + 1)", ",")}`,
    "22012",
  ],
  [
    "pairs in IN",
    `SELECT id FROM t WHERE (id, s) IN (${chain(3_000, (at) => `(${at}, 'y')`, ",")})`,
    [["2"]],
  ],
  [
    "branches of CASE in an aggregate",
    `SELECT sum(CASE ${chain(3_000, (at) => `WHEN id = ${2_999 - at} THEN ${at}`, "")} END) FROM t`,
    [["5995"]],
  ],
  [
    "an aggregate that CASE compares, and others among its branches",
    `SELECT min(n), CASE sum(id) ${chain(3_000, (at) => `WHEN ${2_999 - at} THEN ${at % 499 === 2 ? `max(n + ${at})` : at}`, "")} END FROM t`,
    [["10", "3006"]],
  ],
  [
    "an outer column that CASE compares",
    `SELECT (SELECT CASE t.id ${chain(3_000, (at) => `WHEN ${2_999 - at} THEN ${at}`, "")} END) FROM t ORDER BY id`,
    [["2998"], ["2997"]],
  ],
  [
    "queries of a UNION",
    `SELECT sum(n) FROM (${chain(900, (at) => `SELECT n + ${at} AS n FROM t WHERE id = 1`, "UNION ALL")}) u`,
    [["413550"]],
  ],
  [
    "the query of a new table",
    `CREATE TABLE made AS SELECT id FROM t WHERE ${chain(3_000, (at) => `id = ${at + 2}`, "OR")} UNION ALL SELECT sum(n) FROM t; SELECT sum(id) FROM made`,
    [["12"]],
  ],
  ...["VIEW v", "MATERIALIZED VIEW m"].map((view): [string, string, string[][]] => [
    `the query of a new ${view}`,
    `CREATE ${view} AS SELECT id FROM t WHERE ${chain(3_000, (at) => (at % 700 === 0 ? `id = (SELECT ${at + 2})` : `id = ${-at}`), "OR")}; TABLE ${view.slice(-1)}`,
    [["2"]],
  ]),
  [
    "rows of expressions, some of an outer column",
    `SELECT (SELECT sum(a) FROM (VALUES ${chain(3_000, (at) => (at % 1_000 === 5 ? "(t.id + 0.5)" : "(1 + 0)"), ",")}) v (a)) FROM t ORDER BY id`,
    [["3001.5"], ["3004.5"]],
  ],
  ["a wrong last term", `SELECT 1 FROM t WHERE ${"id = 1 OR ".repeat(3_000)} nobody`, "42703"],
  ["more words than are allowed", `SELECT 1 WHERE ${"1 = 1 OR ".repeat(500_000)} true`, "54000"],
])("a long statement with %s", async (_, text, rows) => {
  expect(await answer(text)).toEqual(rows);
});

test("a long UNION takes about as many attempts for a new table as by itself", async () => {
  const attemptsFor = async (first: string): Promise<number> => {
    const beginAttempt = vi.spyOn(KeptExpressions.prototype, "beginAttempt");
    const { error } = await runText(session, `${first}${" UNION ALL SELECT 1".repeat(2_000)}`);
    const attempts = beginAttempt.mock.calls.length;
    beginAttempt.mockRestore();
    expect(error).toBeUndefined();
    return attempts;
  };
  const alone = await attemptsFor("SELECT 1 a");
  expect(await attemptsFor("CREATE TABLE one AS SELECT 1 a")).toBeLessThan(2 * alone);
  expect(await attemptsFor("SELECT 1 a INTO other")).toBeLessThan(2 * alone);
});
