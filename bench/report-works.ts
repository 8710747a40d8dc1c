import { sleep, timed } from "./observe.ts";
import { inSession } from "./pgbench-workloads.ts";
import { queriesMs } from "./query-works.ts";
import { median } from "./statistics.ts";
import type { Target } from "./targets.ts";

const sales = 500_000;
const products = 20_000;
const changedRows = 1_000;

const byChannel = "SELECT channel, sum(price * quantity), avg(price) FROM sold GROUP BY channel";

/** What a dashboard asks of a table of facts and its dimensions. */
const reports = {
  "a sum of products, by a column": byChannel,
  "a sum by date_trunc": "SELECT date_trunc('day', at), sum(price) FROM sold GROUP BY 1",
  "count(DISTINCT) by a column": "SELECT channel, count(DISTINCT shop) FROM sold GROUP BY 1",
  "a sum of CASE": "SELECT sum(CASE WHEN quantity > 5 THEN price ELSE 0 END) FROM sold",
  "a join with two dimensions": `SELECT brand, region, sum(price) FROM sold
    JOIN products p ON p.id = product JOIN shops s ON s.id = shop WHERE region < 4 GROUP BY 1, 2`,
  "the first ten rows of a join": `SELECT sold.id, brand FROM sold JOIN products p ON p.id = product
    ORDER BY price DESC, 1 LIMIT 10`,
  "NOT EXISTS": `SELECT count(*) FROM products p
    WHERE NOT EXISTS (SELECT FROM sold WHERE product = p.id AND quantity = 1)`,
  "a median by a column":
    "SELECT channel, percentile_cont(0.5) WITHIN GROUP (ORDER BY price) FROM sold GROUP BY 1",
};

/** In the order of the figures of `reportsMs`. */
export const reportNames = [
  ...Object.keys(reports),
  "the first of these after 1,000 rows have changed",
];

export async function seedSold(target: Target): Promise<void> {
  await inSession(target, async (client) => {
    for (const text of [
      "DROP TABLE IF EXISTS products, shops, sold",
      "CREATE TABLE products (id int PRIMARY KEY, brand text)",
      "CREATE TABLE shops (id int PRIMARY KEY, region int)",
      "CREATE TABLE sold (id bigint PRIMARY KEY, product int, shop int, channel text, quantity int, price numeric(12, 2), at timestamptz)",
      `INSERT INTO products SELECT g, 'brand ' || g % 25 FROM generate_series(1, ${products}) g`,
      "INSERT INTO shops SELECT g, g % 10 FROM generate_series(1, 997) g",
      `INSERT INTO sold SELECT g, g * 791 % ${products} + 1, g * 31 % 997 + 1, 'channel ' || g % 7, g % 9 + 1,
         g * 37 % 100000 / 100.0, timestamptz '2026-01-01' + g * interval '61 s' FROM generate_series(1, ${sales}) g`,
      "ANALYZE products, shops, sold",
    ]) {
      await client.query(text);
    }
  });
}

export async function reportsMs(target: Target, seconds: number): Promise<number[]> {
  return [
    ...(await queriesMs(target, seconds, Object.values(reports))),
    await afterChangesMs(target),
  ];
}

/** One client repeats a report while a load runs. Gives the load's figures, and then the report's time. */
export async function besideReports(
  target: Target,
  load: () => Promise<readonly number[]>,
): Promise<number[]> {
  return inSession(target, async (client) => {
    const tookMs: number[] = [];
    const ended = new AbortController();
    const repeat = async (): Promise<void> => {
      while (!ended.signal.aborted) tookMs.push(await timed(() => client.query(byChannel)));
    };
    const [figures] = await Promise.all([load().finally(() => ended.abort()), repeat()]);
    return [...figures, median(tookMs)];
  });
}

/** The changes lie all over the table, and are not in the time. */
function afterChangesMs(target: Target): Promise<number> {
  return inSession(target, async (client) => {
    const tookMs: number[] = [];
    for (let time = 0; time < 7; time++) {
      const ids = Array.from({ length: changedRows }, () => Math.ceil(Math.random() * sales));
      await client.query("UPDATE sold SET price = price + 1 WHERE id = ANY ($1)", [ids]);
      await sleep(300);
      tookMs.push(await timed(() => client.query(byChannel)));
    }
    return median(tookMs);
  });
}
