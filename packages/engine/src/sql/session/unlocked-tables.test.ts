import { describe, expect, test, vi } from "vitest";
import type { KnobValues } from "#base/knobs.ts";
import { Staging } from "#catalog/staging.ts";
import { Admission } from "#kv/admission/admission.ts";
import { Pacer } from "#sql/execute/pacer.ts";
import { sampled } from "#testing/sampled.ts";
import { openSplitTable } from "#testing/split-table.ts";
import { runText, showResult, SqlClient } from "#testing/sql-client.ts";

const statements = [
  "CREATE TABLE t (id int PRIMARY KEY, u int, p int, s text)",
  "CREATE TABLE parents (id int PRIMARY KEY)",
  "CREATE TABLE other (id int PRIMARY KEY)",
  "INSERT INTO parents SELECT generate_series(0, 30)",
  "INSERT INTO t SELECT g, g, g % 20, 'a' FROM generate_series(1, 300) g",
  "CREATE TYPE letter AS ENUM ('a', 'b')",
];

/** Tables of more than 50 rows are large. */
async function open(knobs: Partial<KnobValues> = {}) {
  const opened = await openSplitTable({
    seed: 5,
    statements,
    knobs: { schemaChangeJobRows: 50, ...knobs },
  });
  const { time, connect } = opened;
  const [migrator, writer] = [await connect(2), await connect(3)];
  const migrate = (text: string) => time.run(migrator(text));
  /** Undefined: it still waits after two seconds. */
  const write = (text: string) => Promise.race([writer(text), time.runFor(2_000)]);
  return { ...opened, migrate, write };
}

const writes = [
  "INSERT INTO t (id, u, p, s) VALUES (1000, 1000, 25, 'b'), (1001, 1001, 3, 'a')",
  "UPDATE t SET u = 301 - u WHERE id IN (1, 300)",
  "UPDATE t SET s = 'b' WHERE id % 7 = 0",
  "UPDATE t SET id = -id WHERE id IN (5, 200)",
  "DELETE FROM t WHERE id % 11 = 0",
  "DELETE FROM parents WHERE id = 30",
];

const migrations = {
  indexes: [
    "CREATE UNIQUE INDEX ON t (u)",
    "CREATE INDEX ON t (upper(s), p) WHERE s = 'b'",
    "CREATE INDEX ON t USING gin ((ARRAY[u, p]))",
  ],
  constraints: [
    "ALTER TABLE t ALTER u SET NOT NULL, ADD CHECK (u > 0)",
    "ALTER TABLE t ADD FOREIGN KEY (p) REFERENCES parents",
  ],
  "a reference": [
    "ALTER TABLE t ADD q int DEFAULT 4",
    "CREATE INDEX ON t (q)",
    "ALTER TABLE t ADD FOREIGN KEY (q) REFERENCES parents",
    "INSERT INTO other VALUES (1)",
  ],
  types: [
    "CREATE INDEX ON t (p)",
    "ALTER TABLE t ALTER id TYPE bigint USING id * 2",
    "ALTER TABLE t ALTER s TYPE letter USING s::letter, ADD g int GENERATED ALWAYS AS (u + 1) STORED",
    "CREATE UNIQUE INDEX ON t (g)",
  ],
  "a key": [
    "ALTER TABLE t ALTER PRIMARY KEY USING COLUMNS (id) USING HASH",
    "ALTER TABLE t ADD UNIQUE (u)",
  ],
  "deferrable keys": [
    "ALTER TABLE t ADD UNIQUE (u) DEFERRABLE",
    "ALTER TABLE t ADD x int, ADD UNIQUE (x) INITIALLY DEFERRED",
  ],
  "another key": [
    "CREATE INDEX ON t (p)",
    "ALTER TABLE t DROP CONSTRAINT t_pkey",
    "ALTER TABLE t ALTER id TYPE bigint, ADD PRIMARY KEY (id, p)",
  ],
  "values by chance": ["ALTER TABLE t ADD r bool DEFAULT random() < 2", "CREATE INDEX ON t (r)"],
  "a savepoint": [
    "CREATE INDEX ON t (s)",
    "SAVEPOINT a",
    "ALTER TABLE t ALTER u TYPE text",
    "ROLLBACK TO a",
  ],
} as const;

