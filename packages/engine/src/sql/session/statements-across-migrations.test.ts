import { expect, test } from "vitest";
import { openSplitTable } from "#testing/split-table.ts";

const begin = "BEGIN ISOLATION LEVEL READ COMMITTED";
const statements = [
  "CREATE TABLE t (id int PRIMARY KEY, n int)",
  "INSERT INTO t VALUES (1, 1), (2, 2)",
];

/** The statement waits for a row, the table gets an index meanwhile, and the statement's node learns of that from another session. */
async function runAcrossIndex(text: string) {
  const { time, run, connect, checkIndexes } = await openSplitTable({ seed: 7, statements });
  const [holder, waiter, neighbour] = [await connect(1), await connect(2), await connect(2)];
  await time.run(holder(`${begin}; SELECT FROM t WHERE id = 1 FOR UPDATE`));
  await time.run(waiter(begin));
  const waiting = waiter(text);
  await time.runFor(200);
  expect(await run("CREATE INDEX ON t (n)")).toBe("CREATE INDEX");
  expect(await time.run(neighbour("UPDATE t SET n = 3 WHERE id = 2"))).toBe("UPDATE 1");
  await time.run(holder("ROLLBACK"));
  const answers = [await time.run(waiting), await time.run(waiter("COMMIT"))];
  await checkIndexes();
  return answers;
}

test("a statement that begins anew after a wait writes the entries of an index that came meanwhile", async () => {
  expect(await runAcrossIndex("UPDATE t SET n = n + 10")).toEqual(["UPDATE 2", "COMMIT"]);
});

test.each([
  ["EXPLAIN ANALYZE UPDATE t SET n = n + 10", "Update on t"],
  ["COPY (UPDATE t SET n = n + 10 RETURNING id) TO STDOUT", "COPY 2"],
  ["DECLARE c CURSOR FOR SELECT n FROM t FOR UPDATE; FETCH ALL c", "1\n3\n"],
])("so does %s, which is bound again", async (text, answer) => {
  expect(await runAcrossIndex(text)).toEqual([expect.stringContaining(answer), "COMMIT"]);
});

test.each(["COMMIT", "SET CONSTRAINTS ALL IMMEDIATE; COMMIT"])(
  "%s checks a deferred key after another node has made a table",
  async (end) => {
    const { time, run, connect } = await openSplitTable({ seed: 7, statements });
    await run("CREATE TABLE child (id int REFERENCES t INITIALLY DEFERRED)");
    const writer = await connect(2);
    await time.run(writer(`${begin}; INSERT INTO child VALUES (1)`));
    await run("CREATE TABLE other (a int)");
    expect(await time.run(writer(end))).toMatch(/COMMIT$/);
  },
);

test("a check of keys, which takes a new snapshot, hides no change of the statement's other tables", async () => {
  const { time, run, connect, checkIndexes } = await openSplitTable({ seed: 7, statements });
  await run(
    "CREATE TABLE parent (id int PRIMARY KEY); CREATE TABLE child (id int REFERENCES parent)",
  );
  await run("INSERT INTO parent VALUES (1)");
  const [holder, waiter] = [await connect(1), await connect(2)];
  await time.run(holder(`${begin}; SELECT FROM parent FOR UPDATE`));
  const waiting = waiter(`${begin}; SELECT FROM t;
    WITH gone AS (DELETE FROM parent RETURNING id) UPDATE t SET n = 7 WHERE id IN (TABLE gone); COMMIT`);
  await time.runFor(200);
  expect(await run("CREATE INDEX ON t (n)")).toBe("CREATE INDEX");
  // While the leaseholder remembers the change, a lock would move the snapshot.
  await time.runFor(31_000);
  await time.run(holder("ROLLBACK"));
  const answer = await time.run(waiting);
  await checkIndexes();
  expect(answer).toContain('The definition of table "t"');
});

/** A block has written the table when the change begins, and commits after the pause. */
async function commitAcross(change: string, { pauseMs = 1_500, clusterVersion = 10 } = {}) {
  const knobs = { schemaChangeJobRows: 1, clusterVersion };
  const { time, run, connect, checkIndexes } = await openSplitTable({ seed: 7, statements, knobs });
  const [writer, migrator] = [await connect(2), await connect(3)];
  await time.run(writer(`${begin}; INSERT INTO t VALUES (3, NULL), (4, 1)`));
  const changing = migrator(change);
  await time.runFor(pauseMs);
  const answers = [await time.run(writer("COMMIT")), await time.run(changing)];
  await checkIndexes();
  return [...answers, await run("SELECT * FROM t WHERE id = 4")];
}

test.each([
  ["ALTER TABLE t ADD m int", "ALTER TABLE", "4 | 1 | ∅"],
  [
    "ALTER TABLE t ADD m int NOT NULL DEFAULT 7; ALTER TABLE t ALTER m DROP DEFAULT",
    "ALTER TABLE",
    "4 | 1 | 7",
  ],
  ["COMMENT ON TABLE t IS 'new'", "COMMENT", "4 | 1"],
  ["CREATE TABLE child (id int REFERENCES t)", "CREATE TABLE", "4 | 1"],
  ["CREATE INDEX ON t (n)", "CREATE INDEX", "4 | 1"],
  ["CREATE UNIQUE INDEX ON t (n)", "23505", "4 | 1"],
  ["ALTER TABLE t ADD CHECK (id < 4)", "23514", "4 | 1"],
  ["ALTER TABLE t ALTER n SET NOT NULL", "23502", "4 | 1"],
])("an open block commits across %s, which heeds its rows", async (change, answer, row) => {
  const expected = ["COMMIT", answer, row].map((part) => expect.stringContaining(part) as unknown);
  expect(await commitAcross(change)).toEqual(expected);
});

