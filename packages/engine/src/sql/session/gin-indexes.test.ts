import * as fc from "fast-check";
import { expect, test } from "vitest";
import { indexSpan } from "#base/keys.ts";
import { CatalogStore } from "#catalog/store.ts";
import { VirtualTables } from "#catalog/snapshot.ts";
import type { BeginOptions, KvTransaction } from "#kv/api.ts";
import { SimClock } from "#runtime/sim/sim-clock.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { sampledCount } from "#testing/sampled.ts";
import { runText, showResult, SqlClient } from "#testing/sql-client.ts";

async function open(knobs = {}, kv = new MemoryKv()) {
  const client = await SqlClient.open(kv, simRuntime(1), 1, knobs);
  const session = await client.connect();
  const run = async (text: string) => showResult(await runText(session, text));
  return { kv, run };
}

/** How many entries the only secondary index of the table has. */
async function countEntries(kv: MemoryKv, name: string): Promise<number> {
  const transaction = kv.begin();
  const catalog = await new CatalogStore(new VirtualTables([])).at(transaction);
  const table = catalog.tables.find((one) => one.name === name);
  const [index] = table?.secondaryIndexes ?? [];
  const { rows } = await transaction.scan(indexSpan(table?.id ?? 0, index?.id ?? 0));
  return rows.length;
}

test("GIN indexes are refused until the upgrade is finalised", async () => {
  const { run } = await open({ clusterVersion: 2 });
  await run("CREATE TABLE t (id int PRIMARY KEY, a int[])");
  expect(await run("CREATE INDEX ON t USING gin (a)")).toContain(
    "GIN indexes need cluster version 3, and the cluster is at 2",
  );
});

const scalar = fc.constantFrom(1, 2, 2.5, "a", "b", true, null, "x".repeat(80), 1e30);
const { document } = fc.letrec((tie) => ({
  document: fc.oneof(
    { depthSize: "small", withCrossShrink: true },
    scalar,
    fc.array(tie("document"), { maxLength: 3 }),
    fc.dictionary(fc.constantFrom("a", "b", "k"), tie("document"), { maxKeys: 3 }),
  ),
}));
const items = fc.option(fc.array(fc.constantFrom(1, 2, 3, 4, null), { maxLength: 4 }), {
  freq: 8,
});
const json = fc.option(document, { freq: 8, nil: undefined });

const row = fc.record({ id: fc.nat(12), items, json });
const change = fc.record({
  kind: fc.constantFrom("insert", "upsert", "update", "move", "delete"),
  row,
});
type Change = typeof change extends fc.Arbitrary<infer Value> ? Value : never;

const arrayText = (value: readonly (number | null)[] | null): string =>
  value === null ? "NULL" : `'{${value.map((item) => item ?? "NULL").join(",")}}'::int[]`;
const jsonText = (value: unknown): string =>
  value === undefined ? "NULL" : `'${JSON.stringify(value)}'::jsonb`;

function changeText(
  table: string,
  { kind, row: { id, items: array, json: value } }: Change,
): string {
  const values = `(${id}, ${arrayText(array)}, ${jsonText(value)})`;
  switch (kind) {
    case "insert":
      return `INSERT INTO ${table} VALUES ${values} ON CONFLICT DO NOTHING`;
    case "upsert":
      return `INSERT INTO ${table} VALUES ${values} ON CONFLICT (id) DO UPDATE SET a = excluded.a || 4, j = excluded.j`;
    case "update":
      return `UPDATE ${table} SET (a, j) = (${arrayText(array)}, ${jsonText(value)}) WHERE id < ${id}`;
    case "move":
      return `UPDATE ${table} SET id = id + 100 WHERE id = ${id}`;
    default:
      return `DELETE FROM ${table} WHERE id = ${id}`;
  }
}

const condition = fc.oneof(
  fc
    .tuple(fc.constantFrom("a @>", "a <@", "a &&", "a ="), items)
    .map(([left, value]) => `${left} ${arrayText(value)}`),
  fc.tuple(json).map(([value]) => `j @> ${jsonText(value)}`),
  fc.tuple(json).map(([value]) => `${jsonText(value)} <@ j`),
  fc.constantFrom("j ? 'a'", "j ?| '{a,b}'", "j ?& '{a,k}'", "j ?| '{}'", "j ?& '{}'"),
);

