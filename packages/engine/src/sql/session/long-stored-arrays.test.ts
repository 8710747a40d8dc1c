import { afterEach, beforeAll, expect, test, vi } from "vitest";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import type { Datum } from "#sql/types/datum.ts";
import { decodedItemsMax, StoredArray } from "#sql/types/stored-array.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { runText, SqlClient } from "#testing/sql-client.ts";
import type { Session } from "./protocol.ts";

const count = decodedItemsMax + 2;
let session: Session;

/** The rows of the last statement, of a block that is rolled back. */
async function outcomeOf(text: string): Promise<string> {
  const { results, error } = await runText(session, `BEGIN; ${text}`);
  await runText(session, "ROLLBACK");
  return error?.code ?? String(results.at(-1)?.rows);
}

/** Counts the arrays that are decoded from now on. */
function watchDecoding(): { inSteps: number; inOneGo: number } {
  const counts = { inSteps: 0, inOneGo: 0 };
  const { prototype } = StoredArray;
  /* oxlint-disable typescript/unbound-method -- They are called with their objects. */
  const items = Object.getOwnPropertyDescriptor(prototype, "items")?.get;
  const { decodeInSteps } = prototype;
  /* oxlint-enable typescript/unbound-method */
  vi.spyOn(prototype, "items", "get").mockImplementation(function (this: StoredArray) {
    if (this.isLongToDecode) counts.inOneGo++;
    return items?.call(this) as readonly Datum[];
  });
  vi.spyOn(prototype, "decodeInSteps").mockImplementation(function (this: StoredArray) {
    if (this.isLongToDecode) counts.inSteps++;
    return decodeInSteps.call(this);
  });
  return counts;
}

beforeAll(async () => {
  session = await (await SqlClient.open(new MemoryKv(), simRuntime(1))).connect();
  const { error } = await runText(
    session,
    `CREATE TABLE t (id int PRIMARY KEY, n int, list int[]);
    INSERT INTO t SELECT 1, 0, array_agg(nullif(g, 2)) FROM generate_series(1, ${count}) g;
    CREATE TABLE other (LIKE t INCLUDING ALL);
    CREATE TYPE pair AS (a int, b text);
    CREATE TYPE mood AS ENUM ('sad', 'glad')`,
  );
  expect(error).toBeUndefined();
});

afterEach(() => void vi.restoreAllMocks());

test.each([
  ["SELECT cardinality(list), array_dims(list) FROM t WHERE id = 1", `${count},[1:${count}]`],
  ["SELECT max(array_length(list, 1)) FROM t WHERE list IS NOT NULL", `${count}`],
  ["UPDATE t SET n = 1 WHERE id = 1 RETURNING n", "1"],
  ["UPDATE t SET id = 2 RETURNING id", "2"],
  ["INSERT INTO other TABLE t; SELECT cardinality(list) FROM other", `${count}`],
  ["INSERT INTO t TABLE t ON CONFLICT (id) DO UPDATE SET n = 5 RETURNING n", "5"],
  ["DELETE FROM t RETURNING id", "1"],
])("a long stored array is not decoded for %s", async (text, outcome) => {
  const counts = watchDecoding();
  expect(await outcomeOf(text)).toBe(outcome);
  expect(counts).toEqual({ inSteps: 0, inOneGo: 0 });
});

test.each([
  ["SELECT list[3], list[2:4] FROM t WHERE id = 1", "3,{NULL,3,4}"],
  ["SELECT id FROM t WHERE 7 = ANY (list)", "1"],
  ["SELECT list @> '{7}', list && '{0}' FROM t", "t,f"],
  ["SELECT count(*), count(item) FROM t, unnest(list) item", `${count},${count - 1}`],
  ["SELECT left(list::text, 9), to_jsonb(list) -> 2 FROM t", "{1,NULL,3,3"],
  ["SELECT (CASE n WHEN 0 THEN list END)[4] FROM t", "4"],
  ["SELECT (SELECT list FROM t)[4]", "4"],
  ["SELECT (SELECT t.list[g] FROM generate_series(5, 5) g) FROM t", "5"],
  ["UPDATE t SET list[2] = 9 WHERE id = 1 RETURNING list[1:3]", "{1,9,3}"],
  ["UPDATE t SET list = list || 0 RETURNING cardinality(list)", `${count + 1}`],
  ["CREATE INDEX ON other USING gin (list); INSERT INTO other TABLE t RETURNING id", "1"],
  ["CREATE INDEX ON t USING gin (list); SELECT 1", "1"],
  ["SELECT count(*) FROM t GROUP BY list", "1"],
  ["SELECT count(*) FROM (TABLE t UNION ALL TABLE t) u GROUP BY list", "2"],
  [
    "SELECT count(DISTINCT list), cardinality(max(list)) FROM (TABLE t UNION ALL TABLE t) u",
    `1,${count}`,
  ],
  ["SELECT count(*) FROM (SELECT DISTINCT list FROM (TABLE t UNION ALL TABLE t) u) d", "1"],
  ["SELECT count(*) FROM (TABLE t INTERSECT TABLE t) u", "1"],
  ["SELECT id FROM (TABLE t UNION ALL TABLE t) u ORDER BY list", "1,1"],
  ["SELECT rank() OVER (ORDER BY list) FROM (TABLE t UNION ALL TABLE t) u", "1,1"],
  ["SELECT a.id, b.id FROM t a FULL JOIN t b USING (list)", "1,1"],
  [
    "SELECT count(*) FROM (SELECT list FROM t UNION SELECT list[:] FROM t UNION SELECT list[2:] FROM t) u",
    "2",
  ],
  ["ALTER TABLE t ALTER list TYPE bigint[]; SELECT list[3] FROM t", "3"],
])("it is decoded in steps for %s", async (text, outcome) => {
  const counts = watchDecoding();
  expect(await outcomeOf(text)).toBe(outcome);
  expect(counts.inOneGo).toBe(0);
  expect(counts.inSteps).toBeGreaterThan(0);
});

test("a long literal of a composite type is read as a short one is, wherever its steps end", async () => {
  await runText(
    session,
    "CREATE TYPE holder AS (note text, list text[], nothing int, inside pair)",
  );
  for (const length of [65_530, 65_531, 65_532, 65_533, 65_534]) {
    const row = `(repeat('x', ${length}) || '"\\,)', array_fill('a "b"'::text, '{9000}'), NULL, (1, repeat('"', 40000)))::holder`;
    const text = await outcomeOf(`SELECT ${row}`);
    expect(await outcomeOf(`SELECT $q$${text}$q$::holder::text = ${row}::text`)).toBe("t");
    expect(await outcomeOf(`SELECT $q$${text.slice(0, -3)}$q$::holder`)).toBe("22P02");
  }
});

test.each([
  ["text[]", "'item ' || g"],
  ["numeric[]", "g / 7.0"],
  ["jsonb[]", "jsonb_build_array(g)"],
  ["pair[]", "(g, 'b')::pair"],
  ["mood[]", "(enum_range(NULL::mood))[g % 3]"],
  ["int[]", "ARRAY[g, -g]"],
])("one of type %s is the same when its bytes have been stored again", async (type, item) => {
  const made = `(SELECT array_agg(${item}) FROM generate_series(1, ${count}) g)`;
  const text = `CREATE TABLE u (n int, list ${type}); INSERT INTO u SELECT 0, ${made};
    UPDATE u SET n = 1; INSERT INTO u TABLE u;
    SELECT count(*), count(DISTINCT list), bool_and(list = ${made}) FROM u`;
  expect(await outcomeOf(text)).toBe("2,1,t");
});
