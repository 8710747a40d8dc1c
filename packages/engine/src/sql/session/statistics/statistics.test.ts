import { expect, test } from "vitest";
import { statisticsKey, prefixSpan } from "#base/keys.ts";
import { defaultKnobValues, type KnobValues } from "#base/knobs.ts";
import type { BeginOptions, KvTransaction } from "#kv/api.ts";
import { SimClock } from "#runtime/sim/sim-clock.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { SimTime } from "#runtime/sim/sim-time.ts";
import type { Session } from "#sql/session/protocol.ts";
import { createSessionFactory } from "#sql/session/session-factory.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import { runText, SqlClient } from "#testing/sql-client.ts";

const table = `CREATE TABLE t (id int PRIMARY KEY, kind int, note text); CREATE INDEX by_kind ON t (kind)`;
/** All rows but one in a hundred are of kind 0. */
const rows = (from: number, to: number): string =>
  `INSERT INTO t SELECT g, CASE WHEN g % 100 = 0 THEN g ELSE 0 END, 'n' || g % 3 FROM generate_series(${from}, ${to}) g`;
const counted = "SELECT reltuples FROM pg_class WHERE relname = 't'";
const collections = "SELECT analyze_count, autoanalyze_count FROM pg_stat_user_tables";
const described = "SELECT string_agg(attname, ' ') FROM pg_stats";

/** The first row of the text's last result. */
async function answer(time: SimTime, session: Session, text: string): Promise<string> {
  const { results, error } = await time.run(runText(session, text));
  expect(error).toBeUndefined();
  return results.at(-1)?.rows[0]?.join(" ") ?? "";
}

/** Three nodes with a session each. */
async function openCluster(seed: number, knobs: Partial<KnobValues> = {}) {
  const cluster = new SimCluster(seed);
  await cluster.bootstrap(3);
  const connect = async (nodeId: number) => {
    const client = await SqlClient.onNode(cluster, nodeId, knobs);
    const open = async () => {
      const session = await client.connect();
      return (text: string) => answer(cluster.time, session, text);
    };
    return Object.assign(await open(), { open });
  };
  return { cluster, connect, one: await connect(1), two: await connect(2) };
}

class CountingKv extends MemoryKv {
  readonly labels: unknown[] = [];
  /** Scans of the analysis in the background wait for it. */
  gate: Promise<void> | undefined;

  override begin(options: BeginOptions = {}): KvTransaction {
    this.labels.push(options.label);
    const transaction = super.begin(options);
    const { gate } = this;
    if (gate === undefined || options.label !== "ANALYZE") return transaction;
    const scan = transaction.scan.bind(transaction);
    transaction.scan = (...args) => gate.then(() => scan(...args));
    return transaction;
  }

  /** Transactions that have had to do with statistics, since this was last asked. */
  takeCount(): number {
    return this.labels.splice(0).filter((label) => label === "statistics" || label === "ANALYZE")
      .length;
  }
}

async function openNode(given: Partial<KnobValues> = {}) {
  const time = new SimTime();
  const kv = new CountingKv();
  const knobs = { ...defaultKnobValues(), ...given };
  const runtime = simRuntime(1, { clock: new SimClock(time) });
  const factory = await createSessionFactory({ kv, runtime, nodeId: 1, version: "0.1.0", knobs });
  const session = await new SqlClient(factory).connect();
  const run = (text: string) => answer(time, session, text);
  const stored = async () => (await kv.begin().scan(prefixSpan(statisticsKey(Buffer.of())))).rows;
  return { time, kv, knobs, run, stored };
}

/** How a statement has read the table, as the counts of scans show it. */
async function wayOf(run: (text: string) => Promise<string>, text: string): Promise<string> {
  const scans = () => run("SELECT seq_scan FROM pg_stat_user_tables WHERE relname = 't'");
  const before = await scans();
  await run(text);
  return (await scans()) === before ? "index" : "whole";
}

test("all nodes plan by what one has found, at once and after a restart", async () => {
  const { cluster, connect, one, two } = await openCluster(7, { autoAnalyzeEnabled: false });
  await one(`${table}; ${rows(1, 2_500)}`);
  const common = "SELECT count(*) FROM t WHERE kind = 0";
  await two(`PREPARE common AS ${common}`);
  expect([await wayOf(two, "EXECUTE common"), await two(counted)]).toEqual(["index", "-1"]);
  await one("ANALYZE t");
  expect([await wayOf(two, "EXECUTE common"), await wayOf(two, common)]).toEqual([
    "whole",
    "whole",
  ]);
  expect([await two(counted), await two(collections)]).toEqual(["2500", "1 0"]);

  // A node that is not told finds out by itself.
  cluster.network.partition([[1, 3], [2]]);
  await cluster.time.runFor(8_000);
  await one("UPDATE t SET kind = id; ANALYZE t (kind)");
  cluster.network.heal();
  await cluster.time.runFor(60_000);
  await two("EXECUTE common");
  await cluster.time.runFor(1_000);
  expect(await two("EXPLAIN SELECT * FROM t WHERE kind = 0")).toContain("by_kind on t  (rows=1)");

  for (const nodeId of [1, 2, 3]) cluster.crash(nodeId);
  await cluster.time.run(Promise.all([1, 2, 3].map((nodeId) => cluster.start(nodeId))));
  await cluster.time.runFor(8_000);
  const three = await connect(3);
  expect(await three("EXPLAIN SELECT * FROM t WHERE note = 'n1'")).toContain("rows=834");
});

