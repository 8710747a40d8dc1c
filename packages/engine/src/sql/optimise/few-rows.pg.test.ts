import { describe, expect, test } from "vitest";
import { keyLayouts } from "#testing/hash-keys.ts";
import { PostgresComparison } from "#testing/postgres-comparison.ts";
import { oracleUrl } from "#testing/postgres-oracle.ts";
import { sampled } from "#testing/sampled.ts";

/** Large enough for the rules that `testdata/few-rows.txt` shows, with nulls and repeated values in every key. */
const tables = [
  "CREATE TABLE users (id bigint PRIMARY KEY, team int)",
  "CREATE TABLE posts (id int PRIMARY KEY, user_id bigint, day int, score numeric, title text)",
  "CREATE INDEX ON posts (user_id)",
  "CREATE INDEX ON posts (day DESC NULLS LAST)",
  "CREATE INDEX ON posts (score)",
  "CREATE INDEX ON posts (title)",
  "INSERT INTO users SELECT g, nullif(g % 7, 3) FROM generate_series(1, 2000) g",
  `INSERT INTO posts
     SELECT g, nullif(g * 7 % 2100, 14), nullif(CASE WHEN g < 1300 THEN 90 ELSE g % 97 END, 5), round(g % 50, g % 3),
       (ARRAY['a', 'a%', 'ab', U&'a\\FFFF', U&'a\\+01F600', U&'\\D7FF', U&'\\+10FFFF'])[1 + g % 7] || g % 11
     FROM generate_series(1, 3000) g`,
  "INSERT INTO posts (id, title) VALUES (3001, repeat('z', 300)), (3002, repeat('z', 256))",
  "ANALYZE users, posts",
  "CREATE TABLE edges (id int PRIMARY KEY, small smallint)",
  "CREATE INDEX ON edges (small DESC)",
  "INSERT INTO edges VALUES (-2147483648, 32767), (0, NULL), (1, 0), (2147483647, -32768)",
];

/** At and beyond the ends of the columns of `edges`. */
const wideBounds = [-2147483649, -2147483648, -32769, 0, 32767, 2147483647, 2147483648, "NULL"];

const pages = ["LIMIT 7", "LIMIT 40 OFFSET 1450", "LIMIT (SELECT 5) OFFSET (SELECT 2990)"];
const orders = [
  "day DESC NULLS LAST, id",
  "day NULLS FIRST, id DESC",
  "day DESC NULLS LAST, user_id, id",
  "score DESC, id DESC",
  "score, -id",
];
const patterns = ["'a%'", "'a\\%_'", "'ab1_'", "U&'a\\FFFF%'", "U&'\\D7FF%'", "U&'\\+10FFFF%'"];
const expressions = [
  "^ab",
  "^ab?1",
  "^a+b",
  "^ab{0}1",
  "^ab|%",
  "^ab(?#x)*1",
  "^a.1",
  "^a\\%",
  "ab",
  "^",
];
const tests = [
  "NOT (user_id > 9)",
  "NOT (user_id <> 7)",
  "NOT (score >= 1)",
  "(user_id < 9) IS TRUE",
  "(user_id > 9) IS FALSE",
  "NOT (user_id > 2090) IS NOT TRUE",
  "(user_id > 9) IS NOT TRUE",
  "(user_id = 7) = true",
  "(user_id > 9) = false",
  "user_id = 7 OR user_id IS NULL",
  "NOT (user_id >= 9 AND user_id <= 2090)",
  "NOT (user_id > 30 OR NOT (day IN (90, NULL) OR day IS NULL))",
  "NOT (user_id NOT IN (7, 21))",
  "NOT (user_id IS NOT NULL)",
  "NOT ((user_id, day) IS NOT NULL)",
  "7 IN (id, user_id, day)",
  "(7 IN (user_id, day)) IS NULL",
  "NOT (90 IN (user_id, day))",
  "starts_with(title, 'a%')",
  "title SIMILAR TO 'ab1%'",
  "title SIMILAR TO 'ab*1'",
  "id IN (SELECT team FROM users) OR day = (SELECT min(team) FROM users u WHERE u.id = posts.id)",
];
const optionalFilters = [
  "($1 IS NULL OR user_id = $1) AND ($2 IS NULL OR title LIKE $2 || '%')",
  "($1 = 0 OR user_id = $1) AND ($2 = '' OR title = $2)",
  "NOT ($1 = 0 OR user_id = $1)",
  "($1 > 7 OR user_id = 7) IS NULL",
  "($1 > 7 AND user_id = $1) OR ($1 <= 7 AND day = $1) OR $2 = title",
  "user_id = coalesce($1, user_id) AND title <> coalesce(nullif($2, ''), lower(title), 'x') || 'x'",
  "CASE WHEN $1 = 0 THEN true WHEN $2 IS NULL THEN id = 70 / $1 ELSE title = $2 END",
  "$2 IS NULL OR EXISTS (SELECT FROM users WHERE id = p.user_id AND ($1 IS NULL OR id = $1))",
  "id IN (SELECT u.id FROM users u LEFT JOIN users v ON v.id = u.team AND ($1 = 7 OR v.id = 2) WHERE v.id IS NULL)",
  "$2 < current_schema OR id = $1",
  "$1 IN (0, 1) OR $2 NOT IN ('', 'ab1', NULL) OR user_id = $1",
  "$2 = ANY ('{\"\",all}') OR $1 <> ALL (ARRAY[7, 0]) OR $1 > ALL ('{}') AND id = $1",
  "(7 NOT IN (1, NULL)) IS NULL AND 7 < ANY (ARRAY[NULL, 8]) AND (NULL::int = ANY ('{}')) = false AND id = $1",
];
const both =
  "(SELECT id, day, 'post' AS kind FROM posts UNION ALL SELECT id, team, 'user' FROM users) b";
