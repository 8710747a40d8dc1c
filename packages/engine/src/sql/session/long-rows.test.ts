import { afterEach, describe, expect, test, vi } from "vitest";
import { Transaction } from "#kv/transaction.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { RowMaker } from "#sql/execute/operator.ts";
import { KeptBatches } from "#sql/execute/spill/kept-batches.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { sampled } from "#testing/sampled.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import { openSimSpill } from "#testing/sim-spill.ts";
import { runText, showResult, SqlClient } from "#testing/sql-client.ts";

// A batch has up to a thousand rows, and each of them may be long: as it is stored, or only once the statement has made it.

const megabyte = 2 ** 20;

afterEach(() => void vi.restoreAllMocks());

/** One node, whose statements may keep 32 MB. `t` has 300 short rows. */
async function open() {
  const cluster = new SimCluster(1);
  await cluster.bootstrap(1);
  const { time } = cluster;
  const files = await time.run(openSimSpill(time));
  const knobs = { queryMemoryBytesMax: 32 * megabyte };
  const session = await (await SqlClient.onNode(cluster, 1, knobs, files.space)).connect();
  const query = async (text: string) => {
    const { results, error } = await time.run(runText(session, text));
    if (error !== undefined) throw error;
    return results.at(-1)?.rows.map((row) => row.join(" "));
  };
  await query(`CREATE TABLE t (id int PRIMARY KEY, n int, body text);
               INSERT INTO t SELECT g, g, '' FROM generate_series(1, 300) g`);
  return query;
}

/** 300 of them have 45 MB. */
const long = "repeat('x', 150000)";
const ids = "SELECT generate_series(1, 300)";

test.each(
  sampled([
    `UPDATE t SET body = ${long}`,
    `UPDATE t SET body = ${long}, id = -id RETURNING id`,
    `INSERT INTO t (id) ${ids} ON CONFLICT (id) DO UPDATE SET body = ${long} RETURNING id`,
    `TRUNCATE t; ALTER TABLE t ALTER body SET DEFAULT ${long}; INSERT INTO t (id, n) SELECT g, g FROM generate_series(300, 1, -1) g`,
    `ALTER TABLE t ALTER body TYPE text USING ${long} || left(id::text, 0)`,
  ]),
)("a statement may make more of one batch than its memory holds: %s", async (text) => {
  const query = await open();
  await query(text);
  expect(await query("SELECT count(*), sum(n), sum(length(body)) FROM t")).toEqual([
    "300 45150 45000000",
  ]);
});

test.each(["READ COMMITTED", "SERIALIZABLE"])(
  "an upsert under %s reads the long rows that are there a few at a time",
  async (isolation) => {
    const query = await open();
    await query(`UPDATE t SET body = ${long} || id`);
    const answerBytes: number[] = [];
    const note = (values: readonly (Uint8Array | undefined)[]): void => {
      answerBytes.push(values.reduce((sum, value) => sum + (value?.length ?? 0), 0));
    };
    const getMany = vi.spyOn(Transaction.prototype, "getMany");
    const lock = vi.spyOn(Transaction.prototype, "lock");
    const upsert = "INSERT INTO t SELECT g, 1 FROM generate_series(310, 1, -1) g ON CONFLICT (id)";
    await query(`BEGIN ISOLATION LEVEL ${isolation}`);
    expect(await query(`${upsert} DO NOTHING RETURNING id`)).toHaveLength(10);
    await query(
      `${upsert} DO UPDATE SET n = t.n + substr(t.body, 150001)::int, body = '' WHERE t.id <= 300; COMMIT`,
    );
    for (const call of getMany.mock.settledResults) if (call.type === "fulfilled") note(call.value);
    for (const call of lock.mock.settledResults)
      if (call.type === "fulfilled") note(call.value.values);
    expect(Math.max(...answerBytes)).toBeGreaterThan(megabyte);
    expect(Math.max(...answerBytes)).toBeLessThan(9 * megabyte);
    expect(await query("SELECT count(*) FROM t WHERE n = 2 * id AND body = ''")).toEqual(["300"]);
  },
);

