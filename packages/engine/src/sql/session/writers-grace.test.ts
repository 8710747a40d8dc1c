import { afterEach, expect, test, vi } from "vitest";
import { LockWaits } from "#kv/lock-waits.ts";
import { calmLink } from "#runtime/sim/sim-network.ts";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { StaleRows } from "#sql/execute/stale-rows.ts";
import { StatementRun } from "#sql/execute/statement-run.ts";
import { openSplitTable } from "#testing/split-table.ts";

const begin = "BEGIN ISOLATION LEVEL READ COMMITTED";
const setDefault = "ALTER TABLE t ALTER n SET DEFAULT 7";
const statements = [
  "CREATE TABLE t (id int PRIMARY KEY, n int)",
  "INSERT INTO t VALUES (1, 1), (2, 2), (8, 8), (9, 9)",
  "CREATE TABLE other (id int PRIMARY KEY, n int)",
  "INSERT INTO other VALUES (1, 1)",
  "CREATE TABLE child (id int REFERENCES t)",
];

afterEach(() => void vi.restoreAllMocks());

/** Node 3 serves the rows of t from 8 on, and the other tables. */
async function open(seed = 19) {
  const table = await openSplitTable({ seed, statements });
  const { cluster, time, connect } = table;
  const { replicaOperations } = cluster.node(1).running.cluster;
  await time.run(replicaOperations.transferLease(3, 3));
  await time.runFor(500);
  expect(cluster.leaseholder(2)).not.toBe(cluster.leaseholder(3));
  const [writer, migrator, newcomer] = [await connect(2), await connect(1), await connect(3)];
  /** Whether it is answered within so long. */
  const endsWithin = (answer: Promise<string>, ms: number): Promise<boolean> => {
    let hasEnded = false;
    void answer.then(() => (hasEnded = true));
    return time.runUntil(() => hasEnded, ms);
  };
  return { ...table, writer, migrator, newcomer, endsWithin };
}

test.each([
  ["CREATE INDEX ON t (n)", "SELECT id FROM t WHERE n = 0", "1\n9\n"],
  ["ALTER TABLE t RENAME n TO m", "SELECT id FROM t WHERE m = 0", "1\n9\n"],
  ["ALTER TABLE t ALTER n TYPE text", "SELECT id FROM t WHERE n = '0'", "1\n9\n"],
  ["ALTER TABLE t ADD m int; UPDATE t SET m = n", "SELECT id FROM t WHERE m = 0", "1\n9\n"],
  ["TRUNCATE t, child", "TABLE t", "SELECT 0"],
  ["BEGIN; LOCK TABLE t", "SELECT id FROM t WHERE n = 0", "1\n9\n"],
])("%s waits for a block that goes on writing on other nodes", async (change, query, rows) => {
  const { time, writer, migrator, endsWithin, checkIndexes } = await open();
  await time.run(writer(`${begin}; UPDATE t SET n = 0 WHERE id = 1`));
  const changing = migrator(change);
  expect(await endsWithin(changing, 1_000)).toBe(false);
  expect(await time.run(writer("UPDATE t SET n = 0 WHERE id = 9; COMMIT"))).toMatch(/COMMIT$/);
  expect(await endsWithin(changing, 600)).toBe(true);
  expect(await changing).not.toContain("ERROR");
  expect(await time.run(migrator(query))).toContain(rows);
  await checkIndexes();
});

test.each([
  ["INSERT INTO t VALUES (3) RETURNING n", "7\n"],
  ["SELECT id FROM t WHERE id > 1 ORDER BY id LIMIT 2 FOR UPDATE SKIP LOCKED", "2\n8\n"],
  ["SELECT id FROM t WHERE id = 2 FOR UPDATE NOWAIT", "2\n"],
  ["INSERT INTO child VALUES (2)", "INSERT 0 1"],
  ["INSERT INTO child SELECT 2 FROM generate_series(1, 20)", "INSERT 0 20"],
])("a block that comes meanwhile with %s waits, and goes by the change", async (text, answer) => {
  const { time, writer, migrator, newcomer, endsWithin } = await open();
  await time.run(writer(`${begin}; UPDATE t SET n = 0 WHERE id = 1`));
  const changing = migrator(setDefault);
  await time.runFor(500);
  const coming = newcomer(`${begin}; ${text}`);
  expect(await endsWithin(coming, 500)).toBe(false);
  expect(await time.run(writer("COMMIT"))).toBe("COMMIT");
  expect(await time.run(coming)).toContain(answer);
  expect(await time.run(changing)).toBe("ALTER TABLE");
  expect(await time.run(newcomer("UPDATE other SET n = 2; COMMIT"))).toMatch(/COMMIT$/);
});

