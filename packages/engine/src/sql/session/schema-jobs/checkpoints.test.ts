import { afterEach, describe, expect, test, vi } from "vitest";
import { SqlError } from "#base/errors.ts";
import { indexSpan, tableSpan } from "#base/keys.ts";
import type { KnobValues } from "#base/knobs.ts";
import { garbageSpan, stagingSpan } from "#catalog/record.ts";
import { Staging } from "#catalog/staging.ts";
import { Checkpoints } from "#sql/execute/unlocked/checkpoints.ts";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { sampled, sampledCount } from "#testing/sampled.ts";
import { openSplitTable, splitTableId } from "#testing/split-table.ts";
import { runText, showResult, SqlClient } from "#testing/sql-client.ts";
import { entriesOf } from "#testing/stored-entries.ts";

const rowCount = 900;

const statements = [
  "CREATE TABLE t (id int PRIMARY KEY, u int UNIQUE, p int NOT NULL, s text)",
  "CREATE TABLE parents (id int PRIMARY KEY)",
  "CREATE TABLE children (id int PRIMARY KEY, u int REFERENCES t (u))",
  "CREATE SEQUENCE numbers",
  "INSERT INTO parents SELECT generate_series(0, 2000)",
  "ALTER TABLE t ADD FOREIGN KEY (p) REFERENCES parents",
  `INSERT INTO t SELECT g, g, g % 20, repeat('s', 40) FROM generate_series(1, ${rowCount}) g`,
  "INSERT INTO children VALUES (1, 2), (2, 800)",
];

/** Of rows on both sides of any checkpoint. */
const writesAt = (turn: number): readonly string[] => [
  `INSERT INTO t (id, u, p, s) VALUES (-${turn}, -${turn}, 1, 'new'), (${turn + 5_000}, ${turn + 5_000}, 2, 'new')`,
  `UPDATE t SET s = 'turn ${turn}' WHERE id % 97 = ${turn}`,
  `DELETE FROM t WHERE id % 101 = ${turn + 10}`,
];

/** No job of copies can do these. The query leaves out what comes by chance. */
const changes = {
  "a column of a foreign key": ["ALTER TABLE t ALTER p TYPE bigint USING p + 1", "* FROM t"],
  "a parent's key": ["ALTER TABLE t ALTER u TYPE bigint USING u + 0", "* FROM t"],
  "numbers of a new sequence": [
    "ALTER TABLE t ADD n serial UNIQUE REFERENCES parents",
    "id, u, p, s FROM t",
  ],
  "keys from a sequence": [
    "ALTER TABLE t ALTER id TYPE bigint USING nextval('numbers')",
    "u, p, s FROM t",
  ],
  "a deferrable key": [
    "ALTER TABLE t ADD at timestamptz DEFAULT now(), ADD r float DEFAULT random(), ADD UNIQUE (r) DEFERRABLE",
    "id, u, p, s, count(*) OVER (PARTITION BY at) FROM t",
  ],
} as const;

afterEach(() => {
  vi.restoreAllMocks();
});

