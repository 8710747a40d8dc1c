import { beforeAll, expect, test, vi } from "vitest";
import { SqlError } from "#base/errors.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { getType } from "#sql/types/type.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { SqlClient, runText } from "#testing/sql-client.ts";
import type { Session } from "./protocol.ts";

let session: Session;

beforeAll(async () => {
  const client = await SqlClient.open(new MemoryKv(), simRuntime(1), 1);
  session = await client.connect();
  await rows("CREATE TABLE t (id int PRIMARY KEY, big bigint, body text, price numeric(10, 2))");
  await rows(
    "INSERT INTO t SELECT g, g * 10, 'body ' || g, g / 4.0 FROM generate_series(1, 500) g",
  );
  await rows("INSERT INTO t VALUES (1000, NULL, NULL, NULL)");
});

async function rows(text: string): Promise<unknown> {
  const { results, error } = await runText(session, text);
  return error === undefined ? results.at(-1)?.rows : `${error.code} ${error.message}`;
}

const list = (count: number, item: (at: number) => string): string =>
  Array.from({ length: count }, (_, at) => item(at)).join(", ");

/** The same list as a query, which nothing treats as a long one. */
test.each([
  ["id", "integers", (at: number) => String(at * 3), "g * 3"],
  ["id", "strings", (at: number) => `'${at * 3}'`, "g * 3"],
  ["big", "integers for a bigint", (at: number) => String(at * 3), "g * 3"],
  ["price", "fractions", (at: number) => `${at}.5`, "g + 0.5"],
  ["id", "fractions for an integer", (at: number) => `${at}.0`, "g + 0.0"],
  ["body", "strings for a text", (at: number) => `'body ${at * 2}'`, "'body ' || g * 2"],
  ["id", "casts", (at: number) => `'${at * 3}'::int`, "g * 3"],
  ["id", "sums", (at: number) => `${at} + ${at}`, "g + g"],
])("%s [NOT] IN a long list of %s", async (column, _, item, expression) => {
  for (const [not, more, alsoMore] of [
    ["", "", ""],
    ["NOT ", "", ""],
    ["", ", NULL", " UNION ALL SELECT NULL"],
    ["NOT ", ", NULL", " UNION ALL SELECT NULL"],
  ]) {
    const query = `SELECT ${expression} FROM generate_series(0, 2999) g${alsoMore}`;
    const expected = await rows(`SELECT id FROM t WHERE ${column} ${not}IN (${query}) ORDER BY id`);
    const text = `SELECT id FROM t WHERE ${column} ${not}IN (${list(3_000, item)}${more}) ORDER BY id`;
    expect(await rows(text)).toEqual(expected);
  }
});

/** With `+ 0` no index answers the condition. */
test.each(["id", "big", "(id, big)"])(
  "= ANY of a very long array, by an index on %s",
  async (key) => {
    await rows("DROP TABLE IF EXISTS a");
    await rows("CREATE TABLE a (id int, big int, body text)");
    await rows("INSERT INTO a SELECT g * 7, g % 900, 'body ' || g FROM generate_series(1, 3000) g");
    await rows(
      `CREATE ${key === "id" ? "UNIQUE " : ""}INDEX ON a ${key.startsWith("(") ? key : `(${key})`}`,
    );
    const column = key === "big" ? "big" : "id";
    for (const step of [1, 3, 50]) {
      const array = `(SELECT array_agg(g * ${step}) || NULL::int FROM generate_series(20000, -10, -1) g)`;
      await rows(
        `PREPARE wanted (int[]) AS SELECT id FROM a WHERE ${column} = ANY ($1) ORDER BY ${column} DESC, id`,
      );
      await rows(
        `PREPARE checked (int[]) AS SELECT id FROM a WHERE ${column} + 0 = ANY ($1) ORDER BY ${column} DESC, id`,
      );
      const text = (await rows(`SELECT ${array}::text`)) as string[][];
      const expected = await rows(`EXECUTE checked ('${text[0]?.[0]}')`);
      expect(expected).not.toHaveLength(0);
      expect(await rows(`EXECUTE wanted ('${text[0]?.[0]}')`)).toEqual(expected);
      await rows("DEALLOCATE ALL");
    }
  },
);

