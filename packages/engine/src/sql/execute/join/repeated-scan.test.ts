import { beforeAll, expect, test, vi } from "vitest";
import { ScanOperator } from "#sql/execute/scan-operator.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { runText, showResult, SqlClient } from "#testing/sql-client.ts";

let query: (text: string) => Promise<string>;

/** `indexed` has the rows of `posts`. A fifth of them are of user 1. */
beforeAll(async () => {
  const session = await (await SqlClient.inMemory()).connect();
  query = async (text) => showResult(await runText(session, text));
  const made = await query(`
    CREATE TABLE users (id int PRIMARY KEY, wide bigint, name varchar, day date, latest int);
    INSERT INTO users SELECT g, nullif(g, 70) + g / 200 * 4294967296, 'u' || nullif(g, 80), '2020-01-01'::date + g FROM generate_series(1, 300) g;
    CREATE TABLE posts (id int PRIMARY KEY, author int, wide bigint, name text, day date);
    INSERT INTO posts SELECT g, a, a, 'u' || a, '2020-01-01'::date + a
      FROM generate_series(1, 1000) g, nullif(CASE WHEN g % 5 = 0 THEN 1 ELSE g * 7 % 250 END, 77) a;
    CREATE TABLE indexed AS TABLE posts;
    CREATE INDEX ON indexed (author);
    CREATE INDEX ON indexed (wide);
    CREATE INDEX ON indexed (name);
    CREATE INDEX ON indexed (day)`);
  expect(made).not.toContain("ERROR");
});

/** Of all scans of the statement. Without a hash table, there would be nearly 300,000. */
async function rowsRemoved(text: string): Promise<number> {
  const counts = (await query(`EXPLAIN ANALYZE ${text}`)).match(/(?<=Removed by Filter: )\d+/g);
  expect(counts).not.toBeNull();
  return (counts ?? []).reduce((sum, count) => sum + Number(count), 0);
}

const ties = [
  "p.author = u.id",
  "u.wide = p.author",
  "p.wide = u.id AND p.id % 7 > u.id % 5",
  "p.name = u.name AND p.day = u.day",
  "p.author = u.id AND NOT EXISTS (SELECT FROM users WHERE id = p.id)",
];

test.each([
  ...ties.map(
    (tie) =>
      `SELECT id, ARRAY(SELECT id FROM $posts p WHERE ${tie} ORDER BY id DESC LIMIT 3) FROM users u`,
  ),
  "SELECT id, (SELECT count(*) FROM $posts p WHERE author = u.id AND p.id % 7 > u.id % 5) FROM users u",
  "SELECT u.id, p.id FROM users u LEFT JOIN LATERAL (SELECT id FROM $posts WHERE author = u.id AND id > 9 ORDER BY id LIMIT 1) p ON true",
])(
  "a table without an index gives the rows of one with it, and is not read for each: %s",
  async (text) => {
    const ordered = `${text} ORDER BY -u.id`;
    const rows = await query(ordered.replace("$posts", "posts"));
    expect(rows).not.toContain("ERROR");
    expect(rows).toBe(await query(ordered.replace("$posts", "indexed")));
    expect(await rowsRemoved(ordered.replace("$posts", "posts"))).toBeLessThan(180_000);
  },
);

const latest = "(SELECT id FROM posts WHERE author = u.id ORDER BY id DESC LIMIT 1)";

test("each run of a prepared statement has the rows of its own time", async () => {
  await query(`BEGIN; PREPARE mark AS UPDATE users u SET latest = ${latest}; EXECUTE mark`);
  await query("INSERT INTO posts (id, author) VALUES (5000, 299); EXECUTE mark");
  expect(await query("SELECT latest FROM users WHERE id = 299")).toContain("5000");
  await query("ROLLBACK");
});

test("a subquery runs once for outer rows with the same values", async () => {
  const text =
    "SELECT (SELECT id FROM indexed WHERE author > u.k LIMIT 1) FROM (SELECT id % 2 AS k FROM users OFFSET 0) u";
  const loops = /Limit .* loops=(\d+)/.exec(await query(`EXPLAIN ANALYZE ${text}`));
  expect(Number(loops?.[1])).toBeLessThan(100);
});

test("a volatile condition is tested for each row in each run", async () => {
  await query("CREATE SEQUENCE counter");
  await query(
    `SELECT (SELECT count(*) FROM posts WHERE nextval('counter') > 0 AND author = u.id) FROM users u WHERE id <= 140`,
  );
  expect(await query("SELECT currval('counter')")).toContain("140000");
});

test("rows for which there is no memory are scanned to the end", async () => {
  const client = await SqlClient.open(new MemoryKv(), simRuntime(1), 1, {
    queryMemoryBytesMax: 1024 * 1024,
  });
  const text = `CREATE TABLE t AS SELECT g AS id, g AS up, repeat('x', 500) || g AS body FROM generate_series(1, 100) g`;
  const session = await client.connect();
  await runText(session, text);
  for (let from = 100; from < 1_500; from += 100) {
    await runText(
      session,
      `INSERT INTO t SELECT id + ${from}, up + ${from}, body FROM t WHERE id <= 100`,
    );
  }
  const sum =
    "SELECT sum((SELECT length(body) FROM t WHERE up = g)) FROM generate_series(1, 150) g";
  expect(showResult(await runText(session, sum))).toContain(
    String(150 * 500 + 9 + 2 * 90 + 3 + 9 + 2 * 41),
  );
  expect(showResult(await runText(session, `EXPLAIN ANALYZE ${sum}`))).toContain(
    `Removed by Filter: ${150 * 1_499}`,
  );
});

test.each([
  ["(author)", "author = g", "", true],
  ["(author)", "author = g::bigint AND id % 2 = 0", "ORDER BY author DESC, id DESC LIMIT 2", true],
  ["(kind, author)", "kind = 'k1' AND author = g", "", true],
  ["(author, day)", "author = g", "ORDER BY day DESC", true],
  ["(author, kind)", "author = g", "ORDER BY kind LIMIT 2", false],
  ["(author) WHERE id > 9", "author = g AND id > 9", "", false],
])(
  "thousands of searches of %s for %s %s give way to a hash table: %s",
  async (index, tie, order, isKept) => {
    const found = (table: string) =>
      `SELECT md5(string_agg(ARRAY(SELECT (id, day) FROM ${table} WHERE ${tie} ${order})::text, '')) FROM (
        SELECT g::int FROM generate_series(1, 2600) g OFFSET 0) s`;
    // Without statistics, the twin is always searched.
    for (const table of ["notes", "twin"]) {
      await query(`DROP TABLE IF EXISTS ${table};
        CREATE TABLE ${table} (id int PRIMARY KEY, author int, kind text, day int);
        INSERT INTO ${table} SELECT g, nullif(g * 7 % 900 + 1800, 2500), 'k' || g % 2, g % 11 FROM generate_series(1, 3000) g;
        CREATE INDEX ON ${table} ${index}`);
    }
    await query("ANALYZE notes");
    const searches = vi.spyOn(ScanOperator.prototype, "runShort");
    const rows = await query(found("notes"));
    expect(searches.mock.calls.length < 2_100).toBe(isKept);
    searches.mockRestore();
    expect(rows).toMatch(/^[0-9a-f]{32}$/m);
    expect(rows).toBe(await query(found("twin")));
  },
);