async function open(knobs: Partial<KnobValues> = {}) {
  const opened = await openSplitTable({
    seed: 7,
    statements,
    knobs: { schemaChangeJobRows: 50, schemaChangeSortBytesMax: 40_000, ...knobs },
  });
  const { time, run, read, connect, checkIndexes } = opened;
  const writer = await connect(1);
  const written: string[] = [];
  const write = async (turn: number): Promise<void> => {
    for (const text of writesAt(turn)) {
      expect(await writer(text), text).not.toContain("ERROR");
      written.push(text);
    }
  };
  const sleep = (ms: number) => new Promise<void>((resolve) => time.schedule(ms, resolve));

  /** Calls back before each write of staged keys, with its number from 1 on. */
  const beforeFills = (call: (number: number) => Promise<void> | undefined): void => {
    const fill = Object.getOwnPropertyDescriptor(Staging.prototype, "fill")
      ?.value as Staging["fill"];
    let count = 0;
    let earlier: Promise<unknown> = Promise.resolve();
    vi.spyOn(Staging.prototype, "fill").mockImplementation(async function (this: Staging, entries) {
      const number = ++count;
      const calling = earlier.then(() => call(number));
      earlier = calling.catch(() => {});
      await calling;
      return fill.call(this, entries);
    });
  };

  /** The rows that each pass has found done. */
  const rowsSpared = async (): Promise<readonly number[]> => {
    const passes = await Promise.allSettled(beginPass.mock.results.map(({ value }) => value));
    return passes.flatMap((pass) =>
      pass.status === "fulfilled" ? (pass.value as { rowsDone: number }).rowsDone : [],
    );
  };
  const beginPass = vi.spyOn(Checkpoints.prototype, "beginPass");

  /** The table is as if the writes had come first, and nothing else is left. */
  const checkAgainstTwin = async (change: string, query: string): Promise<void> => {
    const twin = await (await SqlClient.inMemory()).connect();
    for (const text of [...statements, ...written, change]) {
      expect(showResult(await runText(twin, text)), text).not.toContain("ERROR");
    }
    const all = `SELECT ${query} ORDER BY u`;
    expect(await run(all)).toBe(showResult(await runText(twin, all)));
    await checkClean();
  };
  const checkClean = async (): Promise<void> => {
    await time.runFor(10_000);
    const { table } = await checkIndexes();
    const rows = await read(indexSpan(splitTableId, table.primaryIndex.id));
    const expected = rows.length + entriesOf(table, rows).length;
    expect((await read(tableSpan(splitTableId))).length).toBe(expected);
    expect([...(await read(stagingSpan)), ...(await read(garbageSpan))]).toEqual([]);
  };

  /**
   * Node 3 runs the change. Before that write of staged keys others write, and its checkpoint is recorded. Two writes later it is
   * interrupted. Resolves when that has happened.
   */
  const interrupt = async (change: string, fillNumber: number, end: () => void) => {
    let isOver = false;
    beforeFills(async (number) => {
      if (number === fillNumber) await Promise.all([write(1), sleep(1_500)]);
      if (number !== fillNumber + 2) return;
      isOver = true;
      end();
    });
    const answer = (await connect(3))(change);
    expect(await time.runUntil(() => isOver, 120_000), "the change gets so far").toBe(true);
    return { answer };
  };
  const untilJobEnds = async (): Promise<string> => {
    for (let waits = 0; waits < 60; waits++) {
      const jobs = await run("SHOW JOBS");
      if (!/running|undoing/.test(jobs)) return jobs;
      await time.runFor(2_000);
    }
    return "it still runs";
  };
  const helpers = { write, sleep, beforeFills, rowsSpared, interrupt, untilJobEnds };
  return { ...opened, ...helpers, checkAgainstTwin, checkClean };
}

const cases = Object.keys(changes).flatMap((name, at) =>
  sampled([4, 6, 8], at).map((fill) => [name as keyof typeof changes, fill] as const),
);

test.each(cases)("another node goes on with %s, from write %d", async (name, fill) => {
  const opened = await open();
  const { cluster, time, run } = opened;
  const [change, query] = changes[name];
  await opened.interrupt(change, fill, () => cluster.crash(3));
  await time.runFor(6_000);
  await time.run(opened.write(2));
  expect(await opened.untilJobEnds()).toMatch(/statement .* succeeded/);
  expect(Math.max(...(await opened.rowsSpared()))).toBeGreaterThan(0);
  await opened.checkAgainstTwin(change, query);
  if (name !== "numbers of a new sequence") return;
  expect(await run("SELECT nextval('t_n_seq') > max(n) FROM t")).toContain("\nt\n");
});

const seeds = Array.from({ length: sampledCount(6) }, (_, at) => at);

