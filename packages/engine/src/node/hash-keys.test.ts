import type pg from "pg";
import { afterAll, beforeAll, expect, test } from "vitest";
import { RealNode } from "#testing/real-node.ts";

/** Primary keys USING HASH over a connection to a real node; the names are those of the runbook's gate. */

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

async function one(text: string, values: readonly unknown[] = []): Promise<unknown> {
  const { rows } = await client.query<unknown[]>({ text, values: [...values], rowMode: "array" });
  return rows[0]?.[0];
}

function definitionOf(table: string): Promise<unknown> {
  return one("SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conname = $1", [
    `${table}_pkey`,
  ]);
}

test("phase10_hash_primary_key_create_insert_and_scan", async () => {
  const notices: unknown[] = [];
  client.on("notice", ({ message }) => notices.push(message));
  await client.query(
    "CREATE TABLE facts (id bigint NOT NULL, v bigint, PRIMARY KEY (id) USING HASH) WITH (hash_shards = 8)",
  );
  expect(notices).toEqual([]);
  await client.query("INSERT INTO facts SELECT n, n * 2 FROM generate_series(1, 2000) AS n");

  expect(await one("SELECT count(*) FROM facts")).toBe("2000");
  expect(await one("SELECT count(*) FROM facts WHERE id BETWEEN 100 AND 120")).toBe("21");
  expect(await one("SELECT v FROM facts WHERE id = $1", [1234])).toBe("2468");
  const { rows } = await client.query("SELECT id FROM facts ORDER BY id DESC LIMIT 3");
  expect(rows).toEqual([{ id: "2000" }, { id: "1999" }, { id: "1998" }]);
  expect(await definitionOf("facts")).toBe("PRIMARY KEY (id) USING HASH WITH (bucket_count='8')");

  // Each bucket is a range by now, and has rows. Those are counted when they are flushed.
  const rowsOfBuckets = async () => {
    const { rows: ranges } = await client.query<{ start_key: string; record_count: string }>(
      "SHOW RANGES FROM TABLE facts",
    );
    const buckets = ranges.filter(({ start_key }) => start_key.startsWith("facts bucket "));
    return buckets.map(({ record_count }) => Number(record_count) > 150);
  };
  await expect.poll(rowsOfBuckets, { timeout: 20_000 }).toEqual(Array(8).fill(true));
  await expect(client.query("ALTER TABLE facts SPLIT AT VALUES (5)")).rejects.toMatchObject({
    code: "0A000",
  });
});

test("UNIQUE on the columns of a key USING HASH is an ordered index of its own", async () => {
  await client.query("CREATE TABLE twice (id bigint, PRIMARY KEY (id) USING HASH, UNIQUE (id))");
  const names = "SELECT string_agg(indexname, ' ' ORDER BY indexname) FROM pg_indexes";
  expect(await one(`${names} WHERE tablename = 'twice'`)).toBe("twice_id_key twice_pkey");
});

test("phase10_hash_primary_key_migration_backfills_online", async () => {
  await client.query("CREATE TABLE moved (id bigint PRIMARY KEY, v text)");
  await client.query("CREATE INDEX moved_v ON moved (v)");
  await client.query("INSERT INTO moved SELECT n, 'v' || n FROM generate_series(1, 1500) AS n");

  // What is acknowledged meanwhile stays. The change gives way to writers, and is to be asked for again.
  const writer = await node.connect();
  const written = 1520;
  const write = async (): Promise<void> => {
    for (let id = 1501; id <= written; id++) {
      await writer.query("INSERT INTO moved VALUES ($1, $2)", [id, `v${id}`]);
    }
  };
  const change = async (): Promise<void> => {
    try {
      await client.query(
        "ALTER TABLE moved ALTER PRIMARY KEY USING COLUMNS (id) USING HASH WITH (bucket_count = 16)",
      );
    } catch (error) {
      expect(error).toMatchObject({ code: "40001" });
      await change();
    }
  };
  await Promise.all([write(), change()]);
  await writer.end();

  expect(await one("SELECT count(*) FROM moved")).toBe(String(written));
  expect(await one("SELECT id FROM moved WHERE v = 'v777'")).toBe("777");
  await client.query("INSERT INTO moved SELECT n, 'w' FROM generate_series(100001, 100500) AS n");
  expect(await one("SELECT count(*) FROM moved")).toBe(String(written + 500));
  expect(await definitionOf("moved")).toBe("PRIMARY KEY (id) USING HASH WITH (bucket_count='16')");

  await client.query("ALTER TABLE moved SET TBLPROPERTIES (primary_key_distribution = 'range')");
  expect(await definitionOf("moved")).toBe("PRIMARY KEY (id)");
  expect(await one("SELECT count(*) FROM moved")).toBe(String(written + 500));
});

test("the kill switches refuse new keys USING HASH, and changes, and nothing else", async () => {
  const create = "CREATE TABLE switched (id int PRIMARY KEY USING HASH, v int)";
  const change = "ALTER TABLE switched SET TBLPROPERTIES (buckets = 4)";
  const refused = { code: "0A000" };
  await client.query("SET CLUSTER SETTING phase10_hash_pk_ddl_enabled = false");
  await expect(client.query(create)).rejects.toMatchObject(refused);
  await client.query("CREATE TABLE ordinary (id int PRIMARY KEY)");
  await client.query("RESET CLUSTER SETTING phase10_hash_pk_ddl_enabled");
  await client.query(create);

  await client.query("SET CLUSTER SETTING phase10_hash_pk_migration_enabled = false");
  await expect(client.query(change)).rejects.toMatchObject(refused);
  await expect(
    client.query("ALTER TABLE switched ALTER PRIMARY KEY USING COLUMNS (id)"),
  ).rejects.toMatchObject(refused);
  await client.query("INSERT INTO switched VALUES (1, 2)");
  await client.query("ALTER TABLE switched ADD COLUMN w int");
  expect(await one("SELECT v FROM switched WHERE id = 1")).toBe(2);
  await client.query("RESET CLUSTER SETTING phase10_hash_pk_migration_enabled");
  await client.query(change);
  expect(await definitionOf("switched")).toContain("bucket_count='4'");
});