test("a block that has inserted a child may insert more, also where the parent's table was locked before", async () => {
  const { time, writer, migrator, endsWithin } = await open();
  await time.run(migrator("BEGIN; CREATE INDEX ON t (n)"));
  const inserting = writer(`${begin}; INSERT INTO child VALUES (1)`);
  expect(await endsWithin(inserting, 200)).toBe(true);
  const committing = migrator("COMMIT");
  expect(await endsWithin(committing, 800)).toBe(false);
  expect(await time.run(writer("INSERT INTO child VALUES (9); COMMIT"))).toMatch(/COMMIT$/);
  expect(await time.run(committing)).toBe("COMMIT");
});

test("the first statement of a SERIALIZABLE block that inserts a child meanwhile starts again, too", async () => {
  const { time, writer, migrator, newcomer } = await open();
  await time.run(writer(`${begin}; UPDATE t SET n = 0 WHERE id = 1`));
  void migrator(setDefault);
  await time.runFor(500);
  const coming = newcomer("BEGIN; INSERT INTO child VALUES (2); COMMIT");
  await time.runFor(200);
  await time.run(writer("COMMIT"));
  expect(await time.run(coming)).toMatch(/COMMIT$/);
});

test.each([
  ["INSERT INTO t VALUES (3)", "COMMIT"],
  ["DELETE FROM t WHERE id = 2; INSERT INTO t VALUES (3)", "23503"],
])("a deferred check goes by a parent that was written anew: %s", async (text, answer) => {
  const { time, run, writer } = await open();
  await run("CREATE TABLE late (id int REFERENCES t INITIALLY DEFERRED)");
  await time.run(writer(`${begin}; INSERT INTO late VALUES (2), (3)`));
  expect(await run("ALTER TABLE t ALTER n TYPE text")).toBe("ALTER TABLE");
  await run(text);
  expect(await time.run(writer("COMMIT"))).toContain(answer);
});

test("a deferred check that comes during the change waits for it, and is made again", async () => {
  const { time, run, writer, migrator, newcomer, endsWithin } = await open();
  await run("CREATE TABLE late (id int REFERENCES t INITIALLY DEFERRED)");
  await time.run(newcomer(`${begin}; INSERT INTO late VALUES (2)`));
  await time.run(writer(`${begin}; UPDATE t SET n = 0 WHERE id = 1`));
  void migrator(setDefault);
  await time.runFor(500);
  const committing = newcomer("COMMIT");
  expect(await endsWithin(committing, 300)).toBe(false);
  await time.run(writer("COMMIT"));
  expect(await time.run(committing)).toBe("COMMIT");
});

test("a deferred check that meets change after change ends with 40001, and commits nothing", async () => {
  const { time, run, writer } = await open();
  await run("CREATE TABLE late (id int REFERENCES t INITIALLY DEFERRED)");
  await time.run(writer(`${begin}; INSERT INTO late VALUES (2)`));
  const lock = vi.spyOn(StatementRun.prototype, "lock").mockRejectedValue(new StaleRows());
  expect(await time.run(writer("COMMIT"))).toContain("40001");
  expect(lock).toHaveBeenCalledTimes(16);
  expect(await time.run(writer("TABLE late"))).toContain("SELECT 0");
});