test.each(seeds)(
  "no write is lost and no row converted twice, wherever it dies: seed %d",
  async (seed) => {
    const opened = await open();
    const { cluster, time, run, connect, keepWriting } = opened;
    const random = new SimRandom(seed);
    const change = `ALTER TABLE t ALTER p TYPE bigint USING p + 1, ADD n serial UNIQUE, ADD UNIQUE (id, n) DEFERRABLE`;
    await run("ALTER TABLE t ADD count int NOT NULL DEFAULT 0");
    let fillCount = 0;
    opened.beforeFills(() => {
      fillCount++;
      return opened.sleep(random.integer(400));
    });
    const writers = keepWriting([1], 150, (number) => {
      return `UPDATE t SET count = count + 1 WHERE id = ${1 + ((number * 37) % rowCount)}`;
    });
    void (await connect(3))(change);
    const lastFill = 4 + random.integer(30);
    await time.runUntil(() => fillCount >= lastFill, 60_000);
    await time.runFor(random.integer(300));
    cluster.crash(3);
    expect(await opened.untilJobEnds()).toMatch(/statement .* succeeded/);
    const errors = await writers.stop();
    const { counted = "", converted = "" } =
      /(?<counted>\d+) \| (?<converted>\d+)/.exec(
        await run("SELECT sum(count), count(DISTINCT n) FILTER (WHERE p = id % 20 + 1) FROM t"),
      )?.groups ?? {};
    expect(Number(converted)).toBe(rowCount);
    // The crash may leave a writer without an answer.
    expect(errors.filter((error) => !error.includes("40003"))).toEqual([]);
    expect(writers.count() - Number(counted)).toBeGreaterThanOrEqual(0);
    expect(writers.count() - Number(counted)).toBeLessThanOrEqual(errors.length);
    await opened.checkClean();
  },
);

test("such a statement waits for the job of an index, and writers for neither", async () => {
  const opened = await open();
  const { time, run, connect } = opened;
  const [change, query] = changes["a column of a foreign key"];
  const indexing = (await connect(2))("CREATE INDEX ON t (s)");
  await opened.untilJobBegins();
  await run("PAUSE JOB 1");
  const changing = (await connect(3))(change);
  expect(await Promise.race([changing, time.runFor(5_000)])).toBeUndefined();
  await time.run(opened.write(1));
  await run("RESUME JOB 1");
  expect(await time.run(Promise.all([indexing, changing]))).toEqual([
    "CREATE INDEX",
    "ALTER TABLE",
  ]);
  await opened.checkAgainstTwin(change, query);
});

