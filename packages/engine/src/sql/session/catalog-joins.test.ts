import { afterEach, beforeAll, expect, test, vi } from "vitest";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { virtualRows } from "#sql/pg-catalog/virtual-tables.ts";
import { runText, SqlClient } from "#testing/sql-client.ts";

let session: Parameters<typeof runText>[0];

async function rowsOf(text: string): Promise<readonly string[]> {
  const { results, error } = await runText(session, text);
  expect(error).toBeUndefined();
  return results.at(-1)?.rows.map((row) => row.join(" ")) ?? [];
}

const tableCount = 150;

beforeAll(async () => {
  session = await (await SqlClient.inMemory()).connect();
  const tables = Array.from(
    { length: tableCount },
    (_, at) =>
      `CREATE TABLE t${at + 1} (id int PRIMARY KEY, parent int DEFAULT 7 REFERENCES t${at})`,
  );
  await rowsOf(`CREATE TABLE t0 (id int PRIMARY KEY); ${tables.join(";")};
    CREATE TYPE mood AS ENUM ('glad'); CREATE TYPE pair AS (moods mood[], n int)`);
});

afterEach(() => void vi.restoreAllMocks());

const foreignKeys = `SELECT child.relname, own.attname, parent.relname, key.attname
  FROM pg_namespace n, pg_class child, pg_attribute own, pg_class parent, pg_attribute key, pg_constraint k, generate_series(1, 32) at
  WHERE n.oid = child.relnamespace AND n.nspname = 'public' AND k.contype = 'f' AND k.conrelid = child.oid AND k.confrelid = parent.oid
    AND own.attrelid = child.oid AND own.attnum = k.conkey[at] AND key.attrelid = parent.oid AND key.attnum = k.confkey[at]`;

/** Drivers and ORMs ask in these ways. Sent for each table, a query that makes all rows of a relation takes the square of their number. */
test.each([
  [
    "the table is named behind a left join",
    `SELECT attname, pg_get_expr(adbin, adrelid) FROM pg_attribute LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum
      JOIN pg_type y ON y.oid = atttypid JOIN pg_class c ON c.oid = attrelid WHERE relname = 't9' AND attnum > 0`,
    ["id ", "parent 7"],
  ],
  [
    "its schema is named first",
    `SELECT conname FROM pg_namespace n, pg_constraint, pg_class c
      WHERE n.oid = connamespace AND c.oid = conrelid AND nspname = 'public' AND relname = 't9' AND contype = 'p'`,
    ["t9_pkey"],
  ],
  [
    "the keys of all indexes are unnested first",
    `SELECT attname FROM (SELECT indrelid, key FROM pg_index, unnest(indkey) key) i JOIN pg_class c ON c.oid = indrelid
      LEFT JOIN pg_attribute ON attrelid = c.oid AND attnum = key WHERE relname = 't9'`,
    ["id"],
  ],
  [
    "a list of names",
    `SELECT relname, attname FROM pg_class c LEFT JOIN pg_attribute ON attrelid = c.oid AND attnum = 2
      WHERE relname IN ('t9'::varchar, 't0'::varchar)`,
    ["t0 ", "t9 parent"],
  ],
  [
    "a list of columns, with integers for oids",
    `SELECT attname FROM pg_namespace n JOIN pg_class c ON relnamespace = n.oid JOIN pg_attribute ON attrelid = c.oid
      JOIN (SELECT 1259 AS id, 1 AS at UNION ALL SELECT 1259, 2) v ON c.oid = v.id AND attnum = v.at`,
    ["oid", "relname"],
  ],
  [
    "a type with all that it is made of",
    `WITH RECURSIVE info AS NOT MATERIALIZED (
        SELECT y.oid, typname, typelem, CASE WHEN typtype = 'c' THEN (SELECT array_agg(atttypid) FROM pg_attribute JOIN pg_class c ON c.oid = attrelid
          WHERE reltype = y.oid) END AS fields FROM pg_type y),
      tree AS (SELECT * FROM info WHERE typname = 'pair' UNION ALL
        SELECT info.* FROM info, tree WHERE info.oid = tree.typelem AND tree.typelem <> 0 OR info.oid = ANY (tree.fields))
      SELECT typname FROM tree`,
    ["pair", "int4", "_mood", "mood"],
  ],
  ["the foreign keys of a table", `${foreignKeys} AND child.relname = 't9'`, ["t9 parent t8 id"]],
])("a query of few objects makes only their rows: %s", async (_, text, expected) => {
  const whole = vi.spyOn(virtualRows, "rows");
  expect((await rowsOf(text)).toSorted()).toEqual(expected.toSorted());
  const names = whole.mock.calls.map(([table]) => table.name);
  expect(names.filter((name) => name !== "pg_namespace")).toEqual([]);
});