test.each([
  "INSERT INTO late SELECT 2 FROM generate_series(1, 20)",
  "INSERT INTO child VALUES (2)",
])("a check that was made holds only for the parent's table of then: %s", async (text) => {
  const { time, run, writer } = await open();
  await run("CREATE TABLE late (id int REFERENCES t INITIALLY DEFERRED)");
  await time.run(writer(`${begin}; ${text}; SET CONSTRAINTS ALL IMMEDIATE`));
  expect(await run("ALTER TABLE t ALTER n TYPE text")).toBe("ALTER TABLE");
  expect(await run("DELETE FROM t WHERE id = 2")).toBe("DELETE 1");
  expect(await time.run(writer("COMMIT"))).toContain("40001");
});

test("a new foreign key waits for a block that has deleted a parent", async () => {
  const { time, writer, migrator } = await open();
  await time.run(writer(`${begin}; DELETE FROM t WHERE id = 1`));
  const creating = migrator("CREATE TABLE second (id int REFERENCES t)");
  await time.runFor(1_000);
  expect(await time.run(writer("COMMIT"))).toBe("COMMIT");
  expect(await time.run(creating)).toBe("CREATE TABLE");
});

test("a statement that was planned before a change, and locks its first row after it, starts again", async () => {
  const { time, run, writer } = await open();
  const inserting = writer(
    `${begin}; INSERT INTO t SELECT id + 2 FROM t, pg_sleep(1) WHERE id = 1 RETURNING n`,
  );
  await time.runFor(100);
  expect(await run(setDefault)).toBe("ALTER TABLE");
  expect(await time.run(inserting)).toContain("7\n");
  expect(await time.run(writer("COMMIT"))).toBe("COMMIT");
});

test("so does one that picks its row with SKIP LOCKED", async () => {
  const { time, run, writer } = await open();
  const updating = writer(`${begin}; UPDATE t SET n = DEFAULT WHERE id = (
    SELECT id FROM t WHERE id > 8 AND (SELECT pg_sleep(1)) IS NOT NULL LIMIT 1 FOR UPDATE SKIP LOCKED
  ) + 0 * n RETURNING n`);
  await time.runFor(100);
  expect(await run(setDefault)).toBe("ALTER TABLE");
  expect(await time.run(updating)).toContain("7\n");
  expect(await time.run(writer("COMMIT"))).toBe("COMMIT");
});

test("a block that began after a change keeps its snapshot", async () => {
  const { time, run, writer } = await open();
  await run(setDefault);
  await time.runFor(500);
  await time.run(writer("BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE other"));
  await run("UPDATE other SET n = 2");
  expect(await time.run(writer("UPDATE t SET n = 0 WHERE id = 1; COMMIT"))).toMatch(/COMMIT$/);
});

test("whom a writer waits for is let in, too", async () => {
  const { time, writer, migrator, newcomer, endsWithin } = await open();
  await time.run(writer(`${begin}; UPDATE t SET n = 0 WHERE id = 1`));
  await time.run(newcomer(`${begin}; UPDATE other SET n = 2`));
  const changing = migrator(setDefault);
  await time.runFor(500);
  const ending = [
    newcomer("UPDATE t SET n = 0 WHERE id = 2; COMMIT"),
    writer("UPDATE other SET n = 3; COMMIT"),
  ];
  expect(await endsWithin(changing, 900)).toBe(true);
  for (const answer of ending) expect(await time.run(answer)).toMatch(/COMMIT$/);
});

test("a writer gets no 40P01 for a row of the migration that waits for it", async () => {
  const { time, writer, migrator } = await open();
  await time.run(migrator(`${begin}; UPDATE other SET n = 2`));
  await time.run(writer(`${begin}; UPDATE t SET n = 0 WHERE id = 1`));
  const locking = migrator("LOCK TABLE t; ROLLBACK");
  await time.runFor(100);
  // The search does not get to name it as stuck.
  vi.spyOn(LockWaits.prototype, "waitsBehind").mockResolvedValue(new Map());
  expect(await time.run(writer("UPDATE other SET n = 3; COMMIT"))).toMatch(/COMMIT$/);
  expect(await time.run(locking)).toMatch(/ROLLBACK$/);
});

