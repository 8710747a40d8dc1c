import { expect, test, vi } from "vitest";
import { defaultKnobValues, type KnobValues } from "#base/knobs.ts";
import { indexSpan } from "#base/keys.ts";
import { JobRun } from "#jobs/job-run.ts";
import { SimDisk } from "#runtime/sim/sim-disk.ts";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { IndexFiller } from "#sql/execute/build-index.ts";
import { SpillSpace } from "#runtime/spill-space.ts";
import { createSessionFactory } from "#sql/session/session-factory.ts";
import { writeBesideJobs } from "#testing/beside-jobs.ts";
import { openSplitTable, splitTableId } from "#testing/split-table.ts";
import { runText, showResult, SqlClient } from "#testing/sql-client.ts";
import { sampled } from "#testing/sampled.ts";

const rowCount = 2_000;

/** A table whose indexes are filled by jobs. */
async function open(seed: number, knobs: Partial<KnobValues> = {}) {
  const table = await openSplitTable({
    seed,
    statements: [
      "CREATE TABLE t (id int PRIMARY KEY, v int, w int)",
      `INSERT INTO t SELECT g, g, g % 10 FROM generate_series(1, ${rowCount}) g`,
    ],
    knobs: { schemaChangeJobRows: 100, ...knobs },
  });

  /** Returns the names of the indexes that can be read. */
  const checkIndexes = async (): Promise<readonly string[]> => {
    const { secondaryIndexes } = (await table.checkIndexes()).table;
    return secondaryIndexes.flatMap(({ name, isBuilding }) => (isBuilding ? [] : [name]));
  };

  /** Keys of indexes that are no longer there. */
  const leftovers = async () => {
    const ids = (await table.readTable()).secondaryIndexes.map(({ id }) => id);
    const lost = [2, 3, 4].filter((id) => !ids.includes(id));
    const spans = lost.map((id) => indexSpan(splitTableId, id));
    return (await Promise.all(spans.map(table.read))).flat().length;
  };

  /** Sessions that change rows all the time, some of them in blocks. Stops with the errors that they saw. */
  const write = (nodeIds: readonly number[]) =>
    writeBesideJobs(table, nodeIds, (number, session) => {
      const id = 1 + ((number * 7919 + session * 1_777) % rowCount);
      const own = (session + 1) * 100_000 + number;
      const texts = [
        `INSERT INTO t VALUES (${own}, ${own}, ${number % 10})`,
        `UPDATE t SET w = (w + 1) % 10, v = -v WHERE id = ${id}`,
        `DELETE FROM t WHERE id = ${id}`,
        `UPDATE t SET id = -id WHERE id = ${id + 1}`,
        `BEGIN; UPDATE t SET w = w + 1, v = v + 500000 WHERE id = ${id + 2}; ROLLBACK`,
      ];
      return texts[number % texts.length] ?? "";
    });
  return { ...table, checkIndexes, leftovers, write };
}

test.each([
  "CREATE INDEX i ON t (w)",
  "CREATE UNIQUE INDEX i ON t (v)",
  "CREATE INDEX i ON t (w DESC, v NULLS FIRST) INCLUDE (v)",
  "CREATE UNIQUE INDEX i ON t ((v + 1)) WHERE w > 3",
  "CREATE INDEX i ON t USING gin ((ARRAY[w, 7, v % 5]))",
  "ALTER TABLE t ADD CONSTRAINT i UNIQUE (v, w)",
  "ALTER TABLE t ADD CONSTRAINT i UNIQUE (v) INCLUDE (w) DEFERRABLE",
])("%s: no writer notices, and the index is that of the rows", async (text) => {
  const { time, run, checkIndexes, write } = await open(text.length);
  const stop = write([1, 2, 3]);
  await time.runFor(100);
  const startedAtMs = time.nowMs;
  expect(await run(text)).toMatch(/^(CREATE INDEX|ALTER TABLE)$/);
  // It gives way to them, and comes to its end.
  expect(time.nowMs - startedAtMs).toBeLessThan(5_000);
  await time.runFor(100);
  expect(await stop()).toEqual([]);
  expect(await checkIndexes()).toEqual(["i"]);
  expect(await run("SHOW JOBS")).toMatch(/index \| .* i .*t \| succeeded/);
});

