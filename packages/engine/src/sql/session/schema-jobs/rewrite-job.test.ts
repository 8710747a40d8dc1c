import { describe, expect, onTestFinished, test, vi } from "vitest";
import { JobThrottle } from "#kv/admission/job-throttle.ts";
import { CopyFiller } from "#sql/execute/rewrite/copy-filler.ts";
import { openSplitTable } from "#testing/split-table.ts";
import { openTwinTables as open, rowCount } from "#testing/twin-tables.ts";
import { sampled } from "#testing/sampled.ts";
import { BackgroundWork } from "./background-work.ts";

test.each(
  sampled([
    ["v TYPE bigint", "id, v, w, x"],
    // Nobody knows beforehand that different values stay different.
    ["id TYPE text", "id::text, v, w, x"],
    ["w TYPE date USING date '2000-01-01' + w", "id, v, w, x"],
  ]),
)("ALTER COLUMN %s: no writer notices, and no change is missed", async (change, shown) => {
  const { time, run, check, write } = await open(change.length);
  const stop = write([1, 2, 3]);
  await time.runFor(100);
  expect(await run(`ALTER TABLE t ALTER ${change}`)).toBe("ALTER TABLE");
  await time.runFor(100);
  expect(await stop()).toEqual([]);
  await run(`ALTER TABLE u ALTER ${change}`);
  await check(shown.replaceAll("$", ""));
  expect(await run("SHOW JOBS")).toMatch(/rewrite \| ALTER COLUMN .* t \| succeeded/);
});

test("several actions of one statement are one job, and take place together or not at all", async () => {
  const { time, run, check, write } = await open(17);
  // The writers insert even numbers, also after the change, so the converted ones must be odd to stay unique.
  const actions =
    "ALTER id TYPE bigint, ALTER w TYPE numeric USING w * 2 + 1, ALTER v SET DEFAULT 3, ADD y int NOT NULL DEFAULT 7, ADD z text";
  await run("UPDATE t SET x = NULL WHERE id = 300; UPDATE u SET x = NULL WHERE id = 300");
  expect(await run(`ALTER TABLE t ${actions}, ALTER x SET NOT NULL`)).toContain(
    'ERROR: 23502 column "x" of relation "t" contains null values',
  );
  expect(await run("SELECT y FROM t")).toContain("42703");
  await check();
  await run("UPDATE t SET x = '' WHERE id = 300; UPDATE u SET x = '' WHERE id = 300");
  const stop = write([1, 2, 3]);
  await time.runFor(100);
  expect(await run(`ALTER TABLE t ${actions}, ALTER x SET NOT NULL`)).toBe("ALTER TABLE");
  expect(await stop()).toEqual([]);
  await run(`ALTER TABLE u ${actions}`);
  await check("id, pg_typeof(id)::text, v, pg_typeof(w)::text, x, y, z");
  expect(await run("SELECT w FROM t WHERE id = 500")).toBe(
    await run("SELECT w FROM u WHERE id = 500"),
  );
  expect(await run("INSERT INTO t (id, x) VALUES (0, '') RETURNING v, y")).toContain("3 | 7");
  expect(await run("INSERT INTO t (id) VALUES (-100000)")).toContain("23502");
  expect(await run("SHOW JOBS")).toContain(
    "rewrite | ALTER COLUMN id TYPE bigint, ALTER COLUMN w TYPE numeric, ADD COLUMN y, ADD COLUMN z, SET NOT NULL x, SET DEFAULT v OF t | succeeded",
  );
});

