import { beforeAll, expect, test } from "vitest";
import { runText, showResult, SqlClient } from "#testing/sql-client.ts";

let query: (text: string) => Promise<string>;

/** Every second order has two items. */
beforeAll(async () => {
  const session = await (await SqlClient.inMemory()).connect();
  query = async (text) => showResult(await runText(session, text));
  const made = await query(`
    CREATE TABLE orders (id int PRIMARY KEY, buyer int);
    CREATE TABLE buyers (id int PRIMARY KEY, town int);
    CREATE TABLE items (id int PRIMARY KEY, order_id int, price int);
    CREATE INDEX ON items (order_id);
    INSERT INTO orders SELECT g, nullif(g % 3000, 7) FROM generate_series(1, 5000) g;
    INSERT INTO buyers SELECT g, g % 10 FROM generate_series(1, 4000) g;
    INSERT INTO items SELECT g, (g + 1) / 2 * 2, g % 3 FROM generate_series(1, 5000) g;
    INSERT INTO items VALUES (0, 0, -1)`);
  expect(made + (await query("ANALYZE orders, buyers, items"))).not.toContain("ERROR");
});

/** All orders, which the optimiser takes for one. */
const orders =
  "(SELECT * FROM orders WHERE id = id + coalesce(buyer, 0) * 0 AND id * 2 = id * 2 + coalesce(buyer * 0, 0)) o";

async function valuesOf(text: string): Promise<string> {
  return (await query(text)).split("\n").slice(1, -1).join().replaceAll(" ", "");
}

async function isWidened(text: string): Promise<boolean> {
  const plan = await query(`EXPLAIN ANALYZE ${text}`);
  expect(plan).not.toContain("ERROR");
  return plan.includes("Hashed after");
}

const sums = "(SELECT order_id, sum(price) AS total FROM items GROUP BY 1) s";

test.each([
  "SELECT count(*), sum(town) FROM $orders JOIN buyers b ON b.id = buyer",
  "SELECT count(*), count(b.id) FROM $orders LEFT JOIN buyers b ON b.id = buyer AND town < o.id % 7",
  "SELECT count(*), sum(price) FROM $orders LEFT JOIN items ON order_id = o.id AND price > 0",
  "SELECT sum(id) FROM $orders WHERE EXISTS (SELECT FROM items WHERE order_id = o.id AND price = 2)",
  "SELECT sum(id) FROM $orders WHERE NOT EXISTS (SELECT FROM items WHERE order_id = o.id)",
  `SELECT count(*), sum(total) FROM $orders LEFT JOIN ${sums} ON order_id = o.id`,
  "SELECT md5(string_agg(id || ':' || town, ',')) FROM (SELECT o.id, town FROM $orders JOIN buyers b ON b.id = buyer ORDER BY 1) x",
])(
  "a join goes over to a hash table, and gives the rows of one that began so: %s",
  async (text) => {
    const [guessed, known] = [text.replace("$orders", orders), text.replace("$orders", "orders o")];
    expect([await isWidened(guessed), await isWidened(known)]).toEqual([true, false]);
    expect(await valuesOf(guessed)).toBe(await valuesOf(known));
  },
);

test("few left rows do not have the right side read whole", async () => {
  const text = `SELECT count(*) FROM ${orders} JOIN buyers b ON b.id = buyer WHERE o.id <= 500`;
  expect([await valuesOf(text), await isWidened(text)]).toEqual(["499", false]);
});

test("a right row that no left one asks for causes no error", async () => {
  const text = (divisor: string) =>
    `SELECT count(*) FROM ${orders} JOIN items ON order_id = o.id AND 6 / ${divisor} > 0`;
  expect(await valuesOf(text("(price + 1)"))).toBe("5000");
  expect(await query(text("abs(items.id - 4999)"))).toContain("ERROR: 22012");
});

test("an error of a late left row is the statement's", async () => {
  const text = `SELECT count(*) FROM ${orders} JOIN buyers b ON b.id = buyer WHERE 1 / (o.id - 4999) < 9`;
  expect(await query(text)).toContain("ERROR: 22012");
});

test("the hash table has the transaction's own writes", async () => {
  await query("BEGIN; DELETE FROM buyers WHERE id > 1000; INSERT INTO buyers VALUES (0, 0)");
  const text = `SELECT count(*) FROM ${orders} JOIN buyers b ON b.id = buyer`;
  expect([await valuesOf(text), await isWidened(text)]).toEqual(["1999", true]);
  await query("ROLLBACK");
});

test("a statement that changes rows keeps to its searches", async () => {
  await query("BEGIN");
  const text = `UPDATE buyers b SET town = 0 FROM ${orders} WHERE b.id = buyer`;
  expect(await isWidened(text)).toBe(false);
  await query("ROLLBACK");
});
