import { afterAll, expect, test } from "vitest";
import { isSampling } from "#testing/sampled.ts";
import { readStatements } from "./suite-statements.ts";
import { ThresholdComparison } from "./threshold-comparison.ts";
import { valueScripts } from "./value-statements.ts";

const comparison = new ThresholdComparison("all");
afterAll(() => comparison.close());

const isWanted = (type: string) => !isSampling || ["text", "jsonb", "hstore"].includes(type);

test.each([...valueScripts()].filter(([type]) => isWanted(type)))(
  "values of %s give the same answers on the paths of large ones",
  async (_, statements) => {
    expect(await comparison.differences({ statements })).toEqual([]);
  },
);

test("short texts give the same answers on the paths of long ones", async () => {
  const file = new URL("../../sql/session/testdata/differential/statements.sql", import.meta.url);
  expect(await comparison.differences({ statements: readStatements(file.pathname) })).toEqual([]);
});

test("a difference is noticed", async () => {
  // The name of a prepared transaction is no constant, so a long one is refused.
  const statements = ["SELECT 1", "PREPARE TRANSACTION 'a name'"];
  expect(await comparison.differences({ statements })).toMatchObject([{ sql: statements[1] }]);
});
