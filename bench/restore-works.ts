import { newTableName } from "./bulk-works.ts";
import { timed } from "./observe.ts";
import { inSession } from "./pgbench-workloads.ts";
import { calm, type HoloCluster, type Target } from "./targets.ts";

const tableRows = 200_000;

/** In the order of the figures of `restoreMs`. */
export const restoreNames = [
  "ADD PRIMARY KEY on numbers in the order of the load",
  "ADD PRIMARY KEY on random UUIDs",
  "ANALYZE",
  "COPY TO",
];

/** What pg_restore does to a table after its load, and what pg_dump does. Each step begins on calm nodes. */
export function restoreMs(target: Target | HoloCluster): Promise<number[]> {
  return inSession(target, async (client) => {
    const [numbered, random] = [newTableName("numbered"), newTableName("random")];
    for (const [table, key] of [
      [numbered, "g"],
      [random, "gen_random_uuid()"],
    ]) {
      await client.query(`CREATE TABLE ${table} AS
        SELECT ${key} AS id, g % 1000 AS kind, md5(g::text) AS note FROM generate_series(1, ${tableRows}) g`);
    }
    const tookMs: number[] = [];
    for (const text of [
      `ALTER TABLE ${numbered} ADD PRIMARY KEY (id)`,
      `ALTER TABLE ${random} ADD PRIMARY KEY (id)`,
      `ANALYZE ${numbered}`,
      `COPY ${numbered} TO STDOUT`,
    ]) {
      if ("holoctl" in target) await calm(target);
      tookMs.push(await timed(() => client.query(text)));
    }
    return tookMs;
  });
}
