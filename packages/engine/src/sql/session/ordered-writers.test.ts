import { expect, test } from "vitest";
import { indexSpan } from "#base/keys.ts";
import { calmLink } from "#runtime/sim/sim-network.ts";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { openSplitTable, splitTableId } from "#testing/split-table.ts";

const rowCount = 60;
const begin = "BEGIN ISOLATION LEVEL READ COMMITTED";

/** PostgreSQL gives such writers no error. Statements outside a block lock nothing before their commit, and the others do. */
test.for([1, 2, 3])(
  "writers that go by key order, in and outside blocks, get neither 40P01 nor 40001 (seed %i)",
  async (seed) => {
    const statements = [
      "CREATE TABLE t (id int PRIMARY KEY, n int)",
      "CREATE INDEX ON t (n)",
      `INSERT INTO t SELECT g, 0 FROM generate_series(1, ${rowCount}) g`,
    ];
    const { cluster, time, run, read, keepWriting, checkIndexes } = await openSplitTable({
      seed,
      statements,
    });
    const random = new SimRandom(seed);
    const { replicaOperations, splits } = cluster.node(1).running.cluster;
    await cluster.setKnob("placement_frozen", "true");
    for (const [at, { key }] of (await read(indexSpan(splitTableId, 1))).entries()) {
      if (at % 8 !== 7) continue;
      const split = await time.run(splits.splitAt(key));
      if (split.kind !== "done") expect.fail(split.reason);
      await time.runFor(300);
      await time.run(replicaOperations.transferLease(split.value.right.rangeId, 1 + (at % 3)));
    }
    cluster.network.setFaults({ ...calmLink, delayMsMax: 3 });

    let updatedCount = 0;
    const writers = keepWriting([1, 2, 3, 1, 2, 3], 25, (_, session) => {
      const ids = new Set(Array.from({ length: 7 }, () => 1 + random.integer(rowCount)));
      const update = `UPDATE t SET n = n + 1 WHERE id IN (${[...ids].join(", ")})`;
      updatedCount += ids.size;
      return session < 3 ? update : `${begin}; ${update}; COMMIT`;
    });
    await time.runFor(8_000);
    expect(await writers.stop()).toEqual([]);
    expect(await run("SELECT sum(n) FROM t")).toContain(`\n${updatedCount}\n`);
    await checkIndexes();
  },
);

test.for([
  ["DELETE FROM t WHERE id = 1", "3|a|1"],
  ["UPDATE t SET name = 'c' WHERE id = 1", "3|a|1"],
  ["UPDATE t SET n = 5 WHERE id = 1", "1|a|6"],
] as const)(
  "an upsert by a unique column that waits for a row lets its holder go on with %s",
  async ([change, row]) => {
    const statements = [
      "CREATE TABLE t (id int PRIMARY KEY, name text UNIQUE, n int)",
      "INSERT INTO t VALUES (1, 'a', 0), (2, 'b', 0)",
    ];
    const { time, run, connect } = await openSplitTable({ seed: 1, statements });
    const [holder, waiter] = [await connect(2), await connect(3)];
    await time.run(holder(`${begin}; SELECT FROM t WHERE id = 1 FOR UPDATE`));
    const upsert = "INSERT INTO t VALUES (3, 'a', 1) ON CONFLICT (name) DO UPDATE SET n = t.n + 1";
    const waiting = waiter(`${begin}; ${upsert}; COMMIT`);
    await time.runFor(200);
    expect(await time.run(holder(`${change}; COMMIT`))).toMatch(/COMMIT$/);
    expect(await time.run(waiting)).toMatch(/INSERT 0 1\nCOMMIT$/);
    expect(await run("SELECT concat_ws('|', id, name, n) FROM t WHERE name = 'a'")).toContain(row);
  },
);

test.for([1, 2])(
  "upserts that are sorted by a unique column meet each other and DELETE without a deadlock (seed %i)",
  async (seed) => {
    const statements = [
      "CREATE TABLE t (id serial PRIMARY KEY, name int UNIQUE, n int)",
      "INSERT INTO t (name, n) SELECT 12 - g, 0 FROM generate_series(1, 12) g",
    ];
    const { cluster, time, keepWriting, checkIndexes } = await openSplitTable({ seed, statements });
    const random = new SimRandom(seed);
    cluster.network.setFaults({ ...calmLink, delayMsMax: 3 });
    const upsert = (names: readonly number[]) =>
      `INSERT INTO t (name, n) VALUES ${names.map((name) => `(${name}, 0)`).join(", ")}
      ON CONFLICT (name) DO UPDATE SET n = t.n + 1`;
    const writers = keepWriting([1, 2, 3, 1, 2, 3], 25, () => {
      const names = [...new Set([1, 2, 3, 4].map(() => random.integer(12)))].sort((a, b) => a - b);
      return random.pick([
        upsert(names),
        `${begin}; ${upsert(names)}; COMMIT`,
        `${begin}; ${names.map((name) => upsert([name])).join("; ")}; COMMIT`,
        `${begin}; DELETE FROM t WHERE name = ${random.integer(12)}; COMMIT`,
      ]);
    });
    await time.runFor(6_000);
    expect(await writers.stop()).toEqual([]);
    await checkIndexes();
  },
);
