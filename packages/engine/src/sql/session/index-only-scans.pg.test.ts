import { expect, test } from "vitest";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { oracleUrl } from "#testing/postgres-oracle.ts";
import { runText, SqlClient } from "#testing/sql-client.ts";
import { answerOf, comparable } from "#testing/statement-comparison.ts";
import { StatementOracle } from "#testing/statement-oracle.ts";

/** By type, a value for each `g`. Some are equal to others without being the same, which keys cannot tell. */
const values = {
  smallint: "g - 9",
  bigint: "(g - 9) * 1000000000000",
  text: "repeat('é', g % 3) || g / 4",
  "char(4)": "g % 5",
  numeric: "round(g / 4, g % 3)",
  float8: "(ARRAY['0', '-0', 'NaN', '1.5'])[g % 4 + 1]",
  bool: "g % 2 = 0",
  uuid: "md5(g::text)",
  bytea: "decode(repeat('00ff', g % 3), 'hex')",
  date: "date '2000-01-01' + g - 9",
  timestamptz: "timestamptz '2000-01-01' + (g - 9) * interval '1 ms'",
  interval: "(ARRAY['1 day', '24 hours', '-1 s'])[g % 3 + 1]",
  mood: "(ARRAY['sad', 'glad'])[g % 2 + 1]",
  "int[]": "ARRAY[g % 3, NULL]",
};

const statements = Object.entries(values).flatMap(([type, value]) => [
  `CREATE TABLE t (a int, b int, c int, d int, v ${type}, w ${type}, id int, PRIMARY KEY (id, w))`,
  "CREATE UNIQUE INDEX ON t (a, v, id)",
  "CREATE INDEX ON t (b, v)",
  "CREATE INDEX ON t (c, v DESC, a)",
  "CREATE INDEX ON t (d DESC NULLS LAST, v NULLS FIRST, w DESC NULLS LAST)",
  `INSERT INTO t SELECT g % 6, g % 6, g % 6, nullif(g % 6, 4), CASE WHEN g % 7 > 0 THEN v END, v, g
     FROM (SELECT g, (${value})::${type} AS v FROM generate_series(1, 30) g) s`,
  ...["a", "b", "c", "d"].flatMap((column) => [
    `SELECT id, v::text, ${column} FROM t WHERE ${column} IN (1, 2, 5, 9) ORDER BY id + 0`,
    `SELECT w::text, id FROM t WHERE ${column} = 3 ORDER BY id + 0`,
    `SELECT count(*), count(v), sum(a) FROM t WHERE ${column} = 1`,
  ]),
  "SELECT id, d, v::text FROM t WHERE d IS NULL ORDER BY id + 0",
  "DROP TABLE t",
  `CREATE TABLE t (w ${type}, id int, a int, b int, PRIMARY KEY (w, id))`,
  "CREATE INDEX ON t (a) INCLUDE (b)",
  `INSERT INTO t SELECT (${value})::${type}, g, g % 3, g FROM generate_series(1, 9) g`,
  "UPDATE t SET b = -b WHERE a = 1",
  "DELETE FROM t WHERE a = 2",
  "SELECT w::text, id, b FROM t WHERE a >= 0 ORDER BY id + 0",
  "DROP TABLE t",
]);

const oneValue = {
  smallint: "-5",
  text: "é1",
  "char(4)": "4",
  numeric: "1.0",
  float8: "0",
  date: "2000-01-01",
  interval: "1 day",
  mood: "sad",
};

/** The condition of a partial index says what a column has in all its rows, or only seems to. */
const pinned = [
  ...Object.entries(oneValue).flatMap(([type, literal]) => {
    const value = values[type as keyof typeof oneValue];
    const condition = `v = '${literal}'`;
    return [
      `CREATE TABLE t AS SELECT g AS id, g % 2 AS a, (${value})::${type} AS v FROM generate_series(1, 30) g`,
      "ALTER TABLE t ADD PRIMARY KEY (id)",
      `CREATE INDEX ON t (a) WHERE ${condition}`,
      `SELECT id, v::text FROM t WHERE a IN (0, 1) AND ${condition} ORDER BY id + 0`,
      "DROP TABLE t",
    ];
  }),
  "CREATE TABLE t (id int PRIMARY KEY, a int, yes bool, s varchar(3), n int8, c char(3))",
  `INSERT INTO t SELECT g, 1, (ARRAY[true, false])[g % 3], (ARRAY['x', 'x '])[g % 3], g % 2, 'x'
     FROM generate_series(1, 12) g`,
  "ALTER TABLE t ADD later text DEFAULT 'old'",
  "UPDATE t SET later = NULL WHERE id < 4",
  ...[
    ...["yes", "NOT yes", "yes IS FALSE", "yes IS NOT TRUE", "yes = false", "NOT (yes IS TRUE)"],
    ...["s = 'x'", "s = 'x'::char(3)", "s IS NULL", "n = 1", "n = 1.0", "c::text = 'x'"],
    "later IS NULL",
  ].flatMap((condition) => {
    const [column] = /yes|later|\b[snc]\b/.exec(condition) ?? [];
    return ["", "INCLUDE (id)"].flatMap((include) => [
      `CREATE INDEX part ON t (a) ${include} WHERE ${condition}`,
      `SELECT id, ${column} FROM t WHERE a = 1 AND ${condition} ORDER BY id + 0`,
      "DROP INDEX part",
    ]);
  }),
];

/** More spans than are gathered at a time, and one with more entries than a read takes. */
const manySpans = [
  "CREATE TABLE t (id int PRIMARY KEY, k int, note text)",
  "CREATE INDEX ON t (k)",
  "INSERT INTO t SELECT g, CASE WHEN g % 2 = 0 THEN 70 ELSE g % 300 END, g FROM generate_series(1, 2400) g",
  ...["k, id", "k DESC, id DESC"].map(
    (order) =>
      `SELECT id, note FROM t WHERE k = ANY (ARRAY(SELECT generate_series(0, 199))) ORDER BY ${order}`,
  ),
];

test.skipIf(oracleUrl === undefined).for([
  ["the keys of an index give the values of the rows, of any type", statements],
  ["so does the condition of a partial index", pinned],
  ["entries of many spans keep their order", manySpans],
] as const)("%s", async ([, texts]) => {
  const client = await SqlClient.open(new MemoryKv(), simRuntime(1), 1);
  const session = await client.connect();
  const oracle = await StatementOracle.open(oracleUrl ?? "", "holo_index_only");
  try {
    for (const text of ["CREATE TYPE mood AS ENUM ('sad', 'glad')", ...texts]) {
      const expected = await oracle.run(text);
      expect(expected.message).toBeUndefined();
      expect(comparable(text, await answerOf(session, text))).toEqual(comparable(text, expected));
    }
  } finally {
    await oracle.close();
  }
});

test.each([
  ["(owner, at DESC)", "SELECT id, at FROM t WHERE owner = 1 ORDER BY at DESC"],
  ["(owner) WHERE at IS NULL", "SELECT count(*) FROM t WHERE owner = 1 AND at IS NULL"],
  ["(at) WHERE note = 'a'", "SELECT id, note FROM t WHERE at = '2026-01-01' AND note = 'a'"],
])("an index on %s answers without the rows", async (definition, query) => {
  const session = await (await SqlClient.inMemory()).connect();
  const { results } = await runText(
    session,
    `CREATE TABLE t (id int PRIMARY KEY, owner int, at date, note varchar(9));
     CREATE INDEX part ON t ${definition};
     EXPLAIN ${query}`,
  );
  expect(results.at(-1)?.rows.join()).toContain("Index Only Scan using part");
});
