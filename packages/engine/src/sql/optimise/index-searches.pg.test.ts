import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { keyLayouts } from "#testing/hash-keys.ts";
import { PostgresComparison } from "#testing/postgres-comparison.ts";
import { oracleUrl } from "#testing/postgres-oracle.ts";
import { boundQueries, boundTables } from "#testing/random-bounds.ts";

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

    test.for(zones)("lose no row to a bound of another type, in %s", async (zone) => {
      const queries = boundQueries(seed + zones.indexOf(zone), queryCount);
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
  },
);
