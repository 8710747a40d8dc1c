import { expect, test } from "vitest";
import { runMigrations } from "#testing/random-sql/migration-run.ts";
import { sampled } from "#testing/sampled.ts";

test.each(sampled([1, 2]))(
  "rows, indexes and constraints stay right with seed %i",
  async (seed) => {
    const { problem, outcomes } = await runMigrations(seed);
    expect(problem).toBeUndefined();
    expect(outcomes.get("migrations")).toBeGreaterThan(3);
    expect(outcomes.get("transactions")).toBeGreaterThan(20);
  },
);