const levels = ["READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"];
const cases = Object.keys(migrations).flatMap((name, at) =>
  sampled(levels, at).map((level) => [name as keyof typeof migrations, level] as const),
);

test.each(cases)("writers go on beside a block with %s, under %s", async (name, level) => {
  const { migrate, write, run, checkIndexes } = await open();
  const twin = await (await SqlClient.inMemory()).connect();
  const steps = migrations[name];
  await migrate(`BEGIN ISOLATION LEVEL ${level}`);
  for (const [at, text] of steps.entries()) {
    expect(await migrate(text), text).not.toContain("ERROR");
    const due = writes.filter((_, place) => place % steps.length === at);
    for (const one of due) expect(await write(one), one).toMatch(/^(INSERT|UPDATE|DELETE)/);
  }
  expect(await migrate("COMMIT")).toBe("COMMIT");
  // It is as if all writes had come first.
  for (const text of [...statements, ...writes, `BEGIN; ${steps.join(";")}; COMMIT`]) {
    expect(showResult(await runText(twin, text)), text).not.toContain("ERROR");
  }
  const all = "SELECT * FROM t ORDER BY id";
  expect(await run(all)).toBe(showResult(await runText(twin, all)));
  await checkIndexes();
});

const reference = "ALTER TABLE t ADD FOREIGN KEY (p) REFERENCES parents";

test.each([
  ["CREATE UNIQUE INDEX ON t (u)", "UPDATE t SET u = 1 WHERE id = 2", "23505"],
  ["ALTER TABLE t ADD UNIQUE (u) DEFERRABLE", "UPDATE t SET u = 1 WHERE id = 2", "23505"],
  ["ALTER TABLE t ADD UNIQUE (u) DEFERRABLE", "UPDATE t SET u = 0 WHERE id < 3", "23505"],
  [
    "ALTER TABLE t DROP CONSTRAINT t_pkey, ADD PRIMARY KEY (u)",
    "UPDATE t SET u = 1 WHERE id = 2",
    "23505",
  ],
  [
    "ALTER TABLE t ALTER id TYPE int USING abs(id)",
    "INSERT INTO t VALUES (-1, 1, 1, 'a')",
    "23505",
  ],
  ["ALTER TABLE t ALTER u TYPE smallint", "UPDATE t SET u = 99999 WHERE id = 2", "22003"],
  ["ALTER TABLE t ALTER u SET NOT NULL", "INSERT INTO t VALUES (0)", "23502"],
  ["ALTER TABLE t ADD CHECK (u > 0)", "UPDATE t SET u = 0 WHERE id = 250", "23514"],
  [reference, "UPDATE t SET p = 99 WHERE id = 2", "23503"],
  [reference, "DELETE FROM parents WHERE id = 7", "23503"],
  [`CREATE INDEX ON t (p); ${reference}`, "UPDATE parents SET id = 77 WHERE id = 7", "23503"],
  [
    "INSERT INTO other VALUES (7); ALTER TABLE other ADD FOREIGN KEY (id) REFERENCES t",
    "DELETE FROM t WHERE id = 7",
    "23503",
  ],
])("the commit of %s fails after %s", async (change, text, code) => {
  const { migrate, write, readTable } = await open();
  const before = await readTable();
  expect(await migrate(`BEGIN; ${change}`)).not.toContain("ERROR");
  expect(await write(text)).toMatch(/^(INSERT|UPDATE|DELETE)/);
  expect(await migrate("COMMIT")).toContain(code);
  expect(await readTable()).toEqual(before);
});

