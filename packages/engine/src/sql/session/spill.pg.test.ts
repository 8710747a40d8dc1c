import { expect, test, vi } from "vitest";
import { oracleUrl } from "#testing/postgres-oracle.ts";
import { sampled } from "#testing/sampled.ts";
import { openSpillingSession } from "#testing/spilling-session.ts";
import { answerOf, comparable } from "#testing/statement-comparison.ts";
import { StatementOracle } from "#testing/statement-oracle.ts";

/** Sides of joins, each several times the megabyte that a statement has: with nulls, repeated keys and unmatched ones. */
const left = `(SELECT g AS id, nullif(g * 7 % 4000, 5) AS k, repeat('l', 200) || g AS pad FROM generate_series(1, 5000) g) l`;
const right = `(SELECT g AS id, nullif(g % 3000, 7) + 2000 AS k, repeat('r', 400) || g AS pad FROM generate_series(1, 5000) g) r`;
/** Nearly all rows have one key, so no division makes them fit. */
const skewed = `(SELECT g AS id, CASE WHEN g % 50 = 0 THEN g WHEN g % 50 > 1 THEN 7 END AS k, repeat('s', 600) || g AS pad
  FROM generate_series(1, 4000) g) r`;
const sums = "count(*), sum(l.id::bigint * coalesce(r.id, 3)), sum(r.id), max(l.pad), max(r.pad)";

const joins = [right, skewed].flatMap((other) => [
  ...["JOIN", "LEFT JOIN", "RIGHT JOIN", "FULL JOIN"].map(
    (join) => `SELECT ${sums} FROM ${left} ${join} ${other} ON l.k = r.k AND (l.id + r.id) % 3 > 0`,
  ),
  ...["EXISTS", "NOT EXISTS"].map(
    (test) => `SELECT count(*), sum(id) FROM ${left}
      WHERE ${test} (SELECT FROM ${other} WHERE r.k = l.k AND r.pad LIKE '%99' || l.id % 2)`,
  ),
]);

const rows = `(SELECT g, g % 700 AS k, (g * 7919 % 15000)::bigint AS n, 'note ' || g % 9000 AS note
  FROM generate_series(1, 20000) g) s`;
/** The rows of a query in one line, whatever their order. */
const digest = (query: string): string =>
  `SELECT count(*), sum(('x' || left(md5(q::text), 8))::bit(32)::int) FROM (${query}) q`;

const groups = [
  `SELECT count(DISTINCT n), count(DISTINCT note), sum(DISTINCT g), avg(DISTINCT n) FILTER (WHERE k > 9) FROM ${rows}`,
  `SELECT k, count(DISTINCT note), sum(DISTINCT n) FROM ${rows} GROUP BY k`,
  `SELECT n, count(DISTINCT k), sum(g / 4.0), min(note), avg(g) FROM ${rows} GROUP BY n`,
  `SELECT k, array_agg(DISTINCT n), string_agg(note, ',' ORDER BY g DESC), cardinality(array_agg(g)) FROM ${rows} GROUP BY k`,
  `SELECT k, percentile_disc(k / 700.0) WITHIN GROUP (ORDER BY n), mode() WITHIN GROUP (ORDER BY g % 3) FROM ${rows} GROUP BY k`,
  `SELECT n, k, grouping(n, k), count(*) FROM ${rows} GROUP BY ROLLUP (n, k)`,
  ...["INTERSECT", "EXCEPT ALL"].map(
    (operation) =>
      `SELECT note, g % 2 FROM ${rows} ${operation} SELECT note, n % 2 FROM ${rows} WHERE g > 999`,
  ),
].map(digest);

const table = [
  "CREATE TABLE t (id int PRIMARY KEY, k int)",
  ...[0, 1_000, 2_000].map(
    (before) =>
      `INSERT INTO t SELECT g, g * 7 % 4000 FROM generate_series(${before + 1}, ${before + 1_000}) g`,
  ),
];

const ofTable = [
  // The join gives the order, so there is no sort.
  `SELECT t.id, r.id, length(r.pad) FROM t LEFT JOIN ${right} ON t.k = r.k AND r.id <= 3000 + t.id % 1 ORDER BY t.id DESC`,
  digest("SELECT id, sum(k / 2.0), avg(k / 2.0), stddev(k), bit_or(k) FROM t GROUP BY id"),
  `SELECT DISTINCT count(*), max(l.pad || r.pad || o.pad) FROM ${left} JOIN ${right} ON l.id = r.id
     JOIN ${left.replace(/l$/, "o")} ON o.id = r.id GROUP BY l.id ORDER BY 2 LIMIT 2`,
];

/** The same rows in tables, which give them in blocks. */
const stored = Object.entries({ lefts: left, rights: right, skews: skewed, notes: rows }).map(
  ([name, source]) => ({ name, query: source.slice(0, source.lastIndexOf(" ")) }),
);
const tables = stored.flatMap(({ name, query }) => [
  `CREATE TABLE ${name} AS ${query} WITH NO DATA`,
  ...Array.from(
    { length: 20 },
    (_, part) => `INSERT INTO ${name} SELECT * FROM ${query} q (nr) WHERE nr % 20 = ${part}`,
  ),
]);
const ofBlocks = [
  ...joins,
  ...groups.slice(0, -2),
  ...["EXISTS", "NOT EXISTS"].map(
    (test) =>
      `SELECT count(*), sum(g) FROM notes o WHERE ${test} (SELECT FROM notes WHERE g * 2 = o.n)`,
  ),
  digest("SELECT DISTINCT note, n FROM notes"),
].map((text) => stored.reduce((all, { name, query }) => all.replaceAll(query, name), text));

test.skipIf(oracleUrl === undefined).for([
  ["hash joins", [], joins],
  ["groups, their aggregates and sets", [], groups],
  ["several operators, and whole tables", table, ofTable],
  ["joins and groups of blocks", tables, ofBlocks],
] as const)("%s go on on disk, and give what PostgreSQL gives", async ([, setup, queries]) => {
  const { session, spill, files } = await openSpillingSession();
  const oracle = await StatementOracle.open(oracleUrl ?? "", "holo_spill");
  const createFile = vi.spyOn(spill, "createFile");
  try {
    for (const text of [...setup, ...sampled<string>(queries)]) {
      createFile.mockClear();
      const expected = await oracle.run(text);
      expect(expected.message).toBeUndefined();
      expect(comparable(text, await answerOf(session, text))).toEqual(comparable(text, expected));
      if (queries.includes(text)) expect(createFile.mock.calls.length, text).toBeGreaterThan(0);
      expect([files(), spill.bytes]).toEqual([[], 0]);
    }
  } finally {
    await oracle.close();
  }
});
