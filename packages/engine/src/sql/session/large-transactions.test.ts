import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { SqlError } from "#base/errors.ts";
import { catalogSpan, tableIdOf, tablePrefix, tablesSpan } from "#base/keys.ts";
import type { KnobValues } from "#base/knobs.ts";
import { stepLength } from "#base/steps.ts";
import { Admission } from "#kv/admission/admission.ts";
import { SortedWrites } from "#kv/sorted-writes.ts";
import { CompactWrites } from "#kv/spill/compact-writes.ts";
import { WriteStack } from "#kv/spill/write-stack.ts";
import { WriteAhead } from "#kv/write-ahead.ts";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { Pacer } from "#sql/execute/pacer.ts";
import { sampled } from "#testing/sampled.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import { openSimSpill } from "#testing/sim-spill.ts";
import { CollectingSink, runText, showResult, SqlClient } from "#testing/sql-client.ts";
import { KvOptions } from "./kv-options.ts";
import type { Session } from "./protocol.ts";

const littleMemory: Partial<KnobValues> = { queryMemoryBytesMax: 4 * 2 ** 20 };

// A statement's writes go to the disk from about 1,500 on. To fill even this memory would take ten times as many.
beforeEach(() => {
  const isCrowded = vi.spyOn(CompactWrites.prototype, "isCrowded", "get");
  isCrowded.mockImplementation(function (this: CompactWrites) {
    return this.count > 1_500;
  });
});
afterEach(() => void vi.restoreAllMocks());

/** Three nodes, of which the second has the clients. Tables lie apart from the catalog. */
async function open(seed: number, knobs: Partial<KnobValues> = {}, nodes = 3) {
  const cluster = new SimCluster(seed);
  await cluster.bootstrap(nodes);
  const { time } = cluster;
  await time.run(cluster.node(1).running.cluster.splits.splitAt(tablePrefix(16_384)));
  const files = await time.run(openSimSpill(time));
  const nodeId = Math.min(2, nodes);
  const client = await SqlClient.onNode(
    cluster,
    nodeId,
    { ...littleMemory, ...knobs },
    files.space,
  );
  const session = await client.connect();
  const other = await (await SqlClient.onNode(cluster, 1)).connect();
  const send = async (text: string, on = session) => showResult(await runText(on, text));
  const query = (text: string, on = session) => time.run(send(text, on));
  const { store } = cluster.node(1).running;
  /** No intent and no file is left. */
  const isClean = () =>
    time.runUntil(() => store.intentCount === 0 && files.space.bytes === 0, 120_000);
  const untilLaying = () => time.runUntil(() => store.intentCount > 100, 10_000);
  return { cluster, time, files, store, session, other, send, query, isClean, untilLaying };
}

async function copy(session: Session, target: string, lines: readonly string[]): Promise<string> {
  const sink = new CollectingSink(session);
  sink.copyInput = [Buffer.from(lines.join("\n"))];
  try {
    await session.simpleQuery(`COPY ${target} FROM STDIN`, sink);
    return sink.results.map(({ tag }) => tag).join();
  } catch (error) {
    if (!(error instanceof SqlError)) throw error;
    return `${error.code} ${error.fields.detail} ${error.fields.where}`;
  }
}

const schema = `
  CREATE TABLE t (id int PRIMARY KEY, u int UNIQUE, v int CHECK (v < 1000000));
  CREATE INDEX ON t (v);
  CREATE TABLE child (id int PRIMARY KEY, parent int REFERENCES t ON DELETE CASCADE);
  CREATE INDEX ON child (parent)`;
const fill = (rows: number) =>
  `INSERT INTO t SELECT g, g * 7919 % 100003, g % 50 FROM generate_series(1, ${rows}) g`;
const sums = "SELECT count(*), sum(id), sum(u), sum(v) FROM t";

