import * as fc from "fast-check";
import { expect, test } from "vitest";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { sampledCount } from "#testing/sampled.ts";
import { runText, SqlClient } from "#testing/sql-client.ts";
import type { CatalogSource } from "./catalog-source.ts";
import { changesBetween, withChanges } from "./object-change.ts";
import { descriptorOf, type StoredRelation } from "./relations.ts";
import type { CatalogSnapshot } from "./snapshot.ts";
import { VirtualTables } from "./snapshot.ts";
import { CatalogStore } from "./store.ts";

const number = fc.integer({ min: 0, max: 3 });

/** Statements that make, change, rename and drop relations of few names; many fail, which changes nothing. */
const statement = fc.oneof(
  fc
    .tuple(number, number)
    .map(
      ([a, b]) =>
        `CREATE TABLE t${a} (id serial PRIMARY KEY, v int UNIQUE, r int REFERENCES t${b})`,
    ),
  number.map((a) => `CREATE TABLE t${a} (id int PRIMARY KEY, v int)`),
  number.map((a) => `DROP TABLE t${a} CASCADE`),
  fc.tuple(number, number).map(([a, b]) => `ALTER TABLE t${a} RENAME TO t${b}`),
  fc.tuple(number, number).map(([a, b]) => `CREATE INDEX i${b} ON t${a} (v)`),
  fc.tuple(number, number).map(([a, b]) => `ALTER INDEX i${a} RENAME TO t${b}`),
  number.map((a) => `DROP INDEX i${a}`),
  fc.tuple(number, number).map(([a, b]) => `CREATE VIEW w${b} AS SELECT v FROM t${a}`),
  fc.tuple(number, number).map(([a, b]) => `CREATE SEQUENCE s${b} OWNED BY t${a}.v`),
  number.map((a) => `DROP SEQUENCE s${a} CASCADE`),
  number.map((a) => `CREATE TYPE c${a} AS (x int)`),
  number.map((a) => `DROP TYPE c${a}`),
  fc.constantFrom("DROP SCHEMA public CASCADE", "CREATE SCHEMA public"),
  fc.constantFrom("BEGIN", "COMMIT", "ROLLBACK", "SAVEPOINT p", "ROLLBACK TO p"),
);

const initialOf = (relation: StoredRelation) => [descriptorOf(relation).name.charAt(0)];

/** All that can be asked of a snapshot, in words. */
function contentOf(snapshot: CatalogSnapshot): unknown {
  const { schemas, tables, sequences, types, views } = snapshot;
  const names = [0, 1, 2, 3].flatMap((at) => ["t", "i", "w", "s", "c"].map((one) => `${one}${at}`));
  for (const initial of ["t", "w", "s"]) {
    const expected = [...tables, ...sequences, ...views].filter(({ name }) => name[0] === initial);
    expect(snapshot.relationsBy(initialOf, initial).map(descriptorOf)).toEqual(
      expected.sort((one, other) => one.id - other.id),
    );
  }
  return {
    schemas,
    tables,
    sequences,
    types,
    views,
    named: names.map((name) => snapshot.findRelation("public", name)),
    referrers: tables.map(({ id }) => snapshot.referrersOf(id)),
    owned: tables.map(({ id }) => snapshot.sequencesOf(id)),
    byOid: [...tables, ...sequences, ...views].map(({ id }) => snapshot.findRelationById(id)),
  };
}

test("the first schema change may be that of the schema that is there from the beginning", async () => {
  const session = await (await SqlClient.open(new MemoryKv(), simRuntime(1))).connect();
  for (const text of ["DROP SCHEMA public", "CREATE SCHEMA public"]) {
    expect((await runText(session, text)).error).toBeUndefined();
  }
});

/** Few random statements would find something to work on in an empty database. */
const beginning = "CREATE TABLE t0 (id serial PRIMARY KEY, v int); CREATE TYPE c0 AS (x int)";

test("a catalog that was changed step by step is the one that is read as a whole, in each database", async () => {
  const step = fc.record({ text: statement, at: fc.nat(2), isRead: fc.boolean() });
  await fc.assert(
    fc.property(fc.array(step, { minLength: 15, maxLength: 30 }), async (steps) => {
      const kv = new MemoryKv();
      const client = await SqlClient.open(kv, simRuntime(1));
      const first = await client.connect();
      await runText(first, beginning);
      await runText(first, "CREATE DATABASE other");
      const sessions = [first];
      for (const database of ["other", "postgres"]) {
        sessions.push(await client.connect(undefined, undefined, { database }));
      }
      const virtualTables = new VirtualTables([]);
      const kept = new CatalogStore(virtualTables);
      const earlier = new Map<CatalogSource, CatalogSnapshot>();
      const read = async (source: CatalogSource): Promise<CatalogSnapshot> => {
        const transaction = kv.begin();
        const snapshot = await source.at(transaction);
        transaction.rollback();
        return snapshot;
      };
      for (const { text, at, isRead } of [{ text: beginning, at: 1, isRead: true }, ...steps]) {
        await runText(sessions[at] ?? first, text);
        if (!isRead) continue;
        for (const { id } of (await read(kept)).databases) {
          const before = earlier.get(kept.ofDatabase(id));
          const after = await read(kept.ofDatabase(id));
          const whole = await read(new CatalogStore(virtualTables).ofDatabase(id));
          expect(contentOf(after)).toEqual(contentOf(whole));
          const made = before && withChanges(before, changesBetween(before, after));
          if (made !== undefined) expect(contentOf(made)).toEqual(contentOf(whole));
          // Lookups go back, too.
          if (before !== undefined) contentOf(before);
          earlier.set(kept.ofDatabase(id), after);
        }
      }
    }),
    { numRuns: sampledCount(20) },
  );
});
