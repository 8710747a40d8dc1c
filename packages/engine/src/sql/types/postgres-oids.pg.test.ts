import { expect, test } from "vitest";
import { oracleUrl, PostgresOracle } from "#testing/postgres-oracle.ts";
import { builtinFunctionRegistry } from "./builtin-functions.ts";
import { findCast } from "./cast.ts";
import { ioFunctions } from "./io-functions.ts";
import { postgresCasts } from "./postgres-casts.ts";
import { postgresFunctionOid } from "./postgres-functions.ts";
import { postgresOperator } from "./postgres-operators.ts";
import { supportFunctions } from "./support-functions.ts";
import { findType } from "./type.ts";

/** Oids by `name(oids of the argument types)`. */
async function oidsOf(query: string): Promise<ReadonlyMap<string, number>> {
  const oracle = await PostgresOracle.connect(oracleUrl ?? "");
  try {
    const answer = await oracle.query(
      `SELECT json_object_agg(name || '(' || args || ')', oid::int) FROM (${query}) t (name, args, oid)`,
    );
    const text = "text" in answer ? answer.text : undefined;
    return new Map(Object.entries(JSON.parse(text ?? "{}") as Record<string, number>));
  } finally {
    await oracle.close();
  }
}

interface Named {
  readonly name: string;
  readonly argTypes: readonly number[];
}

/** Those whose oid is another than PostgreSQL's, as lines for the list. */
function missing<One extends Named>(
  ours: Iterable<One>,
  theirs: ReadonlyMap<string, number>,
  oidOf: (one: One) => number | undefined,
): readonly string[] {
  return [...ours].flatMap((one) => {
    const args = one.argTypes.join(",");
    const oid = theirs.get(`${one.name}(${args})`);
    return oid === oidOf(one) ? [] : [`${one.name} ${oid ?? "none"}(${args})`];
  });
}

test.skipIf(oracleUrl === undefined)("functions have the oids of PostgreSQL", async () => {
  const theirs = await oidsOf(
    "SELECT proname, replace(proargtypes::text, ' ', ','), oid FROM pg_proc WHERE pronamespace = 11",
  );
  const ours = [...builtinFunctionRegistry().all(), ...ioFunctions.values()];
  expect(missing(ours, theirs, postgresFunctionOid)).toEqual([]);
});

test.skipIf(oracleUrl === undefined)("operators have the oids of PostgreSQL", async () => {
  const theirs = await oidsOf(
    "SELECT oprname, concat_ws(',', nullif(oprleft, 0), oprright), oid FROM pg_operator",
  );
  const ours = builtinFunctionRegistry().allOperators();
  expect(missing(ours, theirs, (one) => postgresOperator(one)?.oid)).toEqual([]);
});

test.skipIf(oracleUrl === undefined)(
  "pg_cast has PostgreSQL's rows for all types here",
  async () => {
    const theirs = await oidsOf("SELECT 'cast', castsource || ',' || casttarget, oid FROM pg_cast");
    const expected = [...theirs].filter(([key]) =>
      (key.match(/\d+/g) ?? []).every((oid) => findType(Number(oid)) !== undefined),
    );
    const ours = postgresCasts.map(
      ({ oid, sourceOid, targetOid }) => [`cast(${sourceOid},${targetOid})`, oid] as const,
    );
    expect(new Map(ours)).toEqual(new Map(expected));
  },
);

test("each cast in pg_cast can be done", () => {
  const undone = postgresCasts.filter(({ sourceOid, targetOid, context }) => {
    const allowed = context === "i" ? "implicit" : context === "a" ? "assignment" : "explicit";
    return findCast(sourceOid, targetOid, allowed) === undefined;
  });
  expect(undone).toEqual([]);
});

test.skipIf(oracleUrl === undefined)("functions that are only shown have them, too", async () => {
  const theirs = await oidsOf(
    "SELECT proname, replace(proargtypes::text, ' ', ','), oid FROM pg_proc",
  );
  // The oids of what initdb makes differ between minor releases.
  const ours = supportFunctions.filter(({ name }) => !name.startsWith("plpgsql_"));
  expect(missing(ours, theirs, ({ oid }) => oid)).toEqual([]);
});

test("no function is both callable and only shown", () => {
  const callable = new Set(Array.from(builtinFunctionRegistry().all(), postgresFunctionOid));
  expect(supportFunctions.filter(({ oid }) => callable.has(oid))).toEqual([]);
});