function randomStatement(random: SimRandom): string {
  const from = random.integer(2_000);
  const to = from + random.pick([5, 2_500, 2_500]);
  const series = `generate_series(${from}, ${to}) g`;
  const within = `id BETWEEN ${from} AND ${to}`;
  return random.pick([
    `INSERT INTO t SELECT g, g * 7919 % 100003, g % 50 FROM ${series} ON CONFLICT DO NOTHING`,
    `INSERT INTO t SELECT g, NULL, 1 FROM ${series} ON CONFLICT (id) DO UPDATE SET v = t.v + 1`,
    `INSERT INTO t SELECT g % 2400, NULL, 1 FROM ${series} ON CONFLICT (id) DO UPDATE SET v = 2`,
    `INSERT INTO t SELECT id + 10000 * ${1 + random.integer(3)}, NULL, v FROM t WHERE ${within}`,
    `INSERT INTO t SELECT g + 50000, g % 2400 + 200000, 0 FROM ${series}`,
    `UPDATE t SET v = v + 1 WHERE ${within}`,
    `UPDATE t SET v = v + (id = ${to - 3})::int * 1000000 WHERE ${within}`,
    `UPDATE t SET u = -u WHERE ${within}`,
    `UPDATE t SET v = v + 7 WHERE v BETWEEN 10 AND 40`,
    `UPDATE t SET v = v + 1 FROM generate_series(1, 2), ${series} WHERE id = g`,
    `DELETE FROM t WHERE ${within} AND id % 3 = ${from % 3}`,
    `WITH gone AS (DELETE FROM t WHERE ${within} RETURNING *) INSERT INTO t SELECT id, u, v + 1 FROM gone`,
    `INSERT INTO child SELECT id, id FROM t WHERE ${within} ON CONFLICT DO NOTHING`,
    `INSERT INTO child SELECT g + 100000, g FROM ${series}`,
    `DELETE FROM t WHERE ${within} AND id % 5 > 0 RETURNING repeat(v::text, 200)`,
  ]);
}

const reads = [
  sums,
  "SELECT count(*), sum(id) FROM t WHERE v BETWEEN 5 AND 30",
  "SELECT count(*), sum(u) FROM t WHERE u < 20000",
  "SELECT string_agg(id::text, ',') FROM (SELECT id FROM t ORDER BY id DESC LIMIT 1500) s",
  "SELECT count(*), sum(parent) FROM child WHERE parent > 0",
].join("; ");

test.each(
  sampled([
    ["serializable", {}],
    ["repeatable read", { rowLocksMax: 500 }],
    ["read committed", { rowLocksMax: 500 }],
  ]),
)("writes on disk give what writes in memory give: %s", async (level, knobs) => {
  const { query, files, isClean } = await open(level.length, knobs, 1);
  const twin = await (await SqlClient.inMemory()).connect();
  const random = new SimRandom(level.length);
  const both = async (text: string): Promise<string> => {
    const answer = await query(text);
    expect(answer, text).toBe(showResult(await runText(twin, text)));
    return answer;
  };
  await both(`${schema}; ${fill(3_000)}`);
  const created = vi.spyOn(files.space, "createFile");
  for (let round = 0; round < 3; round++) {
    await both(randomStatement(random));
    await both(`BEGIN ISOLATION LEVEL ${level}; SAVEPOINT s`);
    for (let step = 0; step < 5; step++) {
      const answer = await both(randomStatement(random));
      if (answer.startsWith("ERROR") || random.chance(0.15)) await both("ROLLBACK TO s");
      else if (random.chance(0.7))
        await both(random.pick(["SAVEPOINT s", "RELEASE s; SAVEPOINT s"]));
      if (random.chance(0.4)) await both(reads);
    }
    await both(random.chance(0.8) ? "COMMIT" : "ROLLBACK");
    await both(reads);
  }
  expect(created.mock.calls.length).toBeGreaterThan(5);
  expect(await isClean()).toBe(true);
});

