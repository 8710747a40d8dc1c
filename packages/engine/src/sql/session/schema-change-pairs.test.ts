import { expect, test } from "vitest";
import { sampled } from "#testing/sampled.ts";
import { runText, showResult, SqlClient } from "#testing/sql-client.ts";

const schema = `CREATE SCHEMA s; CREATE SCHEMA x; CREATE EXTENSION pgcrypto SCHEMA x; CREATE SEQUENCE q;
  CREATE TYPE e AS ENUM ('a'); CREATE DOMAIN d AS int; CREATE DOMAIN dd AS d; CREATE TYPE c AS (a e, b int);
  CREATE TABLE t (id int PRIMARY KEY, n int, m int); CREATE TABLE u (id int); CREATE VIEW v AS SELECT n FROM t;
  INSERT INTO t VALUES (1); INSERT INTO u VALUES (1)`;

/** They make something that needs another object, or a name. */
const builders = [
  "CREATE TABLE s.a (id serial)",
  "CREATE TABLE a (id int DEFAULT nextval('q'))",
  "CREATE TABLE a (id bytea DEFAULT x.gen_random_bytes(2))",
  "CREATE TABLE a (id dd); INSERT INTO a VALUES (0)",
  "CREATE TABLE a (id c[])",
  "CREATE TABLE a (id text CHECK (id::e = 'a'))",
  "CREATE TABLE a (id u)",
  "CREATE VIEW a AS SELECT m FROM t",
  "CREATE MATERIALIZED VIEW a AS TABLE v",
  "CREATE SEQUENCE a OWNED BY u.id",
  "CREATE DOMAIN a AS e",
  "CREATE INDEX a ON u (id)",
  "ALTER TABLE u ADD FOREIGN KEY (id) REFERENCES t",
  "ALTER TABLE u SET SCHEMA s",
  "CREATE SCHEMA r",
  "CREATE EXTENSION citext",
];

/** They take such an object or name away. */
const wreckers = [
  "DROP SCHEMA s",
  "DROP SCHEMA public CASCADE",
  "ALTER SCHEMA s RENAME TO r",
  "DROP EXTENSION pgcrypto",
  "ALTER EXTENSION pgcrypto SET SCHEMA s",
  "CREATE EXTENSION citext SCHEMA s",
  "DROP SEQUENCE q",
  "ALTER SEQUENCE q RENAME TO a",
  "DROP TYPE e CASCADE",
  "ALTER TYPE c ALTER ATTRIBUTE b TYPE text",
  "ALTER DOMAIN d ADD CHECK (VALUE > 0)",
  "ALTER TABLE t DROP m",
  "DROP TABLE t CASCADE",
  "TRUNCATE t",
  "ALTER TABLE u ALTER id TYPE text",
  "DROP TABLE u",
];

const listing = `SELECT table_schema, table_name, column_name, udt_name, column_default FROM information_schema.columns
    WHERE table_schema NOT IN ('pg_catalog', 'information_schema') ORDER BY 1, 2, 3;
  SELECT oid::regclass::text FROM pg_class WHERE oid >= 16384 ORDER BY 1;
  SELECT typname FROM pg_type WHERE oid >= 16384 ORDER BY 1;
  SELECT conname, pg_get_constraintdef(oid) FROM pg_constraint ORDER BY 1`;

/** Undefined: a step has failed with this SQLSTATE. Each step is a session's number and its text. */
async function catalogAfter(steps: readonly (readonly [0 | 1, string])[], allowed?: string) {
  const client = await SqlClient.inMemory();
  const sessions = [await client.connect(), await client.connect()] as const;
  for (const [at, text] of [[0, schema] as const, ...steps]) {
    const { error } = await runText(sessions[at], text);
    if (error === undefined) continue;
    expect(error.code, `${error.message} in ${steps.join("; ")}`).toBe(allowed);
    return undefined;
  }
  return showResult(await runText(sessions[0], listing));
}

test.each(sampled(builders))(
  "beside another schema change, it fails or does what it would do in turn: %s",
  async (builder) => {
    let committed = 0;
    for (const [at, wrecker] of wreckers.entries()) {
      const orders = [
        [builder, wrecker],
        [wrecker, builder],
      ] as const;
      for (const [first, last] of sampled(orders, at)) {
        const begun = `BEGIN ISOLATION LEVEL READ COMMITTED; ${last}`;
        const together = await catalogAfter(
          [
            [1, begun],
            [0, first],
            [1, "COMMIT"],
          ],
          "40001",
        );
        if (together === undefined) continue;
        committed++;
        expect(together, `${first}; ${last}`).toBe(
          await catalogAfter([
            [0, first],
            [1, last],
          ]),
        );
      }
    }
    expect(committed).toBeGreaterThan(0);
  },
);
