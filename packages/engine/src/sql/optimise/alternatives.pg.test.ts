import { describe, expect, test } from "vitest";
import { keyLayouts } from "#testing/hash-keys.ts";
import { PostgresComparison } from "#testing/postgres-comparison.ts";
import { oracleUrl } from "#testing/postgres-oracle.ts";
import { alternativesStatements, alternativesTable } from "#testing/random-alternatives.ts";
import { sampled } from "#testing/sampled.ts";

const statementCount = 30;

describe.skipIf(oracleUrl === undefined)("conditions with many alternatives", () => {
  test.for(sampled(keyLayouts, 1))("give PostgreSQL's rows, keys %s", async (keyLayout) => {
    if (oracleUrl === undefined) return;
    const seed = 2 * keyLayouts.indexOf(keyLayout);
    const comparison = await PostgresComparison.open(oracleUrl, keyLayout);
    try {
      const differences = await comparison.runAll([
        ...alternativesTable,
        ...alternativesStatements(seed, statementCount),
        "ANALYZE parts",
        ...alternativesStatements(seed + 1, statementCount),
      ]);
      expect(differences).toEqual([]);
    } finally {
      await comparison.close();
    }
  });
});