test.each([
  `SELECT count(*) FROM (SELECT 1 FROM t GROUP BY ${long} || id % 3) s`,
  `SELECT count(*) / 100 FROM t JOIN generate_series(0, 2) g ON ${long} || id % 3 = ${long} || g`,
  `WITH gone AS (DELETE FROM t RETURNING ${long} || id % 3 AS body) SELECT count(DISTINCT body) FROM gone`,
])("long keys and returned values are made a few at a time: %s", async (text) => {
  const query = await open();
  const makeBatch = vi.spyOn(RowMaker.prototype, "makeBatch");
  expect(await query(text)).toEqual(["3"]);
  expect(makeBatch.mock.calls.filter(([rows]) => rows.length > 60)).toEqual([]);
});

test.each([
  `SELECT ARRAY[${long} || id] AS body FROM t`,
  `SELECT ROW(${long} || id) AS body FROM t`,
  `VALUES ${Array.from({ length: 100 }, () => `(${long} || random())`).join()}`,
])("a batch ends where long values fill it, wherever they lie (%#)", async (rows) => {
  const query = await open();
  const add = vi.spyOn(KeptBatches.prototype, "add");
  await query(`WITH s AS MATERIALIZED (${rows}) SELECT count(s) FROM s`);
  expect(Math.max(...add.mock.calls.map(([batch]) => batch.length))).toBe(56);
});

describe("values that an answer withholds", () => {
  /** MemoryKv withholds values of over 100 bytes once an answer has 2 kB. Rows without a filler are all at hand. */
  async function answerWith(text: string, isolation: string, fillerBytes: number) {
    const session = await (await SqlClient.open(new MemoryKv(), simRuntime(1))).connect();
    const made = await runText(
      session,
      `CREATE TABLE t (id int PRIMARY KEY, code int, tag int UNIQUE, n int, filler text);
       CREATE UNIQUE INDEX ON t (code) INCLUDE (filler);
       INSERT INTO t SELECT g, 1000 - g, g, g, repeat('x', g % 4 * ${fillerBytes})
       FROM generate_series(1, 200) g WHERE g % 9 <> 0;
       SET default_transaction_isolation = '${isolation}'`,
    );
    expect(made.error).toBeUndefined();
    const result = await runText(session, text);
    expect(result.error?.code).not.toBe("XX000");
    const rows = await runText(session, "SELECT id, code, tag, n FROM t ORDER BY id");
    return [result.error?.code ?? showResult(result), showResult(rows)];
  }

  const shuffled = "(SELECT g * 37 % 211 AS g FROM generate_series(1, 210) g) s";

  test.each([
    `INSERT INTO t (id) SELECT g FROM ${shuffled} ON CONFLICT (id) DO UPDATE SET n = t.n + t.code RETURNING id, n`,
    `INSERT INTO t (id, code) SELECT -g, 1000 - g FROM ${shuffled} ON CONFLICT (code) DO UPDATE SET n = t.n + excluded.id WHERE t.id % 5 > 0`,
    `INSERT INTO t (id, tag) SELECT -g, g FROM ${shuffled} ON CONFLICT (tag) DO UPDATE SET id = t.id + 1000, n = -t.n`,
    `INSERT INTO t (id, code) SELECT g + 100, 1000 - g FROM ${shuffled} ON CONFLICT DO NOTHING RETURNING id`,
    `INSERT INTO t (id) SELECT g % 150 FROM ${shuffled} ON CONFLICT (id) DO UPDATE SET n = 0`,
    "UPDATE t SET id = id + 9 WHERE id > 100",
  ])("are read again where they are needed: %s", async (text) => {
    for (const isolation of ["read committed", "serializable"]) {
      expect(await answerWith(text, isolation, 300)).toEqual(await answerWith(text, isolation, 0));
    }
  });
});
