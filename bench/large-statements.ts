import type pg from "pg";

/** A statement that is as large, or as deep, as clients may send it. */
export interface LargeStatement {
  readonly name: string;
  readonly run: (client: pg.Client) => Promise<unknown>;
}

const list = (count: number, item: (at: number) => string, separator = ","): string =>
  Array.from({ length: count }, (_, at) => item(at)).join(separator);

function text(name: string, make: () => string): LargeStatement {
  return { name, run: (client) => client.query(make()) };
}

function withValues(
  name: string,
  make: () => { readonly text: string; readonly values: unknown[] },
): LargeStatement {
  return { name, run: (client) => client.query(make()) };
}

const parametersMax = 65_535;

/** An object of so many bytes. */
function largeJson(bytes: number): string {
  return JSON.stringify({
    rows: Array.from({ length: bytes / 64 }, (_, at) => ({
      at,
      name: `row ${at}`,
      tags: ["a", "b", at],
    })),
  });
}

/** Takes some milliseconds for each row of `points`. */
const costly = (value: string): string => `md5(repeat(${value}, 100000))`;

/** Some 15 MB for the first row of `points`. */
const longBody = "repeat(body || ' ', 2200000)";
/** These differ only at their ends. */
const longKey = "repeat('x', 200000) || g * 7919 % 1009";

/** Statements in a transaction that is rolled back. */
function undone(name: string, make: () => string): LargeStatement {
  return text(name, () => `BEGIN; ${make()}; ROLLBACK`);
}

