import { Client, DatabaseError } from "pg";
import { expect, test } from "vitest";
import { isSqlError } from "#base/errors.ts";
import { oracleUrl } from "#testing/postgres-oracle.ts";
import { SqlClient } from "#testing/sql-client.ts";

/** pg sends a Buffer in the binary format. */
type Value = string | Buffer;

async function fromPostgres(text: string, values: readonly Value[], portal: string) {
  const client = new Client({ connectionString: oracleUrl });
  await client.connect();
  try {
    const query = { text, values: [...values], portal };
    await client.query(query);
    return "no error";
  } catch (error) {
    if (!(error instanceof DatabaseError)) throw error;
    return `${error.code} ${error.where}`;
  } finally {
    await client.end();
  }
}

async function fromHoloFusion(text: string, values: readonly Value[], portal: string) {
  const session = await (await SqlClient.inMemory()).connect();
  try {
    await session.parse("", text, []);
    await session.bind({
      portal,
      statement: "",
      parameters: values.map((value) => Buffer.from(value)),
      parameterFormats: values.map((value) => (typeof value === "string" ? 0 : 1)),
    });
    return "no error";
  } catch (error) {
    if (!isSqlError(error)) throw error;
    return `${error.code} ${error.fields.where}`;
  }
}

const many = Array.from({ length: 1_100 }, (_, at) => at + 1);

test.skipIf(oracleUrl === undefined).for<readonly [string, string, readonly Value[], string?]>([
  ["a text", "SELECT $1::int, $2::int", ["1", "x"]],
  ["an empty text", "SELECT $1::int", [""]],
  ["a named portal", "SELECT $1::date", ["never"], "page"],
  ["a binary value", "SELECT $1::int, $2::bool", ["1", Buffer.of(1, 2)]],
  ["a text with a zero", "SELECT $1::text", ["a\0b"]],
  ["a place in JSON", "SELECT $1::jsonb", ['{"a": nope}']],
  ["a long value", "SELECT $1::int[]", [`{${"1,".repeat(200_000)}x}`]],
  [
    "one of many",
    `SELECT ARRAY[${many.map((at) => `$${at}::int`).join()}]`,
    many.map((at) => (at === 1_077 ? "x" : "1")),
  ],
])("an error at Bind names its parameter: %s", async ([, text, values, portal = ""]) => {
  const expected = await fromPostgres(text, values, portal);
  expect(expected).toContain("parameter $");
  expect(await fromHoloFusion(text, values, portal)).toBe(expected);
});
