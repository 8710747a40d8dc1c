import * as fc from "fast-check";
import { expect, test, vi } from "vitest";
import type { Timestamp } from "#base/hlc.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { sampledCount } from "#testing/sampled.ts";
import { runText, SqlClient } from "#testing/sql-client.ts";
import { changedKeysMax, journalPlaces } from "./journal.ts";
import { LoadedCatalog } from "./loaded-catalog.ts";
import { VirtualTables } from "./snapshot.ts";
import { CatalogStore } from "./store.ts";

const newStore = () => new CatalogStore(new VirtualTables([]));

async function contentAt(kv: MemoryKv, store: CatalogStore, asOf?: Timestamp) {
  const transaction = kv.begin({ asOf });
  const { version, databases, schemas, tables, sequences, types, views } =
    await store.at(transaction);
  transaction.rollback();
  return { version, databases, schemas, tables, sequences, types, views };
}

async function connect(kv: MemoryKv, nodeId: number, clusterVersion = 12) {
  return (await SqlClient.open(kv, simRuntime(nodeId), nodeId, { clusterVersion })).connect();
}

const number = fc.nat(2);

/** Many fail, which changes nothing. */
const statement = fc.oneof(
  number.map((a) => `CREATE TABLE t${a} (id serial PRIMARY KEY, v int)`),
  number.map((a) => `DROP TABLE t${a} CASCADE`),
  number.map((a) => `TRUNCATE t${a}`),
  fc.tuple(number, number).map(([a, b]) => `ALTER TABLE t${a} ADD r${b} int REFERENCES t${b}`),
  fc.tuple(number, number).map(([a, b]) => `ALTER TABLE t${a} SET SCHEMA s${b}`),
  fc.tuple(number, number).map(([a, b]) => `CREATE VIEW w${b} AS SELECT v FROM t${a}`),
  number.map((a) => `SELECT nextval('t${a}_id_seq')`),
  number.map((a) => `SELECT setval('t${a}_id_seq', 7)`),
  number.map((a) => `CREATE SCHEMA s${a}; CREATE TYPE s${a}.e AS ENUM ('a')`),
  number.map((a) => `DROP SCHEMA s${a} CASCADE`),
  fc.constantFrom("CREATE DATABASE d", "DROP DATABASE d"),
);

test("a node that follows the journal has the catalog that is read whole, at any time and whoever has written no entry", async () => {
  const step = fc.record({
    text: statement,
    writer: fc.constantFrom(0, 0, 0, 1, 1, 1, 2),
    /** Each by one of the followers, so many steps back. */
    reads: fc.array(fc.tuple(fc.nat(1), fc.oneof(fc.constant(0), fc.nat(20))), { maxLength: 2 }),
  });
  await fc.assert(
    fc.property(fc.array(step, { minLength: 30, maxLength: 50 }), async (steps) => {
      const kv = new MemoryKv();
      // The last one has not heard yet that the upgrade is finalised.
      const writers = [await connect(kv, 1), await connect(kv, 2), await connect(kv, 3, 11)];
      const followers = [newStore(), newStore()];
      const times: Timestamp[] = [];
      for (const { text, writer, reads } of steps) {
        const session = writers[writer];
        if (session !== undefined) await runText(session, text);
        times.unshift(kv.now());
        for (const [follower, back] of reads) {
          const asOf = back === 0 ? undefined : times[back];
          expect(await contentAt(kv, followers[follower] ?? newStore(), asOf)).toEqual(
            await contentAt(kv, newStore(), asOf),
          );
        }
      }
    }),
    { numRuns: sampledCount(30) },
  );
});

test("a node reads all records when the ring has gone round, or after a change that is too large for it", async () => {
  const kv = new MemoryKv();
  const [writer, follower] = [await connect(kv, 1), newStore()];
  const readAll = vi.spyOn(LoadedCatalog.prototype, "readAll");
  let made = 0;
  const make = () => `CREATE SEQUENCE s${made++};`;
  const readsAllAfter = async (texts: readonly string[]): Promise<boolean> => {
    for (const text of texts) expect((await runText(writer, text)).error).toBeUndefined();
    const expected = await contentAt(kv, newStore());
    readAll.mockClear();
    expect(await contentAt(kv, follower)).toEqual(expected);
    return readAll.mock.calls.length > 0;
  };
  const many = (length: number) => Array.from({ length }, make);
  expect(await readsAllAfter(many(1))).toBe(true);
  expect(await readsAllAfter(many(journalPlaces))).toBe(false);
  expect(await readsAllAfter(many(journalPlaces + 1))).toBe(true);
  // Its place in the ring still has the entry of an earlier version.
  expect(await readsAllAfter([many(changedKeysMax + 1).join("")])).toBe(true);
  expect(await readsAllAfter(many(2))).toBe(false);
  readAll.mockRestore();
});
