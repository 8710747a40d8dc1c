import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { SqlError } from "#base/errors.ts";
import { SimClock } from "#runtime/sim/sim-clock.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import type { Datum } from "#sql/types/datum.ts";
import { byteFunctions } from "#sql/types/functions-bytes.ts";
import { patternOperators } from "#sql/types/functions-pattern.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { CollectingSink, SqlClient, runText } from "#testing/sql-client.ts";
import type { Session } from "./protocol.ts";

/*
 * Wherever an expression may stand, others get their turn between its evaluations. Here only md5 and ~ take time: 5 ms
 * for a text that begins with "slow".
 */

class WorkClock extends SimClock {
  #nowMs = 0;
  #callsInTurn = 0;
  calls = 0;
  callsInTurnMax = 0;
  /** How much later each look at the clock finds it. */
  lookMs = 0;
  onTurn: (() => void) | undefined;

  work(): void {
    this.#nowMs += 5;
    this.calls++;
    this.callsInTurnMax = Math.max(this.callsInTurnMax, ++this.#callsInTurn);
  }

  restart(): void {
    this.calls = this.#callsInTurn = this.callsInTurnMax = 0;
    this.onTurn = undefined;
  }

  override monotonicMs(): number {
    return (this.#nowMs += this.lookMs);
  }

  override yield(): Promise<void> {
    this.#callsInTurn = 0;
    this.onTurn?.();
    return Promise.resolve();
  }
}

const clock = new WorkClock();
const rowCount = 60;
let session: Session;

async function run(text: string): Promise<unknown> {
  const { error, results } = await runText(session, text);
  if (error !== undefined) throw error;
  return results.at(-1)?.rows;
}

beforeAll(async () => {
  const md5 = (value: Datum): Datum => {
    if (typeof value === "string" && value.startsWith("slow")) clock.work();
    return typeof value === "string" ? value.slice(0, 32) : null;
  };
  const fn = byteFunctions.find(({ name }) => name === "md5") as unknown as {
    unary: typeof md5;
    evaluate: (args: readonly Datum[]) => Datum;
  };
  vi.spyOn(fn, "unary").mockImplementation(md5);
  vi.spyOn(fn, "evaluate").mockImplementation(([value = null]) => md5(value));
  const matches = patternOperators.find(({ name }) => name === "~") as unknown as {
    binary: (text: Datum, pattern: Datum) => Datum;
  };
  vi.spyOn(matches, "binary").mockImplementation((text, pattern) => md5(pattern) === text);
  session = await (await SqlClient.open(new MemoryKv(), simRuntime(1, { clock }), 1)).connect();
  await run(`
    CREATE TABLE t (id int PRIMARY KEY, k int, v text);
    INSERT INTO t SELECT g, 1, 'slow' || g FROM generate_series(1, ${rowCount}) g;
    CREATE TABLE one AS SELECT 1 AS k, 'x' AS v;
    CREATE DOMAIN checked AS text CHECK (md5(VALUE) <> '')`);
});

afterAll(() => {
  vi.restoreAllMocks();
});

const list = (item: (at: number) => string, separator = ","): string =>
  Array.from({ length: rowCount }, (_, at) => item(at)).join(separator);
const empty = (more: string): string => `CREATE TABLE u (id int PRIMARY KEY, v text ${more})`;
const fill = "INSERT INTO u SELECT id, v FROM t";
const filled = (more = ""): string => `${empty(more)}; ${fill}`;
const indexed = `${filled()}; CREATE INDEX ON u (md5(v))`;
const children = `CREATE TABLE p (k int PRIMARY KEY); INSERT INTO p VALUES (1);
  ${filled(", k int DEFAULT 1 REFERENCES p ON UPDATE CASCADE ON DELETE CASCADE")};
  CREATE INDEX ON u (md5(v))`;
/** Rows that make a VALUES long. */
const filler = `('${"x".repeat(150)}'), ('')`;
const copied = list((at) => `${at}\tslow${at}\n`, "");

/** A name, the statement, and what comes before it. */
const places: readonly (readonly [string, string] | readonly [string, string, string])[] = [
  ["a select list", "SELECT md5(v) FROM t"],
  ["the columns of one row", `SELECT ${list((at) => `md5(v || ${at})`)} FROM t WHERE id < 2`],
  ["a filter of an index scan", "SELECT id FROM t WHERE id > 0 AND md5(v) = ''"],
  ["a filter of a column scan", "SELECT id FROM t WHERE md5(v) = ''"],
  ["a filter of two columns", "SELECT count(*) FROM t WHERE k = 1 AND md5(v || id) = '' AND k < 2"],
  ["a nested loop", "SELECT 1 FROM one LEFT JOIN t ON md5(t.v || one.v) = ''"],
  ["a nested loop, turned", "SELECT 1 FROM t LEFT JOIN one ON md5(t.v || one.v) = ''"],
  ["hash keys", "SELECT 1 FROM t a JOIN t b ON md5(a.v) = md5(b.v)"],
  ["a hash join", "SELECT 1 FROM t JOIN one ON t.k = one.k AND md5(t.v || one.v) = ''"],
  [
    "a lookup join",
    "SELECT id FROM generate_series(1, 60) g LEFT JOIN t ON id = g AND md5(v || g) = ''",
  ],
  [
    "a lookup's key",
    "SELECT id FROM generate_series(1, 60) g LEFT JOIN t ON id = length(md5('slow' || g))",
  ],
  [
    "a lookup's filter",
    "SELECT id FROM generate_series(1, 60) g LEFT JOIN t ON id = g AND md5(v) = ''",
  ],
  [
    "a lateral join",
    "SELECT 1 FROM one LEFT JOIN LATERAL (SELECT v FROM t WHERE k = one.k OFFSET 0) s ON md5(s.v || one.v) = ''",
  ],
  ["aggregates over columns", "SELECT max(md5(v)) FROM t"],
  ["FILTER over columns", "SELECT count(*) FILTER (WHERE md5(v) = '') FROM t"],
  ["aggregates over rows", "SELECT max(md5(v)) FROM t WHERE id > 0"],
  ["ordered aggregates", "SELECT array_agg(id ORDER BY md5(v)) FROM t"],
  ["direct arguments", "SELECT rank(md5(v)) WITHIN GROUP (ORDER BY v) FROM t GROUP BY v"],
  ["group keys", "SELECT count(*) FROM t GROUP BY md5(v)"],
  ["sort keys", "SELECT id FROM t ORDER BY md5(v)"],
  ["ties", "SELECT id FROM t ORDER BY left(md5(v), 1) FETCH FIRST 1 ROW WITH TIES"],
  ["window keys", "SELECT rank() OVER (PARTITION BY md5(v) ORDER BY md5(v)) FROM t"],
  ["window arguments", "SELECT max(md5(v)) OVER (PARTITION BY id) FROM t"],
  ["a window's FILTER", "SELECT count(*) FILTER (WHERE md5(v) = '') OVER () FROM t"],
  ["set-returning functions", "SELECT generate_series(1, length(md5(v))) FROM t"],
  ["VALUES", `VALUES ${list(() => "(md5('slow' || random()))")}`],
  ["a long VALUES", `VALUES ${list(() => filler.concat(", (md5('slow' || random()))"))}`],
  ["constants", `VALUES ${list((at) => `(md5('slow${at}'))`)}`],
  [
    "constants of one large expression",
    `SELECT id FROM t WHERE ${list((at) => `(v = md5('slow${at}') AND k = ${at})`, " OR ")}`,
  ],
  [
    "constants of a long VALUES",
    `INSERT INTO u (v) VALUES ${list((at) => filler.concat(`, (md5('slow${at}'))`))}`,
    "CREATE TABLE u (v text)",
  ],
  ["correlated subqueries", "SELECT (SELECT md5(t.v)) FROM t"],
  ["the rows of IN", "SELECT 'x' IN (SELECT md5(v) FROM t)"],
  ["the test of ANY", "SELECT 'x' ~ ANY (SELECT v FROM t)"],
  ["the test of ANY beside a volatile call", "SELECT random()::text ~ ANY (SELECT v FROM t)"],
  ["the test of a correlated ANY", "SELECT v ~ ANY (SELECT v FROM t WHERE k = one.k) FROM one"],
  [
    "subqueries of one expression",
    `SELECT ${list((at) => `(SELECT md5(v || ${at}) FROM t WHERE id = 1)`, "||")}`,
  ],
  [
    "a recursive query",
    "WITH RECURSIVE r (n, v) AS (SELECT 1, 'slow' UNION ALL SELECT n + 1, md5(v) FROM r WHERE n < 60) TABLE r",
  ],
  ["SET", "UPDATE u SET v = md5(v)", filled()],
  ["RETURNING", "DELETE FROM u RETURNING md5(v)", filled()],
  ["ON CONFLICT's SET", `${fill} ON CONFLICT (id) DO UPDATE SET v = md5(u.v)`, filled()],
  [
    "ON CONFLICT's WHERE",
    `${fill} ON CONFLICT (id) DO UPDATE SET v = '' WHERE md5(u.v) = ''`,
    filled(),
  ],
  ["defaults", fill, empty(", d text DEFAULT md5('slow' || random())")],
  ["generated columns", fill, empty(", g text GENERATED ALWAYS AS (md5(v)) STORED")],
  ["CHECK", fill, empty("CHECK (md5(v) <> '')")],
  ["domains of columns", fill, "CREATE TABLE u (id int, v checked)"],
  ["casts to domains", "SELECT count(v::checked) FROM t"],
  [
    "the elements of an array of a domain",
    "SELECT cardinality(array_agg(rpad(v, 20000))::checked[]) FROM t",
  ],
  ["entries of new rows", fill, `${empty("")}; CREATE INDEX ON u (md5(v))`],
  ["partial indexes", fill, `${empty("")}; CREATE INDEX ON u (id) WHERE md5(v) = ''`],
  ["entries of changed rows", "UPDATE u SET id = -id", indexed],
  ["entries of deleted rows", "DELETE FROM u", indexed],
  ["ON UPDATE CASCADE", "UPDATE p SET k = 2", children],
  ["ON DELETE CASCADE", "DELETE FROM p", children],
  ["COPY", "COPY u FROM STDIN", empty("CHECK (md5(v) <> '')")],
  ["COPY into domains", "COPY u FROM STDIN", "CREATE TABLE u (id int, v checked)"],
  ["COPY's WHERE", "COPY u FROM STDIN WHERE md5(v) = ''", empty("")],
  ["CREATE INDEX", "CREATE INDEX ON u (md5(v))", filled()],
  ["CREATE of a partial index", "CREATE INDEX ON u (id) WHERE md5(v) = ''", filled()],
  ["ADD CHECK", "ALTER TABLE u ADD CHECK (md5(v) <> '')", filled()],
  ["ADD of a default", "ALTER TABLE u ADD d text DEFAULT md5('slow' || random())", filled()],
  [
    "ADD of a generated column",
    "ALTER TABLE u ADD g text GENERATED ALWAYS AS (md5(v)) STORED",
    filled(),
  ],
  ["USING", "ALTER TABLE u ALTER v TYPE varchar(40) USING md5(v)", filled()],
  [
    "ALTER DOMAIN",
    "ALTER DOMAIN d ADD CHECK (md5(VALUE) <> '')",
    `CREATE DOMAIN d AS text; CREATE TABLE u (id int, v d); ${fill}`,
  ],
];

/** Runs it in a transaction that is rolled back. `onTurn` is called whenever others have theirs. */
async function attempt(text: string, before = "", onTurn?: () => void): Promise<void> {
  await run(`BEGIN; ${before}`);
  const sink = new CollectingSink(session);
  sink.copyInput = [Buffer.from(copied)];
  clock.restart();
  clock.onTurn = onTurn;
  try {
    await session.simpleQuery(text, sink);
  } finally {
    clock.onTurn = undefined;
    await run("ROLLBACK");
  }
}

test.each(places.map(([name, text, before = ""]) => [name, text, before]))(
  "%s",
  async (_, text, before) => {
    await attempt(text, before);
    expect(clock.calls).toBeGreaterThanOrEqual(rowCount - 1);
    expect(clock.callsInTurnMax).toBeLessThanOrEqual(5);

    const cancel = (): void => {
      if (clock.calls > 0) session.cancel(new SqlError("query_canceled", "canceled"));
    };
    // Another text, so that no plan is found that has its constants computed already.
    await expect(attempt(`/**/${text.replace(" ", "  ")}`, before, cancel)).rejects.toThrow(
      "canceled",
    );
    expect(clock.calls).toBeLessThanOrEqual(5);
  },
);

test("a long value is noticed at once, however quick the rows before it were", async () => {
  const value = "CASE WHEN g < 500 THEN 'quick' ELSE rpad('slow', 20000) END";
  await attempt(`SELECT max(md5(${value})) FROM generate_series(1, 560) g`);
  expect(clock.callsInTurnMax).toBe(1);
});

test("of costly calls on short values that come after quick ones, sixteen at most are made in one go", async () => {
  const value = "CASE WHEN g % 200 < 150 THEN 'quick' ELSE 'slow' END";
  await attempt(`SELECT max(md5(${value})) FROM generate_series(1, 600) g`);
  expect(clock.callsInTurnMax).toBeLessThanOrEqual(16);
});

test.each([
  ["a filter", (heavy: string) => `SELECT count(*) FROM t WHERE ${heavy}`],
  ["an aggregate", (heavy: string) => `SELECT bool_or(${heavy}) FROM t`],
])(
  "others may have their turn after each row of %s with thousands of quick calls",
  async (_, of) => {
    const anyOf = (count: number) =>
      of(Array.from({ length: count }, (_each, at) => `id + ${at} < k`).join(" OR "));
    const [, turns] = await withTurns(anyOf(300), "");
    const [, planningTurns] = await withTurns(anyOf(301), "DELETE FROM t");
    expect(turns - planningTurns).toBeGreaterThanOrEqual(rowCount - 10);
  },
);

test("pauses show in no result", async () => {
  const some = "md5(v) < 'slow3'";
  expect(await run(`SELECT count(*), sum(id) FROM t WHERE k = 1 AND ${some} AND id > 1`)).toEqual([
    ["21", "392"],
  ]);
  expect(await run(`SELECT count(md5(v)) FILTER (WHERE ${some}), min(md5(v)) FROM t`)).toEqual([
    ["22", "slow1"],
  ]);
  expect(
    await run("SELECT count(*) FROM t a WHERE v ~ ALL (SELECT v FROM t WHERE id = 7)"),
  ).toEqual([["1"]]);
  expect(
    await run("SELECT count(*) FROM t a WHERE v ~ ANY (SELECT v FROM t WHERE id > 50)"),
  ).toEqual([["10"]]);
  const drawn = async (pattern: string): Promise<unknown> =>
    run(`SELECT setseed(0); SELECT random() + (v ~ ANY (SELECT ${pattern} FROM t))::int FROM one`);
  expect(await drawn("v")).toEqual(await drawn("'quick'::text"));
});

/** The first value, and how many turns others get if all work takes long. */
async function withTurns(text: string, before: string): Promise<readonly [unknown, number]> {
  await run(`BEGIN; ${before}`);
  let turns = 0;
  clock.lookMs = 2;
  clock.onTurn = () => turns++;
  try {
    const { error, results } = await runText(session, text);
    return [error?.code ?? results.at(-1)?.rows[0]?.[0], turns];
  } finally {
    clock.lookMs = 0;
    clock.restart();
    await run("ROLLBACK");
  }
}

const withWords = (count: number): string =>
  `${empty("")}; INSERT INTO u VALUES (1, repeat('ab ', ${count}))`;
/** Ten pieces. */
const long = withWords(110_000);

test.each([
  ["SELECT length(upper(v)) FROM u WHERE id = 1", "330000"],
  ["SELECT left(replace(upper(v), 'B ', '') || (SELECT u.id), 3) FROM u", "AAA"],
  ["SELECT id FROM u WHERE id > 0 AND upper(v) LIKE 'AB%'", "1"],
  ["UPDATE u SET v = upper(v) RETURNING left(v, 2)", "AB"],
  ["SELECT CASE upper(v) WHEN 'x' THEN 1 ELSE 1 / (id - 1) END FROM u", "22012"],
  [
    "SELECT length(('[' || repeat('12345678901234,', length(v) / 15) || '1]')::jsonb::text) FROM u",
    "352003",
  ],
])("a call on a long value goes in steps: %s", async (text, expected) => {
  // The first time, a statement may be planned twice, to read statistics.
  await withTurns(text, withWords(1));
  const [, turnsForShort] = await withTurns(text, withWords(1));
  const [value, turns] = await withTurns(text, long);
  expect(value).toBe(expected);
  expect(turns - turnsForShort).toBeGreaterThanOrEqual(10);
});

test.each([
  ["a column", "v"],
  ["constants", "repeat('ab ', 40000)"],
])("others have turns between the calls of one expression on %s", async (_, value) => {
  const sum = (name: string) =>
    `SELECT ${list((at) => `${name}(${value} || ${at})`, "||")} = '' FROM u`;
  const [, turnsForQuick] = await withTurns(
    sum("ascii").replaceAll("||ascii", "::text||ascii"),
    withWords(40_000),
  );
  const [, turns] = await withTurns(sum("md5"), withWords(40_000));
  expect(turns - turnsForQuick).toBeGreaterThanOrEqual(rowCount / 4);
});

test("EXPLAIN writes a large expression in steps, as it writes each of its parts", async () => {
  const terms = Array.from({ length: 1_200 }, (_, at) => `(k < ${at})`).join(" OR ");
  const query = `SELECT 1 FROM t WHERE ${terms}`;
  const [, planningTurns] = await withTurns(query, "DELETE FROM t");
  const [, turns] = await withTurns(`EXPLAIN ${query}`, "");
  expect(turns - planningTurns).toBeGreaterThanOrEqual(1_000);
  expect(await run(`EXPLAIN (COSTS OFF) ${query}`)).toEqual([
    ["Seq Scan on t"],
    [`  Filter: (${terms})`],
  ]);
});

test("a volatile call beside a long one is made once", async () => {
  const drawn = (text: string) =>
    withTurns(`SELECT setseed(0); SELECT random() + 0 * length(${text}) FROM u`, long);
  expect((await drawn("upper(v)"))[0]).toBe((await drawn("v"))[0]);
});
