import { expect, test } from "vitest";
import { openSplitTable } from "#testing/split-table.ts";

test("a block that only reads gets no 40001 from commits across ranges", async () => {
  const { time, run, connect } = await openSplitTable({
    seed: 3,
    statements: [
      "CREATE TABLE t (id int PRIMARY KEY, v int)",
      "INSERT INTO t SELECT g, 0 FROM generate_series(1, 100) g",
    ],
  });
  const reader = await connect(2);
  const change = () => run("UPDATE t SET v = v + 1 WHERE id IN (1, 100)");
  for (const begin of ["BEGIN", "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY"]) {
    for (const first of ["id = 1", "id < 5"]) {
      await change();
      const before = await run("SELECT sum(v) FROM t");
      await time.run(reader(begin));
      await time.run(reader(`SELECT v FROM t WHERE ${first}`));
      await change();
      expect(await time.run(reader("SELECT sum(v) FROM t"))).toBe(before);
      await time.run(reader("COMMIT"));
    }
  }
});