test("a statement's writes stay in memory up to a share of its limit", async () => {
  vi.restoreAllMocks();
  const { query, files } = await open(11, {}, 1);
  const insert = (from: number, to: number) =>
    query(`INSERT INTO t SELECT g FROM generate_series(${from}, ${to}) g`);
  await query("CREATE TABLE t (id int PRIMARY KEY); BEGIN");
  expect([await insert(1, 10_000), files.space.bytes]).toEqual(["INSERT 0 10000", 0]);
  await insert(10_001, 30_000);
  expect(files.space.bytes).toBeGreaterThan(100_000);
  expect(await query("COMMIT; SELECT count(*), sum(id) FROM t")).toContain("30000 | 450015000");
});

describe("a transaction whose writes are on disk", () => {
  test.each([false, true])(
    "commits in small chunks only beside busy clients: %s",
    async (isBusy) => {
      const { query } = await open(10, {}, 1);
      await query(`${schema}; BEGIN; ${fill(3_000)}`);
      vi.spyOn(Admission.prototype, "isBusy").mockReturnValue(isBusy);
      const lay = vi.spyOn(WriteAhead.prototype, "lay");
      expect(await query("COMMIT")).toBe("COMMIT");
      const lengths = lay.mock.calls.flatMap(([groups]) => groups.map(({ length }) => length));
      expect(lengths.reduce((sum, length) => sum + length)).toBe(9_000);
      expect(Math.max(...lengths) <= 512).toBe(isBusy);
    },
  );

  test.each([
    ["SELECT count(*) FROM t", true],
    ["INSERT INTO t VALUES (-2)", true],
    ["DELETE FROM t WHERE id = -1", false],
    ["SELECT id FROM t WHERE id = -1 FOR UPDATE", false],
    ["LOCK TABLE t", false],
    ["TRUNCATE t", false],
    ["CREATE TABLE u ()", false],
  ])("rests for busy clients only if it keeps none waiting: after %s", async (text, rests) => {
    const { query } = await open(11, {}, 1);
    await query("CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (-1)");
    vi.spyOn(Admission.prototype, "isBusy").mockReturnValue(true);
    const asked = vi.spyOn(KvOptions.prototype, "giveWay");
    await query(`BEGIN; ${text}; INSERT INTO t SELECT generate_series(1, 10500)`);
    expect(await query("COMMIT")).toBe("COMMIT");
    const ways = new Set(asked.mock.results.map(({ value }) => value));
    expect([...ways]).toEqual([rests ? "rests" : "smallSteps"]);
  });

  test("rests in a load's statement, and between the chunks of its commit", async () => {
    const { query, time } = await open(12);
    await query("CREATE TABLE t (id int PRIMARY KEY); CREATE TABLE u (id int PRIMARY KEY)");
    vi.spyOn(Admission.prototype, "isBusy").mockReturnValue(true);
    const restFor = vi.spyOn(Pacer.prototype, "restFor");
    const commitMs = async (text: string) => {
      await query(`BEGIN; ${text} SELECT generate_series(1, 10500)`);
      const startMs = time.nowMs;
      expect(await query("COMMIT")).toBe("COMMIT");
      return time.nowMs - startMs;
    };
    const restingMs = await commitMs("INSERT INTO t");
    expect(restFor).toHaveBeenCalled();
    expect(restingMs).toBeGreaterThan(2 * (await commitMs("LOCK TABLE u; INSERT INTO u")));
  });

  test("loads a table as pgbench and pg_restore do, and tells a duplicate by its line", async () => {
    const { query, time, session, files, store, isClean, send } = await open(1);
    const lines = Array.from({ length: 13_000 }, (_, at) => `${at}\t${at % 9}`);
    await query("CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t VALUES (-1, 0)");
    await query("BEGIN; TRUNCATE t; SAVEPOINT s");
    expect(await time.run(copy(session, "t", [...lines, "17\t0"]))).toBe(
      "23505 Key (id)=(17) already exists. COPY t, line 13001",
    );
    await query("ROLLBACK TO s");
    await time.runFor(100);
    expect(files.space.bytes).toBe(0);
    expect(await time.run(copy(session, "t", lines))).toBe("COPY 13000");
    expect(files.space.bytes).toBeGreaterThan(100_000);
    expect(await query("CREATE INDEX ON t (v); SELECT count(*) FROM t WHERE v = 3")).toContain(
      "1445",
    );
    const committing = send("COMMIT");
    await time.runUntil(() => store.intentsIn(catalogSpan, 1).length > 0, 10_000);
    expect(store.intentsIn(tablesSpan, 20_000).length, "before the catalog").toBe(13_000);
    expect(await time.run(committing)).toBe("COMMIT");
    expect(await query("SELECT count(*), min(id) FROM t WHERE v >= 0")).toContain("13000 | 0");
    expect(await isClean()).toBe(true);
  });

  test("shows nothing and keeps no reader waiting before its commit, and all at once after it", async () => {
    const { query, send, time, other, untilLaying } = await open(2);
    await query(`${schema}; ${fill(6_000)}`);
    const before = await query(sums);
    await query("BEGIN; UPDATE t SET v = v + 1; DELETE FROM t WHERE id % 2 = 0");
    const after = await query(sums);
    expect(await query(sums, other)).toBe(before);
    const committing = send("COMMIT");
    expect(await untilLaying()).toBe(true);
    expect([before, after]).toContain(await query(sums, other));
    expect(await time.run(committing)).toBe("COMMIT");
    expect(await query(sums, other)).toBe(after);
  });

  test.each(["its node dies", "it is cancelled"])(
    "leaves nothing if %s in its commit",
    async (fate) => {
      const { cluster, query, send, time, session, other, store, isClean, untilLaying } =
        await open(3);
      await query(`${schema}; ${fill(12_000)}`);
      expect(await isClean()).toBe(true);
      const before = await query(sums);
      await query("BEGIN; UPDATE t SET v = v + 1");
      const committing = send("COMMIT");
      expect(await untilLaying()).toBe(true);
      if (fate === "its node dies") cluster.crash(2);
      else {
        session.cancel(new SqlError("query_canceled", "canceling statement due to user request"));
        expect(await time.run(committing)).toContain("57014");
        expect(await isClean()).toBe(true);
      }
      expect(await query("UPDATE t SET v = v WHERE id = 5", other)).toBe("UPDATE 1");
      expect(await query(sums, other)).toBe(before);
      expect(await time.runUntil(() => store.intentCount === 0, 300_000)).toBe(true);
    },
  );

  test.each(sampled(["serializable", "repeatable read", "read committed"]))(
    "does not overwrite a key that another has inserted meanwhile: %s",
    async (level) => {
      const { query, other, isClean } = await open(4, {}, 1);
      await query(schema);
      await query(`BEGIN ISOLATION LEVEL ${level}; ${fill(12_000)}`);
      expect(await query("INSERT INTO t VALUES (11990, -1, -1)", other)).toBe("INSERT 0 1");
      expect(await query("SELECT 1; COMMIT")).toContain("40001");
      expect(await query(sums)).toContain("1 | 11990 | -1 | -1");
      expect(await isClean()).toBe(true);
    },
  );

  test("finds a duplicate behind the rows that it locks, and minds no rows between its own", async () => {
    const { query, other } = await open(9, {}, 1);
    const even = "INSERT INTO e SELECT 2 * g, 2 * g FROM generate_series(1, 18000) g";
    await query(
      "CREATE TABLE e (id int PRIMARY KEY, u int UNIQUE); INSERT INTO e VALUES (-1, 30000)",
    );
    await query("BEGIN; SAVEPOINT s");
    expect(await query(even)).toContain("Key (u)=(30000) already exists");
    await query("ROLLBACK TO s; UPDATE e SET id = 24000, u = NULL WHERE id = -1; SAVEPOINT s");
    expect(await query(even)).toContain("Key (id)=(24000) already exists");
    await query("ROLLBACK; DELETE FROM e");
    await query(`BEGIN; ${even}`);
    expect(await query("INSERT INTO e VALUES (30001, 30001)", other)).toBe("INSERT 0 1");
    expect(await query("COMMIT; SELECT count(*) FROM e")).toContain("18001");
  });

  test("waits for a table lock without intents in anybody's way", async () => {
    const { query, send, time, other, store, isClean } = await open(5);
    await query(
      `${schema}; CREATE TABLE last (id int PRIMARY KEY); INSERT INTO t VALUES (0, 0, 0)`,
    );
    await query(`BEGIN; ${fill(4_000)}; INSERT INTO last VALUES (1)`);
    await query("BEGIN; LOCK TABLE last", other);
    const committing = send("COMMIT");
    await time.runFor(20_000);
    expect(store.intentCount).toBe(0);
    await query("COMMIT", other);
    expect(await time.run(committing)).toBe("COMMIT");
    expect(await query("SELECT count(*) FROM t, last", other)).toContain("4001");
    expect(await isClean()).toBe(true);
  });

  test.each([20, 4_000])(
    "commits none of the %i rows of a table that it has made and dropped",
    async (rows) => {
      const { query } = await open(12, {}, 1);
      const staging = `CREATE TEMP TABLE staging (id int PRIMARY KEY) ON COMMIT DROP;
      INSERT INTO staging SELECT generate_series(1, ${rows})`;
      const committed = vi.spyOn(WriteStack.prototype, "forCommit");
      await query(
        `BEGIN; CREATE TABLE kept (id int); INSERT INTO kept VALUES (1), (2); ${staging}`,
      );
      await query(
        "SAVEPOINT s; TRUNCATE kept; ROLLBACK TO s; INSERT INTO kept SELECT max(id) FROM staging",
      );
      expect(await query("COMMIT")).toBe("COMMIT");
      const sent = committed.mock.calls.flatMap(([writes]) => writes);
      committed.mockRestore();
      expect(sent.filter(({ key }) => tableIdOf(key) !== undefined)).toHaveLength(3);
      expect(await query("SELECT sum(id) FROM kept")).toContain(String(rows + 3));
    },
  );

  test("empties a table with ON COMMIT DELETE ROWS", async () => {
    const { query, isClean } = await open(13, {}, 1);
    await query("CREATE TEMP TABLE scratch (id int PRIMARY KEY) ON COMMIT DELETE ROWS");
    await query("BEGIN; INSERT INTO scratch SELECT generate_series(1, 8000)");
    expect(await query("SELECT count(*) FROM scratch")).toContain("8000");
    expect(await query("COMMIT")).toBe("COMMIT");
    expect(await query("SELECT count(*) + 100 FROM scratch")).toContain("\n100\n");
    expect(await isClean()).toBe(true);
  });

  test("gets 53400 at the limit of temporary files, and can go on from a savepoint", async () => {
    const { query, files, isClean } = await open(6, {}, 1);
    files.knobs.spillBytesMax = 150_000;
    await query(`${schema}; BEGIN; INSERT INTO t VALUES (0, 0, 0); SAVEPOINT s`);
    expect(await query(fill(9_000))).toContain("53400");
    expect(await query(`ROLLBACK TO s; COMMIT; ${sums}`)).toContain("1 | 0 | 0 | 0");
    expect(await isClean()).toBe(true);
  });
});

