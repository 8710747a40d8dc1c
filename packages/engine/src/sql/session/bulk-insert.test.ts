import * as fc from "fast-check";
import { describe, expect, test, vi } from "vitest";
import { defaultKnobValues, type KnobValues } from "#base/knobs.ts";
import { SqlError } from "#base/errors.ts";
import { wholeSpan } from "#base/keys.ts";
import type { SimMetrics } from "#runtime/sim/sim-metrics.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import { CollectingSink, runText, showResult, SqlClient } from "#testing/sql-client.ts";
import type { Session } from "./protocol.ts";
import { createSessionFactory } from "./session-factory.ts";

/** So small that a few rows are many. */
const smallChunks: Partial<KnobValues> = {
  bulkChunkRowsInitial: 5,
  bulkChunkRowsMin: 3,
  bulkChunkRowsMax: 1,
};

const schema = `
  CREATE TABLE source (id int PRIMARY KEY, v int);
  INSERT INTO source SELECT g, g % 7 FROM generate_series(1, 40) g;
  CREATE TABLE t (id int PRIMARY KEY, u int UNIQUE, v int DEFAULT 5 CHECK (v < 1000), w text);
  CREATE INDEX t_v ON t (v);
  CREATE TABLE h (id int PRIMARY KEY USING HASH WITH (buckets = 4), v int)`;

/** COPY's rows are in the argument: from, count, and the value of the last one. */
type Step = { readonly text: string } | { readonly copy: readonly string[] };

/** Of several things that are wrong with its rows, a statement may tell any. */
const refusal = /(23\d{3}|22P02) \w+/;

const number = fc.integer({ min: 0, max: 60 });
const step: fc.Arbitrary<Step> = fc.oneof(
  fc
    .tuple(number, number, fc.constantFrom("g", "g % 50", "g * 20", "NULL"))
    .map(([from, count, value]) => ({
      text: `INSERT INTO t (id, u, v) SELECT g, g + 100, ${value} FROM generate_series(${from}, ${from + count}) g`,
    })),
  number.map((from) => ({
    text: `INSERT INTO t (id, w) SELECT id + ${from * 10}, 'of ' || v FROM source WHERE id > ${from}`,
  })),
  number.map((by) => ({ text: `INSERT INTO t (id, u) SELECT id + ${by}, u + ${by} FROM t` })),
  number.map((of) => ({
    text: `INSERT INTO t (id) SELECT g % ${of + 1} FROM generate_series(1, 30) g`,
  })),
  fc.tuple(number, number).map(([from, of]) => ({
    text: `INSERT INTO t (id, u) SELECT g + 500, g % ${of + 1} FROM generate_series(${from}, 60) g`,
  })),
  number.map((from) => ({
    text: `INSERT INTO t (id, v) SELECT id + ${from}, 1 FROM source ON CONFLICT (id) DO UPDATE SET v = t.v + 1`,
  })),
  number.map((from) => ({ text: `INSERT INTO h SELECT id + ${from}, v FROM source` })),
  number.map((to) => ({
    text: `CREATE TABLE c AS SELECT id, v FROM source WHERE id < ${to}; SELECT count(*), sum(v) FROM c; DROP TABLE c`,
  })),
  number.map((to) => ({ text: `CREATE TABLE c AS SELECT 60 / (id - ${to}) AS q FROM source` })),
  fc.constant({ text: "SELECT count(*), sum(q) FROM c" }),
  fc.constant({ text: "DROP TABLE IF EXISTS c" }),
  number.map((from) => ({ text: `DELETE FROM t WHERE id > ${from} OR v IS NULL` })),
  fc.tuple(number, number, fc.constantFrom("7", "x", "5000", "\\N")).map(([from, count, last]) => ({
    copy: Array.from({ length: count }, (_, at) => `${from + at}\t${at + 1 < count ? at : last}\n`),
  })),
);