/** Splits ranges of the table, and has their leases move, until the returned function is called. */
function disturb({ cluster, time }: Awaited<ReturnType<typeof open>>, random: SimRandom) {
  let isOver = false;
  const work = async () => {
    for (let number = 0; !isOver; number++) {
      await new Promise<void>((resolve) => {
        time.schedule(random.between(20, 300), resolve);
      });
      const { directory, splits, replicaOperations } = cluster.node(1).running.cluster;
      const span = indexSpan(splitTableId, random.pick([1, 2]));
      const found = await cluster.kv(1).begin().scan(span);
      if (found.rows.length === 0) continue;
      const { key } = random.pick(found.rows);
      if (random.chance(0.3)) await splits.splitAt(key);
      else {
        const rangeId = directory.find(key)?.descriptor.rangeId ?? 1;
        await replicaOperations.transferLease(rangeId, random.pick([1, 2]));
      }
    }
  };
  const working = work();
  return async () => {
    isOver = true;
    await time.run(working);
  };
}

test.each(sampled([1, 2, 3, 4, 5, 7]))(
  "seed %i: ranges split, leases move, a node dies, and the index is that of the rows",
  async (seed) => {
    const random = new SimRandom(seed);
    // Several pieces, so that one was read long before others are written.
    const table = await open(seed, { schemaChangeSortBytesMax: 32 * 1024 });
    const { cluster, time, run, connect, checkIndexes, write, untilJobBegins } = table;
    const definition = random.pick([
      "INDEX i ON t (w, v)",
      "UNIQUE INDEX i ON t (v)",
      "INDEX i ON t (v) INCLUDE (w)",
      "INDEX i ON t USING gin ((ARRAY[w, v % 5]))",
    ]);
    const stopWriters = write([1, 2]);
    const stopDisturbing = disturb(table, random);
    void (await connect(3))(`CREATE ${definition}`);
    await untilJobBegins();
    if (random.chance(0.5)) {
      await time.runFor(random.integer(3_000));
      cluster.crash(3);
    }
    for (let seconds = 0; (await run("SHOW JOBS")).includes("running"); seconds++) {
      expect(seconds, "the job comes to its end").toBeLessThan(60);
      await time.runFor(1_000);
    }
    await stopDisturbing();
    await stopWriters();
    expect(await run("SHOW JOBS")).toContain("succeeded");
    expect(await checkIndexes()).toEqual(["i"]);
  },
);

test("entries that memory does not hold are sorted on the disk, in one piece", async () => {
  const { cluster, time, run, checkIndexes, write } = await open(8);
  const { kv, runtime } = cluster.node(1).running;
  const knobs = {
    ...defaultKnobValues(),
    schemaChangeJobRows: 100,
    schemaChangeSortBytesMax: 16_384,
  };
  const disk = new SimDisk(time, new SimRandom(8)).attach();
  const spill = await time.run(SpillSpace.open({ disk, knobs, freeBytes: () => 2 ** 40 }));
  const createFile = vi.spyOn(spill, "createFile");
  const options = { kv, runtime, nodeId: 1, version: "0.1.0", knobs, spill };
  const session = await new SqlClient(await createSessionFactory(options), 900).connect();
  const create = async (text: string) => showResult(await time.run(runText(session, text)));
  const stop = write([2, 3]);
  expect(await create("CREATE UNIQUE INDEX i ON t (v DESC) INCLUDE (w)")).toBe("CREATE INDEX");
  expect(await stop()).toEqual([]);
  expect(createFile).toHaveBeenCalledTimes(1);
  // The two rows lie far apart, so their entries meet only when the sorted parts are merged.
  await run("INSERT INTO t VALUES (-900000, -900000, 77), (900000, 900000, 77)");
  expect(
    await create("CREATE UNIQUE INDEX j ON t ((CASE w WHEN 77 THEN 0 ELSE id END))"),
  ).toContain('23505 could not create unique index "j"');
  expect(createFile).toHaveBeenCalledTimes(2);
  expect(await checkIndexes()).toEqual(["i"]);
  expect([spill.bytes, await time.run(disk.list("temporary"))]).toEqual([0, []]);
});