describe("a range takes many writes among its rows in their bytes", () => {
  const evenRows = `CREATE TABLE t (id int PRIMARY KEY, v int);
    INSERT INTO t SELECT g, 0 FROM generate_series(2, 12000, 2) g`;

  test.each(["UPDATE t SET v = 1", "DELETE FROM t"])(
    "also right behind a load: %s",
    async (text) => {
      const { query, store, isClean } = await open(13, {}, 1);
      await query(`BEGIN; ${evenRows}; COMMIT`);
      const checked = vi.spyOn(store.changes, "hasNewer");
      expect(await query(text)).toMatch(/^(UPDATE|DELETE) 6000$/);
      expect(checked.mock.calls.length, "keys that are checked by themselves").toBeLessThan(500);
      expect(await query("SELECT count(*) FROM t WHERE v = 0")).toContain("\n0\n");
      expect(await isClean()).toBe(true);
    },
  );

  test.each([
    [
      "UPDATE t SET v = v + 1 WHERE id % 4 = 0",
      "UPDATE t SET v = 7 WHERE id = 5000",
      "6000 | 3007",
    ],
    [
      "UPDATE t SET v = v + 1 WHERE id % 4 = 0",
      "UPDATE t SET v = 7 WHERE id = 5002",
      "6000 | 3007",
    ],
    [
      "INSERT INTO t SELECT generate_series(1, 12000, 2), 1",
      "INSERT INTO t VALUES (5001, 7)",
      "6001 | 7",
    ],
  ])("unless one of them has changed: %s beside %s", async (text, beside, expected) => {
    const { query, send, other, isClean } = await open(14);
    await query(`${evenRows}; SET default_transaction_isolation = 'repeatable read'`);
    await isClean();
    const lay = vi.spyOn(WriteAhead.prototype, "lay");
    lay.mockImplementationOnce(async function (this: WriteAhead, ...given) {
      expect(await send(beside, other)).toMatch(/^(UPDATE|INSERT 0) 1$/);
      return this.lay(...given);
    });
    await query(`${text}; SELECT`);
    expect(await query("SELECT count(*), sum(v) FROM t")).toContain(expected);
    expect(await isClean()).toBe(true);
  });
});

