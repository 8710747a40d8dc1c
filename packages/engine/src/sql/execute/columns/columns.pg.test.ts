import { afterAll, beforeAll, expect, test } from "vitest";
import { PostgresComparison } from "#testing/postgres-comparison.ts";
import { oracleUrl } from "#testing/postgres-oracle.ts";

/** Every way to hold a column, with nulls, extremes, and values that no double has exactly. */
const tables = [
  `CREATE TABLE c (id int8 PRIMARY KEY, i2 int2, i4 int4, i8 int8, f4 float4, f8 float8, n numeric, b bool, d date,
     ts timestamp, tz timestamptz, t text, v varchar(9), c char(4), y bytea, iv interval,
     m numeric(17, 2), mixed numeric, u uuid, j jsonb, a int[])`,
  `INSERT INTO c SELECT g, g % 7 - 3, CASE WHEN g % 11 > 0 THEN g * 10007 % 5000 END,
     CASE g % 13 WHEN 0 THEN NULL WHEN 1 THEN 9007199254740993 + g WHEN 2 THEN -9223372036854775808 + g ELSE g * 3 END,
     g / 3.0, CASE g % 97 WHEN 0 THEN 'NaN' WHEN 1 THEN '-0' WHEN 2 THEN '0' WHEN 3 THEN 'Infinity' ELSE g / 7.0 END,
     (g % 100) / 8.0, CASE g % 3 WHEN 0 THEN true WHEN 1 THEN false END,
     CASE g % 50 WHEN 0 THEN 'infinity'::date ELSE '2020-02-28'::date + g % 90 END,
     CASE g % 40 WHEN 0 THEN '-infinity'::timestamp ELSE '1999-12-31 23:00'::timestamp + g * interval '7 minutes' END,
     '2020-01-01 00:00+00'::timestamptz + g * interval '1 hour',
     CASE g % 9 WHEN 0 THEN NULL ELSE 'ä' || g % 20 END, 'v' || g % 4, 'c' || g % 3, decode(lpad(to_hex(g % 16), 2, '0'), 'hex'),
     g % 5 * interval '1 day', CASE WHEN g % 17 > 0 THEN (g % 200 - 100) / 4.0 + (g > 1290)::int * 4e13 END,
     CASE g % 4 WHEN 0 THEN g % 9 WHEN 1 THEN g % 9 + 0.50 WHEN 2 THEN 1e30 ELSE CASE g WHEN 3 THEN 'NaN'::numeric END END,
     md5((g % 6)::text)::uuid, CASE WHEN g % 8 > 0 THEN jsonb_build_object('k', g % 3) END, ARRAY[g % 2, NULL]
   FROM generate_series(1, 1300) g`,
  "ALTER TABLE c ADD later int DEFAULT 7",
  "ALTER TABLE c ADD fee numeric DEFAULT 1.50, ADD tag bytea DEFAULT ''",
  "CREATE INDEX ON c (tz)",
  "INSERT INTO c (id, later) VALUES (-1, 8), (-2, NULL)",
  "CREATE TABLE series (device int, at int, v int, PRIMARY KEY (device, at))",
  "CREATE INDEX ON series (v DESC, at)",
  "INSERT INTO series SELECT g % 4, g, nullif(g % 10, 0) FROM generate_series(1, 2000) g",
  "CREATE TABLE nothing (id int PRIMARY KEY, x int)",
];

const columns = "i2 i4 i8 f4 n b d ts tz t v c y iv later id m u j a fee tag".split(" ");

