import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { PostgresComparison } from "#testing/postgres-comparison.ts";
import { oracleUrl } from "#testing/postgres-oracle.ts";
import { sampledCount } from "#testing/sampled.ts";

/** A third of the authors has no posts, and a fifth no nick. */
const tables = [
  "CREATE TABLE authors (id int PRIMARY KEY, nick text UNIQUE, born date, town int NOT NULL)",
  `INSERT INTO authors SELECT g, CASE WHEN g % 5 > 0 THEN 'n' || g END, '2000-01-01'::date + nullif(g * 7 % 31, 3), g * 11 % 40
   FROM generate_series(1, 300) g`,
  "CREATE TABLE posts (id int PRIMARY KEY, author int, likes int)",
  "INSERT INTO posts SELECT g, g * 13 % 300 / 3 * 3 + g % 2, g % 9 FROM generate_series(1, 700) g",
  "CREATE INDEX ON posts (author)",
  "CREATE TABLE towns AS SELECT g AS town, g % 4 AS size FROM generate_series(5, 60) g",
  "ANALYZE authors, posts, towns",
];

/** Each has `p.likes`. Those that give an author one row at most come first. */
const singleJoins = [
  "LEFT JOIN LATERAL (SELECT sum(likes) likes FROM posts WHERE author = a.id) p ON true",
  "LEFT JOIN LATERAL (SELECT likes FROM posts WHERE author = a.id ORDER BY id LIMIT 1) p ON p.likes > 2",
  "CROSS JOIN LATERAL (SELECT max(likes) + 1 likes FROM posts WHERE author = a.id) p",
  "CROSS JOIN LATERAL (SELECT max(likes) likes FROM posts WHERE author = a.id HAVING count(*) > 0) p",
  "CROSS JOIN LATERAL (SELECT max(likes) likes FROM posts WHERE author = a.id GROUP BY author) p",
  "JOIN LATERAL (SELECT max(likes) likes FROM posts WHERE author = a.id) p ON p.likes > a.town",
  "LEFT JOIN posts p ON p.id = 3 * a.id",
];
const joins = [
  ...singleJoins,
  "LEFT JOIN posts p ON p.author = a.id",
  "LEFT JOIN posts p ON p.likes = a.town",
  "JOIN posts p ON p.author = a.id",
  "LEFT JOIN LATERAL (SELECT likes FROM posts WHERE author = a.id ORDER BY id LIMIT 2) p ON true",
  "LEFT JOIN LATERAL (SELECT likes FROM posts WHERE author = a.id ORDER BY id > 0 FETCH FIRST ROW WITH TIES) p ON true",
];

const conditions = [
  "true",
  "true",
  "a.id % 3 > 0",
  "p.likes IS NULL",
  "EXISTS (SELECT FROM posts WHERE author = a.id AND likes > 3)",
  "a.id NOT IN (SELECT id FROM posts WHERE likes = 1) AND a.town IN (SELECT town FROM towns)",
  "NOT EXISTS (SELECT FROM posts WHERE author = a.id AND likes > p.likes)",
];

/** All that a query shows follows from its order, so ties do not matter. */
function queryOf(random: SimRandom): string {
  const from = (some: readonly string[]): string => {
    const towns = random.pick([
      "",
      "",
      "LEFT JOIN towns t USING (town)",
      "JOIN towns t USING (town)",
    ]);
    const where = random.pick(conditions);
    return `FROM authors a ${towns} ${random.pick(some)} WHERE ${where}`;
  };
  const key = random.pick(["a.born", "a.town", "a.nick", "a.town % 7"]);
  const order = `${key} ${random.pick(["", "DESC", "NULLS FIRST"])}`;
  const page = `LIMIT ${random.pick([0, 1, 6, 40])} OFFSET ${random.pick([0, 0, 9])}`;
  const having = random.pick(["true", "true", "count(p.likes) > 1"]);
  return random.pick([
    `SELECT a.*, p.likes ${from(singleJoins)} ORDER BY ${order}, a.id ${page}`,
    `SELECT count(*), sum(a.id) ${from(joins)}`,
    `SELECT a.* ${from(joins)} ORDER BY ${order}, a.id ${page}`,
    `SELECT a.*, sum(p.likes) ${from(joins)} GROUP BY a.id HAVING ${having} ORDER BY ${order}, a.id ${page}`,
    `SELECT a.id ${from(joins)} GROUP BY a.id, p.likes ORDER BY ${order}, a.id ${page}`,
    `SELECT ${key}, count(p.likes) ${from(joins)} GROUP BY 1 ORDER BY ${order} ${page}`,
    `SELECT DISTINCT a.id, ${key} ${from(joins)} ORDER BY ${order}, a.id ${page}`,
    `SELECT DISTINCT ${key} ${from(joins)} ORDER BY ${order} ${page}`,
  ]);
}

describe.skipIf(oracleUrl === undefined)("limits before joins and groupings", () => {
  let comparison: PostgresComparison;

  beforeAll(async () => {
    comparison = await PostgresComparison.open(oracleUrl ?? "");
    expect(await comparison.runAll(tables)).toEqual([]);
  }, 60_000);

  afterAll(() => comparison.close());

  test("give PostgreSQL's pages", async () => {
    const random = new SimRandom(1);
    const queries = Array.from({ length: sampledCount(600) }, () => queryOf(random));
    expect(await comparison.runAll(queries)).toEqual([]);
  }, 60_000);

  test("leave the nulls of a unique column together in their group", async () => {
    const query = `SELECT nick, count(*) FROM authors a LEFT JOIN posts p ON p.author = a.id
      GROUP BY nick ORDER BY nick NULLS FIRST LIMIT 3`;
    expect(await comparison.runAll([query])).toEqual([]);
  });

  test("keep the order of a subquery's page, or give it another", async () => {
    const page = "(SELECT * FROM authors ORDER BY town, id LIMIT 20) a";
    const queries = ["town, a.id", "town DESC, a.id", "a.id", "town, a.id DESC"].flatMap((order) =>
      singleJoins.map((join) => `SELECT a.*, p.likes FROM ${page} ${join} ORDER BY ${order}`),
    );
    expect(await comparison.runAll(queries)).toEqual([]);
  });
});
