import { beforeAll, expect, test } from "vitest";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { runText, showResult, SqlClient } from "#testing/sql-client.ts";

let query: (text: string) => Promise<string>;

/** `every` has each combination of the values that the conditions tell apart. */
beforeAll(async () => {
  const session = await (await SqlClient.inMemory()).connect();
  query = async (text) => showResult(await runText(session, text));
  const made = await query(`
    CREATE TABLE every AS SELECT row_number() OVER () AS id, n::smallint, x::numeric, s::varchar(5), b
      FROM unnest('{NULL,0,1,2,3,4}'::int[]) n, unnest('{NULL,1,1.5,2}'::numeric[]) x,
        unnest('{NULL,a,b,c}'::text[]) s, unnest('{NULL,t,f}'::boolean[]) b;
    CREATE TABLE t (LIKE every)`);
  expect(made).not.toContain("ERROR");
});

async function indexWhere(predicate: string): Promise<void> {
  const text = `DROP INDEX IF EXISTS part; CREATE UNIQUE INDEX part ON t (id) WHERE ${predicate}`;
  expect(await query(text)).not.toContain("ERROR");
}

/** Whether ON CONFLICT, whose conditions are as written, and a query, whose conditions are folded, take the index. */
async function takeIndex(condition: string): Promise<readonly boolean[]> {
  const upsert = await query(
    `EXPLAIN INSERT INTO t VALUES (1) ON CONFLICT (id) WHERE ${condition} DO NOTHING`,
  );
  const plan = await query(`EXPLAIN SELECT * FROM t WHERE id = 1 AND (${condition})`);
  expect(upsert.replace("ERROR: 42P10", "") + plan).not.toContain("ERROR");
  return [!upsert.includes("ERROR"), plan.includes("using part")];
}

test.each([
  ["s NOT IN ('b', 'c')", "s NOT IN ('b', 'c')"],
  ["s NOT IN ('b', 'c')", "s <> 'c' AND NOT (s = 'b')"],
  ["s NOT IN ('b', 'c')", "s = 'a'"],
  ["s <> 'c'", "s <> ALL ('{b,c}')"],
  ["s IN ('a', 'b')", "s = 'a'"],
  ["s::text = ANY (ARRAY['a'::varchar::text, 'b'::varchar::text])", "s IN ('b', 'a')"],
  ["s = 'a' OR s = 'b'", "s IN ('a', 'b')"],
  ["s IS DISTINCT FROM 'c'", "s IS NULL"],
  ["s IS NOT NULL", "s <> ALL ('{b,c}')"],
  ["n = 1", "n = '1'"],
  ["n IN (1, 2)", "n = ANY ('{2}'::bigint[])"],
  ["n NOT IN (0, 4)", "n BETWEEN 1 AND 3"],
  ["n > 0", "NOT (n < 1::bigint OR b)"],
  ["x IN (1, 2)", "x = 1.0"],
  ["b <> true", "NOT b"],
  ["b IS NOT TRUE", "b = false"],
])("an index WHERE %s serves %s", async (predicate, condition) => {
  await indexWhere(predicate);
  expect(await takeIndex(condition)).toEqual([true, true]);
});

test("a parameter of the column's own width makes an index fit", async () => {
  await indexWhere("n NOT IN (3, 4)");
  await query("PREPARE p AS SELECT * FROM t WHERE id = 1 AND n = $1");
  expect(await query("EXPLAIN EXECUTE p (1)")).toContain("using part");
  expect(await query("EXPLAIN EXECUTE p (3)")).not.toContain("using part");
});

test("a label that is cast from a text finds its index, whatever it stands for by now", async () => {
  await query(`CREATE TYPE stage AS ENUM ('new', 'done');
    CREATE TABLE jobs (id int PRIMARY KEY, owner int, stage stage, note text);
    CREATE INDEX waiting ON jobs (owner) WHERE stage = 'new';
    INSERT INTO jobs VALUES (1, 1, 'new'), (2, 1, 'done');
    PREPARE by_stage AS SELECT id, note FROM jobs WHERE owner = 1 AND stage = CAST($1::text AS stage)`);
  const found = async (label: string) => [
    (await query(`EXECUTE by_stage ('${label}')`)).split("\n")[1]?.[0],
    (await query(`EXPLAIN EXECUTE by_stage ('${label}')`)).includes("using waiting"),
  ];
  expect([await found("new"), await found("done")]).toEqual([
    ["1", true],
    ["2", false],
  ]);
  await query(
    "ALTER TYPE stage RENAME VALUE 'new' TO 'open'; ALTER TYPE stage RENAME VALUE 'done' TO 'new'",
  );
  expect([await found("new"), await found("open")]).toEqual([
    ["2", false],
    ["1", true],
  ]);
  expect(await query("EXECUTE by_stage ('done')")).toContain("ERROR: 22P02");
  expect(await query("SELECT 'done'::text::stage FROM jobs WHERE id = 0")).not.toContain("ERROR");
});

