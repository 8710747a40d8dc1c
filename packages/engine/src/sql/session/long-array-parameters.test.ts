import { beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { SimClock } from "#runtime/sim/sim-clock.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { ItemSet } from "#sql/types/item-set.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { SqlClient, runText } from "#testing/sql-client.ts";
import type { Session } from "./protocol.ts";

/** While it hurries, each slice is over at the next look. */
class HurriedClock extends SimClock {
  #nowMs = 0;
  hurries = false;
  turnCount = 0;

  override monotonicMs(): number {
    return (this.#nowMs += this.hurries ? 5 : 0);
  }

  override yield(): Promise<void> {
    this.turnCount++;
    return Promise.resolve();
  }
}

const clock = new HurriedClock();
let session: Session;

async function rows(text: string): Promise<unknown> {
  const { results, error } = await runText(session, text);
  if (error !== undefined) throw error;
  return results.at(-1)?.rows;
}

const list = (count: number, item: (at: number) => string | number): string =>
  Array.from({ length: count }, (_, at) => item(at)).join(",");

const withValues = (query: string, values: string): Promise<unknown> =>
  rows(`DEALLOCATE ALL; PREPARE p AS ${query}; EXECUTE p (${values})`);

beforeAll(async () => {
  session = await (await SqlClient.open(new MemoryKv(), simRuntime(1, { clock }), 1)).connect();
  await rows(`
    CREATE TABLE t (id int PRIMARY KEY, big bigint UNIQUE, v text, tags text[], doc jsonb);
    INSERT INTO t SELECT g, g, g, ARRAY[g::text, (g + 1)::text], jsonb_build_object(g, 1)
      FROM unnest(ARRAY[0, 1, 1023, 1024, 1999, 2000, 19999, 20000, 70000]) g;
    INSERT INTO t VALUES (-1, NULL, NULL, NULL, NULL), (-2, NULL, NULL, '{}', '{}');
    INSERT INTO t SELECT -3, NULL, NULL, array_agg(g::text ORDER BY g), jsonb_object_agg(g, 1) FROM generate_series(0, 1999) g;
    INSERT INTO t SELECT -4, NULL, NULL, array_agg(g::text ORDER BY g), jsonb_object_agg(g, 1) FROM generate_series(0, 1500) g;
    INSERT INTO t SELECT -5, NULL, NULL, array_fill(NULL::text, '{1100}') || '{5}'::text[], NULL;
    CREATE TABLE indexed (LIKE t INCLUDING ALL);
    CREATE INDEX ON indexed USING gin (tags);
    CREATE INDEX ON indexed USING gin (doc);
    INSERT INTO indexed SELECT * FROM t`);
});

test.each([
  ["v = ANY ($1)", "7"],
  ["v <> ALL ($1)", "2"],
  ["v = ANY ($1::varchar[])", "7"],
  ["id + 0 = ANY ($1::bigint[])", "7"],
  ["tags && $1", "10"],
  ["tags <@ $1", "9"],
  ["$1 @> ARRAY[id]", "7"],
  ["doc ?| $1", "9"],
  ["to_jsonb(tags) ?| $1", "10"],
  ["to_jsonb(v) ?| $1", "7"],
  ["doc - $1::text[] = '{}'", "10"],
  ["doc - $1::varchar[]::text[] = '{}'", "10"],
  ["tags && (SELECT array_agg(item) FROM unnest($1::text[]) item)", "10"],
  ["v = ANY ((SELECT array_agg(item) FROM unnest($1::text[]) item)::text[])", "7"],
])("others get their turn while the set for %s is made", async (condition, count) => {
  const steps = ItemSet.steps.bind(ItemSet);
  const turnCounts: number[] = [];
  const spy = vi.spyOn(ItemSet, "steps").mockImplementation(function* (items, typeOid) {
    const before = clock.turnCount;
    clock.hurries = true;
    const set = yield* steps(items, typeOid);
    clock.hurries = false;
    turnCounts.push(clock.turnCount - before);
    return set;
  });
  onTestFinished(() => spy.mockRestore());
  const query = `SELECT count(*) FROM t WHERE ${condition}`;
  expect(await withValues(query, `'{${list(20_000, String)}}'`)).toEqual([[count]]);
  expect(turnCounts).toHaveLength(1);
  expect(turnCounts[0]).toBeGreaterThan(1);
});

test.each(["tags &&", "tags <@", "tags @>", "tags =", "doc ?|", "doc ?&"])(
  "%s a long array finds the same rows with a GIN index",
  async (test) => {
    const arrays = [
      list(2_000, String),
      `${list(2_000, String)},NULL`,
      `${list(1_100, () => "NULL")},5`,
      list(50_001, String),
    ];
    const found: unknown[] = [];
    for (const items of arrays) {
      const from = (table: string) => `SELECT id FROM ${table} WHERE ${test} $1 ORDER BY id`;
      const expected = await withValues(from("t"), `'{${items}}'`);
      expect(await withValues(from("indexed"), `'{${items}}'`)).toEqual(expected);
      found.push(expected);
    }
    expect(found[0]).toContainEqual(["-3"]);
    const plan = await rows(`EXPLAIN SELECT id FROM indexed WHERE ${test} '{${arrays[0]}}'`);
    expect(String(plan)).toMatch(/indexed_(tags|doc)_idx/);
  },
);

test.each([
  ["id", "bigint", "4294968320"],
  ["big", "int", "-7"],
  ["v", "varchar", "'none'"],
])("%s is found by a long list of %s parameters", async (column, type, absent) => {
  const values = `${list(1_024, (at) => (type === "varchar" ? `'${at}'` : at))}, NULL, ${absent}`;
  const query = `SELECT id FROM t WHERE ${column} IN (${list(1_026, (at) => `$${at + 1}::${type}`)}) ORDER BY id`;
  expect(await withValues(query, values)).toEqual([["0"], ["1"], ["1023"]]);
});

test("a long array of a wider type finds no key that it only has the low bits of", async () => {
  const items = `${list(20_000, (at) => 2 ** 32 + at)},NULL,70000`;
  const query = "SELECT id FROM t WHERE id = ANY ($1::bigint[])";
  expect(await withValues(query, `'{${items}}'`)).toEqual([["70000"]]);
});

test("a GIN index goes by the first terms of a large document, and the filter by all", async () => {
  const document = `'{${list(2_000, (at) => `"${at}": 1`)}}'`;
  expect(await withValues("SELECT id FROM indexed WHERE doc @> $1", document)).toEqual([["-3"]]);
});

test.each(["v", "left(v, 0)"])(
  "others get their turn between the patterns for %s",
  async (value) => {
    const query = `SELECT ${value} LIKE ANY ($1) FROM t WHERE id = 1`;
    await rows(`DEALLOCATE ALL; PREPARE p AS ${query}`);
    const turnsFor = async (count: number): Promise<number> => {
      const before = clock.turnCount;
      clock.hurries = true;
      expect(await rows(`EXECUTE p ('{${list(count, () => "x")},%}')`)).toEqual([["t"]]);
      clock.hurries = false;
      return clock.turnCount - before;
    };
    expect((await turnsFor(6_000)) - (await turnsFor(10))).toBeGreaterThan(100);
  },
);

test("an empty ARRAY is no list of parameters where no statement runs", async () => {
  await rows(`
    CREATE DOMAIN filled AS text[] CHECK (VALUE <> ARRAY[]::text[]);
    CREATE TABLE e (
      tags text[], more filled,
      all_tags text[] GENERATED ALWAYS AS (coalesce(tags, ARRAY[]::text[])) STORED
    );
    CREATE INDEX ON e (coalesce(tags, ARRAY[]::text[])) WHERE more && ARRAY['a']`);
  expect(await rows("INSERT INTO e VALUES (NULL, '{a}') RETURNING all_tags")).toEqual([["{}"]]);
});

test.each([
  "INSERT INTO long_numbers TABLE long_numbers",
  "CREATE INDEX ON long_numbers USING gin (a)",
  "ALTER TABLE long_numbers ALTER n TYPE bigint",
])("others get their turn between the GIN terms of long numerics in %s", async (text) => {
  const turnsFor = async (count: number): Promise<number> => {
    await rows(`BEGIN; CREATE TABLE long_numbers AS
      SELECT 1 AS n, array_agg(1e2000 + g) AS a FROM generate_series(1, ${count}) g;
      CREATE INDEX ON long_numbers USING gin (a)`);
    const before = clock.turnCount;
    clock.hurries = true;
    await rows(text);
    clock.hurries = false;
    const turns = clock.turnCount - before;
    await rows("ROLLBACK");
    return turns;
  };
  expect((await turnsFor(110)) - (await turnsFor(10))).toBeGreaterThanOrEqual(100);
});
