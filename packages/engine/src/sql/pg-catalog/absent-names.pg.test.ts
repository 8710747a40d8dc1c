import { expect, test } from "vitest";
import { PostgresComparison } from "#testing/postgres-comparison.ts";
import { oracleUrl, PostgresOracle } from "#testing/postgres-oracle.ts";

/** Each operator and function of PostgreSQL, on nulls of its argument types. */
const allCalls = `
  WITH nulls AS (
    SELECT oid, CASE
      WHEN typname = 'record' THEN 'ROW(1, 2)'
      WHEN typname IN ('anyarray', 'anycompatiblearray') THEN 'NULL::int[]'
      WHEN typname = 'anyrange' THEN 'NULL::int4range'
      WHEN typname IN ('any', 'anyelement', 'anynonarray', 'anycompatible') THEN 'NULL::int'
      ELSE 'NULL::' || oid::regtype END AS value
    FROM pg_type)
  SELECT json_agg(call) FROM (
    SELECT concat_ws(' ', l.value, oprname, r.value) FROM pg_operator
    LEFT JOIN nulls l ON l.oid = oprleft JOIN nulls r ON r.oid = oprright
    WHERE oprnamespace = 11
    UNION ALL
    SELECT format('%I(%s)', proname, (
      SELECT string_agg(value, ', ' ORDER BY place) FROM unnest(proargtypes) WITH ORDINALITY a (oid, place) JOIN nulls USING (oid)))
    FROM pg_proc
    -- PostgreSQL notices only when it runs them that an integer is no record.
    WHERE pronamespace = 11 AND prokind <> 'w' AND proname NOT LIKE '%populate_record%'
  ) calls (call)`;

test.skipIf(oracleUrl === undefined)(
  "a call that PostgreSQL accepts is accepted, or said not to be supported",
  async () => {
    const oracle = await PostgresOracle.connect(oracleUrl ?? "");
    const answer = await oracle.query(allCalls).finally(() => oracle.close());
    const calls = JSON.parse(("text" in answer && answer.text) || "[]") as readonly string[];
    expect(calls.length).toBeGreaterThan(3_000);
    const comparison = await PostgresComparison.open(oracleUrl ?? "");
    const differences = await comparison
      .runAll(calls.map((call, at) => `PREPARE call${at} AS SELECT ${call}`))
      .finally(() => comparison.close());
    const wronglyRefused = differences.filter(
      ({ postgres, holoFusion }) =>
        !("error" in postgres) && "error" in holoFusion && !holoFusion.error.startsWith("0A000"),
    );
    expect(wronglyRefused).toEqual([]);
  },
  60_000,
);