test("statistics are collected by themselves, when changes are committed and are many", async () => {
  const { cluster, one, two } = await openCluster(8);
  const after = async (ms: number) => {
    await cluster.time.runFor(ms);
    return `${await two(counted)}, ${await two(collections)}`;
  };
  await one(table);
  await one(`BEGIN; ${rows(1, 1_000)}`);
  expect(await after(25_000)).toBe("-1, 0 0");
  await one("COMMIT");
  expect(await after(12_000)).toBe("1000, 0 1");
  await one(rows(1_001, 1_100));
  expect(await after(45_000)).toBe("1000, 0 1");

  // Nobody's transaction minds, be it one that has planned by the statistics of before.
  const other = await one.open();
  await other("CREATE TABLE u (id int PRIMARY KEY)");
  await two(rows(1_101, 1_300));
  await other("BEGIN; SELECT count(*) FROM t WHERE kind = 0");
  expect(await after(12_000)).toMatch(/^1300, 0 2/);
  await other("INSERT INTO u VALUES (1); ANALYZE t; COMMIT");
});

test("a table that a plan has missed statistics for gets them, unless the knob says no", async () => {
  const { time, run, knobs } = await openNode({ autoAnalyzeEnabled: false });
  await run(
    `${table}; ${rows(1, 20)}; CREATE TEMP TABLE own AS SELECT generate_series(1, 99) AS id`,
  );
  await run("SELECT * FROM t JOIN own USING (id)");
  await time.runFor(60_000);
  expect(await run(counted)).toBe("-1");
  Object.assign(knobs, { autoAnalyzeEnabled: true });
  await time.runFor(12_000);
  expect(await run("SELECT string_agg(DISTINCT tablename, ' ') FROM pg_stats")).toBe("t");
});

test("an idle node, and statements that go by a whole key, read no statistics", async () => {
  const { time, run, kv } = await openNode();
  await run(`${table}; ${rows(1, 500)}`);
  await run("ANALYZE t");
  await time.runFor(60_000);
  kv.takeCount();
  await run("SELECT * FROM t WHERE id = 7 LIMIT 1");
  await run("UPDATE t SET note = 'x' WHERE id = 7");
  await run("DELETE FROM t WHERE id IN (8, 9)");
  await run("INSERT INTO t VALUES (8, 0, 'y')");
  await time.runFor(600_000);
  expect(kv.takeCount()).toBe(0);
});

test("the values of parameters, and the constants of texts that share a plan, decide as well", async () => {
  const { run } = await openNode();
  await run(`${table}; ${rows(1, 2_500)}; ANALYZE t`);
  await run("PREPARE above AS SELECT sum(id) FROM t WHERE kind >= $1");
  const ways: string[] = [];
  for (const least of [2_000, 0, 2_000]) ways.push(await wayOf(run, `EXECUTE above (${least})`));
  for (const kind of [100, 200, 300, 400, 0, 500]) {
    ways.push(await wayOf(run, `SELECT id FROM t WHERE kind = ${kind}`));
  }
  expect(ways.join(" ")).toBe("index whole index index index index index whole index");
  expect(await run("EXECUTE above (0)")).toBe("3126250");
});

test("a join with a range of parameters reads the other table whole only where the range is wide", async () => {
  const { run } = await openNode();
  await run(`${table}; ${rows(1, 10_000)}; CREATE TABLE events (at int PRIMARY KEY, kind int)`);
  await run("INSERT INTO events SELECT g, g FROM generate_series(1, 10000) g; ANALYZE");
  const joined = "SELECT count(*) FROM events JOIN t USING (kind) WHERE";
  await run(`PREPARE recent AS ${joined} at > $1; PREPARE span AS ${joined} at BETWEEN $1 AND $2`);
  const calls = ["recent (9990)", "recent (8500)", "span (95, 105)", "span (1, 1500)"];
  const ways: string[] = [];
  for (const call of calls) {
    ways.push(`${await wayOf(run, `EXECUTE ${call}`)} ${await run(`EXECUTE ${call}`)}`);
  }
  expect(ways).toEqual(["index 1", "whole 15", "index 1", "whole 15"]);
});