test.each(
  sampled([
    // The rows stay where they are.
    ["ALTER x SET NOT NULL, ADD CHECK (v >= 0), ADD UNIQUE (id, v), DROP CONSTRAINT $_w_key", "x"],
    ["ADD y int DEFAULT 7 CHECK (y > v - 1000), ADD z int UNIQUE REFERENCES parents", "x, y, z"],
    ["ADD FOREIGN KEY (v) REFERENCES parents, ADD y date DEFAULT current_date", "x, y"],
    // They are written anew.
    ["ALTER id TYPE bigint, ADD FOREIGN KEY (v) REFERENCES parents, ADD UNIQUE (w, x)", "x"],
    ["ADD y uuid UNIQUE DEFAULT gen_random_uuid()", "x, y IS NULL"],
    ["DROP CONSTRAINT $_pkey, ADD y uuid DEFAULT gen_random_uuid() PRIMARY KEY, ADD n serial", "x"],
    ["ALTER x TYPE mood USING (ARRAY['sad', 'glad'])[1 + v % 2]::mood, ALTER v TYPE small", "v"],
  ]),
)("%s is one job, beside writers", async (actions, shown) => {
  const { time, run, check, write } = await open(actions.length);
  await run("CREATE TABLE parents (id int PRIMARY KEY)");
  await run("INSERT INTO parents SELECT generate_series(0, 99)");
  await run("CREATE TYPE mood AS ENUM ('sad', 'glad')");
  await run("CREATE DOMAIN small AS int CHECK (VALUE < 1000)");
  const stop = write([1, 2, 3]);
  await time.runFor(100);
  expect(await run(`ALTER TABLE t ${actions.replaceAll("$", "t")}`)).toBe("ALTER TABLE");
  expect(await stop()).toEqual([]);
  expect(await run("SHOW JOBS")).toMatch(/rewrite \| .* t \| succeeded/);
  expect(await run(`BEGIN; ALTER TABLE u ${actions.replaceAll("$", "u")}; COMMIT`)).not.toContain(
    "ERROR",
  );
  await check(`id, v, w, ${shown}`);
});

test("what others do meanwhile cannot leave several changes half right", async () => {
  const { time, run, connect, check, untilJobBegins } = await open(23);
  const client = await connect(2);
  await run("CREATE TYPE mood AS ENUM ('sad', 'glad')");
  let job = 0;
  const during = async (actions: string, text: string) => {
    const answered = client(`ALTER TABLE t ADD CHECK (v >= 0), ${actions}`);
    job++;
    await untilJobBegins();
    expect(await run(`PAUSE JOB ${job}`)).toBe("PAUSE JOB");
    await time.runFor(2_000);
    const answer = await run(text);
    await run(`RESUME JOB ${job}`);
    return [answer, await time.run(answered)].map((one) => /ERROR: (\w+)/.exec(one)?.[1]);
  };
  const parents = "CREATE TABLE parents AS SELECT generate_series(0, 49) id";
  await run(`${parents}; ALTER TABLE parents ADD PRIMARY KEY (id)`);
  const ok = undefined;
  expect(await during("ADD y int", "UPDATE t SET v = -1 WHERE id = 1")).toEqual(["23514", ok]);
  expect(await during("DROP y", "CREATE VIEW of_y AS SELECT y FROM t")).toEqual([ok, "2BP01"]);
  expect(await during("ADD m mood", "DROP TYPE mood")).toEqual(["55006", ok]);
  const key = "ADD CONSTRAINT once UNIQUE (id, v)";
  expect(await during(key, "CREATE TABLE once ()")).toEqual([ok, "42P07"]);
  const reference = "ADD CONSTRAINT child FOREIGN KEY (v) REFERENCES parents";
  expect(await during(`${reference}, ADD UNIQUE (v)`, "DELETE FROM parents")).toEqual([
    "23503",
    "23505",
  ]);
  expect(await during("ADD p int REFERENCES parents", "DROP TABLE parents")).toEqual([ok, "2BP01"]);
  await check();
  const again = "INSERT INTO t SELECT g, g, g, g FROM generate_series(1, 500) g";
  const emptied = `TRUNCATE t, u; ${again}; ${again.replace(" t ", " u ")}`;
  expect(await during("ADD UNIQUE (v)", emptied)).toEqual([ok, ok]);
  await check();
});

const [ascending, scattered] = ["g", "g * 37 % 151"];