test.each([
  "CREATE INDEX i ON t (w)",
  "ALTER TABLE t ADD CHECK (w >= 0)",
  "ALTER TABLE t ALTER w TYPE text",
])("%s: the job knows how many rows there are before it is through", async (text) => {
  const { time, run, connect } = await open(9);
  // Neither statistics nor the sizes of ranges know of these.
  await run("ANALYZE t");
  await run(`INSERT INTO t SELECT -g, -g, 0 FROM generate_series(1, 300) g`);
  const reached = vi.spyOn(JobRun.prototype, "reached");
  const expects = vi.spyOn(JobRun.prototype, "expects");
  await time.run((await connect(2))(text));
  expect(expects.mock.calls[0]).toEqual([rowCount + 300]);
  expect(expects).toHaveBeenCalledBefore(reached);
  vi.restoreAllMocks();
});

test("duplicates end the job: the client hears of them, and nothing is left", async () => {
  const { time, run, checkIndexes, leftovers, write } = await open(3);
  const stop = write([2, 3]);
  expect(await run("CREATE UNIQUE INDEX i ON t (w)")).toMatch(
    /^ERROR: 23505 could not create unique index "i"\ndetail: Key \(w\)=\(\d\) is duplicated\.\n/,
  );
  // New duplicates are refused while the job has not found the old ones.
  expect((await stop()).filter((error) => !error.includes('unique constraint "i"'))).toEqual([]);
  expect(await checkIndexes()).toEqual([]);
  expect(await run("SHOW JOBS")).toContain("failed");
  await time.runFor(5_000);
  expect(await leftovers()).toBe(0);
});

test("under a deferrable key, writers find the duplicates that they can see, and the job all others", async () => {
  const { time, run, connect, checkIndexes, leftovers, untilJobBegins } = await open(10);
  const [client, block] = [await connect(2), await connect(3)];
  const add = "ALTER TABLE t ADD CONSTRAINT i UNIQUE (v) DEFERRABLE";
  const begin = async (job: number) => {
    const answered = client(add);
    await untilJobBegins();
    expect(await run(`PAUSE JOB ${job}`)).toBe("PAUSE JOB");
    return { answered };
  };
  let { answered } = await begin(1);
  // The older row has no entry yet.
  expect(await run("INSERT INTO t VALUES (0, 7, 0)")).toBe("INSERT 0 1");
  expect(await run("INSERT INTO t VALUES (-1, 7, 0)")).toContain("23505");
  await run("RESUME JOB 1");
  expect(await time.run(answered)).toContain(
    '23505 could not create unique index "i"\ndetail: Key (v)=(7) is',
  );
  await time.runFor(5_000);
  expect(await leftovers()).toBe(0);

  // A block that has counted before the entry was there commits after the job has looked, and before the job's end.
  await run("UPDATE t SET v = NULL WHERE id < 3");
  ({ answered } = await begin(2));
  expect(await time.run(block("BEGIN; INSERT INTO t VALUES (-1, 7, 0)"))).not.toContain("ERROR");
  let committed = "";
  const looking = vi.spyOn(IndexFiller.prototype, "requireDistinct");
  looking.mockImplementationOnce(async function (this: IndexFiller, transaction) {
    looking.mockRestore();
    await this.requireDistinct(transaction);
    committed = await block("COMMIT");
  });
  await run("RESUME JOB 2");
  expect(await time.run(answered)).toBe("ALTER TABLE");
  expect(committed).toContain("ERROR: 40001");
  expect(await checkIndexes()).toEqual(["i"]);
});

test("a job waits while it is paused, and a cancelled one is undone", async () => {
  const { time, run, connect, checkIndexes, leftovers, untilJobBegins } = await open(4);
  const client = await connect(2);
  let answer = "";
  const create = async (text: string) => {
    answer = "";
    const answered = client(text).then((result) => (answer = result));
    await untilJobBegins();
    return { answered };
  };
  let { answered } = await create("CREATE INDEX i ON t (w)");
  expect(await run("PAUSE JOB 1")).toBe("PAUSE JOB");
  await time.runFor(20_000);
  expect(answer).toBe("");
  expect(await run("SHOW JOBS")).toContain("paused");
  expect(await run("EXPLAIN SELECT * FROM t WHERE w = 1")).not.toContain("i on t");
  expect(await run("RESUME JOB 1")).toBe("RESUME JOB");
  expect(await time.run(answered)).toBe("CREATE INDEX");
  expect(await checkIndexes()).toEqual(["i"]);
  expect(await run("CANCEL JOB 1")).toContain("55000 job 1 is over");

  for (const [cancel, message] of [
    ["CANCEL JOB 2", "CANCEL JOB"],
    ["SELECT pg_cancel_backend(2000001)", "pg_cancel_backend\nt\nSELECT 1"],
  ] as const) {
    ({ answered } = await create("CREATE INDEX j ON t (v)"));
    expect(await run(cancel)).toBe(message);
    expect(await time.run(answered)).toContain("ERROR: 57014 canceling statement due to user");
    expect(await checkIndexes()).toEqual(["i"]);
  }
  await time.runFor(5_000);
  expect(await leftovers()).toBe(0);
  expect(await run("PAUSE JOB 9")).toContain("42704 job 9 does not exist");
});

