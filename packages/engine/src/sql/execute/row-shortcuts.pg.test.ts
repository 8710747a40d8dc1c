import { afterAll, beforeAll, expect, test } from "vitest";
import { PostgresComparison } from "#testing/postgres-comparison.ts";
import { oracleUrl } from "#testing/postgres-oracle.ts";

const tables = [
  "CREATE TABLE d (id int PRIMARY KEY, doc jsonb, n int, at timestamptz)",
  `INSERT INTO d SELECT g, CASE g % 10 WHEN 0 THEN NULL WHEN 1 THEN '"k"' WHEN 2 THEN '["k", 1, {"k": 1}]' WHEN 3 THEN 'null'
       ELSE jsonb_build_object('k', g % 3, 'é', 'ü' || g, 'none', NULL, 'a', jsonb_build_array(g % 2, 'x'),
         'o', jsonb_build_object('p', jsonb_build_object('q', g / 4.0, 'long', repeat('y', g * 40)))) END,
     (ARRAY[0, 1, 3, 255, 256, 257, 1100])[g % 7 + 1],
     CASE g WHEN 1 THEN 'infinity' WHEN 2 THEN '0044-03-15 12:00+00 BC' ELSE '1850-01-01 00:00:00.25+00'::timestamptz + g * interval '3 years 1 month' END
   FROM generate_series(1, 80) g`,
];

const ofDocuments = [
  ...[
    "doc -> 'k', doc ->> 'é', doc -> 'none', doc ->> 'none', doc -> 'missing', doc -> 0, doc ->> 'a'",
    "doc -> 'o' -> 'p' ->> 'q', doc #> '{o,p}', doc #>> '{a,-1}', doc #> '{}', doc #> '{k,k}', doc #> '{2,k}'",
    `doc ? 'k', doc ? 'p', doc @> '{"k": 1}', doc @> '{"a": "x"}', doc @> '{"a": ["x"], "o": {"p": {}}}', doc @> '"k"'`,
    `'{"k": 1}' <@ doc, doc @> '{}', doc @> doc, doc = doc || '{}', doc['o']['p']['q'], jsonb_typeof(doc -> 'o')`,
    "(SELECT count(doc -> chr(96 + g)) FROM generate_series(1, 26) g), to_json(d)",
  ].map((list) => `SELECT id, ${list} FROM d`),
  "SELECT doc ->> 'k', count(*) FROM d WHERE doc ? 'a' GROUP BY 1",
  "SELECT count(DISTINCT doc -> 'o'), jsonb_agg(doc ORDER BY id) FROM d",
  "UPDATE d SET id = id + 100 WHERE id % 2 = 0",
  "UPDATE d SET doc = doc -> 'o' WHERE id % 3 = 0",
  "SELECT id, doc FROM d",
];

const ofLateralSets = [
  "SELECT id, count(*), sum(g), max(i) FROM d, generate_series(1, n) WITH ORDINALITY s (g, i) GROUP BY id",
  "SELECT id, g FROM d LEFT JOIN generate_series(1, n) g ON g % 128 = 0",
  "SELECT id, g FROM d JOIN generate_series(1, n) g ON g = (SELECT max(n) FROM d e WHERE e.id < d.id AND e.n <= g) AND id < 12",
  "SELECT id, g FROM d, generate_series((SELECT count(*) FROM d e WHERE e.id < d.id)::int, 3) g",
  "SELECT id FROM d WHERE EXISTS (SELECT FROM generate_series(1, n) g WHERE g > 255)",
  "SELECT id, key, value FROM d, jsonb_each(CASE WHEN doc ? 'o' THEN doc END)",
  "SELECT id, x, y FROM d, unnest(ARRAY[id, n], ARRAY[id]) u (x, y)",
];

const ofTimes = ["UTC", "Europe/Paris", "Asia/Kolkata"].flatMap((zone) => [
  `SET TIME ZONE '${zone}'`,
  "SELECT to_json(at), to_jsonb(at::timestamp), at::text FROM d",
]);

/** More rows than one run of a sort has. The last of them begin otherwise than all before. */
const ofSorts = ["t", "t DESC NULLS LAST", "md5(t)::uuid", "m", "m DESC"].map(
  (key) => `SELECT md5(string_agg(g::text, ',' ORDER BY ${key}, g)) FROM (
    SELECT g, CASE WHEN g % 99 > 0 THEN CASE WHEN g < 19000 THEN 'item/' ELSE 'ité' END || g * 7919 % 5000 END COLLATE "C" AS t,
      round(g * 7919 % 5000 / 7e6, g % 12) AS m FROM generate_series(1, 20000) g) s`,
);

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

test.skipIf(oracleUrl === undefined).each([
  ["functions that give rows for each row of a table", ofLateralSets],
  ["sorts by texts and numerics", ofSorts],
  ["stored documents", ofDocuments],
  ["times in JSON", ofTimes],
])("%s are as in PostgreSQL", async (_, statements) => {
  expect(await comparison.runAll(statements)).toEqual([]);
});