/** Over the tables of `setUp`; each leaves them as they were. */
export const largeStatements: readonly LargeStatement[] = [
  text(
    "IN of 1,000,000 numbers",
    () => `SELECT count(*) FROM points WHERE id IN (${list(1_000_000, String)})`,
  ),
  text(
    "IN of 200,000 strings",
    () => `SELECT count(*) FROM points WHERE body IN (${list(200_000, (at) => `'body ${at}'`)})`,
  ),
  withValues("IN of 65,535 parameters", () => ({
    text: `SELECT count(*) FROM points WHERE id IN (${list(parametersMax, (at) => `$${at + 1}`)})`,
    values: Array.from({ length: parametersMax }, (_, at) => at),
  })),
  withValues("IN of 65,535 parameters of a wider type", () => ({
    text: `SELECT count(*) FROM points WHERE id IN (${list(parametersMax, (at) => `$${at + 1}::bigint`)})`,
    values: Array.from({ length: parametersMax }, (_, at) => at),
  })),
  withValues("= ANY of 1,000,000 texts, without an index", () => ({
    text: "SELECT count(*) FROM points WHERE body = ANY ($1)",
    values: [`{${list(1_000_000, String)}}`],
  })),
  withValues("&& with 1,000,000 texts, beside a GIN index", () => ({
    text: "SELECT count(*) FROM tagged WHERE tags && $1",
    values: [`{${list(1_000_000, String)}}`],
  })),
  withValues("a jsonb without 1,000,000 keys", () => ({
    text: "SELECT jsonb_build_object(id, 1) - $1::text[] FROM points WHERE id < 10",
    values: [`{${list(1_000_000, String)}}`],
  })),
  withValues("a jsonb with 100,000 keys, changed", () => ({
    text: `SELECT (jsonb_set($1::jsonb, '{7}', '0') || '{"a": 1}') #- '{8}' ? '7'`,
    values: [`{${list(100_000, (at) => `"${at}": ${at}`)}}`],
  })),
  withValues("= ANY of 1,000,000 numbers", () => ({
    text: "SELECT count(*) FROM points WHERE id = ANY ($1::int[])",
    values: [`{${list(1_000_000, String)}}`],
  })),
  text(
    "= ANY of a literal of 7 MB",
    () => `SELECT count(*) FROM points WHERE id = ANY ('{${list(1_000_000, String)}}'::int[])`,
  ),
  text(
    "OR of 5,000 comparisons",
    () => `SELECT count(*) FROM points WHERE ${list(5_000, (at) => `id = ${at}`, " OR ")}`,
  ),
  text(
    "OR of 20,000 comparisons",
    () => `SELECT count(*) FROM points WHERE ${list(20_000, (at) => `id = ${at}`, " OR ")}`,
  ),
  text(
    "OR of 10,000 pairs",
    () =>
      `SELECT count(*) FROM points WHERE ${list(10_000, (at) => `(id = ${at} AND body = 'b${at}')`, " OR ")}`,
  ),
  text(
    "IN of 10,000 pairs",
    () =>
      `SELECT count(*) FROM points WHERE (id, body) IN (${list(10_000, (at) => `(${at}, 'b${at}')`)})`,
  ),
  text(
    "NOT IN of 5,000 pairs",
    () =>
      `SELECT count(*) FROM points WHERE (id, body) NOT IN (${list(5_000, (at) => `(${at}, 'b${at}')`)})`,
  ),
  text(
    "OR of 1,000 alternatives over a join of five",
    () =>
      `SELECT count(*) FROM points a ${list(4, (at) => `JOIN points p${at} USING (id)`, " ")}
      WHERE ${list(1_000, (at) => `(a.id = ${at} AND ${list(4, (other) => `p${other}.body = 'b${at}'`, " AND ")})`, " OR ")}`,
  ),
  text(
    "UPDATE FROM VALUES of 50,000 rows",
    () =>
      `UPDATE filled SET body = v.body FROM (VALUES ${list(50_000, (at) => `(${at}, 'body ${at}')`)}) v (id, body) WHERE filled.id = v.id`,
  ),
  withValues("json_to_recordset of 3 MB", () => ({
    text: "SELECT count(*) FROM json_to_recordset($1) r (id int, body text)",
    values: [`[${list(100_000, (at) => `{"id":${at},"body":"b${at}"}`)}]`],
  })),
  text(
    "CASE of 10,000 branches",
    () =>
      `SELECT max(CASE ${list(10_000, (at) => `WHEN id = ${-at} THEN 'b${at}'`, " ")} END) FROM points`,
  ),
  text("UNION ALL of 1,000 queries", () =>
    list(1_000, (at) => `SELECT id, body FROM points WHERE id = ${at}`, " UNION ALL "),
  ),
  text("5,000 additions, one in the other", () => `SELECT ${list(5_000, () => "1", "+")}`),
  {
    name: "10,000 of them, too many, 32 times",
    async run(client) {
      for (let time = 0; time < 32; time++) {
        await client.query(`SELECT ${list(10_000, () => "1", "+")}`).catch(() => undefined);
      }
    },
  },
  text(
    "1,600 columns of expressions",
    () =>
      `SELECT ${list(1_600, (at) => `id * ${at} + length(body) AS c${at}`)} FROM points LIMIT 100`,
  ),
  text(
    "VALUES of 50,000 rows",
    () => `INSERT INTO filled VALUES ${list(50_000, (at) => `(${at}, 'body ${at}', NULL)`)}`,
  ),
  text(
    "VALUES of 20,000 rows with functions",
    () => `INSERT INTO filled VALUES ${list(20_000, (at) => `(${at}, lower('B${at}'), now())`)}`,
  ),
  withValues("VALUES of 65,535 parameters", () => ({
    text: `INSERT INTO filled VALUES ${list(parametersMax / 3, (at) => `($${at * 3 + 1}, $${at * 3 + 2}, $${at * 3 + 3})`)}`,
    values: Array.from({ length: parametersMax }, (_, at) =>
      at % 3 === 0 ? at : at % 3 === 1 ? `body ${at}` : null,
    ),
  })),
  text(
    "a string of 15 MB",
    () => `INSERT INTO filled VALUES (1, '${"x".repeat(15_000_000)}', NULL)`,
  ),
  text("3,000,000 comments", () => `SELECT ${"/**/--\n".repeat(1_500_000)} 1`),
  text(
    "VALUES of 200 arrays with 1,536 numbers",
    () =>
      `SELECT count(*) FROM (VALUES ${list(200, () => `(ARRAY[${list(1_536, (at) => `0.${at}`)}])`)}) v`,
  ),
  text("jsonb of 8 MB", () => `INSERT INTO documents VALUES (1, '${largeJson(8_000_000)}')`),
  withValues("jsonb of 8 MB as a parameter", () => ({
    text: "INSERT INTO documents VALUES (2, $1)",
    values: [largeJson(8_000_000)],
  })),
  text("a stored jsonb of 3 MB, by its key", () => "SELECT body FROM kept_documents WHERE id = 1"),
  text(
    "calls on the same",
    () => `SELECT jsonb_array_length(body), body -> -1, jsonb_set(body, '{0,at}', '7') #> '{0}' FROM kept_documents;
      SELECT count(*) FROM kept_documents, jsonb_array_elements(body)`,
  ),
  text(
    "searches in the same, by @> and by a path",
    () => `SELECT body @> '[{"at": -1}]', body @? '$[0 to 49999] ? (@.at < 0)' FROM kept_documents`,
  ),
  text(
    "a join on the same",
    () => "SELECT count(*) FROM kept_documents a JOIN kept_documents b USING (body)",
  ),
  text(
    "an array of 100,000 rows, as JSON and as text",
    () => `SELECT length(array_to_json(array_agg(r))::text), length(array_agg(r)::text)
      FROM (SELECT g, 'row ' || g, now() FROM generate_series(1, 100000) g) r`,
  ),
  text(
    "aggregates of aggregates of 60,000 rows, as JSON",
    () => `SELECT length(jsonb_agg(k)::text) FROM (
      SELECT g % 2, json_agg(r) AS texts, jsonb_agg(r) AS documents
      FROM (SELECT g, 'row ' || g AS name FROM generate_series(1, 60000) g) r GROUP BY 1) k`,
  ),
  text(
    "unnest of 1,000,000 numbers, and the items of a stored jsonb as texts",
    () => `SELECT count(*) FROM unnest(array_fill(1, '{1000000}'));
      SELECT count(*) FROM kept_documents, jsonb_array_elements_text(body)`,
  ),
  undone(
    "a stored array of 500,000 texts: read, changed and copied",
    () => `SELECT cardinality(list), list[7] FROM kept_arrays WHERE id = 1;
      UPDATE kept_arrays SET id = 2; UPDATE kept_arrays SET list[7] = ''`,
  ),
  text("the same in a binary COPY TO", () => "COPY kept_arrays TO STDOUT BINARY"),
  text("a stored jsonb in COPY TO", () => "COPY kept_documents TO STDOUT"),
  {
    name: "COPY of 200 rows of 100 kB",
    run: (client) =>
      copyIn(
        client,
        "COPY filled FROM STDIN",
        list(200, (at) => `${at}\t${"y".repeat(100_000)}\t\\N\n`, ""),
      ),
  },
  {
    name: "COPY of a jsonb of 8 MB, as CSV",
    run: (client) =>
      copyIn(
        client,
        "COPY documents FROM STDIN CSV",
        `1,"${largeJson(8_000_000).replaceAll('"', '""')}"\n`,
      ),
  },
  text(
    "patterns that backtrack",
    () =>
      String.raw`SELECT count(*) FROM points WHERE repeat('a', 60) || body || 'é' ~ '^(\w+ ?)*@'`,
  ),
  text("NULLIF in NULLIF, 200 times", () => {
    return `SELECT max(${"nullif(".repeat(200)}id${list(200, (at) => `, ${at})`, "")}) FROM points`;
  }),
  text(
    "200 rows that each hash 5 MB",
    () => "SELECT max(md5(repeat('x', 5000000 + g))) FROM generate_series(1, 200) g",
  ),
  text("costly rows in a filter", () => `SELECT count(*) FROM points WHERE ${costly("body")} = ''`),
  text("costly rows in an aggregate", () => `SELECT max(${costly("body")}) FROM points`),
  text(
    "costly rows in a join",
    () =>
      `SELECT count(*) FROM points a JOIN points b ON a.body = b.body AND ${costly("greatest(a.body, b.body)")} = ''`,
  ),
  text(
    "costly rows in an UPDATE",
    () =>
      `INSERT INTO filled SELECT id, body FROM points; UPDATE filled SET body = ${costly("body")}`,
  ),
  undone(
    "costly rows in a CHECK and an index",
    () => `CREATE TABLE checked (body text CHECK (${costly("body")} <> ''));
      INSERT INTO checked SELECT body FROM points; CREATE INDEX ON checked (${costly("body")})`,
  ),
  text(
    "the first row behind 40,000 that the block has deleted",
    () => `INSERT INTO filled SELECT generate_series(1, 40000); COMMIT;
      BEGIN; DELETE FROM filled; SELECT id FROM filled LIMIT 1; ROLLBACK`,
  ),
  text("500 costly constants", () => `VALUES ${list(500, (at) => `(${costly(`'body ${at}'`)})`)}`),
  text(
    "calls on a text of 15 MB",
    () =>
      "SELECT md5(initcap(translate(repeat(body || ' ', 2200000), 'o', 'a'))) FROM points WHERE id < 1",
  ),
  text(
    "on a thread: a pattern in a text of 15 MB",
    () => `SELECT count(*) FROM points WHERE id < 1 AND ${longBody} ~ '(o|y)+ x'`,
  ),
  text(
    "on a thread: the same on constants",
    () => "SELECT length(regexp_replace(repeat('body 0 ', 2200000), '[od]', 'x', 'g'))",
  ),
  text(
    "on a thread: string_to_array of 15 MB",
    () => `SELECT max(cardinality(string_to_array(${longBody}, ' '))) FROM points WHERE id < 1`,
  ),
  text(
    "on a thread: a call with 20,000 arguments",
    () => `SELECT coalesce(${list(20_000, (at) => `id + ${at}`)}) FROM points WHERE id < 1`,
  ),
  text("on a thread: a domain that makes 15 MB of a field", () => "SELECT '(body)'::wrapped"),
  text(
    "on a thread: the same in records of JSON",
    () =>
      `SELECT * FROM json_populate_recordset(NULL::wrapped, '[{"body": "a"}, {"body": "body"}]')`,
  ),
  text(
    "a hash join on a text of 15 MB",
    () =>
      `SELECT count(*) FROM points p JOIN pg_class c ON c.relname = regexp_replace(${longBody}, '(o|y)+ x', '') WHERE id < 2`,
  ),
  text(
    "GROUP BY 1,000 texts of 200 kB",
    () => `SELECT count(*) FROM generate_series(1, 1000) g GROUP BY ${longKey}`,
  ),
  text("ORDER BY the same", () => `SELECT g FROM generate_series(1, 1000) g ORDER BY ${longKey}`),
  text(
    "GROUP BY over a join of 10,000,000 pairs",
    () => `SELECT a.body, percentile_cont(0.5) WITHIN GROUP (ORDER BY b.id * c.id)
      FROM points a JOIN points b ON a.id % 10 = b.id % 10 JOIN points c ON b.id / 100 = c.id / 100 GROUP BY 1`,
  ),
  text("1,024 tables behind nested views", () => "SELECT count(*) FROM doubled_10"),
  text(
    "EXPLAIN of 10,000 comparisons",
    () => `EXPLAIN SELECT count(*) FROM points WHERE ${list(10_000, (at) => `id = ${at}`, " OR ")}`,
  ),
  text(
    "3,000 subqueries",
    () => `SELECT ARRAY[${list(3_000, (at) => `(SELECT body FROM points WHERE id = ${at})`)}]`,
  ),
  text(
    "3,000 WITH queries",
    () =>
      `WITH ${list(3_000, (at) => `q${at} AS (SELECT body FROM points WHERE id = ${at})`)} ${list(3_000, (at) => `TABLE q${at}`, " UNION ALL ")}`,
  ),
  undone(
    "1,500 new columns",
    () => `ALTER TABLE filled ${list(1_500, (at) => `ADD c${at} int DEFAULT 1`)}`,
  ),
  undone(
    "1,500 columns of another type",
    () => `CREATE TABLE wide (${list(1_500, (at) => `c${at} int`)});
      ALTER TABLE wide ${list(1_500, (at) => `ALTER c${at} TYPE bigint`)}`,
  ),
  undone(
    "a table with 500 indexes and 500 checks, and rows for it",
    () => `CREATE TABLE wide (${list(500, (at) => `c${at} int UNIQUE CHECK (c${at} > 0)`)});
      INSERT INTO wide SELECT ${list(500, () => "g")} FROM generate_series(1, 100) g`,
  ),
  undone(
    "50,000 deferred keys",
    () => `CREATE TABLE ranked (rank int UNIQUE INITIALLY DEFERRED);
      INSERT INTO ranked SELECT generate_series(1, 50000); SET CONSTRAINTS ALL IMMEDIATE`,
  ),
  text(
    "90,000 row locks, their list and their COMMIT",
    () => `BEGIN ISOLATION LEVEL READ COMMITTED; SELECT count(*) FROM (SELECT FROM locked FOR UPDATE) l;
      SELECT count(*) FROM pg_locks; INSERT INTO filled (id) VALUES (1); COMMIT`,
  ),
  text(
    "90,000 rows that each refer to another parent",
    () => `CREATE TABLE referring (parent int REFERENCES locked); INSERT INTO referring SELECT id FROM locked;
      COMMIT; UPDATE referring SET parent = 90001 - parent; COMMIT; DROP TABLE referring`,
  ),
  text("5,000 statements in one text", () => list(5_000, (at) => `SELECT ${at}`, ";")),
];

