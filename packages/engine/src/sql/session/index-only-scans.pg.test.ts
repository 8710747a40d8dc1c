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
]);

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

test("an index with an order of its own answers without the rows", async () => {
  const session = await (await SqlClient.inMemory()).connect();
  const { results } = await runText(
    session,
    `CREATE TABLE t (id int PRIMARY KEY, owner int, at date, note text);
     CREATE INDEX ON t (owner, at DESC);
     EXPLAIN SELECT id, at FROM t WHERE owner = 1 ORDER BY at DESC`,
  );
  expect(results.at(-1)?.rows.join()).toContain("Index Only Scan using t_owner_at_idx");
});
