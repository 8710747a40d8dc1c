import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import { MetadataMigrator } from "#catalog/metadata/metadata-migrator.ts";
import { decodeTable, recordKind } from "#catalog/record.ts";
import { VirtualTables } from "#catalog/snapshot.ts";
import { CatalogStore } from "#catalog/store.ts";
import type { BeginOptions, KvClient } from "#kv/api.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { TableExpressions } from "#sql/bind/table-expressions.ts";
import { loadParser } from "#sql/parse/parser.ts";
import { catalogFunctions } from "#sql/pg-catalog/catalog-functions.ts";
import { builtinFunctionRegistry } from "#sql/types/builtin-functions.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { keyBytes } from "#testing/sorted-strings.ts";
import { runText, SqlClient } from "#testing/sql-client.ts";
import { metadataMigrations } from "./metadata-migrations.ts";

await loadParser();
const functions = builtinFunctionRegistry([catalogFunctions]);
const runtime = simRuntime(1);

/** The catalog that this release, or 9a5605c, has written. */
async function catalogOf(format: 1 | 2): Promise<MemoryKv> {
  const url = new URL(`../../testing/golden/catalog-v${format}.json`, import.meta.url);
  const records = JSON.parse(readFileSync(url, "utf8")) as Record<string, string>;
  const kv = new MemoryKv();
  const transaction = kv.begin();
  for (const [key, value] of Object.entries(records)) {
    transaction.put(Buffer.from(key, "hex"), Buffer.from(value));
  }
  await transaction.commit();
  return kv;
}

/** The texts of all defaults and checks. */
function textsOf(kv: MemoryKv): readonly string[] {
  const tables: TableDescriptor[] = [];
  for (const [key, versions] of kv.versions.entries("", undefined)) {
    const value = versions.at(-1)?.value;
    if (value !== undefined && recordKind(keyBytes(key)) === "table")
      tables.push(decodeTable(value));
  }
  return tables.flatMap(({ columns, checks }) => [
    ...columns.flatMap(({ defaultSql }) => defaultSql ?? []),
    ...checks.map(({ conditionSql }) => conditionSql),
  ]);
}

class Death extends Error {}

/** The node dies over its commit after so many: before it has taken place, or after it. */
function mortal(kv: MemoryKv, commits: number): KvClient {
  let left = commits;
  return {
    begin(options?: BeginOptions) {
      const transaction = kv.begin(options);
      const commit = transaction.commit.bind(transaction);
      transaction.commit = async () => {
        if (left === 0) throw new Death();
        const outcome = await commit();
        left -= 1;
        if (left === 0 && commits % 2 === 0) throw new Death();
        return outcome;
      };
      return transaction;
    },
    promiseOn: () => undefined,
    sawChange: () => undefined,
    writeTravelMs: 0,
    withholdPromises: () => Promise.resolve(),
    newestWithoutMajority: () => undefined,
    writtenKeys: (span, options) => kv.writtenKeys(span, options),
    takeScanTasks: () => undefined,
    groupCommitsWhile: () => undefined,
    now: () => kv.now(),
    fill: (entries, options) => kv.fill(entries, options),
  };
}

function migrator(kv: KvClient, version: number, clusterVersion = 1): MetadataMigrator {
  return new MetadataMigrator({
    runtime,
    kv,
    store: new CatalogStore(new VirtualTables([])),
    migrations: metadataMigrations({ functions, tableExpressions: new TableExpressions() }),
    wanted: () => ({ version, clusterVersion }),
    tablesMax: 1,
  });
}

async function migrate(
  kv: KvClient,
  version: number,
  clusterVersion = 1,
): Promise<MetadataMigrator> {
  const node = migrator(kv, version, clusterVersion);
  await runtime.clock.time.run(node.migrate());
  return node;
}

test("defaults and checks of 9a5605c get PostgreSQL's words, and their own again on the way back", async () => {
  const kv = await catalogOf(1);
  const before = textsOf(kv);
  const node = await migrate(kv, 2);
  expect(node.state).toEqual({ version: 2, clusterVersion: 1 });
  expect(node.pending).toEqual([]);
  const after = textsOf(kv);
  expect(after).toEqual([
    "'new'::text",
    "now()",
    "'open'::text",
    "'a\\b'::text",
    "'k'::bpchar",
    "\nCASE\n    WHEN true THEN 1\n    ELSE 2\nEND",
    "(CURRENT_TIMESTAMP)::timestamp(3) with time zone",
    "((size > 0) AND (size < 9) AND (size <> 5))",
    "\nCASE\n    WHEN (word = 'x'::text) THEN false\n    ELSE true\nEND",
    "(word <> 'a\\b'::text)",
    "(id > 0)",
  ]);
  // What changed since stays as it is.
  const session = await (await SqlClient.open(kv, runtime)).connect();
  await runText(session, "ALTER TABLE worded ALTER path SET DEFAULT 'mine'");
  await migrate(kv, 1);
  expect(textsOf(kv)).toEqual(before.with(3, "'mine'::text"));
});

test("what this release writes is in the newest form", async () => {
  const kv = await catalogOf(2);
  const before = textsOf(kv);
  await migrate(kv, 2);
  expect(textsOf(kv)).toEqual(before);
});

test("wherever its node dies, a migration goes on from there, forward and back", async () => {
  const whole = await catalogOf(1);
  const before = textsOf(whole);
  await migrate(whole, 2);
  const after = textsOf(whole);
  let deaths = 0;
  for (let commits = 0; commits < 14; commits++) {
    const kv = await catalogOf(1);
    const hasDied = (version: number) =>
      migrate(mortal(kv, commits), version).then(
        () => 0,
        (error: unknown) => {
          expect(error).toBeInstanceOf(Death);
          return 1;
        },
      );
    deaths += await hasDied(2);
    // Turned back halfway, it leaves nothing behind.
    if (commits % 3 === 0) {
      await migrate(kv, 1);
      expect(textsOf(kv), `turned back after ${commits}`).toEqual(before);
    }
    await migrate(kv, 2);
    expect(textsOf(kv), `forward after ${commits}`).toEqual(after);
    deaths += await hasDied(1);
    const node = await migrate(kv, 1);
    expect(textsOf(kv), `back after ${commits}`).toEqual(before);
    expect(node.state?.version).toBe(1);
  }
  expect(deaths).toBeGreaterThan(15);
});

test("tables that an older release creates meanwhile are migrated when the cluster is raised", async () => {
  const kv = await catalogOf(1);
  await migrate(kv, 2);
  const after = textsOf(kv);
  const late = await catalogOf(1);
  for (const [key, versions] of late.versions.entries("", undefined)) {
    const transaction = kv.begin();
    transaction.put(keyBytes(key), versions.at(-1)?.value ?? new Uint8Array(0));
    await transaction.commit();
  }
  await migrate(kv, 2);
  expect(textsOf(kv)).not.toEqual(after);
  const node = migrator(kv, 2, 2);
  expect(node.pending.map(({ version }) => version)).toEqual([2, 2]);
  await runtime.clock.time.run(node.migrate());
  expect(textsOf(kv)).toEqual(after);
  expect(node.state).toEqual({ version: 2, clusterVersion: 2 });
});
