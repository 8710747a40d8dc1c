import { expect, test } from "vitest";
import { sampled } from "#testing/sampled.ts";
import { openSplitTable } from "#testing/split-table.ts";

const create = "CREATE TABLE t (id int PRIMARY KEY, n int)";
const statements = [create, "INSERT INTO t VALUES (-1, -1), (-2, -2)"];

const migrations = {
  column: [
    "ALTER TABLE t ADD copy int",
    "UPDATE t SET copy = n",
    "ALTER TABLE t DROP n",
    "ALTER TABLE t RENAME copy TO n",
  ],
  table: [
    "ALTER TABLE t RENAME TO old",
    create,
    "INSERT INTO t SELECT * FROM old",
    "DROP TABLE old",
  ],
} as const;

const cases = ["READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"].flatMap((level, at) =>
  sampled(["column", "table"] as const, at).map((kind) => [kind, level] as const),
);

test.each(cases)(
  "a block that replaces a %s under %s loses no write of others",
  async (kind, level) => {
    const { time, run, keepWriting } = await openSplitTable({ seed: 5, statements });
    const writers = keepWriting([2, 3], 10, (number, session) => {
      const id = number * 2 + session;
      return `INSERT INTO t (id, n) VALUES (${id}, ${id})`;
    });
    for (const text of [`BEGIN ISOLATION LEVEL ${level}`, ...migrations[kind], "COMMIT"]) {
      await time.runFor(50);
      expect(await run(text)).not.toContain("ERROR");
    }
    expect(await writers.stop()).toEqual([]);
    expect(await run("SELECT count(*) FROM t WHERE n = id")).toContain(
      `\n${writers.count() + 2}\n`,
    );
  },
);

test("such a block fails if its lock has died with a node, and a row has come in", async () => {
  const { cluster, time, connect } = await openSplitTable({ seed: 5, statements });
  const [migrator, writer] = [await connect(2), await connect(3)];
  const block = ["BEGIN ISOLATION LEVEL READ COMMITTED", ...migrations.column].join(";");
  expect(await time.run(migrator(block))).not.toContain("ERROR");
  cluster.crash(1);
  expect(await time.run(writer("INSERT INTO t VALUES (1, 1)"))).toBe("INSERT 0 1");
  expect(await time.run(migrator("COMMIT"))).toContain("40001");
  expect(await time.run(writer("SELECT n FROM t WHERE id = 1"))).toBe("n\n1\nSELECT 1");
});
