import { beforeAll, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { SqlError } from "#base/errors.ts";
import type { Runtime } from "#runtime/ports.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { callJob } from "#sql/types/call-job.ts";
import { StoredJsonb } from "#sql/types/stored-jsonb.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { CollectingSink, SqlClient, runText } from "#testing/sql-client.ts";
import type { Session } from "./protocol.ts";

/* Calls on long values go to a thread. A node that has none makes them in one go, and shows what they have to give. */

const simulated = simRuntime(1);
let jobCount = 0;
/** Takes the place of the thread. */
let whileBusy: (() => void) | undefined;
let session: Session;
let threadless: Session;

const onThread: Runtime["onThread"] = (job, request, signal) => {
  // A long text is parsed on a thread, too.
  if (job !== callJob) return simulated.onThread(job, request, signal);
  jobCount++;
  if (whileBusy === undefined) return simulated.onThread(job, request, signal);
  return new Promise((_resolve, reject) => {
    signal.addEventListener("abort", () => reject(signal.reason as Error));
    whileBusy?.();
  });
};

async function open(runtime: Runtime): Promise<Session> {
  const opened = await (await SqlClient.open(new MemoryKv(), runtime)).connect();
  const { error } = await runText(
    opened,
    `CREATE TABLE t (id int PRIMARY KEY, k int, v text);
    INSERT INTO t VALUES (1, 1, 'ab '), (2, 1, 'a''b'), (3, 1, NULL), (4, 1, 'ä😀 ');
    CREATE TYPE mood AS ENUM ('sad', 'glad');
    CREATE DOMAIN quoted AS text CHECK (length(quote_literal(VALUE)) = 270002);
    CREATE TYPE pair AS (v quoted, n int);
    CREATE DOMAIN growing AS text CHECK (length(quote_literal(repeat(VALUE, 90000))) = 270002);
    CREATE TYPE seed AS (v growing, n int);
    CREATE DOMAIN sown AS pair CHECK (length(quote_literal(repeat((VALUE).n::text, 270000))) = 270002);
    CREATE EXTENSION citext; CREATE EXTENSION pg_trgm`,
  );
  expect(error).toBeUndefined();
  return opened;
}

beforeAll(async () => {
  session = await open({ ...simulated, onThread });
  threadless = await open({ ...simRuntime(1), onThread: () => Promise.resolve(undefined) });
});

beforeEach(() => {
  jobCount = 0;
  whileBusy = undefined;
});

/** A value of the domain `quoted`, and a text as long that is none. */
const [kept, refused] = ["ab ".repeat(90_000), "a'b".repeat(90_000)];

/** `copied` is what a COPY reads. */
async function outcomeOf(text: string, of = session, copied = ""): Promise<unknown> {
  await runText(of, "BEGIN");
  const sink = new CollectingSink(of);
  sink.copyInput = [Buffer.from(copied)];
  try {
    await of.simpleQuery(text, sink);
    return sink.results.at(-1)?.rows;
  } catch (error) {
    if (!(error instanceof SqlError)) throw error;
    const line = error.fields.where?.match(/line \d+/) ?? [];
    return [error.code, error.message, ...line].join(" ");
  } finally {
    await runText(of, "ROLLBACK");
  }
}

const long = (value = "v"): string => `repeat(${value}, 90000)`;
/** True for the rows 1 and 4. */
const holds = (value = "v"): string => `length(quote_literal(${long(value)})) = 270002`;

const withLongText = (before: string): string =>
  `CREATE TABLE u (id int PRIMARY KEY, v text); ${before}; INSERT INTO u SELECT id, ${long()} FROM t WHERE id < 3`;

test.each([
  ["a select list", `SELECT ${holds()} FROM t`],
  ["a read by primary key", `SELECT ${holds()} FROM t WHERE id = 1`],
  [
    "a read by primary key with volatile calls",
    `SELECT setseed(0); SELECT random(), ${holds()}, random() FROM t WHERE id = 1`,
  ],
  [
    "a read by primary key that ends with a volatile call",
    `SELECT setseed(0); SELECT ${holds()}, random() FROM t WHERE id = 1`,
  ],
  ["constants", `SELECT ${holds("'ab '")}, ${holds("'abcd'")}`],
  [
    "constants under a CASE",
    `SELECT CASE 2 WHEN 1 THEN ${holds("'ab '")} ELSE ${holds("'abcd'")} END`,
  ],
  [
    "constants of a long VALUES",
    `CREATE TABLE u (n int); INSERT INTO u VALUES ${"(1000000), ".repeat(1_000)}(length(quote_literal(${long("'ab '")}))); SELECT min(n) FROM u`,
  ],
  [
    "constants of a long IN",
    `SELECT id + 270001 IN (${"1000000, ".repeat(1_000)}length(quote_literal(${long("'ab '")}))) FROM t`,
  ],
  ["a filter of an index scan", `SELECT id FROM t WHERE id > 0 AND ${holds()}`],
  ["a filter of a whole table", `SELECT id FROM t WHERE k = 1 AND ${holds()}`],
  ["an aggregate over columns", `SELECT count(${holds()}), bool_and(${holds()}) FROM t`],
  ["FILTER", `SELECT sum(id) FILTER (WHERE ${holds()}) FROM t WHERE id > 0`],
  ["an ordered aggregate", `SELECT array_agg(id ORDER BY ${holds()}, id) FROM t`],
  [
    "a hash join",
    `SELECT a.id, b.id FROM t a JOIN t b ON a.id = b.id AND ${holds("least(a.v, b.v)")}`,
  ],
  [
    "a nested loop",
    `SELECT a.id, b.id FROM t a JOIN t b ON a.id > b.id + 1 AND ${holds("least(a.v, b.v)")}`,
  ],
  ["beside a subquery", `SELECT ${holds()} AND (SELECT t.id) > 1 AND ${holds("lower(v)")} FROM t`],
  ["CHECK", `CREATE TABLE u (v text CHECK (${holds()})); INSERT INTO u VALUES ('ab ') RETURNING v`],
  [
    "a generated column",
    `CREATE TABLE u (v text, g bool GENERATED ALWAYS AS (${holds()}) STORED, h text GENERATED ALWAYS AS (v || 'x') STORED);
      INSERT INTO u VALUES ('ab '); UPDATE u SET v = 'a' RETURNING *`,
  ],
  [
    "ANY of an array",
    `SELECT repeat(v, 700000) LIKE ANY ('{%c,NULL,ab%}'), repeat(v, 700000) ~ ALL ('{^a,^.b}') FROM t WHERE id < 3`,
  ],
  [
    "the test of ANY",
    `SELECT repeat(v, 700000) LIKE ANY (VALUES ('%c'), (NULL), ('ab%')) FROM t WHERE id < 3`,
  ],
  [
    "the test of a correlated ALL",
    `SELECT repeat(v, 700000) ~ ALL (SELECT '^' || v FROM t b WHERE b.id <= a.id) FROM t a WHERE id < 3`,
  ],
  [
    "the test of ANY beside volatile calls",
    `SELECT setseed(0); SELECT random() || ' ' || (repeat(v, 700000) ~ ANY (VALUES ('c'), ('b'))) || random() FROM t WHERE id < 3`,
  ],
  [
    "beside volatile calls",
    `SELECT setseed(0); SELECT random() || ' ' || (${holds()}) || random() || (${holds("v || left(random()::text, 1)")}), random() FROM t`,
  ],
  [
    "a domain",
    `CREATE DOMAIN d AS text CHECK (length(quote_literal(VALUE)) = 270002); SELECT length(${long()}::d) FROM t WHERE id < 2`,
  ],
  [
    "a domain in an array",
    `SELECT cardinality(ARRAY[NULL, ${long()}]::quoted[]) FROM t WHERE id < 2`,
  ],
  [
    "a column with arrays of a domain",
    `CREATE TABLE u (a quoted[]); INSERT INTO u VALUES ('{"${kept}"}') RETURNING cardinality(a)`,
  ],
  [
    "a domain over arrays",
    `CREATE DOMAIN d AS text[] CHECK (length(quote_literal(VALUE[1])) > 0); SELECT cardinality(ARRAY[${long()}]::d) FROM t WHERE id < 2`,
  ],
  [
    "a domain whose condition makes a long value",
    `CREATE DOMAIN d AS text CHECK (${holds("VALUE")}); CREATE TABLE u (v d); INSERT INTO u VALUES ('ab ') RETURNING v`,
  ],
  ["a domain in ROW", `SELECT (ROW(${long()}, id)::pair).n FROM t WHERE id < 2`],
  ["a domain in the literal of a row", `SELECT ('("${kept}",7)'::pair).n`],
  [
    "a domain in the literal of an inserted row",
    `CREATE TABLE u (p pair); INSERT INTO u VALUES ('("${kept}",7)'), ('(,8)') RETURNING (p).n`,
  ],
  [
    "ALTER DOMAIN",
    `CREATE DOMAIN d AS text; ${withLongText("ALTER TABLE u ALTER v TYPE d")}; ALTER DOMAIN d ADD CHECK (quote_literal(VALUE) > ''); SELECT 1`,
  ],
  [
    "the domain of a new column",
    `${withLongText("")}; ALTER TABLE u ADD w quoted DEFAULT ${long("'ab '")}; SELECT length(w) FROM u`,
  ],
  [
    "a new generated column",
    `${withLongText("")}; ALTER TABLE u ADD g int GENERATED ALWAYS AS (length(quote_literal(v))) STORED; SELECT g FROM u`,
  ],
  [
    "CREATE INDEX",
    `${withLongText("")}; CREATE INDEX ON u ((length(quote_literal(v)))); SELECT id FROM u WHERE length(quote_literal(v)) = 270002`,
  ],
  [
    "an index that makes a long value, in an INSERT",
    `CREATE TABLE u (v text); CREATE INDEX ON u (lower(v)); CREATE INDEX ON u (v) WHERE ${holds()};
      INSERT INTO u SELECT v FROM t; SELECT v FROM u WHERE v > '' AND lower(v) = 'ab '`,
  ],
  [
    "an index on a text in a document",
    `CREATE TABLE u (d jsonb); CREATE INDEX ON u ((length(quote_literal(d ->> 'v'))));
      INSERT INTO u SELECT jsonb_build_object('v', ${long()}) FROM t RETURNING 1`,
  ],
  [
    "a new index that makes a long value",
    `CREATE INDEX ON t ((${holds()})); SELECT count(*) FROM t`,
  ],
  [
    "a domain over a number whose condition makes a long value",
    `CREATE DOMAIN d AS int CHECK (${holds("lpad(VALUE::text, 3)")}); SELECT id::d FROM t`,
  ],
  ["EXPLAIN", `EXPLAIN SELECT id FROM t WHERE ${holds("'abcd'")}`],
  ["DECLARE", `DECLARE c CURSOR FOR SELECT ${holds("'ab '")}; FETCH c`],
  ["CREATE TABLE AS", `CREATE TABLE u AS SELECT ${holds("'ab '")} AS b; TABLE u`],
  ["FROM", `SELECT count(*), max(w) FROM t, string_to_table(${long()}, repeat(v, 40)) w`],
  ...[
    "gcd(7 ^ 3000::numeric, 11 ^ 3000::numeric + k)",
    "lcm(1e3000 + k, 1e2900 - 7)",
    "sqrt(1e20000 + k)",
    "power(1.0001, 100000000 * k)",
    "1.0001 ^ 100000000",
    "exp(5000.0 * k)",
    "ln(1e-900 + k)",
    "log(1e-900 + k, 3)",
    "length(~k::bit(3000000))",
  ].map((call): [string, string] => [call, `SELECT ${call} FROM t WHERE id = 1`]),
])("a long call goes to a thread, and a cancel ends it: %s", async (_, text) => {
  whileBusy = () => session.cancel(new SqlError("query_canceled", "canceled"));
  expect(await outcomeOf(text)).toBe("57014 canceled");
  whileBusy = undefined;
  const outcome = await outcomeOf(text);
  expect(outcome).toBeInstanceOf(Array);
  expect(outcome).toEqual(await outcomeOf(text, threadless));
});

test.each([
  [
    "WHERE",
    "CREATE TABLE u (v text); COPY u FROM STDIN WHERE length(quote_literal(v)) = 270002; SELECT left(v, 2) FROM u",
    `${refused}\n${kept}\nx\n`,
    [["ab"]],
  ],
  [
    "a WHERE that fails",
    "CREATE TABLE u (v text); COPY u FROM STDIN WHERE 1 / (length(quote_literal(v)) - 270002) = 0",
    `${refused}\n${kept}\n`,
    "22012 division by zero line 2",
  ],
  [
    "a domain in a row",
    "CREATE TABLE u (p pair); COPY u FROM STDIN",
    `("${kept}",1)\n("${refused}",2)\n`,
    '23514 value for domain quoted violates check constraint "quoted_check" line 2',
  ],
])("a long call of COPY goes to a thread, and a cancel ends it: %s", async (_, text, data, end) => {
  expect(await outcomeOf(text, session, data)).toEqual(end);
  whileBusy = () => session.cancel(new SqlError("query_canceled", "canceled"));
  expect(await outcomeOf(text, session, data)).toMatch(/^57014 canceled/);
});

test.each([
  ["a cast", (field: string) => `('("' || ${field} || '",1)')::pair`],
  ["an array of rows", (field: string) => `('{"(' || ${field} || ',1)"}')::pair[]`],
  ["JSON", (field: string) => `json_populate_record(NULL::pair, json_build_object('v', ${field}))`],
])("the domains in a row that is read on the event loop get a thread: %s", async (_, read) => {
  const text = (id: number) => `SELECT num_nulls(${read(long())}) FROM t WHERE id = ${id}`;
  const jobsFor = async (statement: string, outcome: unknown): Promise<number> => {
    jobCount = 0;
    expect(await outcomeOf(statement)).toEqual(outcome);
    return jobCount;
  };
  const unchecked = `ALTER DOMAIN quoted DROP CONSTRAINT quoted_check; ${text(1)}`;
  expect(await jobsFor(text(1), [["0"]])).toBe((await jobsFor(unchecked, [["0"]])) + 1);
  expect(await outcomeOf(text(2))).toMatch(/^23514/);
});

const member = (field: string): string => `json_build_object('v', ${field}, 'n', 1)`;

test.each([
  ["a literal", (field: string) => `SELECT '("${field}",1)'::seed`],
  ["the literal of an array", (field: string) => `SELECT '{"(${field},1)"}'::seed[]`],
  ["a cast of a constant", (field: string) => `SELECT '("${field}",1)'::text::seed`],
  [
    "a cast of a column",
    (field: string) => `SELECT ('("${field}",' || id || ')')::seed FROM t WHERE id < 2`,
  ],
  [
    "a view",
    (field: string) => `CREATE VIEW w AS SELECT '("${field}",1)'::text::seed AS s; TABLE w`,
  ],
  [
    "a default",
    (field: string) =>
      `CREATE TABLE u (s seed DEFAULT '("${field}",1)'); INSERT INTO u DEFAULT VALUES RETURNING s`,
  ],
  [
    "a record",
    (field: string) => `SELECT json_populate_record(NULL::seed, ${member(`'${field}'`)})`,
  ],
  [
    "defined columns",
    (field: string) => `SELECT * FROM json_to_record(${member(`'${field}'`)}) AS r (v growing)`,
  ],
  [
    "a set of records",
    (field: string) =>
      `SELECT * FROM json_populate_recordset(NULL::seed, json_build_array(${member("'ab '")}, ${member(`'${field}'`)}))`,
  ],
  [
    "a domain over whole rows",
    (field: string) =>
      `SELECT jsonb_populate_record(NULL::sown, '{"n": ${field === "ab " ? 1 : 10}}')`,
  ],
])("a domain that makes a long value of a short field gets a thread: %s", async (_, text) => {
  whileBusy = () => session.cancel(new SqlError("query_canceled", "canceled"));
  expect(await outcomeOf(text("ab "))).toBe("57014 canceled");
  whileBusy = undefined;
  expect(await outcomeOf(text("ab "))).toBeInstanceOf(Array);
  expect(await outcomeOf(text("ab "))).toEqual(await outcomeOf(text("ab "), threadless));
  expect(await outcomeOf(text("abcd"))).toMatch(/^23514/);
});

test.each([
  [0, "pair", "quoted", kept, refused],
  [1, "pair", "quoted", kept, refused],
  [0, "seed", "growing", "ab ", "abcd"],
  [1, "seed", "growing", "ab ", "abcd"],
] as const)(
  "the domains in a parameter's row get a thread: format %i, %s",
  async (...[format, type, domain, good, bad]) => {
    const { results } = await runText(session, `SELECT '${domain}'::regtype::oid`);
    const int = (value: number) => Buffer.from(Int32Array.of(value).buffer).swap32();
    const oid = Number(results[0]?.rows[0]?.[0]);
    const bind = async (field: string): Promise<void> => {
      const binary = [int(2), int(oid), int(field.length), Buffer.from(field), int(23), int(-1)];
      const parameters = [format === 0 ? Buffer.from(`("${field}",)`) : Buffer.concat(binary)];
      await session.parse("", `SELECT $1::${type}`, []);
      try {
        await session.bind({ portal: "", statement: "", parameterFormats: [format], parameters });
      } finally {
        await session.sync();
      }
    };
    await bind(good);
    expect(jobCount).toBe(1);
    await expect(bind(bad)).rejects.toThrow(`${domain}_check`);
  },
);

test("a long field that its domain refuses is reported before a later one that cannot be read", async () => {
  const text = (field: string) => `SELECT $$("${field}",x)$$::pair`;
  expect(await outcomeOf(text(refused))).toMatch(/^23514/);
  expect(await outcomeOf(text(kept))).toMatch(/^22P02/);
});

test("each element of an array has the results of its own calls", async () => {
  const text = `SELECT cardinality(array_agg(${long()} ORDER BY id)::quoted[]) FROM t WHERE id < 3`;
  expect(await outcomeOf(text)).toMatch(/^23514/);
  expect(jobCount).toBe(2);
});

const document = `('[' || repeat('{"a":1.50,"b":null},', 6000) || id || ']')`;

test.each([
  `repeat(v, 700000) ILIKE '%B A%'`,
  `md5(string_to_array(${long()}, ' ')::text)`,
  `md5(like_escape(convert_to(${long()}, 'UTF8'), '#'))`,
  `md5(replace(repeat('a', 300000 + id), 'aa', v))`,
  `md5(translate(${long()}::citext, 'A', 'x'))`,
  `md5(to_json(${long()})::text)`,
  `md5(jsonb_strip_nulls(${document}::jsonb)::text)`,
  `md5(array_fill(date '2020-01-02' + id, '{70000}')::text[]::text)`,
  `md5(('{' || repeat('1.0,', 70000) || id || '}')::numeric[]::text)`,
  `(array_fill(id / 3.0, '{70000}')::numeric(9, 2)[])[70000]`,
  `(array_fill(v::varchar, '{70000}')::varchar(1)[])[70000]`,
  // The catalog is not there, so the thread gives this one back.
  `md5(array_to_json(array_fill('glad'::mood, ARRAY[70000 + id]), true)::text)`,
  `${long()}::int`,
  `repeat(v, 700000) ~ '('`,
  // These texts are not long, but their patterns take many steps.
  String.raw`repeat(v, 500) ~ '(\w+) .*\1c'`,
  `regexp_count(repeat(v, 20000), '.')`,
  `regexp_split_to_table(repeat(v, 40000), ' ')`,
])("a thread gives the same result or error: %s", async (value) => {
  const text = `SET LOCAL DateStyle = German; SELECT ${value} FROM t WHERE id < 2`;
  expect(await outcomeOf(text)).toEqual(await outcomeOf(text, threadless));
  expect(jobCount).toBeGreaterThan(0);
});

test("functions of usual numerics need no thread", async () => {
  const text =
    "SELECT 1.05 ^ (360 * k), sqrt(1e70 * k), ln(k / 3.0), exp(700.0 * k), gcd(1e30, k * 6.0) FROM t";
  expect(await outcomeOf(text)).toHaveLength(4);
  expect(jobCount).toBe(0);
});

test.each([
  ["%", "similarity_threshold"],
  ["%>", "word_similarity_threshold"],
])("%s has the session's %s on a thread", async (operator, setting) => {
  const answers = vi.spyOn(callJob, "run");
  onTestFinished(() => answers.mockRestore());
  const text = (threshold: number) =>
    `SET LOCAL pg_trgm.${setting} = ${threshold}; SELECT repeat(v, 20000) ${operator} 'abc' FROM t WHERE id < 2`;
  expect(await outcomeOf(text(0.1))).toEqual([["t"]]);
  expect(await outcomeOf(text(0.9))).toEqual([["f"]]);
  expect(answers.mock.results).toMatchObject([
    { value: { kind: "value" } },
    { value: { kind: "value" } },
  ]);
});

test("the items of a long array are not cut on a thread unless the cast says so", async () => {
  const text = `CREATE TABLE u (a varchar(1)[]); INSERT INTO u SELECT array_fill(v::varchar, '{70000}') FROM t WHERE id < 2`;
  expect(await outcomeOf(text)).toBe("22001 value too long for type character varying(1)");
  expect(jobCount).toBe(1);
});

test("each call is made once, however often its expression is begun anew", async () => {
  const nested = (value: string) => `length(quote_ident(quote_literal(${long(value)}) || 'x'))`;
  const sum = (value: string) => `SELECT ${nested(value)} + ${nested(`${value} || 'y'`)}`;
  expect(await outcomeOf(`${sum("v")} FROM t WHERE id < 2`)).toEqual([["630010"]]);
  expect(await outcomeOf(sum("'ab '"))).toEqual([["630010"]]);
  expect(jobCount).toBe(8);
});

test("a constant that fails on a thread matters only where it is needed", async () => {
  const text = (condition: string) =>
    `SELECT CASE WHEN ${condition} THEN ${long("'ab '")}::text::int ELSE 7 END`;
  expect(await outcomeOf(text("false"))).toEqual([["7"]]);
  expect(await outcomeOf(text("true"))).toMatch(/^22P02/);
});

test("the entries of a row with a long text come and go with it", async () => {
  const index = "CREATE UNIQUE INDEX ON u ((length(quote_literal(v)))) WHERE quote_ident(v) > ''";
  const again = `INSERT INTO u VALUES (5, ${long("'xyz'")}) RETURNING id`;
  expect(await outcomeOf(`${withLongText(index)}; ${again}`)).toMatch(/^23505/);
  expect(await outcomeOf(`${withLongText(index)}; DELETE FROM u WHERE id = 1; ${again}`)).toEqual([
    ["5"],
  ]);
  expect(await outcomeOf(withLongText("CREATE INDEX ON u ((v::int))"))).toMatch(/^22P02/);
  expect(jobCount).toBeGreaterThanOrEqual(15);
});

test("the message for a duplicate key of a bulk insert makes its long calls on a thread", async () => {
  await runText(
    session,
    `CREATE TABLE loaded (id int PRIMARY KEY, n int);
    CREATE UNIQUE INDEX ON loaded ((id - length(quote_literal(repeat('a', n))))) WHERE n > 0`,
  );
  onTestFinished(async () => {
    await runText(session, "DROP TABLE loaded");
  });
  const { error } = await runText(
    session,
    `INSERT INTO loaded SELECT g, CASE WHEN g > 69998 THEN 200000 + g END FROM generate_series(1, 70000) g`,
  );
  expect(error?.fields.detail).toMatch(/=\(-200002\) already exists/);
  expect(jobCount).toBe(3);
});

test("a long text that a column's domain does not have is refused", async () => {
  const table = `CREATE DOMAIN d AS text CHECK (length(quote_literal(VALUE)) = 270002); CREATE TABLE u (v d)`;
  const insert = (id: number) =>
    `${table}; INSERT INTO u SELECT ${long()} FROM t WHERE id = ${id} RETURNING 1`;
  expect(await outcomeOf(insert(1))).toEqual([["1"]]);
  expect(await outcomeOf(insert(2))).toBe(
    '23514 value for domain d violates check constraint "d_check"',
  );
  expect(jobCount).toBeGreaterThanOrEqual(2);
});

test("a long call on a parameter is left to the run, though it would choose a plan", async () => {
  const prepare =
    "PREPARE p (text) AS SELECT id FROM t WHERE length(quote_literal($1)) = 270002 OR id = 1";
  expect(await outcomeOf(`${prepare}; EXECUTE p (${long("'ab '")})`)).toHaveLength(4);
  expect(jobCount).toBeGreaterThan(0);
});

test.each(["SELECT k FROM t WHERE id = $", "UPDATE t SET k = 1 WHERE id = $ RETURNING k"])(
  "a long call that gives the primary key goes to a thread: %s",
  async (text) => {
    const statement = text.replace("$", () => "length(quote_literal($1)) - 270001");
    const prepare = `DEALLOCATE ALL; PREPARE p (text) AS ${statement}`;
    expect(await outcomeOf(`${prepare}; EXECUTE p ('${kept}')`)).toEqual([["1"]]);
    expect(jobCount).toBe(1);
  },
);

test("a volatile call before a long one is made once in a read by primary key", async () => {
  const text = (value: string) =>
    `SELECT setseed(0); SELECT random(), length(quote_literal(${value})) > 0 FROM t WHERE id = 1`;
  expect(await outcomeOf(text(long()))).toEqual(await outcomeOf(text("v")));
});

test("ANY of an array has its nulls where a long value takes it in steps", async () => {
  const tests = [
    "LIKE ANY ('{%c,NULL}')",
    "LIKE ANY ('{NULL,ab%}')",
    "LIKE ALL ('{ab%,NULL}')",
    "LIKE ALL ('{}')",
    "LIKE ANY (NULL)",
  ];
  const text = `SELECT ${tests.map((one) => `repeat(v, 700000) ${one}`).join()} FROM t WHERE id < 2`;
  expect(await outcomeOf(text)).toEqual([[null, "t", null, "t", null]]);
});

test("texts of one shape get no shared plan that would make their long calls in one go", async () => {
  for (let id = 1; id <= 4; id++) {
    jobCount = 0;
    await runText(session, `SELECT ${holds("'ab '")} FROM t WHERE id = ${id}`);
    expect(jobCount).toBeGreaterThan(0);
  }
});

test("texts of one shape each have a thread for the domain of a literal's field", async () => {
  for (let id = 1; id <= 4; id++) {
    jobCount = 0;
    await runText(session, `SELECT num_nulls('("ab ",1)'::seed) FROM t WHERE id = ${id}`);
    expect(jobCount).toBe(1);
  }
});

test("the test of ANY has a result of its own for each row", async () => {
  const text = `SELECT repeat(v, 1000) ~ ANY (SELECT unnest('{x,y,b}'::text[])) AND v ~ 'a' FROM t WHERE id < 2`;
  expect(await outcomeOf(text)).toEqual([["t"]]);
});

test("ANY and ALL of a subquery have their nulls where the test is long", async () => {
  const tests = [
    "ANY (VALUES (NULL), ('%c'))",
    "ANY (VALUES ('%c'), (NULL), ('ab%'))",
    "ANY (VALUES ('%c'), ('%d'))",
    "ALL (VALUES ('ab%'), (NULL))",
    "ALL (VALUES ('ab%'), ('%c'))",
    "ALL (VALUES ('ab%'), ('a%'))",
  ];
  const text = `SELECT ${tests.map((one) => `repeat(v, 700000) LIKE ${one}`).join()} FROM t WHERE id < 2`;
  expect(await outcomeOf(text)).toEqual([[null, "t", "f", null, "f", "t"]]);
  expect(jobCount).toBe(10);
});

test("calls that are quick stay on the event loop", async () => {
  await outcomeOf(
    `SELECT quote_literal(v), ${long()} ~ 'b a', ${long()} LIKE '%c%', length(repeat(v, 1000000)) FROM t`,
  );
  expect(jobCount).toBe(0);
});

test("texts and bytes of megabytes reach a thread whole, and stay whole for the caller", async () => {
  const text = `WITH w AS MATERIALIZED (SELECT chr(65279) || repeat('ä😀', 200000 * id) AS v FROM t WHERE id = 4),
      b AS MATERIALIZED (SELECT v, convert_to(v, 'UTF8') AS bytes FROM w)
    SELECT md5(quote_literal(v)), md5(encode(bytes, 'hex')), md5(bytes), md5(v) FROM b`;
  const outcome = await outcomeOf(text);
  expect([outcome, jobCount]).toEqual([await outcomeOf(text, threadless), 3]);
  expect(outcome).toHaveLength(1);
});

test.each([
  ["SELECT jsonb_array_length(j -> 'a'), j #>> '{a,-1,n}', j ? 'a' FROM d", "12000,12000,t", 0],
  ["SELECT jsonb_set(j, '{a,0,n}', '7') #> '{a,0,n}' FROM d WHERE id = 1", "7", 1],
  [`SELECT j -> 'a' @> '[{"n": 9}]', (j -> 'a') - 0 -> 0 -> 'n' FROM d`, "t,2", 2],
  [`SELECT j @> '{"a": [{"n": 9}]}' FROM d`, "t", 1],
  ["SELECT left(j ->> 'a', 9), right(j #>> '{a}', 4) FROM d WHERE id = 1", '[{"n": 1,,h"}]', 1],
  ["SELECT count(*) FROM d, jsonb_array_elements(j -> 'a')", "12000", 1],
  ["SELECT count(*) FROM d WHERE jsonb_path_exists(j, '$.a[5]')", "1", 1],
  [`UPDATE d SET j = j || '{"b": 2}' RETURNING j -> 'b'`, "2", 1],
])("a long stored document is decoded in steps, or not at all: %s", async (text, row, count) => {
  await runText(
    session,
    `CREATE TABLE IF NOT EXISTS d (id int PRIMARY KEY, j jsonb);
    INSERT INTO d SELECT 1, jsonb_build_object('a', jsonb_agg(jsonb_build_object('n', g, 'name', 'a row of some length')))
    FROM generate_series(1, 12000) g ON CONFLICT DO NOTHING`,
  );
  const { prototype } = StoredJsonb;
  const inSteps = vi.spyOn(prototype, "valueInSteps");
  // oxlint-disable-next-line typescript/unbound-method -- It is called with its object below.
  const decode = Object.getOwnPropertyDescriptor(prototype, "value")?.get;
  const inOneGo = vi.spyOn(prototype, "value", "get");
  let longCount = 0;
  inOneGo.mockImplementation(function (this: StoredJsonb) {
    const isLong = this.isLongToDecode;
    const value = decode?.call(this) as StoredJsonb["value"];
    if (isLong) longCount++;
    return value;
  });
  onTestFinished(() => void vi.restoreAllMocks());
  expect(String(await outcomeOf(text))).toBe(row);
  expect([inSteps.mock.calls.length, longCount]).toEqual([count, 0]);
});

test.each([
  ["SELECT ('int' || repeat('[]', 20000))::regtype", "42704"],
  ["SELECT repeat('a.', 40000)::regclass", "42602"],
  ["SELECT set_config('DateStyle', repeat('iso,', 70000) || 'iso', true)", "22023"],
])("a text is refused for its length where it would be read in one go: %s", async (text, code) => {
  expect(String(await outcomeOf(text)).slice(0, 5)).toBe(code);
});
