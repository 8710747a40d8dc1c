import { expect, test } from "vitest";
import { oracleUrl } from "#testing/postgres-oracle.ts";
import { clusterSubject } from "#testing/random-sql/cluster-subject.ts";
import { compareProgram } from "#testing/random-sql/random-comparison.ts";
import { compareSessions } from "#testing/random-sql/session-comparison.ts";
import { sampled } from "#testing/sampled.ts";

/** `npm run random-sql -- compare` runs more. */
test.skipIf(oracleUrl === undefined).for(sampled([1, 2, 3]))(
  "a random schema and statements of seed %i give what PostgreSQL gives",
  { timeout: 60_000 },
  async (seed) => {
    const { differences, statements } = await compareProgram(oracleUrl ?? "", seed, 80);
    expect(differences).toEqual([]);
    expect(statements).toBeGreaterThan(100);
  },
);

/** `npm run random-sql -- sessions` runs more. */
test.skipIf(oracleUrl === undefined).for([58, 67])(
  "two clients of seed %i, with settings, cursors and schema changes, get what PostgreSQL gives",
  { timeout: 60_000 },
  async (seed) => {
    const { differences, codes } = await compareSessions(oracleUrl ?? "", seed, 300);
    expect(differences).toEqual([]);
    expect(codes.get("00000")).toBeGreaterThan(150);
  },
);

test.skipIf(oracleUrl === undefined)(
  "two clients notice no pauses, splits or moving leases",
  { timeout: 60_000 },
  async () => {
    const { differences, codes } = await compareSessions(oracleUrl ?? "", 4, 300, clusterSubject);
    expect(differences).toEqual([]);
    expect(codes.get("00000")).toBeGreaterThan(150);
  },
);