describe("a checkpoint", () => {
  const [change, query] = changes["a column of a foreign key"];

  test("outlasts a node that stops", async () => {
    const opened = await open();
    await opened.interrupt(change, 6, () => {
      void opened.clients[2]?.close();
      throw new SqlError("admin_shutdown", "the node stops");
    });
    expect(await opened.untilJobEnds()).toMatch(/statement .* succeeded/);
    expect(Math.max(...(await opened.rowsSpared()))).toBeGreaterThan(0);
    await opened.checkAgainstTwin(change, query);
  });

  test("serves when the node dies while it catches up with writers", async () => {
    const opened = await open();
    const { cluster, time, connect } = opened;
    let hasCrashed = false;
    opened.beforeFills((number) => (number === 3 ? opened.write(1) : undefined));
    const overwrite = vi.spyOn(Staging.prototype, "overwrite");
    overwrite.mockImplementationOnce(async function (this: Staging, writes) {
      await opened.sleep(1_500);
      await this.overwrite(writes);
      cluster.crash(3);
      hasCrashed = true;
    });
    void (await connect(3))(change);
    expect(await time.runUntil(() => hasCrashed, 20_000)).toBe(true);
    expect(await opened.untilJobEnds()).toMatch(/statement .* succeeded/);
    expect(await opened.rowsSpared()).toContain(rowCount);
    await opened.checkAgainstTwin(change, query);
  });

  test("is taken from a node that only seems to be dead", async () => {
    const opened = await open();
    const { cluster, time, sleep } = opened;
    const takeOver = vi.spyOn(Staging, "takeOver");
    const { answer } = await opened.interrupt(change, 6, () => {
      cluster.network.partition([[1, 2], [3]]);
    });
    // The first node's writes arrive while the second one is at work.
    const finish = vi.spyOn(Checkpoints.prototype, "close");
    finish.mockImplementation(() => cluster.network.heal());
    expect(await time.run(answer)).toBe("ALTER TABLE");
    await time.run(sleep(1_000));
    expect(takeOver).toHaveBeenCalled();
    await opened.checkAgainstTwin(change, query);
  });

  test("is given up when the table's parent has been written anew", async () => {
    const opened = await open();
    const { cluster, time, run } = opened;
    const changed = "ALTER TABLE t ALTER p TYPE bigint USING p + 1, ADD r float DEFAULT random()";
    await opened.interrupt(changed, 15, () => cluster.crash(3));
    await time.runFor(6_000);
    expect(await run("REINDEX TABLE parents")).toBe("REINDEX");
    expect(await run("COMMENT ON TABLE parents IS 'another version'")).toBe("COMMENT");
    const beginAnew = vi.spyOn(Staging, "begin");
    expect(await opened.untilJobEnds()).toMatch(/statement .* succeeded/);
    expect(beginAnew).toHaveBeenCalledTimes(2);
    await opened.checkAgainstTwin(changed, "id, u, p, s FROM t");
  });

  test("is given up after three attempts, as when its rows are too old to be read", async () => {
    const opened = await open();
    await opened.interrupt(change, 6, () => opened.cluster.crash(3));
    const takeOver = vi.spyOn(Staging, "takeOver");
    takeOver.mockRejectedValue(new SqlError("snapshot_too_old", "snapshot too old"));
    expect(await opened.untilJobEnds()).toMatch(/statement .* succeeded/);
    expect(takeOver).toHaveBeenCalledTimes(3);
    await opened.checkAgainstTwin(change, query);
  });

  test("hides no duplicate of a row from before it", async () => {
    const opened = await open();
    const { cluster, run } = opened;
    // The first row and the last one get the same key, and are equal in all.
    await run("INSERT INTO t VALUES (-9000, NULL, 1, 'twice'), (-1000, NULL, 1, 'twice')");
    await run("UPDATE t SET id = 9000 WHERE id = -1000");
    const merging =
      "ALTER TABLE t ALTER id TYPE int USING CASE id WHEN 9000 THEN -9000 ELSE id END, ALTER p TYPE int USING p + 1";
    // Only the last piece has a key below earlier ones, and is looked up before it is written.
    let hasCrashed = false;
    vi.spyOn(Staging.prototype, "findFilled").mockImplementationOnce(async () => {
      await opened.sleep(1_500);
      cluster.crash(3);
      hasCrashed = true;
      return undefined;
    });
    void (await opened.connect(3))(merging);
    expect(await opened.time.runUntil(() => hasCrashed, 20_000)).toBe(true);
    expect(await opened.untilJobEnds()).toMatch(/failed .* could not create unique index "t_pkey"/);
    expect(Math.max(...(await opened.rowsSpared()))).toBeGreaterThan(0);
    await opened.checkClean();
  });

  test("goes with its job, when that is cancelled before another node has it", async () => {
    const opened = await open();
    await opened.interrupt(change, 6, () => opened.cluster.crash(3));
    await opened.time.runFor(6_000);
    expect(await opened.run("CANCEL JOB 1")).toBe("CANCEL JOB");
    expect(await opened.untilJobEnds()).toContain("cancelled");
    await opened.checkClean();
  });

  test("is not written before the upgrade is finalised", async () => {
    const opened = await open({ clusterVersion: 13 });
    await opened.interrupt(change, 6, () => opened.cluster.crash(3));
    expect(await opened.untilJobEnds()).toMatch(/statement .* succeeded/);
    expect(await opened.rowsSpared()).toEqual([]);
    await opened.checkAgainstTwin(change, query);
  });
});
