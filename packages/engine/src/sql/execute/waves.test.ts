import { beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { ClosedRanges } from "#kv/closed-ranges.ts";
import { TransactionLocks } from "#kv/transaction-locks.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import { runText, SqlClient } from "#testing/sql-client.ts";

const cluster = new SimCluster(12);

async function connect(nodeId: number, knobs = {}) {
  const session = await (await SqlClient.onNode(cluster, nodeId, knobs)).connect();
  return async (text: string) => {
    const { results, error } = await cluster.time.run(runText(session, text));
    return error?.code ?? results.at(-1)?.rows;
  };
}

/** The leaseholder's session, and one of a node without replicas. */
let near: Awaited<ReturnType<typeof connect>>;
let far: typeof near;

beforeAll(async () => {
  await cluster.bootstrap(3);
  near = await connect(1);
  await near(`CREATE TABLE p AS SELECT generate_series(1, 40) id; CREATE SEQUENCE s;
    CREATE TABLE c (id int PRIMARY KEY, p int, n int); CREATE INDEX ON c (p)`);
  await near("INSERT INTO c SELECT g, g / 3, g % 7 FROM generate_series(1, 9000) g");
  await near("ANALYZE");
  await cluster.start(4);
  far = await connect(4);
});

/** Its result on the far node, and the most reads that it had under way. */
async function watched(text: string) {
  const reads = { underWay: 0, most: 0 };
  // oxlint-disable-next-line typescript/unbound-method -- It is called with its object below.
  const { ask } = ClosedRanges.prototype;
  const spy = vi.spyOn(ClosedRanges.prototype, "ask");
  onTestFinished(() => spy.mockRestore());
  spy.mockImplementation(function (this: ClosedRanges, location, key, request) {
    const asking = ask.call(this, location, key, request);
    if (key[0] !== 2) return asking;
    reads.most = Math.max(reads.most, ++reads.underWay);
    return asking.finally(() => reads.underWay--);
  });
  const result = await far(text);
  expect(reads.underWay).toBe(0);
  return { result, most: reads.most };
}

const sum = (of: string) => `(SELECT sum(${of}) FROM c WHERE c.p = p.id)`;

test.each([
  "SELECT p.id, n FROM p JOIN c ON c.p = p.id",
  `SELECT id, ${sum("n")} FROM p`,
  `SELECT id FROM generate_series(1, 40) p (id) WHERE ${sum("nullif(n, n / 4 * 4)")} > 6`,
  `SELECT count(*) FROM p WHERE ${sum("n")} > 6`,
  `SELECT id % 2, json_agg(${sum("n")} ORDER BY -id), count(*) FROM p GROUP BY ROLLUP (1)`,
  `UPDATE c p SET n = ${sum("id")} WHERE id BETWEEN 2000 AND 2040 RETURNING n`,
  "SELECT ARRAY(SELECT (SELECT sum(n) FROM c d WHERE d.p = c.id) FROM c WHERE c.p IN (p.id, 50, 60)) FROM p",
  "SELECT n FROM c WHERE p IN (1, 3, 5, 7, 9, 11, 13, 15, 17, 19, 21, 23)",
  // The error of a row that the limit leaves out.
  `SELECT * FROM p, LATERAL ${sum("n / (p.id - 30)")} s LIMIT 3`,
  // More rows for one search than a wave keeps.
  "SELECT count(*) FROM p, LATERAL (SELECT n, generate_series(1, 1 + (p.id = 9)::int * 900) FROM c WHERE c.p = p.id) s",
])("searches on another node go side by side, with the same rows: %s", async (text) => {
  const { result, most } = await watched(text);
  expect(result).toBeInstanceOf(Array);
  expect(result).toEqual(await near(text));
  expect(most).toBeGreaterThan(10);
  expect(most).toBeLessThanOrEqual(128);
});

test.each([
  [
    "the rows that an upsert finds by a unique index",
    "INSERT INTO u (k) TABLE p ON CONFLICT (k) DO UPDATE SET k = u.k",
  ],
  ["the parents of a row", "INSERT INTO u (a, b) VALUES (1, 2)"],
])("%s are locked with one request", async (_, text) => {
  await near(
    `CREATE TABLE IF NOT EXISTS u (id serial PRIMARY KEY, k int UNIQUE, a int REFERENCES c, b int REFERENCES c)`,
  );
  await far(text);
  const locks = vi.spyOn(TransactionLocks.prototype, "lockSome");
  onTestFinished(() => locks.mockRestore());
  expect(await far(`BEGIN; ${text}; COMMIT`)).toEqual([]);
  // The other one is for the new keys.
  expect(locks).toHaveBeenCalledTimes(2);
});

test.each([
  ["READ COMMITTED", "id", "id, -id, -id"],
  ["SERIALIZABLE", "id", "id, nullif(-id, -7), NULL"],
  ["READ COMMITTED", "k", "-id, id, -id"],
])(
  "under %s, an upsert by %s that changes unique keys takes no request for each row",
  async (isolation, arbiter, values) => {
    await near(`DROP TABLE IF EXISTS v; CREATE TABLE v (id int PRIMARY KEY, k int UNIQUE, m int UNIQUE);
      INSERT INTO v SELECT id, id, id FROM p`);
    const locks = vi.spyOn(TransactionLocks.prototype, "lockSome");
    onTestFinished(() => locks.mockRestore());
    const text = `BEGIN ISOLATION LEVEL ${isolation}; INSERT INTO v SELECT ${values} FROM p
      ON CONFLICT (${arbiter}) DO UPDATE SET k = excluded.k, m = excluded.m; COMMIT`;
    expect(await far(text)).toEqual([]);
    expect(locks.mock.calls.length).toBeLessThanOrEqual(3);
    const proposed = `SELECT k, m::int FROM (SELECT ${values} FROM p) s (id, k, m) ORDER BY k`;
    expect(await near("SELECT k, m FROM v ORDER BY k")).toEqual(await near(proposed));
    expect(await near("INSERT INTO v VALUES (99, 99, 3) RETURNING m")).toEqual([["3"]]);
  },
);

test("of two rows of an upsert that take one free key, the second gets 23505", async () => {
  await near(
    `CREATE TABLE w (id int PRIMARY KEY, k int UNIQUE); INSERT INTO w VALUES (1, 1), (2, 2)`,
  );
  const upsert = (rows: string) =>
    far(`INSERT INTO w VALUES ${rows} ON CONFLICT (id) DO UPDATE SET k = excluded.k RETURNING k`);
  expect(await upsert("(1, 3), (2, 3)")).toBe("23505");
  expect(await upsert("(1, 3), (2, 1)")).toEqual([["3"], ["1"]]);
});

test.each(["cardinality(ARRAY(%s))", "(SELECT cardinality(array_agg(g)) FROM (%s) s)"])(
  "searches that fit into memory one by one get no 53200 from a wave: %s",
  async (use) => {
    const rows = "SELECT generate_series(1, least(p.id - 1, 1) * 3000) g FROM c WHERE c.p = p.id";
    const text = `SELECT ${use.replace("%s", `${rows} UNION ALL SELECT n FROM c WHERE c.p = p.id`)} FROM p WHERE id < 12`;
    const [tight, tightFar] = [
      await connect(1, { queryMemoryBytesMax: 2 ** 21 }),
      await connect(4, { queryMemoryBytesMax: 2 ** 21 }),
    ];
    const expected = await tight(text);
    expect(expected).toHaveLength(11);
    expect(await tightFar(text)).toEqual(expected);
  },
);

test("aggregates and UPDATE get the result of each row's own subquery", async () => {
  // The children of parent k are 3k, 3k + 1 and 3k + 2.
  const sums = (first: number) =>
    Array.from({ length: 40 }, (_, at) => 9 * (first + at) + 3).join();
  const listed = `SELECT max(id), string_agg(${sum("id")}::text, ',' ORDER BY id), min(${sum("-id")}) FROM p`;
  expect(await watched(listed)).toEqual({ result: [["40", sums(1), "-363"]], most: 32 });
  const some = "WHERE id BETWEEN 2100 AND 2139";
  await far(`UPDATE c p SET n = ${sum("id")} ${some}`);
  expect(await near(`SELECT string_agg(n::text, ',' ORDER BY id) FROM c ${some}`)).toEqual([
    [sums(2100)],
  ]);
});

test("of several errors in a wave, that of the first row comes out", async () => {
  const failing = "CASE p.id WHEN 5 THEN 1 / (n - n) WHEN 6 THEN (n || 'x')::int END";
  expect((await watched(`SELECT ${sum(failing)} FROM p`)).result).toBe("22012");
});

test.each([
  `SELECT ${sum("nextval('s')")} FROM p`,
  "SELECT ARRAY(SELECT n FROM c WHERE c.p = p.id FOR UPDATE) FROM p",
  `WITH w AS MATERIALIZED (TABLE p) SELECT ${sum("(SELECT id FROM w WHERE id = n)")} FROM p`,
])("searches that leave a trace or share rows go one by one: %s", async (text) => {
  const { result, most } = await watched(text);
  expect(result).toHaveLength(40);
  expect(most).toBe(1);
});
