import { expect, test } from "vitest";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { runText, SqlClient } from "#testing/sql-client.ts";

async function outcomeOf(text: string): Promise<unknown> {
  const client = await SqlClient.open(new MemoryKv(), simRuntime(1));
  const { results, error } = await runText(await client.connect(), text);
  return error?.code ?? results.at(-1)?.rows;
}

test.each([
  ["a long call", "left(quote_literal(repeat('ab', 500000 + n)), 1)", "'"],
  ["a subquery", "(SELECT n)", "1"],
])("a setting that is read before set_config stays as it was across %s", async (_, wait, value) => {
  const text = `SET application_name = 'old';
    SELECT CASE current_setting('application_name')
      WHEN 'old' THEN set_config('application_name', 'new', false) || ${wait}
    END || current_setting('application_name')
    FROM generate_series(1, 1) n`;
  expect(await outcomeOf(text)).toEqual([[`new${value}new`]]);
});

test.each(["regexp_match", "regexp_matches"])(
  "%s on a thread does not copy a text for each of hundreds of groups",
  async (name) => {
    const call = (groups: number): string =>
      `SELECT cardinality(${name}(repeat('a', 2200000), '^${"(".repeat(groups)}a*${")".repeat(groups)}'))`;
    expect(await outcomeOf(call(2))).toEqual([["2"]]);
    expect(await outcomeOf(call(500))).toBe("54000");
  },
);
