import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { PostgresComparison } from "#testing/postgres-comparison.ts";
import { oracleUrl } from "#testing/postgres-oracle.ts";
import { sampledCount } from "#testing/sampled.ts";

/** Buyers have no sales, one or several. The sale without a buyer has a state that is no number, and a day that nothing divides by. */
const tables = [
  "CREATE TABLE buyers (id int PRIMARY KEY, code bigint, day int, name text)",
  "CREATE TABLE sales (id int PRIMARY KEY, buyer int, day int, state text)",
  "INSERT INTO buyers SELECT g, nullif(g / 2, 4), g % 5, g % 4 FROM generate_series(1, 2300) g",
  "INSERT INTO sales SELECT g, g * g % 2311, nullif(1 + g % 5, 3), g % 4 FROM generate_series(1, 4000) g",
  "INSERT INTO sales VALUES (0, 9999, 0, 'none'), (-1, NULL, 1, '1')",
  "CREATE INDEX ON sales (buyer)",
  "ANALYZE buyers, sales",
];

const tie = fc.constantFrom(
  "buyer = b.id",
  "buyer = b.id",
  "b.code = buyer",
  "buyer = b.id AND s.day = b.day",
  "buyer = b.id + 1 AND state <> '2'",
  "buyer = b.id AND s.day > b.day",
);
const value = fc.constantFrom(
  "s.day",
  "coalesce(s.day, 7)",
  "1",
  "s.day + b.day",
  "state::int",
  "60 / s.day",
);
const first = fc
  .tuple(
    value,
    tie,
    fc.constantFrom(
      "s.id",
      "s.day DESC, s.id",
      "s.day NULLS FIRST, s.id DESC",
      "s.id % (b.day + 2), s.id",
    ),
    fc.constantFrom("LIMIT 1", "LIMIT 1", "LIMIT 1", "LIMIT 1 OFFSET 1"),
  )
  .map(([of, on, by, some]) => `SELECT ${of} AS v FROM sales s WHERE ${on} ORDER BY ${by} ${some}`);
const aggregate = fc
  .tuple(
    fc.constantFrom(
      "count(*)",
      "sum(s.day)",
      "coalesce(max(s.id), b.day)",
      "count(*) + b.id",
      "sum(60 / s.day)",
    ),
    tie,
    fc.constantFrom(
      "",
      "",
      "HAVING count(*) > 1",
      "HAVING count(*) < b.day",
      "GROUP BY buyer",
      "GROUP BY buyer HAVING count(*) = 1",
    ),
  )
  .map(([of, on, having]) => `SELECT ${of} AS v FROM sales s WHERE ${on} ${having}`);
/** PostgreSQL joins these itself, and would then fail for the sale without a buyer. */
const plain = fc
  .tuple(fc.constantFrom("s.day", "coalesce(s.day, 7)", "s.day + b.day"), tie)
  .map(([of, on]) => `SELECT ${of} AS v FROM sales s WHERE ${on}`);
const digest = "count(*), count(v), sum(v::bigint * (b.id % 97))";
const query = fc.oneof(
  first.map((one) => `SELECT ${digest} FROM (SELECT id, (${one}) v FROM buyers b) b`),
  first.map((one) => `SELECT count(*), sum(id) FROM buyers b WHERE (${one}) > 1`),
  first.map((one) => `SELECT id FROM buyers b ORDER BY (${one}) DESC NULLS LAST, id LIMIT 9`),
  first.map(
    (one) =>
      `WITH done AS (UPDATE buyers b SET name = (${one}) RETURNING id, name::int v) SELECT ${digest} FROM done b`,
  ),
  aggregate.map((one) => `SELECT ${digest} FROM (SELECT id, (${one}) v FROM buyers b) b`),
  aggregate.map((one) => `SELECT count(*), sum(id) FROM buyers b WHERE id = 1 OR EXISTS (${one})`),
  ...[first, aggregate, plain].map((side) =>
    fc
      .tuple(
        fc.constantFrom("LEFT JOIN", "JOIN"),
        side,
        fc.constantFrom("true", "true", "v > 1"),
        fc.constantFrom("true", "true", "v = 2", "v IS NULL", "b.day > 0"),
      )
      .map(
        ([join, one, on, where]) =>
          `SELECT ${digest} FROM buyers b ${join} LATERAL (${one}) x ON ${on} WHERE ${where}`,
      ),
  ),
);

describe.skipIf(oracleUrl === undefined)("subqueries that become joins for many rows", () => {
  test("give PostgreSQL's rows", { timeout: 180_000 }, async () => {
    const queries = await fc.sample(query, { seed: 2, numRuns: sampledCount(150) });
    const comparison = await PostgresComparison.open(oracleUrl ?? "");
    try {
      expect(await comparison.runAll([...tables, ...new Set(queries)])).toEqual([]);
    } finally {
      await comparison.close();
    }
  });
});