const queries = [
  ...columns.map(
    (name) => `SELECT ${name}, count(*), count(${name}), sum(i4) FROM c GROUP BY ${name}`,
  ),
  ...columns.map((name) => `SELECT count(${name}) FROM c WHERE ${name} IS NULL OR i2 = 1`),
  ..."i2 i4 i8 f4 f8 n d ts tz t iv later id m fee"
    .split(" ")
    .map((name) => `SELECT b, min(${name}), max(${name}) FROM c GROUP BY b`),
  ..."i2 i4 i8 n iv later id m mixed fee"
    .split(" ")
    .map((name) => `SELECT b, i2, sum(${name}), avg(${name}) FROM c GROUP BY b, i2`),
  "SELECT f8 = 0, count(*) FROM c GROUP BY f8 = 0",
  "SELECT count(*) FROM (SELECT f8 FROM c GROUP BY f8) x",
  ..."= <> < <= > >="
    .split(" ")
    .flatMap((symbol) => [
      `SELECT count(*) FROM c WHERE f8 ${symbol} 3.5`,
      `SELECT count(*) FROM c WHERE f8 ${symbol} 'NaN'`,
      ...["3", "-3.25", "-3.251", "0.001", "-0.001", "1e20", "'NaN'"].map(
        (limit) =>
          `SELECT count(*), count(*) FILTER (WHERE ${limit} ${symbol} mixed) FROM c WHERE m ${symbol} ${limit}`,
      ),
      `SELECT count(*) FROM c WHERE 100 ${symbol} i4 AND i8 ${symbol} 600`,
      `SELECT count(*) FROM c WHERE i8 ${symbol} 9007199254741000`,
      `SELECT count(*) FROM c WHERE d ${symbol} '2020-03-15' OR d ${symbol} 'infinity'`,
      `SELECT count(*) FROM c WHERE ts ${symbol} '2000-01-05 10:00' AND t ${symbol} 'ä13'`,
      `SELECT count(*) FROM c WHERE tz ${symbol} '2020-01-09 00:00+00' AND i2 ${symbol} NULL`,
    ]),
  "SELECT t, count(*) FROM c WHERE t LIKE '%1' AND length(t) = 2 GROUP BY t",
  "SELECT count(*) FILTER (WHERE i2 > 0), sum(i4) FILTER (WHERE t = 'ä1'), count(*) FROM c",
  "SELECT sum(i4 * i2), max(i4 + 1), string_agg(v, ',' ORDER BY id) FROM c WHERE id < 30",
  "SELECT count(DISTINCT i4), bool_and(b), bit_or(i2), array_agg(i2) FROM c WHERE i4 > 4900",
  "SELECT sum(i8) FROM c",
  "SELECT sum(m * 200), sum(m * i2), avg(m + mixed) FILTER (WHERE id > 3) FROM c",
  "SELECT count(*) FROM c WHERE i4 NOT IN (SELECT i4 FROM c WHERE i4 > 100) AND j @> '{\"k\": 1}'",
  "SELECT id, m FROM c WHERE tz IS NOT NULL ORDER BY tz DESC LIMIT 3 OFFSET 1100",
  "SELECT id, m FROM c WHERE tz > '2020-01-02' ORDER BY tz LIMIT 3 OFFSET 1100",
  "SELECT u, id FROM c ORDER BY id LIMIT 30 OFFSET 1290",
  "SELECT id, i2, i4, i8, f4, b, d, ts, tz, t, v, c, later FROM c WHERE i2 = 2 OR i8 < 0",
  "SELECT id, f8, t FROM c WHERE t = 'ä7' AND f8 > 12 ORDER BY id",
  "SELECT * FROM c WHERE n > 11 AND b",
  "SELECT x.id, y.id FROM c x JOIN c y ON x.i4 = y.i4 AND x.id < y.id WHERE x.i2 = 1 AND y.t IS NOT NULL",
  "SELECT id FROM c WHERE i4 > (SELECT avg(i4) FROM c) AND i2 = 0",
  "SELECT 10 / i2, count(*) FROM c WHERE i2 <> 0 GROUP BY i2",
  "SELECT count(*) FROM c WHERE i2 <> 0 AND 10 / i2 > 3",
  "SELECT count(*) FROM c WHERE 10 / i2 > 3",
  "SELECT count(*), sum(x), min(x) FROM nothing",
  "SELECT x, count(*) FROM nothing GROUP BY x",
  "SELECT (SELECT count(*) FROM c WHERE i2 = x.i2) FROM c x WHERE id < 9",
  "SELECT sum(f8) FROM c WHERE f8 > 1e308 OR f8 < 5",
  "SELECT i2, b, t, count(*) FROM c GROUP BY i2, b, t HAVING count(*) > 2",
];

const spanQueries = [
  ...[
    "id > 0",
    "id BETWEEN 7 AND 900",
    "id < 600 AND i2 = 1",
    "id >= 1300",
    "id > 5 AND id < 5",
  ].flatMap((where) => [
    `SELECT count(*), count(t), sum(i8), avg(m), min(d), max(t) FROM c WHERE ${where}`,
    `SELECT t, b, count(*), sum(later) FROM c WHERE ${where} GROUP BY t, b`,
  ]),
  "SELECT id, t, j, a FROM c WHERE id BETWEEN 100 AND 900 AND i2 = 1 ORDER BY i4 DESC, id LIMIT 7",
  "SELECT at / 100, sum(v * 2) FROM series WHERE device = 3 AND at > 50 GROUP BY 1",
  "SELECT count(*) FROM c WHERE id > (SELECT min(x) FROM nothing)",
  "SELECT count(*), sum(v) FROM series WHERE device = 2",
  "SELECT v, count(*) FROM series WHERE device = 1 AND at > 1500 GROUP BY v",
  "SELECT device, sum(at) FROM series WHERE (device, at) > (1, 1000) GROUP BY device",
  "SELECT count(*) FROM series WHERE device IS NULL",
  ...["v = 3", "v > 2", "v IS NULL", "v = 3 AND at > 1000", "v = NULL", "v = 1 AND device = 1"].map(
    (where) => `SELECT count(*) FROM series WHERE ${where}`,
  ),
  "SELECT count(*), count(*) FILTER (WHERE v = 4) FROM series WHERE v > 2",
  "SELECT count(*) FROM c WHERE tz < '2020-02-01'",
  // Runs with few rows make later ones go by rows, and then by columns again.
  "SELECT g, (SELECT sum(i4) + g FROM c WHERE id BETWEEN g AND g + (g % 40 / 30) * 900) FROM generate_series(1, 150) g",
];

let comparison: PostgresComparison;

beforeAll(async () => {
  // Skipped tests do not keep this from running.
  if (oracleUrl === undefined) return;
  comparison = await PostgresComparison.open(oracleUrl);
  expect(await comparison.runAll(tables)).toEqual([]);
}, 60_000);

afterAll(async () => {
  if (oracleUrl !== undefined) await comparison.close();
});

test.skipIf(oracleUrl === undefined)("whole tables are aggregated as PostgreSQL does", async () => {
  expect(await comparison.runAll(queries)).toEqual([]);
});

test.skipIf(oracleUrl === undefined)("so are spans of their indexes", async () => {
  expect(await comparison.runAll(spanQueries)).toEqual([]);
});