/** Gives 150 rows a key. `meanwhile` runs when the job has its snapshot, and has written nothing yet. */
async function addKey(ids: string, meanwhile: readonly string[], before = "SELECT") {
  const { time, run, connect } = await openSplitTable({
    seed: 31,
    statements: [
      "CREATE TABLE t (id int, v int)",
      `INSERT INTO t SELECT ${ids}, 0 FROM generate_series(1, 150) g`,
      before,
    ],
    knobs: { schemaChangeJobRows: 100 },
  });
  const [client, other] = [await connect(2), await connect(3)];
  const read = vi.spyOn(CopyFiller.prototype, "read");
  const transactions = vi.spyOn(CopyFiller.prototype, "complete");
  onTestFinished(() => void vi.restoreAllMocks());
  const answers: string[] = [];
  read.mockImplementationOnce(async function (this: CopyFiller, ...given) {
    read.mockRestore();
    for (const text of meanwhile) answers.push(await other(text));
    return this.read(...given);
  });
  const answer = await time.run(client("ALTER TABLE t ADD PRIMARY KEY (id)"));
  expect(answers.join()).not.toContain("ERROR");
  const sums = (await run("SELECT count(*), sum(id), sum(v) FROM t")).split("\n")[1];
  return { answer, sums, tookTransactions: transactions.mock.calls.length > 0 };
}

describe.each([ascending, scattered])("with the keys %s", (ids) => {
  test("what writers do to rows of a piece that is under way stays, and takes no transactions", async () => {
    const changes = [
      "DELETE FROM t WHERE id = 7",
      "UPDATE t SET v = 5 WHERE id IN (1, 8, 150)",
      "UPDATE t SET id = 1009 WHERE id = 9",
    ];
    expect(await addKey(ids, changes)).toEqual({
      answer: "ALTER TABLE",
      sums: "149 | 12318 | 15",
      tookTransactions: false,
    });
  });

  test("a key that passes to another row meanwhile is no duplicate", async () => {
    const changes = ["DELETE FROM t WHERE id = 7", "INSERT INTO t VALUES (7, 5)"];
    const outcome = await addKey(ids, changes);
    expect(outcome).toMatchObject({ answer: "ALTER TABLE", sums: "150 | 11325 | 5" });
  });

  test("many rows with one key end the job before they are written one by one", async () => {
    const turns = vi.spyOn(BackgroundWork.prototype, "inTurn");
    const { answer } = await addKey(ids, [], "UPDATE t SET id = id % 3");
    expect(answer).toContain("ERROR: 23505");
    expect(turns.mock.calls.length).toBeLessThan(10);
  });

  test("of two rows with one key, the one that is left gets it", async () => {
    const twin = "INSERT INTO t VALUES (7, 5)";
    const outcome = await addKey(ids, ["DELETE FROM t WHERE id = 7 AND v = 0"], twin);
    expect(outcome).toMatchObject({ answer: "ALTER TABLE", sums: "150 | 11325 | 5" });
  });

  test.each([
    ["before the job", [], "INSERT INTO t VALUES (7, 0)"],
    ["meanwhile", ["INSERT INTO t VALUES (7, 0)"], undefined],
  ])("a row that equals another, written %s, is a duplicate", async (_, meanwhile, before) => {
    const { answer, sums } = await addKey(ids, meanwhile, before);
    expect(answer).toMatch(/^ERROR: 23505 .*Key \(id\)=\(7\) is duplicated/s);
    expect(sums).toBe("151 | 11332 | 0");
  });
});

test("a row that is deleted while a transaction copies it gets no copy", async () => {
  const { time, run, connect } = await openSplitTable({
    seed: 31,
    statements: [
      "CREATE TABLE t (id int, v int)",
      "INSERT INTO t SELECT generate_series(1, 150)",
      "INSERT INTO t VALUES (1, 1)",
    ],
    knobs: { schemaChangeJobRows: 100 },
  });
  const [client, other] = [await connect(2), await connect(3)];
  const read = vi.spyOn(CopyFiller.prototype, "read");
  read.mockImplementationOnce(async function (this: CopyFiller, ...given) {
    read.mockRestore();
    await other("DELETE FROM t WHERE v = 1");
    return this.read(...given);
  });
  const complete = vi.spyOn(CopyFiller.prototype, "complete");
  complete.mockImplementationOnce(async function (this: CopyFiller, ...given) {
    complete.mockRestore();
    const piece = await this.complete(...given);
    expect(await other("DELETE FROM t WHERE id = 7")).toBe("DELETE 1");
    return piece;
  });
  let answer = "";
  void client("ALTER TABLE t ADD PRIMARY KEY (id)").then((text) => (answer = text));
  await time.runFor(5_000);
  expect(answer).toBe("ALTER TABLE");
  expect(await run("SELECT id FROM t")).toMatch(/\nSELECT 149$/);
});