test("a long VALUES inserts what its rows say", async () => {
  await rows("CREATE TABLE v (id int, body varchar(12) DEFAULT 'none', at date)");
  const row = (at: number): string =>
    [
      `(${at}, 'it''s ${at}', '2024-01-01')`,
      `(${at} + 0, DEFAULT, NULL)`,
      `('${at}', lower('ABC'), date '2024-01-01' + 1)`,
    ][at % 3] ?? "";
  expect(await rows(`INSERT INTO v (id, body, at) VALUES ${list(3_000, row)}`)).toEqual([]);
  expect(await rows("SELECT count(*), sum(id) FROM v")).toEqual([["3000", "4498500"]]);
  expect(
    await rows("SELECT body, at, count(*) FROM v WHERE id % 3 > 0 GROUP BY 1, 2 ORDER BY 1"),
  ).toEqual([
    ["abc", "2024-01-02", "1000"],
    ["none", null, "1000"],
  ]);
  expect(await rows("SELECT body, at FROM v WHERE id = 2997")).toEqual([
    ["it's 2997", "2024-01-01"],
  ]);
});

test.each([
  ["'a text that is too long'", "22001 value too long for type character varying(12)"],
  ["'x'), (1, 'y', 2", "42601 VALUES lists must all be the same length"],
  ["count(*)", "42803 aggregate functions are not allowed in VALUES"],
  ["nothing", '42703 column "nothing" does not exist'],
])("a long VALUES with %s in it is refused", async (value, message) => {
  const values = list(3_000, (at) => `(${at}, ${at === 2_000 ? value : "'x'"})`);
  await rows("CREATE TABLE IF NOT EXISTS w (id int, body varchar(12))");
  expect(await rows(`INSERT INTO w VALUES ${values}`)).toBe(message);
  expect(await rows("SELECT count(*) FROM w")).toEqual([["0"]]);
});

test("long VALUES stand in FROM as others do", async () => {
  const values = list(3_000, (at) => `(${at}, 'v${at}')`);
  expect(
    await rows(`SELECT count(*), max(v.b) FROM t JOIN (VALUES ${values}) v (id, b) USING (id)`),
  ).toEqual([["501", "v99"]]);
});

const fromValues = (item: (at: number) => string, last: string): string =>
  `SELECT v, pg_typeof(v) FROM (VALUES ${list(1_100, (at) => `(${at}, ${item(at)})`)}, (${last}, ${item(0)})) r (at, v)`;

/** With a subquery among them, the same rows are no long list, and are bound one by one. */
test.each([
  ["integers and fractions", (at: number) => (at === 900 ? "1.5" : String(at))],
  [
    "strings that a later value gives a type",
    (at: number) => (at === 900 ? "7::bigint" : `'${at}'`),
  ],
  ["strings and nulls", (at: number) => (at % 3 === 0 ? "NULL" : `'v${at}'`)],
  ["one modifier", (at: number) => `${at}.125::numeric(8, 2)`],
  ["two modifiers", (at: number) => `'v${at}'::varchar(${at === 900 ? 3 : 9})`],
  ["stable calls", (at: number) => `date '2024-01-01' + ${at} + interval '1 day' < now()`],
  ["volatile calls", (at: number) => `${at} + floor(random())::int`],
])("a long VALUES in FROM, of %s", async (_, item) => {
  const found = await rows(fromValues(item, "0"));
  expect(found).toHaveLength(1_101);
  expect(found).toEqual(await rows(fromValues(item, "(SELECT 0)")));
});

