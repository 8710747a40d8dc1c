import { expect, test } from "vitest";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { runText, showResult, SqlClient } from "#testing/sql-client.ts";

/** MemoryKv shortens answers at 2 kB, which is one to four of these rows. */
async function answerWith(text: string, way: "indexes" | "scans") {
  const session = await (await SqlClient.open(new MemoryKv(), simRuntime(1))).connect();
  const indexes = `ALTER TABLE t ADD PRIMARY KEY (id), ADD UNIQUE (code); CREATE INDEX ON t (kind); CREATE INDEX ON t USING gin (tags);`;
  const made = await runText(
    session,
    `CREATE TABLE kinds (kind int PRIMARY KEY);
     CREATE TABLE t (id int, code int, kind int REFERENCES kinds ON DELETE CASCADE, tags int[], filler text);
     ${way === "indexes" ? indexes : ""}
     INSERT INTO kinds SELECT generate_series(0, 19);
     INSERT INTO t SELECT g, 1000 - g, g % 20, ARRAY[g % 7], repeat('x', g % 4 * 700)
     FROM generate_series(1, 600) g WHERE g % 9 <> 0`,
  );
  expect(made.error).toBeUndefined();
  const result = await runText(session, text);
  expect(result.error).toBeUndefined();
  return showResult(result);
}

const lateral = (condition: string) =>
  `SELECT g, id, kind FROM generate_series(1, 90) g LEFT JOIN LATERAL (SELECT * FROM t WHERE ${condition}) t ON true ORDER BY 1, 2`;

test.each([
  "SELECT id, code FROM t WHERE id IN (1, 2, 3, 9, 7, 11, 18, 19, 23, 27) ORDER BY id DESC",
  "SELECT id, kind FROM t WHERE code IN (999, 998, 997, 991, 993, 989, 982, 981) ORDER BY id",
  "SELECT id, code FROM t WHERE id = ANY (ARRAY(SELECT generate_series(1, 90000, 67))) ORDER BY id",
  "SELECT id, code FROM t WHERE kind = 3 ORDER BY id",
  "SELECT id, code FROM t WHERE kind IN (1, 2, 3, 7) AND code % 3 = 0 ORDER BY id",
  "SELECT id, kind FROM t ORDER BY code OFFSET 7 LIMIT 200",
  "SELECT id, code FROM t WHERE tags @> '{3}' ORDER BY id",
  lateral("id = g % 40"),
  lateral("code = 1000 - g AND kind <> 3"),
  lateral("id IN (g, g + 1, g + 2, g + 4, g + 8, 3)"),
  "DELETE FROM kinds WHERE kind IN (2, 3); SELECT id FROM t ORDER BY id",
  "UPDATE t SET kind = kind + 1 WHERE kind IN (2, 3); SELECT id, kind FROM t ORDER BY id",
])(
  "long rows that are read by key, a few at a time, are those of a plain scan: %s",
  async (text) => {
    expect(await answerWith(text, "indexes")).toBe(await answerWith(text, "scans"));
  },
);
