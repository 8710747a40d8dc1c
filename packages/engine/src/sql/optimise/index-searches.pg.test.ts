import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { keyLayouts } from "#testing/hash-keys.ts";
import { PostgresComparison } from "#testing/postgres-comparison.ts";
import { oracleUrl } from "#testing/postgres-oracle.ts";
import {
  boundQueries,
  boundTables,
  coarseQueries,
  fractionQueries,
} from "#testing/random-bounds.ts";

const zones = ["UTC", "America/New_York", "Pacific/Apia", "Asia/Kolkata"];
const queryCount = 60;

describe.skipIf(oracleUrl === undefined).each(keyLayouts)(
  "searches of an index beside PostgreSQL, keys %s",
  (keyLayout) => {
    let comparison: PostgresComparison;
    const seed = keyLayouts.indexOf(keyLayout) * zones.length;

    beforeAll(async () => {
      if (oracleUrl === undefined) return;
      comparison = await PostgresComparison.open(oracleUrl, keyLayout);
      expect(await comparison.runAll(boundTables(seed))).toEqual([]);
    });

    afterAll(async () => {
      if (oracleUrl !== undefined) await comparison.close();
    });

    test.for(zones)("lose no row to a bound that is only near, in %s", async (zone) => {
      const queries = [boundQueries, coarseQueries, fractionQueries].flatMap((make) =>
        make(seed + zones.indexOf(zone), queryCount),
      );
      // PostgreSQL's own index trusts the order of local times, which the hour that is skipped breaks.
      const settings = ["SET enable_indexscan = off", "SET enable_bitmapscan = off"];
      const differences = await comparison.runAll([
        ...settings,
        `SET TIME ZONE '${zone}'`,
        ...queries,
      ]);
      expect(differences).toEqual([]);
    });

    test("find nulls at either end of an index", async () => {
      const differences = await comparison.runAll([
        "CREATE TABLE sparse (id int PRIMARY KEY, a int, b text, c int, d int UNIQUE)",
        "CREATE INDEX ON sparse (a DESC)",
        "CREATE INDEX ON sparse (c, b NULLS FIRST)",
        `INSERT INTO sparse SELECT g, nullif(g % 900, 7), nullif(g % 701, 3), g % 2, CASE WHEN g % 800 > 0 THEN g END
           FROM generate_series(1, 2400) g`,
        "ANALYZE sparse",
        "SELECT id FROM sparse WHERE a IS NULL",
        "SELECT id FROM sparse WHERE d IS NULL ORDER BY d, id DESC",
        "SELECT id FROM sparse WHERE c = 1 AND b IS NULL",
        "SELECT id FROM sparse WHERE c IN (0, 1) AND b IS NULL ORDER BY c DESC, id LIMIT 3",
        "DELETE FROM sparse WHERE a IS NULL RETURNING id",
      ]);
      expect(differences).toEqual([]);
    });

    test("begin behind the nulls at either end of an index", async () => {
      const orders = ["", "DESC", "NULLS FIRST", "DESC NULLS LAST"];
      const keys = ["a", "b", "c", "d", "(e + 1)", "r"];
      const differences = await comparison.runAll([
        "CREATE TYPE pair AS (x int, y int)",
        "CREATE TABLE rare (id int PRIMARY KEY, k int, a int, b text, c float8, d bool, e int UNIQUE, r pair)",
        ...keys.map((key, at) => `CREATE INDEX ON rare (${key} ${orders[at % orders.length]})`),
        "CREATE INDEX ON rare (k, a DESC)",
        "INSERT INTO rare (id, k) SELECT g, g % 3 FROM generate_series(1, 2400) g",
        `INSERT INTO rare VALUES (-1, 1, -2147483648, '', '-Infinity', false, 0, (NULL, 1)), (-2, 1, 0, 'a', 0, true, -1, (1, 1)),
           (-3, 2, 2147483647, chr(1114111), 'NaN', true, 7, (2, NULL))`,
        "ANALYZE rare",
        ...keys.flatMap((key) => [
          `SELECT id FROM rare WHERE ${key} IS NOT NULL`,
          ...orders.map(
            (order) =>
              `SELECT ${key}::text AS v FROM rare WHERE ${key} IS NOT NULL ORDER BY ${key} ${order} LIMIT 2`,
          ),
        ]),
        ...orders.flatMap((order) => [
          `SELECT a FROM rare WHERE k IN (1, 2) AND a <> 5 ORDER BY a ${order} LIMIT 2`,
          `SELECT a FROM rare WHERE k = 1 AND a < 9 ORDER BY a ${order} LIMIT 2`,
          `SELECT a FROM rare WHERE a > 0 OR id = 7 ORDER BY a ${order} LIMIT 2`,
        ]),
        "SELECT min(a), max(a), min(b), max(b), min(c), max(c), min(e + 1), max(e + 1) FROM rare",
        "SELECT min(a), max(a) FROM rare WHERE k = 0",
      ]);
      expect(differences).toEqual([]);
    });

    test("lose no row to the bounds of a network, or of a pattern with signs", async () => {
      const addresses = [
        "10.0.2.255",
        "10.0.3.0",
        "10.0.3.0/24",
        "10.0.3.9/24",
        "10.0.3.9/23",
        "10.0.3.255",
        "0.0.0.0/0",
        "::1",
        "::/0",
      ];
      const texts = [
        "a_b",
        "a_bc",
        "axb",
        "a%",
        "a\\b",
        "+49",
        "+491",
        "+4A",
        "+4a",
        "1.5",
        "1x5",
        "a",
      ];
      const likes = ["a\\_b%", "a\\%", "a\\\\%", "+4a%", "+49_", "1.5%", "\\a%"];
      const expressions = [
        "^a\\_b",
        "^\\+49",
        "^\\+?49",
        "^1\\.5",
        "^1\\.*x",
        "^a\\w",
        "^a\\\\b",
        "^\\d",
      ];
      const listed = (values: readonly string[]) => `unnest(ARRAY['${values.join("', '")}']) v`;
      const differences = await comparison.runAll([
        `CREATE TABLE hosts AS SELECT v::inet AS address, network(v::inet) FROM ${listed(addresses)}`,
        `CREATE TABLE words AS SELECT v FROM ${listed(texts)}`,
        "CREATE INDEX ON hosts (address)",
        "CREATE INDEX ON hosts (network DESC)",
        "CREATE INDEX ON words (v)",
        ...addresses.flatMap((one) => [
          `SELECT * FROM hosts WHERE address <<= '${one}'`,
          `SELECT * FROM hosts WHERE '${one}' >> network`,
          `SELECT * FROM hosts WHERE address >>= '${one}'`,
        ]),
        ...likes.flatMap((one) =>
          ["LIKE", "ILIKE", "SIMILAR TO"].map(
            (test) => `SELECT v FROM words WHERE v ${test} '${one}'`,
          ),
        ),
        ...expressions.map((one) => `SELECT v FROM words WHERE v ~ '${one}'`),
      ]);
      expect(differences).toEqual([]);
    });
  },
);