test("one of many new rows among old ones has a key that was there all along", async () => {
  const { query, session, time, isClean } = await open(15, {}, 1);
  await query("CREATE TABLE t (id int PRIMARY KEY)");
  await query("INSERT INTO t SELECT generate_series(100, 12000, 100); INSERT INTO t VALUES (5001)");
  const odd = Array.from({ length: 6_000 }, (_, at) => String(2 * at + 1));
  expect(await time.run(copy(session, "t", odd))).toContain("23505 Key (id)=(5001)");
  expect(await query("INSERT INTO t SELECT generate_series(1, 12000, 2)")).toContain("23505");
  expect(await query("SELECT count(*) FROM t")).toContain("\n121\n");
  expect(await isClean()).toBe(true);
});

describe("foreign keys of more rows than memory holds", () => {
  const family = `
    CREATE TABLE p (id int PRIMARY KEY);
    CREATE TABLE c (id int PRIMARY KEY, p int REFERENCES p ON DELETE CASCADE ON UPDATE CASCADE);
    CREATE TABLE g (id int PRIMARY KEY, c int REFERENCES c ON DELETE SET NULL, p int REFERENCES p);
    CREATE INDEX ON c (p); CREATE INDEX ON g (c); CREATE INDEX ON g (p);
    INSERT INTO p SELECT generate_series(1, 9000)`;

  test("are checked to the last row, and act on all", async () => {
    const { query, isClean } = await open(10, { queryMemoryBytesMax: 8 * 2 ** 20 }, 1);
    await query(family);
    const children = (parent: string) =>
      query(`BEGIN; INSERT INTO c SELECT g, ${parent} FROM generate_series(1, 18000) g; COMMIT`);
    expect(
      await children("CASE g WHEN 4000 THEN -1 WHEN 4001 THEN -2 ELSE g % 9000 + 1 END"),
    ).toContain("Key (p)=(-1) is not present");
    await query("ROLLBACK");
    expect(await children("greatest(1, g - 9000)")).toContain("COMMIT");
    await query(
      "INSERT INTO g SELECT g, g * 2, nullif(g = 9000, false)::int * 8999 FROM generate_series(1, 9000) g",
    );
    expect(await query("DELETE FROM p")).toContain(
      'Key (id)=(8999) is still referenced from table "g"',
    );
    expect(await query("DELETE FROM p WHERE id <> 8999")).toBe("DELETE 8999");
    expect(await query("SELECT (SELECT sum(id) FROM c), count(*), count(c) FROM g")).toContain(
      "17999 | 9000 | 0",
    );
    expect(await isClean()).toBe(true);
  });

  test.each(["serializable", "read committed"])(
    "let no orphan in beside a large DELETE: %s",
    async (level) => {
      const { query, send, time, other } = await open(11, { rowLocksMax: 2_000 }, 1);
      await query(family);
      await query(`BEGIN ISOLATION LEVEL ${level}; DELETE FROM p WHERE id > 10`);
      const inserting = send("INSERT INTO c VALUES (1, 8000)", other);
      expect(await Promise.race([inserting, time.runFor(1_000)])).toBeUndefined();
      expect(await query("COMMIT")).toBe("COMMIT");
      expect(await time.run(inserting)).toContain("23503");
    },
  );
});