test("a query of all foreign keys does not pair all columns of their tables", async () => {
  expect(await rowsOf(foreignKeys)).toHaveLength(tableCount);
  const plan = await rowsOf(`EXPLAIN (ANALYZE, TIMING OFF, SUMMARY OFF) ${foreignKeys}`);
  const joined = plan.map((line) =>
    Number(/(?:Join|Loop).*actual rows=(\d+)/.exec(line)?.[1] ?? 0),
  );
  // A table has eight columns with the system's.
  expect(Math.max(...joined)).toBe(8 * tableCount);
});

test("searches give way to a hash join where the objects turn out to be many", async () => {
  const text = `SELECT count(*) FROM pg_class c JOIN pg_index ON indrelid = c.oid WHERE relname LIKE 't%'`;
  expect(await rowsOf(text)).toEqual([String(tableCount + 1)]);
  expect(await rowsOf(`EXPLAIN (ANALYZE) ${text}`)).toContainEqual(
    expect.stringContaining("Hashed after"),
  );
});

/** For each relation, its columns with the oids of relations, and conditions on it. */
const members = {
  pg_class: {
    keys: ["oid"],
    filters: [
      "@.relname = 't9'",
      "@.relname IN ('t3', 't4_pkey', 'pair')",
      "@.relname LIKE 't14_'",
      "@.relkind = 'c'",
    ],
  },
  pg_attribute: {
    keys: ["attrelid"],
    filters: [
      "@.attnum = 2",
      "@.attname = 'parent' OR @.attname = 'moods'",
      "@.attrelid = 't3'::regclass",
    ],
  },
  pg_constraint: {
    keys: ["conrelid", "confrelid", "conindid"],
    filters: ["@.contype = 'f'", "@.conname = ANY ('{t4_pkey,t9_parent_fkey}')"],
  },
  pg_index: { keys: ["indrelid", "indexrelid"], filters: ["@.indisprimary"] },
  pg_type: {
    keys: ["typrelid"],
    filters: ["@.typname IN ('t9', 'mood', '_t3')", "@.typtype = 'c'"],
  },
} as const;

/** A join of two to four relations, each of which is named `prefix` and its name. */
function randomJoin(seed: number, prefix: string): string {
  const random = new SimRandom(seed);
  const pick = <Item>(items: readonly Item[]): Item => items[random.integer(items.length)] as Item;
  const keys: string[] = [];
  const filters: string[] = [];
  let from = "";
  for (let at = 0, count = 2 + random.integer(3); at < count; at++) {
    const [name, member] = pick(Object.entries(members));
    const key = `r${at}.${pick<string>(member.keys)}`;
    const filter = `(${pick<string>(member.filters).replaceAll("@", `r${at}`)})`;
    // Hundreds of types have 0 for their relation.
    const isPresent = `${key} <> 0`;
    if (at === 0) from = `${prefix}${name} r0`;
    else {
      const [one, other] = [pick(keys), pick(keys)];
      const tie = pick([
        `${key} = ${one}`,
        `${one} = ${key}`,
        `${key} = ${one}`,
        `${key} IN (${one}, ${other})`,
      ]);
      from += ` ${pick(["JOIN", "JOIN", "LEFT JOIN"])} ${prefix}${name} r${at} ON ${tie} AND ${pick([isPresent, `${isPresent} AND ${filter}`])}`;
    }
    if (at === 0 || random.integer(4) === 0) filters.push(filter);
    keys.push(key);
  }
  return `SELECT ${keys.join()} FROM ${from} WHERE ${filters.join(" AND ")}`;
}

test("random joins of the catalog give the rows that copies of it do", async () => {
  const columns = {
    pg_class: "oid, relname, relkind",
    pg_attribute: "attrelid, attnum, attname",
    pg_constraint: "conrelid, confrelid, conindid, contype, conname",
    pg_index: "indrelid, indexrelid, indisprimary",
    pg_type: "typrelid, typname, typtype",
  };
  // All copies are there before any is filled, since they are in the catalog, too.
  for (const [name, list] of Object.entries(columns))
    await rowsOf(`CREATE TABLE copy_${name} AS SELECT ${list} FROM ${name} WITH NO DATA`);
  for (const [name, list] of Object.entries(columns))
    await rowsOf(`INSERT INTO copy_${name} SELECT ${list} FROM ${name}`);
  let withRows = 0;
  for (let seed = 1; seed <= 100; seed++) {
    const text = randomJoin(seed, "");
    const expected = await rowsOf(randomJoin(seed, "copy_"));
    expect((await rowsOf(text)).toSorted(), text).toEqual(expected.toSorted());
    if (expected.length > 0) withRows++;
  }
  expect(withRows).toBeGreaterThan(10);
});

test("pg_locks is read once, also in a side that could run for each of a few rows", async () => {
  const whole = vi.spyOn(virtualRows, "rows");
  await rowsOf(`SELECT mode, relname FROM (VALUES (1259::oid), (1249), (1247)) v (id)
    LEFT JOIN (pg_locks l JOIN pg_class c ON c.oid = l.relation) ON c.oid = v.id`);
  expect(whole.mock.calls.filter(([table]) => table.name === "pg_locks")).toHaveLength(1);
});
