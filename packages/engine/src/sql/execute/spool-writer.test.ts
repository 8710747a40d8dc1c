import { afterEach, expect, test, vi } from "vitest";
import type { KnobValues } from "#base/knobs.ts";
import { sampled } from "#testing/sampled.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import { openSimSpill } from "#testing/sim-spill.ts";
import { runText, showResult, SqlClient } from "#testing/sql-client.ts";
import { SpoolWriter } from "./spool-writer.ts";

afterEach(() => void vi.restoreAllMocks());

/** Runs each text on a node with temporary files, and on one that has no spools for want of them. Both must answer alike. */
async function openTwins(knobs: Partial<KnobValues> = {}) {
  const cluster = new SimCluster(1);
  await cluster.bootstrap(1);
  const { time } = cluster;
  const { space } = await time.run(openSimSpill(time));
  const session = await (await SqlClient.onNode(cluster, 1, knobs, space)).connect();
  const twin = await (await SqlClient.inMemory()).connect();
  return async (text: string): Promise<string> => {
    const answer = showResult(await time.run(runText(session, text)));
    expect(answer, text).toBe(showResult(await runText(twin, text)));
    return answer;
  };
}

/** One row near the end has a long text. */
const rows = `INSERT INTO t (id, u, v, note, parent)
  SELECT g, nullif(g, 3300), g % 50, repeat('n', CASE g WHEN 3400 THEN 300000 ELSE 3 END), 1
  FROM generate_series(1, 3500) g`;

const schemaWith = (key: string) => `
  CREATE TABLE parent (id int PRIMARY KEY);
  INSERT INTO parent VALUES (1);
  CREATE TABLE t (
    id int ${key}, u int, v int CHECK (v < 1000), note text, parent int REFERENCES parent,
    twice int GENERATED ALWAYS AS (2 * v) STORED);
  CREATE UNIQUE INDEX ON t (u);
  CREATE INDEX ON t (length(note)) INCLUDE (u) WHERE id % 2 = 0;
  CREATE TABLE child (u int REFERENCES t (u) ON DELETE SET NULL);
  ${rows};
  INSERT INTO child VALUES (3450)`;

const reads = `
  SELECT count(*), sum(id), sum(v), sum(twice), sum(length(note)) FROM t;
  SELECT count(*), sum(u) FROM t WHERE u > 3200;
  SELECT count(*), sum(u) FROM t WHERE length(note) IN (3, 300000) AND id % 2 = 0;
  SELECT * FROM child`;

test.each(
  sampled([
    { text: "UPDATE t SET v = v + 1", isServed: true },
    { text: "UPDATE t SET v = v + 1", key: "PRIMARY KEY USING HASH", isServed: true },
    { text: "UPDATE t SET v = CASE id WHEN 3480 THEN 1000 ELSE 0 END", isServed: true },
    { text: "BEGIN ISOLATION LEVEL READ COMMITTED; UPDATE t SET v = 7; COMMIT", isServed: true },
    { text: "DELETE FROM t WHERE id % 7 > 0", isServed: true },
    { text: "DELETE FROM t WHERE id % 7 > 0", key: "PRIMARY KEY USING HASH", isServed: true },
    { text: "DELETE FROM t WHERE id % 7 > 0", key: "", isServed: true },
    { text: "UPDATE t SET parent = CASE id WHEN 3480 THEN 2 ELSE 1 END", isServed: false },
    { text: "UPDATE t SET u = -u WHERE u <> 3450", isServed: false },
    { text: "WITH gone AS (DELETE FROM t WHERE id = 3480) UPDATE t SET v = 1", isServed: false },
  ]),
)("gives what objects give, %#: $text", async ({ text, key = "PRIMARY KEY", isServed }) => {
  const both = await openTwins();
  const served = (["replace", "remove"] as const).map((name) =>
    vi.spyOn(SpoolWriter.prototype, name),
  );
  expect(await both(schemaWith(key))).not.toContain("ERROR");
  await both(text);
  expect(await both(reads)).not.toContain("ERROR");
  expect(served.some(({ mock }) => mock.calls.length > 0)).toBe(isServed);
});

const insert = (id: string, v = "g % 50") =>
  `INSERT INTO t SELECT ${id}, ${v}, repeat('n', CASE g WHEN 4500 THEN 300000 ELSE 3 END) FROM generate_series(1, 12000) g`;

test.each([
  { what: "new keys", text: insert("g") },
  {
    what: "a key that was there",
    text: insert("CASE g WHEN 12000 THEN 20000 ELSE g END"),
    code: "23505",
  },
  { what: "a key twice", text: insert("CASE g WHEN 11500 THEN 11000 ELSE g END"), code: "23505" },
  { what: "keys around one that was there", text: insert("2 * g - 1") },
  { what: "keys that begin anew", text: insert("g % 11300 * 3 + g / 11300") },
  { what: "a failed check", text: insert("g", "g / 11900 * 1000"), code: "23514" },
])("inserts as objects do: $what", async ({ text, code }) => {
  // The first rows of a bulk insert wait for its first chunk, which these limits bring about.
  const both = await openTwins({ bulkChunkRowsMax: 1_024, bulkChunkRowsInitial: 1_024 });
  const served = vi.spyOn(SpoolWriter.prototype, "insert");
  for (const [before, after] of [[], ["BEGIN", "COMMIT"]]) {
    await both(`DROP TABLE IF EXISTS t; CREATE TABLE t (id int PRIMARY KEY, v int CHECK (v < 1000), note text);
      CREATE INDEX ON t (v) INCLUDE (id); INSERT INTO t VALUES (20000, 7)`);
    served.mockClear();
    if (before !== undefined) await both(before);
    expect(await both(text)).toContain(code ?? "INSERT 0 12000");
    if (after !== undefined) await both(after);
    expect(served).toHaveBeenCalled();
    await both(
      "SELECT count(*), sum(id), sum(length(note)) FROM t; SELECT sum(id) FROM t WHERE v = 7",
    );
  }
});
