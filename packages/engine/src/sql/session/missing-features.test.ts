import { expect, test } from "vitest";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { runText, showResult, SqlClient } from "#testing/sql-client.ts";

/** The name stands in brackets, or before a colon where the statement does not have it in one piece. */
const missing = `
[CREATE OPERATOR FAMILY] f USING btree
[ALTER OPERATOR FAMILY] f USING btree DROP OPERATOR 1 (int, int)
[DROP OPERATOR CLASS] c USING btree
ALTER OPERATOR CLASS OWNER TO: ALTER OPERATOR CLASS c USING btree OWNER TO CURRENT_USER
[CREATE STATISTICS] s ON a, b FROM t
[COMMENT ON STATISTICS] s IS ''
[CREATE TABLESPACE] s LOCATION '/nowhere'
[CREATE TEXT SEARCH DICTIONARY] d (template = simple)
[ALTER TEXT SEARCH CONFIGURATION] c DROP MAPPING FOR word
ALTER TEXT SEARCH PARSER SET SCHEMA: ALTER TEXT SEARCH PARSER p SET SCHEMA public
ALTER SERVER RENAME: ALTER SERVER s RENAME TO r
[CREATE FOREIGN DATA WRAPPER] w
[CREATE EVENT TRIGGER] e ON sql_drop EXECUTE FUNCTION f()
[CREATE PROCEDURE] p() LANGUAGE sql AS ''
[ALTER PROCEDURE] p SECURITY DEFINER
[REVOKE] ALL ON t FROM PUBLIC
[ALTER DEFAULT PRIVILEGES] GRANT SELECT ON TABLES TO PUBLIC
CREATE TYPE AS RANGE: CREATE TYPE r AS RANGE (subtype = int)
ALTER TABLE ENABLE ROW LEVEL SECURITY: ALTER TABLE t ENABLE ROW LEVEL SECURITY
ALTER TABLE INHERIT: ALTER TABLE t INHERIT t
CREATE TABLE u (a int, b daterange, PRIMARY KEY (a, b [WITHOUT OVERLAPS]))
ALTER TABLE t ADD FOREIGN KEY (a, [PERIOD] b) REFERENCES t
SELECT [XMLELEMENT](NAME a)
SELECT * FROM [XMLTABLE]('/a' PASSING '' COLUMNS b int)
SELECT [JSON_VALUE]('1', '$')
`;

test("what is missing is called as SQL calls it", async () => {
  const session = await (await SqlClient.open(new MemoryKv(), simRuntime(1))).connect();
  await runText(session, "CREATE TABLE t (a int, b int)");
  for (const line of missing.trim().split("\n")) {
    const [, before, bracketed] = /^([A-Z ]+): |\[(.+)\]/.exec(line) ?? [];
    const text = line.replace(/^[A-Z ]+: /, "").replaceAll(/[[\]]/g, "");
    const answer = showResult(await runText(session, text));
    expect(answer).toContain(`0A000 ${before ?? bracketed} is not supported`);
  }
});

test("a language's collation is never dropped without a word", async () => {
  const session = await (await SqlClient.inMemory()).connect();
  const run = async (text: string) => showResult(await runText(session, text));
  for (const text of [
    "CREATE TABLE t (a text %)",
    "ALTER TABLE t ADD b text %",
    "ALTER TABLE t ALTER b TYPE text %",
    "CREATE INDEX ON t (a %)",
    "CREATE DOMAIN d AS text %",
    "CREATE TYPE c AS (a text %)",
  ]) {
    expect(await run(text.replace("%", 'COLLATE "sv-x-icu"'))).toMatch(
      /^WARNING: 01000 collation "sv-x-icu" is ignored.*\n(CREATE|ALTER) \w+$/,
    );
  }
  expect(await run('ALTER TABLE t ADD c text COLLATE "C"')).toBe("ALTER TABLE");
  expect(await run('SELECT a FROM t ORDER BY a COLLATE "en_US"')).toContain("0A000");
});

test("an extension stays while a domain has its type", async () => {
  const session = await (await SqlClient.inMemory()).connect();
  await runText(session, "CREATE EXTENSION hstore; CREATE DOMAIN tags AS hstore");
  expect((await runText(session, "DROP EXTENSION hstore")).error?.code).toBe("2BP01");
});