test.each([
  ["a string that is no number", "22P02", (at: number) => (at === 900 ? "'x'" : String(at))],
  [
    "a date among numbers",
    "42804",
    (at: number) => (at === 900 ? "date '2024-01-01'" : String(at)),
  ],
  ["a division by zero", "22012", (at: number) => `1 / (${at} - 900)`],
])("a long VALUES in FROM with %s gives %s", async (_, code, item) => {
  const found = await rows(fromValues(item, "0"));
  expect(found).toMatch(new RegExp(`^${code} `));
  expect(found).toEqual(await rows(fromValues(item, "(SELECT 0)")));
});

test("a long VALUES with a null keeps all rows out of NOT IN", async () => {
  const query = `SELECT count(*) FROM t WHERE id NOT IN (VALUES ${list(2_000, (at) => `(${at * 2})`)}`;
  expect(await rows(`${query})`)).toEqual([["250"]]);
  expect(await rows(`${query}, (NULL))`)).toEqual([["0"]]);
});

test("two views have their own long VALUES at the same place of their texts", async () => {
  for (const first of [1_000, 5_000]) {
    const values = list(1_500, (at) => `(${first + at})`);
    await rows(`CREATE VIEW from_${first} AS SELECT n FROM (VALUES ${values}) v (n)`);
  }
  expect(await rows("SELECT min(n) FROM from_1000 UNION ALL SELECT min(n) FROM from_5000")).toEqual(
    [["1000"], ["5000"]],
  );
});

test("the items of long lists count towards the length of their statement", async () => {
  const values = list(35_000, (at) => `(${at}.5, ${at}::bigint)`);
  expect(await rows(`SELECT count(*) FROM (VALUES ${values}) v`)).toEqual([["35000"]]);
  expect(await rows(`SELECT 1.5 IN (${list(51_000, (at) => `${at}.5`)})`)).toEqual([["t"]]);
});

test("more columns than the protocol can count are refused", async () => {
  const wide = `(SELECT ${list(1_024, String)})`;
  expect(await rows(`SELECT ${list(32, () => "w.*")} FROM ${wide} w`)).toBe(
    "54011 target lists can have at most 32767 entries",
  );
});

test("a long json gives its records, and has to be an array of objects to its end", async () => {
  const records = (last: string): string =>
    `SELECT count(*), sum(at) FROM json_to_recordset(' [${list(6_000, (at) => `{"at": ${at}}`)}, ${last}]') r (at int)`;
  expect(await rows(records("{}"))).toEqual([["6001", "17997000"]]);
  expect(await rows(records("[]"))).toBe(
    "22023 argument of json_to_recordset must be an array of objects",
  );
});

test("a document that is made of a parameter is read once in each run", async () => {
  await rows("PREPARE mapped (text) AS SELECT sum(($1::jsonb ->> body)::int) FROM t");
  const parsed = vi.spyOn(getType(oids.jsonb).text, "parse");
  expect(await rows(`EXECUTE mapped ('{"body 1": 1, "body 2": 2}')`)).toEqual([["3"]]);
  expect(await rows(`EXECUTE mapped ('{"body 1": 5}')`)).toEqual([["5"]]);
  expect(parsed).toHaveBeenCalledTimes(2);
  parsed.mockRestore();
});

test("a setting is read anew for each row", async () => {
  expect(
    await rows(
      `SELECT set_config('app.row', id::text, true), current_setting('app.row')::int + id FROM t WHERE id < 3`,
    ),
  ).toEqual([
    ["1", "2"],
    ["2", "4"],
  ]);
});

test("an array of parameters is made anew for each run", async () => {
  await rows(
    `PREPARE among (int) AS SELECT id FROM t WHERE ARRAY[id] && ARRAY[$1, ${list(40, (at) => String(-at))}]`,
  );
  expect(await rows("EXECUTE among (7)")).toEqual([["7"]]);
  expect(await rows("EXECUTE among (8)")).toEqual([["8"]]);
});

test("a long list in a statement that is grouped by it", async () => {
  const condition = `id IN (${list(3_000, (at) => String(at * 2))})`;
  expect(
    await rows(`SELECT ${condition}, count(*) FROM t GROUP BY ${condition} ORDER BY 1`),
  ).toEqual([
    ["f", "250"],
    ["t", "251"],
  ]);
});

