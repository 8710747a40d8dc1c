import { serialize } from "pg-protocol";
import { beforeAll, expect, test } from "vitest";
import { exchange, serveEngine } from "#testing/served-engine.ts";
import type { WireClient } from "#testing/wire-client.ts";

/** Each column takes these values in turn, and null. */
const values: Readonly<Record<string, readonly string[]>> = {
  text: [
    ...["", "plain", "é", "a,b", 'a"b', "a\\b", "\\.", "\\N", "a\tb\r\n", "nil", "1-2"].map(
      (text) => `'${text}'`,
    ),
    ...[63, 64, 65, 200, 16_000, 40_000].map((length) => `repeat('é,', ${length} / 3)`),
  ],
  "varchar(5)": ["''", "'äb'"],
  "char(3)": ["''", "'ä'"],
  name: ["'näme'"],
  json: [`'{"a" :  1}'`, `'"é"'`],
  jsonb: [
    ...["null", "1.50", '"é\\n"', "[]", '{"b": [1, {"c": true}], "aa": "\\""}', "[1e-3000]"].map(
      (text) => `'${text}'`,
    ),
    `to_jsonb(repeat(chr(1), 2000))`,
    `to_jsonb(array_fill(7, ARRAY[3000]))`,
  ],
  uuid: ["'00000000-0000-0000-0000-000000000000'", "md5('x')::uuid"],
  numeric: [
    ..."0 0.00 -0.05 9 10 -100.10 0.000001 2251799813685247 -2251799813685248 4503599627370495".split(
      " ",
    ),
    ..."4503599627370497 1e15 1e16 1e40 1e400 1e-40 1e-41 1e-200 NaN Infinity -Infinity".split(" "),
  ].map((text) => `'${text}'`),
  "numeric(65, 30)": ["0", "-1.5", "1e15", "123456789.000000001", "1e-30", "1 / 3.0"],
  ...Object.fromEntries(
    ["timestamp", "timestamptz"].map((type) => [
      type,
      [
        ...["2000-01-01", "1999-12-31 23:59:59.999999", "2026-07-01 12:00:00.12", "1880-01-01"],
        ...["1857-01-01", "2142-09-18", "0044-03-15 BC", "200000-01-01", "infinity", "-infinity"],
      ].map((text) => `'${text}'`),
    ]),
  ),
  int: ["0", "70000", "-2147483648"],
  bigint: ["-1", "2147483648"],
  float8: ["0.5"],
  bytea: ["'\\x00ff'"],
  "text[]": ["'{a,é}'"],
};
const types = Object.keys(values);
const columnOf = (type: string): string => `c${types.indexOf(type)}`;

let client: WireClient;

async function run(text: string): Promise<void> {
  expect((await exchange(client, serialize.query(text))).join()).not.toContain("error");
}

beforeAll(async () => {
  client = await (await serveEngine()).connect();
  const definitions = types.map((type) => `${columnOf(type)} ${type}`);
  await run(`CREATE TABLE t (id int PRIMARY KEY, gone text DEFAULT 'x', ${definitions.join()})`);
  for (let id = 0; id < 44; id++) {
    const row = Object.values(values).map((some) => some[id % (some.length + 1)] ?? "NULL");
    await run(`INSERT INTO t VALUES (${id}, DEFAULT, ${row.join()})`);
  }
  await run(`ALTER TABLE t DROP gone, ADD later text DEFAULT 'old', ADD price numeric DEFAULT 1.5;
    UPDATE t SET later = 'new', price = NULL WHERE id % 3 = 0;
    CREATE INDEX ON t (${columnOf("int")});
    CREATE INDEX ON t (${columnOf("bigint")}) INCLUDE (${columnOf("uuid")}, later)`);
});

/** Rows of a WITH query are made of values. */
const decoded = (query: string): string => `WITH whole AS MATERIALIZED (${query}) TABLE whole`;

async function sentFor(text: string): Promise<unknown[]> {
  client.take();
  await client.send(serialize.query(text));
  return client.take().flatMap((message) => {
    if ("chunk" in message) return Buffer.from(message.chunk as Uint8Array).toString("latin1");
    if (message.name === "dataRow" && "fields" in message) return [message.fields];
    return "code" in message ? String(message.code) : [];
  });
}

const [text, number] = [columnOf("text"), columnOf("numeric")];
const queries = [
  "SELECT * FROM t",
  "SELECT * FROM t WHERE id > 3 ORDER BY id DESC LIMIT 30 OFFSET 2",
  `SELECT * FROM t WHERE ${columnOf("int")} = 70000`,
  `SELECT later, ${columnOf("uuid")} FROM t WHERE ${columnOf("bigint")} = -1`,
  `SELECT * FROM t WHERE id IN (1, 2, 30) AND ${text} <> 'plain'`,
  `SELECT ${text}, ${number}, id, ${text} AS again, length(later), later FROM t WHERE id > 0`,
  `SELECT ${text} FROM t WHERE id >= 0`,
];

test.each([
  "RESET ALL",
  "SET TimeZone = 'America/New_York'",
  "SET TimeZone = 'Africa/Monrovia'",
  "SET DateStyle = 'German'",
  "SET client_encoding = 'LATIN1'",
])("after %s, values that stay in their rows are sent like decoded ones", async (setting) => {
  await run(`RESET ALL; ${setting}`);
  for (const query of queries) {
    const sent = await sentFor(query);
    expect(sent.length).toBeGreaterThan(1);
    expect(sent).toEqual(await sentFor(decoded(query)));
  }
});

test.each([
  "FORMAT text",
  "DELIMITER '-', NULL 'nül'",
  "FORMAT csv",
  "FORMAT csv, DELIMITER ':', QUOTE '1', ESCAPE '\\', NULL 'nil'",
  "FORMAT csv, FORCE_QUOTE *",
  "FORMAT csv, ENCODING 'LATIN1'",
  "FORMAT binary",
])("and so they are by COPY with %s", async (options) => {
  await run("RESET ALL");
  const copy = (query: string) => sentFor(`COPY (${query}) TO STDOUT (${options})`);
  for (const query of queries) {
    const sent = await copy(query);
    expect(sent.length).toBeGreaterThan(1);
    expect(sent).toEqual(await copy(decoded(query)));
  }
});
