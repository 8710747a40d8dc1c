import { expect, test } from "vitest";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import {
  CollectingSink,
  runDescribedText,
  runText,
  showResult,
  SqlClient,
} from "#testing/sql-client.ts";
import type { Session } from "./protocol.ts";

/* A node plans with the last catalog that it has seen. The first statement after a change must not be judged by that one. */

const schema = `
  CREATE DOMAIN positive AS int CONSTRAINT above CHECK (VALUE > 0);
  CREATE TABLE t (
    id int PRIMARY KEY, name varchar(3) NOT NULL DEFAULT 'a', n int CONSTRAINT small CHECK (n < 10), p positive, r real
  );
  CREATE VIEW few AS SELECT p FROM t WHERE p < 10 WITH CHECK OPTION;
  CREATE TABLE u (id int PRIMARY KEY, n int CONSTRAINT once UNIQUE);
  ALTER TABLE t ALTER id SET DEFAULT 9;
  INSERT INTO t VALUES (1)`;

/** A change, and a statement that fails without it. */
const cases = [
  ["ALTER TABLE t ALTER id TYPE bigint", "INSERT INTO t VALUES (8589934592)"],
  ["ALTER TABLE t ALTER name TYPE text", "INSERT INTO t VALUES (2, 'longer') RETURNING id"],
  ["ALTER TABLE t ALTER name TYPE text", "UPDATE t SET name = 'longer' WHERE id = 1"],
  ["ALTER TABLE t ALTER name DROP NOT NULL", "INSERT INTO t VALUES (2, NULL)"],
  ["ALTER TABLE t ALTER name DROP NOT NULL", "INSERT INTO t VALUES (2, 'b'), (3, NULL)"],
  ["ALTER TABLE t DROP CONSTRAINT small", "INSERT INTO t (id, n) VALUES (2, 10)"],
  [
    "ALTER TABLE t DROP CONSTRAINT small",
    "INSERT INTO t (id, n) SELECT g, g FROM generate_series(2, 20) g",
  ],
  ["ALTER TABLE u DROP CONSTRAINT once", "INSERT INTO u VALUES (1, 1), (2, 1)"],
  ["ALTER TABLE u ALTER id SET DEFAULT 1", "INSERT INTO u (n) VALUES (1)"],
  ["ALTER DOMAIN positive DROP CONSTRAINT above", "INSERT INTO t (id, p) VALUES (2, 0)"],
  ["ALTER DOMAIN positive DROP CONSTRAINT above", "SELECT 0::positive"],
  ["ALTER DOMAIN positive DROP CONSTRAINT above", "SELECT n FROM t WHERE id = 0::positive"],
  ["ALTER VIEW few RESET (check_option)", "INSERT INTO few VALUES (10)"],
] as const;

async function twoNodes(): Promise<readonly [Session, Session]> {
  const kv = new MemoryKv();
  const runtime = simRuntime(1);
  const first = await (await SqlClient.open(kv, runtime, 1)).connect();
  expect((await runText(first, schema)).error).toBeUndefined();
  return [first, await (await SqlClient.open(kv, runtime, 2)).connect()];
}

const inBlock: typeof runText = async (session, text) => {
  await runText(session, "BEGIN");
  const result = await runText(session, text);
  await runText(session, "COMMIT");
  return result;
};

test.each(cases)("right after %s, every node accepts %s", async (change, text) => {
  for (const run of [runText, runDescribedText, inBlock]) {
    for (const node of [0, 1] as const) {
      const sessions = await twoNodes();
      expect((await run(sessions[node], text)).error?.code).toMatch(/^(22|23|44)/);
      expect((await runText(sessions[0], change)).error).toBeUndefined();
      expect((await run(sessions[node], text)).error, run.name).toBeUndefined();
    }
  }
});

test.each([
  ["id", "bigint", "8589934592"],
  ["id", "text", "007"],
  ["r", "float8", "0.123456789012"],
])("a parameter for %s has its new type, %s", async (column, type, value) => {
  for (const begin of ["", "BEGIN", "BEGIN ISOLATION LEVEL READ COMMITTED"]) {
    const [first, second] = await twoNodes();
    await runText(first, `ALTER TABLE t ALTER ${column} TYPE ${type}`);
    await runText(second, begin);
    await second.parse("", `UPDATE t SET ${column} = $1`, []);
    const parameters = [Buffer.from(value)];
    await second.bind({ portal: "", statement: "", parameterFormats: [], parameters });
    await second.execute("", 0, new CollectingSink(second), true);
    await second.sync();
    expect(showResult(await runText(second, `SELECT ${column} FROM t`))).toContain(`\n${value}\n`);
  }
});

test("a prepared query is not refused for columns that its table has had in between", async () => {
  const [first, second] = await twoNodes();
  await runText(second, "PREPARE whole AS SELECT * FROM t");
  await runText(first, "ALTER TABLE t ADD extra int");
  expect((await runText(second, "EXECUTE whole")).error?.code).toBe("0A000");
  await runText(first, "ALTER TABLE t DROP extra");
  expect((await runText(second, "EXECUTE whole")).error).toBeUndefined();
});