test("other schema changes go on meanwhile, and the index is that of the table as it is then", async () => {
  const { time, run, connect, checkIndexes, untilJobBegins } = await open(5);
  const client = await connect(2);
  const during = async (create: string, ...texts: readonly string[]) => {
    const answered = client(create);
    await untilJobBegins();
    const job = Number((await run("SHOW JOBS")).split("\n").at(-2)?.split(" ")[0]);
    await run(`PAUSE JOB ${job}`);
    await time.runFor(2_000);
    for (const text of texts) expect(await run(text)).not.toContain("ERROR");
    await run(`RESUME JOB ${job}`);
    return time.run(answered);
  };
  const fill = "INSERT INTO t SELECT g, -g, g % 7 FROM generate_series(1, 500) g";
  expect(await during("CREATE UNIQUE INDEX i ON t (v)", "TRUNCATE t", fill)).toBe("CREATE INDEX");
  expect(await checkIndexes()).toEqual(["i"]);
  // By itself, the second would wait for the index.
  const changes = [
    "ALTER TABLE t ADD x int DEFAULT 1",
    "BEGIN; ALTER TABLE t ALTER w TYPE text; COMMIT",
  ];
  expect(await during("CREATE INDEX j ON t (w)", ...changes)).toBe("CREATE INDEX");
  expect(await checkIndexes()).toEqual(["i", "j"]);
  expect(await during("CREATE INDEX k ON t (w)", "DROP INDEX k")).toContain(
    "42704 the index was dropped while it was built",
  );
  expect(await during("CREATE INDEX k ON t (w)", "DROP TABLE t")).toContain("42704");
});

test.each(sampled([0, 10, 20, 40, 80, 160]))(
  "another node goes on after a crash, %i ms after the job began",
  async (afterMs) => {
    const { cluster, time, run, connect, checkIndexes, write, untilJobBegins } = await open(
      100 + afterMs,
    );
    const client = await connect(3);
    const stop = write([1, 2]);
    void client("CREATE INDEX i ON t (w) INCLUDE (v)");
    await untilJobBegins();
    await time.runFor(afterMs);
    cluster.crash(3);
    await time.runFor(500);
    await stop();
    await time.runFor(16_000);
    expect(await run("SHOW JOBS")).toContain("succeeded");
    expect(await checkIndexes()).toEqual(["i"]);
  },
);

test("nothing is there when the node dies before it has made the job", async () => {
  const { cluster, time, run, connect, checkIndexes } = await open(6);
  const client = await connect(3);
  void client("CREATE INDEX i ON t (w)");
  await time.runFor(1);
  cluster.crash(3);
  await time.runFor(16_000);
  expect(await run("SHOW JOBS")).toMatch(/\nSHOW$/);
  expect(await run("SHOW JOBS")).not.toContain("CREATE INDEX");
  expect(await checkIndexes()).toEqual([]);
});

test.each(["INDEX", "UNIQUE INDEX"])(
  "a row that leaves a partial %s during REINDEX leaves no entry behind",
  async (kind) => {
    const { time, run, connect, checkIndexes, untilJobBegins } = await open(5);
    const client = await connect(2);
    expect(await run(`CREATE ${kind} i ON t (v) WHERE w < 0`)).toBe("CREATE INDEX");
    const answered = client("REINDEX INDEX i");
    await untilJobBegins();
    expect(await run("PAUSE JOB 2")).not.toContain("ERROR");
    await time.runFor(2_000);
    expect(await run("UPDATE t SET w = -1 WHERE id IN (1, 2)")).toBe("UPDATE 2");
    expect(await run("UPDATE t SET w = 1 WHERE id = 1")).toBe("UPDATE 1");
    await run("RESUME JOB 2");
    expect(await time.run(answered)).toBe("REINDEX");
    expect(await checkIndexes()).toEqual(["i"]);
  },
);
