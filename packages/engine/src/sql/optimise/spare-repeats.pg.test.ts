import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { PostgresComparison } from "#testing/postgres-comparison.ts";
import { oracleUrl } from "#testing/postgres-oracle.ts";
import { sampledCount } from "#testing/sampled.ts";

/** Some posts have no tags or notes, some have several, and the unique column has several nulls. */
const tables = [
  "CREATE TABLE posts (id int PRIMARY KEY, slug text UNIQUE, day int)",
  "CREATE TABLE tags (id int PRIMARY KEY, name text)",
  "CREATE TABLE taggings (post int, tag int, weight int)",
  "CREATE TABLE notes (id int PRIMARY KEY, post bigint, slug text)",
  "INSERT INTO posts SELECT g, CASE WHEN g % 50 > 0 THEN 's' || g END, g * 7 % 90 FROM generate_series(1, 2600) g",
  "INSERT INTO tags SELECT g, 't' || g % 3 FROM generate_series(1, 25) g",
  "INSERT INTO taggings SELECT nullif(g * g % 2801, 1), g % 30, g % 4 FROM generate_series(1, 4000) g",
  "INSERT INTO notes SELECT g, g / 3 * 5, 's' || g % 700 FROM generate_series(1, 1200) g",
  "CREATE INDEX ON taggings (post)",
  "ANALYZE posts, tags, taggings, notes",
];

const join = fc.constantFrom("JOIN", "JOIN", "LEFT JOIN");
const from = fc
  .tuple(
    join,
    fc.constantFrom("", "", " AND weight > 1", " AND weight < day"),
    join,
    fc.constantFrom(
      "g.id = t.tag",
      "g.id = t.tag AND name = 't1'",
      "g.id = day",
      "g.id = t.tag + day",
    ),
    join,
    fc.constantFrom("n.post = p.id", "n.slug = p.slug", "n.id = g.id", "n.post = t.post"),
    fc.integer({ min: 1, max: 3 }),
  )
  .map(([first, more, second, tag, third, note, count]) =>
    [
      `posts p ${first} taggings t ON t.post = p.id${more}`,
      `${second} tags g ON ${tag}`,
      `${third} notes n ON ${note}`,
    ]
      .slice(0, count)
      .join(" "),
  );
const where = fc.constantFrom(
  "true",
  "true",
  "day > 3",
  "day = 7",
  "weight = 2",
  "t.post IS NULL",
  "(weight = 2 OR day = 7)",
  "EXISTS (SELECT FROM notes WHERE notes.post = p.id OR notes.id = 1)",
);
const query = fc.oneof(
  fc
    .tuple(
      fc.constantFrom("p.*", "p.id", "p.slug", "day", "p.id / 2", "p.id, tag", "day, p.id"),
      from,
      where,
    )
    .map(
      ([list, tables, some]) =>
        `SELECT count(*), sum(length(x::text)) FROM (SELECT DISTINCT ${list} FROM ${tables} WHERE ${some}) x`,
    ),
  fc
    .tuple(from, where, fc.constantFrom("p.id DESC", "day, p.id"))
    .map(
      ([tables, some, by]) =>
        `SELECT DISTINCT p.* FROM ${tables} WHERE ${some} ORDER BY ${by} LIMIT 7 OFFSET 3`,
    ),
  fc
    .tuple(
      fc.constantFrom(
        "count(DISTINCT p.id)",
        "count(DISTINCT p.slug), sum(DISTINCT p.id)",
        "count(DISTINCT p.id), count(DISTINCT day)",
        "count(DISTINCT p.id), count(*)",
        "1",
        "count(DISTINCT p.id) FILTER (WHERE weight = 1)",
      ),
      from,
      where,
      fc.constantFrom(
        "",
        "GROUP BY day % 3",
        "GROUP BY weight",
        "GROUP BY p.id HAVING p.id % 99 = 0",
        "GROUP BY ROLLUP (day % 2)",
      ),
    )
    .map(([list, tables, some, by]) => `SELECT ${list} FROM ${tables} WHERE ${some} ${by}`),
);

const withQueries = [
  "WITH p AS (TABLE posts) SELECT sum(a.day) FROM p a JOIN p b ON a.id = b.day",
  "WITH p AS (TABLE posts) SELECT day, (SELECT slug FROM p WHERE id = a.day) FROM p a WHERE id < 9",
  "WITH p AS (TABLE posts), q AS (SELECT id, slug FROM p UNION ALL SELECT id, '' FROM p) SELECT max(a.slug) FROM q a JOIN q b USING (id)",
  "WITH RECURSIVE q AS MATERIALIZED (SELECT slug FROM p), p AS (TABLE posts) SELECT max(slug), (SELECT 1) FROM q UNION ALL SELECT '', max(id) FROM p",
  "WITH RECURSIVE p AS MATERIALIZED (TABLE posts), r AS (SELECT 2 n UNION SELECT day FROM r JOIN p ON id = n) SELECT count(*) FROM r, p WHERE p.id = 1",
  "WITH p AS MATERIALIZED (SELECT DISTINCT day, id % 2 FROM posts) SELECT count(*) FROM p",
  "WITH p AS MATERIALIZED (SELECT * FROM (SELECT id, 1 / day FROM posts) d) SELECT count(*) FROM p",
  "CREATE SEQUENCE drawn",
  "WITH p AS (SELECT nextval('drawn'), * FROM posts) SELECT sum(day) FROM p",
  "SELECT last_value FROM drawn",
  "WITH p AS MATERIALIZED (TABLE posts) UPDATE notes n SET slug = p.slug FROM p WHERE p.id = n.id AND day = 7 RETURNING n.slug, (SELECT max(day) FROM p)",
];

describe.skipIf(oracleUrl === undefined)("plans with fewer joins or columns", () => {
  test("give PostgreSQL's rows", { timeout: 120_000 }, async () => {
    const queries = await fc.sample(query, { seed: 1, numRuns: sampledCount(300) });
    const comparison = await PostgresComparison.open(oracleUrl ?? "");
    try {
      expect(await comparison.runAll([...tables, ...new Set(queries), ...withQueries])).toEqual([]);
    } finally {
      await comparison.close();
    }
  });
});