test("rows go in several pieces where there is little room to sort", async () => {
  const { run, check, write } = await open(41, { schemaChangeSortBytesMax: 1_024 });
  const more = "SELECT g, g % 50, g, repeat('x', 60) FROM generate_series(1001, 1700) g";
  for (const name of ["t", "u"]) await run(`INSERT INTO ${name} ${more}`);
  const pieces = vi.spyOn(CopyFiller.prototype, "read");
  onTestFinished(() => pieces.mockRestore());
  const stop = write([2, 3]);
  expect(await run("ALTER TABLE t ALTER v TYPE bigint")).toBe("ALTER TABLE");
  expect(await stop()).toEqual([]);
  expect(pieces.mock.calls.length).toBeGreaterThan(1);
  await check();
});

test("a foreign key changes no rows until the job that adds it is over", async () => {
  const { time, run, connect, untilJobBegins } = await open(29);
  await run("CREATE TABLE parents (id int PRIMARY KEY)");
  await run("INSERT INTO parents SELECT generate_series(0, 50)");
  const client = await connect(2);
  const key = "ADD FOREIGN KEY (v) REFERENCES parents ON DELETE CASCADE ON UPDATE CASCADE";
  const answered = client(`ALTER TABLE t ${key}, ADD UNIQUE (v)`);
  await untilJobBegins();
  expect(await run("PAUSE JOB 1")).toBe("PAUSE JOB");
  for (const text of ["DELETE FROM parents", "UPDATE parents SET id = -id"]) {
    expect(await run(`${text} WHERE id = 7`)).toMatch(/ERROR: 23503 .*hint: A job is adding/s);
  }
  expect(await run("DELETE FROM parents WHERE id = 50")).toBe("DELETE 1");
  await run("RESUME JOB 1");
  expect(await time.run(answered)).toContain("ERROR: 23505");
  const sevens = "SELECT id FROM t WHERE v = 7";
  expect(await run(sevens)).toMatch(/\nSELECT 10$/);
  expect(await run(`ALTER TABLE t ${key}, ADD UNIQUE (v, w)`)).toBe("ALTER TABLE");
  expect(await run("DELETE FROM parents WHERE id = 7")).toBe("DELETE 1");
  expect(await run(sevens)).toMatch(/\nSELECT 0$/);
});

test("what cannot be converted ends the job as in PostgreSQL, and leaves nothing", async () => {
  const { run, check, write } = await open(3);
  await run("ALTER TABLE t ADD CONSTRAINT positive CHECK (w > -100000)");
  for (const name of ["t", "u"]) await run(`UPDATE ${name} SET x = x || 'x' WHERE id = 400`);
  const stop = write([2, 3]);
  for (const [change, error] of [
    ["w TYPE int USING w / 2", '23505 could not create unique index "t_w_key"\ndetail: Key (w)='],
    ["id TYPE int USING id / 2", '23505 could not create unique index "t_pkey"\ndetail: Key (id)='],
    ["x TYPE int USING x::int", "22P02 invalid input syntax for type integer: "],
    ["w TYPE smallint USING w * 90", "22003 smallint out of range"],
    ["v TYPE int USING nullif(v, 7)", '23502 column "v" of relation "t" contains null values'],
    [
      "w TYPE bigint USING -w * 1000",
      '23514 check constraint "positive" of relation "t" is violated',
    ],
  ] as const) {
    expect(await run(`ALTER TABLE t ALTER ${change}`)).toContain(`ERROR: ${error}`);
  }
  await stop();
  await check();
  expect(await run("SHOW JOBS")).toContain("failed");
});

