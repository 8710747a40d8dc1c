import { sampled, sampledCount } from "#testing/sampled.ts";
import { describe, expect, test } from "vitest";
import { versionKey } from "#catalog/record.ts";
import { openSplitTable } from "#testing/split-table.ts";

const statements = [
  "CREATE TABLE t (id int PRIMARY KEY, n int)",
  "INSERT INTO t SELECT g, g FROM generate_series(1, 40) g",
  "CREATE TABLE u (id int PRIMARY KEY); INSERT INTO u VALUES (1)",
];

/** Two sessions on other nodes than the catalog's. `a` and `b` expect success, and return the answer. */
async function open(level: string, clusterVersion?: number) {
  const knobs = { schemaChangeJobRows: 10, ...(clusterVersion && { clusterVersion }) };
  const opened = await openSplitTable({ seed: 3, statements, knobs });
  const { time, connect } = opened;
  const [first, second] = [await connect(2), await connect(3)];
  const checked = (session: typeof first) => async (text: string) => {
    const answer = await time.run(session(text));
    expect(answer, text).not.toContain("ERROR");
    return answer;
  };
  const [a, b] = [checked(first), checked(second)];
  for (const run of [a, b]) await run(`SET default_transaction_isolation = '${level}'`);
  return { ...opened, first, second, a, b };
}

describe.each(sampled(["read committed", "repeatable read", "serializable"]))(
  "under %s",
  (level) => {
    test("blocks that build and swap tables of their own all commit, each with its rows", async () => {
      const { a, b } = await open(level, level === "repeatable read" ? 9 : undefined);
      await a("BEGIN; CREATE TABLE new_t AS SELECT 'a' AS of");
      await b("BEGIN; CREATE TABLE new_u AS SELECT 'b' AS of");
      await b("ALTER TABLE u RENAME TO old_u; ALTER TABLE new_u RENAME TO u; COMMIT");
      await a("ALTER TABLE t RENAME TO old_t; ALTER TABLE new_t RENAME TO t");
      expect(await a("TABLE u")).toBe("of\nb\nSELECT 1");
      await a("COMMIT");
      expect(await b("TABLE t UNION ALL TABLE u")).toBe("of\na\nb\nSELECT 2");
    });

    test("many such blocks at once meet no conflict", async () => {
      const { time, keepWriting } = await open(level);
      const builders = keepWriting(
        [1, 1, 2, 2, 3, 3],
        1,
        (_, at) => `BEGIN ISOLATION LEVEL ${level};
      CREATE TABLE IF NOT EXISTS model_${at} (a int); CREATE TABLE new_${at} AS TABLE t;
      DROP TABLE model_${at}; ALTER TABLE new_${at} RENAME TO model_${at}; CREATE INDEX ON model_${at} (n); COMMIT`,
      );
      await time.runUntil(() => builders.count() > sampledCount(60), 60_000);
      expect(await builders.stop()).toEqual([]);
    });

    test("a migration that stages an index neither fails for temporary tables of others nor makes them wait", async () => {
      const { a, b, checkIndexes } = await open(level);
      const steps = [
        "BEGIN; TABLE u",
        "ALTER TABLE t ADD m int",
        "CREATE INDEX ON t (n)",
        "COMMIT",
      ];
      for (const [at, text] of steps.entries()) {
        await a(text);
        await b(`CREATE TEMP TABLE own_${at} (a int)`);
      }
      expect((await checkIndexes()).table.secondaryIndexes).toHaveLength(1);
    });

    test("a change of the same table waits, and goes on with what the other has made of it", async () => {
      const { time, a, second } = await open(level);
      const pairs = [
        ["ALTER TABLE t ADD x int", "ALTER TABLE t ADD y int DEFAULT 7"],
        ["TRUNCATE t; INSERT INTO t VALUES (1)", "TRUNCATE t; INSERT INTO t VALUES (2, 2, 2)"],
        ["CREATE TABLE c (a int REFERENCES t)", "CREATE TABLE d (a int REFERENCES t)"],
      ];
      for (const [early, late] of pairs.slice(0, level === "repeatable read" ? 2 : 3)) {
        await a(`BEGIN; ${early}`);
        const waiting = second(`BEGIN; ${late}; COMMIT`);
        await time.runFor(300);
        await a("COMMIT");
        expect(await time.run(waiting), late).toMatch(/COMMIT$/);
      }
      expect(await a("TABLE t")).toBe("id | n | x | y\n2 | 2 | 2 | 7\nSELECT 1");
    });

    test("a statement that has waited reads no table by a description that was replaced meanwhile", async () => {
      const { time, a, b, first } = await open(level);
      await a("BEGIN; CREATE TABLE own (a int)");
      await b("BEGIN; UPDATE t SET n = 0 WHERE id = 1; TRUNCATE u; INSERT INTO u VALUES (5)");
      const waiting = first(
        "UPDATE t SET n = n + (SELECT id FROM u WHERE id > n) WHERE id = 1 RETURNING n",
      );
      await time.runFor(300);
      await b("COMMIT");
      expect(await time.run(waiting)).toContain(level === "read committed" ? "n\n5\n" : "40001");
    });

    test("a rollback to a savepoint brings back no name that another has taken", async () => {
      const { time, a, b, first } = await open(level);
      await a("BEGIN; CREATE TABLE x (a int); SAVEPOINT s; DROP TABLE x");
      await b("CREATE TABLE x (b int)");
      await a("ALTER TABLE t ADD m int; TABLE x; ROLLBACK TO s");
      expect(await time.run(first("COMMIT"))).toContain('The definition of table "x"');
    });
  },
);

