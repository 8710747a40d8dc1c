import { afterEach, beforeAll, expect, test, vi } from "vitest";
import { Pacer } from "#sql/execute/pacer.ts";
import { runText, SqlClient } from "#testing/sql-client.ts";
import { narrowings } from "./few-objects.ts";
import { virtualRows } from "./virtual-tables.ts";

let session: Parameters<typeof runText>[0];

async function rowsOf(text: string) {
  const { results, error } = await runText(session, text);
  expect(error).toBeUndefined();
  return results.at(-1)?.rows ?? [];
}

const longName = "n".repeat(63);

beforeAll(async () => {
  session = await (await SqlClient.inMemory()).connect();
  await rowsOf(`CREATE EXTENSION citext; CREATE SCHEMA other; CREATE TYPE mood AS ENUM ('a');
    CREATE DOMAIN positive AS int CHECK (VALUE > 0); CREATE TYPE pair AS (a int, b mood);
    CREATE TABLE items (id serial PRIMARY KEY, code citext UNIQUE, n positive DEFAULT 1 CHECK (n < 9), gone int);
    ALTER TABLE items DROP gone; CREATE INDEX by_n ON items ((n + 1)) INCLUDE (code);
    CREATE TABLE other.items (id int GENERATED ALWAYS AS IDENTITY, item int REFERENCES items);
    CREATE TABLE other.by_n (p pair); CREATE TABLE other.pg_class (); CREATE TABLE other.int4 (); CREATE TABLE ${longName} ();
    CREATE VIEW cheap AS SELECT * FROM items; ALTER VIEW cheap ALTER n SET DEFAULT 2;
    CREATE MATERIALIZED VIEW kept AS SELECT id FROM items; CREATE TEMP TABLE items (id int);
    INSERT INTO public.items (code) VALUES ('a'); ANALYZE public.items`);
});

afterEach(() => void vi.restoreAllMocks());

const searches = Object.entries(narrowings).flatMap(([name, columns]) =>
  Object.keys(columns).map((column) => [
    name.startsWith("pg_") ? name : `information_schema.${name}`,
    column,
  ]),
);

test.each(searches)(
  "a search in %s by %s finds what a scan of all rows does",
  async (name, column) => {
    const all = await rowsOf(`SELECT ${column}, t::text FROM ${name} t`);
    const values = [...new Set(all.map(([value]) => value))];
    // Of the many objects that are built in, a few will do.
    const isOwn = (value: unknown) =>
      all.some(
        (row) =>
          row[0] === value &&
          /items|by_n|cheap|kept|pair|mood|positive|nnn|citext|int4|pg_class/.test(row[1] ?? ""),
      );
    const chosen = values
      .filter((value, at) => at % 25 === 0 || Number(value) > 16_000 || isOwn(value))
      .slice(-60);
    expect(chosen.length).toBeGreaterThan(0);
    const whole = vi.spyOn(virtualRows, "rows");
    for (const value of [...chosen.filter((one) => one !== "0"), "12345"]) {
      const found = await rowsOf(
        `SELECT ${column}, t::text FROM ${name} t WHERE ${column} = '${value}'`,
      );
      expect(found).toEqual(all.filter((row) => row[0] === value));
    }
    const some = chosen
      .filter((one) => one !== "0")
      .slice(-9)
      .toReversed();
    const list = [...some, ...some.slice(0, 1)].map((value) => `'${value}'`);
    for (const condition of [
      `${column} IN (${list.join()}, NULL)`,
      `${column} = ANY ('{${some.join()},NULL}')`,
      list.map((value) => `(${column} = ${value} AND t::text <> '')`).join(" OR "),
    ]) {
      const found = await rowsOf(`SELECT ${column}, t::text FROM ${name} t WHERE ${condition}`);
      expect(found).toEqual(all.filter((row) => some.includes(row[0])));
    }
    expect(whole).not.toHaveBeenCalled();
  },
);

test("the checks of domains are found by the table that they lack", async () => {
  expect(await rowsOf("SELECT conname FROM pg_constraint WHERE conrelid = 0")).toEqual([
    ["positive_check"],
  ]);
});

test("a statement that searches for many objects makes all rows once, and lets others run meanwhile", async () => {
  // The rows that earlier statements have made are no longer of use after this.
  await rowsOf("CREATE TABLE later ()");
  const pace = vi.spyOn(Pacer.prototype, "pace");
  const [[count] = []] = await rowsOf("SELECT count(*) FROM pg_attribute");
  expect(pace.mock.calls.length).toBeGreaterThan(Number(count));
  const whole = vi.spyOn(virtualRows, "rows");
  const each =
    "SELECT sum((SELECT count(*) FROM pg_attribute WHERE attrelid = c.oid LIMIT 1)) FROM pg_class c";
  expect(await rowsOf(each)).toEqual([[count]]);
  expect(whole.mock.calls.map(([table]) => table.name)).toContain("pg_attribute");
});

test.each([
  "attname = 'code' OR attname = 'id'",
  "attname = 'code' OR attnum = 2",
  "attname IN ('n', 'id', NULL) AND attnum = ANY ('{3,1,1}')",
  "attname NOT IN ('oid', 'xmin')",
  "attnum = ALL ('{}')",
  "attnum = ANY (NULL::int[])",
  "attnum <> ANY ('{1}')",
  "attrelid = ANY ('{0,items,cheap}'::regclass[])",
  "attrelid = (-1)::oid OR attrelid = 'items'::regclass",
])("rows that are kept are searched for %s, and come in their order", async (condition) => {
  const rowsWhere = (filter: string) =>
    rowsOf(`SELECT attrelid, attname FROM pg_attribute WHERE ${filter}`);
  const expected = await rowsWhere(`coalesce(${condition}, false)`);
  // The second scan of the same rows makes their index.
  expect([await rowsWhere(condition), await rowsWhere(condition)]).toEqual([expected, expected]);
});