test("statistics follow their table through changes of the schema, and go with it", async () => {
  const { time, run, stored } = await openNode({ autoAnalyzeEnabled: false });
  await run(`BEGIN; ${table}; ${rows(1, 300)}; ANALYZE t`);
  expect(await run(counted)).toBe("300");
  await run("ROLLBACK");
  expect(await stored()).toEqual([]);

  await run(`${table}; ${rows(1, 300)}; ALTER TABLE t ADD more varchar(9); ANALYZE`);
  expect([await run(counted), await run(described)]).toEqual(["300", "id kind note more"]);
  await run("ALTER TABLE t DROP note, ADD note int");
  expect(await run(described)).toBe("id kind more");
  await run("ALTER TABLE t ALTER kind TYPE text USING 'k' || kind");
  expect(await run(described)).not.toContain("kind");
  expect(await run("SELECT count(*) FROM t WHERE kind >= 'k0' AND kind < 'k1'")).toBe("297");
  await run("ANALYZE t");
  await run("TRUNCATE t");
  expect([await run(counted), await run(described)]).toEqual(["-1", ""]);
  await run("DROP TABLE t");
  await time.runFor(1_000);
  expect(await stored()).toEqual([]);
});

test.each([
  [`${rows(301, 900)}; COMMIT; ANALYZE t`, "900", "1 0"],
  [`TRUNCATE t; ${rows(1, 70)}; COMMIT; ANALYZE t`, "70", "1 0"],
  [`TRUNCATE t; ${rows(1, 70)}`, "70", "0 1"],
])("a slow analysis in the background is dropped after %s", async (text, rowCount, counts) => {
  const { time, kv, run } = await openNode();
  let open = (): void => {};
  kv.gate = new Promise((resolve) => (open = resolve));
  await run(`${table}; ${rows(1, 300)}`);
  await time.runFor(12_000);
  expect(kv.labels).toContain("ANALYZE");
  await run(text);
  open();
  await time.runFor(12_000);
  expect([await run(counted), await run(collections)]).toEqual([rowCount, counts]);
});

test("a large table is planned by its former statistics until its new rows are analysed", async () => {
  const { time, run } = await openNode();
  const estimate = async (where: string) =>
    /rows=(\d+)/.exec(await run(`EXPLAIN SELECT * FROM t WHERE ${where}`))?.[1];
  await run(`${table}; ${rows(1, 3_000)}`);
  await run("ANALYZE t");
  await run("ALTER TABLE t ALTER note TYPE bytea USING note::bytea");
  expect([await run(counted), await estimate("kind = 0")]).toEqual(["-1", "2970"]);
  // What was known of the texts says nothing of the bytes.
  expect(await estimate("note = 'n1'")).not.toBe("1000");
  await run("TRUNCATE t; INSERT INTO t SELECT g, 0 FROM generate_series(1, 20) g");
  expect(await estimate("kind = 0")).toBe("2970");
  await time.runFor(45_000);
  expect(await estimate("kind = 0")).toBe("20");
});

test("columns of all types are analysed, shown and planned by", async () => {
  const { run } = await openNode();
  await run("CREATE TYPE pair AS (a int, b json); CREATE TYPE mood AS ENUM ('sad', 'glad')");
  const values = Object.entries({
    uuid: "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11",
    ...{ bytea: "\\x01", interval: "1 day", timetz: "10:00+01", inet: "10.0.0.1", money: "1" },
    ...{ jsonb: "[1]", json: "[1]", point: "(1,2)", varbit: "101", "char(3)": "a", real: "NaN" },
    ...{ pair: "(1,2)", "pair[]": '{"(1,2)"}', "json[]": "{1}", mood: "sad", "mood[]": "{sad}" },
  });
  const columns = values.map(([type, text], at) => `'${text}'::${type} AS c${at}`);
  await run(`CREATE TABLE t AS SELECT ${columns.join()} FROM generate_series(1, 3)`);
  await run("ANALYZE t");
  expect(await run("SELECT count(*), count(most_common_vals::text) FROM pg_stats")).toBe("17 12");
  expect(await run("EXPLAIN SELECT * FROM t WHERE c11 = 'NaN' AND c10 < 'b'")).toContain("rows=3");
});

test("nothing is stored while releases of before may serve the cluster", async () => {
  const { time, run, stored, knobs } = await openNode({ clusterVersion: 3 });
  await run(`${table}; ${rows(1, 100)}`);
  await run("ANALYZE t; SELECT count(*) FROM t WHERE kind = 0");
  await time.runFor(60_000);
  expect([await stored(), await run(counted)]).toEqual([[], "-1"]);
  Object.assign(knobs, { clusterVersion: 4 });
  await time.runFor(12_000);
  expect(await run(counted)).toBe("100");
});
