import { entriesOf } from "#testing/stored-entries.ts";
import { expect, test } from "vitest";
import { indexSpan, firstStagedIndexId, tableSpan } from "#base/keys.ts";
import { garbageSpan, stagingSpan } from "#catalog/record.ts";
import { collectStagings } from "#catalog/staging.ts";
import { openSplitTable, splitTableId } from "#testing/split-table.ts";

const rowCount = 600;

/** Each change of the table is staged, in several pieces, and none may keep all of its rows for the commit. */
async function open(seed: number) {
  const table = await openSplitTable({
    seed,
    statements: [
      "CREATE TABLE t (id int PRIMARY KEY, v int NOT NULL, w int UNIQUE, x text)",
      "CREATE INDEX parts ON t USING gin ((ARRAY[v, v, 7]))",
      `INSERT INTO t SELECT g, g % 50, g, g FROM generate_series(1, ${rowCount}) g`,
    ],
    knobs: { schemaChangeJobRows: 100, schemaChangeRowsMax: 1, schemaChangeSortBytesMax: 16_384 },
  });
  const { time, read } = table;

  /** Each index has the entries of the rows, and nothing else is left of the table or of what was staged. */
  const checkClean = async () => {
    await time.runFor(5_000);
    const { table: descriptor } = await table.checkIndexes();
    const rows = await read(indexSpan(splitTableId, descriptor.primaryIndex.id));
    const expected = rows.length + entriesOf(descriptor, rows).length;
    expect((await read(tableSpan(splitTableId))).length).toBe(expected);
    expect([...(await read(stagingSpan)), ...(await read(garbageSpan))]).toEqual([]);
    return descriptor;
  };
  const session = async (nodeId: number) => {
    const runThere = await table.connect(nodeId);
    return (text: string) => time.run(runThere(text));
  };
  return { ...table, checkClean, session };
}

test.each(["SERIALIZABLE", "READ COMMITTED"])(
  "a migration in a %s block reads and changes what it has staged, while writers wait",
  async (level) => {
    const { run, time, session, keepWriting, checkClean } = await open(level.length);
    const writers = keepWriting([1, 3], 15, (number, writer) => {
      const id = (writer + 1) * 10_000 + number;
      return `INSERT INTO t (id, v, w) VALUES (${id}, 1, ${id})`;
    });
    await time.runFor(200);
    const migrate = await session(2);
    for (const [text, answer] of [
      [`BEGIN ISOLATION LEVEL ${level}`, "BEGIN"],
      ["LOCK TABLE t", "LOCK TABLE"],
      ["UPDATE t SET x = 'before' WHERE id = 1", "UPDATE 1"],
      ["CREATE UNIQUE INDEX by_x ON t (x)", "CREATE INDEX"],
      ["SELECT id FROM t WHERE x = 'before'", "\n1\n"],
      ["SAVEPOINT s", "SAVEPOINT"],
      ["ALTER TABLE t ALTER x TYPE int USING length(x) + id * 10", "ALTER TABLE"],
      ["ROLLBACK TO s", "ROLLBACK"],
      ["ALTER TABLE t ALTER id TYPE bigint, ADD r float DEFAULT random()", "ALTER TABLE"],
      ["UPDATE t SET x = 'after' WHERE x = '2'", "UPDATE 1"],
      ["DELETE FROM t WHERE w = 3", "DELETE 1"],
      ["ALTER TABLE t ADD FOREIGN KEY (id) REFERENCES t (w)", "ALTER TABLE"],
      ["COMMIT", "COMMIT"],
    ] as const) {
      expect(await migrate(text), text).toContain(answer);
    }
    await time.runFor(200);
    expect(await writers.stop()).toEqual([]);
    expect(await run("SELECT string_agg(x, ' ' ORDER BY id) FROM t WHERE id < 5")).toContain(
      "before after 4",
    );
    expect(await run("SELECT count(r) FROM t")).toContain(`\n${rowCount - 1 + writers.count()}\n`);
    expect((await checkClean()).primaryIndex.id).toBeGreaterThan(firstStagedIndexId);
  },
);