async function run(session: Session, one: Step): Promise<string> {
  if ("text" in one) {
    const { results, error } = await runText(session, one.text);
    const tags = results.map(({ rows, tag }) => [tag, ...rows.map((row) => row.join())].join(" "));
    return [...tags, error === undefined ? "" : `${error.code} ${error.fields.constraint}`].join(
      "\n",
    );
  }
  const sink = new CollectingSink(session);
  sink.copyInput = [Buffer.from(one.copy.join(""))];
  try {
    await session.simpleQuery("COPY t (id, v) FROM STDIN", sink);
    return sink.results.map(({ tag }) => tag).join();
  } catch (error) {
    if (!(error instanceof SqlError)) throw error;
    return `${error.code} ${error.fields.constraint}`;
  }
}

test("tables are the same with the switch on and off, whatever is inserted and refused", async () => {
  let streamed = 0;
  await fc.assert(
    fc.property(fc.array(step, { minLength: 3, maxLength: 12 }), async (steps) => {
      const open = async (bulkIngestEnabled: boolean) => {
        const runtime = simRuntime(1);
        const knobs = { ...smallChunks, bulkIngestEnabled };
        const client = await SqlClient.open(new MemoryKv(), runtime, 1, knobs);
        const session = await client.connect();
        expect((await runText(session, schema)).error).toBeUndefined();
        return { session, metrics: runtime.metrics };
      };
      const [on, off] = [await open(true), await open(false)];
      for (const one of steps) {
        const [streamed, kept] = [await run(on.session, one), await run(off.session, one)];
        const isRefused = refusal.test(streamed) && refusal.test(kept);
        if (!isRefused) expect(streamed, JSON.stringify(one)).toBe(kept);
        for (const text of [
          "SELECT * FROM t ORDER BY id",
          "SELECT id FROM t WHERE v BETWEEN 0 AND 20 ORDER BY v, id",
          "SELECT id FROM t WHERE u > 0 ORDER BY u",
          "SELECT * FROM h ORDER BY id",
        ]) {
          expect(await run(on.session, { text })).toBe(await run(off.session, { text }));
        }
      }
      streamed += on.metrics.value("ingest_jobs_completed");
      expect(off.metrics.value("ingest_jobs_started")).toBe(0);
    }),
    { numRuns: 30 },
  );
  expect(streamed).toBeGreaterThan(15);
});

