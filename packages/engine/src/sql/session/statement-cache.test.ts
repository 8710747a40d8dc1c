import { expect, test } from "vitest";
import type { PlannedQuery } from "./planned-query.ts";
import { defaultStatementCacheLimits, StatementCache } from "./statement-cache.ts";

test.each([
  [1_000, 1_000],
  [15_000, 69],
  [100_000, 2],
])("of the plans for a thousand texts of %i characters, %i are kept", (length, count) => {
  const cache = new StatementCache(defaultStatementCacheLimits);
  const keys = Array.from({ length: 1_000 }, (_, at) => String(at).padEnd(length));
  for (const key of keys) cache.keepPlan(key, {} as PlannedQuery);
  expect(keys.filter((key) => cache.findPlan(key) !== undefined)).toHaveLength(count);
});
