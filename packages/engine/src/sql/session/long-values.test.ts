import { beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { ByteWriter } from "#base/byte-writer.ts";
import { SimClock } from "#runtime/sim/sim-clock.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { SqlClient, runText } from "#testing/sql-client.ts";
import type { Session } from "./protocol.ts";

/** Each look at it ends a slice. */
class HastyClock extends SimClock {
  turns = 0;
  #looks = 0;

  override monotonicMs(): number {
    return 5 * this.#looks++;
  }

  override yield(): Promise<void> {
    this.turns++;
    return Promise.resolve();
  }
}

const clock = new HastyClock();
let session: Session;

/** How often others had their turn. */
async function turnsOf(text: string): Promise<number> {
  clock.turns = 0;
  expect((await runText(session, text)).error).toBeUndefined();
  return clock.turns;
}

beforeAll(async () => {
  session = await (await SqlClient.open(new MemoryKv(), simRuntime(1, { clock }), 1)).connect();
  await turnsOf(`CREATE TABLE t AS
    SELECT array_agg(g) AS items, jsonb_agg(g) AS document FROM generate_series(1, 50000) g`);
});

test.each([
  ["SELECT count(*) FROM t, unnest(items)", "SELECT cardinality(items) FROM t"],
  ["COPY t (items) TO STDOUT", "SELECT cardinality(items) FROM t"],
  ["COPY t (document) TO STDOUT", "SELECT jsonb_typeof(document) FROM t"],
])("others have their turn within the one value of %s", async (text, readOnly) => {
  expect((await turnsOf(text)) - (await turnsOf(readOnly))).toBeGreaterThan(20);
});

test.each([
  "SELECT n FROM numbers",
  "SELECT count(DISTINCT n + more) FROM (SELECT n FROM numbers LIMIT 1) s, generate_series(1, 30) more",
  "SELECT count(a) FROM (SELECT avg((SELECT n FROM numbers LIMIT 1)) AS a FROM generate_series(1, 30) g GROUP BY g) s",
  "COPY lists (items) TO STDOUT",
  "COPY lists (document) TO STDOUT",
  "SELECT length(l::text) FROM lists l",
  "SELECT count(*) FROM lists, jsonb_array_elements_text(document)",
  "SELECT count(*) FROM lists, jsonb_each_text(object)",
])("others have their turn between numerics of many digits: %s", async (text) => {
  const turnsWith = async (digits: number): Promise<number> => {
    await turnsOf(`DROP TABLE IF EXISTS numbers, lists;
      CREATE TABLE numbers AS SELECT g, 1e${digits} + g AS n FROM generate_series(1, 30) g;
      CREATE TABLE lists AS SELECT array_agg(n) AS items, jsonb_agg(n) AS document, jsonb_object_agg(g, n) AS object FROM numbers`);
    // The first run makes the plan.
    await turnsOf(text);
    return turnsOf(text);
  };
  expect((await turnsWith(10_000)) - (await turnsWith(10))).toBeGreaterThanOrEqual(30);
});

test.each([
  ["an array", "items", (array: string) => array],
  ["a row with an array", "holder", (array: string) => `ROW(${array})::holder`],
])(
  "%s of a few long items is stored in steps, and only as far as its row may go",
  async (_, column, valueOf) => {
    await turnsOf(`DROP TABLE IF EXISTS padded, holder; CREATE TABLE holder (items text[]);
    CREATE TABLE padded (items text[], holder holder)`);
    const valueWith = (count: number) =>
      valueOf(`array_fill(repeat('a', 500000), ARRAY[${count}])`);
    const insert = (count: number) => `INSERT INTO padded (${column}) VALUES (${valueWith(count)})`;
    await turnsOf(`${insert(1)}; DELETE FROM padded`);
    const [ofOne, ofMany] = [await turnsOf(insert(1)), await turnsOf(insert(13))];
    expect(ofMany - ofOne).toBeGreaterThanOrEqual(12);
    const { results } = await runText(
      session,
      `SELECT ${column} = ${valueWith(13)} FROM padded ORDER BY 1`,
    );
    expect(results[0]?.rows).toEqual([["f"], ["t"]]);
    const written = vi.spyOn(ByteWriter.prototype, "string");
    onTestFinished(() => written.mockRestore());
    expect((await runText(session, insert(100))).error).toMatchObject({ code: "54000" });
    // It gives up after 32 MiB.
    expect(written.mock.calls.filter(([text]) => text.length === 500_000)).toHaveLength(68);
  },
);

test.each(["document", "pairs"])(
  "others have their turn between the long strings of %s",
  async (column) => {
    const turnsWith = async (length: number): Promise<number> => {
      await turnsOf(`CREATE EXTENSION IF NOT EXISTS hstore; DROP TABLE IF EXISTS strings;
      CREATE TABLE strings AS SELECT jsonb_agg(s) AS document, hstore(array_agg(g::text), array_agg(s)) AS pairs
      FROM generate_series(1, 12) g, repeat('a', ${length}) s`);
      await turnsOf(`COPY strings (${column}) TO STDOUT`);
      return turnsOf(`COPY strings (${column}) TO STDOUT`);
    };
    expect((await turnsWith(300_000)) - (await turnsWith(3))).toBeGreaterThanOrEqual(11);
  },
);

test.each([0, 70_000])(
  "the large exponents of a row's fields count together, beside a text of %i",
  async (length) => {
    const fields = Array.from({ length: 11 }, (_, at) => `n${at} numeric`).join();
    await turnsOf(`DROP TYPE IF EXISTS wide; CREATE TYPE wide AS (note text, ${fields})`);
    const read = async (last: string) => {
      const text = `(${"a".repeat(length)},${"1e100000,".repeat(10)}${last})`;
      return (await runText(session, `SELECT ('${text}'::wide).n10 > 0`)).error?.code;
    };
    expect([await read("1"), await read("1e100000")]).toEqual([undefined, "54000"]);
  },
);