test.each(
  sampled([
    "DROP CONSTRAINT t_pkey, ADD PRIMARY KEY (w)",
    "ALTER PRIMARY KEY USING COLUMNS (id) USING HASH",
    "ADD y uuid NOT NULL DEFAULT gen_random_uuid()",
    "ADD y int GENERATED ALWAYS AS IDENTITY",
    "ADD y int GENERATED ALWAYS AS (v % 10) STORED",
  ]),
)("ALTER TABLE %s: no writer notices, and no change is missed", async (change) => {
  const { time, run, check, write } = await open(change.length);
  const stop = write([1, 2, 3]);
  await time.runFor(100);
  expect(await run(`ALTER TABLE t ${change}`)).toBe("ALTER TABLE");
  await time.runFor(100);
  expect(await stop()).toEqual([]);
  await check();
  if (change.includes("STORED")) {
    expect(await run("SELECT count(*) FROM t WHERE y IS DISTINCT FROM v % 10")).toContain("\n0\n");
  } else if (change.includes(" y ")) {
    expect(await run("SELECT count(*) - count(DISTINCT y) FROM t")).toContain("\n0\n");
  }
  expect(await run("SHOW JOBS")).toMatch(/rewrite \| .* t \| succeeded/);
});

test("a table without a primary key gets one when its rows can have it", async () => {
  const { run, check, write } = await open(7);
  for (const name of ["t", "u"]) await run(`ALTER TABLE ${name} DROP CONSTRAINT ${name}_pkey`);
  await run("INSERT INTO t SELECT * FROM t WHERE id = 400");
  await run("INSERT INTO t SELECT id, v, NULL, x FROM t WHERE id = 400");
  const stop = write([2, 3]);
  expect(await run("ALTER TABLE t ADD PRIMARY KEY (id)")).toMatch(
    /^ERROR: 23505 could not create unique index "t_pkey"\ndetail: Key \(id\)=\(400\) is duplicated/,
  );
  expect(await run("ALTER TABLE t ADD PRIMARY KEY (w)")).toContain(
    '23502 column "w" of relation "t" contains null values',
  );
  await run("DELETE FROM t WHERE w IS NULL AND id = 400");
  expect(await run("ALTER TABLE t ADD PRIMARY KEY (id)")).toBe("ALTER TABLE");
  await stop();
  await check();
});

test("a job waits while it is paused, and a cancelled one is undone", async () => {
  const { time, run, connect, check, write, untilJobBegins } = await open(4);
  const client = await connect(2);
  let answer = "";
  const begin = async (text: string) => {
    answer = "";
    const answered = client(text).then((result) => (answer = result));
    await untilJobBegins();
    return { answered };
  };
  const stop = write([1, 3]);
  let { answered } = await begin("ALTER TABLE t ALTER v TYPE bigint");
  expect(await run("PAUSE JOB 1")).toBe("PAUSE JOB");
  await time.runFor(1_000);
  expect(answer).toBe("");
  expect(await run("SHOW JOBS")).toContain("paused");
  expect(await run("SELECT pg_typeof(v) FROM t LIMIT 1")).toContain("integer");
  expect(await run("RESUME JOB 1")).toBe("RESUME JOB");
  expect(await time.run(answered)).toBe("ALTER TABLE");
  expect(await run("SELECT pg_typeof(v) FROM t LIMIT 1")).toContain("bigint");
  for (const [change, cancel, message] of [
    ["ADD y serial", "CANCEL JOB 2", "CANCEL JOB"],
    ["ALTER id TYPE text", "SELECT pg_cancel_backend(2000001)", "pg_cancel_backend\nt\nSELECT 1"],
  ] as const) {
    ({ answered } = await begin(`ALTER TABLE t ${change}`));
    expect(await run(cancel)).toBe(message);
    expect(await time.run(answered)).toContain("ERROR: 57014 canceling statement due to user");
  }
  expect(await stop()).toEqual([]);
  expect(await run("SELECT count(*) FROM pg_class WHERE relkind = 'S'")).toContain("\n0\n");
  await check();
});

