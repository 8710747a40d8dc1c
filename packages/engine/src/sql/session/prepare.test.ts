import { expect, onTestFinished, test, vi } from "vitest";
import { CatalogStore } from "#catalog/store.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { openSplitTable } from "#testing/split-table.ts";
import { CollectingSink, runText, showResult, SqlClient } from "#testing/sql-client.ts";
import { PlannedQuery } from "./planned-query.ts";

test("queries are described without reading the catalog while it is promised, and never as it was", async () => {
  const { cluster, time, run } = await openSplitTable({
    seed: 1,
    statements: ["CREATE TABLE t (id int PRIMARY KEY)", "INSERT INTO t VALUES (1), (2)"],
  });
  const session = await (await SqlClient.onNode(cluster, 2)).connect();
  const describe = async () => {
    await session.parse("", "SELECT * FROM t", []);
    const width = session.describeStatement("").columns?.length;
    await session.sync();
    return width;
  };
  const reads = vi.spyOn(CatalogStore.prototype, "at");
  for (let width = 1; width <= 3; width++) {
    expect(await time.run(describe())).toBe(width);
    // Nobody asks for promises during a series of changes.
    await time.runFor(3_000);
    reads.mockClear();
    for (let count = 0; count < 100; count++) {
      expect(await time.run(describe())).toBe(width);
      await time.runFor(5);
    }
    expect(reads.mock.calls.length).toBeLessThan(20);
    expect(await run(`ALTER TABLE t ADD c${width} int`)).toBe("ALTER TABLE");
  }
  reads.mockRestore();
});

test("a batch of schema changes can be prepared before any of them has run", async () => {
  const session = await (await SqlClient.open(new MemoryKv(), simRuntime(1))).connect();
  const texts = ["CREATE TEMP TABLE t (id int)", "CREATE INDEX ON t (id)", "DROP TABLE t"];
  for (const [at, text] of texts.entries()) await session.parse(`s${at}`, text, []);
  await session.sync();
  const sink = new CollectingSink(session);
  for (const at of [...texts.keys(), ...texts.keys()]) {
    await session.bind({ portal: "", statement: `s${at}`, parameterFormats: [], parameters: [] });
    await session.execute("", 0, sink);
  }
  await session.sync();
  const tags = ["CREATE TABLE", "CREATE INDEX", "DROP TABLE"];
  expect(sink.results.map(({ tag }) => tag)).toEqual([...tags, ...tags]);
});

test("a portal is a cursor before its first Execute, too", async () => {
  const session = await (await SqlClient.inMemory()).connect();
  const run = async (text: string) => showResult(await runText(session, text));
  await run("BEGIN");
  await session.parse("", "SELECT generate_series(1, 5) AS n", []);
  await session.bind({ portal: "p", statement: "", parameterFormats: [], parameters: [] });
  expect(await run("MOVE FORWARD 3 p")).toBe("MOVE 3");
  const sink = new CollectingSink(session, session.describePortal("p"));
  await session.execute("p", 0, sink);
  expect(sink.results[0]?.rows).toEqual([["4"], ["5"]]);
  expect(await run("MOVE FORWARD 3 p")).toBe("MOVE 0");
});

test("a prepared statement follows the search path, as schemas for each tenant need it", async () => {
  const session = await (await SqlClient.inMemory()).connect();
  for (const tenant of ["a", "b"]) {
    await runText(
      session,
      `CREATE SCHEMA ${tenant}; SET search_path = ${tenant};
      CREATE TABLE t (id int PRIMARY KEY, owner text); INSERT INTO t VALUES (1, '${tenant}');
      CREATE TYPE mood AS ENUM ('${tenant}'); CREATE SEQUENCE s START ${tenant.charCodeAt(0)};
      CREATE VIEW v AS SELECT '${tenant}'::text AS owner`,
    );
  }
  const texts = [
    "SELECT owner FROM t WHERE id = 1",
    "SELECT max(owner) FROM t",
    "UPDATE t SET id = 1 RETURNING owner",
    "SELECT owner FROM v",
    "SELECT enum_first(NULL::mood)::text",
    "SELECT chr(seqstart::int) FROM pg_sequence WHERE seqrelid = 's'::regclass",
  ];
  for (const text of texts) await session.parse(text, text, []);
  await session.sync();
  for (const [change, tenant] of [
    ["SET search_path = a", "a"],
    ["BEGIN; SET LOCAL search_path = b", "b"],
    ["COMMIT", "a"],
    ["SELECT set_config('search_path', 'b', false)", "b"],
  ] as const) {
    await runText(session, change);
    for (const statement of texts) {
      await session.bind({ portal: "", statement, parameterFormats: [], parameters: [] });
      const sink = new CollectingSink(session, session.describePortal(""));
      await session.execute("", 0, sink, true);
      await session.sync();
      expect(sink.results[0]?.rows, `${change}: ${statement}`).toEqual([[tenant]]);
    }
  }
});

