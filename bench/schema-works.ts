import { newTableName } from "./bulk-works.ts";
import { timed } from "./observe.ts";
import { inSession } from "./pgbench-workloads.ts";
import { median } from "./statistics.ts";
import type { Target } from "./targets.ts";

const tableCount = 1_000;
const seededRows = 5_000;

const foreignKeys = `SELECT child.relname, own.attname, parent.relname, key.attname
  FROM pg_namespace n, pg_class child, pg_attribute own, pg_class parent, pg_attribute key, pg_constraint k, generate_series(1, 32) at
  WHERE n.oid = child.relnamespace AND n.nspname = 'many' AND k.contype = 'f' AND k.conrelid = child.oid AND k.confrelid = parent.oid
    AND own.attrelid = child.oid AND own.attnum = k.conkey[at] AND key.attrelid = parent.oid AND key.attnum = k.confkey[at]`;

/** The forms in which drivers and ORMs ask the catalog. */
const questions: Readonly<Record<string, (table: string) => string>> = {
  "the columns of one table": (table) =>
    `SELECT attname, typname, pg_get_expr(adbin, adrelid) FROM pg_attribute LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum
      JOIN pg_type y ON y.oid = atttypid JOIN pg_class c ON c.oid = attrelid WHERE relname = '${table}' AND attnum > 0`,
  "the columns of its indexes": (table) =>
    `SELECT indexrelid, attname FROM (SELECT * FROM pg_index, unnest(indkey) key) i JOIN pg_class c ON c.oid = indrelid
      LEFT JOIN pg_attribute ON attrelid = c.oid AND attnum = key WHERE relname = '${table}'`,
  "its foreign keys": (table) => `${foreignKeys} AND child.relname = '${table}'`,
  "its row type with all parts": (table) =>
    `WITH RECURSIVE info AS NOT MATERIALIZED (
        SELECT y.oid, typname, typelem, CASE WHEN typtype = 'c' THEN (SELECT array_agg(atttypid) FROM pg_attribute JOIN pg_class c ON c.oid = attrelid
          WHERE reltype = y.oid AND attnum > 0) END AS fields FROM pg_type y),
      tree AS (SELECT * FROM info WHERE typname = '${table}' UNION ALL
        SELECT info.* FROM info, tree WHERE info.oid = tree.typelem OR info.oid = ANY (tree.fields))
      SELECT * FROM tree`,
  "the foreign keys of all tables": () => foreignKeys,
};

/** In the order of the figures of `schemasMs`. */
export const schemaNames = [
  ...Object.keys(questions),
  `${seededRows.toLocaleString("en")} INSERTs behind CREATE TABLE in its block`,
];

export async function seedTables(target: Target): Promise<void> {
  await inSession(target, async (client) => {
    await client.query("CREATE SCHEMA many; CREATE TABLE many.part0 (id int PRIMARY KEY)");
    for (let at = 1; at < tableCount; at++) {
      await client.query(`CREATE TABLE many.part${at} (id int PRIMARY KEY, name text, price numeric,
        made_at timestamptz DEFAULT now(), parent int REFERENCES many.part${at - 1})`);
    }
    // PostgreSQL plans by statistics of its catalog.
    if (!("holoctl" in target)) await client.query("ANALYZE");
  });
}

/** Medians of one client, and the time of one block. */
export function schemasMs(target: Target, seconds: number): Promise<number[]> {
  return inSession(target, async (client) => {
    // PostgreSQL would take longer to compile the recursion than to run it.
    await client.query("SET jit = off");
    const medians: number[] = [];
    for (const textOf of Object.values(questions)) {
      const tookMs: number[] = [];
      const endAt = performance.now() + (seconds * 1_000) / Object.keys(questions).length;
      while (performance.now() < endAt) {
        const text = textOf(`part${1 + ((tookMs.length * 7_919) % (tableCount - 1))}`);
        tookMs.push(await timed(() => client.query(text)));
      }
      medians.push(median(tookMs));
    }
    const table = newTableName("seeded");
    const seededMs = await timed(async () => {
      await client.query(
        `BEGIN; CREATE TABLE ${table} (id int PRIMARY KEY, name text, price numeric)`,
      );
      for (let id = 0; id < seededRows; id++) {
        await client.query(`INSERT INTO ${table} VALUES (${id}, 'part ${id}', ${id}.5)`);
      }
      await client.query("COMMIT");
    });
    return [...medians, seededMs];
  });
}