describe("writers wait", () => {
  const adding = "INSERT INTO t (id, u) VALUES (500, 500)";

  test.each([
    "SELECT count(*) FROM t WHERE u = 400",
    "SELECT count(*) FROM t WHERE id = 400",
    "WITH w AS (UPDATE t SET s = 'c' WHERE u = 400 RETURNING 1) SELECT count(*) FROM w",
    "CREATE TABLE c AS SELECT * FROM t; SELECT count(*) FROM c WHERE u = 400",
  ])("once the block uses the rows, and it sees all of theirs: %s", async (text) => {
    const { migrate, write, checkIndexes } = await open();
    await migrate("BEGIN; CREATE INDEX ON t (u)");
    await write("INSERT INTO t (id, u) VALUES (400, 400)");
    expect(await migrate(text)).toContain("count\n1\n");
    const waiting = write(adding);
    expect(await waiting).toBeUndefined();
    expect(await migrate("COMMIT")).toBe("COMMIT");
    await checkIndexes();
  });

  test.each([
    ["the block has written to the table", "DELETE FROM t WHERE id = 1; CREATE INDEX ON t (u)", {}],
    ["the block has locked the table", "LOCK TABLE t; CREATE INDEX ON t (u)", {}],
    ["rows have taken numbers", "ALTER TABLE t ADD n serial", {}],
    ["the table is small", "CREATE INDEX ON t (u)", { schemaChangeJobRows: 300 }],
    ["an upgrade is not finalised", "CREATE INDEX ON t (u)", { clusterVersion: 11 }],
  ])("if %s", async (_, text, knobs) => {
    const { migrate, write } = await open(knobs);
    expect(await migrate(`BEGIN; ${text}`)).not.toContain("ERROR");
    expect(await write(adding)).toBeUndefined();
  });
});

test("rows get keys by chance beside writers", async () => {
  const { migrate, write, run, checkIndexes } = await open();
  await migrate(
    "BEGIN; CREATE INDEX ON t (u); ALTER TABLE t ALTER id TYPE uuid USING gen_random_uuid()",
  );
  for (const text of writes) expect(await write(text), text).toMatch(/^(INSERT|UPDATE|DELETE)/);
  const rows = "SELECT u, p, s FROM t ORDER BY u";
  const before = await run(rows);
  expect(await migrate("COMMIT")).toBe("COMMIT");
  expect(await run(rows)).toBe(before);
  await checkIndexes();
});

test.each(
  sampled([
    [
      "a large table",
      "BEGIN; CREATE INDEX ON t (u); ALTER TABLE t ALTER p TYPE bigint; COMMIT",
      {},
    ],
    [
      "a table that is used then",
      "BEGIN; CREATE INDEX ON t (u); SELECT FROM t WHERE u = 1; COMMIT",
      {},
    ],
    ["a small table", "CREATE INDEX ON t (u)", { schemaChangeJobRows: 1_000 }],
    ["another table", "ALTER TABLE other ADD x int", {}],
    ["a table with a job", "CREATE INDEX ON t (u)", {}],
  ]),
)("no writer waits for promises to run out, at a change of %s", async (_, text, knobs) => {
  const { cluster, migrate, time, keepWriting, checkIndexes } = await open(knobs);
  const { clock } = cluster.node(1).running.runtime;
  const lastMs = [clock.monotonicMs(), clock.monotonicMs()];
  let longestMs = 0;
  const writers = keepWriting([1, 3], 5, (number, session) => {
    longestMs = Math.max(longestMs, clock.monotonicMs() - (lastMs[session] ?? 0));
    lastMs[session] = clock.monotonicMs();
    return `UPDATE t SET u = u + 1 WHERE id = ${1 + ((2 * number + session) % 300)}`;
  });
  // The nodes ask for promises again once they have seen no change for some seconds.
  await time.runFor(3_500);
  // A new leaseholder of the catalog would not know that promises are withheld.
  for (const replica of cluster.upNodes.flatMap(({ running }) => running.stores.replica(1) ?? [])) {
    vi.spyOn(replica, "transferLease").mockReturnValue(false);
  }
  longestMs = 0;
  expect(await migrate(text)).not.toContain("ERROR");
  await time.runFor(100);
  expect(await writers.stop()).toEqual([]);
  expect(longestMs, "in simulated time, where a promise lasts 400").toBeLessThan(100);
  await checkIndexes();
});

test("rows that come during a statement without a job are numbered, too", async () => {
  const { run, time, connect, keepWriting, checkIndexes } = await open();
  const migrator = await connect(2);
  const clear = vi.spyOn(Staging.prototype, "overwrite");
  const writers = keepWriting([1, 3], 2, (number, session) =>
    session === 0
      ? `INSERT INTO t (id, u) VALUES (${1_000 + number}, 0)`
      : `UPDATE t SET u = u + 1 WHERE id = ${1 + (number % 300)}`,
  );
  await time.runFor(50);
  const change = "BEGIN; ALTER TABLE t ADD n serial UNIQUE; COMMIT";
  expect(await time.run(migrator(change))).not.toContain("ERROR");
  expect(await writers.stop()).toEqual([]);
  expect(clear).toHaveBeenCalled();
  clear.mockRestore();
  expect(await run("SELECT count(*) - count(DISTINCT n + 0) AS left FROM t")).toContain(
    "left\n0\n",
  );
  await checkIndexes();
});