describe("beyond the limit of row locks", () => {
  test.each([1, 3])(
    "a large statement locks its table, waits for who has a row, and loses no update: %i nodes",
    async (nodes) => {
      const { cluster, query, send, time, other } = await open(7, { rowLocksMax: 1_000 }, nodes);
      await query(`${schema}; ${fill(6_000)}`);
      await query("BEGIN; SELECT FROM t WHERE id = 5000 FOR UPDATE", other);
      await query("BEGIN ISOLATION LEVEL READ COMMITTED");
      const updating = send("UPDATE t SET v = 100");
      expect(await Promise.race([updating, time.runFor(5_000)])).toBeUndefined();
      await query("COMMIT", other);
      expect(await time.run(updating)).toBe("UPDATE 6000");
      await time.runFor(100);
      const held = cluster.upNodes.map(({ running }) => running.stores.locks.count);
      expect(Math.max(...held)).toBeLessThan(1_100);
      const adding = send("UPDATE t SET v = v + 1 WHERE id = 4000", other);
      expect(await Promise.race([adding, time.runFor(2_000)])).toBeUndefined();
      expect(await query("COMMIT")).toBe("COMMIT");
      expect(await time.run(adding)).toBe("UPDATE 1");
      expect(await query("SELECT sum(v) FROM t")).toContain("600001");
    },
  );

  test.each([500, 5_000])(
    "it sees a row that was changed while it waited for an earlier one: row %i",
    async (id) => {
      const { query, send, time, other } = await open(9, { rowLocksMax: 1_000 }, 1);
      await query(`${schema}; ${fill(6_000)}; UPDATE t SET v = 0`);
      await query("BEGIN; SELECT FROM t WHERE id = 1 FOR UPDATE", other);
      await query("BEGIN ISOLATION LEVEL READ COMMITTED");
      const updating = send("UPDATE t SET v = v + 1");
      await time.runFor(1_000);
      await query(`UPDATE t SET v = 100 WHERE id = ${id}; COMMIT`, other);
      expect(await time.run(updating)).toBe("UPDATE 6000");
      expect(await query("COMMIT; SELECT sum(v) FROM t")).toContain("6100");
    },
  );

  test("a small one does not, and its commit notices a change of its row", async () => {
    const { query, other } = await open(8, { rowLocksMax: 100 }, 1);
    await query(`${schema}; ${fill(300)}`);
    await query("BEGIN ISOLATION LEVEL READ COMMITTED; UPDATE t SET v = 0 WHERE id <= 200");
    await query("UPDATE t SET v = v + 1 WHERE id = 250");
    expect(await query("UPDATE t SET v = v + 10 WHERE id = 250", other)).toBe("UPDATE 1");
    expect(await query("COMMIT")).toContain("40001");
  });
});