test("the parameters of a conflict target choose its index in each run", async () => {
  await query(`CREATE TABLE mail (id serial PRIMARY KEY, address text, kind text, doc jsonb);
    CREATE UNIQUE INDEX ON mail (address) WHERE kind = 'home';
    CREATE UNIQUE INDEX ON mail (address) WHERE kind = 'work';
    CREATE UNIQUE INDEX ON mail ((doc ->> 'key'));
    PREPARE by_kind AS INSERT INTO mail (address, kind) VALUES ('a', $1)
      ON CONFLICT (address) WHERE kind = $2 DO UPDATE SET address = 'a' RETURNING id;
    PREPARE by_key AS INSERT INTO mail (doc) VALUES ('{"key": 1}') ON CONFLICT ((doc ->> $1)) DO NOTHING`);
  const runs = {
    "by_kind ('home', 'home')": "id\n1\nINSERT 0 1",
    "by_kind ('work', 'work')": "id\n2\nINSERT 0 1",
    "by_kind ('home', lower('HOME'))": "id\n1\nINSERT 0 1",
    "by_kind ('home', 'work')": "ERROR: 23505",
    "by_kind ('home', 'other')": "ERROR: 42P10",
    "by_kind ('home', NULL)": "ERROR: 42P10",
    "by_key ('key')": "INSERT 0 1",
    "by_key ('k' || 'ey')": "INSERT 0 0",
    "by_key ('other')": "ERROR: 42P10",
  };
  for (const [run, answer] of Object.entries(runs)) {
    expect(await query(`EXECUTE ${run}`), run).toContain(answer);
  }
});

test("an index on a path serves that path as an ARRAY of parameters", async () => {
  await query(`CREATE TABLE docs (id int PRIMARY KEY, doc jsonb);
    CREATE INDEX by_path ON docs ((doc #>> '{a,b}'));
    PREPARE q AS SELECT * FROM docs WHERE doc #>> ARRAY[$1, $2]::text[] = 'x'`);
  expect(await query("EXPLAIN EXECUTE q ('a', 'b')")).toContain("using by_path");
  expect(await query("EXPLAIN EXECUTE q ('b', 'a')")).not.toContain("using by_path");
});

function randomCondition(random: SimRandom, column: string, depth: number): string {
  const part = () => randomCondition(random, random.chance(0.8) ? column : "b", depth - 1);
  if (depth > 0 && random.chance(0.6)) {
    return random.pick([
      () => `(${part()}) ${random.pick(["AND", "OR"])} (${part()})`,
      () => `NOT (${part()})`,
      () => `(${part()}) IS ${random.pick(["", "NOT"])} ${random.pick(["TRUE", "FALSE", "NULL"])}`,
      () => `(${part()}) ${random.pick(["=", "<>"])} ${random.pick(["true", "false"])}`,
    ])();
  }
  const values = {
    n: ["1", "2", "3", "'2'", "3::bigint"],
    x: ["1", "1.0", "1.5", "2.00"],
    s: ["'a'", "'b'", "'b'::varchar"],
  }[column] ?? ["true", "false"];
  const value = () => (random.chance(0.05) ? "NULL" : random.pick(values));
  const operator = random.pick(["=", "<>", "<", "<=", ">", ">="]);
  return random.pick([
    () => `${column} ${operator} ${value()}`,
    () => `${value()} ${operator} ${column}`,
    () => `${column} ${random.pick(["", "NOT"])} IN (${value()}, ${value()})`,
    () => `${column} ${operator} ${random.pick(["ANY", "ALL"])} ('{}')`,
    () => `${column} IS ${random.pick(["", "NOT"])} DISTINCT FROM ${value()}`,
    () => `${column} IS ${random.pick(["", "NOT"])} NULL`,
  ])();
}

test("no index is taken that lacks a row of the condition", async () => {
  const random = new SimRandom(1);
  let takenCount = 0;
  for (let round = 0; round < 40; round++) {
    const column = random.pick(["n", "x", "s"]);
    const predicate = randomCondition(random, column, 2);
    await indexWhere(predicate);
    for (let trial = 0; trial < 15; trial++) {
      const condition = randomCondition(random, column, 2);
      if (!(await takeIndex(condition)).includes(true)) continue;
      takenCount++;
      const lacking = `SELECT id FROM every WHERE (${condition}) AND (${predicate}) IS NOT TRUE`;
      expect(await query(lacking), lacking).toBe("id\nSELECT 0");
    }
  }
  expect(takenCount).toBeGreaterThan(50);
});