test("meanwhile the table can be emptied or dropped, and not changed otherwise", async () => {
  const { time, run, connect, check, untilJobBegins } = await open(5);
  const client = await connect(2);
  let job = 0;
  const during = async (change: string, ...texts: readonly string[]) => {
    const answered = client(change);
    job++;
    await untilJobBegins();
    expect(await run(`PAUSE JOB ${job}`)).toBe("PAUSE JOB");
    await time.runFor(2_000);
    const answers: string[] = [];
    for (const text of texts) answers.push(await run(text));
    await run(`RESUME JOB ${job}`);
    return [...answers, await time.run(answered)];
  };
  const refused = [
    "ALTER TABLE t ADD y int",
    "CREATE INDEX i ON t (x)",
    "ALTER TABLE t ALTER w TYPE text",
    "DROP INDEX odd",
  ];
  const answers = await during("ALTER TABLE t ALTER id TYPE bigint", ...refused);
  for (const answer of answers.slice(0, -1)) {
    expect(answer).toContain('55006 cannot change table "t" while a job');
  }
  expect(answers.at(-1)).toBe("ALTER TABLE");
  const fill = (name: string) =>
    `INSERT INTO ${name} SELECT g, g, g, g FROM generate_series(1, 500) g`;
  const emptied = ["TRUNCATE t, u", fill("t"), fill("u")];
  const [, , , answer] = await during("ALTER TABLE t ALTER v TYPE bigint", ...emptied);
  expect(answer).toBe("ALTER TABLE");
  await check();
  const [, dropped] = await during("ALTER TABLE t ALTER w TYPE bigint", "DROP TABLE t");
  expect(dropped).toContain("42704");
});

test.each(sampled([0, 30, 80]))(
  "another node goes on after a crash, %i ms after the job began",
  async (afterMs) => {
    const { cluster, time, run, connect, check, write, untilJobBegins } = await open(100 + afterMs);
    const client = await connect(3);
    const stop = write([1, 2]);
    void client("ALTER TABLE t ALTER id TYPE bigint");
    await untilJobBegins();
    await time.runFor(afterMs);
    cluster.crash(3);
    await time.runFor(500);
    await stop();
    await time.runFor(16_000);
    expect(await run("SHOW JOBS")).toContain("succeeded");
    expect(await run("SELECT pg_typeof(id) FROM t LIMIT 1")).toContain("bigint");
    await check();
  },
);

test("a value that cannot be converted is refused, and can be removed", async () => {
  const { time, run, connect, untilJobBegins } = await open(6);
  const client = await connect(2);
  await run(`UPDATE t SET x = 'no number' WHERE id = ${rowCount}`);
  const answered = client("ALTER TABLE t ALTER x TYPE int USING x::int");
  await untilJobBegins();
  await run("PAUSE JOB 1");
  const message = '22P02 invalid input syntax for type integer: "none"';
  expect(await run("UPDATE t SET x = 'none' WHERE id = 2")).toContain(message);
  expect(await run("INSERT INTO t VALUES (0, 0, 0, 'none')")).toContain(message);
  expect(await run(`DELETE FROM t WHERE id = ${rowCount}`)).toBe("DELETE 1");
  await run("RESUME JOB 1");
  expect(await time.run(answered)).toBe("ALTER TABLE");
  expect(await run("SELECT sum(x) FROM t")).toContain(
    String((rowCount * (rowCount + 1)) / 2 - rowCount),
  );
});

test("a row can be removed although an index cannot have its copy", async () => {
  const { time, run, connect, check, untilJobBegins } = await open(11);
  for (const name of ["t", "u"]) {
    await run(`CREATE INDEX ON ${name} USING gin ((ARRAY[1000 / (w + 1)]))`);
  }
  const client = await connect(2);
  const answered = client(`ALTER TABLE t ALTER w TYPE bigint USING w - ${rowCount + 1}`);
  await untilJobBegins();
  expect(await run("PAUSE JOB 3")).toBe("PAUSE JOB");
  expect(await run("INSERT INTO t VALUES (0, 0, 500, '')")).toContain("22012 division by zero");
  for (const name of ["t", "u"]) {
    expect(await run(`DELETE FROM ${name} WHERE w = ${rowCount}`)).toBe("DELETE 1");
  }
  await run("RESUME JOB 3");
  expect(await time.run(answered)).toBe("ALTER TABLE");
  await check("id, v, x");
});

