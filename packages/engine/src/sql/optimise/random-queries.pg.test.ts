import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { keyLayouts } from "#testing/hash-keys.ts";
import { PostgresComparison } from "#testing/postgres-comparison.ts";
import { oracleUrl } from "#testing/postgres-oracle.ts";
import { RandomQueries, randomQueryTables } from "#testing/random-queries.ts";
import { sampled } from "#testing/sampled.ts";

const queryCount = 150;
const timeoutMs = 60_000;

describe.for(keyLayouts)("random queries beside PostgreSQL, keys %s", (keyLayout) => {
  let comparison: PostgresComparison;

  beforeAll(async () => {
    // Skipped tests do not keep this from running.
    if (oracleUrl === undefined) return;
    comparison = await PostgresComparison.open(oracleUrl, keyLayout);
    expect(await comparison.runAll(randomQueryTables)).toEqual([]);
  });

  afterAll(async () => {
    if (oracleUrl !== undefined) await comparison.close();
  });

  test.skipIf(oracleUrl === undefined).for(sampled([1, 2], keyLayouts.indexOf(keyLayout) + 1))(
    "give the same rows (seed %i)",
    { timeout: timeoutMs },
    async (seed) => {
      // The first seed is planned by guesses, the second by statistics.
      if (seed === 2) expect(await comparison.runAll(["ANALYZE a, b, c"])).toEqual([]);
      const queries = new RandomQueries(seed);
      const statements = Array.from({ length: queryCount }, () => queries.next());
      expect(await comparison.runAll(statements)).toEqual([]);
    },
  );
});