test.each([
  ["CREATE INDEX ON t (u)", "rests"],
  ["CREATE INDEX ON other (id); CREATE INDEX ON t (u)", "smallSteps"],
])("a pass rests for busy clients unless a table is locked: %s", async (text, way) => {
  const { migrate } = await open();
  const isBusy = vi.spyOn(Admission.prototype, "isBusy").mockReturnValue(true);
  const restFor = vi.spyOn(Pacer.prototype, "restFor");
  expect(await migrate(`BEGIN; ${text}`)).not.toContain("ERROR");
  expect(restFor.mock.lastCall?.[0].giveWay()).toBe(way);
  restFor.mockRestore();
  isBusy.mockRestore();
});

test("a block does not commit what a failed statement has left half-way", async () => {
  const { migrate, write } = await open();
  await migrate("BEGIN; CREATE UNIQUE INDEX ON t (u); SAVEPOINT a");
  await write("UPDATE t SET u = 1 WHERE id = 2");
  expect(await migrate("SELECT count(*) FROM t")).toContain("23505");
  await write("UPDATE t SET u = 2 WHERE id = 2");
  expect(await migrate("ROLLBACK TO a; COMMIT")).toContain("40001");
});

test("a pass finds no fault that was mended after the block began", async () => {
  const { migrate, write, run } = await open();
  await run("UPDATE t SET u = NULL WHERE id = 9");
  await migrate("BEGIN; CREATE INDEX ON t (p)");
  await write("UPDATE t SET u = 9 WHERE id = 9");
  expect(await migrate("ALTER TABLE t ALTER u SET NOT NULL; COMMIT")).not.toContain("ERROR");
});

test("another change of the table waits for the block, and writers for neither", async () => {
  const { migrate, write, connect, time, checkIndexes } = await open();
  await migrate("BEGIN; CREATE INDEX ON t (p)");
  const second = (await connect(1))("BEGIN; CREATE INDEX ON t (u); COMMIT");
  expect(await Promise.race([second, time.runFor(2_000)])).toBeUndefined();
  expect(await write("DELETE FROM t WHERE id = 1")).toBe("DELETE 1");
  expect(await migrate("COMMIT")).toBe("COMMIT");
  expect(await time.run(second)).not.toContain("ERROR");
  expect((await checkIndexes()).table.secondaryIndexes).toHaveLength(2);
});

test("a block that has waited for a rewrite follows the rows where they lie now", async () => {
  const { migrate, write, connect, time, checkIndexes } = await open();
  await migrate("BEGIN; ALTER TABLE t ALTER u TYPE bigint");
  const second = await connect(1);
  const indexing = second("BEGIN ISOLATION LEVEL READ COMMITTED; CREATE INDEX ON t (u)");
  await time.runFor(1_000);
  await migrate("COMMIT");
  expect(await time.run(indexing)).not.toContain("ERROR");
  expect(await write("DELETE FROM t WHERE id < 9")).toBe("DELETE 8");
  expect(await time.run(second("COMMIT"))).toBe("COMMIT");
  await checkIndexes();
});

test.each(["ALTER TABLE t ADD x int", "ALTER TABLE t ALTER u TYPE bigint", "TRUNCATE t"])(
  "the block or %s by itself gives way to the other",
  async (text) => {
    const { migrate, connect, time, checkIndexes } = await open();
    await migrate("BEGIN; CREATE INDEX ON t (p)");
    const second = (await connect(1))(text);
    const isFirst = (await Promise.race([second, time.runFor(5_000)])) !== undefined;
    expect(await migrate("COMMIT")).toMatch(isFirst ? /40001/ : /^COMMIT$/);
    expect(await time.run(second)).not.toContain("ERROR");
    await checkIndexes();
  },
);