test.for(["SERIALIZABLE", "READ COMMITTED"])(
  "a %s block describes by the promised catalog, but not by one from before its pause",
  async (level) => {
    const { cluster, time, run } = await openSplitTable({
      seed: 1,
      statements: ["CREATE TABLE t (id int PRIMARY KEY, v int)", "INSERT INTO t VALUES (1), (2)"],
    });
    const client = await SqlClient.onNode(cluster, 2);
    const session = await client.connect();
    const send = (text: string) => time.run(runText(session, text));
    const describe = async (text: string, meanwhile?: string) => {
      await send(`BEGIN ISOLATION LEVEL ${level}`);
      if (meanwhile !== undefined) expect(await run(meanwhile)).toBe("ALTER TABLE");
      await time.run(session.parse("", text, []));
      const description = session.describeStatement("");
      await send("ROLLBACK");
      return description;
    };
    const countReads = async () => {
      const reads = vi.spyOn(CatalogStore.prototype, "at");
      await time.runFor(5_000);
      for (let count = 0; count < 100; count++) {
        await describe("SELECT * FROM t");
        await time.runFor(5);
      }
      const { length } = reads.mock.calls;
      reads.mockRestore();
      return length;
    };
    expect(await countReads()).toBeLessThan(20);
    expect((await describe("SELECT * FROM t", "ALTER TABLE t ADD w int")).columns).toHaveLength(3);
    expect(await countReads()).toBeLessThan(20);
    const insert = await describe(
      "INSERT INTO t VALUES (3, $1)",
      "ALTER TABLE t ALTER v TYPE text",
    );
    expect(insert.parameterTypeOids).toEqual([oids.text]);
  },
);

test("a block that has changed the schema plans a statement anew only after a further change, or ANALYZE", async () => {
  const session = await (await SqlClient.inMemory()).connect();
  const run = async (text: string) => {
    const { results, error } = await runText(session, text);
    expect(error).toBeUndefined();
    return results.at(-1)?.rows;
  };
  await run(`BEGIN; CREATE TABLE t (id serial PRIMARY KEY, v int DEFAULT 1); CREATE INDEX ON t (v);
    PREPARE add AS INSERT INTO t DEFAULT VALUES RETURNING v; PREPARE find AS SELECT count(id) FROM t WHERE v = 9`);
  const planning = vi.spyOn(PlannedQuery, "inSteps");
  onTestFinished(() => planning.mockRestore());
  /** Whether the first of three runs is planned, and their rows. The others must not be. */
  const after = async (change: string, text: string) => {
    await run(change);
    planning.mockClear();
    const rows = await run(text);
    const { length } = planning.mock.calls;
    expect([await run(text), await run(text)]).toEqual([rows, rows]);
    expect(planning).toHaveBeenCalledTimes(length);
    return [length > 0, rows?.[0]?.[0]];
  };
  expect(await after("SAVEPOINT s", "EXECUTE add")).toEqual([false, "1"]);
  expect(await after("ALTER TABLE t ALTER v SET DEFAULT 2", "EXECUTE add")).toEqual([true, "2"]);
  expect(await after("ROLLBACK TO s", "EXECUTE add")).toEqual([false, "1"]);
  for (const turn of [1, 2])
    expect(await after("ANALYZE t", "EXECUTE find"), `ANALYZE ${turn}`).toEqual([true, "0"]);
  expect(await after("COMMIT", "EXECUTE add")).toEqual([true, "1"]);
});