test("a large document is stored whole", async () => {
  const items = list(8_000, (at) => `{"at": ${at}}`);
  expect(await rows(`SELECT jsonb_array_length('[${items}]'::jsonb)`)).toEqual([["8000"]]);
  await rows("CREATE TABLE d (body jsonb)");
  expect(await rows(`INSERT INTO d VALUES ('[${items}]'), ('[${items}]')`)).toEqual([]);
  expect(await rows("SELECT body -> 7999 ->> 'at' FROM d")).toEqual([["7999"], ["7999"]]);
});

test("a long list in what a statement keeps for later", async () => {
  const query = `SELECT count(*) FROM t WHERE id IN (${list(3_000, (at) => String(at * 2))})`;
  expect(await rows(`PREPARE kept AS ${query}`)).toEqual([]);
  expect(await rows("EXECUTE kept")).toEqual([["251"]]);
  expect(await rows(`BEGIN; DECLARE c CURSOR FOR ${query}; FETCH c; COMMIT`)).toEqual([]);
  expect(await rows(`EXPLAIN ANALYZE ${query}`)).toBeInstanceOf(Array);
  expect(await rows(`CREATE TABLE copied AS ${query}`)).toEqual([]);
  expect(await rows("SELECT * FROM copied")).toEqual([["251"]]);
});

test("a text is given up while it is still being read when its statement is cancelled", async () => {
  const running = rows(`SELECT 1 WHERE 1 IN (${list(200_000, String)})`);
  session.cancel(new SqlError("query_canceled", "canceling statement due to user request"));
  expect(await running).toBe("57014 canceling statement due to user request");
  expect(await rows("SELECT 1")).toEqual([["1"]]);
});

/** Enough for a text to be long, whatever else it holds. */
const blanks = " ".repeat(10_000);

test.each(["/* c */", "-- c\n", "-- c\r"])(
  "rows of a long VALUES go on behind %j",
  async (comment) => {
    const values = `VALUES ${list(200, (at) => `(${at})`)} ${comment}, (7), ${comment} (8)${blanks}\n`;
    await rows(
      `DROP TABLE IF EXISTS noted; CREATE TABLE noted (n int); INSERT INTO noted ${values}`,
    );
    expect(await rows("SELECT count(*) FROM noted")).toEqual([["202"]]);
    expect(await rows(`SELECT count(*) FROM (${values}) v`)).toEqual([["202"]]);
  },
);

test("a long row of INSERT may call a set-returning function, if it is the only one", async () => {
  await rows("CREATE TABLE unrolled (n int, body text)");
  const insert = `INSERT INTO unrolled VALUES (generate_series(1, 2), '${blanks}')`;
  expect(await rows(`${insert} RETURNING n`)).toEqual([["1"], ["2"]]);
  expect(await rows(`${insert}, (3, '')`)).toMatch(/^0A000/);
});

test("position() takes a long string in parentheses", async () => {
  expect(await rows(`SELECT position('b' IN ('${blanks}b'))`)).toEqual([["10001"]]);
});

test.each([
  ["(big, body) = (1, $long)", 70_000],
  ["(body, big, price) = (SELECT $long, 1, 2)", 70_000],
  ["(big, body) = ROW (1, $long || $long)", 140_000],
])("a long string is stored by SET %s", async (assignment, length) => {
  const set = `SET ${assignment.replaceAll("$long", `'${"x".repeat(70_000)}'`)}`;
  for (const change of [
    `UPDATE t ${set} WHERE id = 1`,
    `INSERT INTO t VALUES (1) ON CONFLICT (id) DO UPDATE ${set}`,
  ]) {
    expect(await rows(`BEGIN; ${change} RETURNING length(body)`)).toEqual([[String(length)]]);
    await rows("ROLLBACK");
  }
});

test("the error of a long literal has its place", async () => {
  const { error } = await runText(session, `SELECT '[${list(30_000, String)}'::jsonb`);
  expect([error?.code, error?.fields.position]).toEqual(["22P02", 8]);
});