test("a job that has to rest for long keeps no transaction open meanwhile", async () => {
  const { time, run, check, write } = await open(12);
  const rest = vi.spyOn(JobThrottle.prototype, "restMs").mockReturnValue(1_000);
  try {
    const stop = write([1, 2, 3]);
    const startedAtMs = time.nowMs;
    // In each of these seconds, writers change some of the rows that a transaction would have read.
    expect(await run("ALTER TABLE t ALTER v TYPE bigint")).toBe("ALTER TABLE");
    expect(time.nowMs - startedAtMs).toBeLessThan(30_000);
    expect(await stop()).toEqual([]);
  } finally {
    rest.mockRestore();
  }
  await check();
});

test("times are converted as the session that asks for it would, whoever writes them", async () => {
  const { time, run, connect, untilJobBegins } = await open(10);
  await run("CREATE TABLE z (id int PRIMARY KEY, at timestamp, day text)");
  await run(
    "INSERT INTO z SELECT g, timestamp '2024-07-01 12:00' + g * interval '1 day', '02/01/2024' FROM generate_series(1, 400) g",
  );
  const client = await connect(2);
  await time.run(client("SET TIME ZONE 'Europe/Berlin'; SET datestyle = 'ISO, DMY'"));
  let job = 0;
  for (const change of ["at TYPE timestamptz", "day TYPE date USING day::date"]) {
    const answered = client(`ALTER TABLE z ALTER ${change}`);
    job++;
    await untilJobBegins();
    expect(await run(`PAUSE JOB ${job}`)).toBe("PAUSE JOB");
    if (job === 1) await run("INSERT INTO z VALUES (0, '2024-07-01 12:00', '03/01/2024')");
    else await run("UPDATE z SET day = '03/01/2024' WHERE id < 2");
    await run(`RESUME JOB ${job}`);
    expect(await time.run(answered)).toBe("ALTER TABLE");
  }
  expect(await run("SELECT * FROM z WHERE id < 3 ORDER BY id")).toBe(
    [
      "id | at | day",
      "0 | 2024-07-01 10:00:00+00 | 2024-01-03",
      "1 | 2024-07-02 10:00:00+00 | 2024-01-03",
      "2 | 2024-07-03 10:00:00+00 | 2024-01-02",
      "SELECT 3",
    ].join("\n"),
  );
});

test("foreign keys act on rows that are being copied, and go on afterwards", async () => {
  const { time, run, connect, check, untilJobBegins } = await open(8);
  await run("CREATE TABLE p (id int PRIMARY KEY)");
  await run("INSERT INTO p SELECT generate_series(0, 60)");
  const reference = "FOREIGN KEY (v) REFERENCES p ON DELETE CASCADE ON UPDATE CASCADE";
  for (const name of ["t", "u"]) await run(`ALTER TABLE ${name} ADD ${reference}`);
  const client = await connect(2);
  const answered = client("ALTER TABLE t ALTER v TYPE bigint");
  await untilJobBegins();
  expect(await run("PAUSE JOB 3")).toBe("PAUSE JOB");
  for (const text of ["DELETE FROM p WHERE id = 3", "UPDATE p SET id = 100 WHERE id = 4"]) {
    expect(await run(text)).toMatch(/ 1$/);
  }
  await run("RESUME JOB 3");
  expect(await time.run(answered)).toBe("ALTER TABLE");
  await run("UPDATE p SET id = 101 WHERE id = 5");
  expect(await run("INSERT INTO t VALUES (0, 5, 0, 0)")).toContain("23503");
  await check();
});

test.each(["READ COMMITTED", "REPEATABLE READ"])(
  "%s: a block does not overwrite what others did to a row that it had locked where it was before",
  async (level) => {
    const { time, run, connect } = await open(9);
    const client = await connect(2);
    await run(`BEGIN ISOLATION LEVEL ${level}`);
    expect(await run("SELECT w FROM t WHERE id = 7 FOR UPDATE")).toContain("\n7\n");
    expect(await time.run(client("ALTER TABLE t ALTER v TYPE bigint"))).toBe("ALTER TABLE");
    expect(await time.run(client("UPDATE t SET w = -1 WHERE id = 7"))).toBe("UPDATE 1");
    const answers = [await run("UPDATE t SET w = 0 WHERE id = 7"), await run("COMMIT")];
    expect(answers.join()).toContain("ERROR: 40001");
    expect(await run("SELECT w FROM t WHERE id = 7")).toContain("\n-1\n");
  },
);