test.each([
  ["ALTER TABLE t ADD m int; UPDATE t SET m = n", { pauseMs: 2_600 }],
  ["ALTER TABLE t ALTER n SET DEFAULT 1", { pauseMs: 2_600 }],
  ["ALTER TABLE t RENAME TO old", { pauseMs: 2_600 }],
  ["CREATE INDEX ON t (n)", { pauseMs: 11_000 }],
  ["ALTER TABLE t ADD m int", { clusterVersion: 9 }],
])("it gets 40001 across %s %o", async (change, options) => {
  const [committed, changed] = await commitAcross(change, options);
  expect(committed).toMatch(/40001[^]*The definition of table "t"/);
  expect(changed).not.toContain("ERROR");
});

test("blocks that follow each other all commit while a job makes an index", async () => {
  const knobs = { schemaChangeJobRows: 1 };
  const { run, keepWriting, checkIndexes } = await openSplitTable({ seed: 7, statements, knobs });
  const writers = keepWriting(
    [1, 2, 3],
    1,
    (_, session) =>
      `${begin}; UPDATE t SET n = n + 1 WHERE id = ${1 + (session % 2)}; SELECT pg_sleep(0.1); COMMIT`,
  );
  expect(await run("CREATE INDEX ON t (n)")).toBe("CREATE INDEX");
  expect(await writers.stop()).toEqual([]);
  await checkIndexes();
});

test("an action of a foreign key wipes no column that was added and filled while its statement waited", async () => {
  const { time, run, connect } = await openSplitTable({ seed: 7, statements });
  await run(
    "CREATE TABLE child (id int REFERENCES t ON DELETE SET NULL); INSERT INTO child VALUES (1)",
  );
  const deleter = await connect(2);
  const deleting = deleter(`${begin};
    WITH gone AS (DELETE FROM t WHERE id = 1 RETURNING id) SELECT pg_sleep(3 * id) FROM gone; COMMIT`);
  await time.runFor(200);
  await run("ALTER TABLE child ADD m int");
  await run("UPDATE child SET m = 7");
  await time.run(deleting);
  expect(await run("SELECT m FROM child")).toBe("m\n7\nSELECT 1");
});

test.each(["READ COMMITTED", "SERIALIZABLE"])(
  "under %s, a new foreign key fails just those open blocks that may have taken a key from its parent",
  async (level) => {
    const { time, run, connect } = await openSplitTable({
      seed: 7,
      statements: [
        "CREATE TABLE t (id int PRIMARY KEY, n int, u int UNIQUE)",
        "INSERT INTO t VALUES (1, 1, 1), (2, 2, 2)",
        "CREATE TABLE doubled (n int, twice int GENERATED ALWAYS AS (2 * n) STORED UNIQUE)",
        "INSERT INTO doubled VALUES (1)",
        "CREATE TABLE owner (id int PRIMARY KEY)",
        "CREATE TABLE owned (id int PRIMARY KEY REFERENCES owner ON DELETE CASCADE)",
        "INSERT INTO owner VALUES (1); INSERT INTO owned VALUES (1)",
      ],
    });
    const writer = await connect(2);
    const upsert = "INSERT INTO t VALUES (1) ON CONFLICT (id) DO UPDATE SET";
    for (const [at, [text, end, parent = "t (u)"]] of (
      [
        ["UPDATE t SET n = 5", "COMMIT"],
        [`${upsert} n = 6`, "COMMIT"],
        ["SELECT FROM t FOR UPDATE; INSERT INTO t VALUES (3)", "COMMIT"],
        ["DELETE FROM doubled WHERE n < (SELECT min(n) - 9 FROM t)", "COMMIT"],
        ["DELETE FROM t WHERE id = 3", "40001"],
        ["UPDATE t SET n = 7; UPDATE t SET u = 9 WHERE id = 2; UPDATE t SET n = 8", "40001"],
        ["UPDATE t SET id = 9 WHERE id = 2", "40001", "t"],
        [`${upsert} u = 9`, "40001"],
        ["WITH gone AS (DELETE FROM t) INSERT INTO owner VALUES (2)", "40001"],
        ["WITH gone AS (DELETE FROM t RETURNING id) TABLE gone", "40001"],
        [
          "UPDATE t SET n = 9; CREATE TABLE moved AS WITH gone AS (DELETE FROM t RETURNING id) TABLE gone",
          "40001",
        ],
        ["UPDATE doubled SET n = 2", "40001", "doubled (twice)"],
        ["DELETE FROM owner", "40001", "owned"],
      ] as const
    ).entries()) {
      const written = await time.run(writer(`BEGIN ISOLATION LEVEL ${level}; ${text}`));
      expect(written).not.toContain("ERROR");
      expect(await run(`CREATE TABLE child${at} (k int REFERENCES ${parent})`)).toBe(
        "CREATE TABLE",
      );
      expect(await time.run(writer("COMMIT")), text).toContain(end);
    }
  },
);
