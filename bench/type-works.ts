import { inSession } from "./pgbench-workloads.ts";
import { queriesMs } from "./query-works.ts";
import type { Target } from "./targets.ts";

const payments = 100_000;

/** Work on columns whose values are neither small numbers nor texts. Prisma declares its decimals as `numeric(65, 30)`. */
const queries = {
  "a sum of numeric(65, 30), by a column": "SELECT region, sum(amount) FROM payments GROUP BY 1",
  "a sum of numerics with several scales": "SELECT region, sum(fee) FROM payments GROUP BY 1",
  "a filter on a uuid": "SELECT count(*) FROM payments WHERE token = md5('7')::uuid",
  "ORDER BY an inet": `SELECT id FROM payments ORDER BY origin OFFSET ${payments - 1}`,
  "reals as texts": "SELECT max(score::text) FROM payments",
  "a sum of intervals over 500 rows each":
    "SELECT max(s) FROM (SELECT sum(took) OVER (ORDER BY id ROWS 499 PRECEDING) s FROM payments) p",
};

/** In the order of the figures of `typesMs`. */
export const typeNames = Object.keys(queries);

export async function seedPayments(target: Target): Promise<void> {
  await inSession(target, async (client) => {
    for (const text of [
      `CREATE TABLE payments (id int PRIMARY KEY, region int, amount numeric(65, 30), fee numeric, token uuid, origin inet,
        score real, took interval)`,
      `INSERT INTO payments SELECT g, g % 50, g * 37 % 100000 / 100.0, trim_scale(g * 37 % 1000 / 100.0), md5(g::text)::uuid,
         inet '10.0.0.0' + g * 7919 % 1000003, g / 7.0, g % 900 * interval '1 s'
       FROM generate_series(1, ${payments}) g`,
      "ANALYZE payments",
    ]) {
      await client.query(text);
    }
  });
}

export function typesMs(target: Target, seconds: number): Promise<number[]> {
  return queriesMs(target, seconds, Object.values(queries));
}