const numbered = "(SELECT id, row_number() OVER (ORDER BY score DESC, id DESC) AS n FROM posts) p";
const counts = "(SELECT user_id, count(*) FROM posts GROUP BY 1) n";
const weeks = "(VALUES (3), (4), (NULL), (200)) w (first)";

const queries = [
  ...orders.flatMap((order) =>
    pages.map((page) => `SELECT id FROM posts ORDER BY ${order} ${page}`),
  ),
  ...pages.map((page) => `SELECT DISTINCT user_id, day FROM posts ORDER BY 1 DESC, 2 ${page}`),
  "SELECT day, count(*), max(title) FROM posts GROUP BY 1 ORDER BY 1 NULLS FIRST LIMIT 200",
  "SELECT day, id % 3, sum(id) FROM posts GROUP BY 1, 2 HAVING count(*) > 5 ORDER BY 1 DESC NULLS LAST, 3 LIMIT 30",
  "SELECT u.*, count(p.id) FROM users u LEFT JOIN posts p ON user_id = u.id GROUP BY u.id ORDER BY u.id LIMIT 20",
  ...patterns.map((pattern) => `SELECT id FROM posts WHERE title LIKE ${pattern}`),
  "SELECT id FROM posts WHERE title LIKE repeat('z', 280) || '%'",
  "SELECT id FROM posts WHERE day = 90 ORDER BY id DESC LIMIT 5",
  "SELECT id FROM posts WHERE day IN (7, 8) ORDER BY day DESC NULLS LAST, id LIMIT 30",
  "SELECT id FROM posts WHERE day IN (7, 8) ORDER BY id LIMIT 30",
  "SELECT p.id, team FROM users u JOIN posts p ON p.user_id = u.id ORDER BY score, team, p.id LIMIT 9",
  "SELECT id, (SELECT max(id) FROM posts WHERE user_id = u.id) FROM users u ORDER BY team, id LIMIT 9 OFFSET 3",
  "SELECT id FROM users WHERE id IN (SELECT day FROM posts WHERE id BETWEEN 1290 AND 1400)",
  "SELECT id FROM posts WHERE score IN (SELECT score FROM posts WHERE id IN (1, 51, 101))",
  "SELECT id FROM posts WHERE (id, day) IN (SELECT id, team + 88 FROM users WHERE id < 30)",
  "SELECT id FROM users u WHERE EXISTS (SELECT FROM posts WHERE user_id = u.id AND id < 9)",
  `SELECT * FROM users u LEFT JOIN ${counts} ON n.user_id = u.id WHERE u.id IN (7, 8, 14)`,
  `SELECT * FROM users u LEFT JOIN ${counts} ON n.user_id = u.id AND u.id = 7 WHERE u.id < 22`,
  `SELECT * FROM ${counts} JOIN users u ON n.user_id = u.id WHERE u.id <= 21`,
  `SELECT first, id FROM ${weeks} LEFT JOIN posts ON day >= first AND day < first + 3 AND id % 2 = 0`,
  `SELECT first FROM ${weeks} WHERE NOT EXISTS (SELECT FROM posts WHERE day > first AND day <= first + 1)`,
  ...expressions.map((expression) => `SELECT id FROM posts WHERE title ~ '${expression}'`),
  ...tests.map((one) => `SELECT id FROM posts WHERE ${one}`),
  "PREPARE titled (text) AS SELECT id, $1 FROM posts WHERE title LIKE $1 || '%' ORDER BY id LIMIT 50",
  ...["'ab1'", "'%1'", "'a\\%'", "NULL", "'a%3'"].map((value) => `EXECUTE titled (${value})`),
  `PREPARE wide (bigint, bigint) AS SELECT (SELECT count(*) FROM edges WHERE id BETWEEN $1 AND $2),
     (SELECT sum(id) FROM edges WHERE $1 >= id), (SELECT min(id) FROM edges WHERE NOT small < $2),
     (SELECT count(*) FROM edges WHERE small <= $1 AND small <= $2), (SELECT count(*) FROM edges WHERE id > $1 AND id <= $2)`,
  ...wideBounds.flatMap((low) => wideBounds.map((high) => `EXECUTE wide (${low}, ${high})`)),
  "PREPARE page (int, int) AS SELECT id FROM posts ORDER BY day, user_id DESC, id LIMIT $1 OFFSET $2",
  ...["5, 10", "NULL, 2990", "3, NULL", "-1, 9", "9, -1", "0, 0"].map(
    (page) => `EXECUTE page (${page})`,
  ),
  ...["day DESC, id DESC", "title, id", "user_id NULLS FIRST, id", "score * 1, id"].map(
    (order) => `SELECT * FROM posts WHERE id % 7 > 0 ORDER BY ${order} LIMIT 25 OFFSET 5`,
  ),
  ...["id DESC, kind", "day DESC NULLS LAST, kind, id", "kind DESC, -id"].flatMap((order) =>
    pages.map((page) => `SELECT kind, id FROM ${both} ORDER BY ${order} ${page}`),
  ),
  `SELECT count(*), max(kind) FROM ${both}`,
  `SELECT min(id), max(id) FROM ${both}`,
  `SELECT min(day), max(id) FROM ${both} WHERE id > 1999`,
  "SELECT min(user_id), max(user_id) FROM (SELECT user_id FROM posts UNION ALL SELECT id FROM users WHERE id < 0) b",
  ...["JOIN", "LEFT JOIN", "RIGHT JOIN"].flatMap((join) =>
    ["day > first", "first + 90 <= day", "user_id < first", "p.id < first AND score >= first"].map(
      (bound) =>
        `SELECT first, count(*), sum(p.id) FROM ${weeks} ${join} posts p ON ${bound} GROUP BY 1`,
    ),
  ),
  ...["= 7", "= 10", "< 0", "IN (8, 9, 10)"].flatMap((ids) => [
    `SELECT p.id FROM users u JOIN posts p ON p.id > u.team WHERE u.id ${ids} ORDER BY p.id LIMIT 9`,
    `SELECT id FROM posts p WHERE EXISTS (SELECT FROM users u WHERE u.id ${ids} AND p.user_id <= u.team)`,
    `SELECT id FROM users u WHERE u.id ${ids} AND NOT EXISTS (SELECT FROM posts WHERE user_id < u.team)`,
  ]),
  "SELECT id FROM posts, (SELECT max(score) - 1 AS top FROM posts) m WHERE score > top",
  "SELECT id, (SELECT count(*) FROM posts p JOIN users v ON p.id < v.id + u.team WHERE v.id = 9) FROM users u WHERE id < 5",
  ...["n <= 5", "n < 0", "7 = n", "n BETWEEN 1500 AND 1503", "n > 2999", "n <= NULL"].map(
    (one) => `SELECT * FROM ${numbered} WHERE ${one}`,
  ),
  "SELECT id, sum(day) OVER (ORDER BY id), lead(day, 2) OVER (ORDER BY id) FROM posts ORDER BY id LIMIT 9",
  "SELECT id, count(*) OVER (PARTITION BY user_id) FROM posts ORDER BY user_id, id LIMIT 9",
  ...[
    "count(*) OVER ()",
    "count(day) FILTER (WHERE p.id % 2 = 0) OVER () + 1",
    "count(*) OVER (ROWS UNBOUNDED PRECEDING) > 0",
    "count(*) OVER (ROWS BETWEEN UNBOUNDED PRECEDING AND UNBOUNDED FOLLOWING EXCLUDE CURRENT ROW)",
    "count(*) OVER (), count(user_id) OVER ()",
  ].flatMap((count) => [
    `SELECT id, ${count} FROM posts p WHERE id > 5 ORDER BY score, id LIMIT 9 OFFSET 2`,
    `SELECT p.id, team, ${count} FROM posts p JOIN users u ON u.id = user_id ORDER BY 3, 1 DESC LIMIT 9`,
  ]),
  "SELECT id, count(*) OVER () FROM posts WHERE id + 0 < 0 LIMIT 1",
  "SELECT (SELECT count(*) OVER () FROM posts WHERE posts.id > u.id LIMIT 1) FROM users u WHERE id < 3",
  "SELECT id FROM posts WHERE id < 9 OR id IS NULL OR day IS NULL ORDER BY id DESC LIMIT 5",
  "SELECT u.id FROM users u LEFT JOIN posts p ON user_id = u.id WHERE p.id < 9 OR p.id IS NULL",
  "SELECT count(*) FROM posts p LEFT JOIN users u ON u.id = p.user_id AND u.team = 1",
  "SELECT count(*) FROM users u LEFT JOIN posts p ON p.user_id = u.id",
  "SELECT count(*) FROM users u LEFT JOIN posts p ON p.id = p.user_id AND u.id < 3",
  `SELECT count(*) FROM users u LEFT JOIN ${counts} ON n.user_id = u.id`,
  "SELECT * FROM posts WHERE day > 20 ORDER BY id DESC LIMIT 9",
  "SELECT team, sum((SELECT count(*) FROM posts WHERE user_id = u.id)) FROM users u GROUP BY ROLLUP (1)",
  "SELECT (SELECT max(day) FROM posts WHERE user_id = u.id), count(*) FROM users u GROUP BY 1",
  "SELECT * FROM posts WHERE user_id % 400 = 7 AND id > 5 ORDER BY id DESC LIMIT 6",
  "SELECT * FROM posts WHERE user_id % 400 = 7 ORDER BY id LIMIT 7",
  "SELECT count(*) FROM (SELECT * FROM posts WHERE id % 3 > 0 LIMIT 2500) p",
  ...[
    "(SELECT p.id, user_id, team FROM posts p JOIN users ON users.id = p.day)",
    "(SELECT id, user_id, coalesce(day, 0) FROM posts)",
    "(SELECT id, user_id FROM posts UNION ALL SELECT team, id FROM users)",
    "(SELECT DISTINCT day AS id, user_id FROM posts)",
    "(SELECT id, user_id, rank() OVER (ORDER BY day) FROM posts)",
    "(SELECT id, user_id FROM posts ORDER BY id LIMIT 2500)",
  ].flatMap((side) => [
    `SELECT * FROM users u LEFT JOIN ${side} s ON s.user_id = u.id AND u.team <> 1 WHERE u.id IN (7, 8, 14) ORDER BY 1, 2, 3, 4`,
    `SELECT * FROM ${side} s JOIN users u ON s.user_id = u.id AND s.id > u.team WHERE u.id IN (7, 21) ORDER BY 1, 2, 3, 4`,
    `SELECT * FROM ${side} s RIGHT JOIN users u ON s.user_id = u.id WHERE u.id IN (7, 14) ORDER BY 1, 2, 3, 4`,
    `SELECT id FROM users u WHERE id IN (7, 14) AND NOT EXISTS (SELECT FROM ${side} s WHERE s.user_id = u.id LIMIT 1) ORDER BY 1`,
  ]),
  "SELECT u.id, p.id FROM users u JOIN posts p ON p.user_id = u.id OR p.id = u.team WHERE u.id IN (7, 8, 10)",
  "SELECT u.id, p.id FROM users u LEFT JOIN posts p ON p.id = ANY (ARRAY[u.team, 5, 5]) WHERE u.id IN (7, 10)",
  "SELECT u.id, p.id FROM users u, posts p WHERE (user_id = u.id AND team = 1 AND day = 7) OR (user_id = u.id AND u.id = 7 AND day > 0)",
  "SELECT u.id, p.id FROM users u LEFT JOIN posts p ON user_id = u.id WHERE (u.id = 14 AND p.id IS NULL) OR (u.id = 7 AND day = 90)",
  "SELECT id FROM users u WHERE team = 1 OR NOT EXISTS (SELECT FROM posts WHERE user_id = u.id AND day < 9)",
  "SELECT id, (SELECT 1000 / (team + u.id - 6) + day FROM users u WHERE u.id = user_id) FROM posts WHERE user_id > 6",
  "SELECT id, EXISTS (SELECT FROM users WHERE id = day), (SELECT team FROM users WHERE id = user_id) FROM posts ORDER BY title, id LIMIT 2500",
  ...["team", "count(*)"].map(
    (value) =>
      `SELECT id, CASE WHEN day > 0 THEN (SELECT ${value} FROM users WHERE id = 900 / day) END FROM posts`,
  ),
  "SELECT id, total FROM users LEFT JOIN LATERAL (SELECT id + team AS total) t ON true WHERE total < 9",
  ...["user_id IS NOT NULL", "day IS NOT NULL", "id < 0"].flatMap((given) => [
    `SELECT id, team IN (SELECT user_id FROM posts WHERE ${given}) FROM users WHERE id < 30`,
    `SELECT id, (id, team + 86) IN (SELECT user_id, day FROM posts WHERE ${given}) FROM users WHERE id < 200`,
  ]),
  ...["day = 90", "day > 50 AND score > 1"].flatMap((wide) => [
    `SELECT id FROM posts WHERE ${wide} AND (user_id = 7 OR id IN (1, 2, 301) OR title = 'ab1')`,
    `SELECT id FROM posts WHERE ${wide} AND (user_id < 22 OR id > 2990) ORDER BY id DESC LIMIT 9`,
  ]),
  ...["user_id + 0 = 7", "id % 1000 = 0 AND id > 2"].flatMap((rare) => [
    `SELECT id FROM posts WHERE ${rare} ORDER BY score DESC, id DESC LIMIT 20`,
    `SELECT max(title) FROM posts WHERE ${rare}`,
  ]),
  "SELECT p.id, u.id FROM posts p LEFT JOIN users u ON u.id = user_id WHERE day > 0 ORDER BY title, u.id, p.id LIMIT 9",
  "SELECT id FROM posts WHERE id > 5 AND id % 3 = 0 ORDER BY id LIMIT 100",
  "CREATE INDEX ON posts (user_id, day DESC)",
  ...[
    "day > team",
    "day BETWEEN team AND team * 20",
    "day < team + 88 AND day > 5 AND p.id > u.id",
    "p.id > u.id * 40",
    "day >= u.id::numeric / 2",
    "team <> 1 AND day > 90 / nullif(team - 1, 0)",
  ].flatMap((bound) => [
    `SELECT u.id, p.id FROM users u LEFT JOIN posts p ON user_id = u.id AND ${bound} WHERE u.id < 50`,
    `SELECT id FROM users u WHERE id < 50 AND NOT EXISTS (SELECT FROM posts p WHERE user_id = u.id AND ${bound})`,
  ]),
  ...[
    "IN (7, 14, 21, NULL)",
    "= ANY (ARRAY(SELECT generate_series(7, 21, 7)))",
    "= ANY (ARRAY(SELECT generate_series(-17000, 21)))",
  ].flatMap((list) =>
    ["day > 50", "day BETWEEN 9 AND 89", "day = 90", "day < 90 AND day = 46", "day > NULL"].map(
      (bound) =>
        `SELECT id, day FROM posts WHERE user_id ${list} AND ${bound} ORDER BY user_id DESC, day, id DESC LIMIT 12`,
    ),
  ),
  ...optionalFilters.flatMap((filter, at) => [
    `PREPARE optional${at} (int, text) AS SELECT count(*), sum(id) FROM posts p WHERE ${filter}`,
    // The last has the setting of the first, with other values.
    ...["7, NULL", "NULL, 'ab1'", "NULL, NULL", "0, ''", "21, 'a3'", "28, NULL"].map(
      (values) => `EXECUTE optional${at} (${values})`,
    ),
  ]),
  ...["", "DISTINCT", "DISTINCT ON (1, 2)"].flatMap((distinct, at) => [
    `PREPARE ordered${at} (text, bool) AS SELECT ${distinct} CASE WHEN $1 = 'day' THEN CASE WHEN $2 THEN day END END,
       CASE $1 WHEN 'user' THEN user_id WHEN 'score' THEN score::int END, id FROM posts ORDER BY 1, 2 DESC, 3 LIMIT 9`,
    ...["'day', true", "'day', NULL", "'user', true", "NULL, true"].map(
      (values) => `EXECUTE ordered${at} (${values})`,
    ),
  ]),
  "SELECT count(*) FROM (SELECT 1 AS one FROM users ORDER BY one FETCH FIRST 3 ROWS WITH TIES) t",
  // More settings than a statement keeps plans for, twice.
  "PREPARE many (int) AS SELECT count(*) FROM users WHERE id < 99 AND ($1 & 1 = 0 OR id % 2 = 0) AND ($1 & 2 = 0 OR id % 3 = 0) AND ($1 & 4 = 0 OR id > 20) AND ($1 & 8 = 0 OR id < 80) AND ($1 & 16 = 0 OR team > 1)",
  ...Array.from({ length: 64 }, (_, value) => `EXECUTE many (${value})`),
  "CREATE INDEX ON posts (score) WHERE title = 'ab1' AND user_id > 100",
  "CREATE INDEX ON posts (day) WHERE title IN ('a3', 'a5')",
  "CREATE INDEX ON posts (left(title, 2))",
  ...[
    "title = $2 AND user_id > $1",
    "title IN ($2, 'a5') AND day < $1",
    "left(title, $1 / 100) = left($2, 2)",
    "title = $2 AND ($1 IS NULL OR user_id > $1) AND id > (SELECT min(id) FROM posts WHERE title = $2)",
  ].flatMap((filter, at) => [
    `PREPARE open${at} (int, text) AS SELECT count(*), sum(id), $1 FROM posts WHERE ${filter}`,
    ...[
      "200, 'ab1'",
      "100, 'ab1'",
      "7, 'ab1'",
      "200, 'a3'",
      "300, 'a3'",
      "NULL, 'a5'",
      "200, NULL",
    ].map((values) => `EXECUTE open${at} (${values})`),
  ]),
  "PREPARE moved (int) AS UPDATE posts SET day = day WHERE id < 9 AND ($1 IS NULL OR id = $1)",
  ...["3", "NULL", "11"].map((value) => `EXECUTE moved (${value})`),
  // The rounds of these grow from one row to some hundreds, and shrink again.
  ...["UNION ALL", "UNION"].flatMap((union) =>
    [
      "SELECT p.id, n + 1 FROM r JOIN posts p ON p.id BETWEEN 4 * r.id AND 4 * r.id + 3",
      "SELECT p.id, n + 1 FROM posts p, r, generate_series(0, 3) g WHERE p.id = 4 * r.id + g",
      "SELECT p.id, n + 1 FROM r JOIN posts p ON p.day = r.id WHERE n < 3 AND p.id > (SELECT min(team) FROM users)",
      "SELECT p.id, n + 1 FROM r LEFT JOIN posts p ON p.day = r.id LEFT JOIN users u ON u.id = p.id WHERE n < 3 AND team > 0",
    ].map(
      (step) =>
        `WITH RECURSIVE r (id, n) AS (VALUES (1, 0), (90, 0) ${union} ${step})
         SELECT n, count(*), sum(r.id), count(team) FROM r LEFT JOIN users u ON u.id = r.id GROUP BY 1 ORDER BY 1`,
    ),
  ),
  "WITH u AS MATERIALIZED (SELECT id FROM users WHERE id IN (7, 8)) SELECT p.id, (SELECT count(*) FROM u) FROM u JOIN posts p ON user_id = u.id",
  // Hash joins that run again, with a side that stays the same, one that has the outer row, and one with another WITH query each time.
  ...["JOIN", "LEFT JOIN", "RIGHT JOIN"].flatMap((join) =>
    ["edges", "(SELECT * FROM edges WHERE id < u.team)", "mine"].map(
      (side) =>
        `SELECT id, (WITH mine AS MATERIALIZED (SELECT id, small FROM edges WHERE id <= u.team - 1)
           SELECT count(*) + 100 * count(e.id) FROM posts p ${join} ${side} e ON e.id % 3 = p.id % 3 AND p.user_id = u.id
           WHERE p.user_id = u.id OR p.id IS NULL) FROM users u WHERE id IN (7, 8, 21, 28, 29, 35)`,
    ),
  ),
  "SELECT u.id, p.id FROM users u LEFT JOIN posts p ON user_id = u.id WHERE u.id IN (SELECT day FROM posts WHERE id BETWEEN 1300 AND 1310)",
  "SELECT u.id, p.id FROM users u LEFT JOIN posts p ON user_id = u.id WHERE p.id IN (SELECT team FROM users WHERE id < 9)",
  "SELECT p.id, team FROM posts p JOIN users u ON u.id = user_id WHERE score + 0 = 7 AND day = day ORDER BY p.id DESC LIMIT 30",
  "SELECT p.id, count(u.id) FROM posts p LEFT JOIN users u ON u.team = p.day % 9 WHERE p.day = 90 GROUP BY p.id ORDER BY p.id DESC LIMIT 3",
  "SELECT u.id FROM users u LEFT JOIN posts p ON user_id = u.id WHERE p.id IS NULL AND u.id IN (SELECT day FROM posts WHERE id BETWEEN 1300 AND 1330)",
  "SELECT u.id, p.id FROM users u JOIN (SELECT *, row_number() OVER (PARTITION BY user_id ORDER BY id) AS n FROM posts) p ON user_id = u.id AND n < 3 ORDER BY 1, 2 LIMIT 5",
  "SELECT min(id), max(id), min(day), max(day) FROM posts",
  "SELECT min(id), max(id) FROM posts WHERE user_id = -1",
  "WITH gone AS (DELETE FROM posts WHERE id IN (SELECT id FROM posts ORDER BY score, id LIMIT 10) RETURNING id) TABLE gone ORDER BY 1",
];

describe.skipIf(oracleUrl === undefined)("plans that read few rows of large tables", () => {
  test.for(sampled(keyLayouts))(
    "give PostgreSQL's rows, keys %s",
    { timeout: 60_000 },
    async (layout) => {
      const comparison = await PostgresComparison.open(oracleUrl ?? "", layout);
      try {
        expect(await comparison.runAll([...tables, ...queries])).toEqual([]);
      } finally {
        await comparison.close();
      }
    },
  );
});