test("a writer that waits for the migration is not waited for", async () => {
  const { time, writer, migrator, endsWithin } = await open();
  await time.run(migrator(`${begin}; UPDATE other SET n = 2`));
  const waiting = writer(`${begin}; UPDATE t SET n = 0 WHERE id = 1; UPDATE other SET n = 3`);
  await time.runFor(100);
  expect(await endsWithin(migrator(`${setDefault}; COMMIT`), 900)).toBe(true);
  await time.run(waiting);
  expect(await time.run(writer("COMMIT"))).toContain("40001");
});

test.each([
  ["when the block is two seconds old", 0, "", 1_500, 2_600],
  ["at once for an older one", 2_000, "", 0, 600],
  ["at its lock_timeout", 0, "SET lock_timeout = 700", 600, 1_300],
])("the wait ends %s, which gets 40001", async (_, ageMs, setting, leastMs, mostMs) => {
  const { time, writer, migrator, endsWithin } = await open();
  await time.run(migrator(setting));
  await time.run(writer(`${begin}; UPDATE t SET n = 0 WHERE id = 1`));
  await time.runFor(ageMs);
  const changing = migrator(setDefault);
  expect(await endsWithin(changing, leastMs)).toBe(false);
  expect(await endsWithin(changing, mostMs - leastMs)).toBe(true);
  expect(await changing).toBe("ALTER TABLE");
  expect(await time.run(writer("COMMIT"))).toContain("40001");
});

test("a change that waits names the writer, until that has ended", async () => {
  const { time, writer, migrator, newcomer } = await open();
  const [writerPid, migratorPid] = await time.run(
    Promise.all(
      [writer, migrator].map(async (run) => /\d+/.exec(await run("SELECT pg_backend_pid()"))?.[0]),
    ),
  );
  const look = () =>
    time.run(
      newcomer(
        `SELECT concat_ws(' ', wait_event, pg_blocking_pids(pid)) FROM pg_stat_activity WHERE pid = ${migratorPid}`,
      ),
    );
  await time.run(writer(`${begin}; UPDATE t SET n = 0 WHERE id IN (1, 9)`));
  const locking = migrator("BEGIN; LOCK TABLE t");
  await time.runFor(100);
  expect(await look()).toContain(`relation {${writerPid}}`);
  await time.run(writer("ROLLBACK"));
  await time.run(locking);
  expect(await look()).toContain("{}");
});

test("a second lock in SHARE mode waits for nobody, and lets no writer past the first", async () => {
  const { time, writer, migrator, newcomer, endsWithin } = await open();
  await time.run(writer(`${begin}; UPDATE t SET n = 0 WHERE id = 1`));
  const first = migrator("BEGIN; LOCK TABLE t IN SHARE MODE");
  await time.runFor(100);
  expect(await endsWithin(newcomer("BEGIN; LOCK TABLE t IN SHARE MODE"), 200)).toBe(true);
  const committing = writer("COMMIT");
  await time.run(first);
  await time.run(migrator("COMMIT"));
  expect(await endsWithin(committing, 1_000)).toBe(false);
  await time.run(newcomer("COMMIT"));
  expect(await time.run(committing)).toBe("COMMIT");
});

test("a change that is cancelled during its wait lets all go on", async () => {
  const { time, writer, migrator, newcomer } = await open();
  await time.run(migrator("SET statement_timeout = 1000"));
  await time.run(writer(`${begin}; UPDATE t SET n = 0 WHERE id = 1`));
  const changing = migrator(setDefault);
  await time.runFor(500);
  expect(await time.run(newcomer("INSERT INTO t VALUES (3) RETURNING n"))).toContain("∅");
  expect(await time.run(changing)).toContain("57014");
  expect(await time.run(writer("COMMIT"))).toBe("COMMIT");
});

test("SKIP LOCKED finds the free rows in a block that has waited for their table", async () => {
  const { time, writer, migrator } = await open();
  await time.run(migrator("BEGIN; LOCK TABLE t"));
  const taking = writer(`${begin}; UPDATE t SET n = 0 WHERE id = 1;
    SELECT id FROM t WHERE id > 1 ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED`);
  await time.runFor(200);
  await time.run(migrator("COMMIT"));
  expect(await time.run(taking)).toMatch(/\n2\nSELECT 1$/);
});

