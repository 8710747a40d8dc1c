import { expect, test } from "vitest";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { sampledCount } from "#testing/sampled.ts";
import { runText, SqlClient } from "#testing/sql-client.ts";

async function openSession(): Promise<(text: string) => Promise<readonly unknown[]>> {
  const client = await SqlClient.open(new MemoryKv(), simRuntime(1));
  const session = await client.connect();
  return async (text) => {
    const { results, error } = await runText(session, text);
    if (error !== undefined) throw error;
    return results.at(-1)?.rows ?? [];
  };
}

const values = ["0", "1", "2", "3", "1", "2", "NULL::int", "1.5", "2::int8", "3000000000"];
const operators = ["<", "<=", ">", ">="];

function randomCondition(random: SimRandom): string {
  const columns = random.pick([
    ["a", "b"],
    ["a", "b", "c"],
    ["b", "c"],
    ["a", "c"],
    ["b", "a"],
    ["a", "id"],
    ["id", "c"],
  ]);
  const bounds = columns.map((name) => random.pick(values) + (name === "id" ? " * 30" : ""));
  const operator = random.pick(operators);
  const rows = [`(${columns.join()})`, `(${bounds.join()})`];
  if (random.chance(0.4)) return (random.chance(0.8) ? rows : rows.reverse()).join(` ${operator} `);
  if (random.chance(0.15)) return `${columns[0]} ${operator} ${bounds[0]}`;
  if (random.chance(0.1))
    return `NOT (a ${operator} ${bounds[0]} OR ${columns[0]} ${random.pick(operators)} ${bounds[1]})`;
  // As written out by hand, and with the mistakes of that.
  const test = (at: number, usual: string): string => {
    const bound = random.chance(0.15) ? random.pick(values) : bounds[at];
    return `${columns[at]} ${random.chance(0.2) ? random.pick(operators) : usual} ${bound}`;
  };
  const strict = operator.charAt(0);
  if (random.chance(0.3))
    return `${test(0, `${strict}=`)} AND (${test(0, strict)} OR ${test(1, random.pick(operators))})`;
  const alternatives = columns.map((_, last) =>
    columns
      .slice(0, last + 1)
      .map((_, at) => test(at, at < last ? "=" : strict))
      .join(" AND "),
  );
  return (random.chance(0.5) ? alternatives : alternatives.reverse()).join(" OR ");
}

test.for([
  "a, b, c",
  "a DESC, b DESC, c DESC",
  "a, b DESC, c",
  "a",
  "a DESC",
  "a NULLS FIRST, b NULLS FIRST, c",
  "a DESC NULLS LAST, b DESC NULLS LAST, c",
])("an index on (%s) gives the page that a table without one gives", async (columns) => {
  const rowsOf = await openSession();
  await rowsOf(`CREATE TABLE plain (id serial PRIMARY KEY, a int, b int8, c int2);
    WITH v (n) AS (VALUES (0), (1), (2), (3), (NULL))
    INSERT INTO plain (a, b, c) SELECT * FROM v a, v b, v c;
    CREATE TABLE indexed (LIKE plain, PRIMARY KEY (id));
    INSERT INTO indexed TABLE plain;
    CREATE INDEX ON indexed (${columns})`);
  const random = new SimRandom(columns.length);
  for (let count = 0; count < sampledCount(250); count++) {
    const start = random.pick([
      "",
      "",
      "a = 1 AND ",
      "a IN (0, 2) AND ",
      "a > 0 AND ",
      "a = 2 AND b <= 2 AND ",
    ]);
    const end = random.chance(0.4) ? ` AND (${randomCondition(random)})` : "";
    const where = `WHERE ${start}(${randomCondition(random)})${end} ORDER BY id`;
    const expected = await rowsOf(`SELECT id FROM plain ${where}`);
    expect(await rowsOf(`SELECT id FROM indexed ${where}`), where).toEqual(expected);
  }
});

test.for([
  "(tenant, id) > ($1, $2)",
  "(tenant, id) >= ($1, $2)",
  "tenant > $1 OR (tenant = $1 AND id > $2)",
  "(tenant = $3 AND id > $2) OR tenant > $1",
  "tenant >= $3 AND (tenant > $1 OR id > $2)",
  "tenant >= $3 AND (tenant, id) > ($1, $2)",
  "tenant = $3 AND (tenant, id) > ($1, $2)",
  "tenant = $1 AND id BETWEEN $3 AND 5000 AND id > $2",
  "tenant = $1 AND NOT (id <= $2 OR id > 5000)",
])("the page after %s reads none of the rows before it", async (condition) => {
  const rowsOf = await openSession();
  await rowsOf(`CREATE TABLE events (tenant int, id int8, PRIMARY KEY (tenant, id));
    INSERT INTO events SELECT 1, g FROM generate_series(1, 1000) g;
    PREPARE page (int, int8, int) AS SELECT * FROM events WHERE ${condition} ORDER BY tenant, id LIMIT 5`);
  expect(await rowsOf("EXECUTE page (1, 900, 1)")).toHaveLength(5);
  const [read] = await rowsOf("SELECT idx_tup_read FROM pg_stat_user_indexes");
  expect(Number(read)).toBeGreaterThanOrEqual(5);
  expect(Number(read)).toBeLessThan(50);
});

test.for([
  ["id", "kind = 0 AND state = 'open' AND id > 900 ORDER BY id"],
  ["id", "kind = 0 AND (state, id) > ('open', 900) ORDER BY state, id"],
  ["id", "kind = 0 AND state = 'open' AND id < 100 ORDER BY id DESC"],
  ["tenant, id", "kind = 0 AND state = 'open' AND tenant = 1 AND id > 900 ORDER BY tenant, id"],
  ["tenant, id", "kind = 0 AND state = 'open' AND (tenant, id) > (1, 900) ORDER BY tenant, id"],
])("under the key (%s), an index on the state finds %s at once", async ([key, page]) => {
  const rowsOf = await openSession();
  await rowsOf(`CREATE TABLE jobs (tenant int, id int8, kind int, state text, PRIMARY KEY (${key}));
    CREATE INDEX by_state ON jobs (kind, state);
    INSERT INTO jobs SELECT g % 2, g, 0, 'open' FROM generate_series(1, 1000) g`);
  const rows = await rowsOf(`SELECT id FROM jobs WHERE ${page} LIMIT 5`);
  const [read] = await rowsOf(
    "SELECT idx_tup_read FROM pg_stat_user_indexes WHERE indexrelname = 'by_state'",
  );
  expect(Number(read)).toBeGreaterThanOrEqual(5);
  expect(Number(read)).toBeLessThan(50);
  expect(rows).toEqual(
    await rowsOf(`SELECT id FROM (TABLE jobs OFFSET 0) j WHERE ${page} LIMIT 5`),
  );
});