test("of very many rows that refer to a missing parent, the last one left is an error", async () => {
  const session = await (await SqlClient.inMemory()).connect();
  const query = async (text: string) => showResult(await runText(session, text));
  await query(`CREATE TABLE p (id int PRIMARY KEY); INSERT INTO p VALUES (1);
    CREATE TABLE c (id int PRIMARY KEY, p int REFERENCES p DEFERRABLE INITIALLY DEFERRED)`);
  await query("BEGIN");
  const lines = Array.from({ length: 100_020 }, (_, at) => `${at}\t${at < 100_010 ? 1 : 2}`);
  expect(await copy(session, "c", lines)).toBe("COPY 100020");
  await query("DELETE FROM c WHERE id BETWEEN 100010 AND 100018; SAVEPOINT s");
  expect(await query("SET CONSTRAINTS ALL IMMEDIATE")).toContain("Key (p)=(2) is not present");
  await query("ROLLBACK TO s; DELETE FROM c WHERE id = 100019");
  expect(await query("SET CONSTRAINTS ALL IMMEDIATE")).toBe("SET CONSTRAINTS");
});

test("a cascade changes more rows than memory holds, each once, though keys take each other's place", async () => {
  const { query, isClean } = await open(61, {}, 1);
  await query("CREATE TABLE parents (id int PRIMARY KEY DEFERRABLE, code int UNIQUE)");
  await query(
    "CREATE TABLE children (id int PRIMARY KEY, code int REFERENCES parents (code) ON UPDATE CASCADE, note text)",
  );
  await query("INSERT INTO parents VALUES (1, 2), (2, 1)");
  const rows = "SELECT g, 1 + g % 2, repeat('x', 200) FROM generate_series(1, 12000) g";
  expect(await query(`INSERT INTO children ${rows}`)).toBe("INSERT 0 12000");
  expect(await query("UPDATE parents SET code = code + 1")).toBe("UPDATE 2");
  expect(await query("SELECT count(*) FROM children WHERE code = 2 + id % 2")).toContain(
    "\n12000\n",
  );
  expect(await isClean()).toBe(true);
});

