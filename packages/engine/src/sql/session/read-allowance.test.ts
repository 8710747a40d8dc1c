import { beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { runText, showResult, SqlClient } from "#testing/sql-client.ts";
import { ReadAllowance } from "./read-allowance.ts";

let query: (text: string) => Promise<string>;

/** The orders from 4,001 on have no items. Nothing tells the optimiser that they are the last ones. */
beforeAll(async () => {
  const session = await (await SqlClient.inMemory()).connect();
  query = async (text) => showResult(await runText(session, text));
  const made = await query(`
    CREATE TABLE orders (id int PRIMARY KEY, day int, total int);
    CREATE INDEX ON orders (day);
    CREATE TABLE items (id int PRIMARY KEY, order_id int);
    CREATE INDEX ON items (order_id);
    CREATE SEQUENCE counter;
    INSERT INTO orders SELECT g, g, g FROM generate_series(1, 8000) g;
    INSERT INTO items SELECT g, g FROM generate_series(1, 4000) g`);
  expect(made + (await query("ANALYZE orders, items"))).not.toContain("ERROR");
});

const isEmpty = "NOT EXISTS (SELECT FROM items WHERE order_id = orders.id)";

async function valuesOf(text: string): Promise<string> {
  return (await query(text)).split("\n").slice(1, -1).join();
}

async function isReplanned(text: string): Promise<boolean> {
  const plan = await query(`EXPLAIN ANALYZE ${text}`);
  expect(plan).not.toContain("ERROR");
  return plan.includes("Replanned");
}

test.each([
  [`SELECT id FROM orders WHERE ${isEmpty} ORDER BY id LIMIT 2`, "4001,4002"],
  [`SELECT id FROM orders WHERE ${isEmpty} ORDER BY day LIMIT 2 OFFSET 1`, "4002,4003"],
  [`SELECT EXISTS (SELECT FROM orders WHERE total < 3900 AND ${isEmpty})`, "f"],
  ["SELECT id FROM orders WHERE total < 900 ORDER BY day DESC LIMIT 2", "899,898"],
  [
    `SELECT (SELECT id FROM items WHERE order_id = orders.id - 9) FROM orders WHERE ${isEmpty} ORDER BY day LIMIT 2`,
    "3992,3993",
  ],
  ["SELECT max(day) FROM orders WHERE total < 900", "899"],
])("rows at the far end are found by the plan for all rows: %s", async (text, values) => {
  expect(await valuesOf(text)).toBe(values);
  expect(await isReplanned(text)).toBe(true);
});

test("rows that were found before the first plan gave up come once", async () => {
  await query("BEGIN; DELETE FROM items WHERE id IN (3, 500)");
  const text = `SELECT id FROM orders WHERE ${isEmpty} ORDER BY id LIMIT 4`;
  expect([await valuesOf(text), await isReplanned(text)]).toEqual(["3,500,4001,4002", true]);
  await query("ROLLBACK");
});

test("the searches end long before the table does", async () => {
  const scans = vi.spyOn(ReadAllowance.prototype, "scanned");
  onTestFinished(() => scans.mockRestore());
  await query(`SELECT id FROM orders WHERE ${isEmpty} ORDER BY id LIMIT 2`);
  expect(scans.mock.calls.length).toBeGreaterThan(100);
  expect(scans.mock.calls.length).toBeLessThan(1_000);
});

test("a row that only the plan for all rows gets to causes no error", async () => {
  const text = (divisor: string) =>
    `SELECT id FROM orders WHERE 9000 / ${divisor} < 9999 AND ${isEmpty} ORDER BY id LIMIT 2`;
  expect(await isReplanned(text("total"))).toBe(true);
  expect(await valuesOf(text("(total - 7900)"))).toBe("4001,4002");
  expect(await query(text("(total - 3900)"))).toContain("ERROR: 22012");
});

test("a prepared statement gives up for some values, and not for others", async () => {
  await query(`PREPARE page (int) AS
    SELECT id FROM orders WHERE id > $1 AND ${isEmpty} ORDER BY id LIMIT 1`);
  for (const from of [3_990, 0, 3_990]) {
    expect(await valuesOf(`EXECUTE page (${from})`)).toBe("4001");
    expect(await isReplanned(`EXECUTE page (${from})`)).toBe(from === 0);
  }
});

test("a cursor that has given a row goes on with its plan", async () => {
  await query("BEGIN; DELETE FROM items WHERE id = 3");
  await query(`DECLARE c CURSOR FOR SELECT id FROM orders WHERE ${isEmpty} ORDER BY id LIMIT 3`);
  expect([await valuesOf("FETCH c"), await valuesOf("FETCH ALL c")]).toEqual(["3", "4001,4002"]);
  await query("ROLLBACK");
});

test.each([
  `SELECT id FROM orders WHERE ${isEmpty} AND nextval('counter') > 0 ORDER BY id LIMIT 1`,
  `SELECT id FROM orders WHERE ${isEmpty} ORDER BY id LIMIT 1 FOR UPDATE`,
  `SELECT id FROM orders WHERE ${isEmpty} ORDER BY id DESC LIMIT 1`,
])("what has effects, or finds its rows early, runs once: %s", async (text) => {
  expect(await isReplanned(text)).toBe(false);
});