test("a temporary table that is dropped at the commit leaves the catalog its version", async () => {
  const { cluster, time, a } = await open("serializable");
  const readVersion = () => time.run(cluster.kv(1).begin().get(versionKey));
  const block = `BEGIN; CREATE TEMP TABLE batch ON COMMIT DROP AS SELECT max(id) + 1 FROM u;
    INSERT INTO u TABLE batch; COMMIT`;
  await a(block);
  const version = await readVersion();
  await a(block);
  expect(await readVersion()).toEqual(version);
  expect(await a("TABLE u")).toBe("id\n1\n2\n3\nSELECT 3");
});

test("a serializable copy of a table fails when that was emptied by one who has missed the block's write", async () => {
  const { time, a, b, first } = await open("serializable");
  await a("BEGIN; CREATE TABLE copy AS TABLE u; INSERT INTO t VALUES (0)");
  await b("BEGIN; SELECT FROM t WHERE id = 0; TRUNCATE u; COMMIT");
  expect(await time.run(first("COMMIT"))).toContain("40001");
});

test("a block sets the sequence of a table that it has changed, and another node gives up its numbers", async () => {
  const { a, b } = await open("serializable");
  await b("CREATE TABLE s (id serial)");
  await b("INSERT INTO s DEFAULT VALUES");
  await a("BEGIN; ALTER TABLE s ADD n int; SELECT setval('s_id_seq', 500); COMMIT");
  expect(await b("INSERT INTO s DEFAULT VALUES RETURNING id")).toContain("\n501\n");
});

describe.each(["repeatable read", "serializable"])("a block under %s", (level) => {
  test("finds what another session has made after its snapshot", async () => {
    const { a, b } = await open(level);
    await a("BEGIN; INSERT INTO u VALUES (2); DECLARE early CURSOR FOR TABLE u");
    await b("CREATE TABLE pools (name text PRIMARY KEY); INSERT INTO pools VALUES ('first')");
    await a("INSERT INTO pools VALUES ('second')");
    await b("ALTER TABLE t ADD m int DEFAULT 7");
    expect(await a("SELECT m FROM t WHERE id = 1")).toBe("m\n7\nSELECT 1");
    await b("CREATE SCHEMA s; CREATE TYPE s.mood AS ENUM ('calm')");
    await a("CREATE TABLE own (mood s.mood)");
    expect(await a("FETCH ALL early")).toBe("id\n1\n2\nFETCH 2");
    await a("COMMIT");
    expect(await b("TABLE pools")).toBe("name\nfirst\nsecond\nSELECT 2");
  });

  test("lets no open cursor see rows that came after it, when it finds a newer table", async () => {
    const { time, first, a, b } = await open(level);
    // More rows than a cursor reads at first.
    await b("INSERT INTO u SELECT generate_series(2, 3000)");
    await a("BEGIN; DECLARE early CURSOR FOR TABLE u; FETCH early");
    await b("INSERT INTO u VALUES (3001); CREATE TABLE pools (name text)");
    await a("SAVEPOINT s");
    expect(await time.run(first("TABLE pools"))).toContain("40001");
    await a("ROLLBACK TO s");
    expect(await a("MOVE ALL early")).toBe("MOVE 2999");
  });

  test.each(["UPDATE t SET n = 0 WHERE id = 1", "TRUNCATE t"])(
    "gets 40001 for a newer table after %s, and keeps its snapshot",
    async (change) => {
      const { time, first, a, b } = await open(level);
      const read = "SELECT n FROM t WHERE id = 1";
      await a(`BEGIN; ${read}; SAVEPOINT s`);
      await b(`${change}; CREATE TABLE pools (name text)`);
      expect(await time.run(first("TABLE pools"))).toContain("40001");
      await a("ROLLBACK TO s");
      expect(await a(read)).toBe("n\n1\nSELECT 1");
    },
  );

  test("keeps its snapshot where a name is missing for everybody", async () => {
    const { time, first, a, b } = await open(level);
    await a("BEGIN; SELECT n FROM t WHERE id = 1; SAVEPOINT s");
    await b("INSERT INTO u VALUES (2); CREATE TABLE pools (name text)");
    expect(await time.run(first("TABLE nowhere"))).toContain("42P01");
    await a("ROLLBACK TO s");
    expect(await a("TABLE u")).toBe("id\n1\nSELECT 1");
  });
});
