import { describe, expect, test } from "vitest";
import { assert } from "#base/assert.ts";
import { openSplitTable } from "#testing/split-table.ts";

const rowCount = 3_000;

function open(seed: number) {
  const statements = [
    "CREATE TABLE t (id int PRIMARY KEY, v int, w int)",
    `INSERT INTO t SELECT g, g, g FROM generate_series(1, ${rowCount}) g`,
  ];
  return openSplitTable({ seed, statements });
}

describe("a schema change that reads all rows", () => {
  test("succeeds while others write, and none of them sees an error", async () => {
    const { time, run, checkIndexes, keepWriting } = await open(7);
    const writers = keepWriting([1, 2, 3], 5, (number, session) => {
      const id = (session + 1) * 100_000 + number;
      const texts = [
        `INSERT INTO t VALUES (${id}, ${id}, ${id})`,
        `UPDATE t SET v = -v, w = w + 1 WHERE id = ${session * 1_000 + number}`,
        `DELETE FROM t WHERE id = ${(session + 1) * 1_000 - number}`,
      ];
      return texts[number % texts.length] ?? "";
    });
    for (const [text, tag] of [
      ["CREATE UNIQUE INDEX t_v ON t (v)", "CREATE INDEX"],
      ["ALTER TABLE t ADD CHECK (w > 0)", "ALTER TABLE"],
      ["ALTER TABLE t ALTER w SET NOT NULL", "ALTER TABLE"],
      ["ALTER TABLE t ADD u float DEFAULT random()", "ALTER TABLE"],
      ["CREATE INDEX t_w ON t (w)", "CREATE INDEX"],
    ] as const) {
      const before = writers.count();
      await time.runFor(200);
      expect(writers.count()).toBeGreaterThan(before + 10);
      expect(await run(text)).toBe(tag);
    }
    await time.runFor(200);
    expect(await writers.stop()).toEqual([]);
    expect((await checkIndexes()).rowCount).toBeGreaterThan(rowCount / 2);
  });

  test("has writers wait for the end of its transaction, for as long as they like to", async () => {
    const { time, run, connect, checkIndexes } = await open(8);
    const [first, second, alone] = [await connect(1), await connect(2), await connect(3)];
    const impatient = await connect(3);
    await time.run(impatient("SET lock_timeout = 300"));
    /** Keeps the row for longer than one request waits for it. */
    const change = async (runHere: typeof first) => {
      await runHere("BEGIN ISOLATION LEVEL READ COMMITTED");
      const answer = await runHere("UPDATE t SET v = -v WHERE id = 5");
      await new Promise<void>((resolve) => {
        time.schedule(1_000, resolve);
      });
      return `${answer}, ${await runHere("COMMIT")}`;
    };
    for (const end of ["ROLLBACK", "COMMIT"]) {
      expect(await run("BEGIN; CREATE INDEX t_v ON t (v)")).toBe("BEGIN\nCREATE INDEX");
      let answered = 0;
      const waiting = [
        change(first),
        change(second),
        alone("UPDATE t SET v = -v WHERE id = 2900"),
      ].map((answer) => answer.finally(() => answered++));
      expect(await time.run(impatient("DELETE FROM t WHERE id = 7"))).toContain("55P03");
      expect(await time.run(impatient("SELECT v FROM t WHERE id = 7"))).toContain("SELECT 1");
      await time.runFor(2_000);
      expect(answered).toBe(0);
      expect(await run(end)).toBe(end);
      const blocks = ["UPDATE 1, COMMIT", "UPDATE 1, COMMIT"];
      expect(await time.run(Promise.all(waiting))).toEqual([...blocks, "UPDATE 1"]);
      expect((await checkIndexes()).rowCount).toBe(rowCount);
    }
  });

  test("has all rows or fails, when a leaseholder dies that kept its locks", async () => {
    for (const level of ["READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"]) {
      const { cluster, time, connect } = await open(9);
      // The second range begins with the table, and has the row that is written below.
      const keeper = cluster.leaseholder(2);
      const [changer, writer] = await Promise.all(
        [1, 2, 3].filter((id) => id !== keeper).map(connect),
      );
      assert(keeper !== undefined && changer !== undefined && writer !== undefined, "no lease");
      // A node that has the table's lock for the third range would hold the writer up, should it win the second.
      await time.run(
        cluster.node(keeper).running.cluster.replicaOperations.transferLease(3, keeper),
      );
      expect(await time.runUntil(() => cluster.leaseholder(3) === keeper, 1_000)).toBe(true);
      const begin = `BEGIN ISOLATION LEVEL ${level}; CREATE INDEX late ON t (v)`;
      expect(await time.run(changer(begin))).toBe("BEGIN\nCREATE INDEX");
      cluster.crash(keeper);
      expect(await time.run(writer("UPDATE t SET v = v + 1 WHERE id = 2"))).toBe("UPDATE 1");
      expect(await time.run(changer("COMMIT"))).toContain("40001");
    }
  });
});

test("an update of all rows gets through while others change single rows, at any level", async () => {
  const { time, connect, checkIndexes } = await open(10);
  let isOver = false;
  const unexpected: string[] = [];
  const write = async (nodeId: number) => {
    const runHere = await connect(nodeId);
    for (let number = nodeId; !isOver; number += 7) {
      const answer = await runHere(`UPDATE t SET v = v + 1 WHERE id = ${1 + (number % rowCount)}`);
      if (answer !== "UPDATE 1") unexpected.push(answer);
    }
  };
  const writers = [1, 2, 3, 1, 2, 3].map(write);
  for (const level of ["SERIALIZABLE", "REPEATABLE READ", "READ COMMITTED"]) {
    const runHere = await connect(2);
    await time.run(runHere(`SET default_transaction_isolation = '${level.toLowerCase()}'`));
    for (let round = 1; round <= 3; round++) {
      expect(await time.run(runHere("UPDATE t SET w = w + 1"))).toBe(`UPDATE ${rowCount}`);
    }
  }
  isOver = true;
  await time.run(Promise.all(writers));
  expect(unexpected).toEqual([]);
  expect((await checkIndexes()).rowCount).toBe(rowCount);
  expect(await time.run((await connect(1))("SELECT DISTINCT w - id FROM t"))).toContain("9");
});
