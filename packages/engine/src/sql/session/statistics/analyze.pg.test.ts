import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { Session } from "#sql/session/protocol.ts";
import { oracleUrl } from "#testing/postgres-oracle.ts";
import { SqlClient } from "#testing/sql-client.ts";
import { answerOf, comparable } from "#testing/statement-comparison.ts";
import { StatementOracle } from "#testing/statement-oracle.ts";

const tables = [
  "CREATE TYPE mood AS ENUM ('sad', 'fine', 'glad')",
  `CREATE TABLE orders (id bigint PRIMARY KEY, customer_id int, status text COLLATE "C", amount numeric, day date,
     weight float8, is_paid bool, note varchar(30) COLLATE "C", how mood, tags int[], body json, nothing int)`,
  `INSERT INTO orders SELECT g, 1 + g * g % 997 % 400, CASE WHEN g % 50 = 0 THEN 'open' WHEN g % 7 > 0 THEN 'done' END,
     g * 7919 % 1009 / 4.0, date '2025-01-01' + g / 20, sqrt(g), g % 3 = 0, 'note ' || g % 1500,
     (ARRAY['sad', 'glad', 'glad'])[1 + g % 3]::mood, ARRAY[g % 4], CASE WHEN g % 2 = 0 THEN '{}'::json END, NULL
   FROM generate_series(1, 3000) g`,
  "CREATE INDEX ON orders (day)",
  "CREATE INDEX ON orders (customer_id)",
  "CREATE TABLE customers (id int PRIMARY KEY, region int)",
  "INSERT INTO customers SELECT g, g % 10 FROM generate_series(1, 500) g",
  "ANALYZE orders, customers",
];

const figures = `SELECT tablename, attname, inherited, null_frac, n_distinct, most_common_vals::text, most_common_freqs,
  histogram_bounds::text FROM pg_stats WHERE schemaname = current_schema()`;

/** Each has conditions on columns that have nothing to do with each other. */
const estimated = [
  ...[
    "status = 'open'",
    "status <> 'done'",
    "status IS NULL",
    "status IN ('open', 'lost')",
    "status NOT IN ('done')",
    "amount < 25",
    "amount BETWEEN 100 AND 110 AND is_paid",
    "NOT is_paid",
    "weight > 50",
    "day >= '2025-05-01'",
    "day > '2025-02-01' AND day <= '2025-02-11'",
    "day < timestamp '2025-01-20 12:00'",
    "day < now() - interval '1 day' OR day > now()",
    "id > 2900",
    "id = ANY (ARRAY[1, 2, 3, 4, 5])",
    "note LIKE 'note 1%'",
    "note > 'note 8'",
    "how = 'sad'",
    "status = 'open' OR amount > 240",
    "body IS NOT NULL",
  ].map((condition) => `SELECT * FROM orders WHERE ${condition}`),
  "SELECT customer_id FROM orders GROUP BY customer_id",
  "SELECT DISTINCT is_paid, day FROM orders",
  "SELECT * FROM orders o JOIN customers c ON c.id = o.customer_id",
  "SELECT * FROM orders o JOIN customers c ON c.id = o.customer_id WHERE c.region = 3 AND o.is_paid",
  "SELECT * FROM orders o JOIN orders p ON p.day = o.day WHERE o.status = 'open'",
  "SELECT * FROM customers c WHERE EXISTS (SELECT FROM orders o WHERE o.customer_id = c.id)",
];

describe.skipIf(oracleUrl === undefined)("ANALYZE beside PostgreSQL", () => {
  let session: Session;
  let oracle: StatementOracle;

  async function compare(text: string): Promise<void> {
    const expected = comparable(text, await oracle.run(text));
    expect(comparable(text, await answerOf(session, text))).toEqual(expected);
  }

  beforeAll(async () => {
    session = await (await SqlClient.inMemory()).connect();
    oracle = await StatementOracle.open(oracleUrl ?? "", "holo_analyze");
    for (const text of tables) await compare(text);
  });

  afterAll(() => oracle.close());

  test("a table that the sample holds whole has the same statistics", async () => {
    await compare(figures);
    await compare(`SELECT attname, avg_width FROM pg_stats WHERE schemaname = current_schema()
      AND attname IN ('id', 'status', 'day', 'note', 'how')`);
    await compare("SELECT reltuples FROM pg_class WHERE oid = 'orders'::regclass");
  });

  test.for(estimated)("the estimate is near the number of rows: %s", async (query) => {
    const [[count] = []] = (await oracle.run(`SELECT count(*) FROM (${query}) q`)).rows;
    const [[line] = []] = (await answerOf(session, `EXPLAIN ${query}`)).rows;
    const ratio = Number(/rows=(\d+)/.exec(line ?? "")?.[1]) / Number(count);
    expect(ratio).toBeGreaterThan(0.75);
    expect(ratio).toBeLessThan(1.33);
  });

  test("columns can be named, and the detail chosen", async () => {
    for (const text of [
      "UPDATE customers SET region = id % 3, id = id + 1000",
      "ANALYZE customers (region)",
      figures,
      "SET default_statistics_target = 12",
      "VACUUM (ANALYZE) customers, orders (day, amount)",
      figures,
      "ANALYZE customers (nothing)",
      "ANALYZE customers (id, id)",
      "VACUUM customers (id)",
      "BEGIN READ ONLY",
      "ANALYZE customers",
      "COMMIT",
    ]) {
      await compare(text);
    }
  });
});
