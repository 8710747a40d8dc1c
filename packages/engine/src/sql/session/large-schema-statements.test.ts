import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { TransactionCatalog } from "#catalog/transaction-catalog.ts";
import { SimClock } from "#runtime/sim/sim-clock.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { Environment } from "#sql/bind/environment.ts";
import { DependencyGraph } from "#sql/execute/dependencies/dependency-graph.ts";
import { StatementRun } from "#sql/execute/statement-run.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { MemoryTransaction } from "#testing/memory-transaction.ts";
import { SqlClient, runText } from "#testing/sql-client.ts";
import type { Session } from "./protocol.ts";

/** Only what the tests count takes time here, and each piece of it uses up a slice. */
class WorkClock extends SimClock {
  #nowMs = 0;
  #piecesInTurn = 0;
  pieces = 0;
  piecesInTurnMax = 0;

  work(): void {
    this.#nowMs += 5;
    this.pieces++;
    this.piecesInTurnMax = Math.max(this.piecesInTurnMax, ++this.#piecesInTurn);
  }

  restart(): void {
    this.pieces = this.#piecesInTurn = this.piecesInTurnMax = 0;
  }

  override monotonicMs(): number {
    return this.#nowMs;
  }

  override yield(): Promise<void> {
    this.#piecesInTurn = 0;
    return Promise.resolve();
  }
}

const clock = new WorkClock();
let session: Session;

function countAsWork<Name extends string>(
  owner: Record<Name, (...args: never[]) => unknown>,
  name: Name,
): void {
  const method = owner[name];
  vi.spyOn(owner as Record<string, typeof method>, name as string).mockImplementation(function (
    this: unknown,
    ...args: never[]
  ) {
    clock.work();
    return method.apply(this, args);
  } as never);
}

beforeAll(async () => {
  session = await (await SqlClient.open(new MemoryKv(), simRuntime(1, { clock }), 1)).connect();
});

/** The rows of the last statement, or the error. Everything is taken back. */
async function outcome(text: string, before = ""): Promise<unknown> {
  try {
    expect((await runText(session, `BEGIN; ${before}`)).error).toBeUndefined();
    clock.restart();
    const { error, results } = await runText(session, text);
    return error === undefined ? results.at(-1)?.rows : `${error.code} ${error.message}`;
  } finally {
    await runText(session, "ROLLBACK");
  }
}

const partCount = 150;
const list = (item: (at: number) => string, separator = ",", count = partCount): string =>
  Array.from({ length: count }, (_, at) => item(at)).join(separator);
const table = (column: (at: number) => string): string =>
  `CREATE TABLE w (id int PRIMARY KEY, ${list((at) => `c${at} ${column(at)}`)})`;
const wide = table(() => "int");
const alter = (action: (at: number) => string): string => `ALTER TABLE w ${list(action)}`;
const names = list((at) => `t${at}`);

describe("others have turns", () => {
  beforeAll(async () => {
    await runText(
      session,
      list((at) => `CREATE TABLE t${at} (id int PRIMARY KEY)`, ";"),
    );
    countAsWork(Environment.prototype, "bindExpression");
    countAsWork(TransactionCatalog.prototype, "putTable");
    countAsWork(TransactionCatalog.prototype, "putSequence");
    countAsWork(DependencyGraph.prototype, "on");
    countAsWork(MemoryTransaction.prototype, "lockTable");
    countAsWork(StatementRun.prototype, "lock");
  });

  afterAll(() => {
    vi.restoreAllMocks();
  });

  test.each([
    ["defaults of a new table", table(() => "int DEFAULT 1"), ""],
    ["checks of a new table", table((at) => `int CHECK (c${at} > 0)`), ""],
    ["generated columns of a new table", table(() => "int GENERATED ALWAYS AS (id) STORED"), ""],
    ["sequences of a new table", table(() => "serial"), ""],
    ["foreign keys of a new table", table(() => "int REFERENCES w"), ""],
    ["checks of a domain", `CREATE DOMAIN d AS int ${list(() => "CHECK (true)", " ")}`, ""],
    [
      "expressions of an index",
      `CREATE INDEX IF NOT EXISTS t0 ON w (${list((at) => `(id + ${at})`)})`,
      wide,
    ],
    ["new columns", alter((at) => `ADD d${at} int DEFAULT 1`), wide],
    ["new defaults", alter((at) => `ALTER c${at} SET DEFAULT 1`), wide],
    ["new types", alter((at) => `ALTER c${at} TYPE bigint`), wide],
    ["dropped NOT NULL", alter((at) => `ALTER c${at} DROP NOT NULL`), wide],
    ["stored defaults", "INSERT INTO w VALUES (1)", table(() => "int DEFAULT 1")],
    ["stored checks", "ALTER TABLE w RENAME id TO key", table(() => "int CHECK (id > 0)")],
    ["objects that DROP takes along", "DROP TABLE w", table(() => "int DEFAULT 1")],
    [
      "deferred keys",
      "SET CONSTRAINTS ALL IMMEDIATE",
      "CREATE TABLE w (id int UNIQUE INITIALLY DEFERRED); INSERT INTO w SELECT generate_series(1, 10000)",
    ],
    ["tables that are locked", `LOCK ${names}`, ""],
    ["tables that are emptied", `TRUNCATE ${names}`, ""],
  ])("between the %s", async (_, text, before) => {
    expect(await outcome(text, before)).not.toBeTypeOf("string");
    expect(clock.pieces).toBeGreaterThanOrEqual(partCount);
    expect(clock.piecesInTurnMax).toBeLessThanOrEqual(20);
  });
});

/** A list this long has the binding of its statement begin anew. */
const among = (column: string, first: number): string =>
  `CHECK (${column} IN (${list((at) => String(first + at), ",", 6_000)}))`;
const checkNames = "SELECT string_agg(conname, ' ' ORDER BY oid) FROM pg_constraint";

test.each([
  ["CREATE TABLE", `CREATE TABLE w (a int, CHECK (a > 0), ${among("a", 0)}, ${among("a", 10)})`],
  [
    "ALTER TABLE",
    `CREATE TABLE w (); ALTER TABLE w ADD a int CHECK (a > 0) ${among("a", 0)}, ADD ${among("a", 10)}`,
  ],
])("long checks of %s get their names once, and hold", async (_, made) => {
  expect(await outcome(`${checkNames} WHERE conrelid = 'w'::regclass`, made)).toEqual([
    ["w_a_check w_a_check1 w_a_check2"],
  ]);
  expect(await outcome("INSERT INTO w VALUES (10), (5999) RETURNING a", made)).toHaveLength(2);
  expect(await outcome("ALTER TABLE w RENAME a TO b; INSERT INTO w VALUES (9)", made)).toBe(
    '23514 new row for relation "w" violates check constraint "w_a_check2"',
  );
});

test("an index has at most as many columns as a table", async () => {
  const index = (count: number) =>
    `CREATE INDEX i ON w (${list((at) => `(id + ${at})`, ",", count)})`;
  const last = "SELECT attname FROM pg_attribute WHERE attrelid = 'i'::regclass AND attnum = 300";
  expect(await outcome(`${index(300)}; ${last}`, wide)).toEqual([["expr299"]]);
  expect(await outcome(index(1_601), wide)).toBe(
    "54011 cannot use more than 1600 columns in an index",
  );
});

const columns = (count: number, item = (at: number) => `c${at} int`) => list(item, ",", count);

test.each([
  [
    "ADD COLUMN",
    (count: number) => `CREATE TABLE w (${columns(count - 1)}); ALTER TABLE w ADD d int`,
  ],
  [
    "CREATE TABLE AS",
    (count: number) => `CREATE TABLE w AS SELECT ${columns(count, (at) => `1 AS c${at}`)}`,
  ],
  ["CREATE TYPE", (count: number) => `CREATE TYPE r AS (${columns(count)})`],
  [
    "ADD ATTRIBUTE",
    (count: number) => `CREATE TYPE r AS (${columns(count - 1)}); ALTER TYPE r ADD ATTRIBUTE d int`,
  ],
])("%s stops at 1,600 columns, as in PostgreSQL", async (_, text) => {
  expect(await outcome(text(1_600))).toEqual([]);
  expect(await outcome(text(1_601))).toBe("54011 tables can have at most 1600 columns");
});

const tables = (count: number, name: string): string => list((at) => `${name} x${at}`, ",", count);

test("joins and stars that would take gigabytes to bind are refused", async () => {
  const widest = `CREATE TABLE w (${columns(1_600)}); CREATE TABLE nothing ()`;
  expect(await outcome(`SELECT 1 FROM ${tables(20, "w")}`, widest)).toEqual([]);
  const doubled = `${"(SELECT *, * FROM ".repeat(30)}w${") s".repeat(30)}`;
  const repeated = (star: string) => `(SELECT ${list(() => star, ",", 5_000)} FROM w) s`;
  const calls = `ROWS FROM (${list(() => "unnest(NULL::w[])", ",", 3_000)})`;
  const stars = [doubled, repeated("w.*"), repeated("(NULL::w).*")];
  for (const from of [tables(1_000, "w"), tables(20_000, "nothing"), calls, ...stars]) {
    expect(await outcome(`SELECT 1 FROM ${from}`, widest)).toBe("54001 statement is too complex");
  }
});

test.each(
  [
    [
      `SELECT FROM w JOIN w o USING (${columns(50_000, (at) => `c${at}`)}, c7)`,
      '42701 column name "c7" appears more than once in USING clause',
    ],
    [
      `SELECT make_interval(${columns(20_000, (at) => `a${at} => 1`)}, a7 => 1)`,
      '42601 argument name "a7" used more than once',
    ],
  ].map(([text = "", error]) => ({ text, error })),
)("among very many names: $error", async ({ text, error }) => {
  expect(await outcome(text, wide)).toBe(error);
});

test("a view with a long text is written down and read", async () => {
  const view = `CREATE VIEW v AS SELECT * FROM (VALUES ${list((at) => `(${at}, 'x${at}')`, ",", 3_000)}) r (a, b)`;
  expect(await outcome("SELECT count(*), max(b) FROM v WHERE a < 100", view)).toEqual([
    ["100", "x99"],
  ]);
});

test.each([
  ["SELECT c149, w.c0 FROM w", [["149", "0"]]],
  ["SELECT c7 FROM w JOIN w o USING (c7)", [["7"]]],
  ["SELECT count(*) FROM w NATURAL JOIN w o", [["1"]]],
  ["SELECT c7 FROM w, w o", '42702 column reference "c7" is ambiguous'],
  ["SELECT c150 FROM w", '42703 column "c150" does not exist'],
  ["UPDATE w SET c3 = 1, c149 = 2, c3 = 1", '42601 multiple assignments to same column "c3"'],
  ["INSERT INTO w (c3, id, c3) VALUES (1, 2, 3)", '42701 column "c3" specified more than once'],
])("names among the columns of a wide table: %s", async (text, expected) => {
  expect(await outcome(text, `${wide}; INSERT INTO w VALUES (1, ${list(String)})`)).toEqual(
    expected,
  );
});

test.each([
  ["of constants", "(1200, NULL)", "720600|1200"],
  ["with one expression", "((SELECT 1200), 'x')", "720600|1201"],
])("a table is made of a long VALUES %s", async (_, last, expected) => {
  const rows = list((at) => `(${at}, 'x')`, ",", 1_200);
  const create = `CREATE TABLE made (n, t) AS VALUES ${rows}, ${last}`;
  expect(await outcome(`${create}; SELECT sum(n) || '|' || count(t) FROM made`)).toEqual([
    [expected],
  ]);
});
