import { newTableName } from "./bulk-works.ts";
import { timed } from "./observe.ts";
import { inSession } from "./pgbench-workloads.ts";
import { calm, type HoloCluster, type Target } from "./targets.ts";

const tableRows = 200_000;
const series = [false, true].flatMap((isSplit) =>
  [1_000, 20_000].map((rows) => ({ rows, isSplit })),
);

/** In the order of the figures of `batchRates`. */
export const batchNames = series.map(
  ({ rows, isSplit }) =>
    `batches of ${rows.toLocaleString("en")} rows, with an index${isSplit ? " in another range" : ""}`,
);

/** Rows a second that one client inserts. The entries of each batch lie all over the index, as those of a foreign key do. */
export function batchRates(target: Target | HoloCluster): Promise<number[]> {
  return inSession(target, async (client) => {
    const rates: number[] = [];
    for (const { rows, isSplit } of series) {
      const table = newTableName("events");
      const index = `${table}_user`;
      await client.query(
        `CREATE TABLE ${table} (id bigint PRIMARY KEY, user_id bigint, note text)`,
      );
      await client.query(`CREATE INDEX ${index} ON ${table} (user_id)`);
      if ("holoctl" in target) {
        await calm(target);
        const place = ["--table", table, "--index", index, "--values", "0"];
        if (isSplit) await target.holoctl(["split", ...place, "--yes"]);
      }
      const text = `INSERT INTO ${table} SELECT g, g * 7919 % 10007, 'note ' || g
        FROM generate_series($1::bigint, $2::bigint) g`;
      const tookMs = await timed(async () => {
        for (let done = 0; done < tableRows; done += rows)
          await client.query(text, [done + 1, done + rows]);
      });
      rates.push((1_000 * tableRows) / tookMs);
    }
    return rates;
  });
}
