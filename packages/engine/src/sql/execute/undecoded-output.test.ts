import { expect, test, vi } from "vitest";
import { CollectingSink, SqlClient, runText } from "#testing/sql-client.ts";

/** For each slot of the first row: `p` for a place, `s` for the stored row, and `v` for a value or null. */
async function formsOf(query: string): Promise<string> {
  const session = await (await SqlClient.inMemory()).connect();
  const { error } = await runText(
    session,
    `CREATE TABLE t (id bigint PRIMARY KEY, note text, at timestamptz, more jsonb);
     CREATE INDEX ON t (at);
     INSERT INTO t VALUES (1, 'a', '2026-01-01', '1'), (2, 'b', NULL, to_jsonb(repeat('x', 5000))),
       (3, repeat('x', 40000), NULL, NULL)`,
  );
  expect(error).toBeUndefined();
  const sink = new CollectingSink(session);
  const sent = vi.spyOn(sink, "row");
  await session.simpleQuery(query, sink);
  const [[row] = [[]]] = sent.mock.calls;
  return row
    .map((datum) => (typeof datum === "number" ? "p" : datum instanceof Uint8Array ? "s" : "v"))
    .join("");
}

test.each([
  ["SELECT * FROM t", "vppps"],
  ["SELECT more, note FROM t ORDER BY id LIMIT 2", "pps"],
  ["SELECT note, more FROM t WHERE at = '2026-01-01'", "pps"],
  ["SELECT note, upper(note), at FROM t", "vvps"],
  ["SELECT note, at, (SELECT 'x' FROM t i WHERE i.note = t.note) FROM t", "vpvs"],
  ["SELECT note, at FROM t WHERE id > 0 AND note <> 'b'", "vps"],
  ["SELECT at::timestamp, note FROM t", "vps"],
])("%s leaves stored what only the client looks at", async (query, forms) => {
  expect(await formsOf(query)).toBe(forms);
});

test.each([
  ["a sort", "SELECT * FROM t ORDER BY note", "vvvv"],
  ["a lock", "SELECT * FROM t FOR UPDATE", "vvvv"],
  ["a cursor", "BEGIN; DECLARE c CURSOR FOR TABLE t; FETCH c", "vvvv"],
  ["a long document", "SELECT note, more FROM t WHERE id > 1", "vv"],
  ["a small part of a wide row", "SELECT note FROM t WHERE id > 1", "v"],
  ["a long row", "SELECT * FROM t WHERE id > 2", "vvvv"],
])("%s has values", async (_, query, forms) => {
  // A projection always has the slot of the stored row.
  expect(await formsOf(query)).toMatch(new RegExp(`^${forms}v?$`));
});