const indexes = [
  "CREATE INDEX ON t USING gin (a, j)",
  "CREATE INDEX ON t USING gin (j jsonb_path_ops, a)",
  "CREATE INDEX ON t USING gin (j, a) WHERE id > 3",
];

test("queries find the same rows with and without a GIN index", { timeout: 120_000 }, async () => {
  let found = 0;
  await fc.assert(
    fc.property(
      fc.constantFrom(...indexes),
      fc.array(change, { minLength: 6, maxLength: 30 }),
      fc.array(fc.tuple(condition, condition), { minLength: 12, maxLength: 12 }),
      async (index, changes, conditions) => {
        const { kv, run } = await open();
        for (const table of ["t", "plain"]) {
          await run(`CREATE TABLE ${table} (id int PRIMARY KEY, a int[], j jsonb)`);
        }
        for (const [at, one] of changes.entries()) {
          if (at === Math.floor(changes.length / 2)) expect(await run(index)).toBe("CREATE INDEX");
          const [code] = (await run(changeText("plain", one))).split(" duplicate");
          expect(await run(changeText("t", one))).toContain(code);
        }
        for (const [first, second] of conditions) {
          const partial = index.includes("WHERE") ? " AND id > 5" : "";
          for (const where of [first, `${first} AND ${second}`]) {
            const rest = `WHERE ${where}${partial} ORDER BY id`;
            const rows = await run(`SELECT id FROM t ${rest}`);
            expect([where, rows]).toEqual([where, await run(`SELECT id FROM plain ${rest}`)]);
          }
          const plan = await run(`EXPLAIN SELECT id FROM t WHERE ${first}${partial}`);
          if (plan.includes("Bitmap Index Scan")) found++;
        }
        expect(await run("DELETE FROM t")).toContain("DELETE");
        expect(await countEntries(kv, "t")).toBe(0);
      },
    ),
    { numRuns: sampledCount(30) },
  );
  expect(found).toBeGreaterThan(sampledCount(100));
});

test("a value that asks for nothing in particular finds every row", async () => {
  const { run } = await open();
  await run("CREATE TABLE t (id int PRIMARY KEY, j jsonb)");
  await run("INSERT INTO t VALUES (1, '{}'), (2, '[1]'), (3, NULL), (4, '{\"a\": 1}')");
  await run("CREATE INDEX ON t USING gin (j)");
  const query = "SELECT string_agg(id::text, ',') FROM t WHERE j @>";
  expect(await run(`EXPLAIN ${query} (SELECT '{}'::jsonb)`)).toContain("Bitmap Index Scan");
  expect(await run(`${query} (SELECT '{}'::jsonb)`)).toContain("1,4");
  await run(`PREPARE p (jsonb) AS ${query} $1`);
  expect(await run("EXECUTE p ('{}')")).toContain("1,4");
  expect(await run("EXECUTE p ('[]')")).toContain("2");
  expect(await run("EXECUTE p ('{\"a\": 1}')")).toContain("4");
  expect(await run("EXECUTE p (NULL)")).toContain("∅");
});

test("a bulk insert writes an entry for each part", async () => {
  const smallChunks = { bulkChunkRowsInitial: 5, bulkChunkRowsMin: 3, bulkChunkRowsMax: 8 };
  const { kv, run } = await open(smallChunks);
  await run("CREATE TABLE t (id int PRIMARY KEY, a int[])");
  await run("CREATE INDEX ON t USING gin (a)");
  const insert = "INSERT INTO t SELECT i, ARRAY[i, i % 7, i % 7] FROM generate_series(10, 109) i";
  expect(await run(insert)).toBe("INSERT 0 100");
  expect(await countEntries(kv, "t")).toBe(200);
  expect(await run("SELECT count(*) FROM t WHERE a @> '{3}'")).toMatch(/\b15\b/);
});

/** Counts rows and entries that are read. */
class CountingKv extends MemoryKv {
  rowsRead = 0;