test("two rows with one key are found wherever they are, and nothing is left", async () => {
  const { run, checkClean } = await open(1);
  const last = `CASE id WHEN ${rowCount} THEN 1 ELSE id END`;
  await run(`UPDATE t SET x = CASE WHEN id IN (1, ${rowCount}) THEN 'same' END`);
  for (const [change, key] of [
    ["ADD UNIQUE (v)", "(v)=(0)"],
    ["ADD UNIQUE (x)", "(x)=(same)"],
    ["ADD UNIQUE (x) DEFERRABLE", "(x)=(same)"],
    ["ADD UNIQUE NULLS NOT DISTINCT (x) DEFERRABLE", "(x)=(same)"],
    [`ALTER w TYPE bigint USING ${last}`, "(w)=(1)"],
    // The two rows are equal in all that is left of them.
    [`DROP v, DROP w, ALTER id TYPE bigint USING ${last}`, "(id)=(1)"],
  ] as const) {
    const answer = await run(`SELECT 1; ALTER TABLE t ${change}`);
    expect(answer, change).toContain("ERROR: 23505 could not create unique index");
    expect(answer, change).toContain(`Key ${key} is duplicated.`);
  }
  await run("UPDATE t SET x = NULL WHERE id = 1");
  expect(await run("ALTER TABLE t ADD UNIQUE (x) DEFERRABLE")).toBe("ALTER TABLE");
  await checkClean();
});

test("a block stages the rows of a query, too, while others change what it reads", async () => {
  const { time, run, read, session, keepWriting } = await open(5);
  const writers = keepWriting([3], 15, (number) => `UPDATE t SET x = '' WHERE id = ${number}`);
  const rows = "SELECT id, repeat('x', 200) AS long FROM t";
  const migrate = await session(2);
  const answer = await migrate(`BEGIN ISOLATION LEVEL READ COMMITTED;
    CREATE TABLE copy AS ${rows}; DELETE FROM copy WHERE id > 2;
    CREATE MATERIALIZED VIEW m AS ${rows} WITH NO DATA; CREATE UNIQUE INDEX ON m (id);
    REFRESH MATERIALIZED VIEW m`);
  expect(answer).not.toContain("ERROR");
  expect(await read(stagingSpan)).toHaveLength(2);
  expect(await migrate("COMMIT")).toBe("COMMIT");
  await time.runFor(500);
  expect(await writers.stop()).toEqual([]);
  const counts = "SELECT count(*), (SELECT count(*) FROM copy) FROM m WHERE id > 0";
  expect(await run(counts)).toContain(`\n${rowCount} | 2\n`);
  expect(await read(stagingSpan)).toEqual([]);
});

test("other schema changes wait for the block, and the collector leaves its indexes alone", async () => {
  const { cluster, time, connect, session, checkClean } = await open(2);
  const migrate = await session(2);
  await migrate("BEGIN; CREATE INDEX ON t (x)");
  const other = (await connect(3))("CREATE TABLE other (a int)");
  await time.run(collectStagings(cluster.kv(1), new AbortController().signal));
  await time.runFor(2_000);
  expect(await migrate("COMMIT")).toBe("COMMIT");
  expect(await time.run(other)).toBe("CREATE TABLE");
  expect((await checkClean()).secondaryIndexes).toHaveLength(3);
});

test.each([30, 3_000])(
  "nothing is left when the block's node dies after %i ms",
  async (afterMs) => {
    const { cluster, time, run, connect, read, checkClean } = await open(afterMs);
    void (await connect(3))("BEGIN; ALTER TABLE t ALTER v TYPE bigint").catch(() => undefined);
    while ((await read(stagingSpan)).length === 0) await time.runFor(5);
    await time.runFor(afterMs);
    cluster.crash(3);
    await time.runFor(15_000);
    // The same change again takes other ids, and its garbage calls the collector.
    expect(await run("BEGIN; ALTER TABLE t ALTER v TYPE bigint USING -v; COMMIT")).toMatch(
      /COMMIT$/,
    );
    await checkClean();
  },
);

test.each([
  ["SERIALIZABLE", "ERROR: 40001"],
  // Its snapshot is from before the collection.
  ["SERIALIZABLE; LOCK TABLE t", "\n7\n"],
  ["READ COMMITTED; LOCK TABLE t", "ERROR: 40001"],
])(
  "a block whose indexes were collected reads no part of them, and does not commit: %s",
  async (level, answer) => {
    const { cluster, time, session, checkClean } = await open(4);
    const holder = cluster.leaseholder(1) ?? 0;
    const migrate = await session(holder === 2 ? 3 : 2);
    await migrate(`BEGIN ISOLATION LEVEL ${level}; CREATE INDEX ON t (x)`);
    cluster.crash(holder);
    await time.run(cluster.start(holder));
    await time.runFor(10_000);
    await time.run(collectStagings(cluster.kv(2), new AbortController().signal));
    const found = await migrate("SELECT id FROM t WHERE x = '7'");
    expect(found).toContain(answer);
    expect(await migrate("COMMIT")).toMatch(/^(ERROR: 40001|ROLLBACK)/);
    expect((await checkClean()).secondaryIndexes).toHaveLength(2);
  },
);
