import { beforeAll, expect, test } from "vitest";
import { runText, showResult, SqlClient } from "#testing/sql-client.ts";

let query: (text: string) => Promise<string>;

/** Tenant 1 has half of the events. `plain` has the same rows, and no index. */
beforeAll(async () => {
  const session = await (await SqlClient.inMemory()).connect();
  query = async (text) => showResult(await runText(session, text));
  const made = await query(`
    CREATE TABLE tenants (id int PRIMARY KEY, slug text UNIQUE);
    CREATE TABLE events (id int PRIMARY KEY, tenant int, at int, cents int, state text, code text);
    CREATE INDEX ON events (tenant, at);
    CREATE INDEX ON events (at);
    CREATE INDEX ON events (cents) WHERE state = 'open';
    CREATE INDEX ON events ((code::int)) WHERE state IN ('open', 'paid');
    INSERT INTO tenants SELECT g, 't' || g FROM generate_series(1, 300) g;
    INSERT INTO events
      SELECT g, CASE WHEN g % 2 = 0 THEN 1 ELSE 2 + g % 290 END, nullif(6000 - g, 17), g % 100,
        CASE WHEN g % 5 = 0 THEN 'void' ELSE 'open' END, CASE WHEN g % 5 = 0 THEN 'none' ELSE g::text END
      FROM generate_series(1, 6000) g;
    CREATE TABLE plain AS TABLE events;
    SELECT set_config('app.tenant', '1', false)`);
  expect(made + (await query("ANALYZE"))).not.toContain("ERROR");
});

/** Checks the rows against those of the table without indexes. */
async function wholeScans(text: string): Promise<number> {
  const rows = await query(text);
  expect(rows).not.toContain("ERROR");
  expect(rows).toBe(await query(text.replaceAll("events", "plain")));
  const plan = await query(`EXPLAIN ANALYZE ${text}`);
  expect(plan).toMatch(/Index Scan (Backward )?using events_/);
  return Number(/Whole Table Scans: (\d+)/.exec(plan)?.[1] ?? 0);
}

const sums = "SELECT count(*), sum(cents), max(code) FROM events e";
const tenant = (id: number) => `(SELECT id FROM tenants WHERE slug = 't${id}')`;

test.each([
  `${sums} WHERE at > ${tenant(9)}`,
  `${sums} WHERE at > ${tenant(9)} AND at <= 5000 AND cents <> 3`,
  `${sums} WHERE tenant = ${tenant(1)}`,
  `${sums} WHERE tenant = current_setting('app.tenant')::int AND at >= 100`,
  `${sums} WHERE state = 'open' AND cents > ${tenant(9)}`,
  `${sums} WHERE at > ${tenant(9)} AND 6000 / at > 1`,
  `${sums} JOIN tenants t ON t.id = tenant WHERE slug = 't1'`,
  `${sums} JOIN tenants t ON t.id = tenant AND at > t.id * 50 WHERE slug = 't1'`,
  `${sums} JOIN tenants t ON at BETWEEN t.id AND t.id + 4000 WHERE slug = 't7'`,
  `SELECT id, (SELECT sum(cents) FROM events WHERE tenant = t.id) FROM tenants t WHERE id < 6 ORDER BY 1`,
  `SELECT id FROM events WHERE tenant = ${tenant(1)} ORDER BY cents, id LIMIT 5`,
])("a run that finds many keys reads the whole table: %s", async (text) => {
  expect(await wholeScans(text)).toBe(1);
});

test.each([
  ["few keys", `${sums} WHERE at > 4500 + ${tenant(9)}`],
  ["a rare value", `${sums} WHERE tenant = ${tenant(9)}`],
  [
    "a subquery that reads an outer row",
    `SELECT (SELECT max(code) FROM events WHERE at > (SELECT max(id) FROM tenants WHERE id < t.id)) FROM tenants t WHERE id = 9`,
  ],
  ["a bound that is null", `${sums} WHERE at > ${tenant(999)}`],
  ["the order of the index", `SELECT code FROM events WHERE at > ${tenant(9)} ORDER BY at`],
  [
    "that order, for an aggregate",
    `SELECT md5(string_agg(code, '')) FROM (SELECT code FROM events WHERE at > ${tenant(9)} ORDER BY at DESC) x`,
  ],
  [
    "that order, through a join",
    `SELECT code, slug FROM events e LEFT JOIN tenants t ON t.id = tenant WHERE at > ${tenant(9)} ORDER BY at`,
  ],
  [
    "a limit",
    `SELECT count(code) FROM (SELECT code FROM events WHERE at > ${tenant(9)} LIMIT 9) x`,
  ],
  [
    "locks",
    `SELECT count(code) FROM (SELECT code FROM events WHERE at > ${tenant(9)} FOR SHARE) x`,
  ],
  [
    "an expression that fails for other rows",
    `${sums} WHERE state = 'open' AND code::int > ${tenant(9)}`,
  ],
])("the index stays for %s", async (_name, text) => {
  expect(await wholeScans(text)).toBe(0);
});

test("EXPLAIN tells of it in JSON, too", async () => {
  const plan = await query(`EXPLAIN (ANALYZE, FORMAT JSON) ${sums} WHERE at > ${tenant(9)}`);
  expect(plan).toContain('"Whole Table Scans": 1');
});

test("the subquery of a bound runs once", async () => {
  const plan = await query(`EXPLAIN ANALYZE ${sums} WHERE at > ${tenant(9)}`);
  expect(plan).toContain("Whole Table Scans: 1");
  expect(plan).toMatch(/using tenants_slug_key .* loops=1\)/);
  await query(`CREATE SEQUENCE bounds; ${sums} WHERE at > (SELECT nextval('bounds')::int)`);
  expect(await query("SELECT currval('bounds') AS n")).toBe(await query("SELECT 1 AS n"));
});

test("the keys and the rows that count are those of the transaction", async () => {
  await query(`BEGIN;
    UPDATE events SET tenant = 9 WHERE tenant = 1 AND id > 1000;
    UPDATE plain SET tenant = 9 WHERE tenant = 1 AND id > 1000`);
  const counts = [1, 9].map((id) => `${sums} WHERE tenant = ${tenant(id)}`);
  expect([await wholeScans(counts[0] ?? ""), await wholeScans(counts[1] ?? "")]).toEqual([0, 1]);
  await query("ROLLBACK");
});