export const setUp = `
CREATE TABLE filled (id int, body text, at timestamptz);
CREATE TABLE tagged (id int PRIMARY KEY, tags text[]);
CREATE INDEX ON tagged USING gin (tags);
INSERT INTO tagged SELECT g, ARRAY[g::text] FROM generate_series(1, 1000) g;
CREATE TABLE documents (id int, body jsonb);
CREATE TABLE kept_documents (id int PRIMARY KEY, body jsonb);
INSERT INTO kept_documents SELECT 1, jsonb_agg(jsonb_build_object('at', g, 'name', 'row ' || g)) FROM generate_series(1, 100000) g;
CREATE TABLE kept_arrays (id int PRIMARY KEY, list text[]);
INSERT INTO kept_arrays SELECT 1, array_agg(g::text) FROM generate_series(1, 500000) g;
CREATE TABLE points (id int PRIMARY KEY, body text NOT NULL);
INSERT INTO points SELECT g, 'body ' || g FROM generate_series(0, 999) g;
CREATE TABLE locked (id int PRIMARY KEY);
INSERT INTO locked SELECT generate_series(1, 90000);
CREATE DOMAIN swelling AS text CHECK (repeat(VALUE || ' ', 3000000) !~ '(o|y)+ x');
CREATE TYPE wrapped AS (body swelling);
CREATE VIEW doubled_0 AS SELECT id, body FROM filled;
${list(10, (at) => `CREATE VIEW doubled_${at + 1} AS TABLE doubled_${at} UNION ALL SELECT id + 1, body FROM doubled_${at};`, "\n")}
`;

export const tidyUp = "TRUNCATE filled, documents";

interface CopyConnection {
  query(text: string): void;
  sendCopyFromChunk(chunk: Buffer): void;
  endCopyFrom(): void;
}

/** COPY … FROM STDIN; pg leaves its protocol to whoever submits such a query. */
function copyIn(client: pg.Client, command: string, rows: string): Promise<void> {
  return new Promise((resolve, reject) => {
    client.query({
      submit(connection: CopyConnection) {
        connection.query(command);
      },
      handleCopyInResponse(connection: CopyConnection) {
        connection.sendCopyFromChunk(Buffer.from(rows));
        connection.endCopyFrom();
      },
      // pg tells a query that failed of nothing more.
      handleError: reject,
      handleCommandComplete() {},
      handleReadyForQuery() {
        resolve();
      },
    } as unknown as pg.Submittable);
  });
}