describe("a bulk insert", () => {
  const open = async (seed: number, given: Partial<KnobValues> = {}) => {
    const cluster = new SimCluster(seed);
    await cluster.bootstrap(1);
    const { time } = cluster;
    const { kv, runtime, store } = cluster.node(1).running;
    /** Live, as a node's are. */
    const knobs: { -readonly [Name in keyof KnobValues]: KnobValues[Name] } = {
      ...defaultKnobValues(),
      ...given,
    };
    const client = new SqlClient(
      await createSessionFactory({
        kv,
        runtime,
        nodeId: 1,
        version: "0.1.0",
        knobs,
      }),
    );
    const session = await client.connect();
    const query = async (text: string, on = session) =>
      showResult(await time.run(runText(on, text)));
    await query("CREATE TABLE t (id int PRIMARY KEY, w text)");
    const metrics: SimMetrics = runtime.metrics;
    const counts = () =>
      ["started", "completed", "failed"].map((name) => metrics.value(`ingest_jobs_${name}`));
    const isClean = () => time.runUntil(() => store.intentCount === 0, 10_000);
    return {
      cluster,
      client,
      time,
      clock: runtime.clock,
      session,
      query,
      metrics,
      counts,
      knobs,
      store,
      isClean,
    };
  };

  test("is one from the first row on that does not fit into a chunk, and is counted to the row", async () => {
    const { query, metrics, counts, isClean } = await open(1);
    const insert = (from: number, count: number) =>
      query(`INSERT INTO t SELECT g, 'row' FROM generate_series(${from}, ${from + count - 1}) g`);
    expect(await insert(1, 1024)).toBe("INSERT 0 1024");
    expect(counts()).toEqual([0, 0, 0]);
    expect(await insert(2001, 1025)).toBe("INSERT 0 1025");
    expect(counts()).toEqual([1, 1, 0]);
    expect(metrics.value("ingest_rows_ingested_total")).toBe(1025);
    expect(await insert(10_001, 5000)).toBe("INSERT 0 5000");
    expect(metrics.value("ingest_rows_ingested_total")).toBe(6025);
    // Its last row was there: nothing of it is.
    expect(await insert(7_002, 2_900)).toBe("INSERT 0 2900");
    expect(await insert(5_000, 2_003)).toMatch(
      /^ERROR: 23505 .*"t_pkey"\ndetail: Key \(id\)=\(7002\) already exists./,
    );
    expect(counts()).toEqual([4, 3, 1]);
    expect(metrics.value("ingest_rows_ingested_total")).toBe(8925);
    expect(await query("SELECT count(*) FROM t")).toContain("9949");
    expect(await isClean()).toBe(true);
    for (const [name, value] of [
      ["status", 2],
      ["rows_per_second", 0],
      ["queue_depth", 0],
      ["inflight_bytes", 0],
    ] as const) {
      expect(metrics.value(`ingest_job_4_${name}`), name).toBe(value);
      expect(metrics.value(`ingest_job_${name}`, { job: "4" }), name).toBe(value);
    }
    expect(metrics.value("ingest_job_1_status")).toBe(1);
  });

  test("shows how far it is while it runs, and leaves nothing when it is cancelled", async () => {
    const { client, session, time, query, metrics, counts, isClean } = await open(2, smallChunks);
    const sink = new CollectingSink(session);
    const lines = Array.from({ length: 2_500 }, (_, at) => Buffer.from(`${at}\trow\n`));
    let resume = () => {};
    const pause = new Promise<undefined>((resolve) => {
      resume = () => {
        resolve(undefined);
      };
    });
    sink.copyIn = () => ({
      next: () => (lines.length > 0 ? Promise.resolve(lines.shift()) : pause),
    });
    const copying = Promise.resolve(session.simpleQuery("COPY t FROM STDIN", sink)).catch(
      (error: unknown) => error,
    );
    await time.runFor(1_000);
    expect(metrics.value("ingest_job_1_status")).toBe(0);
    expect(metrics.value("ingest_job_1_rows_ingested")).toBeGreaterThan(2_000);
    expect(metrics.value("ingest_job_1_rows_per_second")).toBeGreaterThan(1_000);
    const other = await client.connect();
    expect(await query("SELECT count(*) FROM t", other)).toContain("\n0\n");
    await time.runFor(60_000);
    expect(metrics.value("ingest_job_1_rows_per_second")).toBe(0);
    session.cancel(new SqlError("query_canceled", "canceling statement due to user request"));
    resume();
    expect(await time.run(copying)).toMatchObject({ condition: "query_canceled" });
    expect(counts()).toEqual([1, 0, 1]);
    expect(metrics.value("ingest_rows_ingested_total")).toBe(0);
    expect(await isClean()).toBe(true);
    expect(await query("SELECT count(*) FROM t")).toContain("\n0\n");
  });

  test("is as large as it likes; the kill switch brings the limit of a commit back, at once", async () => {
    const { query, counts, knobs, cluster } = await open(3);
    const insert = (from: number) =>
      query(
        `INSERT INTO t SELECT g, repeat('x', 1000000) FROM generate_series(${from}, ${from + 51}) g`,
      );
    expect(await insert(1)).toBe("INSERT 0 52");
    expect(counts()).toEqual([1, 1, 0]);
    // The sessions of this test have other knobs than the transactions under them.
    knobs.bulkIngestEnabled = false;
    await cluster.setKnob("phase10_bulk_ingest_enabled", "false");
    expect(await insert(101)).toContain("54000");
    expect(counts()).toEqual([1, 1, 0]);
    expect(await query("SELECT count(*), sum(length(w)) FROM t")).toContain("52 | 52000000");
  });

  test("sends small chunks while others have many statements run, and loses no row by it", async () => {
    const { client, session, time, clock, query, metrics, isClean } = await open(5, {
      bulkChunkRowsMin: 1,
      bulkChunkRowsMax: 1_024,
    });
    const other = await client.connect();
    /** Of a COPY whose 30,000 rows arrive within a second and a half. */
    const requests = async (first: number, readEveryMs: number): Promise<number> => {
      const before = metrics.value("distributed_write_apply_ops") ?? 0;
      const sink = new CollectingSink(session);
      let next = first;
      sink.copyIn = () => ({
        next: async () => {
          await clock.sleep(50);
          if (next === first + 30_000) return undefined;
          return Buffer.from(Array.from({ length: 1_000 }, () => `${next++}\trow\n`).join(""));
        },
      });
      const copy = { isOver: false };
      const copying = Promise.resolve(session.simpleQuery("COPY t FROM STDIN", sink)).finally(
        () => {
          copy.isOver = true;
        },
      );
      const read = async (): Promise<void> => {
        for (; !copy.isOver; await clock.sleep(readEveryMs)) await runText(other, "SELECT 1");
      };
      await time.run(Promise.all([copying, read()]));
      return (metrics.value("distributed_write_apply_ops") ?? 0) - before;
    };
    const sleep = vi.spyOn(clock, "sleep");
    /** The test's own sleeps are whole milliseconds. */
    const rests = () => sleep.mock.calls.splice(0).filter(([ms]) => !Number.isInteger(ms)).length;
    const besideFew = await requests(1, 100);
    const restsBesideFew = rests();
    expect(await requests(30_001, 4)).toBeGreaterThan(1.6 * besideFew);
    expect(rests()).toBeGreaterThan(restsBesideFew + 20);
    expect(await query("SELECT count(*), max(id) FROM t")).toContain("60000 | 60000");
    expect(await isClean()).toBe(true);
  });

  test.each([
    ["in runs, whatever their order", {}, 10],
    ["in several pieces where memory is short", { queryMemoryBytesMax: 3_000_000 }, Infinity],
  ])("lays the entries of its indexes %s", async (_, knobs, singlesMax) => {
    const { query, store, isClean } = await open(6, { bulkChunkRowsMax: 128, ...knobs });
    await query("CREATE TABLE s (id int PRIMARY KEY, u int UNIQUE, v int, w int[])");
    await query("CREATE INDEX ON s (v); CREATE INDEX ON s USING gin (w)");
    const rows =
      "SELECT g * 7919 % 10007, g * 31 % 8209, g * 7919 % 1009, ARRAY[g % 7] FROM generate_series(1, 8192) g";
    expect(await query(`INSERT INTO s ${rows}`)).toBe("INSERT 0 8192");
    expect(store.intentCount).toBeGreaterThan(8_192);
    expect(store.singleIntentsIn(wholeSpan, 10_000).length).toBeLessThan(singlesMax);
    for (const [byIndex, byTable] of [
      ["v >= 0", "v + 0 >= 0"],
      ["v = 500", "v + 0 = 500"],
      ["w @> '{3}'", "w[1] = 3"],
    ]) {
      const sum = (where = "") => query(`SELECT count(*), sum(id) FROM s WHERE ${where}`);
      expect(await sum(byIndex)).toBe(await sum(byTable));
    }
    expect(await isClean()).toBe(true);
  });

  test("is none in a block, or with other statements", async () => {
    const { query, counts } = await open(4, smallChunks);
    const insert = "INSERT INTO t SELECT g, 'row' FROM generate_series(1, 50) g";
    await query(`BEGIN; ${insert}; ROLLBACK`);
    await query(`${insert}; DELETE FROM t`);
    await query(`${insert} RETURNING id`);
    expect(counts()).toEqual([0, 0, 0]);
    expect(await query("SELECT count(*) FROM t")).toContain("50");
  });
});