// In most runs some change begins before the last one's lock is released.
test.for([1, 10, 12, 19])("no block fails beside a series of changes (seed %i)", async (seed) => {
  const { run, keepWriting, checkIndexes } = await open(seed);
  const writers = keepWriting([1, 2, 3], 1, (_, session) => {
    const update = (id: number) => `UPDATE t SET n = n + 1 WHERE id = ${id}`;
    return `${begin}; ${update(1 + (session % 2))}; SELECT pg_sleep(0.05); ${update(9)}; COMMIT`;
  });
  for (const change of [
    setDefault,
    "CREATE INDEX by_n ON t (n)",
    "ALTER TABLE t ADD m int; UPDATE t SET m = n",
    "ALTER TABLE t DROP m",
    "ALTER TABLE t ADD CHECK (n > 0)",
    "ALTER TABLE t ALTER n TYPE bigint",
    "DROP INDEX by_n",
  ]) {
    expect(await run(change)).not.toContain("ERROR");
  }
  expect(await writers.stop()).toEqual([]);
  await checkIndexes();
});

test.for([1, 3])(
  "a block is waited for although the lease of its row moves to node %i meanwhile",
  async (nodeId) => {
    const { cluster, time, writer, migrator, endsWithin } = await open();
    await time.run(writer(`${begin}; UPDATE t SET n = 0 WHERE id = 1`));
    const changing = migrator("ALTER TABLE t RENAME n TO m");
    await time.runFor(600);
    const { replicaOperations } = cluster.node(1).running.cluster;
    const moved = await time.run(replicaOperations.transferLease(2, nodeId));
    expect(moved.kind).toBe("done");
    expect(await endsWithin(changing, 300)).toBe(false);
    const rest = "UPDATE t SET n = 0 WHERE id = 2; UPDATE t SET n = 0 WHERE id = 9; COMMIT";
    expect(await time.run(writer(rest))).toMatch(/COMMIT$/);
    expect(await time.run(changing)).toBe("ALTER TABLE");
  },
);

/** A block that has only locked rows of the first range has its index entries in the last one. */
test.for([1, 2, 3, 4])(
  "nor does one fail beside changes when messages are late (seed %i)",
  async (seed) => {
    const { cluster, time, run, keepWriting, checkIndexes } = await open(seed);
    const random = new SimRandom(seed);
    await run("INSERT INTO t SELECT g, 0 FROM generate_series(-50, 50) g ON CONFLICT DO NOTHING");
    const late = { delayMsMax: 4, straggleProbability: 0.05, straggleMsMax: 40 };
    cluster.network.setFaults({ ...calmLink, ...late });
    const writers = keepWriting([1, 2, 3, 1, 2, 3], 20, () => {
      const ids = [random.integer(100) - 50, random.integer(100) - 50].sort((a, b) => a - b);
      const updates = ids.map(
        (id) => `UPDATE t SET n = n + 1 WHERE id = ${id}; SELECT pg_sleep(0.003)`,
      );
      return `${begin}; ${updates.join("; ")}; COMMIT`;
    });
    for (let round = 0; round < 12; round++) {
      for (const change of ["CREATE INDEX by_n ON t (n)", "DROP INDEX by_n"]) {
        expect(await run(change)).not.toContain("ERROR");
        await time.runFor(random.between(0, 200));
      }
    }
    expect(await writers.stop()).toEqual([]);
    await checkIndexes();
  },
);

test("LOCK TABLE behind another one lets a writer finish that has waited between them", async () => {
  const { time, writer, migrator, newcomer: second, endsWithin } = await open();
  await time.run(migrator("BEGIN; LOCK TABLE t"));
  const writing = writer(`${begin}; UPDATE t SET n = 0 WHERE id = 9`);
  await time.runFor(200);
  const locking = second("BEGIN; LOCK TABLE t");
  await time.runFor(200);
  await time.run(migrator("COMMIT"));
  expect(await time.run(writing)).toContain("UPDATE 1");
  expect(await endsWithin(locking, 300)).toBe(false);
  expect(await time.run(writer("UPDATE t SET n = 0 WHERE id = 1; COMMIT"))).toMatch(/COMMIT$/);
  expect(await time.run(locking)).toMatch(/LOCK TABLE$/);
});
