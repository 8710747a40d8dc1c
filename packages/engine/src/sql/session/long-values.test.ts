import { beforeAll, expect, test } from "vitest";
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
  "SELECT n FROM many_digits",
  "SELECT count(DISTINCT n + 1) FROM many_digits",
  "SELECT items FROM digit_lists",
  "SELECT count(a) FROM (SELECT avg(1e10000 + g) AS a FROM generate_series(1, 30) g GROUP BY g) s",
  "SELECT document FROM digit_lists",
  "SELECT length(l::text) FROM digit_lists l",
  "SELECT count(*) FROM digit_lists, jsonb_array_elements_text(document)",
])("others have their turn between numerics of many digits: %s", async (text) => {
  await turnsOf(`CREATE TABLE IF NOT EXISTS many_digits AS SELECT 1e10000 + g AS n FROM generate_series(1, 30) g;
    CREATE TABLE IF NOT EXISTS digit_lists AS SELECT array_agg(n) AS items, jsonb_agg(n) AS document FROM many_digits`);
  expect(await turnsOf(text)).toBeGreaterThan(25);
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
      valueOf(`array_fill(repeat('a', 1000000), ARRAY[${count}])`);
    const insert = (count: number) => `INSERT INTO padded (${column}) VALUES (${valueWith(count)})`;
    expect(await turnsOf(insert(12))).toBeGreaterThan(12);
    const { results } = await runText(session, `SELECT ${column} = ${valueWith(12)} FROM padded`);
    expect(results[0]?.rows).toEqual([["t"]]);
    clock.turns = 0;
    expect((await runText(session, insert(120))).error).toMatchObject({ code: "54000" });
    // It gives up after 32 MB, and each item that is written takes a turn or more.
    expect(clock.turns).toBeLessThan(120);
  },
);