  override begin(options?: BeginOptions): KvTransaction {
    const transaction = super.begin(options);
    const { scan, getMany } = transaction;
    transaction.scan = async (...args) => {
      const chunk = await scan.apply(transaction, args);
      this.rowsRead += chunk.rows.length;
      return chunk;
    };
    transaction.getMany = async (...args) => {
      const values = await getMany.apply(transaction, args);
      this.rowsRead += values.length;
      return values;
    };
    return transaction;
  }
}

test("few rows are read for a rare term, whatever stands beside it", async () => {
  const kv = new CountingKv();
  // No job: time stands still here.
  const { run } = await open({ schemaChangeJobRows: 100_000 }, kv);
  await run("CREATE TABLE t (id int PRIMARY KEY, j jsonb)");
  const parts = "'all', true, 'half', i % 2, 'own', i";
  await run(
    `INSERT INTO t SELECT i, jsonb_build_object(${parts}) FROM generate_series(1, 12000) i`,
  );
  await run("CREATE INDEX ON t USING gin (j)");
  const rowsRead = async (where: string): Promise<number> => {
    const before = kv.rowsRead;
    expect(await run(`SELECT id FROM t WHERE ${where}`)).not.toContain("ERROR");
    return kv.rowsRead - before;
  };
  expect(await rowsRead(`j @> '{"own": 77}'`)).toBeLessThan(200);
  expect(await rowsRead(`j @> '{"own": 77, "all": true, "half": 1}'`)).toBeLessThan(400);
  expect(await rowsRead(`j ? 'absent' AND j @> '{"all": true}'`)).toBeLessThan(200);
});

/** One for whom every look at it is another long stretch of work. It counts how often others got their turn. */
class SlowClock extends SimClock {
  turns = 0;
  #nowMs = 0;

  override monotonicMs(): number {
    return (this.#nowMs += 100);
  }

  override yield(): Promise<void> {
    this.turns++;
    return Promise.resolve();
  }
}

test.each([
  ["one row with 10,000 terms", 1, 10_000],
  ["500 rows with 20 terms", 500, 20],
])("others get their turn in between: %s", async (_, rows, terms) => {
  const clock = new SlowClock();
  const client = await SqlClient.open(new MemoryKv(), simRuntime(1, { clock }), 1);
  const session = await client.connect();
  const turnsOf = async (text: string) => {
    const before = clock.turns;
    expect((await runText(session, text)).error).toBeUndefined();
    return clock.turns - before;
  };
  await turnsOf("CREATE TABLE t (id int PRIMARY KEY, a int[])");
  const fill = `INSERT INTO t SELECT r, ARRAY(SELECT g + r FROM generate_series(1, ${terms}) g) FROM generate_series(1, ${rows}) r`;
  const statements = [fill, "UPDATE t SET id = -id", "DELETE FROM t"];
  const plain: number[] = [];
  for (const text of statements) plain.push(await turnsOf(text));
  await turnsOf(fill);
  expect(await turnsOf("CREATE INDEX ON t USING gin (a)")).toBeGreaterThan(75);
  await turnsOf("DELETE FROM t");
  for (const [at, text] of statements.entries()) {
    // While terms are made, while they are changed, and while the transaction gets them.
    expect((await turnsOf(text)) - (plain[at] ?? 0), text).toBeGreaterThan(3 * 75);
  }
});

test("a short range of keys is read instead of a GIN index, and a long one is not", async () => {
  const { run } = await open();
  await run(`CREATE TABLE t (id int PRIMARY KEY, a int[]); CREATE INDEX by_item ON t USING gin (a);
    INSERT INTO t SELECT g, ARRAY[g % 100, -1] FROM generate_series(1, 1500) g`);
  await run("ANALYZE t");
  const query = "EXPLAIN SELECT * FROM t WHERE a @> '{1}' AND id BETWEEN 1 AND";
  expect(await run(`${query} 10`)).toContain("t_pkey");
  expect(await run(`${query} 1000`)).toContain("by_item");
  // Unless all rows have the term.
  expect(await run(`${query.replace("{1}", "{-1}")} 1000`)).toContain("t_pkey");
});