test("of more deferred checks than memory holds, those that fail at first still count", async () => {
  const { query } = await open(62, {}, 1);
  await query("CREATE TABLE parents (id int PRIMARY KEY)");
  await query("CREATE TABLE children (parent int REFERENCES parents INITIALLY DEFERRED)");
  await query("INSERT INTO parents SELECT generate_series(1, 11999)");
  const load = "BEGIN; INSERT INTO children SELECT generate_series(1, 12000)";
  expect(await query(load)).toContain("INSERT 0 12000");
  expect(await query("COMMIT")).toContain("Key (parent)=(12000) is not present");
  await query(`${load}; INSERT INTO parents VALUES (12000); DELETE FROM parents WHERE id = 7000`);
  expect(await query("COMMIT")).toContain("Key (id)=(7000) is still referenced");
  await query(`${load}; INSERT INTO parents VALUES (12000)`);
  expect(await query("COMMIT")).toBe("COMMIT");
});

test.each([
  ["ROLLBACK TO", (changes: string) => `SAVEPOINT s; ${changes}; ROLLBACK TO s`],
  [
    "a handler",
    (changes: string) =>
      `DO $$ BEGIN ${changes}; PERFORM 1 / 0; EXCEPTION WHEN division_by_zero THEN NULL; END $$`,
  ],
])("others have their turn while %s takes many single writes back", async (_, undone) => {
  const { cluster, query } = await open(1, { queryMemoryBytesMax: 2 ** 28 }, 1);
  await query("CREATE TABLE t (id int PRIMARY KEY, v int)");
  await query("BEGIN; INSERT INTO t SELECT g, 1 FROM generate_series(1, 500) g");
  const changes = [1, 2, 3, 4, 5, 6].map(
    (part) => `UPDATE t SET v = v + 1 WHERE id <= 500;
      INSERT INTO t SELECT ${part * 1_000} - g, 7 FROM generate_series(0, 499) g`,
  );
  const drops = { inTurn: 0, inTurnMax: 0, all: 0 };
  const drop = Reflect.get(SortedWrites.prototype, "delete");
  vi.spyOn(SortedWrites.prototype, "delete").mockImplementation(function (this: SortedWrites, key) {
    if (drops.inTurn++ === 0) cluster.node(1).running.runtime.clock.soon(() => (drops.inTurn = 0));
    drops.inTurnMax = Math.max(drops.inTurnMax, drops.inTurn);
    drops.all++;
    return drop.call(this, key);
  });
  await query(undone(changes.join(";")));
  expect(drops.all).toBe(3_000);
  expect(drops.inTurnMax).toBeLessThanOrEqual(stepLength);
  await query("COMMIT");
  expect(await query("SELECT count(*), sum(v) FROM t")).toBe(
    await query("SELECT 500 count, 500 sum"),
  );
});
