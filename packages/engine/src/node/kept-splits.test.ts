import type pg from "pg";
import { afterAll, beforeAll, expect, test } from "vitest";
import { RealNode } from "#testing/real-node.ts";

/** Nodes read the names of keys anew only now and then. */
const soon = { timeout: 20_000 };

let node: RealNode;
let client: pg.Client;

beforeAll(async () => {
  node = await RealNode.start();
  client = await node.connect();
});

afterAll(async () => {
  await client.end();
  await node.stop();
});

async function splitsOf(table: string): Promise<readonly string[]> {
  const { rows } = await client.query<{ start_key: string }>(
    `SHOW RANGES FROM INDEX ${table}_pkey`,
  );
  return rows.flatMap(({ start_key }) => (start_key.startsWith(`${table} (`) ? [start_key] : []));
}

async function create(table: string, rows: number, splits: readonly number[]): Promise<void> {
  await client.query(`CREATE TABLE ${table} (id int PRIMARY KEY, v int)`);
  await client.query(`INSERT INTO ${table} SELECT g, g FROM generate_series(1, ${rows}) g`);
  await client.query(`ALTER TABLE ${table} SPLIT AT VALUES (${splits.join("), (")})`);
}

test.for([
  ["emptied", 100, "TRUNCATE emptied", true],
  ["converted", 100, "ALTER TABLE converted ALTER id TYPE bigint, ALTER v TYPE text", true],
  ["by_job", 11_000, "ALTER TABLE by_job ALTER v TYPE text", true],
  ["other_type", 100, "ALTER TABLE other_type ALTER id TYPE text", false],
  [
    "other_key",
    100,
    "ALTER TABLE other_key DROP CONSTRAINT other_key_pkey, ADD PRIMARY KEY (v)",
    false,
  ],
] as const)(
  "the table %s is split as before, unless its keys are others",
  async ([table, rows, change, areKept]) => {
    await create(table, rows, [30, 60]);
    await client.query(change);
    await expect
      .poll(() => splitsOf(table), soon)
      .toEqual(areKept ? [`${table} (30)`, `${table} (60)`] : []);
  },
);

test("of many splits, some from all over the table are kept", async () => {
  await create(
    "many",
    100,
    Array.from({ length: 64 }, (_, at) => at + 2),
  );
  await client.query("TRUNCATE many");
  await expect
    .poll(() => splitsOf("many"), soon)
    .toEqual(Array.from({ length: 32 }, (_, at) => `many (${2 * at + 2})`));
});
